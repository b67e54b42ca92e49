/** Access tokens as stored in the state, which contains only the SHA-256 of each secret. */
import { accessRoles, type AccessRole } from "../base/access-role.js";
import { natural, object, oneOf, optional, string, type Codec } from "./codec.js";

/** The previous secret, which stays valid for a while after a rotation. */
interface FormerSecret {
  readonly hash: string;
  readonly expiresAtMs: number;
}

export interface AccessToken {
  /** Unique among all tokens, and equal to the node ID if the role is `node`. */
  readonly name: string;
  readonly role: AccessRole;
  /** SHA-256 of the secret: 64 lower-case hexadecimal digits. Unique, also among former secrets. */
  readonly hash: string;
  /** Creation time of the current secret. */
  readonly createdAtMs: number;
  /** Wall-clock time at which the token expires, or 0 if it never expires. */
  readonly expiresAtMs: number;
  readonly createdBy: string;
  readonly former?: FormerSecret;
}

export const accessRoleCodec: Codec<AccessRole> = oneOf(...accessRoles);
export const tokenCodec: Codec<AccessToken> = object<AccessToken>({
  name: string,
  role: accessRoleCodec,
  hash: string,
  createdAtMs: natural,
  expiresAtMs: natural,
  createdBy: string,
  former: optional(object<FormerSecret>({ hash: string, expiresAtMs: natural })),
});

export function isCurrent(
  { expiresAtMs }: { readonly expiresAtMs: number },
  nowMs: number,
): boolean {
  return expiresAtMs === 0 || nowMs < expiresAtMs;
}

/** Access tokens as stored in the state, which contains only the SHA-256 of each secret. */
import { type TokenRole, tokenRoles } from "../base/access-role.js";
import { list, natural, object, oneOf, optional, string, type Codec } from "./codec.js";

/** The previous secret, which stays valid for a while after a rotation. */
interface FormerSecret {
  readonly hash: string;
  readonly expiresAtMs: number;
}

export interface TokenLimits {
  /** Names, and prefixes that end with `*`. Not empty. */
  readonly indices: readonly string[];
  /** Cluster version at which the token got its role and these indices. */
  readonly revision: number;
}

export interface AccessToken {
  /** Unique among all tokens, and equal to the node ID if the role is `node`. */
  readonly name: string;
  readonly role: TokenRole;
  /** SHA-256 of the secret: 64 lower-case hexadecimal digits. Unique, also among former secrets. */
  readonly hash: string;
  /** Creation time of the current secret. */
  readonly createdAtMs: number;
  /** Wall-clock time at which the token expires, or 0 if it never expires. */
  readonly expiresAtMs: number;
  readonly createdBy: string;
  readonly former?: FormerSecret;
  /** Always set for the roles `shipper` and `writer`, and otherwise only for `reader`. */
  readonly limits?: TokenLimits;
}

export const tokenRoleCodec: Codec<TokenRole> = oneOf(...tokenRoles);
export const tokenCodec: Codec<AccessToken> = object<AccessToken>({
  name: string,
  role: tokenRoleCodec,
  hash: string,
  createdAtMs: natural,
  expiresAtMs: natural,
  createdBy: string,
  former: optional(object<FormerSecret>({ hash: string, expiresAtMs: natural })),
  limits: optional(object<TokenLimits>({ indices: list(string), revision: natural })),
});

export function isCurrent(
  { expiresAtMs }: { readonly expiresAtMs: number },
  nowMs: number,
): boolean {
  return expiresAtMs === 0 || nowMs < expiresAtMs;
}

/** Begins the name of each index of a data stream. A token names the stream instead. */
export const backingPrefix = ".ds-";

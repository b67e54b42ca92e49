/**
 * Handlers of CreateToken, ListTokens and RevokeToken, which manage access tokens. A secret is sent
 * to the client once. The cluster state has only its hash.
 */
import { type AccessRole, accessRoles } from "../../../common/base/access-role.js";
import { hashOfSecret, newSecret } from "../../../common/security/access/tokens.js";
import { invalidField } from "../../../common/base/errors.js";
import type { AccessToken } from "../../../common/model/access-token.js";
import { limits } from "../../../common/model/limits.js";
import type { AccessToken as TokenMessage } from "../../../common/generated/quidditch/master/AccessToken.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import type { CallContext } from "../call-context.js";
import { writeOptions, type WriteDeps } from "./indices.js";
import { requireCount, requireText } from "./convert.js";

export async function listTokens(
  _request: HandlerRequest<"ListTokens">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"ListTokens">> {
  const { state } = await deps.reader.read("linearizable", context);
  const tokens = state.tokens.sortedValues().map(toMessage);
  return { tokens, cluster_version: state.version };
}

export async function revokeToken(
  request: HandlerRequest<"RevokeToken">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"RevokeToken">> {
  const name = requireText(request.name, "name");
  const command = { kind: "token.delete", name } as const;
  const { version } = await deps.writer.write(command, writeOptions(context));
  const fields = { event: "token-revoked", token: name, by: context.caller.name };
  deps.log.info({ ...fields, origin: context.origin }, "an access token was revoked");
  return { cluster_version: version };
}

export async function createToken(
  request: HandlerRequest<"CreateToken">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"CreateToken">> {
  const name = requireText(request.name, "name");
  const role = requireRole(request.role);
  const secret = newSecret();
  const nowMs = Math.round(deps.controlPlane.nowMs());
  const { caller, origin } = context;
  const createdBy = caller.name.slice(0, limits.ownerLengthMax);
  const command = {
    ...({ kind: "token.set", name, role, hash: hashOfSecret(secret), createdBy } as const),
    expiresAtMs: endOf(request.expires_in_ms, "expires_in_ms", nowMs),
    // If the token already exists, its previous secret stays valid until this time.
    formerUntilMs: endOf(request.overlap_ms, "overlap_ms", nowMs),
  };
  const { version } = await deps.writer.write(command, writeOptions(context));
  const fields = { event: "token-created", token: name, role, by: caller.name, origin };
  deps.log.info(fields, "created a secret for an access token");
  const token = deps.controlPlane.local().state.tokens.get(name);
  return {
    secret,
    token: token === undefined ? null : toMessage(token),
    cluster_version: version,
  };
}

/** Returns 0 for a duration of 0, which means no expiry or no overlap. */
function endOf(durationMs: number, field: string, nowMs: number): number {
  return requireCount(durationMs, field) === 0 ? 0 : requireCount(nowMs + durationMs, field);
}

function requireRole(given: string): AccessRole {
  const role = accessRoles.find((one) => one === given);
  if (role !== undefined) return role;
  const text = `role is ${JSON.stringify(given.slice(0, 40))}; use ${accessRoles.join(", ")}`;
  throw invalidField("role", text);
}

function toMessage(token: AccessToken): TokenMessage {
  const { name, role, createdAtMs, expiresAtMs, createdBy, former } = token;
  return {
    name,
    role,
    created_at_ms: createdAtMs,
    expires_at_ms: expiresAtMs,
    created_by: createdBy,
    ...(former === undefined ? {} : { former_expires_at_ms: former.expiresAtMs }),
  };
}

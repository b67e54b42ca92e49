/**
 * Handlers of the methods that manage access tokens. A secret is sent to the client once. The
 * cluster state has only its hash.
 */
import { type TokenRole, tokenRoles } from "../../../common/base/access-role.js";
import { hashOfSecret, newSecret } from "../../../common/security/access/tokens.js";
import { invalidField } from "../../../common/base/errors.js";
import type { AccessToken } from "../../../common/model/access-token.js";
import { limits } from "../../../common/model/limits.js";
import type { AccessToken as TokenMessage } from "../../../common/generated/quidditch/master/AccessToken.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import type { CallContext } from "../call-context.js";
import { writeOptions, type WriteDeps } from "./indices.js";
import { requireCount, requireText } from "./convert.js";
import type { AccessDeps } from "./client-access.js";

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

export async function updateToken(
  { name, indices }: HandlerRequest<"UpdateToken">,
  context: CallContext,
  deps: WriteDeps & AccessDeps,
): Promise<HandlerResponse<"UpdateToken">> {
  const command = { kind: "token.limit", name: requireText(name, "name"), indices } as const;
  const { version } = await deps.writer.write(command, writeOptions(context));
  const fields = { event: "token-updated", token: name, indices, by: context.caller.name };
  deps.log.info({ ...fields, origin: context.origin }, "changed the indices of an access token");
  return { cluster_version: version, warnings: limitWarnings(deps) };
}

export async function createLimitedToken(
  { token, indices }: HandlerRequest<"CreateLimitedToken">,
  context: CallContext,
  deps: WriteDeps & AccessDeps,
): Promise<HandlerResponse<"CreateLimitedToken">> {
  if (token === null) throw invalidField("token", "token is required");
  if (indices.length === 0 && token.role !== "shipper" && token.role !== "writer")
    throw invalidField("indices", "indices is required; CreateToken creates a token without them");
  const request = indices.length > 0 ? { ...token, indices } : token;
  return { ...(await createToken(request, context, deps)), warnings: limitWarnings(deps) };
}

function limitWarnings({ admission: { openingSetting } }: AccessDeps): string[] {
  if (openingSetting === undefined) return [];
  return [
    "the limits of this token protect nothing yet, because clients without a token can use all " +
      `indices. To prevent that, configure the masters with ${openingSetting}`,
  ];
}

export async function createToken(
  request: HandlerRequest<"CreateToken"> & { readonly indices?: readonly string[] },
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
    ...(request.indices && { indices: request.indices }),
  };
  const { version } = await deps.writer.write(command, writeOptions(context));
  const fields = { event: "token-created", token: name, role, by: caller.name, origin };
  deps.log.info({ ...fields, indices: request.indices }, "created a secret for an access token");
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

function requireRole(given: string): TokenRole {
  const role = tokenRoles.find((one) => one === given);
  if (role !== undefined) return role;
  const text = `role is ${JSON.stringify(given.slice(0, 40))}; use ${tokenRoles.join(", ")}`;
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
    indices: [...(token.limits?.indices ?? [])],
    ...(former === undefined ? {} : { former_expires_at_ms: former.expiresAtMs }),
  };
}

/**
 * Handlers of CreateToken, ListTokens and RevokeToken, which manage access tokens. A secret is sent
 * to the client once. The cluster state has only its hash.
 */
import type { UntypedServiceImplementation } from "@grpc/grpc-js";

import { type AccessRole, accessRoles } from "../../base/access-role.js";
import { hashOfSecret, newSecret } from "../../security/access/tokens.js";
import { MasterError } from "../../base/errors.js";
import type { AccessToken } from "../../state/access-token.js";
import { limits } from "../../state/limits.js";
import type { AccessToken as TokenMessage } from "../../net/protocol/gen/quidditch/master/AccessToken.js";
import type { CreateTokenRequest__Output } from "../../net/protocol/gen/quidditch/master/CreateTokenRequest.js";
import type { CreateTokenResponse } from "../../net/protocol/gen/quidditch/master/CreateTokenResponse.js";
import type { ListTokensRequest__Output } from "../../net/protocol/gen/quidditch/master/ListTokensRequest.js";
import type { ListTokensResponse } from "../../net/protocol/gen/quidditch/master/ListTokensResponse.js";
import type { RevokeTokenRequest__Output } from "../../net/protocol/gen/quidditch/master/RevokeTokenRequest.js";
import type { RevokeTokenResponse } from "../../net/protocol/gen/quidditch/master/RevokeTokenResponse.js";
import { unary, type CallContext, type Gate } from "./call.js";
import { writeOptions, type WriteDeps } from "./indices.js";
import { requireCount, requireText } from "./convert.js";

export function tokenMethods(
  deps: WriteDeps,
  gate: Gate,
): Pick<UntypedServiceImplementation, "CreateToken" | "ListTokens" | "RevokeToken"> {
  return {
    CreateToken: unary<CreateTokenRequest__Output, CreateTokenResponse>(
      "CreateToken",
      async (request, context) => ({ message: await createToken(request, context, deps) }),
      deps,
      gate,
    ),
    ListTokens: unary<ListTokensRequest__Output, ListTokensResponse>(
      "ListTokens",
      async (_request, context) => {
        const { state } = await deps.reader.read("linearizable", writeOptions(context));
        const tokens = state.tokens.sortedValues().map(toMessage);
        return { message: { tokens, cluster_version: state.version } };
      },
      deps,
      gate,
    ),
    RevokeToken: unary<RevokeTokenRequest__Output, RevokeTokenResponse>(
      "RevokeToken",
      async (request, context) => {
        const name = requireText(request.name, "name");
        const command = { kind: "token.delete", name } as const;
        const { version } = await deps.writer.write(command, writeOptions(context));
        const fields = { event: "token-revoked", token: name, by: context.caller.name };
        deps.log.info({ ...fields, origin: context.origin }, "an access token was revoked");
        return { message: { cluster_version: version } };
      },
      deps,
      gate,
    ),
  };
}

async function createToken(
  request: CreateTokenRequest__Output,
  context: CallContext,
  deps: WriteDeps,
): Promise<CreateTokenResponse> {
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
  throw new MasterError("invalid_argument", text, { field: "role" });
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

/** Implements the `token` commands, which create, list, change and revoke access tokens. */
import type { AccessToken__Output } from "../../common/generated/quidditch/master/AccessToken.js";
import type { CreateTokenRequest } from "../../common/generated/quidditch/master/CreateTokenRequest.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  show,
  warn,
} from "../context.js";
import { renderTable, timeText } from "../output/table.js";

export interface NewToken extends CreateTokenRequest {
  readonly indices: string[];
}

/** Prints only the secret to stdout, so that the output can be redirected to a file. */
export async function createToken(
  { indices, ...token }: NewToken,
  context: CommandContext,
): Promise<void> {
  const call = changeCall("token list", context);
  const isLimited = indices.length > 0 || token.role === "shipper" || token.role === "writer";
  const response = isLimited
    ? await context.client.change("CreateLimitedToken", { token, indices }, call)
    : await context.client.change("CreateToken", token, call);
  show(response, () => [response.secret], context);
  if (response.token !== null && !context.json) context.terminal.err(creationNote(response.token));
  warn(response.warnings, context);
}

export async function updateToken(
  request: { name: string; indices: string[] },
  context: CommandContext,
): Promise<void> {
  const response = await context.client.change(
    "UpdateToken",
    request,
    changeCall("token list", context),
  );
  show(
    response,
    () => [`token ${request.name} may now use ${request.indices.join(", ")}`],
    context,
  );
  warn(response.warnings, context);
}

export async function listTokens(context: CommandContext): Promise<void> {
  const response = await context.client.read("ListTokens", {}, callBudgetMs(context));
  show(response, () => tableOf(response.tokens), context);
}

export async function revokeToken(name: string, given: CommandContext): Promise<void> {
  const context = await confirmed(`Revoke token ${name} and all its secrets?`, given);
  const call = changeCall("token list", context);
  const response = await context.client.change("RevokeToken", { name }, call);
  show(response, () => [`revoked token ${name}`], context);
}

function creationNote({
  name,
  role,
  indices,
  expires_at_ms: ends,
  former_expires_at_ms: former,
}: AccessToken__Output): string {
  const until = ends === 0 ? "" : `, valid until ${timeText(ends)}`;
  const scope = indices.length === 0 ? "" : ` for ${indices.join(", ")}`;
  const created =
    former === undefined
      ? `created token ${name} with the role ${role}${scope}${until}`
      : `created a new secret for token ${name}${scope}; the old one is valid until ${timeText(former)}`;
  return `${created}. The secret is not shown again.`;
}

function tableOf(tokens: readonly AccessToken__Output[]): string[] {
  if (tokens.length === 0) return ["no access tokens"];
  const titles = [
    "NAME",
    "ROLE",
    "EXPIRES",
    "OLD SECRET UNTIL",
    "CREATED",
    "CREATED BY",
    "INDICES",
  ];
  const rows = tokens.map((token) => [
    token.name,
    token.role,
    token.expires_at_ms === 0 ? "never" : timeText(token.expires_at_ms),
    token.former_expires_at_ms === undefined ? "-" : timeText(token.former_expires_at_ms),
    timeText(token.created_at_ms),
    token.created_by,
    token.indices.join(",") || "all",
  ]);
  return renderTable(titles, rows);
}

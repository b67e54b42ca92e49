/** Implements the `token` commands, which create, list and revoke access tokens. */
import type { AccessToken__Output } from "../../common/generated/quidditch/master/AccessToken.js";
import type { CreateTokenRequest } from "../../common/generated/quidditch/master/CreateTokenRequest.js";
import { callBudgetMs, changeCall, type CommandContext, confirmed, show } from "../context.js";
import { renderTable, timeText } from "../output/table.js";

/** Prints only the secret to stdout, so that the output can be redirected to a file. */
export async function createToken(
  request: CreateTokenRequest,
  context: CommandContext,
): Promise<void> {
  const call = changeCall("token list", context);
  const response = await context.client.change("CreateToken", request, call);
  show(response, () => [response.secret], context);
  if (response.token !== null && !context.json) context.terminal.err(creationNote(response.token));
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
  expires_at_ms: ends,
  former_expires_at_ms: former,
}: AccessToken__Output): string {
  const until = ends === 0 ? "" : `, valid until ${timeText(ends)}`;
  const created =
    former === undefined
      ? `created token ${name} with the role ${role}${until}`
      : `created a new secret for token ${name}; the old one is valid until ${timeText(former)}`;
  return `${created}. The secret is not shown again.`;
}

function tableOf(tokens: readonly AccessToken__Output[]): string[] {
  if (tokens.length === 0) return ["no access tokens"];
  const titles = ["NAME", "ROLE", "EXPIRES", "OLD SECRET UNTIL", "CREATED", "CREATED BY"];
  const rows = tokens.map((token) => [
    token.name,
    token.role,
    token.expires_at_ms === 0 ? "never" : timeText(token.expires_at_ms),
    token.former_expires_at_ms === undefined ? "-" : timeText(token.former_expires_at_ms),
    timeText(token.created_at_ms),
    token.created_by,
  ]);
  return renderTable(titles, rows);
}

/** Implements the `settings` commands, which show and change the cluster settings. */

import type { ClusterSetting__Output } from "../../common/generated/quidditch/master/ClusterSetting.js";
import type { PastSettingChange__Output } from "../../common/generated/quidditch/master/PastSettingChange.js";
import { callBudgetMs, changeCall, type CommandContext, show, warn } from "../context.js";
import type { SettingsOptions } from "../command-line/setting-arguments.js";
import { orDash, renderTable, timeText } from "../output/table.js";

export async function showSettings(
  prefixes: readonly string[],
  context: CommandContext,
): Promise<void> {
  const request = { prefixes: [...prefixes] };
  const response = await context.client.read("GetClusterSettings", request, callBudgetMs(context));
  const { settings } = response;
  const none = `no setting starts with ${prefixes.join(" or ")}`;
  show(response, () => (settings.length === 0 ? [none] : renderSettings(settings)), context);
}

export async function changeSettings(
  { changes, owner, expiresInMs }: SettingsOptions,
  context: CommandContext,
): Promise<void> {
  const { client, userName } = context;
  const request = { changes: [...changes], owner: owner ?? userName };
  const call = changeCall("settings get", context);
  const response = await (expiresInMs === undefined
    ? client.change("UpdateClusterSettings", request, call)
    : client.change("SetExpiringSettings", { ...request, expires_in_ms: expiresInMs }, call));
  show(response, () => renderSettings(response.settings), context);
  warn(response.warnings, context);
}

export async function revertSettings(
  { version, owner }: { readonly version: number; readonly owner: string | undefined },
  context: CommandContext,
): Promise<void> {
  const request = { version, owner: owner ?? context.userName };
  const call = changeCall("settings history", context);
  const response = await context.client.change("RevertSettings", request, call);
  show(response, () => renderSettings(response.settings), context);
  warn(response.warnings, context);
}

export async function showHistory(
  prefixes: readonly string[],
  context: CommandContext,
): Promise<void> {
  const request = { prefixes: [...prefixes] };
  const response = await context.client.read("ListSettingsHistory", request, callBudgetMs(context));
  show(response, () => renderHistory(response.changes), context);
}

function renderHistory(changes: readonly PastSettingChange__Output[]): string[] {
  if (changes.length === 0) return ["no changes of settings"];
  const titles = ["VERSION", "TIME", "ACTION", "SETTING", "OLD", "NEW", "EXPIRES", "USER", "FROM"];
  const rows = changes.map((change) => [
    String(change.version),
    timeText(change.at_ms),
    change.cause,
    change.key,
    shortValue(change.old_value),
    shortValue(change.new_value),
    expiryText(change),
    orDash(change.owner),
    orDash(change.origin),
  ]);
  return renderTable(titles, rows);
}

const shownValueLengthMax = 60;

/** `--json` has the whole value. */
function shortValue(value = ""): string {
  return value.length > shownValueLengthMax
    ? `${value.slice(0, shownValueLengthMax - 3)}...`
    : orDash(value);
}

function expiryText({ expires_at_ms: atMs }: { readonly expires_at_ms?: number }): string {
  return atMs === undefined ? "-" : timeText(atMs);
}

function renderSettings(settings: readonly ClusterSetting__Output[]): string[] {
  const hasExpiry = settings.some((one) => one.expires_at_ms !== undefined);
  const columns = ["SETTING", "VALUE", "DEFAULT", "SET", ...(hasExpiry ? ["EXPIRES"] : [])];
  const rows = settings.map((one) => [
    one.is_known ? one.key : `${one.key} (not used by masters)`,
    orDash(one.value),
    orDash(one.default_value),
    one.is_set ? "yes" : "-",
    expiryText(one),
  ]);
  const returns = settings.flatMap(({ key, value_after_expiry: value }) =>
    value === undefined ? [] : [`after its expiry, ${key} is ${value === "" ? "unset" : value}`],
  );
  return [...renderTable(columns, rows), ...(returns.length === 0 ? [] : ["", ...returns])];
}

/** Implements the `index` commands, except those in deleted-indices.ts and dangling-indices.ts. */
import { checkSetting, fullName } from "../../master/state/settings/requested-settings.js";
import { neverAllocated } from "../../master/state/indices/allocation-forecast.js";
import { exitCode, FatalError } from "../../common/base/errors.js";
import type {
  IndexSettings,
  IndexSettings__Output,
} from "../../common/generated/quidditch/master/IndexSettings.js";
import type { IndexSummary__Output } from "../../common/generated/quidditch/master/IndexSummary.js";
import type { SettingChange } from "../command-line/setting-arguments.js";
import { indexFields } from "../../common/model/settings-table.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  confirmed,
  readAllPages,
  show,
  warn,
} from "../context.js";
import { adviceLines, decisionText } from "../shards/explain-view.js";
import { indicesPerPageCount } from "../limits.js";
import { counted } from "../../common/base/counted.js";
import { commandLine } from "../../common/base/text.js";
import type { ShardCopy__Output } from "../../common/generated/quidditch/master/ShardCopy.js";
import type { ShardRouting__Output } from "../../common/generated/quidditch/master/ShardRouting.js";
import { orDash, renderTable, right, timeText, enumText } from "../output/table.js";
import { warnIfDeletionIsFinal } from "./deleted-indices.js";

const shardsKey = indexFields.numberOfShards.key;
const replicasKey = indexFields.numberOfReplicas.key;

/**
 * Number of replicas that is sent if the user gives none. Only older masters use it: newer ones see
 * the request field `default_replicas`, and take the number from a template or the cluster's
 * default.
 */
const replicasDefault = "1";

export async function listIndices(context: CommandContext): Promise<void> {
  const { indices, cluster_version } = await readAllPages("indices", indicesPerPageCount, (page) =>
    context.client.read("ListIndices", page, callBudgetMs(context)),
  );
  show({ indices, cluster_version }, () => renderIndices(indices), context);
}

export async function showIndex(name: string, context: CommandContext): Promise<void> {
  const index = await summaryOf(name, context);
  const request = {
    index_names: [name],
    include_routing: true,
    include_copies: true,
    consistency: "CONSISTENCY_LINEARIZABLE" as const,
  };
  const state = await context.client.read("GetClusterState", request, callBudgetMs(context));
  const table = state.routing_table?.indices[name]?.shards ?? {};
  const shards = Object.values(table).sort((a, b) => a.shard_id - b.shard_id);
  show({ index, shards }, () => renderIndex(index, shards), context);
}

export async function showIndexSettings(name: string, context: CommandContext): Promise<void> {
  const request = { index_name: name, consistency: "CONSISTENCY_LINEARIZABLE" } as const;
  const response = await context.client.read("GetIndexMetadata", request, callBudgetMs(context));
  const settings = response.metadata?.settings ?? undefined;
  show(response, () => (settings === undefined ? [] : renderIndexSettings(settings)), context);
}

export async function openIndex(name: string, context: CommandContext): Promise<void> {
  const call = changeCall(commandLine`index show ${name}`, context);
  const response = await context.client.change("OpenIndex", { index_name: name }, call);
  show(response, () => [`opened index ${name}`], context);
}

export async function closeIndex(name: string, context: CommandContext): Promise<void> {
  const call = changeCall(commandLine`index show ${name}`, context);
  const response = await context.client.change("CloseIndex", { index_name: name }, call);
  show(response, () => [`closed index ${name}`], context);
}

export async function deleteIndex(name: string, given: CommandContext): Promise<void> {
  await warnIfDeletionIsFinal(given);
  const context = await deletionConfirmed(name, given);
  const call = changeCall("index list", context);
  const response = await context.client.change("DeleteIndex", { index_name: name }, call);
  show(response, () => [`deleted index ${name}`], context);
}

export async function changeIndexSettings(
  name: string,
  changes: readonly SettingChange[],
  context: CommandContext,
): Promise<void> {
  const request = { index_name: name, settings: toSettings(changes) };
  const call = changeCall(commandLine`index settings ${name}`, context);
  const { warnings } = await context.client.change("UpdateIndexSettings", request, call);
  warn(warnings, context);
}

async function deletionConfirmed(name: string, context: CommandContext): Promise<CommandContext> {
  if (context.terminal.ask === undefined || context.isConfirmed === true) return context;
  // Fails before the question if the index does not exist.
  await summaryOf(name, context);
  const question = `Delete index ${name} and all its documents?`;
  return confirmed(question, context, "nothing was deleted");
}

export async function createIndex(
  {
    indexName: name,
    settings,
  }: { readonly indexName: string; readonly settings: readonly SettingChange[] },
  context: CommandContext,
): Promise<void> {
  const hasReplicas = settings.some(({ key }) => fullName("index", key) === replicasKey);
  const all = hasReplicas ? settings : [...settings, { key: replicasKey, value: replicasDefault }];
  const shards = settings.find(({ key }) => fullName("index", key) === shardsKey);
  const request = {
    index_name: name,
    default_replicas: !hasReplicas,
    settings: {
      ...toSettings(all.filter((setting) => setting !== shards)),
      ...(shards === undefined ? {} : { number_of_shards: Number(shards.value ?? 0) }),
    },
  };
  const call = changeCall(commandLine`index show ${name}`, context);
  const response = await context.client.change("CreateIndex", request, call);
  context.terminal.interruptNote = `index ${name} was created`;
  show(response, () => [`created index ${name}`], context);
  const isExplained = await warnOfUnassigned(name, context);
  const others = response.warnings.filter((text) => !isExplained || !text.includes(neverAllocated));
  warn(others, context);
}

/** Warns about copies that cannot be allocated, and returns true if there are any. */
async function warnOfUnassigned(name: string, context: CommandContext): Promise<boolean> {
  const { client, terminal } = context;
  const request = { index_name: name, nodes_max: 1 };
  try {
    const { advice, copies } = await client.read("ExplainShard", request, callBudgetMs(context));
    if (advice?.kind !== "KIND_FIX" && advice?.kind !== "KIND_CANNOT") return false;
    const placed = copies.filter((copy) => copy.state !== "SHARD_STATE_UNASSIGNED");
    const what = placed.length === 0 ? "its shards" : "some replicas";
    terminal.err(`warning: ${what} cannot be allocated: ${decisionText(advice.why)}`);
    for (const line of adviceLines(advice)) terminal.err(line);
    if (placed.length === 0) return true;
    const fewer = commandLine`index settings ${name} ${replicasKey}=${String(placed.length - 1)}`;
    terminal.err(`or use fewer replicas:\n  quidditch-admin ${fewer}`);
    return true;
  } catch (thrown) {
    // The index was created, so this is only a warning.
    if (!(thrown instanceof FatalError)) throw thrown;
    terminal.err(`warning: cannot check its shards: ${thrown.message}`);
    return false;
  }
}

/** @throws FatalError if the index does not exist. */
export async function summaryOf(
  name: string,
  context: CommandContext,
): Promise<IndexSummary__Output> {
  const request = { index_names: [name] };
  const { indices } = await context.client.read("ListIndices", request, callBudgetMs(context));
  const [index] = indices;
  if (index !== undefined) return index;
  throw new FatalError(
    exitCode.temporary,
    `the response of a master does not contain index ${name}; try again`,
  );
}

/**
 * Builds the `settings` field of a request, in which the value "" resets a setting. The number of
 * replicas is not sent in the map `custom`, because masters of older releases only read the field
 * `number_of_replicas`.
 */
function toSettings(changes: readonly SettingChange[]): IndexSettings {
  const replicas = changes.find(
    ({ key, value }) => fullName("index", key) === replicasKey && value !== undefined,
  );
  const others = changes.filter((change) => change !== replicas);
  return {
    ...(replicas === undefined ? {} : { number_of_replicas: Number(replicas.value) }),
    custom: Object.fromEntries(others.map(({ key, value }) => [key, value ?? ""])),
  };
}

const indexColumns = [
  "INDEX",
  "HEALTH",
  "STATE",
  right("SHARDS"),
  right("REPLICAS"),
  right("COPIES"),
  "CREATED",
];

function renderIndices(indices: readonly IndexSummary__Output[]): string[] {
  if (indices.length === 0)
    return ["no indices. To create one: quidditch-admin index create INDEX"];
  const rows = indices.map((index) => [
    index.index_name,
    healthOf(index.health),
    index.is_open ? "open" : "closed",
    String(index.number_of_shards),
    String(index.number_of_replicas),
    `${String(index.active_copies_count)}/${String(index.copies_count)}`,
    timeText(index.created_at_ms),
  ]);
  return renderTable(indexColumns, rows);
}

const copyColumns = [right("SHARD"), "ROLE", "STATE", "NODE", "WHY"];

function renderIndex(
  index: IndexSummary__Output,
  shards: readonly ShardRouting__Output[],
): string[] {
  const { index_name: name, number_of_shards, number_of_replicas } = index;
  const facts = [
    healthOf(index.health),
    ...(index.is_open ? [] : ["closed"]),
    counted(number_of_shards, "shard"),
    `${counted(number_of_replicas, "replica")} of each`,
    `${String(index.active_copies_count)} of ${counted(index.copies_count, "copy", "copies")} active`,
  ];
  const rows = shards.flatMap(({ shard_id: shard, copies }) =>
    copies.map((copy) => [String(shard), ...copyCells(copy)]),
  );
  const missing = shards.find(({ copies }) => copies.some(isUnassigned));
  return [
    `index ${name}: ${facts.join(", ")}`,
    `created ${timeText(index.created_at_ms)}, uuid ${index.index_uuid}`,
    "",
    ...renderTable(copyColumns, rows),
    ...(missing === undefined
      ? []
      : [
          "",
          commandLine`For the reason and a solution: quidditch-admin shard explain ${name} ${String(missing.shard_id)}`,
        ]),
  ];
}

function renderIndexSettings(settings: IndexSettings__Output): string[] {
  const { tiering, custom } = settings;
  const delayMs = settings.node_left_delayed_timeout_ms ?? 0;
  const rows = [
    ["index.number_of_shards", String(settings.number_of_shards)],
    ["index.number_of_replicas", String(settings.number_of_replicas ?? 0)],
    ["index.unassigned.node_left.delayed_timeout", `${String(delayMs)}ms`],
    ...(tiering === null || tiering.default_tier === ""
      ? []
      : [["tiering.default_tier", tiering.default_tier]]),
    ...Object.entries(custom)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => [hasEffect(key, value) ? key : `${key} (not used by masters)`, value]),
  ];
  return renderTable(["SETTING", "VALUE"], rows);
}

/**
 * True if masters use this entry of `IndexSettings.custom`. They ignore an entry whose setting has
 * its own field in `IndexSettings`, such as the number of shards.
 */
function hasEffect(key: string, value: string): boolean {
  const checked = checkSetting("index", key, value);
  if (typeof checked === "string" || checked.key !== key) return false;
  return checked.hasEffect && !Object.values(indexFields).some((field) => field === checked.row);
}

export function healthOf(status: string): string {
  return enumText(status, "CLUSTER_STATUS_");
}

function isUnassigned(copy: ShardCopy__Output): boolean {
  return copy.state === "SHARD_STATE_UNASSIGNED";
}

function copyCells(copy: ShardCopy__Output): string[] {
  const { relocating_node_id: target, unassigned_reason: reason, unassigned_detail: detail } = copy;
  const nodeId = isUnassigned(copy) ? "" : copy.node_id;
  return [
    copy.is_primary ? "primary" : "replica",
    enumText(copy.state, "SHARD_STATE_"),
    target === "" ? orDash(nodeId) : `${nodeId} -> ${target}`,
    orDash(detail === "" ? reason.replaceAll("_", " ") : detail),
  ];
}

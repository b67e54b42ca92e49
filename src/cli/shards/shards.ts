/** Implements the `shard` commands, which explain and change the allocation of copies. */
import { counted } from "../../common/base/counted.js";
import type { ExplainShardResponse__Output } from "../../common/generated/quidditch/master/ExplainShardResponse.js";
import {
  callBudgetMs,
  changeCall,
  changeOrDryRunCall,
  type CommandContext,
  confirmed,
  readAllPages,
  show,
} from "../context.js";
import { decisionText, nodesOf, renderExplanation } from "./explain-view.js";
import { summaryOf } from "../indices/indices.js";
import type { ListMovesResponse__Output } from "../../common/generated/quidditch/master/ListMovesResponse.js";
import { listedRowsMax } from "../limits.js";
import type { ListRecoveriesResponse__Output } from "../../common/generated/quidditch/master/ListRecoveriesResponse.js";
import {
  orDash,
  renderTable,
  right,
  sizeText,
  timeText,
  copyText,
  type WireShard,
  shardText,
} from "../output/table.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { commandLine } from "../../common/base/text.js";
import type { RerouteRequest } from "../../common/generated/quidditch/master/RerouteRequest.js";
import type { RerouteCommand } from "../../common/generated/quidditch/master/RerouteCommand.js";
import type { RerouteAnswer__Output } from "../../common/generated/quidditch/master/RerouteAnswer.js";

/** Without `shard_id`, all shards of the index. */
export type NamedShards = Pick<WireShard, "index_name"> & Partial<WireShard>;

export interface RerouteOptions {
  readonly shard: WireShard;
  readonly verb:
    | "move"
    | "cancel"
    | "swap-primary"
    | "allocate-replica"
    | "allocate-stale-primary"
    | "allocate-empty-primary";
  /**
   * Node that has or receives the copy or, for a move, the node that the copy leaves. If it is
   * empty, `swap-primary` chooses a replica.
   */
  readonly nodeId: string;
  readonly toNode: string;
  readonly acceptDataLoss: boolean;
  readonly replacesActive: boolean;
  /** Person to record as responsible for the change (default: the current user). */
  readonly owner: string | undefined;
  readonly reason: string;
  readonly isDryRun: boolean;
}

interface ExplainOptions {
  /** Without an index, the master chooses a shard with an unassigned copy. */
  readonly shards: NamedShards | undefined;
  /** Number of one copy within its shard, or undefined for all copies. */
  readonly slot: number | undefined;
  readonly nodesMax: number;
}

async function shardsOf(
  { index_name: indexName, shard_id: shard }: NamedShards,
  context: CommandContext,
): Promise<readonly WireShard[]> {
  if (shard !== undefined) return [{ index_name: indexName, shard_id: shard }];
  const { number_of_shards: count } = await summaryOf(indexName, context);
  return Array.from({ length: count }, (_, shard_id) => ({ index_name: indexName, shard_id }));
}

/**
 * For several shards, the JSON has the list `shards`. It also has the fields of the first shard at
 * the top level, for scripts that expect the output for a single shard.
 */
export async function explainShards(
  { shards, slot, nodesMax }: ExplainOptions,
  context: CommandContext,
): Promise<void> {
  const options = { nodes_max: nodesMax, ...(slot === undefined ? {} : { slot }) };
  const named = shards === undefined ? [{}] : await shardsOf(shards, context);
  const responses: ExplainShardResponse__Output[] = [];
  for (const one of named) {
    const request = { ...one, ...options };
    responses.push(await context.client.read("ExplainShard", request, callBudgetMs(context)));
  }
  const document = responses.length === 1 ? responses[0] : { shards: responses, ...responses[0] };
  const lines = (): string[] =>
    responses.flatMap((response, at) => [
      ...(at === 0 ? [] : [""]),
      ...renderExplanation(response),
    ]);
  show(document, lines, context);
}

export async function retryShards(
  named: NamedShards | undefined,
  context: CommandContext,
): Promise<void> {
  const shards = named === undefined ? [] : [...(await shardsOf(named, context))];
  const call = changeCall("shard explain", context);
  const response = await context.client.change("RetryFailed", { shards }, call);
  const count = counted(response.shards_count, "shard");
  show(response, () => [`retrying the failed copies of ${count}`], context);
}

interface MovesOptions {
  readonly shards: NamedShards | undefined;
  /** Cluster version after which moves (events in the allocation history) are shown. */
  readonly since: number | undefined;
  readonly limit: number;
}

const versionRangeGrowthFactor = 4;

export async function showMoves(command: MovesOptions, context: CommandContext): Promise<void> {
  const { shards, since, limit } = command;
  if (shards !== undefined) {
    const found = await movesOf(await shardsOf(shards, context), command, context);
    show(found, () => renderMoves(found), context);
    return;
  }
  const request = { since_version: since ?? 0, page_size: limit };
  const response = await context.client.read("ListMoves", request, callBudgetMs(context));
  // The response starts with the oldest moves, which suits scripts (`--since` or `--json`), because
  // they continue from the last version that they read.
  const needsNewest = since === undefined && !context.json && response.next_page_token !== "";
  const shown = needsNewest
    ? await newestMoves(response.cluster_version, limit, context)
    : response;
  show(shown, () => renderMoves(shown), context);
}

/** Returns the last moves of several shards, newest first. */
async function movesOf(
  shards: readonly WireShard[],
  { since = 0, limit }: MovesOptions,
  context: CommandContext,
): Promise<ListMovesResponse__Output> {
  const responses: ListMovesResponse__Output[] = [];
  for (const shard of shards) {
    const request = { ...shard, since_version: since, page_size: limit };
    responses.push(await context.client.read("ListMoves", request, callBudgetMs(context)));
  }
  const moves = responses.flatMap((response) => response.moves).sort((a, b) => b.seq - a.seq);
  return {
    moves: moves.slice(0, limit),
    next_page_token: "",
    is_truncated: moves.length > limit || responses.some((response) => response.is_truncated),
    cluster_version: Math.max(0, ...responses.map((response) => response.cluster_version)),
  };
}

/**
 * Returns the last `limit` moves of all shards, oldest first. The masters list these moves only
 * forward from a version, so this starts at ever earlier versions until it has enough moves.
 */
async function newestMoves(
  version: number,
  limit: number,
  context: CommandContext,
): Promise<ListMovesResponse__Output> {
  for (let versionsCount = limit; ; versionsCount *= versionRangeGrowthFactor) {
    const since = Math.max(0, version - versionsCount);
    const all = await readAllPages("moves", listedRowsMax, (page) =>
      context.client.read("ListMoves", { since_version: since, ...page }, callBudgetMs(context)),
    );
    if (all.moves.length < limit && since > 0) continue;
    return { ...all, moves: all.moves.slice(-limit), next_page_token: "", is_truncated: true };
  }
}

const recoveryColumns = [
  "SHARD",
  "COPY",
  "LEAVES",
  "TO",
  "FROM",
  right("DONE"),
  right("SIZE"),
  "SINCE",
];

export async function listRecoveries(limit: number, context: CommandContext): Promise<void> {
  const request = { page_size: limit };
  const response = await context.client.read("ListRecoveries", request, callBudgetMs(context));
  show(response, () => [...renderRecoveries(response), ...renderConversions(response)], context);
}

function renderRecoveries(response: ListRecoveriesResponse__Output): string[] {
  const { recoveries, recoveries_count: count } = response;
  if (count === 0) return ["no recoveries"];
  const rows = recoveries.map((one) => {
    const { bytes_done: done, bytes_total: total } = one;
    const share = done === undefined || total === undefined ? "" : percentText(done, total);
    return [
      copyText(one),
      one.is_primary ? "primary" : "replica",
      orDash(one.moves_from),
      one.target_node,
      orDash(one.snapshot ?? one.source_node),
      orDash(share),
      total === undefined ? "-" : sizeText(total),
      timeText(one.since_ms),
    ];
  });
  const omitted = count - recoveries.length;
  const more = omitted > 0 ? ["", `${String(omitted)} more. To see them, use --limit`] : [];
  return [...renderTable(recoveryColumns, rows), ...more];
}

function renderConversions(response: ListRecoveriesResponse__Output): string[] {
  const { conversions, conversions_count: count } = response;
  if (count === 0) return [];
  const rows = conversions.map((one) => [
    one.index_name,
    String(one.shard_id),
    one.node_id,
    one.docs_done === undefined ? "waiting" : percentText(one.docs_done, one.docs_total),
    orDash(one.problem),
  ]);
  const table = renderTable(["INDEX", right("SHARD"), "NODE", right("DONE"), "PROBLEM"], rows);
  return ["", `conversions to disk format 2: ${String(count)}`, ...table];
}

function percentText(done: number, total: number): string {
  return `${String(total === 0 ? 0 : Math.floor((100 * Math.min(done, total)) / total))}%`;
}

/** @throws FatalError with the exit code 1 if the leader rejects the change. */
export async function rerouteCopy(options: RerouteOptions, given: CommandContext): Promise<void> {
  const { shard, isDryRun, acceptDataLoss } = options;
  const request = {
    commands: [toCommand(options)],
    dry_run: isDryRun,
    owner: options.owner ?? given.userName,
    reason: options.reason,
  };
  const losesData = acceptDataLoss && !isDryRun;
  const context = losesData ? await confirmDataLoss(options, request, given) : given;
  const checkCommand = commandLine`shard explain ${shard.index_name} ${shard.shard_id}`;
  const call = changeOrDryRunCall(checkCommand, isDryRun, context);
  const response = await context.client.change("Reroute", request, call);
  const [answer] = response.answers;
  show(response, () => (answer === undefined ? [] : renderResponse(answer, isDryRun)), context);
  if (response.is_accepted) return;
  throw new FatalError(refusedExit, `refused: ${answer?.text ?? "the master gave no reason"}`);
}

/** Asks for confirmation, and names the nodes that can still return with a complete copy. */
async function confirmDataLoss(
  options: RerouteOptions,
  request: RerouteRequest,
  context: CommandContext,
): Promise<CommandContext> {
  if (context.terminal.ask === undefined || context.isConfirmed === true) return context;
  const call = { budgetMs: callBudgetMs(context), checkCommand: undefined };
  const { answers } = await context.client.change("Reroute", { ...request, dry_run: true }, call);
  const [only] = answers;
  // The dry run was rejected, so no prompt is needed: the real request will fail with the reason.
  if (only?.is_accepted !== true) return context;
  const shard = shardText(options.shard);
  const lost =
    options.verb === "allocate-stale-primary"
      ? `Restore shard ${shard} from an old copy, and lose all later documents?`
      : `Replace shard ${shard} with an empty one, and lose all its documents?`;
  return confirmed(only.text === "" ? lost : `${only.text}\n${lost}`, context);
}

function toCommand(options: RerouteOptions): RerouteCommand {
  const { shard, nodeId, toNode } = options;
  const copy = { ...shard, node_id: nodeId };
  const { acceptDataLoss: accept_data_loss, replacesActive: replaces_active } = options;
  switch (options.verb) {
    case "move":
      return { move: { ...shard, from_node: nodeId, to_node: toNode } };
    case "cancel":
      return { cancel: copy };
    case "swap-primary":
      return { swap_primary: copy };
    case "allocate-replica":
      return { allocate_replica: copy };
    case "allocate-stale-primary":
      return { allocate_stale_primary: { ...copy, accept_data_loss, replaces_active } };
    case "allocate-empty-primary":
      return { allocate_empty_primary: { ...copy, accept_data_loss, replaces_active } };
  }
}

function renderMoves(response: ListMovesResponse__Output): string[] {
  const columns = [right("VERSION"), "TIME", "SHARD", "EVENT", "NODES", "BY", "WHY"];
  const rows = response.moves.map((move) => [
    String(move.cluster_version),
    timeText(move.at_ms),
    copyText(move),
    move.event,
    nodesOf(move),
    orDash(move.plan_id === "" ? move.origin : `${move.origin} (plan ${move.plan_id})`),
    orDash(move.reason),
  ]);
  if (rows.length === 0) {
    return [`no events; the cluster is at version ${String(response.cluster_version)}`];
  }
  const cut = response.is_truncated ? ["", "Older events are not shown."] : [];
  const more =
    response.next_page_token === "" ? [] : ["", "There are more events. To see them, use --since."];
  return [...renderTable(columns, rows), ...cut, ...more];
}

function renderResponse(response: RerouteAnswer__Output, isDryRun: boolean): string[] {
  const where = [response.from_node, response.to_node].filter((one) => one !== "").join(" -> ");
  const why = response.text === "" ? "" : `: ${response.text}`;
  const others = response.decisions.filter(
    (one) => one.verdict !== "ALLOCATION_VERDICT_YES" && !response.text.includes(one.text),
  );
  const against = others.map((one) => `  ${one.decider}: ${decisionText(one)}`);
  // The main reason for a rejection is omitted here, because `rerouteCopy` throws it as an error.
  if (!response.is_accepted) return against.length === 0 ? [] : ["other objections:", ...against];
  const verdict = isDryRun ? "would be accepted" : "accepted";
  return [`${verdict}${where === "" ? "" : ` (${where})`}${why}`, ...against];
}

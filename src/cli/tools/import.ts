/**
 * Implements `import`: registers the data nodes of a running Go master (the older implementation)
 * in this cluster, and creates indices from their shards. It only reads from the Go master and the
 * nodes. After an interruption, another run continues the import.
 */
import { counted } from "../../common/base/counted.js";
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { hostPortText } from "../../common/base/host-port.js";
import { sortedStrings } from "../../common/base/sorted.js";
import { commandLine } from "../../common/base/text.js";
import { upgradeNeeded } from "../../master/state/versions.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  ProgressLines,
  type RunContext,
  readAllPages,
  shortBudgetMs,
  showValue,
  withDefaultTimeout,
} from "../context.js";
import { pause } from "../../common/host/pause.js";
import { type GoCluster, GoDataNodes, type GoIndex, readGoCluster } from "./go-cluster.js";
import { planIndex, type PlannedIndex, type PlannedNode, planNodes } from "./import-plan.js";
import {
  followIntervalMs,
  goCallMs,
  importPassesMax,
  importTimeoutDefaultMs,
  indicesPerPageCount,
  servedWaitMs,
} from "../limits.js";
import { orDash, renderTable } from "../output/table.js";
import type { IndexSummary__Output } from "../../common/generated/quidditch/master/IndexSummary.js";
import type { NodeInfo__Output } from "../../common/generated/quidditch/master/NodeInfo.js";
import type { HostPort } from "../../common/config/model.js";
import { isRefusal, rejection } from "../connection/call-failures.js";

interface ImportOptions {
  readonly from: HostPort;
  /** Addresses of data nodes that registered without one, by node ID. */
  readonly addresses: ReadonlyMap<string, HostPort>;
  /** Empty: all indices. */
  readonly indexNames: readonly string[];
  readonly isDryRun: boolean;
}

interface Context extends CommandContext {
  readonly options: ImportOptions;
  readonly dataNodes: GoDataNodes;
  readonly progress: ProgressLines;
}

const continueNote = "imported indices remain; to continue, run this command again";

/** @throws FatalError with the exit code 1 if something could not be imported. */
export async function importCluster(options: ImportOptions, given: CommandContext): Promise<void> {
  const { timeoutMs = importTimeoutDefaultMs } = given.connection;
  const context = withDefaultTimeout(given, timeoutMs);
  const dataNodes = new GoDataNodes(Math.min(goCallMs, timeoutMs));
  const progress = new ProgressLines(context);
  try {
    const report = await importAll({ ...context, options, dataNodes, progress });
    showValue(report, () => importLines(report), context);
    finish(report, context);
  } finally {
    dataNodes.close();
  }
}

function finish(report: ImportReport, { terminal }: Pick<RunContext, "terminal">): void {
  const problems = importProblems(report);
  const refused = report.indices.filter(({ outcome }) => outcome === "refused").length;
  if (problems.length === 0) {
    terminal.err(importSummary(report));
    return;
  }
  const all = counted(report.indices.length, "index", "indices");
  const text = refused === 0 ? "cannot import" : `cannot import ${String(refused)} of ${all}`;
  throw new FatalError(refusedExit, [`${text}:`, ...problems.map((one) => `- ${one}`)].join("\n"));
}

async function importAll(context: Context): Promise<ImportReport> {
  const { options, client, terminal } = context;
  const { upgrade } = await client.read("GetUpgrade", {}, shortBudgetMs(context));
  const featureVersion = upgrade?.feature_version ?? 1;
  const upgradeError = upgradeNeeded({ featureVersion }, "adoption", "an import");
  if (upgradeError !== undefined) throw rejection(upgradeError.message);
  const from = hostPortText(options.from);
  const imported = new Map<string, IndexOutcome>();
  let go = await readGo(context);
  // Repeats the import until the state of the Go master has not changed during a whole pass.
  for (let pass = 1; ; pass += 1) {
    const { nodes, indices } = await importOnce(go, context);
    for (const one of indices) if (one.outcome === "taken") imported.set(one.indexName, one);
    const outcomes = indices.map((one) => imported.get(one.indexName) ?? one);
    const { isDryRun } = options;
    const report = { from, isDryRun, indices: outcomes, nodes, waiting: [], leftOver: [] };
    if (isDryRun) return { ...report, version: go.version };
    const waiting = await waitForImportedShards([...imported.values()], context);
    const later = await readGo(context);
    if (later.version === go.version) {
      const leftOver = danglingShards(nodes, await ownNodes(context), outcomes);
      warnOfDeleted(imported, later, context);
      return { ...report, version: go.version, waiting, leftOver };
    }
    if (pass === importPassesMax) {
      const text = `the state of the Go master at ${from} keeps changing`;
      const advice =
        "Imported indices remain. Stop creating and deleting indices, and run this command again";
      throw new FatalError(exitCode.temporary, `${text}. ${advice}`);
    }
    terminal.err("the state of the Go master has changed; reading it again");
    go = later;
  }
}

async function readGo({ options, ...context }: Context): Promise<GoCluster> {
  const go = await readGoCluster(options.from, Math.min(goCallMs, callBudgetMs(context)));
  const { indexNames } = options;
  if (indexNames.length === 0) return go;
  const missing = indexNames.filter((name) => !go.indices.some((index) => index.name === name));
  if (missing.length > 0) {
    const text = `the Go master has no index ${missing.join(", ")}`;
    throw new FatalError(refusedExit, text);
  }
  return { ...go, indices: go.indices.filter(({ name }) => indexNames.includes(name)) };
}

async function importOnce(
  go: GoCluster,
  context: Context,
): Promise<{
  readonly nodes: readonly PlannedNode[];
  readonly indices: readonly IndexOutcome[];
}> {
  const { options, dataNodes, progress } = context;
  const ours = await ownNodes(context);
  const nodes = await planNodes({ go, addresses: options.addresses, ours, dataNodes });
  if (!options.isDryRun) {
    for (const node of nodes.values())
      if (node.action === "register") await register(node, context);
  }
  const existing = await ownIndices(context);
  const uuids = new Map(existing.map((index) => [index.index_name, index.index_uuid]));
  const sources = { ours: uuids, nodes, dataNodes };
  const indices: IndexOutcome[] = [];
  for (const index of go.indices) {
    progress.report(
      "import",
      `index ${String(indices.length + 1)} of ${String(go.indices.length)}`,
    );
    const plan = await planIndex(index, sources);
    indices.push(await importIndex(index, plan, context));
  }
  return { nodes: [...nodes.values()], indices };
}

function withCallTimeout(context: Context): Context {
  return { ...context, endMs: context.clock.monotonicMs() + shortBudgetMs(context) };
}

async function register({ nodeId, at }: PlannedNode, context: Context): Promise<void> {
  if (at === undefined) return;
  const node = { node_id: nodeId, node_type: "NODE_TYPE_DATA" } as const;
  const request = { ...node, bind_addr: at.host, grpc_port: at.port };
  const call = changeCall("node list", withCallTimeout(context));
  await context.client.change("RegisterNode", request, call);
  context.terminal.interruptNote = continueNote;
}

async function importIndex(
  index: GoIndex,
  plan: PlannedIndex,
  context: Context,
): Promise<IndexOutcome> {
  const { name, metadata, nodeIds, replicasCount } = index;
  const known = {
    indexName: name,
    indexUuid: metadata.index_uuid,
    shardsCount: nodeIds.length,
    formerReplicasCount: replicasCount,
    nodeIds,
    awayNodeIds: [],
    problem: "",
  };
  if (plan.action === "here") return { ...known, outcome: "here" };
  if (plan.action === "refused") return { ...known, outcome: "refused", problem: plan.problem };
  const located = { ...known, nodeIds: plan.nodeIds };
  if (context.options.isDryRun) return { ...located, outcome: "planned" };
  const adopted = await adopt(index, plan.nodeIds, context);
  if ("problem" in adopted) return { ...located, ...adopted, outcome: "refused" };
  return { ...located, ...adopted, outcome: "taken" };
}

async function adopt(
  { name, metadata }: GoIndex,
  nodeIds: readonly string[],
  context: Context,
): Promise<Pick<IndexOutcome, "indexUuid" | "awayNodeIds"> | { readonly problem: string }> {
  const { created_at: createdAt, settings, mappings, aliases, state } = metadata;
  const request = {
    index_name: name,
    index_uuid: metadata.index_uuid,
    mappings,
    aliases,
    // Go data nodes cannot copy shards: with replicas, the index would always be yellow.
    settings: { ...settings, number_of_replicas: 0 },
    is_closed: state === "INDEX_STATE_CLOSED",
    created_at_ms: (createdAt?.seconds ?? 0) * 1_000,
    node_ids: [...nodeIds],
  };
  const call = changeCall(commandLine`index show ${name}`, withCallTimeout(context));
  try {
    const response = await context.client.change("AdoptIndex", request, call);
    const away = response.shards.filter((shard) => shard.is_away).map((shard) => shard.node_id);
    return { indexUuid: response.index_uuid, awayNodeIds: [...new Set(away)] };
  } catch (thrown) {
    if (!isRefusal(thrown)) throw thrown;
    return { problem: thrown.message.replace(/^refused: /, "") };
  } finally {
    context.terminal.interruptNote = continueNote;
  }
}

/**
 * Waits up to `servedWaitMs` until the imported indices are no longer red, except those with a
 * shard on a node that does not respond. Returns the indices that are still red, as texts of the
 * form `INDEX (NODES)`.
 */
async function waitForImportedShards(
  indices: readonly IndexOutcome[],
  context: Context,
): Promise<readonly string[]> {
  const { clock, progress } = context;
  const endMs = clock.monotonicMs() + Math.min(servedWaitMs, callBudgetMs(context));
  for (;;) {
    const own = await ownIndices(context);
    const unusable = own.filter(({ health }) => health === "CLUSTER_STATUS_RED");
    const red = new Set(unusable.map((index) => index.index_name));
    const waiting = indices.filter(({ indexName }) => red.has(indexName));
    const count = waiting.filter(({ awayNodeIds }) => awayNodeIds.length === 0).length;
    if (count === 0 || clock.monotonicMs() >= endMs) {
      return waiting.map(({ indexName, awayNodeIds: away, nodeIds }) => {
        const nodes = away.length === 0 ? nodeIds : away;
        return `${indexName} (${sortedStrings(new Set(nodes)).join(", ")})`;
      });
    }
    progress.report(
      "served",
      `${counted(count, "index is", "indices are")} waiting for shards to start`,
    );
    await pause(clock, followIntervalMs);
  }
}

/**
 * Lists the shards that are on a node but that the cluster does not use (dangling shards), as texts
 * of the form `INDEX (NODES)`. Skips the copies of imported indices, because nodes still report
 * an imported copy as dangling for a moment.
 */
function danglingShards(
  nodes: readonly PlannedNode[],
  registered: ReadonlyMap<string, NodeInfo__Output>,
  indices: readonly IndexOutcome[],
): readonly string[] {
  const imported = indices.filter(({ outcome }) => outcome !== "refused");
  const importedNodeIds = new Map(imported.map(({ indexName, nodeIds }) => [indexName, nodeIds]));
  const nodesOf = new Map<string, Set<string>>();
  for (const { nodeId } of nodes) {
    const dangling = registered.get(nodeId)?.dangling_shards ?? [];
    for (const { index_name: name, shard_id: shard } of dangling) {
      if (importedNodeIds.get(name)?.[shard] === nodeId) continue;
      nodesOf.set(name, (nodesOf.get(name) ?? new Set()).add(nodeId));
    }
  }
  return sortedStrings(nodesOf.keys()).map((name) => {
    return `${name} (${sortedStrings(nodesOf.get(name) ?? []).join(", ")})`;
  });
}

function warnOfDeleted(
  imported: ReadonlyMap<string, IndexOutcome>,
  { indices }: GoCluster,
  { terminal }: Context,
): void {
  const left = new Set(indices.map(({ name }) => name));
  for (const name of imported.keys()) {
    if (left.has(name)) continue;
    terminal.err(
      `warning: index ${name} was deleted on the Go master after its import. To delete it here:`,
    );
    terminal.err(commandLine`  quidditch-admin index delete ${name}`);
  }
}

interface IndexOutcome {
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shardsCount: number;
  /** Number of replicas on the Go master. The imported index has none. */
  readonly formerReplicasCount: number;
  /**
   * `taken` means imported, `here` already in this cluster, and `planned` accepted by a dry run.
   */
  readonly outcome: "taken" | "here" | "refused" | "planned";
  /** ID of the node of each shard, by shard number. */
  readonly nodeIds: readonly string[];
  /** Nodes that did not respond during the import. */
  readonly awayNodeIds: readonly string[];
  /** Reason and solution, if the index was not imported. */
  readonly problem: string;
}

interface ImportReport {
  readonly from: string;
  /** Version of the state of the Go master. */
  readonly version: number;
  readonly isDryRun: boolean;
  readonly indices: readonly IndexOutcome[];
  readonly nodes: readonly PlannedNode[];
  /** Imported indices that are still red, each as `INDEX (NODES)`. */
  readonly waiting: readonly string[];
  /** Shards on the nodes that the cluster does not use, each as `INDEX (NODES)`. */
  readonly leftOver: readonly string[];
}

const outcomes: Readonly<Record<IndexOutcome["outcome"], string>> = {
  taken: "imported",
  here: "exists",
  refused: "FAILED",
  planned: "can be imported",
};

function importLines(report: ImportReport): string[] {
  const { indices, nodes, isDryRun, waiting, leftOver } = report;
  const nodeRows = nodes.map(({ nodeId, at, action, shown }) => {
    const address = at === undefined ? "" : hostPortText(at);
    const registered = isDryRun ? "can be registered" : "registered";
    const what = action === "here" ? "exists" : action === "refused" ? "FAILED" : registered;
    return [nodeId, orDash(address), shown === undefined ? "no" : "yes", what];
  });
  const indexRows = indices.map((index) => [
    index.indexName,
    String(index.shardsCount),
    orDash([...new Set(index.nodeIds)].join(",")),
    outcomes[index.outcome],
  ]);
  const withoutReplicas = indices.filter(
    ({ formerReplicasCount: count, outcome }) => count > 0 && outcome !== "refused",
  );
  return [
    ...renderTable(["DATA NODE", "ADDRESS", "ANSWERS", ""], nodeRows),
    "",
    ...renderTable(["INDEX", "SHARDS", "ON", ""], indexRows),
    ...listed(
      "imported without replicas, because Go data nodes cannot copy shards",
      withoutReplicas.map((one) => one.indexName),
    ),
    ...listed("indices that are waiting for their nodes", waiting),
    ...listed(
      "dangling shards on the nodes (to list them: quidditch-admin api get /_dangling)",
      leftOver,
    ),
  ];
}

function importProblems({ indices, nodes }: ImportReport): string[] {
  return [...nodes, ...indices].map(({ problem }) => problem).filter((problem) => problem !== "");
}

function importSummary({ indices, isDryRun }: ImportReport): string {
  const existingCount = indices.filter(({ outcome }) => outcome === "here").length;
  const added = counted(indices.length - existingCount, "index", "indices");
  const existing = existingCount === 0 ? "" : ` (${String(existingCount)} already existed)`;
  if (isDryRun) return `${added} can be imported${existing}; nothing was changed`;
  return (
    `imported ${added}${existing}. Now connect the coordination nodes to ` +
    "these masters (master_addr), then stop the Go master."
  );
}

function listed(title: string, names: readonly string[]): string[] {
  return names.length === 0 ? [] : ["", `${title}: ${names.join(", ")}`];
}

/** Returns the data nodes of this cluster, which receives the import. */
async function ownNodes(context: Context): Promise<ReadonlyMap<string, NodeInfo__Output>> {
  const request = { include_nodes: true, consistency: "CONSISTENCY_LINEARIZABLE" } as const;
  const { nodes } = await context.client.read("GetClusterState", request, shortBudgetMs(context));
  return new Map(nodes.map((node) => [node.node_id, node]));
}

async function ownIndices(context: Context): Promise<readonly IndexSummary__Output[]> {
  const { indices } = await readAllPages("indices", indicesPerPageCount, (page) =>
    context.client.read("ListIndices", page, shortBudgetMs(context)),
  );
  return indices;
}

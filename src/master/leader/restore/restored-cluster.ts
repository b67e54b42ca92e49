/**
 * Before a restored cluster starts, requests the shards and the records of indices from the data
 * nodes. restored-state.ts and newer-records.ts correct the state with them.
 */
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { pause } from "../../../common/host/pause.js";
import type { StoredIndex } from "../../state/encoding/stored-index.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";
import { engineKindField } from "../../state/nodes/engine-kind.js";
import { addressOf, tlsNameOf } from "../../state/nodes/node-attributes.js";
import { limits } from "../limits.js";
import type { Leadership, NodeResponse, ReportedShard } from "../requests/data-node.js";
import type { DataNodeClient } from "../requests/data-node-calls.js";
import { withLaterPrimaries } from "./later-primaries.js";
import { withNewerRecords } from "./newer-records.js";
import { reconcileRestoredState, type ReportsByNode } from "./restored-state.js";

/** A data node that tried to register before there was a leader. */
export type ArrivedNode = Pick<
  NodeRecord,
  "nodeId" | "nodeType" | "bindAddr" | "grpcPort" | "capabilities" | "engineKind"
>;

/** Nodes that tried to register with this member since its start, with their latest addresses. */
export class PendingRegistrations {
  readonly #nodes = new Map<string, ArrivedNode>();

  note(node: ArrivedNode): void {
    const { nodeId, nodeType, bindAddr, grpcPort, capabilities } = node;
    if (nodeType !== "data") return;
    if (this.#nodes.size >= limits.arrivalsCountMax && !this.#nodes.has(nodeId)) return;
    this.#nodes.set(nodeId, {
      nodeId,
      nodeType,
      bindAddr,
      grpcPort,
      capabilities,
      ...engineKindField(node),
    });
  }

  all(): Iterable<ArrivedNode> {
    return this.#nodes.values();
  }
}

interface ReconcileDeps {
  readonly clock: Clock;
  readonly log: Logger;
  readonly arrivals: Pick<PendingRegistrations, "all">;
  readonly dialDataNode: (address: string, tlsName: string | undefined) => DataNodeClient;
}

interface WaitOptions {
  readonly onWait: (why: string) => void;
  readonly signal: AbortSignal;
  /** Data nodes that will not return, so that the restore does not wait for them. */
  readonly lostNodeIds?: readonly string[] | undefined;
}

interface CorrectedCluster {
  readonly cluster: ClusterState;
  /**
   * Epoch with which the cluster continues, at least as high as that of every node that responded.
   */
  readonly epoch: number;
}

/**
 * Requests reports from all data nodes and returns the state with which the cluster continues.
 * Waits for missing nodes, up to a limit. Nodes that try to register in the meantime are included,
 * because the state may not know them.
 *
 * Once it has responded, a node with the capability `fencing` rejects the requests of earlier
 * leaders, so its report stays valid. If a node has accepted a later epoch (the number of a
 * leadership), it would reject requests, so the cluster continues with a still higher epoch. The
 * version of the state increases by the same amount as the epoch.
 *
 * @throws MasterError `stopping` if the signal is aborted.
 */
export async function reconcileRestoredCluster(
  saved: ClusterState,
  { epoch: firstEpoch }: Pick<Leadership, "epoch">,
  options: WaitOptions,
  deps: ReconcileDeps,
): Promise<CorrectedCluster> {
  const { clock, log, arrivals } = deps;
  // The new epoch is above those that the data nodes have received, so it needs no offset.
  const cluster = saved.adopted
    ? { ...saved, adopted: { ...saved.adopted, epochOffset: 0 } }
    : saved;
  const collected = await collectReports(cluster, firstEpoch, options, deps);
  const { silent, epoch } = collected;
  const version = cluster.version + epoch - firstEpoch;
  const nodes = knownNodes(cluster, arrivals.all());
  const reports = await withSecondReports(collected.reports, async (nodeId) => {
    const node = nodes.get(nodeId);
    if (node === undefined) return undefined;
    const client = deps.dialDataNode(addressOf(node), tlsNameOf(node));
    const response = await responseOf(nodeId, client, leadershipOf(cluster, epoch), options.signal);
    client.close();
    return response?.shards;
  });
  const records = await newerRecordsOn(cluster, { reports, nodes, signal: options.signal }, deps);
  const nowMs = Math.round(clock.wallMs());
  const withRecords = withNewerRecords({ ...cluster, version }, records, { nowMs, log });
  const steps = reconcileRestoredState(withRecords, reports, {
    nowMs,
    isComplete: silent.length === 0,
    nodes,
  });
  const corrected = await runInSlices(steps, clock);
  const { changedCount, undecidedCount } = corrected;
  log.warn(
    {
      event: "stock-taken",
      nodes: reports.size,
      silent: silent.join(),
      changedCount,
      undecidedCount,
    },
    "compared the cluster state with the shards on the data nodes",
  );
  return { cluster: corrected.cluster, epoch };
}

interface CollectedReports {
  readonly reports: ReportsByNode;
  readonly silent: readonly string[];
  readonly epoch: number;
}

async function collectReports(
  cluster: ClusterState,
  firstEpoch: number,
  { onWait, signal, lostNodeIds = [] }: WaitOptions,
  { clock, dialDataNode, arrivals }: ReconcileDeps,
): Promise<CollectedReports> {
  const reports = new Map<string, readonly ReportedShard[]>();
  const foreign = new Set<string>();
  const endMs = clock.monotonicMs() + limits.restoreWaitMsMax;
  for (let epoch = firstEpoch; ;) {
    if (signal.aborted) throw new MasterError("stopping", "stopped before the cluster started");
    const nodes = knownNodes(cluster, arrivals.all());
    const sender = leadershipOf(cluster, epoch);
    const probes = [...nodes.values()].map(async (node) => {
      if (reports.has(node.nodeId)) return 0;
      const client = dialDataNode(addressOf(node), tlsNameOf(node));
      const response = await responseOf(node.nodeId, client, sender, signal);
      client.close();
      foreign.delete(node.nodeId);
      if (response === undefined) return 0;
      if (response.clusterUuid !== "" && response.clusterUuid !== sender.clusterUuid) {
        foreign.add(node.nodeId);
        return 0;
      }
      if (!isOpening(response)) reports.set(node.nodeId, response.shards);
      return response.epoch;
    });
    const highestEpoch = Math.max(0, ...(await Promise.all(probes)));
    if (highestEpoch > epoch) {
      epoch = highestEpoch + limits.overtakenEpochGapCount;
      reports.clear();
      continue;
    }
    const silent = [...expectedNodes(cluster, nodes)].filter((nodeId) => !reports.has(nodeId));
    const awaited = silent.filter((nodeId) => !lostNodeIds.includes(nodeId));
    const leftMs = endMs - clock.monotonicMs();
    if (awaited.length === 0 || leftMs <= 0) return { reports, silent, epoch };
    onWait(waitText(awaited, foreign, leftMs));
    await pause(clock, limits.restoreIntervalMs);
  }
}

async function withSecondReports(
  reports: ReportsByNode,
  reportOf: Parameters<typeof withLaterPrimaries>[1],
): Promise<ReportsByNode> {
  const copies = [...reports].flatMap(([nodeId, shards]) =>
    shards.map((shard) => ({ ...shard, nodeId })),
  );
  const byNode = Map.groupBy(await withLaterPrimaries(copies, reportOf), ({ nodeId }) => nodeId);
  return new Map([...reports.keys()].map((nodeId) => [nodeId, byNode.get(nodeId) ?? []]));
}

/** Reads the newest record of each changed index. Later, the leader repeats a failed call. */
async function newerRecordsOn(
  cluster: ClusterState,
  {
    reports,
    nodes,
    signal,
  }: {
    readonly reports: ReportsByNode;
    readonly nodes: ReadonlyMap<string, ArrivedNode>;
    readonly signal: AbortSignal;
  },
  { dialDataNode }: ReconcileDeps,
): Promise<readonly StoredIndex[]> {
  const versions = new Map(
    [...cluster.indices.values()].map(({ uuid, version }) => [uuid, version]),
  );
  const holders = new Map<string, string>();
  for (const [nodeId, shards] of reports) {
    for (const { indexUuid, indexVersion = 0 } of shards) {
      if (indexVersion <= (versions.get(indexUuid) ?? Infinity)) continue;
      versions.set(indexUuid, indexVersion);
      holders.set(indexUuid, nodeId);
    }
  }
  const records: StoredIndex[] = [];
  const byNode = Map.groupBy(holders.keys(), (uuid) => nodes.get(holders.get(uuid) ?? ""));
  await forEachLimited(byNode, limits.reportsInFlightCountMax, async ([node, uuids]) => {
    if (node === undefined) return;
    const client = dialDataNode(addressOf(node), tlsNameOf(node));
    const callLimits = { deadlineMs: limits.restoreCallMs, signal };
    for (const indexUuid of uuids) {
      const response = await client.records?.describeIndex(
        { indexUuid, includesRecord: true },
        callLimits,
      );
      if (response?.ok !== true) break;
      if (response.value.stored !== undefined) records.push(response.value.stored);
    }
    client.close();
  });
  return records;
}

/** Runs the steps between other work, so that the process still responds. */
async function runInSlices<T>(steps: Generator<number, T>, clock: Clock): Promise<T> {
  for (let shards = 0; ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    shards += step.value;
    if (shards < limits.scannedShardsPerIterationCountMax) continue;
    shards = 0;
    await pause(clock, 0);
  }
}

/**
 * Returns the data nodes of the state and of new registrations, whose addresses take precedence.
 */
function knownNodes(
  cluster: ClusterState,
  arrived: Iterable<ArrivedNode>,
): ReadonlyMap<string, ArrivedNode> {
  const nodes = new Map<string, ArrivedNode>();
  for (const node of cluster.nodes.values()) {
    if (node.nodeType === "data") nodes.set(node.nodeId, node);
  }
  for (const node of arrived) nodes.set(node.nodeId, node);
  return nodes;
}

/** Returns the IDs of `nodes`, and of departed nodes that may have the last copy of a shard. */
function expectedNodes(
  cluster: ClusterState,
  nodes: ReadonlyMap<string, ArrivedNode>,
): ReadonlySet<string> {
  const expected = new Set(nodes.keys());
  for (const index of cluster.indices.values()) {
    for (const { copies, inSync } of index.shards) {
      for (const { state, nodeId, allocationId } of copies) {
        if (state !== "UNASSIGNED" || nodeId === "") continue;
        if (inSync.includes(allocationId)) expected.add(nodeId);
      }
    }
  }
  return expected;
}

/**
 * Requests a full report, and returns undefined if there is no response or it is from another node.
 */
async function responseOf(
  nodeId: string,
  client: DataNodeClient,
  leader: Leadership,
  signal: AbortSignal,
): Promise<NodeResponse | undefined> {
  const { restoreCallMs: deadlineMs } = limits;
  const response = await client.getNodeStats(
    { includeShards: true, leader },
    { deadlineMs, signal },
  );
  return response.ok && response.value.nodeId === nodeId ? response.value : undefined;
}

/** Returns true while the node opens primaries, and so does not know which copies are usable. */
function isOpening({ shards }: NodeResponse): boolean {
  // A node with records of indices opens its copies before it reports. Its primary is initializing
  // during a restore from a snapshot, which can take hours.
  return shards.some(
    (one) => one.isPrimary && one.phase === "initializing" && one.indexVersion === undefined,
  );
}

/** `foreign` names those of the `silent` nodes that responded with the UUID of another cluster. */
function waitText(silent: readonly string[], foreign: ReadonlySet<string>, leftMs: number): string {
  const left = String(Math.max(1, Math.ceil(leftMs / 60_000)));
  const waiting =
    `waiting for data nodes ${namesOf(silent)} to report their shards: start them, ` +
    `or the cluster starts without them in ${left} min`;
  if (foreign.size === 0) return waiting;
  return (
    `${waiting}. The data on ${namesOf(silent.filter((nodeId) => foreign.has(nodeId)))} belongs to another cluster: ` +
    "check the data directory there, and that the masters have the right data"
  );
}

function namesOf(nodeIds: readonly string[]): string {
  const more = nodeIds.length > 8 ? ` and ${String(nodeIds.length - 8)} more` : "";
  return nodeIds.toSorted(compareStrings).slice(0, 8).join(", ") + more;
}

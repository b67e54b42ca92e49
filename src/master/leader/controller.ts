/**
 * Entry point of this folder, for the daemon and the API. While this member leads, the controller
 * monitors the data nodes, assigns copies to them, and requests them to create, update and delete
 * copies.
 */
import { hostPortText } from "../../common/base/host-port.js";
import { WhileLeading } from "../../common/base/while-leading.js";
import { shardKey, type ClusterView } from "../placement/view/cluster-view.js";
import type {
  LeaderStats,
  ReportedNodeStats,
  RecoveringCopy,
  ReportedStats,
  ReportedShardStats,
  NodeReportedCopy,
} from "../placement/view/leader-stats.js";
import type { UpcomingMoves } from "../placement/explain/explain.js";
import type { NodeResponse } from "./requests/data-node.js";
import type { DataNodeClient } from "./requests/data-node-calls.js";
import type { ControllerDeps, ControllerOptions } from "./session.js";
import { LeaderSession } from "./leader-session.js";
import { countVersions } from "./health/node-checks.js";
import type { NodeTracker } from "./health/node-tracker.js";
import { limits } from "./limits.js";
import type { PendingMoves } from "./allocation/pending-moves.js";
import { addressOf, tlsNameOf } from "../state/nodes/node-attributes.js";
import { InitialScan, MissedChanges } from "./allocation/initial-scan.js";
import type { LeaderSnapshots } from "./snapshots/leader-snapshots.js";
import type { LeaderLifecycle } from "./lifecycle/leader-lifecycle.js";

export type {
  LeaderLifecycle,
  LifecycleHealth,
  WaitingIndex,
} from "./lifecycle/leader-lifecycle.js";
export type { CopyComparison } from "./requests/data-node-calls.js";
export { withLaterPrimaries } from "./restore/later-primaries.js";
export type {
  Coverage,
  LeaderSnapshots,
  ListedIndex,
  ListedSnapshot,
  MetadataRecord,
  RecordHistory,
  PolicyHealth,
  RepositoryHealth,
  RestoreTestStatus,
  SnapshotHealth,
  UnreadableSnapshot,
} from "./snapshots/leader-snapshots.js";
export { selectCandidates, snapshotCandidates } from "./snapshots/index-selection.js";
export { policyTimes, scheduleProblem } from "./snapshots/schedule.js";
export { isAnchor, isScheduled, versionOf } from "./snapshots/stored-snapshots.js";
export type { NodeResponse };

export interface NodeAddress {
  readonly host: string;
  readonly port: number;
  /** Present if the node uses TLS at this address. */
  readonly tls?: true;
}

export interface ControllerStats {
  /** Number of the current leadership, or 0 if this member does not lead. */
  readonly epoch: number;
  readonly session: { readonly relocationsCount: number } | undefined;
}

/** In-memory data of the leader, for the API. Other members return undefined or an empty map. */
export interface LeaderQueries {
  leaderStats(): LeaderStats | undefined;
  /** Returns a live object, not a snapshot: it is modified whenever a log entry is applied. */
  view(): ClusterView | undefined;
  /** Moves of copies that the planner has chosen, and that have not started yet. */
  moves(): UpcomingMoves | undefined;
  pendingMoves(): PendingMoves | undefined;
  /** Liveness, disk usage and load of a node, or undefined if it is not a registered data node. */
  nodeStats(nodeId: string): ReportedNodeStats | undefined;
  /** Bytes that a recovery has copied so far, or undefined if the node has not reported any. */
  recoveredBytes(nodeId: string, copy: RecoveringCopy): number | undefined;
  /**
   * Copies that the node reports of the shard with this `shardKey`, or undefined while the node
   * does not respond.
   */
  reportedCopies(nodeId: string, key: string): readonly NodeReportedCopy[] | undefined;
  /** The client of the leader for a registered data node. The caller must not close it. */
  clientOf(nodeId: string): DataNodeClient | undefined;
  versionCounts(): ReadonlyMap<string, number>;
  snapshots(): LeaderSnapshots | undefined;
  lifecycle(): LeaderLifecycle | undefined;
}

/** Runs one {@link LeaderSession} while this member leads. */
export interface Controller {
  /** Records the heartbeat of a node, but only if this member leads. */
  heartbeat(nodeId: string, stats: ReportedStats): void;
  /**
   * Returns the wall-clock time of the node's last heartbeat or response, or undefined if this
   * member does not know it.
   */
  lastSeenMs(nodeId: string): number | undefined;
  /**
   * Yields the reported size and document count of the primaries, one index at a time, so that
   * callers can pause in between. Empty if this member does not lead.
   */
  shardStats(names?: Iterable<string>): Iterable<readonly ReportedShardStats[]>;
  /** Updates `shardStats` from the nodes that respond in time. An empty list means all indices. */
  refreshShardStats(names: readonly string[]): Promise<void>;
  /**
   * Returns false if the node ID is registered at a different address, and another process still
   * responds there with this ID. Works on every member.
   */
  mayRegister(nodeId: string, address: NodeAddress): Promise<boolean>;
  /** Probes the node at its registered address from any member, and returns true if it responds. */
  responds(nodeId: string): Promise<boolean>;
  stats(): ControllerStats;
  leader(): LeaderQueries;
  close(): void;
}

export function createController(options: ControllerOptions, deps: ControllerDeps): Controller {
  const terms = new WhileLeading(
    deps.controlPlane,
    (epoch) => new LeaderTerm(epoch, options, deps),
  );
  const current = (): LeaderSession | undefined => terms.session?.session;
  const trackerOf = (id: string): NodeTracker | undefined => current()?.shared.trackers.get(id);
  return {
    heartbeat: (nodeId, stats) => current()?.heartbeat(nodeId, stats),
    lastSeenMs: (nodeId) => trackerOf(nodeId)?.lastSeenWallMs,
    shardStats: (names) => current()?.shardStats(names) ?? [],
    refreshShardStats: (names) => current()?.freshReports.request(names) ?? Promise.resolve(),
    mayRegister: (nodeId, address) => mayRegister(deps, nodeId, address),
    responds: (nodeId) => responds(deps, nodeId),
    leader: () => ({
      leaderStats: () => current()?.shared.leaderStats(deps.clock.monotonicMs()),
      view: () => current()?.shared.view,
      moves: () => current()?.moves,
      pendingMoves: () => current()?.pendingMoves,
      nodeStats: (nodeId) => current()?.nodeStats(nodeId),
      recoveredBytes: (nodeId, { key, allocationId }) => {
        const held = trackerOf(nodeId)?.held?.of(key) ?? [];
        const copy = held.find((one) => one.allocationId === allocationId);
        return copy?.phase === "initializing" ? copy.sizeBytes : undefined;
      },
      reportedCopies: (nodeId, key) => {
        const tracker = trackerOf(nodeId);
        return tracker?.liveness.reachable === true ? tracker.held?.of(key) : undefined;
      },
      clientOf: (nodeId) => trackerOf(nodeId)?.client,
      versionCounts: () => countVersions(current()?.shared.trackers.values() ?? []),
      snapshots: () => current()?.snapshots,
      lifecycle: () => current()?.lifecycle,
    }),
    stats: () => {
      const { epoch = 0, view } = current()?.shared ?? {};
      return { epoch, session: view && { relocationsCount: view.relocations } };
    },
    close: () => {
      terms.close();
    },
  };
}

/**
 * Covers one leadership: scans the cluster state in parts while `#missed` buffers new state
 * changes, then runs the `LeaderSession`.
 */
class LeaderTerm {
  session: LeaderSession | undefined;
  readonly #epoch: number;
  readonly #options: ControllerOptions;
  readonly #deps: ControllerDeps;
  #missed: MissedChanges | undefined;

  constructor(epoch: number, options: ControllerOptions, deps: ControllerDeps) {
    this.#epoch = epoch;
    this.#options = options;
    this.#deps = deps;
    this.#startScan();
  }

  close(): void {
    this.#missed?.close();
    this.#missed = undefined;
    this.session?.close();
    this.session = undefined;
  }

  #startScan(): void {
    const { controlPlane, clock } = this.#deps;
    const missed = new MissedChanges(controlPlane);
    this.#missed = missed;
    const { state } = controlPlane.local();
    this.#scan(new InitialScan(state, clock.monotonicMs(), controlPlane.nowMs()), missed);
  }

  #scan(scan: InitialScan, missed: MissedChanges): void {
    if (this.#missed !== missed) return;
    const scanned = scan.scanSome();
    if (scanned === undefined) {
      this.#deps.defer(() => {
        this.#scan(scan, missed);
      });
      return;
    }
    this.#missed = undefined;
    const begin = { epoch: this.#epoch, scanned };
    this.session = new LeaderSession(begin, this.#options, this.#deps, () => {
      this.session = undefined;
      // A snapshot has replaced the state, so the scan starts again if this member still leads.
      const { isSelf, epoch } = this.#deps.controlPlane.leader();
      if (isSelf && epoch === this.#epoch) this.#startScan();
    });
    this.session.start(missed);
  }
}

async function mayRegister(
  deps: ControllerDeps,
  nodeId: string,
  address: NodeAddress,
): Promise<boolean> {
  const known = deps.controlPlane.local().state.nodes.get(nodeId);
  if (known === undefined) return true;
  const isSame = known.bindAddr === address.host && known.grpcPort === address.port;
  if (isSame) return true;
  const atOldAddress = await probeAt(deps, addressOf(known), tlsNameOf(known));
  if (atOldAddress?.nodeId !== nodeId) return true;
  // The registration is still allowed if both addresses lead to the same process.
  const atNewAddress = await probeAt(deps, hostPortText(address), address.tls && nodeId);
  return atNewAddress !== undefined && isSameProcess(atOldAddress, atNewAddress);
}

async function responds(deps: ControllerDeps, nodeId: string): Promise<boolean> {
  const known = deps.controlPlane.local().state.nodes.get(nodeId);
  if (known === undefined) return false;
  return (await probeAt(deps, addressOf(known), tlsNameOf(known)))?.nodeId === nodeId;
}

async function probeAt(
  deps: ControllerDeps,
  address: string,
  tlsName: string | undefined,
): Promise<NodeResponse | undefined> {
  const client = deps.dialDataNode(address, tlsName);
  const signal = new AbortController().signal;
  const deadlineMs = limits.addressCheckMs;
  try {
    const response = await client.getNodeStats({ includeShards: true }, { deadlineMs, signal });
    return response.ok ? response.value : undefined;
  } finally {
    client.close();
  }
}

/**
 * The older data nodes, written in Go, report no process UUID, so they count as one process if both
 * responses list the same shards.
 */
function isSameProcess(one: NodeResponse, other: NodeResponse): boolean {
  if (one.nodeId !== other.nodeId || one.processUuid !== other.processUuid) return false;
  if (one.processUuid !== "") return true;
  const held = new Set(one.shards.map(({ indexName, shard }) => shardKey(indexName, shard)));
  return (
    held.size > 0 &&
    held.size === other.shards.length &&
    other.shards.every(({ indexName, shard }) => held.has(shardKey(indexName, shard)))
  );
}

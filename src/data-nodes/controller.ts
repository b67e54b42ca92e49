/** Manages the data nodes while this member leads. This is the interface for other folders. */
import { hostPortText } from "../base/host-port.js";
import { WhileLeading } from "../base/while-leading.js";
import { shardKey, type ClusterView } from "../placement/view/cluster-view.js";
import type {
  LeaderStats,
  NodeFigures,
  RecoveringCopy,
  ReportedStats,
  ShardFigures,
  ShownShard,
} from "../placement/view/leader-stats.js";
import type { UpcomingMoves } from "../placement/explain/explain.js";
import type { NodeAnswer } from "./data-node.js";
import type { ControllerDeps, ControllerOptions } from "./session.js";
import { LeaderSession, type SessionStats } from "./leader-session.js";
import { limits } from "./limits.js";
import { addressOf, tlsNameOf } from "../state/node-attributes.js";
import { InitialScan, MissedChanges } from "./initial-scan.js";

export interface NodeAddress {
  readonly host: string;
  readonly port: number;
  /** Present if the node uses TLS at this address. */
  readonly tls?: true;
}

export interface ControllerStats {
  /** 0 if this member does not lead. */
  readonly epoch: number;
  readonly session: SessionStats | undefined;
}

/** State of the leader, for the API. Other members return undefined. */
export interface LeaderQueries {
  leaderStats(): LeaderStats | undefined;
  /** Changes in place when log entries are applied. */
  view(): ClusterView | undefined;
  /** Steps that the leader's plan still has to make. */
  moves(): UpcomingMoves | undefined;
  /** Undefined if the node is not a registered data node. */
  nodeFigures(nodeId: string): NodeFigures | undefined;
  /** Bytes of a copy that a recovering node has reported, or undefined if it has reported none. */
  recoveredBytes(nodeId: string, copy: RecoveringCopy): number | undefined;
  /** Copies of a shard that the node reports, or undefined while the node does not respond. */
  shownShards(nodeId: string, key: string): readonly ShownShard[] | undefined;
  versionCounts(): ReadonlyMap<string, number>;
}

/** Runs one {@link LeaderSession} while this member leads. */
export interface Controller {
  /** Has no effect if this member does not lead. */
  heartbeat(nodeId: string, stats: ReportedStats): void;
  /**
   * Returns the wall-clock time of the last heartbeat or answer, or undefined if it is unknown
   * here.
   */
  lastSeenMs(nodeId: string): number | undefined;
  /**
   * Returns the last reports about all primaries, index by index, so that other work can run
   * between them. Empty if this member does not lead.
   */
  shardFigures(names?: Iterable<string>): Iterable<readonly ShardFigures[]>;
  /**
   * Returns true if a node may register from this address. It may not while another process answers
   * under this node ID at its known address. Works on every member.
   */
  mayRegister(nodeId: string, address: NodeAddress): Promise<boolean>;
  /** Works on every member. */
  answers(nodeId: string): Promise<boolean>;
  stats(): ControllerStats;
  leader(): LeaderQueries;
  close(): void;
}

export function createController(options: ControllerOptions, deps: ControllerDeps): Controller {
  const terms = new WhileLeading(deps.controlPlane, (epoch) => new Term(epoch, options, deps));
  const current = (): LeaderSession | undefined => terms.session?.session;
  return {
    heartbeat: (nodeId, stats) => current()?.heartbeat(nodeId, stats),
    lastSeenMs: (nodeId) => current()?.lastSeenMs(nodeId),
    shardFigures: (names) => current()?.shardFigures(names) ?? [],
    mayRegister: (nodeId, address) => mayRegister(deps, nodeId, address),
    answers: (nodeId) => answers(deps, nodeId),
    leader: () => ({
      leaderStats: () => current()?.leaderStats(),
      view: () => current()?.view,
      moves: () => current()?.moves,
      nodeFigures: (nodeId) => current()?.nodeFigures(nodeId),
      recoveredBytes: (nodeId, copy) => current()?.recoveredBytes(nodeId, copy),
      shownShards: (nodeId, key) => current()?.shownShards(nodeId, key),
      versionCounts: () => current()?.versionCounts() ?? new Map<string, number>(),
    }),
    stats: () => ({ epoch: current()?.epoch ?? 0, session: current()?.stats() }),
    close: () => {
      terms.close();
    },
  };
}

/** Scans the state in parts, then runs the session of one leadership. */
class Term {
  /** Undefined during the scan. */
  session: LeaderSession | undefined;
  readonly #epoch: number;
  readonly #options: ControllerOptions;
  readonly #deps: ControllerDeps;
  #missed: MissedChanges | undefined;

  constructor(epoch: number, options: ControllerOptions, deps: ControllerDeps) {
    this.#epoch = epoch;
    this.#options = options;
    this.#deps = deps;
    this.#begin();
  }

  close(): void {
    this.#missed?.close();
    this.#missed = undefined;
    this.session?.close();
    this.session = undefined;
  }

  #begin(): void {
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
      // If this member no longer leads, the leader change closes this term.
      const { isSelf, epoch } = this.#deps.controlPlane.leader();
      if (isSelf && epoch === this.#epoch) this.#begin();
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
  const there = await askAt(deps, addressOf(known), tlsNameOf(known));
  if (there?.nodeId !== nodeId) return true;
  // The old address may also lead to the new process.
  const here = await askAt(deps, hostPortText(address), address.tls && nodeId);
  return here !== undefined && isSameProcess(there, here);
}

async function answers(deps: ControllerDeps, nodeId: string): Promise<boolean> {
  const known = deps.controlPlane.local().state.nodes.get(nodeId);
  if (known === undefined) return false;
  return (await askAt(deps, addressOf(known), tlsNameOf(known)))?.nodeId === nodeId;
}

async function askAt(
  deps: ControllerDeps,
  address: string,
  tlsName: string | undefined,
): Promise<NodeAnswer | undefined> {
  const client = deps.dialDataNode(address, tlsName);
  const signal = new AbortController().signal;
  const deadlineMs = limits.addressCheckMs;
  try {
    const answer = await client.getNodeStats({ includeShards: true }, { deadlineMs, signal });
    return answer.ok ? answer.value : undefined;
  } finally {
    client.close();
  }
}

/**
 * Returns true if both answers come from one process. The existing Go nodes have no process ID, but
 * two nodes with the same ID have different shards.
 */
function isSameProcess(one: NodeAnswer, other: NodeAnswer): boolean {
  if (one.nodeId !== other.nodeId || one.processUuid !== other.processUuid) return false;
  if (one.processUuid !== "") return true;
  const held = new Set(one.shards.map(({ indexName, shard }) => shardKey(indexName, shard)));
  return (
    held.size > 0 &&
    held.size === other.shards.length &&
    other.shards.every(({ indexName, shard }) => held.has(shardKey(indexName, shard)))
  );
}

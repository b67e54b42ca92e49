/**
 * Tracks the lost data nodes that unassigned shard copies wait for before the allocator rebuilds
 * them elsewhere. After a mass loss (many nodes or a whole zone at once, see state/nodes/mass-loss.ts),
 * copies wait longer.
 */
import {
  findMassLoss,
  isRemovedAfterLoss,
  isUnassignedByNodeLoss,
  massLossDelayMs,
  type NodeLoss,
  recordedLoss,
} from "../../state/nodes/mass-loss.js";
import {
  type ClusterState,
  intentKey,
  type NodeRecord,
  type UnassignedCopy,
} from "../../../common/model/model.js";
import { limits } from "../limits.js";

/**
 * When enough nodes have returned, a mass loss ends. From then on, copies wait at most this long
 * for the remaining nodes, which may just start more slowly.
 */
export const lateNodeWaitMs = 300_000;

interface LostNode extends NodeLoss {
  /** Time of the loss on the leader's monotonic clock. `sinceMs` has it as wall-clock time. */
  readonly atMs: number;
  /**
   * True if an operator announced a restart of the node. Stays true after the announcement expires,
   * so that the copies are then rebuilt without the longer wait after a mass loss.
   */
  isAnnounced: boolean;
  /**
   * Latest time at which the wait after a mass loss ends, on the leader's monotonic clock. Infinite
   * while the node is part of a mass loss, and undefined if it never was.
   */
  latestMs: number | undefined;
}

interface MassLossEnd {
  /** End of the wait for the node, on the leader's monotonic clock. */
  readonly atMs: number;
  /** The same moment as wall-clock time, comparable to the timestamps in the state. */
  readonly timeMs: number;
}

interface View {
  readonly state: ClusterState;
  readonly dataNodes: readonly NodeRecord[];
  /** `awaited` is the number of copies that are unassigned because the node left. */
  load(nodeId: string): { readonly awaited: number };
}

export class LostNodes {
  readonly #view: View;
  readonly #entries = new Map<string, LostNode>();
  /**
   * By node ID: monotonic time at which the last `delayed_timeout` of its copies ends, with each
   * timeout capped at `limits.awaitedNodeMsMax`.
   */
  readonly #awaitedUntilMs = new Map<string, number>();
  #massLossEnds: ReadonlyMap<string, MassLossEnd> = new Map();
  #needsUpdate = false;
  #hasSilentNode: boolean | undefined;

  constructor(view: View) {
    this.#view = view;
  }

  /**
   * Returns true if any node has stopped responding, has left and may still return, or has returned
   * but not yet received its copies.
   */
  isAnyAwaited(nowMs: number): boolean {
    const view = this.#view;
    this.#hasSilentNode ??= view.dataNodes.some(isSilent);
    if (this.#hasSilentNode) return true;
    for (const [nodeId, untilMs] of this.#awaitedUntilMs) {
      if (view.load(nodeId).awaited === 0) this.#awaitedUntilMs.delete(nodeId);
      else if (untilMs > nowMs || view.state.intents.has(intentKey("restart", nodeId))) return true;
    }
    return this.massLossNodes(nowMs).length > 0;
  }

  /** Returns the nodes of a mass loss that copies may still wait for. */
  massLossNodes(nowMs: number): string[] {
    const found: string[] = [];
    for (const [nodeId, { atMs }] of this.#massLossEnds) {
      if (atMs > nowMs && this.#view.load(nodeId).awaited > 0) found.push(nodeId);
    }
    return found;
  }

  /** End of the longer wait for a node, or undefined if the node was not part of a mass loss. */
  massLossEnd(nodeId: string): MassLossEnd | undefined {
    return this.#massLossEnds.get(nodeId);
  }

  /**
   * Records the loss of a node, if that loss has made `copy` unassigned. `nowMs` is the current
   * monotonic time. `timeMs` is the current wall-clock time, from which the age of the loss is
   * calculated, or 0 to count the node as lost just now.
   */
  note(indexName: string, copy: UnassignedCopy, nowMs: number, timeMs: number): void {
    const { nodeId, detail } = copy;
    if (!isUnassignedByNodeLoss(copy)) return;
    const delayMs = this.#view.state.indices.get(indexName)?.settings.delayedTimeoutMs ?? 0;
    const untilMs = nowMs + Math.min(delayMs, limits.awaitedNodeMsMax);
    this.#awaitedUntilMs.set(nodeId, Math.max(this.#awaitedUntilMs.get(nodeId) ?? 0, untilMs));
    const { sinceMs } = this.#view.state.absences.get(nodeId) ?? copy;
    this.#noteLoss(nodeId, { sinceMs, detail }, nowMs, timeMs);
  }

  /** Like {@link note}, for a new or changed record of absence. */
  noteAbsence(nodeId: string, nowMs: number, timeMs: number): void {
    const loss = recordedLoss(this.#view.state, nodeId);
    if (loss !== undefined) this.#noteLoss(nodeId, loss, nowMs, timeMs);
    this.#needsUpdate = true;
  }

  #noteLoss(nodeId: string, { sinceMs, detail }: NodeLoss, nowMs: number, timeMs: number): void {
    if (sinceMs <= (this.#entries.get(nodeId)?.sinceMs ?? -1)) return;
    const atMs = nowMs - Math.max(0, timeMs - sinceMs);
    this.#entries.set(nodeId, { sinceMs, detail, atMs, isAnnounced: false, latestMs: undefined });
    this.#needsUpdate = true;
  }

  /**
   * Invalidates the cached results, and must be called when nodes, settings or operators' intents
   * (such as an announced restart) change.
   */
  noteChange(): void {
    this.#needsUpdate = true;
    this.#hasSilentNode = undefined;
  }

  /**
   * Recomputes the waits after a mass loss, and must be called after all changes of a state
   * version.
   */
  update(nowMs: number): void {
    if (!this.#needsUpdate) return;
    this.#needsUpdate = false;
    const { state } = this.#view;
    const unannounced = this.#unannounced();
    const lost = findMassLoss(state, unannounced);
    const delayMs = massLossDelayMs(state.settings);
    const ends = new Map<string, MassLossEnd>();
    for (const [nodeId, entry] of unannounced) {
      if (lost.has(nodeId)) entry.latestMs = Infinity;
      else if (entry.latestMs === Infinity) entry.latestMs = nowMs + lateNodeWaitMs;
      if (entry.latestMs === undefined) continue;
      const atMs = Math.min(entry.atMs + delayMs, entry.latestMs);
      ends.set(nodeId, { atMs, timeMs: entry.sinceMs + Math.round(atMs - entry.atMs) });
    }
    this.#massLossEnds = ends;
  }

  /** Returns the lost nodes without an announced restart. Forgets nodes that are no longer lost. */
  #unannounced(): ReadonlyMap<string, LostNode> {
    const { state } = this.#view;
    const unannounced = new Map<string, LostNode>();
    for (const [nodeId, entry] of this.#entries) {
      // A node that is away counts as lost even after its copies were rebuilt elsewhere.
      const isOffline = state.nodes.get(nodeId)?.status === "offline";
      const isAway = isOffline || recordedLoss(state, nodeId) !== undefined;
      const isResolved = !isAway && this.#view.load(nodeId).awaited === 0;
      entry.isAnnounced ||= state.intents.has(intentKey("restart", nodeId));
      if (isResolved || isRemovedAfterLoss(state, nodeId, entry)) this.#entries.delete(nodeId);
      else if (!entry.isAnnounced) unannounced.set(nodeId, entry);
    }
    return unannounced;
  }
}

function isSilent({ status, statusReason }: NodeRecord): boolean {
  return status === "unhealthy" && statusReason === "silent";
}

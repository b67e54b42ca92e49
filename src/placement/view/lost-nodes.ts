/** The leader's record of nodes that left copies behind, and of their wait after a mass loss. */
import { findMassLoss, isGivenUp, massLossDelayMs, type NodeLoss } from "../../state/mass-loss.js";
import { type ClusterState, intentKey, type UnassignedCopy } from "../../state/model.js";

/**
 * Remaining wait for a node after so many others have returned that the rest is no mass loss. Nodes
 * do not all start at the same speed.
 */
export const lateNodeWaitMs = 300_000;

interface Entry extends NodeLoss {
  /** `sinceMs` on the leader's monotonic clock. */
  readonly atMs: number;
  /** Stays true after the intent expires, so that the copies are then replaced. */
  isAnnounced: boolean;
  /** Limit of the wait: infinite during a mass loss, and undefined for a node that was in none. */
  latestMs: number | undefined;
}

export interface MassLossEnd {
  /** On the leader's monotonic clock. */
  readonly atMs: number;
  /** On the clock of times in the state. */
  readonly timeMs: number;
}

export class LostNodes {
  readonly #entries = new Map<string, Entry>();
  #ends: ReadonlyMap<string, MassLossEnd> = new Map();

  /** Ends of the waits by node ID, including past ones. Changes only in {@link update}. */
  get ends(): ReadonlyMap<string, MassLossEnd> {
    return this.#ends;
  }

  /** Records a copy that its node left at `atMs`. Returns true if this is a new loss of the node. */
  note({ nodeId, sinceMs, detail }: UnassignedCopy, atMs: number): boolean {
    if (sinceMs <= (this.#entries.get(nodeId)?.sinceMs ?? -1)) return false;
    this.#entries.set(nodeId, { sinceMs, detail, atMs, isAnnounced: false, latestMs: undefined });
    return true;
  }

  /** Must be called after new losses, and after changes of nodes, settings and intents. */
  update(state: ClusterState, nowMs: number, isAwaited: (nodeId: string) => boolean): void {
    const unannounced = new Map<string, Entry>();
    for (const [nodeId, entry] of this.#entries) {
      // An offline node still counts after its copies were replaced.
      const isOver = !isAwaited(nodeId) && state.nodes.get(nodeId)?.status !== "offline";
      entry.isAnnounced ||= state.intents.has(intentKey("restart", nodeId));
      if (isOver || isGivenUp(state, nodeId, entry)) this.#entries.delete(nodeId);
      else if (!entry.isAnnounced) unannounced.set(nodeId, entry);
    }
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
    this.#ends = ends;
  }
}

/**
 * Adapts the number of replicas of the indices with `index.auto_expand_replicas`. Unlike in
 * OpenSearch, a lost node counts as long as its copies wait for it. Otherwise, each restart would
 * remove replicas and copy them again.
 */
import { asNodeRecord, isRunning } from "../../state/nodes/absence.js";
import type { Change } from "../../state/changes.js";
import { copyTakersCount } from "../../state/indices/allocation-forecast.js";
import { type IndexRecord, intentKey, type NodeRecord } from "../../../common/model/model.js";
import {
  mayLoseReplicas,
  replicaRangeOf,
  replicasFor,
} from "../../state/indices/replica-expansion.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";

export type ReplicaExpanderDeps = Pick<Session, "view" | "proposer" | "controlPlane" | "epoch">;

/** Changes of these kinds can change the number of nodes that may take a copy. */
const nodeCountKinds: ReadonlySet<Change["kind"]> = new Set([
  "node",
  "absence",
  "intent",
  "settings",
]);

export class ReplicaExpander {
  readonly #deps: ReplicaExpanderDeps;
  readonly #onChanged: (causeVersion: number) => void;
  readonly #names = new Set<string>();
  /**
   * Indices to check, each with its cause: the oldest version that may change its replicas. The
   * cause of a periodic check is Infinity.
   */
  readonly #due = new Map<string, number>();
  /** Indices with a pending proposal, each with its cause. */
  readonly #proposed = new Map<string, number>();
  /** Cause of the next check of all indices. */
  #roundCause = 0;
  #nextRoundAtMs = -Infinity;

  constructor(deps: ReplicaExpanderDeps, onChanged: (causeVersion: number) => void) {
    this.#deps = deps;
    this.#onChanged = onChanged;
    for (const { name, expandsReplicas } of deps.view.state.indices.values())
      if (expandsReplicas !== undefined) this.#names.add(name);
  }

  /** Oldest version whose changes of replicas may not be applied yet, or Infinity. */
  get oldestCause(): number {
    let oldest = Math.min(
      this.#names.size > 0 ? this.#roundCause : Infinity,
      ...this.#proposed.values(),
    );
    for (const cause of this.#due.values()) oldest = Math.min(oldest, cause);
    return oldest;
  }

  note(change: Change, version: number): void {
    if (nodeCountKinds.has(change.kind)) this.#roundCause = Math.min(this.#roundCause, version);
    if (change.kind !== "index") return;
    if (change.after?.expandsReplicas === undefined) {
      this.#names.delete(change.name);
      return;
    }
    this.#names.add(change.name);
    this.#markDue(change.name, version);
  }

  run(nowMs: number): void {
    if (this.#roundCause < Infinity || (this.#due.size === 0 && nowMs >= this.#nextRoundAtMs)) {
      this.#nextRoundAtMs = nowMs + limits.checkIntervalMs;
      for (const name of this.#names) this.#markDue(name, this.#roundCause);
      this.#roundCause = Infinity;
    }
    const { state } = this.#deps.view;
    let checksLeft = limits.expansionChecksCountMax;
    for (const [name, cause] of this.#due) {
      if (checksLeft <= 0 || this.#proposed.size >= limits.expansionProposalsCountMax) return;
      if (this.#proposed.has(name)) continue;
      checksLeft -= 1 + state.nodes.size + state.absences.size;
      this.#due.delete(name);
      const index = state.indices.get(name);
      if (index?.expandsReplicas !== undefined)
        this.#propose(index, this.#replicasOf(index, nowMs), cause);
    }
  }

  #markDue(name: string, cause: number): void {
    this.#due.set(name, Math.min(cause, this.#due.get(name) ?? Infinity));
  }

  #replicasOf(index: IndexRecord, nowMs: number): number {
    const { state } = this.#deps.view;
    const { settings } = index;
    const range = replicaRangeOf(settings);
    const current = settings.numberOfReplicas;
    if (range === undefined) return current;
    const running = [...state.nodes.values()].filter(({ nodeId }) => isRunning(state, nodeId));
    const runningCount = copyTakersCount(running, state, index);
    const least = replicasFor(range, runningCount);
    if (least >= current) return least;
    if (!mayLoseReplicas(index)) return current;
    const awaitedCount = copyTakersCount(this.#awaitedNodes(index, nowMs), state, index);
    return Math.min(current, replicasFor(range, runningCount + awaitedCount));
  }

  #awaitedNodes({ settings }: IndexRecord, nowMs: number): NodeRecord[] {
    const { view, controlPlane } = this.#deps;
    const { absences, nodes, intents } = view.state;
    const oldestMs = controlPlane.nowMs() - settings.delayedTimeoutMs;
    return [...absences.values()]
      .filter(
        ({ nodeId, cause, sinceMs }) =>
          cause !== "removed" &&
          !isRunning(view.state, nodeId) &&
          (sinceMs > oldestMs ||
            intents.has(intentKey("restart", nodeId)) ||
            (view.lostNodes.massLossEnd(nodeId)?.atMs ?? 0) > nowMs),
      )
      .map(
        (absence) =>
          nodes.get(absence.nodeId) ?? {
            ...asNodeRecord(absence),
            capabilities: ["peer_recovery", ...asNodeRecord(absence).capabilities],
          },
      );
  }

  #propose(
    { name, uuid, version, settings }: IndexRecord,
    numberOfReplicas: number,
    cause: number,
  ): void {
    if (numberOfReplicas === settings.numberOfReplicas) return;
    const { proposer, epoch, view } = this.#deps;
    this.#proposed.set(name, cause);
    const target = { name, expectedUuid: uuid, expectedVersion: version };
    const patch = { numberOfReplicas };
    proposer.submit({ kind: "index.settings", ...target, epoch, patch }, () => {
      this.#proposed.delete(name);
      const index = view.state.indices.get(name);
      if (index?.settings.numberOfReplicas === numberOfReplicas) this.#onChanged(cause);
      // A concurrent change of the index has made the proposal fail.
      else if (index?.version !== version) this.#markDue(name, cause);
    });
  }
}

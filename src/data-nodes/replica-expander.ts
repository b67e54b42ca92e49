/**
 * Adapts the number of replicas of the indices with `index.auto_expand_replicas`. Unlike in
 * OpenSearch, a lost node counts as long as its copies wait for it. Otherwise, each restart would
 * remove replicas and copy them again.
 */
import { asNodeRecord, isRunning } from "../state/absence.js";
import { copyTakersCount } from "../state/index-outlook.js";
import { type IndexRecord, intentKey, type NodeRecord } from "../state/model.js";
import { mayLoseReplicas, replicaRangeOf, replicasFor } from "../state/replica-expansion.js";
import { limits } from "./limits.js";
import type { Session } from "./session.js";

export type ReplicaExpanderDeps = Pick<Session, "view" | "proposer" | "controlPlane" | "epoch">;

export class ReplicaExpander {
  readonly #deps: ReplicaExpanderDeps;
  readonly #names = new Set<string>();
  /** Indices that the current round has not checked yet. */
  readonly #due = new Set<string>();
  readonly #proposed = new Set<string>();
  #nextRoundAtMs = -Infinity;

  constructor(deps: ReplicaExpanderDeps) {
    this.#deps = deps;
    for (const index of deps.view.state.indices.values()) this.noteIndex(index.name, index);
  }

  noteIndex(name: string, index: IndexRecord | undefined): void {
    if (index?.expandsReplicas === undefined) {
      this.#names.delete(name);
      return;
    }
    this.#names.add(name);
    this.#due.add(name);
  }

  run(nowMs: number): void {
    if (this.#due.size === 0 && nowMs >= this.#nextRoundAtMs) {
      this.#nextRoundAtMs = nowMs + limits.checkIntervalMs;
      for (const name of this.#names) this.#due.add(name);
    }
    const { state } = this.#deps.view;
    let checksLeft = limits.expansionChecksCountMax;
    for (const name of this.#due) {
      if (checksLeft <= 0 || this.#proposed.size >= limits.expansionProposalsCountMax) return;
      checksLeft -= 1 + state.nodes.size + state.absences.size;
      this.#due.delete(name);
      const index = state.indices.get(name);
      if (index?.expandsReplicas !== undefined && !this.#proposed.has(name))
        this.#propose(index, this.#replicasOf(index, nowMs));
    }
  }

  #replicasOf(index: IndexRecord, nowMs: number): number {
    const { state } = this.#deps.view;
    const { settings } = index;
    const range = replicaRangeOf(settings);
    const current = settings.numberOfReplicas;
    if (range === undefined) return current;
    const running = [...state.nodes.values()].filter(({ nodeId }) => isRunning(state, nodeId));
    const runningCount = copyTakersCount(running, state, settings);
    const least = replicasFor(range, runningCount);
    if (least >= current) return least;
    if (!mayLoseReplicas(index)) return current;
    const awaitedCount = copyTakersCount(this.#awaitedNodes(index, nowMs), state, settings);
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
            capabilities: ["peer_recovery"],
          },
      );
  }

  #propose({ name, uuid, version, settings }: IndexRecord, numberOfReplicas: number): void {
    if (numberOfReplicas === settings.numberOfReplicas) return;
    const { proposer, epoch } = this.#deps;
    this.#proposed.add(name);
    const settle = (): void => {
      this.#proposed.delete(name);
    };
    const target = { name, expectedUuid: uuid, expectedVersion: version };
    proposer
      .propose({ kind: "index.settings", ...target, epoch, patch: { numberOfReplicas } })
      .then(settle, settle);
  }
}

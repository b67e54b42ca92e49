/**
 * Chooses the next step of `node rollout` (rollout.ts), which restarts all data nodes: restart a
 * set of nodes that are safe to stop together, wait, or finish.
 */
import { counted } from "../../common/base/counted.js";
import type { Clock } from "../../common/base/clock.js";
import { type ExitCode, refusedExit, unhealthyExit } from "../../common/base/errors.js";
import { sortedStrings } from "../../common/base/sorted.js";
import type { NodeRestart__Output } from "../../common/generated/quidditch/master/NodeRestart.js";
import { rolloutLimits } from "../limits.js";
import {
  nodesText,
  type RolloutCluster,
  type RolloutNode,
  type Snapshot,
} from "./rollout-cluster.js";
import type { RolloutRecord } from "../../common/model/rollout-record.js";

export interface RestartStep {
  readonly kind: "restart";
  readonly nodes: readonly RolloutNode[];
  /** True if the set is a single node that has the only copy of a shard. */
  readonly causesDowntime?: true;
}

export interface WaitStep {
  readonly kind: "wait";
  /** Identifies the reason for waiting, even while the numbers in `text` change. */
  readonly cause: string;
  readonly text: string;
  /** Error that ends the command if it has waited `afterMs` for the same `cause`. */
  readonly stop?: { readonly afterMs: number; readonly exit: ExitCode; readonly text: string };
}

export type Step = RestartStep | WaitStep | { readonly kind: "finished" };

export interface SetRules {
  readonly nodesCountMax: number;
  readonly allowsDowntime: boolean;
  readonly isDryRun: boolean;
}

/** True if the node still runs the process that it ran at the start of the rollout. */
export function isPending(node: RolloutNode, record: RolloutRecord): boolean {
  return record.processes.get(node.nodeId) === node.process;
}

/**
 * Returns a wait step if a node has gone down since the start of the rollout, and is not being
 * restarted, drained or replaced, and was not removed.
 */
export function lostNodesStep(snapshot: Snapshot, record: RolloutRecord): WaitStep | undefined {
  const { nodes, restarts, leaving } = snapshot;
  const down = new Set(record.downNodes);
  const lost = [...record.processes.keys()].filter(
    (id) => nodes.get(id)?.isUp !== true && !down.has(id) && !restarts.has(id) && !leaving.has(id),
  );
  if (lost.length === 0) return undefined;
  return worseHealthStep("nodes", `${nodesText(lost)} ${lost.length === 1 ? "is" : "are"} down`);
}

export const acceptAdvice: string =
  "Solve the problem and run this command again, or add --accept-health. For details:\n" +
  "  quidditch-admin status";

function worseHealthStep(cause: string, problem: string): WaitStep {
  const text = `the cluster is less healthy than before the rollout: ${problem}. ${acceptAdvice}`;
  const stop = { afterMs: rolloutLimits.worseWaitMs, exit: unhealthyExit, text } as const;
  return { kind: "wait", cause, text: `waiting because ${problem}`, stop };
}

const openingCause = "opening ";
const recoveryWait = { kind: "wait", cause: "recoveries" } as const;
const nodeLeftStep: WaitStep = {
  kind: "wait",
  cause: "changed",
  text: "checking again, because a node has left",
};

/**
 * The caller repeats `next` until a set of nodes is ready to restart, and this class tracks the
 * progress of recoveries from one call to the next.
 */
export class RolloutSteps {
  readonly #cluster: RolloutCluster;
  readonly #clock: Clock;
  readonly #rules: SetRules;
  #lastRecoveryAtMs: number;
  #lastProgressAtMs: number;
  #activeCopiesCountMax = 0;
  #hasSeenRecovery = false;

  constructor(cluster: RolloutCluster, clock: Clock, rules: SetRules) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#rules = rules;
    this.#lastProgressAtMs = clock.monotonicMs();
    // A dry run checks only once, so it cannot wait to see whether recoveries begin.
    this.#lastRecoveryAtMs = rules.isDryRun ? -Infinity : this.#lastProgressAtMs;
  }

  /** True while recoveries run, including the short pauses before and between them. */
  get #isRecovering(): boolean {
    return this.#clock.monotonicMs() - this.#lastRecoveryAtMs < rolloutLimits.settleMs;
  }

  get #isProgressing(): boolean {
    const stalledMs = this.#clock.monotonicMs() - this.#lastProgressAtMs;
    return this.#isRecovering && stalledMs < rolloutLimits.largerSetWaitMs;
  }

  /**
   * Counts recoveries as running now. Called while restarted nodes are still down, because their
   * recoveries start only when they return.
   */
  expectRecoveries(): void {
    this.#lastRecoveryAtMs = this.#clock.monotonicMs();
    this.#lastProgressAtMs = this.#lastRecoveryAtMs;
  }

  async next(snapshot: Snapshot, record: RolloutRecord): Promise<Step> {
    const nodes = [...snapshot.nodes.values()];
    this.#noteProgress(nodes);
    const pending = nodes.filter((node) => node.isUp && isPending(node, record));
    const unannounced = pending.filter(({ nodeId }) => !snapshot.restarts.has(nodeId));
    const step = await this.#choose(unannounced, record);
    if (step.kind === "wait" && step.stop === undefined) return step;
    // Waits for restarts that were announced outside of this rollout, as with `node restart`
    // (rollout.ts handles the announcements of the rollout before it calls this method).
    const announced = [...snapshot.restarts.keys()].filter((nodeId) => {
      const node = snapshot.nodes.get(nodeId);
      // An announced node that is still up does not delay a safe set, because the safety check
      // already treats that node as down.
      if (node?.isUp === true) return step.kind !== "restart" || step.causesDowntime === true;
      return record.processes.has(nodeId) && !record.downNodes.includes(nodeId);
    });
    if (announced.length > 0) {
      const text = `waiting until the announced restart of ${nodesText(announced)} has ended`;
      return { kind: "wait", cause: "announced", text };
    }
    return (await this.#missingCopiesStep(step, nodes, record)) ?? step;
  }

  #noteProgress(nodes: readonly RolloutNode[]): void {
    const nowMs = this.#clock.monotonicMs();
    if (nodes.some((node) => node.incomingCount > 0)) {
      this.#lastRecoveryAtMs = nowMs;
      this.#hasSeenRecovery = true;
    }
    const count = nodes.reduce((sum, node) => sum + node.activeCopiesCount, 0);
    if (count > this.#activeCopiesCountMax) this.#lastProgressAtMs = nowMs;
    this.#activeCopiesCountMax = Math.max(count, this.#activeCopiesCountMax);
  }

  /**
   * Returns a wait step if more copies are missing than at the start of the rollout. Exception: a
   * set that is safe to stop can restart while recoveries are still running.
   */
  async #missingCopiesStep(
    step: Step,
    nodes: readonly RolloutNode[],
    record: RolloutRecord,
  ): Promise<WaitStep | undefined> {
    const isSafe = step.kind === "restart" && step.causesDowntime !== true;
    if (isSafe && nodes.some((node) => node.incomingCount > 0)) return undefined;
    if (step.kind === "wait" && (step.cause === "red" || step.cause.startsWith(openingCause)))
      return undefined;
    const { count } = await this.#cluster.missingCopies(record.newestIndexAtMs);
    if (count <= record.missingCopiesCount) return undefined;
    const copies = counted(count - record.missingCopiesCount, "more copy is", "more copies are");
    if (this.#isRecovering) {
      return {
        ...recoveryWait,
        text: `waiting for ${counted(count, "copy", "copies")} to recover`,
      };
    }
    const advice = await this.#cluster.advice([]);
    const { opening_node_id: openingId = "", already_down_count: redCount = 0 } = advice ?? {};
    if (openingId !== "" && redCount > record.redShardsCount) return openingWait(openingId);
    return worseHealthStep("copies", `${copies} unassigned`);
  }

  /**
   * Chooses a set from the first zone that has a node that is safe to stop. Waits instead if
   * running recoveries may allow a larger set, and are making progress.
   */
  async #choose(pending: readonly RolloutNode[], record: RolloutRecord): Promise<Step> {
    const { nodesCountMax } = this.#rules;
    const unsafe: NodeRestart__Output[] = [];
    for (const candidates of candidatesByZone(pending)) {
      const advice = await this.#cluster.advice(candidates.map(({ nodeId }) => nodeId));
      if (advice === undefined) return nodeLeftStep;
      const redCount = advice.already_down_count - record.redShardsCount;
      if (redCount > 0 && advice.opening_node_id !== "") return openingWait(advice.opening_node_id);
      if (redCount > 0) {
        return worseHealthStep(
          "red",
          `${counted(redCount, "more shard has", "more shards have")} no copy`,
        );
      }
      const atRisk = advice.nodes.filter((node) => !node.is_safe);
      const together = new Set(advice.together);
      const safe = candidates.filter(({ nodeId }) => together.has(nodeId));
      // Prefers nodes that send no copies, because a restart would abort those recoveries.
      const idle = safe.filter(({ outgoingCount }) => outgoingCount === 0);
      if (idle.length >= nodesCountMax) {
        return { kind: "restart", nodes: idle.slice(0, nodesCountMax) };
      }
      const busyCount = atRisk.filter(mayGetSecondCopy).length + safe.length - idle.length;
      if (busyCount > 0 && this.#isProgressing) {
        const nodes = counted(busyCount, "node");
        const text = this.#hasSeenRecovery
          ? `waiting for recoveries of the shards of ${nodes}`
          : `checking whether the shards of ${nodes} get more copies`;
        return { ...recoveryWait, text };
      }
      if (safe.length > 0) return { kind: "restart", nodes: safe.slice(0, nodesCountMax) };
      unsafe.push(...atRisk);
    }
    return pending.length === 0 ? { kind: "finished" } : this.#withoutSafeNode(pending, unsafe);
  }

  /**
   * If no node is safe to stop, waits for recoveries that can add a second copy of the shards at
   * risk. Without such recoveries, restarts one node if downtime is allowed, and otherwise returns
   * a wait step that ends in an error.
   */
  #withoutSafeNode(pending: readonly RolloutNode[], unsafe: readonly NodeRestart__Output[]): Step {
    const openingId = unsafe.find((node) => node.opening_node_id !== "")?.opening_node_id;
    if (openingId !== undefined) return openingWait(openingId);
    const waitsMs = unsafe.flatMap((node) => node.wait_ms ?? []);
    if (waitsMs.length > 0) {
      const seconds = String(Math.ceil(Math.min(...waitsMs) / 1_000));
      const text = `waiting ${seconds} s until Go coordination nodes reach the restarted nodes`;
      return { kind: "wait", cause: "coordination", text };
    }
    const senders = new Set(pending.filter((node) => node.canCopy).map((node) => node.nodeId));
    const expectsSecondCopy = unsafe.some(
      (node) => senders.has(node.node_id) && mayGetSecondCopy(node),
    );
    const names = nodesText(pending.map(({ nodeId }) => nodeId));
    const text = `waiting for a second copy of the shards of ${names}`;
    if (expectsSecondCopy && this.#isRecovering) return { ...recoveryWait, text };
    if (this.#rules.allowsDowntime) {
      return { kind: "restart", nodes: pending.slice(0, 1), causesDowntime: true };
    }
    const stop = {
      afterMs: expectsSecondCopy ? rolloutLimits.secondCopyWaitMs : 0,
      exit: refusedExit,
      text:
        `cannot restart ${names}: some shards have no other copy${exampleOf(unsafe)}. Add replicas, or add ` +
        "--allow-downtime to restart these nodes one at a time. For details:\n" +
        "  quidditch-admin node safe-to-restart",
    };
    return { kind: "wait", cause: "unsafe", text, stop };
  }
}

function openingWait(nodeId: string): WaitStep {
  const afterMs = rolloutLimits.openingWaitMs;
  const text = `${nodeId} has not opened its copies. Check its log, then run the rollout again`;
  return {
    kind: "wait",
    cause: `${openingCause}${nodeId}`,
    text: `waiting for ${nodeId} to open its copies`,
    stop: { afterMs, exit: unhealthyExit, text },
  };
}

/** Masters of older releases list only the first shards at risk. */
function mayGetSecondCopy(node: NodeRestart__Output): boolean {
  if (node.has_replicated_risk !== undefined) return node.has_replicated_risk;
  const { shards_at_risk: listed, shards_at_risk_count: count } = node;
  return count > listed.length || listed.some(({ why }) => why !== "no_replicas");
}

function exampleOf(unsafe: readonly NodeRestart__Output[]): string {
  const name = unsafe[0]?.shards_at_risk[0]?.index_name;
  return name === undefined ? "" : `, for example in index ${name}`;
}

/** Splits large zones, because the masters limit the number of nodes in one request. */
function* candidatesByZone(nodes: readonly RolloutNode[]): Generator<RolloutNode[], undefined> {
  for (const zone of sortedStrings(new Set(nodes.map((node) => node.zone)))) {
    const rest = nodes.filter((node) => node.zone === zone);
    while (rest.length > 0) yield rest.splice(0, rolloutLimits.setNodesCountMax);
  }
}

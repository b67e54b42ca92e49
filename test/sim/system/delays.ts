/** Checks that the leader rebuilds no copy while the product says that it waits for its node. */
import type { Finding } from "../../../src/common/base/finding.js";
import type { StateDelta } from "../../../src/master/state/changes.js";
import { canWaitLonger } from "../../../src/master/state/nodes/mass-loss.js";
import {
  type ClusterState,
  intentKey,
  type UnassignedCopy,
} from "../../../src/common/model/model.js";
import type { Machines } from "./machines.js";
import type { World } from "./world.js";

type WorldWithMachines = World & { readonly machines: Machines };

export const massLossDelayMs = 240_000;
/** Losses within a minute are a mass loss, and the leader detects each within this time. */
const detectionMs = 50_000;

export class Delays {
  readonly #scene: WorldWithMachines;
  /** The nodes for which `status` has announced a delay, and the state at that time. */
  #announced: { readonly nodeIds: readonly string[]; readonly state: ClusterState } | undefined;

  constructor(scene: WorldWithMachines) {
    this.#scene = scene;
  }

  noteFindings(found: readonly Pick<Finding, "kind" | "subjects">[]): void {
    const { state, coverage } = this.#scene;
    const nodeIds = found.find(({ kind }) => kind === "copying_delayed")?.subjects ?? [];
    if (nodeIds.length === 0) return;
    coverage.count("claim: delayed");
    this.#announced = { nodeIds, state };
  }

  onDelta({ before, after, changes }: StateDelta): void {
    const command = this.#scene.cluster.plane.appliedCommands.at(-1);
    // Operators may place a copy at any time.
    if (command?.kind !== "shard.assign" || command.epoch === 0) return;
    for (const change of changes) {
      const index = change.kind === "shard" ? after.indices.get(change.indexName) : undefined;
      if (change.kind !== "shard" || change.before === undefined || index === undefined) continue;
      for (const copy of change.before.copies) {
        const now = change.after?.copies.find(({ slot }) => slot === copy.slot);
        if (copy.state !== "UNASSIGNED" || now?.state !== "INITIALIZING") continue;
        const isLong = canWaitLonger(index, change.before);
        this.#checkRebuilt(copy, {
          state: before,
          delayMs: index.settings.delayedTimeoutMs,
          isLong,
        });
      }
    }
  }

  #checkRebuilt(
    copy: UnassignedCopy,
    { state, delayMs, isLong }: { state: ClusterState; delayMs: number; isLong: boolean },
  ): void {
    const { machines, findings, coverage, cluster, nowMs } = this.#scene;
    const { nodeId, role, reason, sinceMs } = copy;
    const awayMs = nowMs - (machines.awaySinceMs(nodeId) ?? nowMs);
    const waitedMs = cluster.clock.wallMs() - sinceMs;
    const isLoss = reason === "node_left" || reason === "primary_failed";
    const isRemoved = state.absences.get(nodeId)?.cause === "removed";
    // A response that was under way may still arrive after the node has left.
    if (!isLoss || role === "primary" || isRemoved || awayMs < waitedMs + 1100) return;
    const text = (why: string) => (): string => `a copy of ${nodeId} is rebuilt, although ${why}`;
    const isAnnounced = state.intents.has(intentKey("restart", nodeId));
    findings.expect(!isAnnounced, "delayed", text("its restart was announced"));
    findings.expect(waitedMs >= delayMs - 1000, "delayed", text("its delay has not ended"));
    const isEarly = isLong && awayMs < massLossDelayMs - detectionMs;
    findings.expect(
      !isEarly || !this.#isAnnounced(nodeId, state),
      "delayed",
      text("status has announced a longer delay"),
    );
    coverage.count("copy rebuilt after its delay");
  }

  #isAnnounced(nodeId: string, { intents, settings, absences }: ClusterState): boolean {
    const { nodeIds = [], state: then } = this.#announced ?? {};
    const isUnchanged =
      then?.absences === absences && then.intents === intents && then.settings === settings;
    const awayCount = [...absences.values()].filter(({ cause }) => cause !== "removed").length;
    return nodeIds.includes(nodeId) && isUnchanged && awayCount >= 2;
  }
}

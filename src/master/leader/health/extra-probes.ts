/**
 * The prober waits for each response before it sends the next probe, so a few lost messages could
 * look like a silent node. Extra probes give such a node more chances before it counts as lost.
 */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { hasCapability } from "../../../common/model/model.js";
import { limits } from "../limits.js";
import { observe } from "./liveness.js";
import type { NodeTracker } from "./node-tracker.js";
import type { Session } from "../session.js";

export class ExtraProbes {
  readonly #session: Pick<Session, "trackers" | "clock" | "signal">;
  readonly #sentAtMs = new WeakMap<NodeTracker, number>();

  constructor(session: Pick<Session, "trackers" | "clock" | "signal">) {
    this.#session = session;
  }

  tick(nowMs: number): void {
    for (const tracker of this.#session.trackers.values()) {
      const { probing, liveness, record } = tracker;
      if (!probing || nowMs - liveness.heardAtMs < limits.extraProbeAfterMs) continue;
      if (record.status === "offline" || !hasCapability(record, "peer_recovery")) continue;
      if (nowMs - (this.#sentAtMs.get(tracker) ?? -Infinity) < limits.extraProbeGapMs) continue;
      this.#sentAtMs.set(tracker, nowMs);
      this.#probe(tracker).catch((thrown: unknown) => {
        crashLaterIfAssertion(thrown, this.#session.clock);
      });
    }
  }

  /** A response only shows that the process lives, like a heartbeat. */
  async #probe(tracker: NodeTracker): Promise<void> {
    const { clock, signal } = this.#session;
    const callLimits = { deadlineMs: limits.probeDeadlineMs, signal };
    const response = await tracker.client.getNodeStats({ includeShards: false }, callLimits);
    if (!response.ok) return;
    const { nodeId, processUuid } = tracker.record;
    const isSameProcess =
      response.value.nodeId === nodeId && response.value.processUuid === processUuid;
    if (!isSameProcess || tracker.liveness.wrongResponse !== "") return;
    tracker.liveness = observe(tracker.liveness, { kind: "heartbeat" }, clock.monotonicMs());
  }
}

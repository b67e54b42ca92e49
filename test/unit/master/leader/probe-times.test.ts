/**
 * Compares the next node to probe, and the nodes that may receive copies, with a scan of all nodes.
 */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import {
  NodeAgenda,
  NodeTracker,
  Readiness,
} from "../../../../src/master/leader/health/node-tracker.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { observe, type Sign } from "../../../../src/master/leader/health/liveness.js";
import { mayReport, ProbeTimes } from "../../../../src/master/leader/health/prober.js";
import { FakeDataNode } from "../../../support/data-nodes/fake-data-node.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const nodesCount = 8;
const records = StateFixture.withNodes(nodesCount).state.nodes.sortedValues();

/** Nodes to which things happen by chance, at times that are ticks. */
class Crowd {
  readonly agenda = new NodeAgenda();
  readonly trackers: Map<string, NodeTracker> = new Map<string, NodeTracker>();
  nowMs = 0;

  constructor() {
    for (const record of records) {
      const client = new FakeDataNode(record.nodeId, 9_400, true).client();
      this.trackers.set(record.nodeId, new NodeTracker(record, client, 0, this.agenda));
    }
  }

  draw(random: Random): NodeTracker {
    const tracker = [...this.trackers.values()][random.below(nodesCount)];
    if (tracker === undefined) throw new Error("there are nodes");
    return tracker;
  }

  /** Something is learned of one node. */
  happen(random: Random): void {
    const tracker = this.draw(random);
    switch (random.below(6)) {
      case 0:
        tracker.requestReport(this.nowMs);
        return;
      case 1:
        tracker.startRecovering("logs/0", this.nowMs, limits.pollMs);
        return;
      case 2:
        tracker.stopRecovering("logs/0");
        return;
      case 3:
        tracker.forgetReport(this.nowMs);
        return;
      case 4:
        tracker.applyReport({ shards: [], requestedAtVersion: 1, isBinding: true }, 1, this.nowMs);
        return;
      default:
        tracker.danglingSettled = random.below(2) === 0;
        tracker.markAll();
    }
  }

  /** A probe is sent, or its answer arrives. */
  sign(tracker: NodeTracker, kind: "asked" | "answered" | "silent"): void {
    const sign: Sign = { kind };
    tracker.liveness = observe(tracker.liveness, sign, this.nowMs);
    this.agenda.changed.add(tracker);
  }
}

/** Reference implementation: scans every node. */
function dueNodes({ trackers, nowMs }: Crowd, hasPlace: boolean): NodeTracker[] {
  return [...trackers.values()].filter((tracker) => {
    if (tracker.probing) return false;
    const isPolled = nowMs >= tracker.pollAtMs;
    const pollAtMs = isPolled ? Math.max(nowMs, tracker.heldAtMs + limits.reportGapMs) : Infinity;
    if (nowMs < Math.min(tracker.nextProbeAtMs, pollAtMs)) return false;
    const { liveness } = tracker;
    const wantsReport = mayReport({ liveness, wantsReport: tracker.wantsReport || isPolled });
    return !wantsReport || hasPlace || nowMs >= tracker.askedAtMs + limits.probeIntervalMs;
  });
}

describe("the probe schedule", () => {
  it("returns exactly the nodes that are due for a probe, after random events", () => {
    let askedCount = 0;
    for (let seed = 1; seed <= 25; seed += 1) {
      const random = createRandom(seed);
      const crowd = new Crowd();
      const times = new ProbeTimes(crowd.trackers);
      for (let step = 0; step < 100; step += 1) {
        crowd.nowMs += limits.tickMs * random.below(3);
        for (let n = random.below(4); n > 0; n -= 1) crowd.happen(random);
        for (const tracker of crowd.trackers.values()) {
          if (!tracker.probing || random.below(3) > 0) continue;
          tracker.probing = false;
          crowd.sign(tracker, random.below(4) === 0 ? "silent" : "answered");
        }
        for (const tracker of crowd.agenda.changed) times.note(tracker);
        crowd.agenda.changed.clear();
        const hasPlace = random.below(3) > 0;
        const due = dueNodes(crowd, hasPlace);
        const asked: NodeTracker[] = [];
        for (;;) {
          const next = times.next(crowd.nowMs, hasPlace);
          if (next === undefined) break;
          asked.push(next);
          next.probing = true;
          next.wantsReport &&= !hasPlace;
          next.askedAtMs = crowd.nowMs;
          next.nextProbeAtMs = crowd.nowMs + limits.probeIntervalMs;
          crowd.sign(next, "asked");
        }
        const idsOf = (of: readonly NodeTracker[]): string[] =>
          of.map(({ nodeId }) => nodeId).sort();
        expect(idsOf(asked)).toEqual(idsOf(due));
        askedCount += asked.length;
      }
    }
    expect(askedCount).toBeGreaterThan(2_000);
  });
});

describe("the incremental tracking of nodes that can accept shards", () => {
  it("agrees with a scan of all nodes after random events", () => {
    let toldCount = 0;
    for (let seed = 1; seed <= 25; seed += 1) {
      const random = createRandom(seed);
      const crowd = new Crowd();
      const readiness = new Readiness();
      const wasReady = new Set<NodeTracker>();
      for (let step = 0; step < 100; step += 1) {
        crowd.happen(random);
        crowd.sign(crowd.draw(random), random.below(3) === 0 ? "silent" : "answered");
        const told = [...crowd.agenda.changed].filter((tracker) => readiness.note(tracker));
        crowd.agenda.changed.clear();
        const all = [...crowd.trackers.values()];
        const fresh = all.filter((tracker) => tracker.ready && !wasReady.has(tracker));
        expect(new Set(told)).toEqual(new Set(fresh));
        expect(readiness.hasReady).toBe(all.some(({ ready }) => ready));
        expect(readiness.awaitsReports).toBe(all.some((one) => one.awaitsFirstReport));
        wasReady.clear();
        for (const tracker of all) if (tracker.ready) wasReady.add(tracker);
        toldCount += told.length;
      }
    }
    expect(toldCount).toBeGreaterThan(30);
  });
});

/**
 * Runs the leader's code that makes the shards on data nodes match the cluster state, without
 * timers. A new report or state change marks the affected shards for a check. A test decides when
 * reports are requested, when they arrive, and when marked shards are checked.
 */
import { nextIndexCommand } from "../../../src/master/api/operations/streams/next-index.js";
import { nextDecisions } from "../../../src/master/placement/assignment/plan.js";
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import type { NodeTracker } from "../../../src/master/leader/health/node-tracker.js";
import type { DataNodeClient } from "../../../src/master/leader/requests/data-node-calls.js";
import { InitialScan } from "../../../src/master/leader/allocation/initial-scan.js";
import { NodeRoster } from "../../../src/master/leader/health/node-roster.js";
import { ShardRequestDriver } from "../../../src/master/leader/requests/shard-request-driver.js";
import { createSession, type Session } from "../../../src/master/leader/session.js";
import { ShardEvents } from "../../../src/master/leader/requests/shard-events.js";
import { hasCapability } from "../../../src/common/model/model.js";
import { silentLogger } from "../cluster/silent-logger.js";
import type { VirtualClock } from "../virtual-clock.js";
import type { FakeControlPlane } from "../fake-control-plane.js";

export interface ManualLeaderDeps {
  readonly clock: VirtualClock;
  /** Replaces Raft. The constructor of `ManualLeader` makes it the leader. */
  readonly plane: FakeControlPlane;
  readonly random: Random;
  readonly dialDataNode: (address: string) => DataNodeClient;
}

export class ManualLeader {
  readonly #clock: VirtualClock;
  readonly #abort = new AbortController();
  readonly #session: Session;
  readonly #requestDriver: ShardRequestDriver;
  readonly #shardEvents: ShardEvents;

  constructor(deps: ManualLeaderDeps) {
    const { clock, plane } = deps;
    this.#clock = clock;
    plane.setLeading(true);
    const scan = new InitialScan(plane.fixture.state, clock.nowMs);
    let scanned = scan.scanSome();
    while (scanned === undefined) scanned = scan.scanSome();
    // `maybeRequested` has the allocation IDs of copies that an earlier leader may have requested.
    const { view, maybeRequested } = scanned;
    const { signal } = this.#abort;
    const markUnfinishedShards = (): void => {
      for (const tracker of this.trackers) tracker.markOpen();
    };
    const sessionDeps = {
      ...deps,
      controlPlane: plane,
      epoch: plane.fixture.epoch,
      signal,
      log: silentLogger,
      onShardRequestFinished: () => undefined,
      newId: () => plane.fixture.freshId(),
      // A process pause longer than `gapMs` would suspend the requests to nodes.
      gapMs: Infinity,
      onConfirmed: markUnfinishedShards,
      nextIndex: nextIndexCommand,
      wake: () => undefined,
    };
    this.#session = createSession(sessionDeps, scanned);
    this.#shardEvents = new ShardEvents(this.#session, markUnfinishedShards);
    this.#requestDriver = new ShardRequestDriver(this.#session, this.#shardEvents, maybeRequested, {
      electionTimeoutMs: 1_000,
    });
    const roster = new NodeRoster(this.#session);
    const watch = plane.watch(undefined, {
      onDelta: (delta) => {
        view.apply(delta, clock.nowMs);
        for (const change of delta.changes) {
          this.#requestDriver.note(change, delta.after.version);
          roster.note(change, delta.after.version);
        }
      },
      onSnapshot: () => undefined,
      onEnd: () => undefined,
    });
    signal.addEventListener("abort", () => {
      watch.close();
    });
  }

  /** One tracker per data node: the leader's record of the node's health and reported shards. */
  get trackers(): readonly NodeTracker[] {
    return [...this.#session.trackers.values()];
  }

  close(): void {
    this.#abort.abort();
    this.#requestDriver.close();
  }

  /** Requests a full report from a node. Calling the returned function delivers the response. */
  async requestReport(nodeId: string): Promise<() => void> {
    const { trackers, epoch, view } = this.#session;
    const tracker = assertDefined(trackers.get(nodeId), "a node of the state");
    const { version: requestedAtVersion, clusterUuid } = view.state;
    tracker.awaitReport();
    const response = await tracker.client.getNodeStats(
      { includeShards: true, leader: { clusterUuid, epoch } },
      { deadlineMs: 1_000, signal: this.#abort.signal },
    );
    return () => {
      const isTrackerCurrent = trackers.get(nodeId) === tracker;
      if (!response.ok || !isTrackerCurrent) return;
      // A binding report stays valid, because the node rejects leaders of a lower epoch (term).
      const isBinding = hasCapability(tracker.record, "fencing") && response.value.epoch >= epoch;
      const report = { shards: response.value.shards, requestedAtVersion, isBinding };
      tracker.liveness = { ...tracker.liveness, reachable: true };
      tracker.applyReport(report, response.value.epoch, this.#clock.nowMs);
    };
  }

  /** Checks the marked shards and applies the results, until nothing changes. */
  async settle(): Promise<void> {
    const { agenda, fence } = this.#session;
    fence.tick(); // Without a regular tick, the fence assumes that the process was paused.
    this.#requestDriver.tick(this.#clock.nowMs);
    for (let round = 0; round < 100; round += 1) {
      this.#requestDriver.run();
      this.#shardEvents.flush();
      await this.#clock.settle();
      if (agenda.marked.size === 0) return;
    }
    throw new Error("checks of shards do not end");
  }

  /** Runs shard allocation once, and commits its decisions. */
  async assignCopies(): Promise<void> {
    const { view, leaderStats, newId, proposer, epoch } = this.#session;
    const stats = leaderStats(this.#clock.nowMs);
    for (const batch of nextDecisions(view, { leaderStats: stats, newId }).batches) {
      await proposer.propose({ kind: "shard.assign", epoch, origin: "planner", ...batch });
    }
  }

  /** Lists the shards that need action but are not marked for a check, such as `n1 logs/0`. */
  overlooked(): string[] {
    return this.trackers.flatMap((tracker) =>
      this.#requestDriver.overlookedOn(tracker).map((key) => `${tracker.nodeId} ${key}`),
    );
  }
}

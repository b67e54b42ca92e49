/**
 * Scenarios from user complaints about other cluster managers. Each test recreates the situation of
 * a complaint. Its title states the behaviour that this project promises instead.
 * Numbers are public issues: es is elastic/elasticsearch, os is opensearch-project/OpenSearch, pd
 * is tikv/pd, druid is apache/druid; others are named in full.
 */
import { status } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";

import {
  adviseShard,
  drainProgress,
  explainShard,
  safeToRestart,
} from "../support/placement/sync-queries.js";
import { commandOf } from "../../src/master/placement/explain/changes.js";
import { ClusterView } from "../../src/master/placement/view/cluster-view.js";
import type { CopyExplanation } from "../../src/master/placement/explain/explain.js";
import type { LeaderStats } from "../../src/master/placement/view/leader-stats.js";
import { Planner } from "../../src/master/placement/balancer/planner.js";
import { limits as plannerLimits } from "../../src/master/placement/limits.js";
import type { DrainProgress } from "../../src/master/placement/explain/drain-progress.js";
import { assertDefined } from "../../src/common/base/assert.js";
import type { Clock } from "../../src/common/base/clock.js";
import { createRandom } from "../../src/common/base/random.js";
import type { MemberOperation } from "../../src/master/cluster/member.js";
import { waitingProposalsMax } from "../../src/master/cluster/limits.js";
import type { ReportedShard } from "../../src/master/leader/requests/data-node.js";
import { limits } from "../../src/master/leader/limits.js";
import { eventsOf } from "../../src/master/api/grpc/watch-events.js";
import { apply, type Command } from "../../src/master/state/commands.js";
import { clusterHealth } from "../../src/master/state/health.js";
import { itemDelta } from "../../src/master/state/encoding/items.js";
import { type ClusterState, intentKey } from "../../src/common/model/model.js";
import type { ClusterStateResponse__Output } from "../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import { codeOf } from "./contract/control-plane.suite.js";
import { PlannedCluster } from "../support/placement/planned-cluster.js";
import { settle } from "../support/placement/random-clusters.js";
import { LeaderFixture } from "../support/data-nodes/leader-fixture.js";
import { InlinePlanner } from "../support/data-nodes/inline-planner.js";
import { SimCluster } from "../support/cluster/sim-cluster.js";
import { createDirectService } from "../support/api/direct-service.js";
import { FakeControlPlane } from "../support/fake-control-plane.js";
import { testDeps } from "../support/api/grpc-harness.js";
import { indexNameOf, largeState } from "../support/api/large-state.js";
import { VirtualClock } from "../support/virtual-clock.js";
import { indexCreate, intentSet } from "../support/state/commands.js";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const gibibyte = 2 ** 30;
/** Some scenarios are as large as the clusters that the complaints are about. */
const patient = { timeout: minuteMs };

describe("shard placement", patient, () => {
  // Reported in es#17213, es#45851, es#38629, es#90118.
  it("a new index is spread evenly, even if a newly added node is empty", async () => {
    const harness = await withDocs(4, 60);
    harness.recoveryMs = hourMs;
    await harness.join(harness.createNode("n5", true));
    await harness.clock.advance(5_000);
    expect(harness.startedPerNode("docs")[4]).toBe(0);
    harness.recoveryMs = 50;
    await harness.createIndex("new", { numberOfShards: 10, numberOfReplicas: 1 });
    await harness.clock.advance(minuteMs);
    expect(harness.startedPerNode("new")).toEqual([4, 4, 4, 4, 4]);
    expect(harness.primariesPerNode("new")).toEqual([2, 2, 2, 2, 2]);
  });

  // Reported in os#1316, os#15520, es#7155.
  it("balancing considers shard size and CPU load", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    const isLarge = ({ shard }: { readonly shard: number }): boolean => shard < 4;
    const bytesOf = (shard: ReportedShard): number => (isLarge(shard) ? 50 * gibibyte : 1_000);
    for (const id of ["n1", "n2"]) harness.node(id).bytesOf = bytesOf;
    await harness.createIndex("docs", { numberOfShards: 8 });
    await harness.clock.advance(minuteMs);
    for (const id of ["n3", "n4"]) {
      const node = harness.createNode(id, true);
      node.bytesOf = bytesOf;
      await harness.join(node);
    }
    await harness.clock.advance(minuteMs);
    for (const id of ["n1", "n2", "n3", "n4"]) {
      const held = harness.node(id).reportedShards;
      expect([held.length, held.filter(isLarge).length]).toEqual([2, 1]);
    }
    await createMany(harness, 12);
    for (const id of ["n1", "n2", "n3", "n4"]) {
      expect(harness.node(id).loadedShardKeys).toHaveLength(5);
      const cpuPercent = id === "n1" ? 97 : 20;
      harness.node(id).cpuLoad = { cpuPercent, searchPerSec: 0, indexingPerSec: 0 };
    }
    await harness.clock.advance(10 * minuteMs);
    expect(harness.node("n1").loadedShardKeys.length).toBeLessThan(5);
    await harness.createIndex("new", { numberOfShards: 3 });
    await harness.clock.advance(5_000);
    expect(harness.startedPerNode("new")).toEqual([0, 1, 1, 1]);
  });

  // Reported in os#12250, os#16470, os#17373, os#22467.
  it("a restarted node gets as many primaries as it had before", async () => {
    const harness = await withDocs(3, 30);
    const places = placesOf(harness);
    harness.node("n1").kill();
    await harness.clock.advance(30_000);
    expect(harness.primariesPerNode("docs")).toEqual([0, 15, 15]);
    await comeBack(harness, "n1");
    await harness.clock.advance(30_000);
    expect(harness.primariesPerNode("docs")).toEqual([10, 10, 10]);
    expect(placesOf(harness)).toEqual(places);
    expect(actionsOf(harness)).toContain("swapPrimary");
    expect(actionsOf(harness)).not.toContain("relocate");
  });
});

describe("node maintenance", patient, () => {
  // Reported in es#8313, es#14387, es#10493, es#85052.
  it("a rolling restart moves no shards", async () => {
    const harness = await withDocs(6, 60);
    const places = placesOf(harness);
    for (const id of ["n1", "n2", "n3", "n4", "n5", "n6"]) {
      harness.node(id).kill();
      await harness.clock.advance(40_000);
      expect(harness.plane.fixture.state.nodes.get(id)?.status).toBe("offline");
      await comeBack(harness, id);
      await harness.clock.advance(20_000);
    }
    expect(harness.stateCounts("docs")).toBe("STARTED 120");
    expect(placesOf(harness)).toEqual(places);
    expect(actionsOf(harness)).not.toContain("relocate");
  });

  // Reported in es#107909.
  it("cluster health never turns red when the nodes that the safe-to-restart check lists all restart at once", async () => {
    const harness = await withDocs(6, 6);
    const places = placesOf(harness);
    const { view, leaderStats } = leaderQueriesOf(harness);
    const { together } = safeToRestart(view, leaderStats);
    expect(together.length).toBeGreaterThan(1);
    for (const id of together) harness.node(id).kill();
    for (let seconds = 0; seconds < 40; seconds += 1) {
      await harness.clock.advance(1_000);
      expect(clusterHealth(harness.plane.fixture.state).status).not.toBe("RED");
    }
    expect(harness.stateCounts("docs")).toContain("UNASSIGNED");
    for (const id of together) await comeBack(harness, id);
    await harness.clock.advance(20_000);
    expect(clusterHealth(harness.plane.fixture.state).status).toBe("GREEN");
    expect(placesOf(harness)).toEqual(places);
  });

  // Reported in es#58030, es#89486.
  it("the status of a node drain lists only immovable shard copies as stuck, with the cause", async () => {
    const harness = await withDocs(3, 20);
    await harness.createIndex("wide", { numberOfReplicas: 2 });
    await harness.clock.advance(5_000);
    harness.recoveryMs = 2_000;
    await harness.propose(intentSet("n1"));
    for (let seconds = 0; progressOf(harness).copiesLeft > 1; seconds += 1) {
      // The copy of the wide index has nowhere to go; all others only wait for their turn.
      expect(progressOf(harness).stuckCount).toBe(1);
      expect(seconds).toBeLessThan(200);
      await harness.clock.advance(1_000);
    }
    const [stuck] = progressOf(harness).stuck;
    expect(stuck).toMatchObject({ indexName: "wide", decision: { code: "same_shard" } });
    expect(stuck?.advice).toMatchObject({ kind: "fix", changes: [{ kind: "add_node", count: 1 }] });
    await harness.join(harness.createNode("n4", true));
    await harness.clock.advance(30_000);
    expect(progressOf(harness)).toMatchObject({ isEmpty: true, fractionDone: 1 });
  });

  // Reported in es#83983, es#56010, es#127060.
  it("an unassigned replica starts once the advice in its allocation explanation is followed", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    const changes = { "cluster.routing.allocation.exclude._name": "n3" };
    await harness.propose({ kind: "cluster.settings", changes });
    await harness.createIndex("docs", { numberOfReplicas: 2 });
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("docs")).toBe("STARTED 2, UNASSIGNED 1");
    const { view, leaderStats } = leaderQueriesOf(harness);
    const query = { indexName: "docs", shard: 0, slot: 2 };
    expect(explained(harness, 2).next).toMatchObject({ kind: "wait", why: { code: "filter" } });
    const advice = adviseShard(view, leaderStats, query);
    if (advice?.kind !== "fix") throw new Error("no fix was found");
    expect(advice.text).toContain("cluster.routing.allocation.exclude._name");
    for (const change of advice.changes) {
      const command = commandOf(view.state, change, { ...query, newId: () => "none" });
      await harness.propose(assertDefined(command, "the advice can be followed"));
    }
    expect(explained(harness, 2).next).toEqual({ kind: "place", nodeId: advice.nodeId });
    await harness.clock.advance(5_000);
    expect(harness.plane.fixture.copy("docs", 2)).toMatchObject({
      state: "STARTED",
      nodeId: advice.nodeId,
    });
  });
});

describe("shard recovery", patient, () => {
  // Reported in es#9344, es#9226, es#57708, es#22043.
  it("a stalled recovery restarts on another node", async () => {
    const harness = await LeaderFixture.start({ capable: 3 });
    harness.recoveryMs = Infinity;
    await harness.createIndex("docs", { numberOfReplicas: 1 });
    await harness.clock.advance(minuteMs);
    const { nodeId } = harness.plane.fixture.copy("docs", 1);
    expect(harness.stateCounts("docs")).toBe("INITIALIZING 1, STARTED 1");
    harness.recoveryMs = 50;
    await harness.clock.advance(limits.recoveryIdleMs);
    expect(harness.stateCounts("docs")).toBe("STARTED 2");
    expect(harness.plane.fixture.copy("docs", 1).nodeId).not.toBe(nodeId);
    expect(harness.node(nodeId).loadedShardKeys).toEqual([]);
  });

  // Reported in pd#4136.
  it("a slow recovery does not time out while it makes progress", async () => {
    const harness = await withDocs(3, 4);
    const node = harness.createNode("n4", true);
    node.bytesOf = () => harness.clock.nowMs;
    harness.recoveryMs = limits.recoveryIdleMs + 5 * minuteMs;
    await harness.join(node);
    await harness.clock.advance(2.5 * harness.recoveryMs);
    expect(harness.startedPerNode("docs")).toEqual([2, 2, 2, 2]);
    expect(actionsOf(harness).filter((action) => action === "relocate")).toHaveLength(2);
    expect(harness.plane.appliedCommands.some(({ kind }) => kind === "shard.failed")).toBe(false);
  });

  // Reported in pd#5465, tikv/tikv#14214.
  it("slow rebalancing does not delay the shards of a new index", async () => {
    const harness = await withDocs(4, 40);
    harness.recoveryMs = 10 * hourMs;
    await harness.join(harness.createNode("n5", true));
    await harness.clock.advance(5_000);
    expect(harness.stateCounts("docs")).toContain("RELOCATING");
    harness.recoveryMs = 50;
    await harness.createIndex("new", { numberOfShards: 10, numberOfReplicas: 1 });
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("new")).toBe("STARTED 20");
    expect(harness.stateCounts("docs")).toContain("RELOCATING");
  });

  // Reported in druid#12881.
  it("a relocated shard's old copy is removed even if the first delete request is lost", async () => {
    const harness = await withDocs(3, 12);
    for (const id of ["n1", "n2", "n3"]) {
      // Every first order to drop a copy is lost on its way.
      harness.node(id).errorsToReturn.push("connection lost", "connection lost");
    }
    await harness.join(harness.createNode("n4", true));
    for (let seconds = 0; seconds < 60; seconds += 1) {
      await harness.clock.advance(1_000);
      const { relocationsCount = 0 } = harness.controller.stats().session ?? {};
      expect(harness.copies("docs").length).toBe(24 + relocationsCount);
    }
    expect(harness.startedPerNode("docs")).toEqual([6, 6, 6, 6]);
    expect(["n1", "n2", "n3", "n4"].map((id) => harness.node(id).loadedShardKeys.length)).toEqual([
      ...[6, 6, 6, 6],
    ]);
  });
});

describe("the rebalancing planner", patient, () => {
  // Reported in es#128021, es#105832, pd#4990.
  it("fills new nodes evenly without moving any shard copy twice", () => {
    const cluster = new PlannedCluster();
    cluster.addNodes(3);
    for (let i = 0; i < 1_500; i += 1) cluster.addIndex(`i${String(i)}`, 10);
    cluster.placeAll(createRandom(1));
    const planner = new Planner();
    planner.feed(cluster.allFeedItems());
    for (const id of ["x1", "x2", "x3"]) planner.feed(cluster.addNode(id));
    planner.begin({ nowMs: 0 });
    let slicesCount = 1;
    let firstMoveAt = 0;
    while (planner.step(plannerLimits.unitsPerSliceCount) === "more") {
      if (firstMoveAt === 0 && planner.result().moves.length > 0) firstMoveAt = slicesCount;
      slicesCount += 1;
    }
    // A slice is some milliseconds.
    expect(firstMoveAt).toBe(1);
    expect(slicesCount).toBeLessThan(100);
    const moves = settle(cluster, planner);
    const moved = moves.map(({ indexName, shard, slot }) => [indexName, shard, slot].join("/"));
    expect(moved).toHaveLength(15_000);
    expect(new Set(moved).size).toBe(15_000);
    expect([...cluster.copiesPerNode().values()]).toEqual([5000, 5000, 5000, 5000, 5000, 5000]);
  });

  // Reported in os#14848, os#15872, es#53559.
  it("does not delay index creation or primary failover while it is busy", async () => {
    // It has all of its work before it and never gets a turn.
    const startPlanner = (): InlinePlanner => new InlinePlanner(() => undefined);
    const harness = await LeaderFixture.start({ capable: 4, startPlanner });
    await harness.createIndex("docs", { numberOfShards: 20, numberOfReplicas: 1 });
    await harness.clock.advance(20_000);
    expect(harness.stateCounts("docs")).toBe("STARTED 40");
    await harness.createIndex("new", { numberOfShards: 10 });
    await harness.clock.advance(50);
    expect(harness.shardRequests().filter((order) => order.includes("create new/"))).toHaveLength(
      10,
    );
    harness.node("n1").kill();
    await harness.clock.advance(3_000);
    expect(harness.primariesPerNode("docs").reduce((a, b) => a + b)).toBe(20);
  });

  // Reported in pingcap/tidb#18012, pd#7248.
  it("moves no shards in response to random fluctuations of CPU and disk usage", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await createMany(harness, 20);
    const random = createRandom(1);
    const { version } = harness.plane.fixture.state;
    for (let seconds = 0; seconds < 1_200; seconds += 1) {
      for (const id of ["n1", "n2", "n3", "n4"]) {
        const cpuPercent = 45 + random.below(30);
        const usedBytes = (50 + random.below(20)) * gibibyte;
        harness.node(id).cpuLoad = {
          cpuPercent,
          searchPerSec: random.below(500),
          indexingPerSec: 9,
        };
        harness.node(id).disk = { totalBytes: 100 * gibibyte, usedBytes };
      }
      await harness.clock.advance(1_000);
    }
    expect(harness.plane.fixture.state.version).toBe(version);
  });
});

describe("the masters", patient, () => {
  let members: SimCluster | undefined;

  afterEach(async () => {
    const last = members;
    members = undefined;
    await last?.close();
  });

  // Reported in es#21568, es#9018, es#21439, es#26610.
  it("reject a write as overloaded if too many writes already wait for a leader", async () => {
    members = await SimCluster.formed({ size: 3 });
    const at = members.others(await members.leader())[0] ?? 0;
    const plane = members.plane(at);
    members.isolate(at);
    await members.until("it has noticed", () => plane.leader().nodeId === "");
    const callers = Array.from({ length: waitingProposalsMax }, () => new AbortController());
    const waiting = callers.map(({ signal }, n) => {
      const options = { origin: "test", budgetMs: undefined, signal };
      return codeOf(plane.propose(indexCreate(`i${String(n)}`), options));
    });
    const more = { origin: "test", budgetMs: 8_000 };
    expect(await codeOf(plane.propose(indexCreate("more"), more))).toBe("overloaded");
    for (const caller of callers) caller.abort();
    await members.settle(Promise.all(waiting));
    members.network.heal();
    await members.settle(plane.propose(indexCreate("after"), more));
  });

  // Reported in es#47990, es#53455.
  it("can replace stopped voters many times in a row", async () => {
    members = await SimCluster.formed({ size: 3 });
    for (let round = 0; round < 11; round += 1) {
      const leader = await members.leader();
      const [old = 0] = members.others(leader);
      const memberId = members.idOf(old);
      await members.stop(old);
      members.wipe(old);
      await members.startJoining(old);
      const peerAddress = members.addressOf(old);
      await administer(members, leader, { kind: "replace", memberId, peerAddress });
      const id = members.idOf(old);
      await members.until("the new one votes alone", () => {
        const voters = votersOf(assertDefined(members, "running"), leader);
        return voters.includes(id) && !voters.includes(memberId);
      });
    }
    expect(votersOf(members, await members.leader())).toHaveLength(3);
  });

  // Reported in os#7002.
  it("need less than 150 ms of CPU time to change the leader in a 20,000-shard cluster", async () => {
    members = await SimCluster.formed({ size: 3 });
    const call = { origin: "test", budgetMs: 8_000 };
    for (let n = 0; n < 20; n += 1) {
      const created = indexCreate(`i${String(n)}`, { numberOfShards: 1_000 });
      await members.settle(members.plane(0).propose(created, call));
    }
    await members.waitForAgreement();
    const cpuMicros: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      const old = await members.leader();
      const started = process.threadCpuUsage();
      members.isolate(old);
      const next = members.plane(await members.leader(members.others(old)));
      // The only structure that a new leader must rebuild from the state.
      expect(new ClusterView(next.local().state, 0).unassigned.size).toBe(20_000 + round);
      await members.settle(next.propose(indexCreate(`after-${String(round)}`), call));
      const { user, system } = process.threadCpuUsage(started);
      cpuMicros.push(user + system);
      members.network.heal();
      await members.waitForAgreement();
    }
    // Three members work in this thread, and the test; elections there were over after 500 ms. A
    // busy machine slows down some runs, but processing the whole state would slow down all.
    expect(Math.min(...cpuMicros)).toBeLessThan(150_000);
  });

  // Reported in es#10935, es#18573, es#108920.
  it("do not form separate clusters if they restart with no peers configured", async () => {
    members = await SimCluster.formed({ size: 3 });
    const call = { origin: "test", budgetMs: 5_000 };
    await members.settle(members.plane(0).propose(indexCreate("before"), call));
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of members.founderIndexes) {
      // Restarts alone, configured as the only master.
      await members.restart(at, { peers: [] });
      const alone = codeOf(members.plane(at).propose(indexCreate("alone"), call));
      expect(await members.settle(alone)).toBe("no_leader");
      await members.stop(at);
    }
    for (const at of members.founderIndexes) await members.restart(at, { peers: [] });
    await members.leader();
    await members.settle(members.plane(1).propose(indexCreate("after"), call));
    await members.waitForAgreement();
    expect(members.plane(2).local().state.indices.sortedKeys()).toEqual(["after", "before"]);
  });
});

describe("a large cluster state", patient, () => {
  // Reported in os#22659, os#22660, os#14164.
  it("does not make an update of one shard slow", () => {
    const small = costOfChange(largeState({ indices: 10, shardsPerIndex: 10, nodes: 5 }));
    const large = costOfChange(largeState({ indices: 5_000, shardsPerIndex: 10, nodes: 5 }));
    expect(large.items).toBe(small.items);
    expect(large.eventBytes).toBe(small.eventBytes);
    expect(large.eventBytes).toBeLessThan(1_024);
    expect(large.cpuMicros).toBeLessThan(20 * small.cpuMicros);
  });

  // Reported in os#494, es#9375, es#50241.
  it("is served in pages, so that reading it does not block the master", async () => {
    const clock = new VirtualClock();
    const plane = new FakeControlPlane(clock);
    plane.state = largeState({ indices: 3_000, shardsPerIndex: 50, nodes: 100 });
    // Each read advances this clock by 1 ms, so work that runs in slices must yield often.
    const hasty: Clock = {
      wallMs: () => clock.wallMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
      monotonicMs: () => {
        clock.advanceSync(1);
        return clock.monotonicMs();
      },
    };
    const api = {
      advertiseHost: "10.0.0.1",
      forwardToLeader: () => new Promise<object>(() => undefined),
    };
    const call = createDirectService({ ...testDeps(plane, hasty), ...api });
    const caller = { peerAddress: "10.0.0.7:1234", signal: new AbortController().signal };
    const all = { include_routing: true, include_indices: true };
    const code = status.RESOURCE_EXHAUSTED;
    await expect(call("GetClusterState", all, caller)).rejects.toMatchObject({ code });
    const turns = countTurns();
    let indices = 0;
    let token: string | undefined = "";
    while (token !== undefined) {
      const asked = { ...all, page_token: token };
      const page = (await call("GetClusterState", asked, caller)) as ClusterStateResponse__Output;
      indices += page.indices.length;
      token = page.next_page_token;
    }
    expect(indices).toBe(3_000);
    expect(turns.stop()).toBeGreaterThan(100);
  });
});

/** Counts iterations of the event loop. */
function countTurns(): { readonly stop: () => number } {
  let count = 0;
  let next = setImmediate(function turn() {
    count += 1;
    next = setImmediate(turn);
  });
  return {
    stop: () => {
      clearImmediate(next);
      return count;
    },
  };
}

/** The cost of a change of one shard for all readers of the state. */
function costOfChange(state: ClusterState): {
  readonly items: number;
  readonly eventBytes: number;
  readonly cpuMicros: number;
} {
  const name = indexNameOf(3);
  const { uuid = "", shards = [] } = state.indices.get(name) ?? {};
  const allocationId = shards[0]?.inSync[0] ?? "";
  const lost = { indexName: name, indexUuid: uuid, shard: 0, allocationId, detail: "" };
  const command: Command = {
    kind: "shard.failed",
    epoch: 0,
    items: [{ ...lost, reason: "copy_missing" }],
  };
  const view = new ClusterView(state, 0);
  const context = { nowMs: 1, uuid: "u", epoch: 0 };
  const started = process.threadCpuUsage();
  for (let round = 0; ; round += 1) {
    const { state: after, changes } = apply(state, command, context);
    const delta = { before: state, after, changes };
    const { puts, deletes } = itemDelta(delta);
    const events = [...(eventsOf(delta, () => false) ?? [])];
    if (round < 2_000) continue;
    const { user, system } = process.threadCpuUsage(started);
    view.apply(delta, 0);
    const eventBytes = events.reduce((sum, event) => sum + event.length, 0);
    return { items: puts.length + deletes.length, eventBytes, cpuMicros: user + system };
  }
}

/** A leader whose nodes hold an index `docs` with a replica of each shard. */
async function withDocs(nodes: number, numberOfShards: number): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ capable: nodes });
  await harness.createIndex("docs", { numberOfShards, numberOfReplicas: 1 });
  await harness.clock.advance(minuteMs);
  expect(harness.stateCounts("docs")).toBe(`STARTED ${String(2 * numberOfShards)}`);
  return harness;
}

/** Small indices of one shard. */
async function createMany(harness: LeaderFixture, count: number): Promise<void> {
  for (let n = 0; n < count; n += 1) await harness.createIndex(`i${String(n)}`, {});
  await harness.clock.advance(minuteMs);
}

/** The node's process starts again, with its disk. */
async function comeBack(harness: LeaderFixture, nodeId: string): Promise<void> {
  harness.node(nodeId).restart();
  await harness.join(harness.node(nodeId));
}

/** The nodes of each shard of `docs`, whatever the roles. */
function placesOf(harness: LeaderFixture): string[] {
  const { shards } = harness.plane.fixture.index("docs");
  return shards.map(({ copies }) =>
    copies
      .map(({ nodeId }) => nodeId)
      .sort()
      .join(),
  );
}

/** Kinds of all decisions about copies so far. */
function actionsOf(harness: LeaderFixture): string[] {
  return harness.plane.appliedCommands.flatMap((command) =>
    command.kind === "shard.assign" ? command.assignments.map(({ action }) => action) : [],
  );
}

function leaderQueriesOf(harness: LeaderFixture): {
  readonly view: ClusterView;
  readonly leaderStats: LeaderStats;
} {
  const leader = harness.controller.leader();
  const view = assertDefined(leader.view(), "it leads");
  return { view, leaderStats: assertDefined(leader.leaderStats(), "it leads") };
}

/** Progress of the drain of n1. */
function progressOf(harness: LeaderFixture): DrainProgress {
  const { view, leaderStats } = leaderQueriesOf(harness);
  const intent = assertDefined(view.state.intents.get(intentKey("drain", "n1")), "a drain");
  return drainProgress(view, leaderStats, intent);
}

/** The explanation for a copy of `docs`. */
function explained(harness: LeaderFixture, slot: number): CopyExplanation {
  const { view, leaderStats } = leaderQueriesOf(harness);
  const explanation = explainShard(view, leaderStats, { indexName: "docs", shard: 0, slot });
  return assertDefined(explanation?.copies[0], "the copy is explained");
}

async function administer(
  members: SimCluster,
  at: number,
  operation: MemberOperation,
): Promise<void> {
  const call = { budgetMs: 20_000 };
  await members.settle(members.admin(at).administer(operation, call));
}

function votersOf(members: SimCluster, at: number): readonly number[] {
  const known = members.transport(at).handlers.describe().members;
  return known.filter(({ suffrage }) => suffrage === "voter").map(({ memberId }) => memberId);
}

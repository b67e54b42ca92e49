/** Which cluster a member with an empty disk belongs to: every case of one round of probes. */
import { afterEach, describe, expect, it } from "vitest";

import { FatalError, MasterError } from "../../../../../src/common/base/errors.js";
import {
  awaitBootstrap,
  decideBootstrap,
  findCluster,
} from "../../../../../src/master/cluster/raft-backend/recovery/cluster-bootstrap.js";
import type { ProbedAddress } from "../../../../../src/master/cluster/raft-backend/recovery/probe-peers.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { readBootstrapRecord } from "../../../../../src/master/storage/data-directory.js";
import type { BootstrapRecord, PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import {
  bootstrapProbeIntervalMs,
  foundingDelayMs,
} from "../../../../../src/master/cluster/limits.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const peers = ["a:1", "b:1", "c:1"];
const self = {
  nonce: 101,
  memberId: 1,
  nodeId: "m1",
  address: "a:1",
  peers,
  joining: false,
  clusterUuid: undefined,
};

function answer(memberId: number, more: Partial<PeerProbeResponse> = {}): PeerProbeResponse {
  const nodeId = `m${String(memberId)}`;
  const nothing = {
    bootstrapRecord: undefined,
    joining: false,
    replaces: undefined,
    members: [],
    removed: [],
    leaderEpoch: 0,
    wantedClusterUuid: undefined,
    leavesIfInvited: false,
  };
  return { nonce: 100 + memberId, memberId, nodeId, peers, ...nothing, ...more };
}

function probes(...answers: (PeerProbeResponse | undefined)[]): ProbedAddress[] {
  return answers.map((one, at) => ({ address: peers[at] ?? "?", response: one }));
}

function formationOf(...members: number[]): BootstrapRecord {
  return {
    clusterUuid: "theirs",
    members: members.map((memberId) => ({
      memberId,
      nodeId: `m${String(memberId)}`,
      address: "x",
    })),
  };
}

function current(
  suffrage: "voter" | "learner",
  memberId = 1,
): PeerProbeResponse["members"][number] {
  return { memberId, nodeId: "m1", address: "a:1", suffrage };
}

/** Another service at a:1, and nothing at b:1. */
const otherServices: readonly ProbedAddress[] = [
  { address: "a:1", response: undefined, service: "a gRPC port" },
  { address: "b:1", response: undefined },
];

describe("a master that starts in order to join a cluster", () => {
  const joiner = { ...self, joining: true };
  const bootstrapRecord = formationOf(7, 8, 9);
  const theirs = { bootstrapRecord, members: [current("voter", 7)] };
  const other = { ...current("voter", 7), nodeId: "m7", address: "b:1" };

  it.each([
    [
      "joins through a master outside its peer list if that master has a newer Raft term than the listed peers",
      "theirs",
      9,
      "adopt",
    ],
    [
      "does not join through a master outside its peer list if that master has an older Raft term than the listed peers",
      "theirs",
      2,
      "wait",
    ],
    ["does not join through an unlisted master of another cluster", "another", 9, "wait"],
  ])("%s", (_, clusterUuid, logTerm, kind) => {
    const lineage = { incarnationId: 0, firstTerm: 0, logTerm: 5 };
    const peer = answer(7, { bootstrapRecord, members: [other], lineage });
    const adding = answer(20, {
      bootstrapRecord: { ...formationOf(20), clusterUuid },
      members: [current("learner")],
      lineage: { ...lineage, logTerm },
    });
    const step = decideBootstrap(probes(peer), joiner, [{ address: "z:1", response: adding }]);
    expect(step.kind).toBe(kind);
  });

  it.each([
    [
      "no peer responds",
      probes(undefined, undefined),
      "no member of a cluster responds at a:1, b:1",
    ],
    [
      "its peer list contains no current cluster member",
      probes(undefined),
      "list a current member of the cluster in peers",
    ],
    ["a peer address is a gRPC port", otherServices, "wrong ports in peers: a:1 is a gRPC port"],
    [
      "the peers are also waiting for a cluster",
      probes(answer(2), answer(3)),
      "no member of a cluster responds",
    ],
    [
      "no operator has added it",
      probes(answer(7, { bootstrapRecord, members: [other] }), undefined),
      "has not added this member; add it with `quidditch-admin member add a:1`",
    ],
    [
      "another member already has its node ID",
      probes(answer(7, { bootstrapRecord, members: [other, { ...other, nodeId: "m1" }] })),
      "add it with `quidditch-admin member replace m1 a:1`",
    ],
    [
      "another member already has its address",
      probes(answer(7, { bootstrapRecord, members: [{ ...other, address: "a:1" }] })),
      "add it with `quidditch-admin member replace m7 a:1`",
    ],
  ])("reports why it is waiting if %s", (_, probed, why) => {
    const step = decideBootstrap(probed, joiner);
    expect(step).toMatchObject({ kind: "wait", why: expect.stringContaining(why) as unknown });
  });

  it("joins as soon as one peer lists it as a learner", () => {
    const knows = answer(7, {
      bootstrapRecord,
      members: [current("voter", 7), current("learner")],
    });
    for (const seeker of [joiner, self]) {
      const step = decideBootstrap(probes(answer(8, theirs), knows, undefined), seeker);
      expect(step).toEqual({ kind: "adopt", bootstrapRecord });
    }
  });

  it("exits if the cluster already counts it as a voter", () => {
    const voter = answer(7, { bootstrapRecord, members: [current("voter")] });
    expect(decideBootstrap(probes(voter), joiner)).toMatchObject({ kind: "refuse", exit: 79 });
    const founders = formationOf(1, 7);
    const founder = answer(7, { bootstrapRecord: founders, members: [current("voter")] });
    expect(decideBootstrap(probes(founder), self)).toEqual({
      kind: "adopt",
      bootstrapRecord: founders,
    });
  });

  it.each([
    [
      "its ID was removed from the cluster",
      { bootstrapRecord, removed: [1] },
      joiner,
      79,
      "was removed from cluster theirs",
    ],
    [
      "it belongs to another cluster",
      theirs,
      { ...joiner, clusterUuid: "ours" },
      79,
      "but this member belongs to ours",
    ],
    ["the operator forgot the --join flag", theirs, self, 79, "start it with --join"],
  ])("exits with a fatal error if %s", (...row) => {
    const [, more, seeker, exit, text] = row;
    const step = decideBootstrap(probes(answer(7, more)), seeker);
    expect(step).toMatchObject({ kind: "refuse", exit });
    expect(step.kind === "refuse" ? step.text : "").toContain(text);
  });

  it("exits with a configuration error if the peers belong to two clusters", () => {
    const other = { ...theirs, bootstrapRecord: { ...bootstrapRecord, clusterUuid: "others" } };
    const step = decideBootstrap(probes(answer(7, theirs), answer(8, other)), joiner);
    expect(step).toMatchObject({ kind: "refuse", exit: 78 });
  });
});

describe("a master that starts with an empty disk", () => {
  const former = { memberId: 9, reason: "revival" };
  const all = probes(answer(1), answer(2), answer(3));
  it("creates the cluster if it has the lowest ID of all peers", () => {
    const [newest, newer] = [answer(1, { featureVersion: 9 }), answer(3, { featureVersion: 8 })];
    const step = decideBootstrap(probes(newest, newer, answer(2, { featureVersion: 7 })), self);
    expect(step).toEqual({
      kind: "found",
      featureVersion: 7,
      members: [
        { memberId: 1, nodeId: "m1", address: "a:1" },
        { memberId: 2, nodeId: "m2", address: "c:1" },
        { memberId: 3, nodeId: "m3", address: "b:1" },
      ],
    });
  });

  it("waits for the peer with the lowest ID to create the cluster", () => {
    const step = decideBootstrap(all, { ...self, nonce: 102, memberId: 2 });
    expect(step).toEqual({ kind: "wait", why: "m1 will create the cluster" });
  });

  it.each([
    ["one peer does not respond", probes(answer(1), undefined, answer(3)), "no response from b:1"],
    [
      "a peer address is a gRPC port",
      otherServices,
      "wrong ports in peers: a:1 is a gRPC port; list Raft ports instead (raft_port); " +
        "no response from b:1",
    ],
    ["no peer responds", probes(undefined, undefined, undefined), "no response from a:1, b:1, c:1"],
    [
      "a peer has a different list of peers",
      probes(answer(1), answer(2, { peers: ["a:1", "b:1"] }), answer(3)),
      "b:1 has different peers: a:1,b:1; here: a:1,b:1,c:1",
    ],
    [
      "a peer belongs to an existing cluster",
      probes(answer(1), answer(2, { joining: true, replaces: former }), answer(3)),
      "b:1 belongs to an existing cluster: start this member with --join",
    ],
  ])("reports why it is waiting if %s", (_, probed, why) => {
    expect(decideBootstrap(probed, self)).toEqual({ kind: "wait", why });
  });

  it("creates no new cluster if it knows of an existing cluster at an address outside its peer list", () => {
    const bootstrapRecord = formationOf(7, 8, 9);
    const member = { ...current("voter", 7), nodeId: "m7", address: "d:1" };
    const theirs = {
      address: "d:1",
      response: answer(7, { bootstrapRecord, members: [member] }),
    };
    const silent = { address: "d:1", response: undefined };
    expect(decideBootstrap(all, self, [theirs])).toMatchObject({ kind: "refuse", exit: 79 });
    expect(decideBootstrap(all, self, [silent])).toMatchObject({
      kind: "wait",
      why: expect.stringContaining("none is ready at d:1") as unknown,
    });
    const probed = probes(answer(1), answer(2, { probedBy: "theirs" }), answer(3));
    expect(decideBootstrap(probed, self)).toEqual({
      kind: "wait",
      why: "b:1 was probed by a member of cluster theirs",
    });
  });

  it.each([
    ["the order of the addresses", ["c:1", "a:1", "b:1"]],
    ["letter case and trailing dots", ["A:1", "b.:1", "C.:1"]],
  ])("ignores %s when it compares its peer list with another master's list", (_, theirs) => {
    const different = answer(2, { peers: theirs });
    expect(decideBootstrap(probes(answer(1), different, answer(3)), self).kind).toBe("found");
  });

  it("creates the cluster if the only peer with a lower ID was started with --join", () => {
    const seeker = { ...self, nonce: 102, memberId: 2 };
    const step = decideBootstrap(
      probes(answer(1, { joining: true }), answer(2), answer(3)),
      seeker,
    );
    expect(step).toMatchObject({ kind: "found" });
    expect(step.kind === "found" && step.members.map((one) => one.memberId)).toEqual([1, 2, 3]);
  });

  it("invites a standalone master without data to form a cluster only when all other peers are ready", () => {
    const alone = answer(3, { bootstrapRecord: formationOf(3), peers: [], leavesIfInvited: true });
    expect(decideBootstrap(probes(answer(1), answer(2), alone), self)).toMatchObject({
      kind: "wait",
      invites: ["c:1"],
      why: expect.stringContaining("m3 at c:1 has an empty cluster of one") as unknown,
    });
    for (const other of [undefined, answer(2, { peers: ["b:1"] })]) {
      const step = decideBootstrap(probes(answer(1), other, alone), self);
      expect(step.kind === "wait" && step.invites).toBeUndefined();
    }
    const seeker = { ...self, clusterUuid: "ours" };
    const ours = { wantedClusterUuid: "ours" };
    expect(decideBootstrap(probes(answer(1, ours), answer(2, ours), alone), seeker)).toEqual({
      kind: "wait",
      why: "c:1 has a different cluster_uuid: none; here: ours",
    });
  });

  it("waits for an operator to add it to the single-member cluster that a peer already runs", () => {
    const bootstrapRecord = formationOf(3);
    const members = [{ ...current("voter", 3), nodeId: "m3", address: "c:1" }];
    const step = decideBootstrap(
      probes(answer(1), answer(2), answer(3, { bootstrapRecord, members })),
      self,
    );
    expect(step).toMatchObject({ kind: "wait", joins: true });
    expect(step.kind === "wait" && step.why).toContain("m3 at c:1");
    expect(step.kind === "wait" && step.why).toContain("`quidditch-admin member add a:1`");
    const starting = decideBootstrap(probes(answer(1), answer(3, { bootstrapRecord })), self);
    expect(starting).toMatchObject({ kind: "wait" });
    expect(starting.kind === "wait" && starting.joins).toBeFalsy();
  });

  it("creates no cluster until all peers have the same cluster_uuid", () => {
    const ours = { wantedClusterUuid: "ours" };
    const seeker = { ...self, clusterUuid: "ours" };
    const agreed = probes(answer(1, ours), answer(2, ours), answer(3, ours));
    expect(decideBootstrap(agreed, seeker).kind).toBe("found");
    expect(decideBootstrap(probes(answer(1, ours), answer(2), answer(3, ours)), seeker)).toEqual({
      kind: "wait",
      why: "b:1 has a different cluster_uuid: none; here: ours",
    });
    expect(decideBootstrap(probes(answer(1), answer(2), answer(3, ours)), self)).toEqual({
      kind: "wait",
      why: "c:1 has a different cluster_uuid: ours; here: none",
    });
  });

  it("refuses to join a cluster whose UUID is not the configured one", () => {
    const bootstrapRecord = formationOf(1, 2, 3);
    const probed = probes(undefined, answer(2, { bootstrapRecord }), undefined);
    const step = decideBootstrap(probed, { ...self, clusterUuid: "ours" });
    expect(step).toMatchObject({ kind: "refuse", exit: 79 });
  });

  const running = answer(2, {
    bootstrapRecord: formationOf(2, 3, 9),
    members: [current("voter", 2)],
  });

  it("joins a cluster that lists it, even if only one peer responds", () => {
    const bootstrapRecord = formationOf(1, 2, 3);
    const probed = probes(undefined, answer(2, { bootstrapRecord }), undefined);
    expect(decideBootstrap(probed, self)).toEqual({ kind: "adopt", bootstrapRecord });
  });

  it.each([
    ["all peers respond", probes(answer(1), running, answer(3))],
    [
      "only one peer responds",
      probes(undefined, undefined, { ...running, bootstrapRecord: formationOf(2), removed: [9] }),
    ],
  ])("refuses to join a cluster that has not added it (%s)", (_, probed) => {
    const step = decideBootstrap(probed, self);
    expect(step).toMatchObject({ kind: "refuse" });
    expect(step.kind === "refuse" && step.text).toContain("member replace");
    expect(step.kind === "refuse" && step.text).toContain("theirs");
  });

  it.each([
    ["lists only the initial members", [current("voter", 7)]],
    ["lists no members yet", []],
  ])("waits for an up-to-date member list if a lagging peer %s", (_, members) => {
    for (const bootstrapRecord of [formationOf(7), formationOf(7, 8, 9)]) {
      const probed = probes(undefined, answer(2, { bootstrapRecord, members }), undefined);
      expect(decideBootstrap(probed, self)).toEqual({
        kind: "wait",
        why: "b:1 does not know the members of cluster theirs yet",
      });
      const leader = answer(7, {
        bootstrapRecord,
        members: [current("voter", 7), current("learner")],
      });
      const step = decideBootstrap(probes(leader, answer(2, { bootstrapRecord, members })), self);
      expect(step).toEqual({ kind: "adopt", bootstrapRecord });
    }
  });

  it("waits for a starting peer before concluding that it is not a member", () => {
    const starting = answer(3, { bootstrapRecord: formationOf(2, 3, 9) });
    for (const one of [undefined, answer(2), running]) {
      expect(decideBootstrap(probes(answer(1), one, starting), self)).toEqual({
        kind: "wait",
        why: "c:1 does not know the members of cluster theirs yet",
      });
    }
  });

  it("requests to replace its old member ID if any peer allows automatic rejoining", () => {
    const others = [2, 3].map((id) => ({ ...current("voter", id), nodeId: `m${String(id)}` }));
    const members = [...others, current("voter", 9)];
    const bootstrapRecord = formationOf(2, 3, 9);
    const lagging = answer(2, { bootstrapRecord, members });
    const offering = answer(3, { bootstrapRecord, members, takesEmptyDisks: true });
    for (const both of [
      [lagging, offering],
      [offering, lagging],
    ]) {
      const step = decideBootstrap(probes(answer(1), ...both), self);
      expect(step).toMatchObject({ kind: "wait", memberToReplace: { memberId: 9 } });
    }
  });

  it("names each peer's cluster in its error if the clusters differ", () => {
    const mine = answer(2, { bootstrapRecord: formationOf(1, 2, 3) });
    const other = answer(7, { bootstrapRecord: { ...formationOf(7), clusterUuid: "another" } });
    const step = decideBootstrap(probes(undefined, mine, other), self);
    expect(step).toMatchObject({
      text: expect.stringContaining("(b:1 in theirs, c:1 in another)") as string,
    });
  });

  it("reports peers that run on copies of the same data directory", () => {
    const copy = { ...answer(1), nonce: 5 };
    const step = decideBootstrap(probes(answer(1), copy, answer(3)), self);
    const text = "a:1 and b:1 run on copies of one data directory";
    expect(step).toMatchObject({ kind: "refuse", text: expect.stringContaining(text) as string });
  });

  it("fails if two peers belong to different clusters, whichever is listed first", () => {
    const mine = formationOf(1, 2, 3);
    const other = { ...formationOf(7), clusterUuid: "another" };
    for (const probed of [
      probes(
        undefined,
        answer(2, { bootstrapRecord: mine }),
        answer(7, { bootstrapRecord: other }),
      ),
      probes(
        undefined,
        answer(7, { bootstrapRecord: other }),
        answer(2, { bootstrapRecord: mine }),
      ),
    ]) {
      expect(decideBootstrap(probed, self).kind).toBe("refuse");
    }
  });

  it.each([
    [
      "`peers` lists one member under two addresses",
      probes(answer(1), answer(1), answer(3)),
      "list each once",
    ],
    [
      "two peers have the same node ID",
      probes(answer(1), answer(2, { nodeId: "m3" }), answer(3)),
      "both have node id m3",
    ],
    [
      "`peers` does not include its own address",
      probes(answer(4), answer(2), answer(3)),
      "add its own address",
    ],
  ])("fails if %s", (_, probed, words) => {
    const step = decideBootstrap(probed, self);
    expect(step.kind === "refuse" && step.text).toContain(words);
  });
});

describe("a configured cluster uuid", () => {
  let cluster: SimCluster | undefined;

  afterEach(async () => {
    await cluster?.close();
    cluster = undefined;
  });

  it("becomes the UUID of the cluster that a single member creates", async () => {
    cluster = SimCluster.create({ size: 1 });
    await cluster.restart(0, { clusterUuid: "ours" });
    await cluster.settle(cluster.joined(0));
    expect(cluster.member(0).clusterUuid).toBe("ours");
  });

  it("becomes the UUID of a new cluster only when all three initial members agree on it", async () => {
    cluster = SimCluster.create({ size: 3 });
    for (const [at, clusterUuid] of ["ours", "ours", "theirs"].entries())
      await cluster.restart(at, { clusterUuid });
    await cluster.pass(3000);
    for (const at of cluster.founderIndexes)
      expect(readBootstrapRecord(createDisk(), cluster.paths(at).directory)).toBeUndefined();
    await cluster.stop(2);
    await cluster.restart(2, { clusterUuid: "ours" });
    await cluster.leader();
    for (const at of cluster.founderIndexes) expect(cluster.member(at).clusterUuid).toBe("ours");
  });
});

describe("a new master that searches for its cluster", () => {
  function form(
    rounds: readonly (readonly ProbedAddress[])[],
    signal = new AbortController().signal,
  ): { readonly clock: VirtualClock; readonly outcome: Promise<BootstrapRecord> } {
    const clock = new VirtualClock();
    let asked = 0;
    const outcome = awaitBootstrap(self, {
      transport: {
        probe: (address) => {
          const round = rounds[Math.min(Math.floor(asked / peers.length), rounds.length - 1)];
          asked += 1;
          const found = round?.find((one) => one.address === address)?.response;
          return found === undefined ? Promise.reject(new Error("silent")) : Promise.resolve(found);
        },
      },
      clock,
      log: silentLogger,
      newClusterUuid: () => "new",
      existing: { known: undefined },
      onWait: () => undefined,
      signal,
    });
    return { clock, outcome };
  }

  async function turns(clock: VirtualClock): Promise<void> {
    for (let n = 0; n < 50; n += 1) {
      clock.advanceSync(50);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
  }

  it("creates the cluster only after all configured peers have responded", async () => {
    const { clock, outcome } = form([
      probes(answer(1), undefined, undefined),
      probes(answer(1), answer(2), undefined),
      probes(answer(1), answer(2), answer(3)),
    ]);
    await turns(clock);
    expect((await outcome).clusterUuid).toBe("new");
    expect((await outcome).members).toHaveLength(3);
  });

  it("waits for the cluster to start, then requests to join as a non-voting standby", async () => {
    const clock = new VirtualClock();
    const stopper = new AbortController();
    const bootstrapRecord = formationOf(2);
    const starting = answer(2, { bootstrapRecord });
    const leading = answer(2, {
      bootstrapRecord,
      members: [current("voter", 2)],
      leaderEpoch: 1,
    });
    const answers = [starting];
    let later = leading;
    const requests: string[] = [];
    const options = {
      ...{ nodeId: "m1", dataDir: "/none", listenAddress: "a:1", peerAddress: "a:1" },
      ...{ grpcAddress: "a:2", peers: ["b:1"], clusterUuid: undefined, join: true },
      ...{ joinsAsSpare: true, tickMs: 100, electionTimeoutTicks: 10, appendEntriesCountMax: 1 },
      ...{ walSegmentBytes: 4096, diskLowBytes: 0, snapshot: { entriesCount: 1, logBytes: 1 } },
    };
    const finding = findCluster({ memberId: 1, nodeId: "m1", createdMs: 0 }, options, {
      ...{ disk: createDisk(), clock, logger: silentLogger, newClusterUuid: () => "new" },
      ...{ nonce: 101, featureVersion: 9, existing: { known: undefined } },
      onWait: () => undefined,
      signal: stopper.signal,
      transport: {
        probe: () => Promise.resolve(answers.shift() ?? later),
        administer: (address, { request }) => {
          requests.push(`${request.kind} at ${address}`);
          return Promise.resolve({ accepted: false, code: "wrong_state", message: "later" });
        },
      },
    });
    const ended = finding.catch((error: unknown) => MasterError.from(error).code);
    await turns(clock);
    expect(requests).toContain("add at b:1");
    // A place that the cluster still has for this member comes first.
    later = { ...leading, takesEmptyDisks: true };
    await turns(clock);
    expect(requests.at(-1)).toMatch(/^rejoin /);
    stopper.abort();
    await turns(clock);
    expect(await ended).toBe("stopping");
  });

  it("delays creating one, so that an existing cluster can contact it first", async () => {
    const { clock, outcome } = form([probes(answer(1), answer(2), answer(3))]);
    const startedMs = clock.monotonicMs();
    const waiting = outcome.then(() => clock.monotonicMs() - startedMs);
    for (let ms = 0; ms < 2 * foundingDelayMs; ms += 1) {
      clock.advanceSync(1);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    const waitedMs = await waiting;
    expect(waitedMs).toBeGreaterThanOrEqual(foundingDelayMs);
    expect(waitedMs).toBeLessThan(foundingDelayMs + 2 * bootstrapProbeIntervalMs);
  });

  it("exits with a fatal error if the cluster does not list it as a member", async () => {
    const theirs = { bootstrapRecord: formationOf(2, 3, 9), members: [current("voter", 2)] };
    const { outcome } = form([probes(answer(1), answer(2, theirs), undefined)]);
    const thrown: unknown = await outcome.catch((error: unknown) => error);
    expect(thrown instanceof FatalError && thrown.exit).toBe(79);
  });

  it("stops waiting for its peers when it is shut down", async () => {
    const stopper = new AbortController();
    const { clock, outcome } = form([probes(answer(1), undefined, undefined)], stopper.signal);
    const ended = outcome.catch((error: unknown) => MasterError.from(error).code);
    await turns(clock);
    stopper.abort();
    await turns(clock);
    expect(await ended).toBe("stopping");
  });
});

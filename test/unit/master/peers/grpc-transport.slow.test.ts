/**
 * Members talking over real connections on loopback. Their clocks are stopped, so only messages
 * cause events here, never the end of a back-off.
 */
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import { credentials, Server, ServerCredentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import type { Message } from "../../../../src/master/raft/types.js";
import {
  openingPatienceMaxMs,
  openingPatienceMinMs,
  reconnectBackoffMaxMs,
  reconnectBackoffMinMs,
} from "../../../../src/master/peers/limits.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { eventually, freePorts } from "../../../support/processes.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import * as members from "../../../support/net/peers/members.js";
import {
  addressOf,
  snapshotChunk,
  snapshotChunksCount,
  awaitConfirmation,
  clusterPeersOf,
  type Peer,
} from "../../../support/net/peers/members.js";

afterEach(() => members.closeMembers());

/** Data nodes use the server of grpc-js. */
async function devnodePort(): Promise<number> {
  const server = new Server();
  onTestFinished(() => {
    server.forceShutdown();
  });
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve(port);
      else reject(error);
    });
  });
}

async function apiPort(): Promise<number> {
  const harness = new GrpcHarness();
  await harness.start();
  onTestFinished(() => harness.stop());
  return harness.port;
}

async function httpPort(): Promise<number> {
  const server = createHttpServer();
  onTestFinished(() => {
    server.close();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

async function unusedPort(): Promise<number> {
  return (await freePorts(1))[0] ?? 0;
}

/** A stream of member 1 to member 2, from before its present one, whose end is noticed now. */
async function endOldStream(to: string, from: string): Promise<void> {
  const client = new wire.PeerService(to, credentials.createInsecure());
  await new Promise<void>((resolve) => {
    const stream = client.Stream(() => {
      resolve();
    });
    stream.on("error", () => undefined);
    stream.on("metadata", () => {
      stream.end();
    });
    stream.write({
      hello: { cluster_uuid: "c", from: 1, to: 2, node_id: "m1", peer_address: from },
    });
  });
  client.close();
}

function heartbeat(commit: number): Message {
  return { kind: "heartbeat", from: 1, to: 2, term: 1, commit, readRound: 0 };
}

describe("a discovery probe that is sent to the wrong port", () => {
  it.each([
    [
      "recognizes the gRPC port of a data node",
      "the gRPC port of a master or data node",
      devnodePort,
    ],
    ["recognizes the gRPC port of a master", "the gRPC port of a master or data node", apiPort],
    ["recognizes an HTTP port", "an HTTP port", httpPort],
    ["reports no service if nothing listens on the port", undefined, unusedPort],
  ])("%s", async (_name, service, open) => {
    const { one } = await members.connectedPair();
    const port = await open();
    const probing = one.transport.probe(`127.0.0.1:${String(port)}`, 2000);
    const thrown = await probing.catch((error: unknown) => error);
    expect(MasterError.from(thrown).details["service"]).toBe(service);
  });
});

describe("a Raft member whose address changes with each restart", () => {
  /** Like the address of a deleted pod, where an attempt ends only by its timeout. */
  async function silenceAt(address: string, dialed: string[]): Promise<void> {
    const sockets: Socket[] = [];
    const server = createServer((socket) => {
      sockets.push(socket.on("error", () => undefined));
      dialed.push(address);
    });
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    await once(server.listen(Number(address.split(":")[1]), "127.0.0.1"), "listening");
  }

  /** Member 2 runs at each address once, and stops. Its recorded address never responds. */
  async function afterRestarts(
    msPerPoll: number,
  ): Promise<{ one: Peer; dialed: string[]; round: string[] }> {
    const all = await clusterPeersOf(5);
    const cluster = { ...all, members: all.members.slice(0, 2) };
    const dialed: string[] = [];
    await silenceAt(addressOf(all, 1), dialed);
    const one = await members.startMember(1, addressOf(all, 0));
    one.transport.join(cluster);
    for (const at of [2, 3, 4]) {
      const address = addressOf(all, at);
      const two = await members.startMember(2, address);
      two.transport.join(cluster);
      await eventually("it is reached", () => {
        one.clock.advanceSync(at === 2 ? reconnectBackoffMaxMs : msPerPoll);
        return one.transport.connectedAt(2) === address ? true : undefined;
      });
      one.lost.length = 0;
      await two.transport.close();
      await eventually("it is lost", () => (one.lost.length > 0 ? true : undefined));
      await silenceAt(address, dialed);
    }
    return { one, dialed, round: [addressOf(all, 1), addressOf(all, 4)] };
  }

  it("is reached without waiting for old addresses to time out", async () => {
    const { one } = await afterRestarts(0);
    expect(one.logged.filter((event) => event === "peer-connected")).toHaveLength(3);
  });

  it("is dialed only at its configured address and its latest address", async () => {
    const { one, dialed, round } = await afterRestarts(reconnectBackoffMaxMs);
    // A closed client of grpc-js still makes the one retry that it has planned, in real time.
    await sleep(2 * reconnectBackoffMaxMs);
    dialed.length = 0;
    await eventually("it is dialed for several rounds", () => {
      one.clock.advanceSync(openingPatienceMaxMs / 4);
      return dialed.length > 8 && round.every((address) => dialed.includes(address))
        ? true
        : undefined;
    });
    expect(new Set(dialed)).toEqual(new Set(round));
  });

  it("is dialed at every known address before the dial timeout grows", async () => {
    const { one } = await afterRestarts(reconnectBackoffMaxMs);
    one.logged.length = 0;
    const twoRoundsMs = (1 + 1 + 2 + 2) * openingPatienceMinMs + reconnectBackoffMaxMs * 2;
    for (let ms = 0; ms < twoRoundsMs; ms += 10) one.clock.advanceSync(10);
    expect(one.logged.filter((event) => event === "peer-silent")).toHaveLength(4);
  });
});

describe.each([
  ["only gRPC", false],
  ["raw TCP", true],
])("Raft members that use %s", (_, isPlain) => {
  const listen = (memberId: number, address: string, bootCount = 1): Promise<Peer> =>
    members.startMember(memberId, address, { bootCount, direct: isPlain });
  const pair = (): ReturnType<typeof members.connectedPair> =>
    members.connectedPair({ direct: isPlain });
  const connected = (peer: Peer): Promise<true> => members.untilConnected(peer, isPlain);

  it("connect to a new or restarted member as soon as it contacts them", async () => {
    const formation = await clusterPeersOf(2);
    const one = await listen(1, addressOf(formation, 0));
    one.transport.join(formation);
    for (let round = 0; round < 3; round += 1) {
      // Long enough for the refused attempt to end. Its back-off never expires in this test.
      await one.transport.probe(addressOf(formation, 1), 200).catch(() => undefined);
      const two = await listen(2, addressOf(formation, 1));
      two.transport.join(formation);
      await connected(one);
      await connected(two);
      one.transport.send([heartbeat(round)]);
      await eventually("it arrives", () => (two.received.length > 0 ? true : undefined));
      expect(two.received).toEqual([heartbeat(round)]);
      await two.transport.close();
      await eventually("it is gone", () =>
        one.transport.stats().connectedPeers === 0 ? true : undefined,
      );
    }
  });

  it("deliver messages once and in order", async () => {
    const { one, two } = await pair();
    const messages = Array.from({ length: 5000 }, (_, n) => heartbeat(n));
    for (let at = 0; at < 5000; at += 1000) one.transport.send(messages.slice(at, at + 1000));
    await eventually("all arrive", () => (two.received.length === 5000 ? true : undefined));
    expect(two.received).toEqual(messages);
    expect(two.transport.factsOf(1)).toMatchObject({
      nodeId: "m1",
      grpcAddress: "g1",
      featureVersion: 2,
    });
  });

  it("deliver a batch of messages that is larger than one frame", async () => {
    const { one, two } = await pair();
    const data = new Uint8Array(1024 * 1024);
    const appends = Array.from({ length: 20 }, (_, n): Message => ({
      kind: "append",
      from: 1,
      to: 2,
      term: 1,
      prevLogIndex: n,
      prevLogTerm: 1,
      commit: 0,
      entries: [{ logIndex: n + 1, term: 1, kind: "normal", data }],
    }));
    one.transport.send(appends);
    await eventually("all arrive", () => (two.received.length === 20 ? true : undefined));
    expect(two.received.map((message) => "entries" in message && message.entries.length)).toEqual(
      appends.map(() => 1),
    );
    expect(one.transport.stats().connectedPeers).toBe(1);
  });

  it("redial a peer that accepts connections but is silent, with a growing timeout", async () => {
    const formation = await clusterPeersOf(2);
    const silent = createServer();
    const sockets: Socket[] = [];
    silent.on("connection", (socket) => {
      sockets.push(socket);
      socket.on("error", () => undefined);
    });
    const port = Number(addressOf(formation, 1).split(":")[1]);
    await new Promise<void>((resolve) => {
      silent.listen(port, "127.0.0.1", resolve);
    });
    const one = await listen(1, addressOf(formation, 0));
    one.transport.join(formation);
    const attempts = (count: number): Promise<true> =>
      eventually("it is tried", () => (sockets.length === count ? true : undefined));
    await attempts(1);
    one.clock.advanceSync(openingPatienceMinMs + reconnectBackoffMinMs);
    await attempts(2);
    one.clock.advanceSync(openingPatienceMinMs + 1);
    // Its machine is restarted: the connection of the last attempt will never end.
    silent.close();
    const two = await listen(2, addressOf(formation, 1));
    two.transport.join(formation);
    await eventually("both are connected", () => {
      one.clock.advanceSync(reconnectBackoffMinMs);
      return one.transport.stats().connectedPeers === 1 ? true : undefined;
    });
    expect(sockets).toHaveLength(2);
    for (const socket of sockets) socket.destroy();
  });

  it("report a peer as lost if its connection breaks and the redial is refused", async () => {
    const { one, two } = await pair();
    await two.transport.close();
    await eventually("the loss is told", () => (one.lost.length > 0 ? true : undefined));
    expect(one.lost).toEqual([2]);
    one.transport.send([heartbeat(1)]);
    expect(one.transport.stats().droppedMessages).toBe(1);
  });

  it("do not connect to a member of another cluster", async () => {
    const formation = await clusterPeersOf(2);
    const one = await listen(1, addressOf(formation, 0));
    const two = await listen(2, addressOf(formation, 1));
    two.transport.join({ ...formation, clusterUuid: "another" });
    one.transport.join(formation);
    const answer = await one.transport.forward(
      2,
      {
        from: 1,
        epoch: 7,
        command: snapshotChunk,
        tag: { member: 1, boot: 1, sequence: 1 },
        origin: "",
      },
      2000,
    );
    expect(answer).toMatchObject({ accepted: false, code: "not_leader" });
    expect(one.transport.stats().connectedPeers).toBe(0);
    expect(two.transport.stats().connectedPeers).toBe(0);
    expect(two.received).toEqual([]);
  });

  it("receive the outcome of a proposal that they forward to the leader", async () => {
    const { one, two } = await pair();
    const tag = { member: 1, boot: 1, sequence: 1 };
    const request = { from: 1, epoch: 7, command: snapshotChunk, tag, origin: "o" };
    const taken = one.transport.forward(2, request, 2000);
    expect(await awaitConfirmation(taken, two)).toEqual({ accepted: true });
    expect(await one.transport.forward(2, { ...request, epoch: 8 }, 2000)).toMatchObject({
      accepted: false,
      code: "not_leader",
    });
    const unsafe = { ...request, tag: { ...tag, boot: 2 ** 60 } };
    await expect(one.transport.forward(2, unsafe, 2000)).rejects.toThrow("out of bounds");
    await two.transport.close();
    await expect(one.transport.forward(2, request, 2000)).rejects.toThrow("did not answer");
  });

  it("download a whole snapshot, and do not crash if a download fails or is abandoned", async () => {
    const { one } = await pair();
    const warnings: Error[] = [];
    const onWarning = (warning: Error): unknown => warnings.push(warning);
    process.on("warning", onWarning);
    let bytes = 0;
    for await (const piece of one.transport.fetchSnapshot(2, { logIndex: 9, term: 1 })) {
      bytes += piece.byteLength;
    }
    expect(bytes).toBe(snapshotChunksCount * snapshotChunk.byteLength);
    const missing = one.transport.fetchSnapshot(2, { logIndex: 8, term: 1 });
    await expect(missing[Symbol.asyncIterator]().next()).rejects.toThrow("ended a snapshot early");
    for await (const piece of one.transport.fetchSnapshot(2, { logIndex: 9, term: 1 })) {
      expect(piece.byteLength).toBeGreaterThan(0);
      break;
    }
    // Late events of an abandoned call must not end the process.
    const answer = await one.transport
      .probe(one.transport.factsOf(1)?.grpcAddress ?? "", 100)
      .catch(() => "none");
    expect(answer).toBe("none");
    process.off("warning", onWarning);
    expect(warnings).toEqual([]);
  });

  it("give a reason when rejecting a peer's handshake", async () => {
    const cluster = await clusterPeersOf(3);
    const two = await listen(2, addressOf(cluster, 1));
    two.transport.join(cluster);
    const one = await listen(1, addressOf(cluster, 0));
    one.transport.join({ ...cluster, clusterUuid: "another" });
    const three = await listen(3, addressOf(cluster, 2), 13);
    const moved = cluster.members.map((member) =>
      member.memberId === 1 ? { ...member, address: addressOf(cluster, 1) } : member,
    );
    three.transport.join({ ...cluster, members: moved });
    await eventually("both are told", () => (three.refused.length >= 2 ? true : undefined));
    expect([...three.refused].sort()).toEqual(["1 wrongReceiver", "2 bootRegress"]);
    // A search for a silent member reaches other members. Their refusals are no cause for alarm.
    expect(three.logged).toContain("peer-not-there");
    await eventually("it is told", () =>
      one.refused.includes("2 otherCluster") ? true : undefined,
    );
  });

  it("reject a member with an outdated release until it is upgraded", async () => {
    const formation = await clusterPeersOf(2);
    const one = await listen(1, addressOf(formation, 0));
    const old = await members.startMember(2, addressOf(formation, 1), {
      featureVersion: 13,
      direct: isPlain,
    });
    one.transport.join(formation);
    old.transport.join(formation);
    await eventually("it is told", () => (old.refused.length > 0 ? true : undefined));
    expect(old.refused[0]).toBe("1 outdated");
    one.transport.setPeers(formation);
    one.transport.send([heartbeat(1)]);
    expect(one.transport.stats()).toMatchObject({ connectedPeers: 0 });
    await old.transport.close();
    const two = await listen(2, addressOf(formation, 1));
    two.transport.join(formation);
    await connected(one);
    expect(one.transport.factsOf(2)?.featureVersion).toBe(2);
    expect(old.received).toEqual([]);
    await two.transport.close();
    await eventually("what it knows is not known", () =>
      one.transport.factsOf(2)?.featureVersion === undefined ? true : undefined,
    );
  });

  it("ignore messages from a removed peer", async () => {
    const { one, two, clusterPeers } = await pair();
    const report = {
      term: 1,
      lastLogIndex: 9,
      commitLogIndex: 8,
      appliedLogIndex: 8,
      stateHash: "abc",
      hashLogIndex: 8,
      diskLow: false,
      diskCritical: false,
      bootCount: 2,
    };
    one.transport.sendReport(report);
    await eventually("it arrives", () => (two.reports.length > 0 ? true : undefined));
    expect(two.reports).toEqual(["1 abc"]);
    const [, second] = clusterPeers.members;
    two.transport.setPeers({ members: second === undefined ? [] : [second], removed: [1] });
    await eventually("it is told", () => (one.refused.length > 0 ? true : undefined));
    expect(one.refused).toEqual(["2 removed"]);
    one.transport.send([heartbeat(1)]);
    const tag = { member: 1, boot: 1, sequence: 1 };
    const forward = { from: 1, epoch: 7, command: snapshotChunk, tag, origin: "o" };
    expect(await one.transport.forward(2, forward, 2000)).toMatchObject({ code: "stopping" });
    expect(two.received).toEqual([]);
    expect(two.transport.stats().connectedPeers).toBe(0);
    expect(two.lost).toEqual([]);
  });

  it("connect to an added member, and reconnect after its address has changed", async () => {
    const cluster = await clusterPeersOf(3);
    const [first, second] = cluster.members;
    const one = await listen(1, addressOf(cluster, 0));
    one.transport.join({ ...cluster, members: first === undefined ? [] : [first] });
    const two = await listen(2, addressOf(cluster, 1));
    two.transport.join(cluster);
    const both = [first, second].filter((member) => member !== undefined);
    one.transport.setPeers({ members: both, removed: [] });
    await connected(one);
    await two.transport.close();
    const again = await listen(2, addressOf(cluster, 2));
    again.transport.join(cluster);
    const moved = both.map((member) =>
      member.memberId === 2 ? { ...member, address: addressOf(cluster, 2) } : member,
    );
    one.transport.setPeers({ members: moved, removed: [] });
    await connected(one);
    one.transport.send([heartbeat(4)]);
    await eventually("it arrives", () => (again.received.length > 0 ? true : undefined));
  });

  it("fall back to a member's last working address if its other addresses fail", async () => {
    const cluster = await clusterPeersOf(4);
    const [first, second] = cluster.members;
    if (first === undefined || second === undefined) throw new Error("there are four");
    const known = [first, { ...second, address: addressOf(cluster, 2) }];
    const one = await listen(1, first.address);
    one.transport.join({ ...cluster, members: known });
    const arrivesAt = (two: Peer): Promise<true> =>
      eventually("it arrives", () => {
        one.clock.advanceSync(reconnectBackoffMaxMs);
        one.transport.send([heartbeat(3)]);
        return two.received.length > 0 ? true : undefined;
      });
    const before = await listen(2, second.address);
    before.transport.join({ ...cluster, members: known });
    await arrivesAt(before);
    await before.transport.close();
    const options = { direct: isPlain, peerAddress: addressOf(cluster, 3) };
    const after = await members.startMember(2, second.address, options);
    after.transport.join({ ...cluster, members: known });
    await arrivesAt(after);
  });

  it("reach a member at the new address that it announces", async () => {
    const cluster = await clusterPeersOf(3);
    const one = await listen(1, addressOf(cluster, 0));
    const members = cluster.members.slice(0, 2);
    one.transport.join({ ...cluster, members });
    const moved = await listen(2, addressOf(cluster, 2));
    moved.transport.join({ ...cluster, members });
    await eventually("it is found", () => {
      one.clock.advanceSync(reconnectBackoffMaxMs);
      return one.transport.stats().connectedPeers === 1 ? true : undefined;
    });
    one.transport.send([heartbeat(3)]);
    await eventually("it arrives", () => (moved.received.length > 0 ? true : undefined));
  });

  it("connect to a member at a new address that discovery reports", async () => {
    const cluster = await clusterPeersOf(4);
    const [first, second, third, fourth] = cluster.members;
    if (!first || !second || !third || !fourth) throw new Error("four addresses");
    const one = await listen(1, first.address);
    one.transport.join({ ...cluster, members: [first, second] });
    const two = await listen(2, third.address);
    // Neither is where the other one knows it to be.
    const elsewhere = { ...first, address: fourth.address };
    two.transport.join({ ...cluster, members: [elsewhere, second] });
    expect(one.transport.connectedAt(2)).toBeUndefined();
    one.transport.onFound({ ...second, address: third.address });
    await connected(one);
    expect(one.transport.connectedAt(2)).toBe(third.address);
    await connected(two);
    expect(two.transport.connectedAt(1)).toBe(first.address);
  });

  it("can reply to a connected peer outside their Raft configuration", async () => {
    const cluster = await clusterPeersOf(2);
    const two = await listen(2, addressOf(cluster, 1));
    const [, second] = cluster.members;
    two.transport.join({ ...cluster, members: second === undefined ? [] : [second] });
    const one = await listen(1, addressOf(cluster, 0));
    one.transport.join(cluster);
    await connected(two);
    two.transport.send([{ ...heartbeat(5), from: 2, to: 1 }]);
    await eventually("it arrives", () => (one.received.length > 0 ? true : undefined));
    expect(two.transport.factsOf(1)?.nodeId).toBe("m1");
    await endOldStream(second?.address ?? "", addressOf(cluster, 0));
    two.transport.send([{ ...heartbeat(5), from: 2, to: 1 }]);
    await eventually("it still arrives", () => (one.received.length > 1 ? true : undefined));
    await one.transport.close();
    await eventually("it is gone", () =>
      two.transport.stats().connectedPeers === 0 ? true : undefined,
    );
    two.transport.send([{ ...heartbeat(6), from: 2, to: 1 }]);
    expect(two.transport.stats().droppedMessages).toBe(0);
  });

  it("reject membership requests from another cluster", async () => {
    const { one, clusterPeers } = await pair();
    const call = { clusterUuid: "c", request: { kind: "list" }, budgetMs: 1000 } as const;
    const address = addressOf(clusterPeers, 1);
    expect(await one.transport.administer(address, call)).toEqual({
      accepted: false,
      code: "not_leader",
      message: "list",
    });
    const foreign = await one.transport.administer(address, { ...call, clusterUuid: "d" });
    expect(foreign).toMatchObject({ accepted: false, message: "cluster uuid mismatch" });
    const [port = 0] = await freePorts(1);
    const nowhere = one.transport.administer(`127.0.0.1:${String(port)}`, {
      ...call,
      budgetMs: 50,
    });
    await expect(nowhere).rejects.toMatchObject({ code: "leader_lost" });
  });
});

/**
 * Tests how plain connections differ from gRPC streams: who may open one, what happens if one
 * breaks rules or stays silent, and how much is written at once.
 */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { Duplex } from "node:stream";

import { credentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";

import type { Message } from "../../../../../src/master/raft/types.js";
import {
  openingBytesTimeoutMs,
  peerKeepaliveIntervalMs,
  peerKeepaliveTimeoutMs,
  directFailuresMax,
  directOpeningTimeoutMs,
  directPauseMs,
  reconnectBackoffMaxMs,
} from "../../../../../src/master/peers/limits.js";
import { DirectConnection } from "../../../../../src/master/peers/direct/connection.js";
import { DirectLink } from "../../../../../src/master/peers/direct/link.js";
import {
  encodeFrame,
  encodeOpening,
  frameHeadBytes,
  directTokenKey,
} from "../../../../../src/master/peers/direct/records.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { eventually } from "../../../../support/processes.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import {
  addressOf,
  closeMembers,
  awaitConfirmation,
  clusterPeersOf,
  startMember,
  connectedPair,
  type Peer,
} from "../../../../support/net/peers/members.js";

const sockets: Socket[] = [];
const servers: Server[] = [];

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
  await closeMembers();
});

const ends = { from: 1, to: 2 };
const alive = encodeFrame([{ kind: "alive" }], 34);
const request = {
  from: 1,
  epoch: 7,
  command: new Uint8Array(9),
  origin: "o",
  tag: { member: 1, boot: 1, sequence: 1 },
};

function heartbeat(commit: number): Message & { kind: "heartbeat" } {
  return { kind: "heartbeat", ...ends, term: 1, commit, readRound: 0 };
}

/** A socket to a member's port, and what it has received. */
async function dial(address: string): Promise<{ socket: Socket; received: () => Buffer }> {
  const socket = connect({ port: Number(address.split(":")[1]), host: "127.0.0.1", noDelay: true });
  sockets.push(socket);
  socket.on("error", () => undefined);
  const pieces: Buffer[] = [];
  socket.on("data", (piece: Buffer) => pieces.push(piece));
  await once(socket, "connect");
  return { socket, received: () => Buffer.concat(pieces) };
}

/** Sends each byte in a separate packet, as far as the system allows. */
async function trickle(socket: Socket, bytes: Buffer): Promise<void> {
  for (const byte of bytes) {
    await new Promise((resolve) => {
      socket.write(Buffer.from([byte]), resolve);
    });
    await new Promise(setImmediate);
  }
}

function closed(socket: Socket): Promise<true> {
  return eventually("the connection ends", () => (socket.destroyed ? true : undefined));
}

/** Says hello as member 1 to member 2; the token is undefined when there is none. */
async function greet(
  address: string,
  bootCount = 1,
): Promise<{ token: string | undefined; end: () => void }> {
  const client = new wire.PeerService(address, credentials.createInsecure());
  const token = await new Promise<string | undefined>((resolve) => {
    const stream = client.Stream(() => {
      resolve(undefined);
    });
    stream.on("error", () => undefined);
    stream.on("metadata", (metadata) => {
      resolve(metadata.get(directTokenKey)[0]?.toString());
    });
    const names = { node_id: "m1", peer_address: "127.0.0.1:1" };
    const hello = { cluster_uuid: "c", ...ends, ...names, boot_count: bootCount };
    stream.write({ hello: { ...hello, plain_version: 1 } });
  });
  return {
    token,
    end: () => {
      client.close();
    },
  };
}

async function memberTwo(): Promise<{ two: Peer; address: string }> {
  const formation = await clusterPeersOf(2);
  const address = addressOf(formation, 1);
  const two = await startMember(2, address);
  two.transport.join(formation);
  return { two, address };
}

describe("Raft members of different releases", () => {
  it.each([
    ["receiver", 1, {}, { direct: false }],
    ["sender", 1, { direct: false }, {}],
  ])("use gRPC if the %s lacks raw TCP support", async (_, commit, optionsOfOne, optionsOfTwo) => {
    const { one, two } = await connectedPair(optionsOfOne, optionsOfTwo);
    one.transport.send([heartbeat(commit)]);
    await eventually("it arrives", () => (two.received.length > 0 ? true : undefined));
    expect(two.received).toEqual([heartbeat(commit)]);
    expect(await one.transport.forward(2, request, 2000)).toEqual({ accepted: true });
    expect([one.logged, two.logged].flat()).not.toContain("peer-plain-connected");
  });
});

describe("a master's Raft port", () => {
  it("recognizes both raw TCP and HTTP/2 peers, even if bytes arrive one by one", async () => {
    const { two, address } = await memberTwo();
    const { token = "", end } = await greet(address);
    const plain = await dial(address);
    await trickle(plain.socket, encodeOpening(token));
    await eventually("it is accepted", () => (plain.received().length > 0 ? true : undefined));
    expect(plain.received()).toEqual(alive);
    await trickle(plain.socket, encodeFrame([heartbeat(4)], 34));
    await eventually("it arrives", () => (two.received.length > 0 ? true : undefined));
    expect(two.received).toEqual([heartbeat(4)]);
    const http = await dial(address);
    await trickle(http.socket, Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    await trickle(http.socket, Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]));
    // An acknowledgement of our settings says that all of it was read.
    const acknowledgement = Buffer.from([0, 0, 0, 4, 1, 0, 0, 0, 0]);
    await eventually("it speaks HTTP/2", () =>
      http.received().includes(acknowledgement) ? true : undefined,
    );
    end();
  });

  it("closes connections that do not identify their protocol in time", async () => {
    const { two, address } = await memberTwo();
    const silent = await dial(address);
    const half = await dial(address);
    half.socket.write(encodeOpening("00".repeat(16)).subarray(0, 5));
    const unknown = await dial(address);
    const opening = encodeOpening("00".repeat(16));
    opening[3] = 99;
    unknown.socket.write(opening);
    await closed(unknown.socket);
    expect([silent.socket.destroyed, half.socket.destroyed]).toEqual([false, false]);
    two.clock.advanceSync(openingBytesTimeoutMs);
    await closed(silent.socket);
    await closed(half.socket);
  });
});

describe("the token that authorizes a Raft peer's raw TCP connection", () => {
  it("is valid only while the peer's gRPC stream is open", async () => {
    const { two, address } = await memberTwo();
    const guess = await dial(address);
    guess.socket.write(encodeOpening("00".repeat(16)));
    await closed(guess.socket);
    const { token = "", end } = await greet(address);
    const good = await dial(address);
    good.socket.write(encodeOpening(token));
    await eventually("it is accepted", () => (good.received().length > 0 ? true : undefined));
    end();
    await closed(good.socket);
    const late = await dial(address);
    late.socket.write(Buffer.concat([encodeOpening(token), encodeFrame([heartbeat(1)], 34)]));
    await closed(late.socket);
    expect(two.received).toEqual([]);
    expect(late.received()).toHaveLength(0);
  });

  it("is not issued to a removed member or to a member with an outdated data directory", async () => {
    const { two, address } = await memberTwo();
    expect((await greet(address, 13)).token).toBeUndefined();
    const { token = "" } = await greet(address);
    const plain = await dial(address);
    plain.socket.write(encodeOpening(token));
    await eventually("it is accepted", () => (plain.received().length > 0 ? true : undefined));
    two.transport.setPeers({ members: [], removed: [1] });
    await closed(plain.socket);
    expect((await greet(address)).token).toBeUndefined();
  });
});

describe("a Raft peer that sends a corrupt frame over raw TCP", () => {
  it("is disconnected, but may reconnect", async () => {
    const { two, address } = await memberTwo();
    const { token = "", end } = await greet(address);
    const plain = await dial(address);
    const wrong = encodeFrame([heartbeat(2)], 34);
    wrong[frameHeadBytes] = 99;
    plain.socket.write(Buffer.concat([encodeOpening(token), wrong]));
    await closed(plain.socket);
    expect(two.received).toEqual([]);
    expect(two.logged.filter((event) => event === "peer-plain-ended")).toHaveLength(1);
    const again = await dial(address);
    again.socket.write(encodeOpening(token));
    await eventually("it may try again", () => (again.received().length > 0 ? true : undefined));
    end();
  });
});

/** A peer that accepts plain connections and lets the test handle them. */
async function fakePeer(
  onConnection: (socket: Socket) => void,
): Promise<{ link: DirectLink; clock: VirtualClock; taken: Socket[] }> {
  const taken: Socket[] = [];
  const server = createServer((socket) => {
    taken.push(socket);
    sockets.push(socket);
    socket.on("error", () => undefined);
    socket.resume();
    onConnection(socket);
  });
  servers.push(server);
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const clock = new VirtualClock();
  const address = `127.0.0.1:${String(port)}`;
  const link = new DirectLink(
    { address, token: "00".repeat(16), ends },
    { clock, log: silentLogger },
  );
  link.open();
  return { link, clock, taken };
}

function isUp(link: DirectLink): Promise<true> {
  return eventually("it is up", () => (link.isUp ? true : undefined));
}

function isDown(link: DirectLink): Promise<true> {
  return eventually("it is down", () => (link.isUp ? undefined : true));
}

describe("the raw TCP link to a Raft peer", () => {
  it("falls back to gRPC for a while after repeated failures", async () => {
    const { link, clock, taken } = await fakePeer((socket) => {
      socket.write(alive);
      socket.write(Buffer.alloc(100, 0xff));
    });
    for (let attempt = 1; attempt <= directFailuresMax; attempt += 1) {
      await eventually("it ends", () =>
        taken[attempt - 1]?.destroyed === true ? true : undefined,
      );
      expect(link.isUp).toBe(false);
      if (attempt < directFailuresMax) clock.advanceSync(reconnectBackoffMaxMs);
    }
    clock.advanceSync(directPauseMs - 1);
    expect(link.send([heartbeat(1)])).toBe("notPlain");
    expect(link.forward(request, 100)).toBeUndefined();
    clock.advanceSync(1);
    await eventually("it is tried again", () =>
      taken.length === directFailuresMax + 1 ? true : undefined,
    );
    link.close();
  });

  it("reconnects if the peer does not accept the connection or becomes silent", async () => {
    let isAccepting = false;
    const { link, clock, taken } = await fakePeer((socket) => {
      if (isAccepting) socket.write(alive);
    });
    await eventually("it is tried", () => (taken.length === 1 ? true : undefined));
    expect(link.send([heartbeat(1)])).toBe("notPlain");
    isAccepting = true;
    clock.advanceSync(directOpeningTimeoutMs + reconnectBackoffMaxMs);
    await isUp(link);
    const answer = link.forward(request, 60_000);
    clock.advanceSync(peerKeepaliveIntervalMs + peerKeepaliveTimeoutMs);
    expect(link.isUp).toBe(false);
    await expect(answer).rejects.toMatchObject({ code: "leader_lost" });
    clock.advanceSync(reconnectBackoffMaxMs);
    await isUp(link);
    expect(taken).toHaveLength(3);
    link.close();
  });

  it("reports messages as dropped if the peer stops reading", async () => {
    const { link, taken } = await fakePeer((socket) => {
      socket.write(alive);
      socket.pause();
    });
    await isUp(link);
    const data = new Uint8Array(4 * 1024 * 1024);
    const append: Message = {
      kind: "append",
      ...ends,
      term: 1,
      prevLogIndex: 1,
      prevLogTerm: 1,
      commit: 0,
      entries: [{ logIndex: 2, term: 1, kind: "normal", data }],
    };
    const outcomes = Array.from({ length: 40 }, () => link.send([append]));
    expect(outcomes[0]).toBe("taken");
    expect(outcomes.at(-1)).toBe("dropped");
    expect(link.forward(request, 100)).toBeUndefined();
    expect(taken).toHaveLength(1);
    link.close();
  });

  it("fails a forwarded proposal after a timeout or a connection reset", async () => {
    const { link, clock, taken } = await fakePeer((socket) => {
      socket.write(alive);
    });
    await isUp(link);
    const late = link.forward(request, 100);
    clock.advanceSync(100);
    await expect(late).rejects.toMatchObject({ code: "leader_lost" });
    const cut = link.forward(request, 100);
    taken[0]?.resetAndDestroy();
    await expect(cut).rejects.toMatchObject({ code: "leader_lost" });
    await isDown(link);
    link.close();
  });
});

describe("a raw TCP connection between Raft members", () => {
  /** A connection whose socket only records its writes. */
  function counted(): { connection: DirectConnection; writes: Buffer[] } {
    const writes: Buffer[] = [];
    const socket = new Duplex({
      read: () => undefined,
      write: (frame: Buffer, _, done) => {
        writes.push(frame);
        done();
      },
    });
    const nothing = (): void => undefined;
    const events = { onAlive: nothing, onMessages: nothing, onForwardRecord: nothing };
    return {
      connection: new DirectConnection(socket, ends, { ...events, onEnd: nothing }),
      writes,
    };
  }

  const nextTick = (): Promise<void> =>
    new Promise((resolve) => {
      process.nextTick(resolve);
    });

  it("combines all messages of one event loop tick into a single socket write", async () => {
    const { connection, writes } = counted();
    for (let commit = 0; commit < 50; commit += 1) connection.send(heartbeat(commit));
    expect(writes).toHaveLength(0);
    await nextTick();
    expect(writes).toHaveLength(1);
  });

  it("buffers forwarded proposals until the next Raft message or the next iteration of the event loop", async () => {
    const { connection, writes } = counted();
    for (let id = 1; id <= 3; id += 1) {
      connection.sendWithOthers({ kind: "forward", id, request });
      await nextTick();
    }
    expect(writes).toHaveLength(0);
    await new Promise(setImmediate);
    expect(writes).toHaveLength(1);
    connection.sendWithOthers({ kind: "forward", id: 4, request });
    connection.send(heartbeat(1));
    await nextTick();
    expect(writes).toHaveLength(2);
    await new Promise(setImmediate);
    expect(writes).toHaveLength(2);
  });
});

describe("proposals forwarded to the leader", () => {
  it("are answered at once if rejected, and in one batch if accepted", async () => {
    const { one, two } = await connectedPair();
    const refused = await one.transport.forward(2, { ...request, epoch: 8 }, 2000);
    expect(refused).toEqual({ accepted: false, code: "not_leader", message: "another epoch" });
    const accepted = [1, 2, 3].map(() => one.transport.forward(2, request, 2000));
    expect(await awaitConfirmation(Promise.all(accepted), two)).toHaveLength(3);
  });
});

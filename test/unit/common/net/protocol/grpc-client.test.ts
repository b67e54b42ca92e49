/** Tests connections that become silent, using a loopback relay that drops data on request. */
import { createServer, connect, type AddressInfo, type Server, type Socket } from "node:net";

import { Server as GrpcApiServer, ServerCredentials, credentials, status } from "@grpc/grpc-js";
import type { ServiceError } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { createDataNodeClient } from "../../../../../src/master/leader/requests/data-node-client.js";
import { FreshConnection } from "../../../../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";

/** The clients that reconnect after silence. */
interface Asker {
  /** The id of the node, or the kind of the failure. */
  ask(deadlineMs: number): Promise<string>;
  close(): void;
}

let node: GrpcApiServer;
let relay: Server;
let address: string;
/** Connections through the relay, oldest first. */
let passing: Socket[];
let answersCount: number;

beforeEach(async () => {
  passing = [];
  answersCount = 0;
  node = new GrpcApiServer();
  node.addService(wire.DataService.service, {
    GetNodeStats: (_call: unknown, reply: (error: null, value: object) => void) => {
      answersCount += 1;
      reply(null, { node_id: "n1" });
    },
  });
  const nodePort = await new Promise<number>((resolve, reject) => {
    node.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve(port);
      else reject(error);
    });
  });
  relay = createServer((socket) => {
    passing.push(socket);
    const onward = connect(nodePort, "127.0.0.1");
    socket.pipe(onward);
    onward.pipe(socket);
    for (const one of [socket, onward]) one.on("error", () => undefined);
    socket.on("close", () => onward.destroy());
  });
  await new Promise<void>((resolve) => {
    relay.listen(0, "127.0.0.1", resolve);
  });
  const { port } = relay.address() as AddressInfo;
  address = `127.0.0.1:${String(port)}`;
});

afterEach(() => {
  node.forceShutdown();
  relay.close();
  for (const socket of passing) socket.destroy();
});

function dataNodeAsker(): Asker {
  const client = createDataNodeClient(address);
  const { signal } = new AbortController();
  return {
    ask: async (deadlineMs) => {
      const answer = await client.getNodeStats({ includeShards: false }, { deadlineMs, signal });
      return answer.ok ? answer.value.nodeId : answer.failure.kind;
    },
    close: () => {
      client.close();
    },
  };
}

function libraryAsker(): Asker {
  const connection = new FreshConnection(
    address,
    () =>
      new wire.DataService(address, credentials.createInsecure(), {
        "grpc.use_local_subchannel_pool": 1,
      }),
  );
  const kinds: Partial<Record<status, string>> = {
    [status.DEADLINE_EXCEEDED]: "timeout",
    [status.UNAVAILABLE]: "unreachable",
  };
  return {
    ask: (deadlineMs) =>
      connection
        .call(
          deadlineMs,
          (client) =>
            new Promise<string>((resolve, reject) => {
              const deadline = Date.now() + deadlineMs;
              client.GetNodeStats({}, { deadline }, (error, value) => {
                if (value === undefined) reject(error ?? new Error("no answer"));
                else resolve(value.node_id);
              });
            }),
        )
        .catch((thrown: unknown) => kinds[(thrown as ServiceError).code] ?? String(thrown)),
    close: () => {
      connection.close();
    },
  };
}

/** From now on, data on this connection is dropped without notice to the sender. */
function swallow(socket: Socket | undefined): void {
  socket?.unpipe();
  socket?.pause();
}

describe.each([
  // The first, its replacement, and one to find out for each call after silence.
  ["the reconnecting wrapper of a grpc-js client", libraryAsker, 2 + 3],
  // The first, its replacement, and another one: the greeting of each was a sign of life.
  ["the gRPC client that calls data nodes", dataNodeAsker, 3],
] as const)("%s", (_name, askerOf, countWhenHung) => {
  let asker: Asker;
  beforeEach(() => {
    asker = askerOf();
  });
  afterEach(() => {
    asker.close();
  });

  it("opens a new connection after a call times out", async () => {
    expect(await asker.ask(5_000)).toBe("n1");
    swallow(passing[0]);
    expect(await asker.ask(100)).toBe("timeout");
    expect(await asker.ask(5_000)).toBe("n1");
    expect(answersCount).toBe(2);
  });

  it("opens a bounded number of connections to a silent server", async () => {
    expect(await asker.ask(5_000)).toBe("n1");
    relay.on("connection", swallow);
    swallow(passing[0]);
    for (let time = 0; time < 4; time += 1) expect(await asker.ask(50)).toBe("timeout");
    expect(passing).toHaveLength(countWhenHung);
  });

  it("distinguishes a server that does not respond from a closed port", async () => {
    expect(await asker.ask(5_000)).toBe("n1");
    swallow(passing[0]);
    expect(await asker.ask(50)).toBe("timeout");
    relay.close();
    expect(await asker.ask(5_000)).toBe("unreachable");
  });
});

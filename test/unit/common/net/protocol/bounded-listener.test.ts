import { connect, type Socket } from "node:net";

import { Client, Server, credentials, status, type ServiceError } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it } from "vitest";

import { BoundedListener } from "../../../../../src/common/net/protocol/bounded-listener.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

let server: Server;
let listener: BoundedListener;
let log: FakeLog;
let clock: VirtualClock;
let port: number;
let sockets: Socket[];

beforeEach(async () => {
  [server, log, clock, sockets] = [new Server(), new FakeLog(), new VirtualClock(), []];
  listener = new BoundedListener(server, { countMax: 3, perHostCountMax: 2 }, { clock, log });
  port = await listener.listen("127.0.0.1", 0);
});

afterEach(() => {
  for (const socket of sockets) socket.destroy();
  listener.stop(0);
  server.forceShutdown();
});

/** True if a connection is accepted, in which case the server sends its settings first. */
function isLetIn(localAddress: string): Promise<boolean> {
  const socket = connect({ port, host: "127.0.0.1", localAddress });
  sockets.push(socket);
  socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0");
  return new Promise((resolve) => {
    socket.once("data", () => {
      resolve(true);
    });
    socket.on("error", () => undefined);
    socket.once("close", () => {
      resolve(false);
    });
  });
}

it("the listener limits the number of open connections per host and in total", async () => {
  expect(await isLetIn("127.0.0.1")).toBe(true);
  expect(await isLetIn("127.0.0.1")).toBe(true);
  expect(await isLetIn("127.0.0.1")).toBe(false);
  expect(await isLetIn("127.0.0.2")).toBe(true);
  expect(await isLetIn("127.0.0.3")).toBe(false);
  sockets[0]?.destroy();
  while (!(await isLetIn("127.0.0.1")));
});

it("the listener logs the number of refused connections at most once a minute", async () => {
  for (let n = 0; n < 5; n += 1) await isLetIn("127.0.0.1");
  expect(log.lines).toHaveLength(1);
  expect(log.lines[0]?.fields).toMatchObject({ host: "127.0.0.1", refusedCount: 1 });
  clock.advanceSync(60_000);
  await isLetIn("127.0.0.1");
  expect(log.lines[1]?.fields).toMatchObject({ refusedCount: 3 });
});

it("the listener passes accepted connections to the gRPC server", async () => {
  const client = new Client(`127.0.0.1:${String(port)}`, credentials.createInsecure());
  const error = await new Promise<ServiceError | null>((resolve) => {
    const same = (bytes: Buffer): Buffer => bytes;
    client.makeUnaryRequest("/no/Such", same, same, Buffer.alloc(0), resolve);
  });
  expect(error?.code).toBe(status.UNIMPLEMENTED);
  client.close();
});

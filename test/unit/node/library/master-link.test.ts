import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

import { status } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { nodeClock } from "../../../../src/node/library/async.js";
import { ConnectionProblems } from "../../../../src/node/library/network/connection-problems.js";
import { GrpcMasterLink } from "../../../../src/node/library/network/connections.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

it("a data node cancels its watch when it replaces a silent connection to a master", async () => {
  const master = new GrpcHarness();
  await master.start();
  const sockets: Socket[] = [];
  const proxy = createServer((incoming) => {
    const outgoing = connect(master.port, "127.0.0.1");
    sockets.push(...[incoming, outgoing].map((socket) => socket.on("error", () => undefined)));
    incoming.pipe(outgoing).pipe(incoming);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const target = { address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, callerId: "n1" };
  const link = new GrpcMasterLink(target, undefined, new ConnectionProblems(nodeClock));
  onTestFinished(async () => {
    link.close();
    proxy.close();
    for (const socket of sockets) socket.destroy();
    await master.stop();
  });
  const { signal } = new AbortController();
  const call = (deadlineMs: number): Promise<unknown> =>
    link.call("GetClusterState", {}, { deadlineMs, signal });
  await call(10_000);
  const events = link.watch({}, signal)[Symbol.asyncIterator]();
  expect((await events.next()).value).toMatchObject({ last_of_version: true });

  for (const socket of sockets) socket.unpipe();
  await expect(call(20)).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
  await call(10_000);
  await expect(events.next()).rejects.toMatchObject({ code: status.CANCELLED });
});

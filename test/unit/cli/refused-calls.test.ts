/** A master that closes a connection refuses the calls that are still on their way. */
import { constants, createServer } from "node:http2";
import type { AddressInfo } from "node:net";

import { expect, it, onTestFinished } from "vitest";

import { MasterClient } from "../../../src/cli/connection/master-client.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

async function startRefusingServer(): Promise<number> {
  const server = createServer().on("stream", (stream) => {
    stream.on("error", () => undefined);
    stream.close(constants.NGHTTP2_REFUSED_STREAM);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

// grpc-js reports a different error if it is still writing the request.
it.each([
  ["small", ""],
  ["large", "x".repeat(100_000)],
])(
  "the CLI sends a %s write request to the next master if the first refuses the HTTP/2 stream",
  async (_, padding) => {
    const master = new GrpcHarness();
    await master.start();
    onTestFinished(() => master.stop());
    const ports = [await startRefusingServer(), master.port];
    const client = new MasterClient(
      ports.map((port) => `127.0.0.1:${String(port)}`),
      systemClock,
    );
    onTestFinished(() => {
      client.close();
    });
    const request = { index_name: `missing${padding}` };
    const call = { budgetMs: 20_000, checkCommand: "index list" };
    await expect(client.changeNow("DeleteIndex", request, call)).rejects.toThrow(/^refused: /);
  },
);

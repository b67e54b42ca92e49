/** A host name gets a new address, as that of a restarted pod does. */
import { promises as dns } from "node:dns";

import { Client, credentials, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";

import { channelOptions } from "../../../../../src/cli/connection/call-failures.js";
import { peerClientOptions } from "../../../../../src/master/peers/limits.js";
import { unaryCall } from "../../../../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";
import { clientOptions } from "../../../../../src/node/library/network/connections.js";

function listen(address: string): Promise<{ readonly server: Server; readonly port: number }> {
  const server = new Server();
  onTestFinished(() => {
    server.forceShutdown();
  });
  return new Promise((resolve, reject) => {
    server.bindAsync(address, ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve({ server, port });
      else reject(error);
    });
  });
}

it.each([
  ["a data node", clientOptions],
  ["quidditch-admin", channelOptions],
  ["a Raft member", peerClientOptions],
])("%s reconnects when a host name resolves to a new address", async (_, options) => {
  const lookup = vi.spyOn(dns, "lookup");
  const resolveTo = (address: string): unknown =>
    lookup.mockResolvedValue([{ address, family: 4 }] as never);
  const { server, port } = await listen("127.0.0.2:0");
  const client = new Client(`pod.test:${port}`, credentials.createInsecure(), options);
  onTestFinished(() => {
    client.close();
    lookup.mockRestore();
  });
  const expectServer = async (): Promise<void> => {
    const call = { request: {}, deadline: Date.now() + 1000 };
    const response = unaryCall(client, wire.AdminService.service.GetUpgrade, call);
    await expect(response).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
  };
  resolveTo("127.0.0.2");
  await vi.waitFor(expectServer, 10_000);
  await listen(`127.0.0.3:${port}`);
  resolveTo("127.0.0.3");
  server.forceShutdown();
  await vi.waitFor(expectServer, 20_000);
});

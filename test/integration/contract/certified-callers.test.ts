/** Permissions of each kind of certificate, on each listener for clients. */
import { get } from "node:https";

import { status } from "@grpc/grpc-js";
import { afterAll, afterEach, describe, expect, it } from "vitest";

import { systemClock } from "../../../src/common/host/system-clock.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import type { DaemonTls } from "../../../src/master/daemon/daemon-tls.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { FakeLog, GrpcHarness } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { Certificates, type Holder } from "../../support/security/tls/certificates.js";
import { stockClientSettings } from "../../support/security/tls/stock-client.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];
const dayMs = 86_400_000;

afterAll(() => {
  certificates.remove();
});

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

type Client = InstanceType<typeof wire.MasterService>;

/** A gRPC server that accepts only TLS, and its clients. */
async function startGrpc(
  clock = systemClock,
): Promise<{ readonly tls: DaemonTls; readonly clientOf: (holder?: Holder) => Client }> {
  const tls = await certificates.openDaemonTls("required", { clock, log: new FakeLog() });
  const harness = new GrpcHarness({ security: tls.of("grpc") });
  await harness.start();
  ends.push(() => {
    tls.close();
  });
  ends.push(() => harness.stop());
  const clientOf = (holder?: Holder): Client => {
    const [secured, options] = stockClientSettings(certificates.clientCredentials(holder));
    const client = new wire.MasterService(`127.0.0.1:${String(harness.port)}`, secured, options);
    ends.push(() => {
      client.close();
    });
    return client;
  };
  return { tls, clientOf };
}

type Method = "GetClusterState" | "DeleteIndex" | "UnregisterNode";

function codeOf(client: Client, method: Method, request: object = {}): Promise<number> {
  const { path, requestSerialize } = wire.MasterService.service[method];
  const encode = requestSerialize;
  const options = { deadline: Date.now() + 20_000 };
  return new Promise((resolve) => {
    const decode = (bytes: Buffer): Buffer => bytes;
    client.makeUnaryRequest(path, encode, decode, request, options, (error) => {
      resolve(error?.code ?? status.OK);
    });
  });
}

describe("client certificates over gRPC", () => {
  it("a caller may use only the methods that the role in its certificate allows", async () => {
    const { clientOf } = await startGrpc();
    const index = { index_name: "missing" };
    const rows = [undefined, "reader", "node", "client", "m2"] as const;
    const seen = await Promise.all(
      rows.map(async (holder) => {
        const client = clientOf(holder);
        const [reads, deletes] = [
          codeOf(client, "GetClusterState"),
          codeOf(client, "DeleteIndex", index),
        ];
        return [holder, await reads, await deletes];
      }),
    );
    const { OK, UNAUTHENTICATED, PERMISSION_DENIED, NOT_FOUND } = status;
    expect(seen).toEqual([
      [undefined, UNAUTHENTICATED, UNAUTHENTICATED],
      ["reader", OK, PERMISSION_DENIED],
      ["node", OK, PERMISSION_DENIED],
      ["client", OK, NOT_FOUND],
      ["m2", OK, NOT_FOUND],
    ]);
  });

  it("a data node may unregister itself, but not another node", async () => {
    const client = (await startGrpc()).clientOf("node");
    expect(await codeOf(client, "UnregisterNode", { node_id: "node" })).toBe(status.OK);
    expect(await codeOf(client, "UnregisterNode", { node_id: "node-2" })).toBe(
      status.PERMISSION_DENIED,
    );
  });

  it.each(["has expired", "was revoked"])("a watch ends if the certificate %s", async (why) => {
    const clock = new VirtualClock();
    const { tls, clientOf } = await startGrpc(clock);
    const client = clientOf("reader");
    const watch = client.WatchClusterState({});
    const ended = new Promise((resolve) => {
      watch.on("error", resolve);
    });
    await new Promise((resolve) => {
      watch.once("metadata", resolve);
    });
    clock.advanceSync(39 * dayMs);
    expect(await codeOf(client, "GetClusterState")).toBe(status.OK);
    if (why === "has expired") clock.advanceSync(2 * dayMs);
    else certificates.revoke("reader");
    await tls.reload();
    expect(await ended).toMatchObject({ code: status.UNAVAILABLE });
    certificates.issue("reader");
  });
});

it("an HTTP caller may use only the routes that its certificate's role allows", async () => {
  const tls = await certificates.openDaemonTls("required", {
    clock: systemClock,
    log: new FakeLog(),
  });
  const { deps } = new GrpcHarness();
  const security = tls.of("http");
  const server = createHttpServer({ host: "127.0.0.1", port: 0, security }, deps);
  const port = await server.bind();
  ends.push(() => {
    tls.close();
  });
  ends.push(() => server.stop(1_000));
  const ask = (path: string, holder?: Holder): Promise<string> =>
    new Promise((resolve, reject) => {
      const target = {
        host: "127.0.0.1",
        port,
        path,
        agent: false,
        ...certificates.clientCredentials(holder),
      };
      const request = get(target, (response) => {
        response.resume();
        const { statusCode = 0, headers } = response;
        resolve(`${String(statusCode)} ${headers["www-authenticate"] ?? ""}`.trim());
      });
      request.on("error", reject);
    });
  const answers = await Promise.all([
    ask("/livez"),
    ask("/metrics"),
    ask("/_cat/nodes"),
    ask("/metrics", "node"),
    ask("/_cat/nodes", "node"),
    ask("/metrics", "reader"),
  ]);
  const challenge = '401 Basic realm="quidditch", Bearer';
  expect(answers).toEqual(["200", challenge, challenge, "403", "200", "200"]);
});

/** The port of a data node with TLS: certificates of clients, and its own renewed one. */
import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect } from "node:tls";

import { afterAll, afterEach, beforeEach, expect, it, vi } from "vitest";

import { createNodeServer, openPort } from "../../../../src/node/library/network/server.js";
import { openNodeSecurity } from "../../../../src/node/library/network/node-tls.js";
import { filesPollMs } from "../../../../src/common/security/tls/limits.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { Certificates, type Holder } from "../../../support/security/tls/certificates.js";
import { stockClientSettings } from "../../../support/security/tls/stock-client.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];
let port = 0;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const log = new FakeLog();
  const paths = {
    ca: certificates.path("node", "authority"),
    cert: certificates.path("node", "certificate"),
    key: certificates.path("node", "key"),
  };
  const { own } = await openNodeSecurity(paths, "node", log);
  const server = createNodeServer(log);
  server.addService(wire.DocumentService.service, {
    ReplicateDocument: (_call: unknown, reply: (error: null, value: object) => void) => {
      reply(null, { acknowledged: true });
    },
  });
  const place = { bindAddr: "127.0.0.1", grpcPort: 0 };
  const taken = await openPort(server, place, { security: own?.server, log });
  port = taken.port;
  ends.push(() => {
    taken.close(0);
  });
});

afterEach(() => {
  for (const end of ends.splice(0).reverse()) end();
  vi.useRealTimers();
});

afterAll(() => {
  certificates.remove();
});

type Client = InstanceType<typeof wire.DocumentService>;

/** A client of another gRPC library, with the certificate of `holder` or without any. */
function clientOf(holder: Holder | undefined): Client {
  const [secured, options] = stockClientSettings(certificates.clientCredentials(holder));
  const client = new wire.DocumentService(`127.0.0.1:${String(port)}`, secured, options);
  ends.push(() => {
    client.close();
  });
  return client;
}

function isServed(client: Client): Promise<boolean> {
  return new Promise((resolve) => {
    client.ReplicateDocument({}, (error) => {
      resolve(error === null);
    });
  });
}

/** Serial number of the certificate that a new connection gets. */
async function serialNumber(): Promise<string> {
  const shown = certificates.clientCredentials("m1");
  const socket = connect({ host: "127.0.0.1", port, ...shown, ALPNProtocols: ["h2"] });
  await once(socket, "secureConnect");
  const certificate = socket.getPeerCertificate();
  socket.destroy();
  return certificate.serialNumber;
}

it.each([
  ["serves a client with a master's certificate", "m1", true],
  ["serves a client with a data node's certificate", "node", true],
  ["rejects a client with a certificate from another CA", "stranger", false],
  ["rejects a client with an expired certificate", "expired", false],
  ["rejects a client without a certificate", undefined, false],
] as const)("a data node with TLS %s", async (_, holder, expected) => {
  expect(await isServed(clientOf(holder))).toBe(expected);
});

it("a data node switches to its renewed certificate without breaking existing clients", async () => {
  const client = clientOf("m1");
  expect(await isServed(client)).toBe(true);
  const before = await serialNumber();
  certificates.issue("node");
  await vi.advanceTimersByTimeAsync(filesPollMs);
  // The files are read in other threads.
  while ((await serialNumber()) === before) await nextTurn();
  expect(await isServed(client)).toBe(true);
});

/** A data node with TLS accepts plain text exactly while the masters do. */
import { afterAll, afterEach, expect, it } from "vitest";

import { createNodeServer, openPort } from "../../../../src/node/library/network/server.js";
import { openNodeSecurity } from "../../../../src/node/library/network/node-tls.js";
import { ConnectionProblems } from "../../../../src/node/library/network/connection-problems.js";
import { GrpcPeerLinks } from "../../../../src/node/devnode/peer-links.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { Certificates } from "../../../support/security/tls/certificates.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];

afterAll(() => {
  certificates.remove();
});

afterEach(() => {
  for (const end of ends.splice(0).reverse()) end();
});

type Own = NonNullable<Awaited<ReturnType<typeof openNodeSecurity>>["own"]>;

async function ownSecurity(): Promise<Own> {
  const paths = {
    ca: certificates.path("node", "authority"),
    cert: certificates.path("node", "certificate"),
    key: certificates.path("node", "key"),
  };
  const { own } = await openNodeSecurity(paths, "node", new FakeLog());
  if (own === undefined) throw new Error("a single node has a certificate");
  return own;
}

/** Serves only the replication of documents. `own` undefined = plain text. */
async function serve(own: Own | undefined): Promise<string> {
  const server = createNodeServer(new FakeLog());
  server.addService(wire.DocumentService.service, {
    ReplicateDocument: (_call: unknown, reply: (error: null, value: object) => void) => {
      reply(null, { acknowledged: true });
    },
  });
  const place = { bindAddr: "127.0.0.1", grpcPort: 0 };
  const port = await openPort(server, place, { security: own?.server, log: new FakeLog() });
  ends.push(() => {
    port.close(0);
    server.forceShutdown();
  });
  return `127.0.0.1:${String(port.port)}`;
}

function linksOf(own: Own | undefined): GrpcPeerLinks {
  const links = new GrpcPeerLinks("n1", own?.peers, new ConnectionProblems(systemClock));
  ends.push(() => {
    links.close();
  });
  return links;
}

async function isServed(links: GrpcPeerLinks, address: string): Promise<boolean> {
  const { signal } = new AbortController();
  const answer = links.replicate(address, {}, { deadlineMs: 5_000, signal });
  return answer.then(
    () => true,
    () => false,
  );
}

it("a node with TLS accepts plain-text calls only while the masters allow plain text", async () => {
  const own = await ownSecurity();
  const address = await serve(own);
  const plain = linksOf(undefined);
  expect(await isServed(plain, address)).toBe(false);
  own.plainText.set(true);
  expect(await isServed(linksOf(undefined), address)).toBe(true);
  const before = linksOf(undefined);
  expect(await isServed(before, address)).toBe(true);
  own.plainText.set(false);
  expect(await isServed(before, address)).toBe(false);
  expect(await isServed(linksOf(await ownSecurity()), address)).toBe(true);
});

it("a node with TLS calls a node without TLS only if the masters allow plain text", async () => {
  const own = await ownSecurity();
  const address = await serve(undefined);
  expect(await isServed(linksOf(own), address)).toBe(false);
  own.plainText.set(true);
  expect(await isServed(linksOf(own), address)).toBe(true);
});

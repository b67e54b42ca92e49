/**
 * Tests the message of a data node that cannot reach a configured master: cause, address and
 * remedy.
 */
import { createServer, type AddressInfo, type Socket } from "node:net";

import { status } from "@grpc/grpc-js";
import { afterAll, afterEach, expect, it } from "vitest";

import type { TlsMode } from "../../../../src/common/config/model.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import {
  ConnectionError,
  ConnectionProblems,
} from "../../../../src/node/library/network/connection-problems.js";
import { GrpcPeerLinks } from "../../../../src/node/devnode/peer-links.js";
import { GrpcMasterLink } from "../../../../src/node/library/network/connections.js";
import { openNodeSecurity } from "../../../../src/node/library/network/node-tls.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { Certificates } from "../../../support/security/tls/certificates.js";
import {
  startTlsListener,
  type ListenerKind,
} from "../../../support/security/tls/start-listener.js";

const certificates = new Certificates();
const ends: (() => unknown)[] = [];

afterAll(() => {
  certificates.remove();
});

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

type Shown = "plain text" | "its certificate" | "a revoked certificate" | "a foreign certificate";

async function linkTo(
  port: number,
  shown: Shown,
): Promise<{ readonly link: GrpcMasterLink; readonly problems: ConnectionProblems }> {
  const holder = shown === "a foreign certificate" ? "stranger" : "node";
  const paths = {
    ca: certificates.path(holder, "authority"),
    cert: certificates.path(holder, "certificate"),
    key: certificates.path(holder, "key"),
  };
  const problems = new ConnectionProblems(systemClock);
  const security =
    shown === "plain text" ? undefined : await openNodeSecurity(paths, undefined, new FakeLog());
  const target = { address: `127.0.0.1:${String(port)}`, callerId: "n1" };
  const link = new GrpcMasterLink(target, security?.masters, problems);
  ends.push(() => {
    link.close();
  });
  return { link, problems };
}

async function failureAt(port: number, shown: Shown, deadlineMs = 5_000): Promise<ConnectionError> {
  const { link, problems } = await linkTo(port, shown);
  const { signal } = new AbortController();
  const failure = await link.call("RegisterNode", {}, { deadlineMs, signal }).then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(failure).toBeInstanceOf(ConnectionError);
  expect(problems.all).toMatchObject([
    { role: "master", ...(failure as ConnectionError).explanation },
  ]);
  return failure as ConnectionError;
}

const apiPort = "set --master to the gRPC port of the master, 9301 by default";
const rows: readonly (readonly [string, ListenerKind, TlsMode, Shown, boolean, string])[] = [
  ["calls a master's HTTP port in plain text", "HTTP", "off", "plain text", true, apiPort],
  ["calls a master's HTTP port with TLS", "HTTP", "required", "its certificate", true, apiPort],
  ["calls a master's Raft port in plain text", "members", "off", "plain text", true, apiPort],
  [
    "uses TLS, but the master does not",
    "gRPC",
    "off",
    "its certificate",
    false,
    "set tls.mode to optional on the masters",
  ],
  [
    "uses plain text, but the master requires TLS",
    "gRPC",
    "required",
    "plain text",
    false,
    "start n1 with --ca, --cert and --key",
  ],
  [
    "has a certificate from another CA",
    "gRPC",
    "required",
    "a foreign certificate",
    false,
    "event tls-refused",
  ],
  [
    "calls a master's Raft port with TLS",
    "members",
    "required",
    "its certificate",
    false,
    "event tls-refused",
  ],
];

it.each(rows)("the connection error suggests a fix if a data node %s", async (...row) => {
  const [, kind, mode, shown, isWrongAddress, remedy] = row;
  const tls = await certificates.openDaemonTls(mode, { clock: systemClock, log: new FakeLog() });
  const { port } = await startTlsListener(kind, tls, (end) => ends.push(end));
  const failure = await failureAt(port, shown);
  expect(failure.explanation.reason).toContain(`127.0.0.1:${String(port)} `);
  expect(failure.explanation.remedy).toContain(remedy);
  expect(failure.message).not.toMatch(/\n|Last error|Resolution note|openssl/);
  expect(failure.isWrongAddress).toBe(isWrongAddress);
});

it("a recovery from an unresponsive data node fails with an error that names its address", async () => {
  const silent = createServer(() => undefined);
  ends.push(() => silent.close());
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${String((silent.address() as AddressInfo).port)}`;
  const problems = new ConnectionProblems(systemClock);
  const links = new GrpcPeerLinks("n1", undefined, problems);
  ends.push(() => {
    links.close();
  });
  const silence = new AbortController();
  const recovery = links.recover(address, {}, silence.signal)[Symbol.asyncIterator]().next();
  setTimeout(() => {
    silence.abort(new CallError(status.DEADLINE_EXCEEDED, "silent"));
  }, 100);
  await expect(recovery).rejects.toThrow(`${address} does not answer: check that it is running`);
  expect(problems.all).toMatchObject([{ address, role: "data node" }]);
});

it("a connection error says whether the master's port is unresponsive or refuses connections", async () => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket));
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
  const { port } = silent.address() as AddressInfo;
  expect((await failureAt(port, "plain text", 300)).message).toContain("does not answer");
  for (const socket of sockets) socket.destroy();
  await new Promise((resolve) => silent.close(resolve));
  const refused = await failureAt(port, "plain text");
  expect(refused.message).toContain("refuses connections: start the master, or correct --master");
});

it("a node measures a connection outage from the first failed attempt to the latest one", () => {
  let nowMs = 0;
  const problems = new ConnectionProblems({ monotonicMs: () => nowMs });
  const target = { address: "127.0.0.1:9", role: "data node" } as const;
  const explanation = { reason: "127.0.0.1:9 refuses connections", remedy: "start it" };
  problems.add(target, explanation);
  nowMs = 30_000;
  expect(problems.all).toMatchObject([{ ...target, lastsMs: 0 }]);
  problems.add(target, explanation);
  nowMs = 60_000;
  expect(problems.all).toMatchObject([{ ...target, lastsMs: 30_000 }]);
});

import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";

import { credentials, status } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";

import type { OutgoingSecurity } from "../../../../src/common/net/protocol/security.js";
import { nodeClock } from "../../../../src/node/library/async.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import { ConnectionProblems } from "../../../../src/node/library/network/connection-problems.js";
import {
  addStateService,
  GrpcReplicationLinks,
} from "../../../../src/node/library/network/replication-links.js";
import { createNodeServer, openPort } from "../../../../src/node/library/network/server.js";
import { silentLogger as log } from "../../../support/cluster/silent-logger.js";
import { freePorts } from "../../../support/processes.js";

async function callPort(
  port: number,
  security?: OutgoingSecurity,
): Promise<{ error: unknown; reasons: string[] }> {
  const problems = new ConnectionProblems(nodeClock);
  const links = new GrpcReplicationLinks("n1", security, problems);
  const limits = { deadlineMs: 20_000, signal: new AbortController().signal };
  const error = await links.awaitVersion(`127.0.0.1:${port}`, 1, limits).catch((e: unknown) => e);
  links.close();
  return { error, reasons: problems.all.map(({ reason }) => reason.replace(/^\S+ /, "")) };
}

async function portOf(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function portOfNode(respond: () => Promise<void>): Promise<number> {
  const server = createNodeServer(log);
  addStateService(server, { pass: () => Promise.resolve() }, respond);
  const place = { bindAddr: "127.0.0.1", grpcPort: 0 };
  const opened = await openPort(server, place, { security: undefined, log });
  onTestFinished(() => {
    opened.close(0);
  });
  return opened.port;
}

describe("a call to another data node", () => {
  it("reports that a port without a server refuses connections", async () => {
    const [port = 0] = await freePorts(1);
    expect((await callPort(port)).reasons).toEqual(["refuses connections"]);
  });

  it("suggests a TLS mismatch if the server closes the connection", async () => {
    const port = await portOf(createServer((socket) => socket.destroy()));
    expect((await callPort(port)).reasons).toEqual([expect.stringMatching(/requires TLS/)]);
  });

  it("reports that the target is an HTTP port if an HTTP server answers", async () => {
    const port = await portOf(createHttpServer());
    expect((await callPort(port)).reasons).toEqual([expect.stringMatching(/an HTTP port/)]);
  });

  it("does not report a connection problem if the node responds with UNAVAILABLE", async () => {
    const sent = new CallError(status.UNAVAILABLE, "not the primary");
    const { error, reasons } = await callPort(await portOfNode(() => Promise.reject(sent)));
    expect(error).toMatchObject({ code: sent.code, message: sent.message });
    expect(reasons).toEqual([]);
  });

  it("finds no tasks and no problem on a node without TaskService", async () => {
    const address = `127.0.0.1:${await portOfNode(() => Promise.resolve())}`;
    const problems = new ConnectionProblems(nodeClock);
    const links = new GrpcReplicationLinks("n1", undefined, problems);
    const request = { node_id: "n2", number: 0, actions: [], cancels: false };
    const limits = { deadlineMs: 20_000, signal: new AbortController().signal };
    expect(await links.selectTasks(address, request, limits)).toEqual([]);
    links.close();
    expect(problems.all).toEqual([]);
  });

  it("reaches a node without TLS if the security settings allow plain text", async () => {
    const security: OutgoingSecurity = {
      credentials: credentials.createInsecure(),
      allowsPlainText: true,
      connect: () => expect.unreachable(),
    };
    const port = await portOfNode(() => Promise.resolve());
    expect(await callPort(port, security)).toEqual({ error: undefined, reasons: [] });
  });
});

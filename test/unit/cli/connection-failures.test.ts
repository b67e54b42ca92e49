/** Every wrong combination of port and certificates gives one sentence that says what to do. */
import { createServer as createHttpServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { promisify } from "node:util";

import { Server as GrpcApiServer, ServerCredentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { connectionReason } from "../../../src/cli/connection/call-failures.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { runAdminInProcess } from "../../support/cli/admin-in-process.js";
import { GrpcHarness, FakeLog } from "../../support/api/grpc-harness.js";
import { Certificates } from "../../support/security/tls/certificates.js";

type Port = "plain gRPC" | "plain HTTP" | "plain Raft" | "TLS gRPC" | "TLS HTTP";

const ports = new Map<Port, number>();
const closers: (() => unknown)[] = [];
let certificates: Certificates;

async function listen(name: Port, server: Server): Promise<void> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => server.close());
  ports.set(name, (server.address() as AddressInfo).port);
}

async function master(
  name: Port,
  options: ConstructorParameters<typeof GrpcHarness>[0],
): Promise<void> {
  const harness = new GrpcHarness(options);
  await harness.start();
  closers.push(() => harness.stop());
  ports.set(name, harness.port);
}

beforeAll(async () => {
  certificates = new Certificates();
  closers.push(() => {
    certificates.remove();
  });
  await master("plain gRPC", {});
  const tls = await certificates.openDaemonTls("required", {
    clock: systemClock,
    log: new FakeLog(),
  });
  closers.push(() => {
    tls.close();
  });
  await master("TLS gRPC", { security: tls.of("grpc") });
  await listen(
    "plain HTTP",
    createHttpServer((_, response) => response.end("{}")),
  );
  const shown = certificates.clientCredentials("m1");
  await listen(
    "TLS HTTP",
    createTlsServer(shown, (_, response) => response.end("{}")),
  );
  // Like the Raft port, it speaks gRPC, but does not know the calls of this program.
  const raft = new GrpcApiServer();
  const bind = promisify(raft.bindAsync.bind(raft));
  ports.set("plain Raft", await bind("127.0.0.1:0", ServerCredentials.createInsecure()));
  closers.push(() => {
    raft.forceShutdown();
  });
});

afterAll(async () => {
  for (const close of closers.reverse()) await close();
});

/** The lines that `call` prints about a port. */
async function said(call: string, port: Port, withTls: boolean): Promise<string[]> {
  const endpoint = `127.0.0.1:${String(ports.get(port))}`;
  const file = (name: "authority" | "certificate" | "key"): string =>
    certificates.path("client", name);
  const tls = ["--ca", file("authority"), "--cert", file("certificate"), "--key", file("key")];
  const words = [...call.split(" "), "--endpoint", endpoint, "--timeout", "3s"];
  const { code, stderr } = await runAdminInProcess(...words, ...(withTls ? tls : []));
  expect(code).toBe(75);
  return stderr.split("\n").filter((line) => line.startsWith(`  ${endpoint}: `));
}

const raw = /SSL|error:|EPROTO|ECONN|Resolution|established|\d{2}[0-9A-F]{6}/;

describe.each(["member list", "index create logs", "api get /_cluster/health"])(
  "the command '%s'",
  (call) => {
    const isHttp = call.startsWith("api");
    const cases: readonly (readonly [Port, withTls: boolean, says: RegExp])[] = [
      ["plain gRPC", true, /does not use TLS: omit --ca, --cert and --key/],
      ["plain HTTP", true, /does not use TLS: omit --ca, --cert and --key/],
      ["plain Raft", true, /does not use TLS: omit --ca, --cert and --key/],
      ["TLS gRPC", false, /log in with --ca, --cert and --key/],
      ["TLS HTTP", false, /log in with --ca, --cert and --key/],
      ...(isHttp
        ? ([
            ["plain gRPC", false, /use the HTTP port of the master \(9400/],
            ["plain Raft", false, /use the HTTP port of the master \(9400/],
          ] as const)
        : ([
            ["plain HTTP", false, /use the gRPC port of the master \(9301/],
            ["plain Raft", false, /use the gRPC port of the master \(9301/],
            ["TLS HTTP", true, /use the gRPC port of the master \(9301/],
          ] as const)),
    ];
    const rows = cases.map((row) => [row[1] ? "with" : "without", ...row] as const);

    it.each(rows)(
      "explains how to fix a failed connection %s TLS to a %s port",
      async (_, port, withTls, says) => {
        const lines = await said(call, port, withTls);
        expect(lines).toEqual([expect.stringMatching(says)]);
        expect(lines.join()).not.toMatch(raw);
      },
    );
  },
);

it("the CLI shortens an unrecognized gRPC or OpenSSL connection error to its reason", () => {
  const openssl =
    "No connection established. Last error: Error: 407D6880F57F0000:error:0A0000C6:SSL routines:" +
    "ssl_cipher:unknown cipher:../deps/openssl/ssl/record.c:77:\n. Resolution note: ";
  expect(connectionReason(openssl)).toBe("SSL routines: unknown cipher");
  expect(connectionReason("something else happened.")).toBe("something else happened");
});

it("the CLI suggests issuing a new certificate if a master's certificate has expired", () => {
  const details = "No connection established. Last error: Error: certificate has expired.";
  expect(connectionReason(details)).toContain("'quidditch-admin tls issue master NAME'");
});

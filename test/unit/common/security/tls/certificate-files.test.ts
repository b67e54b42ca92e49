/** Tests listener files that change at run time, and errors in them that prevent a start. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { connect, type TLSSocket } from "node:tls";
import { once } from "node:events";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../../../../src/common/base/errors.js";
import { checkTlsFiles, type DaemonTls } from "../../../../../src/master/daemon/daemon-tls.js";
import { filesPollMs } from "../../../../../src/common/security/tls/limits.js";
import { createMetrics } from "../../../../../src/master/api/metrics.js";
import { eventually } from "../../../../support/processes.js";
import { FakeLog, GrpcHarness } from "../../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { Certificates } from "../../../../support/security/tls/certificates.js";

const dayMs = 86_400_000;
let certificates: Certificates;
let clock: VirtualClock;
let log: FakeLog;

beforeEach(() => {
  certificates = new Certificates();
  clock = new VirtualClock();
  log = new FakeLog();
});

afterEach(() => {
  certificates.remove();
});

async function opened(): Promise<DaemonTls> {
  const tls = await certificates.openDaemonTls("required", { clock, log });
  onTestFinished(() => {
    tls.close();
  });
  return tls;
}

function events(): string[] {
  return log.lines.map(({ fields }) => fields.event);
}

async function open(port: number): Promise<TLSSocket> {
  const shown = certificates.clientCredentials("client");
  const socket = connect({ host: "127.0.0.1", port, ALPNProtocols: ["h2"], ...shown });
  socket.on("error", () => undefined);
  onTestFinished(() => {
    socket.destroy();
  });
  // The client finishes a handshake before the server does.
  await once(socket, "data");
  return socket;
}

it("a master switches to a renewed certificate without closing open connections", async () => {
  const tls = await opened();
  const harness = new GrpcHarness({ security: tls.of("grpc") });
  await harness.start();
  onTestFinished(() => harness.stop());
  const before = await open(harness.port);
  const serial = before.getPeerX509Certificate()?.serialNumber;
  certificates.issue("m1");
  clock.advanceSync(filesPollMs);
  await eventually("the files are read", () => events().includes("tls-files-read") || undefined);
  const after = await open(harness.port);
  expect(after.getPeerX509Certificate()?.serialNumber).not.toBe(serial);
  expect(before.destroyed).toBe(false);
});

it("a master keeps its loaded certificate while the key and certificate on disk do not match", async () => {
  const tls = await opened();
  copyFileSync(certificates.path("m2", "key"), certificates.path("m1", "key"));
  for (let n = 0; n < 2; n += 1) {
    await tls.reload();
  }
  copyFileSync(certificates.path("m2", "certificate"), certificates.path("m1", "certificate"));
  await tls.reload();
  expect(events()).toEqual(["tls-files-refused", "tls-files-read"]);
  expect(log.lines[0]?.fields["reason"]).toMatch(/m1\/tls\.crt: .* is not the key of this/);
});

it("a master closes the connections of a client whose certificate is revoked", async () => {
  const tls = await opened();
  const harness = new GrpcHarness({ security: tls.of("grpc") });
  await harness.start();
  onTestFinished(() => harness.stop());
  const connection = await open(harness.port);
  certificates.revoke("client");
  const closed = once(connection, "close");
  await tls.reload();
  await closed;
});

it("a master logs repeated warnings as the expiry of its certificate approaches", async () => {
  const tls = await opened();
  const metrics = createMetrics();
  tls.expose(metrics.registry);
  const left = async (): Promise<number> => {
    const text = await metrics.registry.metrics();
    return Number(/expiry_seconds\{file=".*m1.*"\} (.*)/.exec(text)?.[1]);
  };
  const days = async (): Promise<number> => Math.round(((await left()) * 1000) / dayMs);
  expect(await days()).toBe(40);
  const told: string[][] = [];
  for (const offsetDays of [1, 11, 12, 34, 39.5, 41]) {
    log.lines.length = 0;
    clock.wallOffsetMs = offsetDays * dayMs;
    await tls.reload();
    told.push(log.lines.map(({ level, fields }) => `${level} ${fields.event}`));
  }
  const warning = ["warn tls-certificate-ends"];
  expect(told).toEqual([[], warning, [], warning, warning, ["error tls-certificate-ends"]]);
  expect(await days()).toBe(-1);
});

const mistakes: readonly (readonly [string, RegExp, () => void])[] = [
  [
    "a key file that other users can read",
    /m1\/tls\.key: other users can read this key \(mode 644\); run: chmod 600 \//,
    () => {
      chmodSync(certificates.path("m1", "key"), 0o644);
    },
  ],
  [
    "a missing key file",
    /m1\/tls\.key \(tls\.key_file\): there is no such file; correct the path/,
    () => {
      rmSync(certificates.path("m1", "key"));
    },
  ],
  [
    "a directory as the certificate file",
    /m1\/tls\.crt \(tls\.grpc\.cert_file\): it is a directory; use a file in it/,
    () => {
      rmSync(certificates.path("m1", "certificate"));
      mkdirSync(certificates.path("m1", "certificate"));
    },
  ],
  [
    "a data node's certificate",
    /m1\/tls\.crt: this is not the certificate of a master: it must contain the URI quidditch:\/\/c\/master/,
    () => {
      copyFileSync(
        certificates.path("node", "certificate"),
        certificates.path("m1", "certificate"),
      );
      copyFileSync(certificates.path("node", "key"), certificates.path("m1", "key"));
    },
  ],
  [
    "a certificate from an untrusted CA that has the trusted CA's name",
    /m1\/tls\.crt: a different CA with the same name, CN=c authority, has issued this certificate/,
    () => {
      const [from, to] = ["stranger", "m1"] as const;
      copyFileSync(certificates.path(from, "certificate"), certificates.path(to, "certificate"));
      copyFileSync(certificates.path(from, "key"), certificates.path(to, "key"));
    },
  ],
  [
    "an empty certificate file",
    /m1\/tls\.crt: the file is empty; copy the file again/,
    () => {
      writeFileSync(certificates.path("m1", "certificate"), "");
    },
  ],
  [
    "a revocation list with an invalid serial number",
    /m1\/revoked\.txt:2: this line is not a hexadecimal serial number/,
    () => {
      writeFileSync(certificates.path("m1", "revoked"), "# numbers\nm2\n");
    },
  ],
];

it.each(mistakes)("a master refuses to start with %s", async (_, text, make) => {
  make();
  await expect(opened()).rejects.toMatchObject({
    exit: exitCode.config,
    message: expect.stringMatching(text) as string,
  });
});

it("the configuration check reports a missing CA file only once, although three ports use it", async () => {
  const listener = {
    mode: "required",
    caFile: "/none/ca.crt",
    certFile: certificates.path("m1", "certificate"),
    keyFile: certificates.path("m1", "key"),
    revokedFile: undefined,
  } as const;
  const tls = { raft: listener, grpc: listener, http: listener };
  const { mistakes } = await checkTlsFiles({ tls, clusterName: "c", nodeId: "m1" }, Date.now());
  expect(mistakes).toEqual([expect.stringMatching(/^\/none\/ca\.crt: there is no such file/)]);
});

it("the CA can issue and revoke certificates after the folder of an issued certificate was deleted", () => {
  const gone = dirname(certificates.path("m2", "key"));
  rmSync(gone, { recursive: true });
  certificates.issue("node");
  certificates.revoke("m2");
  expect(readFileSync(certificates.path("node", "revoked"), "utf8")).toContain("master m2");
  expect(existsSync(gone)).toBe(false);
  certificates.issue("m2");
  expect(readFileSync(certificates.path("m2", "revoked"), "utf8")).toContain("master m2");
});

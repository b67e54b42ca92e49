/**
 * Tests the messages for operators who cannot reach a TLS master because of a wrong or missing
 * certificate.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import {
  unknownCaWarning,
  clientCertificateWarning,
  openCredentials,
} from "../../../src/cli/connection/connect.js";
import { MasterClient } from "../../../src/cli/connection/master-client.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { FakeLog, GrpcHarness } from "../../support/api/grpc-harness.js";
import type { CertificateOptions } from "../../support/security/tls/certificate-maker.js";
import { Certificates, type Holder } from "../../support/security/tls/certificates.js";
import {
  intermediateCa,
  masterCertificate,
  MasterFiles,
  rootCa,
} from "../../support/security/tls/master-files.js";

let certificates: Certificates;
let harness: GrpcHarness;
let close: () => void;

beforeAll(async () => {
  certificates = new Certificates();
  const tls = await certificates.openDaemonTls("required", {
    clock: systemClock,
    log: new FakeLog(),
  });
  harness = new GrpcHarness({ security: tls.of("grpc") });
  await harness.start();
  close = () => {
    tls.close();
  };
});

afterAll(async () => {
  await harness.stop();
  close();
  certificates.remove();
});

function filesOf(holder: Holder): { ca: string; cert: string; key: string } {
  const of = (file: "authority" | "certificate" | "key"): string => certificates.path(holder, file);
  return { ca: of("authority"), cert: of("certificate"), key: of("key") };
}

it.each([
  ["no certificate", () => undefined, /log in with --ca, --cert and --key/],
  ["an expired certificate", () => filesOf("expired"), /log names rejected certificates/],
  [
    "the wrong CA",
    () => ({ ...filesOf("client"), ca: join(certificates.directory, "other", "ca.crt") }),
    /not from the CA in --ca/,
  ],
])("a client with %s gets an error that explains the TLS failure", async (_what, files, text) => {
  const security = await openCredentials({ tls: files() }, systemClock);
  const client = new MasterClient([`127.0.0.1:${String(harness.port)}`], systemClock, security);
  // The second call finds a connection that is being tried again.
  for (let call = 0; call < 2; call += 1) {
    await expect(client.read("GetClusterState", {}, 3_000)).rejects.toThrow(text);
  }
  client.close();
});

it.each(["ca", "cert", "key"] as const)(
  "the error names the path and the flag if the file given with --%s is missing",
  async (flag) => {
    const tls = { ...filesOf("client"), [flag]: join(certificates.directory, "none") };
    const text = `/none (--${flag}): there is no such file; correct the path`;
    await expect(openCredentials({ tls }, systemClock)).rejects.toThrow(text);
  },
);

const rejected: readonly (readonly [string, Partial<CertificateOptions>, reason: string])[] = [
  ["that has expired", { fromDays: -9, toDays: -2 }, "the certificate expired at 20"],
  ["that is not valid yet", { fromDays: 1 }, "the certificate is not valid before 20"],
  [
    "that lacks the extended key usage clientAuth",
    { extendedUsages: ["serverAuth"] },
    "lacks the extended key usage clientAuth",
  ],
];

it.each(rejected)(
  "before it connects, the CLI warns about a client certificate %s",
  async (_, traits, reason) => {
    const files = new MasterFiles();
    onTestFinished(() => {
      files.remove();
    });
    const write = (given: Partial<CertificateOptions>): void => {
      files.write({ ca: rootCa.cert, ...masterCertificate(given) });
    };
    write({});
    expect(await clientCertificateWarning({ tls: files.paths() }, systemClock)).toBeUndefined();
    write(traits);
    const trouble = await clientCertificateWarning({ tls: files.paths() }, systemClock);
    expect(trouble).toContain(`tls.crt: `);
    expect(trouble).toContain(reason);
  },
);

it("after a failed connection, the CLI names the intermediate CA that the client's certificate file lacks", async () => {
  const files = new MasterFiles();
  onTestFinished(() => {
    files.remove();
  });
  const own = masterCertificate({ issuer: intermediateCa });
  files.write({ ca: rootCa.cert, ...own });
  const tls = files.paths();
  expect(await clientCertificateWarning({ tls }, systemClock)).toBeUndefined();
  expect(await unknownCaWarning({ tls }, systemClock)).toMatch(
    /tls\.crt: the certificate of its issuer CN=intermediate is missing.*append its certificate to this file/,
  );
  files.write({ ca: rootCa.cert, ...own, cert: own.cert + intermediateCa.cert });
  expect(await unknownCaWarning({ tls }, systemClock)).toBeUndefined();
});

it("certificate and token files can be in UTF-16 with CRLF, as PowerShell saves them", async () => {
  const { ca, cert, key } = filesOf("client");
  const saved = (path: string, text: string): string => {
    const copy = `${path}.utf16`;
    writeFileSync(copy, `\ufeff${text.replaceAll("\n", "\r\n")}`, {
      encoding: "utf16le",
      mode: 0o600,
    });
    return copy;
  };
  const again = (path: string): string => saved(path, readFileSync(path, "utf8"));
  const tls = { ca: again(ca), cert: again(cert), key: again(key) };
  const tokenFile = saved(join(certificates.directory, "token"), "qm_secret\n");
  const security = await openCredentials({ tls, tokenFile }, systemClock);
  expect(security).toMatchObject({ token: "qm_secret" });
  const client = new MasterClient([`127.0.0.1:${String(harness.port)}`], systemClock, security);
  await client.read("GetClusterState", {}, 3_000);
  client.close();
});

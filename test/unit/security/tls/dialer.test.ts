/** Clients accept a master whose certificate has no role, for example one from a company's CA. */
import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";

import { expect, it } from "vitest";

import { systemClock } from "../../../../src/host/system-clock.js";
import { dialerOfClient } from "../../../../src/security/tls/dialer.js";
import type { TlsFiles } from "../../../../src/security/tls/tls-files.js";
import { newCertificate } from "../../../support/security/tls/certificate-maker.js";

/** Valid for 127.0.0.1. */
const certificate = new X509Certificate(newCertificate({ name: "test", serial: "01" }).cert);

it.each([
  ["accepted for the address that it names", "127.0.0.1", "2", undefined],
  [
    "rejected for an address that it does not name",
    "127.0.0.2",
    "2",
    "127.0.0.2 is not trusted: its certificate names no role in a cluster",
  ],
  [
    "rejected if it is revoked",
    "127.0.0.1",
    "1",
    "127.0.0.1 is not trusted: its certificate was revoked",
  ],
])("a master's generic server certificate (no role URI) is %s", (_, host, revoked, error) => {
  const tlsFiles = { revokedSerials: new Set([revoked]), context: createSecureContext() };
  const dialer = dialerOfClient(() => tlsFiles as unknown as TlsFiles, systemClock);
  const { checkServerIdentity } = dialer.handshakeOptions(host);
  expect(checkServerIdentity?.(host, certificate.toLegacyObject())?.message).toBe(error);
});

/** Clients accept a master whose certificate has no role, for example one from a company's CA. */
import { X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";

import { expect, it } from "vitest";

import { systemClock } from "../../../../../src/common/host/system-clock.js";
import { dialerOfClient } from "../../../../../src/common/security/tls/dialer.js";
import type { TlsFiles } from "../../../../../src/common/security/tls/tls-files.js";
import { newCertificate } from "../../../../support/security/tls/certificate-maker.js";

/** Valid for 127.0.0.1. */
const certificate = new X509Certificate(newCertificate({ name: "test", serial: "01" }).cert);

it.each([
  [
    "accepts a master's ordinary server certificate if the address matches",
    "127.0.0.1",
    "2",
    undefined,
  ],
  [
    "rejects a master's ordinary server certificate if the address differs",
    "127.0.0.2",
    "2",
    "127.0.0.2 is not trusted: its certificate names no role in a cluster",
  ],
  [
    "rejects a master's ordinary server certificate if it is revoked",
    "127.0.0.1",
    "1",
    "127.0.0.1 is not trusted: its certificate was revoked",
  ],
])("a client %s", (_, host, revoked, error) => {
  const tlsFiles = { revokedSerials: new Set([revoked]), context: createSecureContext() };
  const dialer = dialerOfClient(() => tlsFiles as unknown as TlsFiles, systemClock);
  const { checkServerIdentity } = dialer.handshakeOptions(host);
  expect(checkServerIdentity?.(host, certificate.toLegacyObject())?.message).toBe(error);
});

import { X509Certificate } from "node:crypto";

import { expect, it } from "vitest";

import { callerOfChain } from "../../../../../src/common/security/tls/client-chain.js";
import { parseTlsFiles } from "../../../../../src/common/security/tls/tls-files.js";
import {
  type CertificateOptions,
  type IssuedCertificate,
  newCertificate,
} from "../../../../support/security/tls/certificate-maker.js";
import { intermediateCa, rootCa } from "../../../../support/security/tls/master-files.js";

const tlsFiles = parseTlsFiles(
  { ca: "ca.crt" },
  { ca: rootCa.cert, cert: "", key: "", revoked: "" },
);

function client(traits: Partial<CertificateOptions> = {}): IssuedCertificate {
  return newCertificate({
    name: "ann",
    issuer: rootCa,
    uri: "quidditch://c/operator/ann",
    ...traits,
  });
}

function callerOf(chain: readonly IssuedCertificate[]): unknown {
  const texts = chain.map(({ cert }) => new X509Certificate(cert).raw.toString("base64"));
  return callerOfChain(texts.join(), { tlsFiles, cluster: "c" }, Date.now());
}

it("a master accepts a forwarded client certificate from the root CA or an intermediate CA", () => {
  const expected = { name: "ann", via: "certificate", roles: ["operator"] };
  expect(callerOf([client()])).toEqual(expected);
  expect(callerOf([client({ issuer: intermediateCa }), intermediateCa, rootCa])).toEqual(expected);
});

const otherCa = newCertificate({ name: "root", isCa: true });
const oldCa = newCertificate({ name: "old", isCa: true, issuer: rootCa, fromDays: -9, toDays: -1 });
const node = client({ name: "n1", uri: "quidditch://c/node/n1" });
const invalid: Readonly<Record<string, readonly IssuedCertificate[]>> = {
  "an empty certificate chain": [],
  "a data node's certificate": [node],
  "a master's certificate": [client({ uri: "quidditch://c/master/m1" })],
  "a certificate for another cluster": [client({ uri: "quidditch://d/admin/ann" })],
  "a certificate without an access role": [client({ uri: undefined })],
  "an expired certificate": [client({ fromDays: -9, toDays: -1 })],
  "a certificate from an expired CA": [client({ issuer: oldCa }), oldCa],
  "a certificate from a forged CA": [client({ issuer: otherCa }), otherCa],
  "a self-signed certificate": [client({ issuer: undefined })],
  "a certificate signed by a data node": [client({ issuer: node }), node],
  "a certificate that is valid only for servers": [client({ extendedUsages: ["serverAuth"] })],
};

it.each(Object.entries(invalid))(
  "when a data node forwards a client's credentials, the master rejects %s",
  (_, chain) => {
    expect(callerOf(chain)).toBeUndefined();
  },
);

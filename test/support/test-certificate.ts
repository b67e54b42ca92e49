/**
 * Creates a self-signed certificate for 127.0.0.1 in each test, so that no file can expire and no
 * program is required. It encodes the few DER fields of X.509 by hand.
 */
import { generateKeyPairSync, sign } from "node:crypto";

/** A key and its certificate, as PEM. */
export interface TestCertificate {
  readonly key: string;
  readonly cert: string;
}

/** DER tags of ASN.1. */
const sequence = 0x30;
const set = 0x31;
const bitString = 0x03;
const octetString = 0x04;
const utf8String = 0x0c;
const utcTime = 0x17;
const extensions = 0xa3;

function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  const { length } = content;
  const size = length < 128 ? [length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

/** Parts that are already encoded in DER. */
const ecdsaWithSha256Oid = Buffer.from("06082a8648ce3d040302", "hex");
const commonNameOid = Buffer.from("0603550403", "hex");
const basicConstraintsOid = Buffer.from("0603551d13", "hex");
const subjectAltNameOid = Buffer.from("0603551d11", "hex");
const isCaConstraint = Buffer.from("30030101ff", "hex");
const loopbackAddress = Buffer.from("87047f000001", "hex");
const version3 = Buffer.from("a003020102", "hex");
const serialNumber1 = Buffer.from("020101", "hex");
const noUnusedBits = Buffer.from("00", "hex");

export function makeTestCertificate(): TestCertificate {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const algorithm = der(sequence, ecdsaWithSha256Oid);
  const commonName = der(sequence, commonNameOid, der(utf8String, Buffer.from("test")));
  const name = der(sequence, der(set, commonName));
  const dates = ["200101000000Z", "491231235959Z"].map((date) => der(utcTime, Buffer.from(date)));
  const constraints = der(sequence, basicConstraintsOid, der(octetString, isCaConstraint));
  const address = der(octetString, der(sequence, loopbackAddress));
  const altNames = der(sequence, subjectAltNameOid, address);
  const body = der(
    sequence,
    version3,
    serialNumber1,
    algorithm,
    name,
    der(sequence, ...dates),
    name,
    publicKey.export({ type: "spki", format: "der" }),
    der(extensions, der(sequence, constraints, altNames)),
  );
  const signature = der(bitString, noUnusedBits, sign("sha256", body, privateKey));
  const text = der(sequence, body, algorithm, signature).toString("base64");
  const lines = text.match(/.{1,64}/g) ?? [];
  return {
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    cert: ["-----BEGIN CERTIFICATE-----", ...lines, "-----END CERTIFICATE-----", ""].join("\n"),
  };
}

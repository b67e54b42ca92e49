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

const sequence = 0x30;
const octets = 0x04;

function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  const { length } = content;
  const size = length < 128 ? [length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

function bytes(hex: string): Buffer {
  return Buffer.from(hex, "hex");
}

export function makeTestCertificate(): TestCertificate {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const algorithm = der(sequence, bytes("06082a8648ce3d040302"));
  const commonName = der(sequence, bytes("0603550403"), der(0x0c, Buffer.from("test")));
  const name = der(sequence, der(0x31, commonName));
  const dates = ["200101000000Z", "491231235959Z"].map((date) => der(0x17, Buffer.from(date)));
  const isAuthority = der(sequence, bytes("0603551d13"), der(octets, bytes("30030101ff")));
  const address = der(octets, der(sequence, bytes("87047f000001")));
  const names = der(sequence, bytes("0603551d11"), address);
  const body = der(
    sequence,
    bytes("a003020102"),
    bytes("020101"),
    algorithm,
    name,
    der(sequence, ...dates),
    name,
    publicKey.export({ type: "spki", format: "der" }),
    der(0xa3, der(sequence, isAuthority, names)),
  );
  const signature = der(0x03, bytes("00"), sign("sha256", body, privateKey));
  const text = der(sequence, body, algorithm, signature).toString("base64");
  const lines = text.match(/.{1,64}/g) ?? [];
  return {
    key: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    cert: ["-----BEGIN CERTIFICATE-----", ...lines, "-----END CERTIFICATE-----", ""].join("\n"),
  };
}

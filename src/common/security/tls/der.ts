/** Encodes and signs X.509 certificates, whose binary format is DER. */
import { createHash, type KeyObject, sign } from "node:crypto";
import { isIP } from "node:net";

import { comparableAddress, hostPortText } from "../../base/host-port.js";

export interface CertificateFields {
  readonly serial: string;
  readonly subject: string;
  readonly publicKey: KeyObject;
  readonly notBefore: Date;
  readonly notAfter: Date;
  /** All extensions except the key IDs. */
  readonly extensions: readonly Buffer[];
}

export interface Issuer {
  readonly subject: string;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  objectId: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Object identifiers in DER, without tag and length. */
const ids = {
  commonName: "550403",
  subjectKeyId: "551d0e",
  keyUsage: "551d0f",
  alternativeNames: "551d11",
  basicConstraints: "551d13",
  authorityKeyId: "551d23",
  extendedKeyUsage: "551d25",
  serverAuth: "2b06010505070301",
  clientAuth: "2b06010505070302",
  ecdsaWithSha256: "2a8648ce3d040302",
  sha256WithRsa: "2a864886f70d01010b",
} as const;

/**
 * Returns an X.509 certificate (RFC 5280) in PEM format. DER tags from 0x80 on are
 * context-specific: 0xa0 version, 0xa3 extensions, 0x80 key ID, 0x82 DNS name, 0x86 URI, 0x87 IP
 * address.
 */
export function certificate(content: CertificateFields, issuer: Issuer): string {
  const algorithm =
    issuer.privateKey.asymmetricKeyType === "rsa"
      ? sequence(objectId("sha256WithRsa"), tagged(tags.null))
      : sequence(objectId("ecdsaWithSha256"));
  const keyIds = [
    extension("subjectKeyId", tagged(tags.octetString, keyIdOf(content.publicKey))),
    extension("authorityKeyId", sequence(tagged(0x80, keyIdOf(issuer.publicKey)))),
  ];
  const body = sequence(
    tagged(0xa0, tagged(tags.integer, Buffer.from([2]))),
    tagged(tags.integer, Buffer.from(content.serial, "hex")),
    algorithm,
    nameOf(issuer.subject),
    sequence(time(content.notBefore), time(content.notAfter)),
    nameOf(content.subject),
    content.publicKey.export({ format: "der", type: "spki" }),
    tagged(0xa3, sequence(...content.extensions, ...keyIds)),
  );
  const signature = sign("sha256", body, issuer.privateKey);
  const bytes = sequence(body, algorithm, bitString(signature, 0));
  const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
  return ["-----BEGIN CERTIFICATE-----", ...lines, "-----END CERTIFICATE-----", ""].join("\n");
}

export function extension(id: keyof typeof ids, value: Buffer, isCritical = false): Buffer {
  const critical = isCritical ? [tagged(tags.boolean, Buffer.from([0xff]))] : [];
  return sequence(objectId(id), ...critical, tagged(tags.octetString, value));
}

export function alternativeNames(uri: string | undefined, hosts: readonly string[]): Buffer {
  const uris = uri === undefined ? [] : [tagged(0x86, Buffer.from(uri))];
  return extension("alternativeNames", sequence(...uris, ...hosts.map(hostName)));
}

function hostName(host: string): Buffer {
  return isIP(host) === 0
    ? tagged(0x82, Buffer.from(host))
    : tagged(0x87, Buffer.from(addressBytes(host)));
}

function addressBytes(address: string): number[] {
  const [plain = ""] = comparableAddress(hostPortText({ host: address, port: 0 })).split(" ");
  if (!plain.includes(":")) return plain.split(".").map(Number);
  return plain.split(":").flatMap((group) => {
    const value = Number.parseInt(group, 16);
    return [value >> 8, value & 255];
  });
}

function keyIdOf(key: KeyObject): Buffer {
  const bytes = key.export({ format: "der", type: "spki" });
  return createHash("sha256").update(bytes).digest().subarray(0, 20);
}

function nameOf(subject: string): Buffer {
  const name = tagged(tags.utf8String, Buffer.from(subject));
  return sequence(tagged(tags.set, sequence(objectId("commonName"), name)));
}

/** RFC 5280 requires UTCTime (two-digit years) before 2050, and GeneralizedTime from then on. */
function time(date: Date): Buffer {
  const digits = `${date.toISOString().replace(/\D/g, "").slice(0, 14)}Z`;
  return date.getUTCFullYear() < 2050
    ? tagged(tags.utcTime, Buffer.from(digits.slice(2)))
    : tagged(tags.generalizedTime, Buffer.from(digits));
}

export function objectId(id: keyof typeof ids): Buffer {
  return tagged(tags.objectId, Buffer.from(ids[id], "hex"));
}

export function bitString(bytes: Buffer, unusedBits: number): Buffer {
  return tagged(tags.bitString, Buffer.from([unusedBits]), bytes);
}

export function sequence(...parts: readonly Buffer[]): Buffer {
  return tagged(tags.sequence, ...parts);
}

/** Encodes a DER value: tag, length (from 128 on, preceded by its number of bytes), content. */
export function tagged(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  if (length < 0x80) return Buffer.concat([Buffer.from([tag, length]), content]);
  const digits = length.toString(16);
  const bytes = Buffer.from(digits.padStart(digits.length + (digits.length % 2), "0"), "hex");
  return Buffer.concat([Buffer.from([tag, 0x80 | bytes.length]), bytes, content]);
}

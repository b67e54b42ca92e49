/**
 * Builds X.509 certificates in DER. Tests use it for cases that `quidditch-admin tls issue` never
 * produces: missing key usages, expired CAs, weak keys and intermediate CAs.
 */
import {
  createHash,
  generateKeyPairSync,
  randomBytes,
  sign,
  type KeyObject,
  type KeyPairKeyObjectResult,
} from "node:crypto";

/** Key usages (RFC 5280, 4.2.1.3) as the first byte of the bit string. */
const keyUsages = { digitalSignature: 0x80, keyCertSign: 0x04, crlSign: 0x02 } as const;
/** Object identifiers of the extended key usages, as DER in hexadecimal. */
const extendedUsages = {
  serverAuth: "06082b06010505070301",
  clientAuth: "06082b06010505070302",
} as const;

export interface CertificateOptions {
  readonly name: string; // Common name (CN) of the subject.
  /** Omitted for a self-signed certificate. */
  readonly issuer?: IssuedCertificate | undefined;
  readonly isCa?: boolean;
  readonly keyUsages?: readonly (keyof typeof keyUsages)[];
  /** If omitted, the certificate has no extKeyUsage extension, and so allows any purpose. */
  readonly extendedUsages?: readonly (keyof typeof extendedUsages)[] | undefined;
  /** Subject alternative name, such as `quidditch://c/master/m1`. */
  readonly uri?: string | undefined;
  /** Start and end of the validity, in days from now. */
  readonly fromDays?: number;
  readonly toDays?: number;
  readonly keys?: KeyPairKeyObjectResult;
  /** Serial number in hexadecimal digits, two for each byte. Default: a random positive number. */
  readonly serial?: string;
}

/** `cert` and `key` are in PEM format. */
export interface IssuedCertificate {
  readonly name: string;
  readonly cert: string;
  readonly key: string;
  readonly keys: KeyPairKeyObjectResult;
}

const tags = { integer: 0x02, bitString: 0x03, octetString: 0x04, sequence: 0x30, set: 0x31 };
const utf8StringTag = 0x0c;
const generalizedTimeTag = 0x18;
const extensionsTag = 0xa3;
const dayMs = 86_400_000;

export function newCertificate(options: CertificateOptions): IssuedCertificate {
  const { name, fromDays = -1, toDays = 40 } = options;
  const keys = options.keys ?? generateKeyPairSync("ec", { namedCurve: "P-256" });
  const issuer = options.issuer ?? { name, keys };
  const { asymmetricKeyType } = issuer.keys.privateKey;
  // DER of the OID sha256WithRSAEncryption (with NULL parameters) or ecdsa-with-SHA256.
  const oid = asymmetricKeyType === "rsa" ? "06092a864886f70d01010b0500" : "06082a8648ce3d040302";
  const algorithm = sequence(hex(oid));
  const body = sequence(
    hex("a003020102"), // Version 3.
    // The first byte 0x40 makes the number positive.
    der(tags.integer, hex(options.serial ?? `40${randomBytes(8).toString("hex")}`)),
    algorithm,
    distinguishedName(issuer.name),
    sequence(generalizedTime(fromDays), generalizedTime(toDays)),
    distinguishedName(name),
    publicKeyInfo(keys.publicKey),
    der(extensionsTag, sequence(...extensions(options, keys, issuer.keys))),
  );
  // A bit string begins with the number of its unused bits.
  const signature = der(tags.bitString, hex("00"), sign("sha256", body, issuer.keys.privateKey));
  return {
    name,
    keys,
    cert: pem(sequence(body, algorithm, signature)),
    key: keys.privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
  };
}

function extensions(
  options: CertificateOptions,
  subject: KeyPairKeyObjectResult,
  issuer: KeyPairKeyObjectResult,
): Buffer[] {
  const { isCa = false, uri } = options;
  const usages = options.keyUsages ?? (isCa ? ["keyCertSign", "crlSign"] : ["digitalSignature"]);
  const usageBits = usages.reduce((sum, usage) => sum | keyUsages[usage], 0);
  const extended = (options.extendedUsages ?? []).map((usage) => hex(extendedUsages[usage]));
  const altNames = [
    ...(uri === undefined ? [] : [der(0x86, Buffer.from(uri))]), // URI
    der(0x82, Buffer.from("localhost")), // DNS name
    der(0x87, Buffer.from([127, 0, 0, 1])), // IP address
  ];
  const subjectKeyId = der(tags.octetString, keyId(subject.publicKey));
  return [
    extension("0603551d13", sequence(...(isCa ? [hex("0101ff")] : []))), // basicConstraints: CA
    extension("0603551d0f", der(tags.bitString, Buffer.from([0, usageBits]))), // keyUsage
    // extKeyUsage:
    ...(extended.length === 0 ? [] : [extension("0603551d25", sequence(...extended))]),
    ...(isCa ? [] : [extension("0603551d11", sequence(...altNames))]), // subjectAltName
    extension("0603551d0e", subjectKeyId), // subjectKeyIdentifier
    extension("0603551d23", sequence(der(0x80, keyId(issuer.publicKey)))), // authorityKeyIdentifier
  ];
}

function extension(oidHex: string, value: Buffer): Buffer {
  return sequence(hex(oidHex), der(tags.octetString, value));
}

function distinguishedName(name: string): Buffer {
  const commonName = sequence(hex("0603550403"), der(utf8StringTag, Buffer.from(name)));
  return sequence(der(tags.set, commonName));
}

function generalizedTime(days: number): Buffer {
  const date = new Date(Date.now() + days * dayMs);
  const digits = date.toISOString().replace(/\D/g, "").slice(0, "YYYYMMDDhhmmss".length);
  return der(generalizedTimeTag, Buffer.from(`${digits}Z`));
}

function publicKeyInfo(key: KeyObject): Buffer {
  return key.export({ type: "spki", format: "der" });
}

function keyId(key: KeyObject): Buffer {
  return createHash("sha1").update(publicKeyInfo(key)).digest();
}

function sequence(...contents: readonly Uint8Array[]): Buffer {
  return der(tags.sequence, ...contents);
}

/** Encodes tag, length and content. A length of 128 or more is written as 0x82 and two bytes. */
function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  const { length } = content;
  const lengthBytes = length < 128 ? [length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...lengthBytes]), content]);
}

function hex(digits: string): Buffer {
  return Buffer.from(digits, "hex");
}

function pem(bytes: Buffer): string {
  const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
  return ["-----BEGIN CERTIFICATE-----", ...lines, "-----END CERTIFICATE-----", ""].join("\n");
}

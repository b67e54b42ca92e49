/**
 * Builds X.509 certificates for cases that `quidditch-admin tls issue` never produces: missing key
 * usages, expired CAs, weak keys and intermediate CAs.
 */
import { generateKeyPairSync, randomBytes, type KeyObject } from "node:crypto";

import * as der from "../../../../src/common/security/tls/der.js";

/** Key usages (RFC 5280, 4.2.1.3) as the first byte of the bit string. */
const keyUsageBits = { digitalSignature: 0x80, keyCertSign: 0x04, crlSign: 0x02 } as const;

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export interface CertificateOptions {
  readonly name: string; // Common name (CN) of the subject.
  /** Omitted for a self-signed certificate. */
  readonly issuer?: IssuedCertificate | undefined;
  readonly isCa?: boolean;
  readonly keyUsages?: readonly (keyof typeof keyUsageBits)[];
  /** If omitted, the certificate has no extKeyUsage extension, and so allows any purpose. */
  readonly extendedUsages?: readonly ("serverAuth" | "clientAuth")[] | undefined;
  /** Subject alternative name, such as `quidditch://c/master/m1`. */
  readonly uri?: string | undefined;
  /** Start and end of the validity, in days from now. Default: from -1 (yesterday) to 40. */
  readonly fromDays?: number;
  readonly toDays?: number;
  readonly keys?: KeyPair;
  /** Serial number in hexadecimal digits, two for each byte. Default: a random positive number. */
  readonly serial?: string;
}

export interface IssuedCertificate {
  readonly name: string;
  readonly cert: string; // PEM.
  readonly key: string; // The private key of `keys`, as PEM.
  readonly keys: KeyPair;
}

const dayMs = 86_400_000;

export function newCertificate(options: CertificateOptions): IssuedCertificate {
  const { name, fromDays = -1, toDays = 40 } = options;
  const keys = options.keys ?? generateKeyPairSync("ec", { namedCurve: "P-256" });
  const issuer = options.issuer ?? { name, keys };
  const fields = {
    // The first byte 0x40 makes the number positive.
    serial: options.serial ?? `40${randomBytes(8).toString("hex")}`,
    subject: name,
    publicKey: keys.publicKey,
    notBefore: new Date(Date.now() + fromDays * dayMs),
    notAfter: new Date(Date.now() + toDays * dayMs),
    extensions: extensionsOf(options),
  };
  const cert = der.certificate(fields, { subject: issuer.name, ...issuer.keys });
  const key = keys.privateKey.export({ type: "pkcs8", format: "pem" });
  return { name, keys, cert, key };
}

function extensionsOf(options: CertificateOptions): Buffer[] {
  const { isCa = false, uri } = options;
  const usages = options.keyUsages ?? (isCa ? ["keyCertSign", "crlSign"] : ["digitalSignature"]);
  const usageByte = usages.reduce((bits, usage) => bits | keyUsageBits[usage], 0);
  const purposeIds = (options.extendedUsages ?? []).map(der.objectId);
  const derTrue = der.tagged(der.tags.boolean, Buffer.from([0xff]));
  const constraints = isCa ? [derTrue] : []; // The field `cA`, which defaults to false.
  return [
    der.extension("basicConstraints", der.sequence(...constraints)),
    der.extension("keyUsage", der.bitString(Buffer.from([usageByte]), 0)), // 0 unused bits.
    ...(purposeIds.length === 0
      ? []
      : [der.extension("extendedKeyUsage", der.sequence(...purposeIds))]),
    ...(isCa ? [] : [der.alternativeNames(uri, ["localhost", "127.0.0.1"])]),
  ];
}

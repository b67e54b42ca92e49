/**
 * A small certificate authority in a directory, for `quidditch-admin` and the demo. Each
 * certificate gets a subdirectory, which the operator copies to one machine.
 */
import {
  createPrivateKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  X509Certificate,
} from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { exitCode, FatalError } from "../../base/errors.js";
import * as der from "./der.js";
import { identityUri, isUriHost, type Role } from "./identity.js";
import { dayMs } from "./limits.js";

export const fileNames = {
  authority: "ca.crt",
  certificate: "tls.crt",
  key: "tls.key",
  revoked: "revoked.txt",
} as const;

export interface IssuedCertificate {
  readonly name: string;
  readonly role: Role;
  readonly hosts: readonly string[];
  /** Serial number in hexadecimal digits. */
  readonly serial: string;
  /** Time of the expiry in ISO 8601, which is also the format of the time in `revoked`. */
  readonly expires: string;
  readonly revoked?: string;
}

export interface CertificateRequest {
  readonly role: Role;
  readonly name: string;
  /**
   * Names and addresses of the machine. If empty, the hosts of the previous certificate for `name`
   * are used or, if there is none, `name` itself.
   */
  readonly hosts: readonly string[];
  readonly days: number;
}

interface Inventory {
  readonly cluster: string;
  readonly certificates: readonly IssuedCertificate[];
}

const authorityDays = 3650;
/** Certificates are backdated by this much, because the clocks of other machines may be behind. */
const skewMs = 3_600_000;
const keyFile = "ca.key";
const inventoryFile = "certificates.json";

export class CertificateAuthority {
  readonly #directory: string;
  readonly #nowMs: () => number;
  #inventory: Inventory;

  private constructor(directory: string, nowMs: () => number, inventory: Inventory) {
    this.#directory = directory;
    this.#nowMs = nowMs;
    this.#inventory = inventory;
  }

  /** @throws FatalError if the folder already has a CA, or certificates cannot have the name. */
  static create(directory: string, cluster: string, nowMs: () => number): CertificateAuthority {
    if (!isUriHost(cluster)) {
      throw refusal(
        `cannot create a CA for the cluster ${cluster}: certificates contain the name as the ` +
          "host of a URI, and Go programs cannot read this one. Choose a name without ':', '..' " +
          "or a final '.', and use it for --name and cluster_name",
      );
    }
    if (existsSync(join(directory, keyFile))) {
      throw refusal(`${directory} already has a CA; nothing was changed`);
    }
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const subject = `${cluster} authority`;
    const keys = newKeys();
    const certificate = makeCertificate(
      {
        serial: newSerial(),
        subject,
        publicKey: keys.publicKey,
        names: undefined,
        ...validity(nowMs(), authorityDays),
      },
      { subject, ...keys },
    );
    const authority = new CertificateAuthority(directory, nowMs, { cluster, certificates: [] });
    authority.#write(fileNames.authority, certificate);
    authority.#write(keyFile, pemOf(keys.privateKey));
    authority.#save([]);
    return authority;
  }

  /** @throws FatalError if the folder has no CA. */
  static open(directory: string, nowMs: () => number): CertificateAuthority {
    const path = join(directory, inventoryFile);
    if (!existsSync(path)) {
      throw refusal(`${directory} has no CA: create one with 'quidditch-admin tls init'`);
    }
    return new CertificateAuthority(
      directory,
      nowMs,
      JSON.parse(readFileSync(path, "utf8")) as Inventory,
    );
  }

  get certificates(): readonly IssuedCertificate[] {
    return this.#inventory.certificates;
  }

  /**
   * Previous certificates with the same name stay valid until they expire.
   *
   * @returns the folder of the certificate.
   * @throws FatalError if the name was issued with another role, or is a file name of the CA.
   */
  issue({ role, name, hosts, days }: CertificateRequest): string {
    const last = this.certificates.findLast((one) => one.name === name);
    if (last !== undefined && last.role !== role) {
      throw refusal(`${name} is already the name of a ${last.role}: choose another name`);
    }
    if ([...Object.values<string>(fileNames), keyFile, inventoryFile].includes(name)) {
      throw refusal(`${name} is the name of a file of the CA: choose another name`);
    }
    const allHosts = hosts.length > 0 ? hosts : (last?.hosts ?? [name]);
    const { cluster } = this.#inventory;
    const keys = newKeys();
    const serial = newSerial();
    const times = validity(this.#nowMs(), days);
    const certificate = makeCertificate(
      {
        serial,
        subject: name,
        publicKey: keys.publicKey,
        ...times,
        names: { uri: identityUri({ cluster, role, name }), hosts: allHosts },
      },
      {
        subject: `${cluster} authority`,
        publicKey: new X509Certificate(this.#read(fileNames.authority)).publicKey,
        privateKey: createPrivateKey(this.#read(keyFile)),
      },
    );
    const folder = join(this.#directory, name);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const expires = times.notAfter.toISOString();
    // Records the certificate before writing it, because an unrecorded one could not be revoked.
    this.#save([...this.certificates, { name, role, hosts: allHosts, serial, expires }]);
    this.#write(join(name, fileNames.authority), this.#read(fileNames.authority));
    this.#write(join(name, fileNames.key), pemOf(keys.privateKey));
    this.#write(join(name, fileNames.certificate), certificate);
    return folder;
  }

  /**
   * Revokes all certificates of a name, and returns the path of the file with the revoked serial
   * numbers, which the masters' TLS listeners read.
   *
   * @throws FatalError if there is no certificate.
   */
  revoke(name: string): string {
    const revoked = new Date(this.#nowMs()).toISOString();
    if (!this.certificates.some((one) => one.name === name)) {
      throw refusal(`there is no certificate for ${name}; see 'quidditch-admin tls list'`);
    }
    this.#save(this.certificates.map((one) => (one.name === name ? { revoked, ...one } : one)));
    return join(this.#directory, fileNames.revoked);
  }

  /** Writes the list of certificates, and copies the revocation list to each existing folder. */
  #save(certificates: readonly IssuedCertificate[]): void {
    this.#inventory = { ...this.#inventory, certificates };
    this.#write(inventoryFile, `${JSON.stringify(this.#inventory, null, 2)}\n`);
    const lines = certificates
      .filter((one) => one.revoked !== undefined)
      .map((one) => `${one.serial} # ${one.role} ${one.name}, ${one.revoked ?? ""}\n`);
    const text = `# Serial numbers of revoked certificates.\n${lines.join("")}`;
    const folders = new Set(["", ...certificates.map((one) => one.name)]);
    for (const folder of folders) {
      if (!existsSync(join(this.#directory, folder))) continue;
      this.#write(join(folder, fileNames.revoked), text);
    }
  }

  #read(name: string): string {
    return readFileSync(join(this.#directory, name), "utf8");
  }

  /**
   * Uses a rename, so that other processes never read half of a file. Only the owner can read keys.
   */
  #write(name: string, text: string): void {
    const path = join(this.#directory, name);
    const mode = name.endsWith(".key") ? 0o600 : 0o644;
    writeFileSync(`${path}.new`, text, { mode });
    renameSync(`${path}.new`, path);
  }
}

function validity(nowMs: number, days: number): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(nowMs - skewMs), notAfter: new Date(nowMs + days * dayMs) };
}

function newKeys(): { readonly publicKey: KeyObject; readonly privateKey: KeyObject } {
  return generateKeyPairSync("ec", { namedCurve: "P-256" });
}

function pemOf(key: KeyObject): string {
  return key.export({ format: "pem", type: "pkcs8" });
}

function refusal(text: string): FatalError {
  return new FatalError(exitCode.bug, text);
}

/** `names` are the subject alternative names, or undefined for the certificate of a CA. */
interface CertificateContent extends Omit<der.CertificateFields, "extensions"> {
  readonly names: { readonly uri: string; readonly hosts: readonly string[] } | undefined;
}

function makeCertificate(content: CertificateContent, issuer: der.Issuer): string {
  return der.certificate({ ...content, extensions: extensionsOf(content) }, issuer);
}

/** Returns a random serial number that is positive and has no leading zeros. */
function newSerial(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString("hex").toUpperCase();
}

function extensionsOf({ names }: CertificateContent): Buffer[] {
  if (names === undefined) {
    const isAuthority = der.tagged(der.tags.boolean, Buffer.from([0xff]));
    const pathLength = der.tagged(der.tags.integer, Buffer.from([0]));
    return [
      der.extension("basicConstraints", der.sequence(isAuthority, pathLength), true),
      // keyCertSign and cRLSign: bits 5 and 6.
      der.extension("keyUsage", der.bitString(Buffer.from([0b0000_0110]), 1), true),
    ];
  }
  return [
    der.extension("basicConstraints", der.sequence(), true),
    // digitalSignature: bit 0.
    der.extension("keyUsage", der.bitString(Buffer.from([0b1000_0000]), 7), true),
    der.extension(
      "extendedKeyUsage",
      der.sequence(der.objectId("serverAuth"), der.objectId("clientAuth")),
    ),
    der.alternativeNames(names.uri, names.hosts),
  ];
}

/**
 * Reads the identity of a certificate's holder from the URI `quidditch://CLUSTER/ROLE/NAME` in its
 * subject alternative names, and decides whether that holder is accepted. Host names are not
 * sufficient, because they do not contain a role.
 *
 * Each connection is checked, because TLS session resumption is disabled.
 */
import type { X509Certificate } from "node:crypto";

import { type AccessRole, accessRoles } from "../../base/access-role.js";
import { commandLine } from "../../base/text.js";

/**
 * The role `client` predates the finer roles in `AccessRole`, and has the permissions of an
 * administrator.
 */
export type Role = "master" | "client" | AccessRole;

export const roles: readonly Role[] = ["master", "client", ...accessRoles];

export interface Identity {
  readonly cluster: string;
  readonly role: Role;
  readonly name: string;
}

const scheme = "quidditch://";

export function identityUri({ cluster, role, name }: Identity): string {
  return `${scheme}${cluster}/${role}/${name}`;
}

/**
 * True if the name is valid as the host of a URI, with an optional port. Go's TLS library, which
 * data nodes use, cannot parse a certificate with any other name in that position.
 */
export function isUriHost(cluster: string): boolean {
  return /^[\w-]+(?:\.[\w-]+)*(?::\d*)?$/.test(cluster);
}

/** Returns undefined if the certificate has no such URI, or more than one. */
export function identityOf(certificate: X509Certificate): Identity | undefined {
  // Node.js quotes names that contain a comma, so splitting at commas cannot turn one name into
  // two.
  const names = certificate.subjectAltName?.split(", ") ?? [];
  const [uri, ...others] = names.filter((name) => name.startsWith(`URI:${scheme}`));
  if (uri === undefined || others.length > 0) return undefined;
  const [, cluster, role, name] = /^URI:quidditch:\/\/([^/]+)\/([^/]+)\/([^/]+)$/.exec(uri) ?? [];
  const known = roles.find((one) => one === role);
  if (cluster === undefined || known === undefined || name === undefined) return undefined;
  return { cluster, role: known, name };
}

/** Returns the arguments of `quidditch-admin` that issue a new certificate for this holder. */
export function renewalOf({ role, name }: Pick<Identity, "role" | "name">): string {
  if (role === "master" || role === "node" || role === "client")
    return commandLine`tls issue ${role} ${name}`;
  return commandLine`tls issue client ${name} --role ${role}`;
}

export interface TlsRefusal {
  /** Short text that is identical for all connections with the same cause. */
  readonly reason: string;
  readonly subject?: string | undefined;
  readonly remedy?: string | undefined;
}

export interface Expected {
  /** Undefined accepts every cluster. */
  readonly cluster: string | undefined;
  readonly roles: readonly Role[];
  /** Undefined accepts every name. */
  readonly name?: string | undefined;
}

/** Returns undefined if the holder of the certificate may connect. */
export function refusalOf(
  certificate: X509Certificate,
  expected: Expected,
  revocations: Revocations,
): TlsRefusal | undefined {
  const identity = identityOf(certificate);
  const subject = identity === undefined ? certificate.subject : identityUri(identity);
  if (isRevoked(certificate, revocations)) {
    return { reason: "its certificate was revoked", subject };
  }
  const reason = identityMismatch(identity, expected);
  return reason === undefined ? undefined : { reason, subject };
}

interface Revocations {
  readonly revokedSerials: ReadonlySet<string>;
}

export function isRevoked(certificate: X509Certificate, { revokedSerials }: Revocations): boolean {
  return revokedSerials.has(comparableSerial(certificate.serialNumber));
}

function identityMismatch(identity: Identity | undefined, expected: Expected): string | undefined {
  if (identity === undefined) return "its certificate names no role in a cluster";
  const { cluster, roles, name } = expected;
  if (cluster !== undefined && identity.cluster !== cluster) {
    return "its certificate is for another cluster";
  }
  if (!roles.includes(identity.role)) return `its certificate has the role ${identity.role}`;
  return name === undefined || identity.name === name
    ? undefined
    : "its certificate is for another name";
}

export function comparableSerial(serial: string): string {
  return serial.toUpperCase().replace(/^0+(?=.)/, "");
}

/**
 * Passes the certificates of a client from a data node to a master, in an HTTP header. The master
 * checks them itself, so a node can only act for a client whose certificate it has.
 */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";

import { type Caller, certifiedCaller } from "../access/callers.js";
import { hasUsage, isTrustedAt } from "./certificate-checks.js";
import { identityOf, refusalOf, roles } from "./identity.js";
import type { TlsFiles } from "./tls-files.js";

const chainLengthMax = 5;
/** Every data node receives the certificates of masters and of other data nodes. */
const clientRoles = roles.filter((role) => role !== "master" && role !== "node");

/** Returns the certificate of the peer and its issuers, as a list of Base64 texts. */
export function chainOfPeer(connection: TLSSocket): string {
  const texts = new Set<string>();
  let next: Partial<DetailedPeerCertificate> | undefined = connection.getPeerCertificate(true);
  for (let count = 0; next?.raw !== undefined && count < chainLengthMax; count += 1) {
    texts.add(next.raw.toString("base64"));
    next = next.issuerCertificate;
  }
  return [...texts].join(",");
}

/** Returns undefined if the master does not accept this result of {@link chainOfPeer}. */
export function callerOfChain(
  text: string,
  { tlsFiles, cluster }: { readonly tlsFiles: TlsFiles; readonly cluster: string },
  nowMs: number,
): Caller | undefined {
  const [first, ...issuers] = certificatesOf(text);
  if (first === undefined || !hasUsage(first, "clientAuth")) return undefined;
  if (!isTrustedAt([first, ...issuers], tlsFiles.cas, nowMs)) return undefined;
  if (refusalOf(first, { cluster, roles: clientRoles }, tlsFiles) !== undefined) return undefined;
  const identity = identityOf(first);
  return identity && certifiedCaller(identity);
}

function certificatesOf(text: string): X509Certificate[] {
  try {
    const parts = text.split(",", chainLengthMax);
    return parts.map((part) => new X509Certificate(Buffer.from(part, "base64")));
  } catch {
    return [];
  }
}

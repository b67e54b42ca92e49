/**
 * Checks the certificates of this process, to report problems before peers reject them: the path to
 * a trusted CA, the permitted usage, revocation and the time of validity. `TlsFiles` is the parsed
 * content of the TLS files.
 *
 * An expired certificate does not prevent a start. So `checkMasterCertificate` and
 * `checkHttpCertificate` ignore the time, and `validityProblems` reports an expiry.
 */
import type { X509Certificate } from "node:crypto";

import type { FindingKind } from "../../base/finding-kinds.js";
import { isRevoked, renewalOf } from "./identity.js";
import { dayMs } from "./limits.js";
import {
  type FileProblem,
  type TlsFiles,
  RejectedFile,
  type TlsPaths,
  unsupported,
} from "./tls-files.js";
import { newContext, tryHandshake } from "./secure-context.js";

export interface MasterName {
  readonly clusterName: string;
  readonly nodeId: string;
}

const usageIds = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;
type Usage = keyof typeof usageIds;

type Problem = Pick<FileProblem, "reason" | "advice"> & Partial<FileProblem>;

/**
 * Checks the certificate for ports 9300 and 9301, where a master is both server and client.
 *
 * @throws RejectedFile if other masters with the same CA file would reject it.
 */
export async function checkMasterCertificate(
  paths: TlsPaths,
  tlsFiles: TlsFiles,
  { clusterName, nodeId, nowMs }: MasterName & { readonly nowMs: number },
): Promise<void> {
  const { chain, cas, identity, context } = tlsFiles;
  const path = paths.cert ?? "";
  const name = identity?.role === "master" ? identity.name : nodeId;
  const commands = [renewalOf({ role: "master", name })];
  const uri = `quidditch://${clusterName}/master/${name}`;
  if (chain === undefined || identity?.role !== "master") {
    const reason = `this is not the certificate of a master: it must contain the URI ${uri}`;
    throw new RejectedFile(path, { reason, commands });
  }
  if (identity.cluster !== clusterName) {
    const reason = `the certificate is for the cluster ${identity.cluster}, but cluster_name is ${clusterName}`;
    throw new RejectedFile(path, { reason, advice: `issue one with the URI ${uri}`, commands });
  }
  const untrusted = trustProblem(paths, tlsFiles, nowMs);
  if (untrusted !== undefined) throw new RejectedFile(path, { commands, ...untrusted });
  const { certificates } = pathToCa(chain, cas, nowMs);
  const missingUsage = missingUsageText(certificates, ["serverAuth", "clientAuth"]);
  if (missingUsage !== undefined) {
    const reason = `${missingUsage}, which ports 9300 (Raft) and 9301 (gRPC) require`;
    const advice = "issue a certificate with the extended key usages serverAuth and clientAuth";
    throw new RejectedFile(path, { reason, advice, commands });
  }
  const result = await tryHandshake(context, context).catch((thrown: unknown) => {
    throw unsupported(path, thrown);
  });
  const code = [result.byClient, result.byServer].find((one) => !acceptedCodes.has(one));
  if (code !== undefined) throw new RejectedFile(path, { ...handshakeProblem(code), commands });
}

/**
 * Checks a certificate for the HTTP port. Any CA may have issued it.
 *
 * @throws RejectedFile if no client would accept it.
 */
export async function checkHttpCertificate(paths: TlsPaths, tlsFiles: TlsFiles): Promise<void> {
  const { chain, context } = tlsFiles;
  const path = paths.cert ?? "";
  if (chain === undefined) return;
  if (!hasUsage(chain[0], "serverAuth")) {
    const reason =
      "the certificate lacks the extended key usage serverAuth, which tls.http requires";
    throw new RejectedFile(path, { reason, advice: "issue a certificate with this usage" });
  }
  const client = newContext(chain);
  const { byClient } = await tryHandshake(context, client).catch((thrown: unknown) => {
    throw unsupported(path, thrown);
  });
  if (!acceptedCodes.has(byClient)) throw new RejectedFile(path, handshakeProblem(byClient));
}

/**
 * Result codes of the trial handshake that are accepted, where "" means success. Errors about the
 * validity period are accepted because OpenSSL uses the system clock, and `validityProblems`
 * reports them using the injected clock.
 */
const acceptedCodes: ReadonlySet<string> = new Set(["", "CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"]);

function handshakeProblem(code: string): Problem {
  const isUsage = code === "INVALID_PURPOSE";
  return {
    reason: isUsage
      ? "the key usage of this certificate or of its CA does not permit TLS"
      : `other masters would reject this certificate (${code})`,
    advice: "issue one with the key usage digitalSignature, from a CA with CA:TRUE and keyCertSign",
  };
}

function missingUsageText(
  certificates: readonly X509Certificate[],
  usages: readonly Usage[],
): string | undefined {
  for (const certificate of certificates) {
    const missing = usages.filter((usage) => !hasUsage(certificate, usage));
    if (missing.length === 0) continue;
    const owner =
      certificate === certificates[0] ? "the certificate" : `its CA ${nameOf(certificate)}`;
    return `${owner} lacks the extended key usage ${missing.join(" and ")}`;
  }
  return undefined;
}

/** A certificate without the extension "extended key usage" is valid for every usage. */
export function hasUsage(certificate: X509Certificate, usage: Usage): boolean {
  const usages = certificate.keyUsage as readonly string[] | undefined;
  return usages === undefined || usages.includes(usageIds[usage]);
}

/** Explains why the certificate has no path to a trusted CA, or returns undefined if it has one. */
export function trustProblem(
  paths: TlsPaths,
  { cas, chain }: TlsFiles,
  nowMs: number,
): Problem | undefined {
  if (chain === undefined) return undefined;
  const { certificates, isTrusted } = pathToCa(chain, cas, nowMs);
  if (isTrusted) return undefined;
  const last = certificates.at(-1) ?? certificates[0];
  const issuer = nameOf({ subject: last.issuer });
  const nonCaSigner = [...cas, ...chain].find((one) => one !== last && hasSigned(one, last));
  if (nonCaSigner !== undefined) {
    return {
      reason: `${issuer} has issued this certificate, but it is not a CA: its key usage lacks keyCertSign`,
      advice: "create a CA with this key usage, and issue the certificates of all masters from it",
    };
  }
  if (isSelfSigned(last) && certificates.length === 1) {
    return {
      reason: `the certificate is self-signed, and ${paths.ca} does not have it`,
      advice: "issue a certificate from a CA in that file",
    };
  }
  const isRecreated = cas.some(({ subject }) => subject === last.issuer);
  if (isRecreated || isSelfSigned(last)) {
    const other = isRecreated
      ? `a different CA with the same name, ${issuer},`
      : `the CA ${issuer}`;
    return {
      reason: `${other} has issued this certificate, and ${paths.ca} does not have that CA`,
      advice:
        "add the CA to that file on every master, or issue a certificate from a CA in the file",
    };
  }
  return {
    reason: `the certificate of its issuer ${issuer} is missing: it is neither in this file nor in ${paths.ca}`,
    advice:
      `if ${issuer} is an intermediate CA, append its certificate to this file; otherwise add it to ` +
      `${paths.ca} on every master`,
    commands: [],
  };
}

function nameOf({ subject }: { readonly subject: string }): string {
  return subject.replaceAll("\n", ", ");
}

interface CertificatePath {
  readonly certificates: readonly [X509Certificate, ...X509Certificate[]];
  readonly isTrusted: boolean;
}

/** Exceeds any real path, and ends the search if CAs have signed each other in a cycle. */
const pathLengthMax = 10;

/**
 * Finds the path from a certificate to a trusted CA, as OpenSSL does in a handshake.
 *
 * @param chain The certificate, and intermediate certificates in any order.
 * @param nowMs If several certificates match as the issuer, one that is valid at this time wins.
 */
function pathToCa(
  chain: readonly [X509Certificate, ...X509Certificate[]],
  cas: readonly X509Certificate[],
  nowMs: number,
): CertificatePath {
  const [certificate, ...intermediates] = chain;
  const isPinned = isSelfSigned(certificate) && cas.some((ca) => areEqual(ca, certificate));
  const path: [X509Certificate, ...X509Certificate[]] = [certificate];
  let isTrusted = isPinned;
  while (!isTrusted && path.length < pathLengthMax) {
    const last = path.at(-1) ?? certificate;
    const ca = preferValid(issuersOf(last, cas), nowMs);
    const issuer = ca ?? preferValid(issuersOf(last, intermediates), nowMs);
    if (issuer === undefined || areEqual(issuer, last)) break;
    path.push(issuer);
    isTrusted = ca !== undefined;
  }
  return { certificates: path, isTrusted };
}

/** True if each certificate on the path to a trusted CA is valid, and each issuer is a CA. */
export function isTrustedAt(
  chain: readonly [X509Certificate, ...X509Certificate[]],
  cas: readonly X509Certificate[],
  nowMs: number,
): boolean {
  const { certificates, isTrusted } = pathToCa(chain, cas, nowMs);
  return (
    isTrusted && certificates.every((one, at) => isValidAt(one, nowMs) && (at === 0 || one.ca))
  );
}

function isSelfSigned(certificate: X509Certificate): boolean {
  return hasSigned(certificate, certificate);
}

/** True if the signature and the names match, even if the issuer is not allowed to sign. */
export function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

function isValidAt({ validFromDate, validToDate }: X509Certificate, nowMs: number): boolean {
  return validFromDate.getTime() <= nowMs && nowMs < validToDate.getTime();
}

function issuersOf(
  certificate: X509Certificate,
  candidates: readonly X509Certificate[],
): X509Certificate[] {
  // checkIssued also checks the key usage keyCertSign.
  return candidates.filter(
    (issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey),
  );
}

function preferValid(
  certificates: readonly X509Certificate[],
  nowMs: number,
): X509Certificate | undefined {
  return certificates.find((one) => isValidAt(one, nowMs)) ?? certificates[0];
}

function areEqual(one: X509Certificate, other: X509Certificate): boolean {
  return one.fingerprint256 === other.fingerprint256;
}

export interface ValidityProblem extends FileProblem {
  readonly kind: FindingKind;
  readonly startedMs?: number;
}

const warningPeriodMsMax = 30 * dayMs;
const ifClockIsRight = "if the clock of this machine is right, ";

/**
 * Returns how long before its expiry a certificate causes a warning. Renewal usually happens when a
 * third of the lifetime is left, so the renewal has probably failed if only a fifth is left.
 */
function warningPeriodMs(lifetimeMs: number): number {
  return Math.min(lifetimeMs / 5, warningPeriodMsMax);
}

export function validityProblems(
  paths: TlsPaths,
  tlsFiles: TlsFiles,
  nowMs: number,
): ValidityProblem[] {
  const { chain, cas, identity } = tlsFiles;
  if (chain === undefined) return [];
  const [certificate, ...issuers] = pathToCa(chain, cas, nowMs).certificates;
  const own = {
    path: paths.cert ?? "",
    commands: identity === undefined ? [] : [renewalOf(identity)],
  };
  return [
    ...ownProblems(own, lifetimeOf(certificate), nowMs),
    ...(isRevoked(certificate, tlsFiles)
      ? [
          {
            ...({ ...own, kind: "certificate_distrusted" } as const),
            reason: `the certificate is revoked: its serial number is in ${paths.revoked ?? ""}`,
            advice: "issue a new certificate, and replace the file",
          },
        ]
      : []),
    ...issuers.flatMap((ca) => caProblems(ca, cas.includes(ca) ? paths.ca : own.path, nowMs)),
  ];
}

/**
 * Returns a problem with the usage or validity of a client's own certificate, for which servers
 * with the same CA file would reject it.
 */
export function clientProblem(
  paths: TlsPaths,
  tlsFiles: TlsFiles,
  nowMs: number,
): FileProblem | undefined {
  const { chain, identity } = tlsFiles;
  const missingUsage = missingUsageText(chain?.slice(0, 1) ?? [], ["clientAuth"]);
  if (missingUsage !== undefined) {
    const reason = `${missingUsage}, which masters require from clients`;
    const commands = identity === undefined ? [] : [renewalOf(identity)];
    return {
      path: paths.cert ?? "",
      reason,
      advice: "issue a certificate with this usage",
      commands,
    };
  }
  return validityProblems(paths, tlsFiles, nowMs).find(
    ({ kind }) => kind !== "certificate_expires_soon",
  );
}

interface Lifetime {
  readonly startMs: number;
  readonly endMs: number;
  /** Time from which the renewal is overdue and a warning is reported. */
  readonly noticedMs: number;
}

function lifetimeOf({ validFromDate, validToDate }: X509Certificate): Lifetime {
  const startMs = validFromDate.getTime();
  const endMs = validToDate.getTime();
  return { startMs, endMs, noticedMs: endMs - warningPeriodMs(endMs - startMs) };
}

function ownProblems(
  own: Pick<FileProblem, "path" | "commands">,
  { startMs, endMs, noticedMs }: Lifetime,
  nowMs: number,
): ValidityProblem[] {
  const renewal = "renew the certificate with its CA, and replace the file";
  if (nowMs >= endMs) {
    const reason = `the certificate expired at ${iso(endMs)}`;
    const advice = `${ifClockIsRight}${renewal}`;
    return [{ ...own, kind: "certificate_expired", reason, advice, startedMs: endMs }];
  }
  if (nowMs < startMs) {
    const reason = `the certificate is not valid before ${iso(startMs)}`;
    const advice = "correct the clock of this machine; if it is right, issue a new certificate";
    return [{ ...own, commands: [], kind: "certificate_not_yet_valid", reason, advice }];
  }
  if (nowMs < noticedMs) return [];
  const reason = `the certificate expires at ${iso(endMs)}, and it has not been renewed`;
  const kind = "certificate_expires_soon";
  return [{ ...own, kind, reason, advice: renewal, startedMs: noticedMs }];
}

function caProblems(ca: X509Certificate, path: string, nowMs: number): ValidityProblem[] {
  const { startMs, endMs, noticedMs } = lifetimeOf(ca);
  const isValid = isValidAt(ca, nowMs);
  if (isValid && nowMs < noticedMs) return [];
  const renewal =
    "create a new CA, add it to the CA file of every master, and then renew all certificates";
  return [
    {
      path,
      commands: [],
      kind: isValid ? "certificate_expires_soon" : "certificate_distrusted",
      reason: `the certificate of the CA ${nameOf(ca)} is only valid from ${iso(startMs)} to ${iso(endMs)}`,
      advice: isValid ? renewal : `${ifClockIsRight}${renewal}`,
      ...(nowMs >= noticedMs && { startedMs: isValid ? noticedMs : endMs }),
    },
  ];
}

function iso(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

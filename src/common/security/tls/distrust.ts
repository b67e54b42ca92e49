/**
 * Translates rejected certificates of peers into a reason and a remedy, for the log and
 * `quidditch-admin status`.
 */
import type { X509Certificate } from "node:crypto";

import type { Clock } from "../../base/clock.js";
import type { Logger } from "../../base/log.js";
import { hasSigned, hasUsage } from "./certificate-checks.js";
import type { TlsRefusal } from "./identity.js";
import { distrustedCountMax, distrustKeptMs, refusalLogMs } from "./limits.js";
import type { TlsFiles } from "./tls-files.js";

/** Explanation of a rejected certificate, in fixed texts: clauses without a full stop. */
export interface Distrust {
  readonly reason: string;
  readonly remedy: string;
}

const useOneCa =
  "issue the certificates of all masters from one CA, or put both CAs into tls.ca_file of every master";
const appendIntermediate =
  "append the intermediate certificate to the file with the certificate of that peer";

const unknownCa: Distrust = {
  reason: "its certificate is from a CA that is not in tls.ca_file of this master",
  remedy: useOneCa,
};
const unknownIssuer: Distrust = {
  reason: `${unknownCa.reason}, or the intermediate certificate is missing`,
  remedy: `${useOneCa}; if the CA is an intermediate CA, ${appendIntermediate}`,
};
const missingIntermediate: Distrust = {
  reason: "the intermediate certificate is missing",
  remedy: appendIntermediate,
};
const recreatedCa: Distrust = {
  reason:
    "its certificate is from another CA with the same name as one in tls.ca_file of this master",
  remedy: useOneCa,
};
const selfSigned: Distrust = {
  reason: "its certificate is self-signed, and not in tls.ca_file of this master",
  remedy: "issue a certificate from a CA in that file",
};

function lackOfUsage(usage: "serverAuth" | "clientAuth"): Distrust {
  return {
    reason: `its certificate lacks the extended key usage ${usage}`,
    remedy: "issue a certificate with the extended key usages serverAuth and clientAuth",
  };
}

const distrustByCode: ReadonlyMap<string, Distrust> = new Map([
  ["CERT_SIGNATURE_FAILURE", unknownCa],
  ["CERT_UNTRUSTED", unknownCa],
  ["SELF_SIGNED_CERT_IN_CHAIN", unknownCa],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", selfSigned],
  ["UNABLE_TO_GET_ISSUER_CERT", unknownIssuer],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", unknownIssuer],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", unknownIssuer],
  ["INVALID_PURPOSE", lackOfUsage("serverAuth")],
  [
    "CERT_HAS_EXPIRED",
    {
      reason: "its certificate has expired by the clock of this machine",
      remedy: "renew it with 'quidditch-admin tls issue', or correct the clock",
    },
  ],
  [
    "CERT_NOT_YET_VALID",
    {
      reason: "its certificate is not valid yet by the clock of this machine",
      remedy: "compare the clocks of both machines",
    },
  ],
  [
    "ERR_SSL_WRONG_VERSION_NUMBER",
    {
      reason: "it does not use TLS, but this master has tls.mode set to 'required'",
      remedy: "set up TLS on that peer; until then, set tls.mode to 'optional' on this master",
    },
  ],
]);

/**
 * Explains OpenSSL's error `code` for a client's certificate, using this master's own `cas` and
 * `chain` to find out why an issuer is unknown.
 */
export function distrustOfClient(
  code: string,
  certificate: X509Certificate,
  { cas, chain }: Pick<TlsFiles, "cas" | "chain">,
): Distrust | undefined {
  const distrust = distrustByCode.get(code);
  if (code === "INVALID_PURPOSE") {
    const leafLacksUsage = !hasUsage(certificate, "clientAuth");
    return leafLacksUsage
      ? lackOfUsage("clientAuth")
      : {
          ...lackOfUsage("clientAuth"),
          reason: "the key usage of its certificate or of its CA does not permit clients",
        };
  }
  if (distrust !== unknownIssuer) return distrust;
  if (chain?.some((ca) => hasSigned(ca, certificate)) === true) return missingIntermediate;
  if (cas.some(({ subject }) => subject === certificate.issuer)) return recreatedCa;
  // The peer has sent intermediate certificates, and the CA of the last one is unknown.
  return certificate.issuerCertificate === undefined ? unknownIssuer : unknownCa;
}

interface Distrusted extends Distrust {
  readonly seenMs: number;
}

/**
 * Masters that this one cannot connect to because of a certificate. Connection attempts are
 * frequent, so a log line is only written when a reason appears or disappears.
 */
export class DistrustedPeers {
  readonly #deps: Pick<Deps, "clock" | "log">;
  readonly #peers = new Map<string, Distrusted>();

  constructor(deps: Pick<Deps, "clock" | "log">) {
    this.#deps = deps;
  }

  onOpened(address: string): void {
    if (!this.#peers.delete(address)) return;
    this.#deps.log.info({ event: "tls-peer-trusted", address }, "another master is trusted again");
  }

  /** Ignores errors that are not about certificates. */
  onFailed(address: string, thrown: unknown): void {
    const distrust = distrustIn(thrown);
    if (distrust === undefined) return;
    this.#forgetOld();
    const before = this.#peers.get(address);
    if (before === undefined && this.#peers.size >= distrustedCountMax) return;
    this.#peers.set(address, { ...distrust, seenMs: this.#deps.clock.monotonicMs() });
    if (before?.reason === distrust.reason) return;
    const fields = { event: "tls-peer-distrusted", address, ...distrust };
    this.#deps.log.warn(fields, "no connection to another master: it is not trusted");
  }

  /** One message for each reason, with the addresses of all masters that are affected. */
  get texts(): readonly string[] {
    this.#forgetOld();
    const addresses = new Map<string, string[]>();
    for (const [address, { reason, remedy }] of this.#peers) {
      const why = `${reason}; ${remedy}`;
      addresses.set(why, [...(addresses.get(why) ?? []), address]);
    }
    return [...addresses].map(
      ([why, peers]) => `no connection to the master at ${peers.sort().join(" and ")}: ${why}`,
    );
  }

  /**
   * Forgets addresses without a recent failed attempt: their masters have moved or were removed.
   */
  #forgetOld(): void {
    const oldestMs = this.#deps.clock.monotonicMs() - distrustKeptMs;
    for (const [address, { seenMs }] of this.#peers) {
      if (seenMs < oldestMs) this.#peers.delete(address);
    }
  }
}

function distrustIn(thrown: unknown): Distrust | undefined {
  if (!(thrown instanceof Error)) return undefined;
  if ("code" in thrown) return distrustByCode.get(String(thrown.code));
  // Without a code from OpenSSL, the cause may be a failed identity check of dialer.ts.
  const refusal = thrown.cause as TlsRefusal | undefined;
  if (refusal === undefined) return undefined;
  const remedy =
    "issue a separate certificate for that machine: 'quidditch-admin tls issue master'";
  return { reason: refusal.reason, remedy };
}

export interface RefusedPeer extends TlsRefusal {
  readonly listener: string;
  readonly host: string;
}

interface Deps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly log: Logger;
  readonly onRefused?: ((refused: RefusedPeer) => void) | undefined;
}

/**
 * Logs refused incoming connections, each reason at most once a minute because clients retry often.
 */
export class RefusalLog {
  readonly #deps: Deps;
  readonly #listener: string;
  readonly #lines = new Map<string, { readonly loggedMs: number; count: number }>();

  constructor(listener: string, deps: Deps) {
    this.#listener = listener;
    this.#deps = deps;
  }

  add(host: string | undefined, { reason, subject, remedy }: TlsRefusal): void {
    const listener = this.#listener;
    this.#deps.onRefused?.({ listener, host: host ?? "", reason, remedy, subject });
    const nowMs = this.#deps.clock.monotonicMs();
    const last = this.#lines.get(reason);
    const count = (last?.count ?? 0) + 1;
    if (last !== undefined && nowMs - last.loggedMs < refusalLogMs) {
      last.count = count;
      return;
    }
    this.#lines.set(reason, { loggedMs: nowMs, count: 0 });
    const fields = { event: "tls-refused", listener, host, reason, remedy, subject, count };
    this.#deps.log.warn(fields, "refused a connection");
  }
}

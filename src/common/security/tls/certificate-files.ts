/**
 * Loads the certificate files of a listener, and reloads them every 10 s and on request. New
 * connections use the newest files that passed the checks, in parsed form (`TlsFiles`).
 * `certificateFindings` describes the problems of the files for `quidditch-admin status`.
 */
import type { Clock, TimerHandle } from "../../base/clock.js";
import type { Finding } from "../../base/finding.js";
import type { Logger } from "../../base/log.js";
import { capitalized } from "../../base/text.js";
import type { ListenerTls, MasterConfig } from "../../config/model.js";
import {
  checkHttpCertificate,
  checkMasterCertificate,
  type ValidityProblem,
  validityProblems,
} from "./certificate-checks.js";
import type { RefusedPeer } from "./distrust.js";
import { dayMs, expiryWarningDays, filesPollMs } from "./limits.js";
import {
  type FileProblem,
  parseTlsFiles,
  type TlsFiles,
  problemText,
  readTexts,
  RejectedFile,
  type TlsPaths,
  type TlsTexts,
  withNewRevocations,
} from "./tls-files.js";

export interface CertificateMisuse {
  readonly listener: string;
  readonly from: string;
  readonly subject: string;
  /** Reason for which the listener refused the certificate, from a fixed set of texts. */
  readonly reason: string;
}

export interface FilesDeps {
  readonly clock: Clock;
  readonly log: Logger;
  readonly onMisuse?: ((misuse: CertificateMisuse) => void) | undefined;
  readonly onRefused?: ((refused: RefusedPeer) => void) | undefined;
}

type Check = (paths: TlsPaths, tlsFiles: TlsFiles) => void | Promise<void>;

export interface Rejection {
  readonly problem: FileProblem;
  readonly startedMs: number;
}

export class CertificateFiles {
  readonly paths: TlsPaths;
  readonly #check: Check;
  readonly #deps: FilesDeps;
  readonly #listeners: (() => void)[] = [];
  #tlsFiles: TlsFiles;
  #rejection: Rejection | undefined;
  #loggedReasons: ReadonlySet<string> = new Set();
  /**
   * Entry of `expiryWarningDays` for which the last warning was logged: Infinity before the first
   * warning, and 0 after the certificate has expired.
   */
  #warnedDays = Infinity;
  #timer: TimerHandle | undefined;
  #isClosed = false;
  /** Resolves when the latest reload has ended, so that reloads never overlap. */
  #reloaded: Promise<void> = Promise.resolve();

  private constructor(paths: TlsPaths, check: Check, deps: FilesDeps, tlsFiles: TlsFiles) {
    this.paths = paths;
    this.#check = check;
    this.#deps = deps;
    this.#tlsFiles = tlsFiles;
  }

  /**
   * Accepts certificates that are expired or not valid yet: see {@link problems}.
   *
   * @throws FatalError with exit status 78 if a file cannot be used.
   */
  static async open(paths: TlsPaths, check: Check, deps: FilesDeps): Promise<CertificateFiles> {
    const tlsFiles = parseTlsFiles(paths, await readTexts(paths));
    await check(paths, tlsFiles);
    const files = new CertificateFiles(paths, check, deps, tlsFiles);
    files.#logProblems();
    files.#pollLater();
    return files;
  }

  get tlsFiles(): TlsFiles {
    return this.#tlsFiles;
  }

  /** The reason why the newest files were rejected, or undefined if they are in use. */
  get rejection(): Rejection | undefined {
    return this.#rejection;
  }

  get problems(): readonly ValidityProblem[] {
    return validityProblems(this.paths, this.#tlsFiles, this.#deps.clock.wallMs());
  }

  get leftMs(): number {
    return this.endMs - this.#deps.clock.wallMs();
  }

  get endMs(): number {
    return this.#tlsFiles.chain?.[0].validToDate.getTime() ?? Infinity;
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  reload(): Promise<void> {
    const reloaded = this.#reloaded.then(() => this.#reload());
    this.#reloaded = reloaded.catch(() => undefined);
    return reloaded;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #reload(): Promise<void> {
    try {
      const texts = await readTexts(this.paths);
      if (!areSame(texts, this.#tlsFiles)) await this.#replace(texts);
      this.#rejection = undefined;
    } catch (thrown) {
      if (!(thrown instanceof RejectedFile)) throw thrown;
      this.#reject(thrown.problem);
      await this.#reloadRevocations();
    }
    this.#logProblems();
  }

  async #replace(texts: TlsTexts): Promise<void> {
    const tlsFiles = parseTlsFiles(this.paths, texts);
    await this.#check(this.paths, tlsFiles);
    const { revokedSerials } = tlsFiles;
    const [problem] = this.#blockingProblems(tlsFiles);
    // Accepts a new certificate with problems only if the certificate in use has problems too, or
    // is on the new revocation list.
    if (
      problem !== undefined &&
      this.#blockingProblems({ ...this.#tlsFiles, revokedSerials }).length === 0
    ) {
      throw new RejectedFile(problem.path, problem);
    }
    this.#use(tlsFiles);
    this.#warnedDays = Infinity;
    const expires = tlsFiles.chain?.[0].validToDate.toISOString();
    const fields = { event: "tls-files-read", file: this.paths.cert, expires };
    this.#deps.log.info(fields, "new connections use the new certificates");
  }

  #blockingProblems(tlsFiles: TlsFiles): ValidityProblem[] {
    const problems = validityProblems(this.paths, tlsFiles, this.#deps.clock.wallMs());
    return problems.filter(({ kind }) => kind !== "certificate_expires_soon");
  }

  #use(tlsFiles: TlsFiles): void {
    this.#tlsFiles = tlsFiles;
    for (const listener of this.#listeners) listener();
  }

  /** A revocation takes effect even if another file is rejected. */
  async #reloadRevocations(): Promise<void> {
    try {
      const tlsFiles = await withNewRevocations(this.paths, this.#tlsFiles);
      if (tlsFiles !== this.#tlsFiles) this.#use(tlsFiles);
    } catch (thrown) {
      if (!(thrown instanceof RejectedFile)) throw thrown;
    }
  }

  #reject(problem: FileProblem): void {
    const reason = problemText(problem);
    const before = this.#rejection;
    const isSame = before !== undefined && problemText(before.problem) === reason;
    const startedMs = before?.startedMs ?? this.#deps.clock.wallMs();
    this.#rejection = { problem, startedMs };
    if (isSame) return;
    const text = "rejected new files for TLS; the previous ones stay in use";
    this.#deps.log.error({ event: "tls-files-refused", reason }, text);
  }

  #logProblems(): void {
    this.#warnOfExpiry();
    // `#warnOfExpiry` has already logged an expired certificate.
    const distrust = this.#blockingProblems(this.#tlsFiles).filter(
      ({ kind }) => kind !== "certificate_expired",
    );
    for (const problem of distrust) {
      if (this.#loggedReasons.has(problem.reason)) continue;
      const fields = { event: "tls-certificate-distrusted", reason: problemText(problem) };
      this.#deps.log.error(fields, "peers reject the certificate of this process");
    }
    this.#loggedReasons = new Set(distrust.map(({ reason }) => reason));
  }

  #warnOfExpiry(): void {
    const leftDays = this.leftMs / dayMs;
    const thresholdDays = expiryWarningDays.findLast((days) => leftDays <= days);
    if (thresholdDays === undefined) return;
    const reached = leftDays <= 0 ? 0 : thresholdDays;
    if (reached >= this.#warnedDays) return;
    this.#warnedDays = reached;
    const expires = this.#tlsFiles.chain?.[0].validToDate.toISOString();
    const fields = { event: "tls-certificate-ends", file: this.paths.cert, expires };
    const expired = "a certificate has expired: renew it, or correct the clock of this machine";
    if (reached === 0) this.#deps.log.error(fields, expired);
    else this.#deps.log.warn(fields, "a certificate expires soon: renew it");
  }

  #pollLater(): void {
    this.#timer = this.#deps.clock.after(filesPollMs, () => {
      const next = (): void => {
        if (!this.#isClosed) this.#pollLater();
      };
      this.reload().then(next, next);
    });
  }
}

function areSame(texts: TlsTexts, other: TlsTexts): boolean {
  const { ca, cert, key, revoked } = other;
  return texts.ca === ca && texts.cert === cert && texts.key === key && texts.revoked === revoked;
}

type Audience = "members" | "http";

const rejectionTexts: Readonly<Record<Audience, string>> = {
  members: "other masters, data nodes and clients reject this master",
  http: "HTTP clients reject this master",
};

export function certificateFindings(
  files: Pick<CertificateFiles, "problems" | "rejection" | "endMs">,
  audience: Audience,
): Finding[] {
  const { problems, rejection } = files;
  const findings = problems.map((problem) => validityFinding(problem, audience));
  if (rejection === undefined) return findings;
  const { problem, startedMs } = rejection;
  const end = new Date(files.endMs).toISOString();
  return [
    {
      ...findingFields(problem),
      kind: "certificate_rejected",
      text: `A renewed certificate file was not accepted: ${problem.reason} (${problem.path})`,
      consequences: [
        `The previous files stay in use, with a certificate that expires at ${end}`,
        "This master does not start with the new files",
      ],
      startedMs,
    },
    ...findings,
  ];
}

function validityFinding(problem: ValidityProblem, audience: Audience): Finding {
  const { kind, reason, path, startedMs } = problem;
  const isSoon = kind === "certificate_expires_soon";
  return {
    ...findingFields(problem),
    kind,
    text: `${capitalized(reason)} (${path})`,
    consequences: [
      isSoon ? `After that, ${rejectionTexts[audience]}` : capitalized(rejectionTexts[audience]),
    ],
    ...(startedMs !== undefined && { startedMs }),
  };
}

function findingFields({
  path,
  advice,
  commands,
}: FileProblem): Pick<Finding, "subjects" | "severity" | "advice" | "commands"> {
  return { subjects: [path], severity: "warning", advice: capitalized(advice), commands };
}

export type Listener = keyof MasterConfig["tls"];

export function pathsOf({
  caFile = "",
  certFile,
  keyFile,
  revokedFile,
  keys,
}: Omit<ListenerTls, "mode">): TlsPaths {
  return { ca: caFile, cert: certFile, key: keyFile, revoked: revokedFile, namedBy: keys };
}

export function checkerOf(
  listener: Listener,
  { clusterName, nodeId }: Pick<MasterConfig, "clusterName" | "nodeId">,
  nowMs: () => number,
): (paths: TlsPaths, tlsFiles: TlsFiles) => Promise<void> {
  if (listener === "http") return checkHttpCertificate;
  return (paths, tlsFiles) =>
    checkMasterCertificate(paths, tlsFiles, { clusterName, nodeId, nowMs: nowMs() });
}

/**
 * Returns a cache key. Listeners with the same paths share the files, and the files are checked
 * only with the first listener's `checkerOf` function.
 */
export function keyOf(paths: TlsPaths): string {
  return JSON.stringify({ ...paths, namedBy: undefined });
}

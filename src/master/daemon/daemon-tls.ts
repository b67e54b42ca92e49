/**
 * Checks and loads the certificates of a master, and sets up TLS for its Raft, gRPC and HTTP ports
 * and for its connections to other members and data nodes. For each port (listener), a gate accepts
 * incoming connections, and a dialer opens outgoing ones.
 */
import { Gauge, type Registry } from "prom-client";

import type { Finding } from "../../common/base/finding.js";
import type { MasterConfig } from "../../common/config/model.js";
import type { ConnectionSecurity, OutgoingSecurity } from "../../common/net/protocol/security.js";
import {
  CertificateFiles,
  certificateFindings,
  checkerOf,
  type FilesDeps,
  keyOf,
  type Listener,
  pathsOf,
} from "../../common/security/tls/certificate-files.js";
import type { Caller } from "../../common/security/access/callers.js";
import { callerOfChain } from "../../common/security/tls/client-chain.js";
import { Dialer, type DialerOptions } from "../../common/security/tls/dialer.js";
import { DistrustedPeers } from "../../common/security/tls/distrust.js";
import { roles } from "../../common/security/tls/identity.js";
import {
  parseTlsFiles,
  problemText,
  readTlsFile,
  type TlsPaths,
} from "../../common/security/tls/tls-files.js";
import { type GateOptions, TlsGate } from "../../common/security/tls/tls-gate.js";
import { FatalError } from "../../common/base/errors.js";
import { validityProblems } from "../../common/security/tls/certificate-checks.js";

type TlsConfig = Pick<MasterConfig, "tls" | "clusterName" | "nodeId">;

export class DaemonTls {
  readonly #config: TlsConfig;
  readonly #deps: FilesDeps;
  /** Certificate files by their paths, so that ports with the same files share an entry. */
  readonly #files = new Map<string, CertificateFiles>();
  readonly #filesByPort = new Map<Listener, CertificateFiles>();
  #raftGate: TlsGate | undefined;
  readonly #securityByPort = new Map<Listener, ConnectionSecurity>();
  readonly #distrusted: DistrustedPeers;
  onRefused: FilesDeps["onRefused"];

  private constructor(config: TlsConfig, deps: FilesDeps) {
    this.#config = config;
    this.#deps = { ...deps, onRefused: (refused) => this.onRefused?.(refused) };
    this.#distrusted = new DistrustedPeers(deps);
  }

  /** @throws FatalError with exit status 78 if a certificate or key file is invalid. */
  static async open(config: TlsConfig, deps: FilesDeps): Promise<DaemonTls> {
    const tls = new DaemonTls(config, deps);
    for (const listener of ["raft", "grpc", "http"] as const) await tls.#secure(listener);
    return tls;
  }

  /** Returns the TLS setup of a port, or undefined if the port uses plain text. */
  of(listener: Listener): ConnectionSecurity | undefined {
    return this.#securityByPort.get(listener);
  }

  /**
   * Security of calls that are forwarded to the leader. If this master has no TLS on its gRPC port,
   * the calls use the certificate of its Raft port: while TLS is enabled on one master after
   * another, the leader may already require TLS.
   */
  toLeader(): OutgoingSecurity | undefined {
    const grpcSecurity = this.of("grpc");
    const files = this.#filesByPort.get("raft");
    if (grpcSecurity !== undefined || files === undefined) return grpcSecurity;
    return this.#dialer(files, { onPlain: () => undefined });
  }

  /**
   * Security of calls to a data node, whose certificate must contain `name`. Returns undefined for
   * plain text: if the node has no TLS (`name` is undefined), or if the gRPC port of this master
   * has none. A node that requires TLS does not respond to calls in plain text.
   */
  toNode(name: string | undefined): OutgoingSecurity | undefined {
    const files = this.#filesByPort.get("grpc");
    if (name === undefined || files === undefined) return undefined;
    const expected = { cluster: this.#config.clusterName, roles: ["node"], name } as const;
    return this.#dialer(files, { expected });
  }

  /**
   * True if the master at this address still uses plain text, as the TLS mode `optional` allows.
   */
  isUnsecuredMember(address: string): boolean {
    return this.#raftGate?.hasPlainFrom(address) === true;
  }

  /** Checks the certificates that a data node has received from a client of its HTTP port. */
  certifiedHttpClient(chain: string): Caller | undefined {
    const tlsFiles = this.#filesByPort.get("http")?.tlsFiles;
    const { clusterName: cluster } = this.#config;
    return tlsFiles && callerOfChain(chain, { tlsFiles, cluster }, this.#deps.clock.wallMs());
  }

  /** Messages about other masters that are not connected because of a rejected certificate. */
  get distrustedPeers(): readonly string[] {
    return this.#distrusted.texts;
  }

  /** Problems with the certificates of this master, including new files that were not accepted. */
  findings(): Finding[] {
    const memberFiles = [this.#filesByPort.get("raft"), this.#filesByPort.get("grpc")];
    const findings = [...this.#files.values()].flatMap((files) =>
      certificateFindings(files, memberFiles.includes(files) ? "members" : "http"),
    );
    // Ports with different TLS settings can share a file, so duplicate findings are removed.
    const known = new Map(findings.map((one) => [`${one.kind} ${one.subjects.join()}`, one]));
    return [...known.values()];
  }

  async reload(): Promise<void> {
    await Promise.all([...this.#files.values()].map((files) => files.reload()));
  }

  /** Time until the next certificate of this master expires. Infinity if it has no certificates. */
  get leftMs(): number {
    return Math.min(...[...this.#files.values()].map((files) => files.leftMs));
  }

  expose(registry: Registry): void {
    const all = this.#files;
    new Gauge({
      name: "quidditch_master_tls_certificate_expiry_seconds",
      help: "Time until a TLS certificate of this member expires",
      labelNames: ["file"],
      registers: [registry],
      collect() {
        this.reset();
        for (const files of all.values()) {
          this.set({ file: files.paths.cert ?? "" }, files.leftMs / 1000);
        }
      },
    });
  }

  close(): void {
    for (const files of this.#files.values()) files.close();
  }

  async #secure(listener: Listener): Promise<void> {
    const { clusterName: cluster } = this.#config;
    const { mode, ...paths } = this.#config.tls[listener];
    if (mode === "off") return;
    const files = await this.#open(pathsOf(paths), listener);
    this.#filesByPort.set(listener, files);
    const isRequired = mode === "required";
    const isRaft = listener === "raft";
    const logPlain = (address: string): void => {
      const text = "a peer does not use TLS yet; the connection is not encrypted";
      this.#deps.log.info({ event: "tls-plain-peer", listener, address }, text);
    };
    const dialer = this.#dialer(files, {
      ...(isRaft && { watcher: this.#distrusted }),
      onPlain: isRequired ? undefined : logPlain,
    });
    // A TLS client without a certificate is refused on the Raft port. On the other ports, it has no
    // role unless it sends a token (mode `required`), or it has the roles of plain-text callers
    // (mode `optional`).
    const uncertified = isRequired ? "nobody" : "plain";
    const gate: GateOptions = {
      listener,
      isRequired,
      uncertified: isRaft ? undefined : uncertified,
      expected: { cluster, roles: isRaft ? ["master"] : roles },
      protocol: listener === "http" ? "http/1.1" : "h2",
    };
    this.#securityByPort.set(listener, {
      credentials: dialer.credentials,
      connect: (address) => dialer.connect(address),
      quiet: this.#dialer(files, { onPlain: isRequired ? undefined : () => undefined }),
      gate: (serve) => {
        const tlsGate = new TlsGate(gate, files, { ...this.#deps, serve });
        if (isRaft) this.#raftGate = tlsGate;
        return tlsGate;
      },
    });
  }

  /** By default, the dialer accepts only masters of this cluster, and no plain text. */
  #dialer(files: CertificateFiles, options: Partial<DialerOptions>): Dialer {
    const expected = { cluster: this.#config.clusterName, roles: ["master"] } as const;
    const defaults = { expected, trustsHostNames: false, onPlain: undefined };
    return new Dialer({ ...defaults, clock: this.#deps.clock, ...options }, () => files.tlsFiles);
  }

  async #open(paths: TlsPaths, listener: Listener): Promise<CertificateFiles> {
    const key = keyOf(paths);
    const known = this.#files.get(key);
    if (known !== undefined) return known;
    const check = checkerOf(listener, this.#config, () => this.#deps.clock.wallMs());
    const files = await CertificateFiles.open(paths, check, this.#deps);
    this.#files.set(key, files);
    return files;
  }
}

export interface FileFindings {
  readonly mistakes: readonly string[];
  readonly warnings: readonly string[];
}

/** Checks the certificate files as a starting master would, but returns all problems. */
export async function checkTlsFiles(config: TlsConfig, nowMs: number): Promise<FileFindings> {
  const mistakes = new Set<string>();
  const warnings = new Set<string>();
  const checked = new Set<string>();
  const attempt = async (check: () => Promise<unknown>): Promise<boolean> => {
    try {
      await check();
      return true;
    } catch (thrown) {
      if (!(thrown instanceof FatalError)) throw thrown;
      mistakes.add(thrown.message);
      return false;
    }
  };
  for (const listener of ["raft", "grpc", "http"] as const) {
    const tls = config.tls[listener];
    if (tls.mode === "off") continue;
    const paths = pathsOf(tls);
    const key = keyOf(paths);
    if (checked.has(key)) continue;
    checked.add(key);
    const texts = { ca: "", cert: "", key: "", revoked: "" };
    let hasAllFiles = [paths.ca, paths.cert, paths.key].every(
      (path) => path !== undefined && path !== "",
    );
    for (const file of ["ca", "cert", "key", "revoked"] as const) {
      const path = paths[file];
      // The check of the configuration reports missing paths.
      if (path === undefined || path === "") continue;
      const isRead = await attempt(async () => {
        texts[file] = await readTlsFile(paths, file);
      });
      hasAllFiles &&= isRead;
    }
    if (!hasAllFiles) continue;
    await attempt(async () => {
      const tlsFiles = parseTlsFiles(paths, texts);
      await checkerOf(listener, config, () => nowMs)(paths, tlsFiles);
      for (const problem of validityProblems(paths, tlsFiles, nowMs)) {
        warnings.add(problemText(problem));
      }
    });
  }
  return { mistakes: [...mistakes], warnings: [...warnings] };
}

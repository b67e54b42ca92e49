/** TLS of a data node: for calls to masters and other nodes, and for its server. */
import type { Duplex } from "node:stream";
import { TLSSocket } from "node:tls";

import { exitCode, FatalError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import type { IncomingSecurity, OutgoingSecurity } from "../../../common/net/protocol/security.js";
import { CertificateFiles } from "../../../common/security/tls/certificate-files.js";
import { Dialer, dialerOfClient, type DialerOptions } from "../../../common/security/tls/dialer.js";
import { roles } from "../../../common/security/tls/identity.js";
import type { TlsPaths } from "../../../common/security/tls/tls-files.js";
import { type GateOptions, TlsGate } from "../../../common/security/tls/tls-gate.js";
import { nodeClock } from "../async.js";

export interface NodeSecurity {
  readonly masters: OutgoingSecurity;
  /**
   * TLS for the node's own server and its calls to other data nodes, omitted if they use plain
   * text.
   */
  readonly own?: OwnSecurity;
}

export interface OwnSecurity {
  readonly peers: OutgoingSecurity;
  readonly server: IncomingSecurity;
  readonly plainText: PlainTextRule;
  /** For an HTTP port: it requires TLS, and accepts clients without a certificate. */
  readonly http: IncomingSecurity;
  readonly files: CertificateFiles;
}

/**
 * The callers that a node with TLS accepts in plain text: Go coordination nodes, and other data
 * nodes while the masters accept plain text.
 */
export type PlainTextRole = "coordination" | "node";

/**
 * Stores the masters' decision whether a node with TLS also accepts plain text, and connects in
 * plain text to nodes that have no TLS. Data nodes need this to copy shards while they switch to
 * TLS one at a time.
 */
export class PlainTextRule {
  readonly #connections = new Set<Duplex>();
  #isAllowed = false;

  get isAllowed(): boolean {
    return this.#isAllowed;
  }

  /**
   * Returns true if this changed the rule. Forbidding plain text closes the connections that use
   * it.
   */
  set(isAllowed: boolean): boolean {
    if (isAllowed === this.#isAllowed) return false;
    this.#isAllowed = isAllowed;
    if (!isAllowed) for (const connection of this.#connections) connection.destroy();
    return true;
  }

  add(connection: Duplex): void {
    if (connection instanceof TLSSocket) return;
    this.#connections.add(connection);
    connection.once("close", () => this.#connections.delete(connection));
  }
}

/**
 * A certificate is valid for one node. So if a process runs several nodes (`nodeId` is undefined),
 * they use it only for calls to masters, and serve plain text.
 *
 * @param plainRoles Given by a node that checks the caller of each call. Its server then accepts
 * TLS clients without a certificate, which can send a token.
 * @throws FatalError with exit status 78 if a file cannot be used.
 */
export async function openNodeSecurity(
  paths: TlsPaths,
  nodeId: string | undefined,
  log: Logger,
  plainRoles?: readonly PlainTextRole[],
): Promise<NodeSecurity> {
  const clock = nodeClock;
  const namedBy = { ca: "--ca", cert: "--cert", key: "--key" };
  const files = await CertificateFiles.open({ ...paths, namedBy }, () => undefined, { clock, log });
  const masters = dialerOfClient(() => files.tlsFiles, clock);
  if (nodeId === undefined) return { masters };
  const { identity } = files.tlsFiles;
  if (identity?.role !== "node" || identity.name !== nodeId) {
    const text = `${paths.cert ?? ""}: this certificate is not for the node ${nodeId}`;
    throw new FatalError(exitCode.config, text);
  }
  const { cluster } = identity;
  const expected = { cluster, roles: ["node"] } as const;
  const plainText = new PlainTextRule();
  const hasPlainPeers = (): boolean =>
    plainText.isAllowed && (plainRoles?.includes("node") ?? true);
  const options: DialerOptions = {
    expected,
    trustsHostNames: false,
    get onPlain() {
      return hasPlainPeers() ? (): void => undefined : undefined;
    },
    clock,
  };
  const peers = new Dialer(options, () => files.tlsFiles);
  const gateOptions: GateOptions = {
    listener: "data node",
    get isRequired() {
      return !hasPlainPeers() && plainRoles?.includes("coordination") !== true;
    },
    uncertified: plainRoles && "nobody",
    expected: { cluster, roles },
    protocol: "h2",
  };
  const server: IncomingSecurity = {
    gate: (serve) =>
      new TlsGate(gateOptions, files, {
        clock,
        log,
        serve: (connection) => {
          plainText.add(connection);
          serve(connection);
        },
      }),
  };
  const httpOptions: GateOptions = {
    listener: "http",
    isRequired: true,
    uncertified: "nobody",
    expected: { cluster, roles },
    protocol: "http/1.1",
  };
  const http: IncomingSecurity = {
    gate: (serve) => new TlsGate(httpOptions, files, { clock, log, serve }),
  };
  return { masters, own: { peers, server, plainText, http, files } };
}

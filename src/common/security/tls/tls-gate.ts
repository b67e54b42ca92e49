/**
 * Accepts or refuses the incoming connections of a listener, before its server sees them. The first
 * byte of a connection shows whether it uses TLS. If it does, the certificate of the client is
 * checked, and determines the caller (the name and roles for authorization).
 */
import type { X509Certificate } from "node:crypto";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Server, TLSSocket } from "node:tls";

import type { Clock, TimerHandle } from "../../base/clock.js";
import { peerNameOf } from "../../base/host-port.js";
import { TokenBuckets } from "../../base/token-buckets.js";
import type { Gate } from "../../net/protocol/security.js";
import { certifiedCaller, nobody, setConnectionCaller } from "../access/callers.js";
import type { CertificateFiles, FilesDeps } from "./certificate-files.js";
import { distrustOfClient, RefusalLog } from "./distrust.js";
import {
  comparableSerial,
  type Expected,
  identityOf,
  refusalOf,
  type TlsRefusal,
} from "./identity.js";
import {
  connectionsPerHolderMax,
  halfOpenCountMax,
  halfOpenPerHostCountMax,
  handshakesPerHost,
  tlsHandshakeMsMax,
  timerMsMax,
} from "./limits.js";
import type { TlsFiles } from "./tls-files.js";
import { newTlsServer, useContext } from "./secure-context.js";

export interface GateOptions {
  readonly listener: string;
  /** True if plain text is refused. */
  readonly isRequired: boolean;
  /**
   * Treatment of TLS clients without a certificate, which are refused if this is undefined. With
   * `plain`, they have the same permissions as clients without TLS. With the other value, they have
   * no role unless they send a token.
   */
  readonly uncertified: "nobody" | "plain" | undefined;
  readonly expected: Expected;
  /** Protocol over TLS, by its registered ALPN name. */
  readonly protocol: "h2" | "http/1.1";
}

/** First byte of a TLS handshake. No protocol of these listeners starts with it. */
const handshakeByte = 0x16;

export class TlsGate implements Gate {
  readonly #options: GateOptions;
  readonly #files: CertificateFiles;
  readonly #serve: (connection: Duplex) => void;
  readonly #onMisuse: FilesDeps["onMisuse"];
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #handshakeRates = new TokenBuckets(handshakesPerHost);
  readonly #pendingHandshakes: PendingHandshakes;
  readonly #refusals: RefusalLog;
  readonly #server: Server;
  readonly #holders: CertificateHolders;
  readonly #plainSockets = new Set<Socket>();

  constructor(
    options: GateOptions,
    files: CertificateFiles,
    deps: FilesDeps & { readonly serve: (connection: Duplex) => void },
  ) {
    this.#options = options;
    this.#files = files;
    this.#serve = deps.serve;
    this.#onMisuse = deps.onMisuse;
    this.#clock = deps.clock;
    this.#pendingHandshakes = new PendingHandshakes(deps.clock);
    this.#holders = new CertificateHolders(deps.clock);
    this.#refusals = new RefusalLog(options.listener, deps);
    const { protocol } = options;
    // The handshake succeeds with any certificate, and `#authenticate` checks it afterwards, so
    // that the log can contain the reason for a rejection.
    this.#server = newTlsServer(files.tlsFiles.context, { ALPNProtocols: [protocol] });
    this.#server.on("secureConnection", (connection) => {
      this.#onSecured(connection);
    });
    this.#server.on("tlsClientError", (error, { remoteAddress }) => {
      const reason = "code" in error ? String(error.code) : "the handshake failed";
      // A reset is not logged, because port scans cause resets.
      if (reason !== "ECONNRESET") this.#refusals.add(remoteAddress, { reason });
    });
    files.onChange(() => {
      useContext(this.#server, files.tlsFiles.context);
      this.#holders.endRevoked(files.tlsFiles);
    });
  }

  take(socket: Socket): void {
    // Prevents an unhandled error. The server that later reads the connection reports errors.
    socket.on("error", () => undefined);
    this.#pendingHandshakes.add(socket);
    const onReadable = (): void => {
      const piece = socket.read() as Buffer | null;
      if (piece === null) return;
      socket.off("readable", onReadable);
      socket.unshift(piece);
      if (piece[0] === handshakeByte) this.#onHandshake(socket);
      else this.#onPlain(socket);
    };
    socket.on("readable", onReadable);
  }

  hasPlainFrom(address: string): boolean {
    return [...this.#plainSockets].some(({ remoteAddress }) => remoteAddress === address);
  }

  close(): void {
    this.#pendingHandshakes.close();
  }

  #onHandshake(socket: Socket): void {
    const { remoteAddress = "" } = socket;
    if (this.#handshakeRates.take(remoteAddress, this.#clock.monotonicMs())) {
      this.#server.emit("connection", socket);
      return;
    }
    this.#refusals.add(remoteAddress, { reason: "its host starts too many handshakes per second" });
    this.#pendingHandshakes.settle(socket);
    socket.destroy();
  }

  #onPlain(socket: Socket): void {
    this.#pendingHandshakes.settle(socket);
    if (!this.#options.isRequired) {
      this.#plainSockets.add(socket);
      socket.once("close", () => {
        this.#plainSockets.delete(socket);
      });
      this.#serve(socket);
      return;
    }
    this.#refusals.add(socket.remoteAddress, { reason: "it speaks plain text" });
    socket.destroy();
  }

  #onSecured(connection: TLSSocket): void {
    const socket = this.#pendingHandshakes.find(connection.remoteAddress, connection.remotePort);
    if (socket !== undefined) this.#pendingHandshakes.settle(socket);
    const refusal = this.#authenticate(connection);
    if (refusal !== undefined) {
      this.#refusals.add(connection.remoteAddress, refusal);
      const { reason, subject } = refusal;
      const { listener } = this.#options;
      const from = peerNameOf(connection);
      if (subject !== undefined) this.#onMisuse?.({ listener, from, subject, reason });
      connection.on("error", () => undefined);
      connection.destroy();
      return;
    }
    this.#serve(connection);
  }

  /** Stores the caller on the connection, or returns the reason to refuse the connection. */
  #authenticate(connection: TLSSocket): TlsRefusal | undefined {
    const certificate = connection.getPeerX509Certificate();
    if (certificate === undefined) {
      const { uncertified } = this.#options;
      if (uncertified === "nobody") setConnectionCaller(connection, nobody);
      return uncertified === undefined ? { reason: "it has no certificate" } : undefined;
    }
    if (!connection.authorized) {
      const code = String(connection.authorizationError);
      const { subject } = certificate;
      return {
        reason: code,
        subject,
        ...distrustOfClient(code, certificate, this.#files.tlsFiles),
      };
    }
    const refusal = refusalOf(certificate, this.#options.expected, this.#files.tlsFiles);
    if (refusal !== undefined) return refusal;
    const identity = identityOf(certificate);
    setConnectionCaller(connection, identity === undefined ? nobody : certifiedCaller(identity));
    if (this.#holders.add(connection, certificate)) return undefined;
    return { reason: "too many connections use its certificate", subject: certificate.subject };
  }
}

interface PendingHandshake {
  readonly host: string;
  readonly timer: TimerHandle;
}

/**
 * Limits the duration and number of incomplete handshakes. A host that opens too many loses its own
 * oldest connection, so it cannot block other clients.
 */
class PendingHandshakes {
  readonly #clock: Pick<Clock, "after">;
  /** Oldest first. */
  readonly #pending = new Map<Socket, PendingHandshake>();

  constructor(clock: Pick<Clock, "after">) {
    this.#clock = clock;
  }

  add(socket: Socket): void {
    const host = socket.remoteAddress ?? "";
    const ofHost = this.#all.filter((one) => this.#pending.get(one)?.host === host);
    const [oldestOfHost] = ofHost;
    const [oldest] = this.#all;
    if (ofHost.length >= halfOpenPerHostCountMax && oldestOfHost) this.#end(oldestOfHost);
    else if (this.#pending.size >= halfOpenCountMax && oldest) this.#end(oldest);
    const timer = this.#clock.after(tlsHandshakeMsMax, () => {
      this.#end(socket);
    });
    this.#pending.set(socket, { host, timer });
    socket.once("close", () => {
      this.settle(socket);
    });
  }

  settle(socket: Socket): void {
    this.#pending.get(socket)?.timer.cancel();
    this.#pending.delete(socket);
  }

  find(address: string | undefined, port: number | undefined): Socket | undefined {
    for (const socket of this.#pending.keys()) {
      if (socket.remotePort === port && socket.remoteAddress === address) return socket;
    }
    return undefined;
  }

  close(): void {
    for (const socket of this.#all) this.#end(socket);
  }

  get #all(): Socket[] {
    return [...this.#pending.keys()];
  }

  #end(socket: Socket): void {
    socket.destroy();
    this.settle(socket);
  }
}

interface CertifiedConnection {
  /** Serial number of the certificate, whose connections share a limit. */
  readonly serial: string;
  timer: TimerHandle;
}

/** Limits the connections per certificate, and closes them when it expires or is revoked. */
class CertificateHolders {
  readonly #clock: Pick<Clock, "after" | "wallMs">;
  readonly #connections = new Map<TLSSocket, CertifiedConnection>();

  constructor(clock: Pick<Clock, "after" | "wallMs">) {
    this.#clock = clock;
  }

  /** Returns false, without any effect, if the certificate has too many connections. */
  add(connection: TLSSocket, certificate: X509Certificate): boolean {
    const endsMs = certificate.validToDate.getTime();
    const serial = comparableSerial(certificate.serialNumber);
    const shared = [...this.#connections.values()].filter((one) => one.serial === serial);
    if (shared.length >= connectionsPerHolderMax) return false;
    this.#connections.set(connection, { serial, timer: this.#closeAtExpiry(connection, endsMs) });
    connection.once("close", () => {
      this.#connections.get(connection)?.timer.cancel();
      this.#connections.delete(connection);
    });
    return true;
  }

  endRevoked({ revokedSerials }: Pick<TlsFiles, "revokedSerials">): void {
    for (const [connection, { serial }] of this.#connections) {
      if (revokedSerials.has(serial)) connection.destroy();
    }
  }

  /**
   * Sets a new timer whenever one fires before the expiry, because a timer of Node.js can run for
   * only about 25 days.
   */
  #closeAtExpiry(connection: TLSSocket, endsMs: number): TimerHandle {
    const leftMs = endsMs - this.#clock.wallMs();
    return this.#clock.after(Math.min(Math.max(leftMs, 0), timerMsMax), () => {
      const entry = this.#connections.get(connection);
      if (entry === undefined) return;
      if (this.#clock.wallMs() >= endsMs) connection.destroy();
      else entry.timer = this.#closeAtExpiry(connection, endsMs);
    });
  }
}

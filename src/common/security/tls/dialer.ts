/**
 * Opens outgoing TLS connections, directly or as the credentials of a gRPC channel. Each connection
 * uses the current content of the certificate files (`TlsFiles`).
 *
 * If `tls.mode` is `optional`, and the other end does not speak TLS, a gRPC channel falls back to
 * plain text (direct connections do not). It never does so if the other end speaks TLS, even with
 * an invalid certificate. Because of this fallback, only `required` protects against an attacker
 * who can change network traffic.
 */
import { X509Certificate } from "node:crypto";
import { connect as connectPlain, isIP, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  checkServerIdentity,
  connect as connectSecured,
  type ConnectionOptions,
  type TLSSocket,
} from "node:tls";

import { CallCredentials, ChannelCredentials, type experimental } from "@grpc/grpc-js";

import type { Clock } from "../../base/clock.js";
import { splitAddress } from "../../base/host-port.js";
import type { OutgoingSecurity, SecuredAddress } from "../../net/protocol/security.js";
import { type Expected, identityOf, isRevoked, refusalOf } from "./identity.js";
import { tlsHandshakeMsMax } from "./limits.js";
import { parseTlsFiles, type TlsFiles, readTexts, type TlsPaths } from "./tls-files.js";

type Connector = experimental.SecureConnector;
type Connected = experimental.SecureConnectResult;

export interface DialerOptions {
  readonly expected: Expected;
  /**
   * True if a server's certificate needs no `quidditch://` identity when it matches the host name.
   */
  readonly trustsHostNames: boolean;
  /** Called before a connection continues in plain text. Undefined if plain text is not allowed. */
  readonly onPlain: ((address: string) => void) | undefined;
  /** Receives the result of each handshake, with the address that was dialled. */
  readonly watcher?: {
    onOpened(address: string): void;
    onFailed(address: string, thrown: unknown): void;
  };
  readonly clock: Pick<Clock, "after">;
}

export class Dialer extends ChannelCredentials implements OutgoingSecurity {
  readonly #options: DialerOptions;
  readonly #tlsFiles: () => TlsFiles;

  constructor(options: DialerOptions, tlsFiles: () => TlsFiles) {
    super();
    this.#options = options;
    this.#tlsFiles = tlsFiles;
  }

  get credentials(): ChannelCredentials {
    return this;
  }

  get allowsPlainText(): boolean {
    return this.#options.onPlain !== undefined;
  }

  connect(address: SecuredAddress, onOpen?: () => void): Duplex {
    const socket = connectSecured({ ...this.handshakeOptions(address.host), ...address }, onOpen);
    socket.setNoDelay(true);
    return socket;
  }

  handshakeOptions(host: string): ConnectionOptions {
    return {
      secureContext: this.#tlsFiles().context,
      ...(isIP(host) === 0 && { servername: host }),
      checkServerIdentity: (_name, presented) =>
        this.#identityError(new X509Certificate(presented.raw), host),
    };
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    target: { readonly path: string },
    _options: unknown,
    callCredentials: CallCredentials = CallCredentials.createEmpty(),
  ): Connector {
    const { host } = splitAddress(target.path);
    const { watcher } = this.#options;
    return {
      connect: async (socket) => {
        try {
          const opened = await this.#secure(socket, host);
          watcher?.onOpened(target.path);
          return opened;
        } catch (thrown) {
          watcher?.onFailed(target.path, thrown);
          throw thrown;
        }
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials,
      destroy: () => undefined,
    };
  }

  async #secure(socket: Socket, host: string): Promise<Connected> {
    const { remoteAddress, remotePort = 0 } = socket;
    try {
      return { socket: await this.#handshake(socket, host), secure: true };
    } catch (thrown) {
      const { onPlain } = this.#options;
      if (onPlain === undefined || remoteAddress === undefined || !isNotTls(thrown)) throw thrown;
      const plain = await connected(connectPlain({ host: remoteAddress, port: remotePort }));
      plain.setNoDelay(true);
      onPlain(`${host} (${remoteAddress}:${String(remotePort)})`);
      return { socket: plain, secure: false };
    }
  }

  async #handshake(socket: Socket, host: string): Promise<TLSSocket> {
    const options = { ...this.handshakeOptions(host), socket, ALPNProtocols: ["h2"] };
    const secured = connectSecured(options);
    const timer = this.#options.clock.after(tlsHandshakeMsMax, () => {
      secured.destroy(new Error("the TLS handshake took too long"));
    });
    try {
      return await connected(secured, "secureConnect");
    } finally {
      timer.cancel();
    }
  }

  #identityError(certificate: X509Certificate, host: string): Error | undefined {
    const { expected, trustsHostNames } = this.#options;
    const tlsFiles = this.#tlsFiles();
    const refusal = refusalOf(certificate, expected, tlsFiles);
    if (refusal === undefined) return undefined;
    const matchesHostName =
      trustsHostNames &&
      identityOf(certificate) === undefined &&
      !isRevoked(certificate, tlsFiles) &&
      checkServerIdentity(host, certificate.toLegacyObject()) === undefined;
    if (matchesHostName) return undefined;
    return new Error(`${host} is not trusted: ${refusal.reason}`, { cause: refusal });
  }
}

function connected<S extends Socket>(socket: S, event = "connect"): Promise<S> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => {
      reject(new Error("the connection was closed"));
    };
    socket.once("close", onClose);
    socket.once("error", reject);
    socket.once(event, () => {
      socket.off("close", onClose);
      socket.off("error", reject);
      resolve(socket);
    });
  });
}

function isNotTls(thrown: unknown): boolean {
  return (
    thrown instanceof Error && "code" in thrown && thrown.code === "ERR_SSL_WRONG_VERSION_NUMBER"
  );
}

/**
 * Creates a dialer for programs that call masters: data nodes and `quidditch-admin`. It accepts a
 * master's certificate at any address, if it names the same cluster as the client's certificate
 * (any cluster, if the client has no certificate that names one).
 */
export function dialerOfClient(tlsFiles: () => TlsFiles, clock: Pick<Clock, "after">): Dialer {
  const expected = { cluster: tlsFiles().identity?.cluster, roles: ["master"] } as const;
  return new Dialer({ expected, trustsHostNames: true, onPlain: undefined, clock }, tlsFiles);
}

/**
 * Creates the dialer of {@link dialerOfClient} for a short-lived program, which reads the files
 * once.
 *
 * @throws FatalError with exit status 78 if a file cannot be used.
 */
export async function openDialer(paths: TlsPaths, clock: Pick<Clock, "after">): Promise<Dialer> {
  const tlsFiles = parseTlsFiles(paths, await readTexts(paths));
  return dialerOfClient(() => tlsFiles, clock);
}

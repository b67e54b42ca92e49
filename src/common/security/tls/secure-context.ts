/** Creates TLS contexts and servers with the settings that all servers and clients share. */
import { constants, type KeyObject, type X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import {
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type Server,
  type TlsOptions,
  type TLSSocket,
} from "node:tls";

/**
 * Creates a context that trusts every certificate in `cas`, even an intermediate CA whose root CA
 * is not listed.
 *
 * @throws an error of OpenSSL if it does not support the key.
 */
export function newContext(
  cas: readonly X509Certificate[],
  own?: { readonly chain: readonly X509Certificate[]; readonly key: KeyObject },
): SecureContext {
  return createSecureContext({
    ca: cas.map(String),
    ...(own && {
      cert: own.chain.map(String).join(""),
      key: own.key.export({ format: "pem", type: "pkcs8" }),
    }),
    minVersion: "TLSv1.3",
    allowPartialTrustChain: true,
    // A resumed session would skip the check of the certificate.
    secureOptions: constants.SSL_OP_NO_TICKET,
  });
}

/**
 * Creates a server that accepts connections with any certificate or none. `authorized` and
 * `authorizationError` of a connection then show whether OpenSSL trusts the client's certificate.
 */
export function newTlsServer(
  context: SecureContext,
  options: Pick<TlsOptions, "ALPNProtocols"> = {},
): Server {
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false });
  useContext(server, context);
  return server;
}

export function useContext(server: Server, context: SecureContext): void {
  // Sets a private field of Node.js, because `setSecureContext` ignores allowPartialTrustChain.
  Object.assign(server, { _sharedCreds: context });
}

/** OpenSSL's error code on each side, or empty if that side accepts the other's certificate. */
interface TrialResult {
  readonly byClient: string;
  readonly byServer: string;
}

/**
 * Makes a TLS handshake inside this process, to test whether peers accept a certificate. Rejects
 * with an error of OpenSSL if no connection is possible.
 */
export async function tryHandshake(
  server: SecureContext,
  client: SecureContext,
): Promise<TrialResult> {
  const [clientEnd, serverEnd] = duplexPair();
  const listener = newTlsServer(server);
  const opened: TLSSocket[] = [];
  try {
    const accepted = new Promise<TLSSocket>((resolve, reject) => {
      listener.once("secureConnection", resolve).on("tlsClientError", reject);
    });
    const connected = new Promise<TLSSocket>((resolve, reject) => {
      const socket = connect({
        socket: clientEnd,
        secureContext: client,
        rejectUnauthorized: false,
        checkServerIdentity: () => undefined,
      });
      opened.push(socket);
      socket.on("error", reject).once("secureConnect", () => {
        resolve(socket);
      });
    });
    listener.emit("connection", serverEnd);
    const ends = await Promise.allSettled([accepted, connected]);
    const [atServer, atClient] = ends;
    if (atServer.status === "fulfilled") opened.push(atServer.value);
    if (atServer.status === "fulfilled" && atClient.status === "fulfilled") {
      return { byClient: resultOf(atClient.value), byServer: resultOf(atServer.value) };
    }
    throw causeOf(ends);
  } finally {
    for (const socket of opened) socket.destroy();
  }
}

function resultOf({ authorized, authorizationError }: TLSSocket): string {
  return authorized ? "" : String(authorizationError);
}

/** Prefers the error of the side that failed, because its peer only receives an alert. */
function causeOf(ends: readonly PromiseSettledResult<unknown>[]): unknown {
  const errors = ends.flatMap((end) => (end.status === "rejected" ? [end.reason as unknown] : []));
  const isAlert = (error: unknown): boolean =>
    error instanceof Error && "code" in error && String(error.code).includes("ALERT");
  return errors.find((error) => !isAlert(error)) ?? errors[0];
}

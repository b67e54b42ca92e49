/**
 * Prepares the connection of a command: finds the local socket (the Unix socket of a master on this
 * machine), and loads the certificates and the token.
 */
import { connect as connectSocket } from "node:net";

import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";

import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError } from "../../common/base/errors.js";
import { localSockets } from "../../common/config/process.js";
import type { OutgoingSecurity } from "../../common/net/protocol/security.js";
import { clientProblem, trustProblem } from "../../common/security/tls/certificate-checks.js";
import { openDialer } from "../../common/security/tls/dialer.js";
import {
  parseTlsFiles,
  problemText,
  readText,
  readTexts,
} from "../../common/security/tls/tls-files.js";
import { socketEndpoint, type Connection } from "./connection.js";
import type { Terminal } from "../output/terminal.js";

// Our error messages already contain everything relevant that grpc-js would log.
setLogVerbosity(logVerbosity.NONE);

/** @throws FatalError as {@link openCredentials} does. */
export async function openConnection(
  connection: Connection,
  { clock, terminal }: { readonly clock: Clock; readonly terminal: Terminal },
): Promise<Connection> {
  const socket = connection.isLocal && (await localEndpoint(localSockets(), terminal));
  const endpoints = socket ? [socket] : connection.endpoints;
  try {
    const security = await openCredentials(connection, clock);
    if (security === undefined) return { ...connection, endpoints };
    const certWarning = socket ? undefined : await clientCertificateWarning(connection, clock);
    if (certWarning !== undefined) terminal.err(`warning: ${certWarning}`);
    return { ...connection, endpoints, security };
  } catch (thrown) {
    // Ignores unusable credentials if the command uses the local socket, which needs none. The
    // credentials would only serve optional calls to other masters.
    if (!socket || !(thrown instanceof FatalError)) throw thrown;
    return { ...connection, endpoints };
  }
}

/**
 * Returns the endpoint of the first socket in `paths` on which a master listens. Returns undefined
 * if there is none, or as soon as one socket denies access to this user.
 */
export async function localEndpoint(
  paths: readonly string[],
  { err }: Pick<Terminal, "err">,
): Promise<string | undefined> {
  for (const path of paths) {
    const code = await connectErrorOf(path);
    if (code === undefined) return socketEndpoint(path);
    if (code !== "EACCES" && code !== "EPERM") continue;
    err(
      `cannot open ${path}: permission denied. Using the gRPC port instead. For admin rights, run ` +
        "this command as root or as the user of the master",
    );
    return undefined;
  }
  return undefined;
}

/** Connects to the socket, and returns the error code, or undefined if the connection succeeds. */
function connectErrorOf(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connectSocket({ path });
    socket.once("connect", () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      resolve(error.code ?? error.message);
    });
  });
}

/**
 * Loads the certificates and the token, or returns undefined for a connection without TLS.
 *
 * @throws FatalError with exit status 78 for an unusable file, or 64 for a token without TLS.
 */
export async function openCredentials(
  { tls, tokenFile }: Pick<Connection, "tls" | "tokenFile">,
  clock: Pick<Clock, "after">,
): Promise<OutgoingSecurity | undefined> {
  if (tls === undefined && tokenFile !== undefined) {
    const text = "a token requires TLS. Name the CA certificate of the masters with --ca";
    throw new FatalError(exitCode.usage, text);
  }
  if (tls === undefined) return undefined;
  const namedBy = { ca: "--ca", cert: "--cert", key: "--key" };
  const token = tokenFile === undefined ? undefined : await readToken(tokenFile);
  const dialer = await openDialer({ ...tls, namedBy }, clock);
  if (token === undefined) return dialer;
  return { credentials: dialer, connect: (address) => dialer.connect(address), token };
}

/**
 * Returns a warning if masters will reject the client certificate. The client checks this itself,
 * because a master does not send the reason for a rejection.
 */
export async function clientCertificateWarning(
  { tls }: Pick<Connection, "tls">,
  clock: Pick<Clock, "wallMs">,
): Promise<string | undefined> {
  if (tls?.cert === undefined) return undefined;
  const tlsFiles = parseTlsFiles(tls, await readTexts(tls));
  const problem = clientProblem(tls, tlsFiles, clock.wallMs());
  if (problem === undefined) return undefined;
  return `${problemText(problem)}; on the machine of a master, root needs no certificate`;
}

/**
 * Returns a warning if the CA in `--ca` did not issue the client certificate. This is not always an
 * error, because the masters may trust other CAs.
 */
export async function unknownCaWarning(
  { tls }: Pick<Connection, "tls">,
  clock: Pick<Clock, "wallMs">,
): Promise<string | undefined> {
  if (tls?.cert === undefined) return undefined;
  const problem = trustProblem(tls, parseTlsFiles(tls, await readTexts(tls)), clock.wallMs());
  return problem && problemText({ commands: [], ...problem, path: tls.cert });
}

/** The file holds a secret, so the error message must not quote its content. */
export async function readToken(path: string): Promise<string> {
  const secret = (await readText(path, { isSecret: true, namedBy: "--token-file" })).trim();
  if (/^qm_[A-Za-z0-9_-]+$/.test(secret)) return secret;
  const text = `${path}: must contain the secret of one token, as 'token create' prints it`;
  throw new FatalError(exitCode.config, text);
}

/** Describes the connection of a command: the masters that it calls, and its credentials. */
import type { OutgoingSecurity } from "../../common/net/protocol/security.js";
import type { TlsPaths } from "../../common/security/tls/tls-files.js";

export const grpcPortDefault = 9301;
export const httpPortDefault = 9400;

export interface Connection {
  /** At least one address of a master: `HOST:PORT` or `unix:PATH`. */
  readonly endpoints: readonly string[];
  /**
   * gRPC addresses of masters that can report their HTTP ports, set if `api get` takes its
   * endpoints from the environment instead of `--endpoint`. `endpoints` then only has guessed HTTP
   * ports.
   */
  readonly apis?: readonly string[];
  /**
   * True if the command first tries the Unix socket of a master on this machine. False for `api`
   * commands, and if the user gave an endpoint (by flag or environment) or a flag for credentials.
   */
  readonly isLocal?: boolean;
  /** Undefined: the default of the command. */
  readonly timeoutMs: number | undefined;
  /** Undefined for plain text. */
  readonly tls?: TlsPaths | undefined;
  readonly tokenFile?: string | undefined;
  /** Credentials loaded from `tls` and `tokenFile`. */
  readonly security?: OutgoingSecurity;
}

const unixScheme = "unix:";

export function isSocket(endpoint: string): boolean {
  return endpoint.startsWith(unixScheme);
}

export function socketEndpoint(path: string): string {
  return `${unixScheme}${path}`;
}

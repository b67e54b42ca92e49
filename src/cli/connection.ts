/** The masters that a command calls, and its identity. */
import type { OutgoingSecurity } from "../net/protocol/security.js";
import type { TlsPaths } from "../security/tls/material.js";

export const httpPortDefault = 9400;

export interface Connection {
  /** At least one address of a master: `HOST:PORT` or `unix:PATH`. */
  readonly endpoints: readonly string[];
  /**
   * gRPC addresses at which an HTTP command queries the HTTP ports. Omitted if the user named the
   * HTTP ports.
   */
  readonly apis?: readonly string[];
  /** True if the user named no master and no identity, so the local socket is tried first. */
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

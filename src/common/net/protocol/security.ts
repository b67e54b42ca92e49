/**
 * Interfaces through which listeners and clients use TLS. A listener or client that is given none
 * of them uses plain text.
 */
import type { Socket, TcpNetConnectOpts } from "node:net";
import type { Duplex } from "node:stream";

import { credentials, type ChannelCredentials } from "@grpc/grpc-js";

/**
 * Performs the TLS handshake on accepted sockets, and passes the connections to the callback
 * `serve` of {@link IncomingSecurity.gate}.
 */
export interface Gate {
  take(socket: Socket): void;
  /** Closes connections whose handshake is not complete. */
  close(): void;
}

export interface IncomingSecurity {
  gate(serve: (connection: Duplex) => void): Gate;
}

export interface SecuredAddress extends Pick<
  TcpNetConnectOpts,
  "autoSelectFamilyAttemptTimeout" | "lookup" | "onread"
> {
  readonly host: string;
  readonly port: number;
  readonly ALPNProtocols?: string[];
}

export interface OutgoingSecurity {
  readonly credentials: ChannelCredentials;
  /**
   * Data can be written immediately; it waits for the handshake. `onOpen` is called after the
   * handshake.
   */
  connect(address: SecuredAddress, onOpen?: () => void): Duplex;
  /** True while `credentials` fall back to plain text, which `connect` never does. */
  readonly allowsPlainText?: boolean;
  readonly token?: string;
}

/**
 * TLS for a port that this member listens on, and for its connections to the corresponding port of
 * other members.
 */
export interface ConnectionSecurity extends IncomingSecurity, OutgoingSecurity {
  /** Makes the same checks as this object, but without log lines and findings. */
  readonly quiet?: OutgoingSecurity;
}

export function credentialsOf(security: OutgoingSecurity | undefined): ChannelCredentials {
  return security?.credentials ?? credentials.createInsecure();
}

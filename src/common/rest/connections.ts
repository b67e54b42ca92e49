/** Checks the new connections of an HTTP server before it reads from them. */
import type { Server } from "node:http";
import type { DropArgument, Socket } from "node:net";

import { HostLimit } from "../net/protocol/bounded-listener.js";
import type { Gate, IncomingSecurity } from "../net/protocol/security.js";

/** Closes a new connection, without reading from it, if its host has too many open ones. */
export function limitConnectionsPerHost(
  server: Server,
  ...[bounds, deps]: ConstructorParameters<typeof HostLimit>
): void {
  const hosts = new HostLimit(bounds, deps);
  const listeners = server.listeners("connection");
  server.removeAllListeners("connection");
  server.on("connection", (socket) => {
    if (!hosts.take(socket)) return;
    for (const listener of listeners) listener.call(server, socket);
  });
  server.on("drop", (dropped?: DropArgument) => {
    hosts.refused(dropped?.remoteAddress ?? "");
  });
}

/** Makes each new connection complete the TLS handshake before the HTTP server reads from it. */
export function addTlsGate(server: Server, security: IncomingSecurity): Gate {
  const listeners = server.listeners("connection");
  server.removeAllListeners("connection");
  const gate = security.gate((connection) => {
    // An HTTP server accepts any duplex stream, but its types name only sockets.
    for (const listener of listeners) listener.call(server, connection as Socket);
  });
  server.on("connection", (socket) => {
    gate.take(socket);
  });
  return gate;
}

export interface ConnectionCounts {
  readonly openCount: number;
  /** Connections that were opened since the process started. */
  readonly openedCount: number;
}

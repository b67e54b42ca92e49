/**
 * Accepts TCP connections and passes them to a gRPC server, with one limit for all connections and
 * one for those from a single host. Without these limits, a client that never closes its
 * connections could use all file descriptors, and the write-ahead log could not open its files.
 */
import { createServer, type Server as TcpServer, type Socket } from "node:net";

import { type Server, ServerCredentials } from "@grpc/grpc-js";

import type { Clock } from "../../base/clock.js";
import type { Logger } from "../../base/log.js";
import type { Gate, IncomingSecurity } from "./security.js";

interface ListenerDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly log: Logger;
  readonly security?: IncomingSecurity | undefined;
}

export class BoundedListener {
  readonly #injector: ReturnType<Server["createConnectionInjector"]>;
  readonly #listener: TcpServer;
  readonly #hosts: HostLimit;
  readonly #tlsGate: Gate | undefined;
  readonly #sockets = new Set<Socket>();

  constructor(server: Server, bounds: ConnectionBounds, deps: ListenerDeps) {
    this.#injector = server.createConnectionInjector(ServerCredentials.createInsecure());
    this.#tlsGate = deps.security?.gate((connection) => {
      this.#injector.injectConnection(connection);
    });
    this.#hosts = new HostLimit(bounds, deps);
    this.#listener = createServer({ noDelay: true }, (socket) => {
      this.#onConnection(socket);
    });
    this.#listener.maxConnections = bounds.countMax;
    this.#listener.on("drop", (dropped) => {
      this.#hosts.refused(dropped?.remoteAddress ?? "");
    });
  }

  listen(host: string, port: number): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#listener.once("error", reject);
      this.#listener.listen({ host, port }, () => {
        this.#listener.off("error", reject);
        const address = this.#listener.address();
        resolve(typeof address === "object" && address !== null ? address.port : port);
      });
    });
  }

  /** Closes the port. Existing connections end after their calls, or after `graceMs`. */
  stop(graceMs: number): void {
    this.#listener.close();
    this.#tlsGate?.close();
    this.#injector.drain(graceMs);
  }

  /**
   * Closes the connection from `peer`, given as `address:port` like the result of `getPeer()` of a
   * call.
   */
  cut(peer: string): void {
    for (const socket of this.#sockets) {
      const { remoteAddress, remotePort } = socket;
      if (`${String(remoteAddress)}:${String(remotePort)}` === peer) socket.resetAndDestroy();
    }
  }

  #onConnection(socket: Socket): void {
    if (!this.#hosts.take(socket)) return;
    this.#sockets.add(socket);
    socket.once("close", () => {
      this.#sockets.delete(socket);
    });
    if (this.#tlsGate === undefined) this.#injector.injectConnection(socket);
    else this.#tlsGate.take(socket);
  }
}

interface ConnectionBounds {
  readonly countMax: number;
  readonly perHostCountMax: number;
}

const refusalLogIntervalMs = 60_000;

export class HostLimit {
  readonly #bounds: ConnectionBounds;
  readonly #deps: ListenerDeps;
  readonly #perHost = new Map<string, number>();
  #refusedCount = 0;
  #loggedMs = -Infinity;

  constructor(bounds: ConnectionBounds, deps: ListenerDeps) {
    this.#bounds = bounds;
    this.#deps = deps;
  }

  /**
   * Counts the socket until it closes, or resets it and returns false if its host is at the limit.
   */
  take(socket: Socket): boolean {
    const host = socket.remoteAddress ?? "";
    const count = this.#perHost.get(host) ?? 0;
    if (count >= this.#bounds.perHostCountMax) {
      socket.on("error", () => undefined);
      socket.resetAndDestroy();
      this.refused(host);
      return false;
    }
    this.#perHost.set(host, count + 1);
    socket.once("close", () => {
      const left = (this.#perHost.get(host) ?? 1) - 1;
      if (left === 0) this.#perHost.delete(host);
      else this.#perHost.set(host, left);
    });
    return true;
  }

  refused(host: string): void {
    this.#refusedCount += 1;
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#loggedMs < refusalLogIntervalMs) return;
    this.#loggedMs = nowMs;
    const { countMax, perHostCountMax } = this.#bounds;
    const fields = { event: "connections-refused", host, countMax, perHostCountMax };
    const text = "Connections were refused: the total or per-host connection limit was reached";
    this.#deps.log.warn({ ...fields, refusedCount: this.#refusedCount }, text);
    this.#refusedCount = 0;
  }
}

/**
 * Serves the gRPC API on a Unix socket, for administrators of this machine. Only the socket's owner
 * and root can open it. These connections do not count towards the limits of the other listeners,
 * so an administrator can connect even if those are full.
 */
import { chmodSync, lstatSync, mkdirSync, unlinkSync } from "node:fs";
import { connect, createServer, type Server as PipeServer, type Socket } from "node:net";
import { dirname } from "node:path";

import { type Server, ServerCredentials } from "@grpc/grpc-js";

import { errorText } from "../../base/errors.js";
import { localPeerHost } from "../../base/host-port.js";
import { localAdministrator, setConnectionCaller } from "../access/callers.js";

/** Maximum length of a socket path on Linux: 108 bytes with the terminating zero. */
export const socketPathBytesMax = 107;
const localConnectionsMax = 64;

export class NoSocketError extends Error {
  override readonly name = "NoSocketError";
}

export class LocalListener {
  readonly #path: string;
  readonly #listener: PipeServer;
  readonly #injector: ReturnType<Server["createConnectionInjector"]>;
  /** Open connections by their made-up host:port, which gRPC reports as the peer of their calls. */
  readonly #connections = new Map<string, Socket>();
  #acceptedCount = 0;

  constructor(path: string, server: Server) {
    this.#path = path;
    this.#injector = server.createConnectionInjector(ServerCredentials.createInsecure());
    this.#listener = createServer((connection) => {
      this.#accept(connection);
    });
    this.#listener.maxConnections = localConnectionsMax;
  }

  /**
   * Starts listening, and replaces a stale socket that a previous process has left.
   *
   * @throws NoSocketError
   */
  async listen(): Promise<void> {
    const bytes = Buffer.byteLength(this.#path);
    if (bytes > socketPathBytesMax) {
      const sizes = `${String(bytes)} bytes, the maximum is ${String(socketPathBytesMax)}`;
      throw new NoSocketError(`its path is too long (${sizes}): choose a shorter data_dir`);
    }
    try {
      makeFolder(dirname(this.#path));
      if (!isAbsent(this.#path)) await this.#removeStale();
      await this.#bind();
    } catch (thrown) {
      if (thrown instanceof NoSocketError) throw thrown;
      throw new NoSocketError(errorText(thrown));
    }
  }

  /** Removes the socket. Existing connections end after their calls, or after `graceMs`. */
  stop(graceMs: number): void {
    this.#listener.close();
    this.#injector.drain(graceMs);
  }

  /** Closes the connection whose calls report `peer` as their address, if there is one. */
  cut(peer: string): void {
    this.#connections.get(peer)?.destroy();
  }

  #accept(connection: Socket): void {
    this.#acceptedCount += 1;
    const name = `${localPeerHost}:${String(this.#acceptedCount)}`;
    Object.defineProperties(connection, {
      remoteAddress: { value: localPeerHost },
      remotePort: { value: this.#acceptedCount },
    });
    setConnectionCaller(connection, localAdministrator);
    this.#connections.set(name, connection);
    connection.once("close", () => {
      this.#connections.delete(name);
    });
    this.#injector.injectConnection(connection);
  }

  async #removeStale(): Promise<void> {
    if (!lstatSync(this.#path).isSocket()) {
      throw new NoSocketError("another file has this name: move it");
    }
    if (await hasListener(this.#path)) throw new NoSocketError("another process listens on it");
    unlinkSync(this.#path);
  }

  #bind(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#listener.once("error", reject);
      // `listen` creates the socket, and the umask keeps other users out until the chmod.
      const mask = process.umask(0o077);
      try {
        this.#listener.listen(this.#path, () => {
          this.#listener.off("error", reject);
          resolve();
        });
        if (!isAbsent(this.#path)) chmodSync(this.#path, 0o600);
      } finally {
        process.umask(mask);
      }
    });
  }
}

/**
 * Creates the socket's folder, which can be missing because a master without Raft has no data
 * directory.
 */
function makeFolder(path: string): void {
  if (!isAbsent(path)) return;
  makeFolder(dirname(path));
  mkdirSync(path, 0o700);
}

function isAbsent(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) === undefined;
}

function hasListener(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path });
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "ECONNREFUSED") resolve(false);
      // The queue of the listener is full, so there is a listener.
      else if (error.code === "EAGAIN") resolve(true);
      else reject(error);
    });
  });
}

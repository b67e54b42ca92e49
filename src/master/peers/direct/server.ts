/**
 * The receiving side of direct connections, which carry Raft messages and proposals between members
 * without gRPC (see link.ts). They share port 9300 with gRPC.
 */
import { randomBytes } from "node:crypto";
import type { Duplex } from "node:stream";

import { type ChannelOptions, Server, type ServerCredentials } from "@grpc/grpc-js";

import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import { confirmationDelayMs, openingBytesTimeoutMs, peerKeepaliveIntervalMs } from "../limits.js";
import { malformed } from "../message-codec.js";
import type { PeerHandlers } from "../types.js";
import { type ForwardRecord, DirectConnection } from "./connection.js";
import { decodeOpening, type Ends, openingBytes, directFirstByte, tokenBytes } from "./records.js";

type Injector = ReturnType<Server["createConnectionInjector"]>;

/** A gRPC server that also accepts direct connections. */
export class SharedPortServer extends Server {
  readonly #clock: Clock;
  readonly #onDirect: (socket: Duplex, token: string) => void;
  readonly #unrouted = new Set<Duplex>();

  constructor(
    options: ChannelOptions,
    clock: Clock,
    onDirect: (socket: Duplex, token: string) => void,
  ) {
    super(options);
    this.#clock = clock;
    this.#onDirect = onDirect;
  }

  override createConnectionInjector(credentials: ServerCredentials): Injector {
    const injector = super.createConnectionInjector(credentials);
    return {
      injectConnection: (socket) => {
        this.#routeByFirstByte(socket, injector);
      },
      drain: (graceMs) => {
        for (const socket of this.#unrouted) socket.destroy();
        injector.drain(graceMs);
      },
      destroy: () => {
        for (const socket of this.#unrouted) socket.destroy();
        injector.destroy();
      },
    };
  }

  #routeByFirstByte(socket: Duplex, injector: Injector): void {
    let opening: Buffer = Buffer.alloc(0);
    const onError = (): void => undefined;
    const stopRouting = (): void => {
      timer.cancel();
      this.#unrouted.delete(socket);
      socket.off("readable", onReadable);
      socket.off("close", stopRouting);
      socket.off("error", onError);
    };
    const onReadable = (): void => {
      // A read returns one chunk, and no new event comes for the others that are waiting.
      do {
        const chunk = socket.read() as Buffer | null;
        if (chunk === null) return;
        opening = Buffer.concat([opening, chunk]);
      } while (opening[0] === directFirstByte && opening.length < openingBytes);
      stopRouting();
      if (opening[0] !== directFirstByte) {
        socket.unshift(opening);
        injector.injectConnection(socket);
        return;
      }
      const token = decodeOpening(opening.subarray(0, openingBytes));
      if (token === undefined) {
        socket.destroy();
        return;
      }
      if (opening.length > openingBytes) socket.unshift(opening.subarray(openingBytes));
      this.#onDirect(socket, token);
    };
    const timer = this.#clock.after(openingBytesTimeoutMs, () => socket.destroy());
    this.#unrouted.add(socket);
    socket.on("readable", onReadable);
    socket.on("close", stopRouting);
    socket.on("error", onError);
  }
}

interface Invitation {
  readonly ends: Ends;
  connection: ServedConnection | undefined;
}

/**
 * Accepts a direct connection only with a token (an invitation) that the peer has received on its
 * gRPC stream. The token is valid until that stream ends. So direct connections have the same
 * access control as gRPC.
 */
export class DirectAcceptor {
  readonly #deps: ServedDeps;
  readonly #invitations = new Map<string, Invitation>();

  constructor(deps: ServedDeps) {
    this.#deps = deps;
  }

  invite(ends: Ends): string {
    const token = randomBytes(tokenBytes).toString("hex");
    this.#invitations.set(token, { ends, connection: undefined });
    return token;
  }

  revoke(token: string): void {
    const invitation = this.#invitations.get(token);
    this.#invitations.delete(token);
    invitation?.connection?.close();
  }

  accept(socket: Duplex, token: string): void {
    const invitation = this.#invitations.get(token);
    if (invitation === undefined) {
      const fields = { event: "peer-plain-refused" };
      this.#deps.log.info(fields, "refused a plain connection: its token is invalid");
      socket.destroy();
      return;
    }
    // The peer only opens another connection after the previous one has failed.
    invitation.connection?.close();
    invitation.connection = new ServedConnection(socket, invitation.ends, this.#deps);
  }

  close(): void {
    for (const token of [...this.#invitations.keys()]) this.revoke(token);
  }
}

interface ServedDeps {
  readonly handlers: Pick<PeerHandlers, "onMessages" | "onForward">;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * A member that forwards a proposal waits until the proposal is applied, and not for the
 * confirmation that it was accepted. So confirmations are delayed by a few milliseconds and sent
 * together.
 */
class ServedConnection {
  readonly #deps: ServedDeps;
  readonly #connection: DirectConnection;
  #unsentConfirmations: ForwardRecord[] = [];
  #confirmationTimer: TimerHandle | undefined;
  #keepaliveTimer: TimerHandle | undefined;

  constructor(socket: Duplex, ends: Ends, deps: ServedDeps) {
    this.#deps = deps;
    this.#connection = new DirectConnection(socket, ends, {
      onAlive: () => {
        throw malformed("kind", "alive");
      },
      onMessages: (messages) => {
        deps.handlers.onMessages(messages);
      },
      onForwardRecord: (record) => {
        this.#onForward(record);
      },
      onEnd: (reason, isFault) => {
        this.#cancelTimers();
        const fields = { event: "peer-plain-ended", member: ends.from, reason };
        if (isFault) deps.log.warn(fields, "closed a plain connection: a frame was invalid");
        else deps.log.debug(fields, "a plain connection from a peer has ended");
      },
    });
    this.#keepAlive();
  }

  close(): void {
    this.#cancelTimers();
    this.#connection.close();
  }

  #keepAlive(): void {
    this.#connection.send({ kind: "alive" });
    this.#keepaliveTimer = this.#deps.clock.after(peerKeepaliveIntervalMs, () => {
      this.#keepAlive();
    });
  }

  #onForward(record: ForwardRecord): void {
    if (record.kind !== "forward") throw malformed("kind", record.kind);
    const { id, request } = record;
    this.#deps.handlers.onForward(request).then(
      (result) => {
        const response = { kind: "forwardResult", id, result } as const;
        if (result.accepted) this.#confirmLater(response);
        else this.#connection.send(response);
      },
      (thrown: unknown) => {
        // When the connection ends, the sender treats the results of its waiting proposals as
        // unknown.
        this.#connection.abort(MasterError.from(thrown).message);
      },
    );
  }

  #confirmLater(response: ForwardRecord): void {
    this.#unsentConfirmations.push(response);
    this.#confirmationTimer ??= this.#deps.clock.after(confirmationDelayMs, () => {
      this.#confirmationTimer = undefined;
      const accepted = this.#unsentConfirmations;
      this.#unsentConfirmations = [];
      for (const one of accepted) this.#connection.send(one);
    });
  }

  #cancelTimers(): void {
    this.#confirmationTimer?.cancel();
    this.#keepaliveTimer?.cancel();
  }
}

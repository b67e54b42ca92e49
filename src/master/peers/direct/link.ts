/**
 * The sending side of a direct connection: a TCP or TLS connection that carries Raft messages and
 * proposals to a peer in a compact binary format, without gRPC.
 *
 * When the peer accepts a gRPC stream, it responds with a token (the invitation) that permits a
 * direct connection while that stream lasts. If the direct connection fails, messages use gRPC
 * until the direct connection is open again. Only the gRPC stream shows whether the peer is lost.
 */
import { connect } from "node:net";

import { doubledMs } from "../../../common/base/backoff.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { splitAddress } from "../../../common/base/host-port.js";
import type { Logger } from "../../../common/base/log.js";
import type { Message } from "../../raft/types.js";
import type { OutgoingSecurity } from "../../../common/net/protocol/security.js";
import {
  peerKeepaliveIntervalMs,
  peerKeepaliveTimeoutMs,
  directFailuresMax,
  directForwardsMax,
  directOpeningTimeoutMs,
  directPauseMs,
  reconnectBackoffMinMs,
} from "../limits.js";
import { malformed, memberId, position } from "../message-codec.js";
import type { ForwardRequest, ForwardResult } from "../types.js";
import { DirectConnection, type ForwardRecord } from "./connection.js";
import { encodeOpening, type Ends, isDirectMessage, type DirectMessage } from "./records.js";

export interface DirectInvitation {
  /** Address of the gRPC stream, as `host:port`. */
  readonly address: string;
  readonly token: string;
  readonly ends: Ends;
}

type LinkState =
  | { readonly kind: "opening"; readonly connection: DirectConnection }
  | { readonly kind: "up"; readonly connection: DirectConnection; readonly sinceMs: number }
  /** Another attempt follows, unless the link was closed. */
  | { readonly kind: "down" };

interface WaitingForward {
  readonly resolve: (result: ForwardResult) => void;
  readonly reject: (error: MasterError) => void;
  readonly timer: TimerHandle;
}

export interface DirectLinkDeps {
  readonly clock: Clock;
  readonly log: Logger;
  readonly security?: OutgoingSecurity | undefined;
}

export class DirectLink {
  readonly #invitation: DirectInvitation;
  readonly #deps: DirectLinkDeps;
  #state: LinkState = { kind: "down" };
  /** Timeout of a connection attempt or of a silent connection, or delay until the next attempt. */
  #timer: TimerHandle | undefined;
  #failuresCount = 0;
  #lastForwardId = 0;
  readonly #forwards = new Map<number, WaitingForward>();

  constructor(invitation: DirectInvitation, deps: DirectLinkDeps) {
    this.#invitation = invitation;
    this.#deps = deps;
  }

  get isUp(): boolean {
    return this.#state.kind === "up";
  }

  open(): void {
    const { address, token, ends } = this.#invitation;
    const target = splitAddress(address);
    const socket = this.#deps.security?.connect(target) ?? connect({ ...target, noDelay: true });
    socket.write(encodeOpening(token));
    const connection = new DirectConnection(
      socket,
      { from: ends.to, to: ends.from },
      {
        onAlive: () => {
          this.#onKeepalive(connection);
        },
        onMessages: () => {
          throw malformed("kind", "a message");
        },
        onForwardRecord: (record) => {
          this.#onForwardResult(record);
        },
        onEnd: (reason, isFault) => {
          this.#onEnd(reason, isFault);
        },
      },
    );
    this.#state = { kind: "opening", connection };
    this.#setTimer(directOpeningTimeoutMs, () => {
      connection.abort("the peer did not accept the connection in time");
    });
  }

  /**
   * Sends all messages, or none. "dropped" means that too much data waits for the peer. "notPlain"
   * means that the caller must send the messages over gRPC.
   */
  send(messages: readonly Message[]): "taken" | "dropped" | "notPlain" {
    if (this.#state.kind !== "up") return "notPlain";
    const { connection } = this.#state;
    const self = this.#invitation.ends.from;
    const isSendable = (message: Message): message is DirectMessage =>
      isDirectMessage(message, self);
    if (!messages.every(isSendable)) return "notPlain";
    if (connection.isFull) return "dropped";
    connection.sendNow(messages);
    return "taken";
  }

  /** Forwards a proposal to the leader, or returns undefined if the proposal must use gRPC. */
  forward(request: ForwardRequest, timeoutMs: number): Promise<ForwardResult> | undefined {
    const state = this.#state;
    if (state.kind !== "up" || state.connection.isFull) return undefined;
    if (this.#forwards.size >= directForwardsMax) return undefined;
    return new Promise((resolve, reject) => {
      checkNumbers(request);
      this.#lastForwardId += 1;
      const id = this.#lastForwardId;
      const timer = this.#deps.clock.after(timeoutMs, () => {
        this.#forwards.delete(id);
        reject(noResponseError("the request timed out"));
      });
      this.#forwards.set(id, { resolve, reject, timer });
      state.connection.sendWithOthers({ kind: "forward", id, request });
    });
  }

  close(): void {
    const state = this.#state;
    this.#markDown("the connection was closed");
    if (state.kind !== "down") state.connection.close();
  }

  #onKeepalive(connection: DirectConnection): void {
    if (this.#state.kind === "opening") {
      this.#state = { kind: "up", connection, sinceMs: this.#deps.clock.monotonicMs() };
      const fields = { event: "peer-plain-connected" };
      this.#deps.log.debug(fields, "opened a plain connection to a peer");
    }
    this.#setTimer(peerKeepaliveIntervalMs + peerKeepaliveTimeoutMs, () => {
      connection.abort("no data was received");
    });
  }

  #onForwardResult(record: ForwardRecord): void {
    if (record.kind !== "forwardResult") throw malformed("kind", record.kind);
    const waiting = this.#forwards.get(record.id);
    if (waiting === undefined) return;
    this.#forwards.delete(record.id);
    waiting.timer.cancel();
    waiting.resolve(record.result);
  }

  #onEnd(reason: string, isFault: boolean): void {
    const state = this.#state;
    const upMs = state.kind === "up" ? this.#deps.clock.monotonicMs() - state.sinceMs : 0;
    this.#failuresCount = upMs >= directPauseMs ? 1 : this.#failuresCount + 1;
    this.#markDown(reason);
    const fields = { event: "peer-plain-lost", reason, failuresCount: this.#failuresCount };
    if (isFault || this.#failuresCount === directFailuresMax) {
      this.#deps.log.warn(fields, "lost the plain connection to a peer; messages go over gRPC");
    } else this.#deps.log.debug(fields, "lost the plain connection to a peer");
    const isPaused = this.#failuresCount >= directFailuresMax;
    const delayMs = isPaused
      ? directPauseMs
      : doubledMs(reconnectBackoffMinMs, this.#failuresCount);
    this.#setTimer(delayMs, () => {
      this.open();
    });
  }

  #markDown(reason: string): void {
    this.#timer?.cancel();
    this.#state = { kind: "down" };
    const waiting = [...this.#forwards.values()];
    this.#forwards.clear();
    for (const { timer, reject } of waiting) {
      timer.cancel();
      reject(noResponseError(reason));
    }
  }

  #setTimer(delayMs: number, callback: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#deps.clock.after(delayMs, callback);
  }
}

/** @throws MasterError `invalid_argument` with the name of a field that a frame cannot contain. */
function checkNumbers({ epoch, tag }: ForwardRequest): void {
  position(epoch, "epoch");
  memberId(tag.member, "tag_member");
  memberId(tag.boot, "tag_boot");
  position(tag.sequence, "tag_sequence");
}

function noResponseError(why: string): MasterError {
  return new MasterError("leader_lost", `the leader did not answer: ${why}`);
}

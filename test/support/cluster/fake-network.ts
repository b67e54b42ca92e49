/**
 * The network between masters in one process. `FakeTransport` implements the peer protocol on it.
 * A subclass decides when a frame arrives, and which faults it meets: `MemoryNetwork` follows the
 * script of a test, and `SimNetwork` follows a seed.
 */
import type { Clock } from "../../../src/base/clock.js";
import type { MasterError } from "../../../src/base/errors.js";
import type { MemberId, Message } from "../../../src/raft/types.js";
import type { ClusterPeers, ForwardRequest } from "../../../src/net/peers/types.js";

/** The part of a transport that the network uses. */
interface Endpoint<Host> {
  readonly options: { readonly peerAddress: string };
  readonly loop: { readonly clock: Clock; readonly hasEnded: boolean };
  onGone(closed: Host): void;
}

export interface PeerCall<Host, T> {
  readonly kind: "forward" | "administer" | "probe" | "openSnapshot" | "readSnapshot";
  readonly address: string;
  readonly timeoutMs: number;
  /** Creates the error for a call without a response. */
  readonly lost: () => MasterError;
  /** Runs in the process of the receiver. */
  readonly serve: (receiver: Host) => Promise<T>;
}

export interface NetworkOptions {
  /** True if members connect as soon as they know each other, not with their first message. */
  readonly connectsEagerly: boolean;
  /** True if reports, probes and admin calls go through their real encoding. */
  readonly encodesCalls: boolean;
}

export abstract class FakeNetwork<Host extends Endpoint<Host>> {
  readonly options: NetworkOptions;
  /** Addresses by host name. */
  readonly names: Map<string, string> = new Map<string, string>();
  readonly #transports = new Map<string, Host>();
  /** Called when a member joins its cluster. */
  onJoined: (cluster: ClusterPeers) => void = () => undefined;
  /** Called when a hello, a probe or the response to a probe arrives. */
  onContact: (receiver: Host, sender: Host) => void = () => undefined;
  /** Called when the process at a place notices that the process of a member has ended. */
  onGone: (place: number, member: MemberId) => void = () => undefined;
  /** Called when the transfer of a snapshot begins. */
  onSnapshotOpened: () => void = () => undefined;
  /** If false, all members count as connected, so no member searches for another one. */
  hasSearches = true;

  constructor(options: NetworkOptions) {
    this.options = options;
  }

  /** Calls `arrive` later in the process of the receiver, unless the frame is lost. */
  abstract deliver(from: Host, to: Host, arrive: () => void): void;

  /** Returns the messages that leave the sender. */
  abstract onSend(from: Host, messages: readonly Message[]): readonly Message[];

  /** Returns the messages that the receiver of a frame handles. */
  abstract onReceive(from: Host, to: Host, frame: readonly Message[]): readonly Message[];

  abstract onForward(request: ForwardRequest): void;

  /** Called for a frame to a member that does not listen. Returns true if the sender notices. */
  abstract refusesFrame(): boolean;

  /** Called for a call to an address without a listener. If false, the call times out. */
  protected abstract refusesCall(): boolean;

  /** Calls `notice` later in the process of `peer`, if that sees the connection to `closed` end. */
  protected abstract reset(closed: Host, peer: Host, notice: () => void): void;

  at(address: string): Host | undefined {
    return this.#transports.get(this.names.get(address) ?? address);
  }

  add(transport: Host): void {
    this.#transports.set(transport.options.peerAddress, transport);
  }

  /** With `resetsConnections`, the peers notice it. A power loss resets no connection. */
  remove(transport: Host, resetsConnections: boolean): void {
    const address = transport.options.peerAddress;
    if (this.#transports.get(address) !== transport) return;
    this.#transports.delete(address);
    if (!resetsConnections) return;
    for (const peer of this.#transports.values()) {
      this.reset(transport, peer, () => {
        peer.onGone(transport);
      });
    }
  }

  /** Delivers a request and its response as one frame each. */
  call<T>(from: Host, { address, timeoutMs, lost, serve }: PeerCall<Host, T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = from.loop.clock.after(timeoutMs, () => {
        reject(lost());
      });
      const respond = <V>(sender: Host, settle: (value: V) => void, value: V): void => {
        this.deliver(sender, from, () => {
          timer.cancel();
          settle(value);
        });
      };
      const receiver = this.at(address);
      if (receiver === undefined) {
        if (this.refusesCall()) respond(from, reject, lost());
        return;
      }
      const attempt = async (): Promise<T> => serve(receiver);
      this.deliver(from, receiver, () => {
        attempt().then(
          (response) => {
            if (!receiver.loop.hasEnded) respond(receiver, resolve, response);
          },
          (thrown: unknown) => {
            if (receiver.loop.hasEnded) return;
            respond(receiver, reject, thrown instanceof Error ? thrown : lost());
          },
        );
      });
    });
  }
}

/**
 * A fake network between masters in one process. The type parameter `Peer` is a master's transport.
 * A subclass decides when a frame (a batch of messages) arrives, and which faults occur. In
 * `MemoryNetwork` the test injects faults, and in `SimNetwork` a seed selects them.
 */
import type { Clock } from "../../../src/common/base/clock.js";
import type { MasterError } from "../../../src/common/base/errors.js";
import type { MemberId, Message } from "../../../src/master/raft/types.js";
import type { ClusterPeers, ForwardRequest } from "../../../src/master/peers/types.js";

/** The part of a transport that the network uses. */
interface NetworkPeer<Peer> {
  readonly options: { readonly peerAddress: string };
  readonly loop: { readonly clock: Clock; readonly hasEnded: boolean };
  onGone(closed: Peer): void;
}

export interface PeerCall<Peer, T> {
  readonly kind: "forward" | "administer" | "probe" | "openSnapshot" | "readSnapshot";
  readonly address: string;
  readonly timeoutMs: number;
  /** Creates the error for a call without a response. */
  readonly noResponseError: () => MasterError;
  /** Handles the call, in the simulated process of the receiver. */
  readonly serve: (receiver: Peer) => Promise<T>;
}

export interface NetworkOptions {
  /** True if members connect as soon as they know each other, not with their first message. */
  readonly connectsEagerly: boolean;
  /** True if status reports, probes and membership calls go through their real wire encoding. */
  readonly encodesCalls: boolean;
}

export abstract class FakeNetwork<Peer extends NetworkPeer<Peer>> {
  readonly options: NetworkOptions;
  /** Fake DNS: maps `name:port` to `ip:port`. */
  readonly addressesByName: Map<string, string> = new Map<string, string>();
  readonly #transports = new Map<string, Peer>();
  /** Called when a transport joins a cluster. Tests can replace this hook and those below. */
  onJoined: (cluster: ClusterPeers) => void = () => undefined;
  /** Called when a hello (a connection's first message), a probe or a probe response arrives. */
  onContact: (receiver: Peer, sender: Peer) => void = () => undefined;
  /** Called when the machine with the number `observerIndex` sees `member` reset a connection. */
  onResetSeen: (observerIndex: number, member: MemberId) => void = () => undefined;
  onSnapshotOpened: () => void = () => undefined;
  /** Returns true if a forwarded proposal must fail after the leader has handled it. */
  breaksForward: (request: ForwardRequest, receiver: Peer) => boolean = () => false;
  /** If false, every peer counts as connected, so no member searches for a peer's new address. */
  tracksConnections = true;

  constructor(options: NetworkOptions) {
    this.options = options;
  }

  /** Calls `onArrival` later in the process of the receiver, unless the frame is lost. */
  abstract deliver(from: Peer, to: Peer, onArrival: () => void): void;

  /** Filters or changes outgoing messages. Returns the messages to send. */
  abstract onSend(from: Peer, messages: readonly Message[]): readonly Message[];

  /** Filters or changes a frame on arrival. Returns the messages for the receiver. */
  abstract onReceive(from: Peer, to: Peer, frame: readonly Message[]): readonly Message[];

  /** Called when a follower forwards a proposal to the leader. */
  abstract onForward(request: ForwardRequest): void;

  /** Returns true if a frame to an address without a listener is refused, false if it is lost. */
  abstract refusesFrame(): boolean;

  /** Returns true if a call to an address without a listener is refused, false if it times out. */
  protected abstract refusesCall(): boolean;

  /** Calls `onReset` later in the process of `peer`, unless the connection reset is lost. */
  protected abstract reset(closed: Peer, peer: Peer, onReset: () => void): void;

  /** Returns the transport that listens at an address or host name. */
  transportAt(address: string): Peer | undefined {
    return this.#transports.get(this.addressesByName.get(address) ?? address);
  }

  add(transport: Peer): void {
    this.#transports.set(transport.options.peerAddress, transport);
  }

  /** Removes a listener. Peers notice this only if `resetsConnections`: not after a power loss. */
  remove(transport: Peer, resetsConnections: boolean): void {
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
  call<T>(
    from: Peer,
    { address, timeoutMs, noResponseError, serve }: PeerCall<Peer, T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = from.loop.clock.after(timeoutMs, () => {
        reject(noResponseError());
      });
      const respond = <V>(sender: Peer, settle: (value: V) => void, value: V): void => {
        this.deliver(sender, from, () => {
          timer.cancel();
          settle(value);
        });
      };
      const receiver = this.transportAt(address);
      if (receiver === undefined) {
        // The caller sends the refusal to itself, so that it arrives with a network delay.
        if (this.refusesCall()) respond(from, reject, noResponseError());
        return;
      }
      // Turns a synchronous exception into a rejection.
      const serveAsync = async (): Promise<T> => serve(receiver);
      this.deliver(from, receiver, () => {
        serveAsync().then(
          (response) => {
            if (!receiver.loop.hasEnded) respond(receiver, resolve, response);
          },
          (thrown: unknown) => {
            if (receiver.loop.hasEnded) return;
            respond(receiver, reject, thrown instanceof Error ? thrown : noResponseError());
          },
        );
      });
    });
  }
}

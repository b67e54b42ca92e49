/**
 * An in-memory network between masters, for unit tests. Messages are really encoded, and arrive in
 * order in the next iteration of the event loop. Faults occur only if the test injects them.
 */
import type { Message } from "../../../src/master/raft/types.js";
import { FakeNetwork, type PeerCall } from "./fake-network.js";
import type { FakeTransport } from "./fake-transport.js";
import { messagesThroughWire } from "./through-wire.js";

export class MemoryNetwork extends FakeNetwork<FakeTransport> {
  readonly #isolated = new Set<FakeTransport>();
  /** Returns true for each Raft message that the network must lose. */
  drops: ((message: Message) => boolean) | undefined;
  /** Returns the fault to inject when a follower next forwards a proposal to the leader. */
  forwardFault: (() => "none" | "loseRequest" | "loseAnswer" | "repeat") | undefined;
  /** Called for each chunk of a snapshot. Returns true if the connection breaks there. */
  breaksSnapshot: (() => boolean) | undefined;
  /** Number of proposals that followers have forwarded to the leader. */
  forwardedCount = 0;
  snapshotFetchCount = 0;

  constructor() {
    super({ connectsEagerly: true, encodesCalls: true });
  }

  /** Silently drops all messages and calls from and to this member, until `heal`. */
  isolate(transport: FakeTransport): void {
    this.#isolated.add(transport);
  }

  heal(): void {
    this.#isolated.clear();
  }

  deliver(from: FakeTransport, to: FakeTransport, onArrival: () => void): void {
    if (this.#areConnected(from, to)) to.loop.soon(onArrival);
  }

  /** Serves probes and snapshots directly, with no timeout, because the real disk may be slow. */
  override async call<T>(from: FakeTransport, call: PeerCall<FakeTransport, T>): Promise<T> {
    const { kind, address, noResponseError, serve } = call;
    if (kind === "forward") return this.#forward(from, call);
    if (kind === "openSnapshot") this.snapshotFetchCount += 1;
    const receiver = this.transportAt(address);
    if (receiver === undefined || !this.#areConnected(from, receiver)) throw noResponseError();
    if (kind === "administer") return super.call(from, call);
    const response = await serve(receiver);
    if (kind === "readSnapshot" && this.breaksSnapshot?.() === true) throw noResponseError();
    return response;
  }

  onSend(_: FakeTransport, messages: readonly Message[]): readonly Message[] {
    return messages.filter((message) => this.drops?.(message) !== true);
  }

  onReceive(_from: FakeTransport, _to: FakeTransport, frame: readonly Message[]): Message[] {
    return messagesThroughWire(frame);
  }

  onForward(): void {
    this.forwardedCount += 1;
  }

  /** False here and in `refusesCall`: an address without a listener is silent. */
  refusesFrame(): boolean {
    return false;
  }

  protected refusesCall(): boolean {
    return false;
  }

  protected reset(_closed: FakeTransport, peer: FakeTransport, onReset: () => void): void {
    peer.loop.soon(onReset);
  }

  #forward<T>(from: FakeTransport, call: PeerCall<FakeTransport, T>): Promise<T> {
    const fault = this.forwardFault?.() ?? "none";
    if (fault === "repeat") return Promise.race([super.call(from, call), super.call(from, call)]);
    const serve = async (receiver: FakeTransport): Promise<T> => {
      if (fault === "none") return call.serve(receiver);
      if (fault === "loseAnswer") await call.serve(receiver);
      // With "loseRequest" and "loseAnswer", no response arrives, and the call times out.
      return new Promise(() => undefined);
    };
    return super.call(from, { ...call, serve });
  }

  #areConnected(a: FakeTransport, b: FakeTransport): boolean {
    return a === b || (!this.#isolated.has(a) && !this.#isolated.has(b));
  }
}

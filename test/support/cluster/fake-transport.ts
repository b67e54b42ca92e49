/**
 * The peer transport of one master on a `FakeNetwork`, for unit tests and the simulator. It accepts
 * and rejects peers and calls with the same code as the real transport (src/master/peers/greeting.ts).
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { MemberId, Message } from "../../../src/master/raft/types.js";
import {
  respondToAdminister,
  respondToFetchSnapshot,
  respondToForward,
  respondToProbe,
  type Receiver,
  rejectHello,
  reportRefusal,
} from "../../../src/master/peers/greeting.js";
import { administerGraceMs } from "../../../src/master/peers/limits.js";
import type { GrpcTransportOptions } from "../../../src/master/peers/transport.js";
import type {
  AdministerCall,
  AdministerResult,
  ClusterPeers,
  ForwardRequest,
  ForwardResult,
  PeerAddress,
  PeerFacts,
  PeerHandlers,
  PeerSet,
  PeerProbeResponse,
  ProbeNotice,
  Refusal,
  SnapshotId,
  StateReport,
  Transport,
} from "../../../src/master/peers/types.js";
import type { FakeNetwork } from "./fake-network.js";
import {
  administerCallThroughWire,
  probeThroughWire,
  reportThroughWire,
  administerResultThroughWire,
} from "./through-wire.js";

const snapshotChunkTimeoutMs = 3000;

/** The event loop of a master's process, such as a `ProcessLoop`. A test can pause or end it. */
interface HostLoop {
  readonly clock: Clock;
  readonly isRunning: boolean;
  readonly hasEnded: boolean;
  readonly run: (callback: () => void) => void;
  readonly soon: (callback: () => void) => void;
}

export class FakeTransport implements Transport {
  readonly options: GrpcTransportOptions;
  readonly handlers: PeerHandlers;
  readonly loop: HostLoop;
  /** Zero-based number of the simulated machine that runs this master. */
  readonly machineIndex: number;
  readonly #network: FakeNetwork<FakeTransport>;
  /** Peers whose hello (the first message on a connection) this transport has accepted. */
  readonly #acceptedPeers = new Set<FakeTransport>();
  /** Addresses of guests: connected peers that are not in the membership. */
  readonly #guests = new Map<MemberId, string>();
  /** Last seen address of each member, which can differ from its address in the membership. */
  readonly #seenAddresses = new Map<MemberId, string>();
  /** Peers that rejected this member because its data predates a restore or `cluster revive`. */
  readonly #rejectedBy = new WeakSet<FakeTransport>();
  #cluster: ClusterPeers | undefined;
  #droppedCount = 0;

  constructor(
    options: GrpcTransportOptions,
    handlers: PeerHandlers,
    deps: {
      readonly network: FakeNetwork<FakeTransport>;
      readonly loop: HostLoop;
      readonly machineIndex: number;
    },
  ) {
    this.options = options;
    this.handlers = handlers;
    this.#network = deps.network;
    this.loop = deps.loop;
    this.machineIndex = deps.machineIndex;
  }

  listen(): Promise<number> {
    this.#network.add(this);
    return Promise.resolve(1); // An arbitrary port number.
  }

  join(cluster: ClusterPeers): void {
    this.#cluster = cluster;
    this.#network.onJoined(cluster);
    this.#connectEagerly();
  }

  setPeers(peers: PeerSet): void {
    const { clusterUuid } = assertDefined(this.#cluster, "`join` was called before");
    this.#cluster = { clusterUuid, ...peers };
    for (const other of [...this.#acceptedPeers]) {
      const { memberId } = other.options;
      if (!peers.removed.includes(memberId)) continue;
      this.#acceptedPeers.delete(other);
      this.#refuse(other, { code: "removed" });
    }
    for (const { memberId } of peers.members) this.#guests.delete(memberId);
    for (const memberId of peers.removed) this.#guests.delete(memberId);
    this.#connectEagerly();
  }

  send(outgoing: readonly Message[]): void {
    const messages = this.#network.onSend(this, outgoing);
    // Consecutive messages to one receiver form one frame.
    for (let start = 0; start < messages.length;) {
      const to = assertDefined(messages[start], "a message").to;
      let end = start + 1;
      while (messages[end]?.to === to) end += 1;
      const frame = messages.slice(start, end);
      this.#sendToPeer(to, (other) => {
        other.handlers.onMessages(this.#network.onReceive(this, other, frame));
      });
      start = end;
    }
  }

  sendReport(report: StateReport): void {
    for (const memberId of this.#peerIds) {
      const received = this.#maybeThroughWire(report, reportThroughWire);
      this.#sendToPeer(memberId, (other) => {
        other.handlers.onReport(this.options.memberId, received);
      });
    }
  }

  async forward(to: MemberId, request: ForwardRequest, timeoutMs: number): Promise<ForwardResult> {
    const leaderLost = (): MasterError =>
      new MasterError("leader_lost", "the leader did not answer");
    const address = this.#addressOf(to);
    if (address === undefined) throw leaderLost();
    this.#network.onForward(request);
    return this.#network.call(this, {
      kind: "forward",
      address,
      timeoutMs,
      noResponseError: leaderLost,
      serve: (other) => {
        const response = respondToForward(this.#clusterUuid, request, other.#asReceiver);
        if (!this.#network.breaksForward(request, other)) return response;
        return response.then(() => Promise.reject(leaderLost()));
      },
    });
  }

  async administer(address: string, call: AdministerCall): Promise<AdministerResult> {
    const result = await this.#network.call(this, {
      kind: "administer",
      address,
      timeoutMs: call.budgetMs + administerGraceMs,
      noResponseError: () => new MasterError("leader_lost", `no answer from ${address}`),
      serve: (other) =>
        respondToAdminister(
          this.#maybeThroughWire(call, administerCallThroughWire),
          other.#asReceiver,
        ),
    });
    return this.#maybeThroughWire(result, administerResultThroughWire);
  }

  async probe(
    address: string,
    timeoutMs: number,
    notice: ProbeNotice = {},
  ): Promise<PeerProbeResponse> {
    const senderHasCluster = notice.sender !== undefined;
    const { peer, response } = await this.#network.call(this, {
      kind: "probe",
      address,
      timeoutMs,
      noResponseError: () => new MasterError("internal", `no answer from ${address}`),
      serve: (other) => {
        if (senderHasCluster) this.#network.onContact(other, this);
        const probeResponse = respondToProbe(notice, other.#asReceiver);
        return Promise.resolve({ peer: other, response: probeResponse });
      },
    });
    const peerHasCluster = response.members.length > 0;
    if (senderHasCluster && peerHasCluster) this.#network.onContact(this, peer);
    return this.#maybeThroughWire(response, probeThroughWire);
  }

  async *fetchSnapshot(from: MemberId, snapshot: SnapshotId): AsyncIterable<Uint8Array> {
    const noResponseError = (): MasterError => new MasterError("internal", "the connection broke");
    const address = this.#addressOf(from);
    if (address === undefined) throw noResponseError();
    const call = { address, timeoutMs: snapshotChunkTimeoutMs, noResponseError };
    const chunks = await this.#network.call(this, {
      ...call,
      kind: "openSnapshot",
      serve: (other) => {
        const opened = respondToFetchSnapshot(this.#clusterUuid, snapshot, other.#asReceiver);
        if (opened === undefined) throw new MasterError("internal", "no such snapshot");
        return Promise.resolve(opened[Symbol.asyncIterator]());
      },
    });
    this.#network.onSnapshotOpened();
    for (;;) {
      const next = await this.#network.call(this, {
        ...call,
        kind: "readSnapshot",
        serve: () => chunks.next(),
      });
      if (next.done === true) return;
      yield next.value.slice();
    }
  }

  factsOf(member: MemberId): PeerFacts | undefined {
    if (member === this.options.memberId) return this.options;
    const address = this.#addressOf(member);
    return address === undefined ? undefined : this.#network.transportAt(address)?.options;
  }

  /** Returns the member's address if a connection to that member would be accepted. */
  connectedAt(member: MemberId): string | undefined {
    const address = this.#addressOf(member);
    if (!this.#network.tracksConnections || address === undefined) return address;
    const other = this.#network.transportAt(address);
    if (other?.options.memberId !== member || this.#rejectedBy.has(other)) return undefined;
    const isAccepted = other.#cluster?.removed.includes(this.options.memberId) === false;
    return isAccepted ? address : undefined;
  }

  onFound({ memberId, address }: PeerAddress): void {
    const isRemoved = this.#cluster?.removed.includes(memberId) === true;
    this.#seenAddresses.set(memberId, address);
    if (isRemoved) return;
    if (this.#addressOf(memberId) === undefined) this.#guests.set(memberId, address);
    // Connects at once, like the real transport. If this member was removed, the hello fails.
    this.#sendToPeer(memberId, () => undefined);
  }

  stats(): { readonly droppedMessages: number; readonly connectedPeers: number } {
    return { droppedMessages: this.#droppedCount, connectedPeers: 0 };
  }

  close(): Promise<void> {
    this.#network.remove(this, true);
    return Promise.resolve();
  }

  /** Called when the connection to `other` is reset because its process has ended. */
  onGone(other: FakeTransport): void {
    const { memberId } = other.options;
    const isKnown = this.#addressOf(memberId) !== undefined;
    this.#acceptedPeers.delete(other);
    this.#guests.delete(memberId);
    this.#network.onResetSeen(this.machineIndex, memberId);
    if (isKnown && this.#cluster !== undefined) this.handlers.onPeerLost(memberId);
  }

  /** Sends a hello first if necessary. With a no-op `onArrival`, it only connects. */
  #sendToPeer(to: MemberId, onArrival: (other: FakeTransport) => void): void {
    const address = this.#addressOf(to);
    const other = address === undefined ? undefined : this.#network.transportAt(address);
    if (other === undefined) {
      this.#droppedCount += 1;
      if (this.#network.refusesFrame()) {
        this.loop.soon(() => {
          this.handlers.onUnreachable(to);
        });
      }
      return;
    }
    this.#network.deliver(this, other, () => {
      if (this.#handshake(other, to)) onArrival(other);
    });
  }

  #connectEagerly(): void {
    if (!this.#network.options.connectsEagerly) return;
    for (const memberId of this.#peerIds) this.#sendToPeer(memberId, () => undefined);
  }

  /** Returns true if `other` accepts this member. Sends a hello, unless one was accepted before. */
  #handshake(other: FakeTransport, to: MemberId): boolean {
    if (other.options.memberId === to && other.#acceptedPeers.has(this)) return true;
    const refusal = other.#receiveHello(this, to);
    if (refusal === undefined) other.#acceptedPeers.add(this);
    else other.#refuse(this, refusal, to);
    return refusal === undefined;
  }

  /** Sends a refusal to `other`. `senderId` is the member that `other` tried to reach. */
  #refuse(
    other: FakeTransport,
    refusal: Pick<Refusal, "code" | "newer">,
    senderId: MemberId = this.options.memberId,
  ): void {
    this.#network.deliver(this, other, () => {
      const sender = { memberId: senderId, address: this.options.peerAddress };
      reportRefusal(sender, refusal, other.handlers);
    });
  }

  /** Encodes and decodes a value, as a real connection does, if the network has `encodesCalls`. */
  #maybeThroughWire<T>(value: T, throughWire: (value: T) => T): T {
    return this.#network.options.encodesCalls ? throughWire(value) : value;
  }

  get #peerIds(): MemberId[] {
    const members = this.#cluster?.members ?? [];
    return members.map(({ memberId }) => memberId).filter((id) => id !== this.options.memberId);
  }

  get #clusterUuid(): string {
    return this.#cluster?.clusterUuid ?? "";
  }

  /** The state of this transport, in the form that the functions of greeting.ts take. */
  get #asReceiver(): Receiver {
    const { memberId: selfId } = this.options;
    return { selfId, cluster: this.#cluster, guests: this.#guests, handlers: this.handlers };
  }

  #receiveHello(from: FakeTransport, to: MemberId): Refusal | undefined {
    const { memberId } = from.options;
    const hello = {
      ...from.options,
      ...from.handlers.describeData(),
      clusterUuid: from.#clusterUuid,
      to,
      seenAddress: "",
    };
    if (this.#cluster !== undefined) this.#network.onContact(this, from);
    const refusal = rejectHello(hello, this.#asReceiver);
    if (refusal?.code === "superseded") from.#rejectedBy.add(this);
    if (refusal !== undefined) return refusal;
    const isMember = this.#cluster?.members.some((member) => member.memberId === memberId) === true;
    const addresses = isMember ? this.#seenAddresses : this.#guests;
    addresses.set(memberId, from.options.peerAddress);
    return undefined;
  }

  /** Prefers the address where the member was last seen, if it still listens there. */
  #addressOf(member: MemberId): string | undefined {
    const record = this.#cluster?.members.find((other) => other.memberId === member);
    if (record === undefined) return this.#guests.get(member);
    const seenAt = this.#seenAddresses.get(member) ?? record.address;
    return this.#network.transportAt(seenAt)?.options.memberId === member ? seenAt : record.address;
  }
}

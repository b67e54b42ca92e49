/**
 * The outgoing connection to a peer. It has a gRPC stream, which starts with a hello that
 * identifies both members. If the peer supports it, frequent messages use a direct connection,
 * which is faster because it does not use gRPC (see direct/link.ts).
 *
 * Messages are dropped while the stream is not open, or while too much data waits to be sent. If
 * the stream breaks, it is opened again immediately. The peer is reported as lost only if that
 * attempt fails.
 */
import { type ClientWritableStream, type Metadata, type ServiceError, status } from "@grpc/grpc-js";

import { Backoff, doubledMs } from "../../common/base/backoff.js";
import type { TimerHandle } from "../../common/base/clock.js";
import { MasterError } from "../../common/base/errors.js";
import { hostPortText, splitAddress } from "../../common/base/host-port.js";
import type { Logger } from "../../common/base/log.js";
import type { MemberId, Message } from "../raft/types.js";
import type { PeerServiceClient } from "../../common/generated/quidditch/raft/PeerService.js";
import { unaryCall } from "../../common/net/protocol/grpc-client.js";
import { wire } from "../../common/net/protocol/load.js";
import { credentialsOf, type OutgoingSecurity } from "../../common/net/protocol/security.js";
import { reportRefusal } from "./greeting.js";
import {
  frameFullBytes,
  frameMessagesMax,
  newerMasterKey,
  openingPatienceMaxMs,
  openingPatienceMinMs,
  openingStaleMs,
  outboxBytesMax,
  peerClientOptions,
  reconnectBackoffMaxMs,
  reconnectBackoffMinMs,
  refusalKey,
} from "./limits.js";
import { encodeLineage, encodePosition } from "./lineage-codec.js";
import { decodeNewerMaster, encodeReport } from "./member-codec.js";
import { encodeMessage } from "./message-codec.js";
import type { Received, Sent } from "./message-codec.js";
import { PeerAddresses } from "./peer-addresses.js";
import { DirectLink, type DirectLinkDeps } from "./direct/link.js";
import { directTokenKey, directVersion, directVersionKey } from "./direct/records.js";
import {
  type ForwardRequest,
  type ForwardResult,
  type PeerAddress,
  type PeerBoot,
  type PeerHandlers,
  type RefusalCode,
  type SnapshotId,
  type StateReport,
  type PeerFacts,
  refusalCodes,
} from "./types.js";

/** Data about this member, which it sends in each hello. */
export interface SelfFacts extends PeerFacts {
  readonly clusterUuid: string;
  readonly memberId: number;
  readonly boot: PeerBoot;
  readonly featureVersion: number;
  readonly opensDirect: boolean;
}

export interface LinkDeps extends DirectLinkDeps {
  readonly handlers: PeerHandlers;
  readonly security: OutgoingSecurity | undefined;
}

type LinkState =
  | {
      readonly kind: "opening";
      readonly stream: ClientWritableStream<Sent<"PeerFrame">>;
      readonly sinceMs: number;
      /** Ends the attempt. A process that hangs accepts a connection, but never responds. */
      readonly timer: TimerHandle;
    }
  | {
      readonly kind: "up";
      readonly stream: ClientWritableStream<Sent<"PeerFrame">>;
      /** Undefined if the peer does not support direct connections. */
      readonly direct: DirectLink | undefined;
      /** Size of the data that the stream has not sent yet. */
      outstandingBytes: number;
    }
  | { readonly kind: "waiting"; readonly timer: TimerHandle }
  | { readonly kind: "closed" };

export class PeerLink {
  readonly #peerId: MemberId;
  readonly #addresses: PeerAddresses;
  readonly #self: SelfFacts;
  readonly #deps: LinkDeps;
  readonly #log: Logger;
  #client: PeerServiceClient;
  #state: LinkState = { kind: "closed" };
  readonly #backoff = new Backoff({ minMs: reconnectBackoffMinMs, maxMs: reconnectBackoffMaxMs });
  #openTimeoutMs = openingPatienceMinMs;
  /** True if an attempt has timed out in this round through the addresses. */
  #hasTimedOut = false;
  /** True after the stream has broken, so that the next failed attempt reports the peer as lost. */
  #isLostOnFailure = false;
  #dropped = 0;

  constructor(peer: PeerAddress, self: SelfFacts, deps: LinkDeps) {
    this.#peerId = peer.memberId;
    this.#addresses = new PeerAddresses(peer.address);
    this.#self = self;
    this.#log = deps.log.child({ peer: peer.nodeId });
    this.#deps = { ...deps, log: this.#log };
    this.#client = this.#createClient();
  }

  get isUp(): boolean {
    return this.#state.kind === "up";
  }

  get connectedAt(): string | undefined {
    return this.isUp ? this.#addresses.current : undefined;
  }

  get isDirect(): boolean {
    return this.#state.kind === "up" && this.#state.direct?.isUp === true;
  }

  get droppedMessages(): number {
    return this.#dropped;
  }

  /**
   * Reconnects at once after the peer has sent a hello, because the usual backoff could outlast the
   * next election. A hello from a new IP address redirects the link to it, because DNS may still
   * return the previous one.
   */
  onPeerAlive(seenAddress: string, reportedAddress: string): void {
    const state = this.#state;
    const hasMoved = this.#addresses.noteHello(seenAddress, reportedAddress);
    this.#resetDelays();
    if (hasMoved && state.kind !== "up") {
      this.#isLostOnFailure = false;
      this.#redirect(seenAddress);
      return;
    }
    if (state.kind === "waiting") this.#openAtNextAddress(state.timer);
    if (state.kind !== "opening") return;
    // An old connection attempt is aborted, because it may have begun before the peer's machine
    // restarted, and then gets no response.
    if (this.#deps.clock.monotonicMs() - state.sinceMs <= openingStaleMs) return;
    this.#isLostOnFailure = false;
    this.#abortAttempt(state.stream, state.timer);
  }

  /** Called with the peer's recorded address: the one in the applied membership. */
  onRecorded(address: string): void {
    if (address === this.#addresses.recorded) return;
    this.#addresses.record(address);
    this.#redirect(address);
  }

  /**
   * Called with an address at which the peer has responded to a probe (the call with which masters
   * find each other).
   */
  onFound(address: string): void {
    this.#redirect(address);
  }

  /**
   * Call it when the stream from the peer has broken. If the stream to the peer is not open either,
   * the peer is reported as lost when the next connection attempt fails.
   */
  onPeerBroke(): void {
    if (this.#state.kind === "closed" || this.#state.kind === "up") return;
    this.#isLostOnFailure = true;
    if (this.#state.kind === "waiting") this.#openAtNextAddress(this.#state.timer);
  }

  open(): void {
    const stream = this.#client.Stream((error) => {
      this.#onStreamEnd(stream, error);
    });
    const timer = this.#deps.clock.after(this.#openTimeoutMs, () => {
      this.#hasTimedOut = true;
      this.#abortAttempt(stream, timer);
    });
    this.#state = { kind: "opening", stream, timer, sinceMs: this.#deps.clock.monotonicMs() };
    // `#onStreamEnd` receives the same error. Without a listener, Node would throw it.
    stream.on("error", () => undefined);
    stream.on("metadata", (metadata: Metadata) => {
      if (this.#state.kind !== "opening" || this.#state.stream !== stream) return;
      timer.cancel();
      const reachedAt = stream.getPeer();
      const isSecured = stream.getAuthContext()?.transportSecurityType !== undefined;
      const direct = this.#openDirect(reachedAt, metadata, isSecured);
      if (/:\d+$/.test(reachedAt))
        this.#addresses.noteReached(hostPortText(splitAddress(reachedAt)));
      this.#state = { kind: "up", stream, direct, outstandingBytes: 0 };
      this.#resetDelays();
      this.#isLostOnFailure = false;
      this.#log.info({ event: "peer-connected", ...this.#logFields() }, "connected to a peer");
    });
    const self = this.#self;
    const { lineage, startPosition } = this.#deps.handlers.describeData();
    stream.write({
      hello: {
        cluster_uuid: self.clusterUuid,
        from: self.memberId,
        to: this.#peerId,
        node_id: self.nodeId,
        grpc_address: self.grpcAddress,
        peer_address: self.peerAddress,
        boot_count: self.boot.count,
        boot_nonces: [...self.boot.nonces],
        plain_version: self.opensDirect ? directVersion : 0,
        feature_version: self.featureVersion,
        release: self.release ?? "",
        zone: self.zone ?? "",
        lineage: encodeLineage(lineage),
        start_position: encodePosition(startPosition),
      },
    });
  }

  send(messages: readonly Message[]): void {
    const state = this.#state;
    const sent = state.kind === "up" ? state.direct?.send(messages) : undefined;
    if (sent === "taken") return;
    if (sent === "dropped" || state.kind !== "up" || state.outstandingBytes > outboxBytesMax) {
      this.#dropped += messages.length;
      this.#deps.handlers.onUnreachable(this.#peerId);
      return;
    }
    for (const { part, bytes } of framesOf(messages)) {
      state.outstandingBytes += bytes;
      state.stream.write({ messages: part.map(encodeMessage) }, () => {
        state.outstandingBytes -= bytes;
      });
    }
  }

  sendReport(report: StateReport): void {
    const state = this.#state;
    if (state.kind !== "up" || state.outstandingBytes > outboxBytesMax) return;
    state.stream.write({ report: encodeReport(report) });
  }

  /**
   * Sends a proposal to the peer, which must be the leader in `request.epoch`, a number that
   * increases with each new leader.
   *
   * @throws MasterError `leader_lost` if the result is unknown.
   */
  forward(request: ForwardRequest, timeoutMs: number): Promise<ForwardResult> {
    const direct = this.#state.kind === "up" ? this.#state.direct : undefined;
    return direct?.forward(request, timeoutMs) ?? this.#forwardOverGrpc(request, timeoutMs);
  }

  async #forwardOverGrpc(request: ForwardRequest, timeoutMs: number): Promise<ForwardResult> {
    const { command, tag } = request;
    const wireRequest = {
      cluster_uuid: this.#self.clusterUuid,
      from: request.from,
      epoch: request.epoch,
      command: Buffer.from(command.buffer, command.byteOffset, command.byteLength),
      tag_member: tag.member,
      tag_boot: tag.boot,
      tag_sequence: tag.sequence,
      origin: request.origin,
    };
    const deadline = this.#deps.clock.wallMs() + timeoutMs;
    const { ForwardProposal: method } = wire.PeerService.service;
    try {
      const response = await unaryCall(this.#client, method, { request: wireRequest, deadline });
      if (response.accepted) return { accepted: true };
      return { accepted: false, code: response.code, message: response.message };
    } catch (thrown) {
      const { details } = thrown as ServiceError;
      throw new MasterError("leader_lost", `the leader did not answer: ${details}`);
    }
  }

  /** @throws MasterError `internal` if the peer ends the stream with an error. */
  async *fetchSnapshot(snapshot: SnapshotId): AsyncGenerator<Uint8Array, undefined> {
    const call = this.#client.FetchSnapshot({
      cluster_uuid: this.#self.clusterUuid,
      log_index: snapshot.logIndex,
      term: snapshot.term,
    });
    // Cancelling the call emits an error, which does not matter if the reader has stopped early.
    call.on("error", () => undefined);
    try {
      for await (const chunk of call as AsyncIterable<Received<"SnapshotChunk">>) yield chunk.data;
    } catch (thrown) {
      throw new MasterError("internal", "a peer ended a snapshot early", {}, thrown);
    } finally {
      call.cancel();
    }
    return undefined;
  }

  close(): void {
    const state = this.#state;
    this.#state = { kind: "closed" };
    if (state.kind === "waiting" || state.kind === "opening") state.timer.cancel();
    if (state.kind === "up") state.direct?.close();
    if (state.kind === "opening" || state.kind === "up") state.stream.end();
    this.#client.close();
  }

  /** Opens a direct connection if the `metadata` of the peer's response to the hello offers one. */
  #openDirect(address: string, metadata: Metadata, isSecured: boolean): DirectLink | undefined {
    const [token] = metadata.get(directTokenKey);
    const [version] = metadata.get(directVersionKey);
    if (typeof token !== "string" || Number(version) !== directVersion) return undefined;
    if (!/:\d+$/.test(address)) return undefined;
    const ends = { from: this.#self.memberId, to: this.#peerId };
    const security = isSecured ? this.#deps.security : undefined;
    const direct = new DirectLink({ address, token, ends }, { ...this.#deps, security });
    direct.open();
    return direct;
  }

  #onStreamEnd(stream: ClientWritableStream<Sent<"PeerFrame">>, error: ServiceError | null): void {
    const state = this.#state;
    if (state.kind === "closed" || state.kind === "waiting" || state.stream !== stream) return;
    if (state.kind === "opening") state.timer.cancel();
    else state.direct?.close();
    if (error?.code === status.FAILED_PRECONDITION) {
      this.#onRefused(error);
      // The event handler may have closed this link.
      if (this.#state !== state) return;
    } else if (state.kind === "up") {
      this.#logDisconnect(error?.code ?? status.OK);
      this.#isLostOnFailure = true;
      this.open();
      return;
    } else this.#reportIfLost();
    if (state.kind === "opening") this.#retryAfterFailedAttempt(state.timer);
    else this.#openLater();
  }

  #retryAfterFailedAttempt(timer: TimerHandle): void {
    if (this.#addresses.isLast) this.#openLater();
    else this.#openAtNextAddress(timer);
  }

  #reportIfLost(): void {
    if (!this.#isLostOnFailure) return;
    this.#isLostOnFailure = false;
    this.#deps.handlers.onPeerLost(this.#peerId);
  }

  #logDisconnect(code: status): void {
    const fields = { event: "peer-disconnected", code };
    // A member that shuts down ends its streams cleanly. If it crashes, they break.
    if (code === status.OK || code === status.CANCELLED) {
      this.#log.info(fields, "a peer closed its connection");
    } else this.#log.warn(fields, "lost the connection to a peer");
  }

  #onRefused(error: ServiceError): void {
    const code = refusalOf(error);
    const fields = { event: "peer-refused-hello", reason: error.details, ...this.#logFields() };
    // Members that start at the same time can meet before they have formed their cluster.
    if (code === "noCluster") this.#log.debug(fields, "a peer is still starting");
    // While a peer does not respond, the link keeps trying its last address. Another member may
    // use this address now, so this refusal is expected.
    else if (code === "wrongReceiver") {
      this.#log.debug(
        { ...fields, event: "peer-not-there" },
        "a different member answers at the address of a peer",
      );
    } else this.#log.info(fields, "a peer refused the connection");
    if (code === undefined) return;
    const [bytes] = error.metadata.get(newerMasterKey);
    const newer = Buffer.isBuffer(bytes) ? decodeNewerMaster(bytes) : undefined;
    const by = { memberId: this.#peerId, address: this.#addresses.current };
    reportRefusal(by, { code, newer }, this.#deps.handlers);
  }

  #abortAttempt(stream: ClientWritableStream<Sent<"PeerFrame">>, timer: TimerHandle): void {
    if (this.#state.kind !== "opening" || this.#state.stream !== stream) return;
    timer.cancel();
    this.#log.warn({ event: "peer-silent", ...this.#logFields() }, "a peer did not answer in time");
    this.#reportIfLost();
    this.#openLater();
    stream.cancel();
  }

  /**
   * Switches to `address` at once, because the current connection may lead to a machine that no
   * longer exists.
   */
  #redirect(address: string): void {
    const state = this.#state;
    if (state.kind === "closed") return;
    if (state.kind !== "waiting" && this.#addresses.current === address) return;
    this.#resetDelays();
    this.#addresses.turnTo(address);
    if (state.kind === "up") {
      state.direct?.close();
      state.stream.end();
    } else state.timer.cancel();
    this.#openOnNewClient();
    if (state.kind === "opening") state.stream.cancel();
  }

  /**
   * Opens the stream on a new client, because grpc-js may delay the next attempt of the previous
   * client with its own backoff, and may use its cached DNS result.
   */
  #openOnNewClient(): void {
    this.#client.close();
    this.#client = this.#createClient();
    this.open();
  }

  #openAtNextAddress(timer: TimerHandle): void {
    timer.cancel();
    if (this.#addresses.isLast && this.#hasTimedOut) {
      this.#openTimeoutMs = doubledMs(this.#openTimeoutMs, 1, openingPatienceMaxMs);
      this.#hasTimedOut = false;
    }
    this.#addresses.turn();
    this.#openOnNewClient();
  }

  #resetDelays(): void {
    this.#backoff.reset();
    this.#openTimeoutMs = openingPatienceMinMs;
    this.#hasTimedOut = false;
  }

  #createClient(): PeerServiceClient {
    const { current } = this.#addresses;
    return new wire.PeerService(current, credentialsOf(this.#deps.security), peerClientOptions);
  }

  #logFields(): { readonly peerAddress: string } {
    return { peerAddress: this.#addresses.current };
  }

  #openLater(): void {
    const timer = this.#deps.clock.after(this.#backoff.nextMs(), () => {
      if (this.#state.kind === "waiting") this.#openAtNextAddress(timer);
    });
    this.#state = { kind: "waiting", timer };
  }
}

function refusalOf(error: ServiceError): RefusalCode | undefined {
  const [text] = error.metadata.get(refusalKey);
  return refusalCodes.find((code) => code === text);
}

function* framesOf(
  messages: readonly Message[],
): Generator<{ readonly part: readonly Message[]; readonly bytes: number }, undefined> {
  for (let from = 0; from < messages.length;) {
    let to = from;
    let bytes = 0;
    for (const message of messages.slice(from, from + frameMessagesMax)) {
      bytes += estimatedBytes(message);
      to += 1;
      if (bytes >= frameFullBytes) break;
    }
    yield { part: messages.slice(from, to), bytes };
    from = to;
  }
  return undefined;
}

function estimatedBytes(message: Message): number {
  if (message.kind !== "append") return 64;
  return message.entries.reduce((sum, entry) => sum + entry.data.length + 32, 64);
}

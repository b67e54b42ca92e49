/**
 * Connects this member with the others over port 9300. `security` decides who can connect. The
 * first message of a connection, the hello, contains the IDs of both members.
 *
 * The peers are the members in the applied membership. The transport also exchanges messages with
 * unknown members of the same cluster, called guests: after a long absence, this member may not
 * even know the leader. Removed members are rejected.
 */
import { status, type ServiceError } from "@grpc/grpc-js";

import { assert } from "../../common/base/assert.js";
import type { TimerHandle } from "../../common/base/clock.js";
import { MasterError } from "../../common/base/errors.js";
import type { MemberId, Message } from "../raft/types.js";
import { type ClientMethod, unaryCall } from "../../common/net/protocol/grpc-client.js";
import { wire } from "../../common/net/protocol/load.js";
import {
  credentialsOf,
  type ConnectionSecurity,
  type OutgoingSecurity,
} from "../../common/net/protocol/security.js";
import { type Receiver, rejectHello } from "./greeting.js";
import {
  administerGraceMs,
  guestsCountMax,
  peerClientOptions,
  removedGreetingMs,
} from "./limits.js";
import { decodeAdministered, decodeProbe, encodeAdminister, encodeNotice } from "./member-codec.js";
import { type LinkDeps, PeerLink } from "./peer-link.js";
import { PeerServer } from "./peer-server.js";
import type {
  AdministerCall,
  AdministerResult,
  ClusterPeers,
  ForwardRequest,
  ForwardResult,
  PeerAddress,
  PeerBoot,
  PeerFacts,
  PeerHello,
  PeerSet,
  PeerProbeResponse,
  ProbeNotice,
  Refusal,
  SnapshotId,
  StateReport,
  Transport,
  TransportStats,
} from "./types.js";

export interface GrpcTransportOptions extends PeerFacts {
  readonly memberId: MemberId;
  /** Address to listen on, as `host:port`. */
  readonly listenAddress: string;
  /**
   * Random for each process. If the response to a probe (the call with which masters find each
   * other) contains this value, the member has called its own address.
   */
  readonly nonce: number;
  readonly boot: PeerBoot;
  /** Highest feature version (level of commands and rules) that this program supports. */
  readonly featureVersion: number;
  /** Set to false to disable direct connections, which carry messages without gRPC. */
  readonly direct?: boolean;
}

export interface GrpcTransportDeps extends LinkDeps {
  readonly security: ConnectionSecurity | undefined;
}

const { Administer, Probe } = wire.PeerService.service;

export class GrpcTransport implements Transport {
  readonly #options: GrpcTransportOptions;
  readonly #deps: GrpcTransportDeps;
  readonly #server: PeerServer;
  readonly #links = new Map<MemberId, PeerLink>();
  /** Addresses and versions from the last accepted hello of each member. */
  readonly #facts = new Map<MemberId, PeerFacts>();
  readonly #guests = new Set<MemberId>();
  /**
   * Members whose release cannot read the messages of this cluster. They have no link (outgoing
   * connection).
   */
  readonly #outdated = new Set<MemberId>();
  readonly #greetingTimers = new Set<TimerHandle>();
  #cluster: ClusterPeers | undefined;

  constructor(options: GrpcTransportOptions, deps: GrpcTransportDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#server = new PeerServer({
      ...deps,
      receiver: () => this.#receiver(),
      takesDirect: options.direct !== false,
      onHello: (hello) => this.#onHello(hello),
      onEnded: (member, how) => {
        const facts = this.#facts.get(member);
        if (facts !== undefined) this.#facts.set(member, { ...facts, featureVersion: undefined });
        if (this.#guests.has(member)) this.#closeLink(member);
        else if (how === "broke") this.#links.get(member)?.onPeerBroke();
      },
    });
  }

  listen(): Promise<number> {
    return this.#server.listen(this.#options.listenAddress);
  }

  join(cluster: ClusterPeers): void {
    assert(this.#cluster === undefined, "a member must not join a second cluster");
    this.#cluster = cluster;
    this.setPeers(cluster);
  }

  setPeers({ members, removed }: PeerSet): void {
    assert(this.#cluster !== undefined, "a member must join a cluster before its peers are set");
    this.#cluster = { ...this.#cluster, members, removed };
    for (const member of [...this.#links.keys()]) {
      if (members.some((peer) => peer.memberId === member)) this.#guests.delete(member);
      else if (!this.#guests.has(member) || removed.includes(member)) this.#closeLink(member);
    }
    for (const member of removed) this.#server.refuse(member, "removed");
    for (const peer of members) {
      if (peer.memberId === this.#options.memberId || removed.includes(peer.memberId)) continue;
      const link = this.#links.get(peer.memberId);
      if (link !== undefined) link.onRecorded(peer.address);
      else if (!this.#outdated.has(peer.memberId)) this.#openLink(peer);
    }
  }

  send(messages: readonly Message[]): void {
    // Passes each run of consecutive messages for the same member to its link in one call.
    let start = 0;
    for (let i = 1; i <= messages.length; i += 1) {
      const to = messages[start]?.to;
      if (i < messages.length && messages[i]?.to === to) continue;
      if (to !== undefined) this.#links.get(to)?.send(messages.slice(start, i));
      start = i;
    }
  }

  sendReport(report: StateReport): void {
    for (const link of this.#links.values()) link.sendReport(report);
  }

  forward(to: MemberId, request: ForwardRequest, timeoutMs: number): Promise<ForwardResult> {
    const link = this.#links.get(to);
    if (link === undefined) {
      return Promise.resolve({ accepted: false, code: "not_leader", message: "unknown leader" });
    }
    return link.forward(request, timeoutMs);
  }

  async administer(address: string, call: AdministerCall): Promise<AdministerResult> {
    const { clock, security } = this.#deps;
    const deadline = clock.wallMs() + call.budgetMs + administerGraceMs;
    const request = encodeAdminister(call);
    const response = await responseOrError(address, security, Administer, { request, deadline });
    if (response instanceof Error) {
      throw new MasterError("leader_lost", `no answer from ${address}: ${textOf(response)}`);
    }
    return decodeAdministered(response);
  }

  async probe(
    address: string,
    timeoutMs: number,
    notice: ProbeNotice = {},
  ): Promise<PeerProbeResponse> {
    const { clock, security } = this.#deps;
    const deadline = clock.wallMs() + timeoutMs;
    const request = { nonce: this.#options.nonce, ...encodeNotice(notice) };
    const quiet = notice.isFormerAddress === true ? security?.quiet : undefined;
    const response = await responseOrError(address, quiet ?? security, Probe, {
      request,
      deadline,
    });
    if (response instanceof Error) {
      const service = guessWrongService(response);
      const text = `no answer from ${address}: ${textOf(response)}`;
      throw new MasterError("internal", text, service === undefined ? {} : { service });
    }
    return decodeProbe(response);
  }

  fetchSnapshot(from: MemberId, snapshot: SnapshotId): AsyncIterable<Uint8Array> {
    const link = this.#links.get(from);
    if (link === undefined)
      throw new MasterError("internal", "cannot fetch a snapshot from an unknown member");
    return link.fetchSnapshot(snapshot);
  }

  factsOf(member: MemberId): PeerFacts | undefined {
    if (member !== this.#options.memberId) return this.#facts.get(member);
    const { nodeId, grpcAddress, peerAddress, featureVersion, release, zone } = this.#options;
    return { nodeId, grpcAddress, peerAddress, featureVersion, release, zone };
  }

  connectedAt(member: MemberId): string | undefined {
    return this.#links.get(member)?.connectedAt;
  }

  onFound(peer: PeerAddress): void {
    const { memberId } = peer;
    const link = this.#links.get(memberId);
    if (link !== undefined) link.onFound(peer.address);
    else if (this.#cluster?.removed.includes(memberId) === true) this.#greetRemoved(peer);
    else if (memberId !== this.#options.memberId) this.#openGuest(peer);
  }

  /**
   * Stops an old master of a release that does not know incarnations. It responds to the hello with
   * its own, and exits when that is rejected.
   */
  #greetRemoved(peer: PeerAddress): void {
    if ((this.#deps.handlers.describeData().lineage?.incarnationId ?? 0) === 0) return;
    this.#openLink(peer);
    const timer = this.#deps.clock.after(removedGreetingMs, () => {
      this.#greetingTimers.delete(timer);
      this.#closeLink(peer.memberId);
    });
    this.#greetingTimers.add(timer);
  }

  stats(): TransportStats {
    const links = [...this.#links.values()];
    return {
      droppedMessages: links.reduce((sum, link) => sum + link.droppedMessages, 0),
      connectedPeers: links.filter((link) => link.isUp).length,
      directPeers: links.filter((link) => link.isDirect).length,
    };
  }

  async close(): Promise<void> {
    for (const timer of this.#greetingTimers) timer.cancel();
    for (const link of this.#links.values()) link.close();
    await this.#server.close();
  }

  #receiver(): Receiver {
    const { memberId: selfId } = this.#options;
    return { selfId, cluster: this.#cluster, guests: this.#guests, handlers: this.#deps.handlers };
  }

  #onHello(hello: PeerHello): Refusal | undefined {
    const { memberId: member, nodeId, peerAddress } = hello;
    const refusal = rejectHello(hello, this.#receiver());
    if (refusal?.code === "outdated") {
      this.#outdated.add(member);
      this.#closeLink(member);
    }
    if (refusal !== undefined) return refusal;
    const known = this.#cluster?.members.find((peer) => peer.memberId === member);
    const wasOutdated = this.#outdated.delete(member);
    const { grpcAddress, featureVersion, release, zone } = hello;
    this.#facts.set(member, { nodeId, grpcAddress, peerAddress, featureVersion, release, zone });
    if (known === undefined) this.#openGuest({ memberId: member, nodeId, address: peerAddress });
    else if (wasOutdated) this.#openLink(known);
    this.#links.get(member)?.onPeerAlive(hello.seenAddress, peerAddress);
    return undefined;
  }

  #openGuest(peer: PeerAddress): void {
    const isRemoved = this.#cluster?.removed.includes(peer.memberId) !== false;
    if (isRemoved || this.#links.has(peer.memberId) || this.#guests.size >= guestsCountMax) return;
    this.#guests.add(peer.memberId);
    this.#openLink(peer);
  }

  #openLink(peer: PeerAddress): void {
    const self = {
      ...this.#options,
      clusterUuid: this.#cluster?.clusterUuid ?? "",
      opensDirect: this.#options.direct !== false,
    };
    const link = new PeerLink(peer, self, this.#deps);
    this.#links.set(peer.memberId, link);
    link.open();
  }

  #closeLink(member: MemberId): void {
    this.#links.get(member)?.close();
    this.#links.delete(member);
    this.#guests.delete(member);
  }
}

async function responseOrError<Request, Response>(
  address: string,
  security: OutgoingSecurity | undefined,
  method: ClientMethod<Request, Response>,
  call: { readonly request: Request; readonly deadline: number },
): Promise<Response | Error> {
  const client = new wire.PeerService(address, credentialsOf(security), peerClientOptions);
  try {
    return await unaryCall(client, method, call);
  } catch (thrown) {
    return thrown as ServiceError;
  } finally {
    client.close();
  }
}

function textOf(error: Error): string {
  return "details" in error ? String(error.details) : error.message;
}

function guessWrongService(error: Error): string | undefined {
  const code = "code" in error ? error.code : undefined;
  if (code === status.UNIMPLEMENTED) return "the gRPC port of a master or data node";
  const isHttp = /Protocol error|no application protocol/i.test(textOf(error));
  return isHttp ? "an HTTP port" : undefined;
}

/**
 * The listener for connections from other members on port 9300. Each stream starts with a hello,
 * which identifies the sender and its cluster. The server checks the hello before it reads any
 * message.
 */
import { isIP } from "node:net";

import {
  Metadata,
  status,
  type sendUnaryData,
  type ServerReadableStream,
  type ServerWritableStream,
} from "@grpc/grpc-js";

import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError, MasterError } from "../../common/base/errors.js";
import { hostPortText, splitAddress } from "../../common/base/host-port.js";
import type { Logger } from "../../common/base/log.js";
import type { MemberId } from "../raft/types.js";
import { BoundedListener } from "../../common/net/protocol/bounded-listener.js";
import type { PeerServiceHandlers } from "../../common/generated/quidditch/raft/PeerService.js";
import { wire } from "../../common/net/protocol/load.js";
import type { IncomingSecurity } from "../../common/net/protocol/security.js";
import {
  respondToAdminister,
  respondToFetchSnapshot,
  respondToForward,
  respondToProbe,
  type Receiver,
} from "./greeting.js";
import {
  newerMasterKey,
  peerConnectionsMax,
  peerConnectionsPerHostMax,
  peerServerOptions,
  refusalKey,
} from "./limits.js";
import {
  decodeAdminister,
  decodeNotice,
  decodeReport,
  encodeAdministered,
  encodeNewerMaster,
  encodeProbe,
} from "./member-codec.js";
import { decodeLineage, decodePosition } from "./lineage-codec.js";
import { decodeForward, decodeMessages, memberId, position } from "./message-codec.js";
import type { Received, Sent } from "./message-codec.js";
import { directTokenKey, directVersion, directVersionKey } from "./direct/records.js";
import { DirectAcceptor, SharedPortServer } from "./direct/server.js";
import type { PeerHandlers, PeerHello, Refusal, RefusalCode } from "./types.js";

export interface PeerServerContext {
  receiver(): Receiver;
  handlers: PeerHandlers;
  /** True if peers may also open direct connections, which carry messages without gRPC. */
  readonly takesDirect: boolean;
  onHello(hello: PeerHello): Refusal | undefined;
  onEnded(member: MemberId, how: "broke" | "ended"): void;
  log: Logger;
  clock: Clock;
  readonly security: IncomingSecurity | undefined;
}

export class PeerServer {
  readonly #context: PeerServerContext;
  readonly #server: SharedPortServer;
  readonly #direct: DirectAcceptor;
  readonly #refusersByMember = new Map<MemberId, Set<(refused: Refusal) => void>>();
  /** Functions that end the open streams without an error. */
  readonly #streamClosers = new Set<() => void>();
  readonly #listener: BoundedListener;

  constructor(context: PeerServerContext) {
    this.#context = context;
    this.#direct = new DirectAcceptor(context);
    this.#server = new SharedPortServer(peerServerOptions, context.clock, (socket, token) => {
      this.#direct.accept(socket, token);
    });
    const bounds = { countMax: peerConnectionsMax, perHostCountMax: peerConnectionsPerHostMax };
    this.#listener = new BoundedListener(this.#server, bounds, context);
    const handlers: PeerServiceHandlers = {
      Probe: (call, callback) => {
        this.#onProbe(call.request, callback);
      },
      Stream: (call, callback) => {
        this.#onStream(call, callback);
      },
      ForwardProposal: (call, callback) => {
        respond(this.#onForward(call.request), callback);
      },
      FetchSnapshot: (call) => {
        this.#onFetchSnapshot(call).catch((thrown: unknown) => {
          call.emit("error", {
            code: status.DATA_LOSS,
            details: MasterError.from(thrown).message,
          });
        });
      },
      Administer: (call, callback) => {
        respond(this.#onAdminister(call.request), callback);
      },
    };
    this.#server.addService(wire.PeerService.service, handlers);
  }

  /**
   * Resolves with the port that was opened for `address` (`host:port`).
   *
   * @throws FatalError with exit status 75 if the port cannot be opened.
   */
  async listen(address: string): Promise<number> {
    const { host, port } = splitAddress(address);
    try {
      return await this.#listener.listen(host, port);
    } catch (thrown) {
      throw cannotListen(address, thrown instanceof Error ? thrown : new Error(String(thrown)));
    }
  }

  refuse(member: MemberId, code: RefusalCode): void {
    const text = `member ${String(member)} can no longer connect: ${code}`;
    for (const refuse of [...(this.#refusersByMember.get(member) ?? [])]) refuse({ code, text });
  }

  async close(): Promise<void> {
    // Peers report a broken stream as a lost connection. So the streams must end cleanly first.
    for (const end of this.#streamClosers) end();
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    // The listener closes the connections, because `forceShutdown` misses some of them while the
    // channelz statistics of grpc-js are disabled.
    this.#listener.stop(0);
    this.#server.forceShutdown();
    this.#direct.close();
  }

  #onStream(
    call: ServerReadableStream<Received<"PeerFrame">, Sent<"StreamEnd">>,
    callback: sendUnaryData<Sent<"StreamEnd">>,
  ): void {
    let sender: MemberId | undefined;
    let token: string | undefined;
    let ended = false;
    /** Cleans up the stream, or returns false if that was already done. */
    const finish = (how: "broke" | "ended"): boolean => {
      if (ended) return false;
      ended = true;
      this.#streamClosers.delete(end);
      if (token !== undefined) this.#direct.revoke(token);
      if (sender === undefined) return true;
      // Reports only the end of the member's last stream, because the end of an old stream can be
      // detected after the member has opened a new one.
      if (this.#forgetStream(sender, refuse)) this.#context.onEnded(sender, how);
      return true;
    };
    const end = (): void => {
      if (finish("ended")) callback(null, {});
    };
    this.#streamClosers.add(end);
    const refuse = ({ code, text, newer }: Refusal): void => {
      if (!finish("ended")) return;
      const metadata = new Metadata();
      metadata.set(refusalKey, code);
      if (newer !== undefined) metadata.set(newerMasterKey, encodeNewerMaster(newer));
      callback({ code: status.FAILED_PRECONDITION, details: text, metadata }, {});
    };
    call.on("data", (frame: Received<"PeerFrame">) => {
      if (ended) return;
      try {
        if (sender === undefined) {
          const hello = this.#checkHello(frame.hello, call.getPeer());
          if ("code" in hello) {
            refuse(hello);
            return;
          }
          sender = hello.memberId;
          this.#rememberStream(sender, refuse);
          if (this.#context.takesDirect && (frame.hello?.plain_version ?? 0) > 0) {
            token = this.#direct.invite({ from: sender, to: this.#context.receiver().selfId });
          }
          call.sendMetadata(directTokenMetadata(token));
        }
        this.#onFrame(sender, frame);
      } catch (thrown) {
        const error = MasterError.from(thrown);
        if (error.code === "internal") throw thrown;
        this.#context.log.warn({ event: "peer-frame-refused", ...error.details }, error.message);
        if (finish("ended"))
          callback({ code: status.INVALID_ARGUMENT, details: error.message }, {});
      }
    });
    call.on("error", () => finish("broke"));
    call.on("cancelled", () => finish("broke"));
    call.on("end", end);
  }

  #onFrame(from: MemberId, frame: Received<"PeerFrame">): void {
    const { handlers } = this.#context;
    if (frame.messages.length > 0) handlers.onMessages(decodeMessages(frame.messages));
    if (frame.report !== null) handlers.onReport(from, decodeReport(frame.report));
  }

  #rememberStream(member: MemberId, refuse: (refused: Refusal) => void): void {
    const streams = this.#refusersByMember.get(member) ?? new Set();
    streams.add(refuse);
    this.#refusersByMember.set(member, streams);
  }

  /** Returns true if this was the member's last open stream. */
  #forgetStream(member: MemberId, refuse: (refused: Refusal) => void): boolean {
    const streams = this.#refusersByMember.get(member);
    streams?.delete(refuse);
    if (streams !== undefined && streams.size > 0) return false;
    this.#refusersByMember.delete(member);
    return true;
  }

  #checkHello(wireHello: Received<"Hello"> | null, sourceAddress: string): PeerHello | Refusal {
    if (wireHello === null) return { code: "malformed", text: "the first frame must be a hello" };
    const hello = decodeHello(wireHello, sourceAddress);
    return this.#context.onHello(hello) ?? hello;
  }

  #onProbe(
    request: Received<"ProbeRequest">,
    callback: sendUnaryData<Sent<"ProbeResponse">>,
  ): void {
    let response: Sent<"ProbeResponse">;
    try {
      response = encodeProbe(respondToProbe(decodeNotice(request), this.#context.receiver()));
    } catch (thrown) {
      callback({ code: status.INVALID_ARGUMENT, details: MasterError.from(thrown).message });
      return;
    }
    callback(null, response);
  }

  async #onAdminister(request: Received<"AdministerRequest">): Promise<Sent<"AdministerResponse">> {
    const call = decodeAdminister(request);
    return encodeAdministered(await respondToAdminister(call, this.#context.receiver()));
  }

  async #onForward(
    request: Received<"ForwardProposalRequest">,
  ): Promise<Sent<"ForwardProposalResponse">> {
    return respondToForward(request.cluster_uuid, decodeForward(request), this.#context.receiver());
  }

  async #onFetchSnapshot(
    call: ServerWritableStream<Received<"FetchSnapshotRequest">, Sent<"SnapshotChunk">>,
  ): Promise<void> {
    const { request } = call;
    const id = { logIndex: request.log_index, term: request.term };
    const chunks = respondToFetchSnapshot(request.cluster_uuid, id, this.#context.receiver());
    if (chunks === undefined) {
      call.emit("error", {
        code: status.NOT_FOUND,
        details: "requested snapshot not found",
      });
      return;
    }
    for await (const chunk of chunks) {
      if (call.cancelled) return;
      const data = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
      if (!call.write({ data })) await untilDrainedOrEnded(call);
    }
    call.end();
  }
}

function directTokenMetadata(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token === undefined) return metadata;
  metadata.set(directTokenKey, token);
  metadata.set(directVersionKey, String(directVersion));
  return metadata;
}

function decodeHello(hello: Received<"Hello">, sourceAddress: string): PeerHello {
  return {
    clusterUuid: hello.cluster_uuid,
    memberId: memberId(hello.from, "from"),
    to: hello.to,
    nodeId: hello.node_id,
    grpcAddress: hello.grpc_address,
    peerAddress: hello.peer_address,
    seenAddress: seenAddress(sourceAddress, hello.peer_address),
    boot: {
      count: position(hello.boot_count, "boot_count"),
      nonces: hello.boot_nonces.map((nonce) => position(nonce, "boot_nonces")),
    },
    featureVersion: hello.feature_version ?? 1,
    release: hello.release || undefined,
    zone: hello.zone || undefined,
    ...(hello.lineage !== null && { lineage: decodeLineage(hello.lineage) }),
    ...(hello.start_position !== null && { startPosition: decodePosition(hello.start_position) }),
  };
}

/**
 * Returns the IP address from which the hello came with the port of `peerAddress`, or "" if either
 * is unknown. That address works even if the host name in `peerAddress` does not resolve on this
 * machine.
 */
function seenAddress(sourceAddress: string, peerAddress: string): string {
  const { host } = splitAddress(sourceAddress);
  const { port } = splitAddress(peerAddress);
  return isIP(host) === 0 || port === 0 ? "" : hostPortText({ host, port });
}

function cannotListen(address: string, cause: Error): FatalError {
  const text =
    `cannot listen for peers on ${address}: ${cause.message}; ` +
    "free the port, or set another bind_addr or raft_port";
  return new FatalError(exitCode.temporary, text, { address }, cause);
}

function untilDrainedOrEnded(
  call: ServerWritableStream<Received<"FetchSnapshotRequest">, Sent<"SnapshotChunk">>,
): Promise<void> {
  const events = ["drain", "cancelled", "close"];
  return new Promise((resolve) => {
    const end = (): void => {
      for (const event of events) call.off(event, end);
      resolve();
    };
    for (const event of events) call.on(event, end);
  });
}

function respond<Response>(result: Promise<Response>, callback: sendUnaryData<Response>): void {
  result.then(
    (response) => {
      callback(null, response);
    },
    (thrown: unknown) => {
      callback({ code: status.INTERNAL, details: MasterError.from(thrown).message });
    },
  );
}

/**
 * Helpers for the client of grpc-js: unary calls as promises, and the replacement of dead
 * connections.
 */
import { connect } from "node:net";

import { type Client, Metadata, type ServiceError, status } from "@grpc/grpc-js";

import type { CancelSignal } from "../../base/cancel-signal.js";

/**
 * For each channel to a host name. By default, grpc-js keeps the address of a name for 30 s, but a
 * restarted pod has a new one.
 */
export const freshAddressOptions = { "grpc.dns_min_time_between_resolutions_ms": 1000 } as const;

export interface ClientMethod<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

/** Rejects with a ServiceError. */
export function unaryCall<Request, Response>(
  client: Pick<Client, "makeUnaryRequest">,
  { path, requestSerialize, responseDeserialize }: ClientMethod<Request, Response>,
  call: {
    readonly request: Request;
    /** Milliseconds since the Unix epoch, or Infinity for no deadline. */
    readonly deadline: number;
    readonly signal?: CancelSignal;
    readonly metadata?: Metadata;
  },
): Promise<Response> {
  const { request, deadline, signal, metadata = new Metadata() } = call;
  return new Promise((resolve, reject) => {
    const sent = client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      metadata,
      { deadline },
      (error, response) => {
        signal?.removeEventListener("abort", cancel);
        if (response === undefined) reject(error ?? new Error("neither response nor error"));
        else resolve(response);
      },
    );
    const cancel = (): void => {
      sent.cancel();
    };
    signal?.addEventListener("abort", cancel, { once: true });
    if (signal?.aborted === true) cancel();
  });
}

/** The response with the status SERVING. */
const servingBytes = Buffer.from([8, 1]);

const healthCheck: ClientMethod<undefined, boolean> = {
  path: "/grpc.health.v1.Health/Check",
  requestSerialize: () => Buffer.alloc(0),
  responseDeserialize: (bytes) => bytes.equals(servingBytes),
};

/** Rejects unless the master serves calls. Needs no leader and no permission. */
export async function probeMaster(
  client: Pick<Client, "makeUnaryRequest">,
  limits: { readonly deadline: number; readonly signal: CancelSignal },
): Promise<void> {
  const isServing = await unaryCall(client, healthCheck, { ...limits, request: undefined });
  if (!isServing) throw new Error("the master does not serve calls");
}

/** The call was not sent, because the server accepts no connection. */
export class SilentPeerError extends Error implements ServiceError {
  override readonly name = "SilentPeerError";
  readonly code: status = status.DEADLINE_EXCEEDED;
  readonly details: string;
  readonly metadata: Metadata = new Metadata();

  constructor(address: string) {
    super(`${address} does not respond and accepts no new connection`);
    this.details = this.message;
  }
}

/** Timeout of a test connection, which is short because connecting needs only one round trip. */
const connectTestMsMax = 1_000;

/**
 * Wraps a client, and opens a new connection after a call without any response. After a network
 * failure, TCP retransmits with increasing pauses, up to minutes, while a new connection works
 * immediately. PINGs would detect the failure as well, but Go servers close connections with
 * frequent PINGs. No call is repeated.
 */
export class FreshConnection<Client extends { close(): void }> {
  readonly #address: string;
  readonly #dial: () => Client;
  #client: Client | undefined;
  #responsesCount = 0;
  /** True if a call has timed out, and no call has had a response since that call started. */
  #isSilent = false;
  /**
   * True if a new connection may help: the current one has worked before, or the server was
   * unreachable.
   */
  #mayReconnectHelp = false;
  #connectTest: Promise<boolean> | undefined;
  #isClosed = false;

  constructor(address: string, dial: () => Client) {
    this.#address = address;
    this.#dial = dial;
  }

  /**
   * After a call without any response, first tests whether the server's host responds to a TCP
   * connection attempt. The test takes at most `waitMs`, and at most one second.
   *
   * @throws SilentPeerError if the host does not respond.
   */
  async ready(waitMs: number): Promise<Client> {
    if (this.#isSilent) {
      this.#connectTest ??= this.#testConnect(Math.min(waitMs, connectTestMsMax));
      if (!(await this.#connectTest)) throw new SilentPeerError(this.#address);
    }
    return (this.#client ??= this.#dial());
  }

  /**
   * Runs `make` with the client, and remembers whether the server responded. `waitMs` limits the
   * connection test of {@link ready}, and errors of grpc-js are passed on unchanged.
   */
  async call<T>(waitMs: number, make: (client: Client) => Promise<T>): Promise<T> {
    const client = await this.ready(waitMs);
    const responsesCountAtStart = this.#responsesCount;
    try {
      const response = await make(client);
      if (client === this.#client) this.#noteResponse();
      return response;
    } catch (thrown) {
      if (client === this.#client) this.#noteFailure(codeOf(thrown), responsesCountAtStart);
      throw thrown;
    }
  }

  /** False if the client was replaced. Its streams do not end automatically. */
  isCurrent(client: Client): boolean {
    return client === this.#client;
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }

  #noteResponse(): void {
    this.#responsesCount += 1;
    this.#isSilent = false;
    this.#mayReconnectHelp = true;
  }

  #noteFailure(code: unknown, responsesCountAtStart: number): void {
    if (code === status.CANCELLED) return;
    if (code === status.DEADLINE_EXCEEDED)
      this.#isSilent ||= responsesCountAtStart === this.#responsesCount;
    else if (code === status.UNAVAILABLE) this.#isSilent = false;
    else this.#noteResponse();
  }

  async #testConnect(waitMs: number): Promise<boolean> {
    const isReachable = await respondsToConnect(this.#address, waitMs);
    this.#connectTest = undefined;
    if (this.#isClosed) return false;
    if (!isReachable) {
      this.#mayReconnectHelp = true;
      return false;
    }
    this.#isSilent = false;
    // If the host is reachable but the current connection has never had a response, another
    // connection does not help.
    if (!this.#mayReconnectHelp) return true;
    this.#mayReconnectHelp = false;
    this.#client?.close();
    this.#client = undefined;
    return true;
  }
}

function codeOf(thrown: unknown): unknown {
  return thrown instanceof Error && "code" in thrown ? thrown.code : undefined;
}

function respondsToConnect(address: string, waitMs: number): Promise<boolean> {
  const [, host = "", port = ""] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port) });
    const settle = (isReachable: boolean): void => {
      socket.destroy();
      resolve(isReachable);
    };
    socket.setTimeout(waitMs, () => {
      settle(false);
    });
    socket.once("connect", () => {
      settle(true);
    });
    socket.on("error", (error: NodeJS.ErrnoException) => {
      settle(error.code === "ECONNREFUSED");
    });
  });
}

/**
 * The gRPC client of the commands. It sends a read to one master after the other, until one
 * responds. It sends a change to another master only if the previous master certainly did not apply
 * the change.
 */
import {
  Client,
  type ClientReadableStream,
  Metadata,
  type MethodDefinition,
  type ServiceError,
  status,
} from "@grpc/grpc-js";

import { assertDefined } from "../../base/assert.js";
import type { Clock } from "../../base/clock.js";
import { exitCode, FatalError, refusedExit } from "../../base/errors.js";
import { commandFor } from "../../base/text.js";
import { unaryCall } from "../../net/protocol/grpc-client.js";
import {
  methodDefinitions,
  type MethodName,
  type MethodWith,
  type RequestOf,
  type ResponseOf,
} from "../../net/protocol/methods.js";
import { credentialsOf, type OutgoingSecurity } from "../../net/protocol/security.js";
import {
  changeFailure,
  channelOptions,
  hasNoLeader,
  isFinal,
  isFromMember,
  canUseOther,
  reasonOf,
  rejection,
  type ChangeCall,
} from "./call-failures.js";
import { backupSilenceMs, endpointsCountMax } from "../limits.js";
import { isSocket } from "./connection.js";
import type { Members__Output } from "../../generated/quidditch/master/Members.js";

type IdempotentMethod = MethodWith<{ retry: "always" | "by-client" }>;
export type ChangeMethod = Exclude<MethodName, IdempotentMethod>;

export interface LocalView {
  readonly endpoint: string;
  readonly response?: ResponseOf<"ListMembers">;
  readonly error?: ServiceError;
}

export class MasterClient {
  readonly #clock: Clock;
  /** The master that responded last comes first. */
  #endpoints: readonly string[];
  readonly #channels = new Map<string, Client>();
  readonly #security: OutgoingSecurity | undefined;

  /** @param security Omitted for plain text. */
  constructor(endpoints: readonly string[], clock: Clock, security?: OutgoingSecurity) {
    this.#endpoints = endpoints;
    this.#clock = clock;
    this.#security = security;
  }

  /**
   * Sends a read or another idempotent call to one master after the other, until one succeeds.
   *
   * @throws FatalError if the call is rejected, or if it fails on all masters. If a master
   *   responded with an error, `details.said` has the text of that error.
   */
  async read<M extends IdempotentMethod>(
    method: M,
    request: RequestOf<M>,
    budgetMs: number,
  ): Promise<ResponseOf<M>> {
    const endMs = this.#clock.monotonicMs() + budgetMs;
    const endpoints = this.#endpoints;
    const reasons: string[] = [];
    let said: string | undefined;
    let isLeaderless = false;
    for (const [position, endpoint] of endpoints.entries()) {
      const leftMs = endMs - this.#clock.monotonicMs();
      if (leftMs <= 0) break;
      const shareMs = leftMs / (endpoints.length - position);
      try {
        const response = await this.#call(endpoint, { method, request, budgetMs: shareMs });
        this.#moveToFront(endpoint);
        return response;
      } catch (thrown) {
        const error = thrown as ServiceError;
        if (isFinal(error)) throw rejection(reasonOf(error, shareMs));
        if (isFromMember(error)) said ??= error.details;
        isLeaderless ||= hasNoLeader(error);
        reasons.push(`  ${endpoint}: ${reasonOf(error, shareMs)}`);
      }
    }
    const text = `no leader was reached:\n${reasons.join("\n")}`;
    throw new FatalError(
      exitCode.temporary,
      text,
      said === undefined ? {} : { said, isLeaderless },
    );
  }

  /** Finds a master that can reach a leader, and calls it first from now on. */
  async findMaster(budgetMs: number): Promise<void> {
    // No setting has this prefix, so the response is empty.
    await this.read("GetClusterSettings", { prefixes: ["."] }, budgetMs);
  }

  /** Calls all masters at once, and returns the successful responses. It needs no leader. */
  async readFromEach<M extends IdempotentMethod>(
    method: M,
    request: RequestOf<M>,
    budgetMs: number,
  ): Promise<ResponseOf<M>[]> {
    const calls = this.#endpoints.map((endpoint) =>
      this.#call(endpoint, { method, request, budgetMs }).catch(() => undefined),
    );
    return (await Promise.all(calls)).filter((response) => response !== undefined);
  }

  /** Returns, for each master, the list of members as that master knows it, or an error. */
  listLocalViews(budgetMs: number): Promise<LocalView[]> {
    const request = { local: true };
    return Promise.all(
      this.#endpoints.map((endpoint) =>
        this.#call(endpoint, { method: "ListMembers", request, budgetMs }).then(
          (response) => ({ endpoint, response }),
          (error: unknown) => ({ endpoint, error: error as ServiceError }),
        ),
      ),
    );
  }

  /** Returns the list of members of each master that responds, and learns their addresses. */
  async discover(budgetMs: number): Promise<Members__Output[]> {
    const outcomes = await this.listLocalViews(budgetMs);
    const views = outcomes.flatMap(({ response }) => response?.members ?? []);
    this.learn(views.flatMap(({ members }) => members));
    return views;
  }

  /**
   * @throws FatalError if the change is rejected. `details.isOutcomeUnknown` is true if the change
   * may have been made.
   */
  async change<M extends ChangeMethod>(
    method: M,
    request: RequestOf<M>,
    { budgetMs, checkCommand }: ChangeCall,
  ): Promise<ResponseOf<M>> {
    const endMs = this.#clock.monotonicMs() + budgetMs;
    await this.findMaster(budgetMs);
    const leftMs = Math.max(1, endMs - this.#clock.monotonicMs());
    return this.changeNow(method, request, { budgetMs: leftMs, checkCommand });
  }

  /** Like {@link change}, but does not search for a responding master first. */
  async changeNow<M extends ChangeMethod>(
    method: M,
    request: RequestOf<M>,
    { budgetMs, checkCommand }: ChangeCall,
  ): Promise<ResponseOf<M>> {
    const endMs = this.#clock.monotonicMs() + budgetMs;
    let failure: FatalError | undefined;
    for (const endpoint of this.#endpoints) {
      const leftMs = endMs - this.#clock.monotonicMs();
      if (failure !== undefined && leftMs <= 0) break;
      try {
        const response = await this.#call(endpoint, { method, request, budgetMs: leftMs });
        this.#moveToFront(endpoint);
        return response;
      } catch (thrown) {
        const error = thrown as ServiceError;
        const reason = changeFailure(error, { endpoint, budgetMs: leftMs, checkCommand });
        if (!canUseOther(error)) throw reason;
        failure ??= reason;
      }
    }
    throw assertDefined(failure, "there is an endpoint");
  }

  /** @throws FatalError with the exit code 75 if the caller can try to watch the drain again. */
  async watchDrain(
    nodeId: string,
    budgetMs: number,
    onEvent: (event: ResponseOf<"WatchDrain">) => void,
  ): Promise<void> {
    const endpoint = assertDefined(this.#endpoints[0], "there is an endpoint");
    const stream = this.#stream(endpoint, "WatchDrain", { node_id: nodeId }, budgetMs);
    await new Promise<void>((resolve, reject) => {
      stream.on("data", onEvent);
      stream.on("end", resolve);
      stream.on("error", (error: ServiceError) => {
        reject(
          changeFailure(error, {
            endpoint,
            budgetMs,
            checkCommand: commandFor("node intents", nodeId),
          }),
        );
      });
    });
  }

  /**
   * Watches the cluster state until `onEvent` returns false or the stream ends. A failure is
   * returned instead of thrown, and its `isFinal` is true if every other master would reject the
   * call, too.
   */
  async watchState(
    request: RequestOf<"WatchClusterState">,
    budgetMs: number,
    onEvent: (event: ResponseOf<"WatchClusterState">) => boolean,
  ): Promise<{ readonly isFinal: boolean; readonly error: FatalError } | undefined> {
    const endpoint = assertDefined(this.#endpoints[0], "there is an endpoint");
    const stream = this.#stream(endpoint, "WatchClusterState", request, budgetMs);
    return new Promise((resolve) => {
      stream.on("data", (event: ResponseOf<"WatchClusterState">) => {
        if (onEvent(event)) return;
        resolve(undefined);
        stream.cancel();
      });
      stream.on("end", () => {
        resolve(undefined);
      });
      stream.on("error", (error: ServiceError) => {
        resolve({ isFinal: isFinal(error), error: rejection(reasonOf(error, budgetMs)) });
      });
    });
  }

  /** Reads a backup, skipping masters whose release does not support backups. */
  async *readBackup(budgetMs: number): AsyncGenerator<ResponseOf<"ReadBackup">, undefined> {
    const [endpoint = "", ...others] = this.#endpoints;
    const stream = this.#stream(endpoint, "ReadBackup", {}, budgetMs);
    try {
      yield* backupPieces(stream, { endpoint, budgetMs }, this.#clock);
    } catch (thrown) {
      const isTooOld = thrown instanceof FatalError && thrown.details["isTooOld"] === true;
      if (!isTooOld || others.length === 0) throw thrown;
      this.#endpoints = others;
      yield* this.readBackup(budgetMs);
    }
  }

  /**
   * Reports a complete backup to the master that sent it. Returns the reason if the cluster did not
   * record it.
   */
  async reportBackup(version: number, budgetMs: number): Promise<string | undefined> {
    const endpoint = assertDefined(this.#endpoints[0], "a master sent the backup");
    try {
      await this.#call(endpoint, { method: "ReportBackup", request: { version }, budgetMs });
      return undefined;
    } catch (thrown) {
      const error = thrown as ServiceError;
      const isTooOld = error.code === status.UNIMPLEMENTED && !isFromMember(error);
      return isTooOld ? `${endpoint} runs an older release` : reasonOf(error, budgetMs);
    }
  }

  /** From now on, calls the next master first. */
  rotate(): void {
    const [first, ...rest] = this.#endpoints;
    if (first !== undefined) this.#endpoints = [...rest, first];
  }

  /** Appends members to the masters that this client calls, up to `endpointsCountMax` in all. */
  learn(members: readonly { readonly grpc_address: string }[]): void {
    const endpoints = members.map((one) => one.grpc_address).filter((address) => address !== "");
    const all = new Set([...this.#endpoints, ...endpoints]);
    this.#endpoints = [...all].slice(0, endpointsCountMax);
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  #call<M extends MethodName>(
    endpoint: string,
    call: { readonly method: M; readonly request: RequestOf<M>; readonly budgetMs: number },
  ): Promise<ResponseOf<M>> {
    const definition = definitionOf(call.method);
    const deadline = this.#clock.wallMs() + call.budgetMs;
    const metadata = this.#metadata(endpoint);
    const { request } = call;
    return unaryCall(this.#channel(endpoint), definition, { request, deadline, metadata });
  }

  #stream<M extends MethodName>(
    endpoint: string,
    method: M,
    request: RequestOf<M>,
    budgetMs: number,
  ): ClientReadableStream<ResponseOf<M>> {
    const { path, requestSerialize, responseDeserialize } = definitionOf(method);
    const options = budgetMs === Infinity ? {} : { deadline: this.#clock.wallMs() + budgetMs };
    return this.#channel(endpoint).makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      this.#metadata(endpoint),
      options,
    );
  }

  #metadata(endpoint: string): Metadata {
    const metadata = new Metadata();
    const token = this.#security?.token;
    if (token !== undefined && !isSocket(endpoint))
      metadata.set("authorization", `Bearer ${token}`);
    return metadata;
  }

  #channel(endpoint: string): Client {
    const existing = this.#channels.get(endpoint);
    if (existing !== undefined) return existing;
    const security = isSocket(endpoint) ? undefined : this.#security;
    const channel = new Client(endpoint, credentialsOf(security), channelOptions);
    this.#channels.set(endpoint, channel);
    return channel;
  }

  #moveToFront(endpoint: string): void {
    this.#endpoints = [...new Set([endpoint, ...this.#endpoints])];
  }
}

/**
 * Yields the parts of a backup, and cancels the stream after `backupSilenceMs` without data.
 *
 * @throws FatalError if the backup is incomplete, with the detail `isTooOld` if the release of
 *   the master has no backups.
 */
async function* backupPieces(
  stream: ClientReadableStream<ResponseOf<"ReadBackup">>,
  { endpoint, budgetMs }: { readonly endpoint: string; readonly budgetMs: number },
  clock: Clock,
): AsyncGenerator<ResponseOf<"ReadBackup">, undefined> {
  const silence = { isOver: false };
  const startSilenceTimer = (): { cancel(): void } =>
    clock.after(backupSilenceMs, () => {
      silence.isOver = true;
      stream.cancel();
    });
  let timer = startSilenceTimer();
  try {
    for await (const piece of stream as AsyncIterable<ResponseOf<"ReadBackup">>) {
      // Time spent in the consumer does not count as silence.
      timer.cancel();
      yield piece;
      timer = startSilenceTimer();
    }
    return undefined;
  } catch (thrown) {
    const error = thrown as Partial<ServiceError>;
    // Only gRPC errors have `metadata`.
    if (error.metadata === undefined) throw thrown;
    const serviceError = error as ServiceError;
    if (isFromMember(serviceError) && isFinal(serviceError))
      throw rejection(reasonOf(serviceError, budgetMs));
    if (serviceError.code === status.UNIMPLEMENTED && !isFromMember(serviceError)) {
      const text = `refused: ${endpoint} runs an older release without backups`;
      throw new FatalError(refusedExit, `${text}. Use a master with the new release`, {
        isTooOld: true,
      });
    }
    const why = silence.isOver
      ? `it sent nothing for ${String(backupSilenceMs / 1000)} s`
      : reasonOf(serviceError, budgetMs);
    const text = `${endpoint} did not send the whole backup: ${why}. No file was saved; try again`;
    throw new FatalError(exitCode.temporary, text, {}, thrown);
  } finally {
    timer.cancel();
    stream.cancel();
  }
}

function definitionOf<M extends MethodName>(
  method: M,
): MethodDefinition<RequestOf<M>, ResponseOf<M>> {
  return methodDefinitions[method] as unknown as MethodDefinition<RequestOf<M>, ResponseOf<M>>;
}

/**
 * The gRPC client of the commands. It sends a read to one master after the other, until one
 * responds. It sends a change to another master only if the previous master certainly did not apply
 * the change. A read or a watch does not wait for a silent master.
 */
import {
  Client,
  type ClientReadableStream,
  Metadata,
  type MethodDefinition,
  type ServiceError,
  status,
} from "@grpc/grpc-js";

import { assertDefined } from "../../common/base/assert.js";
import { Cancellation, type CancelSignal } from "../../common/base/cancel-signal.js";
import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { commandFor } from "../../common/base/text.js";
import { systemClock } from "../../common/host/system-clock.js";
import { probeMaster, unaryCall } from "../../common/net/protocol/grpc-client.js";
import { probeDeadlineMs } from "../../common/net/protocol/limits.js";
import {
  methodDefinitions,
  type MethodName,
  type MethodWith,
  type RequestOf,
  type ResponseOf,
} from "../../common/net/protocol/methods.js";
import { credentialsOf, type OutgoingSecurity } from "../../common/net/protocol/security.js";
import { type AfterFailure, SilenceDetector } from "../../common/net/protocol/silence-detector.js";
import {
  changeFailure,
  channelOptions,
  hasNoLeader,
  isFinal,
  isFromMember,
  isRefusal,
  canUseOther,
  reasonOf,
  rejection,
  type ChangeCall,
} from "./call-failures.js";
import { backupSilenceMs, endpointsCountMax } from "../limits.js";
import { isSocket } from "./connection.js";
import type { Members__Output } from "../../common/generated/quidditch/master/Members.js";

type IdempotentMethod = MethodWith<{ retry: "always" | "by-client" }>;
export type ChangeMethod = Exclude<MethodName, IdempotentMethod>;

interface Call<M extends MethodName> {
  readonly method: M;
  readonly request: RequestOf<M>;
  readonly budgetMs: number;
  readonly signal?: CancelSignal;
}

/** With `responsive`, the call to a silent master is cancelled once another call has succeeded. */
type AwaitedMasters = "all" | "responsive";

interface Outcome<M extends MethodName> {
  readonly endpoint: string;
  readonly response?: ResponseOf<M>;
  readonly error?: ServiceError;
}

export type LocalView = Outcome<"ListMembers">;

export class MasterClient {
  readonly #clock: Clock;
  /** The master that responded last comes first. */
  #endpoints: readonly string[];
  readonly #channels = new Map<string, Client>();
  readonly #security: OutgoingSecurity | undefined;
  readonly #silence: SilenceDetector<string>;
  /** Ends the probes, which would delay the exit of the program. */
  readonly #closing = new Cancellation();
  #hasFoundMaster = false;

  /** @param security Omitted for plain text. */
  constructor(endpoints: readonly string[], clock: Clock, security?: OutgoingSecurity) {
    this.#endpoints = endpoints;
    this.#clock = clock;
    this.#security = security;
    this.#silence = new SilenceDetector({
      // Probes take real time, even if the given clock skips the pauses of a command.
      clock: systemClock,
      masters: () => this.#endpoints,
      probe: (endpoint) => this.#probe(endpoint, probeDeadlineMs),
      onSilent: (silent, responding) => {
        if (this.#endpoints[0] !== silent) return;
        this.rotate();
        this.#moveToFront(responding);
      },
    });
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
    const attempt = async (endpoint: string, signal: CancelSignal): Promise<ResponseOf<M>> => {
      const position = reasons.push("") - 1;
      const shareMs =
        Math.max(1, endMs - this.#clock.monotonicMs()) / (endpoints.length - position);
      try {
        const response = await this.#call(endpoint, { method, request, budgetMs: shareMs, signal });
        this.#moveToFront(endpoint);
        return response;
      } catch (thrown) {
        const error = thrown as ServiceError;
        if (isFinal(error)) throw rejection(reasonOf(error, shareMs));
        if (isFromMember(error)) said ??= error.details;
        isLeaderless ||= hasNoLeader(error);
        reasons[position] = `  ${endpoint}: ${reasonOf(error, shareMs)}`;
        throw error;
      }
    };
    const afterFailure = (thrown: unknown): AfterFailure => {
      if (isRefusal(thrown)) return "fail";
      return this.#clock.monotonicMs() < endMs ? "next" : "wait";
    };
    try {
      return await this.#silence.firstResponse(endpoints, attempt, afterFailure);
    } catch (thrown) {
      // An attempt without a reason has ended with a rejection or a bug.
      if (reasons.includes("")) throw thrown;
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
    const outcomes = await this.#callEach({ method, request, budgetMs }, "all");
    return outcomes.map(({ response }) => response).filter((response) => response !== undefined);
  }

  /** Calls all masters that are not silent. One with a good response comes first from now on. */
  async compareMasters<M extends IdempotentMethod>(
    method: M,
    request: RequestOf<M>,
    budgetMs: number,
    isGood: (response: ResponseOf<M>) => boolean,
  ): Promise<ResponseOf<M>[]> {
    const outcomes = await this.#callEach({ method, request, budgetMs }, "responsive");
    const good = outcomes.find(({ response }) => response !== undefined && isGood(response));
    if (good !== undefined) this.#moveToFront(good.endpoint);
    return outcomes.map(({ response }) => response).filter((response) => response !== undefined);
  }

  /** Returns, for each master, the list of members as that master knows it, or an error. */
  listLocalViews(budgetMs: number, awaited: AwaitedMasters = "all"): Promise<LocalView[]> {
    return this.#callEach({ method: "ListMembers", request: { local: true }, budgetMs }, awaited);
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

  /** Like {@link change}, but does not search for a master with a leader first. */
  async changeNow<M extends ChangeMethod>(
    method: M,
    request: RequestOf<M>,
    { budgetMs, checkCommand }: ChangeCall,
  ): Promise<ResponseOf<M>> {
    const endMs = this.#clock.monotonicMs() + budgetMs;
    await this.#skipSilentMaster(budgetMs / 4);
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
      this.#monitor(endpoint, stream, resolve);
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
    const endMs = this.#clock.monotonicMs() + budgetMs;
    let hasEvents = false;
    return new Promise((resolve) => {
      this.#monitor(endpoint, stream, () => {
        stream.removeAllListeners("data");
        // After an event, only the caller knows the version from which to resume.
        const leftMs = endMs - this.#clock.monotonicMs();
        resolve(hasEvents ? undefined : this.watchState(request, leftMs, onEvent));
      });
      stream.on("data", (event: ResponseOf<"WatchClusterState">) => {
        hasEvents = true;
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
    this.#hasFoundMaster = false;
    if (first !== undefined) this.#endpoints = [...rest, first];
  }

  /** Appends members to the masters that this client calls, up to `endpointsCountMax` in all. */
  learn(members: readonly { readonly grpc_address: string }[]): void {
    const endpoints = members.map((one) => one.grpc_address).filter((address) => address !== "");
    const all = new Set([...this.#endpoints, ...endpoints]);
    this.#endpoints = [...all].slice(0, endpointsCountMax);
  }

  close(): void {
    this.#closing.abort();
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  #call<M extends MethodName>(endpoint: string, call: Call<M>): Promise<ResponseOf<M>> {
    const definition = definitionOf(call.method);
    const deadline = this.#clock.wallMs() + call.budgetMs;
    const metadata = this.#metadata(endpoint);
    return unaryCall(this.#channel(endpoint), definition, { ...call, deadline, metadata });
  }

  #callEach<M extends MethodName>(call: Call<M>, awaited: AwaitedMasters): Promise<Outcome<M>[]> {
    const silentCalls: Cancellation[] = [];
    let hasResponse = false;
    const cancelSilentCalls = (): void => {
      if (hasResponse && awaited === "responsive") for (const one of silentCalls) one.abort();
    };
    const outcomeOf = async (endpoint: string): Promise<Outcome<M>> => {
      const signal = new Cancellation();
      const monitor = this.#silence.monitor(endpoint, () => {
        silentCalls.push(signal);
        cancelSilentCalls();
      });
      try {
        const response = await this.#call(endpoint, { ...call, signal });
        hasResponse = true;
        cancelSilentCalls();
        return { endpoint, response };
      } catch (error) {
        return { endpoint, error: error as ServiceError };
      } finally {
        monitor.cancel();
      }
    };
    return Promise.all(this.#endpoints.map(outcomeOf));
  }

  async #probe(endpoint: string, budgetMs: number): Promise<void> {
    if (this.#closing.aborted) throw new Error("the client is closed");
    const limits = { deadline: this.#clock.wallMs() + budgetMs, signal: this.#closing };
    await probeMaster(this.#channel(endpoint), limits);
  }

  /** A change cannot be repeated, so it must not be the call that finds a master silent. */
  async #skipSilentMaster(budgetMs: number): Promise<void> {
    if (this.#hasFoundMaster || this.#endpoints.length === 1) return;
    const probe = (endpoint: string): Promise<string> =>
      this.#probe(endpoint, budgetMs).then(() => endpoint);
    const found = this.#silence.firstResponse(this.#endpoints, probe, () => "wait");
    const endpoint = await found.catch(() => undefined);
    if (endpoint !== undefined) this.#moveToFront(endpoint);
  }

  /** Calls `onSilent`, and then cancels the stream, if its master is silent. */
  #monitor(endpoint: string, stream: ClientReadableStream<unknown>, onSilent: () => void): void {
    const monitor = this.#silence.monitor(endpoint, () => {
      onSilent();
      stream.cancel();
    });
    stream.on("status", () => {
      monitor.cancel();
    });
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
    this.#hasFoundMaster = true;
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

/**
 * Sends the log of a primary to one other copy, with one call at a time. If that copy does not
 * respond, it asks the masters to remove the copy from the in-sync set. A copy whose disk is slow
 * responds that it is busy, and stays. Its own node notices if that disk hangs.
 */
import { status } from "@grpc/grpc-js";

import { doubledMs } from "../../../common/base/backoff.js";
import { pause } from "../../../common/host/pause.js";
import { CallError, isRejection, statusOf, textOf } from "../call-error.js";
import type { Peer } from "../copies/controlled-copy.js";
import { replicateBudgetMs, replicateRetryMs } from "../limits.js";
import {
  appendBytesPerSecMin,
  busyAfterMsMax,
  busyAfterMsMin,
  silentCallsCountMax,
} from "./limits.js";
import {
  appendedBytes,
  bufferOf,
  type EncodedEntry,
  type Request,
  type Response,
  wireHistory,
} from "./messages.js";
import { type ReplicationDeps, targetOf } from "./replication-deps.js";
import type { ShardLog } from "./shard-log.js";
import type { StoredCopy } from "./stored-copy.js";

/** The primary, as one of its followers needs it. */
export interface Sender {
  readonly deps: ReplicationDeps;
  readonly copy: StoredCopy;
  readonly log: ShardLog;
  readonly term: number;
  /** Number of the last confirmation of the term that a read has requested. */
  round(): number;
  /** True if the copy may have lost the entries after this position with an old disk. */
  mayHaveLost(position: number): boolean;
  /** Called after each response. */
  onProgress(): void;
  /** The copy is not in-sync, and acknowledgements no longer wait for it. */
  onLeft(follower: Follower, how: "removed" | "recovering"): void;
  onReplaced(why: string): void;
}

type Payload = Pick<Request<"Append">, "history" | "entries" | "repair">;

export class Follower {
  /** The copy has the primary's log up to this position. -1 until it has responded. */
  position = -1;
  /** The last round for which the copy has confirmed that it knows no newer primary. */
  confirmedRound = -1;
  /** Start of the last call with such a confirmation. */
  confirmedAtMs: number = -Infinity;
  peer: Peer;
  readonly #sender: Sender;
  readonly #ended = new AbortController();
  #floorPosition = -1;
  #diverged: Response<"Append"> | undefined;
  /** The newest entries of the log, until the next call. */
  #fresh: readonly EncodedEntry[] = [];
  #isSending = false;
  /** Number of the last responses that were STATE_BUSY. */
  #busyCount = 0;
  /** Number of the calls since the last response that have reached their deadline. */
  #silentCount = 0;

  constructor(sender: Sender, peer: Peer) {
    this.#sender = sender;
    this.peer = peer;
  }

  /** Must be called after each change of the log or the round. */
  wake(appended?: readonly EncodedEntry[]): void {
    this.#fresh = appended ?? this.#fresh;
    if (this.#isSending) return;
    this.#isSending = true;
    this.#sendAll().catch((error: unknown) => {
      this.#sender.onReplaced(textOf(error));
    });
  }

  end(): void {
    this.#ended.abort();
  }

  get #hasWork(): boolean {
    const { end, floor } = this.#sender.log.progress;
    const isBehind =
      this.#busyCount > 0 || this.position < end.position || this.#floorPosition < floor.position;
    return !this.#isEnded() && (isBehind || this.confirmedRound < this.#sender.round());
  }

  /** After a call without a response, the next one only has to show that the node responds. */
  get #busyAfterMs(): number {
    if (this.#silentCount > 0) return busyAfterMsMin;
    return doubledMs(busyAfterMsMin, this.#busyCount, busyAfterMsMax);
  }

  #isEnded(): boolean {
    return this.#ended.signal.aborted;
  }

  async #sendAll(): Promise<void> {
    const { clock } = this.#sender.deps;
    let failingSinceMs: number | undefined;
    while (this.#hasWork) {
      const startMs = clock.monotonicMs();
      try {
        await this.#send();
        failingSinceMs = undefined;
        this.#silentCount = 0;
        if (this.#busyCount > 0) await pause(clock, replicateRetryMs, this.#ended.signal);
      } catch (error) {
        if (this.#isEnded()) return;
        failingSinceMs ??= startMs;
        await this.#handleFailure(error, clock.monotonicMs() - failingSinceMs);
        await pause(clock, replicateRetryMs, this.#ended.signal);
      }
    }
    this.#isSending = false;
  }

  async #send(): Promise<void> {
    const { deps, copy, log, term } = this.#sender;
    // Only a call that starts after a read confirms the term for that read.
    const round = this.#sender.round();
    const payload = await (this.#diverged === undefined
      ? this.#nextEntries()
      : this.#repair(this.#diverged));
    const { nodeId, address, allocationId, inSync } = this.peer;
    const target = targetOf(deps, copy.record, nodeId);
    const busyAfterMs = this.#busyAfterMs;
    const names = { target, allocation_id: allocationId, term };
    const request = {
      ...payload,
      ...names,
      respond_within_ms: busyAfterMs,
      may_be_reset: inSync && this.#sender.mayHaveLost(log.progress.end.position),
    };
    const deadlineMs = deadlineFor(payload) + busyAfterMs - busyAfterMsMin;
    const limits = { deadlineMs, signal: this.#ended.signal };
    const startMs = deps.clock.monotonicMs();
    const response = await deps.links.call(address, "Append", request, limits);
    if (this.#isEnded()) return;
    this.#diverged = response.state === "STATE_DIVERGED" ? response : undefined;
    this.#busyCount = response.state === "STATE_BUSY" ? this.#busyCount + 1 : 0;
    if (response.state === "STATE_BUSY") this.#confirm(round, startMs);
    else if (response.state === "STATE_FOLLOWS") {
      this.position = response.position;
      const floorPosition = payload.history?.floor?.position ?? 0;
      if (floorPosition <= response.position) this.#floorPosition = floorPosition;
      this.#confirm(round, startMs);
    } else this.#handleDifference(response);
  }

  #handleDifference({ state, position }: Response<"Append">): void {
    const { copy } = this.#sender;
    const { nodeId, inSync } = this.peer;
    // A node of release 0.6 ignores `may_be_reset`, but requests a repair if the gap is small.
    const isLonger = state === "STATE_DIVERGED" && this.#sender.mayHaveLost(position);
    if (state === "STATE_AHEAD") {
      copy.fail(new Error(`${nodeId} has writes of this primary that its own files have lost`));
    } else if (inSync && (state === "STATE_NEWER" || isLonger)) {
      copy.fail(new Error(`${nodeId} has later writes than this restarted copy`));
    } else if (state !== "STATE_DIVERGED" && state !== "STATE_NEWER") {
      if (inSync) throw new CallError(status.ABORTED, "it has restarted its recovery");
      this.#sender.onLeft(this, "recovering");
    }
  }

  #confirm(round: number, startMs: number): void {
    this.confirmedRound = round;
    this.confirmedAtMs = startMs;
    this.#sender.onProgress();
  }

  #nextEntries(): Promise<Payload> | Payload {
    const { log, deps } = this.#sender;
    const withoutEntries = { history: wireHistory(log.progress), entries: [], repair: null };
    if (this.#busyCount > 0) return withoutEntries;
    const fresh = this.#fresh;
    this.#fresh = [];
    if (this.position < 0 || this.position === log.progress.end.position) return withoutEntries;
    // Reading them from the log would have to wait for the next batch.
    if (fresh[0]?.entry.start.position === this.position) {
      return { ...withoutEntries, entries: fresh.map(({ bytes }) => bytes) };
    }
    return log.exclusively(async () => {
      this.#ended.signal.throwIfAborted();
      if (this.position < log.progress.floor.position) {
        throw new CallError(status.ABORTED, "it lacks entries that the primary no longer has");
      }
      const entries = await log.entriesAfter(this.position, deps.tuning.batchBytesTarget);
      return { history: wireHistory(log.progress), entries: entries.map(bufferOf), repair: null };
    });
  }

  /** A repair is one batch, because the copy can be promoted at any time. */
  #repair({ position, diverged_ids: ids }: Response<"Append">): Promise<Payload> {
    const { log, deps } = this.#sender;
    const { repairBytesMax } = deps.tuning;
    return log.exclusively(async () => {
      this.#ended.signal.throwIfAborted();
      const repair = await log.repairOf(ids, repairBytesMax);
      const isKept = position >= log.progress.floor.position;
      const entries = isKept ? await log.tail(position, repairBytesMax) : undefined;
      if (repair === undefined || entries === undefined) {
        throw new CallError(status.ABORTED, "it differs too much from the primary");
      }
      return { history: wireHistory(log.progress), entries: entries.map(bufferOf), repair };
    });
  }

  async #handleFailure(error: unknown, failingMs: number): Promise<void> {
    const code = statusOf(error);
    const isTransient = code === status.UNAVAILABLE || code === status.CANCELLED;
    // After a long task on either node, a deadline can pass while the response is under way.
    if (code === status.DEADLINE_EXCEEDED && (this.#silentCount += 1) < silentCallsCountMax) return;
    if (code === status.FAILED_PRECONDITION) this.#sender.onReplaced(textOf(error));
    else if (!isTransient || failingMs >= replicateBudgetMs) await this.#remove(textOf(error));
  }

  async #remove(why: string): Promise<void> {
    const { deps, copy, term } = this.#sender;
    const { peer } = this;
    deps.logger.warn(
      { event: "replica-unreachable", shard: copy.key, node: peer.nodeId, why },
      "A replica does not accept writes; asking the masters to remove it",
    );
    const detail = `${peer.nodeId} does not accept writes: ${why}`;
    try {
      await deps.reports.replicaFailed(copy, term, peer, detail);
    } catch (error) {
      // Without a response, the copy may still be in-sync, so the primary continues to wait for it.
      if (isRejection(error) && !this.#isEnded()) this.#sender.onReplaced(textOf(error));
      return;
    }
    if (!this.#isEnded()) this.#sender.onLeft(this, "removed");
  }
}

function deadlineFor(payload: Payload): number {
  return replicateBudgetMs + Math.ceil((1000 * appendedBytes(payload)) / appendBytesPerSecMin);
}

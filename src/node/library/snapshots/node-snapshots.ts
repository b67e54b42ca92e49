/**
 * The snapshots of a data node. Read these files in this order:
 *
 * 1. chain-format.ts and chain-listing.ts: the objects of a shard in a repository.
 * 2. chain-writer.ts, shard-snapshot.ts and shard-uploads.ts: a primary writes them.
 * 3. shard-restore.ts and restore-tests.ts: a new primary or a test reads them.
 * 4. archive-check.ts: a primary reads them back before a policy deletes its index.
 *
 * This file connects them with the calls of the leader. Orders are only in memory. They stay in
 * force while there is no leader.
 */
import { setMaxListeners } from "node:events";

import { status } from "@grpc/grpc-js";

import type { TimerHandle } from "../../../common/base/clock.js";
import type { ArchiveCheckOrder__Output } from "../../../common/generated/quidditch/data/ArchiveCheckOrder.js";
import type { ChainOrder__Output } from "../../../common/generated/quidditch/data/ChainOrder.js";
import type { ChainReport } from "../../../common/generated/quidditch/data/ChainReport.js";
import type { LeaderIdentity__Output } from "../../../common/generated/quidditch/data/LeaderIdentity.js";
import type { Repository__Output } from "../../../common/generated/quidditch/data/Repository.js";
import type { ShardStats } from "../../../common/generated/quidditch/data/ShardStats.js";
import type { SnapshotSource__Output } from "../../../common/generated/quidditch/data/SnapshotSource.js";
import type { SyncSnapshotsRequest__Output } from "../../../common/generated/quidditch/data/SyncSnapshotsRequest.js";
import { chainFolder } from "../../../common/repository/keys.js";
import { CallError, invalid } from "../call-error.js";
import { folderName } from "../copies/copy-registry.js";
import type { RecoveryAttempt } from "../copies/recoveries.js";
import type { SnapshotCalls } from "../network/calls.js";
import { required } from "../replication/messages.js";
import type { UnsentLog } from "../replication/replication-deps.js";
import type { StoredCopy } from "../replication/stored-copy.js";
import type { UploadSource } from "../replication/upload-source.js";
import { ArchiveCheck } from "./archive-check.js";
import { formerOrdersMsMax, orderCheckMs, syncWaitMsMax, unsentDiskPercentMax } from "./limits.js";
import { RepositoryCall } from "./repository-call.js";
import { Repository, type RepositoryDeps } from "./repository.js";
import { type RestoreTestDeps, RestoreTests } from "./restore-tests.js";
import { restoreShard } from "./shard-restore.js";
import { ShardUploads } from "./shard-uploads.js";
import type { UploadContext } from "./upload-context.js";
import { FolderChecks } from "./folder-checks.js";
import { within } from "../../../common/host/pause.js";

interface SnapshotDeps extends RepositoryDeps, Omit<RestoreTestDeps, "repositoryOf" | "onDone"> {
  /** Throws unless the leader passes the fence. */
  readonly admit: (leader: LeaderIdentity__Output) => Promise<void>;
  /** Returns undefined unless the node acts as the primary of the shard. */
  readonly sourceOf: (indexUuid: string, shard: number) => UploadSource | undefined;
}

interface Order<Message = ChainOrder__Output | ArchiveCheckOrder__Output> {
  readonly message: Message;
  readonly repository: Repository;
}

export class NodeSnapshots {
  readonly #deps: SnapshotDeps & { readonly checks: FolderChecks };
  readonly #tests: RestoreTests;
  readonly #stopping = new AbortController();
  /** By {@link Repository.identityOf}. */
  readonly #repositories = new Map<string, Repository>();
  /** Both by {@link keyOf}. */
  #orders = new Map<string, Order<ChainOrder__Output>>();
  readonly #uploads = new Map<string, ShardUploads>();
  /** Both by the ID of the order. */
  #checkOrders = new Map<string, Order<ArchiveCheckOrder__Output>>();
  readonly #checks = new Map<string, ArchiveCheck>();
  #newest = { epoch: 0, number: 0 };
  /** The last time at which the orders were from the newest known leader. */
  #currentAtMs = 0;
  /** The wall clock of the leader minus the monotonic clock. */
  #leaderOffsetMs = -Infinity;
  #timer: TimerHandle | undefined;
  #wakeCall: (() => void) | undefined;

  constructor(deps: SnapshotDeps) {
    this.#deps = { ...deps, checks: new FolderChecks(deps.clock, this.#stopping.signal) };
    setMaxListeners(0, this.#stopping.signal);
    this.#tests = new RestoreTests({
      ...deps,
      repositoryOf: (settings) => this.#repositoryOf(settings),
      onDone: () => this.#wakeCall?.(),
    });
  }

  readonly calls: SnapshotCalls = {
    CallRepository: async (request) => {
      await this.#deps.admit(required(request.leader, "leader"));
      const repository = new Repository(this.#deps, required(request.repository, "repository"));
      return new RepositoryCall(repository, this.#deps.clock).run(request, this.#stopping.signal);
    },
    SyncSnapshots: async (request) => {
      const leader = required(request.leader, "leader");
      await this.#deps.admit(leader);
      this.#requireNewest(leader.epoch, request.number);
      this.#replaceOrders(leader.epoch, request);
      await this.#awaitResults(Math.min(request.wait_ms, syncWaitMsMax));
      // The reports must describe the orders of this request.
      this.#requireNewest(leader.epoch, request.number);
      return {
        chains: request.chains.map((order) => this.#reportOf(order)),
        tests: request.tests.map(({ id }) => this.#tests.reportOf(id)),
        checks: request.checks.map(({ id }) => ({
          id,
          ...(this.#checks.get(id)?.report() ?? {
            problem: "the node does not act as the primary",
          }),
        })),
      };
    },
  };

  get unsentLog(): UnsentLog {
    const { tuning, diskPercent } = this.#deps;
    return {
      orderWaitMs: tuning.orderWaitMs,
      mayKeep: async (bytes) =>
        bytes <= tuning.unsentBytesMax && (await diskPercent()) < unsentDiskPercentMax,
    };
  }

  restore(
    copy: StoredCopy,
    source: SnapshotSource__Output,
    attempt: RecoveryAttempt,
  ): Promise<void> {
    return restoreShard({
      source,
      repository: this.#repositoryOf(required(source.repository, "repository")),
      shard: copy.record.shard,
      log: copy.log,
      run: { id: this.#deps.newId(), term: attempt.source.term },
      signal: attempt.signal,
      onProgress: attempt.onProgress,
    });
  }

  halt(): void {
    this.#stopping.abort();
    this.#dropOrders();
    this.#check();
    this.#wakeCall?.();
  }

  /** Resolves when the files of a cancelled test are closed. */
  idle(): Promise<void> {
    return this.#tests.idle();
  }

  #requireNewest(epoch: number, number: number): void {
    if (this.#stopping.signal.aborted) throw new CallError(status.UNAVAILABLE, "the node stops");
    if ((epoch - this.#newest.epoch || number - this.#newest.number) >= 0) return;
    throw new CallError(status.ABORTED, `the orders with number ${number} are late`);
  }

  #replaceOrders(epoch: number, request: SyncSnapshotsRequest__Output): void {
    const repositories = new Map(
      request.repositories.map((settings) => [settings.name, this.#repositoryOf(settings)]),
    );
    const orders = request.chains.map((message): [string, Order<ChainOrder__Output>] => {
      const repository = repositories.get(message.repository);
      if (repository !== undefined) return [keyOf(message), { message, repository }];
      throw invalid(`the request lacks the repository [${message.repository}]`);
    });
    const checks = request.checks.map((message) => {
      // Throws if the order names no valid shard.
      folderName(message.index_uuid, message.shard_id);
      const repository = this.#repositoryOf(required(message.repository, "repository"));
      return [message.id, { message, repository }] as const;
    });
    this.#newest = { epoch, number: request.number };
    this.#leaderOffsetMs = (request.time_ms ?? -Infinity) - this.#deps.clock.monotonicMs();
    this.#checkOrders = new Map(checks);
    this.#orders = new Map(orders);
    this.#tests.obey(request.tests);
    this.#check();
  }

  #dropOrders(): void {
    this.#orders.clear();
    this.#checkOrders.clear();
    this.#tests.obey([]);
  }

  /** A new leader without repositories never calls, so the orders of its predecessor expire. */
  #check(): void {
    const { clock, fence, tuning } = this.#deps;
    if (fence.record.epoch === this.#newest.epoch) this.#currentAtMs = clock.monotonicMs();
    if (clock.monotonicMs() - this.#currentAtMs > formerOrdersMsMax) this.#dropOrders();
    for (const [key, uploads] of this.#uploads) {
      const order = this.#orders.get(key);
      const { repository, source } = uploads.context;
      if (order?.repository === repository && this.#sourceOf(order) === source) continue;
      uploads.stop();
      this.#uploads.delete(key);
    }
    for (const [key, order] of this.#orders) {
      (this.#uploads.get(key) ?? this.#startUploads(key, order))?.obey(order.message);
    }
    this.#updateArchiveChecks();
    this.#timer?.cancel();
    if (this.#orders.size + this.#checkOrders.size === 0) return;
    this.#timer = clock.after(Math.min(orderCheckMs, tuning.uploadIntervalMs), () => {
      this.#check();
    });
  }

  #updateArchiveChecks(): void {
    for (const [id, check] of this.#checks) {
      const order = this.#checkOrders.get(id);
      if (order !== undefined && this.#sourceOf(order) === check.context.source) continue;
      check.stop();
      this.#checks.delete(id);
    }
    for (const [id, order] of this.#checkOrders) {
      const context = this.#checks.has(id) ? undefined : this.#contextOf(order);
      if (context === undefined) continue;
      this.#checks.set(id, new ArchiveCheck(context, order.message, this.#newest.epoch));
    }
  }

  #startUploads(key: string, order: Order): ShardUploads | undefined {
    const context = this.#contextOf(order);
    if (context === undefined) return undefined;
    const uploads = new ShardUploads(context);
    this.#uploads.set(key, uploads);
    return uploads;
  }

  #contextOf(order: Order): UploadContext | undefined {
    const source = this.#sourceOf(order);
    if (source === undefined) return undefined;
    const { repository, message } = order;
    const { clusterUuid } = repository;
    const { index_uuid: indexUuid, shard_id: shard } = message;
    return {
      ...this.#deps,
      source,
      repository,
      leaderMs: () => this.#deps.clock.monotonicMs() + this.#leaderOffsetMs,
      folderOf: (chain) => chainFolder({ clusterUuid, indexUuid, shard, chain }),
      onDone: () => {
        if (!this.#hasBusyPrimary()) this.#wakeCall?.();
      },
    };
  }

  #sourceOf({ message }: Order): UploadSource | undefined {
    return this.#deps.sourceOf(message.index_uuid, message.shard_id);
  }

  #hasBusyPrimary(): boolean {
    return [...this.#uploads.values(), ...this.#checks.values()].some(({ isBusy }) => isBusy);
  }

  async #awaitResults(waitMs: number): Promise<void> {
    this.#wakeCall?.();
    if (waitMs <= 0 || !(this.#hasBusyPrimary() || this.#tests.isBusy)) return;
    const woken = new Promise<void>((resolve) => (this.#wakeCall = resolve));
    await within(this.#deps.clock, waitMs, woken);
  }

  #reportOf(order: ChainOrder__Output): ChainReport {
    const { repository, index_uuid, shard_id, chain, snapshot_id } = order;
    const progress = this.#uploads.get(keyOf(order))?.report();
    return { repository, index_uuid, shard_id, chain, snapshot_id, ...progress };
  }

  #repositoryOf(settings: Repository__Output): Repository {
    const identity = Repository.identityOf(settings);
    const repository = this.#repositories.get(identity) ?? new Repository(this.#deps, settings);
    this.#repositories.set(identity, repository);
    repository.update(settings);
    return repository;
  }
}

export function restoreStatsOf(copy: StoredCopy): ShardStats {
  const progress = copy.readable ? copy.log.progress : undefined;
  const cursor = progress?.restore ?? progress?.image;
  return cursor ? { restored_bytes: cursor.bytes, restore_total_bytes: cursor.totalBytes } : {};
}

/** Throws if the order names no valid shard. */
function keyOf(order: ChainOrder__Output): string {
  return `${folderName(order.index_uuid, order.shard_id)}/${order.repository}`;
}

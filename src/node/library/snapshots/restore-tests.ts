/** Restores one shard at a time into a scratch folder, and removes that folder. */
import { join } from "node:path";

import { doubledMs } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import type { Repository__Output } from "../../../common/generated/quidditch/data/Repository.js";
import type { RestoreTestOrder__Output } from "../../../common/generated/quidditch/data/RestoreTestOrder.js";
import type { RestoreTestReport } from "../../../common/generated/quidditch/data/RestoreTestReport.js";
import { pause } from "../../../common/host/pause.js";
import { ended, Mutex } from "../async.js";
import { CallError, DiskFullError, textOf } from "../call-error.js";
import { trashPrefix } from "../copies/copy-registry.js";
import type { Engine } from "../engine.js";
import type { NodeFiles } from "../files.js";
import type { DirectoryFormat } from "../replication/directory-format.js";
import { required } from "../replication/messages.js";
import { ShardLog } from "../replication/shard-log.js";
import { type SnapshotTuning, testAttemptsCountMax, testDiskPercentMax } from "./limits.js";
import type { Repository } from "./repository.js";
import { DamagedSnapshotError, restoreShard } from "./shard-restore.js";

export interface RestoreTestDeps {
  readonly engine: Engine;
  readonly files: NodeFiles;
  readonly dataDir: string;
  readonly directory: DirectoryFormat;
  readonly diskPercent: () => Promise<number>;
  readonly tuning: SnapshotTuning;
  readonly clock: Clock;
  /** Returns a text that no other call on any node returns. */
  readonly newId: () => string;
  readonly repositoryOf: (settings: Repository__Output) => Repository;
  readonly onDone: () => void;
}

interface Test {
  readonly order: RestoreTestOrder__Output;
  readonly report: RestoreTestReport;
  readonly stopping: AbortController;
}

export class RestoreTests {
  readonly #deps: RestoreTestDeps;
  /** After a crash, the next start removes it because of its prefix. */
  readonly #folder: string;
  readonly #turns = new Mutex();
  readonly #tests = new Map<string, Test>();

  constructor(deps: RestoreTestDeps) {
    this.#deps = deps;
    this.#folder = join(deps.dataDir, "shards", `${trashPrefix}restore-test`);
  }

  get isBusy(): boolean {
    return [...this.#tests.values()].some(({ report }) => report.is_done !== true);
  }

  obey(orders: readonly RestoreTestOrder__Output[]): void {
    const ids = new Set(orders.map(({ id }) => id));
    for (const [id, { stopping }] of this.#tests) {
      if (ids.has(id)) continue;
      stopping.abort();
      this.#tests.delete(id);
    }
    for (const order of orders) if (!this.#tests.has(order.id)) this.#start(order);
  }

  reportOf(id: string): RestoreTestReport {
    return { id, ...this.#tests.get(id)?.report };
  }

  idle(): Promise<void> {
    return this.#turns.idle();
  }

  #start(order: RestoreTestOrder__Output): void {
    const test: Test = { order, report: {}, stopping: new AbortController() };
    this.#tests.set(order.id, test);
    const finish = (error?: unknown): void => {
      test.report.is_done = true;
      test.report.failure = error === undefined ? "" : textOf(error);
      test.report.is_damaged = error instanceof DamagedSnapshotError;
      this.#deps.onDone();
    };
    this.#turns.run(() => this.#run(test)).then(finish, finish);
  }

  async #run(test: Test): Promise<void> {
    const { files, engine, directory } = this.#deps;
    test.stopping.signal.throwIfAborted();
    await directory.mark();
    await files.remove(this.#folder);
    await files.makeDirectory(this.#folder);
    // The index need not exist. An engine stores documents without their mapping, as on a replica.
    const context = { index: () => ({ name: "", uuid: "" }), format: directory.format };
    const hooks = { beforeChange: () => this.#requireSpace(), onError: () => undefined };
    const opening = engine.open(this.#folder, () => undefined, context);
    try {
      const store = await opening;
      await this.#restore(test, new ShardLog(store, await ShardLog.initialize(store), hooks));
    } finally {
      await ended(opening.then((store) => store.close()));
      await ended(files.remove(this.#folder));
    }
  }

  async #restore({ order, report, stopping: { signal } }: Test, log: ShardLog): Promise<void> {
    const { repositoryOf, newId, clock, tuning } = this.#deps;
    const source = required(order.source, "snapshot");
    const repository = repositoryOf(required(source.repository, "repository"));
    const run = { id: newId(), term: 1 };
    let failuresCount = 0;
    const onProgress = (): void => {
      failuresCount = 0;
      report.docs_count = log.sizes.documentsCount;
      if (log.progress.restore) report.restored_bytes = log.progress.restore.bytes;
    };
    const job = { source, repository, shard: order.shard_id, log, run, signal, onProgress };
    for (;;) {
      try {
        await restoreShard(job);
        return;
      } catch (error) {
        failuresCount += 1;
        // Only an error of the repository's storage is no CallError.
        if (error instanceof CallError || failuresCount >= testAttemptsCountMax) throw error;
      }
      await pause(clock, doubledMs(tuning.retryMsMin, failuresCount), signal);
      signal.throwIfAborted();
    }
  }

  async #requireSpace(): Promise<void> {
    if ((await this.#deps.diskPercent()) < testDiskPercentMax) return;
    const text = `the disk of the node is ${testDiskPercentMax} % full; free space for the test`;
    throw new DiskFullError(text);
  }
}

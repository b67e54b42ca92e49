/**
 * Converts the copies of a node to disk format 2, one at a time. Old files of an index that has
 * format 2 already come first, because they cannot be searched.
 */
import { status } from "@grpc/grpc-js";

import { doubledMs } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import type { ShardStats } from "../../../common/generated/quidditch/data/ShardStats.js";
import { pause } from "../../../common/host/pause.js";
import { CallError, textOf } from "../call-error.js";
import type { RecoveryAttempt } from "../copies/recoveries.js";
import { type IndexVersions, switchedIndexOf } from "../routing/cluster-view.js";
import type { DirectoryFormat } from "./directory-format.js";
import { backgroundCheckMs, conversionRetryMsMax, conversionRetryMsMin } from "./limits.js";
import type { ShardLog } from "./shard-log.js";
import type { StoredCopies } from "./stored-copies.js";
import type { StoredCopy } from "./stored-copy.js";

interface ConversionDeps {
  readonly directory: DirectoryFormat;
  readonly registry: Pick<StoredCopies, "all">;
  readonly view: IndexVersions;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Failure {
  readonly why: string;
  readonly pauseMs: number;
  readonly retryAtMs: number;
}

export class Conversions {
  readonly #deps: ConversionDeps;
  readonly #failures = new WeakMap<ShardLog, Failure>();

  constructor(deps: ConversionDeps) {
    this.#deps = deps;
  }

  async run(stopping: AbortSignal): Promise<void> {
    while (!stopping.aborted) {
      const copy = this.#next();
      await (copy === undefined
        ? pause(this.#deps.clock, backgroundCheckMs, stopping)
        : this.#convert(copy));
    }
  }

  /** True if the files have an older format than their index. */
  isOverdue(copy: StoredCopy): boolean {
    const { directory, view } = this.#deps;
    if (!directory.isSupported || !isUnconverted(copy)) return false;
    return (copy.record.indexFormat ?? 1) > 1 || switchedIndexOf(view, copy.record) !== undefined;
  }

  /** @throws CallError if the next attempt fails, so that the masters can choose another node. */
  async untilConverted(copy: StoredCopy, { signal, onProgress }: RecoveryAttempt): Promise<void> {
    const { log } = copy;
    this.#failures.delete(log);
    while (this.isOverdue(copy)) {
      const failure = this.#failures.get(log);
      if (failure !== undefined) {
        throw new CallError(status.ABORTED, `its old files cannot be converted: ${failure.why}`);
      }
      await pause(this.#deps.clock, backgroundCheckMs, signal);
      signal.throwIfAborted();
      onProgress();
    }
  }

  statsOf(copy: StoredCopy): ShardStats {
    if (!this.#deps.directory.isSupported || !copy.readable) return {};
    const { format, conversion } = copy.log;
    const failure = this.#failures.get(copy.log);
    return {
      disk_format: format,
      ...(conversion && { converted_docs_count: conversion.documentsCount }),
      ...(failure && { conversion_problem: failure.why }),
    };
  }

  #next(): StoredCopy | undefined {
    const { registry, directory, clock } = this.#deps;
    const nowMs = clock.monotonicMs();
    const retryAtMs = ({ log }: StoredCopy): number => this.#failures.get(log)?.retryAtMs ?? 0;
    // Copies that fail again and again must not starve the others.
    const due = registry
      .all()
      .filter((copy) => isUnconverted(copy) && retryAtMs(copy) <= nowMs)
      .sort((a, b) => retryAtMs(a) - retryAtMs(b));
    const overdue = due.find((copy) => this.isOverdue(copy));
    if (overdue !== undefined) directory.allow(2);
    return directory.isAllowed ? (overdue ?? due[0]) : undefined;
  }

  async #convert(copy: StoredCopy): Promise<void> {
    const { directory, clock, logger } = this.#deps;
    const { log, key: shard } = copy;
    try {
      await directory.mark();
      await log.attempt((store) => store.convert?.());
      if (log.format === 1) throw new Error("the engine has not converted the files");
      this.#failures.delete(log);
      logger.info({ event: "conversion-done", shard }, "A copy has disk format 2 now");
    } catch (error) {
      const last = this.#failures.get(log);
      const why = textOf(error);
      const pauseMs =
        last === undefined
          ? conversionRetryMsMin
          : doubledMs(last.pauseMs, 1, conversionRetryMsMax);
      this.#failures.set(log, { why, pauseMs, retryAtMs: clock.monotonicMs() + pauseMs });
      if (!copy.readable || why === last?.why) return;
      logger.warn(
        { event: "conversion-failed", shard, why },
        "A conversion has failed, and will be repeated",
      );
    }
  }
}

function isUnconverted(copy: StoredCopy): boolean {
  return copy.readable && copy.log.format === 1;
}

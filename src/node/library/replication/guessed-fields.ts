/**
 * Adds the new fields of documents to the mappings. A write sends its own, and waits briefly.
 * A scan of the store finds all others. It follows the start of a primary, a failed call, and each
 * change of the index, which includes a switch of its format, an adoption and a restore.
 *
 * The scan after a change also covers a raised limit, and a type that another shard has committed
 * first.
 */
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { pause, within } from "../../../common/host/pause.js";
import { isRejection, textOf } from "../call-error.js";
import type { Authority } from "../copies/controlled-copy.js";
import type { Reporter } from "../copies/reports.js";
import type { IndexIdentity, NewField } from "../engine.js";
import { reportDeadlineMs } from "../limits.js";
import type { Masters } from "../network/masters.js";
import { type IndexVersions, switchedIndexOf } from "../routing/cluster-view.js";
import { FieldQueue, type FieldsResult } from "./field-queue.js";
import {
  backgroundCheckMs,
  fieldScanPausePercent,
  fieldScanPauseMs,
  fieldsWaitMsMax,
  mastersAwayMs,
  quietScanPauseMs,
} from "./limits.js";
import type { StoredCopies } from "./stored-copies.js";
import type { StoredCopy } from "./stored-copy.js";

interface GuessDeps {
  readonly reporter: Reporter;
  readonly masters: Pick<Masters, "tryEach">;
  readonly registry: Pick<StoredCopies, "all">;
  readonly view: IndexVersions;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
}

interface Scan {
  readonly queue: FieldQueue;
  /** The generation of the queue at the start of the scan. -1 if the scan has failed. */
  readonly generation: number;
  readonly endMs: number;
  readonly durationMs: number;
}

export class GuessedFields {
  readonly #deps: GuessDeps;
  /** By {@link keyOf}. */
  readonly #queues = new Map<string, FieldQueue>();
  readonly #scans = new WeakMap<Authority, Scan>();
  readonly #viewListeners = new Set<() => void>();
  #awayUntilMs = -Infinity;

  constructor(deps: GuessDeps) {
    this.#deps = deps;
    deps.view.onIndex((index) => {
      this.#queues.get(keyOf(index))?.noteVersion(index.version);
      for (const listener of this.#viewListeners) listener();
    });
  }

  /** Sends the fields of stored documents. Resolves when their writes may be acknowledged. */
  async add(copy: StoredCopy, found: readonly NewField[]): Promise<void> {
    const { clock } = this.#deps;
    const queue = this.#queueOf(copy);
    const fields = found.filter((field) => queue?.isUseful(field));
    if (queue === undefined || fields.length === 0) return;
    if (queue.isQuiet || clock.monotonicMs() < this.#awayUntilMs) {
      queue.postpone(fields);
      return;
    }
    const sent = queue.send(fields).then(() => true);
    if ((await within(clock, fieldsWaitMsMax, sent)) === undefined) this.#noteFailure();
  }

  /** Scans one store at a time, until the node stops. */
  async run(): Promise<void> {
    const { registry, clock, stopping } = this.#deps;
    while (!stopping.aborted) {
      const used = new Set(registry.all().map((copy) => this.#queueOf(copy)));
      for (const [key, queue] of this.#queues) if (!used.has(queue)) this.#queues.delete(key);
      for (const copy of registry.all()) {
        const { authority } = copy;
        const queue = this.#queueOf(copy);
        if (authority === undefined || queue === undefined || !copy.readable) continue;
        if (copy.log.format > 1 && this.#isDue(authority, queue))
          this.#scans.set(authority, await this.#scan(copy, queue));
      }
      await pause(clock, backgroundCheckMs, stopping);
    }
  }

  #isDue(authority: Authority, queue: FieldQueue): boolean {
    const last = this.#scans.get(authority);
    if (last?.queue !== queue) return true;
    const pauseMs = Math.max(
      queue.isQuiet ? quietScanPauseMs : fieldScanPauseMs,
      (fieldScanPausePercent * last.durationMs) / 100,
    );
    return (
      last.generation !== queue.generation && this.#deps.clock.monotonicMs() >= last.endMs + pauseMs
    );
  }

  async #scan(copy: StoredCopy, queue: FieldQueue): Promise<Scan> {
    const { clock, logger } = this.#deps;
    const { log } = copy;
    const { generation } = queue;
    try {
      // A promoted replica can still be storing the last batch of its former primary.
      await log.exclusively(() => Promise.resolve());
      const startMs = clock.monotonicMs();
      const found = (await log.attempt((store) => store.newFields?.())) ?? [];
      const endMs = clock.monotonicMs();
      await queue.sendScanned(found);
      return { queue, generation, endMs, durationMs: endMs - startMs };
    } catch (error) {
      logger.debug(
        { event: "field-scan-failed", shard: copy.key, why: textOf(error) },
        "A scan for new fields will be repeated",
      );
      return { queue, generation: -1, endMs: clock.monotonicMs(), durationMs: 0 };
    }
  }

  #queueOf({ record }: StoredCopy): FieldQueue | undefined {
    const index = switchedIndexOf(this.#deps.view, record);
    if (index === undefined) return undefined;
    const { name, uuid, version } = index;
    const queue =
      this.#queues.get(keyOf(index)) ??
      new FieldQueue((fields) => this.#call({ name, uuid }, fields));
    this.#queues.set(keyOf(index), queue);
    queue.noteVersion(version);
    return queue;
  }

  async #call({ name, uuid }: IndexIdentity, fields: readonly NewField[]): Promise<FieldsResult> {
    const { reporter, masters, logger, stopping } = this.#deps;
    const request = {
      node_id: reporter.nodeId,
      process_uuid: reporter.processUuid,
      index_name: name,
      index_uuid: uuid,
      fields: fields.map((one) => ({
        name: one.name,
        mapping_json: one.mappingJson,
        is_mixed: one.isMixed,
      })),
    };
    const limits = { deadlineMs: reportDeadlineMs, signal: stopping };
    try {
      stopping.throwIfAborted();
      const response = await masters.tryEach((link) =>
        link.call("AddGuessedFields", request, limits),
      );
      if (response.problem !== "") {
        logger.warn(
          { event: "fields-skipped", index: name, why: response.problem },
          "Some fields stay outside the mapping",
        );
      }
      await this.#untilInView(name, response.index_version);
      this.#awayUntilMs = -Infinity;
      return response;
    } catch (error) {
      logger.debug(
        { event: "fields-not-added", index: name, why: textOf(error) },
        "New fields will be sent again",
      );
      if (isRejection(error)) return "rejected";
      this.#noteFailure();
      return "failed";
    }
  }

  /** Unlike `StateWatch.awaitVersion`, it leaves the node usable if the version never arrives. */
  async #untilInView(name: string, version: number): Promise<void> {
    const { view, clock } = this.#deps;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const check = (): void => {
      if ((view.indices.get(name)?.version ?? 0) >= version) resolve(true);
    };
    this.#viewListeners.add(check);
    check();
    const isInView = await within(clock, fieldsWaitMsMax, promise);
    this.#viewListeners.delete(check);
    if (isInView === undefined && view.indices.has(name))
      throw new Error("the node has not received the new mapping");
  }

  #noteFailure(): void {
    this.#awayUntilMs = this.#deps.clock.monotonicMs() + mastersAwayMs;
  }
}

function keyOf({ name, uuid }: IndexIdentity): string {
  return `${uuid}/${name}`;
}

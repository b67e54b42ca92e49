/**
 * Takes the mark of one shard for one snapshot: in the ordered chain if possible, or in a new one.
 *
 * Writes continue while a base is read, so its pages can be ahead of the start of its log.
 * Replaying an entry overwrites its documents, so the chain is exact at each mark after the last
 * page.
 */
import type { ChainOrder__Output } from "../../../common/generated/quidditch/data/ChainOrder.js";
import type { ShardSnapshot__Output } from "../../../common/generated/quidditch/data/ShardSnapshot.js";
import { chainName } from "../../../common/repository/keys.js";
import { endMark, type Mark } from "../replication/history.js";
import { bytesOf } from "../replication/messages.js";
import type { TimedMark } from "../replication/upload-source.js";
import {
  type ChainHead,
  encodeChainHead,
  encodePage,
  headName,
  partName,
  runTag,
} from "./chain-format.js";
import { ChainWriter } from "./chain-writer.js";
import { operationsPerDocumentMax } from "./limits.js";
import { PartBuffer } from "./part-buffer.js";
import { Retries, type UploadContext, type Uploaded } from "./upload-context.js";

interface Part {
  readonly content: Uint8Array;
  readonly documentsCount: number;
  readonly documentBytes: number;
  /** Undefined after the last part. */
  readonly cursor: string | undefined;
}

interface NewChain {
  readonly chain: ChainWriter;
  readonly head: { -readonly [Field in keyof ChainHead]: ChainHead[Field] };
}

export class ShardSnapshot {
  readonly id: string;
  readonly uploaded: Uploaded = { bytes: 0, objectsCount: 0 };
  uploadedDocumentsCount = 0;
  /** Undefined unless this snapshot begins a chain. */
  newChain: ChainWriter | undefined;
  result: ShardSnapshot__Output | undefined;
  readonly #context: UploadContext;
  readonly #ordered: ChainWriter | undefined;
  readonly #keepsChain: boolean;
  readonly #prefersWholeLog: boolean;
  readonly #stopping = new AbortController();
  readonly #retries: Retries;
  #isBaseQueued = false;

  /** Starts the work in the background. */
  constructor(context: UploadContext, order: ChainOrder__Output, ordered: ChainWriter | undefined) {
    this.#context = context;
    this.id = order.snapshot_id;
    this.#keepsChain = order.keeps_chain;
    this.#prefersWholeLog = order.prefers_whole_log === true;
    this.#ordered = ordered;
    this.#retries = new Retries(context, this.#stopping.signal);
    const attempt = async (): Promise<void> => {
      if (ordered !== undefined && !order.begins_chain && this.newChain === undefined)
        this.result = await this.#continue(ordered);
      this.result ??= await this.#beginChain();
    };
    // Only `stop` makes the retries fail.
    this.#retries.run(attempt).then(context.onDone, () => undefined);
  }

  get problem(): string {
    return this.#retries.problem;
  }

  get isQueued(): boolean {
    return this.#isBaseQueued || (this.newChain ?? this.#ordered)?.isQueued === true;
  }

  /** A complete new chain can have to wait long for the other shards of the snapshot. */
  follow(isRegular: boolean): void {
    if (this.result !== undefined) this.newChain?.follow(isRegular);
  }

  stop(): void {
    this.#stopping.abort();
    this.newChain?.stop();
  }

  async #continue(chain: ChainWriter): Promise<ShardSnapshot__Output | undefined> {
    const head = await chain.inspect();
    this.#stopping.signal.throwIfAborted();
    if (head === undefined || this.#isTooLong(chain, head)) return undefined;
    const mark = await chain.catchUp({ isMarked: true, uploaded: this.uploaded });
    return mark && resultOf(chain, head, mark);
  }

  /** An unchanged shard keeps its chain, even if its base has mostly markers. */
  #isTooLong({ logObjectsCount }: ChainWriter, head: ChainHead): boolean {
    const { source, tuning, clock } = this.#context;
    const { end } = source.history;
    if (this.#keepsChain || end.position === head.start.position) return false;
    const operationsCount = head.documentsCount + end.sequence - head.start.sequence;
    return (
      operationsCount > operationsPerDocumentMax * source.documentsCount ||
      logObjectsCount >= tuning.logObjectsCountMax ||
      clock.wallMs() - head.timeMs >= tuning.chainAgeMsMax
    );
  }

  async #beginChain(): Promise<ShardSnapshot__Output> {
    const { floor } = this.#context.source.history;
    const isWhole = this.#prefersWholeLog && floor.position === 0;
    const { chain, head } = isWhole
      ? this.#newChain({ ...floor, runId: "" })
      : await this.#queueBase();
    const mark = await this.#catchUp(chain, true);
    await this.#upload(chain, headName, encodeChainHead(head));
    return resultOf(chain, head, mark);
  }

  /** Each attempt has a new name, because its pages can differ from those of the last one. */
  #newChain(start: Mark): NewChain {
    const { clock, newId } = this.#context;
    this.#stopping.signal.throwIfAborted();
    const chain = new ChainWriter(this.#context, chainName(this.id, runTag(newId())), start);
    this.newChain?.stop();
    this.newChain = chain;
    const sums = { partsCount: 0, documentsCount: 0, storedBytes: 0, documentBytes: 0 };
    return { chain, head: { start, timeMs: Math.floor(clock.wallMs()), ...sums } };
  }

  #queueBase(): Promise<NewChain> {
    this.#isBaseQueued = true;
    return this.#context.repository.slots.bases.run(this.#stopping.signal, () =>
      this.#uploadBase(),
    );
  }

  async #uploadBase(): Promise<NewChain> {
    this.#isBaseQueued = false;
    // The mark after the last page proves that this one is committed, too.
    const { chain, head } = this.#newChain(endMark(this.#context.source.history));
    const buffer = new PartBuffer();
    for (let cursor: string | undefined = ""; cursor !== undefined;) {
      const part = await this.#readPart(cursor, buffer);
      cursor = part.cursor;
      if (part.documentsCount === 0) continue;
      head.storedBytes += await this.#upload(chain, partName(head.partsCount), part.content);
      head.partsCount += 1;
      head.documentsCount += part.documentsCount;
      head.documentBytes += part.documentBytes;
      this.uploadedDocumentsCount = head.documentsCount;
      if (chain.isFarBehind || chain.hasGap) await this.#catchUp(chain, false);
    }
    return { chain, head };
  }

  async #readPart(from: string, buffer: PartBuffer): Promise<Part> {
    const { source, tuning } = this.#context;
    const sums = { documentsCount: 0, documentBytes: 0 };
    let cursor: string | undefined = from;
    while (cursor !== undefined && sums.documentBytes < tuning.objectBytesTarget) {
      this.#stopping.signal.throwIfAborted();
      const page = await source.readPage(cursor, tuning.objectBytesTarget);
      buffer.add(encodePage(page.documents));
      sums.documentsCount += page.documents.length;
      sums.documentBytes += bytesOf(page.documents);
      cursor = page.cursor;
    }
    return { content: buffer.take(), cursor, ...sums };
  }

  #upload(chain: ChainWriter, name: string, content: Uint8Array): Promise<number> {
    return this.#retries.run(() => chain.upload(name, content, this.uploaded));
  }

  async #catchUp(chain: ChainWriter, isMarked: boolean): Promise<TimedMark> {
    const { uploaded } = this;
    const mark = await this.#retries.run(() => chain.catchUp({ isMarked, uploaded }));
    if (mark !== undefined) return mark;
    throw new Error(
      "the log was trimmed before its upload; free disk space, or raise max_snapshot_bytes_per_sec",
    );
  }
}

function resultOf(chain: ChainWriter, head: ChainHead, mark: TimedMark): ShardSnapshot__Output {
  const compression = head.documentBytes === 0 ? 1 : head.storedBytes / head.documentBytes;
  return {
    chain: chain.name,
    position: mark.position,
    sequence: mark.sequence,
    log_bytes: mark.bytes,
    run_id: mark.runId,
    docs_count: mark.documentsCount,
    time_ms: mark.timeMs,
    total_bytes: head.storedBytes + Math.ceil(compression * (mark.bytes - head.start.bytes)),
    total_objects_count: 1 + head.partsCount + chain.logObjectsCount,
    ...(head.start.position === 0 && head.partsCount === 0 && { has_whole_log: true }),
  };
}

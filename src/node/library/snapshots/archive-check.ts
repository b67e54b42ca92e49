/**
 * Proves that a snapshot has all writes that a shard has acknowledged, or can still acknowledge.
 * It runs on the primary, and writes nothing to its disk.
 *
 * Without a store, only a base can be counted. So a chain that needs its log does not pass.
 */
import { errorText } from "../../../common/base/errors.js";
import type { ArchiveCheckOrder__Output } from "../../../common/generated/quidditch/data/ArchiveCheckOrder.js";
import type { ArchiveCheckReport } from "../../../common/generated/quidditch/data/ArchiveCheckReport.js";
import { pause } from "../../../common/host/pause.js";
import { readStoredShard, type StoredShard } from "../../../common/repository/manifest.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { ended } from "../async.js";
import type { Mark } from "../replication/history.js";
import { noBytes } from "../replication/messages.js";
import type { TimedMark } from "../replication/upload-source.js";
import { decodeChainHead, decodeItems, decodePage, headName, partName } from "./chain-format.js";
import { batchesOf } from "./shard-restore.js";
import { Retries, type UploadContext } from "./upload-context.js";
import { damagedName } from "../../../common/repository/keys.js";

export class ArchiveCheck {
  readonly context: UploadContext;
  readonly #order: ArchiveCheckOrder__Output;
  readonly #stopping = new AbortController();
  readonly #signal = this.#stopping.signal;
  readonly #retries: Retries;
  #hasMark = false;
  #readBytes = 0;
  /** Empty if the snapshot has passed. Undefined while the check runs. */
  #defect: string | undefined;

  /** Starts the work in the background. */
  constructor(context: UploadContext, order: ArchiveCheckOrder__Output, epoch: number) {
    this.context = context;
    this.#order = order;
    this.#retries = new Retries(context, this.#signal);
    const finish = (defect: string): void => {
      this.#defect = defect;
      context.onDone();
    };
    this.#findDefect(epoch).then(finish, (error: unknown) => {
      if (!this.#signal.aborted) finish(errorText(error) || "the snapshot cannot be read");
    });
  }

  get isBusy(): boolean {
    return this.#defect === undefined;
  }

  report(): ArchiveCheckReport {
    return {
      has_mark: this.#hasMark,
      read_bytes: this.#readBytes,
      problem: this.#retries.problem,
      has_passed: this.#defect === "",
      defect: this.#defect ?? "",
    };
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #findDefect(epoch: number): Promise<string> {
    const { manifest_folder: manifest, index_uuid: indexUuid, shard_id: shard } = this.#order;
    const { primary_term: term, state_version: version } = this.#order;
    const { source } = this.context;
    const mark = await this.#retries.run(() => source.takeFinalMark(term, { epoch, version }));
    this.#hasMark = true;
    if (manifest === "") return "the snapshot is missing";
    const stored = await readStoredShard((key) => this.#read(key), manifest, indexUuid, shard);
    if (stored === undefined) return "the snapshot lacks the shard";
    if (!isSameMark(stored.mark, mark)) return "the shard has changed after the snapshot";
    const folder = this.context.folderOf(stored.chain);
    try {
      return await this.#findDefectOfChain(folder, stored, mark);
    } catch (error) {
      if (error instanceof BadObjectError && error.fault !== "from a newer release")
        await ended(this.context.repository.write(folder + damagedName, noBytes, this.#signal));
      throw error;
    }
  }

  async #findDefectOfChain(folder: string, stored: StoredShard, mark: TimedMark): Promise<string> {
    const head = decodeChainHead(await this.#read(folder + headName));
    if (!isSameMark(head.start, stored.mark)) return "the shard has changed during the snapshot";
    let count = 0;
    for (let number = 0; number < head.partsCount; number++) {
      const pages = decodeItems(await this.#read(folder + partName(number)));
      for (const { items, isLast } of batchesOf(pages)) {
        count += items.flatMap(decodePage).filter(({ body }) => body.length > 0).length;
        if (!isLast) await pause(this.context.clock, 0, this.#signal);
      }
    }
    const expected = [stored.docsCount, mark.documentsCount].find((other) => other !== count);
    return expected === undefined ? "" : `it has ${count} documents instead of ${expected}`;
  }

  /** Checks the checksum, and repeats the read while the store fails. @throws BadObjectError */
  async #read(key: string): Promise<Uint8Array> {
    const { repository } = this.context;
    const result = await this.#retries.run(() =>
      repository.slots.restores
        .run(this.#signal, () => repository.download(key, this.#signal))
        .catch((error: unknown) => {
          if (error instanceof BadObjectError) return error;
          throw error;
        }),
    );
    if (result instanceof BadObjectError) throw result;
    this.#readBytes += result.storedBytes;
    return result.content;
  }
}

/** After a forced primary, two histories can reach the same position in different runs. */
function isSameMark(one: Mark, other: Mark): boolean {
  return one.position === other.position && one.runId === other.runId;
}

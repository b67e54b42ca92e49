/**
 * Uploads the changes of the metadata for one policy, in their order.
 *
 * - An upload is written only after the one before it, so a hole in a journal is always damage.
 * - The leader is confirmed after the times of an upload were taken. So the uploads of two leaders
 *   never overlap in time.
 * - The first changes after a quiet time are uploaded at once. Further ones share an upload.
 */
import { uploadIntervalMsOf } from "../../../../common/model/repository.js";
import {
  type ChangeLine,
  journalFolder,
  type RecordLine,
  type Upload,
  uploadObjects,
  parseUploadKey,
} from "../../../../common/repository/records.js";
import { BackgroundTask } from "../background-task.js";
import { limits } from "../limits.js";
import type { RunParts } from "../manifest-writer.js";
import { assertDefined } from "../../../../common/base/assert.js";

export interface Change {
  readonly head: Omit<ChangeLine, "after">;
  readonly uptimeMs: number;
  readonly lines: readonly RecordLine[];
  /** Set if the lines are all the metadata. The journal that they begin belongs to this snapshot. */
  readonly snapshotId?: string;
}

/** Waits until the documents have caught up with these lines, or for a limited time. */
export type Preparation = (lines: readonly RecordLine[]) => Promise<void>;

export class JournalWriter {
  readonly task: BackgroundTask;
  /** The snapshot of the newest journal. Undefined if the next change must begin a journal. */
  snapshotId: string | undefined;
  /** The monotonic time of the first change that the repository lacks, or Infinity. */
  behindSinceMs: number = Infinity;
  /** The last monotonic times between which changes were lost. A new writer does not know the first. */
  gap: { readonly fromMs: number; readonly toMs: number } = { fromMs: -Infinity, toMs: Infinity };
  /** The monotonic time at which the writer began. */
  readonly firstChangeMs: number;
  readonly #parts: RunParts;
  readonly #prepare: Preparation;
  #pending: Change[] = [];
  #pendingLinesCount = 0;
  /** The last finished upload. The key is undefined if changes were lost after it. */
  #last: (Upload & { readonly key: string | undefined }) | undefined;
  /** Each attempt writes the same bytes to the same keys, because a failed one can still arrive. */
  #frozen: { upload: Upload; lines: RecordLine[]; count: number } | undefined;
  #begunAtMs = 0;
  #clockOffsetMs = 0;
  /** The lowest offset of the wall clock among the finished uploads. */
  #storedOffsetMs = Infinity;
  /** Grows by one interval with each upload. */
  #creditAtMs = -Infinity;
  #uploadedAtMs = -Infinity;

  constructor(parts: RunParts, prepare: Preparation, policy: string) {
    this.#parts = parts;
    this.#prepare = prepare;
    this.firstChangeMs = Math.floor(parts.context.monotonicMs());
    this.task = new BackgroundTask(parts.context, `upload the metadata for the policy ${policy}`);
  }

  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  get lastKey(): string | undefined {
    return this.#last?.key;
  }

  get isJournalFull(): boolean {
    const uploadsCount = (this.#last?.number ?? 0) + 1;
    const hasNext = this.#pending.some(({ snapshotId }) => snapshotId !== undefined);
    return uploadsCount >= this.#parts.context.tuning.journalUploadsCountMax && !hasNext;
  }

  /** True if the wall clock has jumped after the last change. */
  get hasClockJumped(): boolean {
    const { context } = this.#parts;
    return isJump(context.wallMs() - context.monotonicMs(), this.#clockOffsetMs);
  }

  /** False if each finished upload is from a clock that was ahead. No reader knows their times. */
  get hasDatedUpload(): boolean {
    const { context } = this.#parts;
    return this.#storedOffsetMs < context.wallMs() - context.monotonicMs() + limits.clockStepMsMin;
  }

  add(change: Change): void {
    if (change.snapshotId !== undefined) this.snapshotId = change.snapshotId;
    if (this.snapshotId === undefined) return;
    this.#pending.push(change);
    this.#clockOffsetMs = offsetOf(change);
    this.behindSinceMs = Math.min(this.behindSinceMs, change.uptimeMs);
    if (change.snapshotId === undefined) this.#pendingLinesCount += 1 + change.lines.length;
    if (this.#pendingLinesCount > limits.pendingLinesCountMax && !this.task.isRunning)
      this.#abandon();
  }

  /** The restorable time returns to the damaged upload, until the next journal has begun. */
  noteDamage(key: string): void {
    if (this.#last === undefined || !key.startsWith(this.#last.journal)) return;
    this.behindSinceMs = Math.min(
      this.behindSinceMs,
      parseUploadKey(key)?.uptimeMs ?? this.#begunAtMs,
    );
    this.#abandon();
  }

  /** Gives up the journal, and the times of the changes that it lacks. */
  #abandon(): void {
    this.gap = {
      fromMs: this.gap.toMs === Infinity ? this.gap.fromMs : this.behindSinceMs - 1,
      toMs: Infinity,
    };
    this.#pending = [];
    this.#pendingLinesCount = 0;
    this.#frozen = undefined;
    this.#last &&= { ...this.#last, key: undefined };
    this.snapshotId = undefined;
  }

  step(isUrgent: boolean): void {
    if (this.isIdle || !(isUrgent || this.#isDue())) return;
    this.task.request(() => this.#upload());
  }

  get #intervalMs(): number {
    const { link, context } = this.#parts;
    return uploadIntervalMsOf(link.spec) ?? context.tuning.recordIntervalMs;
  }

  #isDue(): boolean {
    const nowMs = this.#parts.context.monotonicMs();
    const hasCredit = nowMs >= this.#creditAtMs - (limits.recordBurstCount - 1) * this.#intervalMs;
    const isOverdue = nowMs - this.behindSinceMs >= this.#intervalMs;
    const beginsJournal = this.#pending[0]?.snapshotId !== undefined;
    return (
      beginsJournal || isOverdue || (hasCredit && nowMs - this.#uploadedAtMs >= limits.recordGapMs)
    );
  }

  async #upload(): Promise<void> {
    const { context, link } = this.#parts;
    const isFirstAttempt = this.#frozen === undefined;
    const frozen = (this.#frozen ??= this.#freeze());
    const { upload, lines, count } = frozen;
    if (isFirstAttempt) await this.#prepare(upload.number === 0 ? [] : lines);
    await context.confirmLeadership();
    let lastKey = "";
    for (const { key, content } of uploadObjects(upload, lines, context.tuning.manifestPartBytes)) {
      await link.write(key, content);
      lastKey = key;
    }
    if (this.#frozen !== frozen) return;
    this.#frozen = undefined;
    this.#last = { ...upload, key: lastKey };
    this.#storedOffsetMs = Math.min(this.#storedOffsetMs, upload.atMs - upload.uptimeMs);
    if (upload.number === 0) this.#begunAtMs = upload.uptimeMs;
    if (this.gap.toMs === Infinity) this.gap = { ...this.gap, toMs: upload.uptimeMs + 1 };
    for (const { snapshotId, lines: done } of this.#pending.splice(0, count)) {
      if (snapshotId === undefined) this.#pendingLinesCount -= 1 + done.length;
    }
    this.behindSinceMs = this.#pending[0]?.uptimeMs ?? Infinity;
    const nowMs = context.monotonicMs();
    this.#uploadedAtMs = nowMs;
    const limitMs = nowMs + limits.recordBurstCount * this.#intervalMs;
    this.#creditAtMs = Math.min(limitMs, Math.max(this.#creditAtMs, nowMs) + this.#intervalMs);
  }

  /** Takes the changes up to the next journal, or up to a jump of the clock. */
  #freeze(): { upload: Upload; lines: RecordLine[]; count: number } {
    const { context, catalog } = this.#parts;
    const first = assertDefined(this.#pending[0], "a change is pending");
    const { snapshotId, uptimeMs, head } = first;
    const end = this.#pending.findIndex(
      (one, at) =>
        at > 0 && (one.snapshotId !== undefined || isJump(offsetOf(one), offsetOf(first))),
    );
    const changes = end < 0 ? this.#pending : this.#pending.slice(0, end);
    const lines = changes.flatMap((one): RecordLine[] => [one.head, ...one.lines]);
    const times = { version: head.version, atMs: head.atMs, uptimeMs };
    const count = changes.length;
    if (snapshotId === undefined) {
      const { journal, number } = assertDefined(this.#last, "a journal has begun");
      return { upload: { journal, number: number + 1, ...times }, lines, count };
    }
    lines[0] = { ...head, after: this.#last?.key };
    const { epoch } = context.leadership;
    const journal = journalFolder(
      catalog.own.clusterUuid,
      snapshotId,
      epoch,
      context.session.newId(),
    );
    return { upload: { journal, number: 0, ...times }, lines, count };
  }
}

function offsetOf({ head, uptimeMs }: Change): number {
  return head.atMs - uptimeMs;
}

function isJump(offsetMs: number, otherOffsetMs: number): boolean {
  return Math.abs(offsetMs - otherOffsetMs) >= limits.clockStepMsMin;
}

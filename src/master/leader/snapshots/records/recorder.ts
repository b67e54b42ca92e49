/**
 * Uploads the records of the metadata to one repository. Read these files in this order:
 *
 * 1. common/repository/records.ts: the objects.
 * 2. metadata-tracker.ts finds the changes, and journal-writer.ts uploads them.
 * 3. upload-times.ts and record-history.ts find and read the record of a moment.
 *
 * Each policy has its own journals, so that its records live as long as its snapshots.
 */
import type { RecordLine } from "../../../../common/repository/records.js";
import type { StateDelta } from "../../../state/changes.js";
import type { Anchors, RecordedPolicy } from "../anchors.js";
import type { Problem, RecordHistory } from "../leader-snapshots.js";
import { limits } from "../limits.js";
import type { RunParts } from "../manifest-writer.js";
import type { IndexRef } from "../orders.js";
import { type Change, JournalWriter } from "./journal-writer.js";
import { MetadataTracker } from "./metadata-tracker.js";
import { BackgroundTask } from "../background-task.js";
import { listRecords } from "./record-history.js";
import { pause } from "../../../../common/host/pause.js";

/** All times are monotonic. */
export interface RecordProgress {
  /** The repository has each change up to this time, except for those in the gap. */
  readonly completeMs: number;
  /** `fromMs` is -Infinity until the records are listed, and undefined if there was none before. */
  readonly gap: { readonly fromMs: number | undefined; readonly toMs: number };
  /** The gaps between earlier leaders. */
  readonly earlierGaps: ReturnType<RecordHistory["handovers"]>;
  readonly problem: string;
}

export class Recorder {
  readonly #parts: RunParts;
  readonly #anchors: Pick<Anchors, "awaitsNewIndex">;
  /** By the name of the policy. */
  readonly #writers = new Map<string, JournalWriter>();
  /** The writers of stopped policies, until their last upload. */
  readonly #ending = new Set<JournalWriter>();
  /** Undefined while there is no writer. */
  #tracker: MetadataTracker | undefined;
  readonly #listing: BackgroundTask;
  readonly #catchingUp: BackgroundTask;
  /** Monotonic time of the last record from before the present writers, if it is known. */
  #storedAtMs: number | undefined;
  #earlierGaps: RecordProgress["earlierGaps"] = [];
  #isListed = false;
  #flushesCount = 0;
  /** The running calls of `flush` and `catchUp`. Each makes all uploads due at once. */
  #waitsCount = 0;
  #stepsCount = 0;
  /** The indices whose aliases have changed since the last upload, by UUID. */
  readonly #withNewAliases = new Map<string, IndexRef>();

  constructor(parts: RunParts, anchors: Pick<Anchors, "awaitsNewIndex">) {
    this.#parts = parts;
    this.#anchors = anchors;
    this.#listing = new BackgroundTask(
      parts.context,
      `list the records in ${parts.link.spec.name}`,
    );
    this.#catchingUp = new BackgroundTask(parts.context, `upload logs to ${parts.link.spec.name}`);
  }

  get isRecording(): boolean {
    return this.#writers.size > 0;
  }

  get problem(): Problem | undefined {
    return [...this.#writers.values()].find(({ task }) => task.problem)?.task.problem;
  }

  /** Returns undefined unless the policy uploads records. */
  progressOf(policy: string): RecordProgress | undefined {
    const writer = this.#writers.get(policy);
    if (writer === undefined) return undefined;
    const { gap, behindSinceMs, task } = writer;
    const fromMs = gap.fromMs === -Infinity && this.#isListed ? this.#storedAtMs : gap.fromMs;
    const completeMs = Math.min(behindSinceMs, Math.floor(this.#parts.context.monotonicMs())) - 1;
    return {
      completeMs,
      gap: { fromMs, toMs: writer.hasDatedUpload ? gap.toMs : Infinity },
      earlierGaps: this.#earlierGaps,
      problem: task.problem?.message ?? "",
    };
  }

  /** Must be called for each change of the state. */
  note(delta: StateDelta): void {
    const tracker = this.#tracker;
    const scopeBefore = tracker?.scope;
    const lines = tracker?.note(delta);
    if (tracker === undefined || scopeBefore === undefined || lines === undefined) return;
    for (const change of delta.changes) {
      if (change.kind !== "index" || !change.after || !change.before) continue;
      if (change.after.aliases !== change.before.aliases)
        this.#withNewAliases.set(change.after.uuid, change.after);
    }
    const change = this.#change(tracker, lines);
    for (const [policy, writer] of this.#writers) {
      if (change.head.policies.includes(policy)) writer.add(change);
      else {
        writer.add({
          ...change,
          head: { ...change.head, ...scopeBefore, policies: [] },
          lines: [],
        });
        this.#writers.delete(policy);
        this.#ending.add(writer);
      }
    }
  }

  step(policies: readonly RecordedPolicy[]): void {
    const { context } = this.#parts;
    this.#stepsCount += 1;
    for (const name of this.#writers.keys()) {
      if (!policies.some(({ policy }) => policy === name)) this.#writers.delete(name);
    }
    if (policies.length === 0) this.#tracker = undefined;
    const switched = policies.filter((policy) => this.#follow(policy));
    // The logs would otherwise be complete only up to a time before the first record.
    if (switched.length > 0) {
      const indices = switched.flatMap((one) => one.indices);
      this.#catchingUp.request(async () => {
        await pause(context.session.clock, 2);
        await this.#parts.chains.flush(indices, () => undefined);
      });
    }
    if (policies.length > 0 && !this.#isListed) this.#listing.request(() => this.#findLastRecord());
    for (const writer of this.#ending) {
      if (writer.isIdle || writer.task.failingForMs > context.tuning.stallMs)
        this.#ending.delete(writer);
    }
    for (const writer of [...this.#writers.values(), ...this.#ending])
      writer.step(this.#waitsCount > 0);
  }

  /** Uploads without waiting for documents. Returns false if the repository may lack an earlier change. */
  async flush(): Promise<boolean> {
    const isDone = (behind: readonly JournalWriter[]): boolean =>
      behind.some(({ task }) => task.problem) ||
      (behind.length === 0 && !this.#anchors.awaitsNewIndex);
    this.#flushesCount += 1;
    try {
      return await this.#uploadUntil(isDone, limits.flushWaitMs);
    } finally {
      this.#flushesCount -= 1;
    }
  }

  /** Waits a limited time for the upload of all earlier changes, also after a failed attempt. */
  async catchUp(): Promise<void> {
    await this.#uploadUntil((behind) => behind.length === 0, limits.recordsWaitMs);
  }

  /** The loss of the newest upload leaves no hole. @throws MasterError */
  async requireLastUploads(): Promise<void> {
    const { link } = this.#parts;
    for (const writer of this.#writers.values()) {
      const key = writer.lastKey;
      if (key === undefined || (await link.has(key)) || writer.lastKey !== key) continue;
      this.noteDamage(key);
      throw link.error(`cannot read the record of the metadata: ${key} is missing`);
    }
  }

  /** Begins new journals if this object is in a current one. */
  noteDamage(key: string): void {
    for (const writer of this.#writers.values()) writer.noteDamage(key);
    this.#parts.context.wake();
  }

  /** Returns true if no writer is behind the time of this call. */
  async #uploadUntil(
    isDone: (behind: readonly JournalWriter[]) => boolean,
    limitMs: number,
  ): Promise<boolean> {
    const { context } = this.#parts;
    const [startMs, stepsCount] = [context.monotonicMs(), this.#stepsCount];
    const behind = (): JournalWriter[] =>
      [...this.#writers.values(), ...this.#ending].filter(
        (writer) => writer.behindSinceMs <= startMs,
      );
    this.#waitsCount += 1;
    context.wake();
    try {
      await context.until(() => this.#stepsCount > stepsCount && isDone(behind()), limitMs);
      return behind().length === 0;
    } finally {
      this.#waitsCount -= 1;
    }
  }

  /** Returns true if the policy has a new snapshot. */
  #follow({ policy, snapshotId }: RecordedPolicy): boolean {
    const { context, link } = this.#parts;
    const tracker = (this.#tracker ??= new MetadataTracker(link.spec.name, context.state));
    const known = this.#writers.get(policy);
    const writer = known ?? new JournalWriter(this.#parts, (lines) => this.#prepare(lines), policy);
    this.#writers.set(policy, writer);
    if (known === undefined) this.#isListed = false;
    const isSwitched = writer.snapshotId !== snapshotId;
    if (isSwitched || writer.isJournalFull)
      writer.add({ ...this.#change(tracker, tracker.allLines()), snapshotId });
    else if (writer.hasClockJumped) writer.add(this.#change(tracker, []));
    return isSwitched;
  }

  async #findLastRecord(): Promise<void> {
    const { context, catalog } = this.#parts;
    const history = await listRecords(this.#parts, catalog.own.clusterUuid, () => undefined);
    const offsetMs = context.wallMs() - Math.floor(context.monotonicMs());
    const ownMs = [...this.#writers.values()].map(({ firstChangeMs }) => firstChangeMs + offsetMs);
    const atMs = history.lastUploadBefore(Math.max(...ownMs) - 1);
    this.#storedAtMs = atMs === undefined ? undefined : atMs - offsetMs;
    this.#earlierGaps = history
      .handovers()
      .slice(-limits.holesCountMax)
      .map(({ fromMs, toMs }) => ({ fromMs: fromMs - offsetMs, toMs: toMs - offsetMs }));
    this.#isListed = true;
  }

  #change({ scope }: MetadataTracker, lines: readonly RecordLine[]): Change {
    const { context } = this.#parts;
    const { version, featureVersion } = context.state;
    const head = {
      kind: "change",
      version,
      atMs: context.wallMs(),
      featureVersion,
      ...scope,
    } as const;
    return { head, uptimeMs: Math.floor(context.monotonicMs()), lines };
  }

  /** If the cluster is lost next, no alias should lead to an index that lacks its documents. */
  async #prepare(lines: readonly RecordLine[]): Promise<void> {
    const { context, chains } = this.#parts;
    if (!lines.some((one) => one.kind === "set" && one.line.kind === "index")) return;
    const withNewAliases = [...this.#withNewAliases.values()];
    this.#withNewAliases.clear();
    const isUrgent = (): boolean => this.#flushesCount > 0;
    await context.until(() => isUrgent() || !this.#anchors.awaitsNewIndex, limits.flushWaitMs);
    if (!isUrgent()) await chains.flush(withNewAliases, () => undefined);
  }
}

/** Finds and reads the records that one cluster has uploaded. */
import type { IndexMetadata } from "../../../../common/model/model.js";
import { type StateLine, stateLineCodec } from "../../../../common/repository/manifest.js";
import { BadObjectError } from "../../../../common/repository/object-store.js";
import {
  type ChangeLine,
  nameOfLine,
  parseUploadKey,
  readUpload,
  type RecordLine,
  recordsFolder,
} from "../../../../common/repository/records.js";
import type { MetadataRecord, RecordHistory } from "../leader-snapshots.js";
import { limits } from "../limits.js";
import type { RunParts } from "../manifest-writer.js";
import { type TimedUpload, timedUploads } from "./upload-times.js";

/** A change, with its corrected time. */
interface Step {
  readonly head: ChangeLine;
  readonly lines: Exclude<RecordLine, ChangeLine>[];
}

type ListedUpload = TimedUpload & { readonly policy: string };
type DamageListener = (key: string) => void;

export async function listRecords(
  parts: Omit<RunParts, "chains">,
  clusterUuid: string,
  onDamage: DamageListener,
): Promise<RecordHistory> {
  const { link, catalog, context } = parts;
  const policies = new Map(catalog.list().snapshots.map(({ id, policy }) => [id, policy]));
  const keys = await link.list(recordsFolder(clusterUuid), "deep");
  const uploads = timedUploads(
    keys.flatMap((key) => parseUploadKey(key) ?? []),
    context.wallMs(),
  );
  const listed = uploads.flatMap((upload) => {
    const policy = policies.get(upload.snapshotId);
    return policy === undefined ? [] : { ...upload, policy };
  });
  return new History(parts, listed, onDamage);
}

class History implements RecordHistory {
  readonly #link: RunParts["link"];
  /** The oldest first. */
  readonly #uploads: readonly ListedUpload[];
  readonly #onDamage: DamageListener;

  constructor(
    { link }: Pick<RunParts, "link">,
    uploads: readonly ListedUpload[],
    onDamage: DamageListener,
  ) {
    this.#link = link;
    this.#uploads = uploads;
    this.#onDamage = onDamage;
  }

  timesOf(version: number): ReturnType<RecordHistory["timesOf"]> {
    const before = this.#uploads.findLast((one) => one.version < version);
    const after = this.#uploads.find((one) => one.version > version);
    return { fromMs: before ? timeOf(before) : -Infinity, toMs: after ? timeOf(after) : Infinity };
  }

  lastUploadBefore(atMs: number): number | undefined {
    return this.#uploads.map(timeOf).findLast((ms) => ms < atMs);
  }

  handovers(): ReturnType<RecordHistory["handovers"]> {
    return this.#uploads.flatMap((one, at) => {
      const before = this.#uploads[at - 1] ?? one;
      return before.epoch === one.epoch ? [] : { fromMs: timeOf(before), toMs: timeOf(one) + 1 };
    });
  }

  /** The journals of two policies have the same changes, but each can be further than the other. */
  async recordAt(momentMs: number): Promise<MetadataRecord | undefined> {
    const begun = this.#uploads.filter((one) => timeOf(one) <= momentMs);
    const ofLeader = begun.filter(({ epoch }) => epoch === begun.at(-1)?.epoch);
    const lasts = new Map(ofLeader.map((one) => [one.policy, one])).values();
    const replays = await Promise.all(Array.from(lasts, (one) => this.#replay(one, momentMs)));
    const [replay] = replays.sort(
      (a, b) => b.version - a.version || Number(a.hasEnded) - Number(b.hasEnded),
    );
    if (replay === undefined) return undefined;
    const next = this.#uploads.find((one) => timeOf(one) > momentMs);
    if (next !== undefined && (next.isEstimated || begun.at(-1)?.isEstimated === true))
      return replay.record("clock");
    return replay.record(replay.hasEnded ? "stopped" : await this.#gapAfter(replay, momentMs));
  }

  async lastFound(
    select: (index: IndexMetadata) => boolean,
    { fromVersion, untilMs }: { readonly fromVersion: number; readonly untilMs: number },
  ): Promise<readonly IndexMetadata[]> {
    const begun = this.#uploads.filter((one) => one.number === 0 && timeOf(one) <= untilMs);
    const from = Math.max(
      0,
      begun.findLastIndex(({ version }) => version <= fromVersion),
    );
    let found: readonly IndexMetadata[] = [];
    for (const [at, { journal }] of begun.slice(from).entries()) {
      const selected = new Map<string, IndexMetadata>();
      for await (const { head, lines } of this.#steps(journal, untilMs)) {
        for (const one of lines) {
          const name = one.kind === "remove" ? one.name : nameOfLine(one.line);
          if (one.kind === "set" && one.line.kind === "index" && select(one.line.index))
            selected.set(name, one.line.index);
          else selected.delete(name);
        }
        if (selected.size > 0) found = [...selected.values()];
        else if (at > 0 && head.version > fromVersion) return found;
      }
    }
    return found;
  }

  async #replay({ journal }: TimedUpload, momentMs: number): Promise<Replay> {
    const replay = new Replay(journal);
    for await (const step of this.#steps(journal, Infinity, momentMs)) {
      if (step.head.atMs > momentMs) {
        replay.hasLaterChange = true;
        break;
      }
      replay.apply(step);
    }
    return replay;
  }

  /** A new leader does not know when the changes happened that its predecessor has not uploaded. */
  async #gapAfter(replay: Replay, momentMs: number): Promise<"interrupted" | undefined> {
    const own = this.#uploads.filter(({ journal }) => journal === replay.journal);
    const last = own.at(-1);
    if (replay.hasLaterChange || last === undefined || timeOf(last) > momentMs) return undefined;
    const next = this.#uploads.find((one) => one.number === 0 && timeOf(one) > momentMs);
    if (next === undefined) return undefined;
    const following = new Replay(next.journal);
    for await (const step of this.#steps(next.journal, timeOf(next))) {
      if (step.head.after === last.key) return undefined;
      following.apply(step);
      break;
    }
    return following.equals(replay) ? undefined : "interrupted";
  }

  /** Reads the uploads that begin until `readUntilMs`. @throws MasterError */
  async *#steps(journal: string, untilMs: number, readUntilMs = untilMs): AsyncGenerator<Step> {
    const uploads = this.#uploads
      .filter((one) => one.journal === journal && timeOf(one) <= readUntilMs)
      .sort((a, b) => a.number - b.number);
    for (let at = 0; at < uploads.length; at += limits.parallelCallsCount) {
      const batch = uploads.slice(at, at + limits.parallelCallsCount);
      const steps = await Promise.all(batch.map((one, offset) => this.#read(one, at + offset)));
      yield* steps.flat().filter(({ head }) => head.atMs <= untilMs);
    }
  }

  async #read(upload: TimedUpload, expectedNumber: number): Promise<Step[]> {
    try {
      if (upload.number !== expectedNumber)
        throw new BadObjectError(`${upload.journal}${expectedNumber}.*`, "missing");
      const steps: Step[] = [];
      for (const line of await readUpload(this.#link.read, upload)) {
        if (line.kind !== "change") steps.at(-1)?.lines.push(line);
        else steps.push({ head: { ...line, atMs: line.atMs + upload.correctionMs }, lines: [] });
      }
      return steps;
    } catch (thrown) {
      if (!(thrown instanceof BadObjectError)) throw thrown;
      this.#onDamage(thrown.key);
      throw this.#link.error(
        `cannot read the record of the metadata: ${thrown.message}; use an earlier time, or name a snapshot`,
      );
    }
  }
}

function timeOf({ atMs, correctionMs }: TimedUpload): number {
  return atMs + correctionMs;
}

/** The result of the changes of one journal so far. */
class Replay {
  readonly journal: string;
  hasLaterChange = false;
  hasEnded = false;
  #head: ChangeLine | undefined;
  readonly #lines = new Map<string, StateLine>();

  constructor(journal: string) {
    this.journal = journal;
  }

  get version(): number {
    return this.#head?.version ?? 0;
  }

  apply({ head, lines }: Step): void {
    this.hasEnded = head.policies.length === 0;
    this.#head = this.hasEnded ? { ...head, policies: this.#head?.policies ?? [] } : head;
    for (const one of lines) {
      if (one.kind === "remove") this.#lines.delete(one.name);
      else this.#lines.set(nameOfLine(one.line), one.line);
    }
  }

  equals(other: Replay): boolean {
    if (this.#lines.size !== other.#lines.size) return false;
    return [...this.#lines].every(([name, line]) => {
      const known = other.#lines.get(name);
      return known !== undefined && stateLineCodec.text(known) === stateLineCodec.text(line);
    });
  }

  record(gap: MetadataRecord["gap"]): MetadataRecord | undefined {
    if (this.#head === undefined) return undefined;
    const { version, atMs, featureVersion, policies, hasGlobalState } = this.#head;
    const lines = [...this.#lines.values()];
    const indices = lines.flatMap((line) => (line.kind === "index" ? line.index : []));
    return {
      version,
      atMs,
      featureVersion,
      policies,
      indices: new Map(indices.map((index) => [index.name, index])),
      globalState: hasGlobalState ? lines.filter(({ kind }) => kind !== "index") : undefined,
      gap,
    };
  }
}

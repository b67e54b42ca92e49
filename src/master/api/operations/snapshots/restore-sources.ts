/** Picks the snapshot of each index of a restore, and reads the records from its manifest. */
import { isDeepStrictEqual } from "node:util";

import { invalidField, MasterError } from "../../../../common/base/errors.js";
import type { ListedIndex, ListedSnapshot, Coverage } from "../../../leader/controller.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import type { StateLine } from "../../../../common/repository/manifest.js";
import type { IndexMetadata } from "../../../../common/model/model.js";
import { coverageWarnings, type Moment, timeText } from "./moments.js";
import { labelOf, namesText } from "./names.js";
import type { SnapshotCall } from "./snapshot-call.js";
import type { RestorePlan } from "./restore-plan.js";
import { clockSkewMs } from "./limits.js";
import { expressionParts, selectAmong } from "./content.js";

type Request = HandlerRequest<"RestoreSnapshot">;

export interface IndexSource {
  readonly snapshot: ListedSnapshot;
  readonly index: IndexMetadata;
  readonly docsCount: number;
  readonly until: Moment | undefined;
}

export class RestoreSources {
  readonly warnings: string[] = [];
  /** Each index can have one, so they must not displace the other warnings. */
  readonly logWarnings: string[] = [];
  readonly #request: Request;
  readonly #moment: Moment | undefined;
  readonly #call: SnapshotCall;
  readonly #plan: RestorePlan;
  /** By UUID: the first restorable time of each index whose snapshots are after the moment. */
  readonly #tooNew = new Map<string, number>();

  constructor(request: Request, moment: Moment | undefined, plan: RestorePlan, call: SnapshotCall) {
    this.#plan = plan;
    this.#request = request;
    this.#moment = moment;
    this.#call = call;
  }

  /** Takes each index from its newest complete snapshot before the moment. @throws MasterError */
  async readIndices(): Promise<IndexSource[]> {
    const pending = new Map([...this.#plan.uuids].map(([name, uuid]) => [uuid, name]));
    const sources: IndexSource[] = [];
    for (const snapshot of this.#plan.snapshots) {
      if (pending.size === 0) break;
      const complete = snapshot.indices.filter(
        ({ name, uuid, isComplete }) =>
          isComplete &&
          pending.has(uuid) &&
          (pending.get(uuid) === name || this.#plan.recorded.has(uuid)),
      );
      if (complete.length === 0) continue;
      for (const source of await this.#read(snapshot, await this.#covered(snapshot, complete))) {
        pending.delete(source.index.uuid);
        sources.push({ ...source, index: this.#metadataOf(source.index) });
      }
    }
    for (const [uuid, name] of pending) {
      const source = await this.#readOrigin(uuid);
      if (source === undefined) this.#skipOrReject(name, uuid);
      else sources.push(source);
    }
    await this.#warnOfNewIndices();
    return sources;
  }

  async readGlobalState(): Promise<readonly StateLine[]> {
    const { snapshots, record } = this.#plan;
    if (record?.globalState !== undefined) return record.globalState;
    const snapshot = snapshots.find(({ includesGlobalState }) => includesGlobalState);
    if (snapshot === undefined) {
      this.warnings.push("the snapshot has no global state, so only indices are restored");
      return [];
    }
    if (this.#moment !== undefined) {
      this.warnings.push(
        `the templates, snapshot and lifecycle policies, and settings are from ${timeText(snapshot.endedAtMs)}; ` +
          "repeat any later changes, such as a longer retention",
      );
    }
    return await this.#readState(snapshot, ({ kind }) => kind !== "index");
  }

  /** An index that was being restored has no upload yet, so it repeats that restore. */
  async #readOrigin(uuid: string): Promise<IndexSource | undefined> {
    const recorded = this.#plan.recorded.get(uuid);
    const origin = recorded?.restoredFrom;
    const snapshot = this.#plan.snapshots.find(({ id }) => id === origin?.snapshotId);
    if (recorded === undefined || origin === undefined || snapshot === undefined) return undefined;
    const [source] = await this.#read(snapshot, new Set([origin.indexUuid]));
    if (source === undefined) return undefined;
    this.warnings.push(
      `[${recorded.name}] had no upload after its own restore; it has only the documents of that restore`,
    );
    const until = origin.until === "latest" ? this.#moment : origin.until;
    return { ...source, index: { ...recorded, uuid: origin.indexUuid }, until };
  }

  /** A record from before the first assignment of the index does not know its engine yet. */
  #metadataOf(stored: IndexMetadata): IndexMetadata {
    const recorded = this.#plan.recorded.get(stored.uuid);
    if (recorded === undefined) {
      this.#compareWithCurrent(stored);
      return stored;
    }
    const { engineKind, formats } = recorded.engineKind === undefined ? stored : recorded;
    return { ...recorded, engineKind, formats };
  }

  /** Without a record, only the running cluster can show that the snapshots lack an index. */
  async #warnOfNewIndices(): Promise<void> {
    const { record, uuids, snapshots } = this.#plan;
    const [call, moment] = [this.#call, this.#moment];
    if (record !== undefined || moment === undefined || this.#request.snapshot !== "") return;
    if (snapshots[0]?.clusterUuid !== call.clusterUuid) return;
    const { indices } = call.state;
    const names = await call.run(
      selectAmong({ ...this.#request, ignore_unavailable: true }, indices.keys()),
    );
    const untilMs = moment === "latest" ? Infinity : moment;
    const missing = names.filter(
      (name) => !uuids.has(name) && (indices.get(name)?.createdAtMs ?? 0) <= untilMs,
    );
    if (missing.length > 0)
      this.warnings.push(`omitted ${namesText(missing)}, which had no snapshot at that time`);
  }

  /** Returns the UUIDs of the indices that the snapshot can restore to the moment. */
  async #covered(snapshot: ListedSnapshot, indices: readonly ListedIndex[]): Promise<Set<string>> {
    const moment = this.#moment;
    const call = this.#call;
    const uuids = indices.map(({ uuid }) => uuid);
    if (moment === undefined) return new Set(uuids);
    const requestedAtMs = call.deps.clock.wallMs();
    const coverages = await call.inTime(
      call.leader.flush(this.#request.repository, snapshot, uuids),
    );
    const covered = new Set<string>();
    for (const { name, uuid } of indices) {
      const coverage = coverages.get(uuid);
      if (coverage === undefined) continue;
      const fromMs = this.#firstMomentOf(snapshot, uuid, coverage);
      if (moment !== "latest" && moment < fromMs) {
        this.#tooNew.set(uuid, fromMs);
      } else {
        const warnings = coverageWarnings(name, coverage, moment, requestedAtMs);
        if (warnings.length > 0 && (call.state.indices.get(name)?.uuid ?? uuid) !== uuid) {
          warnings.push(`the snapshot has an earlier index [${name}], not the current one`);
        }
        this.logWarnings.push(...warnings);
        covered.add(uuid);
      }
    }
    return covered;
  }

  /** The records correct the time of a mark that was taken on a wrong clock. */
  #firstMomentOf(snapshot: ListedSnapshot, uuid: string, { fromMs, earliestMs }: Coverage): number {
    const markMs = this.#plan.recorded.has(uuid) ? earliestMs : fromMs;
    const end = this.#plan.endOf(snapshot);
    const wasBehind = markMs > 0 && Math.max(markMs, snapshot.endedAtMs) < end.fromMs - clockSkewMs;
    if (wasBehind) return end.toMs === Infinity ? end.fromMs : end.toMs;
    if (markMs <= end.toMs + clockSkewMs) return markMs;
    return snapshot.endedAtMs < end.fromMs ? end.toMs : Math.min(snapshot.endedAtMs, end.toMs);
  }

  async #read(snapshot: ListedSnapshot, uuids: ReadonlySet<string>): Promise<IndexSource[]> {
    const call = this.#call;
    const stored = call.leader.readShards(this.#request.repository, snapshot);
    const counts = new Map(
      (await call.readLines(stored, ({ uuid }) => uuids.has(uuid))).map(({ uuid, shards }) => [
        uuid,
        shards.reduce((sum, { docsCount }) => sum + docsCount, 0),
      ]),
    );
    const lines = await this.#readState(
      snapshot,
      (line) => line.kind === "index" && uuids.has(line.index.uuid),
    );
    const until = this.#moment;
    return lines
      .filter((line) => line.kind === "index")
      .map(({ index }) => ({ snapshot, index, until, docsCount: counts.get(index.uuid) ?? 0 }));
  }

  #readState(snapshot: ListedSnapshot, isKept: (line: StateLine) => boolean): Promise<StateLine[]> {
    const { repository } = this.#request;
    const call = this.#call;
    if (snapshot.featureVersion > call.state.featureVersion) {
      const text =
        `${labelOf(repository, snapshot.name)} needs feature version ` +
        `${String(snapshot.featureVersion)}; upgrade this cluster first`;
      throw new MasterError("restore_rejected", text, { repository });
    }
    return call.readLines(call.leader.readState(repository, snapshot), isKept);
  }

  /** The log of a chain shows neither a new mapping, nor that its index was replaced. */
  #compareWithCurrent({ name, uuid, version, mappings }: IndexMetadata): void {
    const { indices, tombstones } = this.#call.state;
    const current = indices.get(name);
    const moment = this.#moment;
    if (current === undefined || moment === undefined) return;
    if (current.uuid === uuid) {
      if (current.version === version || isDeepStrictEqual(current.mappings, mappings)) return;
      this.warnings.push(
        `the mapping of [${name}] has changed after the snapshot; ` +
          "check the restored mapping, and declare the missing fields again",
      );
      return;
    }
    const { deletedAtMs = Infinity } = tombstones.get(uuid) ?? {};
    if (this.#request.snapshot !== "" || moment === "latest" || moment <= deletedAtMs) return;
    const text =
      `[${name}] was deleted or replaced at ${timeText(deletedAtMs)}, and the new index has ` +
      "no snapshot before [point_in_time]; use an earlier time, or one after its first snapshot";
    throw invalidField("point_in_time", text);
  }

  #skipOrReject(index: string, uuid: string): void {
    const fromMs = this.#tooNew.get(uuid);
    const lacksShard = this.#plan.snapshots.some(({ indices }) =>
      indices.some((one) => one.uuid === uuid && !one.isComplete),
    );
    if (this.#plan.recorded.has(uuid) && !lacksShard) {
      const text = `[${index}] had no complete upload at that time`;
      const advice = fromMs === undefined ? "another time" : `a time from ${timeText(fromMs)}`;
      if (expressionParts(this.#request.indices).includes(index))
        throw new MasterError("restore_rejected", `${text}; use ${advice}`, { index });
      this.warnings.push(`${text}, so that index is not restored`);
      return;
    }
    if (fromMs !== undefined) {
      const text =
        `[point_in_time] is before the snapshot of [${index}]; ` +
        `use an earlier snapshot, or a time from ${timeText(fromMs)}`;
      throw invalidField("point_in_time", text);
    }
    const text = `the snapshot lacks a shard of index [${index}]`;
    if (!this.#request.partial) {
      const advice = "use another snapshot, or skip that index with --partial or [partial]";
      throw new MasterError("restore_rejected", `${text}; ${advice}`, { index });
    }
    this.warnings.push(`${text}, so that index is not restored`);
  }
}

/** Picks the snapshot of each index of a restore, and reads the records from its manifest. */
import { isDeepStrictEqual } from "node:util";

import { invalidField, MasterError } from "../../../../common/base/errors.js";
import type { ListedIndex, ListedSnapshot } from "../../../leader/controller.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import type { StateLine } from "../../../../common/repository/manifest.js";
import type { IndexMetadata } from "../../../../common/model/model.js";
import { coverageWarnings, type Moment, timeText } from "./moments.js";
import { labelOf } from "./names.js";
import type { RestoreScope } from "./restore-scope.js";
import type { SnapshotCall } from "./snapshot-call.js";

type Request = HandlerRequest<"RestoreSnapshot">;

export interface IndexSource {
  readonly snapshot: ListedSnapshot;
  readonly index: IndexMetadata;
  readonly docsCount: number;
  readonly until: Moment | undefined;
}

export class RestoreSources {
  readonly warnings: string[] = [];
  readonly #request: Request;
  readonly #moment: Moment | undefined;
  readonly #call: SnapshotCall;
  /** The first restorable time of each index whose snapshots are after the moment. */
  readonly #tooNew = new Map<string, number>();

  constructor(request: Request, moment: Moment | undefined, call: SnapshotCall) {
    this.#request = request;
    this.#moment = moment;
    this.#call = call;
  }

  /** Takes each index from its newest complete snapshot before the moment. @throws MasterError */
  async readIndices({ snapshots, uuids }: RestoreScope): Promise<IndexSource[]> {
    const pending = new Map(uuids);
    const sources: IndexSource[] = [];
    for (const snapshot of snapshots) {
      if (pending.size === 0) break;
      const complete = snapshot.indices.filter(
        ({ name, uuid, isComplete }) => isComplete && pending.get(name) === uuid,
      );
      if (complete.length === 0) continue;
      for (const source of await this.#read(snapshot, await this.#covered(snapshot, complete))) {
        this.#compareWithCurrent(source.index);
        pending.delete(source.index.name);
        sources.push(source);
      }
    }
    for (const name of pending.keys()) this.#skipOrReject(name);
    return sources;
  }

  async readGlobalState({ snapshots }: RestoreScope): Promise<StateLine[]> {
    const snapshot = snapshots.find(({ includesGlobalState }) => includesGlobalState);
    if (snapshot !== undefined)
      return await this.#readState(snapshot, ({ kind }) => kind !== "index");
    this.warnings.push("the snapshot has no global state, so only indices are restored");
    return [];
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
      if (moment !== "latest" && moment < coverage.fromMs) {
        this.#tooNew.set(name, coverage.fromMs);
      } else {
        const warnings = coverageWarnings(name, coverage, moment, requestedAtMs);
        if (warnings.length > 0 && (call.state.indices.get(name)?.uuid ?? uuid) !== uuid) {
          warnings.push(`the snapshot has an earlier index [${name}], not the current one`);
        }
        this.warnings.push(...warnings);
        covered.add(uuid);
      }
    }
    return covered;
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

  #skipOrReject(index: string): void {
    const fromMs = this.#tooNew.get(index);
    if (fromMs !== undefined) {
      const text =
        `[point_in_time] is before the snapshot of [${index}]; ` +
        `use an earlier snapshot, or a time from ${timeText(fromMs)}`;
      throw invalidField("point_in_time", text);
    }
    const text = `the snapshot lacks a shard of index [${index}]`;
    if (!this.#request.partial) {
      const advice = "use another snapshot, or skip that index with [partial]";
      throw new MasterError("restore_rejected", `${text}; ${advice}`, { index });
    }
    this.warnings.push(`${text}, so that index is not restored`);
  }
}

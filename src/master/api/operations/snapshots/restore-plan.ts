/**
 * Decides which indices a restore has, and from where their metadata comes.
 *
 * A restore to a moment uses exactly one record, so it returns a cluster that has existed. Only an
 * index or a stream that the request names can come from an earlier time. Without a record, as in
 * format 1, each index has the metadata of its snapshot.
 */
import { MasterError } from "../../../../common/base/errors.js";
import type { IndexMetadata } from "../../../../common/model/model.js";
import { groupByStream } from "../../../../common/model/stream.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import {
  isAnchor,
  isScheduled,
  type ListedSnapshot,
  type MetadataRecord,
  type RecordHistory,
  versionOf,
} from "../../../leader/controller.js";
import { type CatalogEntry, freshSnapshots, unreadableWarnings, withAnchors } from "./catalog.js";
import { expressionParts, selectAmong } from "./content.js";
import { type Moment, timeText } from "./moments.js";
import { namesText } from "./names.js";
import {
  namesIn,
  type RecordedEnd,
  requireNames,
  type RestoreScope,
  restoreScope,
} from "./restore-scope.js";
import type { SnapshotCall } from "./snapshot-call.js";

type Request = HandlerRequest<"RestoreSnapshot">;

export interface RestorePlan extends RestoreScope {
  readonly record: MetadataRecord | undefined;
  /** By UUID. The other indices have the metadata of their snapshots. */
  readonly recorded: ReadonlyMap<string, IndexMetadata>;
  readonly endOf: RecordedEnd;
  readonly warnings: readonly string[];
}

/** @throws MasterError */
export async function restorePlan(
  request: Request,
  moment: Moment | undefined,
  call: SnapshotCall,
): Promise<RestorePlan> {
  const { repository } = request;
  const usesRecords = request.snapshot === "" && moment !== undefined;
  call.repository(repository);
  const isCurrent = !usesRecords || (await call.inTime(call.leader.flushRecords(repository)));
  const listed = await freshSnapshots(repository, call);
  const entries = request.snapshot === "" ? withAnchors(repository, call) : listed;
  const histories = await historiesOf(usesRecords ? entries : [], request, call);
  const endOf: RecordedEnd = (one) =>
    histories.get(one.clusterUuid)?.timesOf(versionOf(one)) ?? {
      fromMs: -Infinity,
      toMs: Infinity,
    };
  const scope = await call.run(
    restoreScope(request, entries, moment, { ownUuid: call.clusterUuid, endOf }),
  );
  const warnings = request.snapshot === "" ? unreadableWarnings(entries) : [];
  const clusterUuid = scope.snapshots[0]?.clusterUuid ?? "";
  const history = histories.get(clusterUuid);
  const untilMs = typeof moment === "number" ? moment : Infinity;
  const hasEnded = (one: ListedSnapshot): boolean =>
    Math.min(one.endedAtMs, endOf(one).toMs) <= untilMs;
  const record = history && (await call.inTime(history.recordAt(untilMs)));
  if (history === undefined || record === undefined || isOutdated(record, scope, hasEnded)) {
    await call.run(requireNames(request, await call.run(namesIn(scope.snapshots))));
    return { ...scope, record: undefined, recorded: new Map(), endOf, warnings };
  }
  if (!isCurrent && clusterUuid === call.clusterUuid) warnings.push(gapText("failing", record));
  const plan = await new RecordPlan({ request, call, scope, history, record, untilMs }).make();
  const earlierIds = new Set(scope.snapshots.map(({ id }) => id));
  const later = entries
    .filter((entry) => entry.kind === "finished")
    .filter((one) => one.clusterUuid === clusterUuid && one.hasWholeLog && !earlierIds.has(one.id))
    .filter(({ result }) => result !== "FAILED");
  return {
    ...plan,
    snapshots: [...scope.snapshots, ...later],
    record,
    endOf,
    warnings: [...warnings, ...plan.warnings],
  };
}

async function historiesOf(
  entries: readonly CatalogEntry[],
  { repository, cluster_uuid: wanted }: Request,
  call: SnapshotCall,
): Promise<ReadonlyMap<string, RecordHistory>> {
  const scheduled = entries.filter((entry) => entry.kind === "finished" && isScheduled(entry));
  const histories = new Map<string, RecordHistory>();
  for (const uuid of new Set(scheduled.map(({ clusterUuid }) => clusterUuid))) {
    if (wanted === "" || wanted === uuid)
      histories.set(uuid, await call.inTime(call.leader.listRecords(repository, uuid)));
  }
  return histories;
}

/** True if the cluster has taken a later snapshot while it uploaded no records. */
function isOutdated(
  { version }: MetadataRecord,
  { snapshots }: RestoreScope,
  hasEnded: (snapshot: ListedSnapshot) => boolean,
): boolean {
  const newest = snapshots.find((one) => !isAnchor(one) && one.isArchive !== true && hasEnded(one));
  return newest !== undefined && newest.hasRecords !== true && versionOf(newest) > version;
}

function gapText(
  gap: NonNullable<MetadataRecord["gap"]> | "failing",
  { atMs }: MetadataRecord,
): string {
  const causes = {
    stopped: "the policy was stopped",
    interrupted: "its uploads were interrupted",
    clock: "the clock of a master was wrong",
    failing: "its upload fails",
  };
  return (
    `the metadata is from ${timeText(atMs)}, and can lack later changes, because ${causes[gap]}; ` +
    "check the mappings, aliases and policies"
  );
}

interface PlanInput {
  readonly request: Request;
  readonly call: SnapshotCall;
  readonly scope: RestoreScope;
  readonly history: RecordHistory;
  readonly record: MetadataRecord;
  readonly untilMs: number;
}

class RecordPlan {
  readonly #input: PlanInput;
  readonly #uuids = new Map<string, string>();
  readonly #recorded = new Map<string, IndexMetadata>();
  readonly #warnings: string[] = [];

  constructor(input: PlanInput) {
    this.#input = input;
  }

  async make(): Promise<Pick<RestorePlan, "uuids" | "recorded" | "warnings">> {
    const { request, call, record } = this.#input;
    if (record.featureVersion > call.state.featureVersion) {
      const text = `the record needs feature version ${String(record.featureVersion)}; upgrade this cluster first`;
      throw new MasterError("restore_rejected", text, { repository: request.repository });
    }
    if (record.gap !== undefined) this.#warnings.push(gapText(record.gap, record));
    for (const index of record.indices.values()) this.#add(index);
    const streams = groupByStream(record.indices.keys());
    for (const name of new Set(expressionParts(request.indices))) {
      if (!record.indices.has(name) && !streams.has(name)) await this.#addEarlier(name);
    }
    await call.run(requireNames(request, this.#uuids.keys()));
    const names = await call.run(
      selectAmong({ ...request, ignore_unavailable: true }, this.#uuids.keys()),
    );
    const selected = new Set(names);
    const uuids = new Map([...this.#uuids].filter(([name]) => selected.has(name)));
    this.#warnOfOmitted(uuids);
    return { uuids, recorded: this.#recorded, warnings: this.#warnings };
  }

  #add(index: IndexMetadata): void {
    this.#uuids.set(index.name, index.uuid);
    this.#recorded.set(index.uuid, index);
  }

  /** Adds the index or the stream with this name as it last was, if a snapshot has it. */
  async #addEarlier(name: string): Promise<void> {
    const { call, scope, history, untilMs } = this.#input;
    const members = scope.uuids.has(name) ? [name] : groupByStream(scope.uuids.keys()).get(name);
    if (members === undefined) return;
    const uuids = new Map(members.map((member) => [member, scope.uuids.get(member) ?? ""]));
    const holder = scope.snapshots.find(({ indices }) =>
      indices.some((one) => uuids.get(one.name) === one.uuid),
    );
    const isWanted = (index: IndexMetadata): boolean =>
      uuids.has(name)
        ? index.name === name && index.uuid === uuids.get(name)
        : index.stream?.name === name;
    const range = { fromVersion: holder === undefined ? 0 : versionOf(holder), untilMs };
    const found = await call.inTime(history.lastFound(isWanted, range));
    for (const index of found) this.#add(index);
    if (found.length === 0) for (const [member, uuid] of uuids) this.#uuids.set(member, uuid);
    const source =
      found.length > 0 ? "the last record that has it" : `the snapshot [${holder?.name ?? ""}]`;
    this.#warnings.push(
      `[${name}] was deleted before that time, or is in no policy; it comes from ${source}`,
    );
  }

  /** Names the indices that the request may have meant, but that no running policy had. */
  #warnOfOmitted(selected: ReadonlyMap<string, string>): void {
    const { scope, record } = this.#input;
    const ofOthers = scope.snapshots.filter(
      (one) => isScheduled(one) && !record.policies.includes(one.policy),
    );
    const newest: ListedSnapshot[] = [
      ...Map.groupBy(ofOthers, ({ policy }) => policy).values(),
    ].flatMap((all) => all.slice(0, 1));
    const ofStopped = new Set(newest.flatMap(({ indices }) => indices.map(({ name }) => name)));
    const omitted = [...scope.uuids.keys()].filter(
      (name) => !selected.has(name) && (selected.size === 0 || ofStopped.has(name)),
    );
    if (omitted.length === 0) return;
    this.#warnings.push(
      `omitted ${namesText(omitted)}, which no running policy had at that time; to restore an earlier state, name each index`,
    );
  }
}

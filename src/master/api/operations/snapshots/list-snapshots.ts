/** Handler of ListSnapshots. */
import { MasterError } from "../../../../common/base/errors.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { SnapshotInfo__Output as SnapshotInfo } from "../../../../common/generated/quidditch/master/SnapshotInfo.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import {
  type CatalogEntry,
  selectSnapshots,
  snapshotMissing,
  snapshotsFor,
  unfinishedSnapshots,
  unreadableWarnings,
} from "./catalog.js";
import { listPageBytesTarget, listRowBytes } from "./limits.js";
import type { SnapshotCall } from "./snapshot-call.js";
import { snapshotInfo, storedShardInfos } from "./snapshot-info.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { isRestoring } from "../../../../common/model/restore-origin.js";

type Request = HandlerRequest<"ListSnapshots">;

export async function listSnapshots(
  request: Request,
  call: SnapshotCall,
): Promise<ResponseOf<"ListSnapshots">> {
  const selected = await findSnapshots(request, call);
  // An unreadable snapshot has no time, so a tool that deletes by age must not see it.
  const named = new Set(request.names);
  const listed = selected.filter(
    ({ kind, id, name }) => kind !== "unreadable" || named.has(id) || named.has(name),
  );
  const warnings = unreadableWarnings(selected);
  const { page, next } = await call.run(pageOf(listed, request, call));
  for (const [entry, info] of request.with_shards ? page : []) {
    if (entry.kind !== "finished") continue;
    const lines = await call.readLines(call.leader.readShards(entry.repository, entry), () => true);
    info.shards = (await call.run(mapSteps(lines, storedShardInfos))).flat();
  }
  const snapshots = [...page.values()];
  return { snapshots, warnings, ...(next && { next_page_token: tokenOf(next) }) };
}

async function findSnapshots(request: Request, call: SnapshotCall): Promise<CatalogEntry[]> {
  const { clusterUuid } = call;
  const sources =
    request.repository === ""
      ? [...call.state.repositories.sortedValues()]
      : [call.repository(request.repository)];
  const names = request.names.length === 0 ? ["_all"] : request.names;
  const jobs = sources.flatMap(({ name }) => unfinishedSnapshots(name, call));
  await call.waitForAll(
    (await call.run(selectSnapshots(jobs, names, clusterUuid))).selected,
    ({ id }, state) => (state.snapshotJobs.get(id)?.stage ?? "deleting") === "deleting",
    request.wait_ms,
  );
  const entries = (
    await Promise.all(sources.map(({ name }) => entriesOf(name, names, call)))
  ).flat();
  const { selected, unmatched } = await call.run(selectSnapshots(entries, names, clusterUuid));
  const [missing] = request.ignore_unavailable ? [] : unmatched;
  if (missing !== undefined) throw snapshotMissing(request.repository || "_all", missing);
  return selected;
}

/** A client that polls a UUID also gets the failure of a snapshot without a manifest. */
async function entriesOf(
  repository: string,
  names: readonly string[],
  call: SnapshotCall,
): Promise<CatalogEntry[]> {
  const abandoned = call
    .repository(repository)
    .endedJobs.find(({ id, outcome }) => outcome === "abandoned" && id === names[0]);
  if (abandoned === undefined || names.length > 1)
    return await snapshotsFor(repository, names, call);
  const { id, name, detail: reason } = abandoned;
  return [{ kind: "unreadable", repository, clusterUuid: call.clusterUuid, id, name, reason }];
}

function* pageOf(
  entries: readonly CatalogEntry[],
  { page_token: token = "", with_shards: hasShards, with_absent_indices: hasAbsent }: Request,
  call: SnapshotCall,
): Steps<{ page: Map<CatalogEntry, SnapshotInfo>; next?: CatalogEntry }> {
  const start = token === "" ? 0 : entries.findIndex((entry) => tokenOf(entry) === token);
  if (start < 0) {
    throw new MasterError("version_conflict", "the snapshots have changed; list them again");
  }
  const page = new Map<CatalogEntry, SnapshotInfo>();
  let bytes = 0;
  const present = hasAbsent === true ? presentUuids(call.state) : undefined;
  for (const entry of entries.slice(start)) {
    const info = snapshotInfo(entry, call);
    if (present !== undefined && entry.kind === "finished" && entry.result !== "FAILED") {
      const anchors = (call.leader.list(entry.repository)?.snapshots ?? []).filter((one) =>
        one.anchorOwners?.includes(entry.id),
      );
      const absent = [entry, ...anchors]
        .flatMap(({ indices }) => indices)
        .filter(({ uuid, isComplete }) => isComplete && !present.has(uuid));
      info.absent_indices = Object.fromEntries(absent.map(({ uuid, name }) => [uuid, name]));
    }
    const brief = { ...info, shards: [] };
    bytes += JSON.stringify(brief).length + (hasShards ? info.total_shards * listRowBytes : 0);
    if (bytes > listPageBytesTarget && page.size > 0) return { page, next: entry };
    page.set(entry, hasShards ? info : brief);
    yield;
  }
  return { page };
}

/** Returns the UUIDs of the indices, and those of the sources of their finished restores. */
function presentUuids({ indices }: ClusterState): Set<string> {
  const present = [...indices.values()].filter((index) => !isRestoring(index));
  return new Set(
    present.flatMap(({ uuid, restoredFrom }) => [uuid, restoredFrom?.indexUuid ?? uuid]),
  );
}

function tokenOf({ repository, id }: CatalogEntry): string {
  return `${repository}/${id}`;
}

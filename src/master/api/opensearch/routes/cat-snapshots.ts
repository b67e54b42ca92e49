/** `/_cat/repositories` and `/_cat/snapshots`. */
import type { SnapshotInfo__Output as Snapshot } from "../../../../common/generated/quidditch/master/SnapshotInfo.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import type { ApiRoute } from "../../rest/route.js";
import { findSnapshots } from "../requests/snapshot-calls.js";
import { listed, Quantity, right, tableRoute, type Row } from "../responses/cat-table.js";
import { elapsedMs } from "../responses/snapshots.js";

export const catRepositories: ApiRoute = tableRoute({
  paths: ["/_cat/repositories"],
  summary: "Snapshot repositories",
  columns: ["id id repoId: unique repository id", right("type t type: type of the repository")],
  find: ({ view: { state } }) => {
    const repositories = [...state.repositories.sortedValues()];
    return listed(repositories.map(({ name, location }) => ({ id: name, type: location.type })));
  },
});

export const catSnapshots: ApiRoute = tableRoute({
  paths: ["/_cat/snapshots", "/_cat/snapshots/:repository"],
  summary: "Snapshots of a repository, oldest first",
  parameters: ["ignore_unavailable", "repository"],
  columns: [
    "id id snapshot: unique snapshot",
    right("status s status: state of the snapshot"),
    "start_epoch ste startEpoch: start time in epoch seconds",
    "start_time sti startTime: start time",
    "end_epoch ete endEpoch: end time in epoch seconds",
    "end_time eti endTime: end time",
    right("duration dur duration: duration"),
    right("indices i indices: number of indices"),
    right("successful_shards ss successful_shards: complete shards"),
    right("failed_shards fs failed_shards: failed shards"),
    right("total_shards ts total_shards: number of shards"),
    "reason r reason: reason for failures",
  ],
  hiddenColumns: ["reason"],
  find: async (request, deps) => {
    if (request.part("repository") === "") throw invalidRequest("repository is missing");
    const { snapshots } = await findSnapshots(request, {}, deps);
    const nowMs = deps.clock.wallMs();
    return function* (): Generator<Row, undefined> {
      for (const snapshot of snapshots) yield snapshotRow(snapshot, nowMs);
    };
  },
});

function snapshotRow(snapshot: Snapshot, nowMs: number): Row {
  const { started_at_ms: startMs, ended_at_ms: endMs } = snapshot;
  const timeOfDay = (ms: number): string => new Date(ms).toISOString().slice(11, 19);
  return {
    id: snapshot.name,
    status: snapshot.state,
    start_epoch: Math.floor(startMs / 1000),
    start_time: timeOfDay(startMs),
    end_epoch: Math.floor(endMs / 1000),
    end_time: timeOfDay(endMs),
    duration: new Quantity("ms", elapsedMs(snapshot, nowMs)),
    indices: snapshot.indices.length,
    successful_shards: snapshot.successful_shards,
    failed_shards: snapshot.failed_shards,
    total_shards: snapshot.total_shards,
    reason: snapshot.reason || null,
  };
}

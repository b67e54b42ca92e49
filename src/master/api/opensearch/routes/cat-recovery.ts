/** `/_cat/recovery`: running and completed recoveries. */
import { left, Quantity, tableRoute } from "../responses/cat-table.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices } from "../requests/index-selection.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  type Progress,
  progressOf,
  percentText,
  recoveriesOf,
  type Recovery,
} from "../responses/recoveries.js";
import type { ApiRoute } from "../../rest/route.js";

interface RecoveryRow extends Recovery, Progress {
  /** Current cluster time: the wall clock that the timestamps in the state use. */
  readonly nowMs: number;
}

export const catRecovery: ApiRoute = tableRoute<RecoveryRow>({
  paths: ["/_cat/recovery", "/_cat/recovery/:index"],
  summary: "Running and completed recoveries",
  parameters: [...selectionParameters, "active_only", "detailed", "index"],
  columns: [
    "index i idx: index name",
    "shard s sh: shard number",
    left("start_time start: start time", ({ startMs }) => new Date(startMs).toISOString()),
    left("start_time_millis start_millis: start time in epoch ms", ({ startMs }) => startMs),
    left("stop_time stop: stop time", ({ stopMs }) => new Date(stopMs).toISOString()),
    left("stop_time_millis stop_millis: stop time in epoch ms", ({ stopMs }) => stopMs),
    left("time t ti: duration", ({ startMs, stopMs, isDone, nowMs }) => {
      return new Quantity("ms", Math.max(0, (isDone ? stopMs : nowMs) - startMs));
    }),
    left("type ty: type of the recovery source", ({ type }) => type.toLowerCase()),
    left("stage st: init (waiting), index (running) or done", ({ stage }) => stage.toLowerCase()),
    left("source_host shost: host that sends the copy", ({ source }) => source?.host ?? "n/a"),
    left("source_node snode: node that sends the copy", ({ source }) => source?.id ?? "n/a"),
    left("target_host thost: host that receives the copy", ({ target }) => target.host),
    left("target_node tnode: node that receives the copy", ({ target }) => target.id),
    left("repository rep: repository of a restore", ({ origin }) => origin?.repository ?? "n/a"),
    left("snapshot snap: snapshot of a restore", ({ origin }) => origin?.snapshotName ?? "n/a"),
    // Data nodes do not report files and operations.
    left("files f: files to copy", () => 0),
    left("files_recovered fr: copied files", () => 0),
    left("files_percent fp: percentage of files copied", () => "0.0%"),
    left("files_total tf: number of files", () => 0),
    left("bytes b: bytes to copy", ({ totalBytes }) => totalBytes),
    left("bytes_recovered br: copied bytes", ({ doneBytes }) => doneBytes),
    left("bytes_percent bp: percentage of bytes copied", (recovery) => {
      return percentText(recovery.doneBytes, recovery.totalBytes);
    }),
    left("bytes_total tb: size of the shard", ({ totalBytes }) => totalBytes),
    left("translog_ops to: translog operations to replay", ({ isDone }) => (isDone ? 0 : -1)),
    left("translog_ops_recovered tor: translog operations replayed", () => 0),
    left("translog_ops_percent top: percentage of translog operations replayed", ({ isDone }) => {
      return isDone ? "100.0%" : "-1.0%";
    }),
  ],
  hiddenColumns: ["start_time", "start_time_millis", "stop_time", "stop_time_millis"],
  find: async (request, deps) => {
    const indices = await selectedIndices(request, "read");
    const stats = await deps.stats.shards(request.context);
    const { state } = request.view;
    const reported = await deps.stats.recoveries(state, request.context);
    const nowMs = deps.controlPlane.nowMs();
    const includesDone = !flagOf(request.query, "active_only");
    return function* (): Generator<RecoveryRow | undefined, undefined> {
      for (const index of indices) {
        for (const recovery of recoveriesOf(index, { state, stats })) {
          if (!includesDone && recovery.isDone) continue;
          yield { ...recovery, ...progressOf(recovery, reported), nowMs };
        }
        yield undefined;
      }
    };
  },
});

/** `/_recovery`: running and completed recoveries of copies. */
import type { RecoveredBytes } from "../../rest/stats.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices } from "../requests/index-selection.js";
import { LazyJson, type Step } from "../../../../common/rest/lazy-json.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  progressOf,
  percentText,
  recoveriesOf,
  type Recovery,
  type RecoveryNode,
} from "../responses/recoveries.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { count, listOf, mapOf, object, responseBody, text } from "../../rest/schema.js";

export const recoveryRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_recovery", "/:index/_recovery"],
    summary: "Running and completed recoveries",
    hasStats: true,
    parameters: [...selectionParameters, "active_only", "detailed"],
    response: responseBody(
      "Recoveries",
      mapOf(object({ shards: listOf(object({ id: count, type: text, stage: text })) })),
    ),
    respond: async (request, { stats, controlPlane }) => {
      const { query, context, view } = request;
      const isActiveOnly = flagOf(query, "active_only");
      const indices = await selectedIndices(request, "read");
      const known = { state: view.state, stats: await stats.shards(context) };
      const recoveryContext: RecoveryContext = {
        nowMs: controlPlane.nowMs(),
        recovered: await stats.recoveries(view.state, context),
        isDetailed: flagOf(query, "detailed"),
      };
      function* members(): Generator<Step, undefined> {
        for (const index of indices) {
          const found = [...recoveriesOf(index, known)].filter(
            ({ isDone }) => !isDone || !isActiveOnly,
          );
          const shards = found.map((recovery) => recoveryBody(recovery, recoveryContext));
          yield shards.length === 0 ? undefined : [index.name, { shards }];
        }
      }
      return { body: new LazyJson("{}", members()) };
    },
  }),
];

interface RecoveryContext {
  readonly nowMs: number;
  readonly recovered: RecoveredBytes;
  readonly isDetailed: boolean;
}

function recoveryBody(
  recovery: Recovery,
  { nowMs, recovered, isDetailed }: RecoveryContext,
): object {
  const { target, isDone, startMs } = recovery;
  const stopMs = Math.max(startMs, isDone ? recovery.stopMs : nowMs);
  const totalMs = stopMs - startMs;
  const { totalBytes: bytes, doneBytes } = progressOf(recovery, recovered);
  return {
    id: recovery.shard,
    type: recovery.type,
    stage: recovery.stage,
    primary: recovery.isPrimary,
    start_time_in_millis: startMs,
    ...(isDone ? { stop_time_in_millis: stopMs } : {}),
    total_time_in_millis: totalMs,
    source: sourceBody(recovery),
    target: nodeBody(target),
    index: {
      size: {
        total_in_bytes: bytes,
        reused_in_bytes: 0,
        recovered_in_bytes: doneBytes,
        percent: percentText(doneBytes, bytes),
      },
      files: {
        total: 0,
        reused: 0,
        recovered: 0,
        percent: "0.0%",
        ...(isDetailed ? { details: [] } : {}),
      },
      total_time_in_millis: totalMs,
      source_throttle_time_in_millis: 0,
      target_throttle_time_in_millis: 0,
    },
    translog: {
      recovered: 0,
      total: isDone ? 0 : -1,
      percent: isDone ? "100.0%" : "-1.0%",
      total_on_start: isDone ? 0 : -1,
      total_time_in_millis: 0,
    },
    verify_index: { check_index_time_in_millis: 0, total_time_in_millis: 0 },
  };
}

function sourceBody({ source, origin }: Recovery): object {
  if (origin === undefined) return source === undefined ? {} : nodeBody(source);
  return { repository: origin.repository, snapshot: origin.snapshotName, index: origin.indexName };
}

function nodeBody({ id, host, address }: RecoveryNode): object {
  return { id, host, transport_address: address, ip: host, name: id };
}

/** The data of the dashboard for data streams, and for the lifecycle of one index. */
import { assertDefined } from "../../../common/base/assert.js";
import { ownValue } from "../../../common/base/own-value.js";
import { compareStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import type { IndexLifecycleInfo__Output } from "../../../common/generated/quidditch/master/IndexLifecycleInfo.js";
import { aliasNames } from "../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { findStream, isStream, type Stream } from "../../state/streams/streams.js";
import type { KnownStats } from "../rest/stats.js";
import { streamBarsMax, streamIndicesExplainedMax } from "./limits.js";
import { toIndexRow } from "./lists.js";
import { type ListSelection, type Rows, SortedPage } from "./paging.js";
import type { Health, IndexPlan, StreamBar, StreamRow } from "./responses.js";

/** A row without the plans, which only the leader knows. */
interface LocalStreamRow extends Omit<StreamRow, "plans"> {
  /** The indices whose plans the row needs. */
  readonly leadingNames: readonly string[];
}

export function* streamPage(
  state: ClusterState,
  { from, find }: ListSelection,
  known: KnownStats,
): Steps<Rows<LocalStreamRow>> {
  const names = new SortedPage(from, compareStrings);
  for (const name of aliasNames(state)) {
    if (name.includes(find) && isStream(state, name)) names.add(name);
    yield;
  }
  const page = names.rows((name) => assertDefined(findStream(state, name), "it is a stream"));
  const rows: LocalStreamRow[] = [];
  for (const stream of page.rows) rows.push(yield* rowOf(stream, known));
  return { ...page, rows };
}

function* rowOf({ name, indices, writeIndex }: Stream, known: KnownStats): Steps<LocalStreamRow> {
  const bars: StreamBar[] = [];
  const healths = new Set<Health>();
  let docsCount: number | null = null;
  let totalBytes: number | null = null;
  for (const [position, index] of indices.entries()) {
    const row = toIndexRow(index, known);
    healths.add(row.health);
    if (row.docsCount !== null) docsCount = (docsCount ?? 0) + row.docsCount;
    if (row.totalBytes !== null) totalBytes = (totalBytes ?? 0) + row.totalBytes;
    bars.push(barOf(name, index, indices[position + 1]));
    yield;
  }
  return {
    name,
    health: (["red", "yellow"] as const).find((health) => healths.has(health)) ?? "green",
    policy: writeIndex.lifecycle?.policy ?? "",
    indicesCount: indices.length,
    docsCount,
    totalBytes,
    bars: bars.slice(-streamBarsMax),
    leadingNames: leadingNames(indices),
  };
}

function barOf(stream: string, index: IndexRecord, next: IndexRecord | undefined): StreamBar {
  const rolledOverAtMs = ownValue(index.rollovers ?? {}, stream)?.atMs;
  return {
    name: index.name,
    state: stateText(index),
    fromMs: index.createdAtMs,
    untilMs: next === undefined ? null : (rolledOverAtMs ?? next.createdAtMs),
  };
}

function stateText({ lifecycle }: IndexRecord): string {
  if (lifecycle === undefined) return "without a policy";
  return lifecycle.paused === true ? "paused" : lifecycle.state;
}

/** Returns the write index and the oldest index in each state, which normally leaves it first. */
function leadingNames(indices: readonly IndexRecord[]): string[] {
  const oldest = [...Map.groupBy(indices, stateText).values()].flatMap((all) => all.slice(0, 1));
  return [...new Set([...indices.slice(-1), ...oldest.reverse()])]
    .filter(({ lifecycle }) => lifecycle !== undefined)
    .slice(0, streamIndicesExplainedMax)
    .map(({ name }) => name);
}

export function toIndexPlan(index: IndexLifecycleInfo__Output): IndexPlan {
  const { index_name: indexName, status, message, remedy, final_wait: finalWait } = index;
  const steps = index.timeline
    .filter((step) => step.action !== "transition" || step.condition + step.earlier_if !== "")
    .map((step) => ({
      text: step.description,
      atMs: step.at_ms ?? null,
      afterMs: step.after_ms ?? 0,
      condition: step.condition,
      earlierIf: step.earlier_if,
      problem: step.problem,
    }));
  return { indexName, status, message, remedy, steps, finalWait };
}

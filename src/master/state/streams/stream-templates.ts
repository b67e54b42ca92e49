/** Ensures that each data stream keeps the template that its next rollover needs. */
import { globOf } from "../../../common/base/glob.js";
import { filterSteps, type Steps } from "../../../common/base/steps.js";
import { bestTemplate } from "../indices/apply-templates.js";
import type { ClusterState } from "../../../common/model/model.js";
import { outlineOf, type Template } from "../../../common/model/template.js";
import { rejection, type Rejection } from "../outcome.js";
import { streamNames } from "./streams.js";

/**
 * Rejects `templates` if a stream would lose its template with `data_stream`. A change may hand a
 * stream to another such template, but a deletion may not. `changed` has the old and new records.
 */
export function* streamTemplateProblem(
  state: ClusterState,
  templates: ClusterState["templates"],
  changed: readonly Template[],
): Steps<Rejection | undefined> {
  const isDeletion = templates.size < state.templates.size;
  const tests = changed.flatMap((one) => outlineOf(one).indexPatterns).map(globOf);
  for (const stream of streamNames(state)) {
    yield;
    if ((yield* filterSteps(tests, (test) => test(stream))).length === 0) continue;
    const used = yield* bestTemplate(stream, state);
    if (used === undefined || !createsStreams(used)) continue;
    const next = yield* bestTemplate(stream, { ...state, templates });
    if (isDeletion ? next === used : createsStreams(next)) continue;
    const text = isDeletion
      ? `index template [${used.name}] is in use by data stream [${stream}]; ` +
        "delete the stream first"
      : `data stream [${stream}] would no longer match a template with [data_stream], and could ` +
        "not roll over; add [data_stream], or change [index_patterns] or [priority]";
    return rejection("invalid_argument", text, { template: used.name, stream });
  }
  return undefined;
}

function createsStreams(template: Template | undefined): boolean {
  return template !== undefined && outlineOf(template).timestampField !== undefined;
}

/** `/_resolve/index`: the indices, aliases and data streams that an expression names. */
import { globOf } from "../../../../common/base/glob.js";
import { filterSteps } from "../../../../common/base/steps.js";
import { aliasNames, indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { resolveNames } from "../../../../common/rest/dated-names.js";
import {
  isHidden,
  isVisibleTo,
  expandWildcardsOf,
  selectionParameters,
} from "../../../../common/rest/index-expressions.js";
import { isHiddenAlias } from "../../operations/index-catalog.js";
import { shownAliasNames } from "../requests/index-selection.js";
import { LazyJson, lazyObject, type Step } from "../../../../common/rest/lazy-json.js";
import { readRoute, type ApiRoute, type ReadRequest } from "../../rest/route.js";
import { listOf, object, responseBody, text } from "../../rest/schema.js";
import { missingIndex } from "../responses/shard-errors.js";
import { findStream, isStream } from "../../../state/streams/streams.js";
import { requireAllowedNames } from "../../operations/limited-state.js";

export const resolveIndexRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_resolve/index/:name"],
    summary: "Indices, aliases and data streams that match an expression",
    parameters: selectionParameters,
    response: responseBody(
      "ResolvedNames",
      object({
        indices: listOf(
          object({
            name: text,
            "aliases?": listOf(text),
            attributes: listOf(text),
            "data_stream?": text,
          }),
        ),
        aliases: listOf(object({ name: text, indices: listOf(text) })),
        data_streams: listOf(
          object({ name: text, backing_indices: listOf(text), timestamp_field: text }),
        ),
      }),
    ),
    respond: async (request, { clock }) => {
      const { state } = request.view;
      const names = await request.slicer.runAll(selectedNames(request, clock.wallMs()));
      const indices = new LazyJson("[]", listOfIndices(names, state));
      const aliases = new LazyJson("[]", listOfAliases(names, state));
      const streams = new LazyJson("[]", listOfStreams(names, state));
      return { body: lazyObject({ indices, aliases, data_streams: streams }) };
    },
  }),
];

/**
 * Unlike other routes, this one treats `_all` as an ordinary name, and accepts a missing name
 * unless it was given with date math.
 */
function* selectedNames(
  { part: partOfPath, query, view: { state } }: ReadRequest,
  nowMs: number,
): Generator<undefined, readonly string[]> {
  const kinds = expandWildcardsOf(query, new Set(["open"]));
  const allowsNone = query["allow_no_indices"] !== "false";
  const expandsPatterns = kinds.has("open") || kinds.has("closed");
  const selected = new Set<string>();
  let isAfterPattern = false;
  const parts = partOfPath("name").split(",");
  // Repeating a part changes nothing, and each pattern is compared with all names.
  for (const part of parts.filter((one, at) => one !== parts[at - 1] || one.startsWith("-"))) {
    const isExcluded = isAfterPattern && part.startsWith("-");
    const given = isExcluded ? part.slice(1) : part;
    const name = resolveNames(given, nowMs);
    requireAllowedNames([name], state);
    const isPattern = expandsPatterns && name.includes("*");
    const names = isPattern ? yield* matching(name, kinds, state) : [name];
    isAfterPattern ||= isPattern;
    // `given` differs from `name` if it contains date math.
    const mustExist = isPattern ? names.length === 0 && !allowsNone : given !== name;
    if (mustExist && !exists(name, state)) throw missingIndex(name);
    for (const one of names) {
      if (isExcluded) selected.delete(one);
      else selected.add(one);
    }
    yield;
  }
  return [...selected].sort();
}

function* matching(
  pattern: string,
  kinds: ReturnType<typeof expandWildcardsOf>,
  state: ClusterState,
): Generator<undefined, readonly string[]> {
  const matches = globOf(pattern);
  const isVisible = isVisibleTo(pattern, kinds);
  const indices = yield* filterSteps(
    [...state.indices.values()],
    (index) =>
      matches(index.name) && kinds.has(index.state) && isVisible(index.name, isHidden(index)),
  );
  const aliases = yield* filterSteps(
    [...aliasNames(state)],
    (alias) => matches(alias) && isVisible(alias, isHiddenAlias(alias, state)),
  );
  return [...indices.map(({ name }) => name), ...aliases];
}

function exists(name: string, state: ClusterState): boolean {
  return state.indices.has(name) || indexNamesOfAlias(state, name).length > 0;
}

function* listOfIndices(
  names: readonly string[],
  { indices }: ClusterState,
): Generator<Step, undefined> {
  for (const name of names) {
    const index = indices.get(name);
    if (index !== undefined) yield ["", indexBody(index)];
  }
}

function indexBody(index: IndexRecord): object {
  const aliases = shownAliasNames(index).sort();
  return {
    name: index.name,
    ...(aliases.length === 0 ? {} : { aliases }),
    attributes: [...(isHidden(index) ? ["hidden"] : []), index.state],
    ...(index.stream && { data_stream: index.stream.name }),
  };
}

function* listOfAliases(names: readonly string[], state: ClusterState): Generator<Step, undefined> {
  for (const name of names) {
    if (isStream(state, name)) continue;
    const indices = [...indexNamesOfAlias(state, name)].sort();
    if (indices.length > 0 && !state.indices.has(name)) yield ["", { name, indices }];
  }
}

function* listOfStreams(names: readonly string[], state: ClusterState): Generator<Step, undefined> {
  for (const name of names) {
    const stream = findStream(state, name);
    if (stream === undefined) continue;
    const indices = stream.indices.map((index) => index.name);
    yield ["", { name, backing_indices: indices, timestamp_field: stream.timestampField }];
  }
}

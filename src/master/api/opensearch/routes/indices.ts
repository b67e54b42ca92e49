/** `/{index}`: reads, creates, deletes, opens and closes indices. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { hasErrorCode, MasterError, throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { withEmptyForNull, indexSettingsOf } from "../../../../common/model/setting-values.js";
import { parseAliases, requireExactFilters } from "../../../state/indices/requested-aliases.js";
import {
  fieldsTreeOf,
  mappingText,
  toFieldMappings,
  toMappingTree,
} from "../../../state/mappings/mapping.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState, IndexRecord, Mappings } from "../../../../common/model/model.js";
import type { RequestedIndex } from "../../../state/indices/apply-templates.js";
import { indexNameProblem } from "../../../state/validation.js";
import { isEnabled } from "../../../state/versions.js";
import {
  hasActiveCopies,
  makeIndex,
  type NewIndex,
  waitForActiveShards,
} from "../../operations/indices.js";
import { activeShardsWaitMaxMs } from "../../limits.js";
import { aliasConflictOf, requireNewAliases } from "../requests/alias-checks.js";
import { objectAt, requireKnown } from "../../rest/body.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import {
  changeEach,
  eachIndexInSteps,
  requireUnblocked,
  selectedIndices,
  selectNamedIndices,
} from "../requests/index-selection.js";
import { requireValidMergedMapping } from "../requests/merged-mapping-checks.js";
import { durationMsOf, type Query } from "../../../../common/rest/parameters.js";
import { requireSmallIndexParts } from "../requests/request-sizes.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import {
  acknowledged,
  flag,
  indexParts,
  mapOf,
  object,
  open,
  optionalBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { newSettings } from "../requests/setting-checks.js";
import { aliasesOf } from "./aliases.js";
import { settingsBody } from "./index-settings.js";
import { shownMapping } from "../responses/shown-mappings.js";
import { newMappingOf } from "../requests/requested-mappings.js";
import { requireExplicitIndexNames } from "../../operations/explicit-names.js";
import { streamWriterProblem } from "../../../state/streams/stream-checks.js";
import { isStream } from "../../../state/streams/streams.js";
import {
  limitOfChange,
  requireAllowedParts,
  requireCreatable,
  withoutForbiddenNames,
} from "../requests/limited-changes.js";

export const waitParameter = "wait_for_active_shards";
const shardsAcknowledged = { acknowledged: flag, shards_acknowledged: flag };

export const indexRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/:index"],
    summary: "Aliases, mappings and settings of indices",
    parameters: [...selectionParameters, "flat_settings", "include_defaults"],
    response: responseBody(
      "Indices",
      mapOf(object({ aliases: mapOf(open), mappings: open, settings: open, "data_stream?": text })),
    ),
    respond: async (request) => {
      const indices = await selectedIndices(request, "read", { expand_wildcards: "open" });
      return eachIndexInSteps(indices, function* (index) {
        return {
          aliases: yield* aliasesOf(index, () => true),
          mappings: yield* shownMapping(index.mappings),
          ...(yield* settingsBody(index, request.query, () => true)),
          ...(index.stream && { data_stream: index.stream.name }),
        };
      });
    },
  }),
  changeRoute({
    methods: ["PUT"],
    paths: ["/:index"],
    operation: "CreateIndex",
    summary: "Create an index",
    parameters: [waitParameter],
    body: optionalBody(object(indexParts)),
    response: responseBody("IndexCreated", object({ ...shardsAcknowledged, index: text })),
    respond: createIndex,
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/:index"],
    operation: "DeleteIndex",
    summary: "Delete indices",
    parameters: selectionParameters,
    response: acknowledged,
    respond: removeIndices,
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/:index/_open"],
    operation: "OpenIndex",
    summary: "Open indices",
    parameters: [
      ...selectionParameters,
      waitParameter,
      "wait_for_completion",
      "task_execution_timeout",
    ],
    response: responseBody("ShardsAcknowledged", object(shardsAcknowledged)),
    respond: openIndices,
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/:index/_close"],
    operation: "CloseIndex",
    summary: "Close indices",
    parameters: [...selectionParameters, waitParameter],
    response: responseBody(
      "IndicesClosed",
      object({ ...shardsAcknowledged, indices: mapOf(object({ closed: flag })) }),
    ),
    respond: closeIndices,
  }),
];

async function createIndex(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const name = change.part("index");
  requireCreatable(name, change, deps);
  const copiesMin = copiesMinOf(change.query);
  requireIndexFields(change.body);
  const { state } = deps.controlPlane.local();
  // The local state can be stale, so a rejection is confirmed with the newest state.
  if (nameProblem(name, state) !== undefined) requireFreeName(name, (await change.read()).state);
  const requested = await change.slicer.runAll(indexBodyOf(change.body, state));
  const providedName = change.part("givenName") || undefined;
  const waitMaxMs = durationMsOf(change.query, "timeout");
  const index = { name, asked: requested, copiesMin, providedName, waitMaxMs };
  const isActive = await addIndex(index, change, deps);
  return { acknowledged: true, shards_acknowledged: copiesMin === 0 || isActive, index: name };
}

/**
 * Returns true if the copies of the new index became active in time.
 *
 * @throws MasterError or RestError
 */
export async function addIndex(
  index: NewIndex,
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<boolean> {
  const { state: local } = deps.controlPlane.local();
  requireAllowedParts(index, limitOfChange(change, deps));
  const warnings = await change.slicer.runAll(
    requireValidMergedMapping(index.name, index.asked, local),
  );
  const checkAliases: NewIndex["checkAliases"] = ({ aliases, mappings }, state) => {
    let tree: JsonObject | undefined;
    const mapping = (): JsonObject => (tree ??= fieldsTreeOf(mappings));
    // Checks only the filters in the request, not those from templates, because earlier releases
    // stored filters in templates without checking them.
    const filters = Object.keys(aliases).map((name) => [name, index.asked.aliases[name] ?? ""]);
    const checked = Object.fromEntries(filters) as Readonly<Record<string, string>>;
    return requireNewAliases({ index: index.name, aliases: checked, mapping }, state);
  };
  try {
    const created = await makeIndex({ ...index, checkAliases }, change.context, deps);
    change.warn([...created.warnings, ...warnings]);
    return created.shards_acknowledged === true;
  } catch (thrown) {
    const error = withoutForbiddenNames(thrown, limitOfChange(change, deps));
    throw aliasConflictOf(error) ?? error;
  }
}

async function removeIndices(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { state } = await change.read();
  const expression = change.part("index");
  requireExplicitIndexNames(expression, state);
  const steps = selectNamedIndices(expression, change.query, state);
  const indices = await change.slicer.runAll(steps);
  requireUnblocked(indices, "delete");
  for (const index of indices) throwIfRejected(streamWriterProblem(index, "deleted"));
  await changeEach(indices, deps.clock, async ({ name, uuid }) => {
    const request = { index_name: name, expected_index_uuid: uuid };
    try {
      await deps.api.call("DeleteIndex", request, change.context);
    } catch (thrown) {
      // If several indices are selected, it is no error that another request has just deleted one.
      if (indices.length === 1 || !hasErrorCode(thrown, "index_not_found")) throw thrown;
    }
  });
  return { acknowledged: true };
}

async function openIndices(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const isAwaited = change.query["wait_for_completion"] !== "false";
  const copiesMin = copiesMinOf(change.query);
  const indices = await indicesToChange(change, "closed", deps);
  await changeEach(indices, deps.clock, ({ name, uuid }) => {
    const request = { index_name: name, expected_index_uuid: uuid };
    return deps.api.call("OpenIndex", request, change.context);
  });
  const isActive = isAwaited && (await areCopiesActive(indices, copiesMin, change, deps));
  return { acknowledged: true, shards_acknowledged: isActive };
}

async function closeIndices(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const copiesMin = copiesMinOf(change.query);
  const selected = await indicesToChange(change, "open", deps);
  const indices = selected.filter(({ state }) => state === "open");
  for (const index of indices) throwIfRejected(streamWriterProblem(index, "closed"));
  await changeEach(indices, deps.clock, ({ name, uuid }) => {
    const request = { index_name: name, expected_index_uuid: uuid };
    return deps.api.call("CloseIndex", request, change.context);
  });
  // Closing an index does not unassign its copies, so they are checked without waiting.
  const isActive = indices.every((index) => hasActiveCopies(index, copiesFor(copiesMin, index)));
  const closed = indices.map(({ name }) => [name, { closed: true }] as const);
  return {
    acknowledged: true,
    shards_acknowledged: isActive && indices.length > 0,
    indices: Object.fromEntries(closed),
  };
}

async function indicesToChange(
  change: ChangeRequest,
  defaultWildcards: IndexRecord["state"],
  deps: HttpDeps,
): Promise<readonly IndexRecord[]> {
  requireExplicitIndexNames(change.part("index"), deps.controlPlane.local().state);
  const view = await change.read();
  // A data stream can be opened as a whole, but its write index cannot be closed.
  const selection = { ...change, view, hasStreams: defaultWildcards === "closed" };
  return selectedIndices(selection, "write", { expand_wildcards: defaultWildcards });
}

/**
 * Waits until each shard of the indices has `copiesMin` active copies. Returns false if that does
 * not happen in time.
 */
export async function areCopiesActive(
  indices: readonly Pick<IndexRecord, "name" | "uuid" | "settings">[],
  copiesMin: number | "all",
  { query, context }: Pick<ChangeRequest, "query" | "context">,
  deps: HttpDeps,
): Promise<boolean> {
  if (copiesMin === 0) return true;
  const waitMs = Math.min(durationMsOf(query, "timeout") ?? Infinity, activeShardsWaitMaxMs);
  const deadlineMs = Math.min(deps.clock.monotonicMs() + waitMs, context.deadlineMs);
  const limits = { signal: context.signal, deadlineMs };
  let isActive = true;
  await changeEach(indices, deps.clock, async (index) => {
    const { name: indexName, uuid: indexUuid } = index;
    const awaited = { indexName, indexUuid, copiesMin: copiesFor(copiesMin, index) };
    isActive = (await waitForActiveShards(awaited, limits, deps)) && isActive;
  });
  return isActive;
}

function copiesFor(copiesMin: number | "all", { settings }: Pick<IndexRecord, "settings">): number {
  return copiesMin === "all" ? settings.numberOfReplicas + 1 : copiesMin;
}

export function copiesMinOf(query: Query): number | "all" {
  const given = query[waitParameter] ?? "1";
  if (given === "all") return given;
  if (/^\d{1,4}$/.test(given)) return Number(given);
  const text = `invalid value [${given}] for [${waitParameter}]; use a number of copies or [all]`;
  const cause = { type: "number_format_exception", reason: `[${given}] is not a number` };
  const details = /^-\d+$/.test(given) ? {} : { caused_by: cause };
  throw illegalArgument(text, details);
}

/** @throws MasterError or RestError for an invalid name, or one that exists. */
export function requireFreeName(name: string, state: ClusterState): void {
  const problem = nameProblem(name, state);
  if (problem !== undefined) throw problem;
}

function nameProblem(name: string, state: ClusterState): Error | undefined {
  const existing = state.indices.get(name);
  if (existing !== undefined) {
    const { uuid: indexUuid } = existing;
    const text = `index [${name}/${indexUuid}] already exists`;
    return new MasterError("index_already_exists", text, { index: name, indexUuid });
  }
  if (isStream(state, name)) {
    // A data node recognizes the words about the template, and then writes to the stream.
    return illegalArgument(
      `cannot create index [${name}], because a data stream has that name, and its template ` +
        "creates data streams only; choose another name",
    );
  }
  const isAlias = indexNamesOfAlias(state, name).length > 0;
  const problem = isAlias
    ? `Invalid index name [${name}], already exists as alias`
    : indexNameProblem("index", name)?.message;
  if (problem === undefined) return undefined;
  const details = { index: name, index_uuid: "_na_" };
  return new RestError(400, "invalid_index_name_exception", problem, details);
}

function requireIndexFields(body: unknown): JsonObject {
  const fields = objectAt(body ?? {}, "request body");
  requireKnown(fields, ["settings", "mappings", "aliases"], "");
  if (fields["settings"] !== undefined) objectAt(fields["settings"], "settings");
  return fields;
}

/** @throws MasterError or RestError */
export function* indexBodyOf(body: unknown, state: ClusterState): Steps<RequestedIndex> {
  const { settings = {}, mappings = {}, aliases = {} } = requireIndexFields(body);
  yield* requireSmallIndexParts({ settings, aliases });
  const flat = indexSettingsOf(settings, "settings");
  yield;
  const named = withEmptyForNull(newSettings(flat));
  yield;
  const parsedAliases = parseAliases(objectAt(aliases ?? {}, "aliases"));
  requireExactFilters(Object.values(parsedAliases.aliases), state);
  return {
    settings: { fields: {}, named },
    mappings: mappingsFor(yield* newMappingOf(objectAt(mappings ?? {}, "mappings")), state),
    ...parsedAliases,
  };
}

/**
 * Returns the mappings in the format of older releases (a map of fields) if some master does not
 * support the feature `mappings` yet, and the conversion loses nothing.
 */
function mappingsFor(text: string, state: ClusterState): Mappings {
  if (text === "{}") return {};
  if (isEnabled(state, "mappings")) return text;
  const fields = toFieldMappings(text);
  return mappingText(toMappingTree(fields)) === text ? fields : text;
}

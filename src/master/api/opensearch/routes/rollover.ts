/**
 * `/{alias}/_rollover`: creates an index that replaces the write index of an alias or a data
 * stream. One log entry both creates the index and changes the alias.
 */
import { MasterError } from "../../../../common/base/errors.js";
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { writeIndexOf } from "../../../state/commands/rollover.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { isEnabled } from "../../../state/versions.js";
import { makeIndex } from "../../operations/indices.js";
import { nextIndex, requireAliasNotInTemplate } from "../../operations/streams/next-index.js";
import { indexTotals } from "../../rest/stats.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { rolloverBodyOf, type IndexAmounts } from "../requests/rollover-conditions.js";
import { changeRoute, type ApiRoute, type ChangeRequest, type HttpDeps } from "../../rest/route.js";
import {
  count,
  flag,
  indexParts,
  mapOf,
  object,
  optionalBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import {
  addIndex,
  areCopiesActive,
  copiesMinOf,
  indexBodyOf,
  requireFreeName,
  waitParameter,
} from "./indices.js";
import { limitIn } from "../../operations/limited-state.js";
import { withoutForbiddenNames } from "../requests/limited-changes.js";

export const rolloverRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["POST"],
    paths: ["/:index/_rollover", "/:index/_rollover/:newIndex"],
    operation: "CreateIndex",
    summary: "Create the next write index of an alias or a data stream, if a condition is met",
    parameters: ["dry_run", waitParameter],
    body: optionalBody(
      object({
        "conditions?": object({ "max_age?": text, "max_docs?": count, "max_size?": text }),
        ...indexParts,
      }),
    ),
    response: responseBody(
      "RolledOver",
      object({
        acknowledged: flag,
        shards_acknowledged: flag,
        old_index: text,
        new_index: text,
        rolled_over: flag,
        dry_run: flag,
        conditions: mapOf(flag),
      }),
    ),
    respond: rollOver,
  }),
];

async function rollOver(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { query, body } = change;
  const copiesMin = copiesMinOf(query);
  const { conditions, index: indexBody } = rolloverBodyOf(body);
  const { state } = await change.read();
  const alias = change.part("index");
  const limit = limitIn(state);
  limit?.require(alias);
  const old = oldIndexOf(alias, state);
  const target = { alias, index: old, givenName: change.part("newIndex") || undefined };
  const named = await change.slicer.runAll(nextIndex(state, target, deps.clock.wallMs()));
  const { name, stream } = named;
  if (stream === undefined) limit?.require(name);
  else requireOnlyConditions(indexBody, alias);
  requireFreeName(name, state);
  await change.slicer.runAll(requireAliasNotInTemplate(alias, named, state));
  const amounts = await amountsOf(old, change, deps);
  const results = conditions.map(
    (one) => [`[${one.name}: ${one.value}]`, one.isMet(amounts)] as const,
  );
  const isDryRun = flagOf(query, "dry_run");
  const isMet = results.length === 0 || results.some(([, result]) => result);
  const response = {
    acknowledged: false,
    shards_acknowledged: false,
    old_index: old.name,
    new_index: name,
    rolled_over: false,
    dry_run: isDryRun,
    conditions: Object.fromEntries(results),
  };
  if (isDryRun || !isMet) return response;
  const met = conditions
    .filter((condition) => condition.isMet(amounts))
    .map((condition) => [condition.name, condition.value] as const);
  const next = {
    ...named,
    asked: await change.slicer.runAll(indexBodyOf(indexBody, state)),
    // The creation does not wait for copies, because `areCopiesActive` does that below.
    copiesMin: 0,
    rollover: {
      alias,
      indexName: old.name,
      ...(isEnabled(state, "rolloverRecords") && { metConditions: Object.fromEntries(met) }),
    },
  };
  if (stream === undefined) await addIndex(next, change, deps);
  else {
    const created = await makeIndex(next, change.context, deps).catch((thrown: unknown) => {
      throw withoutForbiddenNames(thrown, limit);
    });
    change.warn(created.warnings);
  }
  const index = deps.controlPlane.local().state.indices.get(name);
  const isActive = index !== undefined && (await areCopiesActive([index], copiesMin, change, deps));
  return { ...response, acknowledged: true, shards_acknowledged: isActive, rolled_over: true };
}

function requireOnlyConditions(indexBody: JsonObject, stream: string): void {
  const field = Object.keys(indexBody).find((key) => Object.keys(indexBody[key] ?? {}).length > 0);
  if (field === undefined) return;
  const text =
    `the rollover of data stream [${stream}] cannot have [${field}]; ` +
    "change its index template instead";
  throw new MasterError("invalid_argument", text, { stream });
}

function oldIndexOf(alias: string, state: ClusterState): IndexRecord {
  const writeIndex = writeIndexOf(state, alias);
  if (writeIndex !== undefined) return writeIndex;
  const problem = state.indices.has(alias)
    ? "is a [concrete index] but one of [alias,data_stream] was expected"
    : indexNamesOfAlias(state, alias).length === 0
      ? "does not exist"
      : "does not point to a write index; set is_write_index on one of its indices";
  throw new MasterError("invalid_argument", `rollover target [${alias}] ${problem}`, { alias });
}

/** A primary that does not respond counts with its last report, or as empty. */
async function amountsOf(
  index: IndexRecord,
  { context }: ChangeRequest,
  deps: HttpDeps,
): Promise<IndexAmounts> {
  const totals = indexTotals(index, await deps.stats.freshShards([index.name], context));
  const { docsCount = 0, bytes = 0 } = totals?.primaries ?? {};
  // An index without documents counts as 0 bytes, because OpenSearch counts only the size of
  // documents.
  return {
    ageMs: deps.controlPlane.nowMs() - index.createdAtMs,
    docsCount,
    bytes: docsCount === 0 ? 0 : bytes,
  };
}

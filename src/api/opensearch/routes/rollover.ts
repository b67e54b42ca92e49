/**
 * `/{alias}/_rollover`: creates an index that replaces the write index of an alias. One log entry
 * both creates the index and changes the alias.
 */
import { MasterError } from "../../../base/errors.js";
import type { Steps } from "../../../base/steps.js";
import { templateFor } from "../../../state/indices/apply-templates.js";
import { writeIndexOf } from "../../../state/commands/rollover.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../state/model/model.js";
import { isEnabled } from "../../../state/versions.js";
import { providedNameKey } from "../../operations/indices.js";
import { resolveNames } from "../../../rest/dated-names.js";
import { indexTotals } from "../../rest/stats.js";
import { flagOf } from "../../../rest/parameters.js";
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

export const rolloverRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["POST"],
    paths: ["/:index/_rollover", "/:index/_rollover/:newIndex"],
    operation: "CreateIndex",
    summary: "Create an index that replaces the write index of an alias, if a condition is met",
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
  const old = oldIndexOf(alias, state);
  const providedName = change.part("newIndex") || nextName(old, deps);
  const name = resolveNames(providedName, deps.clock.wallMs());
  requireFreeName(name, state);
  await change.slicer.runAll(requireAliasNotInTemplate(alias, name, state));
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
    name,
    asked: await change.slicer.runAll(indexBodyOf(indexBody, state)),
    // `addIndex` does not wait for copies, because `areCopiesActive` does that below.
    copiesMin: 0,
    providedName: providedName === name ? undefined : providedName,
    rollover: {
      alias,
      indexName: old.name,
      ...(isEnabled(state, "rolloverRecords") && { metConditions: Object.fromEntries(met) }),
    },
  };
  await addIndex(next, change, deps);
  const index = deps.controlPlane.local().state.indices.get(name);
  const isActive = index !== undefined && (await areCopiesActive([index], copiesMin, change, deps));
  return { ...response, acknowledged: true, shards_acknowledged: isActive, rolled_over: true };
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

/**
 * Returns the name of the old index with its number increased by one and padded to six digits. If
 * the old name was given with date math, the result keeps the date math, so the new index gets the
 * current date.
 *
 * @throws MasterError if the name does not end with a number.
 */
function nextName({ name, settings }: IndexRecord, { clock }: Pick<HttpDeps, "clock">): string {
  const provided = settings.custom[providedNameKey] ?? name;
  const [, start, number, end] = /^(.*-)(\d+)(>?)$/.exec(provided) ?? [];
  if (start !== undefined && /-\d+$/.test(resolveNames(provided, clock.wallMs()))) {
    return `${start}${String(BigInt(number ?? "0") + 1n).padStart(6, "0")}${end ?? ""}`;
  }
  const text =
    `index name [${name}] does not match pattern '^.*-\\d+$'; name the new index in the path: ` +
    "POST /{alias}/_rollover/{new_index}";
  throw new MasterError("invalid_argument", text);
}

function* requireAliasNotInTemplate(alias: string, name: string, state: ClusterState): Steps<void> {
  if (!Object.hasOwn((yield* templateFor(name, state)).aliases, alias)) return;
  const text =
    `Rollover alias [${alias}] can point to multiple indices, because a template adds it to ` +
    `[${name}]; remove it from the template`;
  throw new MasterError("invalid_argument", text, { alias });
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

/**
 * Selects the indices of the cluster state that a request names (index-expressions.ts), and checks
 * their blocks, such as `read_only`, as OpenSearch does.
 */
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import type { Steps } from "../../../../common/base/steps.js";
import { writeIndexOf } from "../../../state/commands/rollover.js";
import { indexNamesOfAlias } from "../../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { catalogOf } from "../../operations/index-catalog.js";
import { nextIteration } from "../../slicer.js";
import { indexChangesCountMax, longValidationMs } from "../../limits.js";
import { RestError } from "../../../../common/rest/errors.js";
import { selectNames } from "../../../../common/rest/index-expressions.js";
import { LazyJson, membersInSteps } from "../../../../common/rest/lazy-json.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import type { ReadRequest, RouteResponse } from "../../rest/route.js";
import { limitIn } from "../../operations/limited-state.js";

interface Selection extends Pick<ReadRequest, "view" | "part" | "query" | "slicer"> {
  /** False for a route that does not accept data streams. */
  readonly hasStreams?: boolean;
}

/**
 * Selects the indices that the path of a request names, or all indices if it names none, sorted by
 * name. `defaults` has values for parameters that the request omits.
 *
 * @throws MasterError or RestError, also if one of the indices has a block that rejects `access`
 */
export async function selectedIndices(
  { view: { state }, part, query, slicer, hasStreams }: Selection,
  access: Access = "none",
  defaults: Query = {},
): Promise<readonly IndexRecord[]> {
  const expression = part("index") || "_all";
  const indices = await slicer.runAll(
    selectIndices(expression, { ...defaults, ...query }, state, hasStreams),
  );
  requireUnblocked(indices, access);
  return indices;
}

/**
 * Like {@link selectedIndices}, but patterns match only open indices.
 *
 * @throws MasterError or RestError if a named index does not exist or is closed
 */
export async function selectedOpenIndices(
  request: ReadRequest,
  access?: Access,
): Promise<readonly IndexRecord[]> {
  const query = { ...request.query, expand_wildcards: "open" };
  return withoutClosed(await selectedIndices({ ...request, query }, access));
}

/** @throws RestError if an index is closed, unless `query` sets `ignore_unavailable` */
export function withoutClosed(
  indices: readonly IndexRecord[],
  query: Query = {},
): readonly IndexRecord[] {
  const closed = indices.find(({ state }) => state === "closed");
  if (closed === undefined) return indices;
  if (flagOf(query, "ignore_unavailable")) return indices.filter(({ state }) => state === "open");
  const details = { index: closed.name, index_uuid: closed.uuid };
  throw new RestError(400, "index_closed_exception", "closed", details);
}

export function eachIndexInSteps(
  indices: readonly IndexRecord[],
  toBody: (index: IndexRecord) => Steps<object | undefined>,
): RouteResponse {
  return { body: new LazyJson("{}", membersInSteps(indices, toBody)) };
}

/** Calls `change` for each item, for at most `indexChangesCountMax` items at the same time. */
export async function changeEach<T>(
  items: readonly T[],
  clock: Clock,
  change: (item: T) => Promise<unknown>,
): Promise<void> {
  // A batch that changes nothing ends without a pause, so the time adds up across batches.
  let busyMs = 0;
  for (let from = 0; from < items.length; from += indexChangesCountMax) {
    const batch = items.slice(from, from + indexChangesCountMax);
    const started: Promise<unknown>[] = [];
    for (const item of batch) {
      const startMs = clock.monotonicMs();
      const changed = change(item);
      started.push(changed);
      // A failure during a pause is reported after the loop.
      changed.catch(() => undefined);
      busyMs += clock.monotonicMs() - startMs;
      if (busyMs <= longValidationMs) continue;
      await nextIteration();
      busyMs = 0;
    }
    await Promise.all(started);
  }
}

/**
 * Selects indices by name, alias, data stream or pattern, and yields so that other work can run.
 *
 * @throws MasterError or RestError
 */
export function* selectIndices(
  expression: string,
  query: Query,
  state: ClusterState,
  hasStreams = true,
): Generator<undefined, readonly IndexRecord[]> {
  const scope = { catalog: catalogOf(state), hasAliases: true, hasStreams, limit: limitIn(state) };
  return recordsOf(yield* selectNames(expression, query, scope), state);
}

/**
 * Selects indices by their own names, for requests that delete them or change their aliases:
 * naming an alias is an error, and patterns do not match aliases.
 *
 * @throws MasterError or RestError
 */
export function* selectNamedIndices(
  expression: string,
  query: Query,
  state: ClusterState,
): Generator<undefined, readonly IndexRecord[]> {
  const scope = { catalog: catalogOf(state), hasAliases: false, limit: limitIn(state) };
  return recordsOf(yield* selectNames(expression, query, scope), state);
}

function recordsOf(names: readonly string[], state: ClusterState): readonly IndexRecord[] {
  return names.flatMap((name) => state.indices.get(name) ?? []);
}

/**
 * Returns the write index of an alias. Returns any other name unchanged.
 *
 * @throws MasterError `invalid_argument` if the alias has no write index.
 */
export function writeIndexNameOf(name: string, state: ClusterState): string {
  if (state.indices.has(name) || indexNamesOfAlias(state, name).length === 0) return name;
  const writer = writeIndexOf(state, name);
  if (writer !== undefined) return writer.name;
  const text = `no write index is defined for alias [${name}]; set is_write_index on one index`;
  throw new MasterError("invalid_argument", text, { alias: name });
}

/** Omits the alias that represents the data stream of the index. */
export function shownAliasNames({ aliases, stream }: IndexRecord): string[] {
  const names = Object.keys(aliases);
  return stream === undefined ? names : names.filter((name) => name !== stream.name);
}

export function matcherOf(expression: string): (name: string) => boolean {
  if (expression === "" || expression === "_all") return () => true;
  const parts = new Set(expression.split(","));
  const matchers = [...parts].filter((part) => part.includes("*")).map(globOf);
  return (name) => parts.has(name) || matchers.some((matches) => matches(name));
}

export function plainNames(expression: string): readonly string[] {
  const names = expression.split(",");
  return names.filter((name) => name !== "" && name !== "_all" && !name.includes("*"));
}

/**
 * The access that a request needs to the metadata of an index: its settings, mappings and aliases.
 * No block rejects `none`.
 */
export type Access = "none" | "read" | "write" | "delete";

interface Block {
  readonly key: string;
  readonly description: string;
  readonly rejects: readonly Access[];
}

const readOnlyAllowDelete: Block = {
  key: "index.blocks.read_only_allow_delete",
  description:
    "TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has " +
    "read-only-allow-delete block",
  rejects: ["write"],
};
const blocks: readonly Block[] = [
  {
    key: "index.blocks.metadata",
    description: "FORBIDDEN/9/index metadata (api)",
    rejects: ["read", "write", "delete"],
  },
  {
    key: "index.blocks.read_only",
    description: "FORBIDDEN/5/index read-only (api)",
    rejects: ["write", "delete"],
  },
  readOnlyAllowDelete,
  { key: "index.blocks.delete", description: "FORBIDDEN/index delete (api)", rejects: ["delete"] },
];

/** @throws RestError `cluster_block_exception` for the first index that blocks `access`. */
export function requireUnblocked(indices: readonly IndexRecord[], access: Access): void {
  const rejecting = blocks.filter(({ rejects }) => rejects.includes(access));
  for (const { name, settings } of indices) {
    const first = rejecting.find(({ key }) => settings.custom[key] === "true");
    if (first === undefined) continue;
    const found = rejecting.filter(({ key }) => settings.custom[key] === "true");
    const list = found.map(({ description }) => description).join(", ");
    const text =
      `index [${name}] blocked by: [${list}]; to remove the block, set only [${first.key}] to ` +
      "null with PUT /{index}/_settings";
    const status = found.every((block) => block === readOnlyAllowDelete) ? 429 : 403;
    throw new RestError(status, "cluster_block_exception", text);
  }
}

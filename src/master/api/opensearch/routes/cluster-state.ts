/**
 * `/_cluster/state`: the cluster state in OpenSearch's format, filtered by part (metric) and index.
 * Large parts are generated while they are sent.
 */
import { parseJsonSteps } from "../../../../common/base/exact-number.js";
import { isLongerThan, smallJsonLength } from "../../../../common/base/large-json.js";
import { runToEnd, type Steps } from "../../../../common/base/steps.js";
import type { ReadView } from "../../../cluster/control-plane.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { isBlockOn } from "../../../state/settings/protections.js";
import { protectiveSettings } from "../../../../common/model/settings-table.js";
import { awaitState } from "../../await-state.js";
import { healthWaitDefaultMs, healthWaitMaxMs } from "../../limits.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import {
  expandWildcardsOf,
  selectionParameters,
} from "../../../../common/rest/index-expressions.js";
import { selectIndices, shownAliasNames } from "../requests/index-selection.js";
import {
  lazyIfLarge,
  membersInSteps,
  compactText,
  LazyJson,
  TextRun,
  chained,
  lazyObject,
  type Member,
  type Step,
} from "../../../../common/rest/lazy-json.js";
import { attributesOf, listedNodes, type ListedNode } from "../responses/node-list.js";
import { durationMsOf, flagOf, type Query } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute, type HttpDeps, type ReadRequest } from "../../rest/route.js";
import {
  count,
  flag,
  listOf,
  mapOf,
  object,
  open,
  orNull,
  responseBody,
  text,
} from "../../rest/schema.js";
import { openSearchSettingsOf, shownSettings } from "../responses/settings.js";
import { shownMapping } from "../responses/shown-mappings.js";
import { routingNodes, routingTable } from "../responses/shard-routing.js";
import { shownExclusions } from "./voting-exclusions.js";
import { publicUuidOf } from "../../../../common/model/adopted-cluster.js";
import { repositoriesBody } from "./repositories.js";
import { streamMembers } from "./data-streams.js";

/** In the order of the response. */
const metrics = [
  "version",
  "master_node",
  "cluster_manager_node",
  "blocks",
  "nodes",
  "metadata",
  "routing_table",
  "routing_nodes",
  "customs",
] as const;
type StateMetric = (typeof metrics)[number];

interface StateSelection {
  readonly metrics: ReadonlySet<StateMetric>;
  readonly indices: readonly IndexRecord[];
  readonly isFiltered: boolean;
  readonly query: Query;
}

const copy = object({
  state: text,
  primary: flag,
  node: orNull(text),
  relocating_node: orNull(text),
  shard: count,
  index: text,
  "allocation_id?": open,
  "unassigned_info?": open,
});

export const clusterStateRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_cluster/state", "/_cluster/state/:metric", "/_cluster/state/:metric/:indices"],
    summary: "The cluster state, by part: _all, version, nodes, metadata, routing_table, ...",
    parameters: [
      ...selectionParameters,
      "metric",
      "indices",
      "flat_settings",
      "wait_for_metadata_version",
      "wait_for_timeout",
    ],
    response: responseBody(
      "ClusterState",
      object({
        "wait_for_timed_out?": flag,
        cluster_name: text,
        "cluster_uuid?": text,
        "version?": count,
        "state_uuid?": text,
        "master_node?": orNull(text),
        "cluster_manager_node?": orNull(text),
        "blocks?": open,
        "nodes?": mapOf(open),
        "metadata?": open,
        "routing_table?": object({
          indices: mapOf(object({ shards: mapOf(listOf(copy)) })),
        }),
        "routing_nodes?": object({ unassigned: listOf(copy), nodes: mapOf(listOf(copy)) }),
      }),
    ),
    respond: async (request, deps) => {
      const { query, part, slicer } = request;
      const version = awaitedVersion(query);
      const isTimedOut = !(await reachedVersion(version, request, deps));
      // After a wait, `request.view` may be outdated, so this reads the current local state.
      const view = version === undefined ? request.view : deps.controlPlane.local();
      const head: Member[] = [["cluster_name", view.state.clusterName]];
      if (version !== undefined) head.unshift(["wait_for_timed_out", isTimedOut]);
      if (isTimedOut) return { body: Object.fromEntries(head) };
      const metrics = metricsOf(part("metric") || "_all");
      const expression = part("indices") || "_all";
      const isFiltered = expression !== "_all";
      const needsIndices = indexMetrics.some((name) => metrics.has(name));
      const selection = selectIndices(expression, selectionQuery(query, isFiltered), view.state);
      const indices = needsIndices ? await slicer.runAll(selection) : [];
      const members = stateMembers(view, { metrics, indices, isFiltered, query }, deps);
      return { body: new LazyJson("{}", chained(head, members)) };
    },
  }),
];

/** Parts of the response that show only the indices that the request names. */
const indexMetrics: readonly StateMetric[] = ["metadata", "routing_table", "routing_nodes"];

/**
 * By default, patterns match only open indices and missing indices are skipped, as in OpenSearch.
 *
 * @throws MasterError `invalid_argument` if `expand_wildcards` is invalid, even when it is not used
 */
function selectionQuery(query: Query, isFiltered: boolean): Query {
  expandWildcardsOf(query);
  if (!isFiltered) return { expand_wildcards: "all" };
  return { expand_wildcards: "open", ignore_unavailable: "true", ...query };
}

/** Unknown names are ignored, as in OpenSearch. */
export function metricsOf(given: string): ReadonlySet<StateMetric> {
  const names = new Set(given.split(","));
  return new Set(names.has("_all") ? metrics : metrics.filter((name) => names.has(name)));
}

/** Yields the JSON fields of the state, except for the name of the cluster. */
export function* stateMembers(
  view: ReadView,
  selection: StateSelection,
  deps: Pick<HttpDeps, "memberAdmin" | "self" | "raftStatus" | "texts">,
): Generator<Step, undefined> {
  const { state, leader } = view;
  const { metrics: selected, indices } = selection;
  const parts: Readonly<Record<StateMetric, () => readonly Member[]>> = {
    version: () => [
      ["version", state.version],
      ["state_uuid", stateUuid(state)],
    ],
    master_node: () => [["master_node", leader.nodeId]],
    cluster_manager_node: () => [["cluster_manager_node", leader.nodeId]],
    blocks: () => [["blocks", blocksBody(view)]],
    nodes: () => [["nodes", nodesBody(listedNodes(view, deps))]],
    metadata: () => [["metadata", metadataBody(view, selection, deps)]],
    routing_table: () => [["routing_table", routingTable(indices, deps.texts)]],
    routing_nodes: () => {
      // As in OpenSearch, nodes without copies are listed only if the request also selects one of
      // the parts in `nodeMetrics`.
      const isListed = nodeMetrics.some((name) => selected.has(name));
      const nodes = isListed ? listedNodes(view, deps) : [];
      return [["routing_nodes", routingNodes(indices, nodes, deps.texts)]];
    },
    customs: () => [],
  };
  yield ["cluster_uuid", publicUuidOf(state)];
  for (const metric of metrics) {
    if (!selected.has(metric)) continue;
    yield undefined;
    yield* parts[metric]();
  }
}

const nodeMetrics: readonly StateMetric[] = ["nodes", "master_node", "cluster_manager_node"];

function awaitedVersion({ wait_for_metadata_version: given }: Query): number | undefined {
  if (given === undefined) return undefined;
  const version = /^[-+]?\d{1,16}$/.test(given) ? Number(given) : undefined;
  if (version !== undefined && version >= 1) return version;
  const text = `[wait_for_metadata_version] must be a positive integer, not [${given}]`;
  const cause = { type: "number_format_exception", reason: `[${given}] is not a number` };
  const details = version === undefined ? { caused_by: cause } : {};
  throw illegalArgument(text, details);
}

async function reachedVersion(
  minimum: number | undefined,
  { query, context, view }: ReadRequest,
  deps: HttpDeps,
): Promise<boolean> {
  const waitMs = durationMsOf(query, "wait_for_timeout") ?? healthWaitDefaultMs;
  if (minimum === undefined || view.state.version >= minimum) return true;
  if (waitMs === 0) return false;
  const deadlineMs = deps.clock.monotonicMs() + Math.min(waitMs, healthWaitMaxMs);
  const limits = { deadlineMs, signal: context.signal };
  const end = await awaitState(({ version }) => version >= minimum || undefined, limits, deps);
  return end.kind === "met";
}

/** The version identifies a state, because all members have the same state at the same version. */
function stateUuid({ clusterUuid, version }: ClusterState): string {
  return `${clusterUuid}.${String(version)}`;
}

const readAndWrite = ["read", "write"];
/**
 * Blocks that an index setting enables, with their numeric IDs in OpenSearch. Masters also report
 * the blocks 2 (no leader) and 4 (index closed), which have no setting.
 */
const blockDefinitions = [
  ["index.blocks.read_only", "5", "index read-only (api)", ["write", "metadata_write"]],
  ["index.blocks.read", "7", "index read (api)", ["read"]],
  ["index.blocks.write", "8", "index write (api)", ["write"]],
  ["index.blocks.metadata", "9", "index metadata (api)", ["metadata_read", "metadata_write"]],
  [
    "index.blocks.read_only_allow_delete",
    "12",
    "disk usage exceeded flood-stage watermark, index has read-only-allow-delete block",
    ["write", "metadata_write"],
  ],
] as const;

const { readOnly, readOnlyAllowDelete, createIndexBlock } = protectiveSettings;
const globalBlocks = [
  [readOnly, "6", "cluster read-only (api)", ["write", "metadata_write"]],
  [createIndexBlock, "10", "cluster create-index blocked (api)", ["create_index"]],
  [
    readOnlyAllowDelete,
    "13",
    "cluster read-only / allow delete (api)",
    ["write", "metadata_write"],
  ],
] as const;

/** Lists all blocked indices, even if the client has named others, as OpenSearch does. */
function blocksBody({ leader, state }: ReadView): LazyJson {
  const noLeader = { description: "no cluster-manager", retryable: true, levels: readAndWrite };
  const members: Member[] = [];
  const global = globalBlocks.filter(([row]) => isBlockOn(state, row)).map(blockMember);
  if (leader.nodeId === "") global.unshift(["2", noLeader]);
  if (global.length > 0) members.push(["global", Object.fromEntries(global)]);
  const found = [...state.indices.values()].filter(isBlocked);
  const blocked = found.map((index) => [index.name, blocksOf(index)] as const);
  if (blocked.length > 0) members.push(["indices", new LazyJson("{}", blocked)]);
  return new LazyJson("{}", members);
}

type Block = readonly [setting: unknown, id: string, description: string, levels: object];

function blockMember([, id, description, levels]: Block): [string, object] {
  return [id, { description, retryable: false, levels }];
}

function isBlocked({ state, settings }: IndexRecord): boolean {
  return state === "closed" || blockDefinitions.some(([key]) => settings.custom[key] === "true");
}

function blocksOf({ state, settings }: IndexRecord): object {
  const closed = { description: "index closed", retryable: false, levels: readAndWrite };
  const set = blockDefinitions.filter(([key]) => settings.custom[key] === "true");
  return {
    ...(state === "closed" ? { 4: closed } : {}),
    ...Object.fromEntries(set.map(blockMember)),
  };
}

function nodesBody(nodes: readonly ListedNode[]): object {
  return Object.fromEntries(
    nodes.map(({ id, address, record }) => [
      id,
      {
        name: id,
        ephemeral_id: record?.processUuid ?? "",
        transport_address: address,
        attributes: attributesOf(record),
      },
    ]),
  );
}

function metadataBody(
  { state }: ReadView,
  { indices, isFiltered, query }: StateSelection,
  { memberAdmin, raftStatus, texts }: Pick<HttpDeps, "memberAdmin" | "raftStatus" | "texts">,
): LazyJson {
  const members = memberAdmin?.known()?.members ?? [];
  const voters = members.filter(({ suffrage }) => suffrage === "voter").map(({ nodeId }) => nodeId);
  const clusterUuid = publicUuidOf(state);
  const form = flagOf(query, "flat_settings") ? "flat" : "nested";
  function* bodies(): Generator<Step, undefined> {
    for (const index of indices) {
      if (isLarge(index)) {
        yield [index.name, lazyIfLarge(yield* indexBody(index, query))];
        continue;
      }
      const members = indexMember(index, query);
      const part = `metadata/${form}/${index.name}`;
      // `texts` caches the JSON text of an index until the index changes.
      yield new TextRun(members, () => texts.get(part, [index], () => compactText("{}", members)));
    }
  }
  return new LazyJson("{}", [
    ["cluster_uuid", clusterUuid],
    // If the request names indices, OpenSearch reports false here, and omits templates and
    // tombstones.
    ["cluster_uuid_committed", clusterUuid !== "" && !isFiltered],
    [
      "cluster_coordination",
      {
        term: raftStatus?.().term ?? 0,
        last_committed_config: voters,
        last_accepted_config: voters,
        voting_config_exclusions: shownExclusions(state),
      },
    ],
    ["templates", isFiltered ? {} : templatesOf(state, "legacy")],
    ["indices", new LazyJson("{}", bodies())],
    ...(isFiltered ? [] : [...composableTemplateMembers(state), ...streamMembers(state)]),
    ["repositories", isFiltered ? {} : repositoriesBody(state, "_all")],
    ["index-graveyard", { tombstones: isFiltered ? [] : tombstonesOf(state) }],
  ]);
}

function composableTemplateMembers(state: ClusterState): readonly Member[] {
  return ["component", "index"].map((kind) => {
    const name = `${kind}_template`;
    return [name, lazyObject({ [name]: templatesOf(state, kind) })];
  });
}

function* indexMember(index: IndexRecord, query: Query): Generator<Member, undefined> {
  yield [index.name, lazyIfLarge(runToEnd(indexBody(index, query)))];
}

/** The text of a large index is not cached, because the cache builds a text without a pause. */
function isLarge({ mappings }: IndexRecord): boolean {
  return isLongerThan(mappings, 2 * smallJsonLength);
}

function* indexBody(index: IndexRecord, query: Query): Steps<object> {
  const { version, shards } = index;
  const mappings = yield* shownMapping(index.mappings);
  return {
    version,
    mapping_version: version,
    settings_version: version,
    aliases_version: version,
    routing_num_shards: index.settings.numberOfShards,
    state: index.state === "open" ? "open" : "close",
    settings: shownSettings(openSearchSettingsOf(index), query),
    mappings: Object.keys(mappings).length === 0 ? {} : { _doc: mappings },
    aliases: shownAliasNames(index).sort(),
    primary_terms: Object.fromEntries(
      shards.map(({ number, primaryTerm }) => [number, primaryTerm]),
    ),
    in_sync_allocations: Object.fromEntries(shards.map(({ number, inSync }) => [number, inSync])),
    rollover_info: rolloverInfo(index),
    system: false,
  };
}

function templatesOf({ templates }: ClusterState, kind: string): LazyJson {
  const found = templates.sortedValues().filter((one) => one.kind === kind);
  return new LazyJson(
    "{}",
    membersInSteps(found, ({ body }) => parseJsonSteps(body)),
  );
}

function tombstonesOf({ tombstones }: ClusterState): object[] {
  return tombstones.sortedValues().map(({ indexName, indexUuid, deletedAtMs }) => ({
    index: { index_name: indexName, index_uuid: indexUuid },
    delete_date_in_millis: deletedAtMs,
  }));
}

function rolloverInfo({ rollovers = {} }: IndexRecord): object {
  const entries = Object.entries(rollovers).map(([alias, { atMs, metConditions }]) => {
    const { max_docs: docsCount } = metConditions;
    const count = docsCount === undefined ? {} : { max_docs: Number(docsCount) };
    return [alias, { met_conditions: { ...metConditions, ...count }, time: atMs }] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * `/_cluster/health`: the health of the cluster or of some indices. Clients can wait for a status.
 */
import { MasterError } from "../../../../common/base/errors.js";
import type { ReadView } from "../../../cluster/control-plane.js";
import type { StateDelta } from "../../../state/changes.js";
import {
  clusterHealth,
  indexHealth,
  indexNamesOfAlias,
  isDelayed,
  shardHealth,
  type ShardTotals,
} from "../../../state/health.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  primaryOf,
  type ShardRecord,
} from "../../../../common/model/model.js";
import { scanMassLoss } from "../../../state/nodes/mass-loss.js";
import { allocationSettings } from "../../../state/settings/allocation-settings.js";
import { type Awaited, awaitState, type StateCheck } from "../../await-state.js";
import {
  callBudgetDefaultMs,
  healthWaitDefaultMs,
  healthWaitersMax,
  healthWaitMaxMs,
} from "../../limits.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { LazyJson, type Member } from "../../../../common/rest/lazy-json.js";
import { durationMsOf, flagOf, type Query } from "../../../../common/rest/parameters.js";
import {
  apiRoute,
  type ApiRoute,
  type HttpDeps,
  readModeOf,
  type RouteRequest,
  type RouteResponse,
} from "../../rest/route.js";
import {
  all,
  count,
  figure,
  flag,
  healthStatus,
  mapOf,
  object,
  open,
  text,
} from "../../rest/schema.js";
import { type Conditions, conditionsOf, statusRank } from "../requests/health-conditions.js";
import {
  expandWildcardsOf,
  selectionParameters,
} from "../../../../common/rest/index-expressions.js";
import { matcherOf, plainNames, selectIndices } from "../requests/index-selection.js";
import { awaitUpcomingMoves, coversUpcomingMoves } from "../requests/upcoming-moves.js";
import { limitIn, viewFor } from "../../operations/limited-state.js";
import type { ReadMode } from "../../read-policy.js";

const waitParameters = [
  "wait_for_status",
  "wait_for_nodes",
  "wait_for_active_shards",
  "wait_for_no_relocating_shards",
  "wait_for_no_initializing_shards",
  "wait_for_events",
] as const;

export const clusterHealthRoutes: readonly ApiRoute[] = [
  apiRoute({
    methods: ["GET"],
    paths: ["/_cluster/health", "/_cluster/health/:index"],
    permission: "read",
    summary: "Health of the cluster. Can wait for a status",
    parameters: [
      "index",
      "level",
      "timeout",
      "awareness_attribute",
      "ensure_node_weighed_in",
      ...waitParameters,
      ...selectionParameters,
    ],
    response: {
      name: "ClusterHealth",
      schema: object({
        cluster_name: text,
        status: healthStatus,
        timed_out: flag,
        ...all(
          count,
          `number_of_nodes number_of_data_nodes active_primary_shards active_shards
           relocating_shards initializing_shards unassigned_shards delayed_unassigned_shards
           number_of_pending_tasks number_of_in_flight_fetch task_max_waiting_in_queue_millis`,
        ),
        active_shards_percent_as_number: figure,
        "indices?": mapOf(open),
      }),
    },
    problemStatus: 408,
    respond: (deps) => {
      const waiters = { count: 0 };
      return (request) => respondHealth(request, deps, waiters);
    },
  }),
];

/** Unknown levels mean `cluster`, as in OpenSearch. @throws RestError */
function levelOf(query: Query, expression: string): string {
  const { level = "cluster", awareness_attribute: attribute } = query;
  const isByAttribute = level === "awareness_attributes";
  const problem =
    attribute !== undefined && !isByAttribute
      ? "awareness_attribute requires level=awareness_attributes"
      : isByAttribute && expression !== ""
        ? "level=awareness_attributes is only supported for the whole cluster; remove the index"
        : flagOf(query, "ensure_node_weighed_in") && !flagOf(query, "local")
          ? "ensure_node_weighed_in requires local=true"
          : undefined;
  if (problem === undefined) return level;
  throw invalidRequest(problem);
}

interface WaiterCount {
  count: number;
}

async function respondHealth(
  request: RouteRequest,
  deps: HttpDeps,
  waiters: WaiterCount,
): Promise<RouteResponse> {
  const { query, slicer, part } = request;
  const { clock, controlPlane, reader } = deps;
  const { signal } = request.context;
  const level = levelOf(query, part("index"));
  const conditions = conditionsOf(query);
  const timeoutMs = durationMsOf(query, "timeout") ?? healthWaitDefaultMs;
  // `timeout=-1` is parsed as Infinity, but for health it means no wait, as in OpenSearch.
  const waitMs = timeoutMs === Infinity ? 0 : Math.min(timeoutMs, healthWaitMaxMs);
  const startedMs = clock.monotonicMs();
  // With a timeout of 0, the request still needs time to read the state.
  const readMs = waitMs === 0 ? callBudgetDefaultMs : Math.min(waitMs, callBudgetDefaultMs);
  // A wait compares the states of the control plane, which have all indices.
  let whole = controlPlane.local();
  const read = async (mode: ReadMode, untilMs: number): Promise<ReadView> => {
    whole = await reader.read(mode, { deadlineMs: untilMs, signal });
    return viewFor(request.context.caller, whole, slicer);
  };
  let view = await read(readModeOf(query, deps), startedMs + readMs);
  let timedOut = false;
  const select = { expression: part("index") || "_all", query };
  let scope = await slicer.runAll(scopeOf(view.state, select));
  const deadlineMs = startedMs + waitMs;
  const { version } = view.state;
  while (!timedOut) {
    const isMet = conditionsTest(conditions, scope);
    if (isMet(view.state)) {
      if (!coversUpcomingMoves(query, deps)) break;
      const wait = { version, indexNames: scope?.names, deadlineMs };
      timedOut = !(await asWaiter(waiters, () => awaitUpcomingMoves(wait, request, deps)));
      view = await read("linearizable", clock.monotonicMs() + readMs);
      scope = await slicer.runAll(scopeOf(view.state, select));
      if (conditionsTest(conditions, scope)(view.state)) break;
      continue;
    }
    const isOutdated = outdatedTest(select.expression, whole.state);
    const check: StateCheck<true> = (state, delta) =>
      (scope !== undefined && isOutdated(state, delta)) || isMet(state) || undefined;
    const isLate = deadlineMs <= clock.monotonicMs();
    const wait = (): Promise<Awaited<true>> => awaitState(check, { deadlineMs, signal }, deps);
    timedOut = isLate || (await asWaiter(waiters, wait)).kind !== "met";
    view = await read("local", deadlineMs);
    scope = await slicer.runAll(scopeOf(view.state, select));
  }
  const totals = await slicer.runAll(totalsOf(view.state, scope));
  const nowMs = controlPlane.nowMs();
  const delayed = await slicer.runAll(countDelayed(view.state, scope, totals, nowMs));
  const isReadable = flagOf(query, "human");
  const members = healthMembers(view, { totals, delayed, timedOut, isReadable });
  if (level === "indices" || level === "shards") {
    const indices = indexMembers(view.state, scope, level === "shards");
    members.push(["indices", new LazyJson("{}", indices)]);
  } else if (level === "awareness_attributes") {
    const attribute = query["awareness_attribute"];
    members.push([level, await slicer.runAll(awarenessHealth(view.state, attribute))]);
  }
  return { status: timedOut ? 408 : 200, body: new LazyJson("{}", members) };
}

async function asWaiter<T>(waiters: WaiterCount, wait: () => Promise<T>): Promise<T> {
  if (waiters.count >= healthWaitersMax) {
    throw new MasterError("overloaded", "too many health requests are waiting; try again");
  }
  waiters.count += 1;
  try {
    return await wait();
  } finally {
    waiters.count -= 1;
  }
}

interface NamedIndices {
  /** Includes missing names, because a client can wait for an index before it is created. */
  readonly names: readonly string[];
  /**
   * Indices that must exist, because the request names them directly or by an alias, not by a
   * pattern.
   */
  readonly required: ReadonlySet<string>;
  /** True if no index matches and `allow_no_indices` is false, which makes the status red. */
  readonly isForbidden: boolean;
}

/**
 * The selected indices. Undefined means all indices, for which `clusterHealth` already has the
 * totals.
 */
type Scope = NamedIndices | undefined;

function* scopeOf(
  state: ClusterState,
  { expression, query }: { readonly expression: string; readonly query: Query },
): Generator<undefined, Scope> {
  const kinds = expandWildcardsOf(query, new Set(["all"]));
  const isAll = kinds.has("all") && (expression === "_all" || expression === "*");
  if (isAll && limitIn(state) === undefined) return undefined;
  const lenient = { ignore_unavailable: "true", expand_wildcards: [...kinds].join(",") };
  const found = yield* selectIndices(expression, lenient, state);
  // A name that begins with `-` is an exclusion, never the name of an index.
  const given = plainNames(expression)
    .filter((name) => !name.startsWith("-"))
    .flatMap((name) => (state.indices.has(name) ? name : aliasIndicesOrName(state, name)));
  const missing = given.filter((name) => !state.indices.has(name));
  // As in OpenSearch, if an index is missing and `ignore_unavailable` is false, the existing
  // indices are left out, so all shard counts are 0.
  const isStrict = query["ignore_unavailable"] === "false" && missing.length > 0;
  const names = isStrict ? missing : [...found.map(({ name }) => name), ...missing].sort();
  const required = new Set(names.filter((name) => given.includes(name)));
  const isForbidden = names.length === 0 && query["allow_no_indices"] === "false";
  return { names, required, isForbidden };
}

/** Returns a test for changes after which `expression` may select other indices than in `basis`. */
function outdatedTest(
  expression: string,
  basis: ClusterState,
): (state: ClusterState, delta: StateDelta | undefined) => boolean {
  const matches = matcherOf(expression.replaceAll(",-", ","));
  const isNamed = (index: IndexRecord | undefined): boolean =>
    index !== undefined && [index.name, ...Object.keys(index.aliases)].some(matches);
  return (state, delta) =>
    delta?.changes.some((one) => one.kind === "index" && [one.before, one.after].some(isNamed)) ??
    state.indices !== basis.indices;
}

function aliasIndicesOrName(state: ClusterState, name: string): readonly string[] {
  const members = indexNamesOfAlias(state, name);
  return members.length === 0 ? [name] : members;
}

function* recordsOf(state: ClusterState, scope: Scope): Generator<IndexRecord, undefined> {
  for (const name of scope?.names ?? state.indices.sortedKeys()) {
    const record = state.indices.get(name);
    if (record !== undefined) yield record;
  }
}

/**
 * Returns a function that tests whether a state meets the conditions. Every waiting request calls
 * it after every change of the state. Each call begins with the index that did not meet the
 * conditions last time, because that index usually still does not.
 */
function conditionsTest(conditions: Conditions, scope: Scope): (state: ClusterState) => boolean {
  const { ofTotals, activeShardsMin, ofNodes } = conditions;
  const isMetBy = (totals: ShardTotals): boolean => ofTotals.every((isMet) => isMet(totals));
  const { names = [], required = new Set<string>() } = scope ?? {};
  const hasConditions = ofTotals.length > 0 || activeShardsMin > 0 || required.size > 0;
  let position = 0;
  return (state) => {
    const cluster = clusterHealth(state);
    if (!ofNodes(cluster.numberOfNodes)) return false;
    if (scope === undefined) return isMetBy(cluster) && cluster.activeShards >= activeShardsMin;
    if (scope.isForbidden && !isMetBy({ ...noShards, status: "RED" })) return false;
    if (!hasConditions) return true;
    let activeShards = 0;
    for (let tested = 0; tested < names.length; tested += 1) {
      const name = names[position] ?? "";
      const records = recordsNamed(name, state);
      if (records.length === 0 && required.has(name)) return false;
      for (const totals of records.map(indexHealth)) {
        if (!isMetBy(totals)) return false;
        activeShards += totals.activeShards;
      }
      position = (position + 1) % names.length;
    }
    return activeShards >= activeShardsMin;
  };
}

/** Resolves an index or an alias: a name that was missing at first can be created as either. */
function recordsNamed(name: string, state: ClusterState): readonly IndexRecord[] {
  const record = state.indices.get(name);
  if (record !== undefined) return [record];
  return indexNamesOfAlias(state, name).flatMap((one) => state.indices.get(one) ?? []);
}

const noShards: ShardTotals = {
  status: "GREEN",
  redShards: 0,
  activePrimaryShards: 0,
  activeShards: 0,
  relocatingShards: 0,
  initializingShards: 0,
  unassignedShards: 0,
  awaitedShards: 0,
  totalShards: 0,
};

function* totalsOf(state: ClusterState, scope: Scope): Generator<undefined, ShardTotals> {
  if (scope === undefined) return clusterHealth(state);
  const isMissing = [...scope.required].some((name) => !state.indices.has(name));
  const totals = { ...noShards };
  if (isMissing || scope.isForbidden) totals.status = "RED";
  for (const record of recordsOf(state, scope)) {
    const counts = indexHealth(record);
    if (statusRank[counts.status] > statusRank[totals.status]) totals.status = counts.status;
    totals.redShards += counts.redShards;
    totals.activePrimaryShards += counts.activePrimaryShards;
    totals.activeShards += counts.activeShards;
    totals.relocatingShards += counts.relocatingShards;
    totals.initializingShards += counts.initializingShards;
    totals.unassignedShards += counts.unassignedShards;
    totals.awaitedShards += counts.awaitedShards;
    totals.totalShards += counts.totalShards;
    yield;
  }
  return totals;
}

/**
 * Counts the replicas whose allocation is delayed because their node may return, whether it was
 * lost alone or in a mass loss (many nodes at once). Only replicas whose node has left
 * (`awaitedShards`) can be delayed, so the scan ends after the last of them.
 */
function* countDelayed(
  state: ClusterState,
  scope: Scope,
  totals: ShardTotals,
  nowMs: number,
): Generator<undefined, number> {
  let { awaitedShards: remaining } = totals;
  let delayed = 0;
  if (remaining === 0) return delayed;
  const isDelayedByMassLoss = yield* scanMassLoss(state, nowMs);
  for (const record of recordsOf(state, scope)) {
    const { awaitedShards } = indexHealth(record);
    if (awaitedShards > 0) {
      for (const shard of record.shards) {
        delayed += shard.copies.filter(
          (copy) =>
            isDelayed(state, record, copy, nowMs) || isDelayedByMassLoss(record, shard, copy),
        ).length;
      }
    }
    remaining -= awaitedShards;
    if (remaining === 0) break;
    yield;
  }
  return delayed;
}

function healthMembers(
  { state, leader }: ReadView,
  {
    totals,
    delayed,
    timedOut,
    isReadable,
  }: {
    readonly totals: ShardTotals;
    readonly delayed: number;
    readonly timedOut: boolean;
    readonly isReadable: boolean;
  },
): Member[] {
  const nodes = clusterHealth(state);
  const percent = totals.totalShards === 0 ? 100 : (100 * totals.activeShards) / totals.totalShards;
  return Object.entries({
    cluster_name: state.clusterName,
    status: totals.status.toLowerCase(),
    timed_out: timedOut,
    number_of_nodes: nodes.numberOfNodes,
    number_of_data_nodes: nodes.numberOfDataNodes,
    discovered_master: leader.nodeId !== "",
    discovered_cluster_manager: leader.nodeId !== "",
    ...countsOf(totals),
    delayed_unassigned_shards: delayed,
    number_of_pending_tasks: 0,
    number_of_in_flight_fetch: 0,
    ...(isReadable && { task_max_waiting_in_queue: "0s" }),
    task_max_waiting_in_queue_millis: 0,
    ...(isReadable && { active_shards_percent: `${percent.toFixed(1)}%` }),
    active_shards_percent_as_number: percent,
    ...(leader.movedTo !== undefined && { moved_to: leader.movedTo }),
  });
}

function countsOf(totals: ShardTotals): object {
  return {
    active_primary_shards: totals.activePrimaryShards,
    active_shards: totals.activeShards,
    relocating_shards: totals.relocatingShards,
    initializing_shards: totals.initializingShards,
    unassigned_shards: totals.unassignedShards,
  };
}

function* indexMembers(
  state: ClusterState,
  scope: Scope,
  withShards: boolean,
): Generator<Member, undefined> {
  for (const record of recordsOf(state, scope)) {
    const totals = indexHealth(record);
    const body = {
      status: totals.status.toLowerCase(),
      number_of_shards: record.settings.numberOfShards,
      number_of_replicas: record.settings.numberOfReplicas,
      ...countsOf(totals),
    };
    const shards: Member = ["shards", new LazyJson("{}", shardMembers(record))];
    const members = [...Object.entries(body), shards];
    yield [record.name, withShards ? new LazyJson("{}", members) : body];
  }
}

function* shardMembers(record: IndexRecord): Generator<Member, undefined> {
  for (const shard of record.shards) yield [String(shard.number), shardBody(shard)];
}

function shardBody(shard: ShardRecord): object {
  const counts = { STARTED: 0, RELOCATING: 0, INITIALIZING: 0, UNASSIGNED: 0 };
  for (const { state } of shard.copies) counts[state] += 1;
  const primary = primaryOf(shard);
  return {
    status: shardHealth(shard).toLowerCase(),
    primary_active: primary !== undefined && isActive(primary),
    active_shards: counts.STARTED + counts.RELOCATING,
    relocating_shards: counts.RELOCATING,
    initializing_shards: counts.INITIALIZING,
    unassigned_shards: counts.UNASSIGNED,
  };
}

const noCounts = {
  active_shards: 0,
  initializing_shards: 0,
  relocating_shards: 0,
  unassigned_shards: 0,
  data_nodes: 0,
  weight: 1,
};
type Counts = typeof noCounts;

/**
 * Counts copies and data nodes for each value of `attribute` (such as each zone), or of all
 * awareness attributes if `attribute` is undefined.
 */
function* awarenessHealth(
  state: ClusterState,
  attribute: string | undefined,
): Generator<undefined, object> {
  const { awarenessAttributes } = allocationSettings(state.settings);
  const names = attribute === undefined ? awarenessAttributes : [attribute];
  const found = new Map(names.map((name) => [name, new Map<string, Counts>()]));
  const countsOf = (nodeId: string): Counts[] =>
    names.flatMap((name) => {
      const value = state.nodes.get(nodeId)?.attributes.labels[name];
      const values = found.get(name);
      if (value === undefined || values === undefined) return [];
      const counts = values.get(value) ?? { ...noCounts };
      values.set(value, counts);
      return [counts];
    });
  for (const { nodeId, nodeType } of state.nodes.values()) {
    if (nodeType === "data") for (const counts of countsOf(nodeId)) counts.data_nodes += 1;
  }
  for (const { shards } of state.indices.values()) {
    for (const copy of shards.flatMap(({ copies }) => copies)) {
      for (const counts of countsOf(copy.nodeId)) {
        counts.active_shards += Number(isActive(copy));
        counts.initializing_shards += Number(copy.state === "INITIALIZING");
        counts.relocating_shards += Number(copy.state === "RELOCATING");
        // An unassigned copy is counted under the attribute value of the node that last had it.
        counts.unassigned_shards += Number(copy.state === "UNASSIGNED");
      }
    }
    yield;
  }
  return Object.fromEntries([...found].map(([name, values]) => [name, Object.fromEntries(values)]));
}

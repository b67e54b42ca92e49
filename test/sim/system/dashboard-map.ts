/** Compares the dashboard's map, its pages of nodes and its lists of changes with the state. */
import { isDeepStrictEqual } from "node:util";

import { deletedIndexPage, settingPage } from "../../../src/master/api/dashboard/changes.js";
import { dataNodeRows, type NodeReports } from "../../../src/master/api/dashboard/data-nodes.js";
import { nodeDetails } from "../../../src/master/api/dashboard/node-details.js";
import type { Rows } from "../../../src/master/api/dashboard/paging.js";
import type { CopyCounts } from "../../../src/master/api/dashboard/responses.js";
import { countCopies, lostZones, zoneMap } from "../../../src/master/api/dashboard/zone-map.js";
import { runToEnd } from "../../../src/common/base/steps.js";
import { type ClusterState, intentKey } from "../../../src/common/model/model.js";
import { recordPrefix } from "../../../src/common/model/rollout-record.js";
import { isHiddenEntry } from "../../../src/master/state/settings/transient-settings.js";
import type { World } from "./world.js";

export const requiredOfMap: readonly string[] = [
  "lost zone",
  "stopped node",
  "moving copy",
  "deleted index",
  "expiring setting",
].map((name) => `dashboard: ${name}`);

/** The reports of a master that has never reached the leader. */
const noReports: NodeReports = { nodes: new Map(), intents: [] };

interface Copy {
  readonly nodeId: string;
  readonly state: string;
  /** `index/shard`. */
  readonly name: string;
}

export function checkMap(world: World): void {
  const { state, coverage } = world;
  const copies = copiesOf(state);
  const nodes = expectedNodes(state, copies);
  const counted = runToEnd(countCopies(state));
  const { zones } = runToEnd(zoneMap(state, noReports, counted));
  const names = [...new Set(nodes.map(({ zone }) => zone))].sort();
  const shownNames = zones.map(({ name }) => name);
  expectEqual(world, "the zones", shownNames, names);
  for (const zone of zones) {
    const own = nodes.filter((node) => node.zone === zone.name);
    const ids = own.map(({ nodeId }) => nodeId).sort();
    const shown = zone.nodes.map((node) => [node.nodeId, countsOf(node)]);
    const expected = ids.map((nodeId) => [nodeId, countsOn(copies, [nodeId])]);
    expectEqual(world, `the nodes of zone ${zone.name}`, shown, expected);
    const sums = [zone.nodesCount, zone.downCount, countsOf(zone)];
    const downCount = own.filter(({ isDown }) => isDown).length;
    expectEqual(world, `zone ${zone.name}`, sums, [own.length, downCount, countsOn(copies, ids)]);
    if (zone.leavingCount > 0) coverage.count("dashboard: moving copy");
  }
  const placedCount = zones.reduce((sum, one) => sum + one.activeCount + one.incomingCount, 0);
  const assigned = copies.filter((copy) => copy.state !== "UNASSIGNED");
  expectEqual(world, "the assigned copies", placedCount, assigned.length);
  const lost = names.filter(
    (name) => name && nodes.every((one) => one.zone !== name || one.isDown),
  );
  const isAwaited = (nodeId: string): boolean => (counted.get(nodeId)?.missingCount ?? 0) > 0;
  expectEqual(
    world,
    "the lost zones",
    lostZones(runToEnd(dataNodeRows(state, noReports, isAwaited))),
    lost,
  );
  if (lost.length > 0) coverage.count("dashboard: lost zone");
  for (const { nodeId } of nodes) checkNode(world, nodeId, copies);
}

export function checkChanges(world: World): void {
  const { state, coverage } = world;
  const settings = allRows(world, (from) => settingPage(state, { from, find: "" }));
  const { expiries } = state.settingsHistory;
  const expected = Object.keys({ ...state.settings, ...expiries })
    .filter((key) => !isHiddenEntry(key) && !key.startsWith(recordPrefix))
    .sort()
    .map((key) => [key, state.settings[key], expiries[key]?.atMs]);
  const shown = settings.map(({ name, value, expiry }) => {
    return [name, Object.hasOwn(state.settings, name) ? value : undefined, expiry?.atMs];
  });
  expectEqual(world, "the settings", shown, expected);
  if (settings.some(({ expiry }) => expiry !== null)) coverage.count("dashboard: expiring setting");

  const deleted = allRows(world, (from) => runToEnd(deletedIndexPage(state, { from, find: "" })));
  const kept = [...state.tombstones.values()].flatMap((tombstone) => tombstone.kept ?? []);
  expectEqual(
    world,
    "the deleted indices",
    deleted.map(({ uuid, name, shardsCount }) => [uuid, name, shardsCount].join(" ")).sort(),
    kept.map(({ uuid, name, shards }) => [uuid, name, shards.length].join(" ")).sort(),
  );
  expectNewestFirst(
    world,
    deleted.map(({ deletedAtMs }) => deletedAtMs),
  );
  if (deleted.length > 0) coverage.count("dashboard: deleted index");
}

/** Reads all pages of a list, whose rows must add up to its count. */
export function allRows<Row>(world: World, pageAt: (from: number) => Rows<Row>): Row[] {
  const { count, size, rows: first } = pageAt(0);
  const rows = [...first];
  for (let from = size; from < count; from += size) rows.push(...pageAt(from).rows);
  expectEqual(world, "the number of rows", rows.length, count);
  if (count > size) world.coverage.count("dashboard: several pages");
  return rows;
}

export function expectNewestFirst(world: World, times: readonly number[]): void {
  const sorted = times.toSorted((a, b) => b - a);
  expectEqual(world, "the order of times", times, sorted);
}

function expectEqual({ findings }: World, what: string, shown: unknown, expected: unknown): void {
  findings.expect(isDeepStrictEqual(shown, expected), "dashboard", () => {
    return `${what}: ${JSON.stringify(shown)} instead of ${JSON.stringify(expected)}`;
  });
}

function checkNode(world: World, nodeId: string, copies: readonly Copy[]): void {
  const { state } = world;
  const known = { stats: new Map(), nowMs: 0 };
  const rows = allRows(world, (from) => {
    const details = runToEnd(nodeDetails(state, { nodeId, from }, noReports, known));
    const status = state.nodes.get(nodeId)?.status ?? "stopped";
    expectEqual(world, `the status of ${nodeId}`, details.node.status, status);
    if (status === "stopped") world.coverage.count("dashboard: stopped node");
    return details;
  });
  const shown = rows.map(({ indexName, shard }) => `${indexName}/${String(shard)}`);
  const own = copies.filter((copy) => copy.nodeId === nodeId).map(({ name }) => name);
  expectEqual(world, `the copies on ${nodeId}`, shown.sort(), own.sort());
}

function copiesOf({ indices }: ClusterState): Copy[] {
  return [...indices.values()].flatMap((index) =>
    index.shards.flatMap(({ number, copies }) =>
      copies.map(({ nodeId, state }) => ({
        nodeId,
        state,
        name: `${index.name}/${String(number)}`,
      })),
    ),
  );
}

/** The registered data nodes, and the stopped ones for which a copy or a restart waits. */
function expectedNodes(
  { nodes, absences, intents }: ClusterState,
  copies: readonly Copy[],
): { nodeId: string; zone: string; isDown: boolean }[] {
  const isAwaited = (nodeId: string): boolean =>
    intents.has(intentKey("restart", nodeId)) || copies.some((copy) => copy.nodeId === nodeId);
  return [
    ...[...nodes.values()].filter(({ nodeType }) => nodeType === "data"),
    ...[...absences.values()].filter(
      ({ cause, nodeId }) => cause === "stopped" && isAwaited(nodeId),
    ),
  ].map(({ nodeId, attributes }) => ({
    nodeId,
    zone: attributes.labels["zone"] ?? "",
    isDown: (nodes.get(nodeId)?.status ?? "offline") === "offline",
  }));
}

function countsOf(counts: CopyCounts): number[] {
  return [counts.activeCount, counts.incomingCount, counts.leavingCount, counts.missingCount];
}

/** In the order of {@link countsOf}. */
function countsOn(copies: readonly Copy[], nodeIds: readonly string[]): number[] {
  const own = copies.filter(({ nodeId }) => nodeIds.includes(nodeId));
  return [["STARTED", "RELOCATING"], ["INITIALIZING"], ["RELOCATING"], ["UNASSIGNED"]].map(
    (states) => own.filter(({ state }) => states.includes(state)).length,
  );
}

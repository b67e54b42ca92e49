/**
 * Requests the shards of all data nodes, even of those that belong to another cluster, and decides
 * if the masters must take over that cluster.
 */
import { MasterError } from "../../../common/base/errors.js";
import { isFromClock } from "../../../common/base/unused-numbers.js";
import type { NodeResponse } from "../../leader/controller.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { ClusterAdopt } from "../../state/commands/cluster-adoption.js";
import { leadershipOf } from "../../../common/model/adopted-cluster.js";
import type { ClusterState } from "../../../common/model/model.js";
import { mayBeReplacement } from "../../state/nodes/awaited-takeover.js";
import { isEnabled } from "../../state/versions.js";
import { dataNodesOf } from "../data-node-records.js";
import { parallelCallsCountMax } from "../limits.js";
import { listed } from "../words.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { isInTombstone } from "./dangling-indices.js";
import {
  nodeCallLimits,
  readFromNode,
  type ShardHolding,
  withCurrentPrimaries,
} from "./node-queries.js";

export interface DanglingIndex {
  readonly name: string;
  /** Empty on Go data nodes. */
  readonly uuid: string;
  readonly copies: readonly ShardHolding[];
}

export interface Survey {
  readonly takeover: ClusterAdopt | undefined;
  /** The nodes of the cluster that have responded. */
  readonly nodeIds: ReadonlySet<string>;
  readonly indices: readonly DanglingIndex[];
  readonly warnings: readonly string[];
}

type Deps = Pick<AllocationDeps, "controlPlane" | "leaderQueries">;

/**
 * With `isFencing`, the nodes of this cluster reject earlier leaders before they report.
 *
 * @throws MasterError if no node responds, or if the nodes with shards belong to several clusters.
 */
export async function surveyNodes(
  state: ClusterState,
  { isFencing }: { readonly isFencing: boolean },
  { controlPlane, leaderQueries }: Deps,
): Promise<Survey> {
  const own = leadershipOf(state, controlPlane.leader().epoch);
  // Before a takeover, that would bind an empty node to the wrong cluster.
  const mayFence = isFencing && !mayBeReplacement(state);
  const uuids = new Set([...state.indices.values()].map(({ uuid }) => uuid));
  const isDangling = (copy: NodeResponse["shards"][number], nodeId: string): boolean =>
    copy.indexUuid === ""
      ? !state.indices.has(copy.indexName)
      : !uuids.has(copy.indexUuid) && !isInTombstone(state, { ...copy, nodeId });
  const registered = dataNodesOf(state)
    .map(({ nodeId }) => nodeId)
    .sort();
  const responses = new Map<string, NodeResponse>();
  await forEachLimited(registered, parallelCallsCountMax, async (nodeId) => {
    const request = { includeShards: true, leader: mayFence ? own : undefined };
    const response = await readFromNode(leaderQueries, nodeId, (client) =>
      client.getNodeStats(request, nodeCallLimits()),
    );
    if (response?.ok !== true || response.value.nodeId !== nodeId) return;
    const shards = response.value.shards.filter((copy) => isDangling(copy, nodeId));
    responses.set(nodeId, { ...response.value, shards });
  });
  const all = registered.flatMap((nodeId) => responses.get(nodeId) ?? []);
  if (all.length === 0) {
    const text =
      "no data node responds to these masters: start the nodes, and check that they list these masters";
    throw new MasterError("wrong_state", text);
  }
  const clusterUuid = chooseCluster(state, own.clusterUuid, all);
  const members = all.filter((node) => node.clusterUuid === "" || node.clusterUuid === clusterUuid);
  const highestKnown = highestNumberOf(members);
  const copies = members.flatMap(({ nodeId, shards }) => shards.map((one) => ({ ...one, nodeId })));
  // Masters that were configured with the old UUID still have lower numbers than the lost ones.
  const { version } = controlPlane.local().state;
  const isLower =
    !isFromClock(version) &&
    members.some(({ epoch, shards }) => epoch > own.epoch || highestVersionOf(shards) > version);
  const isBehind =
    copies.length > 0 &&
    (mayBeReplacement(state) || isLower) &&
    isEnabled(state, "clusterAdoption");
  const needsTakeover = clusterUuid !== own.clusterUuid || isBehind;
  return {
    takeover: needsTakeover ? { kind: "cluster.adopt", clusterUuid, highestKnown } : undefined,
    nodeIds: new Set(members.map(({ nodeId }) => nodeId)),
    indices: indicesOf(await withCurrentPrimaries(copies, leaderQueries)),
    warnings: nodeWarnings(
      registered.filter((nodeId) => !responses.has(nodeId)),
      all.filter((node) => !members.includes(node)).map(({ nodeId }) => nodeId),
    ),
  };
}

/** Masters with indices keep their cluster if it has dangling shards. No takeover succeeds. */
function chooseCluster(
  state: ClusterState,
  ownUuid: string,
  nodes: readonly NodeResponse[],
): string {
  const holders = Map.groupBy(
    nodes.filter(({ shards, clusterUuid }) => shards.length > 0 && clusterUuid !== ""),
    ({ clusterUuid }) => clusterUuid,
  );
  const [only = ownUuid, second] = holders.keys();
  if (state.adopted?.isPending || (state.indices.size > 0 && holders.has(ownUuid))) return ownUuid;
  if (second === undefined) return only;
  const clusters = [...holders].map(
    ([uuid, members]) => `${uuid} (${listed(members.map(({ nodeId }) => nodeId))})`,
  );
  const text = `the data nodes have shards of several clusters: ${clusters.join(", ")}; stop the nodes of all but one cluster`;
  throw new MasterError("wrong_state", text);
}

function highestNumberOf(nodes: readonly NodeResponse[]): number {
  return Math.max(0, ...nodes.flatMap(({ epoch, shards }) => [epoch, highestVersionOf(shards)]));
}

function highestVersionOf(shards: NodeResponse["shards"]): number {
  return shards.reduce(
    (highest, { shardVersion, indexVersion = 0 }) => Math.max(highest, shardVersion, indexVersion),
    0,
  );
}

function indicesOf(
  all: readonly (ShardHolding & { readonly indexName: string })[],
): DanglingIndex[] {
  const byIndex = Map.groupBy(all, ({ indexUuid, indexName }) => indexUuid || `/${indexName}`);
  return [...byIndex.values()].map((copies) => {
    const { indexName: name = "", indexUuid: uuid = "" } = copies[0] ?? {};
    return { name, uuid, copies };
  });
}

function nodeWarnings(silent: readonly string[], foreign: readonly string[]): string[] {
  return [
    ...(silent.length === 0
      ? []
      : [`no response from ${listed(silent)}: indices that are only there stay dangling`]),
    ...(foreign.length === 0
      ? []
      : [`the data of ${listed(foreign)} belongs to another cluster, and is not used`]),
  ];
}

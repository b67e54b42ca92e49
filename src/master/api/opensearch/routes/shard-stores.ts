/** `/_shard_stores`: nodes that have files of a shard, by default only of unhealthy shards. */
import { MasterError } from "../../../../common/base/errors.js";
import { shardHealth } from "../../../state/health.js";
import {
  isActive,
  type ClusterState,
  type IndexRecord,
  type ShardCopy,
  type ShardRecord,
} from "../../../../common/model/model.js";
import { addressOf } from "../../../state/nodes/node-attributes.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices } from "../requests/index-selection.js";
import { LazyJson, lazyObject, type Step } from "../../../../common/rest/lazy-json.js";
import { attributesOf } from "../responses/node-list.js";
import type { Query } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { listOf, mapOf, object, open, responseBody } from "../../rest/schema.js";

export const shardStoreRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_shard_stores", "/:index/_shard_stores"],
    summary: "Nodes that have files of a shard. Default: only yellow and red shards",
    parameters: [...selectionParameters, "status"],
    response: responseBody(
      "ShardStores",
      object({ indices: mapOf(object({ shards: mapOf(object({ stores: listOf(open) })) })) }),
    ),
    respond: async (request) => {
      const statuses = statusesOf(request.query);
      const indices = await selectedIndices(request, "read");
      const found = new LazyJson("{}", storesOf(indices, statuses, request.view.state));
      return { body: lazyObject({ indices: found }) };
    },
  }),
];

const statuses = ["green", "yellow", "red", "all"] as const;
type Status = (typeof statuses)[number];

function statusesOf({ status: given }: Query): ReadonlySet<Status> {
  if (given === undefined) return new Set(["yellow", "red"]);
  const names = (given === "" ? [] : given.split(",")).map((name) => {
    const status = statuses.find((one) => one === name.toLowerCase());
    if (status !== undefined) return status;
    const text = `unknown cluster health status [${name}]; use one of [${statuses.join(", ")}]`;
    throw new MasterError("invalid_argument", text);
  });
  return new Set(names);
}

function* storesOf(
  indices: readonly IndexRecord[],
  selected: ReadonlySet<Status>,
  state: ClusterState,
): Generator<Step, undefined> {
  for (const { name, shards } of indices) {
    const found = shards.filter((shard) => {
      return selected.has("all") || selected.has(shardHealth(shard).toLowerCase() as Status);
    });
    const stores = found.map(
      (shard) => [shard.number, { stores: copiesOf(shard, state) }] as const,
    );
    yield found.length === 0 ? undefined : [name, { shards: Object.fromEntries(stores) }];
  }
}

const sortRanks = { primary: 0, replica: 1, unused: 2 } as const;

/** Includes an unassigned copy if the node that last had it is registered and not offline. */
function copiesOf({ copies }: ShardRecord, { nodes }: ClusterState): readonly object[] {
  const found = copies.flatMap((copy) => {
    const node = nodes.get(copy.nodeId);
    if (node === undefined || node.status === "offline" || copy.allocationId === "") return [];
    const body = {
      name: node.nodeId,
      ephemeral_id: node.processUuid,
      transport_address: addressOf(node),
      attributes: attributesOf(node),
    };
    const allocation = allocationOf(copy);
    return [{ [node.nodeId]: body, allocation_id: copy.allocationId, allocation }];
  });
  return found.sort((a, b) => sortRanks[a.allocation] - sortRanks[b.allocation]);
}

function allocationOf(copy: ShardCopy): keyof typeof sortRanks {
  if (copy.role === "primary" && copy.state !== "UNASSIGNED") return "primary";
  return isActive(copy) ? "replica" : "unused";
}

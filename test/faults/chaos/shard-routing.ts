/** Reads where the masters have placed the copies of shards. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterClient } from "../../support/master-client.js";
import { eventually } from "../../support/processes.js";
import { type ChaosCluster, grpcAddress } from "./cluster.js";
import { healWithinMs, routingTimeoutMs } from "./limits.js";

export interface ShardPlace {
  readonly index: string;
  readonly shard: number;
  readonly term: number;
  /** Undefined unless the primary is started. */
  readonly primary: string | undefined;
  /** Nodes with a started copy, including the primary. */
  readonly started: readonly string[];
  readonly copiesCount: number;
}

/** Returns the shards that have replicas, as soon as a member responds. */
export function replicatedShards(
  { members }: ChaosCluster,
  withinMs: number = healWithinMs,
): Promise<ShardPlace[]> {
  let attemptsCount = 0;
  const read = async (): Promise<ShardPlace[]> => {
    const member = assertDefined(members[attemptsCount++ % members.length], "there are members");
    const client = new MasterClient(grpcAddress(member.place));
    try {
      const state = await client.state("CONSISTENCY_LINEARIZABLE", routingTimeoutMs);
      return Object.entries(state.routing_table?.indices ?? {}).flatMap(([index, { shards }]) =>
        Object.values(shards).flatMap(({ shard_id: shard, copies, primary_term: term = 0 }) => {
          if (copies.length < 2) return [];
          const started = copies.filter((copy) => copy.state === "SHARD_STATE_STARTED");
          const primary = started.find((copy) => copy.is_primary)?.node_id;
          const nodeIds = started.map((copy) => copy.node_id);
          return { index, shard, term, primary, started: nodeIds, copiesCount: copies.length };
        }),
      );
    } finally {
      client.close();
    }
  };
  return eventually("a member responds with the routing", read, withinMs);
}

export function isSameShard(
  one: Pick<ShardPlace, "index" | "shard">,
  other: Pick<ShardPlace, "index" | "shard">,
): boolean {
  return one.index === other.index && one.shard === other.shard;
}

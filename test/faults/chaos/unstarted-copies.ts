/** Describes the shards with unstarted copies in the output, because CI keeps no files. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { adminProgram } from "../../support/processes.js";
import { type ChaosCluster, grpcAddress } from "./cluster.js";
import { run } from "./command.js";
import type { ChaosDataNodes } from "./data-nodes.js";
import { adminTimeoutMs } from "./limits.js";
import { replicatedShards, type ShardPlace } from "./shard-routing.js";

const shardsCountMax = 5;
const logLinesCountMax = 6;

/** Never throws, because the run has already failed. */
export async function describeUnstarted(
  cluster: ChaosCluster,
  nodes: ChaosDataNodes,
): Promise<string[]> {
  let shards: ShardPlace[];
  try {
    shards = await replicatedShards(cluster, adminTimeoutMs);
  } catch (error) {
    return [`cannot read the routing: ${String(error)}`];
  }
  const unstarted = shards.filter(({ started, copiesCount }) => started.length < copiesCount);
  if (unstarted.length === 0) return [];
  const logs = [...cluster.members, ...nodes.all].map(({ process }) => process.log().split("\n"));
  const lastLines = (pattern: RegExp): string[] =>
    logs.flatMap((lines) => lines.filter((line) => pattern.test(line)).slice(-logLinesCountMax));
  return [
    `shards with unstarted copies: ${String(unstarted.length)}`,
    ...unstarted
      .slice(0, shardsCountMax)
      .flatMap((shard) => [
        `routing: ${JSON.stringify(shard)}`,
        shardCommand(cluster, "explain", shard),
        shardCommand(cluster, "moves", shard),
        `last log lines about ${shard.index}:`,
        ...lastLines(new RegExp(`"${shard.index}[":/]`)),
      ]),
    "last warnings and errors:",
    ...lastLines(/"level":"(warn|error|fatal)"/),
  ];
}

function shardCommand(
  { members }: ChaosCluster,
  name: string,
  { index, shard }: ShardPlace,
): string {
  try {
    const running = members.find(({ process }) => process.isRunning);
    const address = grpcAddress(assertDefined(running, "a member runs").place);
    return run([adminProgram, "shard", name, index, String(shard), "--endpoint", address]);
  } catch (error) {
    return String(error);
  }
}

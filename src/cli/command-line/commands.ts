/** All commands of quidditch-admin, in the order of the help. */
import { accessCommands } from "../access/access-commands.js";
import { clusterCommands } from "../cluster/cluster-commands.js";
import type { Command, GroupName } from "./command.js";
import { indexCommands } from "../indices/index-commands.js";
import { lifecycleCommands } from "../lifecycle/lifecycle-commands.js";
import { streamCommands } from "../lifecycle/stream-commands.js";
import { memberCommands } from "../members/member-commands.js";
import { nodeCommands } from "../nodes/node-commands.js";
import { shardCommands } from "../shards/shard-commands.js";
import { snapshotCommands } from "../snapshots/snapshot-commands.js";
import { toolCommands } from "../tools/tool-commands.js";
import { transferCommands } from "../transfer/transfer-commands.js";

export const commands: readonly Command[] = [
  ...memberCommands,
  ...nodeCommands,
  ...shardCommands,
  ...indexCommands,
  ...transferCommands,
  ...streamCommands,
  ...lifecycleCommands,
  ...snapshotCommands,
  ...clusterCommands,
  ...accessCommands,
  ...toolCommands,
];

export const groups: readonly GroupName[] = [...new Set(commands.map(({ group }) => group))];

export function commandsOf(group: GroupName): readonly Command[] {
  return commands.filter((command) => command.group === group);
}

export function namesOf(group: GroupName): string[] {
  return commandsOf(group).flatMap(({ name }) => (name === "" ? [] : [name]));
}

/** Defines the help and arguments of the `shard` and `plan` commands. */
import { sizeBytes, wholeNumber } from "../../common/config/values.js";
import type { AttributeValue } from "../../common/generated/quidditch/master/AttributeValue.js";
import type { Hypothetical } from "../../common/generated/quidditch/master/Hypothetical.js";
import type { HypotheticalNodes } from "../../common/generated/quidditch/master/HypotheticalNodes.js";
import { limits } from "../../common/model/limits.js";
import {
  online,
  type Command,
  type CommandLine,
  type Description,
} from "../command-line/command.js";
import {
  explainedNodesDefault,
  explainedNodesMax,
  listedRowsDefault,
  listedRowsMax,
} from "../limits.js";
import { settingOf } from "../command-line/setting-arguments.js";
import type { WireShard } from "../output/table.js";
import type { RerouteOptions, NamedShards } from "./shards.js";

function rerouteCommand(
  name: RerouteOptions["verb"],
  description: Omit<Description, "group" | "name">,
): Command {
  return online({
    ...description,
    group: "shard",
    name,
    flags: ["owner", "reason", "dry-run", ...(description.flags ?? [])],
    read: (line) => rerouteOptionsOf(line, name),
    run: async (options, context) => (await import("./shards.js")).rerouteCopy(options, context),
  });
}

export const shardCommands: readonly Command[] = [
  online({
    group: "shard",
    name: "explain",
    operands: ["[INDEX]", "[SHARD]"],
    flags: ["slot", "nodes"],
    summary: "Explain where the copies of a shard are, and why",
    details: [
      "SHARD is a shard number (default: all). Without INDEX, the command explains a shard with",
      "an unassigned copy, and fails if there is none. It prefers a shard without a primary.",
    ],
    read: (line) => ({
      shards: shardsOf(line),
      slot: line.count("slot"),
      nodesMax: line.count("nodes", explainedNodesMax) ?? explainedNodesDefault,
    }),
    run: async (options, context) => (await import("./shards.js")).explainShards(options, context),
  }),
  online({
    group: "shard",
    name: "moves",
    operands: ["[INDEX]", "[SHARD]"],
    flags: ["since", "limit"],
    summary: "Show the allocation history of a shard",
    details: [
      "SHARD is a shard number (default: all).",
      "",
      "With INDEX, the command shows the last N events (see --limit), newest first.",
      "",
      "Without INDEX, it shows the last N events of the whole cluster, oldest first. If you omit",
      "INDEX and use --since or --json, it shows the first N events instead, so that you can read",
      "the history page by page.",
    ],
    read: (line) => ({ shards: shardsOf(line), since: line.count("since"), limit: limitOf(line) }),
    run: async (options, context) => (await import("./shards.js")).showMoves(options, context),
  }),
  online({
    group: "shard",
    name: "recoveries",
    flags: ["limit"],
    flagTexts: { limit: "maximum number of copies (50)" },
    summary: "List the copies that nodes are receiving",
    details: [
      "Shows the progress of each copy. For a move, also shows the node that the copy leaves.",
    ],
    read: limitOf,
    run: async (options, context) => (await import("./shards.js")).listRecoveries(options, context),
  }),
  rerouteCommand("move", {
    operands: ["INDEX", "SHARD", "FROM", "TO"],
    summary: "Move a copy from one node to another",
    details: [
      "SHARD is a shard number, and FROM and TO are IDs of data nodes.",
      "The allocation rules apply, but the limits on concurrent recoveries do not.",
    ],
  }),
  rerouteCommand("cancel", {
    operands: ["INDEX", "SHARD", "NODE"],
    summary: "Cancel a recovery or a move of a copy",
    details: [
      "NODE is the node that receives the copy. For a move, it can also be the node that the copy",
      "leaves. After a cancelled move, the copy stays on its original node.",
    ],
  }),
  rerouteCommand("swap-primary", {
    operands: ["INDEX", "SHARD", "[NODE]"],
    summary: "Make a replica the primary, without copying data",
    details: [
      "NODE is the node of the replica. Without NODE, the command uses any replica that has every",
      "document.",
    ],
  }),
  rerouteCommand("allocate-replica", {
    operands: ["INDEX", "SHARD", "NODE"],
    summary: "Allocate an unassigned replica to a node",
    details: [
      "Allocates the replica now, even if the cluster still waits for its previous node to return,",
      "or waits before it retries a failed allocation.",
    ],
  }),
  rerouteCommand("allocate-stale-primary", {
    operands: ["INDEX", "SHARD", "NODE"],
    flags: ["accept-data-loss", "yes", "replace-active"],
    summary: "Restore a lost primary from an old copy on a node",
    details: [
      "Use this only if the lost copies cannot return: documents that only they have are lost",
      "permanently. If a stopped node has a complete copy, start that node instead. The command",
      "warns about such a node, but does not refuse. Without --replace-active, it fails if the",
      "primary is assigned.",
      "",
      "--replace-active discards the copies in use, and all documents that only they have. Use it",
      "only if NODE has better data, never after a normal failover. Example: NODE was down during",
      "a restore from a backup, so an older copy became the primary. Run 'shard explain' first: it",
      "must list the copy on NODE as dangling (on disk, but unused). It also compares",
      "both copies' documents.",
    ],
  }),
  rerouteCommand("allocate-empty-primary", {
    operands: ["INDEX", "SHARD", "NODE"],
    flags: ["accept-data-loss", "yes"],
    summary: "Replace a lost primary with an empty one",
    details: [
      "Use this only if no copy can return: all documents of the shard are lost permanently. If a",
      "stopped node has a complete copy, start that node instead. The command warns about such a",
      "node, but does not refuse. Fails if the primary is assigned.",
    ],
  }),
  online({
    group: "shard",
    name: "promote-remaining",
    operands: ["NODE..."],
    flags: ["accept-data-loss", "yes", "owner", "dry-run"],
    flagTexts: {
      "accept-data-loss":
        "confirm that you accept the loss of documents (required without --dry-run)",
    },
    summary: "Replace all primaries of lost nodes with older copies",
    details: [
      "NODE is a data node that will not return. For each shard that waits for it, the command",
      "does what allocate-stale-primary does, with the newest copy on a running node. Documents",
      "that this copy lacks are lost permanently, even if another node that is down has them.",
      "A shard without another copy stays red.",
    ],
    read: (line) => {
      const isDryRun = line.has("dry-run");
      if (!isDryRun && !line.has("accept-data-loss")) {
        throw line.error("--accept-data-loss is required, because older copies can lack documents");
      }
      return { nodeIds: line.operands, isDryRun, owner: line.text("owner") };
    },
    run: async (options, context) =>
      (await import("./promote-remaining.js")).promoteRemaining(options, context),
  }),
  online({
    group: "shard",
    name: "retry",
    operands: ["[INDEX]", "[SHARD]"],
    summary: "Retry failed copies now",
    details: [
      "SHARD is a shard number (default: all). Without INDEX, the command retries the failed copies",
      "of all shards.",
    ],
    read: shardsOf,
    run: async (options, context) => (await import("./shards.js")).retryShards(options, context),
  }),
  online({
    group: "plan",
    name: "",
    flags: ["drain", "add-nodes", "remove-node", "remove-zone", "set", "set-index", "limit"],
    flagTexts: {
      timeout: "maximum time for the command (60s)",
      limit: "maximum number of steps to show (50)",
    },
    summary: "Preview the moves that a change would cause",
    details: [
      "Describe the change with the flags below: the command only simulates it. Shows the steps in",
      "order, the amount of data to copy, and the ID for 'plan apply'.",
    ],
    read: (line) => ({ hypothetical: hypotheticalChangeOf(line), limit: limitOf(line) }),
    run: async (options, context) => (await import("./plan.js")).showPlan(options, context),
  }),
  online({
    group: "plan",
    name: "apply",
    operands: ["ID"],
    flags: ["owner"],
    summary: "Apply a previewed plan",
    details: [
      "ID is from the output of 'quidditch-admin plan', which previews a change.",
      "Applies the drains and settings of the plan, and starts its first steps. The other steps",
      "follow automatically. Fails if an affected shard has changed since the preview, or if the",
      "plan adds or removes nodes.",
    ],
    read: (line) => ({ planId: line.operand(0), owner: line.text("owner") }),
    run: async (options, context) => (await import("./plan.js")).applyPlan(options, context),
  }),
];

function rerouteOptionsOf(line: CommandLine, verb: RerouteOptions["verb"]): RerouteOptions {
  return {
    verb,
    shard: shardOf(line),
    nodeId: line.operand(2),
    toNode: line.operand(3),
    acceptDataLoss: line.has("accept-data-loss"),
    replacesActive: line.has("replace-active"),
    owner: line.text("owner"),
    reason: line.text("reason") ?? "",
    isDryRun: line.has("dry-run"),
  };
}

function shardOf(line: CommandLine): WireShard {
  const shard = line.parse(
    "SHARD",
    line.operand(1),
    wholeNumber(0, limits.shardsPerIndexCountMax - 1),
  );
  return { index_name: line.operand(0), shard_id: shard };
}

function shardsOf(line: CommandLine): NamedShards | undefined {
  const [indexName, shard] = line.operands;
  if (indexName === undefined) return undefined;
  return shard === undefined ? { index_name: indexName } : shardOf(line);
}

function limitOf(line: CommandLine): number {
  return line.count("limit", listedRowsMax) ?? listedRowsDefault;
}

function hypotheticalChangeOf(line: CommandLine): Hypothetical {
  const zone = line.text("remove-zone");
  return {
    drain: [...line.texts("drain")],
    add_nodes: line.texts("add-nodes").map((text) => addedNodes(line, text)),
    remove_nodes: [...line.texts("remove-node")],
    ...(zone !== undefined && { remove_zone: zoneOf(zone) }),
    settings: line.texts("set").map((text) => settingOf(line, "--set", text)),
    index_settings: line.texts("set-index").map((text) => {
      const at = text.indexOf(":");
      if (at <= 0) throw line.error(`--set-index: ${text} has no index; write INDEX:${text}`);
      const setting = settingOf(line, "--set-index", text.slice(at + 1));
      return { index_name: text.slice(0, at), ...setting };
    }),
  };
}

/** Reads a value such as `3,tier=hot,disk=4TB,zone=c`. */
function addedNodes(line: CommandLine, text: string): HypotheticalNodes {
  const [count = "", ...rest] = text.split(",");
  const pairs = rest.map((pair): [string, string] => {
    const { key, value } = settingOf(line, "--add-nodes", pair);
    if (value !== undefined) return [key, value];
    throw line.error(`--add-nodes: ${key} has no value`);
  });
  const { disk, tier = "", ...labels } = Object.fromEntries(pairs);
  return {
    count: line.parse("--add-nodes", count, wholeNumber(0, Number.MAX_SAFE_INTEGER)),
    tier,
    disk_bytes:
      disk === undefined
        ? 0
        : line.parse("--add-nodes: disk", disk, sizeBytes(0, Number.MAX_SAFE_INTEGER)),
    labels,
  };
}

function zoneOf(text: string): AttributeValue {
  const at = text.indexOf("=");
  if (at < 0) return { attribute: "zone", value: text };
  return { attribute: text.slice(0, at), value: text.slice(at + 1) };
}

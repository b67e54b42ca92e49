/** Defines the help and arguments of the `node` commands. */
import { durationMs, wholeNumber } from "../../common/config/values.js";
import {
  online,
  type Command,
  type CommandLine,
  type Description,
} from "../command-line/command.js";
import {
  intentMsMax,
  intentMsMin,
  restartMsDefault,
  rolloutLimits,
  rolloutPlaceholders,
} from "../limits.js";
import type { IntentOptions } from "./nodes.js";
import type { RolloutOptions } from "./rollout.js";

const namedNode = "NODE is the ID of a data node from 'node list'.";
const anyNode = "NODE is the ID of a data node, registered or not.";
const drainTexts = {
  wait: "wait until the node is empty; Ctrl-C does not stop the moves",
  timeout: "maximum time for the command (10s; 24h with --wait)",
} as const;
const rolloutFlags = [
  "expires",
  "limit",
  "dry-run",
  "allow-downtime",
  "accept-health",
  "take-over",
] as const;

function intentCommand(
  name: IntentOptions["intent"],
  description: Omit<Description, "group" | "name">,
): Command {
  return online({
    ...description,
    group: "node",
    name,
    flags: ["owner", "reason", "expires", "future", ...(description.flags ?? [])],
    read: (line) => intentOf(line, name),
    run: async (options, context) => (await import("./nodes.js")).setIntent(options, context),
  });
}

export const nodeCommands: readonly Command[] = [
  online({
    group: "node",
    name: "list",
    summary: "List the data nodes with their status, load and copies",
    details: ["A dash means that the node has not reported the value."],
    run: async (_options, context) => (await import("./nodes.js")).listNodes(context),
  }),
  intentCommand("drain", {
    operands: ["NODE"],
    flags: ["wait"],
    flagTexts: drainTexts,
    summary: "Move all copies off a node",
    details: [namedNode, "The node receives no new copies until you run 'node undrain'."],
  }),
  online({
    group: "node",
    name: "undrain",
    operands: ["NODE"],
    summary: "Cancel a drain or a replacement of a node",
    details: [anyNode, "Moves that have started still finish. Rebalancing then moves copies back."],
    read: (line) => line.operand(0),
    run: async (options, context) =>
      (await import("./nodes.js")).clearIntents(options, ["drain", "replace"], context),
  }),
  intentCommand("exclude", {
    operands: ["NODE"],
    flagTexts: { future: "do not warn if NODE has not joined the cluster yet" },
    summary: "Allocate no new copies to a node",
    details: [anyNode, "Existing copies stay there. To cancel, run 'node include'."],
  }),
  online({
    group: "node",
    name: "include",
    operands: ["NODE"],
    summary: "Cancel 'node exclude' or 'node restart'",
    details: [anyNode, "The node can receive new copies again, unless it is being emptied."],
    read: (line) => line.operand(0),
    run: async (options, context) =>
      (await import("./nodes.js")).clearIntents(options, ["exclude", "restart"], context),
  }),
  intentCommand("restart", {
    operands: ["NODE"],
    flagTexts: { expires: "time to wait for the node before its copies are rebuilt (15m)" },
    summary: "Announce a restart, so that copies are not rebuilt",
    details: [
      namedNode,
      "This command does not restart the node. Until the time in --expires has passed, the node",
      "receives no new copies. While it is down, its replicas are not rebuilt on other nodes. Run",
      "'node safe-to-restart' first. To cancel, run 'node include'.",
    ],
  }),
  intentCommand("replace", {
    operands: ["NODE", "OTHER"],
    flags: ["wait"],
    flagTexts: drainTexts,
    summary: "Move all copies of a node to one other node",
    details: [
      namedNode,
      "OTHER is the node that receives the copies. Until NODE is empty, OTHER accepts no copies",
      "from other nodes. To cancel, run 'node undrain'.",
    ],
  }),
  online({
    group: "node",
    name: "remove",
    operands: ["NODE"],
    summary: "Remove a lost node from the cluster",
    details: [
      "NODE is the ID of a data node from 'node list'. Fails if the node responds, or if it has",
      "the only complete copy of a shard. If the node returns, it registers again.",
    ],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./nodes.js")).removeNode(options, context),
  }),
  online({
    group: "node",
    name: "intents",
    operands: ["[NODE]"],
    summary: "Show drains, exclusions, restarts and replacements",
    details: [
      "Shows the progress of each one. For a stuck copy, also shows the reason and the solution.",
    ],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./nodes.js")).listIntents(options, context),
  }),
  online({
    group: "node",
    name: "safe-to-restart",
    operands: ["[NODE...]"],
    summary: "List nodes that can be down at the same time",
    details: [
      "While these nodes are down, every shard has a usable copy on another node. If you name",
      "nodes, the command exits with status 0 if all of them can be down together, and with 1 if",
      "not. Run it again before each restart.",
    ],
    read: (line) => line.operands,
    run: async (options, context) =>
      (await import("./nodes.js")).showSafeToRestart(options, context),
  }),
  online({
    group: "node",
    name: "rollout",
    operands: ["[-- COMMAND...]"],
    flags: [...rolloutFlags, "cancel", "yes"],
    flagTexts: {
      timeout: "maximum time for the command (none)",
      expires: "maximum time for the restart of one set (15m)",
      limit: "maximum number of nodes in one set (all that are safe)",
      "dry-run": "show the next set, but change nothing",
      cancel: "discard the progress, so that the next rollout restarts all nodes",
    },
    summary: "Restart all data nodes, in sets that are safe to stop",
    details: [
      "COMMAND restarts one node, for example: ssh {host} sudo systemctl restart quidditch-node",
      "",
      "It runs in parallel for each node of a set, without a shell. {node} and {host} name the",
      "node.",
      "",
      "A repeated rollout waits 30 s in case the interrupted one is active, then resumes.",
      "",
      "For your own script, omit COMMAND. Each call prints the next set once the previous is back.",
    ],
    exitStatusText: "3 all nodes are done (only without COMMAND)",
    read: rolloutOf,
    run: async (options, context) => (await import("./rollout.js")).rollOut(options, context),
  }),
];

function rolloutOf(line: CommandLine): RolloutOptions {
  const command = line.operands;
  if (line.has("cancel") && (command.length > 0 || rolloutFlags.some((flag) => line.has(flag)))) {
    throw line.error("--cancel takes no COMMAND and no other flag of a rollout");
  }
  if (command.length > 0 && command.every((word) => word.search(rolloutPlaceholders) < 0)) {
    throw line.error("COMMAND must contain {node} or {host}, so that it restarts the right node");
  }
  const { setNodesCountMax } = rolloutLimits;
  return {
    command,
    expiresInMs: line.value("expires", durationMs(intentMsMin, intentMsMax)) ?? restartMsDefault,
    nodesCountMax: line.value("limit", wholeNumber(1, setNodesCountMax)) ?? setNodesCountMax,
    allowsDowntime: line.has("allow-downtime"),
    isDryRun: line.has("dry-run"),
    isCancel: line.has("cancel"),
    takesOver: line.has("take-over"),
    acceptsHealth: line.has("accept-health"),
  };
}

function intentOf(line: CommandLine, intent: IntentOptions["intent"]): IntentOptions {
  const defaultMs = intent === "restart" ? restartMsDefault : 0;
  return {
    intent,
    nodeId: line.operand(0),
    replacementId: line.operand(1),
    owner: line.text("owner"),
    reason: line.text("reason") ?? "",
    expiresInMs: line.value("expires", durationMs(intentMsMin, intentMsMax)) ?? defaultMs,
    wait: line.has("wait"),
    isFuture: line.has("future"),
  };
}

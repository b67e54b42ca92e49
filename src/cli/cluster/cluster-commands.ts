/** Defines the help and arguments of `wal`, `snapshot`, `cluster`, `backup` and `state`. */
import {
  local,
  online,
  type Command,
  type CommandLine,
  type Description,
} from "../command-line/command.js";
import type { MoveRequest } from "./kubernetes.js";
import { backupsKeptCountMax } from "../limits.js";
import type { InspectOptions } from "./inspect.js";

const exportDescription = {
  group: "state",
  name: "export",
  summary: "Print the cluster state as JSON",
  details: [
    "Prints one document with a line for each record, which has a stable name such as index/NAME,",
    "shard/INDEX/N or node/ID. The secrets of access tokens and their hashes are omitted.",
  ],
  flagTexts: {
    timeout: "maximum time for the command (15m)",
    json: "no effect: the output is always JSON",
  },
} as const;

const liveExport = online({
  ...exportDescription,
  flags: ["from"],
  forms: ["json"],
  run: async (_options, context) => (await import("./backup.js")).exportState(context),
});

const fileExport = local({
  ...exportDescription,
  read: (line) => line.text("from") ?? "",
  run: async (file, context) => (await import("./backup.js")).exportFile(file, context),
});

const stateExport: Command = {
  ...liveExport,
  prepare: (line) => (line.has("from") ? fileExport : liveExport).prepare(line),
};

function inspectCommand(
  subject: InspectOptions["subject"],
  verb: InspectOptions["verb"],
  texts: Pick<Description, "summary" | "details">,
): Command {
  return local({
    ...texts,
    group: subject,
    name: verb,
    operands: [subject === "wal" ? "DIR" : "FILE"],
    flags: ["json"],
    read: (line) => ({ subject, verb, path: line.operand(0) }),
    run: async (options, context) => (await import("./inspect.js")).inspect(options, context),
  });
}

export const clusterCommands: readonly Command[] = [
  inspectCommand("wal", "inspect", {
    summary: "Show the contents of a write-ahead log",
    details: [
      "DIR is the data directory of a master, or its wal subdirectory. The command changes",
      "nothing, and exits with status 0 even if the log is damaged. To check the log in a script,",
      "run 'wal verify'.",
    ],
  }),
  inspectCommand("wal", "verify", {
    summary: "Check a write-ahead log for damage",
    details: [
      "DIR is the data directory of a master, or its wal subdirectory. The command changes",
      "nothing. It exits with status 0 if the log is intact, and with 79 if it is damaged.",
    ],
  }),
  inspectCommand("snapshot", "inspect", {
    summary: "Show the contents of a master's snapshot file",
    details: [
      "FILE is in the snapshots subdirectory of a data directory. The command changes nothing,",
      "and exits with status 0 even if the file is damaged. To check it in a script, run",
      "'snapshot verify'.",
    ],
  }),
  inspectCommand("snapshot", "verify", {
    summary: "Check a master's snapshot file for damage",
    details: [
      "FILE is in the snapshots subdirectory of a data directory. The command changes nothing. It",
      "exits with status 0 if the file is intact, and with 79 if it is damaged. To check a",
      "snapshot of documents, run 'snapshot test'.",
    ],
  }),
  local({
    group: "cluster",
    name: "revive",
    operands: ["DIR"],
    flags: ["accept-data-loss", "yes", "lost-node"],
    flagTexts: {
      "accept-data-loss": "revive this member; changes that only the others have are lost",
    },
    summary: "Prepare one member to restart the cluster from its data",
    details: [
      "Use this if most voters lost their data. Stop all masters first. DIR is the data directory",
      "of one member. Run the command as the owner of DIR.",
      "",
      "Without --accept-data-loss, it changes nothing and shows the last term and log position in",
      "DIR. Compare them on all members. Revive only the member with the highest term. If several",
      "have the same term, choose the highest position.",
      "",
      "Then start this member. It waits 10 s for other masters, then up to 5 minutes for data",
      "nodes that do not respond, and becomes the leader. Start the other masters. They rejoin",
      "automatically.",
    ],
    read: (line) => ({
      path: line.operand(0),
      acceptDataLoss: line.has("accept-data-loss"),
      ...lostNodesOf(line),
    }),
    run: async (options, context) => (await import("./revive.js")).runRevive(options, context),
  }),
  online({
    group: "cluster",
    name: "confirm-deletions",
    flags: ["yes"],
    summary: "Let policies delete again after a restore of the masters",
    details: [
      "Masters that were restored, revived or rebuilt can have an old retention, so no policy",
      "deletes anything for three days. 'status' lists what each one would delete. Correct the",
      "policies first. A deleted snapshot is lost for good.",
    ],
    run: async (_options, context) =>
      (await import("./held-deletions.js")).confirmDeletions(context),
  }),
  online({
    group: "cluster",
    name: "rewrite",
    flags: ["accept-data-loss"],
    flagTexts: {
      "accept-data-loss": "continue if the log had changes that no running master has",
      timeout: "maximum time for the command (5m)",
    },
    summary: "Repair the cluster log in the Kubernetes API",
    details: [
      "In Kubernetes mode, the masters store their log as objects in the Kubernetes API. Use this",
      "if such objects were deleted, or if the etcd of Kubernetes was restored from a backup. Do",
      "not restart any master first. The master that you connect to writes a new log from its",
      "memory, and the others follow it. Fails if the log is complete, or if another master has",
      "newer data. The message names that master.",
      "",
      "Changes that no running master has are lost. If the remaining objects show such changes, or",
      "if the cluster has moved to Raft, the command fails without --accept-data-loss. Stop all",
      "Raft masters for good before you use this flag, or there will be two clusters.",
      "After a loss, follow 'A data node is newer than the masters' in docs/troubleshooting.md.",
    ],
    read: dataLossOf,
    run: async (options, context) => (await import("./kubernetes.js")).rewriteLog(options, context),
  }),
  online({
    group: "cluster",
    name: "move",
    flags: ["to", "cancel", "accept-data-loss"],
    flagTexts: {
      "accept-data-loss": "with --cancel: return to Raft even if the new log is damaged",
      timeout: "maximum time to wait; a started move continues afterwards (10m)",
    },
    summary: "Move the cluster state between Raft and the Kubernetes API",
    details: [
      "The cluster keeps its data, and writes pause for less than a second. Always connect to a",
      "master of the old mode.",
      "",
      "To move to Kubernetes, run this command with --to kubernetes. It copies the state, then",
      "waits until you start masters in Kubernetes mode.",
      "",
      "To move to Raft, first start one master with --from-kubernetes and an empty data",
      "directory. Then run this command with --to raft. It starts the move only when that master",
      "has copied the state.",
      "",
      "--cancel works until the new masters lead the cluster. If objects of the log were deleted",
      "during a move to Kubernetes, it needs --accept-data-loss: changes that masters in Kubernetes",
      "mode have accepted are then lost. A cluster with data nodes needs `cluster revive` instead.",
    ],
    read: moveOf,
    run: async (options, context) =>
      (await import("./kubernetes.js")).moveCluster(options, context),
  }),
  online({
    group: "backup",
    name: "create",
    operands: ["FILE|DIR"],
    flags: ["keep"],
    flagTexts: { timeout: "maximum time for the command (15m)" },
    summary: "Back up the cluster state to a file",
    details: [
      "The backup contains the latest cluster state, but no documents: those are on the data",
      "nodes. In a directory, the file is named after the cluster, time and version. This command",
      "requires the role admin. Only the owner of the file can read it.",
    ],
    read: (line) => {
      const keepCount = line.count("keep", backupsKeptCountMax);
      if (keepCount === 0) throw line.error("--keep must be at least 1");
      return { path: line.operand(0), keepCount };
    },
    run: async (options, context) =>
      (await import("./backup.js")).createReportedBackup(options, context),
  }),
  local({
    group: "backup",
    name: "verify",
    operands: ["FILE"],
    flags: ["json"],
    summary: "Check a backup for damage and show its contents",
    details: [
      "Exits with status 0 if the file is intact. If it is damaged, exits with 79 and shows the",
      "position. Needs no master.",
    ],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./backup.js")).verifyBackup(options, context),
  }),
  online({
    group: "backup",
    name: "restore",
    operands: ["FILE", "[DIR]"],
    flags: ["new-uuid", "lost-node"],
    flagTexts: {
      endpoint: "more masters to check, besides those in the backup; repeatable",
      timeout: "maximum time for a master to respond; less than 3s may be too short (3s)",
    },
    summary: "Restore a backup into the data directory of a master",
    details: [
      "Use this if all masters lost their data. Stop all masters. Run the command on the machine",
      "of one master, as the system user that runs this master. DIR is its empty data directory",
      "(default: the configured one). Then start this master, and start the others with empty data",
      "directories. Data nodes keep their documents.",
      "",
      "Fails if a master of the cluster responds, or if DIR is not empty.",
      "",
      "With --new-uuid, the command creates a separate cluster without data nodes instead. The",
      "masters of the original cluster can then keep running.",
    ],
    read: (line) => ({
      path: line.operand(0),
      directory: line.operands[1],
      isCopy: line.has("new-uuid"),
      ...lostNodesOf(line),
    }),
    run: async (options, context) =>
      (await import("./backup-restore.js")).restoreHere(options, context),
  }),
  stateExport,
];

function lostNodesOf(line: CommandLine): { readonly lostNodeIds?: readonly string[] } {
  const lostNodeIds = line.texts("lost-node").flatMap((text) => text.split(","));
  return lostNodeIds.length === 0 ? {} : { lostNodeIds };
}

function moveOf(line: CommandLine): MoveRequest {
  const to = line.text("to");
  if (line.has("cancel")) {
    if (to === undefined) return { cancel: true, ...dataLossOf(line) };
    throw line.error("--to and --cancel cannot be used together");
  }
  if (line.has("accept-data-loss")) throw line.error("--accept-data-loss needs --cancel");
  if (to === "raft") return { to };
  if (to === "kubernetes" || to === "k8s") return { to: "kubernetes" };
  if (to === undefined) throw line.error("--to is required: raft or kubernetes");
  throw line.error(`--to must be raft or kubernetes, not ${JSON.stringify(to)}`);
}

function dataLossOf(line: CommandLine): { readonly accept_data_loss?: true } {
  return line.has("accept-data-loss") ? { accept_data_loss: true } : {};
}

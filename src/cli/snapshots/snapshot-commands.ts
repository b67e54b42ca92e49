/** Defines the help and arguments of the commands for snapshots of documents. */
import { type Command, online } from "../command-line/command.js";
import { keepDefault, repositoryDefault } from "./limits.js";
import {
  flagText,
  namesIn,
  registerOptions,
  restoreOptions,
  scheduleOptions,
  sourceOptions,
} from "./snapshot-arguments.js";

const group = "snapshot";
const waiting = { timeout: "maximum time to wait; the operation then continues (no limit)" };
const slow = { timeout: "maximum time for the command (1m for each call)" };
const registration = {
  repository: `name of the repository (${repositoryDefault})`,
  set: "repository setting, such as client=NAME or readonly=true; repeatable",
};
const keep = `delete snapshots after this time (${keepDefault})`;
const index = "index or pattern; repeatable (all)";
const locationDetails = [
  "LOCATION is s3://BUCKET/PATH, or a folder that all data nodes share. The nodes need the",
  "setting s3.keys_file for a bucket, or path_repo for a folder.",
];

export const snapshotCommands: readonly Command[] = [
  online({
    group,
    name: "protect",
    operands: ["LOCATION"],
    flags: ["schedule", "keep", "repository", "set"],
    flagTexts: { ...waiting, ...registration, keep },
    flagValues: { keep: "TIME" },
    summary: "Back up all indices, now and continuously",
    details: [
      ...locationDetails,
      "",
      "Registers the repository, starts a policy with its name, and takes a snapshot. The policy",
      "uploads new writes every minute, and tests a restore every week. You can repeat the",
      "command: it keeps the values that you omit.",
    ],
    read: (line) => ({
      ...registerOptions(line),
      ...scheduleOptions(line, flagText(line, "schedule")),
    }),
    run: async (options, context) => (await import("./policies.js")).protect(options, context),
  }),
  online({
    group,
    name: "restore",
    operands: ["[INDEX...]"],
    flags: [
      "at",
      "snapshot",
      "as",
      "replace",
      "all",
      "without-indices",
      "partial",
      "set",
      "repository",
      "cluster",
      "dry-run",
      "yes",
    ],
    flagTexts: {
      ...waiting,
      as: "restore under this name, without aliases; {index} is the former name",
      all: "restore all indices, templates, policies, repositories and settings",
      set: "setting of the restored indices; repeatable",
    },
    summary: "Restore indices to a moment, or from a snapshot",
    details: [
      "INDEX is a name or a pattern. Example: 'snapshot restore books --at latest --as books-restored'",
    ],
    read: restoreOptions,
    run: async (options, context) => (await import("./restore.js")).restore(options, context),
  }),
  online({
    group,
    name: "status",
    summary: "Show repositories, policies and running restores",
    run: async (_options, context) => (await import("./status.js")).showStatus(context),
  }),
  online({
    group,
    name: "list",
    operands: ["[SNAPSHOT...]"],
    flags: ["index", "repository"],
    flagTexts: {
      ...slow,
      index: "list only snapshots with this index; repeatable",
      repository: "list only this repository (all)",
    },
    summary: "List the snapshots, including those of other clusters",
    details: ["SNAPSHOT is a name or a pattern. With --json, the output names all indices."],
    read: (line) => ({
      repository: flagText(line, "repository"),
      names: namesIn(line, line.operands),
      indices: namesIn(line, line.texts("index")),
    }),
    run: async (options, context) =>
      (await import("./snapshots.js")).listSnapshots(options, context),
  }),
  online({
    group,
    name: "create",
    operands: ["[SNAPSHOT]"],
    flags: ["index", "repository", "policy"],
    flagTexts: { ...waiting, index, policy: "run this policy now" },
    summary: "Take a snapshot now",
    details: [
      "The default name is manual- with the time in UTC. Without --policy, the snapshot stays",
      "until you delete it.",
    ],
    read: (line) => ({
      ...sourceOptions(line),
      name: line.operands[0],
      indices: namesIn(line, line.texts("index")),
    }),
    run: async (options, context) =>
      (await import("./snapshots.js")).createSnapshot(options, context),
  }),
  online({
    group,
    name: "test",
    operands: ["[SNAPSHOT]"],
    flags: ["repository", "policy"],
    flagTexts: { ...waiting, policy: "test the last scheduled snapshot of this policy" },
    summary: "Check that a snapshot can be restored",
    details: [
      "A data node restores each shard into a temporary folder, and counts its documents. No index",
      "changes. The default is the newest successful snapshot.",
    ],
    read: (line) => ({ ...sourceOptions(line), snapshot: line.operand(0) }),
    run: async (options, context) =>
      (await import("./snapshots.js")).testSnapshot(options, context),
  }),
  online({
    group,
    name: "delete",
    operands: ["SNAPSHOT..."],
    flags: ["repository", "yes"],
    flagTexts: slow,
    summary: "Delete snapshots, or cancel a running one",
    details: ["SNAPSHOT is a name or a pattern. All other snapshots stay complete."],
    read: (line) => ({
      repository: flagText(line, "repository"),
      names: namesIn(line, line.operands),
    }),
    run: async (options, context) =>
      (await import("./snapshots.js")).deleteSnapshots(options, context),
  }),
  online({
    group,
    name: "schedule",
    operands: ["WHEN"],
    flags: ["time-zone", "keep", "index", "policy", "repository"],
    flagTexts: { keep, index },
    flagValues: { keep: "TIME" },
    summary: "Create or change a policy, and start it",
    details: [
      "WHEN is hourly, daily (02:00), weekly (Sunday, 02:00), or a cron line such as",
      "'30 1 * * *'. An existing policy keeps the values that you omit.",
    ],
    read: (line) => ({
      repository: flagText(line, "repository"),
      ...scheduleOptions(line, line.operand(0)),
    }),
    run: async (options, context) => (await import("./policies.js")).schedule(options, context),
  }),
  online({
    group,
    name: "unschedule",
    operands: ["POLICY"],
    flags: ["yes"],
    summary: "Delete a policy, and keep its snapshots",
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./policies.js")).unschedule(options, context),
  }),
  online({
    group,
    name: "register",
    operands: ["LOCATION"],
    flags: ["repository", "set"],
    flagTexts: { ...slow, ...registration },
    summary: "Register a repository, and check it on all data nodes",
    details: [...locationDetails, "Existing snapshots in LOCATION stay, and can be restored."],
    read: registerOptions,
    run: async (options, context) => (await import("./repositories.js")).register(options, context),
  }),
  online({
    group,
    name: "unregister",
    operands: ["REPOSITORY"],
    summary: "Remove a repository from the cluster, and keep its files",
    read: (line) => line.operand(0),
    run: async (options, context) =>
      (await import("./repositories.js")).unregister(options, context),
  }),
  online({
    group,
    name: "remove-cluster",
    operands: ["UUID"],
    flags: ["repository", "accept-data-loss", "yes"],
    flagTexts: { timeout: "maximum time for the command (30m)" },
    summary: "Delete all snapshots of a cluster that no longer exists",
    details: [
      "UUID is from the column CLUSTER of 'snapshot list'. You cannot undo this. Without",
      "--accept-data-loss, the command only shows what it would delete.",
    ],
    read: (line) => ({
      repository: flagText(line, "repository"),
      clusterUuid: line.operand(0),
      acceptsDataLoss: line.has("accept-data-loss"),
    }),
    run: async (options, context) =>
      (await import("./repositories.js")).removeCluster(options, context),
  }),
];

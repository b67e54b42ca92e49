/** Defines the help and arguments of the `settings` and `index` commands. */
import { wholeNumber } from "../../common/config/values.js";
import { limits } from "../../common/model/limits.js";
import { online, type Command, type CommandLine } from "../command-line/command.js";
import {
  newIndexSettings,
  settingsOf,
  settingsOptions,
  withCounts,
} from "../command-line/setting-arguments.js";
import type { Consent, DanglingRequest } from "./dangling-indices.js";
import type { IndexSettings } from "../../common/generated/quidditch/master/IndexSettings.js";

const expiresText = "time until the old values are restored, such as 30m or 2h (never)";
const deletedIndex = "INDEX is a name or a UUID from 'index deleted'.";

export const indexCommands: readonly Command[] = [
  online({
    group: "settings",
    name: "get",
    operands: ["[PREFIX...]"],
    summary: "Show the cluster settings and their defaults",
    details: [
      "PREFIX is the start of a setting name, such as cluster.routing. Without PREFIX, shows all",
      "settings.",
    ],
    read: (line) => line.operands,
    run: async (options, context) => (await import("./settings.js")).showSettings(options, context),
  }),
  online({
    group: "settings",
    name: "set",
    operands: ["KEY=VALUE..."],
    flags: ["expires", "owner"],
    flagTexts: { expires: expiresText },
    summary: "Change cluster settings",
    details: [
      "If one value is invalid, nothing changes, and the error message shows the valid values.",
      "Likely misspellings, and unknown names that start with cluster.routing. or cluster.masters.,",
      "are rejected. Other unknown settings are stored, but masters do not use them.",
    ],
    read: (line) =>
      settingsOptions(
        line,
        settingsOf(line, line.operands).map((setting) => {
          if (setting.value !== undefined) return setting;
          throw line.error(`${setting.key} has no value; to reset it, run 'settings unset'`);
        }),
      ),
    run: async (options, context) =>
      (await import("./settings.js")).changeSettings(options, context),
  }),
  online({
    group: "settings",
    name: "unset",
    operands: ["KEY..."],
    flags: ["expires", "owner"],
    flagTexts: { expires: expiresText },
    summary: "Reset cluster settings to their defaults",
    read: (line) =>
      settingsOptions(
        line,
        line.operands.map((key) => ({ key })),
      ),
    run: async (options, context) =>
      (await import("./settings.js")).changeSettings(options, context),
  }),
  online({
    group: "settings",
    name: "history",
    operands: ["[PREFIX...]"],
    summary: "Show the last changes of cluster settings, with user, time and old value",
    details: ["PREFIX is the start of a setting name. A dash means that the setting was not set."],
    read: (line) => line.operands,
    run: async (options, context) => (await import("./settings.js")).showHistory(options, context),
  }),
  online({
    group: "settings",
    name: "revert",
    operands: ["VERSION"],
    flags: ["owner"],
    summary: "Undo one change of cluster settings",
    details: [
      "VERSION is from 'settings history'. Restores the values from before this change. If one of",
      "its settings was changed again later, the command changes nothing.",
    ],
    read: (line) => ({
      version: line.parse("VERSION", line.operand(0), wholeNumber(1, Number.MAX_SAFE_INTEGER)),
      owner: line.text("owner"),
    }),
    run: async (options, context) =>
      (await import("./settings.js")).revertSettings(options, context),
  }),
  online({
    group: "index",
    name: "create",
    operands: ["INDEX"],
    flags: ["shards", "replicas", "set"],
    flagTexts: { set: "index setting; repeatable" },
    summary: "Create an index",
    details: [
      "You can change the number of replicas later, but not the number of shards. The command",
      "waits up to 5 s for the primaries to start, and warns about copies that cannot be",
      "allocated.",
    ],
    read: (line) => ({ indexName: line.operand(0), settings: newIndexSettings(line) }),
    run: async (options, context) => (await import("./indices.js")).createIndex(options, context),
  }),
  online({
    group: "index",
    name: "list",
    summary: "List the indices with their health",
    details: [
      "Green: all copies are active. Yellow: all primaries are active, but replicas are missing.",
      "Red: a primary is missing.",
    ],
    run: async (_options, context) => (await import("./indices.js")).listIndices(context),
  }),
  online({
    group: "index",
    name: "show",
    operands: ["INDEX"],
    summary: "Show the health and the copies of an index",
    details: [
      "For its settings, run 'index settings'. For the reason why a copy is on a node, run",
      "'shard explain'.",
    ],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./indices.js")).showIndex(options, context),
  }),
  online({
    group: "index",
    name: "settings",
    operands: ["INDEX", "[KEY=VALUE...]"],
    summary: "Show or change the settings of an index",
    details: ["KEY= without a value resets the setting to its default."],
    read: (line) => {
      const [indexName = "", ...words] = line.operands;
      return { indexName, changes: withCounts(line, settingsOf(line, words)) };
    },
    run: async ({ indexName, changes }, context) => {
      const { changeIndexSettings, showIndexSettings } = await import("./indices.js");
      if (changes.length > 0) await changeIndexSettings(indexName, changes, context);
      await showIndexSettings(indexName, context);
    },
  }),
  online({
    group: "index",
    name: "open",
    operands: ["INDEX"],
    summary: "Open a closed index for search and writes",
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./indices.js")).openIndex(options, context),
  }),
  online({
    group: "index",
    name: "close",
    operands: ["INDEX"],
    summary: "Close an index, which stops searches and writes",
    details: ["Its copies stay on their nodes. To open it again, run 'index open'."],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./indices.js")).closeIndex(options, context),
  }),
  online({
    group: "index",
    name: "delete",
    operands: ["INDEX"],
    flags: ["yes"],
    flagTexts: { yes: "delete without confirmation" },
    summary: "Delete an index and all its documents",
    details: [
      "In a terminal, the command asks for confirmation. 'index undelete' can restore the index",
      "for 24 hours by default, unless a data node needs the space earlier.",
    ],
    read: (line) => line.operand(0),
    run: async (options, context) => (await import("./indices.js")).deleteIndex(options, context),
  }),
  online({
    group: "index",
    name: "deleted",
    summary: "List the deleted indices that can be restored",
    run: async (_options, context) => (await import("./deleted-indices.js")).listDeleted(context),
  }),
  online({
    group: "index",
    name: "undelete",
    operands: ["INDEX"],
    flags: ["as", "without-aliases"],
    summary: "Restore a deleted index with its documents, settings and aliases",
    details: [
      deletedIndex,
      "A name means the last deleted index with this name. If another index has",
      "the name now, use --as.",
    ],
    read: (line) => ({
      index: line.operand(0),
      withoutAliases: line.has("without-aliases"),
      newName: line.text("as"),
    }),
    run: async (options, context) =>
      (await import("./deleted-indices.js")).undeleteIndex(options, context),
  }),
  online({
    group: "index",
    name: "purge",
    operands: ["INDEX"],
    flags: ["yes"],
    summary: "Permanently delete the files of a deleted index",
    details: [deletedIndex, "You cannot undo this. Go data nodes only close the shards."],
    read: (line) => line.operand(0),
    run: async (options, context) =>
      (await import("./deleted-indices.js")).purgeIndex(options, context),
  }),
  online({
    group: "index",
    name: "adopt",
    operands: ["[INDEX]"],
    flags: ["all", "as", "shards", "replicas", "accept-data-loss", "yes", "dry-run"],
    flagTexts: {
      shards: "number of shards that the index had (as stored on the nodes)",
      replicas: "number of replicas of each shard (as stored on the nodes, or 1)",
      "accept-data-loss": "continue if a shard is missing, or may lack documents",
      timeout: "maximum time for the command (10s; 30m with --all)",
    },
    summary: "Restore indices from dangling shards",
    details: [
      "Dangling shards are copies that the cluster does not use, but a node still has. To list",
      "them, run 'api get /_dangling'. INDEX is a name or a UUID. It gets the settings, mapping and",
      "aliases that its copies have stored. Copies of release 0.6 or of other nodes need --shards.",
      "After the loss of all masters, start new ones, and use --all before you create an index.",
    ],
    read: adoptionOf,
    run: async (options, context) => {
      const { adoptAll, adoptIndex } = await import("./dangling-indices.js");
      await ("index_name" in options ? adoptIndex(options, context) : adoptAll(options, context));
    },
  }),
  online({
    group: "index",
    name: "discard",
    operands: ["INDEX", "[NODE...]"],
    flags: ["shard", "accept-data-loss", "yes", "dry-run"],
    flagTexts: {
      "accept-data-loss":
        "confirm that you accept the loss of documents (required without --dry-run)",
    },
    summary: "Delete the dangling shards of an index",
    details: [
      "Dangling shards are copies that the cluster does not use, but a node still has. To list",
      "them, run 'api get /_dangling'. INDEX is a name, or a UUID if several indices had this",
      "name. With NODE, the command deletes only the shards on these nodes.",
      "",
      "An existing index can also have dangling shards, for example on a node that returned late.",
      "They can have documents that the copies in use lack: --dry-run names them. The command",
      "never deletes copies in use.",
    ],
    read: (line) => {
      const shard = line.value("shard", wholeNumber(0, limits.shardsPerIndexCountMax - 1));
      const request = { ...danglingRequestOf(line), node_ids: line.operands.slice(1) };
      return shard === undefined ? request : { ...request, shard_id: shard };
    },
    run: async (options, context) =>
      (await import("./dangling-indices.js")).discardShards(options, context),
  }),
];

function consentOf(line: CommandLine): Consent {
  return { accept_data_loss: line.has("accept-data-loss"), dry_run: line.has("dry-run") };
}

function danglingRequestOf(line: CommandLine): DanglingRequest {
  return { index_name: line.operand(0), ...consentOf(line) };
}

function adoptionOf(
  line: CommandLine,
): Consent | (DanglingRequest & { readonly settings: IndexSettings; readonly new_name?: string }) {
  const [shardsCount, replicasCount] = [line.count("shards"), line.count("replicas")];
  const newName = line.text("as");
  if (line.has("all")) {
    const isForOne = [line.operands[0], shardsCount, replicasCount, newName].some(
      (one) => one !== undefined,
    );
    if (!isForOne) return consentOf(line);
    throw line.error(
      "--all takes no INDEX, --shards, --replicas or --as; use them for a single index",
    );
  }
  if (line.operands.length === 0)
    throw line.error("INDEX is missing; to adopt every index, use --all");
  const settings = {
    ...(shardsCount !== undefined && { number_of_shards: shardsCount }),
    ...(replicasCount !== undefined && { number_of_replicas: replicasCount }),
  };
  return {
    ...danglingRequestOf(line),
    settings,
    ...(newName !== undefined && { new_name: newName }),
  };
}

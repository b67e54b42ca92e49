/** Defines the help and arguments of the commands for data streams. */
import { type Command, online } from "../command-line/command.js";
import { namesIn } from "../snapshots/snapshot-arguments.js";
import { rolloverDefault } from "./limits.js";
import { createOptions, ruleFlags, singleName, updateOptions } from "./stream-arguments.js";

const group = "stream";
const keep = "delete an index this long after its rollover, or forever";

export const streamCommands: readonly Command[] = [
  online({
    group,
    name: "create",
    operands: ["STREAM"],
    flags: [...ruleFlags, "shards", "replicas", "set", "timestamp-field", "dry-run"],
    flagTexts: { keep, set: "setting of each index; repeatable" },
    flagValues: { keep: "TIME" },
    summary: "Create a data stream that rolls over and expires",
    details: [
      `Flags such as --keep 30d create the policy STREAM, with --rollover ${rolloverDefault} by`,
      "default. Without them, a stored policy applies if it matches. A missing template is created.",
    ],
    read: createOptions,
    run: async (options, context) =>
      (await import("./stream-changes.js")).createStream(options, context),
  }),
  online({
    group,
    name: "update",
    operands: ["STREAM"],
    flags: [...ruleFlags, "dry-run"],
    flagTexts: { keep },
    flagValues: { keep: "TIME" },
    summary: "Change when a data stream rolls over and expires",
    details: [
      "Keeps the values that you omit. The change also applies to the existing indices. Indices",
      "that it makes overdue are deleted after an hour, and 'status' lists them until then.",
    ],
    read: updateOptions,
    run: async (options, context) =>
      (await import("./stream-changes.js")).updateStream(options, context),
  }),
  online({
    group,
    name: "list",
    operands: ["[STREAM...]"],
    summary: "List the data streams",
    details: ["STREAM is a name or a pattern."],
    read: (line) => namesIn(line, line.operands),
    run: async (names, context) => (await import("./streams.js")).listStreams(names, context),
  }),
  online({
    group,
    name: "show",
    operands: ["STREAM"],
    summary: "Show the indices of a data stream, and the next step of each",
    read: singleName,
    run: async (name, context) => (await import("./streams.js")).showStream(name, context),
  }),
  online({
    group,
    name: "rollover",
    operands: ["STREAM"],
    summary: "Start a new write index now",
    read: singleName,
    run: async (name, context) => (await import("./streams.js")).rollOver(name, context),
  }),
  online({
    group,
    name: "delete",
    operands: ["STREAM"],
    flags: ["yes"],
    summary: "Delete a data stream with all its indices",
    details: [
      "In a terminal, the command asks for confirmation.",
      "The template and the policy of the stream stay, so the next write creates the stream again.",
    ],
    read: singleName,
    run: async (name, context) => (await import("./streams.js")).deleteStream(name, context),
  }),
];

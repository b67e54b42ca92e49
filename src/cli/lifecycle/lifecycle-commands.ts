/** Defines the help and arguments of the commands for lifecycle policies. */
import {
  type Command,
  type CommandLine,
  type Description,
  online,
} from "../command-line/command.js";
import { settingsOptions } from "../command-line/setting-arguments.js";
import { flagText, namesIn } from "../snapshots/snapshot-arguments.js";
import type { IndexUpdate } from "./managed-indices.js";
import { singleName } from "./stream-arguments.js";

const group = "lifecycle";
const enabledKey = "plugins.index_state_management.enabled";
const indexDetails = "INDEX is an index, an alias, a data stream or a pattern.";
const overdueDetails = "Overdue indices are deleted after an hour, and 'status' lists them.";

export const lifecycleCommands: readonly Command[] = [
  online({
    group,
    name: "plan",
    operands: ["[INDEX...]"],
    flags: ["policy", "file"],
    flagTexts: { policy: "assume that INDEX has this policy; without INDEX, show its indices" },
    summary: "Show each coming step with its date",
    details: [indexDetails, "The default is all indices with a policy. Nothing is changed."],
    read: (line) => {
      if (line.has("file") && !line.has("policy") && line.operands.length === 0) {
        throw line.error("--file needs INDEX, or --policy with the policy that the file replaces");
      }
      const indices = namesIn(line, line.operands);
      return { indices, policy: flagText(line, "policy"), file: flagText(line, "file") };
    },
    run: async (options, context) => (await import("./policies.js")).plan(options, context),
  }),
  online({
    group,
    name: "list",
    summary: "List the lifecycle policies",
    run: async (_options, context) => (await import("./policies.js")).listPolicies(context),
  }),
  online({
    group,
    name: "show",
    operands: ["POLICY"],
    summary: "Print a policy as JSON, for 'lifecycle put'",
    forms: ["table", "json", "yaml"],
    read: singleName,
    run: async (name, context) => (await import("./policies.js")).showPolicy(name, context),
  }),
  online({
    group,
    name: "put",
    operands: ["POLICY", "FILE"],
    flags: ["dry-run"],
    summary: "Create or replace a policy",
    details: [
      "FILE has the JSON of an OpenSearch ISM policy. A change applies to the indices of the policy",
      `at once. ${overdueDetails}`,
    ],
    read: (line) => ({
      policy: singleName(line),
      file: line.operand(1),
      isDryRun: line.has("dry-run"),
    }),
    run: async (options, context) => (await import("./policies.js")).putPolicy(options, context),
  }),
  online({
    group,
    name: "delete",
    operands: ["POLICY"],
    flags: ["yes"],
    summary: "Delete a policy that no index uses",
    read: singleName,
    run: async (name, context) => (await import("./policies.js")).deletePolicy(name, context),
  }),
  indexCommand("add", {
    name: "add",
    operands: ["POLICY", "INDEX..."],
    summary: "Attach a policy to indices that have none",
    details: [overdueDetails, "For a preview, run 'lifecycle plan INDEX --policy POLICY'."],
  }),
  indexCommand("change_policy", {
    name: "change",
    operands: ["POLICY", "INDEX..."],
    flags: ["state"],
    summary: "Give indices another policy",
    details: [overdueDetails],
  }),
  indexCommand("remove", {
    name: "remove",
    operands: ["INDEX..."],
    summary: "Detach indices from their policy, and keep them",
  }),
  indexCommand("retry", {
    name: "retry",
    operands: ["INDEX..."],
    flags: ["state"],
    summary: "Resume the policy of restored or undeleted indices",
    details: [overdueDetails],
  }),
  online({
    group,
    name: "stop",
    flags: ["expires", "owner"],
    summary: "Pause all policies, including their rollovers",
    details: [`Sets ${enabledKey} to false.`],
    read: (line) => settingsOptions(line, [{ key: enabledKey, value: "false" }]),
    run: async (options, context) =>
      (await import("./policies.js")).switchPolicies(options, context),
  }),
  online({
    group,
    name: "start",
    flags: ["owner"],
    summary: "Resume all policies after 'lifecycle stop'",
    read: (line) => settingsOptions(line, [{ key: enabledKey }]),
    run: async (options, context) =>
      (await import("./policies.js")).switchPolicies(options, context),
  }),
];

function indexCommand(action: IndexUpdate["action"], help: Omit<Description, "group">): Command {
  const hasPolicy = help.operands?.[0] === "POLICY";
  const read = (line: CommandLine): IndexUpdate => ({
    action,
    policy: hasPolicy ? singleName(line) : "",
    indices: namesIn(line, line.operands.slice(hasPolicy ? 1 : 0)),
    state: flagText(line, "state") ?? "",
  });
  return online({
    ...help,
    group,
    details: [indexDetails, ...(help.details ?? [])],
    read,
    run: async (options, context) =>
      (await import("./managed-indices.js")).updateIndices(options, context),
  });
}

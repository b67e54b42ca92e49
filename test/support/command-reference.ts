/** Generates docs/commands.md from the command definitions of quidditch-admin. */
import {
  callOf,
  flagOf,
  groupSummaries,
  type Command,
  type FlagName,
  type GroupName,
} from "../../src/cli/command-line/command.js";
import { commandsOf, groups } from "../../src/cli/command-line/commands.js";
import { helpText } from "../../src/cli/command-line/help.js";
import { markdownOf, tableOf, withGeneratedPart } from "./markdown.js";

const connectionFlags: readonly FlagName[] = [
  "endpoint",
  "ca",
  "cert",
  "key",
  "token-file",
  "timeout",
];

/** Regenerates `page` from the heading "Connection flags" to its end. Throws without it. */
export async function commandReference(page: string): Promise<string> {
  return withGeneratedPart(page, [
    "## Connection flags",
    flagTable(connectionFlags),
    "## Groups",
    tableOf(["group", "purpose", "commands"], groups.map(groupRow)),
    "## Commands",
    ...groups.flatMap(commandsOf).flatMap(commandBlocks),
  ]);
}

/** A command without a name is called by its group alone, as in `quidditch-admin status`. */
function groupRow(group: GroupName): string[] {
  const anchorOf = (command: Command): string => callOf(command).replaceAll(" ", "-");
  const linkTo = (command: Command): string => `[${command.name || group}](#${anchorOf(command)})`;
  const links = commandsOf(group).map(linkTo);
  return [`\`${group}\``, markdownOf(groupSummaries[group]), links.join(", ")];
}

function commandBlocks(command: Command): string[] {
  const { summary, details, flags, forms: outputFormats, exitStatusText } = command;
  const [usage = ""] = helpText(command).split("\n", 1);
  // An empty line in `details` ends a paragraph. "\n" marks that place.
  const detailsText = details.map((line) => line || "\n").join(" ");
  const hasConnectionFlags = connectionFlags.every((name) => flags.includes(name));
  // A command's table omits `--json` and the connection flags, unless it overrides their help.
  const isShared = (name: FlagName): boolean =>
    (name === "json" || (hasConnectionFlags && connectionFlags.includes(name))) &&
    flagRow(name, command).join() === flagRow(name).join();
  const specificFlags = flags.filter((name) => !isShared(name));
  const notes = [
    ...(hasConnectionFlags ? ["Accepts the [connection flags](#connection-flags)."] : []),
    ...(flags.includes("json") ? [`Output formats: ${outputFormats.join(", ")}.`] : []),
  ];
  return [
    `### ${callOf(command)}`,
    `\`${usage.replace("usage: ", "")}\``,
    ...`${summary}. ${detailsText}`.split("\n").map((text) => markdownOf(text.trim())),
    ...(specificFlags.length === 0 ? [] : [flagTable(specificFlags, command)]),
    notes.join(" "),
    ...(exitStatusText === "" ? [] : [`Exit status: ${markdownOf(exitStatusText)}.`]),
  ];
}

function flagTable(names: readonly FlagName[], command?: Command): string {
  return tableOf(
    ["flag", "meaning (default)"],
    names.map((name) => flagRow(name, command)),
  );
}

function flagRow(name: FlagName, command?: Command): string[] {
  const { value, text: help } = flagOf(name, command);
  return [value === undefined ? `\`--${name}\`` : `\`--${name} ${value}\``, markdownOf(help)];
}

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

/** Regenerates `page` from the heading "Connection flags" on. Throws if the heading is missing. */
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

/** Builds a row of the table "Groups". A command without a name shows the name of its group. */
function groupRow(group: GroupName): string[] {
  const anchorOf = (command: Command): string => callOf(command).replaceAll(" ", "-");
  const linkTo = (command: Command): string => `[${command.name || group}](#${anchorOf(command)})`;
  const links = commandsOf(group).map(linkTo);
  return [`\`${group}\``, markdownOf(groupSummaries[group]), links.join(", ")];
}

/** Returns the Markdown section of one command, as a list of headings, paragraphs and tables. */
function commandBlocks(command: Command): string[] {
  const { summary, details, flags, forms: outputFormats, exitStatusText } = command;
  const [usage = ""] = helpText(command).split("\n", 1);
  // Joins the lines. An empty line ends a paragraph, and becomes "\n" for the `split` below.
  const detailsText = details.map((line) => line || "\n").join(" ");
  const hasConnectionFlags = connectionFlags.every((name) => flags.includes(name));
  // A command's table omits `--json` and the connection flags, unless it overrides their help.
  const hasDefaultHelp = (name: FlagName): boolean =>
    flagRow(name, command).join() === flagRow(name).join();
  const isShared = (name: FlagName): boolean =>
    (name === "json" || (hasConnectionFlags && connectionFlags.includes(name))) &&
    hasDefaultHelp(name);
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
  const { value: placeholder, text: help } = flagOf(name, command);
  const usage = placeholder === undefined ? `--${name}` : `--${name} ${placeholder}`;
  return [`\`${usage}\``, markdownOf(help)];
}

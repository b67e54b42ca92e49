/** Generates docs/commands.md from the definitions that the parser and the help also read. */
import { format } from "prettier";

import {
  callOf,
  flagOf,
  groupSummaries,
  type Command,
  type FlagName,
  type GroupName,
} from "../../src/cli/command.js";
import { commandsOf, groups } from "../../src/cli/commands.js";
import { helpText } from "../../src/cli/help.js";

/** The generated part of the page starts at this heading. */
const firstHeading = "## Connection flags";
const connectionFlags: readonly FlagName[] = [
  "endpoint",
  "ca",
  "cert",
  "key",
  "token-file",
  "timeout",
];

/** Keeps the introduction of the page, and replaces the rest. @throws if the heading is missing */
export async function commandReference(page: string): Promise<string> {
  const start = page.indexOf(firstHeading);
  if (start < 0) throw new Error(`docs/commands.md has no heading [${firstHeading}]`);
  const blocks = [
    firstHeading,
    flagTable(connectionFlags),
    "## Groups",
    tableOf(["group", "purpose", "commands"], groups.map(groupRow)),
    "## Commands",
    ...groups.flatMap(commandsOf).flatMap(commandBlocks),
  ];
  return format(page.slice(0, start) + blocks.join("\n\n"), { parser: "markdown" });
}

function groupRow(group: GroupName): string[] {
  const links = commandsOf(group).map(
    (command) => `[${command.name || group}](#${callOf(command).replaceAll(" ", "-")})`,
  );
  return [`\`${group}\``, markdownOf(groupSummaries[group]), links.join(", ")];
}

function commandBlocks(command: Command): string[] {
  const { summary, details, flags, forms, exitStatusText } = command;
  const [usage = ""] = helpText(command).split("\n", 1);
  const paragraphs = details.map((line) => line || "\n").join(" ");
  const connects = connectionFlags.every((name) => flags.includes(name));
  const isShared = (name: FlagName): boolean =>
    (name === "json" || (connects && connectionFlags.includes(name))) &&
    flagRow(name, command).join() === flagRow(name).join();
  const own = flags.filter((name) => !isShared(name));
  const notes = [
    ...(connects ? ["Accepts the [connection flags](#connection-flags)."] : []),
    ...(flags.includes("json") ? [`Output formats: ${forms.join(", ")}.`] : []),
  ];
  return [
    `### ${callOf(command)}`,
    `\`${usage.replace("usage: ", "")}\``,
    ...`${summary}. ${paragraphs}`.split("\n").map((text) => markdownOf(text.trim())),
    ...(own.length === 0 ? [] : [flagTable(own, command)]),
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
  const { value, text } = flagOf(name, command);
  return [value === undefined ? `\`--${name}\`` : `\`--${name} ${value}\``, markdownOf(text)];
}

function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** Formats quoted commands, flags and variables as code, and escapes the markup in other text. */
function markdownOf(text: string): string {
  const parts = /(?<!\w)['`]([^'`]+)['`](?!\w)|(?<!\w)(--[a-z][a-z-]*|\$[A-Z_]+)|[\\`*<[~]/g;
  return text.replace(parts, (markup, quoted?: string, name?: string) => {
    const code = quoted ?? name;
    return code === undefined ? `\\${markup}` : `\`${code}\``;
  });
}

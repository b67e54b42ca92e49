/** Generates the help and the manual page of quidditch-admin from the command definitions. */
import { capitalized, wrapped } from "../../common/base/text.js";
import {
  callOf,
  flagNames,
  flagOf,
  groupSummaries,
  type Command,
  type FlagName,
  type GroupName,
} from "./command.js";
import { commandsOf, groups, namesOf } from "./commands.js";

const lineLengthMax = 100;
const wordsIndent = 16;

const exitCodesText =
  "exit status: 0 ok, 1 failed, 10 unhealthy, 64 usage, 75 no response or timeout, 78 config, 79 damage";

/** The text must fit on a screen of 24 lines. */
export function overviewText(group?: GroupName): string {
  const subject = group === undefined ? "GROUP [COMMAND]" : `${group} COMMAND`;
  return [
    `usage: quidditch-admin ${subject} [flags]`,
    ...(group === undefined ? groupLines() : ["", ...commandLines(group), ""]),
    `For more, run 'quidditch-admin ${subject} --help'. To show the version, use --version.`,
    exitCodesText,
  ].join("\n");
}

/** Groups that share a line, so that the overview fits on a screen. */
const sharedLines: readonly { readonly groups: readonly GroupName[]; readonly text: string }[] = [
  { groups: ["state", "import"], text: "Export the state, or import it from the older Go master" },
  { groups: ["plan", "events"], text: "Preview a change with 'plan' alone, or show past changes" },
  { groups: ["cluster", "wal"], text: "Repair masters" },
  { groups: ["tls", "token"], text: "Manage access" },
  { groups: ["api", "debug"], text: "Call the HTTP API, or collect diagnostic data" },
];

function groupLines(): string[] {
  return groups.flatMap((group) => {
    const shared = sharedLines.find((one) => one.groups.includes(group));
    if (shared === undefined) return groupLine([group], groupSummaries[group], namesOf(group));
    const [first = group] = shared.groups;
    if (first !== group) return [];
    const names = shared.groups.map(namesOf);
    const areEqual = new Set(names.map((some) => some.join(" "))).size === 1;
    const calls = shared.groups.map((one, at) => [one, ...(names[at] ?? [])].join(" "));
    return groupLine(shared.groups, shared.text, areEqual ? namesOf(first) : [calls.join(", ")]);
  });
}

function groupLine(groups: readonly GroupName[], text: string, names: readonly string[]): string[] {
  const both = names.length === 0 ? text : `${text}: ${names.join(" ")}`;
  return wrapped(both.split(" "), lineLengthMax - wordsIndent).map((line, at) => {
    const before = at === 0 ? `  ${groups.join(", ")}` : "";
    return `${before.padEnd(wordsIndent)}${line}`;
  });
}

function commandLines(group: GroupName): string[] {
  const all = commandsOf(group);
  const width = Math.max(34, ...all.map((command) => usageOf(command).length + 1));
  return all.map((command) => `  ${usageOf(command).padEnd(width)} ${command.summary}`);
}

function usageOf(command: Command): string {
  return [callOf(command), ...command.operands].join(" ");
}

/** Flags must come before `--`, because all later words are operands. */
function usageWithFlagsOf(command: Command): string {
  const { operands } = command;
  const dashesAt = operands.findIndex((operand) => operand.startsWith("[-- "));
  const flagsAt = dashesAt < 0 ? operands.length : dashesAt;
  return [callOf(command), ...operands.toSpliced(flagsAt, 0, "[flags]")].join(" ");
}

export function helpText(command: Command): string {
  const flags = [...command.flags, "help" as const]
    .map((name) => ({ name, ...flagOf(name, command) }))
    .filter(({ isExplainedElsewhere }) => isExplainedElsewhere !== true)
    .map(({ name, value, text }) => [
      value === undefined ? `--${name}` : `--${name} ${value}`,
      text,
    ]);
  const width = Math.max(22, ...flags.map(([call = ""]) => call.length));
  return [
    `usage: quidditch-admin ${usageWithFlagsOf(command)}`,
    "",
    `${command.summary}.`,
    ...wordsByParagraph(command).flatMap((words) => wrapped(words, lineLengthMax)),
    "",
    ...flags.map(([call = "", text = ""]) => `  ${call.padEnd(width)} ${text}`),
    "",
    exitCodesText,
    ...(command.exitStatusText === "" ? [] : [`  ${command.exitStatusText}`]),
  ].join("\n");
}

/**
 * Splits the description into words for wrapping, and keeps a quoted command or a number with its
 * unit together as one word.
 */
function wordsByParagraph({ details }: Command): string[][] {
  const paragraphs = details.map((line) => (line === "" ? "\n" : line)).join(" ");
  const words = /'[^']+'\S*|\d+ (?:s|minutes)\b\S*|status \d+\S*|\S+/g;
  return paragraphs.split("\n").flatMap((text) => {
    const found = text.match(words);
    return found === null ? [] : [[...found]];
  });
}

export function manualPage(version: string): string {
  return [
    `.TH QUIDDITCH-ADMIN 1 "" "quidditch-master ${literal(version)}" "User Commands"`,
    ".SH NAME",
    "quidditch\\-admin \\- manage a cluster of quidditch\\-master",
    ".SH SYNOPSIS",
    ".B quidditch\\-admin",
    ".I GROUP COMMAND",
    "[flags]",
    ...groups.flatMap((group) => [
      `.SH ${group.toUpperCase()}`,
      `${literal(groupSummaries[group])}.`,
      ...commandsOf(group).flatMap(manualEntry),
    ]),
    ".SH FLAGS",
    ...flagNames.flatMap((name) => [".TP", flagLine(name), literal(flagOf(name).text)]),
    ".SH EXIT STATUS",
    `${literal(capitalized(exitCodesText.replace(/^exit status: /, "")))}.`,
    ".SH ENVIRONMENT",
    ".TP",
    "\\fBQUIDDITCH_ADMIN_ENDPOINT\\fR, \\fB_CA\\fR, \\fB_CERT\\fR, \\fB_KEY\\fR, \\fB_TOKEN_FILE\\fR",
    "Default values of the flags with these names.",
    "",
  ].join("\n");
}

function manualEntry(command: Command): string[] {
  const { operands, flags, summary, details } = command;
  const parts = [
    `\\fB${literal(callOf(command))}\\fR`,
    ...operands.map((one) => `\\fI${literal(one)}\\fR`),
  ];
  const named = flags.map((flag) => `\\fB\\-\\-${literal(flag)}\\fR`).join(", ");
  return [
    ".TP",
    parts.join(" "),
    `${literal(summary)}.`,
    ...details.map((line) => (line === "" ? ".br" : literal(line))),
    ...(named === "" ? [] : [".br", `Flags: ${named}.`]),
  ];
}

function flagLine(name: FlagName): string {
  const { value } = flagOf(name);
  const flag = `\\fB\\-\\-${literal(name)}\\fR`;
  return value === undefined ? flag : `${flag} \\fI${literal(value)}\\fR`;
}

/** Escapes text for `man`, which reads a line that starts with `.` or `'` as a command. */
export function literal(text: string): string {
  return text
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replace(/^(?=[.'])/, "\\&");
}

/**
 * Parses the command line of quidditch-admin, and explains mistakes in it. A command is named by a
 * group and a name, as in `index create`, and the words after them are its operands.
 */
import { parseArgs, type ParseArgsOptionsConfig } from "node:util";

import type { FatalError } from "../../common/base/errors.js";
import { nearestKey } from "../../common/base/edit-distance.js";
import { commandLine } from "../../common/base/text.js";
import {
  callOf,
  CommandLine,
  flagNames,
  flagOf,
  isFlagName,
  usageError,
  type Command,
  type FlagName,
  type GroupName,
  type HelpSubject,
  type OutputForm,
  type PreparedCommand,
} from "./command.js";
import { commands, groups, namesOf } from "./commands.js";
import type { Connection } from "../connection/connection.js";
import { connectionOf, type ConnectionVariables } from "./connection-arguments.js";
import { helpText, overviewText } from "./help.js";

export type CommandInvocation = PreparedCommand & {
  readonly kind: "command";
  readonly json: boolean;
  readonly form: OutputForm;
  /** True with `--yes`: the command asks for no confirmation. */
  readonly isConfirmed: boolean;
  readonly connection: Connection | undefined;
};

export type Invocation =
  | CommandInvocation
  | { readonly kind: "help"; readonly text: string }
  | { readonly kind: "version" };

type Flags = ReadonlyMap<FlagName, readonly string[]>;

/**
 * `args` does not include the name of the program.
 *
 * @throws FatalError with exit status 64 if the command line is invalid.
 */
export function parseAdminArguments(
  args: readonly string[],
  variables: ConnectionVariables = {},
): Invocation {
  const problem = typographyProblem(args);
  if (problem !== undefined) throw usageError(problem, subjectOf(args));
  const { words, flags } = wordsAndFlagsOf(withHelpAsFlag(args));
  if (flags.has("version")) return { kind: "version" };
  const [group, name, ...operands] = words;
  const subject = subjectOf(words);
  if (group === undefined) {
    if (flags.has("help")) return { kind: "help", text: overviewText() };
    throw usageError("a command is missing", subject);
  }
  if (subject === undefined) throw unknownGroup(words);
  if (typeof subject === "string") {
    if (flags.has("help") && name === undefined)
      return { kind: "help", text: overviewText(subject) };
    throw usageError(unknownCommandText(subject, name), subject);
  }
  if (flags.has("help")) return { kind: "help", text: helpText(subject) };
  checkFlagsAndOperands(subject, operands, flags);
  checkDashes(subject, operands, args);
  const line = new CommandLine(subject, operands, flags);
  const form = formOf(line);
  const prepared = subject.prepare(line);
  return {
    ...prepared,
    kind: "command",
    form,
    json: form !== "table",
    isConfirmed: flags.has("yes"),
    connection: prepared.isOnline ? connectionOf(line, variables) : undefined,
  };
}

function formOf(line: CommandLine): OutputForm {
  const { command } = line;
  const text = line.text("output");
  if (text === undefined) return line.has("json") ? "json" : "table";
  const { forms } = command;
  const form = forms.find((one) => one === text);
  if (form === undefined) {
    throw line.error(
      `'${callOf(command)}' has the output formats ${forms.join(", ")}, not ${text}`,
    );
  }
  if (line.has("json") && form !== "json")
    throw line.error("--json and -o cannot be used together");
  return form;
}

/** Returns the command that the words name, or its group if only the group matches. */
function subjectOf([group, name = ""]: readonly string[]): HelpSubject {
  const known = commands.filter((command) => command.group === group);
  return known.find((one) => one.name === name) ?? known[0]?.group;
}

/**
 * A flag that usually has no value can take one in a single command, as `--wait` does in `upgrade
 * check`. For such a command, the arguments are parsed a second time with the flag definitions of
 * that command.
 */
function wordsAndFlagsOf(
  args: readonly string[],
  command?: Command,
): { readonly words: readonly string[]; readonly flags: Flags } {
  const takesValue = (name: FlagName): boolean => flagOf(name, command).value !== undefined;
  const options = optionsOf(takesValue);
  const { tokens } = parseArgs({ args: [...args], options, strict: false, tokens: true });
  const words = tokens.flatMap((token) => (token.kind === "positional" ? [token.value] : []));
  const subject = subjectOf(words);
  if (typeof subject === "object" && subject.flagValues !== undefined && subject !== command) {
    return wordsAndFlagsOf(args, subject);
  }
  const flags = new Map<FlagName, string[]>();
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const { name, rawName, value = "" } = token;
    if (!isFlagName(name)) {
      throw usageError(`there is no flag ${rawName}${flagGuess(name, subject)}`, subject);
    }
    const before = flags.get(name) ?? [];
    const isRepeated = before.length > 0 && flagOf(name).isRepeatable !== true;
    const problem =
      valueProblem(token, takesValue(name)) ?? (isRepeated ? "is given twice" : undefined);
    if (problem !== undefined) throw usageError(`${rawName} ${problem}`, subject);
    flags.set(name, [...before, value]);
  }
  return { words, flags };
}

function valueProblem(
  token: { readonly value?: string | undefined; readonly inlineValue?: boolean | undefined },
  takesValue: boolean,
): string | undefined {
  const { value, inlineValue } = token;
  if (!takesValue) return value === undefined ? undefined : "takes no value";
  const isMissing = value === undefined || (value.startsWith("--") && inlineValue !== true);
  return isMissing ? "needs a value" : undefined;
}

function optionsOf(takesValue: (name: FlagName) => boolean): ParseArgsOptionsConfig {
  const short: Partial<Record<FlagName, string>> = { help: "h", output: "o" };
  return Object.fromEntries(
    flagNames.map((name) => {
      const type = takesValue(name) ? "string" : "boolean";
      return [name, { type, ...(short[name] !== undefined && { short: short[name] }) }];
    }),
  );
}

function checkFlagsAndOperands(command: Command, operands: readonly string[], flags: Flags): void {
  for (const name of flags.keys()) {
    // Every command that accepts --json also accepts --output.
    if (command.flags.includes(name === "output" ? "json" : name)) continue;
    throw usageError(`'${callOf(command)}' has no flag --${name}`, command);
  }
  const missing = command.operands[operands.length];
  if (missing !== undefined && !missing.startsWith("[")) {
    throw usageError(`${missing} is missing`, command);
  }
  const surplus = operands[command.operands.length];
  const takesMore = command.operands.at(-1)?.includes("...") === true;
  if (surplus !== undefined && !takesMore) {
    const hint = surplusHint(surplus, command, flags);
    throw usageError(`unexpected argument: ${surplus}${hint}`, command);
  }
  if (operands.includes("")) throw usageError("an argument is empty", command);
}

/**
 * Rejects `node rollout --` with nothing after the `--`, which an empty shell variable can cause.
 */
function checkDashes(command: Command, operands: readonly string[], args: readonly string[]): void {
  const isEmpty = command.operands[0]?.startsWith("[--") === true && operands.length === 0;
  if (isEmpty && args.includes("--")) throw usageError("COMMAND is missing", command);
}

function surplusHint(word: string, command: Command, flags: Flags): string {
  if (!command.flags.includes("set")) return "";
  if (word.includes("=")) return commandLine`, perhaps --set ${word}`;
  const key = flags.get("set")?.find((text) => !text.includes("=") || text.endsWith("="));
  return key === undefined ? "" : commandLine`, perhaps --set ${key.replace(/=$/, "")}=${word}`;
}

/** Names that users know from other tools, with the group to suggest instead. */
const groupAliases: ReadonlyMap<string, GroupName> = new Map([
  ["health", "status"],
  ["indices", "index"],
  ["masters", "member"],
  ["peers", "member"],
]);

function withHelpAsFlag(args: readonly string[]): readonly string[] {
  const [first, ...others] = args;
  return first === "help" || first === "version" ? [...others, `--${first}`] : args;
}

function unknownGroup(words: readonly string[]): FatalError {
  const names = [...groups, ...groupAliases.keys()];
  // Looks for a similar group name in every word, because users of kubectl may write the group
  // second, as in `get nodes`.
  const [name = ""] = words.flatMap((word) => nearestKey(word, names) ?? []);
  const guess = groupAliases.get(name) ?? groups.find((one) => one === name);
  const perhaps = guess === undefined ? "" : `, perhaps '${guess}'`;
  return usageError(`there is no command ${JSON.stringify(words[0])}${perhaps}`, guess);
}

function unknownCommandText(group: GroupName, name: string | undefined): string {
  const names = namesOf(group);
  if (name === undefined)
    return `the command after '${group}' is missing, one of ${names.join(", ")}`;
  const others = names.length === 0 ? "" : `, only ${names.join(", ")}`;
  return `there is no command '${group} ${name}'${others}`;
}

function flagGuess(written: string, subject: HelpSubject): string {
  const near = nearestKey(written, typeof subject === "object" ? subject.flags : flagNames);
  return near === undefined ? "" : `, perhaps --${near}`;
}

/** Characters that word processors and chat programs insert instead of those that were typed. */
const typographicNames: Readonly<Record<string, string>> = {
  "\u2010": "a hyphen (U+2010)",
  "\u2011": "a non-breaking hyphen (U+2011)",
  "\u2012": "a figure dash (U+2012)",
  "\u2013": "an en dash (U+2013)",
  "\u2014": "an em dash (U+2014)",
  "\u2015": "a horizontal bar (U+2015)",
  "\u2212": "a minus sign (U+2212)",
  "\u2018": "a left single quotation mark (U+2018)",
  "\u2019": "a right single quotation mark (U+2019)",
  "\u201a": "a low single quotation mark (U+201A)",
  "\u201b": "a reversed single quotation mark (U+201B)",
  "\u201c": "a left double quotation mark (U+201C)",
  "\u201d": "a right double quotation mark (U+201D)",
  "\u201e": "a low double quotation mark (U+201E)",
  "\u201f": "a reversed double quotation mark (U+201F)",
  "\u00ab": "a left guillemet (U+00AB)",
  "\u00bb": "a right guillemet (U+00BB)",
  "\u00a0": "a no-break space (U+00A0)",
  "\u202f": "a narrow no-break space (U+202F)",
  "\u200b": "a zero-width space (U+200B)",
  "\ufeff": "a byte order mark (U+FEFF)",
};
const typographic = new RegExp(`[${Object.keys(typographicNames).join("")}]`, "u");

/**
 * Describes the first argument with a typographic character, such as a dash that was pasted from a
 * document. Such characters are allowed in free text, in paths and after `--`.
 */
function typographyProblem(args: readonly string[]): string | undefined {
  for (const [position, word] of args.entries()) {
    if (word === "--") return undefined;
    if (isFreeText(args[position - 1])) continue;
    const [flag = ""] = word.split("=", 1);
    const found = typographic.exec(isFreeText(flag) ? flag : word)?.[0];
    if (found === undefined) continue;
    return (
      `${word} contains ${typographicNames[found] ?? found}: use ${plainReplacementOf(found)} instead; ` +
      "if it belongs to a name, put -- before that name"
    );
  }
  return undefined;
}

function plainReplacementOf(character: string): string {
  if (/[\u2010-\u2015\u2212]/.test(character)) return "-";
  return /\s|\u200b/.test(character) ? "a space" : `" or '`;
}

function isFreeText(flag = ""): boolean {
  const name = flag.replace(/^--/, "");
  if (!flag.startsWith("--") || !isFlagName(name)) return false;
  return ["TEXT", "FILE", "DIR"].includes(flagOf(name).value ?? "");
}

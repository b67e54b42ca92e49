/** The syntax of the command lines of the daemons, and the flags in their help texts. */
import { nearestKey } from "../base/edit-distance.js";
import { exitCode, FatalError } from "../base/errors.js";
import { wrapped } from "../base/text.js";
import { type AnySetting, defaultText } from "./setting.js";

export type FlagValues = ReadonlyMap<string, string>;

export interface FlagHelp {
  readonly name: string;
  /** Name of the value. Empty for a switch. */
  readonly value: string;
  readonly text: string;
}

export interface CommandLine {
  readonly command: "serve" | "health" | "check" | "help" | "version";
  readonly flags: FlagValues;
}

/** By flag name: the text that the help shows instead of an empty default list. */
const emptyTexts: ReadonlyMap<string, string> = new Map([
  ["peers", "none: a cluster of one"],
  ["http-cors-origins", "none"],
]);

export function flagHelpsOf(settings: readonly AnySetting[]): FlagHelp[] {
  return settings.flatMap((setting) => {
    const { flag, flagValue = "", parse, without: defaultDescription } = setting;
    if (flag === undefined) return [];
    const help = parse.allowed.startsWith("one of ")
      ? `${setting.help}, ${parse.allowed}`
      : setting.help;
    const rawDefault = flagValue === "" ? "" : (defaultText(setting) ?? defaultDescription ?? "");
    const shownDefault = rawDefault === "[]" ? (emptyTexts.get(flag) ?? "") : rawDefault;
    const text = shownDefault === "" ? help : `${help} (${shownDefault})`;
    return [{ name: flag, value: flagValue, text: text.replaceAll("`", "") }];
  });
}

export const flagWidth = 25;
const lineWidth = 100;

export function flagLines(flags: readonly FlagHelp[]): string {
  return flags
    .flatMap(({ name, value, text }) =>
      wrapped(text.split(" "), lineWidth - flagWidth - 3).map((line, position) => {
        const left = position === 0 ? `--${name} ${value}`.trimEnd() : "";
        return `  ${left.padEnd(flagWidth)} ${line}`;
      }),
    )
    .join("\n");
}

/**
 * `argv` does not include the name of the program.
 *
 * @throws FatalError with exit status 64 if a command, a flag or a value is unknown, repeated or
 * missing.
 */
export function parseCommandLine(
  argv: readonly string[],
  program: string,
  flagsOf: (command: Command) => readonly FlagHelp[],
): CommandLine {
  // The message only points to `--help`, because the whole help text would hide the error.
  const usage = (text: string): FatalError =>
    new FatalError(exitCode.usage, `${text}; see '${program} --help'`);
  const { command, rest } = commandOf(argv, usage);
  const allowed = new Map(flagsOf(command).map((flag) => [flag.name, flag]));
  const flags = new Map<string, string>();
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === "--help" || word === "-h") return { command: "help", flags: new Map() };
    if (word === "--version") return { command: "version", flags: new Map() };
    const [, name, given] = /^--([a-z0-9-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) throw usage(`${JSON.stringify(word)} is neither a command nor a flag`);
    const flag = allowed.get(name);
    if (flag === undefined) {
      const nearest = nearestKey(name, allowed.keys());
      const hint = nearest === undefined ? "" : `; did you mean --${nearest}?`;
      throw usage(`there is no flag --${name}${hint}`);
    }
    if (flags.has(name)) throw usage(`--${name} is given twice`);
    const value = given ?? takeValue(flag, rest);
    if (value === undefined) throw usage(`--${name} needs a value`);
    flags.set(name, value);
  }
  return { command, flags };
}

type Command = "serve" | "health" | "check";

function commandOf(
  argv: readonly string[],
  usage: (text: string) => FatalError,
): { command: Command; rest: string[] } {
  const [first, second = ""] = argv;
  if (first === "health") return { command: "health", rest: argv.slice(1) };
  if (first !== "config") return { command: "serve", rest: [...argv] };
  if (second === "check") return { command: "check", rest: argv.slice(2) };
  if (["--help", "-h"].includes(second)) return { command: "check", rest: argv.slice(1) };
  throw usage("the command after 'config' must be check");
}

/** A switch needs no value, but accepts one as in `--join=false`. */
function takeValue({ value }: FlagHelp, rest: string[]): string | undefined {
  if (value === "") return "true";
  if (rest[0] === undefined || rest[0].startsWith("--")) return undefined;
  return rest.shift();
}

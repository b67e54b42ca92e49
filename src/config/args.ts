/**
 * Builds the help text of quidditch-master, and parses its command line into raw values, which the
 * parsers in settings.ts validate later.
 */
import { FatalError, exitCode } from "../base/errors.js";
import { nearestKey } from "../base/edit-distance.js";
import { defaultText } from "./setting.js";
import { topics } from "./settings.js";
import { wrapped } from "../base/text.js";

export type FlagValues = ReadonlyMap<string, string>;

export interface CommandLine {
  readonly command: "serve" | "health" | "check" | "help" | "version";
  readonly flags: FlagValues;
}

export interface FlagHelp {
  readonly name: string;
  /** Name of the value. Empty for a switch. */
  readonly value: string;
  readonly text: string;
}

const configFlag: FlagHelp = {
  name: "config",
  value: "FILE",
  text:
    "YAML or JSON configuration file (master.yaml, .yml or .json in /etc/quidditch, " +
    "$HOME/.quidditch or the current directory)",
};

/** By flag name: the text that the help shows instead of an empty default list. */
const emptyTexts: ReadonlyMap<string, string> = new Map([
  ["peers", "none: a cluster of one"],
  ["http-cors-origins", "none"],
]);

const settingFlags: readonly FlagHelp[] = topics
  .flatMap(({ settings }) => settings)
  .flatMap((setting) => {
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

/** Flags that need no value, but accept one as in `--join=false`. */
const switches: ReadonlySet<string> = new Set(
  settingFlags.filter(({ value }) => value === "").map(({ name }) => name),
);

const sharedHealthFlags: readonly string[] = ["config", "bind-addr", "grpc-port", "http-port"];
const healthFlags: readonly FlagHelp[] = [
  {
    name: "http-addr",
    value: "ADDR",
    text: "HTTP address of the master, host:port (from the configuration)",
  },
  { name: "timeout", value: "TIME", text: "maximum time to wait for a response (3s)" },
];

export const flagHelps: Readonly<Record<"ofDaemon" | "ofHealth", readonly FlagHelp[]>> = {
  ofDaemon: [configFlag, ...settingFlags],
  ofHealth: healthFlags,
};

const flagWidth = 25;
const lineWidth = 100;

function flagLines(flags: readonly FlagHelp[]): string {
  return flags
    .flatMap(({ name, value, text }) =>
      wrapped(text.split(" "), lineWidth - flagWidth - 3).map((line, position) => {
        const left = position === 0 ? `--${name} ${value}`.trimEnd() : "";
        return `  ${left.padEnd(flagWidth)} ${line}`;
      }),
    )
    .join("\n");
}

export const usageText: string = `usage: quidditch-master [flags]                run the master
       quidditch-master health [flags]         exit with status 0 if a running master is ready
       quidditch-master config check [flags]   show the configuration and its errors, then exit

${flagLines([configFlag, ...settingFlags])}
  ${"--version".padEnd(flagWidth)} show the version
  ${"--help, -h".padEnd(flagWidth)} show this help

flags of health, besides --config, --bind-addr, --grpc-port and --http-port:
${flagLines(healthFlags)}

--control-plane-mode: raft stores the cluster state on the disks of the masters, and kubernetes
stores it in the Kubernetes API. auto chooses raft with --peers, --join or --from-kubernetes, or if
the data directory has a Raft cluster. Otherwise, auto chooses kubernetes in a pod or if a
kubernetes_* setting is set, and raft in all other cases.

--plain-text-roles limits what clients without TLS can do while you switch a cluster to TLS. The
same list applies to the gRPC and HTTP ports. If the setting tls.grpc.mode is "optional", the
default is coordination,node: such clients can change indices and act as data nodes. If only the
HTTP port accepts plain text, the default is reader. Without any TLS, every client is an admin.

Defaults are in parentheses.
Each setting can also come from a QUIDDITCH_* variable or the configuration file. Flags override
variables, and variables override the file. Times and sizes have a unit, such as 500ms or 64MB.
64MB, 64M and 64MiB all mean 64 x 1024 x 1024 bytes.
`;

/**
 * `argv` does not include the name of the program.
 *
 * @throws FatalError with exit status 64 if a command, a flag or a value is unknown, repeated or
 * missing.
 */
export function parseArgs(argv: readonly string[]): CommandLine {
  const { command, rest } = commandOf(argv);
  const allowed = [
    ...(command === "health" ? sharedHealthFlags : ["config"]),
    ...(command === "health" ? healthFlags : settingFlags).map((flag) => flag.name),
  ];
  const flags = new Map<string, string>();
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === "--help" || word === "-h") return { command: "help", flags: new Map() };
    if (word === "--version") return { command: "version", flags: new Map() };
    const match = /^--([a-z-]+)(?:=(.*))?$/s.exec(word);
    const name = match?.[1];
    if (name === undefined) throw usage(`${JSON.stringify(word)} is neither a command nor a flag`);
    if (!allowed.includes(name)) {
      const nearest = nearestKey(name, allowed);
      const hint = nearest === undefined ? "" : `; did you mean --${nearest}?`;
      throw usage(`there is no flag --${name}${hint}`);
    }
    if (flags.has(name)) throw usage(`--${name} is given twice`);
    const value = match?.[2] ?? takeValue(name, rest);
    if (value === undefined) throw usage(`--${name} needs a value`);
    flags.set(name, value);
  }
  return { command, flags };
}

function commandOf(argv: readonly string[]): {
  command: "serve" | "health" | "check";
  rest: string[];
} {
  const [first, second = ""] = argv;
  if (first === "health") return { command: "health", rest: argv.slice(1) };
  if (first !== "config") return { command: "serve", rest: [...argv] };
  if (second === "check") return { command: "check", rest: argv.slice(2) };
  if (["--help", "-h"].includes(second)) return { command: "check", rest: argv.slice(1) };
  throw usage("the command after 'config' must be check");
}

function takeValue(name: string, rest: string[]): string | undefined {
  if (switches.has(name)) return "true";
  if (rest[0] === undefined || rest[0].startsWith("--")) return undefined;
  return rest.shift();
}

/** The message only points to `--help`, because the whole help text would hide the error. */
function usage(text: string): FatalError {
  return new FatalError(exitCode.usage, `${text}; see 'quidditch-master --help'`);
}

/**
 * Builds the help text of quidditch-master, and parses its command line into raw values, which the
 * parsers in settings.ts validate later.
 */
import {
  type CommandLine,
  type FlagHelp,
  flagHelpsOf,
  flagLines,
  flagWidth,
  parseCommandLine,
} from "./command-line.js";
import { topics } from "./settings.js";

const configFlag: FlagHelp = {
  name: "config",
  value: "FILE",
  text:
    "YAML or JSON configuration file (master.yaml, .yml or .json in /etc/quidditch, " +
    "$HOME/.quidditch or the current directory)",
};

const settingFlags = flagHelpsOf(topics.flatMap(({ settings }) => settings));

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

export const usageText: string = `usage: quidditch-master [flags]                run the master
       quidditch-master health [flags]         exit with status 0 if a running master is ready
       quidditch-master config check [flags]   show the configuration and its errors, then exit

${flagLines(flagHelps.ofDaemon)}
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

/** @throws FatalError as {@link parseCommandLine} does. */
export function parseArgs(argv: readonly string[]): CommandLine {
  return parseCommandLine(argv, "quidditch-master", (command) => {
    if (command !== "health") return flagHelps.ofDaemon;
    const shared = flagHelps.ofDaemon.filter(({ name }) => sharedHealthFlags.includes(name));
    return [...shared, ...healthFlags];
  });
}

/** Combines the flags, the variables and the configuration file of a node. */
import { hostPortText, isLoopback } from "../../../common/base/host-port.js";
import {
  type FlagHelp,
  flagHelpsOf,
  flagLines,
  parseCommandLine,
} from "../../../common/config/command-line.js";
import { type FileContent, parseFile } from "../../../common/config/file.js";
import {
  type ConfigSources,
  findFile,
  throwIfProblems,
  withoutServiceLinks,
} from "../../../common/config/load.js";
import type { ConfigWarning, EffectiveSetting, LogLevel } from "../../../common/config/model.js";
import { Picker } from "../../../common/config/picker.js";
import type { AnySetting } from "../../../common/config/setting.js";
import { isWildcard } from "../../../common/config/values.js";
import type { DataNodeOptions } from "../../library/data-node-options.js";
import type { PlainTextRole } from "../../library/network/node-tls.js";
import type { TlsPaths } from "../../../common/security/tls/tls-files.js";
import { clientPatterns, pickRepositories, repositorySettings } from "./repositories.js";
import { type Machine, ownMachine, pickResources } from "./resources.js";
import type { Resources } from "../sizing.js";
import { settings } from "./settings.js";

export interface NodeConfig {
  readonly node: Omit<DataNodeOptions, "engine" | "logger" | "onFatal">;
  readonly http: {
    readonly host: string;
    readonly port: number;
    readonly advertiseHost: string;
    /** As host:port. */
    readonly advertised?: string | undefined;
    readonly corsOrigins: readonly string[];
  };
  readonly plainRoles: readonly PlainTextRole[];
  readonly resources: Resources;
  readonly logLevel: LogLevel;
}

export interface LoadedConfig {
  readonly command: "serve" | "health" | "check";
  readonly config: NodeConfig;
  readonly settings: readonly EffectiveSetting[];
  readonly warnings: readonly ConfigWarning[];
  readonly configFile: string | undefined;
}

export const allSettings: readonly AnySetting[] = [
  ...Object.values<AnySetting>({ ...settings }),
  ...repositorySettings,
];

export const flagHelps: readonly FlagHelp[] = [
  {
    name: "config",
    value: "FILE",
    text:
      "YAML or JSON configuration file (node.yaml, .yml or .json in /etc/quidditch, " +
      "$HOME/.quidditch or the current directory)",
  },
  ...flagHelpsOf(allSettings),
];

export const usageText: string = `usage: quidditch-node [flags]                run a data node that stores documents
       quidditch-node health [flags]         exit with status 0 if a running node is ready
       quidditch-node config check [flags]   show the configuration and its errors, then exit

${flagLines([
  ...flagHelps,
  { name: "version", value: "", text: "show the version" },
  { name: "help, -h", value: "", text: "show this help" },
])}

Defaults are in parentheses.
Each setting can also come from a QUIDDITCH_NODE_* variable or the configuration file. Flags
override variables, and variables override the file.
`;

/**
 * @throws FatalError with exit status 64 for an invalid command line, or 78 for invalid values. The
 * message has one line for each problem, with its origin.
 */
export function loadNodeConfig(
  sources: ConfigSources,
  version: string,
  machine: Machine = ownMachine(),
): LoadedConfig | { readonly command: "help" } | { readonly command: "version" } {
  const { command, flags } = parseCommandLine(sources.argv, "quidditch-node", () => flagHelps);
  if (command === "help" || command === "version") return { command };
  const file = findFile(sources, flags.get("config"), "node");
  const known = new Set(allSettings.flatMap(({ keys }) => keys));
  const keys = { known, patterns: clientPatterns, withoutEffect: new Map<string, string>() };
  const content = parseFile(file?.path ?? "", file?.text ?? "", keys, sources.env);
  const picker = new Picker(flags, withoutServiceLinks(sources.env), content);
  const config = {
    ...pickConfig(picker, content, sources.hostname, version),
    resources: pickResources(picker, machine),
  };
  if (
    command !== "health" &&
    config.node.masters.length === 0 &&
    !picker.isWrong(settings.masters)
  ) {
    const text = "no master is given; list the gRPC addresses of the masters, or use --master";
    picker.problems.push({ origin: file?.path ?? "command line", text: `masters: ${text}` });
  }
  throwIfProblems(picker.problems);
  const warnings = [...content.warnings, ...picker.warnings, ...exposureWarnings(config, picker)];
  return { command, config, settings: picker.effective, warnings, configFile: file?.path };
}

function pickConfig(
  picker: Picker,
  file: FileContent,
  hostname: string,
  version: string,
): Omit<NodeConfig, "resources"> {
  const nodeId = picker.pick(settings.nodeId, hostname);
  const masters = (picker.pick(settings.masters, undefined) ?? []).map(hostPortText);
  const dataDir = picker.pick(settings.dataDir);
  const bindAddr = picker.pick(settings.bindAddr);
  const advertiseAddr = picker.pick(settings.advertiseAddr, undefined);
  const grpcPort = picker.pick(settings.grpcPort);
  const tls = pickTls(picker);
  const isOpen = tls !== undefined || isLoopbackHost(bindAddr);
  const host = picker.pick(settings.httpBindAddr, isOpen ? bindAddr : "127.0.0.1");
  const port = picker.pick(settings.httpPort);
  const advertised = picker.pick(settings.httpAdvertiseAddr, undefined);
  const http = {
    host,
    port,
    advertised: advertised && hostPortText(advertised),
    advertiseHost: advertiseAddr ?? (isWildcard(bindAddr) ? "" : bindAddr),
    corsOrigins: picker.pick(settings.corsOrigins),
  };
  const zone = picker.pick(settings.zone, undefined);
  const labels = Object.fromEntries(picker.pick(settings.labels, undefined) ?? []);
  const node = {
    nodeId,
    masters,
    dataDir,
    bindAddr,
    grpcPort,
    version,
    ...(advertiseAddr !== undefined && { advertiseAddr }),
    ...(tls && { tls }),
    labels: zone === undefined ? labels : { ...labels, zone },
    tier: picker.pick(settings.tier, undefined) ?? "",
    maxShards: picker.pick(settings.maxShards),
    tuning: { recoveryBytesPerSecMax: picker.pick(settings.recoveryBytesPerSec) },
    repositories: pickRepositories(picker, file),
  };
  const plainRoles = picker.pick(settings.plainRoles, undefined) ?? [];
  return { node, http, plainRoles, logLevel: picker.pick(settings.logLevel) };
}

function pickTls(picker: Picker): TlsPaths | undefined {
  const all = [settings.caFile, settings.certFile, settings.keyFile, settings.revokedFile];
  const paths = all.map((setting) => picker.pick(setting, undefined));
  const [ca, cert, key, revoked] = paths;
  if (ca !== undefined && cert !== undefined && key !== undefined)
    return { ca, cert, key, revoked };
  const given = all.find((_, at) => paths[at] !== undefined);
  if (given !== undefined && !all.some((setting) => picker.isWrong(setting))) {
    const text = "TLS needs all of tls.ca_file, tls.cert_file and tls.key_file";
    picker.problems.push({ origin: picker.originOf(given), text });
  }
  return undefined;
}

function exposureWarnings({ node, http }: NodeConfig, picker: Picker): ConfigWarning[] {
  if (node.tls !== undefined) return [];
  const ports = [
    [settings.bindAddr, node.bindAddr ?? ""],
    [settings.httpBindAddr, http.host],
  ] as const;
  return ports
    .filter(([, host]) => !isLoopbackHost(host))
    .map(([setting, host]) => ({
      event: "config-doubtful",
      origin: picker.originOf(setting),
      text: `each host that reaches ${host} can read and change all documents; use TLS, or a firewall`,
    }));
}

function isLoopbackHost(host: string): boolean {
  return isLoopback(hostPortText({ host, port: 0 }));
}

/** Options of a data node, and the parser for the command line of quidditch-devnode. */
import { parseArgs } from "node:util";

import { errorText, exitCode, FatalError } from "../../common/base/errors.js";
import type { NodeOptions } from "../library/node-options.js";
import type { SimulatedHardware } from "./simulated-hardware.js";
import { fleetCountMax } from "./limits.js";

export type NodeMode = "reference" | "go";

export interface DevNodeOptions extends NodeOptions {
  readonly equipment: SimulatedHardware;
  readonly mode: NodeMode;
}

export interface FleetPlan {
  /** Number of nodes, named `nodeId` plus -1, -2 and so on, each with a folder in `dataDir`. */
  readonly count: number;
  /** Values of the label `zone`, assigned in rotation. If empty, `labels` is used unchanged. */
  readonly zones: readonly string[];
}

/** The least severe first. */
export const logLevels = ["debug", "info", "warn", "error"] as const;
export type NodeLogLevel = (typeof logLevels)[number];

export type Invocation =
  | { readonly kind: "serve"; readonly options: DevNodeOptions; readonly logLevel: NodeLogLevel }
  | {
      readonly kind: "fleet";
      readonly options: DevNodeOptions;
      readonly fleet: FleetPlan;
      readonly logLevel: NodeLogLevel;
    }
  | { readonly kind: "help" };

const portMax = 65_535;

export const flagHelps: readonly (readonly [flags: string, text: string])[] = [
  ["--node-id ID", "name of the node, unique in the cluster (required)"],
  ["--data-dir DIR", "data directory (required)"],
  ["--master HOST:PORT,...", "addresses of the masters, with their gRPC ports (required)"],
  ["--bind-addr ADDR", "address to listen on (127.0.0.1)"],
  ["--grpc-port PORT", "port to listen on; 0 selects a free port (9303)"],
  ["--advertise-addr HOST", "host that other machines use for this node (--bind-addr)"],
  ["--ca FILE --cert FILE --key FILE", "use TLS; with --count, only for calls to the masters"],
  ["--tier TIER", "storage tier, for indices that prefer one (none)"],
  ["--max-shards N", "maximum number of copies; 0 means no limit (0)"],
  ["--zone ZONE", "zone of the node, to spread copies over zones (none)"],
  ["--label KEY=VALUE", "another label for allocation settings; repeatable"],
  ["--version VERSION", "software version that the node reports (1.0.0)"],
  ["--disk-bytes SIZE", "simulated size of the disk, such as 100gb (real disk)"],
  ["--ballast-bytes SIZE", "simulated space that other files use (0)"],
  ["--copy-bytes SIZE", "simulated size of each copy, in addition to its documents (0)"],
  ["--recovery-ms N", "minimum duration of a recovery in milliseconds (0)"],
  ["--recovery-bytes-per-sec SIZE", "maximum speed of a recovery; 0 means no limit (0)"],
  ["--count N", "run N nodes, ID-1 to ID-N, on consecutive ports (one node, ID)"],
  ["--zones ZONE,...", "zones of these nodes, assigned in rotation"],
  ["--mode MODE", "reference: full protocol; go: like the older Go node (reference)"],
  ["--log-level LEVEL", "minimum log level, one of debug, info, warn, error (info)"],
  ["--help, -h", "show this help"],
];

export const usage: string = [
  "usage: quidditch-devnode --node-id ID --data-dir DIR --master HOST:PORT,... [flags]",
  "",
  "Run a data node for development and tests, or several in one process.",
  "",
  ...flagHelps.map(([flag, text]) => `  ${flag.padEnd(33)} ${text}`),
].join("\n");

const flags = {
  "node-id": { type: "string" },
  "bind-addr": { type: "string", default: "127.0.0.1" },
  "grpc-port": { type: "string", default: "9303" },
  "advertise-addr": { type: "string" },
  master: { type: "string", multiple: true, default: [] as string[] },
  ca: { type: "string" },
  cert: { type: "string" },
  key: { type: "string" },
  "data-dir": { type: "string" },
  tier: { type: "string", default: "" },
  "max-shards": { type: "string", default: "0" },
  label: { type: "string", multiple: true, default: [] as string[] },
  zone: { type: "string" },
  version: { type: "string" },
  "disk-bytes": { type: "string" },
  "ballast-bytes": { type: "string" },
  "copy-bytes": { type: "string" },
  "recovery-ms": { type: "string" },
  "recovery-bytes-per-sec": { type: "string" },
  count: { type: "string" },
  zones: { type: "string" },
  mode: { type: "string", default: "reference" },
  "log-level": { type: "string", default: "info" },
  help: { type: "boolean", short: "h", default: false },
} as const;

const flagsUnsupportedByGo = [
  "ca",
  "advertise-addr",
  "label",
  "zone",
  "zones",
  "version",
  "disk-bytes",
  "ballast-bytes",
  "copy-bytes",
  "recovery-ms",
  "recovery-bytes-per-sec",
] as const;

type Values = ReturnType<typeof parseArgs<{ options: typeof flags }>>["values"];

/**
 * @throws FatalError with exit status 64 if a flag is unknown or missing, or 78 if a value is
 * invalid.
 */
export function parseCommandLine(args: readonly string[]): Invocation {
  const values = parseFlags(args);
  if (values.help) return { kind: "help" };
  const options = optionsIn(values);
  const logLevel = oneOf("--log-level", values["log-level"], logLevels);
  const fleet = fleetIn(values);
  if (fleet === undefined) return { kind: "serve", options, logLevel };
  if (options.grpcPort + fleet.count - 1 <= portMax) {
    return { kind: "fleet", options, fleet, logLevel };
  }
  throw invalidFlag(
    "--count",
    String(fleet.count),
    `the last node would have a port above ${portMax}`,
  );
}

function optionsIn(values: Values): DevNodeOptions {
  const mode = oneOf("--mode", values.mode, ["reference", "go"]);
  const advertiseAddr = values["advertise-addr"];
  const unsupported = flagsUnsupportedByGo.find(
    (flag) => values[flag] !== undefined && values[flag].length > 0,
  );
  if (mode === "go" && unsupported !== undefined) {
    const text = `--mode go does not take --${unsupported}: the Go data node does not support it`;
    throw new FatalError(exitCode.usage, text);
  }
  const zone = values.zone === undefined ? {} : { zone: values.zone };
  return {
    nodeId: nameIn("--node-id", required("--node-id", values["node-id"])),
    bindAddr: hostIn("--bind-addr", values["bind-addr"]),
    grpcPort: integerIn("--grpc-port", values["grpc-port"], portMax),
    ...(advertiseAddr === undefined
      ? {}
      : { advertiseAddr: hostIn("--advertise-addr", advertiseAddr) }),
    masters: mastersIn(values.master),
    ...tlsIn(values),
    dataDir: required("--data-dir", values["data-dir"]),
    tier: values.tier,
    maxShards: integerIn("--max-shards", values["max-shards"], 2 ** 31 - 1),
    labels: { ...Object.fromEntries(values.label.map(labelIn)), ...zone },
    version: values.version ?? "1.0.0",
    equipment: {
      diskBytes: bytesIn("disk-bytes", values),
      ballastBytes: bytesIn("ballast-bytes", values),
      copyBytes: bytesIn("copy-bytes", values),
      recoveryMs: integerIn("--recovery-ms", values["recovery-ms"] ?? "0", 2 ** 31 - 1),
      recoveryBytesPerSec: bytesIn("recovery-bytes-per-sec", values),
    },
    mode,
  };
}

function tlsIn({ ca, cert, key }: Values): Pick<DevNodeOptions, "tls"> {
  if (ca !== undefined && cert !== undefined && key !== undefined)
    return { tls: { ca, cert, key } };
  if (ca === undefined && cert === undefined && key === undefined) return {};
  throw new FatalError(exitCode.usage, "--ca, --cert and --key must be used together");
}

function fleetIn(values: Values): FleetPlan | undefined {
  if (values.count === undefined) {
    if (values.zones === undefined) return undefined;
    throw new FatalError(exitCode.usage, "--zones requires --count");
  }
  const count = integerIn("--count", values.count, fleetCountMax);
  if (count === 0) throw invalidFlag("--count", values.count, "must be at least 1");
  const zones = values.zones === undefined ? [] : values.zones.split(",");
  return { count, zones };
}

function parseFlags(args: readonly string[]): Values {
  try {
    return parseArgs({ args: [...args], options: flags, allowPositionals: false }).values;
  } catch (error) {
    throw new FatalError(exitCode.usage, errorText(error));
  }
}

function required(flag: string, value: string | undefined): string {
  if (value === undefined || value === "")
    throw new FatalError(exitCode.usage, `${flag} is missing`);
  return value;
}

function invalidFlag(flag: string, value: string, expected: string): FatalError {
  return new FatalError(exitCode.config, `${flag} '${value}': ${expected}`);
}

function oneOf<T extends string>(flag: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((one) => one === value);
  if (found === undefined) throw invalidFlag(flag, value, `must be one of ${allowed.join(", ")}`);
  return found;
}

function nameIn(flag: string, value: string): string {
  if (/^[\w.-]{1,255}$/.test(value)) return value;
  throw invalidFlag(flag, value, "must be letters, digits, '.', '_' and '-', at most 255 of them");
}

function hostIn(flag: string, value: string): string {
  if (/^[\w.:-]+$/.test(value)) return value;
  throw invalidFlag(flag, value, "must be a host name or an address without brackets and port");
}

function integerIn(flag: string, value: string, max: number): number {
  if (/^\d{1,10}$/.test(value) && Number(value) <= max) return Number(value);
  throw invalidFlag(flag, value, `must be a whole number from 0 to ${max}`);
}

const unitBytes: Readonly<Record<string, number>> = {
  "": 1,
  kb: 2 ** 10,
  mb: 2 ** 20,
  gb: 2 ** 30,
  tb: 2 ** 40,
};

type SizeFlag = "disk-bytes" | "ballast-bytes" | "copy-bytes" | "recovery-bytes-per-sec";

function bytesIn(flag: SizeFlag, values: Values): number {
  const value = values[flag] ?? "0";
  const match = /^(\d{1,15})(|kb|mb|gb|tb)$/.exec(value);
  const bytes = Number(match?.[1]) * (unitBytes[match?.[2] ?? ""] ?? NaN);
  if (Number.isSafeInteger(bytes)) return bytes;
  throw invalidFlag(`--${flag}`, value, "must be a number of bytes, or of kb, mb, gb or tb");
}

function mastersIn(values: readonly string[]): readonly string[] {
  const addresses = values.flatMap((value) => value.split(",")).map((value) => value.trim());
  if (addresses.length === 0) throw new FatalError(exitCode.usage, "--master is missing");
  for (const address of addresses) {
    const port = Number(/^(?:[\w.-]+|\[[\da-fA-F:.]+\]):(\d{1,5})$/.exec(address)?.[1]);
    if (!(port >= 1 && port <= portMax))
      throw invalidFlag("--master", address, "must be host:port");
  }
  return addresses;
}

function labelIn(value: string): [string, string] {
  const match = /^([^=]+)=(.*)$/.exec(value);
  if (match?.[1] === undefined || match[2] === undefined) {
    throw invalidFlag("--label", value, "must be KEY=VALUE");
  }
  return [match[1], match[2]];
}

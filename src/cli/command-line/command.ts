/**
 * Types and helpers for the command definitions in the `*-commands.ts` files. The parser, the help,
 * the manual page and the completion scripts all read these definitions.
 */
import { exitCode, FatalError, type ExitCode } from "../../common/base/errors.js";
import { wholeNumber, type Parser } from "../../common/config/values.js";
import type { CommandContext, LocalContext } from "../context.js";

interface Flag {
  readonly value?: string;
  readonly text: string;
  readonly isRepeatable?: boolean;
  /** True if the help of another flag explains this one. */
  readonly isExplainedElsewhere?: boolean;
}

/**
 * All flags: `value` is the placeholder in the help if the flag takes a value, and `text` ends with
 * the default in parentheses. A command can override a definition with `flagTexts` and
 * `flagValues`.
 */
const flags = {
  endpoint: {
    value: "HOST:PORT",
    text: "gRPC address; repeatable ($QUIDDITCH_ADMIN_ENDPOINT or this machine)",
    isRepeatable: true,
  },
  ca: {
    value: "FILE",
    text: "CA certificate for TLS; log in with --cert and --key, or --token-file",
  },
  cert: { value: "FILE", text: "client certificate; requires --key", isExplainedElsewhere: true },
  key: { value: "FILE", text: "private key of the client certificate", isExplainedElsewhere: true },
  "token-file": {
    value: "FILE",
    text: "file with the secret of an access token, instead of a certificate",
    isExplainedElsewhere: true,
  },
  url: { value: "URL", text: "HTTP address of a data node or of OpenSearch (localhost:9200)" },
  user: { value: "NAME", text: "user for basic authentication; requires --password-file" },
  "password-file": { value: "FILE", text: "file with the password of --user" },
  timeout: {
    value: "TIME",
    text: "maximum time for the command (10s)",
  },
  json: {
    text: "print JSON; for other formats: -o table, wide, yaml or name",
  },
  output: {
    value: "FORMAT",
    text: "output format: table, wide, json, yaml or name (table)",
    isExplainedElsewhere: true,
  },
  learner: { text: "keep the member a learner until you run 'member promote'" },
  spare: { text: "keep the member a learner that replaces a lost voter automatically" },
  wait: { text: "wait until the member is a voter (default)" },
  "no-wait": { text: "return at once; the member becomes a voter automatically" },
  owner: { value: "NAME", text: "name to record with the change (your user name)" },
  reason: { value: "TEXT", text: "reason to record with the change" },
  expires: {
    value: "TIME",
    text: "time until the change is cancelled, such as 30m or 12h (never)",
  },
  overlap: { value: "TIME", text: "time until the old secret expires; 0s revokes it at once (1h)" },
  "without-aliases": { text: "restore the index without its aliases" },
  as: { value: "NAME", text: "give the index this name (its former name)" },
  all: { text: "adopt every index that the data nodes have stored" },
  shard: { value: "N", text: "delete only the copies of this shard (all)" },
  "lost-node": {
    value: "NODE",
    text: "do not wait for this data node, which will not return; repeatable",
    isRepeatable: true,
  },
  "dry-run": { text: "show the result, but change nothing" },
  "accept-data-loss": { text: "confirm that you accept the loss of documents (required)" },
  "replace-active": {
    text: "discard the primary and replicas in use; rebuild them from the copy on NODE",
  },
  slot: { value: "N", text: "show only the copy that the output calls slot N (all)" },
  nodes: { value: "N", text: "maximum number of nodes to list for each copy (5)" },
  since: { value: "VERSION", text: "show only events after this version of the cluster state" },
  yes: { text: "continue without confirmation" },
  "allow-downtime": { text: "also restart nodes with the only copy of a shard, one at a time" },
  "accept-health": {
    text: "continue even if more nodes or copies are down than when the rollout began",
  },
  "take-over": {
    text: "resume now, because the previous run (or your script) was interrupted",
  },
  future: { text: "accept a NODE that has not joined the cluster yet" },
  follow: { text: "wait for new changes until Ctrl-C" },
  limit: { value: "N", text: "maximum number of events (50)" },
  drain: { value: "NODE", text: "drain this node; repeatable", isRepeatable: true },
  "add-nodes": {
    value: "N[,KEY=VALUE]",
    text: "add N nodes, such as 3,tier=hot,disk=4TB,zone=c; repeatable",
    isRepeatable: true,
  },
  "remove-node": { value: "NODE", text: "remove this node; repeatable", isRepeatable: true },
  "remove-zone": {
    value: "[LABEL=]VALUE",
    text: "remove all nodes whose LABEL has this value (LABEL defaults to zone)",
  },
  set: {
    value: "KEY=VALUE",
    text: "change a cluster setting, or reset it with KEY=; repeatable",
    isRepeatable: true,
  },
  "set-index": {
    value: "INDEX:KEY=VALUE",
    text: "change an index setting, or reset it with KEY=; repeatable",
    isRepeatable: true,
  },
  shards: { value: "N", text: "number of shards (1)" },
  replicas: { value: "N", text: "number of replicas of each shard (1)" },
  dir: { value: "DIR", text: "directory of the CA (quidditch-tls)" },
  name: { value: "CLUSTER", text: "cluster_name of the masters (quidditch-cluster)" },
  host: {
    value: "HOST",
    text: "host name or address; repeatable (as in the last certificate, or NAME)",
    isRepeatable: true,
  },
  days: { value: "N", text: "validity in days (365)" },
  role: {
    value: "ROLE",
    text: "role of a client: admin, operator, coordination, reader or metrics (admin)",
  },
  to: { value: "MODE", text: "new mode: raft or kubernetes (required without --cancel)" },
  node: {
    value: "ID=HOST:PORT",
    text: "address of a data node that registered without one; repeatable",
    isRepeatable: true,
  },
  index: { value: "NAME", text: "import only this index; repeatable (all)", isRepeatable: true },
  cancel: { text: "cancel the move; the cluster stays in its current mode" },
  keep: { value: "N", text: "keep N backups of this cluster in DIR, and delete older ones (all)" },
  from: { value: "FILE", text: "read this backup instead of a running master" },
  "new-uuid": { text: "create a separate cluster for tests, with a new UUID" },
  for: { value: "TIME", text: "time until the configured level applies again (10m)" },
  repository: { value: "NAME", text: "snapshot repository (the only one)" },
  policy: { value: "NAME", text: "name of the snapshot policy (that of the repository)" },
  schedule: { value: "WHEN", text: "hourly, daily, weekly, or a cron line (daily, 02:00 UTC)" },
  "time-zone": { value: "ZONE", text: "time zone of the schedule, such as Europe/Berlin (UTC)" },
  at: { value: "TIME", text: "latest, or a time with its zone, such as 2026-03-14T10:30+01:00" },
  snapshot: { value: "NAME", text: "snapshot to restore (the newest one before --at)" },
  replace: { text: "delete an existing index with the same name" },
  partial: { text: "skip the indices that lack a shard in their snapshot" },
  "without-indices": { text: "with --all, restore no index" },
  cluster: { value: "UUID", text: "use the snapshots of this cluster, from 'snapshot list'" },
  rollover: { value: "TIME", text: "start a new index after this time" },
  "rollover-size": { value: "SIZE", text: "also start one when a shard has this size, or none" },
  "warm-after": {
    value: "TIME",
    text: "move an index to the tier warm this long after its rollover, or never",
  },
  archive: { value: "REPOSITORY", text: "take a snapshot before each deletion, or none" },
  "timestamp-field": { value: "FIELD", text: "field with the time of a document (@timestamp)" },
  file: { value: "FILE", text: "preview the policy in this file, without storing it" },
  state: { value: "STATE", text: "state of the policy in which the indices continue" },
  help: { text: "show this help" },
  version: { text: "show the version" },
} as const;

export type FlagName = keyof typeof flags;

export const flagNames: readonly FlagName[] = Object.keys(flags) as FlagName[];

export function isFlagName(name: string): name is FlagName {
  return Object.hasOwn(flags, name);
}

export function flagOf(name: FlagName, command?: Command): Flag {
  const flag: Flag = flags[name];
  const { [name]: text = flag.text } = command?.flagTexts ?? {};
  const { [name]: value = flag.value } = command?.flagValues ?? {};
  return { ...flag, text, ...(value !== undefined && { value }) };
}

/** Summary of each group of commands, where a group is the first word, as in `index create`. */
export const groupSummaries = {
  status: "Show the health of the cluster and how to fix problems",
  member: "Manage the masters",
  upgrade: "Upgrade the masters",
  node: "Manage the data nodes",
  shard: "Manage shards",
  plan: "Preview a change with 'plan' alone, then apply it",
  settings: "Manage the cluster settings",
  index: "Manage the indices",
  stream: "Manage data streams, such as logs",
  lifecycle: "Manage index policies",
  wal: "Check a write-ahead log on this machine",
  snapshot: "Back up and restore documents",
  cluster: "Repair or move the cluster",
  backup: "Back up and restore the cluster state",
  state: "Export the cluster state",
  tls: "Manage certificates",
  token: "Manage access tokens",
  import: "Import from the older master, written in Go",
  events: "Show changes to indices, shards, nodes and settings",
  api: "Call the HTTP API",
  debug: "Collect diagnostic data",
  completion: "Print a shell completion script or the manual page",
} as const;

export type GroupName = keyof typeof groupSummaries;

/** Commands print tables or JSON, and output-formats.ts converts JSON to the other formats. */
export const outputForms = ["table", "wide", "json", "yaml", "name"] as const;
export type OutputForm = (typeof outputForms)[number];

export interface Description {
  readonly group: GroupName;
  /** Empty if the name of the group alone runs the command, as in `status` and `plan`. */
  readonly name: string;
  /** As in the help: `[NODE]` is optional, and `[NODE...]` takes any number of words. */
  readonly operands?: readonly string[];
  readonly flags?: readonly FlagName[];
  readonly forms?: readonly OutputForm[];
  /** One imperative line without a final full stop. */
  readonly summary: string;
  /**
   * Lines of the long description, which the help joins and wraps again. An empty string starts a
   * paragraph.
   */
  readonly details?: readonly string[];
  readonly exitStatusText?: string;
  readonly flagTexts?: Partial<Readonly<Record<FlagName, string>>>;
  readonly flagValues?: Partial<Readonly<Record<FlagName, string>>>;
}

export type PreparedCommand = {
  readonly options: unknown;
} & (
  | { readonly isOnline: true; readonly run: (context: CommandContext) => Promise<ExitCode> }
  | { readonly isOnline: false; readonly run: (context: LocalContext) => Promise<ExitCode> }
);

export interface Command extends Required<Omit<Description, "flagTexts" | "flagValues">> {
  readonly flagTexts?: Description["flagTexts"];
  readonly flagValues?: Description["flagValues"];
  /** @throws FatalError with exit status 64 if an argument is invalid. */
  readonly prepare: (line: CommandLine) => PreparedCommand;
}

interface Definition<Options, Context, Result> extends Description {
  readonly read?: (line: CommandLine) => Options;
  /** Imports the code of the command only when it runs, so that the program starts quickly. */
  readonly run: (options: Options, context: Context) => Promise<Result>;
}

/** Flags that name the masters to call, or the credentials. */
export const connectionFlags = ["endpoint", "ca", "cert", "key", "token-file"] as const;

/** Defines a command that calls masters, with the connection flags and `--json`. */
export function online<Options = undefined>(
  definition: (
    Definition<Options, CommandContext, void> | Definition<Options, CommandContext, ExitCode>
  ) & { readonly hasJson?: false },
): Command {
  const { read, run, hasJson = true, ...description } = definition;
  const json = hasJson ? (["json"] as const) : [];
  return {
    ...withDefaults(description),
    flags: [...connectionFlags, "timeout", ...json, ...(description.flags ?? [])],
    prepare: (line) => {
      const options = read?.(line) as Options;
      const runOnline = async (context: CommandContext): Promise<ExitCode> => {
        const exit = await run(options, context);
        return typeof exit === "number" ? exit : exitCode.clean;
      };
      return { options, isOnline: true, run: runOnline };
    },
  };
}

/** Defines a command that calls no master. */
export function local<Options = undefined>(
  definition: Definition<Options, LocalContext, ExitCode>,
): Command {
  const { read, run, ...description } = definition;
  return {
    ...withDefaults(description),
    prepare: (line) => {
      const options = read?.(line) as Options;
      return { options, isOnline: false, run: (context) => run(options, context) };
    },
  };
}

function withDefaults(description: Description): Omit<Command, "prepare"> {
  return {
    operands: [],
    flags: [],
    forms: outputForms,
    details: [],
    exitStatusText: "",
    ...description,
  };
}

/** Returns the words that call a command, without `quidditch-admin`. */
export function callOf({ group, name }: Pick<Command, "group" | "name">): string {
  return `${group} ${name}`.trimEnd();
}

export type HelpSubject = Command | GroupName | undefined;

export function usageError(text: string, subject: HelpSubject): FatalError {
  const words = typeof subject === "object" ? callOf(subject) : (subject ?? "");
  const help = `quidditch-admin ${words}`.trimEnd();
  return new FatalError(exitCode.usage, `${text}; see '${help} --help'`);
}

/** Arguments of one command, with methods that throw a {@link usageError} for invalid values. */
export class CommandLine {
  readonly command: Command;
  readonly operands: readonly string[];
  readonly #flags: ReadonlyMap<FlagName, readonly string[]>;

  constructor(
    command: Command,
    operands: readonly string[],
    flags: ReadonlyMap<FlagName, readonly string[]>,
  ) {
    this.command = command;
    this.operands = operands;
    this.#flags = flags;
  }

  operand(position: number): string {
    return this.operands[position] ?? "";
  }

  has(flag: FlagName): boolean {
    return this.#flags.has(flag);
  }

  text(flag: FlagName): string | undefined {
    return this.#flags.get(flag)?.[0];
  }

  texts(flag: FlagName): readonly string[] {
    return this.#flags.get(flag) ?? [];
  }

  value<T>(flag: FlagName, parse: Parser<T>): T | undefined {
    const text = this.text(flag);
    return text === undefined ? undefined : this.parse(`--${flag}`, text, parse);
  }

  count(flag: FlagName, max: number = Number.MAX_SAFE_INTEGER): number | undefined {
    return this.value(flag, wholeNumber(0, max));
  }

  parse<T>(argumentName: string, text: string, parse: Parser<T>): T {
    const parsed = parse({ kind: "scalar", value: text, origin: argumentName });
    if (parsed.ok) return parsed.value;
    throw this.error(`${argumentName}: ${parsed.problems.map((one) => one.text).join("; ")}`);
  }

  error(text: string): FatalError {
    return usageError(text, this.command);
  }
}

/** Parses the locations, schedules and times in the arguments of the `snapshot` commands. */
import { posix } from "node:path";

import { ownValue } from "../../common/base/own-value.js";
import { timeValueText } from "../../common/base/text.js";
import { durationMs } from "../../common/config/values.js";
import type { CommandLine, FlagName } from "../command-line/command.js";
import { settingOf } from "../command-line/setting-arguments.js";
import { ageMsMax } from "./limits.js";

export interface Location {
  readonly type: string;
  readonly settings: Readonly<Record<string, string>>;
}

export interface RegisterOptions {
  readonly repository: string | undefined;
  readonly location: Location;
}

/** An existing policy keeps the values that are omitted here. */
export interface ScheduleOptions {
  readonly policy: string | undefined;
  readonly cron: string | undefined;
  readonly timezone: string | undefined;
  readonly maxAge: string | undefined;
  readonly indices: readonly string[];
}

export interface RestoreOptions {
  readonly repository: string | undefined;
  /** Empty for all indices and the global state. */
  readonly indices: readonly string[];
  readonly snapshot: string | undefined;
  /** `latest`, or a time in UTC. */
  readonly moment: string | undefined;
  readonly newName: string | undefined;
  readonly clusterUuid: string | undefined;
  readonly settings: Readonly<Record<string, string>>;
  readonly replaces: boolean;
  readonly isPartial: boolean;
  readonly skipsIndices: boolean;
  readonly isDryRun: boolean;
}

export const namedSchedules = {
  hourly: "0 * * * *",
  daily: "0 2 * * *",
  weekly: "0 2 * * 0",
} as const;

/** Rejects an empty value, so that an unset shell variable does not select the default. */
export function flagText(line: CommandLine, flag: FlagName): string | undefined {
  const text = line.text(flag)?.trim();
  if (text === "") throw line.error(`--${flag} is empty`);
  return text;
}

/** The parser ignores the case, so it would read six months (6M) as six minutes. */
export function rejectMonths(line: CommandLine, flag: FlagName): void {
  if (/\d\s*(M(?![A-Za-z])|[Mm]o|[Yy])/.test(line.text(flag) ?? "")) {
    throw line.error(`--${flag}: write months and years in days, such as 90d; m means minutes`);
  }
}

/** Also splits lists with commas. */
export function namesIn(line: CommandLine, words: readonly string[]): string[] {
  const names = words.flatMap((word) => word.split(",")).map((name) => name.trim());
  if (names.includes("")) throw line.error("a name is empty");
  return names;
}

export function registerOptions(line: CommandLine): RegisterOptions {
  const { type, settings } = locationOf(line);
  const others = settingsIn(line);
  const key = Object.keys(settings).find((one) => Object.hasOwn(others, one));
  if (key !== undefined) throw line.error(`LOCATION already has this setting: ${key}`);
  return {
    repository: flagText(line, "repository"),
    location: { type, settings: { ...settings, ...others } },
  };
}

/** The errors do not quote the argument, because a URL can contain a key. */
function locationOf(line: CommandLine): Location {
  const text = line.operand(0).trim();
  if (text.startsWith("/")) return { type: "fs", settings: { location: posix.resolve(text) } };
  const [, bucket, path = ""] = /^s3:\/\/([\w.-]+)(?:\/([^?#@]*?))?\/*$/i.exec(text) ?? [];
  if (bucket !== undefined) return { type: "s3", settings: { bucket, base_path: path } };
  const hint = /^(s3|https?):/i.test(text)
    ? ". The host and the keys are settings of the data nodes: s3.endpoint, s3.keys_file"
    : "";
  throw line.error(
    `LOCATION must be an absolute path on the data nodes, or s3://BUCKET/PATH${hint}`,
  );
}

function settingsIn(line: CommandLine): Record<string, string> {
  const settings = line.texts("set").map((word) => settingOf(line, "--set", word));
  return Object.fromEntries(settings.map(({ key, value = "" }) => [key, value]));
}

export function scheduleOptions(line: CommandLine, when: string | undefined): ScheduleOptions {
  const cron = when === undefined ? undefined : (ownValue(namedSchedules, when) ?? when.trim());
  if (cron !== undefined && cron.split(/\s+/).length !== 5) {
    throw line.error("WHEN must be hourly, daily, weekly, or a cron line such as '30 1 * * *'");
  }
  rejectMonths(line, "keep");
  const maxAgeMs = line.value("keep", durationMs(3_600_000, ageMsMax));
  return {
    cron,
    policy: flagText(line, "policy"),
    timezone: flagText(line, "time-zone"),
    maxAge: maxAgeMs === undefined ? undefined : timeValueText(maxAgeMs),
    indices: namesIn(line, line.texts("index")),
  };
}

export function sourceOptions(
  line: CommandLine,
): Record<"repository" | "policy", string | undefined> {
  const hasOthers = line.operands.length > 0 || line.has("index") || line.has("repository");
  if (line.has("policy") && hasOthers) {
    throw line.error("--policy takes no snapshot, index or repository, because it chooses them");
  }
  return { repository: flagText(line, "repository"), policy: flagText(line, "policy") };
}

/** Empty with `--all`. */
function restoredNames(line: CommandLine): string[] {
  const indices = namesIn(line, line.operands);
  if (indices.length === 0 && !line.has("all")) {
    throw line.error("INDEX is missing; to restore a whole cluster, use --all");
  }
  if (line.has("all") && (indices.length > 0 || line.has("as"))) {
    throw line.error("--all takes no INDEX and no --as");
  }
  if (line.has("without-indices") && !line.has("all"))
    throw line.error("--without-indices needs --all");
  return indices;
}

export function restoreOptions(line: CommandLine): RestoreOptions {
  const indices = restoredNames(line);
  if (!line.has("at") && !line.has("snapshot")) {
    throw line.error("choose the state to restore with --at TIME, --at latest or --snapshot NAME");
  }
  const newName = flagText(line, "as");
  if (/[*,]/.test(indices.join()) && newName?.includes("{index}") === false) {
    throw line.error("several indices need different names, such as --as '{index}-restored'");
  }
  return {
    indices,
    newName,
    repository: flagText(line, "repository"),
    snapshot: flagText(line, "snapshot"),
    moment: momentOf(line),
    clusterUuid: flagText(line, "cluster"),
    settings: settingsIn(line),
    replaces: line.has("replace"),
    isPartial: line.has("partial"),
    skipsIndices: line.has("without-indices"),
    isDryRun: line.has("dry-run"),
  };
}

const timePattern =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-]\d\d:?\d\d)?$/;

/** Requires a date and a zone, because a wrong guess would restore other documents. */
function momentOf(line: CommandLine): string | undefined {
  const text = flagText(line, "at")?.toUpperCase();
  if (text === undefined) return undefined;
  if (text === "LATEST") return "latest";
  const [, date, time = "", zone] = timePattern.exec(text.replace(",", ".")) ?? [];
  if (date === undefined) {
    throw line.error("--at must be latest, or a date, time and zone such as 2026-03-14T09:30:00Z");
  }
  if (zone === undefined) {
    throw line.error(
      `--at has no time zone: write ${date}T${time}Z for UTC, or add an offset such as +02:00`,
    );
  }
  const moment = new Date(`${date}T${time}${zone === "UTC" ? "Z" : zone}`);
  // `Date` turns 30 February into a day in March.
  if (Number.isNaN(moment.getTime()) || !new Date(date).toISOString().startsWith(date)) {
    throw line.error(`--at: there is no time ${text}`);
  }
  return moment.toISOString().replace(".000Z", "Z");
}

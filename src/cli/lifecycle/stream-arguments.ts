/** Parses the arguments of `stream create` and `stream update`. */
import { timeValueText } from "../../common/base/text.js";
import { durationMs, sizeBytes, sizeText } from "../../common/config/values.js";
import type { CommandLine, FlagName } from "../command-line/command.js";
import { newIndexSettings } from "../command-line/setting-arguments.js";
import { flagText, rejectMonths } from "../snapshots/snapshot-arguments.js";
import { ageMsMax, ageMsMin, rolloverBytesMax, rolloverBytesMin } from "./limits.js";
import type { StreamRules } from "./stream-policy.js";

export interface UpdateOptions {
  readonly name: string;
  /** Has only the rules that the flags name. The value undefined removes a rule. */
  readonly changes: Partial<StreamRules>;
  readonly isDryRun: boolean;
}

export interface CreateOptions extends UpdateOptions {
  readonly settings: Readonly<Record<string, string>>;
  readonly timestampField: string | undefined;
}

export const ruleFlags = ["rollover", "rollover-size", "keep", "warm-after", "archive"] as const;

export function createOptions(line: CommandLine): CreateOptions {
  const settings = newIndexSettings(line).map(({ key, value = "" }) => [key, value] as const);
  return {
    ...sharedOptions(line),
    settings: Object.fromEntries(settings),
    timestampField: flagText(line, "timestamp-field"),
  };
}

export function updateOptions(line: CommandLine): UpdateOptions {
  if (ruleFlags.some((flag) => line.has(flag))) return sharedOptions(line);
  throw line.error("nothing to change; add a flag such as --keep 30d");
}

/** Returns the first argument. Rejects a pattern, which the masters would expand. */
export function singleName(line: CommandLine): string {
  const name = line.operand(0);
  if (name !== "" && name !== "_all" && !/[*,]/.test(name)) return name;
  throw line.error(`${line.command.operands[0] ?? ""} must be one name, without * or a comma`);
}

function sharedOptions(line: CommandLine): UpdateOptions {
  const unless = (word: string, flag: FlagName, read: typeof flagText): string | undefined =>
    flagText(line, flag)?.toLowerCase() === word ? undefined : read(line, flag);
  const warmAge = unless("never", "warm-after", ageOf);
  const rolloverAge = ageOf(line, "rollover");
  const changes = {
    ...(rolloverAge !== undefined && { rolloverAge }),
    ...(line.has("rollover-size") && { rolloverSize: unless("none", "rollover-size", sizeOf) }),
    ...(line.has("keep") && { deleteAge: unless("forever", "keep", ageOf) }),
    ...(line.has("archive") && { repository: unless("none", "archive", flagText) }),
    ...(line.has("warm-after") && { warmAge }),
    ...(warmAge !== undefined && { hasWarmState: true }),
  };
  return { name: singleName(line), changes, isDryRun: line.has("dry-run") };
}

function ageOf(line: CommandLine, flag: FlagName): string | undefined {
  rejectMonths(line, flag);
  const ageMs = line.value(flag, durationMs(ageMsMin, ageMsMax));
  return ageMs === undefined ? undefined : timeValueText(ageMs);
}

function sizeOf(line: CommandLine, flag: FlagName): string | undefined {
  const bytes = line.value(flag, sizeBytes(rolloverBytesMin, rolloverBytesMax));
  return bytes === undefined ? undefined : `${sizeText(bytes).replace("iB", "").toLowerCase()}b`;
}

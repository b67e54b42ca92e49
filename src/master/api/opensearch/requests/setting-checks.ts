/**
 * Checks settings in requests by the rules of OpenSearch. `knownSetting` finds only OpenSearch's
 * settings, while `isAcceptedSetting` also accepts those of masters and plugins. The values of the
 * settings of masters and plugins are not checked here, but in state/settings/requested-settings.ts.
 */
import { nearestWord } from "../../../../common/base/edit-distance.js";
import { globOf } from "../../../../common/base/glob.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import {
  isAcceptedSetting,
  requireSettingsSize,
} from "../../../state/settings/requested-settings.js";
import { knownSetting, knownSettingsOf } from "../../../state/opensearch/known-settings.js";
import { valueProblem, type ValueProblem } from "../../../state/opensearch/setting-kinds.js";
import type { SettingScope } from "../../../state/settings/setting-names.js";
import type { FlatSettings } from "../../../../common/model/setting-values.js";
import { RestError } from "../../../../common/rest/errors.js";

/** Limits the time for the suggestions, which compare a name with all known ones. */
const listedProblemsMax = 10;

/**
 * Checks and returns the settings of a new index or a template.
 *
 * @throws RestError for an invalid setting
 */
export function newSettings(given: FlatSettings): FlatSettings {
  requireValidSettings(given, () => undefined);
  requireRoutingShardsMultiple(given);
  const key = [...given.keys()].find((name) => knownSetting("index", name)?.changes === "private");
  if (key === undefined) return withEmptyTexts(given);
  const text = `Validation Failed: 1: private index setting [${key}] can not be set explicitly;`;
  throw new RestError(400, "validation_exception", text);
}

/** An index can only be split if its number of shards divides the number of routing shards. */
function requireRoutingShardsMultiple(given: FlatSettings): void {
  const shards = Number(given.get("index.number_of_shards") ?? 1);
  const routing = Number(given.get("index.number_of_routing_shards") ?? shards);
  if (routing % shards === 0) return;
  const [source, target] = [String(shards), String(routing)];
  throw invalid({
    reason: `the number of source shards [${source}] must be a factor of [${target}]`,
  });
}

/**
 * Checks changes to the settings of existing indices, except names that contain `*` or start with
 * `archived.`. An unknown setting is accepted if an index already has it, because gRPC clients and
 * earlier releases store such settings.
 *
 * @throws RestError
 */
export function checkChangedSettings(
  given: FlatSettings,
  isStored: (name: string) => boolean,
): void {
  requireSettingsSize([...given.keys()]);
  const toCheck = [...given].filter(
    ([name]) =>
      !name.includes("*") &&
      !isArchived(name) &&
      (knownSetting("index", name) !== undefined || !isStored(name)),
  );
  requireValidSettings(new Map(toCheck), (name) =>
    knownSetting("index", name)?.changes === "private"
      ? {
          reason: `can not update private setting [${name}]; this setting is managed by OpenSearch`,
        }
      : undefined,
  );
}

function requireValidSettings(
  given: FlatSettings,
  otherProblem: (name: string) => ValueProblem | undefined,
): void {
  requireSettingsSize([...given.keys()]);
  const problems: ValueProblem[] = [];
  for (const [name, value] of sortedBy(given, ([key]) => key)) {
    const problem = otherProblem(name) ?? indexSettingProblem(name, value);
    if (problem !== undefined) problems.push(problem);
    if (problems.length === listedProblemsMax) break;
  }
  const [first, ...others] = problems;
  if (first !== undefined) throw invalid(first, others);
}

function indexSettingProblem(name: string, value: string | null): ValueProblem | undefined {
  const known = knownSetting("index", name);
  if (known !== undefined) {
    return value === null ? undefined : valueProblem(name, known.kind, value);
  }
  if (!name.includes("*") && isAcceptedSetting("index", name, value)) return undefined;
  return { reason: `unknown setting [${name}] ${adviceFor(name)}` };
}

const suggestionDistanceMax = 3;

function adviceFor(name: string): string {
  const nearest = nearestWord(name, knownSettingsOf("index").byKey.keys(), suggestionDistanceMax);
  return nearest.distance <= suggestionDistanceMax
    ? `did you mean [${nearest.word}]?`
    : "please check that any required plugins are installed, " +
        "or check the breaking changes documentation for removed settings";
}

function invalid({ reason, cause }: ValueProblem, others: readonly ValueProblem[] = []): RestError {
  const type = "illegal_argument_exception";
  const suppressed = others.map((other) => ({ type, reason: other.reason }));
  return new RestError(400, type, reason, {
    ...(cause === undefined ? {} : { caused_by: cause }),
    ...(suppressed.length === 0 ? {} : { root_cause: [{ type, reason }], suppressed }),
  });
}

interface SettingsTarget {
  readonly scope: SettingScope;
  /** `persistent`, `transient` or the name of the index, for error messages. */
  readonly kind: string;
  /**
   * Names of the settings that a request can reset with null: the stored settings and, for an
   * index, also the changeable settings that masters use.
   */
  readonly stored: readonly string[];
  /** True if static settings may change, which is the case while an index is closed. */
  readonly acceptsStatic?: boolean;
}

/**
 * Checks the requested changes and returns them. A null for a name that ends with `*` resets all
 * stored settings that match.
 *
 * @throws RestError for the first setting that cannot change
 */
export function changeableSettings(given: FlatSettings, destination: SettingsTarget): FlatSettings {
  requireSettingsSize([...given.keys()]);
  const changes = new Map<string, string | null>();
  for (const [name, value] of given) {
    if (value === null && name.endsWith("*")) {
      for (const one of destination.stored.filter(globOf(name))) changes.set(one, null);
    } else if (value === null && isArchived(name)) {
      if (destination.stored.includes(name)) changes.set(name, null);
    } else {
      requireChangeable(name, value, destination);
      changes.set(name, value);
    }
  }
  return changes;
}

function isArchived(name: string): boolean {
  return name.startsWith("archived.");
}

function requireChangeable(name: string, value: string | null, destination: SettingsTarget): void {
  const { scope, kind, stored, acceptsStatic = false } = destination;
  const known = knownSetting(scope, name);
  // Clients must be able to reset what earlier releases stored: unknown settings, and settings that
  // belong in the configuration of a node.
  const isAllowedIfStored = known === undefined || (scope === "cluster" && value === null);
  if (isAllowedIfStored && stored.includes(name)) return;
  if (known === undefined) {
    const isAccepted =
      !name.includes("*") && !isArchived(name) && isAcceptedSetting(scope, name, value);
    if (isAccepted) return;
    throw invalid({ reason: `${kind} setting [${name}], not recognized` });
  }
  if (known.changes === "final") {
    throw invalid({ reason: `final ${kind} setting [${name}], not updateable` });
  }
  if (known.changes !== "dynamic" && !acceptsStatic) {
    throw invalid({ reason: `${kind} setting [${name}], not dynamically updateable` });
  }
  const problem = value === null ? undefined : valueProblem(name, known.kind, value);
  if (problem !== undefined) throw invalid(problem);
}

/**
 * @throws RestError if some disk watermarks are free bytes and others are a share of used space.
 */
export function requireOneKindOfWatermark(settings: Readonly<Record<string, string>>): void {
  const watermarks = ["low", "high", "flood_stage"].map((name) => {
    const key = `cluster.routing.allocation.disk.watermark.${name}`;
    return { key, value: settings[key] ?? knownSetting("cluster", key)?.fallback ?? "" };
  });
  const isUsedSpace = watermarks.map(({ value }) => /^[\d.]+%?$/.test(value));
  if (new Set(isUsedSpace).size === 1) return;
  const all = watermarks.map(({ key, value }) => `[${key}=${value}]`).join(", ");
  const reason = `unable to consistently parse ${all} as percentage or bytes; use percentages for all three, or bytes for all three`;
  throw invalid({ reason, cause: { type: "parse_exception", reason } });
}

/**
 * Returns the names in `given` that cannot change while the index is open, including `archived.*`.
 */
export function nonDynamicSettingNames(given: FlatSettings): readonly string[] {
  return [...given.keys()].filter((name) => {
    const known = knownSetting("index", name);
    return isArchived(name) || (known !== undefined && known.changes !== "dynamic");
  });
}

/** @throws RestError if writes would wait for more copies than a shard has. */
export function requireEnoughCopies(
  settings: Readonly<Record<string, string>>,
  replicasCount: number,
): void {
  const required = settings["index.write.wait_for_active_shards"] ?? "";
  if (!(Number(required) > replicasCount + 1)) return;
  const reason =
    `invalid index.write.wait_for_active_shards[${required}]: cannot be greater than number of ` +
    `shard copies [${String(replicasCount + 1)}]`;
  throw invalid({ reason });
}

/**
 * True if the request changes nothing but one read-only or metadata block, so that it is allowed
 * even on a read-only index.
 */
export function isChangeOfBlock(given: FlatSettings): boolean {
  const [name = "", ...others] = given.keys();
  return (
    others.length === 0 && /^index\.blocks\.(metadata|read_only|read_only_allow_delete)$/.test(name)
  );
}

/**
 * Replaces an empty value of a text setting by a space, because the state machine treats an empty
 * value as a reset of the setting. All releases store the space and read it as an empty text, and
 * responses show it as an empty string.
 */
export function withEmptyTexts(settings: FlatSettings): FlatSettings {
  return new Map(
    [...settings].map(([name, value]) => {
      const isText = value === "" && knownSetting("index", name)?.kind === "text";
      return [name, isText ? " " : value] as const;
    }),
  );
}

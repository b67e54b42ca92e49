/**
 * Checks the names of settings in requests, and suggests a known name for a misspelled one. A row
 * is the definition of a setting in settings-table.ts, and a family is a set of names that contain
 * a node attribute.
 */
import { nearestWord } from "../../../common/base/edit-distance.js";
import { shellWord } from "../../../common/base/text.js";
import { knownSetting, knownSettingsOf } from "../opensearch/known-settings.js";
import { listOf } from "../../../common/model/setting-values.js";
import { settingFamilies } from "../../../common/model/setting-families.js";
import {
  clusterSettings,
  indexFields,
  indexSettings,
  ownedNamespaces,
  type OwnedSetting,
} from "../../../common/model/settings-table.js";

export type SettingScope = "cluster" | "index";

const typoLettersMax = 2;

export const rows: Readonly<Record<SettingScope, ReadonlyMap<string, OwnedSetting>>> = {
  cluster: byKey(Object.values(clusterSettings)),
  index: byKey([...Object.values(indexFields), ...Object.values(indexSettings)]),
};

const ownNames = [...rows.cluster.keys(), ...rows.index.keys()];
const families = [...settingFamilies.cluster, ...settingFamilies.index];

function byKey(settings: readonly OwnedSetting[]): ReadonlyMap<string, OwnedSetting> {
  return new Map(settings.map((setting) => [setting.key, setting]));
}

export function isInOwnedNamespace(key: string): boolean {
  return ownedNamespaces.some((namespace) => key.startsWith(namespace));
}

export function isOfFamily(scope: SettingScope, key: string): boolean {
  return settingFamilies[scope].some(
    ({ prefix, suffix }) => key.startsWith(prefix) && key.endsWith(suffix),
  );
}

/** Checks a setting of a family for a misspelled row, and for a value that no node can have. */
export function familyProblem(
  scope: SettingScope,
  key: string,
  value: string | null,
): string | undefined {
  const nearest = nearestWord(key, rows[scope].keys(), typoLettersMax);
  if (nearest.distance <= typoLettersMax) return noSuchSetting(key, nearest.word);
  return addressProblem(key, value);
}

/** An IPv6 address has several colons, and none after a dot. `fe80:*` is a pattern for one. */
function hasPort(address: string): boolean {
  const colon = address.lastIndexOf(":");
  if (colon < 0) return false;
  const host = address.slice(0, colon);
  return /[.\]]/.test(host) || !(host.includes(":") || address.includes("*"));
}

/** Returns a message if a filter by address has a range or a port, and so matches no node. */
export function addressProblem(key: string, value: string | null): string | undefined {
  if (!/\._(?:ip|host|host_ip|publish_ip)$/.test(key)) return undefined;
  const addresses = listOf(value ?? "");
  const address = addresses.find(hasPort);
  if (address !== undefined) {
    return (
      `invalid IP address [${address}] for [${key}]: an address with a port matches no node; ` +
      "omit the port, or select one node of a machine with [_name]"
    );
  }
  const range = addresses.find((one) => one.includes("/"));
  if (range === undefined) return undefined;
  return (
    `invalid IP address [${range}] for [${key}]: a range matches no node; list the addresses, ` +
    "or use a wildcard as in [10.0.1.*]"
  );
}

/** Names that resemble no known name. A request checks its names again for each index. */
const distinctNames = new Set<string>();
const distinctNamesCountMax = 4_096;

/** Checks a name that has no row and belongs to no family. */
export function nameProblem(scope: SettingScope, key: string): string | undefined {
  const other = scope === "cluster" ? "index" : "cluster";
  if (rows[other].has(key) || isOfFamily(other, key)) {
    return scope === "cluster"
      ? `[${key}] is a setting of an index: \`quidditch-admin index settings INDEX ${shellWord(key)}=VALUE\``
      : `[${key}] is a setting of the cluster: \`quidditch-admin settings set ${shellWord(key)}=VALUE\``;
  }
  if (knownSetting(scope, key)?.changes === "dynamic") return undefined;
  // An index can have hundreds of these names, and none resembles a name of the masters.
  if (key.startsWith("index.analysis.")) return undefined;
  for (const spelling of scope === "index" ? [key, `index.${key}`] : [key]) {
    if (distinctNames.has(spelling)) continue;
    const nearest = nearestWord(spelling, [...ownNames, ...familyNames(spelling)], typoLettersMax);
    if (nearest.distance <= typoLettersMax) return noSuchSetting(key, nearest.word);
    if (distinctNames.size >= distinctNamesCountMax) distinctNames.clear();
    distinctNames.add(spelling);
  }
  return isInOwnedNamespace(key) ? noSuchSetting(key, nearestFixedName(scope, key)) : undefined;
}

/** Never a name of a family: such a filter would be accepted, and could exclude every node. */
function nearestFixedName(scope: SettingScope, key: string): string {
  const own = nearestWord(key, rows[scope].keys(), key.length / 2);
  const foreign = nearestWord(key, knownSettingsOf(scope).byKey.keys(), typoLettersMax);
  const isUsable = foreign.word !== key && !foreign.word.includes("*");
  if (isUsable && foreign.distance < own.distance) return foreign.word;
  return own.distance === Infinity ? "" : own.word;
}

function noSuchSetting(key: string, nearest: string): string {
  const advice =
    nearest === ""
      ? "to list the settings: `quidditch-admin settings get`"
      : `the nearest known name is [${nearest}]`;
  return `there is no setting [${key}]; ${advice}`;
}

/** Uses the node attribute from `key`, such as `zone` in `cluster.routing.allocation.exlude.zone`. */
function familyNames(key: string): string[] {
  const parts = key.split(".");
  return families.map(({ prefix, suffix }) => {
    const attribute = parts[prefix.split(".").length - 1];
    return `${prefix}${attribute ?? "<label>"}${suffix}`;
  });
}

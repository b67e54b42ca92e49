/**
 * Finds the settings of OpenSearch 2.19 by name. Most have no effect on the masters, which only
 * store them for other programs.
 */
import { dynamicClusterSettings } from "./cluster-settings.js";
import {
  dynamicIndexSettings,
  finalIndexSettings,
  privateIndexSettings,
  staticIndexSettings,
} from "./index-settings.js";
import { finalNodeSettings, staticNodeSettings } from "./node-settings.js";

/**
 * A setting can change at any time (`dynamic`), only on a closed index or in the configuration file
 * of a node (`static`), never (`final`), or only through the cluster itself (`private`).
 */
export type SettingChanges = "dynamic" | "static" | "final" | "private";

export interface KnownSetting {
  /** `*` stands for any part of the name. */
  readonly key: string;
  /** Type and range of the allowed values, such as `int:1..` (setting-kinds.ts). */
  readonly kind: string;
  readonly fallback: string;
  readonly changes: SettingChanges;
}

interface KnownSettings {
  readonly byKey: ReadonlyMap<string, KnownSetting>;
  /** Settings with `*` in their key, each of which stands for many names. */
  readonly families: readonly KnownSetting[];
}

type Scope = "cluster" | "index";

const tables: Readonly<Record<Scope, Partial<Record<SettingChanges, string>>>> = {
  cluster: {
    dynamic: dynamicClusterSettings,
    static: staticNodeSettings,
    final: finalNodeSettings,
  },
  index: {
    dynamic: dynamicIndexSettings,
    static: staticIndexSettings,
    final: finalIndexSettings,
    private: privateIndexSettings,
  },
};

/** Tables are parsed at their first use, because a master does not need them to start. */
const parsed = new Map<Scope, KnownSettings>();

export function knownSettingsOf(scope: Scope): KnownSettings {
  const known = parsed.get(scope) ?? parse(scope);
  parsed.set(scope, known);
  return known;
}

function parse(scope: Scope): KnownSettings {
  const all = Object.entries(tables[scope]).flatMap(([changes, table]) =>
    table
      .trim()
      .split("\n")
      .map((line) => settingOf(line, scope, changes as SettingChanges)),
  );
  const families = all.filter(({ key }) => key.includes("*"));
  return { byKey: new Map(all.map((setting) => [setting.key, setting])), families };
}

/** Parses a line `NAME KIND DEFAULT`, or `NAME DEFAULT` in the tables of node settings. */
function settingOf(line: string, scope: Scope, changes: SettingChanges): KnownSetting {
  const [name = "", ...columns] = line.trim().split(" ");
  const hasKind = scope === "index" || changes === "dynamic";
  const [kind = "", fallback = ""] = hasKind ? columns : ["text", ...columns];
  return { key: scope === "index" ? `index.${name}` : name, kind, fallback, changes };
}

export function knownSetting(scope: Scope, key: string): KnownSetting | undefined {
  const { byKey, families } = knownSettingsOf(scope);
  return key.includes("*")
    ? undefined
    : (byKey.get(key) ?? families.find((one) => matchesFamily(one, key)));
}

function matchesFamily({ key: family }: KnownSetting, key: string): boolean {
  const [prefix = "", suffix = ""] = family.split("*");
  return (
    key.length > prefix.length + suffix.length && key.startsWith(prefix) && key.endsWith(suffix)
  );
}

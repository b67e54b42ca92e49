/**
 * The table of settings: what it accepts has an effect or is said to have none, and is documented.
 */
import { readFileSync, readdirSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { editDistance } from "../../../../src/common/base/edit-distance.js";
import { isWriteBlocked } from "../../../../src/master/leader/requests/shard-reconciler.js";
import { defaultReplicas } from "../../../../src/master/state/indices/allocation-forecast.js";
import {
  checkClusterSettings,
  checkIndexSettings,
  checkSetting,
  checkWhatIfSettings,
  settingRows,
} from "../../../../src/master/state/settings/requested-settings.js";
import type { SettingScope } from "../../../../src/master/state/settings/setting-names.js";
import {
  allocationSettings,
  indexAllocationSettings,
  keepDeletedMs,
  replaceLostMastersAfterMs,
} from "../../../../src/master/state/settings/allocation-settings.js";
import { deleteBlock } from "../../../../src/master/state/draft.js";
import { delaysEndMs } from "../../../../src/master/state/nodes/coordination-nodes.js";
import { massLossDelayMs } from "../../../../src/master/state/nodes/mass-loss.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import {
  creationBlock,
  shardLimitProblem,
} from "../../../../src/master/state/settings/protections.js";
import { settingFamilies } from "../../../../src/common/model/setting-families.js";
import {
  clusterSettings,
  indexSettings,
  settingValue,
  type OwnedSetting,
} from "../../../../src/common/model/settings-table.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { rolloverAliasOf } from "../../../../src/master/state/policies/write-index.js";

const scopes: readonly SettingScope[] = ["cluster", "index"];
const rows = scopes.flatMap((scope) => settingRows(scope).map((row) => ({ scope, row })));

/** Values of every form, and of none. */
const texts = [
  ...["on", "off"],
  ...["true", "FALSE", "True", "maybe", "none", "PRIMARIES", "new_primaries", "replicas", "always"],
  ...["indices_all_active", "0", "1", "3", "-1", "2000", "x", "zone", "zone,rack", "60%", "0.93"],
  ...["500ms", "1h", "90d", "10", "7.5", "0-all"],
];

/** The settings that the master uses. Changing any other setting has no effect. */
function goesBy(state: ClusterState): string {
  const index = state.indices.get("logs");
  if (index === undefined) throw new Error("the index is there");
  const { settings } = index;
  const { numberOfReplicas, tiering, delayedTimeoutMs } = settings;
  const plain = (_: string, value: unknown): unknown =>
    value instanceof Map ? [...(value as Map<unknown, unknown>)] : value;
  return JSON.stringify(
    [
      ...[allocationSettings(state.settings), indexAllocationSettings(settings)],
      ...[isWriteBlocked(index), numberOfReplicas, tiering, delayedTimeoutMs],
      ...[state.settings["action.destructive_requires_name"] === "true"],
      ...[defaultReplicas(state, settings), replaceLostMastersAfterMs(state.settings)],
      massLossDelayMs(state.settings),
      settingValue(state.settings, clusterSettings.lifecycleEnabled),
      settingValue(state.settings, clusterSettings.lateDeleteDelay),
      settingValue(state.settings, clusterSettings.reportedVersion),
      settingValue(state.settings, clusterSettings.reportsVersion7),
      settingValue(settings.custom, indexSettings.rolloverSkip),
      rolloverAliasOf(state, index),
      delaysEndMs({ ...state, coordinationCallAtMs: 1 }),
      ...[keepDeletedMs(state.settings), deleteBlock(state, index)],
      ...[creationBlock(state), shardLimitProblem(state, 1_000_000), index.expandsReplicas],
    ],
    plain,
  );
}

interface Outcome {
  readonly refused: boolean;
  readonly changed: boolean;
  readonly warned: boolean;
}

/** Gives one setting as a caller does. */
function give(scope: SettingScope, name: string, value: string): Outcome {
  const cluster = new StateFixture();
  cluster.isThorough = false;
  const uuid = { clusterUuid: "c", clusterName: "c", featureVersion: featureVersionMax };
  cluster.ok({ kind: "cluster.init", ...uuid });
  cluster.ok(nodeRegister("n1"));
  cluster.ok(indexCreate("logs", { numberOfShards: 2, numberOfReplicas: 2 }));
  const before = goesBy(cluster.state);
  const refused = { refused: true, changed: false, warned: false };
  try {
    if (scope === "cluster") {
      const { changes, warnings } = checkClusterSettings({ [name]: value }, cluster.state);
      const { result } = cluster.apply({ kind: "cluster.settings", changes });
      if (!result.ok) return refused;
      return {
        refused: false,
        changed: goesBy(cluster.state) !== before,
        warned: warnings.length > 0,
      };
    }
    const current = cluster.index("logs").settings;
    const { patch, numberOfShards, warnings } = checkIndexSettings(
      { [name]: value },
      current,
      cluster.state,
    );
    if (numberOfShards !== undefined) return refused;
    cluster.ok({ kind: "index.settings", name: "logs", patch });
    return {
      refused: false,
      changed: goesBy(cluster.state) !== before,
      warned: warnings.length > 0,
    };
  } catch (thrown) {
    if (thrown instanceof Error && thrown.name === "MasterError") return refused;
    throw thrown;
  }
}

function isDefault({ form, fallback }: OwnedSetting, value: string): boolean {
  const text = form.isCaseless === true ? value.toLowerCase() : value;
  return JSON.stringify(form.parse(text)) === JSON.stringify(fallback);
}

describe("validation of settings", () => {
  it("every accepted setting has an effect or causes a 'no effect' warning", () => {
    const accepted = new Set<string>();
    for (const { scope, row } of rows) {
      for (const value of [...texts, "2.19.0"]) {
        const outcome = give(scope, row.key, value);
        if (outcome.refused) continue;
        accepted.add(row.key);
        const { warned, changed } = outcome;
        const isStoredOnly = row.isStoredOnly === true;
        expect([row.key, value, warned]).toEqual([row.key, value, isStoredOnly]);
        if (isStoredOnly || !isDefault(row, value)) {
          const advice = `add the effect of ${row.key} to \`goesBy\``;
          expect([row.key, value, changed], advice).toEqual([row.key, value, !isStoredOnly]);
        }
      }
    }
    const never = rows.filter(({ row }) => !accepted.has(row.key) && row.isFixed !== true);
    expect(never.map(({ row }) => row.key)).toEqual([]);
  });

  it("each setting is read by code in src/, unless it is declared to have no effect", () => {
    const folder = new URL("../../../../src/", import.meta.url);
    const source = readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter(
        (file) =>
          file.endsWith(".ts") &&
          !/(settings|rule)-table|^(master.state.opensearch|common.generated)/.test(file),
      )
      .map((file) => readFileSync(new URL(file, folder), "utf8"))
      .join("\n");
    const words = new Set(source.match(/\w+/g));
    const unused = [clusterSettings, indexSettings]
      .flatMap((table) => Object.entries<OwnedSetting>(table))
      .filter(([name, { key }]) => !words.has(name) && !source.includes(`"${key}"`))
      .filter(([, row]) => row.isStoredOnly !== true)
      .map(([name]) => name);
    expect(unused, "read these settings with `settingValue`").toEqual([]);
  });

  it("a setting name with up to two typos is rejected with a suggested name", async () => {
    const letter = fc.constantFrom("a", "e", "x", "_", ".");
    const edit = fc.record({
      at: fc.nat(),
      letter,
      how: fc.constantFrom("drop", "add", "replace", "swap"),
    });
    const property = fc.property(
      fc.constantFrom(...rows),
      fc.array(edit, { minLength: 1, maxLength: 2 }),
      ({ scope, row }, edits) => {
        const name = edits.reduce(mistyped, row.key);
        fc.pre(editDistance(name, row.key) <= 2);
        const judged = checkSetting(scope, name, null);
        if (typeof judged !== "string") expect([name, judged.row?.key]).toEqual([name, row.key]);
        else expect(judged).toMatch(/nearest known name is \[|is a setting of/);
      },
    );
    await fc.assert(property, { seed: 9, numRuns: 300 });
  });

  it.each([
    ["cluster", "team.contact"],
    ["cluster", "cluster.name"],
    ["index", "index.max_result_window"],
    ["index", "note"],
  ] as const)(
    "the %s setting %j, which the master ignores, is accepted with a warning",
    (scope, name) => {
      expect(give(scope, name, "x")).toEqual({ refused: false, changed: false, warned: true });
    },
  );
});

function mistyped(
  name: string,
  edit: { readonly at: number; readonly letter: string; readonly how: string },
): string {
  const at = edit.at % name.length;
  const [head, one, tail] = [name.slice(0, at), name.charAt(at), name.slice(at + 1)];
  switch (edit.how) {
    case "drop":
      return head + tail;
    case "add":
      return head + edit.letter + one + tail;
    case "replace":
      return head + edit.letter + tail;
    default:
      return head + tail.charAt(0) + one + tail.slice(1);
  }
}

describe("docs/settings.md", () => {
  it("documents exactly the settings that the source code declares", () => {
    const page = readFileSync(new URL("../../../../docs/settings.md", import.meta.url), "utf8");
    const documented = page
      .split("\n")
      .filter((line) => /^\| `(action|cluster|compatibility|index|plugins)\./.test(line))
      .map((line) =>
        line
          .split(/(?<!\\)\|/)
          .slice(1, -1)
          .map((cell) => cell.trim()),
      );
    const ofRows = rows.map(({ row }) => [
      ...[`\`${row.key}\``, takes(row), shownDefault(row)],
      `${row.help}${row.isFixed === true ? "; fixed at creation" : ""}`,
    ]);
    const families = scopes.flatMap((scope) =>
      settingFamilies[scope].map(({ prefix, suffix, help }) => [
        `\`${prefix}<label>${suffix}\``,
        help,
      ]),
    );
    const advice = "docs/settings.md needs one row for each setting, sorted by name";
    expect(documented, advice).toEqual([...ofRows, ...families]);
  });
});

/** As written on the page, where brackets are not links. */
function takes({ form }: OwnedSetting): string {
  return form.allowed.replace(/\[([^\]]*)\]/g, (_, words: string) =>
    words
      .split(", ")
      .map((word) => `\`${word}\``)
      .join(", "),
  );
}

function shownDefault({ form, fallback }: OwnedSetting): string {
  const isTime = form.parse("1s") === 1_000;
  if (isTime && typeof fallback === "number") return `\`${timeText(fallback)}\``;
  const value =
    typeof fallback === "object" && fallback !== null && "text" in fallback
      ? fallback.text
      : fallback;
  const text = String(value);
  return text === "" ? "-" : `\`${text}\``;
}

/** Returns a time as an operator sets it, in the largest unit that divides it, such as `30m`. */
function timeText(timeMs: number): string {
  const units = Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 });
  const [unit, unitMs] = units.find(([, ms]) => timeMs % ms === 0) ?? ["ms", 1];
  return `${String(timeMs / unitMs)}${unit}`;
}

it.each([
  ["cluster.routing.allocation.disk.watermark.low", "10 GiB", "10gb"],
  ["cluster.routing.allocation.disk.watermark.low", "85 %", "85%"],
  ["cluster.routing.allocation.disk.watermark.low", "10GB", "10GB"],
  ["index.unassigned.node_left.delayed_timeout", "5 min", "5m"],
  ["index.unassigned.node_left.delayed_timeout", "90sec", "90s"],
  ["index.unassigned.node_left.delayed_timeout", "1 day", "1d"],
])("%s accepts the value '%s', and stores it as '%s'", (key, text, value) => {
  const scope = key.startsWith("index.") ? "index" : "cluster";
  expect(checkSetting(scope, key, text)).toMatchObject({ key, value });
});

it.each([
  ["index.hidden", "true", "without", false],
  ["index.mapping.total_fields.limit", "5", "without", false],
  ["index.mapping.depth.limit", "5", "without", false],
  ["index.mapping.nested_fields.limit", "5", "without", false],
  ["index.mapping.field_name_length.limit", "5", "without", false],
  ["index.mapping.nested_objects.limit", "5", "with", true],
  ["hidden", "true", "with", true],
])("the index setting %s=%s is accepted %s a warning", (name, value, _, warned) => {
  expect(give("index", name, value)).toMatchObject({ refused: false, warned });
});

it("an allocation dry run rejects a setting that it cannot simulate", () => {
  const cluster = new StateFixture();
  cluster.ok(indexCreate("logs"));
  const plan = (key: string) => (): unknown =>
    checkWhatIfSettings({ [key]: "cold" }, cluster.index("logs").settings, cluster.state);
  const preference = "index.routing.allocation.include._tier_preference";
  expect(plan("index.tiering.default_tier")).toThrow(preference);
  expect(plan(preference)).not.toThrow();
  expect(plan("index.refresh_interval")).toThrow("does not affect the allocation");
});

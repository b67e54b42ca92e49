/** Transient settings: they override persistent ones, and releases without them store both. */
import { describe, expect, it } from "vitest";

import {
  layeredChanges,
  overridingTransient,
  settingLayers,
  settingsInEffect,
} from "../../../../src/master/state/settings/transient-settings.js";

type Changes = Readonly<Record<string, string | null>>;

function stored(steps: readonly { persistent?: Changes; transient?: Changes }[]): {
  readonly [name: string]: string;
} {
  let settings: Readonly<Record<string, string>> = {};
  for (const { persistent = {}, transient = {} } of steps) {
    settings = patched(settings, layeredChanges(settings, { persistent, transient }));
  }
  return settings;
}

type Settings = Readonly<Record<string, string>>;

function patched(settings: Settings, changes: Changes): Settings {
  const entries = Object.entries({ ...settings, ...changes });
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => entry[1] !== null),
  );
}

describe("transient and persistent settings", () => {
  it.each([
    [
      "a transient value applies if there is no persistent value",
      [{ transient: { a: "2" } }],
      {},
      { a: "2" },
    ],
    [
      "a transient value overrides the persistent value",
      [{ persistent: { a: "1" } }, { transient: { a: "2" } }],
      { a: "1" },
      { a: "2" },
    ],
    [
      "a transient value stays in effect if the persistent value changes",
      [{ transient: { a: "2" } }, { persistent: { a: "" } }],
      { a: "" },
      { a: "2" },
    ],
    [
      "the persistent value applies after the transient value is removed",
      [{ persistent: { a: "1" }, transient: { a: "2" } }, { transient: { a: null } }],
      { a: "1" },
      {},
    ],
    [
      "a transient value stays in effect if the persistent value is removed",
      [{ persistent: { a: "1" }, transient: { a: "2" } }, { persistent: { a: null } }],
      {},
      { a: "2" },
    ],
  ])("%s", (_name, steps, persistent, transient) => {
    const settings = stored(steps);
    expect(settingLayers(settings)).toEqual({ persistent, transient });
    // All releases read the value in effect by its own name.
    expect(settings).toMatchObject({ ...persistent, ...transient });
    expect(settingsInEffect(settings)).toEqual({ ...persistent, ...transient });
  });

  it("removing a setting's transient and persistent values leaves no trace in the cluster state", () => {
    const both = { persistent: { a: "1" }, transient: { a: "2" } };
    expect(stored([both, { persistent: { a: null }, transient: { a: null } }])).toEqual({});
  });

  it("a persistent update can also clear the setting's transient value", () => {
    const settings = stored([{ persistent: { a: "1" }, transient: { a: "2" } }]);
    const after = patched(settings, overridingTransient(settings, { a: "3" }));
    expect(settingLayers(after)).toEqual({ persistent: { a: "3" }, transient: {} });
  });
});

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { clusterSettingsConflict } from "../../../../src/master/state/settings/allocation-settings.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { itemsOf } from "../../../../src/master/state/encoding/items.js";
import { limits } from "../../../../src/common/model/limits.js";
import {
  layeredChanges,
  overridingTransient,
  settingLayers,
} from "../../../../src/master/state/settings/transient-settings.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const enable = "cluster.routing.allocation.enable";
const low = "cluster.routing.allocation.disk.watermark.low";
const high = "cluster.routing.allocation.disk.watermark.high";
const author = { owner: "ann", origin: "10.0.0.9:5000" };
const hourMs = 3_600_000;
const expire: Command = { kind: "cluster.expireSettings", untilMs: Number.MAX_SAFE_INTEGER };

function set(changes: Record<string, string | null>, expiresInMs?: number): Command {
  return { kind: "cluster.settings", changes, author, ...(expiresInMs && { expiresInMs }) };
}

function revert(version: number): Command {
  return { kind: "cluster.revertSettings", version, author };
}

function upgraded(): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  return cluster;
}

function pass(cluster: StateFixture, ms: number): void {
  cluster.nowMs += ms;
  cluster.ok(expire);
}

describe("until a rolling upgrade is finished", () => {
  it("the master rejects commands that record, expire or revert changes of cluster settings", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 9 });
    cluster.ok({ kind: "cluster.settings", changes: { a: "1" } });
    expect([...itemsOf(cluster.state)].map(([key]) => key)).toEqual(["meta", "settings"]);
    for (const command of [set({ a: "2" }), set({ a: "2" }, hourMs), revert(2), expire]) {
      expect(cluster.rejects(command, "wrong_state").message).toContain("upgrade finish");
    }
  });
});

describe("a cluster setting with an expiry time", () => {
  it("gets its old value back at its expiry, and not before", () => {
    const cluster = upgraded();
    cluster.ok(set({ a: "old" }));
    cluster.ok(set({ a: "new", [enable]: "none" }, hourMs));
    cluster.nowMs += hourMs - 100;
    cluster.unchanged(expire);
    cluster.nowMs += 100;
    cluster.unchanged({ kind: "cluster.expireSettings", untilMs: hourMs });
    cluster.ok(expire);
    expect(cluster.state.settings).toEqual({ a: "old" });
    expect(cluster.state.settingsHistory.expiries).toEqual({});
    expect(cluster.state.settingsHistory.records.at(-1)).toMatchObject({ cause: "expiry" });
  });

  it("returns to its original value even after two temporary changes in a row", () => {
    const cluster = upgraded();
    cluster.ok(set({ [enable]: "none" }, hourMs));
    cluster.ok(set({ [enable]: "primaries" }, 3 * hourMs));
    pass(cluster, 2 * hourMs);
    expect(cluster.state.settings).toEqual({ [enable]: "primaries" });
    pass(cluster, hourMs);
    expect(cluster.state.settings).toEqual({});
  });

  it.each(["none", "primaries"])(
    "becomes permanent if set again without an expiry (cluster.routing.allocation.enable=%s)",
    (value) => {
      const cluster = upgraded();
      cluster.ok(set({ [enable]: "none" }, hourMs));
      cluster.ok(set({ [enable]: value }));
      pass(cluster, hourMs);
      expect(cluster.state.settings).toEqual({ [enable]: value });
    },
  );

  it("blocks a change that would leave the disk watermarks out of order after the expiry", () => {
    const cluster = upgraded();
    cluster.ok(set({ [high]: "94%" }, hourMs));
    for (const command of [set({ [low]: "92%" }), set({ [low]: "92%" }, 2 * hourMs)]) {
      const { message } = cluster.rejects(command, "invalid_argument");
      expect(message).toContain(`after the expiry of [${high}]`);
    }
    cluster.ok(set({ [low]: "92%" }, hourMs / 2));
  });

  it.each([999, limits.settingExpiryMsMax + 1])("rejects the out-of-range lifetime %i ms", (ms) => {
    expect(upgraded().rejects(set({ a: "1" }, ms), "invalid_argument").message).toContain("1000");
  });

  it("gets both its old transient value and its old persistent value back when it expires", () => {
    for (const isChanged of [false, true]) {
      const cluster = upgraded();
      cluster.ok(set(layeredChanges({}, { persistent: { a: "p" }, transient: { a: "t" } })));
      const before = settingLayers(cluster.state.settings);
      cluster.ok(set(overridingTransient(cluster.state.settings, { a: "x" }), hourMs));
      if (isChanged) cluster.ok(set({ a: "y" }));
      pass(cluster, hourMs);
      const changed = { persistent: { a: "y" }, transient: {} };
      expect(settingLayers(cluster.state.settings)).toEqual(isChanged ? changed : before);
    }
  });
});

describe("reverting a change of cluster settings", () => {
  it("keeps later changes of other settings", () => {
    const cluster = upgraded();
    cluster.ok(set({ a: "1", b: "1" }));
    cluster.ok(set({ a: "2", b: null, c: "2" }));
    const { version } = cluster.state;
    cluster.ok(set({ d: "3" }));
    cluster.ok(revert(version));
    expect(cluster.state.settings).toEqual({ a: "1", b: "1", d: "3" });
    cluster.unchanged(revert(version));
  });

  it("fails if the same setting was changed again later, and the error identifies that later change", () => {
    const cluster = upgraded();
    for (const a of ["1", "2", "3"]) cluster.ok(set({ a }));
    expect(cluster.rejects(revert(2), "version_conflict").message).toContain("again in version 3");
    expect(cluster.rejects(revert(9), "invalid_argument").message).toContain("settings history");
  });

  it.each([
    ["restores a temporary value with its original expiry", 0],
    ["does not restore a temporary value whose expiry has passed", 2 * hourMs],
  ])("%s", (_title, ms) => {
    const cluster = upgraded();
    cluster.ok(set({ [enable]: "none" }, hourMs));
    cluster.ok(set({ [enable]: "primaries" }));
    cluster.nowMs += ms;
    cluster.ok(revert(2));
    expect(cluster.state.settings).toEqual(ms === 0 ? { [enable]: "none" } : {});
    pass(cluster, hourMs);
    expect(cluster.state.settings).toEqual({});
  });

  it("is rejected if that change was the expiry of a temporary setting", () => {
    const cluster = upgraded();
    cluster.ok(set({ a: "1" }, hourMs));
    pass(cluster, hourMs);
    expect(cluster.rejects(revert(2), "invalid_argument").message).toContain("is an expiry");
  });
});

describe("the history of cluster settings", () => {
  it("records the user, the time and the old value of a change", () => {
    const cluster = upgraded();
    cluster.ok(set({ a: "1" }));
    cluster.ok(set({ a: "2" }));
    expect(cluster.state.settingsHistory.records.at(-1)).toEqual({
      ...{ ...author, version: 2, atMs: cluster.nowMs, cause: "set" },
      changes: [{ key: "a", from: "1", to: "2" }],
    });
  });

  it("drops the oldest records if it exceeds its count or size limit", () => {
    const cluster = upgraded();
    cluster.isThorough = false;
    const count = (): number => cluster.state.settingsHistory.records.length;
    for (let n = 0; n < 210; n += 1) cluster.ok(set({ a: String(n) }));
    expect(count()).toBe(limits.settingsRecordsCountMax);
    const long = Array.from({ length: 20 }, (_, n) => [`k${String(n)}`, "v".repeat(8_000)]);
    cluster.ok(set(Object.fromEntries(long) as Record<string, string>));
    expect(count()).toBe(1);
    cluster.ok(revert(cluster.state.version));
    expect(cluster.state.settings).toEqual({ a: "209" });
  });

  it("allows the last change to be reverted after any random sequence of changes", async () => {
    const value = fc.constantFrom(null, "80%", "88%", "92%", "94%");
    const step = fc.record({
      changes: fc.dictionary(fc.constantFrom(low, high, "a"), value, { noNullPrototype: true }),
      hours: fc.nat(3),
      passedHours: fc.nat(1),
      isReverted: fc.boolean(),
    });
    const property = fc.property(fc.array(step, { maxLength: 15, size: "max" }), (steps) => {
      const cluster = upgraded();
      for (const { changes, hours, passedHours, isReverted } of steps) {
        const before = cluster.state;
        const { state } = cluster.apply(set(changes, hours * hourMs + (hours && 60_000)));
        if (isReverted && state !== before) {
          cluster.ok(revert(state.version));
          expect(cluster.state.settings).toEqual(before.settings);
          expect(cluster.state.settingsHistory.expiries).toEqual(before.settingsHistory.expiries);
        }
        pass(cluster, passedHours * hourMs);
        expect(clusterSettingsConflict(cluster.state.settings)).toBeUndefined();
      }
    });
    await fc.assert(property, { numRuns: 60, seed: 30 });
  });
});

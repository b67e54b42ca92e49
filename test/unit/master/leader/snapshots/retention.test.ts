/** The snapshots that a policy deletes. */
import { expect, it } from "vitest";

import {
  expiredSnapshots,
  type RetentionRules,
} from "../../../../../src/master/leader/snapshots/retention.js";

/** Names: a letter (success, partial, failed, extra, manual, archive, other policy) and a time. */
function expired(names: string, rules: Partial<RetentionRules>): string {
  const results = new Map<string, "PARTIAL" | "FAILED">([
    ["p", "PARTIAL"],
    ["f", "FAILED"],
  ]);
  const policies = new Map([
    ["m", ""],
    ["a", ""],
    ["o", "other"],
  ]);
  const listed = names.split(" ").map((name) => ({
    id: name,
    name,
    policy: policies.get(name.charAt(0)) ?? "own",
    result: results.get(name.charAt(0)) ?? ("SUCCESS" as const),
    isExtra: name.startsWith("e"),
    isArchive: name.startsWith("a") || undefined,
    startedAtMs: Number(name.slice(1)),
  }));
  const defaults = { policy: "own", policyNames: ["own", "other"], countMin: 1, nowMs: 10 };
  const selected = expiredSnapshots(listed, { ...defaults, keptIds: new Set(), ...rules });
  return selected.map(({ name }) => name).join(" ");
}

it.each<[string, string, Partial<RetentionRules>, string]>([
  ["deletes beyond the count", "s1 s2 s3", { countMax: 2 }, "s1"],
  ["deletes beyond the age", "s1 s2 s3", { ageMsMax: 8 }, "s1"],
  ["keeps the minimum", "s1 s2 s3", { ageMsMax: 1, countMin: 2 }, "s1"],
  ["keeps the newest success", "s1 p2 f3", { ageMsMax: 1, countMin: 0 }, ""],
  ["counts no failure against a success", "s1 s2 f3 p4 f5 f6", { countMax: 2 }, "f3"],
  ["deletes old failures", "p1 f2 s3", { countMax: 1 }, "p1 f2"],
  ["keeps a tested snapshot", "s1 s2 s3", { countMax: 1, keptIds: new Set(["s1"]) }, "s2"],
  ["deletes extras with their predecessor", "e0 s1 e2 s3 e4 e5 s6", { countMax: 2 }, "e0 s1 e2"],
  ["keeps extras after a failure", "s1 f2 e3 f4", { countMax: 1 }, "f2"],
  ["keeps extras that nothing replaces", "e1 e2 f3", { ageMsMax: 1 }, ""],
  ["does not count archives", "s1 a2 s3 a4 a5", { countMax: 2, snapshotPattern: "a*" }, ""],
  ["matches no archive with * alone", "a1 m2 s3", { ageMsMax: 1, snapshotPattern: "*,**" }, "m2"],
  ["deletes matching archives by age", "a1 a9", { ageMsMax: 5, snapshotPattern: "a*" }, "a1"],
  ["ignores other snapshots", "m1 o2 s3", { countMax: 1 }, ""],
  [
    "keeps a success of each policy",
    "m1 o2 o3 s4 m5",
    { countMax: 1, snapshotPattern: "m*,o*" },
    "m1 o2",
  ],
])("%s", (_title, names, rules, expected) => {
  expect(expired(names, rules)).toBe(expected);
});

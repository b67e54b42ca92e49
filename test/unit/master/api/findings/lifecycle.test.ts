/** The findings and the metric about lifecycle policies. */
import { Registry } from "prom-client";
import { beforeEach, expect, it } from "vitest";

import { lifecycleFindings } from "../../../../../src/master/api/findings/lifecycle-findings.js";
import { exposeLifecycle } from "../../../../../src/master/api/lifecycle-gauges.js";
import type { Finding } from "../../../../../src/common/base/finding.js";
import { parseAdminArguments } from "../../../../../src/cli/command-line/arguments.js";
import type { LifecycleHealth, WaitingIndex } from "../../../../../src/master/leader/controller.js";
import type { Wait } from "../../../../../src/master/state/lifecycle/wait.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";

const nowMs = Date.UTC(2030, 0, 1);
const minuteMs = 60_000;
const healthy: LifecycleHealth = {
  managedCount: 9,
  blocked: [],
  lateDeletions: [],
  heldDeletions: [],
  paused: [],
};
const indices = new Map([["newest", { aliasOptions: { logs: { isWriteIndex: true } } }]]);
let settings: Record<string, string>;
beforeEach(() => {
  settings = {};
});

function waiting(indexName: string, wait: Partial<Wait> = {}, minutes = 15): WaitingIndex {
  const defaults = { cause: "proof", message: "the store is down", isBlocked: true } as const;
  return { indexName, policy: "p", wait: { ...defaults, ...wait }, waitedMs: minutes * minuteMs };
}

/** Also checks the commands of the findings. */
function findingsOf(changes: Partial<LifecycleHealth>): Finding[] {
  const state = { settings, indices } as unknown as ClusterState;
  const findings = lifecycleFindings({ state, nowMs, lifecycle: { ...healthy, ...changes } });
  for (const line of findings.flatMap(({ commands }) => commands)) {
    expect(parseAdminArguments(line.split(" ")).kind).toBe("command");
  }
  return findings;
}

it("announces a late deletion at once, with its first time and the command that stops it", () => {
  const lateDeletions = [
    waiting("b", { untilMs: nowMs + 30 * minuteMs }, 0),
    waiting("a", { untilMs: nowMs + 60 * minuteMs }, 0),
  ];
  expect(findingsOf({ lateDeletions })).toMatchObject([
    {
      kind: "late_deletion",
      severity: "warning",
      text: "Policy p will delete 2 indices (a and b), the first one at 2030-01-01T00:30:00Z",
      commands: ["lifecycle stop", "lifecycle show p"],
    },
  ]);
});

it("reports each cause that has blocked a step for 15 minutes", () => {
  const findings = findingsOf({
    blocked: [
      waiting("a", { remedy: "mount it" }),
      waiting("b", {}, 14),
      waiting("c", { cause: "write_index" }, 20),
    ],
  });
  expect(findings).toMatchObject([
    {
      kind: "lifecycle_blocked",
      text: "The lifecycle of 1 index (a) is blocked: the store is down",
    },
    { kind: "lifecycle_blocked", subjects: ["c"], startedMs: nowMs - 20 * minuteMs },
  ]);
  expect(findings[0]?.advice).toContain("mount it");
});

it("lists some paused indices, and warns if a write index is among them", () => {
  const paused = Array.from({ length: 1000 }, (_, at) => waiting(`logs${at}`));
  const [finding] = findingsOf({ paused });
  expect(finding).toMatchObject({ kind: "lifecycle_paused", severity: "info" });
  expect(finding?.subjects).toHaveLength(100);
  expect(finding?.text).toContain("995 more");
  expect(findingsOf({ paused: [...paused, waiting("newest")] })).toMatchObject([
    { severity: "warning", commands: ["lifecycle retry newest", "lifecycle remove newest"] },
  ]);
});

it("warns about stopped policies only if an index has one", () => {
  expect(findingsOf({})).toEqual([]);
  settings = { "plugins.index_state_management.enabled": "false" };
  expect(findingsOf({})).toMatchObject([{ kind: "lifecycle_paused", severity: "warning" }]);
  expect(findingsOf({ managedCount: 0 })).toEqual([]);
});

it("counts the indices by status, until the master stops leading", async () => {
  const registry = new Registry();
  let health: LifecycleHealth | undefined = { ...healthy, lateDeletions: [waiting("a")] };
  exposeLifecycle(registry, () => health);
  expect(await registry.metrics()).toMatch(/"ok"\} 8\n.*"late_deletion"\} 1\n/s);
  health = undefined;
  expect(await registry.metrics()).toMatch(/"ok"\} 0\n.*"late_deletion"\} 0\n/s);
});

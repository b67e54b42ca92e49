/** The findings about snapshots, each for one problem of an otherwise protected cluster. */
import { expect, it } from "vitest";

import {
  restorePoints,
  snapshotFindings,
} from "../../../../../src/master/api/findings/snapshot-findings.js";
import { parseAdminArguments } from "../../../../../src/cli/command-line/arguments.js";
import type {
  PolicyHealth,
  RepositoryHealth,
} from "../../../../../src/master/leader/controller.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";
import type { SnapshotPolicy } from "../../../../../src/common/model/snapshot-policy.js";

interface Changes {
  readonly repository?: Partial<RepositoryHealth>;
  readonly health?: Partial<PolicyHealth>;
  readonly tasks?: Partial<SnapshotPolicy["tasks"]>;
}

const nowMs = 1_700_000_000_000;
const ago = (minutes: number): number => nowMs - minutes * 60_000;
const name = "backups";
const result = {
  startedAtMs: ago(15),
  endedAtMs: ago(5),
  snapshotId: "",
  snapshotName: "",
  detail: "",
};
const passed = {
  runsCount: 2,
  lastRunAtMs: ago(15),
  failuresCount: 0,
  lastSuccess: result,
  lastFailure: result,
};
const failed = { ...passed, failuresCount: 1 };

function factsWith(changes: Changes): Parameters<typeof snapshotFindings>[0] {
  const health = {
    name,
    repository: name,
    isEnabled: true,
    isKnown: true,
    snapshotDueAtMs: nowMs,
    testDueAtMs: undefined,
    restorableAtMs: ago(1),
    lagging: { indexName: "old", reason: "" },
    unprotected: [],
    ...changes.health,
  };
  const repository = {
    name,
    isLoaded: true,
    problem: undefined,
    newest: undefined,
    newestSuccess: undefined,
    unreadable: [],
    ...changes.repository,
  };
  const tasks = { creation: passed, deletion: passed, test: passed, ...changes.tasks };
  const state = {
    repositories: new Map([[name, { name, isReadOnly: false }]]),
    snapshotPolicies: new Map([[name, { ...health, updatedAtMs: 0, deletion: {}, tasks }]]),
    indices: new Map([
      ["old", { createdAtMs: ago(31) }],
      ["new", { createdAtMs: ago(29) }],
    ]),
  } as unknown as ClusterState;
  return {
    state,
    nowMs,
    snapshots: { repositories: [repository], policies: [health], wallMs: nowMs, policyMs: nowMs },
  };
}

const unreadable = [{ id: "-id", name: "first", clusterUuid: "", reason: "" }];

it.each<[string, Changes]>([
  ["repository_unreachable", { repository: { problem: { message: "full", sinceMs: nowMs } } }],
  ["snapshot_unreadable", { repository: { unreadable } }],
  ["snapshot_failed", { tasks: { creation: failed }, health: { snapshotDueAtMs: ago(81) } }],
  ["snapshot_overdue", { health: { snapshotDueAtMs: ago(81) } }],
  ["snapshot_policy_stopped", { health: { isEnabled: false, restorableAtMs: ago(21) } }],
  ["snapshot_deletion_failed", { tasks: { deletion: failed } }],
  ["late_snapshot_deletion", { health: { announced: { names: ["old"], untilMs: nowMs } } }],
  ["indices_without_snapshot", { health: { unprotected: ["old"] } }],
  ["log_not_uploaded", { health: { restorableAtMs: ago(21) } }],
  [
    "log_not_uploaded",
    { health: { restorableAtMs: ago(21), lagging: { indexName: "", reason: "" } } },
  ],
  ["restore_test_failed", { tasks: { test: failed } }],
  ["restore_test_overdue", { health: { testDueAtMs: ago(25 * 60) } }],
])("reports %s as a warning with valid commands", (kind, changes) => {
  const findings = snapshotFindings(factsWith(changes));
  expect(findings).toMatchObject([{ kind, severity: "warning", subjects: [name] }]);
  for (const line of findings.flatMap(({ commands }) => commands)) {
    expect(parseAdminArguments(line.split(" ")).kind).toBe("command");
  }
});

it.each<[string, Partial<PolicyHealth>]>([
  ["a failure before the last success", {}],
  ["a slow snapshot", { snapshotDueAtMs: ago(79) }],
  ["a new index", { unprotected: ["new"] }],
  ["a new leader", { isKnown: false, restorableAtMs: ago(600), unprotected: ["old"] }],
])("reports nothing for %s", (_case, health) => {
  expect(snapshotFindings(factsWith({ health }))).toEqual([]);
});

it("reports the restorable state only while a leader knows it", () => {
  const facts = factsWith({});
  expect(restorePoints(facts)).toMatchObject([{ policy: name, restorable_at_ms: ago(1) }]);
  const unknown = [{ repository: name, is_known: false, restorable_at_ms: 0 }];
  expect(restorePoints({ ...facts, snapshots: undefined })).toMatchObject(unknown);
  expect(restorePoints(factsWith({ health: { isKnown: false } }))).toMatchObject(unknown);
});

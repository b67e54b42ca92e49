/** The rules that `apply` enforces for lifecycle policies, whatever steps a leader proposes. */
import { describe, expect, it } from "vitest";

import { withNewerRecords } from "../../../../src/master/leader/restore/newer-records.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { reconcileCommand } from "../../../../src/master/state/commands/reconcile.js";
import { stateBytes } from "../../../../src/master/state/encoding/state-size.js";
import type { SnapshotRef } from "../../../../src/common/model/index-lifecycle.js";
import type { Action } from "../../../../src/common/model/lifecycle-policy.js";
import type { Step } from "../../../../src/master/state/policies/step.js";
import { indexSettings } from "../../../../src/common/model/settings-table.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { aliasAdd, indexAliases, indexCreate } from "../../../support/state/commands.js";
import {
  backingCreate,
  lifecycleSet,
  lifecycleStep,
} from "../../../support/state/lifecycle-commands.js";
import {
  clusterWithRepository,
  repositorySet,
  snapshotDelete,
} from "../../../support/state/snapshot-commands.js";
import type { StateFixture } from "../../../support/state/state-fixture.js";

const name = "logs-1";
const indices = [{ name }];
const repository = "backups";
const act = { kind: "action" } as const;
const drop = { kind: "delete" } as const;
const archive = { kind: "snapshot", repository, namePattern: "s" } as const;
const roll = {
  kind: "rollover",
  conditions: [],
  copiesAliases: true,
  preventsEmpty: true,
} as const;
const aliasKey = indexSettings.rolloverAlias.key;

function managed(states: Readonly<Record<string, readonly Action[]>>): StateFixture {
  const cluster = clusterWithRepository();
  cluster.ok(lifecycleSet(states));
  cluster.startedIndex(name, 0);
  return cluster;
}

function take(cluster: StateFixture, ...steps: readonly Step[]): void {
  for (const step of steps) cluster.ok(lifecycleStep(cluster, name, step));
}

function refusal(cluster: StateFixture, step: Step, index = name): string {
  return cluster.rejects(lifecycleStep(cluster, index, step), "wrong_state").message;
}

function setting(key: string, value: string): Command {
  return { kind: "index.settings", name, patch: { custom: { [key]: value } } };
}

describe("storing a lifecycle policy", () => {
  const state = { name: "a", actions: [], transitions: [] };
  const leadsTo = (to: string): object => ({ transitions: [{ to }] });
  it.each([
    ["[default_state]", []],
    ["[states[0].name]", [state, state]],
    ["[states[0].transitions[0].state_name]", [{ ...state, ...leadsTo("x") }]],
    [
      "a -> b -> a",
      [
        { ...state, ...leadsTo("b") },
        { ...state, name: "b", ...leadsTo("a") },
      ],
    ],
    [
      "[states[0].actions[0].replica_count]",
      [{ ...state, actions: [{ kind: "replica_count", count: 99 }] }],
    ],
    ["[states[0].actions]", [{ ...state, actions: Array.from({ length: 33 }, () => drop) }]],
    ["[snapshot.repository]", [{ ...state, actions: [{ ...archive, repository: "x" }] }]],
  ] as const)("names %s in its error", (text, states) => {
    const command = lifecycleSet({ a: [] }, { states });
    expect(clusterWithRepository().rejects(command, "invalid_argument").message).toContain(text);
  });

  it("keeps the policy, its states and its repository while they are in use", () => {
    const cluster = managed({ hot: [archive] });
    const bytes = stateBytes(cluster.state);
    const deletions = [
      { kind: "lifecyclePolicy.delete", name: "p" },
      { kind: "repository.delete", name: repository },
    ] as const;
    cluster.unchanged(lifecycleSet({ hot: [archive] }));
    cluster.rejects({ ...lifecycleSet({ hot: [] }), expectedVersion: 0 }, "version_conflict");
    for (const command of [lifecycleSet({ warm: [] }), ...deletions])
      cluster.rejects(command, "wrong_state");
    cluster.ok({ kind: "lifecycle.remove", indices });
    for (const command of deletions) cluster.ok(command);
    expect(stateBytes(cluster.state)).toBeLessThan(bytes);
    expect(stateBytes(cluster.state)).toBe(stateBytes({ ...cluster.state }));
  });

  it("restarts only a state whose actions have changed, and rewrites no index", () => {
    const cluster = managed({ hot: [{ kind: "read_only" }] });
    take(cluster, act);
    cluster.ok(lifecycleSet({ hot: [{ kind: "read_only", storedJson: "{}" }], warm: [] }));
    refusal(cluster, act);
    const outdated = lifecycleStep(cluster, name, { kind: "transition", to: "warm" });
    const { changes } = cluster.apply(lifecycleSet({ hot: [{ kind: "read_write" }], warm: [] }));
    expect(changes.map(({ kind }) => kind)).toEqual(["lifecyclePolicy"]);
    cluster.rejects(outdated, "version_conflict");
    take(cluster, act);
    expect(cluster.index(name).settings.custom).toEqual({ "index.blocks.write": "false" });
  });
});

describe("attaching a policy", () => {
  it("follows the best template, and skips hidden and existing indices", () => {
    const cluster = managed({ hot: [] });
    cluster.ok(
      lifecycleSet(
        { a: [] },
        { name: "q", templates: [{ indexPatterns: ["logs-*"], priority: 2 }] },
      ),
    );
    for (const other of ["logs-2", "logs3", "x"]) cluster.ok(indexCreate(other));
    cluster.ok(indexCreate("logs4", { custom: { "index.hidden": "true" } }));
    const policies = (): unknown =>
      cluster.state.indices.sortedValues().map((one) => one.lifecycle?.policy);
    expect(policies()).toEqual(["p", "q", "p", undefined, undefined]);
    const { result } = cluster.apply({
      kind: "lifecycle.add",
      policy: "q",
      indices: [{ name }, { name: "x" }],
    });
    expect(result).toMatchObject({ items: [{ ok: false }, { ok: true }] });
    expect(policies()).toEqual(["p", "q", "p", undefined, "q"]);
  });

  it("passes the policy and the aliases on in a rollover", () => {
    const cluster = managed({ hot: [roll, drop] });
    cluster.ok(indexAliases(aliasAdd(name, "w", { isWriteIndex: true }), aliasAdd(name, "r")));
    const create = indexCreate("next", {}, { rollover: { alias: "w", indexName: name } });
    take(cluster, { kind: "rollover", create }, drop);
    expect(cluster.index("next")).toMatchObject({
      aliases: { r: "", w: "" },
      aliasOptions: { w: { isWriteIndex: true } },
      settings: { custom: { [aliasKey]: "w" } },
      lifecycle: { policy: "p", nextAction: 0 },
    });
  });

  it.each<[string, true | undefined, (uuid: string) => Command[]]>([
    ["a detachment", true, () => [{ kind: "lifecycle.remove", indices }]],
    ["a delete block", true, () => [setting("index.blocks.delete", "true")]],
    [
      "an undelete",
      true,
      (uuid) => [
        { kind: "index.delete", name },
        { kind: "index.undelete", uuid, withoutAliases: false },
      ],
    ],
    ["a write block", undefined, () => [setting("index.blocks.write", "true")]],
  ])("pauses an index if restored masters have lost %s: %s", (_, paused, commandsOf) => {
    const [restored, lost] = [managed({ hot: [drop] }), managed({ hot: [drop] })];
    for (const command of commandsOf(lost.index(name).uuid)) lost.ok(command);
    const stored = { index: lost.index(name) };
    const atRestore = withNewerRecords(restored.state, [stored], { nowMs: 0, log: silentLogger });
    restored.ok(reconcileCommand(restored.index(name), stored));
    const records = [atRestore, restored.state].map((state) => state.indices.get(name)?.lifecycle);
    expect(records.map((record) => record?.paused)).toEqual([paused, paused]);
    if (paused) expect(refusal(restored, drop)).toContain("is paused");
  });
});

describe("a lifecycle step", () => {
  it("is applied once, in the order of the policy", () => {
    const filters = { require: { zone: "b" }, include: {}, exclude: { zone: "" } };
    const cluster = managed({
      hot: [{ kind: "replica_count", count: 1 }],
      warm: [
        { kind: "allocation", ...filters, waitsForMoves: false },
        { kind: "close" },
        { kind: "open" },
      ],
    });
    const toWarm = { kind: "transition", to: "warm" } as const;
    for (const early of [toWarm, drop]) refusal(cluster, early);
    const command = lifecycleStep(cluster, name, act);
    cluster.rejects({ ...command, epoch: 2 }, "wrong_state");
    cluster.ok(command);
    cluster.rejects(command, "version_conflict");
    refusal(cluster, { kind: "transition", to: "hot" });
    take(cluster, toWarm, act, act);
    expect(cluster.index(name)).toMatchObject({
      state: "closed",
      settings: { numberOfReplicas: 1, custom: { "index.routing.allocation.require.zone": "b" } },
    });
    take(cluster, act);
    expect(cluster.index(name).state).toBe("open");
  });

  it.each<Action>([
    drop,
    { kind: "close" },
    { kind: "read_only" },
    { kind: "force_merge", segmentsCountMax: 1 },
  ])("never runs $kind on a write index", (action) => {
    const cluster = managed({ hot: [action], later: [roll] });
    const writers = [
      backingCreate(1),
      indexCreate("logs-a", {}, { aliases: { a: "" } }),
      indexCreate("logs-b", { custom: { [aliasKey]: "b" } }, { aliases: { b: "", x: "" } }),
      indexCreate(
        "logs-c",
        {},
        { aliases: { c: "" }, aliasOptions: { c: { isWriteIndex: true } } },
      ),
    ];
    const step = action === drop ? drop : act;
    for (const create of writers) {
      cluster.ok(create);
      expect(refusal(cluster, step, create.name)).toContain("is the write index");
    }
    take(cluster, step);
  });

  it("obeys blocks and pauses, and deletes into a tombstone", () => {
    const cluster = managed({ hot: [drop] });
    const { uuid } = cluster.index(name);
    const set = (key: string, value: string | null): unknown =>
      cluster.ok({ kind: "cluster.settings", changes: { [key]: value } });
    cluster.ok(setting("index.blocks.delete", "true"));
    expect(refusal(cluster, drop)).toContain("is protected");
    cluster.ok(setting("index.blocks.delete", "false"));
    set("cluster.blocks.read_only", "true");
    cluster.rejects(lifecycleStep(cluster, name, drop), "cluster_blocked");
    set("plugins.index_state_management.enabled", "false");
    set("cluster.blocks.read_only", null);
    expect(refusal(cluster, drop)).toContain("is paused");
    set("plugins.index_state_management.enabled", null);
    take(cluster, { kind: "announce" }, drop);
    cluster.ok({ kind: "index.undelete", uuid, withoutAliases: false });
    expect(refusal(cluster, drop)).toContain("is paused");
    cluster.ok({ kind: "lifecycle.retry", indices });
    const { announced, resumedAtMs } = cluster.index(name).lifecycle ?? {};
    expect([announced, resumedAtMs]).toEqual([undefined, cluster.nowMs]);
    take(cluster, drop);
  });
});

describe("a deletion after a snapshot", () => {
  function proven(): { cluster: StateFixture; snapshot: SnapshotRef; prove: Step } {
    const cluster = managed({ hot: [archive, drop] });
    const checkedVersion = cluster.state.version;
    take(cluster, { kind: "beginSnapshot", repository, name: "s", checkedVersion });
    const id = cluster.index(name).lifecycle?.pendingSnapshot?.id ?? "";
    const snapshot = { repository, name: "s", id };
    const pass = { kind: "snapshot", snapshot, checkedVersion } as const;
    const prove = { ...pass, kind: "prove" } as const;
    cluster.rejects(lifecycleStep(cluster, name, pass), "snapshot_not_found");
    cluster.ok({ kind: "snapshot.finish", epoch: 1, id, outcome: "success", detail: "" });
    take(cluster, pass);
    expect(refusal(cluster, drop)).toContain("checked its snapshot");
    expect(refusal(cluster, prove)).toContain("accepts writes");
    take(cluster, { kind: "blockWrites" }, prove);
    return { cluster, snapshot, prove };
  }

  it("succeeds with a proof, which an announcement keeps", () => {
    const { cluster } = proven();
    take(cluster, { kind: "announce" }, drop);
    expect(cluster.state.indices.size).toBe(0);
  });

  it.each<readonly [string, readonly Command[]]>([
    ["a lifted block", ["false", "true"].map((value) => setting("index.blocks.write", value))],
    ["a moved repository", [repositorySet({ location: { type: "fs", path: "other" } })]],
    [
      "a removed repository",
      [lifecycleSet({ hot: [drop] }), { kind: "repository.delete", name: repository }],
    ],
    [
      "another policy",
      [
        lifecycleSet({ a: [drop] }, { name: "q" }),
        { kind: "lifecycle.change", indices, policy: "q" },
      ],
    ],
  ])("needs a new proof after %s", (_, commands) => {
    const { cluster } = proven();
    for (const command of commands) cluster.ok(command);
    expect(refusal(cluster, drop)).toContain("checked its snapshot");
  });

  it("needs a proof from the current leader", () => {
    const { cluster, prove } = proven();
    cluster.epoch += 1;
    expect(refusal(cluster, drop)).toContain("checked its snapshot");
    take(cluster, prove, drop);
  });

  it("accepts no proof from a deleted snapshot", () => {
    const { cluster, snapshot, prove } = proven();
    const marked = { kind: "snapshot.deleted", epoch: 1, ids: [snapshot.id] } as const;
    for (const command of [snapshotDelete(cluster.state, snapshot.id), marked]) {
      cluster.ok(command);
      expect(refusal(cluster, drop)).toContain("checked its snapshot");
      cluster.rejects(lifecycleStep(cluster, name, prove), "snapshot_not_found");
    }
  });
});

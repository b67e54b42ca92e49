/** The handlers for data streams, and the restore of streams from a fake repository. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { nextIndexCommand } from "../../../../src/master/api/operations/streams/next-index.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import type { RequestOf, UnaryMethod } from "../../../../src/common/net/protocol/methods.js";
import type { StateLine } from "../../../../src/common/repository/manifest.js";
import type { IndexCreate } from "../../../../src/master/state/commands/indices.js";
import { writeIndexOf } from "../../../../src/master/state/commands/rollover.js";
import type { Action, LifecyclePolicySpec } from "../../../../src/common/model/lifecycle-policy.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import { findStream, streamNames } from "../../../../src/master/state/streams/streams.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeSnapshots } from "../../../support/api/fake-snapshots.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { indexCreate } from "../../../support/state/commands.js";
import { repositorySet, snapshotNode } from "../../../support/state/snapshot-commands.js";

const [first, second] = [".ds-logs-000001", ".ds-logs-000002"];
let harness: GrpcHarness;
let setup: AllocationSetup;

beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
  setup = new AllocationSetup(harness.controlPlane);
});

afterEach(() => harness.stop());

function state(): ClusterState {
  return harness.controlPlane.state;
}

/** Without allocation, no call waits for shards. */
function upgrade(): void {
  setup.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax }, snapshotNode("n1"));
  const changes = { "cluster.routing.allocation.enable": "none" };
  setup.commit({ kind: "cluster.settings", changes });
}

/** The call must not change the state. */
async function errorOf<M extends UnaryMethod>(method: M, request: RequestOf<M>): Promise<string> {
  const { version } = state();
  const { text } = await harness.refused(method, request);
  expect(state().version).toBe(version);
  return text;
}

async function create(...names: readonly string[]): Promise<void> {
  for (const name of names) await harness.ok("CreateDataStream", { name, template: {} });
}

function storeTemplate(name: string, template: object): void {
  const body = JSON.stringify(template);
  setup.commit({ kind: "template.set", template: "index", name, body, mustBeNew: false });
}

function policyWith(name: string, action: Action): LifecyclePolicySpec {
  const states = [{ name: "only", actions: [action], transitions: [] }];
  const templates = [{ indexPatterns: [name], priority: 1 }];
  return { name, description: "", defaultState: "only", states, templates };
}

it("a change before the upgrade names the missing step", async () => {
  const request = { name: "logs", template: {} };
  expect(await errorOf("CreateDataStream", request)).toContain("upgrade finish");
  expect(await errorOf("RollOverDataStream", request)).toContain("upgrade finish");
  expect(await errorOf("DeleteDataStreams", { names: ["logs"] })).toContain("upgrade finish");
  expect(await harness.ok("ListDataStreams", {})).toEqual({ streams: [] });
});

describe("a data stream", () => {
  beforeEach(upgrade);

  it("is created with its template, rolled over, listed and deleted", async () => {
    const template = { settings: { number_of_shards: "2" }, timestamp_field: "at" };
    const plan = await harness.ok("CreateDataStream", { name: "logs", template, dry_run: true });
    expect(plan).toMatchObject({ index_name: first, template: "logs", is_template_new: true });
    expect([state().templates.size, state().indices.size]).toEqual([0, 0]);
    expect(await harness.ok("CreateDataStream", { name: "logs", template })).toEqual(plan);
    const rolled = await harness.ok("RollOverDataStream", { name: "logs" });
    expect(rolled).toEqual({ old_index: first, new_index: second });
    const { metadata } = await harness.ok("GetIndexMetadata", { index_name: second });
    expect(metadata).toMatchObject({
      settings: { number_of_shards: 2 },
      stream: { name: "logs", generation: 2, timestamp_field: "at" },
    });
    const { streams } = await harness.ok("ListDataStreams", {});
    const indices = [
      { name: first, rolled_over_at_ms: state().indices.get(second)?.createdAtMs },
      { name: second, rolled_over_at_ms: 0, documents: 12 },
    ];
    expect(streams).toMatchObject([{ name: "logs", generation: 2, template: "logs", indices }]);
    const deleted = await harness.ok("DeleteDataStreams", { names: ["logs"] });
    expect(deleted).toEqual({ names: ["logs"], deleted_indices: 2 });
    const again = await harness.ok("CreateDataStream", { name: "logs", template });
    expect(again.is_template_new).toBe(false);
  });

  it.each([
    [{ name: "" }, "name is required"],
    [{ name: "a*" }, "[a*]"],
    [{ name: "books" }, "the name of an index"],
    [{ name: "shelf" }, "the name of an alias"],
    [{ name: "shared" }, "index template [shared] exists"],
    [{ template: null }, "no matching index template"],
    [{ template: { settings: { number_of_shards: "many" } } }, "number_of_shards"],
    [{ template: { timestamp_field: "a..b" } }, "a..b"],
    [{ template: { timestamp_field: "_id" } }, "_id"],
    [{ name: "s-1", template: { settings: { number_of_shards: "3" } } }, "number_of_shards"],
    [{ name: "s-1", template: { timestamp_field: "at" } }, "[timestamp_field]"],
  ])("is not created for %j, and leaves no template", async (given, text) => {
    setup.commit(indexCreate("books", {}, { aliases: { shelf: "" } }));
    storeTemplate("shared", { data_stream: {}, index_patterns: ["s-*"] });
    const request = { name: "logs", template: {}, ...given };
    expect(await errorOf("CreateDataStream", request)).toContain(text);
  });

  it("gets warnings for an overridden template, and for a policy that cannot finish", async () => {
    storeTemplate("all", { index_patterns: ["*"], priority: 7 });
    setup.commit({ kind: "lifecyclePolicy.set", policy: policyWith("logs", { kind: "delete" }) });
    const created = await harness.ok("CreateDataStream", { name: "logs", template: {} });
    expect(created).toMatchObject({ policy: "logs", template: "logs" });
    expect(created.warnings.join()).toMatch(/\[all\] does not apply.*will not finish/);
  });

  it("is deleted only if the request selects it", async () => {
    await create("logs", "lost", "metrics");
    expect(await errorOf("DeleteDataStreams", {})).toContain("names is empty");
    expect(await errorOf("DeleteDataStreams", { names: ["logs", first] })).toContain("not found");
    await harness.ok("DeleteDataStreams", { names: ["-logs"] });
    await harness.ok("DeleteDataStreams", { names: ["l*", "-logs"] });
    expect(streamNames(state())).toEqual(["logs", "metrics"]);
    const changes = { "action.destructive_requires_name": "true" };
    setup.commit({ kind: "cluster.settings", changes });
    for (const name of ["*", "_all"]) {
      expect(await errorOf("DeleteDataStreams", { names: [name] })).toContain("not allowed");
    }
  });
});

describe("the rollover of a policy", () => {
  beforeEach(upgrade);

  function commandFor(alias: string): IndexCreate {
    const index = assertDefined(writeIndexOf(state(), alias), "a write index");
    const nowMs = Date.UTC(2031, 0, 1);
    return runToEnd(nextIndexCommand(state(), { alias, index, metConditions: {} }, nowMs));
  }

  function createWriter(providedName: string): void {
    const custom = { "index.provided_name": providedName };
    setup.commit(indexCreate("old", { custom }, { aliases: { writes: "" } }));
  }

  it("continues a stream, and a name with date math", async () => {
    await create("logs");
    createWriter("<a-{now{yyyy}}-1>");
    setup.commit(commandFor("logs"), commandFor("writes"));
    expect(writeIndexOf(state(), "logs")?.name).toBe(second);
    expect(writeIndexOf(state(), "writes")?.name).toBe("a-2031-000002");
    expect(commandFor("writes").name).toBe("a-2031-000003");
  });

  it.each(["a-2031-1", "<a-{now{yyyy}}-1>"])("skips names that are in use after %s", (name) => {
    createWriter(name);
    setup.commit(indexCreate("a-2031-000002", {}, { aliases: { "a-2031-000003": "" } }));
    const dangling = [{ indexName: "a-2031-000004", indexUuid: "lost", shard: 0 }];
    const { epoch } = harness.controlPlane.leader();
    setup.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling });
    setup.commit(commandFor("writes"));
    expect(writeIndexOf(state(), "writes")?.name).toBe("a-2031-000005");
  });

  it.each(["old", "<a-{never}-1>"])("throws an expected error for the name %s", (name) => {
    createWriter(name);
    expect(() => commandFor("writes")).toThrow(MasterError);
  });

  it("rejects another alias of a backing index", async () => {
    const template = { aliases: { all: {} } };
    storeTemplate("logs", { data_stream: {}, index_patterns: ["logs"], template });
    await create("logs");
    expect(() => commandFor("all")).toThrow("roll over [logs]");
  });
});

describe("a restore", () => {
  const repository = "backups";
  let fake: FakeSnapshots;
  let lines: StateLine[];

  beforeEach(async () => {
    upgrade();
    setup.commit(repositorySet({ name: repository }));
    setup.commit({ kind: "lifecyclePolicy.set", policy: policyWith("logs", { kind: "open" }) });
    fake = new FakeSnapshots(state().clusterUuid);
    harness.deps.leaderQueries.leaderSnapshots = fake.leader;
    await create("logs", "logs-2");
    await harness.ok("RollOverDataStream", { name: "logs" });
    lines = state()
      .indices.sortedValues()
      .map((index) => ({ kind: "index", index }));
    fake.add("one", lines);
    await harness.ok("DeleteDataStreams", { names: ["*"] });
  });

  it.each([
    { indices: ["logs"] },
    { indices: ["*gs"] },
    { indices: ["-logs-2"] },
    { indices: ["logs"], include_aliases: false },
    { indices: ["logs"], rename_alias_pattern: "logs", rename_alias_replacement: "old" },
  ])("with %j creates the stream again, with paused indices", async (given) => {
    await harness.ok("RestoreSnapshot", { repository, snapshot: "one", ...given });
    expect(streamNames(state())).toEqual(["logs"]);
    expect(writeIndexOf(state(), "logs")?.name).toBe(second);
    const oldest = findStream(state(), "logs")?.indices[0];
    expect(oldest).toMatchObject({ name: first, lifecycle: { policy: "logs", paused: true } });
    expect(oldest?.aliases).toEqual({ logs: "" });
  });

  it("warns of a renamed backing index, and of a stream without a template", async () => {
    setup.commit({ kind: "template.delete", template: "index", names: ["logs"] });
    const renaming = { rename_pattern: first, rename_replacement: "copy" };
    const { warnings } = await harness.ok("RestoreSnapshot", { repository, ...renaming });
    expect(warnings.join()).toMatch(/does not belong.*\[logs\] cannot roll over/);
    expect(state().indices.get("copy")?.aliases).toEqual({});
  });

  it("stores overlapping templates in an order that the restored streams allow", async () => {
    setup.commit({ kind: "template.delete", template: "index", names: ["logs", "logs-2"] });
    const templates = [{ data_stream: {} }, {}, { data_stream: {} }].map((part, priority) => {
      const body = JSON.stringify({ ...part, index_patterns: ["l*"], priority });
      return { kind: "template", template: { kind: "index", name: `t${priority}`, body } } as const;
    });
    fake.add("global", [...lines, ...templates], { includesGlobalState: true });
    await harness.ok("RestoreSnapshot", { repository, include_global_state: true });
    await harness.ok("RollOverDataStream", { name: "logs" });
    expect(findStream(state(), "logs")).toMatchObject({ generation: 3, template: "t2" });
  });

  it("searches beyond the archive of one index", async () => {
    fake.add("archive", lines.slice(0, 1), { isArchive: true });
    const { indices } = await harness.ok("RestoreSnapshot", { repository, indices: ["logs"] });
    expect(indices.map(({ snapshot }) => snapshot)).toEqual(["archive", "one"]);
  });

  it("adds only the lifecycle policies that are missing and have their repository", async () => {
    const existing = state().lifecyclePolicies.get("logs");
    const policies = [
      policyWith("logs", { kind: "delete" }),
      policyWith("added", { kind: "snapshot", repository, namePattern: "a" }),
      policyWith("skipped", { kind: "snapshot", repository: "gone", namePattern: "a" }),
    ];
    const stored = policies.map((policy) => ({ kind: "lifecyclePolicy", policy }) as const);
    fake.add("global", stored, { includesGlobalState: true });
    const request = { repository, snapshot: "global", include_global_state: true };
    const { warnings } = await harness.ok("RestoreSnapshot", request);
    expect(warnings.join()).toMatch(/kept .*\[logs\].*skipped .*\[gone\]/);
    expect(state().lifecyclePolicies.sortedKeys()).toEqual(["added", "logs"]);
    expect(state().lifecyclePolicies.get("logs")).toBe(existing);
  });
});

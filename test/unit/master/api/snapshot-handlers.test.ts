/** The handlers of SnapshotAdmin, over a real connection and with a fake repository. */
import { Script } from "node:vm";

import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import { Admission } from "../../../../src/master/api/admission.js";
import { renamerOf } from "../../../../src/master/api/operations/snapshots/renaming.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import type { RequestOf, UnaryMethod } from "../../../../src/common/net/protocol/methods.js";
import type { StateLine } from "../../../../src/common/repository/manifest.js";
import { namesIn } from "../../../../src/common/security/audit/audit-log.js";
import { writeIndexOf } from "../../../../src/master/state/commands/rollover.js";
import type { ClusterState } from "../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeSnapshots, storedIndex } from "../../../support/api/fake-snapshots.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { indexCreate, indexSettings, keywordFields } from "../../../support/state/commands.js";
import {
  policySet,
  repositorySet,
  snapshotNode,
} from "../../../support/state/snapshot-commands.js";
import { retentionFindings } from "../../../../src/master/api/findings/retention-findings.js";
import { wireRepository } from "../../../../src/master/leader/requests/snapshot-wire.js";

const repository = "backups";
let harness: GrpcHarness;
let fake: FakeSnapshots;
let setup: AllocationSetup;

async function started(role: "admin" | "operator" = "admin"): Promise<GrpcHarness> {
  const member = new GrpcHarness({ admission: new Admission({ plainRoles: [role] }) });
  await member.start();
  onTestFinished(() => member.stop());
  return member;
}

beforeEach(async () => {
  harness = await started();
  setup = new AllocationSetup(harness.controlPlane);
  setup.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  setup.commit(snapshotNode("n1"), repositorySet({ name: repository }));
  fake = new FakeSnapshots(state().clusterUuid);
  harness.deps.leaderQueries.leaderSnapshots = fake.leader;
});

function state(): ClusterState {
  return harness.controlPlane.state;
}

/** Returns the code and the text of the error. The call must not change the state. */
async function errorOf<M extends UnaryMethod>(method: M, request: RequestOf<M>): Promise<string> {
  const { version } = state();
  const { errorCode, text } = await harness.refused(method, request);
  expect(state().version).toBe(version);
  return `${String(errorCode)}: ${text}`;
}

it("a cluster with an older feature version names the missing step", async () => {
  harness = await started();
  expect(await errorOf("PutRepository", {})).toContain("upgrade finish");
  expect(await errorOf("CreateSnapshot", {})).toContain("upgrade finish");
  expect(await errorOf("PutSnapshotPolicy", {})).toContain("upgrade finish");
  expect(await harness.ok("ListRepositories", {})).toEqual({ repositories: [] });
});

describe("a repository", () => {
  it("is registered, listed, verified and removed", async () => {
    const settings = { bucket: "data", base_path: "/a//b/", compress: "true" };
    const given = { name: "cloud", type: "s3", settings };
    expect((await harness.ok("PutRepository", given)).warnings.join()).toContain("[compress]");
    expect(state().repositories.get("cloud")?.location).toMatchObject({ basePath: "a/b" });
    expect((await harness.ok("ListRepositories", { names: ["c*"] })).repositories).toEqual([given]);
    expect((await harness.ok("VerifyRepository", { name: "cloud" })).node_ids).toEqual(["n1"]);
    expect(await errorOf("DeleteRepository", {})).toContain("names is empty");
    expect(await errorOf("DeleteRepository", { names: ["cloud", "x"] })).toContain("[x] missing");
    expect(await harness.ok("DeleteRepository", { names: ["c*"] })).toEqual({ names: ["cloud"] });
  });

  it.each([
    ["secret_key", "[s3.keys_file]"],
    ["s3.client.default.access_key", "[s3.keys_file]"],
    ["endpoint", "[s3.endpoint]"],
    ["password=SECRET", "[password] is not supported"],
    ["bucket", "[bucket] is invalid"],
    ["base_path", "[base_path] is invalid"],
    ["storage_class", "standard_ia"],
    ["keep_deleted_for", "at least [10m]"],
    ["chunk_size", "[40mb]"],
  ])("rejects a secret in %s without repeating it", async (key, expected) => {
    const request = {
      name: "cloud",
      type: "s3",
      settings: { bucket: "data", [key]: "a:SECRET@b" },
    };
    const error = await errorOf("PutRepository", request);
    expect(error).toContain(expected);
    expect(error).not.toContain("SECRET");
    expect(namesIn(request)).toEqual({ name: "cloud" });
  });

  it("loses the folder of another cluster only after a confirmation", async () => {
    const request = { name: repository, dead_cluster_uuid: "dead", accept_data_loss: true };
    for (const wrong of [
      { accept_data_loss: false },
      { dead_cluster_uuid: state().clusterUuid },
      { dead_cluster_uuid: ".." },
    ]) {
      expect(await errorOf("CleanUpRepository", { ...request, ...wrong })).toMatch(/^invalid_arg/);
    }
    expect((await harness.ok("CleanUpRepository", request)).deleted_objects).toBe(7);
  });
});

describe("a snapshot", () => {
  it("is created, polled and cancelled while the repository hangs", async () => {
    fake.isHanging = true;
    setup.commit(indexCreate("books"), indexCreate("films"));
    const content = { indices: ["-films"] };
    const { uuid } = await harness.ok("CreateSnapshot", { repository, name: "one", content });
    const { snapshots } = await harness.ok("ListSnapshots", { repository, names: [uuid] });
    expect(snapshots).toMatchObject([
      { state: "IN_PROGRESS", indices: ["books"], total_shards: 1 },
    ]);
    const deletion = harness.ok("DeleteSnapshots", { repository, names: ["one"] });
    await vi.waitUntil(() => state().snapshotJobs.get(uuid)?.stage === "deleting", 30_000);
    setup.commit({ kind: "snapshot.deleted", epoch: 1, ids: [uuid] });
    expect(await deletion).toEqual({ names: ["one"] });
  });

  it("reports its failure to a poll if it has no manifest", async () => {
    const { uuid: id } = await harness.ok("CreateSnapshot", { repository, name: "one" });
    const poll = harness.ok("ListSnapshots", { repository, names: [id], wait_ms: 5_000 });
    setup.commit({ kind: "snapshot.finish", epoch: 1, id, outcome: "abandoned", detail: "full" });
    expect((await poll).snapshots).toMatchObject([{ state: "FAILED", reason: "full" }]);
  });

  it.each([
    [{ name: "taken" }, "already exists"],
    [{ name: "Upper" }, "must be lowercase"],
    [{ name: "a/b" }, "must not contain '/'"],
    [{ content: { indices: ["none"] } }, "index_not_found: no such index [none]"],
    [{ content: { metadata_json: "[]" } }, "must be a JSON object"],
    [{ content: { indices: ["o*"] } }, "index [old] is on node [go]"],
    [{ policy: "daily" }, "omit them"],
  ])("is rejected with %j", async (given, expected) => {
    fake.add("taken", []);
    setup.registerNodes("go");
    setup.createStartedIndex("old", ["go"]);
    const request = { repository, name: "one", ...given };
    expect(await errorOf("CreateSnapshot", request)).toContain(expected);
  });

  it("of another cluster is listed and tested, but not deleted", async () => {
    fake.add("theirs", [], { clusterUuid: "other" });
    expect((await harness.ok("ListSnapshots", {})).snapshots).toMatchObject([{ is_foreign: true }]);
    expect(await errorOf("GetSnapshotTest", { repository })).toContain("start it again");
    const test = await harness.ok("TestSnapshot", { repository });
    expect(await harness.ok("GetSnapshotTest", { repository, snapshot_uuid: "id1" })).toEqual(test);
    expect(await errorOf("DeleteSnapshots", { repository, names: ["theirs"] })).toContain("other");
    expect(await harness.ok("DeleteSnapshots", { repository, names: ["*"] })).toEqual({
      names: [],
    });
  });

  it("that is unreadable names its object", async () => {
    fake.add("older", []);
    const reason = "the object a/head is damaged";
    fake.unreadable.push({ id: "x", name: "x", clusterUuid: state().clusterUuid, reason });
    expect((await harness.ok("ListSnapshots", {})).warnings.join()).toContain(reason);
    expect((await harness.ok("RestoreSnapshot", { repository })).warnings.join()).toContain(reason);
    expect(await errorOf("RestoreSnapshot", { repository, snapshot: "x" })).toContain(reason);
    expect(await errorOf("TestSnapshot", { repository })).toContain(reason);
  });

  it("appears on exactly one page of a long list", async () => {
    const indices = Array.from({ length: 2_000 }, (_, at) => storedIndex(`${at}`.padEnd(200, "x")));
    for (const name of ["a", "b", "c"]) fake.add(name, indices);
    const first = await harness.ok("ListSnapshots", {});
    const second = await harness.ok("ListSnapshots", { page_token: first.next_page_token ?? "" });
    const pages = [first, second].map(({ snapshots }) => snapshots.map(({ name }) => name).join());
    expect([...pages, second.next_page_token]).toEqual(["a,b", "c", undefined]);
  });
});

describe("a restore", () => {
  const request = { repository, snapshot: "one" };
  const beside = { ...request, rename_pattern: "(.+)", rename_replacement: "$1-old" };

  it("renames indices and aliases, changes settings, and reports its progress", async () => {
    const custom = { "index.blocks.write": "true", "index.priority": "3" };
    const settings = indexSettings({ custom });
    fake.add("one", [
      storedIndex("books", { settings, aliases: { shelf: "" } }),
      storedIndex("torn"),
    ]);
    const { indices, warnings } = await harness.ok("RestoreSnapshot", {
      ...beside,
      partial: true,
      rename_alias_pattern: "sh",
      rename_alias_replacement: "",
      index_settings: { number_of_replicas: "2", "index.number_of_shards": "1" },
      ignore_index_settings: ["index.blocks.*"],
    });
    expect(warnings.join()).toContain("[torn]");
    const restored = state().indices.get("books-old");
    expect(restored).toMatchObject({ aliases: { elf: "" }, settings: { numberOfReplicas: 2 } });
    expect(restored?.settings.custom).toEqual({ "index.priority": "3" });
    expect(await harness.ok("GetRestore", {})).toMatchObject({
      is_finished: false,
      total_shards: 1,
    });
    const index_uuids = indices.map(({ uuid }) => uuid);
    const poll = harness.ok("GetRestore", { index_uuids, wait_ms: 5_000 });
    await harness.ok("DeleteIndex", { index_name: "books-old" });
    expect(await poll).toMatchObject({ is_finished: true, failed_shards: 1 });
  });

  it.each([
    [{}, "restore_rejected: cannot restore index [films]"],
    [{ snapshot: "none" }, "snapshot does not exist"],
    [{ indices: ["none"] }, "index_not_found"],
    [{ indices: ["none"], snapshot: "" }, "no such index [none] in the snapshots"],
    [{ indices: ["torn"] }, "lacks a shard"],
    [{ ...beside, rename_replacement: "same" }, "renamed into the same"],
    [{ ...beside, rename_replacement: "$1-X" }, "invalid_index_name"],
    [{ ...beside, rename_replacement: "$2" }, "lacks that group"],
    [{ ...beside, rename_pattern: "\\Qa" }, "not a supported regular expression"],
    [{ rename_pattern: "a" }, "set both"],
    [{ index_settings: { number_of_shards: "2" } }, "cannot modify"],
    [{ ignore_index_settings: ["index.uuid"] }, "cannot remove"],
    [{ point_in_time: "yesterday" }, "does not take"],
    [{ point_in_time: "9999-01-01" }, "in the future"],
    [{ point_in_time: "1970-01-01T00:00:11Z" }, "before the snapshot"],
    [{ point_in_time: "1970-01-01T01:00:16+01:00" }, "complete only until 1970-01-01T00:00:15"],
  ])("with %j is rejected before it creates an index", async (given, expected) => {
    fake.add(
      "one",
      ["books", "films", "torn"].map((name) => storedIndex(name)),
    );
    fake.coverage = { untilMs: 15_000 };
    setup.commit(indexCreate("films"));
    const whole = { ...request, indices: ["-torn"], ...given };
    expect(await errorOf("RestoreSnapshot", whole)).toContain(expected);
  });

  it("to a moment warns of a changed mapping", async () => {
    const mappings = keywordFields(1);
    setup.commit(indexCreate("books", {}, { mappings }));
    const { uuid = "" } = state().indices.get("books") ?? {};
    const given = { repository, point_in_time: "latest", dry_run: true };
    fake.add("one", [storedIndex("books", { uuid, mappings, version: 0 })]);
    expect((await harness.ok("RestoreSnapshot", given)).warnings).toEqual([]);
    fake.add("two", [storedIndex("books", { uuid, version: 0 })]);
    expect((await harness.ok("RestoreSnapshot", given)).warnings.join()).toContain("mapping");
  });

  it("to a moment after a replacement does not return the replaced index", async () => {
    setup.createStartedIndex("books", ["n1"]);
    const { uuid = "" } = state().indices.get("books") ?? {};
    fake.add("one", [storedIndex("books", { uuid })], { startedAtMs: 0, endedAtMs: 0 });
    await harness.ok("DeleteIndex", { index_name: "books" });
    setup.commit(indexCreate("books"));
    const { deletedAtMs = 0 } = state().tombstones.get(uuid) ?? {};
    harness.clock.advanceSync(1);
    const at = (ms: number): RequestOf<"RestoreSnapshot"> => ({
      ...beside,
      snapshot: "",
      point_in_time: new Date(ms).toISOString(),
    });
    expect(await errorOf("RestoreSnapshot", at(deletedAtMs + 1))).toContain("deleted or replaced");
    await harness.ok("RestoreSnapshot", at(deletedAtMs));
  });

  it("leaves the writes to an alias with their index", async () => {
    const aliases = { shelf: "" };
    const aliasOptions = { shelf: { isWriteIndex: true } };
    fake.add("one", [storedIndex("books", { aliases, aliasOptions })]);
    setup.commit(indexCreate("books", {}, { aliases }));
    const plan = await harness.ok("RestoreSnapshot", { ...request, dry_run: true });
    expect(plan.indices).toMatchObject([{ existing_state: "open", uuid: "" }]);
    await harness.ok("RestoreSnapshot", beside);
    expect(writeIndexOf(state(), "shelf")).toMatchObject({ name: "books", state: "open" });
  });

  it.each([
    [{ point_in_time: "latest" }, "books@third films@extra"],
    [{ point_in_time: "25000" }, "books@second"],
    [{ point_in_time: "21000" }, "books@first"],
    [{ point_in_time: "15000" }, "books@first deleted@first"],
    [{ indices: ["deleted", "b*"] }, "books@third deleted@first"],
    [{ indices: ["foreign"] }, "foreign@theirs"],
    [{ cluster_uuid: "other" }, "books@theirs foreign@theirs"],
  ])("with %j picks %s", async (given, expected) => {
    const books = storedIndex("books");
    fake.add("first", [books, storedIndex("deleted")], { policy: "daily" });
    fake.add("second", [books], { policy: "daily" });
    fake.add("third", [books]);
    fake.add("extra", [storedIndex("films")], { policy: "daily", isExtra: true });
    fake.add("failed", [books], { result: "FAILED" });
    fake.add("theirs", [books, storedIndex("foreign")], { clusterUuid: "other" });
    const { indices } = await harness.ok("RestoreSnapshot", { repository, ...given });
    expect(indices.map(({ name, snapshot }) => `${name}@${snapshot}`).join(" ")).toBe(expected);
  });

  it("of all indices includes a new one that only a manual snapshot has", async () => {
    fake.add("daily", [storedIndex("books")], { policy: "daily" });
    fake.add("one", [storedIndex("films")]);
    fake.add("two", [storedIndex("books")]);
    const { indices } = await harness.ok("RestoreSnapshot", { repository });
    expect(indices.map(({ name }) => name)).toEqual(["books", "films"]);
  });

  it("warns if the name may have meant another index at the moment", async () => {
    fake.add("one", [storedIndex("books")]);
    fake.coverage = { untilMs: 15_000, possibleUntilMs: Infinity };
    setup.commit(indexCreate("books"));
    const { warnings } = await harness.ok("RestoreSnapshot", { ...beside, point_in_time: "20000" });
    expect(warnings.join()).toContain("an earlier index [books]");
  });

  it("without aliases keeps those of the closed index that it replaces", async () => {
    fake.add("one", [storedIndex("books", { aliases: { stored: "" } })]);
    setup.commit(indexCreate("books", {}, { aliases: { current: "" } }));
    await harness.ok("CloseIndex", { index_name: "books" });
    await harness.ok("RestoreSnapshot", { ...request, include_aliases: false });
    expect(state().indices.get("books")?.aliases).toEqual({ current: "" });
  });

  it("of several indices of an alias has only the write index of the snapshot", async () => {
    const aliases = { reads: "", writes: "" };
    const aliasOptions = { writes: { isWriteIndex: true } };
    fake.add("one", [storedIndex("a", { aliases }), storedIndex("b", { aliases, aliasOptions })]);
    await harness.ok("RestoreSnapshot", request);
    expect(writeIndexOf(state(), "reads")).toBeUndefined();
    expect(writeIndexOf(state(), "writes")?.name).toBe("b");
  });

  it("is rejected if no data node supports the disk format", async () => {
    fake.add("one", [storedIndex("books", { formats: { current: 2, created: 2 } })]);
    const node = snapshotNode("n1");
    const capabilities = node.capabilities.filter((name) => name !== "disk_format_2");
    setup.commit({ ...node, capabilities, processUuid: "restarted" });
    expect(await errorOf("RestoreSnapshot", request)).toContain("disk_format_2");
  });

  it("does not guess between two other clusters", async () => {
    for (const clusterUuid of ["a", "b"]) fake.add("one", [storedIndex("books")], { clusterUuid });
    expect(await errorOf("RestoreSnapshot", { repository })).toMatch(/several clusters.*--cluster/);
    expect(await errorOf("RestoreSnapshot", request)).toContain("id1 or id2");
  });

  describe("of the global state", () => {
    const whole = { ...request, include_global_state: true };
    const body = '{"composed_of":["part"],"index_patterns":["a*"]}';
    const lines: StateLine[] = [
      { kind: "setting", name: "cluster.routing.rebalance.enable", value: "none" },
      { kind: "template", template: { kind: "index", name: "logs", body } },
      { kind: "template", template: { kind: "component", name: "part", body: '{"template":{}}' } },
      { kind: "policy", policy: policySet().policy },
    ];

    it("adds stopped policies, and keeps running ones", async () => {
      fake.add("one", lines);
      await harness.ok("RestoreSnapshot", whole);
      expect(state().settings).toMatchObject({ "cluster.routing.rebalance.enable": "none" });
      expect(state().snapshotPolicies.get("daily")?.isEnabled).toBe(false);
      await harness.ok("EnableSnapshotPolicy", { name: "daily", enabled: true });
      await harness.ok("RestoreSnapshot", whole);
      expect(state().snapshotPolicies.get("daily")?.isEnabled).toBe(true);
    });

    it("adds no policy for an operator, although a follower forwards it as admin", async () => {
      fake.add("one", lines);
      const follower = await started("operator");
      const { controlPlane } = follower;
      const grpcAddress = `127.0.0.1:${harness.port}`;
      controlPlane.leaderView = { ...controlPlane.leaderView, isSelf: false, grpcAddress };
      const { warnings } = await follower.ok("RestoreSnapshot", { ...whole, skip_policies: false });
      expect(warnings.join()).toContain("role admin");
      expect([state().templates.size, state().snapshotPolicies.size]).toEqual([2, 0]);
    });

    it("is rejected if two templates would compete", async () => {
      fake.add("one", [storedIndex("books"), ...lines]);
      const rival = { name: "rival", body: '{"index_patterns":["ab*"]}', mustBeNew: true };
      setup.commit({ kind: "template.set", template: "index", ...rival });
      expect(await errorOf("RestoreSnapshot", whole)).toContain("[rival]");
    });
  });
});

describe("renaming", () => {
  it.each([
    ["o", "0", "b00ks-1"],
    ["(.+)\\-(\\d)", "$2-$12024", "1-books2024"],
    ["(?<word>[a-z]+)", "\\$${word}-$0", "$books-books-1"],
    ["", "", "books-1"],
  ])("replaces '%s' by '%s' like Java", (pattern, replacement, expected) => {
    expect(runToEnd(renamerOf("rename", pattern, replacement)("books-1"))).toBe(expected);
  });

  it("accepts a fast pattern whose attempts time out on a busy machine", () => {
    const run = vi.spyOn(Script.prototype, "runInContext");
    onTestFinished(() => {
      run.mockRestore();
    });
    for (let count = 0; count < 20; count += 1) {
      run.mockImplementationOnce(() => {
        throw new Error("timed out");
      });
    }
    expect(runToEnd(renamerOf("rename", "a+c?", "b")("aa"))).toBe("b");
  });

  it("interrupts a pattern that backtracks without end", () => {
    const rename = renamerOf("rename", "(a+)+b", "c");
    expect(() => runToEnd(rename("a".repeat(200)))).toThrow("too slow");
  });
});

describe("a policy", () => {
  const name = "daily";
  const creation = { expression: "0 2 * * *", timezone: "Europe/Berlin" };
  const spec = { repository, creation, deletion: { max_age: "48h" } };

  it("gets defaults, and changes only with its sequence number", async () => {
    const created = await harness.ok("PutSnapshotPolicy", { name, spec, create_only: true });
    expect(created.spec).toMatchObject({
      enabled: true,
      deletion: { schedule: creation, max_age: "48h", min_count: 1 },
      restore_test: { expression: "30 3 * * 0", timezone: "Europe/Berlin" },
    });
    expect((await harness.ok("ListSnapshotPolicies", {})).policies).toEqual([created]);
    const update = { name, spec: created.spec, if_seq_no: created.seq_no };
    expect((await harness.ok("PutSnapshotPolicy", update)).spec).toEqual(created.spec);
    expect(await errorOf("PutSnapshotPolicy", update)).toMatch(/^version_conflict/);
    expect(await harness.ok("CreateSnapshot", { policy: name })).toMatchObject({ repository });
    await harness.ok("DeleteSnapshotPolicy", { name });
    expect(await errorOf("ListSnapshotPolicies", { names: [name] })).toMatch(/^policy_not_found/);
  });

  it("keeps its schedule if a tool repeats it", async () => {
    const created = await harness.ok("PutSnapshotPolicy", { name, spec });
    const repeated = await harness.ok("PutSnapshotPolicy", { name, spec });
    expect(repeated).toEqual({ ...created, seq_no: created.seq_no + 1 });
  });

  it("keeps an ambiguous value that is stored, and gets a finding", async () => {
    const schedule = { cron: "0 2 * * ? *", timeZone: "UTC" };
    const sourceJson = JSON.stringify({ creationLimit: "", deletionLimit: "", age: "6M" });
    const deletion = { ...schedule, countMin: 1, ageMsMax: 360_000 };
    harness.controlPlane.commit(
      policySet({ name, repository, creation: schedule, deletion, sourceJson }),
    );
    const [stored] = (await harness.ok("ListSnapshotPolicies", {})).policies;
    await harness.ok("PutSnapshotPolicy", { name, spec: { ...stored?.spec, description: "new" } });
    expect(state().snapshotPolicies.get(name)?.deletion).toMatchObject(deletion);
    expect(retentionFindings(state())).toMatchObject([
      { kind: "ambiguous_retention", subjects: [name] },
    ]);
  });

  it.each([
    [{ repository: "" }, "[repository]"],
    [{ creation: null }, "[creation]"],
    [{ creation: { expression: "0 0 30 2 *" } }, "[creation.schedule]"],
    [{ creation: { ...creation, timezone: "Mars" } }, "[creation.schedule.timezone]"],
    [
      { creation: { expression: "0 2 * * ? *" } },
      "[creation.schedule] of the policy has more than five",
    ],
    [{ restore_test: { expression: "0 0 2 * * * *" } }, "[restore_test.schedule]"],
    [{ deletion: { max_age: "6M" } }, "ambiguous unit [M]"],
    [{ deletion: { max_age: "6 M" } }, "ambiguous unit [M]"],
    [{ creation_time_limit: "soon" }, "[creation.time_limit]"],
    [{ date_format: "yyyy/MM" }, "[date_format]"],
    [{ deletion: {} }, "[deletion.condition]"],
    [{ deletion: { max_count: 2, min_count: 3 } }, "[deletion.condition.max_count]"],
    [{ restore_test: creation, skip_restore_test: true }, "[restore_test]"],
    [{ content: { indices: ["_x"] } }, "[_x]"],
  ])("is rejected with %j", async (given, expected) => {
    const request = { name, spec: { ...spec, ...given } };
    expect(await errorOf("PutSnapshotPolicy", request)).toContain(expected);
  });
});

it("rejects the unit M in a new keep_deleted_for, and reports a stored one", async () => {
  const key = "cluster.indices.keep_deleted_for";
  const ofCluster = { changes: [{ key, value: "6M" }] };
  const settings = { location: "backups", keep_deleted_for: "12M" };
  const ofRepository = { name: repository, type: "fs", settings };
  expect(await errorOf("UpdateClusterSettings", ofCluster)).toMatch(
    /^invalid_argument.*unit \[M\]/,
  );
  expect(await errorOf("PutRepository", ofRepository)).toMatch(/^invalid_argument.*unit \[M\]/);
  harness.controlPlane.commit({ kind: "cluster.settings", changes: { [key]: "6M" } });
  harness.controlPlane.commit(repositorySet({ name: repository, settings }));
  await harness.ok("UpdateClusterSettings", ofCluster);
  await harness.ok("PutRepository", ofRepository);
  expect(retentionFindings(state()).flatMap(({ subjects }) => subjects)).toEqual([key, repository]);
});

it.each([
  [{ server_side_encryption: "true" }, { server_side_encryption: "AES256" }],
  [
    { server_side_encryption_type: "aws:kms", server_side_encryption_kms_key_id: "alias/search" },
    { server_side_encryption: "aws:kms", kms_key_id: "alias/search" },
  ],
  [{ upload_interval: "5m" }, { upload_interval_ms: 300_000 }],
])("passes the settings %j to the nodes", async (given, expected) => {
  await harness.ok("PutRepository", {
    name: "s3",
    type: "s3",
    settings: { bucket: "bucket", ...given },
  });
  expect(state().repositories.sortedValues().map(wireRepository).at(-1)).toMatchObject(expected);
});

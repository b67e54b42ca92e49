/** The leader's snapshots, sweeps, tests and policies, with real nodes in virtual time. */
import { beforeEach, describe, expect, it } from "vitest";

import type { ListedSnapshot } from "../../../../../src/master/leader/snapshots/leader-snapshots.js";
import type { PolicySpec } from "../../../../../src/common/model/snapshot-policy.js";
import {
  backups,
  SnapshotCluster,
  yearly,
} from "../../../../support/repository/snapshot-cluster.js";
import { assertDefined } from "../../../../../src/common/base/assert.js";

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
});

const eachMinute = { cron: "* * * * *", timeZone: "UTC" };

function chainsOf({ indices }: ListedSnapshot): string[] {
  return indices.flatMap(({ shards }) => shards.map(({ chain }) => chain));
}

function setPolicy(changes: Partial<PolicySpec> = {}): Promise<void> {
  return site.cluster.propose({ kind: "snapshotPolicy.set", policy: { ...yearly, ...changes } });
}

async function runPolicy(): Promise<ListedSnapshot> {
  await site.run(site.leader.runPolicy("all"));
  return site.newest();
}

function cleanUp(): Promise<number> {
  return site.run(site.leader.cleanUp("backups"));
}

function damageChains(): void {
  for (const key of site.keys("/chains/")) site.store.objects.set(key, Buffer.from("damaged"));
}

describe("a registration", () => {
  it("checks each node, and leaves no test objects", async () => {
    const { nodeIds, id } = await site.verify(backups);
    expect(nodeIds).toEqual(["n1", "n2"]);
    site.fails = ({ nodeId }) => nodeId === "n1";
    await expect(site.verify(backups)).rejects.toThrow(/node \[n1\].*broken/);
    expect(site.keys("")).toEqual(
      ["format", `id/${id}`].map((key) => `${site.state.clusterUuid}/${key}`),
    );
  });

  it("accepts a second name for a location only if it is read-only", async () => {
    const twin = { ...backups, name: "twin", location: { type: "fs", path: "link" } } as const;
    await expect(site.verify(twin)).rejects.toThrow("[backups] already writes");
    expect((await site.verify({ ...twin, isReadOnly: true })).nodeIds).toHaveLength(2);
  });

  it("reports a read-only location that has become empty", async () => {
    await site.take("one");
    const repository = { ...backups, isReadOnly: true };
    await site.cluster.propose({ kind: "repository.set", repository });
    await site.until(() => site.listed.length === 1);
    site.store.objects.clear();
    await expect(site.run(site.leader.refresh("backups", "all"))).rejects.toThrow("mount it");
  });

  it("rejects a repository of OpenSearch", async () => {
    site.store.objects.set("index.latest", Buffer.alloc(8));
    await expect(site.verify(backups)).rejects.toThrow("OpenSearch");
  });

  it("starts again in an erased location", async () => {
    await site.take("old");
    site.store.objects.clear();
    await site.register();
    expect(await site.test(await site.take("new"))).toBe("");
    expect(site.listed.map(({ name }) => name)).toEqual(["new"]);
  });
});

describe("a snapshot", () => {
  it("is finished by the next leader, which continues the same chains", async () => {
    const first = await site.take("first");
    site.fails = ({ action, key }) => action === "write" && /snapshots.*head/.test(key);
    await site.begin("second");
    await site.until(() => site.problem !== undefined);
    site.changeLeader();
    site.fails = () => false;
    const second = await site.newest();
    expect(second).toMatchObject({ name: "second", result: "SUCCESS", number: 2 });
    expect(chainsOf(second)).toEqual(chainsOf(first));
    expect(await cleanUp()).toBe(0);
  });

  it.each([
    [true, "PARTIAL"],
    [false, "FAILED"],
  ])("names a node without access (partial: %s)", async (allowsPartial, result) => {
    site.fails = ({ nodeId }) => nodeId === "n1";
    const snapshot = await site.take("one", allowsPartial);
    expect(snapshot).toMatchObject({ result, storedShardsCount: 1, failedShardsCount: 1 });
    expect(snapshot.reason).toMatch(/\[books\].*\[n1\].*broken/);
  });

  it("leaves out an index that is deleted meanwhile", async () => {
    site.fails = ({ key }) => key.includes("/chains/");
    await site.begin("one");
    await site.until(() => site.problem !== undefined);
    await site.cluster.propose({ kind: "index.delete", name: "books" });
    expect(await site.newest()).toMatchObject({ result: "SUCCESS", indices: [] });
  });

  it("reports a full repository at once, and ends without a manifest", async () => {
    site.fails = ({ action }) => action === "write";
    await site.begin("one");
    await site.until(() => site.problem !== undefined, 2_000);
    await site.until(() => site.state.snapshotJobs.sortedValues()[0]?.stage === "deleting");
    expect(site.state.repositories.get("backups")?.endedJobs[0]?.outcome).toBe("abandoned");
    site.fails = () => false;
    expect(await site.take("one")).toMatchObject({ result: "SUCCESS" });
    await site.until(() => site.problem === undefined, 2_000);
  });

  it("reports a hanging repository within half a minute", async () => {
    await site.take("first");
    site.hangs = true;
    await site.begin("second");
    await site.until(() => site.problem !== undefined, 30_000);
    expect(site.problem).toContain("does not respond");
  });
});

describe("a sweep", () => {
  it("deletes chains some time after their last snapshot", async () => {
    const [first, second] = [await site.take("first"), await site.take("second")];
    await site.delete(first);
    await site.until(() => site.keys(first.folder).length === 0);
    expect(await site.test(second)).toBe("");
    await site.delete(second);
    expect(await cleanUp()).toBe(0);
    await site.until(() => site.keys("/chains/").length === 0);
    expect(site.keys("/snapshots/")).toEqual(site.keys("/deleted-"));
  });

  it.each([false, true])("survives a stale listing (new leader: %s)", async (isNew) => {
    const [first, second] = [await site.take("first"), await site.take("second")];
    site.unlisted = second.folder;
    if (isNew) site.changeLeader();
    await site.delete(first);
    await site.wait(10_000);
    site.unlisted = undefined;
    await site.until(() => site.keys(first.folder).length === 0);
    expect(await site.test(second)).toBe("");
  });

  it("waits for the deletion of an unreadable snapshot, while others continue", async () => {
    const first = await site.take("first");
    site.store.objects.delete(`${first.folder}shards/0`);
    site.changeLeader();
    const second = await site.take("second");
    expect(site.leader.health().repositories[0]?.unreadable).toMatchObject([{ name: "first" }]);
    await expect(cleanUp()).rejects.toThrow(`${first.folder}shards/0 is missing`);
    await site.delete(first);
    await site.until(() => site.keys(first.id).length === 1);
    expect(await site.test(second)).toBe("");
  });

  it("is completed by the next leader if a manifest is half deleted", async () => {
    const snapshot = await site.take("one");
    site.fails = ({ action, key }) => action === "delete" && key.includes("/state/");
    await site.delete(snapshot);
    await site.until(() => site.problem !== undefined);
    site.changeLeader();
    site.fails = () => false;
    await site.until(() => site.keys(snapshot.id).length === 1);
    expect(site.leader.list("backups")).toEqual({ snapshots: [], unreadable: [] });
  });

  it("removes the objects of an interrupted snapshot on request", async () => {
    for (const key of ["chains/i.0.lost1.r/base/0", "snapshots/lost2/1.1.r/shards/0"]) {
      site.store.objects.set(`${site.state.clusterUuid}/${key}`, Buffer.alloc(1));
    }
    await cleanUp();
    await site.wait(10_000);
    expect(site.keys("lost")).toEqual(site.keys("/deleted-"));
  });
});

describe("a restore test", () => {
  it("finds all damaged chains, which the next snapshot replaces", async () => {
    const first = await site.take("first");
    damageChains();
    expect(await site.test(first)).toMatch(/\[books\].*\/chains\/.* is damaged/);
    expect(await site.test(await site.take("second"))).toBe("");
  });

  it("reads the records of the indices", async () => {
    const snapshot = await site.take("one");
    site.store.objects.delete(`${snapshot.folder}state/0`);
    expect(await site.test(snapshot)).toContain("state/0 is missing");
  });

  it.each(["n1", "n2"])("passes on another node if %s has no access", async (cutOff) => {
    const snapshot = await site.take("one");
    site.fails = ({ nodeId }) => nodeId === cutOff;
    expect(await site.test(snapshot)).toBe("");
  });
});

describe("a policy", () => {
  it("creates, tests and deletes snapshots on its schedules", async () => {
    const deletion = { ...eachMinute, countMin: 1, countMax: 3 };
    await setPolicy({ creation: eachMinute, deletion, test: eachMinute });
    await site.until(
      () => site.state.snapshotPolicies.get("all")?.tasks.deletion.runsCount === 4,
      300_000,
    );
    expect(site.listed.map(({ number }) => number)).toEqual([2, 3, 4]);
    expect(site.listed[0]?.name).toMatch(/^all-[\d-]{10}t[\d:]{8}-[\da-f]{8}$/);
    const { test } = site.state.snapshotPolicies.get("all")?.tasks ?? {};
    expect(test).toMatchObject({ failuresCount: 0, lastSuccess: { detail: "restored 2 shards" } });
  });

  it.each([
    [{ indices: ["films"] }, "no such index [films]"],
    [{ repository: "gone" }, "[gone] missing"],
  ])("records one failure for a run with %j", async (changes, text) => {
    await setPolicy({ creation: eachMinute, ...changes });
    await site.until(() => site.state.snapshotPolicies.get("all")?.tasks.creation.runsCount === 1);
    await site.wait(5_000);
    const { creation } = site.state.snapshotPolicies.get("all")?.tasks ?? {};
    expect(creation?.failuresCount).toBe(1);
    expect(creation?.lastFailure?.detail).toContain(text);
  });

  it("keeps an idle cluster restorable without entries, and only checks the ID", async () => {
    await setPolicy();
    await runPolicy();
    await site.wait(10_000);
    const { version } = site.state;
    site.requests.length = 0;
    await site.wait(200_000);
    expect(site.state.version).toBe(version);
    expect(
      site.requests.filter(({ action, key }) => action !== "read" || !/format|\/id\//.test(key)),
    ).toEqual([]);
    const [health] = site.leader.health().policies;
    expect(health?.restorableAtMs).toBeGreaterThan(site.cluster.clock.wallMs() - 70_000);
  });

  it("takes extra snapshots of new indices, with a pause between them, in format 1", async () => {
    site = await SnapshotCluster.open(23);
    await setPolicy();
    await runPolicy();
    await site.cluster.propose({ kind: "index.state", name: "books", state: "closed" });
    await site.wait(1_000);
    await site.createIndex("films");
    await site.until(() => site.listed.length === 2, 2_000);
    await site.createIndex("songs");
    await site.wait(10_000);
    expect(site.leader.health().policies[0]?.unprotected).toEqual(["songs"]);
    await site.until(() => site.listed.length === 3);
    expect(site.listed.slice(1)).toMatchObject([
      { isExtra: true, indices: [{ name: "films" }] },
      { isExtra: true, indices: [{ name: "songs" }] },
    ]);
  });

  it("offers the present moment only in the snapshot with the current chains", async () => {
    await setPolicy();
    const first = await runPolicy();
    damageChains();
    await site.test(first);
    await site.wait(30_000);
    const second = assertDefined(site.anchors.at(-1), "the chains are replaced");
    const { uuid } = site.cluster.plane.fixture.index("books");
    const nowMs = Math.floor(site.cluster.clock.wallMs());
    const old = (await site.run(site.leader.flush("backups", first, [uuid]))).get(uuid);
    const current = (await site.run(site.leader.flush("backups", second, [uuid]))).get(uuid);
    expect(old?.untilMs).toBeLessThan(second.endedAtMs);
    expect(old?.possibleUntilMs).toBe(old?.untilMs);
    expect(current?.untilMs).toBeGreaterThanOrEqual(nowMs);
  });

  it.each([1, 2])("keeps the end of a replaced chain without %i later snapshots", async (count) => {
    await setPolicy();
    const first = await runPolicy();
    await site.wait(130_000);
    await setPolicy({ isEnabled: false });
    damageChains();
    await site.test(first);
    const later: ListedSnapshot[] = [];
    for (let at = 0; at <= count; at += 1) later.push(await site.take(`later-${at}`));
    const { uuid } = site.cluster.plane.fixture.index("books");
    const endMs = async (): Promise<number | undefined> =>
      (await site.run(site.leader.flush("backups", first, [uuid]))).get(uuid)?.untilMs;
    const beforeMs = await endMs();
    expect(beforeMs).toBeGreaterThan(first.endedAtMs + 60_000);
    for (const snapshot of later.slice(0, count)) await site.delete(snapshot);
    expect(site.listed).toHaveLength(2);
    expect(await endMs()).toBe(beforeMs);
  });
});

/** The ID and the format of a repository, with real nodes in virtual time. */
import { beforeEach, expect, it } from "vitest";

import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { backups, SnapshotCluster } from "../../../../support/repository/snapshot-cluster.js";
import { recordsFolder } from "../../../../../src/common/repository/records.js";
import { unseal } from "../../../../../src/common/repository/sealing.js";
import { MemoryStore } from "../../../../support/repository/memory-store.js";
import { pause } from "../../../../../src/common/host/pause.js";

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
});

function idInState(): string | undefined {
  return site.state.repositories.get(backups.name)?.id;
}

function format(): string {
  const [key = ""] = site.keys("/format");
  return Buffer.from(unseal(key, site.store.objects.get(key) ?? Buffer.alloc(0))).toString();
}

function folderWith(keys: readonly string[]): MemoryStore {
  const folder = new MemoryStore();
  for (const [key, bytes] of site.store.objects)
    if (keys.includes(key)) folder.objects.set(key, bytes);
  return folder;
}

it.each([
  ["an empty folder", "/nothing"],
  ["a folder without the ID", "/format"],
])("writes nothing to %s, and reports the node", async (_, copied) => {
  await site.protect();
  const keys = site.keys(copied);
  const other = folderWith(keys);
  site.otherFolders.set("n1", other);
  await site.until(() => site.problem?.includes("node [n1]") === true, 15_000);
  for (const checksAllNodes of [true, false]) {
    const options = { isRegistration: true, checksAllNodes };
    await expect(site.run(site.leader.verify(backups, options))).rejects.toThrow("must share");
  }
  for (const id of ["a", "b", "c", "d"]) await site.write(id);
  await site.wait(70_000);
  expect([...other.objects.keys()]).toEqual(keys);
  site.otherFolders.clear();
  await site.until(() => site.problem === undefined, 30_000);
});

it("leaves nothing if the nodes of a first registration see different folders", async () => {
  await site.cluster.propose({ kind: "repository.delete", name: backups.name });
  site.store.objects.clear();
  const other = new MemoryStore();
  site.otherFolders.set("n2", other);
  await expect(site.register()).rejects.toThrow("must share");
  expect([site.store.objects.size, other.objects.size]).toEqual([0, 0]);
});

it("adopts the ID in the folder, and replaces it only if all nodes have seen the erased one", async () => {
  const id = idInState();
  await site.cluster.propose({ kind: "repository.delete", name: backups.name });
  await site.register();
  expect(idInState()).toBe(id);
  site.store.objects.clear();
  site.nodes[1]?.crash("process");
  await site.wait(30_000);
  await expect(site.register()).rejects.toThrow("node [n2] cannot check it");
  expect(site.keys("")).toEqual([]);
  const errors: unknown[] = [];
  site.nodes[1]?.start().catch((error: unknown) => errors.push(error));
  await site.wait(10_000);
  await site.register();
  expect(errors).toEqual([]);
  expect(idInState()).not.toBe(id);
});

it("raises the format before the first new object, and continues the chains", async () => {
  site = await SnapshotCluster.open(23);
  await site.write("first");
  await site.protect();
  const chains = site.keys("/chains/");
  expect([format(), idInState(), site.keys("/records/")]).toEqual(['{"format":1}', undefined, []]);
  site.requests.length = 0;
  await site.cluster.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  await site.until(() => site.keys("/records/").length > 0);
  const written = site.requests.filter(
    ({ action, key }) => action === "write" && !key.includes("/probes/"),
  );
  expect(written.map(({ key }) => key.split("/")[1])).toEqual(["format", "id", "records"]);
  expect(format()).toBe('{"format":2}');
  await site.protect();
  expect(site.keys("/chains/")).toEqual(chains);
});

it("sweeps records while restored masters do not know the ID", async () => {
  site = await SnapshotCluster.open(23);
  const snapshot = await site.take("old");
  const key = `${recordsFolder(site.state.clusterUuid, snapshot.id)}1.random/parts/0.0`;
  site.store.objects.set(key, Buffer.from("a record from after the backup"));
  await site.delete(snapshot);
  await site.until(() => site.keys("/chains/").length === 0);
  await site.run(site.leader.cleanUp(backups.name));
  expect([idInState(), site.keys("/records/")]).toEqual([undefined, []]);
});

it("needs one request to a bucket for each written shard and interval, and two for each node", async () => {
  await site.cluster.propose({ kind: "repository.delete", name: backups.name });
  const location = { type: "s3", client: "default", bucket: "bucket", basePath: "" } as const;
  await site.register({ ...backups, location, settings: { upload_interval: "2m" } });
  const names = ["books", "films", "songs", "games"];
  for (const name of names.slice(1)) await site.createIndex(name);
  await site.protect();
  site.requests.length = 0;
  for (let second = 0; second < 480; second += 20) {
    for (const name of names) for (const id of ["a", "b", "c", "d"]) await site.write(id, name);
    await site.wait(20_000);
  }
  const minutesCount = 8;
  const ofChains = site.requests.filter(({ key }) => key.includes("/chains/"));
  expect(ofChains.length).toBeGreaterThan(0);
  expect(ofChains.length).toBeLessThanOrEqual((2 * names.length * minutesCount) / 2);
  expect(site.requests.length - ofChains.length).toBeLessThanOrEqual(2 * 2 * minutesCount);
});

/** Returns folders that the leader has found empty, and that the store keeps listing. */
async function emptyFolders(beforeDeletion?: () => void): Promise<string[]> {
  const old = await site.take("old");
  beforeDeletion?.();
  await site.delete(old);
  const folders = new Set(
    site.keys("/chains/").map((key) => key.replace(/(chains\/[^/]+\/).*/, "$1")),
  );
  const list = site.store.list.bind(site.store);
  site.store.list = (request, signal) =>
    request.prefix.endsWith("/chains/")
      ? Promise.resolve({ keys: [...folders] })
      : list(request, signal);
  await site.wait(10_000);
  await site.run(site.leader.cleanUp(backups.name));
  return [...folders];
}

it("deletes a folder only once if a bucket with versions keeps listing it", async () => {
  const folders = await emptyFolders();
  const actions = (): string[] =>
    site.requests.filter(({ key }) => folders.includes(key)).map(({ action }) => action);
  site.requests.length = 0;
  await site.delete(await site.take("new"));
  await site.wait(10_000);
  expect(site.requests.some(({ key }) => key.endsWith("/chains/"))).toBe(true);
  expect(actions()).toEqual([]);
  await site.run(site.leader.cleanUp(backups.name));
  expect(actions()).toEqual(folders.map(() => "list"));
});

it.each([
  ["a cleanup", () => site.run(site.leader.cleanUp(backups.name))],
  ["the routine sweep", () => site.wait(130_000)],
])("removes a delayed write into an empty folder with %s", async (_, sweep) => {
  site.changeLeader({ sweepIntervalMs: 60_000 });
  await site.wait(5000);
  const key = `${(await emptyFolders())[0] ?? expect.unreachable()}late`;
  site.store.objects.set(key, Buffer.from("late"));
  await sweep();
  expect(site.keys(key)).toEqual([]);
});

it.each([
  ["routine sweeps", () => site.wait(61_000)],
  ["cleanups", () => site.run(site.leader.cleanUp(backups.name)).then(() => site.wait(50_000))],
])("removes old markers with %s, although the store lists empty folders", async (_, sweep) => {
  site.changeLeader({ sweepIntervalMs: 60_000, markerLifeMs: 150_000 });
  await site.wait(5000);
  await emptyFolders();
  expect(site.keys("deleted-")).not.toEqual([]);
  for (let count = 0; count < 5; count++) await sweep();
  expect(site.keys("deleted-")).toEqual([]);
});

it("keeps a snapshot that an operator has brought back into empty folders", async () => {
  site.changeLeader({ sweepIntervalMs: 60_000, markerLifeMs: 50_000 });
  await site.wait(5000);
  let objects = new Map(site.store.objects);
  const folders = await emptyFolders(() => (objects = new Map(site.store.objects)));
  // Until its marker is gone, the leader keeps the snapshot deleted.
  await site.wait(130_000);
  for (const [key, body] of objects) site.store.objects.set(key, body);
  const keys = site.keys("/chains/");
  expect(folders.filter((folder) => keys.some((key) => key.startsWith(folder)))).toEqual(folders);
  await site.run(site.leader.cleanUp(backups.name));
  expect(site.keys("/chains/")).toEqual(keys);
});

it("frees space while snapshots keep waiting in a queue", async () => {
  const old = await site.take("old");
  await site.delete(old);
  const before = site.keys(old.id);
  const list = site.store.list.bind(site.store);
  site.store.list = async (request, signal) => {
    await pause(site.cluster.clock, 100, signal);
    return list(request, signal);
  };
  const isFreed = (): boolean => before.some((key) => !site.store.objects.has(key));
  const untilMs = site.cluster.clock.monotonicMs() + 20_000;
  for (let count = 0; !isFreed() && site.cluster.clock.monotonicMs() < untilMs;) {
    while (site.state.snapshotJobs.size < 3) await site.begin(`s${count++}`);
    await site.wait(50);
  }
  expect(isFreed()).toBe(true);
});

it("answers the leader before its deadline if the store hangs", async () => {
  site.hangs = true;
  const startMs = site.cluster.clock.monotonicMs();
  await expect(site.verify(backups)).rejects.toThrow("has not responded for 15 s");
  expect(site.cluster.clock.monotonicMs() - startMs).toBeLessThan(16_000);
});

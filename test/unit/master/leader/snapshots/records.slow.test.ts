/** Restores to a moment with the records of the metadata, with real nodes in virtual time. */
import { beforeEach, describe, expect, it } from "vitest";

import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import {
  backups,
  SnapshotCluster,
  yearly,
} from "../../../../support/repository/snapshot-cluster.js";

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open(featureVersionMax, 100_000);
  await site.write("first");
});

const dayMs = 86_400_000;

function restorableMs(): number {
  return site.leader.health().policies[0]?.restorableAtMs ?? 0;
}

function addField(name: string, field: string): Promise<void> {
  const mapping = JSON.stringify({ properties: { [field]: { type: "keyword" } } });
  return site.cluster.propose({ kind: "index.mappings", name, mapping });
}

function damage(key: string | undefined): void {
  site.store.objects.set(key ?? "", Buffer.from("damaged"));
}

it("restores each moment of a new index, also before its first upload", async () => {
  await site.protect();
  site.fails = ({ action }) => action === "write";
  await site.createIndex("films");
  const moments = [await site.moment()];
  for (const id of ["a", "b"]) {
    await site.write(id, "films");
    moments.push(await site.moment());
  }
  await site.wait(70_000);
  expect(restorableMs()).toBeLessThan(moments[0] ?? 0);
  site.fails = () => false;
  await site.until(() => restorableMs() > (moments[2] ?? 0));
  for (const [films, moment] of moments.entries())
    expect(await site.restore(moment)).toEqual({ counts: { books: 1, films }, warnings: [] });
  expect(site.listed).toHaveLength(1);
});

it("uploads a new index beside a snapshot that hangs", async () => {
  await site.protect();
  site.fails = ({ key }) =>
    key.includes("/snapshots/") && key.endsWith("head") && !key.includes("anchor");
  await site.begin("slow");
  await site.createIndex("films");
  await site.until(() => site.anchors.length === 1, 5000);
  expect(site.state.snapshotJobs.size).toBe(1);
});

it("omits a deleted index from a pattern, and takes it from its last record by name", async () => {
  await site.protect();
  await site.createIndex("films");
  await site.write("a", "films");
  await site.wait(70_000);
  await addField("films", "late");
  await site.cluster.propose({ kind: "index.delete", name: "films" });
  expect((await site.restore("latest", ["*"])).counts).toEqual({ books: 1 });
  const request = { repository: backups.name, point_in_time: "latest", indices: ["films"] };
  const { warnings } = await site.call("RestoreSnapshot", request);
  expect(warnings[0]).toMatch(/^\[films\] was deleted.*the last record that has it/);
  expect(site.state.indices.get("films")?.mappings).toContain("late");
});

it("uses one record for two policies, and names the indices of a stopped one", async () => {
  await site.createIndex("films");
  await site.protect({ name: "one", indices: ["books"] });
  await site.protect({ name: "two", indices: ["film*"] });
  expect(await site.restore("latest")).toEqual({ counts: { books: 1, films: 0 }, warnings: [] });
  await site.cluster.propose({ kind: "snapshotPolicy.enable", name: "two", isEnabled: false });
  const { counts, warnings } = await site.restore("latest");
  expect([counts, warnings]).toEqual([{ books: 1 }, [expect.stringContaining("omitted [films]")]]);
  await site.cluster.propose({ kind: "snapshotPolicy.enable", name: "one", isEnabled: false });
  expect((await site.restore("latest")).warnings[0]).toContain("the policy was stopped");
});

it("warns of the moments whose changes the former leader has not uploaded", async () => {
  await site.protect();
  site.fails = ({ key }) => key.includes("/records/");
  await addField("books", "late");
  const moment = await site.moment();
  site.changeLeader();
  site.fails = () => false;
  await site.wait(3000);
  expect((await site.restore(moment)).warnings).toEqual([expect.stringContaining("interrupted")]);
  expect((await site.restore("latest")).warnings).toEqual([]);
});

it("uploads only the change, and at most once in each interval after a burst", async () => {
  for (let count = 0; count < 20; count += 1) await site.createIndex(`other${count}`);
  await site.protect();
  const sizes = (): number[] =>
    site.keys("/records/").map((key) => site.store.objects.get(key)?.length ?? 0);
  await addField("books", "one");
  await site.until(() => sizes().length === 2, 2000);
  const [whole = 0, change = Infinity] = sizes();
  expect(change).toBeLessThan(whole / 2);
  for (let second = 0; second < 300; second += 1) {
    await addField("books", `field${second}`);
    await site.wait(1000);
  }
  expect(sizes().length).toBeLessThanOrEqual(2 + 10 + 5);
  expect(restorableMs()).toBeGreaterThan(site.cluster.clock.wallMs() - 63_000);
});

const delays: Readonly<Record<string, () => Promise<void>>> = {
  async "a burst of changes"() {
    for (let second = 0; second < 20; second += 1) {
      await addField("books", `field${second}`);
      await site.wait(1000);
    }
  },
  async "new indices"() {
    for (const name of ["a", "b"]) await site.createIndex(name);
    const add = { action: "add", indexName: "b", alias: "new", filter: "", options: {} } as const;
    await site.cluster.propose({ kind: "index.aliases", actions: [add] });
  },
  async "failed uploads"() {
    site.fails = ({ action }) => action === "write";
    await addField("books", "late");
    await site.wait(3000);
    const count = site.requests.length;
    await site.until(() => site.requests.slice(count).some(({ action }) => action === "write"));
    await site.wait(50);
    site.fails = () => false;
  },
};

describe.each(["scheduled", "manual"])("a %s snapshot", (kind) => {
  it.each(Object.entries(delays))(
    "ends soon, and after the records, after %s",
    async (_, delay) => {
      await site.createIndex("films");
      await site.protect();
      await delay();
      await site.cluster.propose({ kind: "index.delete", name: "films" });
      await (kind === "manual" ? site.begin("one") : site.run(site.leader.runPolicy(yearly.name)));
      await site.until(() => site.state.snapshotJobs.size === 0, 3000);
      const names = [...site.state.indices.keys()].sort();
      site.fails = ({ action }) => action === "write";
      site.changeLeader();
      await site.wait(1000);
      expect(Object.keys((await site.restore("latest")).counts).sort()).toEqual(names);
    },
  );
});

it("keeps records and chains from a cleanup, and frees them with their snapshot", async () => {
  const first = await site.protect();
  await site.createIndex("films");
  await site.write("a", "films");
  const moment = await site.moment();
  await site.wait(70_000);
  await site.cluster.propose({ kind: "index.delete", name: "films" });
  await site.protect();
  await site.run(site.leader.cleanUp(backups.name));
  expect((await site.restore(moment, ["films"])).counts).toEqual({ films: 1 });
  await site.delete(first);
  await site.wait(20_000);
  const rest = [...site.keys(`/records/${first.id}`), ...site.keys("anchor")];
  expect(rest.filter((key) => !key.includes("/deleted-"))).toEqual([]);
});

it.each(["a test", "a restore"])(
  "moves the time back and begins a chain if %s finds damage",
  async (finder) => {
    const snapshot = await site.protect();
    await site.write("second");
    await site.wait(70_000);
    damage(site.keys("/log/").at(-1));
    site.fails = ({ key }) => key.includes("anchor");
    if (finder === "a test") expect(await site.test(snapshot)).toContain("is damaged");
    else {
      const renaming = { rename_pattern: "^", rename_replacement: "bad-" };
      await site.call("RestoreSnapshot", {
        repository: backups.name,
        point_in_time: "latest",
        ...renaming,
      });
      await site.wait(5000);
      await site.cluster.propose({ kind: "index.delete", name: "bad-books" });
    }
    await site.wait(1000);
    expect(restorableMs()).toBeLessThan(snapshot.endedAtMs);
    site.fails = () => false;
    const moment = await site.moment();
    await site.until(() => restorableMs() > moment);
    expect((await site.restore("latest")).counts).toEqual({ books: 2 });
  },
);

it("rejects a damaged record, and uploads a new one", async () => {
  const snapshot = await site.protect();
  damage(site.keys("/records/")[0]);
  expect(await site.test(snapshot)).toContain("cannot read the record");
  await site.wait(2000);
  expect((await site.restore("latest")).counts).toEqual({ books: 1 });
});

it.each([
  ["during the jump", true],
  ["before it", false],
])(
  "restores the real time after all clocks were ahead, with a snapshot %s",
  async (_, isInJump) => {
    if (!isInJump) await site.protect();
    site.cluster.clock.wallOffsetMs = dayMs;
    await site.write("second");
    if (isInJump) await site.protect();
    await site.write("third");
    await site.wait(2000);
    site.cluster.clock.wallOffsetMs = 0;
    const moment = await site.moment();
    await site.write("fourth");
    expect(await site.restore(moment)).toEqual({ counts: { books: 3 }, warnings: [] });
    await site.wait(70_000);
    expect(site.cluster.clock.wallMs() - restorableMs()).toBeGreaterThan(0);
    expect(site.cluster.clock.wallMs() - restorableMs()).toBeLessThan(70_000);
  },
);

it.each([
  ["all clocks", 10_000],
  ["all clocks", dayMs],
  ["the nodes' clocks", 10_000],
])("does not pass a moment because %s were set back by %i ms for a while", async (which, ms) => {
  await site.protect();
  await site.wait(20_000);
  const moment = await site.moment();
  await site.write("second");
  if (which === "all clocks") site.cluster.clock.wallOffsetMs = -ms;
  else site.setNodeClocks(-ms);
  await site.write("second");
  await site.wait(3000);
  site.cluster.clock.wallOffsetMs = 0;
  site.setNodeClocks(0);
  await site.wait(2000);
  expect((await site.restore(moment)).counts).toEqual({ books: 1 });
});

it("does not pass a moment because the nodes' clocks stay behind the leader's", async () => {
  await site.protect();
  await site.wait(70_000);
  const moment = await site.moment();
  await site.write("second");
  site.setNodeClocks(-60_000);
  await site.wait(70_000);
  expect((await site.restore(moment)).counts).toEqual({ books: 1 });
});

it.each(["a short jump", "a restart"])("continues after a future entry and %s", async (cause) => {
  await site.protect();
  site.setNodeClocks(dayMs);
  await site.write("second");
  if (cause === "a restart") await site.wait(70_000);
  site.setNodeClocks(0);
  if (cause === "a restart") await site.restartNodes();
  for (const id of ["a", "b", "c", "d"]) await site.write(id);
  expect((await site.restore(await site.moment())).counts).toEqual({ books: 6 });
});

it("restores a real moment within a jump of the nodes' clocks", async () => {
  await site.protect();
  site.setNodeClocks(dayMs);
  await site.write("second");
  const moment = await site.moment();
  await site.write("third");
  await site.wait(5000);
  site.setNodeClocks(0);
  await site.wait(2000);
  expect((await site.restore(moment)).counts).toEqual({ books: 2 });
});

it("restores an index from the end of its first upload on a clock that was ahead", async () => {
  const snapshot = await site.protect();
  site.setNodeClocks(dayMs);
  site.fails = ({ key }) => key.includes("/records/");
  const renaming = { rename_pattern: "books", rename_replacement: "copy" };
  const source = { repository: backups.name, snapshot: snapshot.id, indices: ["books"] };
  await site.call("RestoreSnapshot", { ...source, ...renaming });
  await site.until(() => site.anchors.length > 0);
  const moment = await site.moment();
  await site.wait(3000);
  site.setNodeClocks(0);
  await addField("books", "later");
  site.fails = () => false;
  await site.wait(70_000);
  expect(await site.restore(moment, ["copy"])).toEqual({ counts: { copy: 1 }, warnings: [] });
});

it("warns if the clock of a leader was wrong for its whole term", async () => {
  await site.protect();
  site.setNodeClocks(-dayMs);
  site.cluster.clock.wallOffsetMs = dayMs;
  site.changeLeader();
  await site.wait(5000);
  const moment = (await site.moment()) - dayMs;
  await site.wait(20_000);
  site.cluster.clock.wallOffsetMs = 0;
  site.setNodeClocks(0);
  site.changeLeader();
  await site.wait(5000);
  expect((await site.restore(moment)).warnings.join()).toContain("clock of a master was wrong");
});

it("keeps a new index restorable after the newest snapshot is deleted", async () => {
  await site.protect();
  const newest = await site.protect();
  await site.createIndex("films");
  await site.write("a", "films");
  await site.wait(5000);
  await site.delete(newest);
  await site.wait(5000);
  const moment = await site.moment();
  await site.cluster.propose({ kind: "index.delete", name: "films" });
  await site.wait(20_000);
  expect((await site.restore(moment, ["films"])).counts).toEqual({ films: 1 });
});

it("keeps an index restorable that the newest snapshot lacks, after the older one is deleted", async () => {
  await site.createIndex("films");
  await site.write("a", "films");
  const first = await site.protect();
  await site.protect({ indices: ["books"] });
  await site.cluster.propose({ kind: "snapshotPolicy.set", policy: yearly });
  await site.wait(5000);
  const moment = await site.moment();
  await site.protect();
  await site.delete(first);
  await site.wait(20_000);
  expect((await site.restore(moment, ["films"])).counts).toEqual({ films: 1 });
});

it("lists an absent index that only an anchor has", async () => {
  await site.protect();
  await site.createIndex("films");
  await site.wait(5000);
  await site.cluster.propose({ kind: "index.delete", name: "films" });
  const { snapshots } = await site.call("ListSnapshots", { with_absent_indices: true });
  expect(snapshots.map((one) => Object.values(one.absent_indices))).toEqual([["films"]]);
});

it("repeats the restore of an index that has no upload yet", async () => {
  await site.protect();
  site.fails = ({ key, action }) => action === "write" && key.includes("anchor");
  const renaming = { rename_pattern: "^", rename_replacement: "copy-" };
  const request = { repository: backups.name, point_in_time: "latest", ...renaming };
  await site.call("RestoreSnapshot", request);
  const { counts, warnings } = await site.restore("latest");
  expect(counts).toEqual({ books: 1, "copy-books": 1 });
  expect(warnings.join()).toContain("only the documents of that restore");
});

it("finds the loss of the newest record in a test, and uploads a new one", async () => {
  const snapshot = await site.protect();
  await addField("books", "late");
  await site.wait(5000);
  site.store.objects.delete(site.keys("/records/").at(-1) ?? "");
  expect(await site.test(snapshot)).toContain("is missing");
  await site.wait(2000);
  expect(await site.test(snapshot)).toBe("");
});

it("moves the time back only to the creation of an index whose first upload is damaged", async () => {
  const snapshot = await site.protect();
  const beforeMs = await site.moment();
  await site.createIndex("films");
  await site.write("a", "films");
  await site.wait(70_000);
  damage(site.keys("/log/").at(-1));
  site.fails = ({ key, action }) => action === "write" && key.includes("anchor");
  expect(await site.test(snapshot)).toContain("is damaged");
  await site.wait(2000);
  expect(Math.abs(restorableMs() - beforeMs)).toBeLessThan(1000);
});

it("lets policies use the present name of their repository", async () => {
  await site.protect();
  const moment = await site.moment();
  await site.wait(5000);
  await site.cluster.propose({ kind: "snapshotPolicy.delete", name: yearly.name });
  await site.call("DeleteRepository", { names: [backups.name] });
  await site.register({ ...backups, name: "nightly" });
  const request = { repository: "nightly", point_in_time: String(moment), indices: ["-*"] };
  const { warnings } = await site.call("RestoreSnapshot", {
    ...request,
    include_global_state: true,
  });
  expect(warnings.join()).toContain("[backups] is registered as [nightly]");
  expect(site.state.snapshotPolicies.get(yearly.name)?.repository).toBe("nightly");
});

/** The action `snapshot` and the proof before `delete`, with real nodes in virtual time. */
import { beforeEach, describe, expect, it } from "vitest";

import type { ListedSnapshot } from "../../../../../src/master/leader/controller.js";
import type { Wait } from "../../../../../src/master/state/lifecycle/wait.js";
import type { IndexLifecycle } from "../../../../../src/common/model/index-lifecycle.js";
import type { LifecyclePolicySpec } from "../../../../../src/common/model/lifecycle-policy.js";
import {
  backups,
  SnapshotCluster,
  yearly,
} from "../../../../support/repository/snapshot-cluster.js";
import { backing, backingCreate } from "../../../../support/state/lifecycle-commands.js";

const policy: LifecyclePolicySpec = {
  name: "archive",
  description: "",
  defaultState: "kept",
  templates: [],
  states: [
    {
      name: "kept",
      actions: [{ kind: "snapshot", repository: backups.name, namePattern: "old-{{ctx.index}}" }],
      transitions: [
        { to: "gone", condition: { kind: "min_state_age", value: 90_000, text: "90s" } },
      ],
    },
    { name: "gone", actions: [{ kind: "delete" }], transitions: [] },
  ],
};

let site: SnapshotCluster;
beforeEach(async () => {
  site = await SnapshotCluster.open();
  await site.write("first");
  await site.cluster.propose({ kind: "lifecyclePolicy.set", policy });
});

function attach(names = ["books"]): Promise<void> {
  const indices = names.map((name) => ({ name }));
  return site.cluster.propose({ kind: "lifecycle.add", policy: policy.name, indices });
}

function record(): IndexLifecycle | undefined {
  return site.state.indices.get("books")?.lifecycle;
}

function wait(): Wait | undefined {
  return site.cluster.controller.leader().lifecycle()?.waitOf("books")?.wait;
}

async function archived(): Promise<ListedSnapshot> {
  await site.until(() => record()?.snapshot !== undefined);
  return site.newest();
}

/** Returns the newest snapshot, after a restore has succeeded. */
async function deleted(): Promise<ListedSnapshot> {
  await site.until(() => !site.state.indices.has("books"));
  const newest = await site.newest();
  expect(await site.test(newest)).toBe("");
  return newest;
}

function shortenDelay(): Promise<void> {
  const changes = { "cluster.lifecycle.late_delete_delay": "5s" };
  return site.cluster.propose({ kind: "cluster.settings", changes });
}

function damage(text: string): Promise<void> {
  for (const key of site.keys(text)) site.store.objects.set(key, Buffer.from("damaged"));
  return Promise.resolve();
}

describe("the action snapshot", () => {
  it("writes new chains, and is no restorable state of the cluster", async () => {
    await site.take("manual");
    await attach();
    const { id, name, indices } = await archived();
    expect(name).toMatch(/^old-books-2023\.11\.14-/);
    expect(indices[0]?.shards.map(({ chain }) => chain.split(".")[0])).toEqual([id, id]);
    expect(site.leader.health().repositories[0]?.newestSuccess?.name).toBe("manual");
  });

  it("takes one snapshot, although the leader changes after each entry", async () => {
    await attach();
    while (record()?.snapshot === undefined) {
      site.changeLeader();
      const [before, { snapshotJobs }] = [record(), site.state];
      await site.until(() => record() !== before || site.state.snapshotJobs !== snapshotJobs);
    }
    await deleted();
    expect(site.listed).toHaveLength(1);
  });

  it("is repeated until it succeeds, and leaves no failed snapshots", async () => {
    site.fails = ({ nodeId }) => nodeId === "n1";
    await attach();
    await site.wait(80_000);
    expect(wait()).toMatchObject({ cause: "snapshot", isBlocked: true });
    expect(wait()?.message).toMatch(/\[n1\].*broken/);
    site.fails = () => false;
    await archived();
    expect(site.listed.map(({ result }) => result)).toEqual(["SUCCESS"]);
  });

  it("leaves places in the queue to other snapshots", async () => {
    const names = Array.from({ length: 9 }, (_, at) => `logs${at}`);
    for (const name of names) await site.createIndex(name);
    await attach(names);
    let jobsCountMax = 0;
    await site.until(() => {
      jobsCountMax = Math.max(jobsCountMax, site.state.snapshotJobs.size);
      return site.state.indices.size === 1;
    });
    expect(jobsCountMax).toBe(4);
    expect(site.listed).toHaveLength(names.length);
  });

  it("expires by a pattern only after its index", async () => {
    const schedule = { cron: "* * * * *", timeZone: "UTC" };
    const deletion = { ...schedule, countMin: 1, ageMsMax: 1, snapshotPattern: "old-*" };
    await site.cluster.propose({ kind: "snapshotPolicy.set", policy: { ...yearly, deletion } });
    await attach();
    const { id } = await archived();
    expect((await deleted()).id).toBe(id);
    await site.until(() => site.listed.length === 0);
  });
});

describe("a snapshot policy", () => {
  it.each(["logs", "log*", "-books"])("follows a stream that %s selects", async (expression) => {
    await site.cluster.propose(backingCreate(1));
    const ofStream = { ...yearly, indices: [expression] };
    await site.cluster.propose({ kind: "snapshotPolicy.set", policy: ofStream });
    await site.run(site.leader.runPolicy(yearly.name));
    await site.idle();
    await site.cluster.propose(backingCreate(2));
    await site.until(() => site.anchors.length === 1);
    const stored = [...site.listed, ...site.anchors];
    expect(stored.map(({ result, indices }) => [result, indices.at(-1)?.name])).toEqual([
      ["SUCCESS", backing(1).name],
      ["SUCCESS", backing(2).name],
    ]);
  });
});

describe("the proof", () => {
  let first: ListedSnapshot;
  beforeEach(async () => {
    await attach();
    first = await archived();
  });

  it("needs no second snapshot of an unchanged index, even a closed one", async () => {
    await site.cluster.propose({ kind: "index.state", name: "books", state: "closed" });
    expect((await deleted()).id).toBe(first.id);
  });

  it.each<[string, () => Promise<void>]>([
    ["an update", () => site.write("first")],
    ["the deletion of the snapshot", () => site.delete(first)],
    ["damage to its documents", () => damage("/base/")],
    ["damage to its cached manifest", () => damage(`${first.folder}shards/`)],
    ["damage to its record of the index", () => damage(`${first.folder}state/`)],
    [
      "a new location of the repository",
      async () => {
        const repository = { ...backups, location: { type: "fs", path: "other" } } as const;
        site.store.objects.clear();
        await site.verify(repository);
        await site.cluster.propose({ kind: "repository.set", repository });
      },
    ],
  ])("takes one more snapshot after %s", async (_event, cause) => {
    await cause();
    const { name } = await deleted();
    expect(site.listed.filter(({ id }) => id !== first.id)).toMatchObject([{ docsCount: 1 }]);
    expect(name).toHaveLength(first.name.length);
  });

  it("keeps the index while the repository is down, and writes no entries", async () => {
    site.fails = () => true;
    await site.wait(100_000);
    const { version } = site.state;
    for (let seconds = 0; seconds < 100; seconds++) {
      await site.wait(1000);
      expect(wait()).toMatchObject({ cause: "proof", isBlocked: true });
    }
    expect(site.state.version).toBe(version);
    site.fails = () => false;
    expect((await deleted()).id).toBe(first.id);
  });

  it("does not count while the repository is down at the end of an announcement", async () => {
    const changes = { "cluster.lifecycle.late_delete_delay": "30s" };
    await site.cluster.propose({ kind: "cluster.settings", changes });
    const target = { policy: policy.name, state: "gone", indices: [{ name: "books" }] };
    await site.cluster.propose({ kind: "lifecycle.change", ...target });
    await site.until(() => record()?.proof !== undefined && wait()?.cause === "late_deletion");
    site.fails = () => true;
    await expect(site.run(site.leader.refresh(backups.name, "own"))).rejects.toThrow("broken");
    await site.wait(40_000);
    expect(wait()).toMatchObject({ cause: "proof", isBlocked: true });
    site.fails = () => false;
    expect((await deleted()).id).toBe(first.id);
  });

  it("is repeated if the deletion comes a month later", async () => {
    const target = { policy: policy.name, state: "gone", indices: [{ name: "books" }] };
    await site.cluster.propose({ kind: "lifecycle.change", ...target });
    await site.until(() => record()?.proof !== undefined && wait()?.cause === "late_deletion");
    await damage("/base/");
    const { clock } = site.cluster;
    const wallMs = clock.wallMs.bind(clock);
    clock.wallMs = () => wallMs() + 30 * 86_400_000;
    await shortenDelay();
    expect((await deleted()).id).not.toBe(first.id);
  });

  it("leaves no pile of snapshots in a store that damages each one", async () => {
    site.fails = ({ action, key }) => {
      if (action === "read" && key.includes("/base/")) site.store.objects.set(key, Buffer.of(0));
      return false;
    };
    await site.until(() => wait()?.message.includes("3 attempts") === true);
    site.fails = () => false;
    const { id } = await deleted();
    expect(site.listed.map((one) => one.id)).toEqual([first.id, id]);
  });

  it.each(["removed", "read-only"])("uses the new repository if the old is %s", async (fate) => {
    const repository = { ...backups, name: "new", location: { type: "fs", path: "new" } } as const;
    const states = policy.states.map((state) => ({
      ...state,
      actions: state.actions.map((one) =>
        one.kind === "snapshot" ? { ...one, repository: "new" } : one,
      ),
    }));
    site.fails = ({ key }) => key.includes("/base/");
    await site.until(() => wait()?.cause === "proof");
    await shortenDelay();
    await site.cluster.propose({ kind: "repository.set", repository });
    await site.cluster.propose({ kind: "lifecyclePolicy.set", policy: { ...policy, states } });
    await site.cluster.propose(
      fate === "removed"
        ? { kind: "repository.delete", name: backups.name }
        : { kind: "repository.set", repository: { ...backups, isReadOnly: true } },
    );
    // Both locations are one store here. Only the read-only case keeps the old snapshot in it.
    if (fate === "removed") for (const key of site.keys(first.id)) site.store.objects.delete(key);
    site.fails = () => false;
    await site.until(() => !site.state.indices.has("books"));
    const [tombstone] = site.state.tombstones.values();
    expect(tombstone?.kept?.lifecycle?.snapshot?.repository).toBe("new");
    expect(site.leader.list("new")?.snapshots.at(-1)?.docsCount).toBe(1);
  });

  it("restarts if the block was lifted after the marks", async () => {
    site.fails = ({ key }) => key.includes("/base/");
    await site.until(() => wait()?.message.includes("broken") === true);
    const enable = (value: string): Promise<void> =>
      site.cluster.propose({
        kind: "cluster.settings",
        changes: { "plugins.index_state_management.enabled": value },
      });
    await enable("false");
    const patch = { custom: { "index.blocks.write": null } };
    await site.cluster.propose({ kind: "index.settings", name: "books", patch });
    await site.wait(500);
    await site.write("second");
    await enable("true");
    site.fails = () => false;
    expect((await deleted()).docsCount).toBe(2);
  });
});

/** All masters lost their data; one begins the cluster again from a backup, the others join it. */
import { Metadata, status } from "@grpc/grpc-js";
import { globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { StateBackups } from "../../../../../src/master/cluster/backup/state-backups.js";
import { BackupFile } from "../../../../../src/master/cluster/backup/backup-file.js";
import { openBackup } from "../../../../../src/master/cluster/backup/backup-reader.js";
import {
  restoreBackup,
  type MasterOutcome,
  type RestoreDeps,
  type RestoreOptions,
} from "../../../../../src/cli/cluster/backup-restore.js";
import { hashText } from "../../../../../src/master/cluster/machine/machine-codec.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { hashItems } from "../../../../../src/master/state/encoding/hash.js";
import { itemsOf, type Item } from "../../../../../src/master/state/encoding/items.js";
import type { ClusterState } from "../../../../../src/common/model/model.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import type { RunningBackup } from "../../../../../src/master/cluster/member.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { openLevel } from "../../../../../src/common/host/level-key-value.js";
import { acquireProcessLock } from "../../../../../src/common/host/process-lock.js";
import { RecordedTerminal } from "../../../../support/cli/recorded-terminal.js";
import {
  untilAllVote,
  votersAt,
  createIndexAt,
} from "../../../../support/cluster/member-operations.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { greetAsOlderRelease } from "../../../../support/cluster/older-release.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { heldDeletionsKey } from "../../../../../src/master/state/settings/held-deletions.js";

const timeout = 60_000;
let folder = "";
let cluster: SimCluster | undefined;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "quidditch-restore-"));
});

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function formed(size = 3): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size });
  const { clusterUuid } = cluster.member(0);
  const commands: readonly Command[] = [
    { kind: "cluster.init", clusterUuid, clusterName: "library" },
    { kind: "cluster.upgrade", featureVersion: featureVersionMax },
    { kind: "cluster.backedUp", version: 1 },
  ];
  for (const command of commands) {
    await cluster.settle(cluster.plane(0).propose(command, { origin: "test", budgetMs: 8000 }));
  }
  await createIndexAt(cluster, 0, "first");
  await createIndexAt(cluster, size - 1, "second");
  // The member that is checked next has applied it.
  await cluster.waitForAgreement();
  return cluster;
}

/** Downloads a backup from a master and returns its path. */
async function save({ pieces }: RunningBackup): Promise<string> {
  const self = { hostName: "here", processId: 1, isRunning: () => true };
  const file = BackupFile.begin(createDisk(), folder, self);
  for (const { bytes } of pieces) await file.write(bytes);
  await file.complete();
  const path = join(folder, "backup");
  await file.publish(path);
  return path;
}

/** Takes a backup of what the member has. */
async function backUp(members: SimCluster, at: number): Promise<string> {
  const deadlineMs = members.clock.monotonicMs() + 8000;
  return save(await members.settle(members.member(at).backups.backup({ deadlineMs })));
}

const nobody = (): Promise<readonly MasterOutcome[]> => Promise.resolve([]);
let nextId = 5_000_000;

/** Runs an operator's command on the machine of a stopped master and returns its output. */
async function restore(
  members: SimCluster,
  at: number,
  command: Partial<RestoreOptions> = {},
  { timeoutMs, ...deps }: Partial<RestoreDeps> & { readonly timeoutMs?: number } = {},
): Promise<string> {
  const terminal = new RecordedTerminal();
  const path = join(folder, "backup");
  await restoreBackup(
    { path, directory: undefined, isCopy: false, ...command },
    { endpoints: ["127.0.0.1:1"], isLocal: true, timeoutMs },
    {
      disk: createDisk(),
      openKeyValue: openLevel,
      socketName: "admin.sock",
      clock: new VirtualClock(),
      terminal,
      json: false,
      master: { dataDir: members.paths(at).directory, nodeId: `m${String(at + 1)}` },
      otherOwner: () => undefined,
      askMasters: nobody,
      newId: () => (nextId += 1),
      newClusterUuid: () => "copy",
      ...deps,
    },
  );
  return terminal.stdout.join("\n");
}

/** The hash of all items but the cluster's own record. */
function hashOf(state: ClusterState): string {
  return hashItems(
    [...itemsOf(state)].filter(([key]) => key !== "meta"),
    hashText,
  );
}

function names(members: SimCluster, at: number): string[] {
  return [...members.plane(at).local().state.indices.keys()].sort();
}

describe("an interrupted restore", { timeout }, () => {
  it.each(["", "/*", "/*/snapshots", "/*/snapshots/*"])(
    "must be repeated before the master can start (interruption point %#)",
    async (pattern) => {
      const members = await formed(1);
      await backUp(members, 0);
      await members.stop(0);
      members.wipe(0);
      await restore(members, 0);
      const missing = globSync(members.paths(0).setAside + pattern);
      expect(missing).toHaveLength(1);
      for (const path of missing) rmSync(path, { recursive: true });
      await members.restart(0);
      await expect(members.settle(members.joined(0))).rejects.toThrow("was interrupted: repeat");
      await members.stop(0);
      expect(await restore(members, 0)).toContain("restored version");
      await expect(restore(members, 0)).rejects.toThrow("is not empty");
      await members.restart(0);
      await members.leader();
      expect(names(members, 0)).toEqual(["first", "second"]);
    },
  );
});

describe("two concurrent restores into the same data directory", { timeout }, () => {
  it("end with one success and one error", async () => {
    const members = await formed(1);
    await backUp(members, 0);
    await members.stop(0);
    members.wipe(0);
    const outcomes = await Promise.allSettled([restore(members, 0), restore(members, 0)]);
    expect(outcomes.map((one) => one.status).sort()).toEqual(["fulfilled", "rejected"]);
    expect(outcomes.find((one) => one.status === "rejected")?.reason).toMatchObject({
      message: expect.stringMatching(/wait until it finishes|is not empty/) as string,
    });
    await members.restart(0);
    await members.leader();
    expect(names(members, 0)).toEqual(["first", "second"]);
  });
});

describe("a cluster with a backup", { timeout }, () => {
  it("recovers from the loss of all disks by restoring one master, which the others join", async () => {
    const members = await formed();
    const before = members.plane(2).local().state;
    await backUp(members, 2);
    const old = members.founderIndexes.map((at) => members.idOf(at));
    const { clusterUuid } = members.member(0);
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of members.founderIndexes) members.wipe(at);
    // Two were started too early: they wait for the third.
    for (const at of [1, 2]) await members.restart(at);
    expect(await restore(members, 0)).toMatch(/the others with empty data directories/);
    await members.restart(0);
    for (const at of members.founderIndexes) await members.settle(members.joined(at));
    await members.until("all vote", () => votersAt(members, 1).length === 3);
    await members.waitForAgreement();
    for (const at of members.founderIndexes) {
      expect(members.member(at).clusterUuid).toBe(clusterUuid);
      expect(old).not.toContain(members.idOf(at));
      const { state } = members.plane(at).local();
      const { [heldDeletionsKey]: heldSince, ...settings } = state.settings;
      expect(heldSince).toBeDefined();
      expect(hashOf({ ...state, settings })).toBe(hashOf(before));
      expect(state.backups).toMatchObject([{ version: 1 }]);
      expect(state.version).toBeGreaterThan(before.version + 1_000_000);
    }
    expect(members.status(0).term).toBeGreaterThan(1_000_000);
    await createIndexAt(members, 1, "third");
    await members.waitForAgreement();
    expect(names(members, 2)).toEqual(["first", "second", "third"]);
  });

  it("does not restart from the backup while a master with newer data is reachable", async () => {
    const members = await formed();
    await backUp(members, 0);
    await createIndexAt(members, 0, "later");
    await members.waitForAgreement();
    for (const at of members.founderIndexes) await members.stop(at);
    members.wipe(0);
    await restore(members, 0);
    await members.restart(0);
    await members.restart(2);
    const said = (): boolean =>
      members.logFields.some(
        ({ event, why }) => event === "revival-waiting" && /m3 has newer data/.test(String(why)),
      );
    await members.until("it says so", said);
    // With a second member the old cluster continues and readmits the third, without the backup.
    await members.restart(1);
    await members.settle(members.joined(0));
    await members.waitForAgreement();
    expect(names(members, 0)).toEqual(["first", "later", "second"]);
  });

  it("can be restored as a test copy with a new cluster UUID and no data nodes", async () => {
    const members = await formed();
    await backUp(members, 0);
    for (const at of members.founderIndexes) await members.stop(at);
    members.wipe(0);
    const living = { endpoint: "m1:9301", response: { members: null } };
    const said = await restore(
      members,
      0,
      { isCopy: true },
      { askMasters: () => Promise.resolve([living]) },
    );
    expect(said).toContain("This is a separate cluster, copy");
    await members.restart(0, { peers: [] });
    await members.settle(members.joined(0));
    await members.leader([0]);
    const { state } = members.plane(0).local();
    expect([state.clusterUuid, state.nodes.size, state.backups]).toEqual(["copy", 0, []]);
    expect(names(members, 0)).toEqual(["first", "second"]);
  });
});

describe("a cluster that was restored from a backup", { timeout }, () => {
  /** Restores the backup on a new machine at place 5, under the name of the first master. */
  async function restoreElsewhere(members: SimCluster): Promise<void> {
    const master = { dataDir: members.paths(5).directory, nodeId: "m1" };
    await restore(members, 5, {}, { master });
    await members.restart(5, { nodeId: "m1", peers: [] });
    await members.leader([5]);
  }

  it.each([1, 3])(
    "forces every returning master of the original cluster to exit (cluster size %i)",
    async (size) => {
      const members = await formed(size);
      await backUp(members, 0);
      for (const at of members.founderIndexes) await members.stop(at);
      await restoreElsewhere(members);
      for (const at of members.founderIndexes) await members.restart(at);
      await members.until("all have exited", () => members.fatal.length === size);
      for (const error of members.takeFatal()) {
        expect(error).toMatchObject({ exit: 79 });
        expect(String(error)).toMatch(/restored from a backup.*Nothing was deleted/);
      }
      const reported = members.status(5).selfCheck.oldMasters ?? [];
      expect(reported.map(({ address }) => address).sort()).toEqual(
        members.founderIndexes.map((at) => members.addressOf(at)),
      );
      expect(reported.filter(({ rejoins }) => rejoins)).toEqual([]);
      await createIndexAt(members, 5, "third");
    },
  );

  it("lists a leftover master in its status even if that master runs an old release", async () => {
    const members = await formed(3);
    const old = { memberId: members.idOf(1), nodeId: "m2", address: members.addressOf(1) };
    await backUp(members, 0);
    for (const at of members.founderIndexes) await members.stop(at);
    await restoreElsewhere(members);
    expect(greetAsOlderRelease(members, 5, old)).toBe("removed");
    expect(members.status(5).selfCheck.oldMasters).toEqual([
      { nodeId: "m2", address: old.address, rejoins: false },
    ]);
  });

  it("shuts down on contact with a more recently restored copy of itself", async () => {
    const members = await formed(1);
    await backUp(members, 0);
    await members.stop(0);
    await restoreElsewhere(members);
    await createIndexAt(members, 5, "third");
    const { version } = members.plane(5).local().state;
    await members.stop(5);
    members.wipe(0);
    await members.pass(2000);
    await restore(members, 0);
    await members.restart(0);
    await members.leader([0]);
    expect(members.plane(0).local().state.version).toBeGreaterThan(version);
    await members.restart(5, { nodeId: "m1", peers: [] });
    await members.until("the first one exits", () => members.fatal.length > 0);
    expect(members.takeFatal()).toMatchObject([{ exit: 79 }]);
    expect(members.member(5).isSuspect).toBe(true);
    await createIndexAt(members, 0, "fourth");
  });

  it("admits a second master that was restored from the same backup", async () => {
    const members = await formed();
    await backUp(members, 0);
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of [0, 1]) {
      members.wipe(at);
      await restore(members, at);
      await members.restart(at);
      await members.leader([0]);
    }
    await untilAllVote(members, [0, 1]);
    expect(names(members, 1)).toEqual(["first", "second"]);
  });

  it("accepts a master that returns with its old name at a new address", async () => {
    const members = await formed();
    await backUp(members, 0);
    for (const at of members.founderIndexes) await members.stop(at);
    await restoreElsewhere(members);
    await members.restart(6, { nodeId: "m2", peers: [members.addressOf(5), members.addressOf(6)] });
    await untilAllVote(members, [5, 6]);
    expect(names(members, 6)).toEqual(["first", "second"]);
  });

  it("accepts a joining master even if the leader has moved to a new address", async () => {
    const members = await formed();
    await backUp(members, 0);
    for (const at of members.founderIndexes) await members.stop(at);
    await restoreElsewhere(members);
    await members.stop(5);
    const peers = [members.addressOf(6), members.addressOf(7)];
    await members.restart(7, { nodeId: "m1", dataDir: members.paths(5).directory, peers });
    await members.restart(6, { nodeId: "m2", peers });
    await members.settle(members.joined(6));
    expect(members.member(6).clusterUuid).toBe(members.member(7).clusterUuid);
  });
});

describe("a backup of a cluster that stores its state in Kubernetes", { timeout }, () => {
  it("is restored without the cluster's former Raft members", async () => {
    const source = await formed();
    const state = assertDefined(source.member(0).running, "it runs").machine.state;
    const there = { ...state.cluster, home: "kubernetes" as const };
    const moved = { ...state, cluster: there, hash: hashItems(itemsOf(there), hashText) };
    const { controlPlane, admin } = source.member(0);
    const backups = new StateBackups({ controlPlane, admin, state: () => moved });
    await save(await source.settle(backups.backup({ deadlineMs: undefined })));
    for (const at of source.founderIndexes) await source.stop(at);
    await restore(source, 5);
    await source.restart(5, { peers: [] });
    await source.leader([5]);
    expect(source.probeResponse(5)?.members).toMatchObject([{ nodeId: "m6" }]);
  });

  it("can be restored on Raft masters with local disks", async () => {
    const there = await KubernetesCluster.start(new ModelEnvironment(), { size: 2 });
    try {
      const at = await there.leader();
      const name = { kind: "cluster.init", clusterUuid: "k", clusterName: "library" } as const;
      for (const command of [name, indexCreate("first")]) {
        await there.settle(there.plane(at).propose(command, { origin: "test", budgetMs: 8000 }));
      }
      const other = there.member(1 - at).backups;
      await save(await there.settle(other.backup({ deadlineMs: undefined })));
    } finally {
      await there.close();
    }
    const members = SimCluster.create({ size: 1 });
    cluster = members;
    await restore(members, 0);
    await members.restart(0);
    await members.leader([0]);
    expect(members.member(0).clusterUuid).toBe("k");
    await createIndexAt(members, 0, "second");
    expect(names(members, 0)).toEqual(["first", "second"]);
  });
});

describe("backup restore", { timeout }, () => {
  it("is rejected for a non-empty data directory, a running master, the wrong OS user or a missing backup file", async () => {
    const members = await formed();
    const path = await backUp(members, 0);
    const { clusterUuid } = members.member(0);
    for (const at of members.founderIndexes) await members.stop(at);
    await expect(restore(members, 0)).rejects.toThrow(
      /is not empty \(.*identity.*Nothing was changed/,
    );
    members.wipe(0);
    const answers = (said: MasterOutcome): Partial<RestoreDeps> => ({
      askMasters: () => Promise.resolve([said]),
    });
    const list = { cluster_uuid: clusterUuid } as NonNullable<MasterOutcome["response"]>["members"];
    const living = { endpoint: "m2:9301", response: { members: list } };
    await expect(restore(members, 0, {}, answers(living))).rejects.toThrow(/answers at m2:9301/);
    // A master that is only slow must not count as stopped.
    const details = { details: "Deadline exceeded", metadata: new Metadata() };
    const error = Object.assign(new Error("late"), { code: status.DEADLINE_EXCEEDED, ...details });
    const budgets: number[] = [];
    const late: Partial<RestoreDeps> = {
      askMasters: (_addresses, _security, budgetMs) => {
        budgets.push(budgetMs);
        return Promise.resolve([{ endpoint: "m2:9301", error }]);
      },
    };
    await expect(restore(members, 0, {}, { ...late, timeoutMs: 200 })).rejects.toThrow(
      /m2:9301 did not respond within 200 ms\. .*Nothing was changed\. Use --timeout 3s or more/,
    );
    expect(budgets).toEqual([200]);
    const owned = { otherOwner: () => "quidditch" };
    await expect(restore(members, 0, {}, owned)).rejects.toThrow(
      /runuser -u quidditch -- .* restore/,
    );
    await expect(restore(members, 0, { path: `${path}.gone` })).rejects.toThrow(/ENOENT/);
    expect(createDisk().stat(members.paths(0).directory)).toBeUndefined();
    // Only the files of a killed master remain. A running master holds its lock.
    const { directory, lock: lockFolder, identity } = members.paths(0);
    mkdirSync(lockFolder, { recursive: true });
    for (const left of [join(directory, "admin.sock"), `${identity}.tmp`]) writeFileSync(left, "");
    const lock = await acquireProcessLock(lockFolder, openLevel);
    await expect(restore(members, 0)).rejects.toThrow(/is running: stop it first/);
    await lock.release();
    expect(await restore(members, 0)).toMatch(/Start the master on this machine/);
  });
});

describe("the content of a backup", { timeout }, () => {
  it("is a single version of the cluster state, even during concurrent writes", async () => {
    const members = await formed();
    await members.waitForAgreement();
    const { state } = members.plane(0).local();
    const deadlineMs = members.clock.monotonicMs() + 8000;
    const running = await members.settle(members.member(0).backups.backup({ deadlineMs }));
    await createIndexAt(members, 0, "meanwhile");
    const { head, pages } = await openBackup(createDisk(), await save(running));
    const items: Item[] = [];
    for await (const page of pages) items.push(...page);
    expect(head).toMatchObject({ version: state.version, clusterUuid: state.clusterUuid });
    expect(head.masters.map((one) => one.nodeId).sort()).toEqual(["m1", "m2", "m3"]);
    expect(hashItems(items, hashText)).toBe(hashItems(itemsOf(state), hashText));
    expect(running.itemsCount).toBe(items.length);
  });
});

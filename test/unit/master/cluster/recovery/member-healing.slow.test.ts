/** A member with untrusted data is detected, stops, and rejoins under a new ID. */
import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";

import { FatalError, exitCode } from "../../../../../src/common/base/errors.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { readIdentity } from "../../../../../src/master/storage/data-directory.js";
import { readSuspicion, writeSuspicion } from "../../../../../src/master/storage/set-aside.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import {
  alterStoredState,
  backUpDirectory,
  damageLastBatch,
  damageTail,
  simulateUncleanReboot,
  flipBit,
} from "../../../../support/cluster/damage.js";
import { votersAt, createIndexAt } from "../../../../support/cluster/member-operations.js";
import { SimCluster, type SimClusterOptions } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const caller = { origin: "test", budgetMs: 8000 } as const;

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

async function formed(options: Partial<SimClusterOptions> = {}): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size: 3, ...options });
  await createIndexAt(cluster, 0, "first");
  return cluster;
}

function eventsNamed(members: SimCluster, event: string): Record<string, unknown>[] {
  return members.logFields.filter((fields) => fields["event"] === event);
}

/** Waits until the member at `at` votes under a new id and no member knows the old one. */
async function comesBack(members: SimCluster, at: number, oldId: number): Promise<number> {
  await members.settle(members.joined(at));
  const newId = members.idOf(at);
  expect(newId).not.toBe(oldId);
  await members.until("it votes in the place of its old self", () =>
    members.founderIndexes.every((one) => {
      const voters = votersAt(members, one);
      return voters.includes(newId) && !voters.includes(oldId) && voters.length === 3;
    }),
  );
  await members.waitForAgreement();
  return newId;
}

/** Like `comesBack`, but the caller advances the clock. */
async function comesBackQuietly(members: SimCluster, at: number, oldId: number): Promise<void> {
  await members.joined(at);
  const newId = members.idOf(at);
  expect(newId).not.toBe(oldId);
  const isIn = (): boolean =>
    members.founderIndexes.every((one) => {
      const voters = votersAt(members, one);
      return voters.includes(newId) && !voters.includes(oldId) && voters.length === 3;
    });
  while (!isIn()) {
    await new Promise<void>((resolve) => {
      members.clock.after(50, resolve);
    });
  }
}

/** Every other voter is down, so new writes need the vote of the healed member. */
async function votesAgain(members: SimCluster, at: number): Promise<void> {
  const [away, rest] = members.others(at);
  await members.stop(away ?? 0);
  await members.leader([at, rest ?? 0]);
  await createIndexAt(members, at, "with-its-vote");
  await members.restart(away ?? 0);
  await members.waitForAgreement();
}

function setAside(members: SimCluster, at: number): string[] {
  const { setAside: place } = members.paths(at);
  return existsSync(place) ? readdirSync(place) : [];
}

describe("a member with a damaged log tail", () => {
  it("rejoins as a voter under a new member ID", async () => {
    const members = await formed();
    const oldId = members.idOf(1);
    await members.stop(1);
    await createIndexAt(members, 0, "meanwhile");
    const log = join(members.paths(1).wal, readdirSync(members.paths(1).wal).sort()[0] ?? "");
    damageTail(members.paths(1));
    await members.restart(1);
    const newId = await comesBack(members, 1, oldId);
    const [place] = setAside(members, 1);
    expect(place).toMatch(/^\d{4}-.*Z-suspect-tail$/);
    const left = join(members.paths(1).setAside, place ?? "");
    expect(existsSync(join(left, "wal", log.slice(log.lastIndexOf("/") + 1)))).toBe(true);
    expect(readIdentity(createDisk(), left)?.memberId).toBe(oldId);
    expect(members.plane(1).local().state.indices.size).toBe(2);
    await votesAgain(members, 1);

    // It is an ordinary member now, whenever it starts again.
    await members.stop(1);
    await members.restart(1);
    await members.settle(members.joined(1));
    expect(members.idOf(1)).toBe(newId);
    await members.waitForAgreement();
    expect(setAside(members, 1)).toHaveLength(1);
  });

  it.each([false, true])(
    "recovers from damage to its last acknowledged write (host crashed: %s)",
    async (isRestarted) => {
      const members = await formed();
      await members.waitForAgreement();
      const oldId = members.idOf(1);
      await members.stop(1);
      damageLastBatch(members.paths(1));
      if (isRestarted) simulateUncleanReboot(members.paths(1));
      await members.leader([0, 2]);
      await members.restart(1);
      await comesBack(members, 1, oldId);
    },
  );

  it("recovers in a cluster that addresses its members by host name", async () => {
    const members = await formed({ named: true });
    const oldId = members.idOf(1);
    await members.stop(1);
    damageTail(members.paths(1));
    await members.leader([0, 2]);
    await members.restart(1);
    await comesBack(members, 1, oldId);
  });

  it("keeps its data while a majority of the members is damaged", async () => {
    const members = await formed();
    const ids = [members.idOf(1), members.idOf(2)];
    for (const at of [1, 2]) await members.stop(at);
    const restore = backUpDirectory(members.paths(2).directory);
    for (const at of [1, 2]) damageTail(members.paths(at));
    for (const at of [1, 2]) await members.restart(at);
    await members.until("both say several times that they wait", () => {
      return eventsNamed(members, "healing-waiting").length >= 4;
    });
    expect(String(eventsNamed(members, "healing-waiting")[0]?.["why"])).toMatch(/leader|responds/);
    for (const at of [1, 2]) expect(setAside(members, at)).toEqual([]);
    expect(await codeOf(members.settle(members.plane(1).propose(indexCreate("no"), caller)))).toBe(
      "no_leader",
    );
    // The remedy: restore undamaged copies until a majority is intact.
    await members.stop(2);
    restore();
    await members.restart(2);
    await members.settle(members.joined(2));
    await comesBack(members, 1, ids[0] ?? 0);
    expect(members.idOf(2)).toBe(ids[1]);
  });

  it.each([
    { what: "with an IP address", named: false, harm: damageTail },
    { what: "with a host name", named: true, harm: damageTail },
    { what: "with a damaged acknowledged write", named: false, harm: damageLastBatch },
  ])("exits without deleting files if it is the only member ($what)", async ({ named, harm }) => {
    const members = await formed({ size: 1, named });
    await members.stop(0);
    harm(members.paths(0));
    const before = readdirSync(members.paths(0).directory);
    await members.restart(0);
    const thrown: unknown = await members
      .settle(members.joined(0))
      .catch((error: unknown) => error);
    expect(thrown instanceof FatalError && thrown.exit).toBe(exitCode.dataRefused);
    expect(readdirSync(members.paths(0).directory)).toEqual(before);
    expect(readSuspicion(createDisk(), members.paths(0).directory)).toBeUndefined();
  });

  it("recovers from its peers even if it was once the only member", async () => {
    const members = await formed({ size: 1 });
    const oldId = members.idOf(0);
    for (const at of [1, 2]) {
      await members.startJoining(at);
      const peerAddress = members.addressOf(at);
      const admin = members.admin(0);
      const add = { kind: "add", peerAddress, suffrage: "voter" } as const;
      await members.settle(admin.administer(add, { budgetMs: 20_000 }));
      await members.until("it votes", () => votersAt(members, 0).length === at + 1);
    }
    await members.stop(0);
    damageTail(members.paths(0));
    await members.leader([1, 2]);
    await members.restart(0);
    await members.settle(members.joined(0));
    const newId = members.idOf(0);
    expect(newId).not.toBe(oldId);
    await members.until("it votes again", () => votersAt(members, 1).includes(newId));
    await members.waitForAgreement([0, 1, 2]);
  });

  it("resumes its recovery at the next start if it is stopped at any step", async () => {
    const members = await formed();
    const oldId = members.idOf(2);
    await members.stop(2);
    damageTail(members.paths(2));
    // Whatever stage it has reached after this many milliseconds.
    for (const ms of [1, 50, 300, 1100, 1500, 2500]) {
      await members.restart(2);
      const joined = members.joined(2).catch((error: unknown) => error);
      await members.pass(ms);
      await members.stop(2);
      await members.settle(joined);
    }
    await members.restart(2);
    await comesBack(members, 2, oldId);
    expect(setAside(members, 2)).toHaveLength(1);
  });
});

describe("members that are damaged one after another", () => {
  it("all recover under write load without losing an acknowledged write", async () => {
    const members = await formed({ seed: 7 });
    const written = new Set<string>();
    const keepWriting = async (at: number, name: string): Promise<void> => {
      await createIndexAt(members, at, name);
      written.add(name);
    };
    for (const round of [0, 1, 2, 3]) {
      const leader = await members.leader();
      const at = round % 2 === 0 ? leader : (members.others(leader)[0] ?? 0);
      const oldId = members.idOf(at);
      await members.stop(at);
      damageTail(members.paths(at));
      await members.leader(members.others(at));
      await members.restart(at);
      const seen = { isBack: false };
      const back = comesBackQuietly(members, at, oldId).then(() => {
        seen.isBack = true;
      });
      for (let n = 0; !seen.isBack; n += 1) {
        await keepWriting(members.others(at)[n % 2] ?? 0, `r${String(round)}-${String(n)}`);
        await members.pass(100);
      }
      await back;
    }
    await members.waitForAgreement();
    for (const at of members.founderIndexes) {
      const { indices } = members.plane(at).local().state;
      expect([...written].filter((name) => !indices.has(name))).toEqual([]);
    }
    expect(written.size).toBeGreaterThan(40);
  });
});

describe("a member with a suspected rollback of its data directory", () => {
  it("rejoins under a new ID after a peer detects the rollback", async () => {
    const members = await formed();
    await members.stop(1);
    const putBack = backUpDirectory(members.paths(1).directory);
    await members.restart(1);
    await members.settle(members.joined(1));
    await createIndexAt(members, 1, "forgotten-by-the-copy");
    await members.waitForAgreement();
    const oldId = members.idOf(1);
    await members.stop(1);
    putBack();
    // A heartbeat that arrives before the rejection would reveal the old copy in another way.
    members.network.drops = ({ to }) => to === oldId;
    await members.restart(1);
    await members.settle(members.joined(1));
    await members.until("it is stopped", () => members.fatal.length > 0);
    members.network.drops = undefined;
    const [fatal] = members.takeFatal();
    expect(fatal instanceof FatalError && fatal.exit).toBe(exitCode.temporary);
    expect(String(fatal)).toMatch(/boot-regress.*old copy/);
    const { directory } = members.paths(1);
    expect(readSuspicion(createDisk(), directory)?.reason).toBe("boot-regress");
    await members.stop(1);
    await members.restart(1);
    await comesBack(members, 1, oldId);
    await votesAgain(members, 1);
  });

  it("is still rejected by its peers after an operator deletes the rollback marker file", async () => {
    const members = await formed();
    await members.stop(1);
    const putBack = backUpDirectory(members.paths(1).directory);
    await members.restart(1);
    await members.settle(members.joined(1));
    await members.waitForAgreement();
    const oldId = members.idOf(1);
    await members.stop(1);
    putBack();
    for (let start = 0; start < 3; start += 1) {
      await members.restart(1);
      await members.settle(members.joined(1));
      await members.until("it is stopped", () => members.fatal.length > 0);
      members.takeFatal();
      await members.stop(1);
      rmSync(members.paths(1).suspect);
    }
    const suspicion = { reason: "boot-regress", detail: "as it would have been" } as const;
    writeSuspicion(createDisk(), members.paths(1).directory, suspicion);
    await members.restart(1);
    await comesBack(members, 1, oldId);
  });

  it("rejoins under a new ID if its restart counter is damaged", async () => {
    const members = await formed();
    const oldId = members.idOf(1);
    await members.stop(1);
    flipBit(members.paths(1).boots, 30);
    await members.restart(1);
    await comesBack(members, 1, oldId);
    expect(setAside(members, 1)[0]).toMatch(/boots-damaged$/);
  });

  it("exits with a fatal error if it cannot record the suspicion on disk", async () => {
    const members = await formed();
    const { suspect } = members.paths(2);
    mkdirSync(`${suspect}.tmp`);
    members.transport(2).handlers.onRefused(members.idOf(0), "bootRegress", "");
    const [fatal] = members.takeFatal();
    expect(fatal instanceof FatalError && fatal.exit).toBe(exitCode.dataRefused);
    expect(String(fatal)).toContain(suspect);
  });
});

describe("the check for diverged cluster state", () => {
  async function alter(members: SimCluster, at: number): Promise<void> {
    await members.stop(at);
    await alterStoredState(members.paths(at), indexCreate("from-nowhere"));
    await members.restart(at);
    await members.settle(members.joined(at));
  }

  it("makes a diverged follower stop serving until its data is restored from its peers", async () => {
    const members = await formed();
    const leader = await members.leader();
    const at = members.others(leader)[0] ?? 0;
    const oldId = members.idOf(at);
    await alter(members, at);
    await members.until("it is stopped", () => members.fatal.length > 0);
    const plane = members.plane(at);
    const call = { budgetMs: 1000 };
    const refused = [
      codeOf(plane.read("local", call)),
      codeOf(plane.read("linearizable", call)),
      codeOf(plane.propose(indexCreate("no"), caller)),
    ];
    expect(await members.settle(Promise.all(refused))).toEqual([
      "stopping",
      "stopping",
      "stopping",
    ]);
    // The locally readable state is the same as before it joined: health is not good.
    expect(plane.local().state.indices.size).toBe(0);
    expect(plane.leader().nodeId).toBe("");
    const [fatal] = members.takeFatal();
    expect(fatal instanceof FatalError && fatal.exit).toBe(exitCode.temporary);
    expect(String(fatal)).toMatch(/state-diverged.*hashes to/);
    await members.stop(at);
    await members.restart(at);
    await comesBack(members, at, oldId);
    expect(members.plane(at).local().state.indices.size).toBe(1);
    await votesAgain(members, at);
  });

  it("makes a diverged leader transfer leadership before shutting down", async () => {
    const members = await formed();
    const at = members.others(await members.leader())[0] ?? 0;
    const oldId = members.idOf(at);
    await members.stop(at);
    await alterStoredState(members.paths(at), indexCreate("from-nowhere"));
    await members.restart(at);
    await members.settle(members.joined(at));
    // Before the first reports are compared.
    const leader = members.founderIndexes.find((one) => members.plane(one).leader().isSelf) ?? 0;
    members
      .transport(leader)
      .handlers.onMessages([
        { kind: "transferLeader", from: oldId, to: members.idOf(leader), term: 0 } as never,
      ]);
    await members.until("the wrong one leads", () => members.status(at).role === "leader");
    const { epoch } = members.plane(at).leader();
    await members.until("it is stopped", () => members.fatal.length > 0);
    expect(members.status(at).role).not.toBe("leader");
    const next = members.others(at).find((one) => members.plane(one).leader().isSelf);
    expect(next).toBeDefined();
    expect(members.plane(next ?? 0).leader().epoch).toBeGreaterThan(epoch);
    members.takeFatal();
    await members.stop(at);
    await members.restart(at);
    await comesBack(members, at, oldId);
  });

  it("logs the difference but stops no member if no state hash has a majority", async () => {
    const members = await formed();
    const at = members.others(await members.leader())[0] ?? 0;
    const third = members.others(at).find((one) => !members.plane(one).leader().isSelf) ?? 0;
    await members.stop(third);
    await alter(members, at);
    await members.pass(10_000);
    expect(members.fatal).toEqual([]);
    expect(eventsNamed(members, "states-differ").length).toBeGreaterThan(0);
    expect(members.status(at).selfCheck.differingMembersCount).toBe(1);
    // The third one decides when it is back.
    await members.restart(third);
    await members.until("it is stopped", () => members.fatal.length > 0);
    expect(members.takeFatal()).toHaveLength(1);
  });

  it("raises no false alarm during writes, partitions and snapshots", async () => {
    const snapshot = { entriesCount: 20, logBytes: 2 ** 30, trailingEntries: 5 };
    const members = await formed({ snapshot });
    for (let round = 0; round < 30; round += 1) {
      const at = round % 3;
      if (round % 7 === 0) members.isolate((at + 1) % 3);
      const names = Array.from({ length: 8 }, (_, n) => `i-${String(round)}-${String(n)}`);
      const calls = names.map((name) => members.plane(at).propose(indexCreate(name), caller));
      const settled = Promise.allSettled(calls);
      await members.pass(700);
      members.network.heal();
      await members.settle(settled);
    }
    await members.waitForAgreement();
    await members.pass(3000);
    expect(members.fatal).toEqual([]);
    expect(eventsNamed(members, "states-differ")).toEqual([]);
    for (const at of members.founderIndexes) {
      expect(members.status(at).selfCheck.differingMembersCount).toBe(0);
    }
  });
});

describe("a member whose host rebooted without a clean shutdown", () => {
  it("rebuilds its state from the log instead of trusting its state database", async () => {
    const members = await formed();
    await members.stop(1);
    await alterStoredState(members.paths(1), indexCreate("lost-by-the-power-cut"));
    simulateUncleanReboot(members.paths(1));
    await members.restart(1);
    await members.settle(members.joined(1));
    const [rebuilt] = eventsNamed(members, "state-rebuild");
    expect(rebuilt?.["reason"]).toMatch(/machine restarted while the store was in use/);
    await members.waitForAgreement();
    expect(members.plane(1).local().state.indices.has("lost-by-the-power-cut")).toBe(false);
    await members.pass(3000);
    expect(members.fatal).toEqual([]);
  });
});

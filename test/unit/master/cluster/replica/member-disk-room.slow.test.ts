/** Tests members whose disks fill up and are freed again during calls. */
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { Proposed } from "../../../../../src/master/cluster/control-plane.js";
import { codeOf, RecordingSink } from "../../../../integration/contract/control-plane.suite.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const caller = { origin: "test", budgetMs: 8000 } as const;
const lowBytes = 512 * 1024;

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

async function formed(size = 3): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size });
  // The first report of every member has arrived.
  await cluster.pass(2500);
  return cluster;
}

function write(members: SimCluster, at: number, name: string): Promise<Proposed> {
  return members.settle(members.plane(at).propose(indexCreate(name), caller));
}

async function refusalOf(members: SimCluster, at: number, name: string): Promise<MasterError> {
  const thrown: unknown = await write(members, at, name).catch((error: unknown) => error);
  if (thrown instanceof MasterError) return thrown;
  throw new Error("the write was not refused");
}

function read(members: SimCluster, at: number): Promise<unknown> {
  return members.settle(members.plane(at).read("linearizable", { budgetMs: 8000 }));
}

function followersOf(members: SimCluster, leader: number): [number, number] {
  const [a, b] = members.others(leader);
  return [assertDefined(a, "a follower"), assertDefined(b, "another follower")];
}

describe("low disk space", () => {
  it("a leader that is low on space steps down without failing any write", async () => {
    const members = await formed();
    const leader = await members.leader();
    members.freeBytes.set(leader, lowBytes - 1);
    const others = members.others(leader);
    const [writer] = followersOf(members, leader);
    for (let n = 0; !others.some((at) => members.plane(at).leader().isSelf); n += 1) {
      expect((await write(members, writer, `i-${String(n)}`)).result.ok).toBe(true);
      await members.pass(20);
    }
    expect(members.status(leader).selfCheck).toMatchObject({ diskLow: true });
    expect(members.status(leader).role).toBe("follower");
    for (const at of others) {
      expect((await write(members, at, `late-${String(at)}`)).result.ok).toBe(true);
    }
  });

  it("a follower that is low on space stops appending entries until space is freed", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [full, other] = followersOf(members, leader);
    const watcher = new RecordingSink();
    members.plane(full).watch(undefined, watcher);
    members.freeBytes.set(full, lowBytes - 1);
    await members.pass(2000);
    // A watch would receive nothing from now on, so it moves to another member.
    expect(watcher.got).toEqual(["end"]);
    expect(() => members.plane(full).watch(undefined, new RecordingSink())).toThrow("use another");
    const before = members.status(full).lastLogIndex;
    for (let n = 0; n < 20; n += 1) await write(members, other, `i-${String(n)}`);
    await members.pass(3000);
    expect(members.status(full).lastLogIndex).toBe(before);
    expect(members.status(full).selfCheck.droppedAppendsCount).toBeGreaterThan(0);
    // Its own callers would never learn the outcome of their writes. Other members can accept them.
    const refusal = await refusalOf(members, full, "never");
    expect(refusal.code).toBe("falling_behind");
    expect(refusal.message).toContain(members.paths(full).directory);
    // Its readers do not wait either: it reports at once that it is behind.
    expect(members.status(full).selfCheck.fallsBehind).toBe(true);
    const known = members.admin(other).known()?.members ?? [];
    expect(known.filter(({ diskLow }) => diskLow).map((one) => one.memberId)).toEqual([
      members.idOf(full),
    ]);
    const sinceMs = members.clock.monotonicMs();
    expect(await codeOf(read(members, full))).toBe("falling_behind");
    expect(members.clock.monotonicMs() - sinceMs).toBeLessThan(100);
    // It still votes and confirms: without its answer there would be no leader left.
    members.isolate(other);
    expect(await read(members, leader)).toBeDefined();
    expect(members.status(leader).role).toBe("leader");
    members.network.heal();
    members.freeBytes.delete(full);
    await members.waitForAgreement();
    await members.pass(2000);
    expect(members.status(full).selfCheck.diskLow).toBe(false);
    expect((await write(members, full, "after")).result.ok).toBe(true);
    expect(await read(members, full)).toBeDefined();
  });

  it.each(["the leader", "the other follower"])(
    "the cluster stays available if one follower is low on space and %s dies",
    async (who) => {
      const members = await formed();
      const leader = await members.leader();
      const [full, other] = followersOf(members, leader);
      members.freeBytes.set(full, lowBytes - 1);
      await members.pass(2000);
      await write(members, other, "before");
      const [dies, stays] = who === "the leader" ? [leader, other] : [other, leader];
      await members.stop(dies);
      // Its disk report is outdated by then.
      await members.pass(10_000);
      for (const at of [stays, full]) {
        expect((await write(members, at, `after-${String(at)}`)).result.ok).toBe(true);
        expect(await read(members, at)).toBeDefined();
      }
    },
  );

  it("a follower that runs low on space fails its pending reads and writes", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [full] = followersOf(members, leader);
    const fullId = members.idOf(full);
    // Nothing reaches it, so what it has forwarded is applied everywhere else.
    members.network.drops = ({ kind, to }) => kind === "append" && to === fullId;
    const patient = { origin: "test", budgetMs: undefined };
    const call = codeOf(members.plane(full).propose(indexCreate("waits"), patient));
    await members.pass(500);
    const asked = codeOf(members.plane(full).read("linearizable", { budgetMs: undefined }));
    members.freeBytes.set(full, lowBytes - 1);
    expect(await members.settle(call)).toBe("leader_lost");
    expect(await members.settle(asked)).toBe("falling_behind");
    expect(members.plane(leader).local().state.indices.has("waits")).toBe(true);
  });

  it("writes fail, but reads and elections work, if most members are low on space", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [a, b] = followersOf(members, leader);
    for (const at of [a, b]) members.freeBytes.set(at, lowBytes - 1);
    await members.pass(4000);
    for (const at of members.founderIndexes) {
      const refusal = await refusalOf(members, at, "never");
      expect(refusal.code).toBe("overloaded");
      for (const full of [a, b]) expect(refusal.message).toContain(String(members.idOf(full)));
      expect(refusal.message).toContain(String(lowBytes * 1.5));
      expect(await read(members, at)).toBeDefined();
    }
    // A new leader's first entry gets through, and with it reads.
    await members.stop(leader);
    const next = await members.leader([a, b]);
    expect(await read(members, next)).toBeDefined();
    const refusal = await refusalOf(members, next, "never");
    expect(refusal.message).toContain(members.paths(next).directory);
    expect(refusal.message).toContain(`${String(lowBytes - 1)} bytes are free`);

    await members.restart(leader);
    for (const at of [a, b]) members.freeBytes.set(at, lowBytes * 2);
    await members.pass(8000);
    for (const at of members.founderIndexes) await write(members, at, `i-${String(at)}`);
    await members.waitForAgreement();
    expect(members.plane(next).local().state.indices.size).toBe(3);
  });

  it("writes resume once a majority of the members has free space again", async () => {
    const members = await formed();
    const leader = await members.leader();
    for (const at of members.founderIndexes) members.freeBytes.set(at, lowBytes - 1);
    await members.pass(4000);
    expect(await codeOf(write(members, leader, "never"))).toBe("overloaded");
    const [a, b] = followersOf(members, await members.leader());
    for (const at of [a, b]) members.freeBytes.delete(at);
    await members.until("one with room leads", () => {
      return [a, b].some((at) => members.plane(at).leader().isSelf);
    });
    expect((await write(members, a, "again")).result.ok).toBe(true);
  });

  it("writes fail, but reads work, if the only member is low on space", async () => {
    const members = await formed(1);
    await write(members, 0, "before");
    members.freeBytes.set(0, lowBytes - 1);
    await members.pass(2000);
    expect((await refusalOf(members, 0, "never")).message).toContain(members.paths(0).directory);
    expect(await read(members, 0)).toBeDefined();
    // Writes resume only when the free space is well above the threshold.
    members.freeBytes.set(0, lowBytes + 1);
    await members.pass(2000);
    expect(await codeOf(write(members, 0, "never"))).toBe("overloaded");
    members.freeBytes.set(0, lowBytes * 1.5);
    await members.pass(2000);
    expect((await write(members, 0, "after")).result.ok).toBe(true);
  });

  it("writes fail, but reads work, if both followers have almost no space left", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [a, b] = followersOf(members, leader);
    for (const at of [a, b]) members.freeBytes.set(at, lowBytes / 2 - 1);
    await members.pass(2000);
    const before = members.status(a).lastLogIndex;
    expect(await codeOf(write(members, leader, "never"))).toBe("overloaded");
    expect(members.status(a).lastLogIndex).toBe(before);
    expect(await read(members, leader)).toBeDefined();
  });
});

describe("a follower with a nearly full disk", () => {
  it.each(["leader", "other follower"])(
    "rejoins the write quorum within 500 ms after the %s stops",
    async (gone) => {
      const members = await formed();
      const leader = await members.leader();
      const [full, other] = followersOf(members, leader);
      members.freeBytes.set(full, lowBytes - 1);
      await members.pass(2000);
      const [dies, stays] = gone === "leader" ? [leader, other] : [other, leader];
      await members.stop(dies);
      const sinceMs = members.clock.monotonicMs();
      expect((await write(members, stays, "after")).result.ok).toBe(true);
      expect(members.clock.monotonicMs() - sinceMs).toBeLessThan(500);
    },
  );

  it("no longer counts toward the write quorum once its disk becomes critically full", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [full, other] = followersOf(members, leader);
    members.freeBytes.set(full, lowBytes - 1);
    await members.stop(other);
    await members.pass(3000);
    expect((await write(members, leader, "low")).result.ok).toBe(true);
    members.freeBytes.set(full, lowBytes / 2 - 1);
    await members.pass(3000);
    const { code, message } = await refusalOf(members, leader, "critical");
    expect(code).toBe("overloaded");
    expect(message).toContain(`the disks of members ${String(members.idOf(full))} are`);
  });

  it("is not chosen as the next leader while another member has free space", async () => {
    const members = await formed();
    const leader = await members.leader();
    for (const full of members.others(leader)) {
      members.freeBytes.set(full, lowBytes - 1);
      await members.pass(3000);
      await members.settle(members.member(leader).handOver(5000));
      expect(await members.leader()).not.toBe(full);
      members.freeBytes.delete(full);
      await members.pass(3000);
      const back = { kind: "transfer", memberId: members.idOf(leader) } as const;
      await members.settle(members.admin(full).administer(back, { budgetMs: 5000 }));
    }
  });

  it("does not make writes fail after the leader stops and a new one is elected", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [full, other] = followersOf(members, leader);
    members.freeBytes.set(full, lowBytes - 1);
    await members.pass(2000);
    members.pause(other);
    await members.stop(leader);
    await members.pass(200);
    members.resume(other);
    await members.leader([full, other]);
    for (let n = 0; n < 5; n += 1) {
      expect((await write(members, other, `i-${String(n)}`)).result.ok).toBe(true);
    }
  });
});

it("writes fail with the error falling_behind when the leader runs low on disk space", async () => {
  const members = await formed();
  const leader = await members.leader();
  const codes = new Set<string>();
  let n = 0;
  const writer = async (): Promise<void> => {
    while (!codes.has("falling_behind")) {
      n += 1;
      codes.add(await codeOf(members.plane(leader).propose(indexCreate(`i-${String(n)}`), caller)));
    }
  };
  const writers = Array.from({ length: 8 }, writer);
  await members.pass(300);
  members.freeBytes.set(leader, lowBytes - 1);
  await members.settle(Promise.all(writers));
  expect([...codes]).toEqual(["none", "falling_behind"]);
});

/**
 * Snapshots from end to end: taken, offered, pulled, verified, installed, restarted from; and a
 * member started again from each of the things its disk may still hold.
 */
import { rmSync } from "node:fs";
import { afterEach, describe, expect, it, vi } from "vitest";

import { RollingHash } from "../../../../../src/master/cluster/machine/rolling-hash.js";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { SnapshotStore } from "../../../../../src/master/storage/snapshot/snapshot-store.js";
import { RecordingSink, codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { SimCluster, type SimClusterOptions } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const caller = { origin: "test", budgetMs: 8000 } as const;
const often = { entriesCount: 20, logBytes: 2 ** 30, trailingEntries: 5 };

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

async function formed(options: Partial<SimClusterOptions> = {}): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size: 3, snapshot: often, ...options });
  return cluster;
}

async function write(members: SimCluster, at: number, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const call = members.plane(at).propose(indexCreate(name), caller);
    expect((await members.settle(call)).result.ok).toBe(true);
  }
}

function names(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, n) => `${prefix}-${String(n)}`);
}

function taken(members: SimCluster): number {
  return members.logFields.filter(({ event }) => event === "snapshot-taken").length;
}

/** Writes with `cut` away until its log alone cannot be brought up to date. */
async function leaveBehind(members: SimCluster, cut: number): Promise<number> {
  members.isolate(cut);
  const leader = await members.leader(members.others(cut));
  const before = taken(members);
  for (let batch = 0; taken(members) < before + 4; batch += 1) {
    await write(members, leader, names(`away-${String(batch)}`, 10));
  }
  return leader;
}

async function pickFollower(members: SimCluster): Promise<number> {
  return assertDefined(members.others(await members.leader())[0], "there is a follower");
}

describe("a member that restarts frequently", () => {
  it("counts the entries from before each restart toward its snapshot threshold", async () => {
    const members = await formed({ size: 1, snapshot: { ...often, entriesCount: 50 } });
    for (let start = 0; start < 4; start += 1) {
      await write(members, 0, names(`start-${String(start)}`, 15));
      await members.stop(0);
      await members.restart(0);
      await members.leader();
    }
    expect(taken(members)).toBe(1);
  });
});

describe("a member that is behind the leader's compacted log", () => {
  it("sends its watchers a single snapshot when it catches up", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    await write(members, cut, names("both", 3));
    const sink = new RecordingSink();
    members.plane(cut).watch(undefined, sink);
    const from = members.plane(cut).local().state.version;
    const leader = await leaveBehind(members, cut);
    members.network.heal();
    await members.waitForAgreement();
    await write(members, leader, ["after"]);
    await members.waitForAgreement();
    expect(members.network.snapshotFetchCount).toBeGreaterThan(0);
    const snapshots = sink.got.filter((one) => one.startsWith("="));
    expect(snapshots).toHaveLength(1);
    expect(sink.versions[0]).toBeGreaterThan(from + 1);
    const first = sink.versions[0] ?? 0;
    const last = members.plane(leader).local().state.version;
    expect(sink.versions).toEqual(Array.from({ length: last - first + 1 }, (_, n) => first + n));
  });

  it("can restart from the snapshot that it received from the leader", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    const leader = await leaveBehind(members, cut);
    members.network.heal();
    await members.waitForAgreement();
    await members.stop(cut);
    await write(members, leader, names("down", 3));
    await members.restart(cut);
    await members.waitForAgreement();
    await write(members, cut, ["up"]);
    await members.waitForAgreement();
  });

  it("retries an interrupted snapshot download until it succeeds", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    await leaveBehind(members, cut);
    let breaks = 3;
    members.network.breaksSnapshot = () => {
      breaks -= 1;
      return breaks >= 0;
    };
    members.network.heal();
    await members.waitForAgreement();
    expect(members.network.snapshotFetchCount).toBeGreaterThan(3);
    const failed = members.logFields.filter(({ event }) => event === "snapshot-fetch-failed");
    expect(failed.length).toBeGreaterThanOrEqual(3);
  });

  it("catches up although its acknowledgements of the snapshot are lost", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    const leader = await leaveBehind(members, cut);
    const cutId = members.status(cut).memberId;
    members.network.heal();
    let lost = 0;
    members.network.drops = (message) => {
      const answers = message.kind === "appendResponse" && message.from === cutId;
      const installed = members.logFields.some(({ event }) => event === "test-installed");
      if (!answers || installed || members.network.snapshotFetchCount === 0) return false;
      lost += 1;
      return members.plane(cut).local().state.version > 40 && lost < 50;
    };
    await members.until("the snapshot is in", () => {
      const applied = members.plane(cut).local().state.version;
      return applied > 40 && lost > 0;
    });
    await members.pass(200);
    members.network.drops = undefined;
    await write(members, leader, ["after"]);
    await members.waitForAgreement();
  });

  it("installs a snapshot although the leader changes during the download", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    const leader = await leaveBehind(members, cut);
    const [next] = members.others(leader).filter((at) => at !== cut);
    const transport = members.transport(cut);
    const fetch = transport.fetchSnapshot.bind(transport);
    transport.fetchSnapshot = async function* (from, id) {
      yield* fetch(from, id);
      await new Promise<void>((resolve) => members.clock.after(2000, resolve));
    };
    members.network.heal();
    await members.until("it is on its way", () => members.network.snapshotFetchCount > 0);
    const heir = members.idOf(assertDefined(next, "one that did not lag"));
    const transfer = { kind: "transfer", memberId: heir } as const;
    await members.settle(members.admin(leader).administer(transfer, { budgetMs: 5000 }));
    await members.waitForAgreement();
    expect(members.network.snapshotFetchCount).toBe(1);
  });

  it("answers all waiting client writes when it catches up", async () => {
    const members = await formed();
    const leader = await members.leader();
    const cut = assertDefined(members.others(leader)[0], "there is a follower");
    await write(members, cut, ["before"]);
    members.isolate(cut);
    const calls = names("hidden", 5).map((name) =>
      codeOf(members.plane(cut).propose(indexCreate(name), { origin: "t", budgetMs: 60_000 })),
    );
    const taking = await leaveBehind(members, cut);
    members.network.heal();
    const codes = await members.settle(Promise.all(calls));
    for (const code of codes) expect(["none", "leader_lost"]).toContain(code);
    await members.waitForAgreement();
    const held = members.plane(taking).local().state.indices;
    for (const [n, code] of codes.entries()) {
      if (code === "none") expect(held.get(`hidden-${String(n)}`)).toBeDefined();
    }
  });

  it("returns a lost-leader error for a client write that was compacted into a snapshot", async () => {
    const members = await formed();
    const leader = await members.leader();
    const cut = assertDefined(members.others(leader)[0], "there is a follower");
    await write(members, cut, ["before"]);
    const cutId = members.status(cut).memberId;
    // The request arrives, the log does not.
    members.network.drops = (message) => message.to === cutId && message.kind === "append";
    const call = members.plane(cut).propose(indexCreate("mine"), { ...caller, budgetMs: 60_000 });
    const code = codeOf(call);
    await members.until("it is in", () => members.plane(leader).local().state.indices.has("mine"));
    await leaveBehind(members, cut);
    members.network.drops = undefined;
    members.network.heal();
    expect(await members.settle(code)).toBe("leader_lost");
    await members.waitForAgreement();
    expect(members.plane(cut).local().state.indices.has("mine")).toBe(true);
  });
});

describe("a restarted member", () => {
  async function stopped(): Promise<{ members: SimCluster; at: number; leader: number }> {
    const members = await formed();
    const at = await pickFollower(members);
    for (let batch = 0; taken(members) < 12; batch += 1) {
      await write(members, at, names(`kept-${String(batch)}`, 10));
    }
    await members.waitForAgreement();
    await members.stop(at);
    const leader = await members.leader();
    await write(members, leader, names("more", 3));
    return { members, at, leader };
  }

  it("loads the cluster state from its state database without rebuilding it", async () => {
    const { members, at } = await stopped();
    await members.restart(at);
    await members.waitForAgreement();
    expect(members.logFields.some(({ event }) => event === "state-rebuild")).toBe(false);
  });

  it("recovers from snapshot and log if its state database was deleted", async () => {
    const { members, at } = await stopped();
    rmSync(members.paths(at).state, { recursive: true });
    await members.restart(at);
    await members.waitForAgreement();
    await write(members, at, ["after"]);
    await members.waitForAgreement();
  });

  it("recovers from snapshot and log if its state database is damaged", async () => {
    const { members, at } = await stopped();
    rmSync(`${members.paths(at).state}/current`);
    await members.restart(at);
    await members.waitForAgreement();
    expect(members.logFields.some(({ event }) => event === "state-rebuild")).toBe(true);
  });

  it("fails to start if the snapshot that precedes its log is missing", async () => {
    const { members, at } = await stopped();
    rmSync(members.paths(at).snapshots, { recursive: true });
    await members.restart(at);
    const failed = members.joined(at).then(
      () => "joined",
      (thrown: unknown) => String(thrown),
    );
    expect(await members.settle(failed)).toContain("no snapshot reaches that far");
  });

  it("recovers from the log alone if the log was never compacted", async () => {
    const members = await formed({ snapshot: { entriesCount: 1000, logBytes: 2 ** 30 } });
    const at = await pickFollower(members);
    await write(members, at, names("kept", 30));
    await members.stop(at);
    rmSync(members.paths(at).state, { recursive: true });
    rmSync(members.paths(at).snapshots, { recursive: true });
    await members.restart(at);
    await members.waitForAgreement();
    expect(members.plane(at).local().state.indices.size).toBe(30);
  });

  it("recovers if it had downloaded a snapshot but not yet recorded it in the log", async () => {
    const members = await formed();
    const cut = await pickFollower(members);
    await write(members, cut, names("both", 3));
    await members.stop(cut);
    const leader = await leaveBehindStopped(members, cut);
    await copySnapshot(members, { from: leader, to: cut });
    await members.restart(cut);
    await members.waitForAgreement();
    await write(members, cut, ["after"]);
    await members.waitForAgreement();
  });

  it("keeps all acknowledged writes if all members restart at once", async () => {
    const members = await formed();
    const leader = await members.leader();
    await write(members, leader, names("kept", 45));
    await members.waitForAgreement();
    const { stateHash } = members.status(leader);
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of members.founderIndexes) await members.restart(at);
    await members.leader();
    await members.waitForAgreement();
    expect(members.founderIndexes.map((at) => members.status(at).stateHash)).toEqual(
      members.founderIndexes.map(() => stateHash),
    );
  });
});

async function leaveBehindStopped(members: SimCluster, cut: number): Promise<number> {
  const leader = await members.leader(members.others(cut));
  const before = taken(members);
  for (let batch = 0; taken(members) < before + 4; batch += 1) {
    await write(members, leader, names(`away-${String(batch)}`, 10));
  }
  return leader;
}

/** Puts the newest snapshot of one member onto the disk of another, as a finished pull does. */
async function copySnapshot(
  members: SimCluster,
  between: { readonly from: number; readonly to: number },
): Promise<void> {
  const clusterUuid = members.member(between.from).clusterUuid;
  const open = (at: number): SnapshotStore =>
    new SnapshotStore({ disk: createDisk(), directory: members.paths(at).snapshots, clusterUuid });
  const source = open(between.from);
  const newest = assertDefined(source.list()[0], "there is a snapshot");
  const writer = open(between.to).receive(newest.id);
  for (let offset = 0; offset < newest.bytes;) {
    const { bytes } = await source.readChunkAt(newest.id, offset);
    await writer.write(bytes);
    offset += bytes.byteLength;
  }
  await writer.finish();
}

it("a member's status computes the state hash only when the hash field is read", async () => {
  const members = await formed();
  const leader = await members.leader();
  await write(members, leader, ["one"]);
  const hashAt = vi.spyOn(RollingHash.prototype, "hashAt");
  try {
    const status = members.status(leader);
    expect(hashAt).not.toHaveBeenCalled();
    expect(status.stateHash).toMatch(/^[\da-f]{32}$/);
    expect(hashAt).toHaveBeenCalledOnce();
  } finally {
    hashAt.mockRestore();
  }
});

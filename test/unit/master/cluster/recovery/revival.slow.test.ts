/** Clusters that lost the data of most voters restart from the data of one member. */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { exitCode } from "../../../../../src/common/base/errors.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { revive as reviveDirectory } from "../../../../../src/cli/cluster/revive.js";
import { foundingDirectory } from "../../../../../src/master/cluster/machine/member-directory.js";
import type { ProbedAddress } from "../../../../../src/master/cluster/raft-backend/recovery/probe-peers.js";
import { revivalGapCount } from "../../../../../src/common/base/unused-numbers.js";
import type {
  MemberOptions,
  OpenDeps,
} from "../../../../../src/master/cluster/raft-backend/member-options.js";
import {
  decideRevival,
  reviveCluster,
} from "../../../../../src/master/cluster/raft-backend/recovery/revival.js";
import type { Entry } from "../../../../../src/master/raft/types.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import {
  dataPaths,
  prepareDataDirectory,
  readBootstrapRecord,
  readIdentity,
  writeBootstrapRecord,
  writeIdentity,
} from "../../../../../src/master/storage/data-directory.js";
import { verifyWal } from "../../../../../src/master/storage/inspect.js";
import { openLevel } from "../../../../../src/common/host/level-key-value.js";
import { sectorBytes } from "../../../../../src/master/storage/limits.js";
import {
  finishIdentityReplacement,
  planRevival,
  readOfflineMemberData,
} from "../../../../../src/master/storage/set-aside.js";
import { SnapshotStore } from "../../../../../src/master/storage/snapshot/snapshot-store.js";
import { encodeAppend } from "../../../../../src/master/storage/wal/record.js";
import { openLog } from "../../../../../src/master/storage/wal/recovery.js";
import type { PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import { RecordedTerminal } from "../../../../support/cli/recorded-terminal.js";
import {
  damageTail,
  simulateUncleanReboot,
  flipBit,
  logEnd,
} from "../../../../support/cluster/damage.js";
import {
  initWithoutSpares,
  votersAt,
  createIndexAt,
} from "../../../../support/cluster/member-operations.js";
import { SimCluster, type SimClusterOptions } from "../../../../support/cluster/sim-cluster.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { crashStyles, type MemoryDisk } from "../../../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../../../support/storage/memory-key-value.js";
import { bootedDisk } from "../../../../support/storage/storage-workload.js";
import { openBlockingLog } from "../../../../support/storage/wal-fixtures.js";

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

function namesAt(members: SimCluster, at: number): string[] {
  return [...members.plane(at).local().state.indices.keys()].sort();
}

let nextId = 1_000_000;

/** Runs an operator's command on the machine of a stopped member. */
async function revive(
  members: SimCluster,
  at: number,
  acceptDataLoss = true,
  owner?: string,
): Promise<{ code: number; said: string }> {
  const terminal = new RecordedTerminal();
  const code = await reviveDirectory(
    { path: members.paths(at).directory, acceptDataLoss },
    {
      disk: createDisk(),
      openKeyValue: openLevel,
      terminal,
      otherOwner: () => owner,
      newId: () => (nextId += 1),
      nowMs: () => 1,
    },
  );
  return { code, said: [...terminal.stdout, ...terminal.stderr].join("\n") };
}

/** Every file with its length and time of change. */
function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .sort()
    .map((name) => {
      const { size, mtimeMs } = statSync(join(directory, name));
      return `${name} ${String(size)} ${String(mtimeMs)}`;
    });
}

async function allVoteAgain(members: SimCluster, those = members.founderIndexes): Promise<void> {
  for (const at of those) await members.settle(members.joined(at));
  await members.until("all vote", () =>
    those.every((at) => {
      const voters = votersAt(members, at);
      return voters.length === those.length && those.every((m) => voters.includes(members.idOf(m)));
    }),
  );
  await members.waitForAgreement(those);
}

const timeout = 60_000;

describe("the `cluster revive` command", () => {
  it("reports a missing data directory instead of creating it", async () => {
    cluster = SimCluster.create({ size: 1 });
    const { directory } = cluster.paths(0);
    expect(await revive(cluster, 0)).toEqual({
      code: 1,
      said: `quidditch-admin: the directory ${directory} does not exist. Correct the path: it must be the data_dir of a stopped master`,
    });
    expect(existsSync(directory)).toBe(false);
  });

  it("hints that the state may be stored in Kubernetes if the data directory is empty", async () => {
    cluster = SimCluster.create({ size: 1 });
    mkdirSync(cluster.paths(0).directory);
    const { code, said } = await revive(cluster, 0);
    expect(code).toBe(1);
    expect(said).toMatch(/is not the data directory of a member; .* Kubernetes mode/);
  });
});

describe("disaster recovery after most members' logs are damaged", { timeout }, () => {
  it("rebuilds the whole cluster from the one intact member", async () => {
    const members = await formed();
    await members.waitForAgreement();
    const { version } = members.plane(0).local().state;
    const ids = members.founderIndexes.map((at) => members.idOf(at));
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of [1, 2]) damageTail(members.paths(at));
    for (const at of [1, 2]) await members.restart(at);
    const before = filesBelow(members.paths(0).directory);
    for (const acceptDataLoss of [false, true]) {
      const { code, said } = await revive(members, 0, acceptDataLoss, "quidditch");
      expect(code).toBe(1);
      expect(said).toContain("runuser -u quidditch -- quidditch-admin cluster revive /");
    }
    expect(filesBelow(members.paths(0).directory)).toEqual(before);
    const asked = await revive(members, 0, false);
    expect(asked.code).toBe(exitCode.clean);
    expect(asked.said).toMatch(/term \d+, position \d+/);
    expect(asked.said).toMatch(
      /Nothing was changed\. .* repeat this command with --accept-data-loss\.$/,
    );
    const done = await revive(members, 0);
    expect(done.code).toBe(exitCode.clean);
    expect(done.said).toMatch(/^Moved the old data to .*set-aside/m);
    for (const { said } of [asked, done]) {
      expect(said).toContain("Stop all other members first");
    }
    const decided = readIdentity(createDisk(), members.paths(0).directory);
    for (const acceptDataLoss of [false, true]) {
      const again = await revive(members, 0, acceptDataLoss);
      expect(again.code).toBe(exitCode.clean);
      expect(again.said).toContain("is already prepared. Start the member.");
    }
    expect(readIdentity(createDisk(), members.paths(0).directory)).toEqual(decided);
    await members.restart(0);
    await allVoteAgain(members);
    for (const at of members.founderIndexes) {
      expect(ids).not.toContain(members.idOf(at));
      expect(namesAt(members, at)).toEqual(["first"]);
    }
    // Whatever a watcher saw of the lost versions, it does not take new ones for them.
    expect(members.plane(1).local().state.version).toBeGreaterThan(version + 1_000_000);
    await createIndexAt(members, 2, "second");
    for (const at of members.founderIndexes) {
      await members.stop(at);
      await members.leader(members.others(at));
      await members.restart(at);
      await allVoteAgain(members);
      expect(namesAt(members, at)).toEqual(["first", "second"]);
    }
  });

  it("can use a damaged member that has more data than the intact one", async () => {
    const members = await formed({ snapshot: { entriesCount: 5, logBytes: 2 ** 30 } });
    const trusted = members.idOf(0);
    await members.stop(0);
    await members.leader([1, 2]);
    for (let n = 0; n < 12; n += 1) await createIndexAt(members, 1, `more-${String(n)}`);
    await members.waitForAgreement([1, 2]);
    for (const at of [1, 2]) await members.stop(at);
    for (const at of [1, 2]) damageTail(members.paths(at));
    await revive(members, 1);
    for (const at of [0, 1, 2]) await members.restart(at);
    await allVoteAgain(members);
    expect(members.idOf(0)).not.toBe(trusted);
    for (const at of members.founderIndexes) expect(namesAt(members, at)).toHaveLength(13);
  });

  it("archives a rejoining member's log that is longer than the recovered log", async () => {
    const members = await formed();
    await members.waitForAgreement();
    await members.stop(2);
    await members.leader([0, 1]);
    for (let n = 0; n < 20; n += 1) await createIndexAt(members, 0, `lost-${String(n)}`);
    await members.waitForAgreement([0, 1]);
    const lost = members.status(0).lastLogIndex;
    for (const at of [0, 1]) await members.stop(at);
    damageTail(members.paths(1));
    await revive(members, 2);
    await members.restart(2);
    await members.leader([2]);
    for (const at of [0, 1]) await members.restart(at);
    await allVoteAgain(members);
    for (const at of members.founderIndexes) expect(namesAt(members, at)).toEqual(["first"]);
    const { setAside } = members.paths(0);
    const [place = ""] = readdirSync(setAside);
    expect(place).toMatch(/-superseded$/);
    expect(verifyWal(createDisk(), join(setAside, place, "wal"))?.lastLogIndex).toBe(lost);
    await members.pass(3000);
    expect(members.fatal).toEqual([]);
  });
});

describe("a master that performs a disaster recovery", { timeout }, () => {
  it("reconciles the cluster state with the data nodes before it becomes leader", async () => {
    const members = await formed();
    await members.waitForAgreement();
    for (const at of members.founderIndexes) await members.stop(at);
    await revive(members, 0);
    const epochs: number[] = [];
    const compareWithDataNodes: OpenDeps["compareWithDataNodes"] = (state, { epoch }) => {
      epochs.push(epoch);
      const cluster = { ...state, clusterName: "compared" };
      return Promise.resolve({ cluster, epoch: epoch + 1_000 });
    };
    await members.restart(0, {}, { compareWithDataNodes });
    await members.leader([0]);
    // Nodes that answer obey no earlier leader, and this one when it leads.
    const { term } = members.status(0);
    expect(epochs).toEqual([term - 1 - 1_000]);
    expect(term).toBeGreaterThan(revivalGapCount);
    for (const at of [1, 2]) await members.restart(at);
    await allVoteAgain(members);
    expect(members.plane(2).local().state.clusterName).toBe("compared");
  });
});

describe("a cluster whose member addresses are host names", { timeout }, () => {
  it("keeps those names after a disaster recovery", async () => {
    const members = await formed({ named: true });
    for (const at of members.founderIndexes) await members.stop(at);
    await revive(members, 0);
    await members.restart(0);
    await members.leader([0]);
    for (const at of [1, 2]) await members.restart(at);
    await allVoteAgain(members);
    const known = members
      .admin(1)
      .known()
      ?.members.map((one) => one.peerAddress);
    expect(known?.sort()).toEqual(members.founderIndexes.map((at) => members.namedAddressOf(at)));
  });
});

describe("`cluster revive` without --accept-data-loss", { timeout }, () => {
  it.each(["healthy", "damaged"])(
    "changes no file in a data directory with a %s state database",
    async (how) => {
      const members = await formed();
      await members.waitForAgreement();
      for (const at of members.founderIndexes) await members.stop(at);
      const { directory, state } = members.paths(0);
      if (how === "damaged") flipBit(join(state, "current"), 20);
      const dataFiles = (): string[] => filesBelow(directory).filter((one) => !/^lock/.test(one));
      const before = dataFiles();
      const { said } = await revive(members, 0, false);
      expect(said).toMatch(/can be recovered up to term \d+, position \d+/);
      expect(dataFiles()).toEqual(before);
    },
  );
});

describe("a dry run of the `cluster revive` command", { timeout }, () => {
  it("warns if the data belongs to a member that was removed", async () => {
    const members = await formed();
    const remove = { kind: "remove", memberId: members.idOf(2) } as const;
    await members.settle(members.admin(0).administer(remove, { budgetMs: 20_000 }));
    await members.until("it knows", () =>
      members.logFields.some(({ event }) => event === "removed"),
    );
    await members.stop(2);
    members.takeFatal();
    expect((await revive(members, 2, false)).said).toContain("it was removed from the cluster");
    await members.stop(1);
    expect((await revive(members, 1, false)).said).not.toContain("removed");
  });
});

describe("disaster recovery of a single member with a damaged log tail", { timeout }, () => {
  it("restarts the cluster from the readable part of the log", async () => {
    const members = await formed({ size: 1 });
    await members.stop(0);
    damageTail(members.paths(0));
    await revive(members, 0);
    await members.restart(0);
    await allVoteAgain(members);
    expect(namesAt(members, 0)).toEqual(["first"]);
    await createIndexAt(members, 0, "second");
    await expect(revive(members, 0)).rejects.toMatchObject({
      exit: 1,
      message: `the master of ${members.paths(0).directory} is running: stop it first`,
    });
  });
});

/** Starts the member and checks that it restored the data that the command reported. */
async function restartAsTold(members: SimCluster, said: string): Promise<void> {
  await members.restart(0);
  await allVoteAgain(members);
  const revived = members.logFields.find((fields) => fields["event"] === "revived");
  const { term, logIndex } = assertDefined(revived, "the cluster began again");
  expect(said).toContain(
    `can be recovered up to term ${String(term)}, position ${String(logIndex)};`,
  );
}

describe("disaster recovery of a single member with a damaged log", { timeout }, () => {
  it.each([
    ["a snapshot", 20],
    ["the state database", 1000],
  ])(
    "loses nothing if the affected entries were already saved in %s",
    async (holder, entriesCount) => {
      const members = await formed({ size: 1, snapshot: { entriesCount, logBytes: 2 ** 30 } });
      for (let n = 0; n < 50; n += 1) await createIndexAt(members, 0, `more-${String(n)}`);
      await members.stop(0);
      if (holder === "a snapshot") simulateUncleanReboot(members.paths(0));
      flipBit(logEnd(members.paths(0)).file, 5 * sectorBytes + 100);
      const { said } = await revive(members, 0);
      expect(said).toMatch(/its log is damaged: \S+ at byte \d+/);
      expect(said).not.toContain("would be lost, too");
      await restartAsTold(members, said);
      expect(namesAt(members, 0)).toHaveLength(51);
    },
  );

  it("keeps the entries that precede a missing log segment", async () => {
    const members = await formed({ size: 1, walSegmentBytes: 32 * sectorBytes });
    for (let n = 0; n < 80; n += 1) await createIndexAt(members, 0, `more-${String(n)}`);
    await members.stop(0);
    simulateUncleanReboot(members.paths(0));
    const { wal } = members.paths(0);
    const names = readdirSync(wal).filter((name) => name.endsWith(".wal"));
    expect(names).toHaveLength(3);
    rmSync(join(wal, names.sort()[1] ?? ""));
    const { said } = await revive(members, 0);
    expect(said).toMatch(/later entries in its log, up to term \d+, .* would be lost, too/);
    await restartAsTold(members, said);
    expect(namesAt(members, 0).length).toBeGreaterThan(20);
  });

  it("restarts from a snapshot when the log is missing", async () => {
    const members = await formed({ size: 1, snapshot: { entriesCount: 20, logBytes: 2 ** 30 } });
    for (let n = 0; n < 50; n += 1) await createIndexAt(members, 0, `more-${String(n)}`);
    await members.stop(0);
    simulateUncleanReboot(members.paths(0));
    rmSync(members.paths(0).wal, { recursive: true });
    const { said } = await revive(members, 0);
    expect(said).toContain("its log is missing");
    await restartAsTold(members, said);
    expect(namesAt(members, 0).length).toBeGreaterThan(10);
  });

  it("fails if no log, snapshot or trustworthy state database remains", async () => {
    const members = await formed({ size: 1 });
    await members.stop(0);
    simulateUncleanReboot(members.paths(0));
    rmSync(members.paths(0).wal, { recursive: true });
    await expect(revive(members, 0)).rejects.toThrow("use the data of another member");
    expect(readIdentity(createDisk(), members.paths(0).directory)?.revives).toBeUndefined();
  });
});

describe("a member that starts a disaster recovery from its own data", { timeout }, () => {
  it("simply rejoins if the cluster has a leader after all", async () => {
    const members = await formed();
    await members.stop(1);
    await revive(members, 1);
    await members.leader([0, 2]);
    await createIndexAt(members, 0, "meanwhile");
    await members.restart(1);
    await allVoteAgain(members);
    for (const at of members.founderIndexes)
      expect(namesAt(members, at)).toEqual(["first", "meanwhile"]);
  });

  it.each([
    ["have", "that"],
    ["lack", "no"],
  ])(
    "stops wiped peers from forming a new cluster (all masters %s the setting cluster_uuid)",
    async (_, named) => {
      const members = await formed();
      await initWithoutSpares(members);
      const clusterUuid = named === "that" ? members.member(0).clusterUuid : undefined;
      for (const at of members.founderIndexes) await members.stop(at);
      for (const at of [1, 2]) members.wipe(at);
      await revive(members, 0);
      for (const at of members.founderIndexes) await members.restart(at, { clusterUuid });
      const ends = [1, 2].map((at) => members.joined(at).catch((thrown: unknown) => thrown));
      await members.settle(members.joined(0));
      expect(namesAt(members, 0)).toEqual(["first"]);
      const refused = expect.objectContaining({ exit: exitCode.dataRefused }) as unknown;
      expect(await members.settle(Promise.all(ends))).toEqual([refused, refused]);
    },
  );

  it("waits while a second member attempts its own recovery", async () => {
    const members = await formed();
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of [0, 1]) await revive(members, at);
    for (const at of [0, 1]) await members.restart(at);
    const said = (): string[] =>
      members.logFields
        .filter((fields) => fields["event"] === "revival-waiting")
        .map((fields) => String(fields["why"]));
    await members.until("both have said it again", () => said().length === 4);
    expect(said()[0]).toMatch(/is also restarting the cluster: stop one of the two/);
    expect(members.member(0).status()).toBeUndefined();
    await members.stop(1);
    await members.leader([0]);
    for (const at of [1, 2]) await members.restart(at);
    await allVoteAgain(members);
  });
});

describe("a member that probes its peers before a disaster recovery", () => {
  const founders = [1, 2, 3].map((memberId) => ({
    memberId,
    nodeId: `m${String(memberId)}`,
    address: `m${String(memberId)}:1`,
  }));
  const former = { clusterUuid: "c", directory: foundingDirectory(founders) };
  const at = (memberId: number, answer: Partial<PeerProbeResponse> = {}): ProbedAddress => ({
    address: `m${String(memberId)}:1`,
    response: {
      nonce: 1,
      memberId,
      nodeId: `m${String(memberId)}`,
      peers: [],
      joining: false,
      replaces: undefined,
      members: [],
      removed: [],
      leaderEpoch: 0,
      wantedClusterUuid: undefined,
      leavesIfInvited: false,
      bootstrapRecord: { clusterUuid: "c", members: founders },
      ...answer,
    },
  });
  const voters = founders.map((one) => ({ ...one, suffrage: "voter" as const }));
  const leader = at(2, { leaderEpoch: 7, members: voters });
  const silent: ProbedAddress = { address: "m3:1", response: undefined };
  const replaces = { memberId: 3, reason: "revival" };

  it.each([
    ["starts the recovery if no peer responds", [silent], "begin"],
    ["starts the recovery if the reachable peers are not a majority", [at(2), silent], "begin"],
    ["waits if the responding peers could elect a leader", [at(2), at(3)], "wait"],
    [
      "rejoins instead if there is a leader with a majority",
      [leader, at(3, { members: voters })],
      "rejoin",
    ],
    ["waits if a leader responds but its followers do not", [leader, silent], "wait"],
    [
      "starts the recovery if only members of another cluster respond",
      [2, 3].map((id) => at(id, { bootstrapRecord: { clusterUuid: "d", members: founders } })),
      "begin",
    ],
    [
      "waits if another member also attempts a recovery",
      [at(3, { bootstrapRecord: undefined, joining: true, replaces })],
      "wait",
    ],
    [
      "prefers rejoining a working cluster to waiting for a peer's recovery",
      [
        at(4, { bootstrapRecord: undefined, joining: true, replaces }),
        leader,
        at(3, { members: voters }),
      ],
      "rejoin",
    ],
    [
      "does not mistake itself for a competing peer",
      [at(9, { bootstrapRecord: undefined, joining: true, replaces }), silent],
      "begin",
    ],
  ] as const)("%s", (_, probed, kind) => {
    expect(decideRevival(probed, former, 9).kind).toBe(kind);
  });
});

describe("a disaster recovery that a crash interrupts at any point", { timeout }, () => {
  const dataDir = "/data";
  const paths = dataPaths(dataDir);
  const options = {
    nodeId: "m1",
    dataDir,
    peerAddress: "m1:1",
    peers: [],
    walSegmentBytes: 8192,
  } as unknown as MemberOptions;
  const lastLogIndex = 9;

  function stopped(): MemoryDisk {
    const disk = bootedDisk();
    prepareDataDirectory(disk, dataDir);
    writeIdentity(disk, dataDir, { memberId: 1, nodeId: "m1", createdMs: 1 });
    const members = [{ memberId: 1, nodeId: "m1", address: "m1:1" }];
    writeBootstrapRecord(disk, dataDir, { clusterUuid: "c", members });
    const identity = { memberId: 1, clusterUuid: "c" };
    const { writer } = openBlockingLog({
      disk,
      directory: paths.wal,
      identity,
      segmentBytes: 8192,
      witnesses: [],
      snapshot: undefined,
    });
    const empty = (logIndex: number): Entry => ({
      logIndex,
      term: 2,
      kind: "normal",
      data: new Uint8Array(),
    });
    const entries = Array.from({ length: lastLogIndex }, (_, n) => empty(n + 1));
    writer.append(encodeAppend({ seq: 1, hardState: { term: 3, vote: 1, commit: 4 }, entries }));
    writer.close();
    return disk;
  }

  /** Returns what it waited for meanwhile. */
  async function beginAgain(disk: MemoryDisk): Promise<ReadonlySet<string>> {
    const reasons = new Set<string>();
    finishIdentityReplacement(disk, dataDir);
    if (readIdentity(disk, dataDir)?.memberId === 1) {
      planRevival(disk, dataDir, {
        ...readOfflineMemberData(disk, dataDir),
        newMemberId: 5,
        nowMs: 1,
      });
    }
    const identity = assertDefined(readIdentity(disk, dataDir), "it is formatted");
    const { revives } = identity;
    if (revives === undefined) return reasons;
    const clock = new VirtualClock();
    const reviving = reviveCluster({ ...identity, revives }, options, {
      disk,
      clock,
      logger: silentLogger,
      openKeyValue: memoryKeyValue(disk),
      soon: setImmediate,
      newId: () => 77,
      incarnations: { learn: () => undefined, newer: undefined },
      transport: { probe: () => Promise.reject(new Error("nobody is there")) },
      onWait: (why) => reasons.add(why),
      signal: new AbortController().signal,
    });
    const seen = { isOver: false };
    const end = (): void => {
      seen.isOver = true;
    };
    reviving.then(end, end);
    while (!seen.isOver) {
      clock.advanceSync(1000);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    await reviving;
    return reasons;
  }

  function expectBegun(disk: MemoryDisk, label: unknown): void {
    expect([label, readIdentity(disk, dataDir)?.memberId]).toEqual([label, 5]);
    expect(readIdentity(disk, dataDir)?.revives).toBeUndefined();
    expect(readBootstrapRecord(disk, dataDir)?.clusterUuid).toBe("c");
    const snapshots = new SnapshotStore({ disk, directory: paths.snapshots, clusterUuid: "c" });
    const { id, firstTerm = 0 } = readBootstrapRecord(disk, dataDir)?.incarnation ?? {};
    expect([id, firstTerm > revivalGapCount]).toEqual([77, true]);
    const position = { logIndex: firstTerm, term: firstTerm };
    expect([label, snapshots.list()[0]]).toMatchObject([label, position]);
    const { recovered } = openLog({
      disk,
      directory: paths.wal,
      identity: { memberId: 5, clusterUuid: "c" },
      segmentBytes: 8192,
      witnesses: [],
      snapshot: position,
    });
    expect(recovered).toMatchObject({ lastLogIndex: position.logIndex, entries: [] });
    const [place = ""] = disk.list(paths.setAside);
    expect(verifyWal(disk, `${paths.setAside}/${place}/wal`)?.lastLogIndex).toBe(lastLogIndex);
  }

  it("resumes at the next start without losing the old data", async () => {
    const whole = stopped();
    const before = whole.mutations;
    const reasons = await beginAgain(whole);
    expect([...reasons]).toEqual([
      "waiting 10 s for other masters, then restarting the cluster alone",
    ]);
    const last = whole.mutations;
    expectBegun(whole, "whole");
    for (let call = before + 1; call <= last; call += 1) {
      for (const style of crashStyles) {
        const disk = stopped();
        disk.crashAt = call;
        await expect(beginAgain(disk)).rejects.toThrow();
        const after = disk.crash(createRandom(call), style);
        await beginAgain(after);
        expectBegun(after, { call, style });
      }
    }
    const pointCount = (last - before) * crashStyles.length;
    process.stdout.write(`crash points visited in new beginnings: ${String(pointCount)}\n`);
    expect(pointCount).toBeGreaterThan(200);
  });
});

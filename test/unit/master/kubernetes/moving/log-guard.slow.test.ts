/** A restore of etcd does not reopen the log of a cluster that runs on Raft masters. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { leasePath } from "../../../../../src/master/kubernetes/client/paths.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { planRevival, readOfflineMemberData } from "../../../../../src/master/storage/set-aside.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import type { Backup } from "../../../../support/kubernetes/model-server.js";
import {
  tryCreateIndex,
  moveWithoutKubernetesLeader,
  deleteObjects,
  leaderMoveCommands,
  noDeadline,
  outcomeOf,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
});

afterEach(async () => {
  await homes.close();
});

/** Returns a backup of the complete copy. The masters in Kubernetes mode stay cut off. */
async function cancelMove(): Promise<Backup> {
  await moveWithoutKubernetesLeader(homes);
  await homes.pass(4000);
  const backup = homes.server.backup();
  const cancelling = outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline));
  expect(await homes.raft.settle(cancelling)).toBe("done");
  return backup;
}

/** Returns a backup from before the move. The masters in Kubernetes mode are stopped. */
async function moveToRaft(): Promise<Backup> {
  const { kubernetes } = homes;
  const identity = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
  const leader = kubernetes.plane(await kubernetes.leader());
  await homes.commit(leader, { kind: "cluster.init", ...identity });
  const backup = homes.server.backup();
  await takeOver();
  return backup;
}

async function takeOver(): Promise<void> {
  const { kubernetes, raft } = homes;
  await homes.startTakeover(4);
  await raft.settle(kubernetes.member(0).move.move("raft", noDeadline));
  await raft.leader([4]);
  homes.startMover(4);
  for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
}

async function stopRaft(places: readonly number[]): Promise<void> {
  for (const at of places) {
    homes.moves[at]?.close();
    await homes.raft.stop(at);
  }
}

async function startRaft(places: readonly number[]): Promise<void> {
  const { raft } = homes;
  for (const at of places) await raft.restart(at);
  for (const at of places) {
    await raft.settle(raft.joined(at));
    homes.startMover(at);
  }
}

async function revive(at: number): Promise<void> {
  await stopRaft([at]);
  const disk = createDisk();
  const { directory } = homes.raft.paths(at);
  const next = { newMemberId: 1_000_001, nowMs: Math.floor(homes.clock.wallMs()) };
  planRevival(disk, directory, { ...readOfflineMemberData(disk, directory), ...next });
  await startRaft([at]);
}

async function cancel(acceptsDataLoss: boolean): Promise<string> {
  const move = await leaderMoveCommands(homes);
  return homes.raft.settle(outcomeOf(move.cancel({ ...noDeadline, acceptsDataLoss })));
}

async function restore(backup: Backup, downMs: number): Promise<void> {
  homes.server.stop();
  homes.server.restore(backup, 1000);
  await homes.pass(downMs);
  homes.server.start();
}

function rewrite(acceptsDataLoss: boolean): Promise<string> {
  const { log } = homes.kubernetes.member(0);
  return homes.raft.settle(outcomeOf(log.rewriteLog({ ...noDeadline, acceptsDataLoss })));
}

function leaseName(): string {
  return `${leasePath("default")}/${homes.kubernetes.name}`;
}

function lease(): ReturnType<TwoBackends["server"]["respond"]> {
  return homes.server.respond("GET", leaseName());
}

describe.each([10_000, 10_300, 10_600])("an etcd restore (downtime: %i ms)", (downMs) => {
  it("does not reactivate a cancelled move of the cluster state to Kubernetes", async () => {
    const { kubernetes, raft } = homes;
    await restore(await cancelMove(), downMs);
    kubernetes.heal();
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, raft.plane(0), "open")).toBe(true);
    expect(kubernetes.member(0).waitsBecause).toContain("the cluster runs on Raft masters");
  });

  it("does not undo a move of the cluster state from Kubernetes to Raft", async () => {
    const { kubernetes, raft } = homes;
    await restore(await moveToRaft(), downMs);
    await kubernetes.restart(0);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, raft.plane(4), "open")).toBe(true);
  });
});

describe("a finished migration from Kubernetes storage to Raft", () => {
  const requestMove = (): Promise<string> =>
    outcomeOf(assertDefined(homes.moves[4], "the master runs").move("kubernetes"));

  it.each([
    ["a forced new Raft quorum", () => revive(4)],
    ["a request to migrate back", requestMove],
    [
      "a rejected request to migrate back",
      async () => {
        const logs = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";
        homes.server.respond("DELETE", `${logs}/${homes.kubernetes.name}-0001`);
        await requestMove();
        await homes.pass(5000);
        expect(await requestMove()).toContain("discard the log");
      },
    ],
  ])("survives an etcd restore that follows %s", async (_, disturb) => {
    const { kubernetes, raft } = homes;
    const backup = await moveToRaft();
    await disturb();
    await stopRaft([4]);
    await startRaft([4]);
    await restore(backup, 10_000);
    await kubernetes.restart(0);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, raft.plane(4), "open")).toBe(true);
  });
});

describe("after an etcd restore erases the state that was migrated to Kubernetes", () => {
  beforeEach(async () => {
    const { kubernetes, raft } = homes;
    const backup = await moveToRaft();
    await stopRaft([0, 1, 2]);
    await homes.commit(raft.plane(4), indexCreate("newer"));
    const closing = raft.plane(4).onLeaderChange(({ movedTo }) => {
      if (movedTo !== undefined) kubernetes.cut(0);
    });
    await kubernetes.restart(0);
    await (await leaderMoveCommands(homes)).move("kubernetes");
    await homes.until("Raft is closed", () => raft.plane(4).leader().movedTo !== undefined);
    closing.close();
    await kubernetes.stop(0);
    kubernetes.heal();
    await restore(backup, 10_000);
    await kubernetes.restart(0);
    await homes.pass(35_000);
  });

  it("cancelling the migration survives a restart of the Raft master", async () => {
    const { kubernetes, raft } = homes;
    let failuresCount = 0;
    homes.interfere = (method, path) => {
      if (method === "GET" || !path.includes("quidditchsnapshots")) return undefined;
      failuresCount += 1;
      return "fail";
    };
    await homes.commit(raft.plane(4), {
      kind: "cluster.moveStep",
      event: { step: "cancel", acceptsDataLoss: true },
    });
    await homes.until("the fence lacks only its snapshot", () => failuresCount > 0);
    await stopRaft([4]);
    // The stopped master may repeat its last request once.
    await homes.pass(5000);
    homes.interfere = undefined;
    await startRaft([4]);
    await homes.pass(10_000);
    expect(await tryCreateIndex(homes, raft.plane(4), "open")).toBe(true);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
  });

  it("cancelling the migration requires --accept-data-loss", async () => {
    const { kubernetes, raft } = homes;
    expect(await cancel(false)).toContain("objects of the log on the Kubernetes API were deleted");
    expect(await cancel(true)).toBe("done");
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, raft.plane(4), "open")).toBe(true);
  });
});

describe("moving the cluster state to Kubernetes right after an etcd restore", () => {
  it("does not upload the state immediately", async () => {
    const { server, kubernetes } = homes;
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    await restore({ ...server.backup(), objects: new Map() }, 10_000);
    await (await leaderMoveCommands(homes)).move("kubernetes");
    await homes.pass(1500);
    const snapshots = "/apis/quidditch.io/v1/namespaces/default/quidditchsnapshots";
    expect(server.respond("GET", snapshots).body.items).toEqual([]);
  });
});

describe("reverting a finished migration from Raft to Kubernetes storage", () => {
  it("requires forcing a new Raft quorum if the cluster has data nodes", async () => {
    const { kubernetes, raft, server } = homes;
    await homes.commit(await homes.raftPlane(), nodeRegister("n1"));
    await homes.moveToKubernetes();
    const lostEpoch = kubernetes.plane(await kubernetes.leader()).leader().epoch;
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    deleteObjects(server, "quidditchlogs", "quidditchsnapshots");
    expect(await cancel(true)).toContain("run `quidditch-admin cluster revive`");
    await stopRaft([1, 2]);
    await revive(0);
    await homes.pass(10_000);
    expect(await tryCreateIndex(homes, raft.plane(0), "open")).toBe(true);
    expect(raft.plane(0).leader().epoch).toBeGreaterThan(lostEpoch);
  });

  it("is rejected while Kubernetes holds the cluster state", async () => {
    await homes.commit(await homes.raftPlane(), nodeRegister("n1"));
    await homes.moveToKubernetes();
    const message = await cancel(true);
    expect(message).toContain("already led by masters in Kubernetes mode");
    expect(message).not.toContain("revive");
  });

  it("cannot be forced while Kubernetes holds the cluster state", async () => {
    await homes.moveToKubernetes();
    await stopRaft([1, 2]);
    await revive(0);
    await homes.pass(10_000);
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "open")).toBe(true);
  });
});

describe("a fallback to Raft after Kubernetes lost the cluster state", () => {
  /** Returns a backup of that log, and its last version. */
  async function loseRewrittenLog(): Promise<{ backup: Backup; version: number }> {
    const { kubernetes, server } = homes;
    await homes.moveToKubernetes();
    deleteObjects(server, "quidditchlogs");
    await homes.pass(12_000);
    expect(await rewrite(true)).toBe("done");
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "lost")).toBe(true);
    const { version } = kubernetes.plane(0).local().state;
    const backup = server.backup();
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    deleteObjects(server, "quidditchlogs", "quidditchsnapshots", "quidditchmasters");
    return { backup, version };
  }

  it("is not undone by a restore of etcd", async () => {
    const { backup } = await loseRewrittenLog();
    expect(await cancel(true)).toBe("done");
    await restore(backup, 10_000);
    await homes.kubernetes.restart(0);
    expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "open")).toBe(true);
  });

  it("sends a full snapshot to a watch client that saw the lost state", async () => {
    const { version } = await loseRewrittenLog();
    const sink = {
      onDelta: vi.fn<() => void>(),
      onSnapshot: vi.fn<() => void>(),
      onEnd: vi.fn<() => void>(),
    };
    homes.raft.plane(0).watch(version, sink);
    expect(await cancel(true)).toBe("done");
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "next")).toBe(true);
    expect(sink.onSnapshot).toHaveBeenCalledOnce();
    expect(sink.onDelta).toHaveBeenCalledOnce();
  });
});

describe.each(["restored", "deleted"])(
  "after etcd's data is %s, Raft masters that were replaced by new ones",
  (fault) => {
    /** The first Raft masters miss the end of their move, and the move to master 4. */
    beforeEach(async () => {
      const { kubernetes, server } = homes;
      await moveWithoutKubernetesLeader(homes);
      await homes.pass(4000);
      const backup = server.backup();
      await stopRaft([0, 1, 2]);
      kubernetes.heal();
      await kubernetes.leader();
      await takeOver();
      if (fault === "restored") await restore(backup, 10_000);
      else deleteObjects(server, "quidditchlogs", "quidditchsnapshots");
      await homes.pass(5000);
      await startRaft([0, 1, 2]);
      await homes.pass(10_000);
    });

    it.each([
      ["without --accept-data-loss", false],
      ["with --accept-data-loss", true],
    ])("cannot reclaim the cluster (attempt %s)", async (_, loses) => {
      expect(await cancel(loses)).toContain("first remove their mark");
      await homes.pass(30_000);
      expect(await tryCreateIndex(homes, homes.raft.plane(0), "fork")).toBe(false);
      expect(await tryCreateIndex(homes, homes.raft.plane(4), "open")).toBe(true);
    });

    it("can reclaim the cluster once the Lease's owner annotation is removed", async () => {
      await stopRaft([4]);
      const patch = { metadata: { annotations: { "quidditch.io/on-raft": null } } };
      homes.server.respond("PATCH", leaseName(), JSON.stringify(patch));
      expect(await cancel(true)).toBe("done");
      expect(await tryCreateIndex(homes, homes.raft.plane(0), "open")).toBe(true);
    });
  },
);

describe("a master left on Kubernetes storage after a migration to Raft", () => {
  it("rejects writes even if the Lease is deleted", async () => {
    const { kubernetes, raft, server } = homes;
    const identity = { clusterUuid: "moving", clusterName: "c", featureVersion: featureVersionMax };
    await homes.commit(kubernetes.plane(await kubernetes.leader()), {
      kind: "cluster.init",
      ...identity,
    });
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    await stopRaft([1, 2]);
    await revive(0);
    await homes.pass(3000);
    server.respond("DELETE", leaseName());
    await kubernetes.restart(0);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await tryCreateIndex(homes, raft.plane(0), "open")).toBe(true);
  });

  it("stops accepting writes once the Raft masters reach the API server", async () => {
    const { kubernetes } = homes;
    const backup = await moveToRaft();
    homes.interfere = () => "fail";
    await restore(backup, 10_000);
    await kubernetes.restart(0);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "before")).toBe(true);
    homes.interfere = undefined;
    await homes.pass(3000);
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "after")).toBe(false);
  });

  it("can take over the cluster only with --accept-data-loss", async () => {
    const { kubernetes } = homes;
    await restore(await moveToRaft(), 10_000);
    await kubernetes.restart(0);
    await homes.pass(5000);
    expect(await rewrite(false)).toContain("stop them all and continue from this log");
    homes.moves[4]?.close();
    expect(await rewrite(true)).toBe("done");
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "continued")).toBe(true);
  });
});

describe("the annotation that Raft masters write on the Kubernetes Lease", () => {
  it("does not cause runaway state versions over repeated disaster recoveries", async () => {
    const { kubernetes, raft, server } = homes;
    await stopRaft([1, 2]);
    await revive(0);
    await homes.moveToKubernetes();
    deleteObjects(server, "quidditchlogs");
    await homes.pass(12_000);
    expect(await rewrite(true)).toBe("done");
    const lostVersion = kubernetes.plane(0).local().state.version;
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    deleteObjects(server, "quidditchlogs", "quidditchsnapshots", "quidditchmasters");
    await homes.pass(3000);
    expect(await cancel(true)).toBe("done");
    await homes.pass(3000);
    const { version } = raft.plane(0).local().state;
    expect(version).toBeGreaterThan(lostVersion);
    expect(version).toBeLessThan(homes.clock.wallMs() * 1000);
  });

  it.each([401, 403, 429, 503])(
    "prevents split brain after an etcd restore despite brief HTTP %i errors",
    async (status) => {
      let untilMs = 0;
      const openLog = homes.openLog.bind(homes);
      homes.openLog = (at) =>
        openLog(at, (api) => ({
          call: (...request) =>
            homes.clock.monotonicMs() < untilMs
              ? Promise.resolve({ status, body: {}, retryAfterMs: 0, dateMs: undefined })
              : api.call(...request),
          watch: api.watch.bind(api),
          close: api.close.bind(api),
        }));
      await restore(await moveToRaft(), 10_000);
      untilMs = homes.clock.monotonicMs() + 1100;
      await homes.kubernetes.restart(0);
      expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "fork")).toBe(false);
    },
  );

  it("stays stable when two clusters share the Lease", async () => {
    await moveToRaft();
    await homes.raft.settle(homes.openLog(3).keepMark({ clusterUuid: "other", version: 7 }));
    const before = lease().body;
    await homes.pass(5000);
    expect(lease().body).toEqual(before);
    expect(JSON.stringify(before)).toMatch(/[",]\d+ own,7 other"/);
  });

  it("blocks the migration of an older cluster state to Kubernetes", async () => {
    await homes.kubernetes.leader();
    await homes.raft.settle(homes.openLog(3).keepMark({ clusterUuid: "moving", version: 500 }));
    const move = await leaderMoveCommands(homes);
    await move.move("kubernetes");
    await homes.pass(5000);
    expect(await outcomeOf(move.move("kubernetes"))).toContain("kubectl annotate lease");
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "open")).toBe(true);
  });

  it("allows a cancelled migration to Kubernetes to be retried", async () => {
    await cancelMove();
    homes.kubernetes.heal();
    await homes.pass(6000);
    await homes.moveToKubernetes();
    expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "moved")).toBe(true);
  });

  it("is polled only once per second, even if the Lease does not exist", async () => {
    const { kubernetes, server, raft } = homes;
    for (const at of kubernetes.masterNumbers) await kubernetes.stop(at);
    server.respond("DELETE", leaseName());
    const paths: string[] = [];
    const openLog = homes.openLog.bind(homes);
    const forbidden = { status: 403, body: {}, retryAfterMs: 0, dateMs: undefined };
    homes.openLog = (at) =>
      openLog(at, (api) => ({
        call: (method, path, options) => {
          paths.push(path);
          return path === leaseName()
            ? api.call(method, path, options)
            : Promise.resolve(forbidden);
        },
        watch: api.watch.bind(api),
        close: api.close.bind(api),
      }));
    for (const at of raft.founderIndexes) homes.moves[at]?.close();
    homes.startMover(0);
    await homes.pass(10_000);
    expect(paths.filter((path) => path !== leaseName())).toHaveLength(1);
    expect(paths.length).toBeGreaterThanOrEqual(10);
    expect(paths.length).toBeLessThanOrEqual(12);
  });

  it("is not recreated in a wiped etcd", async () => {
    const empty = { ...homes.server.backup(), objects: new Map() };
    await moveToRaft();
    expect(lease().status).toBe(200);
    await restore(empty, 0);
    await homes.pass(5000);
    expect(lease().status).toBe(404);
  });
});

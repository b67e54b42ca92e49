/** A restore of etcd does not reopen the log of a cluster that runs on Raft masters. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { leasePath } from "../../../../src/kubernetes/client/paths.js";
import { featureVersionMax } from "../../../../src/state/versions.js";
import type { Backup } from "../../../support/kubernetes/model-server.js";
import {
  acknowledges,
  closeWithoutLeader,
  leaderMove,
  noDeadline,
  outcomeOf,
} from "../../../support/kubernetes/moving/move-scenes.js";
import { TwoHomes } from "../../../support/kubernetes/moving/two-homes.js";

let homes: TwoHomes;

beforeEach(async () => {
  homes = await TwoHomes.start();
});

afterEach(async () => {
  await homes.close();
});

/** Returns a backup of the complete copy. The masters in Kubernetes mode stay cut off. */
async function cancelMove(): Promise<Backup> {
  await closeWithoutLeader(homes);
  await homes.pass(4000);
  const backup = homes.server.backup();
  const cancelling = outcomeOf((await leaderMove(homes)).cancel(noDeadline));
  expect(await homes.raft.settle(cancelling)).toBe("done");
  return backup;
}

/** Returns a backup from before the move. The masters in Kubernetes mode are stopped. */
async function moveToRaft(): Promise<Backup> {
  const { kubernetes, raft } = homes;
  const identity = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
  const leader = kubernetes.plane(await kubernetes.leader());
  await homes.change(leader, { kind: "cluster.init", ...identity });
  const backup = homes.server.backup();
  await homes.startArriving(4);
  await raft.settle(kubernetes.member(0).move.move("raft", noDeadline));
  await raft.leader([4]);
  homes.openMove(4);
  for (const at of kubernetes.places) await kubernetes.stop(at);
  return backup;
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

function lease(): ReturnType<TwoHomes["server"]["answer"]> {
  return homes.server.answer("GET", `${leasePath("default")}/${homes.kubernetes.name}`);
}

describe.each([10_000, 10_300, 10_600])("a restore of etcd that takes %i ms", (downMs) => {
  it("does not undo a confirmed cancellation", async () => {
    const { kubernetes, raft } = homes;
    await restore(await cancelMove(), downMs);
    kubernetes.heal();
    expect(await acknowledges(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await acknowledges(homes, raft.plane(0), "open")).toBe(true);
    expect(kubernetes.member(0).waitsBecause).toContain("the cluster runs on Raft masters");
  });

  it("does not undo a move to Raft", async () => {
    const { kubernetes, raft } = homes;
    await restore(await moveToRaft(), downMs);
    await kubernetes.restart(0);
    expect(await acknowledges(homes, kubernetes.plane(0), "fork")).toBe(false);
    expect(await acknowledges(homes, raft.plane(4), "open")).toBe(true);
  });
});

describe("an obsolete log", () => {
  it("stops at the first contact if the Raft masters reach the API too late", async () => {
    const { kubernetes } = homes;
    const backup = await moveToRaft();
    homes.interfere = () => "fail";
    await restore(backup, 10_000);
    await kubernetes.restart(0);
    expect(await acknowledges(homes, kubernetes.plane(0), "before")).toBe(true);
    homes.interfere = undefined;
    await homes.pass(3000);
    expect(await acknowledges(homes, kubernetes.plane(0), "after")).toBe(false);
  });

  it("is continued only by a rewrite that accepts data loss", async () => {
    const { kubernetes } = homes;
    await restore(await moveToRaft(), 10_000);
    await kubernetes.restart(0);
    await homes.pass(5000);
    expect(await rewrite(false)).toContain("stop them all and continue from this log");
    homes.moves[4]?.close();
    expect(await rewrite(true)).toBe("done");
    expect(await acknowledges(homes, kubernetes.plane(0), "continued")).toBe(true);
  });
});

describe("the mark of the Raft masters", () => {
  it.each([401, 403, 429, 503])(
    "is back in time if the API first responds with %i",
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
      expect(await acknowledges(homes, homes.kubernetes.plane(0), "fork")).toBe(false);
    },
  );

  it("stays beside the mark of another cluster, without further writes", async () => {
    await moveToRaft();
    await homes.raft.settle(homes.openLog(3).keepMark({ clusterUuid: "other", version: 7 }));
    const before = lease().body;
    await homes.pass(5000);
    expect(lease().body).toEqual(before);
    expect(JSON.stringify(before)).toMatch(/"\d+ own,7 other"/);
  });

  it("keeps earlier Raft masters open, and refuses their move", async () => {
    await homes.kubernetes.leader();
    await homes.raft.settle(homes.openLog(3).keepMark({ clusterUuid: "moving", version: 500 }));
    const move = await leaderMove(homes);
    await move.move("kubernetes");
    await homes.pass(5000);
    expect(await outcomeOf(move.move("kubernetes"))).toContain("kubectl annotate lease");
    expect(await acknowledges(homes, homes.raft.plane(0), "open")).toBe(true);
  });

  it("does not hinder the next move", async () => {
    await cancelMove();
    homes.kubernetes.heal();
    await homes.pass(6000);
    await homes.moveOut();
    expect(await acknowledges(homes, homes.kubernetes.plane(0), "moved")).toBe(true);
  });

  it("does not bring back the Lease after all objects were deleted", async () => {
    const empty = { ...homes.server.backup(), objects: new Map() };
    await moveToRaft();
    expect(lease().status).toBe(200);
    await restore(empty, 0);
    await homes.pass(5000);
    expect(lease().status).toBe(404);
  });
});

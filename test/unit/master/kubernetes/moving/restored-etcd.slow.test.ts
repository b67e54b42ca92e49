/** Raft masters do not trust a restored log before the masters with its lost entries have reported. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { pause } from "../../../../../src/common/host/pause.js";
import { outageMs } from "../../../../../src/master/kubernetes/limits.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import type { Backup } from "../../../../support/kubernetes/model-server.js";
import {
  tryCreateIndex,
  moveWithoutKubernetesLeader,
  leaderMoveCommands,
  noDeadline,
  outcomeOf,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
});

afterEach(async () => {
  await homes.close();
});

/** Leaves the API server down. */
async function writeAndRestore(backup: Backup): Promise<void> {
  expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "precious")).toBe(true);
  await homes.pass(2000);
  homes.server.stop();
  homes.server.restore(backup);
}

/** Restores etcd during an outage. Then a master in Kubernetes mode acknowledges a write. */
async function restoreAndWrite(backup: Backup): Promise<void> {
  const { server, kubernetes } = homes;
  server.stop();
  server.restore(backup, 1000);
  await homes.pass(20_000);
  server.start();
  kubernetes.heal();
  await homes.pass(12_000);
  expect(await tryCreateIndex(homes, kubernetes.plane(0), "precious")).toBe(true);
}

async function foundOnKubernetes(): Promise<void> {
  const identity = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
  const leader = homes.kubernetes.plane(await homes.kubernetes.leader());
  await homes.commit(leader, { kind: "cluster.init", ...identity });
}

async function restoreCancelledMove(): Promise<void> {
  const { move } = homes.kubernetes.member(0);
  await homes.raft.settle(move.move("raft", noDeadline));
  const backup = homes.server.backup();
  await homes.raft.settle(move.cancel(noDeadline));
  await writeAndRestore(backup);
}

function indicesInKubernetes(): readonly string[] {
  return homes.kubernetes.plane(0).local().state.indices.sortedKeys();
}

describe.each([10_000, 10_300, 10_600])("an etcd restore (downtime: %i ms)", (downMs) => {
  it("does not reactivate a cancelled move of the cluster state to Raft", async () => {
    const { server, raft } = homes;
    await foundOnKubernetes();
    await restoreCancelledMove();
    await homes.pass(downMs);
    server.start();
    await homes.startTakeover(4);
    await homes.pass(8000);
    expect(raft.member(4).running).toBeUndefined();
    expect(indicesInKubernetes()).toEqual(["precious"]);
  });

  it("does not let the old Raft masters undo a finished move to Kubernetes", async () => {
    const { server, kubernetes, raft } = homes;
    await moveWithoutKubernetesLeader(homes);
    const backup = server.backup();
    homes.interfere = () => "fail";
    kubernetes.heal();
    await homes.pass(12_000);
    await writeAndRestore(backup);
    const move = await leaderMoveCommands(homes);
    await raft.settle(outcomeOf(move.cancel({ deadlineMs: homes.clock.monotonicMs() + 3000 })));
    await homes.pass(downMs);
    server.start();
    homes.interfere = undefined;
    await homes.pass(40_000);
    expect(await tryCreateIndex(homes, raft.plane(0), "fork")).toBe(false);
    expect(indicesInKubernetes()).toContain("precious");
  });
});

describe("a Raft master that was paused during an etcd restore", () => {
  it("does not import a stale cluster state from Kubernetes", async () => {
    const { server, kubernetes, raft } = homes;
    await foundOnKubernetes();
    let isPaused = false;
    const held: (() => void)[] = [];
    const openLog = homes.openLog.bind(homes);
    homes.openLog = (at) =>
      openLog(at, (api) => ({
        call: async (...request) => {
          const answer = await api.call(...request);
          if (isPaused) await new Promise<void>((resolve) => held.push(resolve));
          return answer;
        },
        watch: () => () => undefined,
        close: api.close.bind(api),
      }));
    await homes.startTakeover(4);
    await homes.pass(8000);
    isPaused = true;
    await homes.until("a response waits", () => held.length > 0);
    await restoreCancelledMove();
    await homes.pass(10_000);
    for (const at of kubernetes.masterNumbers) kubernetes.pause(at);
    server.start();
    isPaused = false;
    for (const resume of held) resume();
    await homes.pass(1500);
    for (const at of kubernetes.masterNumbers) kubernetes.resume(at);
    await homes.pass(8000);
    expect(raft.member(4).running).toBeUndefined();
  });
});

describe("cancelling a move from Raft to Kubernetes storage", () => {
  it("fails if a concurrent etcd restore lets the move finish", async () => {
    const { server, raft } = homes;
    await moveWithoutKubernetesLeader(homes);
    await homes.pass(4000);
    const backup = server.backup();
    let isDown = false;
    homes.interfere = (method, path) => {
      isDown ||= method !== "GET" && path.includes("quidditchsnapshots");
      return isDown ? "fail" : undefined;
    };
    const cancelling = outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline));
    await homes.until("the fence is written", () => isDown);
    await restoreAndWrite(backup);
    homes.interfere = undefined;
    expect(await raft.settle(cancelling)).toContain("already led by masters in Kubernetes mode");
    expect(await tryCreateIndex(homes, raft.plane(0), "fork")).toBe(false);
  });

  it.each([
    ["uploading a snapshot", "POST"],
    ["committing a snapshot", "PUT"],
  ])("loses no write if an etcd restore interrupts it (step: %s)", async (_, method) => {
    const { server, kubernetes, raft } = homes;
    let resume: (() => void) | undefined;
    let isArmed = false;
    const openLog = homes.openLog.bind(homes);
    homes.openLog = (at) =>
      openLog(at, (api) => ({
        call: async (...request) => {
          if (isArmed && request[0] === method && request[1].includes("quidditchsnapshots")) {
            isArmed = false;
            await new Promise<void>((resolve) => (resume = resolve));
          }
          return api.call(...request);
        },
        watch: api.watch.bind(api),
        close: api.close.bind(api),
      }));
    await moveWithoutKubernetesLeader(homes);
    await homes.pass(4000);
    const backup = server.backup();
    isArmed = true;
    const cancelling = outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline));
    await homes.until("the fence is written", () => resume !== undefined);
    await restoreAndWrite(backup);
    resume?.();
    expect(await raft.settle(cancelling)).not.toBe("done");
    await homes.pass(10_000);
    server.stop();
    await homes.pass(5000);
    server.start();
    await homes.pass(30_000);
    if (kubernetes.member(0).waitsBecause !== undefined) {
      await raft.settle(
        kubernetes.member(0).log.rewriteLog({ ...noDeadline, acceptsDataLoss: true }),
      );
    }
    expect(await tryCreateIndex(homes, kubernetes.plane(0), "later")).toBe(true);
    expect(indicesInKubernetes()).toContain("precious");
    expect(await tryCreateIndex(homes, raft.plane(0), "fork")).toBe(false);
  });

  it("does not mistake a slow list request for an API server outage", async () => {
    await moveWithoutKubernetesLeader(homes);
    homes.interfere = (_, path) =>
      path.includes("continue=") ? pause(homes.clock, outageMs + 500) : undefined;
    const cancelling = outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline));
    expect(await homes.raft.settle(cancelling)).toBe("done");
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "open")).toBe(true);
  });
});

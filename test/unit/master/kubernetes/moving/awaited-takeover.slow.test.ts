/** A move to Raft that waits for the Raft master keeps the log open until that master is ready. */
import { afterEach, beforeEach, expect, it } from "vitest";

import type { MoveView } from "../../../../../src/master/cluster/member.js";
import { takeoverNoticeMs } from "../../../../../src/master/kubernetes/limits.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { tryCreateIndex, noDeadline } from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";

const arriving = 4;
let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
  const init = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
  const leader = homes.kubernetes.plane(await homes.kubernetes.leader());
  await homes.commit(leader, { kind: "cluster.init", ...init });
});

afterEach(() => homes.close());

function requestMove(): Promise<MoveView> {
  const { move } = homes.kubernetes.member(0);
  return homes.raft.settle(move.move("raft", { ...noDeadline, waitsForMaster: true }));
}

function notices(): string[] {
  const path = "/apis/quidditch.io/v1/namespaces/default/quidditchmasters";
  const { items = [] } = homes.server.respond("GET", path).body;
  return items.map(({ metadata }) => metadata?.name ?? "").filter((name) => name.includes("."));
}

async function startReady(): Promise<void> {
  await homes.startTakeover(arriving);
  await homes.until("it is ready", () => notices().length > 0);
}

async function expectNoMove(): Promise<void> {
  expect(await requestMove()).toEqual({
    backend: "kubernetes",
    isDone: false,
    text: expect.stringContaining("--from-kubernetes") as string,
  });
  expect(homes.kubernetes.plane(0).local().state.backendMove).toBeUndefined();
  expect(await tryCreateIndex(homes, homes.kubernetes.plane(0), "meanwhile")).toBe(true);
}

it("the cluster state moves from Kubernetes to Raft only once a Raft master is ready", async () => {
  await expectNoMove();
  await startReady();
  await homes.pass(takeoverNoticeMs + 2000);
  const { members } = await homes.raft.settle(homes.kubernetes.member(0).admin.members(noDeadline));
  expect(members).toHaveLength(2);
  expect((await requestMove()).backend).toBe("raft");
  await homes.raft.leader([arriving]);
  await homes.until("the notice is removed", () => notices().length === 0);
  expect((await requestMove()).isDone).toBe(true);
});

it("moving the cluster state from Kubernetes to Raft does not start while the target master cannot reach the API server", async () => {
  await startReady();
  homes.interfere = () => "fail";
  await homes.pass(takeoverNoticeMs + 2000);
  expect(notices()).toHaveLength(1);
  await expectNoMove();
});

it("moving the cluster state from Kubernetes to Raft does not start if the target master has stopped", async () => {
  await startReady();
  await homes.raft.stop(arriving);
  await homes.pass(500);
  await expectNoMove();
});

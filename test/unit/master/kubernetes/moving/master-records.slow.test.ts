/** Raft masters can tell from the objects of masters in Kubernetes mode whether those still run. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { masterRenewMs, masterSilentMs } from "../../../../../src/master/kubernetes/limits.js";
import { KubernetesControlPlane } from "../../../../../src/master/kubernetes/log/kubernetes-control-plane.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
});

afterEach(async () => {
  await homes.close();
});

describe("a killed master", () => {
  it.each([0, 3_600_000])(
    "appears as stopped to other masters if its clock was %i ms ahead",
    async (aheadMs) => {
      const { kubernetes, raft } = homes;
      const plane = kubernetes.member(0).controlPlane;
      if (!(plane instanceof KubernetesControlPlane)) throw new Error("not in Kubernetes mode");
      await kubernetes.leader();
      plane.machine.restart({ ...plane.machine.state, timeMs: plane.nowMs() + aheadMs });
      await homes.pass(masterRenewMs + 1000);
      kubernetes.kill(0);
      await homes.pass(masterSilentMs + 2000);
      const { survey } = await raft.settle(homes.openLog(0).read());
      expect(survey.masters.map(({ isRunning }) => isRunning)).toEqual([false, true]);
    },
  );
});

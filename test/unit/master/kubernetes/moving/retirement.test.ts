/** Only the source of a finished move is retired. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { retiredTo } from "../../../../../src/master/api/retirement.js";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import type { Backend } from "../../../../../src/common/model/model.js";
import {
  moveWithoutKubernetesLeader,
  noDeadline,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";

let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
});

afterEach(() => homes.close());

function retirements(): Record<Backend, (Backend | undefined)[]> {
  const { raft, kubernetes, moves } = homes;
  return {
    raft: [0, 1, 2].map((at) => {
      const { controlPlane } = raft.member(at);
      return retiredTo({ controlPlane, moveAdmin: assertDefined(moves[at], "it runs") });
    }),
    kubernetes: kubernetes.masterNumbers.map((at) => {
      const { controlPlane, move } = kubernetes.member(at);
      return retiredTo({ controlPlane, moveAdmin: move });
    }),
  };
}

it("when the cluster state moves between Raft and Kubernetes, the old masters stay in service until the new masters have a leader", async () => {
  const { raft, kubernetes } = homes;
  const seen = new Set<Backend | undefined>();
  const subscription = kubernetes.plane(0).onLeaderChange(() => {
    seen.add(retirements().kubernetes[0]);
  });
  await moveWithoutKubernetesLeader(homes);
  subscription.close();
  expect([...seen]).toEqual([undefined]);
  expect(retirements().raft).toEqual([undefined, undefined, undefined]);

  kubernetes.heal();
  await homes.moveToKubernetes();
  const onKubernetes = {
    raft: ["kubernetes", "kubernetes", "kubernetes"],
    kubernetes: [undefined, undefined],
  };
  expect(retirements()).toEqual(onKubernetes);

  await raft.settle(kubernetes.member(0).move.move("raft", noDeadline));
  expect(retirements()).toEqual(onKubernetes);
  await homes.startTakeover(4);
  await raft.leader([4]);
  await homes.pass(500);
  expect(retirements().kubernetes).toEqual(["raft", "raft"]);
});

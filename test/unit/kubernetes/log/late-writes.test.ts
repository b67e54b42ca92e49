/** A request that a cut has delayed takes a position that a restore of etcd has removed. */
import { afterEach, expect, it } from "vitest";

import { codeOf } from "../../../contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../support/kubernetes/kubernetes-cluster.js";
import { ModelWorld } from "../../../support/kubernetes/worlds.js";
import { indexCreate } from "../../../support/state/commands.js";

let masters: KubernetesCluster<ModelWorld>;

afterEach(async () => {
  await masters.close();
});

function create(at: number, name: string): Promise<string> {
  return codeOf(masters.plane(at).propose(indexCreate(name), { origin: "test", budgetMs: 30_000 }));
}

interface Scene {
  /** The master that has acknowledged the lost write. */
  readonly witness: number;
  /** The master that is still cut off, and the outcome of its call. */
  readonly writer: number;
  readonly late: Promise<string>;
}

async function afterRestore(downMs = 2000): Promise<Scene> {
  masters = await KubernetesCluster.start(new ModelWorld(), { size: 3, ringSize: 64 });
  const { server } = masters.world;
  const witness = await masters.leader();
  const writer = (witness + 1) % 3;
  await masters.settle(create(writer, "one"));
  await masters.world.pass(1200);
  const backup = server.backup();
  masters.cut(writer);
  const late = create(writer, "late");
  expect(await masters.settle(create(witness, "precious"))).toBe("none");
  server.stop();
  server.restore(backup);
  await masters.world.pass(downMs);
  server.start();
  return { witness, writer, late };
}

/** Cuts the writer off again after it has applied its late entry. */
async function interruptWait(writer: number): Promise<void> {
  masters.heal();
  await masters.world.until("the late entry is applied", () =>
    masters.plane(writer).local().state.indices.has("late"),
  );
  masters.cut(writer);
}

const cases = [2000, 6000].flatMap((downMs) =>
  [0, 300, 700, 2000, 3000].flatMap((healMs) =>
    [true, false].map((hasWatches) => ({ downMs, healMs, hasWatches })),
  ),
);

it.each(cases)(
  "is not acknowledged $healMs ms after a restore of $downMs ms, with watches: $hasWatches",
  async ({ downMs, healMs, hasWatches }) => {
    const { writer, late } = await afterRestore(downMs);
    await masters.world.pass(healMs);
    if (!hasWatches) for (const client of masters.world.clients) client.silenceWatches();
    masters.heal();
    expect(await masters.settle(late)).toBe("leader_lost");
    expect(await masters.settle(create(writer, "more"))).toBe("no_leader");
    const rewriting = masters.member(writer).log.rewriteLog({ deadlineMs: undefined });
    expect(await masters.settle(codeOf(rewriting))).toBe("wrong_state");
  },
);

it("is not acknowledged after a rewrite has discarded it", async () => {
  const { witness, writer, late } = await afterRestore();
  await interruptWait(writer);
  await masters.world.pass(2500);
  const options = { deadlineMs: undefined, acceptsDataLoss: true };
  await masters.settle(masters.member(witness).log.rewriteLog(options));
  masters.heal();
  expect(await masters.settle(late)).toBe("leader_lost");
});

it("ends as soon as its master begins to stop", async () => {
  const { writer, late } = await afterRestore();
  await interruptWait(writer);
  masters.member(writer).endCalls();
  expect(await Promise.race([late, masters.world.pass(100)])).toBe("leader_lost");
});

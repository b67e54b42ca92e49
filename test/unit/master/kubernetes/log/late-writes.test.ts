/** A request that a cut has delayed takes a position that a restore of etcd has removed. */
import { afterEach, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

let masters: KubernetesCluster<ModelEnvironment>;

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

async function afterRestore(downMs = 2000, featureVersion = featureVersionMax): Promise<Scene> {
  masters = await KubernetesCluster.start(new ModelEnvironment(), { size: 3, ringSize: 64 });
  const { server } = masters.environment;
  const witness = await masters.leader();
  const writer = (witness + 1) % 3;
  const init = {
    kind: "cluster.init",
    clusterUuid: "c",
    clusterName: "c",
    featureVersion,
  } as const;
  await masters.settle(masters.plane(witness).propose(init, { origin: "test", budgetMs: 5000 }));
  await masters.settle(create(writer, "one"));
  await masters.environment.pass(1200);
  const backup = server.backup();
  masters.cut(writer);
  const late = create(writer, "late");
  expect(await masters.settle(create(witness, "precious"))).toBe("none");
  server.stop();
  server.restore(backup);
  await masters.environment.pass(downMs);
  server.start();
  return { witness, writer, late };
}

/** Cuts the writer off again after it has applied its late entry. */
async function interruptWait(writer: number): Promise<void> {
  masters.heal();
  await masters.environment.until("the late entry is applied", () =>
    masters.plane(writer).local().state.indices.has("late"),
  );
  masters.cut(writer);
}

/** Lets a master read the Lease as release 0.5 does. */
function ignoreRecordedBatch(at: number): void {
  const client = assertDefined(masters.environment.clients[at], "the master has a client");
  const call = client.call.bind(client);
  client.call = async (...request) => {
    const response = await call(...request);
    const text = JSON.stringify(response.body).replace("quidditch.io/batch", "unknown");
    return { ...response, body: JSON.parse(text) as typeof response.body };
  };
}

const cases = [2000, 6000].flatMap((downMs) =>
  [0, 300, 700, 2000, 3000].flatMap((healMs) =>
    [true, false].flatMap((hasWatches) =>
      [10, featureVersionMax].map((featureVersion) => ({
        downMs,
        healMs,
        hasWatches,
        watches: hasWatches ? "working" : "stalled",
        featureVersion,
      })),
    ),
  ),
);

it.each(cases)(
  "a write in flight during an etcd restore fails " +
    "(downtime: $downMs ms, write delay: $healMs ms, watches: $watches, feature version: $featureVersion)",
  async ({ downMs, healMs, hasWatches, featureVersion }) => {
    const { writer, late } = await afterRestore(downMs, featureVersion);
    await masters.environment.pass(healMs);
    if (!hasWatches) for (const client of masters.environment.clients) client.silenceWatches();
    masters.heal();
    expect(await masters.settle(late)).toBe("leader_lost");
    expect(await masters.settle(create(writer, "more"))).toBe("no_leader");
    const rewriting = masters.member(writer).log.rewriteLog({ deadlineMs: undefined });
    expect(await masters.settle(codeOf(rewriting))).toBe("wrong_state");
  },
);

it.each([
  ["unreachable", "cut"],
  ["killed", "kill"],
] as const)(
  "a write in flight during an etcd restore fails even if all other masters are %s",
  async (_, fault) => {
    const { writer, late } = await afterRestore();
    await masters.environment.pass(5000);
    for (const at of masters.others(writer)) masters[fault](at);
    masters.environment.clients[writer]?.heal();
    expect(await masters.settle(late)).toBe("leader_lost");
    expect(await masters.settle(create(writer, "more"))).toBe("no_leader");
    const rewriting = masters.member(writer).log.rewriteLog({ deadlineMs: undefined });
    expect(await masters.settle(codeOf(rewriting))).toBe("wrong_state");
  },
);

it.each([
  ["working", true],
  ["stalled", false],
])(
  "a write in flight during an etcd restore also fails on release 0.5 (watches: %s)",
  async (_, hasWatches) => {
    const { writer, late } = await afterRestore(2000, 10);
    ignoreRecordedBatch(writer);
    await masters.environment.pass(5000);
    if (!hasWatches) for (const client of masters.environment.clients) client.silenceWatches();
    masters.heal();
    expect(await masters.settle(late)).toBe("leader_lost");
    expect(await masters.settle(create(writer, "more"))).toBe("no_leader");
  },
);

it("a write in flight during an etcd restore is not applied after its master restarts", async () => {
  const { witness, writer } = await afterRestore();
  await masters.environment.pass(5000);
  masters.kill(witness);
  masters.heal();
  masters.kill(writer);
  await masters.environment.pass(1000);
  await masters.restart(writer);
  await masters.environment.pass(5000);
  const rewriting = masters.member(writer).log.rewriteLog({ deadlineMs: undefined });
  expect(await masters.settle(codeOf(rewriting))).toBe("wrong_state");
  expect(masters.plane(writer).local().state.indices.sortedKeys()).toEqual(["one"]);
});

it("a write in flight during an etcd restore fails even after the log is repaired", async () => {
  const { witness, writer, late } = await afterRestore();
  await interruptWait(writer);
  await masters.environment.pass(2500);
  const options = { deadlineMs: undefined, acceptsDataLoss: true };
  await masters.settle(masters.member(witness).log.rewriteLog(options));
  masters.heal();
  expect(await masters.settle(late)).toBe("leader_lost");
});

it("a write in flight during an etcd restore fails at once when its master shuts down", async () => {
  const { writer, late } = await afterRestore();
  await interruptWait(writer);
  masters.member(writer).endCalls();
  expect(await Promise.race([late, masters.environment.pass(100)])).toBe("leader_lost");
});

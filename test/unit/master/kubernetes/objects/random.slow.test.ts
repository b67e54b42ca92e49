/**
 * Seeded runs with users, operators, lost connections and leader changes. In the end every index
 * has one accurate object, and only requested deletions happened.
 */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { indexNameOf } from "../../../../../src/master/kubernetes/objects/index-object.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

const names = ["a", "b", "c", "d_e"];

/** One user action. A deletion marks the index as expected to disappear. */
async function act(kubectl: KubectlHarness, random: Random, doomed: Set<string>): Promise<void> {
  const name = names[random.below(names.length)] ?? "a";
  const objectName = name.replace("_", "-");
  const replicas = random.below(3);
  switch (random.below(9)) {
    case 0:
    case 1:
      kubectl.create(objectName, { index: name, shards: 1, replicas });
      return;
    case 2:
      kubectl.patch(objectName, { spec: { replicas } });
      return;
    case 3:
      doomed.add(name);
      kubectl.delete(objectName);
      return;
    case 4:
      await kubectl.leader.propose(indexCreate(name, { numberOfReplicas: replicas }));
      return;
    case 5:
      doomed.add(name);
      await kubectl.leader.propose({ kind: "index.delete", name });
      return;
    case 6: {
      const patch = { numberOfReplicas: replicas };
      await kubectl.leader.propose({ kind: "index.settings", name, patch });
      return;
    }
    case 7:
      await kubectl.changeLeader();
      return;
    default:
      await kubectl.pass(random.below(15_000));
  }
}

function expectTruth(kubectl: KubectlHarness): void {
  const { indices } = kubectl.leader.plane.fixture.state;
  const objects = kubectl.names().map((name) => kubectl.index(name));
  for (const { name, settings } of indices.values()) {
    const own = objects.filter((object) => indexNameOf(object) === name);
    expect(own.map(({ status }) => status?.replicas)).toEqual([settings.numberOfReplicas]);
  }
  for (const object of objects) {
    expect(object.metadata.deletionTimestamp).toBeUndefined();
    const isItsIndex = indices.get(indexNameOf(object))?.uuid === object.status?.uuid;
    const isLost = object.status?.conditions?.[0]?.reason === "DeletedElsewhere";
    expect(isItsIndex).toBe(!isLost);
  }
}

describe("QuidditchIndex objects", () => {
  it.each(Array.from({ length: 15 }, (_, seed) => seed))(
    "match the indices after random actions and faults (seed %i)",
    async (seed) => {
      const random = createRandom(seed);
      const kubectl = await KubectlHarness.start(3);
      const doomed = new Set<string>();
      Object.assign(kubectl.client.faults, {
        latencyMeanMs: 20,
        requestLossRate: 0.1,
        responseLossRate: 0.1,
        lateRate: 0.05,
        lateMaxMs: 3_000,
        repeatRate: 0.05,
      });
      const seen = new Set<string>();
      for (let step = 0; step < 40; step += 1) {
        await act(kubectl, random, doomed);
        for (const name of kubectl.leader.plane.fixture.state.indices.keys()) seen.add(name);
      }
      Object.assign(kubectl.client.faults, {
        requestLossRate: 0,
        responseLossRate: 0,
        lateRate: 0,
        repeatRate: 0,
      });
      await kubectl.pass(200_000);
      expectTruth(kubectl);
      for (const name of seen) {
        if (!doomed.has(name)) {
          expect(kubectl.leader.plane.fixture.state.indices.has(name)).toBe(true);
        }
      }
      kubectl.writes.length = 0;
      await kubectl.pass(100_000);
      const report = "PATCH quidditchclusters/quidditch/status";
      expect(kubectl.writes.map(({ what }) => what)).toEqual(Array(10).fill(report));
    },
  );
});

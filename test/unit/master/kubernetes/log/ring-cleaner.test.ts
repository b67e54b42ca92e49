/** Large batches do not fill etcd: objects covered by a snapshot are emptied without harm. */
import { afterEach, describe, expect, it } from "vitest";
import { averageTextLengthMax } from "../../../../../src/master/kubernetes/limits.js";
import { type LogRing, RingCleaner } from "../../../../../src/master/kubernetes/log/log-ring.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { createRandom } from "../../../../../src/common/base/random.js";

const caller = { origin: "test", budgetMs: 8000 } as const;
const ringSize = 16;
let cluster: KubernetesCluster<ModelEnvironment> | undefined;

afterEach(async () => {
  const open = cluster;
  cluster = undefined;
  await open?.close();
});

/** The current content of the log objects. */
function texts({ server }: ModelEnvironment): string[] {
  const path = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";
  const items = server.respond("GET", path).body.items ?? [];
  return items.map(({ spec }) => (spec as { readonly data: string }).data);
}

describe("a log with large entries", () => {
  it("is compacted in etcd without preventing lagging masters from catching up", async () => {
    const world = new ModelEnvironment();
    const masters = await KubernetesCluster.start(world, { size: 3, ringSize });
    cluster = masters;
    const leader = await masters.leader();
    const [lagging = 0] = masters.others(leader);
    const random = createRandom(1);
    // Five values of random text, as large as values may be.
    const noise = (): Record<string, string> =>
      Object.fromEntries(
        [1, 2, 3, 4, 5].map((key) => {
          const words = Array.from({ length: 1000 }, () => random.uint32().toString(36));
          return [`index.note-${String(key)}`, words.join("")];
        }),
      );
    const large = ringSize * averageTextLengthMax;
    let mostText = 0;
    for (let no = 0; no < 40; no += 1) {
      if (no === 20) masters.cut(lagging);
      const command = indexCreate(`i-${String(no)}`, { custom: noise() });
      const { result } = await masters.settle(masters.plane(leader).propose(command, caller));
      expect(result.ok).toBe(true);
      // Emptying waits between two objects, and snapshots come with every eighth position.
      await world.pass(500);
      const sum = texts(world).reduce((total, text) => total + text.length, 0);
      if (no >= ringSize) mostText = Math.max(mostText, sum);
    }
    expect(texts(world).filter((text) => text === "").length).toBeGreaterThan(0);
    expect(mostText).toBeLessThan(3 * large);
    masters.heal();
    masters.kill(leader);
    await masters.restart(leader);
    await world.until("it has joined", () => masters.member(leader).status() !== undefined);
    await masters.untilAgreed();
    expect(masters.plane(lagging).local().state.indices.size).toBe(40);
  });
});

describe("log compaction", () => {
  it("retries after the next snapshot if the API server refuses to clear an old entry", async () => {
    const clock = new VirtualClock();
    const answers = [{ kind: "refused" }, { kind: "written" }];
    const emptied: number[] = [];
    const put = (position: number): Promise<unknown> => {
      emptied.push(position);
      return Promise.resolve(answers.shift());
    };
    const ring = { size: 1, placeOf: () => 0, put } as unknown as LogRing;
    const versionOf = (): string => "7";
    const cleaner = new RingCleaner({
      ring,
      versionOf,
      clock,
      namesNext: () => false,
      leads: () => true,
    });
    cleaner.onPosition(1, 2 * averageTextLengthMax);
    for (let snapshot = 0; snapshot < 3; snapshot += 1) {
      const done = cleaner.clean(1);
      await Promise.resolve();
      await Promise.resolve();
      clock.advanceSync(1000);
      await done;
    }
    expect(emptied).toEqual([1, 1]);
  });
});

/** Tests concurrency per node and in total, fairness between nodes, and closing. */
import { describe, expect, it } from "vitest";
import { ShardRequestQueue } from "../../../../src/master/leader/requests/shard-request-queue.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

function workshop(limits: { perNodeCountMax: number; countMax: number; queuedCountMax?: number }): {
  readonly queue: ShardRequestQueue;
  readonly started: string[];
  readonly add: (nodeId: string, name: string) => boolean;
  readonly finish: (name: string) => Promise<void>;
} {
  const queue = new ShardRequestQueue({ queuedCountMax: 100, ...limits }, new VirtualClock());
  const started: string[] = [];
  const ends = new Map<string, () => void>();
  const add = (nodeId: string, name: string): boolean =>
    queue.push(nodeId, () => {
      started.push(name);
      return new Promise((resolve) => ends.set(name, resolve));
    });
  const finish = async (name: string): Promise<void> => {
    ends.get(name)?.();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { queue, started, add, finish };
}

describe("the shard request queue", () => {
  it("limits the number of concurrent requests per node", async () => {
    const { started, add, finish, queue } = workshop({ perNodeCountMax: 2, countMax: 10 });
    for (const name of ["a", "b", "c"]) add("n1", name);
    expect(started).toEqual(["a", "b"]);
    expect([queue.running, queue.queued]).toEqual([2, 1]);
    await finish("a");
    expect(started).toEqual(["a", "b", "c"]);
  });

  it("serves the nodes in turn when the cluster-wide concurrency limit is reached", async () => {
    const { started, add, finish } = workshop({ perNodeCountMax: 2, countMax: 2 });
    for (const name of ["a", "b", "c"]) add("n1", name);
    add("n2", "x");
    expect(started).toEqual(["a", "b"]);
    await finish("a");
    await finish("b");
    expect(started.slice(2).sort()).toEqual(["c", "x"]);
  });

  it("accepts no requests while it is full or after it is closed", async () => {
    const { started, add, finish, queue } = workshop({
      perNodeCountMax: 1,
      countMax: 1,
      queuedCountMax: 1,
    });
    expect(add("n1", "a")).toBe(true);
    expect(add("n1", "b")).toBe(true);
    expect(add("n1", "c")).toBe(false);
    queue.close();
    await finish("a");
    expect(started).toEqual(["a"]);
    expect(add("n1", "d")).toBe(false);
  });
});

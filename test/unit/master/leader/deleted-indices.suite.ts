/** Deletes and undeletes an index during random crashes, in virtual time. */
import { describe, expect, it } from "vitest";

import type { Command } from "../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import type { SimulatedMachine, SimulatedNode } from "../../../support/devnode/simulated-node.js";

export async function clusterOf(
  count: number,
  machine: SimulatedMachine = {},
  seed = 1,
): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.withNodes(seed, 0);
  cluster.plane.useClock(cluster.clock);
  cluster.plane.fixture.isThorough = false;
  await propose(cluster, { kind: "cluster.upgrade", featureVersion: featureVersionMax });
  for (let n = 1; n <= count; n += 1) startLater(cluster.addNode(`n${String(n)}`, machine));
  await cluster.clock.advance(2_000);
  return cluster;
}

/** The start needs virtual time to pass. A crash meanwhile may interrupt it. */
export function startLater(node: SimulatedNode): void {
  node.start().catch(() => undefined);
}

/** Returns the UUID of the index that the command has changed. */
export async function propose({ plane }: DevNodeCluster, command: Command): Promise<string> {
  const { result } = await plane.propose(command, { deadlineMs: undefined, origin: "test" });
  if (!result.ok) throw new Error(result.message);
  return result.indexUuid;
}

export async function write(cluster: DevNodeCluster, name: string, id: string): Promise<boolean> {
  const written = cluster.write(name, 0, { id, body: id });
  await cluster.clock.advanceUntil(() => cluster.pendingWritesCount === 0, 20_000);
  return written;
}

export function undelete(cluster: DevNodeCluster, uuid: string): Promise<string> {
  return propose(cluster, { kind: "index.undelete", uuid, withoutAliases: false });
}

export function describeCrashes(seeds: readonly number[]): void {
  describe("a soft-deleted index", () => {
    it.each(seeds)("is undeleted with all documents despite crashes (seed %i)", async (seed) => {
      const cluster = await clusterOf(3, {}, seed);
      const { random, clock, plane } = cluster;
      await cluster.createIndex("logs", 1, 1);
      expect(await cluster.untilComplete("logs")).toBe(true);
      const writes: Promise<boolean>[] = [];
      let deleted: string | undefined;
      for (let step = 0; step < 40; step += 1) {
        writes.push(cluster.write("logs", 0, { id: `d${String(step)}`, body: "text" }));
        await clock.advance(random.below(8));
        const node = cluster.node(`n${String(1 + random.below(3))}`);
        const choice = random.below(6);
        if (choice === 0) plane.setLeading(true);
        else if (choice === 1 && node.isUp) node.crash("power");
        else if (choice <= 3 && !node.isUp && !node.isStarting) startLater(node);
        else if (choice > 3 && deleted === undefined) {
          deleted = await propose(cluster, { kind: "index.delete", name: "logs" });
        } else if (deleted !== undefined) {
          await undelete(cluster, deleted);
          deleted = undefined;
        }
        await clock.advance(random.below(2) * random.below(3_000));
        expect(cluster.duplicatePrimaries()).toEqual([]);
      }
      if (deleted !== undefined) await undelete(cluster, deleted);
      for (const node of cluster.nodes.values())
        if (!node.isUp && !node.isStarting) startLater(node);
      await clock.advance(20_000);
      await Promise.all(writes);
      expect(await cluster.untilComplete("logs")).toBe(true);
      expect(await write(cluster, "logs", "last")).toBe(true);
      expect(cluster.writesLostOnCopies("logs")).toEqual([]);
    });
  });
}

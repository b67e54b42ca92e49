/**
 * Clients that add documents to an index, and then request its count like a rollover or `_refresh`.
 * Each request must end by its deadline. If it ends earlier, and all primaries are reachable, the
 * count is fresh: it must include each write that was acknowledged before the request.
 */
import { limits } from "../../../../src/master/leader/limits.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { shardKey } from "../../../../src/master/placement/view/cluster-view.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import { exponential, pick, streamOf } from "../../seeded.js";
import type { Scene } from "../scene.js";
import { coordinatorOf } from "./coordinator.js";

export const countedIndex = "counted";
export const requiredOfCounts: readonly string[] = ["count: fresh", "count: last values"];

export class FreshCounts {
  readonly #scene: Scene;
  readonly #seed: number;
  #sentCount = 0;
  #acknowledgedCount = 0;

  constructor(scene: Scene, seed: number) {
    this.#scene = scene;
    this.#seed = seed;
  }

  async runUntil(endMs: number): Promise<void> {
    const scene = this.#scene;
    const { router } = coordinatorOf(scene, 4, 0);
    const runs = ["writer", "second writer", "reader"].map(async (name) => {
      const random = streamOf(this.#seed, `${name} of counts`);
      while (scene.nowMs < endMs) {
        await scene.wait(1 + exponential(random, 600));
        if (name !== "reader") await this.#write(router);
        await this.#count(pick(random, [[countedIndex], [countedIndex], []]));
      }
    });
    await Promise.all(runs);
  }

  async #write(router: Router): Promise<void> {
    const id = String(++this.#sentCount);
    const operation = { action: "index", id, source: Buffer.from(id) } as const;
    const outcomes = await router.write(countedIndex, [operation]);
    if (outcomes.every((one) => !("reason" in one))) this.#acknowledgedCount += 1;
  }

  async #count(names: readonly string[]): Promise<void> {
    const { cluster, coverage, findings, nowMs: startMs } = this.#scene;
    const { controller } = cluster;
    const countMin = this.#acknowledgedCount;
    const view = controller.leader().view();
    const wasReachable = this.#hasReachablePrimaries();
    const timer = cluster.clock.after(limits.freshReportWaitMs + 1, () => {
      findings.add("count deadline", "a request for counts has not ended");
    });
    await controller.refreshShardStats(names);
    timer.cancel();
    const isEarly = this.#scene.nowMs < startMs + limits.freshReportWaitMs - 1;
    const isSameLeader = view === controller.leader().view();
    const isFresh = isEarly && isSameLeader && wasReachable && this.#hasReachablePrimaries();
    coverage.count(isFresh ? "count: fresh" : "count: last values");
    if (!isFresh) return;
    const shards = [...controller.shardStats([countedIndex])].flat();
    const count = shards.reduce((sum, { docsCount }) => sum + docsCount, 0);
    findings.expect(
      count >= countMin && count <= this.#sentCount,
      "fresh count",
      () => `${count} is not from ${countMin} to ${this.#sentCount}: ${JSON.stringify(shards)}`,
    );
  }

  /** A copy that has failed, or is still opening its files, has no count. */
  #hasReachablePrimaries(): boolean {
    const leader = this.#scene.cluster.controller.leader();
    const shards = leader.view()?.state.indices.get(countedIndex)?.shards;
    if (shards === undefined) return false;
    return shards.every((shard) => {
      const { nodeId = "", allocationId } = primaryOf(shard) ?? {};
      const copies = leader.reportedCopies(nodeId, shardKey(countedIndex, shard.number)) ?? [];
      return copies.some((one) => one.allocationId === allocationId && one.phase === "started");
    });
  }
}

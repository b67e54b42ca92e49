/**
 * Which tests run, and which of them run at the same time.
 *
 * `npm test` runs the fast part: TEST_PART is `fast`. It leaves out the files in `slow` and most
 * files that start whole clusters. `npm test -- --all` and `npm test -- FILE` leave out nothing.
 *
 * One file runs for each core. Files that start whole clusters are spread evenly among the others,
 * so that two clusters seldom run at the same time. The files in `alone` run one by one at the end:
 * one counts work, which depends on the load of the machine, and the other starts the demo, which
 * needs the default ports.
 *
 * Files in the project `shared` run one after the other in the same process, so that the product's
 * code is loaded and compiled only once. This saves more than half of the processor time. Each file
 * must therefore close its servers, end its timers and restore what it replaced. Files that start
 * clusters have a separate process each, because their time is spent in other processes anyway.
 */
import { availableParallelism } from "node:os";
import { relative } from "node:path";

import { defineConfig } from "vitest/config";
import { BaseSequencer } from "vitest/node";

const isFastPart = process.env.TEST_PART === "fast";

const alone = ["test/work-budgets.test.ts", "test/e2e/kubernetes.test.ts"];
const clusterFolders = ["e2e", "dashboard", "kubernetes", "packaging"];
const clusters = clusterFolders.map((folder) => `test/${folder}/**/*.test.ts`);
/** Whole clusters that `npm test` also starts: one file for each important claim. */
const fastClusters = [
  "test/e2e/durability.test.ts",
  "test/e2e/exact-numbers.test.ts",
  "test/e2e/process.test.ts",
  "test/e2e/python-data-node.test.ts",
  "test/kubernetes/failures.test.ts",
  "test/kubernetes/model.test.ts",
];
/** Long tests without clusters that `npm test` leaves out; shorter ones cover the same code. */
const slow = [
  "test/damage/damage.test.ts",
  "test/fixtures/released.test.ts",
  "test/known-complaints.test.ts",
  "test/security/decoders-of-texts.test.ts",
  "test/unit/api/old-garbage.test.ts",
  "test/unit/bootstrap.test.ts",
  "test/unit/cli/rollout-100-nodes.test.ts",
  "test/unit/cluster/backup/stale-backups.test.ts",
  "test/unit/cluster/membership/lost-masters.test.ts",
  "test/unit/cluster/persistence/member-snapshots.test.ts",
  "test/unit/cluster/recovery/existing-cluster.test.ts",
  "test/unit/cluster/recovery/member-healing.test.ts",
  "test/unit/cluster/recovery/revival.test.ts",
  "test/unit/cluster/recovery/stale-leader.test.ts",
  "test/unit/cluster/replica/member-attacks.test.ts",
  "test/unit/cluster/replica/member-disk-room.test.ts",
  "test/unit/cluster/replica/members-chaos.test.ts",
  "test/unit/cluster/replica/members.test.ts",
  "test/unit/data-nodes/node-verdicts.test.ts",
  "test/unit/data-nodes/workloads-at-scale.test.ts",
  "test/unit/devnode/replication.test.ts",
  "test/unit/devnode/simulated-chaos.test.ts",
  "test/unit/devnode/simulated-loss-warning.test.ts",
  "test/unit/devnode/simulated-mass-loss.test.ts",
  "test/unit/kubernetes/moving/failures.test.ts",
  "test/unit/kubernetes/moving/moving.test.ts",
  "test/unit/linearizability/checker.test.ts",
  "test/unit/net/peers/grpc-transport.test.ts",
  "test/unit/net/peers/plain/connections.test.ts",
  "test/unit/placement/explain/advice.test.ts",
  "test/unit/placement/explain/loss-forecast.test.ts",
  "test/unit/placement/explain/safe-to-restart.test.ts",
  "test/unit/placement/histories.test.ts",
  "test/unit/placement/placing/unassigned.test.ts",
  "test/unit/placement/threads/what-if-threads.test.ts",
  "test/unit/placement/threads/worker-planner.test.ts",
  "test/unit/sim/mutants.test.ts",
  "test/unit/sim/scenarios.test.ts",
  "test/unit/state/random-commands.test.ts",
  "test/unit/storage/recovery-rows.test.ts",
];
/** Small files that take long. Before its first run, vitest starts the largest files first. */
const longest = [
  "test/unit/cli/rollout-100-nodes.test.ts",
  "test/unit/data-nodes/workloads-at-scale.test.ts",
  "test/unit/placement/explain/loss-forecast.test.ts",
  "test/unit/sim/scenarios.test.ts",
  "test/unit/sim/seeds.test.ts",
];

/** Spreads the files of `clusters` among the others, and starts the `longest` files first. */
class SpreadClusters extends BaseSequencer {
  async sort(files) {
    const sorted = (await super.sort(files)).map((spec) => {
      const path = relative(this.ctx.config.root, spec.moduleId);
      return { spec, path, isLongest: longest.includes(path) };
    });
    sorted.sort((one, other) => Number(other.isLongest) - Number(one.isLongest));
    const isCluster = ({ spec }) => spec.project.name === "clusters";
    const placed = [sorted.filter(isCluster), sorted.filter((file) => !isCluster(file))].flatMap(
      (group) => group.map(({ spec }, at) => ({ spec, place: at / group.length })),
    );
    return placed.sort((one, other) => one.place - other.place).map(({ spec }) => spec);
  }
}

/** Node runs the files without vitest's module runner, which would slow down every imported call. */
const native = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [
    ...["--import", new URL("test/support/ts-imports.mjs", import.meta.url).href],
    // Long responses pause during major garbage collections, which are rare with a large heap.
    ...["--max-semi-space-size=64", "--initial-old-space-size=1024"],
  ],
};

export default defineConfig({
  test: {
    sequence: { sequencer: SpreadClusters },
    projects: [
      {
        test: {
          ...native,
          name: "shared",
          include: ["test/**/*.test.ts"],
          exclude: [...alone, ...clusters, ...(isFastPart ? slow : [])],
          isolate: false,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...native,
          name: "clusters",
          // Hooks start and stop whole clusters.
          hookTimeout: 60_000,
          include: isFastPart ? fastClusters : clusters,
          exclude: alone,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...native,
          name: "alone",
          include: isFastPart ? [] : alone,
          maxWorkers: 1,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});

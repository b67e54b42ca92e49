/**
 * Which tests run, and which of them run at the same time.
 *
 * `npm test` omits the files in `slow` and most files that start whole clusters. `npm test --
 * --all` omits only the files in `long`. `--long` and `npm test -- FILE` omit nothing.
 *
 * One file runs for each core: first the files that start clusters, then the others. The files in
 * `alone` run one by one at the end: one counts work, which depends on the load of the machine, and
 * the other starts the demo, which needs the default ports.
 *
 * The files of a project run one after the other in the same process, so that the product's code is
 * loaded and compiled only once. This saves more than half of the processor time. Each file must
 * therefore close its servers, end its timers and restore what it replaced. The projects must not
 * alternate, because vitest starts a new process at each change.
 */
import { availableParallelism } from "node:os";
import { relative } from "node:path";

import { defineConfig } from "vitest/config";
import { BaseSequencer } from "vitest/node";

const part = process.env.TEST_PART;
const isFastPart = part === "fast";

const alone = ["test/work-budgets.alone.test.ts", "test/e2e/kubernetes.alone.test.ts"];
/** Each needs a new process: a write that an earlier test left pending slows down long responses. */
const sliced = [
  "test/security/classes-of-selection.isolated.test.ts",
  "test/unit/api/cat-sort.isolated.test.ts",
  "test/unit/api/explain-shard.isolated.test.ts",
  "test/unit/api/http.isolated.test.ts",
  "test/unit/api/slicer.isolated.test.ts",
  "test/unit/api/slices.isolated.test.ts",
];
const clusterFolders = ["e2e", "dashboard", "kubernetes", "packaging"];
const clusters = clusterFolders.map((folder) => `test/${folder}/**/*.test.ts`);
/** Whole clusters that `npm test` also starts: one file for each important claim. */
const fastClusters = [
  "test/e2e/durability.fast.test.ts",
  "test/e2e/exact-numbers.fast.test.ts",
  "test/e2e/process.fast.test.ts",
  "test/e2e/python-data-node.fast.test.ts",
  "test/kubernetes/failures.fast.test.ts",
  "test/kubernetes/model.fast.test.ts",
];
/** Long tests without clusters that `npm test` leaves out; shorter ones cover the same code. */
const slow = [
  "test/damage/damage.slow.test.ts",
  "test/fixtures/released.slow.test.ts",
  "test/known-complaints.slow.test.ts",
  "test/security/decoders-of-texts.slow.test.ts",
  "test/unit/api/old-garbage.slow.test.ts",
  "test/unit/bootstrap.slow.test.ts",
  "test/unit/cluster/backup/stale-backups.slow.test.ts",
  "test/unit/cluster/membership/lost-masters.slow.test.ts",
  "test/unit/cluster/persistence/member-snapshots.slow.test.ts",
  "test/unit/cluster/recovery/existing-cluster.slow.test.ts",
  "test/unit/cluster/recovery/member-healing.slow.test.ts",
  "test/unit/cluster/recovery/revival.slow.test.ts",
  "test/unit/cluster/recovery/stale-leader.slow.test.ts",
  "test/unit/cluster/replica/member-attacks.slow.test.ts",
  "test/unit/cluster/replica/member-disk-room.slow.test.ts",
  "test/unit/cluster/replica/members-chaos.slow.test.ts",
  "test/unit/cluster/replica/members.slow.test.ts",
  "test/unit/data-nodes/node-verdicts.slow.test.ts",
  "test/unit/data-nodes/workloads-at-scale.slow.test.ts",
  "test/unit/devnode/replication.slow.test.ts",
  "test/unit/devnode/simulated-chaos.slow.test.ts",
  "test/unit/devnode/simulated-loss-warning.slow.test.ts",
  "test/unit/devnode/simulated-mass-loss.slow.test.ts",
  "test/unit/kubernetes/moving/failures.slow.test.ts",
  "test/unit/kubernetes/moving/moving.slow.test.ts",
  "test/unit/kubernetes/moving/one-takeover.slow.test.ts",
  "test/unit/kubernetes/moving/one-writer.slow.test.ts",
  "test/unit/linearizability/checker.slow.test.ts",
  "test/unit/net/peers/grpc-transport.slow.test.ts",
  "test/unit/net/peers/plain/connections.slow.test.ts",
  "test/unit/placement/explain/advice.slow.test.ts",
  "test/unit/placement/explain/loss-forecast.slow.test.ts",
  "test/unit/placement/explain/safe-to-restart.slow.test.ts",
  "test/unit/placement/histories.slow.test.ts",
  "test/unit/placement/placing/unassigned.slow.test.ts",
  "test/unit/placement/threads/what-if-threads.slow.test.ts",
  "test/unit/placement/threads/worker-planner.slow.test.ts",
  "test/unit/sim/mutants.slow.test.ts",
  "test/unit/sim/scenarios.slow.test.ts",
  "test/unit/state/random-commands.slow.test.ts",
  "test/unit/storage/recovery-rows.slow.test.ts",
];
/** Tests of behaviour that faster tests in CI check, too. The comments name those tests. */
const long = [
  // unit/kubernetes/moving
  "test/e2e/cluster-move.long.test.ts",
  // unit/cluster/membership/moves, unit/cluster/recovery/giving-way
  "test/e2e/moves.long.test.ts",
  // packaging/machines.sh, unit/cluster/membership/lost-masters, the simulator
  "test/e2e/spares.long.test.ts",
  // e2e/tls, security/permission-table, unit/devnode/plain-text-rule, contract/certified-callers
  "test/e2e/tls-data-nodes.long.test.ts",
  "test/e2e/tls-go-nodes.long.test.ts",
  // packaging/machines.sh, npm run upgrade
  "test/e2e/upgrade.long.test.ts",
  // kubernetes/failures, contract/kubernetes-control-plane, e2e/kubernetes
  "test/kubernetes/real-failures.long.test.ts",
  // unit/cli/rollout, e2e/rollout
  "test/unit/cli/rollout-100-nodes.long.test.ts",
];
const omitted = isFastPart || part === "all" ? long : [];
/** Small files that take long. Before its first run, vitest starts the largest files first. */
const longest = [
  "test/unit/cli/rollout-100-nodes.long.test.ts",
  "test/unit/data-nodes/workloads-at-scale.slow.test.ts",
  "test/unit/placement/explain/loss-forecast.slow.test.ts",
  "test/unit/sim/scenarios.slow.test.ts",
  "test/unit/sim/seeds.test.ts",
];

/** Keeps the files of each project together, and starts the `longest` of them first. */
class LongestFirst extends BaseSequencer {
  async sort(files) {
    const rank = ({ project, moduleId }) => {
      const isLongest = longest.includes(relative(this.ctx.config.root, moduleId));
      return 2 * ["clusters", "sliced", "shared"].indexOf(project.name) + (isLongest ? 0 : 1);
    };
    return (await super.sort(files)).sort((one, other) => rank(one) - rank(other));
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
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          ...native,
          name: "shared",
          include: ["test/**/*.test.ts"],
          exclude: [...alone, ...clusters, ...sliced, ...omitted, ...(isFastPart ? slow : [])],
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
          exclude: [...alone, ...omitted],
          isolate: false,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...native,
          name: "sliced",
          include: sliced,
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

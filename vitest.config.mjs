/**
 * Processes and order of the test files. test/ci/test-files.ts decides which of them run.
 *
 * One file runs for each core. The tests of the simulator start after all others have ended, so
 * that they take no processor time from real clusters.
 *
 * The files of a project run one after the other in the same process, so that the product's code is
 * loaded and compiled only once. This saves more than half of the processor time. Each file must
 * therefore close its servers, end its timers and restore what it replaced. The projects must not
 * alternate, because vitest starts a new process at each change.
 */
import { availableParallelism } from "node:os";

import { defineConfig } from "vitest/config";
import { BaseSequencer } from "vitest/node";

import { filesUpTo, runOf } from "./test/ci/test-files.ts";

/** `npm test` sets this variable. */
const files = filesUpTo(process.env.TEST_RUN ?? "long");

/** These get a new process: a write that an earlier test left pending slows down long responses. */
const isolated = [
  "test/integration/security/classes-of-selection",
  "test/unit/common/base/shortened",
  "test/unit/master/api/cat-sort",
  "test/unit/master/api/explain-shard",
  "test/unit/master/api/http",
  "test/unit/master/api/metrics",
  "test/unit/master/api/slicer",
  "test/unit/master/api/slices",
  "test/unit/node/library/ended-reads",
  "test/unit/node/server/garbage",
  "test/unit/node/server/numeric-keys",
];

/** These run one by one at the end. */
const alone = [
  "test/bench/work-budgets", // It counts work, which depends on the load of the machine.
  "test/e2e/node-sizes", // Its clusters need all cores.
  "test/e2e/kubernetes", // It needs the default ports for the demo.
];

const projectOptions = {
  clusters: { isolate: false, groupOrder: 0 },
  isolated: { isolate: true, groupOrder: 0 },
  shared: { isolate: false, groupOrder: 0 },
  // A simulation fails if a real timer is set, and grpc-js sets some even after a client has closed.
  simulator: { isolate: true, groupOrder: 1 },
  alone: { isolate: true, groupOrder: 2, maxWorkers: 1 },
};

function projectOf(file) {
  const [name] = file.split(".");
  if (alone.includes(name)) return "alone";
  if (isolated.includes(name)) return "isolated";
  if (name.startsWith("test/sim/")) return "simulator";
  return name.startsWith("test/e2e/") ? "clusters" : "shared";
}

/**
 * Keeps the files of each project together, and starts the slow ones first. Before its first run,
 * vitest starts the largest files first, but small files can take long.
 */
class LongestFirst extends BaseSequencer {
  async sort(files) {
    const rank = ({ project, moduleId }) =>
      2 * Object.keys(projectOptions).indexOf(project.name) + (runOf(moduleId) === "fast" ? 1 : 0);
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

/** These limits only end a test that hangs. On a busy machine, a step can take ten times as long. */
const timeouts = {
  testTimeout: 120_000,
  hookTimeout: 60_000,
  expect: { poll: { timeout: 20_000 } },
};

/** Options of every project. Vitest's default would cut the values in titles at 40 characters. */
const common = { ...native, ...timeouts, taskTitleValueFormatTruncate: 120 };

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: Object.entries(projectOptions).map(([name, { groupOrder, ...options }]) => ({
      test: {
        ...common,
        name,
        include: files.filter((file) => projectOf(file) === name),
        maxWorkers: availableParallelism(),
        sequence: { groupOrder },
        ...options,
      },
    })),
  },
});

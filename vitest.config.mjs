/**
 * Which tests run, and which of them run at the same time.
 *
 * The suffix of a file decides, as in `revival.slow.test.ts`:
 *
 * - `slow`: `npm test` omits the file, to stay under five minutes on two slow cores.
 * - `long`: `npm test -- --all` omits it, too. Its first comment names the faster tests.
 * - `fast`: `npm test` runs the file, although it omits the rest of the `clusterFolders`.
 * - `alone`: these files run one by one at the end, and `npm test` omits them. One counts work,
 *   which depends on the load of the machine. Another needs the default ports for the demo.
 * - `isolated`: the file gets a new process. A write that an earlier test left pending slows down
 *   long responses. All files in `test/sim` get one, too: a simulation fails if a real timer
 *   is set, and grpc-js sets some even after a client has closed.
 *
 * `npm test` also skips each test or group with `[slow]` in its title: use this for a test that
 * takes about a second or more, in a file whose other tests are fast.
 *
 * `--long` and `npm test -- FILE` omit nothing. One file runs for each core: first the files that
 * start clusters, then the others.
 *
 * The files of a project run one after the other in the same process, so that the product's code is
 * loaded and compiled only once. This saves more than half of the processor time. Each file must
 * therefore close its servers, end its timers and restore what it replaced. The projects must not
 * alternate, because vitest starts a new process at each change.
 */
import { availableParallelism } from "node:os";

import { defineConfig } from "vitest/config";
import { BaseSequencer } from "vitest/node";

const part = process.env.TEST_PART;

const withSuffix = (suffix) => `test/**/*.${suffix}.test.ts`;
const clusterFolders = "test/e2e";
const clusters = `${clusterFolders}/**/*.test.ts`;
const isolated = [withSuffix("isolated"), "test/sim/*.test.ts"];
const omittedSuffixes = { fast: ["slow", "long", "alone"], all: ["long"] }[part] ?? [];
/** `.ci/run` names the files here that another part runs. Projects ignore the flag `--exclude`. */
const omittedFiles = process.env.TEST_OMITTED === undefined ? [] : [process.env.TEST_OMITTED];
const omitted = [...omittedSuffixes.map(withSuffix), ...omittedFiles];

/**
 * Keeps the files of each project together, and starts the slow ones and the simulations first.
 * Before its first run, vitest starts the largest files first, but small files can take long.
 */
class LongestFirst extends BaseSequencer {
  async sort(files) {
    const rank = ({ project, moduleId }) => {
      const isLong = /\.(slow|long)\.test\.ts$|\/test\/sim\//.test(moduleId);
      return 2 * ["clusters", "isolated", "shared"].indexOf(project.name) + (isLong ? 0 : 1);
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
    testNamePattern: part === "fast" ? /^(?!.*\[slow\])/s : undefined,
    projects: [
      {
        test: {
          ...common,
          name: "shared",
          include: ["test/**/*.test.ts"],
          exclude: [clusters, withSuffix("alone"), ...isolated, ...omitted],
          isolate: false,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: "clusters",
          include: [part === "fast" ? `${clusterFolders}/**/*.fast.test.ts` : clusters],
          exclude: [withSuffix("alone"), ...isolated, ...omitted],
          isolate: false,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: "isolated",
          include: isolated,
          exclude: omitted,
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: "alone",
          include: [withSuffix("alone")],
          exclude: omitted,
          maxWorkers: 1,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});

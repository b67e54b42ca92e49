/**
 * The steps of the three runs of `.ci/run`. Stages run one after the other. No stage has both a
 * real cluster and a step that keeps the processor busy, such as the simulator.
 */
import { hash } from "node:crypto";

import { modeNames, type ModeName } from "../sim/mode.js";
import {
  chaos,
  downloadPrograms,
  machines,
  pods,
  realProcesses,
  script,
  simulation,
  tests,
  upgrade,
  type Stage,
  type Step,
} from "./steps.js";
import { filesOf, filesUpTo } from "./test-files.js";

/** A push runs one of this many shares of the slow test files. */
export const slowSharesCount = 14;
const newSeedsCount = 4;

/** Seeds of each mode in `--all`, from seed 1, and in `--long`. The slowest batches come first. */
export const seedsCounts: Readonly<Record<ModeName, { all: number; long: number }>> = {
  raft: { all: 200, long: 600 },
  move: { all: 150, long: 1000 },
  disaster: { all: 150, long: 1000 },
  system: { all: 60, long: 400 },
  snapshots: { all: 64, long: 1000 },
  documents: { all: 48, long: 1000 },
  lifecycle: { all: 100, long: 2000 },
  kubernetes: { all: 100, long: 200 },
  "lost-masters": { all: 60, long: 400 },
  chart: { all: 40, long: 400 },
};

const check = script("check", "check");
const shortChaos = chaos("chaos", "--minutes 1.25");

/** `commit` selects the new seeds, the mutants and the share of the slow files. */
export function pushPlan(commit: string): Stage[] {
  const drawn = (purpose: string, count: number): number =>
    hash("sha256", `${commit} ${purpose}`, "buffer").readUInt32BE() % count;
  const newSeeds = modeNames.map((mode) =>
    simulation("new-seeds", { mode, from: drawn(mode, 2 ** 30), seedsCount: newSeedsCount }),
  );
  const share = shareOf(filesOf("all"), drawn("tests", slowSharesCount), slowSharesCount);
  return [
    [mutantSample(commit), check, ...newSeeds],
    [tests("fast-tests", filesOf("fast"), [])],
    [tests("push-tests", [...filesOf("push"), ...share])],
    [upgrade("0.7")],
  ];
}

export function allPlan(commit: string): Stage[] {
  const batches = (Object.keys(seedsCounts) as ModeName[]).map((mode) =>
    simulation("seeds", { mode, from: 1, seedsCount: seedsCounts[mode].all }),
  );
  return [
    [check],
    [tests("all-tests", filesUpTo("all"), ["--all"])],
    // Chaos needs both cores. Linux gives each service of `machines` as much time as all of chaos.
    [shortChaos],
    [
      machines("machines", ["--uncompressed"]),
      upgrade("0.6"),
      upgrade("0.7", "data-nodes"),
      // The tests use the first seeds.
      realProcesses("short-damage", "damage --flips 20 --daemons 3 --seed 1000"),
    ],
    [...batches, mutantSample(commit)],
  ];
}

/** The steps of a part run one after the other, in less than an hour on two cores. */
export function longParts(): ReadonlyMap<string, readonly Step[]> {
  return new Map<string, readonly Step[]>([
    ["checks", [check, script("search", "search"), script("search-mutants", "search --mutants")]],
    ...longTests(),
    ["sim-masters", randomBatches("raft", "lost-masters", "kubernetes", "chart")],
    ["sim-moves", randomBatches("move", "disaster")],
    ["sim-system", randomBatches("system")],
    ["sim-documents", randomBatches("documents")],
    ["sim-snapshots", randomBatches("snapshots")],
    ["sim-lifecycle", randomBatches("lifecycle")],
    ...numbered("mutants", 8, (name, share) =>
      script(name, `sim --mutants --share ${share.number}/${share.count} --jobs 2`),
    ),
    [
      "faults",
      [
        shortChaos,
        chaos("chaos-devnode", "--minutes 0.6 --devnode"),
        realProcesses("damage", "damage"),
      ],
    ],
    [
      "upgrades",
      [
        ...(["0.1", "0.5", "0.6", "0.7"] as const).map((release) => upgrade(release)),
        upgrade("0.5", "moving"),
        ...(["0.2", "0.6", "0.7"] as const).map((release) => upgrade(release, "data-nodes")),
      ],
    ],
    [
      "machines",
      [machines("machines-compressed", []), machines("machines-manual", [], ["--manual"])],
    ],
    ["pods", [pods("pods", [])]],
    ...numbered("pods-slow", 4, (name, share) =>
      pods(name, ["--slow", `--share=${share.number}/${share.count}`]),
    ),
  ]);
}

type Part = [name: string, steps: readonly Step[]];

/** Divides all test files among parts. The longest files have a separate part. */
function longTests(): Part[] {
  const files = filesUpTo("long");
  const own = (name: string, prefix: string): Step =>
    tests(
      name,
      files.filter((file) => file.startsWith(`test/${prefix}`)),
    );
  const single = [
    own("histories", "unit/node/search/histories.long."),
    own("node-strain", "e2e/node-strain."),
    own("node-sizes", "e2e/node-sizes."),
    own("restores", "e2e/snapshot-restores."),
  ];
  const programs = own("programs", "e2e/programs/");
  const taken = [...single, programs].flatMap((step) => step.testFiles ?? []);
  const others = files.filter((file) => !taken.includes(file));
  return [
    ...numbered("tests", 3, (name, { number, count }) =>
      tests(name, shareOf(others, number - 1, count)),
    ),
    ...single.map((step): Part => [step.name, [step]]),
    [programs.name, [downloadPrograms, programs]],
  ];
}

function mutantSample(commit: string): Step {
  return script("mutants", `sim --mutants --minutes 1 --sample ${commit}`);
}

function randomBatches(...modes: readonly ModeName[]): Step[] {
  return modes.map((mode) =>
    simulation("random-seeds", {
      mode,
      from: "random",
      seedsCount: seedsCounts[mode].long,
      jobsCount: 2,
    }),
  );
}

function numbered(
  prefix: string,
  count: number,
  stepOf: (name: string, share: { readonly number: number; readonly count: number }) => Step,
): Part[] {
  return Array.from({ length: count }, (_, at) => {
    const name = `${prefix}-${at + 1}`;
    return [name, [stepOf(name, { number: at + 1, count })]];
  });
}

/** Takes every `count`-th file, so that each share has some files of each folder. */
function shareOf(files: readonly string[], position: number, count: number): string[] {
  return files.filter((_, at) => at % count === position);
}

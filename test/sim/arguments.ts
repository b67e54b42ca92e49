/** The command line of the simulator. */
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";

import { modeNames, type ModeName } from "./mode.js";

export interface SimArguments {
  readonly seedsCount: number;
  readonly from: number;
  /** True if `from` was chosen at random. */
  readonly isFromRandom: boolean;
  /** A single seed, which is printed in detail. Undefined for a batch. */
  readonly seed: number | undefined;
  readonly dropped: ReadonlySet<number>;
  readonly mode: ModeName;
  /** Run with this mutant applied. */
  readonly mutant: string | undefined;
  /** Find all mutants. */
  readonly mutants: boolean;
  /** Text that determines the order of the mutants of all modes. They run for `sampleMs`. */
  readonly sample: string | undefined;
  /** Processor time after which a sample starts no further mutant. */
  readonly sampleMs: number;
  /** One of `count` disjoint sets of the mutants of all modes, numbered from 1. */
  readonly share: { readonly number: number; readonly count: number } | undefined;
  readonly jobsCount: number;
  /** Interval, in seeds, at which a seed runs twice to check determinism. */
  readonly twiceEvery: number;
  /** True for a worker of a batch, which prints its outcomes as lines of JSON. */
  readonly worker: boolean;
  /** A worker runs the consensus core alone. */
  readonly core: boolean;
  /** A batch ends with the first seed that fails. */
  readonly untilFound: boolean;
  /** True if a failing seed is shrunk. */
  readonly shrink: boolean;
}

export const usage: string = [
  "npm run sim -- [options]",
  "  --mode M        raft (default), lost-masters, kubernetes, move, disaster, chart, system,",
  "                  documents, snapshots or lifecycle",
  "  --seeds N       run N seeds (default 400)",
  "  --from S        the first of them (default 1), or 'random'",
  "  --seed S        run this seed alone and print what happened in it",
  "  --drop LIST     leave out faults and requests by number: 3,7-9",
  "  --twice N       run one seed in N twice and compare (default 10)",
  "  --jobs J        processes (default 1)",
  "  --mutant NAME   run with a known bug in the product",
  "  --mutants       run each known bug of the mode until it is found, and print by which check",
  "                  (with --mutant: only this one)",
  "  --sample TEXT   with --mutants: bugs of all modes, in an order that TEXT determines",
  "  --minutes N     processor time after which a sample starts no further bug (default 5)",
  "  --share K/N     with --mutants: the K-th of N parts of the bugs of all modes",
  "  --no-shrink     do not make a failing seed small",
].join("\n");

const seedMax = 2 ** 40;
/** Upper bound of `--from random`, which leaves space for the largest batch below `seedMax`. */
const randomFromMax = 2 ** 30;

const options = {
  mode: { type: "string", default: "raft" },
  seeds: { type: "string", default: "400" },
  from: { type: "string", default: "1" },
  seed: { type: "string" },
  drop: { type: "string", default: "" },
  twice: { type: "string", default: "10" },
  jobs: { type: "string", default: "1" },
  mutant: { type: "string" },
  mutants: { type: "boolean", default: false },
  sample: { type: "string" },
  minutes: { type: "string", default: "5" },
  share: { type: "string" },
  worker: { type: "boolean", default: false },
  core: { type: "boolean", default: false },
  "until-found": { type: "boolean", default: false },
  "no-shrink": { type: "boolean", default: false },
} as const;

/** Returns the arguments, or an error message. */
export function parseArguments(args: readonly string[]): SimArguments | string {
  let values;
  try {
    ({ values } = parseArgs({ args: [...args], options }));
  } catch (thrown) {
    return (thrown as Error).message;
  }
  const dropped = parseNumbers(values.drop);
  if (dropped === undefined) return "--drop takes numbers and ranges, such as 3,7-9";
  const mode = modeNames.find((name) => name === values.mode);
  if (mode === undefined) return `--mode is one of ${modeNames.join(", ")}`;
  const isFromRandom = values.from === "random";
  const parsed: SimArguments = {
    mode,
    seedsCount: Number(values.seeds),
    from: isFromRandom ? randomInt(randomFromMax) : Number(values.from),
    isFromRandom,
    seed: values.seed === undefined ? undefined : Number(values.seed),
    dropped,
    mutant: values.mutant,
    mutants: values.mutants,
    sample: values.sample,
    sampleMs: Number(values.minutes) * 60_000,
    share: parseShare(values.share),
    jobsCount: Number(values.jobs),
    twiceEvery: Number(values.twice),
    worker: values.worker,
    core: values.core,
    untilFound: values["until-found"],
    shrink: !values["no-shrink"],
  };
  return problemOf(parsed) ?? selectionProblem(parsed) ?? parsed;
}

/** Returns the option that selects the mode, for a command that repeats a seed. */
export function modeText(mode: ModeName): string {
  return mode === "raft" ? "" : `--mode ${mode} `;
}

/** Formats numbers for `--drop`. */
export function formatNumbers(numbers: readonly number[]): string {
  const parts: string[] = [];
  for (let at = 0; at < numbers.length;) {
    const first = numbers[at] ?? 0;
    let last = first;
    while (numbers[at + 1] === last + 1) {
      at += 1;
      last += 1;
    }
    parts.push(first === last ? String(first) : `${String(first)}-${String(last)}`);
    at += 1;
  }
  return parts.join(",");
}

function parseShare(text: string | undefined): SimArguments["share"] {
  if (text === undefined) return undefined;
  const [, number, count] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  return { number: Number(number), count: Number(count) };
}

function selectionProblem({ mutants, sample, sampleMs, share }: SimArguments): string | undefined {
  if (!(sampleMs > 0)) return "--minutes takes a number above 0";
  if (sample === undefined && share === undefined) return undefined;
  if (!mutants) return "--sample and --share need --mutants";
  if (share === undefined) return undefined;
  if (sample !== undefined) return "--sample and --share exclude each other";
  const isValid = share.number >= 1 && share.number <= share.count;
  return isValid ? undefined : "--share takes a part and the number of parts, such as 2/6";
}

function problemOf(parsed: SimArguments): string | undefined {
  const isWhole = (value: number, min: number, max: number): boolean =>
    Number.isSafeInteger(value) && value >= min && value <= max;
  if (!isWhole(parsed.seedsCount, 1, 1_000_000)) return "--seeds takes a number from 1";
  if (!isWhole(parsed.from, 0, seedMax)) return "--from takes a number or 'random'";
  if (parsed.seed !== undefined && !isWhole(parsed.seed, 0, seedMax))
    return "--seed takes a number";
  if (!isWhole(parsed.jobsCount, 1, 64)) return "--jobs takes a number from 1 to 64";
  if (!isWhole(parsed.twiceEvery, 1, 1_000_000)) return "--twice takes a number from 1";
  return undefined;
}

function parseNumbers(text: string): Set<number> | undefined {
  const numbers = new Set<number>();
  if (text === "") return numbers;
  for (const part of text.split(",")) {
    const match = /^(\d+)(?:-(\d+))?$/.exec(part);
    if (match === null) return undefined;
    const first = Number(match[1]);
    const last = Number(match[2] ?? match[1]);
    if (last < first || last - first > 100_000) return undefined;
    for (let at = first; at <= last; at += 1) numbers.add(at);
  }
  return numbers;
}

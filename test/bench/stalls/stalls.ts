/**
 * Sends expensive inputs to each HTTP route and gRPC method, and checks that the event loop of no
 * master pauses for long, and that no election occurs.
 */
import type { Verdict } from "../bars.js";
import type { Run } from "../compare.js";
import { formatTable, type Part } from "../report.js";
import type { Input } from "./input.js";
import { allInputs, targets, targetsWithoutInput, titleOf } from "./inputs.js";
import { finalInput } from "./limit-inputs.js";
import { ProbedCluster, type Attempt } from "./probed-cluster.js";

const pauseMsMax = 50;
const shownInputsCount = 10;
const progressInputsCount = 500;

interface Result {
  readonly input: Input;
  readonly attempts: readonly Attempt[];
  /** The only pause, or the second longest if the input was repeated. */
  readonly pauseMs: number;
}

export async function benchStalls(run: Run): Promise<Part> {
  const cluster = await ProbedCluster.start(run);
  const all = allInputs(cluster.masters.cluster.config(0).grpcPort);
  const inputs = all.filter((input) => titleOf(input).includes(run.only ?? ""));
  const termBefore = await cluster.term();
  const results: Result[] = [];
  for (const input of inputs) {
    if (results.length % progressInputsCount === 0) {
      run.say(`input ${String(results.length + 1)} of ${String(inputs.length)}`);
    }
    results.push(await measure(input, cluster));
  }
  const electionsCount = (await cluster.term()) - termBefore;
  const uncovered = targetsWithoutInput(all);
  results.sort((a, b) => b.pauseMs - a.pauseMs);
  const rejected = results.flatMap(({ input, attempts }) => {
    const { rejection } = attempts.find((one) => one.rejection !== undefined) ?? {};
    return input.isValid && rejection !== undefined ? [`${titleOf(input)}: ${rejection}`] : [];
  });
  const longestMs = results[0]?.pauseMs ?? 0;
  const verdicts: Verdict[] = [
    {
      bar: `no input pauses a master for more than ${String(pauseMsMax)} ms`,
      measured: `${longestMs.toFixed(0)} ms, ${String(results.length)} inputs`,
      met: results.length > 0 && longestMs <= pauseMsMax,
    },
    { bar: "no election", measured: String(electionsCount), met: electionsCount === 0 },
    {
      bar: "no valid input is rejected",
      measured: String(rejected.length),
      met: rejected.length === 0,
    },
    {
      bar: "each route and method has inputs",
      measured: `${String(targets.length - uncovered.length)} of ${String(targets.length)}`,
      met: uncovered.length === 0,
    },
  ];
  const problems = [
    ...rejected.map((text) => `rejected: ${text}`),
    ...uncovered.map((target) => `no input: ${target}`),
  ];
  return { lines: ["", ...pauseLines(results), ...problems], verdicts };
}

/**
 * Repeats an input that exceeds the limit, because a garbage collection or periodic work can
 * coincide with any request. The input fails if two of at most three attempts exceed the limit.
 */
async function measure(input: Input, cluster: ProbedCluster): Promise<Result> {
  const attempts = [await cluster.attempt(input)];
  const slowCount = (): number => attempts.filter(({ pauseMs }) => pauseMs > pauseMsMax).length;
  const attemptsMax = input === finalInput ? 1 : 3;
  while (slowCount() === 1 && attempts.length < attemptsMax) {
    attempts.push(await cluster.attempt(input));
  }
  const [longestMs = 0, pauseMs = longestMs] = attempts
    .map((one) => one.pauseMs)
    .sort((a, b) => b - a);
  return { input, attempts, pauseMs };
}

/** Lists the slowest inputs, and all inputs that were repeated. */
function pauseLines(results: readonly Result[]): readonly string[] {
  const shown = results.filter(({ attempts }, at) => at < shownInputsCount || attempts.length > 1);
  const rows = shown.map(({ input, attempts, pauseMs }) => [
    titleOf(input),
    pauseMs.toFixed(0),
    attempts.map((one) => one.pauseMs.toFixed(0)).join(" "),
  ]);
  return [
    "Longest pause of any master, in ms of processor time of its main thread. An input above the",
    "limit is sent up to three times, and its second longest pause counts.",
    "",
    ...formatTable(["input", "counted", "attempts"], rows),
  ];
}

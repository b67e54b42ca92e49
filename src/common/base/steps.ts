/** Long computations that a caller can interrupt, so that other work can run. */

/** A computation that yields wherever it can pause, and returns its result. */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** Runs all steps without a pause. */
export function runToEnd<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const itemsPerStepCount = 16;

/** Like `Array.prototype.filter`, for a slow test or a long list. */
export function* filterSteps<Item>(
  items: readonly Item[],
  test: (item: Item) => boolean,
): Steps<Item[]> {
  const kept: Item[] = [];
  let testedCount = 0;
  for (const item of items) {
    if (test(item)) kept.push(item);
    testedCount += 1;
    if (testedCount % itemsPerStepCount === 0) yield;
  }
  return kept;
}

/** Like `Array.prototype.map`, for a slow conversion or a long list. */
export function* mapSteps<Item, Result>(
  items: readonly Item[],
  convert: (item: Item, position: number) => Result,
): Steps<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    if (results.push(convert(item, results.length)) % itemsPerStepCount === 0) yield;
  }
  return results;
}

/** Throws the result of `convert` in place of each error of `steps`. */
export function* withConvertedErrors<Result>(
  steps: Steps<Result>,
  convert: (thrown: unknown) => unknown,
): Steps<Result> {
  try {
    return yield* steps;
  } catch (thrown) {
    throw convert(thrown);
  }
}

/** A cache of one result. Inputs are compared with `===`. Nothing is kept if `compute` throws. */
export type LastSteps<Result> = (
  inputs: readonly unknown[],
  compute: () => Steps<Result>,
) => Steps<Result>;

export function lastSteps<Result>(): LastSteps<Result> {
  let last: { readonly inputs: readonly unknown[]; readonly result: Result } | undefined;
  return function* (inputs, compute) {
    const isSame =
      last?.inputs.length === inputs.length && last.inputs.every((one, at) => one === inputs[at]);
    if (last === undefined || !isSame) last = { inputs, result: yield* compute() };
    return last.result;
  };
}

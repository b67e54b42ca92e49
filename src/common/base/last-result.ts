/** A cache of one result, for work that is often repeated with the same inputs. */
export type LastResult<T> = (inputs: readonly unknown[], compute: () => T) => T;

/** Inputs are compared with `===`. Nothing is kept if `compute` throws. */
export function lastResult<T>(): LastResult<T> {
  let last: { readonly inputs: readonly unknown[]; readonly result: T } | undefined;
  return (inputs, compute) => {
    const known = last?.inputs;
    const isSame = known?.length === inputs.length && known.every((one, at) => one === inputs[at]);
    if (last === undefined || !isSame) last = { inputs, result: compute() };
    return last.result;
  };
}

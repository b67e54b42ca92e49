/** A hook that loads a value, and cancels the request when its input changes. */
import { useLayoutEffect, useState } from "preact/hooks";

export interface Loaded<Value> {
  /** While a request runs, this is the result of the previous one. */
  readonly value: Value | undefined;
  readonly failure: Error | undefined;
  readonly isBusy: boolean;
  readonly retry: () => void;
}

interface Ended<Value> {
  readonly inputs: readonly unknown[];
  readonly value?: Value;
  readonly failure?: Error;
}

/** Loads nothing while `input` is undefined. */
export function useLoad<Input, Value>(
  input: Input | undefined,
  load: (input: Input, signal: AbortSignal) => Promise<Value>,
  variant?: unknown,
): Loaded<Value> {
  const [attempt, setAttempt] = useState(0);
  const [ended, setEnded] = useState<Ended<Value>>({ inputs: [] });
  const inputs = [input, variant, attempt];
  // A later effect would start the request only after the next frame.
  useLayoutEffect(() => {
    if (input === undefined) return undefined;
    const aborter = new AbortController();
    const end = (result: Omit<Ended<Value>, "inputs">): void => {
      if (!aborter.signal.aborted) setEnded({ ...result, inputs });
    };
    load(input, aborter.signal).then(
      (value) => {
        end({ value });
      },
      (thrown: unknown) => {
        end({ failure: errorOf(thrown) });
      },
    );
    return () => {
      aborter.abort();
    };
  }, inputs);
  const retry = (): void => {
    setAttempt((count) => count + 1);
  };
  if (input === undefined) return { value: undefined, failure: undefined, isBusy: false, retry };
  const isBusy = inputs.some((one, at) => one !== ended.inputs[at]);
  return { value: ended.value, failure: ended.failure, isBusy, retry };
}

function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

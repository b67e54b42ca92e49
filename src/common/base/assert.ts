/**
 * Assertions also run in production. A failed assertion is a bug, never the result of wrong input:
 * the process logs it and exits before it uses a wrong state.
 */

/** Must reach the crash handler: code that catches it, other than tests, must throw it again. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

export function assertDefined<T>(value: T | undefined, message: string): T {
  if (value === undefined) throw new AssertionError(message);
  return value;
}

export function assertNever(value: never, message: string): never {
  throw new AssertionError(`${message}: ${JSON.stringify(value)}`);
}

/** Marks a skipped test as optional. skip-reporter.mjs describes which other skips fail CI. */
import type { TestContext } from "vitest";

export const optionalPrefix = "optional: ";

/**
 * Skips a test without failing CI. Use it if CI may lack a prerequisite, such as root or Go. For a
 * program that CI (`.ci/run`) installs, call `context.skip`, so that CI fails if it is missing.
 */
export function skipOptional(context: TestContext, reason: string): never {
  return context.skip(`${optionalPrefix}${reason}`);
}

/** Marks the skips that CI accepts. skip-reporter.mjs lists all others, and they fail `.ci/run`. */
import type { TestContext } from "vitest";

export const optionalPrefix = "optional: ";

/**
 * Skips a test that needs something that `.ci/run` does not install, such as root privileges or Go.
 * For a program that `.ci/run` installs, call `context.skip`.
 */
export function skipOptional(context: TestContext, reason: string): never {
  return context.skip(`${optionalPrefix}${reason}`);
}

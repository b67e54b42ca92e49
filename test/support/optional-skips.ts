/** Marks the skips that CI accepts. Any other skip fails `.ci/run`: see skip-reporter.mjs. */
import type { TestContext } from "vitest";

export const optionalPrefix = "optional: ";

/**
 * Skips a test that needs something that `.ci/run` does not install, such as root privileges or Go.
 * For a program that `.ci/run` installs, call `context.skip`.
 */
export function skipOptional(context: TestContext, reason: string): never {
  return context.skip(`${optionalPrefix}${reason}`);
}

/** Ends the process after a failed assertion in code that must catch all other errors. */
import { AssertionError } from "./assert.js";
import type { Clock } from "./clock.js";

/** Throws from a timer, where only the crash handler catches it. True for an assertion. */
export function crashLaterIfAssertion(thrown: unknown, clock: Clock): boolean {
  if (!(thrown instanceof AssertionError)) return false;
  clock.after(0, () => {
    throw thrown;
  });
  return true;
}

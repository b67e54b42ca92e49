/** Ends the process after a failed assertion, although the servers catch all errors of handlers. */
import { AssertionError } from "../../common/base/assert.js";

/** Throws from `setImmediate`, where only the crash handler catches the error. */
export function crashIfAssertion(thrown: unknown): void {
  if (!(thrown instanceof AssertionError)) return;
  setImmediate(() => {
    throw thrown;
  });
}

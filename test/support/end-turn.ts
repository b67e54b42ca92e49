/** Lets a simulation run many events in one iteration of the real event loop. */
import { assert } from "../../src/common/base/assert.js";

/**
 * Runs all pending promise callbacks and reports unhandled rejections, as Node.js does after each
 * callback of its event loop. There is no documented API for this. An `await` after each event
 * would cost a tenth of the run time, and report rejections too late.
 */
export const endTurn = Reflect.get(process, "_tickCallback") as () => void;
assert(typeof endTurn === "function", "this release of Node.js has process._tickCallback");

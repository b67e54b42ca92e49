/** Parses a request body without yielding to the event loop. */

import { runToEnd } from "../../../src/common/base/steps.js";
import { bodySteps } from "../../../src/master/api/rest/body.js";

export const yaml = "application/yaml";

export function parse(text: string | Uint8Array, type?: string): unknown {
  return runToEnd(bodySteps(typeof text === "string" ? Buffer.from(text) : text, type));
}

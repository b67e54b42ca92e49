/** A logger that validates its arguments and prints nothing. */
import type { Logger } from "../../../src/base/log.js";
import { assertValidLogCall } from "../log-lines.js";

export const silentLogger: Logger = {
  error: assertValidLogCall,
  warn: assertValidLogCall,
  info: assertValidLogCall,
  debug: assertValidLogCall,
  child: () => silentLogger,
};

/** A logger that prints nothing, but throws on an invalid log call. */
import type { Logger } from "../../../src/common/base/log.js";
import { assertValidLogCall } from "../log-lines.js";

export const silentLogger: Logger = {
  error: assertValidLogCall,
  warn: assertValidLogCall,
  info: assertValidLogCall,
  debug: assertValidLogCall,
  child: () => silentLogger,
};

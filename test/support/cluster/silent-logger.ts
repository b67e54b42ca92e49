/** A logger that validates its arguments and prints nothing. */
import type { Logger } from "../../../src/base/log.js";
import { mustMakeLine } from "../log-lines.js";

export const silentLogger: Logger = {
  error: mustMakeLine,
  warn: mustMakeLine,
  info: mustMakeLine,
  debug: mustMakeLine,
  child: () => silentLogger,
};

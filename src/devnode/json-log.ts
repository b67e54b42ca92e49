/** The logger of quidditch-devnode, which writes one JSON object per line. */
import type { Logger } from "../base/log.js";
import { logLevels, type NodeLogLevel } from "./options.js";

export function createJsonLog(
  write: (line: string) => void,
  level: NodeLogLevel,
  bindings: Readonly<Record<string, unknown>> = {},
): Logger {
  const emitterOf =
    (lineLevel: NodeLogLevel): Logger["info"] =>
    (fields, text) => {
      if (logLevels.indexOf(lineLevel) < logLevels.indexOf(level)) return;
      const line = {
        level: lineLevel,
        time: new Date().toISOString(),
        ...bindings,
        ...fields,
        msg: text,
      };
      write(`${JSON.stringify(line)}\n`);
    };
  return {
    error: emitterOf("error"),
    warn: emitterOf("warn"),
    info: emitterOf("info"),
    debug: emitterOf("debug"),
    child: (more) => createJsonLog(write, level, { ...bindings, ...more }),
  };
}

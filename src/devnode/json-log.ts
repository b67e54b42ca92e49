/** The logger of quidditch-devnode, which writes one JSON object per line. */
import type { LogFields, Logger } from "../base/log.js";
import type { NodeLogLevel } from "./options.js";

const levels: readonly NodeLogLevel[] = ["debug", "info", "warn", "error"];

export function createJsonLog(
  write: (line: string) => void,
  level: NodeLogLevel,
  bindings: Readonly<Record<string, unknown>> = {},
): Logger {
  const emit = (lineLevel: NodeLogLevel, fields: LogFields, text: string): void => {
    if (levels.indexOf(lineLevel) < levels.indexOf(level)) return;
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
    error: (fields, text) => {
      emit("error", fields, text);
    },
    warn: (fields, text) => {
      emit("warn", fields, text);
    },
    info: (fields, text) => {
      emit("info", fields, text);
    },
    debug: (fields, text) => {
      emit("debug", fields, text);
    },
    child: (more) => createJsonLog(write, level, { ...bindings, ...more }),
  };
}

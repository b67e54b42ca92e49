/**
 * Checks that each log line is one JSON object with the keys `level`, `time`, `event` (in
 * kebab-case) and `msg`. No key may occur twice: parsers keep only the last value, so a caller's
 * field named `level` would hide the level that the logger wrote.
 */

import type { LogFields, Logger } from "../../src/common/base/log.js";

const levels = ["debug", "info", "warn", "error", "fatal"];

const kebabCase = /^[a-z0-9]+(-[a-z0-9]+)*$/;

/** Throws if a real logger would write an invalid line for these arguments. For fake loggers. */
export function assertValidLogCall(fields: LogFields, text: string): void {
  const reserved = ["level", "time", "msg"].filter((key) => Object.hasOwn(fields, key));
  if (reserved.length > 0) {
    throw new Error(`${fields.event} has keys of the line: ${reserved.join()}`);
  }
  if (!kebabCase.test(fields.event)) throw new Error(`${fields.event} is not in kebab-case`);
  if (text === "") throw new Error(`${fields.event} has no text`);
}

/** Returns a logger that validates all calls, and passes all but `debug` lines to `onLine`. */
export function recordingLogger(onLine: (fields: LogFields) => void): Logger {
  const record = (fields: LogFields, text: string): void => {
    assertValidLogCall(fields, text);
    onLine(fields);
  };
  const debug = assertValidLogCall;
  const logger: Logger = { error: record, warn: record, info: record, debug, child: () => logger };
  return logger;
}

/** Returns the reason why the line is invalid, or undefined if it is valid. */
export function lineFault(line: string): string | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    return "it is not JSON";
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    return "it is not an object";
  }
  // Parsing drops a duplicate key, so serializing the result gives a shorter line.
  if (JSON.stringify(parsed).length !== line.length) return "a key stands twice in it";
  const { level, time, event, msg } = parsed as Record<string, unknown>;
  if (typeof level !== "string" || !levels.includes(level)) return "it has no level";
  if (typeof time !== "string" || new Date(time).toISOString() !== time) return "it has no time";
  if (typeof event !== "string" || !kebabCase.test(event)) {
    return "its event is no kebab-case name";
  }
  return typeof msg === "string" && msg !== "" ? undefined : "it has no text";
}

/** Returns the invalid lines of a log, each with the reason. */
export function logFaults(log: string): readonly string[] {
  return log
    .split("\n")
    .filter((line) => line !== "")
    .flatMap((line) => {
      const fault = lineFault(line);
      return fault === undefined ? [] : [`${fault}: ${line}`];
    });
}

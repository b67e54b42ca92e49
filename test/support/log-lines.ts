/**
 * Checks that log lines are machine-readable: one JSON object with a level, a time, a kebab-case
 * event and a text, and no duplicate key. Parsers keep the last of two equal keys, so a field
 * called `level` would hide the level of the line.
 */

import type { LogFields, Logger } from "../../src/base/log.js";

const levels = ["debug", "info", "warn", "error", "fatal"];

const eventName = /^[a-z0-9]+(-[a-z0-9]+)*$/;

/** Checks a call to a fake logger. @throws if a real logger's line would be invalid */
export function assertValidLogCall(fields: LogFields, text: string): void {
  const hidden = ["level", "time", "msg"].filter((key) => Object.hasOwn(fields, key));
  if (hidden.length > 0) throw new Error(`${fields.event} has keys of the line: ${hidden.join()}`);
  if (!eventName.test(fields.event)) throw new Error(`${fields.event} is no kebab-case name`);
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

/** Returns the defect of a line, or undefined if it is valid. */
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
  // A line with a duplicate key is shorter when it is serialized again.
  if (JSON.stringify(parsed).length !== line.length) return "a key stands twice in it";
  const { level, time, event, msg } = parsed as Record<string, unknown>;
  if (typeof level !== "string" || !levels.includes(level)) return "it has no level";
  if (typeof time !== "string" || new Date(time).toISOString() !== time) return "it has no time";
  if (typeof event !== "string" || !eventName.test(event)) {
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

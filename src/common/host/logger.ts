/**
 * The log of a program: one JSON object per line on standard error, and temporary changes of its
 * level.
 */
import { pino } from "pino";

import type { LogFields, Logger } from "../base/log.js";
import type { LogLevel } from "../config/model.js";
import type { LineLevel, LinePrefix } from "./line-writer.js";
import { LogThread } from "./log-thread.js";
import type { Clock, TimerHandle } from "../base/clock.js";

export interface ProcessLogger extends Logger {
  fatal(fields: LogFields, text: string): void;
  setLevel(level: LogLevel): void;
  /** Waits until the lines are written. Returns false if that takes too long. */
  flush(): boolean;
  readonly droppedCount: number;
}

export type LineSink = Pick<LogThread, "write" | "flush" | "droppedCount">;

export function createLogger(level: LogLevel, nodeId: string, prefix: LinePrefix): ProcessLogger {
  const log: ProcessLogger = createLineLogger(
    { level, nodeId, prefix },
    new LogThread((count) => {
      log.warn({ event: "log-lines-dropped", count }, "log lines could not be written");
    }),
  );
  return log;
}

export function createLineLogger(
  options: { readonly level: LogLevel; readonly nodeId?: string; readonly prefix: LinePrefix },
  sink: LineSink,
): ProcessLogger {
  /** Level of the line that pino is formatting. */
  let lineLevel: LineLevel = "info";
  const write = (line: string): void => {
    sink.write(`${options.prefix(lineLevel)}${line}`, lineLevel === "fatal");
  };
  const format = pino(
    {
      level: options.level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { error: textOfError },
    },
    { write },
  );
  // Each logger merges its bindings (fields that all its lines have) with the fields of a line
  // before it calls pino, so that no key is repeated.
  const loggerWith = (bindings: Readonly<Record<string, unknown>>): ProcessLogger => {
    const writerOf = (level: LineLevel): Logger["info"] => {
      return (fields, text) => {
        if (!format.isLevelEnabled(level)) return;
        lineLevel = level;
        format[level]({ ...bindings, ...fields }, text);
      };
    };
    return {
      fatal: writerOf("fatal"),
      error: writerOf("error"),
      warn: writerOf("warn"),
      info: writerOf("info"),
      debug: writerOf("debug"),
      child: (more) => loggerWith({ ...bindings, ...more }),
      setLevel: (level) => {
        format.level = level;
      },
      flush: () => sink.flush(),
      get droppedCount() {
        return sink.droppedCount;
      },
    };
  };
  return loggerWith({ node: options.nodeId });
}

/** JSON.stringify would write an error as an empty object. */
function textOfError(thrown: unknown): unknown {
  return thrown instanceof Error ? (thrown.stack ?? thrown.message) : thrown;
}

interface LogLevelsDeps {
  readonly clock: Pick<Clock, "after">;
  readonly log: Pick<ProcessLogger, "setLevel" | "info">;
}

/**
 * Changes the log level for a limited time. A reload of the configuration restores the configured
 * level before that time has passed.
 */
export class LogLevels {
  readonly #configured: () => LogLevel;
  readonly #deps: LogLevelsDeps;
  #end: TimerHandle | undefined;

  constructor(configured: () => LogLevel, deps: LogLevelsDeps) {
    this.#configured = configured;
    this.#deps = deps;
  }

  get configured(): LogLevel {
    return this.#configured();
  }

  /** Replaces an earlier change. */
  setFor(level: LogLevel, forMs: number): void {
    const { clock, log } = this.#deps;
    this.#end?.cancel();
    log.setLevel(level);
    this.#end = clock.after(forMs, () => {
      log.setLevel(this.configured);
      const fields = { event: "log-level-back", logLevel: this.configured };
      log.info(fields, "restored the configured log level");
    });
  }
}

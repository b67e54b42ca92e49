/**
 * The log of the master: one JSON object per line on standard error, and temporary changes of its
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
  options: { readonly level: LogLevel; readonly nodeId: string; readonly prefix: LinePrefix },
  sink: LineSink,
): ProcessLogger {
  return new LineLogger(new LineFormat(options, sink), { node: options.nodeId });
}

/**
 * Formats the lines of a logger and its children. Each logger merges its bindings (fields that all
 * its lines have) with the fields of a line before it calls `write`, so that no key is repeated.
 */
class LineFormat {
  readonly sink: LineSink;
  readonly #pino: pino.Logger;
  #lineLevel: LineLevel = "info";

  constructor({ level, prefix }: Parameters<typeof createLineLogger>[0], sink: LineSink) {
    this.sink = sink;
    const write = (line: string): void => {
      sink.write(`${prefix(this.#lineLevel)}${line}`, this.#lineLevel === "fatal");
    };
    this.#pino = pino(
      {
        level,
        base: null,
        timestamp: pino.stdTimeFunctions.isoTime,
        formatters: { level: (label) => ({ level: label }) },
        serializers: { error: textOfError },
      },
      { write },
    );
  }

  setLevel(level: LogLevel): void {
    this.#pino.level = level;
  }

  isWritten(level: LineLevel): boolean {
    return this.#pino.isLevelEnabled(level);
  }

  write(level: LineLevel, fields: LogFields, text: string): void {
    this.#lineLevel = level;
    this.#pino[level](fields, text);
  }
}

/** JSON.stringify would write an error as an empty object. */
function textOfError(thrown: unknown): unknown {
  return thrown instanceof Error ? (thrown.stack ?? thrown.message) : thrown;
}

class LineLogger implements ProcessLogger {
  readonly #format: LineFormat;
  readonly #bindings: Readonly<Record<string, unknown>>;

  constructor(format: LineFormat, bindings: Readonly<Record<string, unknown>>) {
    this.#format = format;
    this.#bindings = bindings;
  }

  fatal(fields: LogFields, text: string): void {
    this.#write("fatal", fields, text);
  }

  error(fields: LogFields, text: string): void {
    this.#write("error", fields, text);
  }

  warn(fields: LogFields, text: string): void {
    this.#write("warn", fields, text);
  }

  info(fields: LogFields, text: string): void {
    this.#write("info", fields, text);
  }

  debug(fields: LogFields, text: string): void {
    this.#write("debug", fields, text);
  }

  child(bindings: Readonly<Record<string, unknown>>): Logger {
    return new LineLogger(this.#format, { ...this.#bindings, ...bindings });
  }

  setLevel(level: LogLevel): void {
    this.#format.setLevel(level);
  }

  flush(): boolean {
    return this.#format.sink.flush();
  }

  get droppedCount(): number {
    return this.#format.sink.droppedCount;
  }

  #write(level: LineLevel, fields: LogFields, text: string): void {
    if (!this.#format.isWritten(level)) return;
    this.#format.write(level, { ...this.#bindings, ...fields }, text);
  }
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

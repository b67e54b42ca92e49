/**
 * Writes lines to standard output and standard error, which may be full or closed. `journalPrefix`
 * marks the level of a line for the systemd journal.
 */
import { fstatSync, writeSync } from "node:fs";

import { logRetryMs } from "./limits.js";

export interface LineTarget {
  /** Returns the number of written bytes. Throws an error with the `code` of the system. */
  readonly write: (bytes: Uint8Array) => number;
  readonly pause: () => void;
}

export function descriptorTarget(fileDescriptor: number): LineTarget {
  const sleepCell = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  return {
    write: (bytes) => writeSync(fileDescriptor, bytes),
    pause: () => {
      Atomics.wait(sleepCell, 0, 0, logRetryMs);
    },
  };
}

const newline = 10;

/**
 * Writes each line completely, or reports it as lost. If only a part of a line was written, a
 * newline is inserted before the next line. Writing can block, so the master uses this class in a
 * separate thread.
 */
export class LineWriter {
  readonly #target: LineTarget;
  #isInsideLine = false;

  constructor(target: LineTarget) {
    this.#target = target;
  }

  /** The line must end with a newline. Returns false if it was not written completely. */
  write(line: string): boolean {
    let rest = Buffer.from(this.#isInsideLine ? `\n${line}` : line);
    while (rest.length > 0) {
      const count = this.#writeSome(rest);
      if (count === undefined) return false;
      if (count > 0) this.#isInsideLine = rest[count - 1] !== newline;
      rest = rest.subarray(count);
    }
    return true;
  }

  /** Returns undefined if the stream accepts no more of this line. */
  #writeSome(bytes: Uint8Array): number | undefined {
    try {
      return this.#target.write(bytes);
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      // EAGAIN means that the stream is full and non-blocking, which another process with the same
      // stream can cause.
      if (code !== "EAGAIN" && code !== "EINTR") return undefined;
      this.#target.pause();
      return 0;
    }
  }
}

/** `fatal` is for the line with the reason why the process ends. */
export type LineLevel = "debug" | "info" | "warn" | "error" | "fatal";

export const standardError = 2;

const priorities: Readonly<Record<LineLevel, string>> = {
  fatal: "<2>",
  error: "<3>",
  warn: "<4>",
  info: "<6>",
  debug: "<7>",
};

export type LinePrefix = (level: LineLevel) => string;

/**
 * Returns a function that gives the prefix of a line, which is its syslog priority (such as `<3>`
 * for errors) if standard error goes to the systemd journal. The journal removes this prefix.
 *
 * @param journalStream Value of the environment variable JOURNAL_STREAM, which identifies the
 * stream of the journal. If standard error was redirected, it is another stream, and lines get no
 * prefix.
 */
export function journalPrefix(
  journalStream: string | undefined,
  fileDescriptor: number = standardError,
): LinePrefix {
  const isJournal = journalStream !== undefined && journalStream === identityOf(fileDescriptor);
  return (level) => (isJournal ? priorities[level] : "");
}

function identityOf(fileDescriptor: number): string | undefined {
  try {
    const { dev, ino } = fstatSync(fileDescriptor, { bigint: true });
    return `${String(dev)}:${String(ino)}`;
  } catch {
    return undefined;
  }
}

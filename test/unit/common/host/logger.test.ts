/** Tests the format of log lines, and that level and priority apply to every child. */
import { closeSync, fstatSync, openSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { LogFields } from "../../../../src/common/base/log.js";
import { journalPrefix, type LinePrefix } from "../../../../src/common/host/line-writer.js";
import { createLineLogger, type ProcessLogger } from "../../../../src/common/host/logger.js";
import { lineFault } from "../../../support/log-lines.js";

interface Written {
  readonly log: ProcessLogger;
  readonly lines: string[];
  readonly urgent: boolean[];
}

function logger(prefix: LinePrefix = () => ""): Written {
  const lines: string[] = [];
  const urgent: boolean[] = [];
  const sink = {
    write: (line: string, isUrgent: boolean) => {
      lines.push(line);
      urgent.push(isUrgent);
    },
    flush: () => true,
    droppedCount: 0,
  };
  return { log: createLineLogger({ level: "info", nodeId: "m1", prefix }, sink), lines, urgent };
}

describe("a log line", () => {
  it("has each key once, even if child loggers and fields repeat a key", () => {
    const { log, lines } = logger();
    const child = log.child({ component: "a", epoch: 1 }).child({ component: "b" });
    child.info({ event: "one", epoch: 2, node: "n1" }, "text");
    const [line = ""] = lines;
    expect(lineFault(line.trimEnd())).toBeUndefined();
    const said = { level: "info", node: "n1", component: "b", epoch: 2, event: "one", msg: "text" };
    expect(JSON.parse(line)).toMatchObject(said);
  });

  it("includes the stack trace of an error", () => {
    const { log, lines } = logger();
    log.error({ event: "failed", error: new TypeError("broken") }, "text");
    expect(lines[0]).toContain('"error":"TypeError: broken\\n    at ');
  });

  it("is marked as too urgent to drop if its level is fatal", () => {
    const { log, urgent } = logger();
    log.error({ event: "one" }, "text");
    log.fatal({ event: "fatal" }, "text");
    expect(urgent).toEqual([false, true]);
  });

  it("is filtered by the parent logger's current level, also in child loggers", () => {
    const { log, lines } = logger();
    const child = log.child({ component: "a" });
    child.debug({ event: "one" }, "text");
    log.setLevel("debug");
    child.debug({ event: "two" }, "text");
    log.setLevel("error");
    child.warn({ event: "three" }, "text");
    expect(lines.map((line) => (JSON.parse(line) as LogFields).event)).toEqual(["two"]);
  });
});

describe("the journald priority prefix", () => {
  const withJournal = (identity: (dev: number, ino: number) => string): string[] => {
    const file = openSync("/dev/null", "r");
    try {
      const { dev, ino } = fstatSync(file);
      const { log, lines } = logger(journalPrefix(identity(dev, ino), file));
      log.setLevel("debug");
      log.debug({ event: "one" }, "text");
      log.info({ event: "one" }, "text");
      log.warn({ event: "one" }, "text");
      log.error({ event: "one" }, "text");
      log.fatal({ event: "one" }, "text");
      return lines.map((line) => line.slice(0, line.indexOf("{")));
    } finally {
      closeSync(file);
    }
  };

  it("precedes each line that is sent to the journal", () => {
    const prefixes = withJournal((dev, ino) => `${String(dev)}:${String(ino)}`);
    expect(prefixes).toEqual(["<7>", "<6>", "<4>", "<3>", "<2>"]);
  });

  it("is omitted if the log output does not go to the journal", () => {
    expect(withJournal((dev, ino) => `${String(dev)}:${String(ino + 1)}`)).toEqual(
      Array(5).fill(""),
    );
  });
});

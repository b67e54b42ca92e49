/**
 * Tests the log thread on real descriptors: a full device, an unread pipe, a pipe whose reader has
 * exited, and a file. Logging never blocks the caller.
 */
import { spawnSync } from "node:child_process";
import { closeSync, constants, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { logQueueLengthMax } from "../../../../src/common/host/limits.js";
import { LogThread } from "../../../../src/common/host/log-thread.js";
import { eventually } from "../../../support/processes.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

function opened(path: string, flags: string | number): number {
  const file = openSync(path, flags);
  onTestFinished(() => {
    closeSync(file);
  });
  return file;
}

function pipePath(): string {
  const path = join(scratchDirectory(), "pipe");
  expect(spawnSync("mkfifo", [path]).status).toBe(0);
  return path;
}

it("the log thread writes all lines, in order, before flush returns", () => {
  const path = join(scratchDirectory(), "log");
  const log = new LogThread(() => undefined, opened(path, "a"));
  const lines = Array.from({ length: 500 }, (_, i) => `line ${String(i)}\n`);
  for (const line of lines) log.write(line, false);
  expect(log.flush()).toBe(true);
  expect(readFileSync(path, "utf8")).toBe(lines.join(""));
  expect(log.droppedCount).toBe(0);
});

it("the log thread counts lines as dropped if the disk is full", () => {
  const log = new LogThread(() => undefined, opened("/dev/full", "w"));
  for (let i = 0; i < 3; i += 1) log.write("lost\n", false);
  expect(log.flush()).toBe(true);
  expect(log.droppedCount).toBe(3);
});

it("the log thread counts lines as dropped if its output pipe has no reader", () => {
  const path = pipePath();
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const writer = opened(path, "w");
  closeSync(reader);
  const log = new LogThread(() => undefined, writer);
  log.write("lost\n", false);
  expect(log.flush()).toBe(true);
  expect(log.droppedCount).toBe(1);
});

it("the log thread reports how many lines it dropped while its output pipe was blocked", async () => {
  const path = pipePath();
  // A pipe opened for reading and writing has a reader: this test, which reads when it needs to.
  const pipe = opened(path, "r+");
  let told: number | undefined;
  const log = new LogThread((count) => {
    told = count;
  }, pipe);
  const long = `${"x".repeat(logQueueLengthMax / 4 - 1)}\n`;
  for (let i = 0; i < 6; i += 1) log.write(long, false);
  log.write("the last words\n", true);
  expect(log.flush()).toBe(false);
  expect(log.droppedCount).toBe(2);
  const wanted = 4 * long.length + "the last words\n".length;
  const chunk = Buffer.alloc(64 * 1024);
  let text = "";
  while (text.length < wanted) text += chunk.toString("latin1", 0, readSync(pipe, chunk));
  expect(text).toBe(`${long.repeat(4)}the last words\n`);
  expect(await eventually("it is told", () => told)).toBe(2);
  expect(log.flush()).toBe(true);
  writeSync(pipe, "\n");
});

/**
 * Tests the messages to systemd, and failures to send them. A program that records its argument and
 * environment replaces systemd-notify.
 */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createNotifier } from "../../../../src/common/host/notify.js";
import type { Notifier } from "../../../../src/common/host/notify.js";

let folder = "";
let errors: string[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "notify-"));
  errors = [];
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

function notifier(script: string, socketPath: string | undefined, watchdogMs = 0): Notifier {
  const program = join(folder, "notify");
  writeFileSync(program, `#!/bin/sh\n${script}\n`);
  chmodSync(program, 0o755);
  return createNotifier({
    socketPath,
    watchdogMs,
    program,
    onError: (reason) => errors.push(reason),
  });
}

describe("the systemd notifier", () => {
  it("sends READY=1 and STOPPING=1 in separate calls, in order, to NOTIFY_SOCKET", async () => {
    const out = join(folder, "out");
    const sut = notifier(`echo "$NOTIFY_SOCKET $*" >> ${out}`, "/run/n.sock");
    await sut.ready();
    await sut.stopping();
    expect(readFileSync(out, "utf8")).toBe("/run/n.sock READY=1\n/run/n.sock STOPPING=1\n");
    expect(errors).toEqual([]);
  });

  it.each([
    { name: "eight times per watchdog interval", watchdogMs: 120_000, expected: 8 + 3 },
    { name: "every 15 s if no watchdog is configured", watchdogMs: 0, expected: 8 + 3 },
  ])("repeats the READY=1 message $name", async ({ watchdogMs, expected }) => {
    vi.useFakeTimers({ toFake: ["setInterval", "setTimeout", "clearTimeout"] });
    onTestFinished(() => {
      vi.useRealTimers();
    });
    const out = join(folder, "out");
    const sut = notifier(`echo "$*" >> ${out}`, "/run/n.sock", watchdogMs);
    vi.advanceTimersByTime(120_000);
    await sut.ready();
    vi.advanceTimersByTime(120_000);
    const linesOf = (): string[] => readFileSync(out, "utf8").trim().split("\n");
    const repeats = Array<string>(expected).fill("READY=1 WATCHDOG=1");
    await vi.waitFor(() => {
      expect(linesOf()).toEqual(["READY=1", ...repeats]);
    }, 10_000);
    await sut.stopping();
    vi.advanceTimersByTime(120_000);
    expect(linesOf().slice(1 + expected)).toEqual(["STOPPING=1"]);
  });

  it("delivers READY=1 even if the first two messages are lost", async () => {
    const [count, out] = [join(folder, "count"), join(folder, "out")];
    const losesTwo = `echo >> ${count}; [ $(wc -l < ${count}) -le 2 ] || echo "$1" >> ${out}`;
    const sut = notifier(losesTwo, "/run/n.sock", 1000);
    await sut.ready();
    await vi.waitFor(
      () => {
        expect(readFileSync(out, "utf8")).toContain("READY=1");
      },
      { timeout: 10_000 },
    );
    await sut.stopping();
  });

  it("sends nothing without a socket", async () => {
    for (const socketPath of [undefined, ""]) await notifier("exit 1", socketPath).ready();
    expect(errors).toEqual([]);
  });

  it("reports a message that could not be sent and continues", async () => {
    await notifier("exit 1", "/run/n.sock").ready();
    expect(errors).toEqual([expect.stringContaining("READY=1")]);
  });
});

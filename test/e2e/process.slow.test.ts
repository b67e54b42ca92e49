/** A real master keeps serving if it cannot write its log, and counts the dropped lines. */
import { spawnSync } from "node:child_process";
import { closeSync, constants, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { logQueueLengthMax } from "../../src/common/host/limits.js";
import { AllocationClient } from "../support/allocation-client.js";
import { client, closeMasters } from "../support/masters.js";
import type { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import { scratchDirectory } from "../support/storage/scratch.js";
import { startSingleMaster } from "../support/single-master.js";

afterEach(closeMasters);

function opened(path: string, flags: string | number): number {
  const file = openSync(path, flags);
  onTestFinished(() => {
    closeSync(file);
  });
  return file;
}

function fillPipe(path: string): void {
  const pipe = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  try {
    for (;;) writeSync(pipe, "\n");
  } catch (thrown) {
    expect(thrown).toMatchObject({ code: "EAGAIN" });
  } finally {
    closeSync(pipe);
  }
}

/** The metric that counts lost lines. */
async function lostLines(made: ProcessCluster): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${String(made.config(0).httpPort)}/metrics`);
  const text = await response.text();
  return Number(/^quidditch_master_log_lines_dropped_total (\d+)$/m.exec(text)?.[1]);
}

describe("a master that cannot write to stderr", () => {
  it("keeps serving and counts dropped log lines if stderr is on a full disk", async () => {
    const made = await startSingleMaster(opened("/dev/full", "w"));
    await client(0).createIndex("a");
    expect(await lostLines(made)).toBeGreaterThan(0);
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });

  it("keeps serving and counts dropped log lines if stderr is a broken pipe", async () => {
    const made = await startSingleMaster();
    made.master(0).closeStderr();
    const operator = new AllocationClient(made.grpcAddress(0));
    await operator.drain("n1");
    operator.close();
    await client(0).createIndex("a");
    await eventually("a line is lost", async () =>
      (await lostLines(made)) > 0 ? true : undefined,
    );
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });

  it("keeps serving and counts dropped log lines if stderr is a full pipe", async () => {
    const path = join(scratchDirectory(), "pipe");
    expect(spawnSync("mkfifo", [path]).status).toBe(0);
    // Opened for reading and writing, so the pipe has a reader that reads nothing.
    const made = await startSingleMaster(opened(path, "r+"));
    fillPipe(path);
    const operator = new AllocationClient(made.grpcAddress(0));
    const reason = "x".repeat(1000);
    for (let told = 0; told <= logQueueLengthMax; told += 100 * reason.length) {
      await Promise.all(Array.from({ length: 100 }, () => operator.drain("n1", reason)));
    }
    operator.close();
    await client(0).createIndex("a");
    expect(await lostLines(made)).toBeGreaterThan(0);
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });
});

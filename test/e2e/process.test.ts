/**
 * Real daemons in a failing environment: a log that accepts no writes, a log reader that has
 * exited, and a closed terminal. They keep serving and report what they lost.
 */
import { spawnSync } from "node:child_process";
import { closeSync, constants, openSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { logQueueLengthMax } from "../../src/common/host/limits.js";
import { AllocationClient } from "../support/allocation-client.js";
import { MasterClient } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import { scratchDirectory } from "../support/storage/scratch.js";

let cluster: ProcessCluster | undefined;
let client: MasterClient | undefined;

afterEach(async () => {
  client?.close();
  await cluster?.close();
  cluster = undefined;
});

/** A single master that serves; its log goes to `stderr`. */
async function serving(
  stderr: number | "pipe" = "pipe",
  flags: readonly string[] = [],
): Promise<ProcessCluster> {
  const made = await ProcessCluster.create(1);
  cluster = made;
  made.master(0).start(flags, stderr);
  const asked = new MasterClient(made.grpcAddress(0));
  client = asked;
  await eventually("it serves", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
  return made;
}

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
  it("keeps serving and counts dropped log lines if stderr is on a full disk [slow]", async () => {
    const made = await serving(opened("/dev/full", "w"));
    await client?.createIndex("a");
    expect(await lostLines(made)).toBeGreaterThan(0);
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });

  it("keeps serving and counts dropped log lines if stderr is a broken pipe [slow]", async () => {
    const made = await serving();
    made.master(0).closeStderr();
    const operator = new AllocationClient(made.grpcAddress(0));
    await operator.drain("n1");
    operator.close();
    await client?.createIndex("a");
    await eventually("a line is lost", async () =>
      (await lostLines(made)) > 0 ? true : undefined,
    );
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });

  it("keeps serving and counts dropped log lines if stderr is a full pipe [slow]", async () => {
    const path = join(scratchDirectory(), "pipe");
    expect(spawnSync("mkfifo", [path]).status).toBe(0);
    // Opened for reading and writing, so the pipe has a reader that reads nothing.
    const made = await serving(opened(path, "r+"));
    fillPipe(path);
    const operator = new AllocationClient(made.grpcAddress(0));
    const reason = "x".repeat(1000);
    for (let told = 0; told <= logQueueLengthMax; told += 100 * reason.length) {
      await Promise.all(Array.from({ length: 100 }, () => operator.drain("n1", reason)));
    }
    operator.close();
    await client?.createIndex("a");
    expect(await lostLines(made)).toBeGreaterThan(0);
    expect(await made.master(0).stop()).toEqual({ code: 0, signal: null });
  });
});

describe("a master", () => {
  it("keeps running after SIGUSR1, SIGUSR2 and SIGHUP, even if the reloaded configuration is invalid", async () => {
    const config = join(scratchDirectory(), "master.yml");
    writeFileSync(config, "disk_low_bytes: 256MB\n");
    const made = await serving("pipe", ["--config", config]);
    const master = made.master(0);
    const said = (text: string): Promise<true> =>
      eventually(`it says ${text}`, () => (master.log().includes(text) ? true : undefined));
    writeFileSync(config, "disk_low_bytes: 128MB\ncluster_name: other\n");
    master.signal("SIGHUP");
    await said('"changed":["disk_low_bytes: 128MiB"],"needRestart":["cluster_name"]');
    writeFileSync(config, "disk_low_bytes: much\n");
    master.signal("SIGHUP");
    await said('"event":"config-refused"');
    master.signal("SIGUSR1");
    master.signal("SIGUSR2");
    await said('"signal":"SIGUSR2"');
    await client?.createIndex("a");
    expect(await master.stop()).toEqual({ code: 0, signal: null });
  });
});

/** The start of a server by apiserver.sh, with stand-ins for the programs. */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import { systemPath } from "../processes.js";

function startEtcd(etcd: string): SpawnSyncReturns<string> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-stand-ins-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const programs = {
    etcd,
    curl: 'test -e "$READY"',
    // On a busy machine, a new process has another command line for a while.
    setsid: `exec sh -c 'sleep 0.3; exec "$QUIDDITCH_API_SERVER"'`,
  };
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  const env = {
    PATH: systemPath,
    QUIDDITCH_API_SERVER: join(folder, "etcd"),
    READY: join(folder, "ready"),
  };
  const args = ["start", join(folder, "server"), "etcd"];
  return spawnSync(join(import.meta.dirname, "apiserver.sh"), args, { env, encoding: "utf8" });
}

it("waits for a server whose process starts late", () => {
  const { status, stderr } = startEtcd('touch "$READY"; sleep 5');
  expect([status, stderr]).toEqual([0, ""]);
});

it("reports the log of a server that exits", () => {
  const { status, stderr } = startEtcd("echo the port is in use");
  expect([status, stderr]).toEqual([1, expect.stringContaining("the port is in use")]);
});

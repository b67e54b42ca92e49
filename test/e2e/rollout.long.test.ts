/** `node rollout` with real masters, data nodes with documents, and the real program. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";

import { type AdminRun, runAdmin, startAdmin } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { idsFrom } from "../support/node/cluster-requests.js";
import { runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually, type ManagedProcess } from "../support/processes.js";
import { expectOnEachCopy, writeDocuments } from "../support/written-documents.js";

const patienceMs = 180_000;
const zones = { n1: "a", n2: "b", n3: "c", n4: "a", n5: "b" };
const nodeIds = Object.keys(zones);
const nodes = new Map<string, ManagedProcess>();
let cluster: ProcessCluster;
const written: string[] = [];
let endpoints: string[];
/** Restarts the node in the path of a request, like a service manager. */
let manager: Server;
/** A program that restarts the nodes in its arguments. */
let restart = "";
let restarted: string[] = [];
let beforeStart: (nodeId: string) => Promise<void> = () => Promise.resolve();

function admin(...args: readonly string[]): Promise<AdminRun> {
  return runAdmin(...endpoints, ...args);
}

/** Runs a command that is not under test in this process, which is much faster. */
function read(...args: readonly string[]): Promise<AdminRun> {
  return runAdminInProcess(...endpoints, ...args);
}

async function restartNode(nodeId: string): Promise<void> {
  const node = nodes.get(nodeId);
  restarted.push(nodeId);
  await (nodeId === "n1" || nodeId === "n2" ? node?.kill() : node?.stop());
  await beforeStart(nodeId);
  node?.start();
}

interface Move {
  readonly event: string;
  readonly reason: string;
}

async function movesOf(): Promise<Move[]> {
  const shards = await Promise.all(
    ["0", "1", "2", "3", "4"].map((shard) => read("shard", "moves", "logs", shard, "--json")),
  );
  return shards.flatMap(({ stdout }) => (JSON.parse(stdout) as { moves: Move[] }).moves);
}

beforeAll(async () => {
  cluster = await ProcessCluster.create();
  cluster.startAll();
  endpoints = [0, 1, 2].flatMap((at) => ["--endpoint", cluster.grpcAddress(at)]);
  await cluster.ignoreDiskUsage();
  for (const [nodeId, zone] of Object.entries(zones)) {
    nodes.set(nodeId, (await cluster.launch(nodeId, ["--zone", zone])).process);
  }
  manager = createServer((request, response) => {
    restartNode(request.url?.slice(1) ?? "").then(
      () => response.end(),
      () => response.writeHead(500).end(),
    );
  });
  await once(manager.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${String((manager.address() as AddressInfo).port)}`;
  restart = join(cluster.directory, "restart");
  const script = `#!/bin/sh\nfor n; do echo "output of $n"; curl -fsS --noproxy '*' "${url}/$n" || exit; done\n`;
  writeFileSync(restart, script, { mode: 0o755 });
  const says = (text: string): Promise<true> =>
    eventually(text, async () => (await read("status")).stdout.includes(text) || undefined, 90_000);
  await says("5 of 5 healthy");
  await admin("settings", "set", "cluster.routing.allocation.awareness.attributes=zone");
  await admin("index", "create", "logs", "--shards", "5", "--replicas", "1");
  await says("green");
  written.push(...(await writeDocuments(cluster.node(), "logs")));
  // Without an announcement, copies would be rebuilt at once.
  const delay = "index.unassigned.node_left.delayed_timeout=0s";
  expect(await admin("index", "settings", "logs", delay)).toMatchObject({ code: 0 });
}, patienceMs);

beforeEach(() => {
  restarted = [];
  beforeStart = () => Promise.resolve();
});

afterAll(async () => {
  manager.close();
  await cluster.close();
});

// Faster: unit/cli/rollout
it(
  "a rolling restart restarts each node once, even if the leader or the CLI is killed",
  async () => {
    const before = await movesOf();
    const line = ["node", "rollout", "--json", "--take-over", "--", restart, "{node}"];
    const held = new Set(["n1", "n2"]);
    beforeStart = async (nodeId) => {
      while (held.has(nodeId)) await sleep(25);
    };
    const stopOf = (nodeId: string): Promise<true> =>
      eventually(`${nodeId} stops`, () => restarted.includes(nodeId) || undefined, 60_000);
    const leader = Number(/leader: m(\d)/.exec((await read("member", "list")).stdout)?.[1]) - 1;

    // The command knows only the leader, which is killed while zone a is down.
    const first = startAdmin(["--endpoint", cluster.grpcAddress(leader), ...line]);
    await stopOf("n1");
    await cluster.master(leader).kill();
    await sleep(1_000);
    held.delete("n1");
    await stopOf("n2");
    await stopOf("n5");
    first.interrupt();
    await eventually(
      "the note",
      () => first.stderr().includes("run this command again") || undefined,
    );
    cluster.master(leader).start();
    held.delete("n2");
    expect(await first.done).toMatchObject({ code: 130, stdout: "" });

    const second = spawn(adminProgram, [...endpoints, ...line], { stdio: "ignore" });
    await stopOf("n3");
    second.kill("SIGKILL");
    await eventually(
      "n3 is back",
      async () => {
        const { stdout } = await read("status");
        return (nodes.get("n3")?.isRunning && stdout.includes("5 of 5 healthy")) || undefined;
      },
      60_000,
    );

    const third = await admin(...line);
    expect(third.stderr).toContain("5 of 5 nodes are restarted");
    expect(JSON.parse(third.stdout)).toEqual({
      is_finished: true,
      nodes: [],
      restarted_count: 5,
      not_restarted: [],
    });
    expect(third.code).toBe(0);
    expect(restarted.map((id) => zones[id as keyof typeof zones]).join("")).toBe("aabbc");
    expect([...restarted].sort()).toEqual(nodeIds);
    const assigned = (moves: readonly Move[]): string[] =>
      moves
        .filter(({ event }) => /^(assigned|relocating)$/.test(event))
        .map(({ reason }) => reason);
    const after = assigned(await movesOf());
    const isReturn = (reason: string): boolean => /^node n\d returned$/.test(reason);
    expect(after.filter(isReturn).length).toBeGreaterThan(0);
    expect(after.filter((reason) => !isReturn(reason))).toEqual(assigned(before));
    expect((await admin("node", "intents")).stdout).toBe("no intents\n");
    expect((await read("status")).stdout).toContain("green");
  },
  patienceMs,
);

it(
  "'node rollout' exits with status 1 if the user's restart command is missing, fails or hangs",
  async () => {
    const rollout = ["node", "rollout", "--limit", "1", "--take-over"];
    const missing = await admin(...rollout, "--", join(cluster.directory, "none"), "{node}");
    expect(missing.code).toBe(1);
    expect(missing.stderr).toMatch(/n1: the command could not be started: \S+none not found/);
    const failed = await admin(...rollout, "--", "sh", "-c", "echo {node} at {host}; exit 7");
    expect(failed).toMatchObject({ code: 1, stdout: "" });
    expect(failed.stderr).toContain("n1 at 127.0.0.1\n");
    expect(failed.stderr).toContain("n1: the command exited with status 7");
    const hung = await admin(
      ...rollout,
      "--expires",
      "3s",
      "--",
      "sh",
      "-c",
      "exec sleep 900 # {node}",
    );
    expect(hung.code).toBe(1);
    expect(hung.stderr).toContain("the command for n1 did not finish within 3 s");
    expect((await admin("node", "rollout", "--cancel")).stdout).toBe("cancelled the rollout\n");
    await admin("node", "include", "n1");
  },
  patienceMs,
);

it(
  "the commands in docs/placement.md and docs/upgrade.md restart every node once, zone by zone",
  async () => {
    // Each restarted node must catch up with documents that were written in its absence.
    beforeStart = async (nodeId) => {
      const other = cluster.node(zones[nodeId as keyof typeof zones] === "c" ? 0 : 2);
      const ids = idsFrom(0, 10).map((id) => `${written.length}-${nodeId}-${id}`);
      written.push(...(await writeDocuments(other, "logs", ids)));
    };
    const all = [0, 1, 2].map((at) => cluster.grpcAddress(at)).join(",");
    const how = { variables: { QUIDDITCH_ADMIN_ENDPOINT: all }, timeoutMs: patienceMs / 2 };
    const replaced = { "ssh {host} sudo systemctl restart quidditch-node": `${restart} {node}` };
    const { stdout } = await runBlock("docs/placement.md", "rollout --dry-run", {
      ...how,
      replaced,
    });
    expect(stdout).toMatch(/^NODE +HOST +ZONE\nn1 .* a\nn4 .* a\nrestarted 5 of 5 data nodes\n$/);
    expect(restarted.splice(0).sort()).toEqual(nodeIds);
    const install = { "ssh {host} sudo dpkg --install quidditch-master.deb": `${restart} {node}` };
    await runBlock("docs/upgrade.md", "rollout -- ssh", { ...how, replaced: install });
    expect(restarted.splice(0).sort()).toEqual(nodeIds);
    const before = `ansible-playbook() { ${restart} \${3//,/ }; }`;
    await runBlock("docs/placement.md", "ansible-playbook", { ...how, before });
    expect(restarted).toEqual(["n1", "n4", "n2", "n5", "n3"]);
    await expectOnEachCopy(cluster, { logs: written });
  },
  patienceMs,
);

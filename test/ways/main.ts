/**
 * `npm run ways`: lists the files of `src/` in which the masters run a function for three requests:
 * CreateIndex on a follower, the loss of a data node, and `GET /_cat/indices`. These are the files
 * that a reader of each request path needs.
 */
import { writeFileSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { assertDefined } from "../../src/base/assert.js";
import { MasterClient } from "../support/master-client.js";
import { memberStatus } from "../support/member-status.js";
import { eventually, freePorts, TestCluster } from "../support/processes.js";
import { CallCounter, type Calls } from "./coverage.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
const source = new URL("../../src/", import.meta.url).href;
const nodesCount = 4;
/** Repetitions of each request. A function counts if every repetition runs it. */
const repetitionsCount = 10;
const warmUpCount = 20;
const settleMs = 1000;
const idleMs = 5000;
const idleWindowsCount = 6;
/** Enough to detect the loss and to create the copies elsewhere. */
const lossMs = 5000;
const startMs = 120_000;

interface Measured {
  readonly counters: readonly CallCounter[];
  /** Most calls of each function within {@link idleMs} without requests. */
  readonly idle: Calls;
}

interface Way {
  readonly title: string;
  /** Runs the request for the nth time. */
  readonly run: (n: number) => Promise<unknown>;
}

const cluster = await TestCluster.create();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    const end = (): void => process.exit(128 + constants.signals[signal]);
    cluster.close().then(end, end);
  });
}
try {
  const wrapper = join(cluster.directory, "master-from-source");
  const imports = join(root, "test/support/ts-imports.mjs");
  // V8 does not count the calls of cached code exactly.
  const command = `env NODE_DISABLE_COMPILE_CACHE=1 "${process.execPath}" --inspect=127.0.0.1:0 --import "${imports}"`;
  writeFileSync(wrapper, `#!/bin/sh\nexec ${command} "${join(root, "src/main.ts")}" "$@"\n`, {
    mode: 0o755,
  });
  for (const master of cluster.masters) master.program = wrapper;
  cluster.startAll();
  await measure();
} finally {
  await cluster.close();
}

async function measure(): Promise<void> {
  const ports = await freePorts(nodesCount);
  const nodes = ports.map((port, i) => cluster.addNode(`d${String(i)}`, port));
  const follower = await eventually("there is a follower", findFollower, startMs);
  const client = new MasterClient(cluster.grpcAddress(follower));
  await eventually(
    "all data nodes are registered",
    async () => {
      const state = await client.state("CONSISTENCY_LINEARIZABLE", 2000);
      return state.nodes.length === nodesCount ? true : undefined;
    },
    startMs,
  );
  const create = (name: string): Promise<unknown> =>
    client.createIndex(name, { replicas: 1, wait: 2, delayedTimeoutMs: 1 });
  const tableUrl = `http://127.0.0.1:${String(cluster.place(follower).httpPort)}/_cat/indices`;
  const readTable = async (): Promise<string> => (await fetch(tableUrl)).text();
  for (let n = 0; n < warmUpCount; n += 1) {
    await create(`before-${String(n)}`);
    await readTable();
  }
  const counters = await Promise.all(cluster.masters.map((master) => open(master.log())));
  const ways: readonly Way[] = [
    { title: "CreateIndex on a follower", run: (n) => create(`new-${String(n)}`) },
    { title: "GET /_cat/indices on a follower", run: readTable },
  ];
  try {
    await settled();
    const measured = { counters, idle: await idleCalls(counters) };
    for (const way of ways) report(way.title, await filesOf(way, measured, repetitionsCount));
    const lost = assertDefined(nodes[0], "there are data nodes");
    const loss: Way = {
      title: "the loss of a data node",
      run: async () => {
        await lost.kill();
        // A request that waits for the end would add the files of its own path.
        await pause(lossMs);
      },
    };
    report(loss.title, await filesOf(loss, measured, 1));
    await eventually("every shard has its copies again", () => isGreen(follower), startMs);
  } finally {
    for (const counter of counters) counter.close();
    client.close();
  }
}

/** Returns the files with a function that runs because of the request, in every repetition. */
async function filesOf(
  { run }: Way,
  { counters, idle }: Measured,
  repetitions: number,
): Promise<readonly string[]> {
  const windows: ReadonlySet<string>[] = [];
  for (let n = 0; n < repetitions; n += 1) {
    await settled();
    await takeAll(counters);
    const startedMs = performance.now();
    await run(n);
    const durationMs = performance.now() - startedMs;
    const calls = [...(await takeAll(counters))];
    const usual = (name: string): number => ((idle.get(name) ?? 0) * durationMs) / idleMs;
    windows.push(
      new Set(calls.filter(([name, count]) => count > usual(name)).map(([name]) => name)),
    );
  }
  const [first = new Set<string>(), ...others] = windows;
  const files = [...first]
    .filter((name) => name.startsWith(source) && others.every((names) => names.has(name)))
    .map((name) => name.slice(source.length, name.lastIndexOf(":")));
  return [...new Set(files)].sort();
}

/**
 * Counts calls without requests. Timers and heartbeats differ, so the highest number counts. A
 * window with a change of the state is repeated, because it would hide all code of a write.
 */
async function idleCalls(counters: readonly CallCounter[]): Promise<Calls> {
  const { httpPort } = cluster.place(0);
  const most = new Map<string, number>();
  for (let n = 0; n < idleWindowsCount;) {
    const before = await memberStatus(httpPort);
    await takeAll(counters);
    await pause(idleMs);
    const calls = await takeAll(counters);
    const after = await memberStatus(httpPort);
    if (after.version !== before.version) continue;
    for (const [name, count] of calls) most.set(name, Math.max(count, most.get(name) ?? 0));
    n += 1;
  }
  return most;
}

/** Waits until the state no longer changes. */
async function settled(): Promise<void> {
  const { httpPort } = cluster.place(0);
  let before = await memberStatus(httpPort);
  await eventually(
    "the state stays the same",
    async () => {
      await pause(settleMs);
      const now = await memberStatus(httpPort);
      const isSame = now.version === before.version;
      before = now;
      return isSame ? true : undefined;
    },
    startMs,
  );
}

/** The calls in all masters since the last time. */
async function takeAll(counters: readonly CallCounter[]): Promise<Calls> {
  const sum = new Map<string, number>();
  for (const calls of await Promise.all(counters.map((counter) => counter.take()))) {
    for (const [name, count] of calls) sum.set(name, (sum.get(name) ?? 0) + count);
  }
  return sum;
}

function report(title: string, files: readonly string[]): void {
  console.log(`${title}: ${String(files.length)} files`);
  for (const file of files) console.log(`  ${file}`);
}

function open(log: string): Promise<CallCounter> {
  const url = /ws:\/\/\S+/.exec(log)?.[0];
  return CallCounter.open(assertDefined(url, "the process prints its inspector's address"));
}

async function findFollower(): Promise<number | undefined> {
  const client = new MasterClient(cluster.grpcAddress(0));
  try {
    const leader = await client.leaderId(2000);
    await Promise.all(cluster.places.map(({ httpPort }) => memberStatus(httpPort)));
    const at = cluster.places.findIndex(({ nodeId }) => nodeId !== leader);
    return leader === undefined || leader === "" || at < 0 ? undefined : at;
  } finally {
    client.close();
  }
}

async function isGreen(member: number): Promise<true | undefined> {
  const { httpPort } = cluster.place(member);
  const response = await fetch(`http://127.0.0.1:${String(httpPort)}/_cluster/health`);
  const { status, number_of_data_nodes: count } = (await response.json()) as {
    readonly status: string;
    readonly number_of_data_nodes: number;
  };
  return status === "green" && count === nodesCount - 1 ? true : undefined;
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

/** Measures what managed indices cost an idle leader, and how soon a due step takes effect. */
import { setTimeout as sleep } from "node:timers/promises";

import { assert, assertDefined } from "../../src/common/base/assert.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import type { Run } from "./compare.js";
import { closeAtEnd, patienceMs } from "./documents/systems.js";
import { lifetimeMs } from "./processor-time.js";
import { callHttp } from "./ready/http-calls.js";
import { formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";

const clientsCount = 20;
/** After the last index, a leader takes a snapshot and collects garbage for about 30 s. */
const settleMs = 60_000;
const roundMs = 10_000;
const stepsCount = 10;
const ageMs = 3000;
const settings = { number_of_shards: 1, number_of_replicas: 0 };

interface Leader {
  readonly cluster: ProcessCluster;
  readonly url: string;
  readonly pid: number;
}

/** Processor time of the idle leaders, in percent of a core. */
type Round = readonly [unmanaged: number, managed: number];

export async function benchLifecycle(run: Run): Promise<Part> {
  const count = run.isQuick ? 500 : 10_000;
  run.say(`creating ${count} indices in each of two clusters`);
  const [control, leader] = await Promise.all([start(run, count, false), start(run, count, true)]);
  // Reading the metrics changes the heap, so both leaders get that request.
  const [firstEntry] = await Promise.all([commitIndexOf(leader), commitIndexOf(control)]);
  await sleep(run.isQuick ? roundMs : settleMs);
  const rounds: Round[] = [];
  for (let round = 1; round <= run.rounds; round++) {
    // Both leaders are measured at the same time, because the speed of a machine varies.
    rounds.push(await Promise.all([corePercentOf(control), corePercentOf(leader)]));
  }
  const entriesCount = (await commitIndexOf(leader)) - firstEntry;
  await control.cluster.master(0).kill();
  for (const { process } of control.cluster.nodes) await process.kill();
  run.say("timing steps");
  await putPolicy(leader, "age", [{ min_index_age: `${ageMs}ms` }]);
  await putPolicy(leader, "count", [{ min_doc_count: 1 }]);
  const byAge = await delaysOf(leader, "age", async (name) => {
    return Number(await settingOf(leader, name, "index.creation_date")) + ageMs;
  });
  const byCount = await delaysOf(leader, "count", async (name) => {
    await sleep(ageMs);
    await callHttp("POST", `${leader.cluster.node().url}/${name}/_doc`, {});
    return Date.now();
  });
  return reportOf(rounds, entriesCount, { "an age": byAge, "a count": byCount });
}

function reportOf(rounds: Round[], entriesCount: number, delaysMs: Record<string, number[]>): Part {
  // A major garbage collection falls into about every fourth round, and only the mean counts it.
  const differences = rounds.map(([unmanaged, managed]) => managed - unmanaged);
  const added = median(differences);
  const mean = differences.reduce((sum, one) => sum + one, 0) / differences.length;
  const rows = rounds.map((round, at) => [String(at + 1), ...round.map((one) => one.toFixed(2))]);
  return {
    lines: formatTable(["% of a core in round", "without a policy", "with a policy"], rows),
    verdicts: [
      { bar: "idle: no entries", measured: String(entriesCount), met: entriesCount === 0 },
      {
        bar: "idle: under 1 % more of a core",
        measured: `median ${added.toFixed(2)} %, mean ${mean.toFixed(2)} %`,
        met: Math.max(added, mean) < 1,
      },
      ...Object.entries(delaysMs).map(([name, values]) => ({
        bar: `a step after ${name}: within 2000 ms`,
        measured: `median ${median(values).toFixed(0)} ms, at most ${Math.max(...values)} ms`,
        met: Math.max(...values) <= 2000,
      })),
    ],
  };
}

async function start(run: Run, count: number, hasPolicy: boolean): Promise<Leader> {
  const cluster = await ProcessCluster.start(1, 2);
  closeAtEnd(run.lifetime, cluster);
  const leader = { cluster, url: cluster.masterHttp().url, pid: cluster.master(0).pid };
  if (hasPolicy) await putPolicy(leader, "old", [{ min_index_age: "30d" }, { min_size: "50gb" }]);
  await createIndices(leader, count);
  const text = await callHttp("GET", `${leader.url}/_plugins/_ism/explain`);
  const explained = JSON.parse(text) as { total_managed_indices: number };
  assert(explained.total_managed_indices === (hasPolicy ? count : 0), "the policy has all indices");
  return leader;
}

async function createIndices({ url }: Leader, count: number): Promise<void> {
  const persistent = { "cluster.max_shards_per_node": count };
  await callHttp("PUT", `${url}/_cluster/settings`, { persistent });
  let next = 0;
  const create = async (): Promise<void> => {
    while (next < count) await callHttp("PUT", `${url}/old-${next++}`, { settings });
  };
  await Promise.all(Array.from({ length: clientsCount }, create));
  await callHttp("GET", `${url}/_cluster/health?wait_for_status=green`);
}

/** The policy blocks writes when one of the conditions is met. */
async function putPolicy({ url }: Leader, name: string, choices: object[]): Promise<void> {
  const transitions = choices.map((conditions) => ({ state_name: "cold", conditions }));
  const states = [
    { name: "hot", actions: [], transitions },
    { name: "cold", actions: [{ read_only: {} }], transitions: [] },
  ];
  const policy = { default_state: "hot", states, ism_template: { index_patterns: [`${name}-*`] } };
  await callHttp("PUT", `${url}/_plugins/_ism/policies/${name}`, { policy });
}

async function corePercentOf({ pid }: Leader): Promise<number> {
  const beforeMs = lifetimeMs(pid);
  await sleep(roundMs);
  return (100 * (lifetimeMs(pid) - beforeMs)) / roundMs;
}

/** Unlike the version of the state, it also counts rejected entries. */
async function commitIndexOf({ url }: Leader): Promise<number> {
  const match = /^\w+_commit_index\S* (\d+)$/m.exec(await callHttp("GET", `${url}/metrics`));
  return Number(assertDefined(match?.[1], "the metrics have the commit index"));
}

/** `makeDue` returns the time at which the step of a new index is due. */
function delaysOf(
  leader: Leader,
  policy: string,
  makeDue: (name: string) => Promise<number>,
): Promise<number[]> {
  const measure = async (_: unknown, number: number): Promise<number> => {
    // The steps become due at different times between two reports of a node.
    await sleep(number * 1130);
    const name = `${policy}-${number}`;
    await callHttp("PUT", `${leader.url}/${name}`, { settings });
    const dueMs = await makeDue(name);
    const block = (): Promise<string | undefined> => settingOf(leader, name, "index.blocks.write");
    await eventually("the policy blocks writes", block, patienceMs);
    return Date.now() - dueMs;
  };
  return Promise.all(Array.from({ length: stepsCount }, measure));
}

async function settingOf({ url }: Leader, name: string, key: string): Promise<string | undefined> {
  const text = await callHttp("GET", `${url}/${name}/_settings?flat_settings`);
  const indices = JSON.parse(text) as Record<string, { settings: Record<string, string> }>;
  return indices[name]?.settings[key];
}

/** Measures what managed indices cost an idle leader, and how soon a due step takes effect. */
import { setTimeout as sleep } from "node:timers/promises";

import { assert, assertDefined } from "../../src/base/assert.js";
import { NodeCluster } from "../support/node/node-cluster.js";
import { eventually } from "../support/processes.js";
import type { Run } from "./compare.js";
import { closeAtEnd, patienceMs } from "./documents/systems.js";
import { lifetimeMs } from "./processor-time.js";
import { callHttp } from "./ready/http-calls.js";
import { formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";

const clientsCount = 20;
const settleMs = 15_000;
const idleMs = 20_000;
const stepsCount = 10;
const ageMs = 3000;
const settings = { number_of_shards: 1, number_of_replicas: 0 };

interface Leader {
  readonly url: string;
  readonly pid: number;
}

interface IdleCost {
  readonly corePercent: number;
  readonly entriesCount: number;
}

export async function benchLifecycle(run: Run): Promise<Part> {
  const count = run.isQuick ? 500 : 10_000;
  const cluster = await NodeCluster.start(1, 2);
  closeAtEnd(run.lifetime, cluster);
  const leader = { url: cluster.master().url, pid: cluster.masters.master(0).pid };
  run.say(`creating ${count} indices`);
  await createIndices(leader, count);
  await putPolicy(leader, "idle", [{ min_index_age: "30d" }, { min_size: "50gb" }]);
  const unmanaged: IdleCost[] = [];
  const managed: IdleCost[] = [];
  for (let round = 1; round <= run.rounds; round++) {
    run.say(`round ${round} of ${run.rounds}`);
    if (round > 1) await changeAll(leader, "remove", count);
    unmanaged.push(await idleCost(leader));
    await changeAll(leader, "add", count);
    managed.push(await idleCost(leader));
  }
  run.say("timing steps");
  await putPolicy(leader, "age", [{ min_index_age: `${ageMs}ms` }]);
  await putPolicy(leader, "count", [{ min_doc_count: 1 }]);
  const byAge = await delaysOf(leader, "age", async (name) => {
    return Number(await settingOf(leader, name, "index.creation_date")) + ageMs;
  });
  const byCount = await delaysOf(leader, "count", async (name) => {
    await sleep(ageMs);
    await callHttp("POST", `${cluster.node().url}/${name}/_doc`, {});
    return Date.now();
  });
  return reportOf(count, { unmanaged, managed }, { "an age": byAge, "a count": byCount });
}

function reportOf(
  count: number,
  costs: Record<"unmanaged" | "managed", IdleCost[]>,
  delaysMs: Record<string, number[]>,
): Part {
  const percentsOf = (rounds: IdleCost[]): number[] => rounds.map((one) => one.corePercent);
  const added = median(percentsOf(costs.managed)) - median(percentsOf(costs.unmanaged));
  const entriesCount = costs.managed.reduce((sum, one) => sum + one.entriesCount, 0);
  const rows = Object.entries(costs).map(([name, rounds]) => [
    name,
    rounds.map(({ corePercent }) => corePercent.toFixed(2)).join(", "),
  ]);
  return {
    lines: formatTable([`idle leader of ${count} indices`, "% of a core in each round"], rows),
    verdicts: [
      { bar: "idle: no entries", measured: String(entriesCount), met: entriesCount === 0 },
      { bar: "idle: under 1 % more of a core", measured: `${added.toFixed(2)} %`, met: added < 1 },
      ...Object.entries(delaysMs).map(([name, values]) => ({
        bar: `a step after ${name}: within 2000 ms`,
        measured: `median ${median(values).toFixed(0)} ms, at most ${Math.max(...values)} ms`,
        met: Math.max(...values) <= 2000,
      })),
    ],
  };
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

async function changeAll({ url }: Leader, verb: "add" | "remove", count: number): Promise<void> {
  const body = verb === "add" ? { policy_id: "idle" } : undefined;
  const text = await callHttp("POST", `${url}/_plugins/_ism/${verb}/old-*`, body);
  const response = JSON.parse(text) as { updated_indices: number };
  assert(response.updated_indices === count, "the request changes all indices");
}

async function idleCost(leader: Leader): Promise<IdleCost> {
  await sleep(settleMs);
  const firstEntry = await commitIndexOf(leader);
  const beforeMs = lifetimeMs(leader.pid);
  await sleep(idleMs);
  const corePercent = (100 * (lifetimeMs(leader.pid) - beforeMs)) / idleMs;
  return { corePercent, entriesCount: (await commitIndexOf(leader)) - firstEntry };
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

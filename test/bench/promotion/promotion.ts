/** Time until a replica is promoted after its primary's node is killed or frozen. */
import { setTimeout as sleep } from "node:timers/promises";

import { limits } from "../../../src/master/leader/limits.js";
import { ratio, type Verdict } from "../bars.js";
import type { Run } from "../compare.js";
import type { Lifetime } from "../lifetime.js";
import { BenchMasters } from "../bench-masters.js";
import { killAtEnd, startOpenSearchNodes } from "../opensearch-nodes.js";
import { opensearchProgram } from "../programs.js";
import { formatTable, type Part } from "../report.js";
import { median } from "../statistics.js";
import { Pair } from "./pair.js";

/** A node counts as old once the leader has adapted its limits to it. */
const oldAfterMs = limits.gapsKnownAfterMs + 2000;

type Times = Record<"kill" | "freezeNew" | "freezeOld", number[]>;

const cases = [
  { key: "kill", name: "kill -9", shareMax: 1 / 2 },
  { key: "freezeNew", name: "freeze of a new node", shareMax: 1 / 5 },
  { key: "freezeOld", name: "freeze of an old node", shareMax: 1 / 5 },
] as const;

export async function benchPromotion({ rounds, lifetime, say }: Run): Promise<Part> {
  const own = await startOwn(lifetime);
  let restartedMs = performance.now();
  const peer = await startOpenSearch(lifetime);
  const ours: Times = { kill: [], freezeNew: [], freezeOld: [] };
  // The age of a node makes no difference in OpenSearch.
  const frozen: number[] = [];
  const theirs: Times = { kill: [], freezeNew: frozen, freezeOld: frozen };
  for (let round = 1; round <= rounds; round += 1) {
    say(`round ${String(round)} of ${String(rounds)}`);
    if (peer !== undefined) {
      theirs.kill.push(await peer.promoteAfter("SIGKILL"));
      frozen.push(await peer.promoteAfter("SIGSTOP"));
    }
    await sleep(Math.max(0, restartedMs + oldAfterMs - performance.now()));
    ours.freezeOld.push(await own.promoteAfter("SIGSTOP"));
    ours.kill.push(await own.promoteAfter("SIGKILL"));
    // The primary is now on the node that was restarted after the first freeze.
    ours.freezeNew.push(await own.promoteAfter("SIGSTOP"));
    restartedMs = performance.now();
  }
  const textOf = (times: readonly number[]): string => times.map((ms) => ms.toFixed(0)).join(" ");
  const rows = cases.map(({ key, name }) => [name, textOf(ours[key]), textOf(theirs[key])]);
  const verdicts = cases.map(({ key, name, shareMax }): Verdict => {
    const bar = `${name}: at most ${ratio(shareMax, 1)} of OpenSearch's median`;
    if (peer === undefined) return { bar, measured: "OPENSEARCH_PROGRAM is not set" };
    const [ownMs, peerMs] = [median(ours[key]), median(theirs[key])];
    return { bar, measured: ratio(ownMs, peerMs), met: ownMs <= shareMax * peerMs };
  });
  return { lines: formatTable(["promotion, in ms", "quidditch", "OpenSearch"], rows), verdicts };
}

async function startOwn(lifetime: Lifetime): Promise<Pair> {
  const masters = await BenchMasters.start({ lifetime });
  const { cluster } = masters;
  const nodes = (await masters.cluster.startNodes(2)).map(({ process }) => process);
  killAtEnd(lifetime, nodes);
  const pair = new Pair(`http://127.0.0.1:${String(cluster.config(0).httpPort)}`, nodes);
  await pair.createIndex();
  return pair;
}

/** Starts one cluster manager and two data nodes. */
async function startOpenSearch(lifetime: Lifetime): Promise<Pair | undefined> {
  if (opensearchProgram === undefined) return undefined;
  const roles = ["cluster_manager", "data", "data"] as const;
  const [manager, ...nodes] = await startOpenSearchNodes(opensearchProgram, roles, lifetime);
  const processes = nodes.map(({ process }) => process);
  const pair = new Pair(manager?.url ?? "", processes);
  await pair.createIndex();
  return pair;
}

/**
 * Measures the write outage after the leader is killed with -9: from the signal to the first
 * acknowledgement of a write that was sent after the process exited. There is no comparison system
 * and no other load. The killed member restarts and catches up before the next kill.
 */
import { MasterClient } from "../support/master-client.js";
import { eventually } from "../support/processes.js";
import type { Run } from "./compare.js";
import { BenchMasters } from "./bench-masters.js";
import { formatMs, formatTable, type Part } from "./report.js";
import { median, percentile } from "./statistics.js";
import { pauseTogether } from "./turns.js";

const barMs = 150;
const budgetMs = 20_000;
const retryMs = 2;
const caughtUpWithinMs = 60_000;

/** Kills the leader once for every round. */
export async function benchFailover(run: Run): Promise<Part> {
  run.say("starting the cluster");
  const masters = await BenchMasters.start(run);
  const tookMs: number[] = [];
  for (let round = 1; round <= run.rounds; round += 1) {
    run.say(`kill ${String(round)} of ${String(run.rounds)}`);
    await run.giveTurn?.();
    const leader = await masters.leader();
    const survivor = (leader + 1) % masters.cluster.masters.length;
    tookMs.push(await outageMs(masters, { leader, survivor }, round));
    // Two builds restart only after both kills, so that a restart disturbs no measurement.
    await run.giveTurn?.();
    masters.cluster.master(leader).start();
    await pauseTogether(run.giveTurn, caughtUp(masters, survivor, leader));
  }
  const worstMs = Math.max(...tookMs);
  const row = [
    ...[String(tookMs.length), formatMs(Math.min(...tookMs)), formatMs(median(tookMs))],
    ...[formatMs(percentile(tookMs, 90)), formatMs(worstMs)],
  ];
  const p50 = median(tookMs);
  return {
    lines: [
      "leader killed with -9 to the first acknowledged CreateIndex on a follower",
      "",
      ...formatTable(["kills", "min ms", "p50 ms", "p90 ms", "max ms"], [row]),
      "",
      `all, in order: ${tookMs.map((ms) => ms.toFixed(0)).join(" ")}`,
    ],
    verdicts: [
      {
        bar: `leader killed to the first acknowledged write, few indices, median: < ${String(barMs)} ms`,
        measured: `${formatMs(p50)} ms, at most ${formatMs(worstMs)} ms`,
        met: p50 < barMs,
      },
    ],
    figures: [{ name: "median ms", values: tookMs }],
  };
}

/** Kills the leader, and returns the time until the survivor acknowledges a write. */
async function outageMs(
  { cluster }: BenchMasters,
  { leader, survivor }: Record<"leader" | "survivor", number>,
  round: number,
): Promise<number> {
  const client = new MasterClient(cluster.grpcAddress(survivor));
  try {
    await client.state("CONSISTENCY_LOCAL");
    const startMs = performance.now();
    await cluster.master(leader).kill();
    return (await firstWriteMs(client, `failover-${String(round)}`)) - startMs;
  } finally {
    client.close();
  }
}

/** Tries until one write is acknowledged; returns when that was. */
async function firstWriteMs(client: MasterClient, name: string): Promise<number> {
  const untilMs = performance.now() + budgetMs;
  for (let attempt = 1; ; attempt += 1) {
    try {
      await client.createIndex(`${name}-${String(attempt)}`);
      return performance.now();
    } catch (thrown) {
      if (performance.now() > untilMs) throw new Error("no write after a kill", { cause: thrown });
    }
    await new Promise((resolve) => {
      setTimeout(resolve, retryMs);
    });
  }
}

/** Waits until the restarted member has applied what the survivor has. */
async function caughtUp(masters: BenchMasters, survivor: number, restarted: number): Promise<void> {
  const [from, to] = [survivor, restarted].map(
    (member) => new MasterClient(masters.cluster.grpcAddress(member)),
  );
  try {
    const wanted = await from?.state("CONSISTENCY_LINEARIZABLE");
    await eventually(
      "the restarted member has caught up",
      async () => {
        const state = await to?.state("CONSISTENCY_LOCAL", 2000);
        return (state?.version ?? -1) >= (wanted?.version ?? 0) ? true : undefined;
      },
      caughtUpWithinMs,
    );
  } finally {
    from?.close();
    to?.close();
  }
}

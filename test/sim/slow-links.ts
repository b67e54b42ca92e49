/**
 * Scripted runs of the mode `raft` that count elections on slow links with jitter and 5 % loss. The
 * masters have the default intervals, and the leader turns silent once.
 */
import { drawConfig, type SwarmConfig } from "./config.js";
import type { Stage } from "./lost-masters/stage.js";
import { drawPlan } from "./plan.js";
import { between, streamOf } from "./seeded.js";
import { simulateWith } from "./simulation.js";

export interface Elections {
  /** Elections that were started after the cluster had formed, with or without a winner. */
  readonly electionsCount: number;
  /** Time from the silence of the leader to the next leader. */
  readonly outageMs: number;
}

const steadyMs = 30_000;
const electedWithinMs = 30_000;

/** @throws Error if a check of the simulator fails. */
export async function electionsOnSlowLinks(seed: number, adapts: boolean): Promise<Elections> {
  const latencyMinMs = between(streamOf(seed, "slow links"), 1, 150);
  const config: SwarmConfig = {
    ...drawConfig(seed),
    adaptsElectionTimeout: adapts,
    tickMs: 100,
    electionTimeoutTicks: 10,
    appendEntriesCountMax: 100,
    latencyMinMs,
    latencyMeanMs: latencyMinMs / 5,
    lossRate: 0,
    unusedCount: 0,
    dataNodesCount: 0,
    goNodesCount: 0,
    faults: [],
    stormMs: 2 * steadyMs,
    requestEveryMs: 800,
  };
  let elections: Elections | undefined;
  const { violation } = await simulateWith(seed, config, drawPlan(seed, config), async (stage) => {
    elections = await silenceLeader(stage, config.mastersCount);
  });
  if (violation === undefined && elections !== undefined) return elections;
  throw new Error(`seed ${String(seed)} failed: ${JSON.stringify(violation)}`);
}

async function silenceLeader(stage: Stage, mastersCount: number): Promise<Elections> {
  const numbers = Array.from({ length: mastersCount }, (_, at) => at + 1);
  const term = (): number =>
    Math.max(...numbers.map((one) => stage.machine(one).standing()?.term ?? 0));
  const leads = (one: number): boolean => stage.machine(one).standing()?.role === "leader";
  const firstTerm = term();
  // The loss starts after the followers have shortened their timeouts, which is the harder case.
  stage.loseFrames(0.05);
  await stage.pass(steadyMs);
  await stage.until("a master leads", electedWithinMs, () => numbers.some(leads));
  const others = numbers.filter((one) => !leads(one));
  const silentAtMs = stage.nowMs;
  stage.cutOff(...numbers.filter(leads));
  await stage.until("another master leads", electedWithinMs, () => others.some(leads));
  const outageMs = stage.nowMs - silentAtMs;
  await stage.pass(steadyMs / 2);
  stage.connect();
  await stage.pass(steadyMs / 2);
  return { electionsCount: term() - firstTerm, outageMs };
}

/**
 * Measures contenders side by side. Each runs once per round, in turn, so that machine noise
 * affects all equally. The results are medians over the rounds.
 */
import { setTimeout as pause } from "node:timers/promises";

import { assertDefined } from "../../src/common/base/assert.js";
import { measure, warmUp, type Call } from "./load.js";
import { processorMs } from "./processor-time.js";
import type { RoundFigures } from "./statistics.js";
import { pauseTogether, type GiveTurn } from "./turns.js";

/** The member that receives a contender's calls. */
export type Target = "leader" | "follower";

/** A running cluster of three, as the contest needs it. */
export interface Cluster<Client> {
  /** Position of the member that leads now. */
  leader(): Promise<number>;
  /** The same connections at every call; one for each client of the largest load. */
  clients(member: number): readonly Client[];
  /** The processes of all members. */
  readonly pids: readonly number[];
}

/** One operation on one kind of member of one cluster. */
export interface Contender {
  readonly system: "quidditch" | "etcd";
  readonly operation: string;
  readonly target: Target;
  /** A call for each client, to whichever member is the target now. */
  readonly calls: () => Promise<readonly Call[]>;
  /** The processes that serve them. */
  readonly pids: readonly number[];
}

/** Duration of a contest: rounds x contenders x (one + many). */
export interface Plan {
  readonly rounds: number;
  readonly oneClientMs: number;
  readonly manyClientsMs: number;
  readonly giveTurn?: GiveTurn;
  /** Numbers of warm-up calls for one client and for many. The default suffices for compiling. */
  readonly warmUpCounts?: { readonly one: number; readonly many: number };
}

/** One load of one round, with the processor time of each call: here, and where it is served. */
export interface Round extends RoundFigures {
  readonly clientUs: number;
  readonly serversUs: number;
}

/** A contender's rounds. */
export interface Outcome {
  readonly contender: Contender;
  readonly one: readonly Round[];
  readonly many: readonly Round[];
}

interface Tally {
  readonly contender: Contender;
  readonly one: Round[];
  readonly many: Round[];
}

/** Clients of the larger of the two loads. */
export const manyClientsCount = 64;
/** Time for the previous contender to finish its background work. */
const settleMs = 100;
/**
 * Counted, not timed: how much is compiled depends on how often it ran. Members that serve two
 * contenders have had 10 000 calls then; a call costs them half as much again after 5000.
 */
const warmUpDefaults = { one: 150, many: 5000 };
const membersCount = 3;

/** Creates a contender from a call on one connection. `call` gets a new number each time. */
export function contenderOf<Client>(
  cluster: Cluster<Client>,
  what: Pick<Contender, "system" | "operation" | "target">,
  call: (client: Client, sequence: number) => Promise<unknown>,
): Contender {
  let sequence = 0;
  const calls = async (): Promise<readonly Call[]> => {
    const leader = await cluster.leader();
    const member = what.target === "leader" ? leader : (leader + 1) % membersCount;
    return cluster.clients(member).map((client) => () => {
      sequence += 1;
      return call(client, sequence);
    });
  };
  return { ...what, calls, pids: cluster.pids };
}

/** Runs the rounds, after an unmeasured load of every contender. */
export async function contest(
  contenders: readonly Contender[],
  plan: Plan,
  say: (text: string) => void,
): Promise<readonly Outcome[]> {
  const tallies = contenders.map((contender): Tally => ({ contender, one: [], many: [] }));
  say("warm-up");
  const warmUpCounts = plan.warmUpCounts ?? warmUpDefaults;
  for (const { calls } of contenders) {
    await plan.giveTurn?.();
    const all = await calls();
    await warmUp(all, warmUpCounts.many);
    await warmUp(all.slice(0, 1), warmUpCounts.one);
  }
  for (let round = 1; round <= plan.rounds; round += 1) {
    say(`round ${String(round)} of ${String(plan.rounds)}`);
    for (const tally of tallies) {
      const first = assertDefined((await tally.contender.calls())[0], "a contender has clients");
      tally.one.push(await runLoad(tally, [first], plan.oneClientMs, plan));
    }
    for (const tally of tallies) {
      const calls = await tally.contender.calls();
      tally.many.push(await runLoad(tally, calls, plan.manyClientsMs, plan));
    }
  }
  return tallies;
}

async function runLoad(
  tally: Tally,
  calls: readonly Call[],
  durationMs: number,
  { giveTurn }: Plan,
): Promise<Round> {
  const { pids } = tally.contender;
  await pauseTogether(giveTurn, pause(settleMs));
  const serversBeforeMs = processorMs(pids);
  const clientBefore = process.cpuUsage();
  const { figures, callsCount } = await measure(calls, durationMs, giveTurn);
  const { user, system } = process.cpuUsage(clientBefore);
  const serversMs = processorMs(pids) - serversBeforeMs;
  return {
    ...figures,
    clientUs: (user + system) / callsCount,
    serversUs: (serversMs * 1000) / callsCount,
  };
}

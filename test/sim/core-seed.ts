/**
 * Runs the consensus core alone, with the random faults of its unit test. In one second, it reaches
 * states for which whole clusters need thousands of seeds. Some mutants are only found this way.
 */
import { Chaos } from "../support/raft/chaos.js";
import { RaftCoreCluster } from "../support/raft/raft-core-cluster.js";
import type { SeedReport } from "./batch.js";

const stepsCount = 1200;

/**
 * Both halves of a joint configuration start an election in the same term, without a connection to
 * each other. The old voters 2 and 3 do not know that the change is committed. This state is too
 * short for random seeds.
 */
function electInBothHalves(): void {
  const config = { preVote: false, checkQuorum: false };
  const cluster = new RaftCoreCluster({ voters: [1, 2, 3], learners: [4, 5], seed: 1, config });
  const { node } = cluster.member(1);
  node.stepLocal({ kind: "hup" });
  cluster.settle();
  const steps = [
    ...[4, 5].map((member) => ({ kind: "addVoter", member }) as const),
    ...[2, 3].map((member) => ({ kind: "addLearner", member }) as const),
  ];
  node.proposeMembership({ transition: "jointExplicit", steps, context: new Uint8Array() });
  cluster.member(1).settle();
  for (const message of cluster.inFlight.splice(0)) cluster.deliver(message);
  for (const old of [2, 3]) {
    cluster.cutLink(1, old);
    for (const next of [4, 5]) {
      cluster.cutLink(old, next);
      cluster.cutLink(next, old);
    }
  }
  cluster.settle();
  cluster.member(1).crash(0);
  for (const candidate of [2, 4]) cluster.member(candidate).node.stepLocal({ kind: "hup" });
  cluster.settle();
}

export function runCoreSeed(seed: number): SeedReport {
  const before = process.cpuUsage();
  const chaos = new Chaos(seed);
  let violation: SeedReport["violation"];
  try {
    electInBothHalves();
    chaos.run(stepsCount);
    chaos.recover();
  } catch (thrown) {
    const text = thrown instanceof Error ? thrown.message : String(thrown);
    violation = { checker: "core alone", text, atMs: 0 };
  }
  const { user, system } = process.cpuUsage(before);
  return {
    seed,
    violation,
    traceHash: "",
    simulatedMs: 0,
    cpuMs: (user + system) / 1000,
    eventsCount: stepsCount,
    counts: Object.entries(chaos.counts),
  };
}

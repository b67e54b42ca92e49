/**
 * Counts the work of members for one write and one read: three real members in this process, on an
 * in-memory network. The clock is stopped, so only the heartbeats that an operation needs are sent,
 * and every run has the same counts.
 */
import { fileCalls } from "./file-calls.js";

import type { Command } from "../../../src/master/state/commands.js";
import { encodeMessage } from "../../../src/master/peers/message-codec.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import type { PlaneWithTimeouts } from "../../support/cluster/with-timeouts.js";
import { SimCluster } from "../../support/cluster/sim-cluster.js";
import type { WorkCounts } from "./budgets.js";

const { Stream } = wire.PeerService.service;
const operationsCount = 50;
/** Event loop iterations without a message or a write after which the work counts as finished. */
const quietTurnsCount = 20;

interface Counts {
  messages: number;
  bytes: number;
  forwards: number;
  writes: number;
  syncs: number;
}

/** Counts all operations, on the leader and on a follower. */
export async function countAgreement(): Promise<WorkCounts> {
  const cluster = await SimCluster.formed({ size: 3, seed: 1 });
  const sent = { messages: 0, bytes: 0 };
  cluster.network.drops = (message) => {
    sent.messages += 1;
    sent.bytes += Stream.requestSerialize({ messages: [encodeMessage(message)] }).length;
    return false;
  };
  const counts = (): Counts => ({
    ...sent,
    ...fileCalls,
    forwards: cluster.network.forwardedCount,
  });
  const leader = await cluster.leader();
  const [follower = 0] = cluster.others(leader);
  await cluster.waitForAgreement();
  const result: Record<string, number> = {};
  let writesCount = 0;
  const write = (plane: PlaneWithTimeouts): Promise<unknown> => {
    writesCount += 1;
    return plane.propose(creation(writesCount), { budgetMs: 60_000, origin: "work" });
  };
  const read = (plane: PlaneWithTimeouts): Promise<unknown> =>
    plane.read("linearizable", { budgetMs: 60_000 });
  const operations = [
    ["write", "leader", leader, write],
    ["write", "follower", follower, write],
    ["read", "leader", leader, read],
    ["read", "follower", follower, read],
  ] as const;
  for (const [name, role, at, operation] of operations) {
    const plane = cluster.plane(at);
    await untilQuiet(cluster, operation(plane), counts);
    const before = counts();
    for (let i = 0; i < operationsCount; i += 1) {
      await untilQuiet(cluster, operation(plane), counts);
    }
    const after = counts();
    const each = (of: keyof Counts): number => (after[of] - before[of]) / operationsCount;
    const where = `${name} on the ${role}`;
    result[`${where}: messages between members`] = each("messages");
    result[`${where}: their bytes`] = each("bytes");
    if (role === "follower") result[`${where}: calls to the leader`] = each("forwards");
    result[`${where}: writes to disks`] = each("writes");
    result[`${where}: syncs of disks`] = each("syncs");
  }
  await cluster.close();
  return result;
}

/** Waits for the response and all follow-up work. The clock advances only when idle. */
async function untilQuiet(
  cluster: SimCluster,
  answer: Promise<unknown>,
  counts: () => Counts,
): Promise<void> {
  const call = { isAnswered: false };
  const answered = answer.then(() => {
    call.isAnswered = true;
  });
  let last = JSON.stringify(counts());
  for (let quietCount = 0; quietCount < quietTurnsCount || !call.isAnswered; quietCount += 1) {
    if (quietCount >= quietTurnsCount) await cluster.pass(1);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    const now = JSON.stringify(counts());
    if (now !== last) quietCount = 0;
    last = now;
  }
  await answered;
}

function creation(n: number): Command {
  return {
    kind: "index.create",
    name: `work-${String(n).padStart(4, "0")}`,
    settings: {
      numberOfShards: 1,
      numberOfReplicas: 0,
      refreshInterval: "",
      compression: { codec: "", level: 0 },
      tiering: { defaultTier: "", tierRules: {} },
      delayedTimeoutMs: 60_000,
      custom: {},
    },
    mappings: {},
    aliases: {},
  };
}

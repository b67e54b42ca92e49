/**
 * Measures the cost of a short call to a data node on the leader's main thread, alternating between
 * our client and that of grpc-js. The node runs in a separate thread, and only the main thread's
 * processor time counts. Calls are sent like probes: few at a time, each on its own connection.
 */
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { Worker, isMainThread, parentPort, workerData } from "node:worker_threads";

import { credentials } from "@grpc/grpc-js";

import { createDataNodeClient } from "../../src/master/leader/requests/data-node-client.js";
import { wire } from "../../src/common/net/protocol/load.js";
import type { Run } from "./compare.js";
import { serveDataNodes } from "./node-server.js";
import { formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";

const nodesCount = 500;
/** Warm-up runs. A real leader has made far more calls. */
const warmUpsCount = 40;
const callsPerTurnCount = 5;
const turnMs = 4;
const deadlineMs = 5_000;
const barMicroseconds = 40;
const workerRole = "a data node that is asked";

if (!isMainThread && workerData === workerRole) await serve();

/** A client of one node, and its question. */
interface Asker {
  ask(): Promise<unknown>;
  close(): void;
}

export async function benchNodeCalls(run: Run): Promise<Part> {
  const node = new Worker(new URL(import.meta.url), { workerData: workerRole });
  run.lifetime.add({
    close: async () => {
      await node.terminate();
    },
  });
  const [port] = (await once(node, "message")) as [number];
  const address = `127.0.0.1:${String(port)}`;
  const contenders = [
    ["the leader's client", Array.from({ length: nodesCount }, () => ours(address))],
    ["grpc-js", Array.from({ length: nodesCount }, () => theirs(address))],
  ] as const;
  run.say("connecting, and warming up");
  for (const [, askers] of contenders) {
    for (let time = 0; time < warmUpsCount; time += 1) {
      await Promise.all(askers.map((asker) => asker.ask()));
    }
  }
  const figures = new Map<string, number[]>();
  for (let round = 1; round <= run.rounds; round += 1) {
    run.say(`round ${String(round)} of ${String(run.rounds)}`);
    for (const [name, askers] of contenders) {
      const cost = await costOf(askers);
      figures.set(name, [...(figures.get(name) ?? []), cost]);
    }
  }
  for (const [, askers] of contenders) for (const asker of askers) asker.close();
  const rows = [...figures].map(([name, costs]) => [name, median(costs).toFixed(0)]);
  const cost = median(figures.get(contenders[0][0]) ?? []);
  return {
    lines: formatTable(["GetNodeStats without shards", "us of the main thread"], rows),
    verdicts: [
      {
        bar: `a question to a data node: at most ${String(barMicroseconds)} us`,
        measured: `${cost.toFixed(0)} us`,
        met: cost <= barMicroseconds,
      },
    ],
  };
}

/** Processor time of this thread for one call, in microseconds; that of waiting is not counted. */
async function costOf(askers: readonly Asker[]): Promise<number> {
  const idle = await spent(async () => {
    for (let at = 0; at < askers.length; at += callsPerTurnCount) await pause(turnMs);
  });
  const busy = await spent(async () => {
    for (let at = 0; at < askers.length; at += callsPerTurnCount) {
      const asked = askers.slice(at, at + callsPerTurnCount).map((asker) => asker.ask());
      await pause(turnMs);
      await Promise.all(asked);
    }
  });
  return (busy - idle) / askers.length;
}

async function spent(work: () => Promise<void>): Promise<number> {
  const before = process.threadCpuUsage();
  await work();
  const { user, system } = process.threadCpuUsage(before);
  return user + system;
}

function ours(address: string): Asker {
  const client = createDataNodeClient(address);
  const { signal } = new AbortController();
  return {
    ask: async () => {
      const answer = await client.getNodeStats({ includeShards: false }, { deadlineMs, signal });
      if (!answer.ok) throw new Error(answer.failure.message);
    },
    close: () => {
      client.close();
    },
  };
}

function theirs(address: string): Asker {
  const client = new wire.DataService(address, credentials.createInsecure(), {
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_retries": 0,
    "grpc.enable_channelz": 0,
  });
  return {
    ask: () =>
      new Promise((resolve, reject) => {
        const options = { deadline: Date.now() + deadlineMs };
        client.GetNodeStats({ include_shards: false }, options, (error, value) => {
          if (error === null) resolve(value);
          else reject(error);
        });
      }),
    close: () => {
      client.close();
    },
  };
}

async function serve(): Promise<void> {
  const stats = { node_id: "n1", total_shards: 100, disk_total_bytes: 1e12, disk_used_bytes: 1e11 };
  const listen = serveDataNodes({
    GetNodeStats: (_call, reply) => {
      reply(null, stats);
    },
  });
  parentPort?.postMessage(await listen("127.0.0.1", 0));
}

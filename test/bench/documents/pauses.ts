/** Measures the longest pause of a node's main thread during each of the largest requests. */
import { untilReady } from "../../support/node/http-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { nodeProgram } from "../../support/processes.js";
import type { Run } from "../compare.js";
import { callHttp } from "../ready/http-calls.js";
import { formatTable, type Part } from "../report.js";
import { EncodedBody, type HttpRequest } from "../stalls/input.js";
import { largeIndex, scratch } from "../stalls/large-state.js";
import { largeIndexShardsCount, nodeLimitInputs, numberField } from "../stalls/node-inputs.js";
import { PauseMeter } from "../stalls/pause-meter.js";
import { closeAtEnd } from "./systems.js";

const pauseMsMax = 100;

export async function benchPauses({ lifetime, say }: Run): Promise<Part> {
  const meter = new PauseMeter(lifetime, nodeProgram);
  const cluster = await ProcessCluster.start(1, 0);
  closeAtEnd(lifetime, cluster);
  cluster.nodeProgram = meter.program;
  const node = await cluster.launch("n1");
  await untilReady(node);
  const mappings = { properties: { [numberField]: { type: "long" } } };
  for (const [name, count] of [
    [largeIndex, largeIndexShardsCount],
    [scratch, 1],
  ] as const) {
    await cluster.createIndex(name, {
      settings: { number_of_shards: count, number_of_replicas: 0 },
      mappings,
    });
  }
  await meter.longestPauseMs();
  const rows: string[][] = [];
  let longestMs = 0;
  for (const { name, requests } of nodeLimitInputs()) {
    const pausesMs: number[] = [];
    for (const { method, path, body } of requests() as HttpRequest[]) {
      await callHttp(method, node.url + path, body instanceof EncodedBody ? body.bytes : body);
      pausesMs.push(Math.round(await meter.longestPauseMs()));
    }
    longestMs = Math.max(longestMs, ...pausesMs);
    rows.push([name, String(Math.max(...pausesMs))]);
    say(`${name}: ${pausesMs.join(", ")} ms`);
  }
  const bar = `no request pauses the main thread of a node for more than ${pauseMsMax} ms`;
  return {
    lines: formatTable(["longest pause of the main thread", "ms of processor time"], rows),
    verdicts: [{ bar, measured: `${longestMs} ms`, met: longestMs <= pauseMsMax }],
  };
}

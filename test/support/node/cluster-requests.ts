/** Helpers that find shard copies, write documents and read metrics in a {@link ProcessCluster}. */
import { readFileSync } from "node:fs";

import { runAdmin } from "../admin-program.js";
import { MasterClient } from "../master-client.js";
import type { ProcessCluster, StartedNode } from "../process-cluster.js";
import { eventually } from "../processes.js";
import { jsonLines, send } from "./http-requests.js";

/** A row of `_cat/shards`. */
export interface CopyRow {
  readonly index: string;
  readonly prirep: "p" | "r"; // Primary or replica.
  readonly state: string;
  readonly node: string | null;
}

export async function copiesOf(cluster: ProcessCluster, index: string): Promise<CopyRow[]> {
  return (await send<CopyRow[]>(cluster.masterHttp(), `GET /_cat/shards/${index}?format=json`))
    .body;
}

/** Returns the node of the first primary ("p") or replica ("r") that `_cat/shards` lists. */
export async function holderOf(
  cluster: ProcessCluster,
  index: string,
  role: CopyRow["prirep"],
): Promise<StartedNode> {
  const row = (await copiesOf(cluster, index)).find(({ prirep }) => prirep === role);
  return cluster.node(cluster.nodes.findIndex(({ nodeId }) => nodeId === row?.node));
}

export async function untilGreen(
  cluster: ProcessCluster,
  index: string,
  timeoutMs = 60_000,
): Promise<void> {
  const checkStarted = async (): Promise<true> => {
    const rows = await copiesOf(cluster, index);
    if (rows.length > 0 && rows.every(({ state }) => state === "STARTED")) return true;
    throw new Error(JSON.stringify(rows));
  };
  await eventually(`all copies of ${index} are started`, checkStarted, timeoutMs);
}

/** A master from a fixture has a new port, and refuses the upgrade while it records it. */
export async function finishUpgrade(cluster: ProcessCluster): Promise<void> {
  const { code, stderr } = await eventually("the members do not change", async () => {
    const result = await runAdmin("--endpoint", cluster.grpcAddress(0), "upgrade", "finish");
    return result.stderr.includes("the members are changing") ? undefined : result;
  });
  if (code !== 0) throw new Error(`the upgrade was not finished: ${stderr}`);
}

export async function untilFormat2(cluster: ProcessCluster): Promise<void> {
  const client = new MasterClient(cluster.grpcAddress(0));
  const check = async (): Promise<true> => {
    const { indices } = await client.state("CONSISTENCY_LINEARIZABLE", 3000);
    const names = indices.filter((one) => one.disk_format !== 2).map((one) => one.index_name);
    if (names.length === 0) return true;
    throw new Error(`these indices have format 1: ${names.join()}`);
  };
  try {
    await eventually("all indices have format 2", check, 90_000);
  } finally {
    client.close();
  }
}

/** Sends one bulk request. An undefined source deletes the document. Throws if an item fails. */
export async function bulk(
  node: StartedNode,
  index: string,
  documents: readonly (readonly [id: string, source: object | undefined])[],
): Promise<void> {
  const lines = documents.flatMap(([_id, source]) =>
    source === undefined ? [{ delete: { _id } }] : [{ index: { _id } }, source],
  );
  const { body } = await send<{ errors?: boolean }>(node, `POST /${index}/_bulk`, jsonLines(lines));
  if (body.errors !== false) throw new Error(JSON.stringify(body).slice(0, 1000));
}

/** Returns consecutive document IDs, such as `d0000007`. The zeros make them sort numerically. */
export function idsFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `d${String(first + i).padStart(7, "0")}`);
}

/** Returns the bytes that the process has read ("rchar") or written ("wchar") in system calls. */
export function ioBytesOf({ process }: StartedNode, counter: "rchar" | "wchar"): number {
  const text = readFileSync(`/proc/${process.pid}/io`, "utf8");
  const match = new RegExp(`${counter}: (\\d+)`).exec(text);
  return Number(match?.[1]);
}

/** Returns the metric `quidditch_node_<name>`, or NaN if the node does not report it. */
export async function metricOf(node: StartedNode, name: string): Promise<number> {
  const { body } = await send<string>(node, "GET /metrics");
  const match = new RegExp(`^quidditch_node_${name} (.*)$`, "m").exec(body);
  return Number(match?.[1]);
}

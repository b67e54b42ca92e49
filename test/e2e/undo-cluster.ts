/** Three real masters for the tests of undo, with calls by `quidditch-admin` and HTTP. */
import { runAdmin } from "../support/admin-program.js";
import { waitForLeader, prepareMasters } from "../support/masters.js";
import type { ProcessCluster } from "../support/process-cluster.js";

export const all: readonly number[] = [0, 1, 2];

export async function admin(cluster: ProcessCluster, line: string): Promise<string> {
  const endpoints = all.flatMap((i) => ["--endpoint", cluster.grpcAddress(i)]);
  const { code, stdout, stderr } = await runAdmin(...line.split(" "), ...endpoints);
  return code === 0 ? stdout : `status ${String(code)}: ${stderr}`;
}

export async function http(
  cluster: ProcessCluster,
  request: string,
  body?: object,
): Promise<{ readonly status: number; readonly body: unknown }> {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`http://127.0.0.1:${String(cluster.config(0).httpPort)}${path}`, {
    method,
    ...(body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
  });
  return { status: response.status, body: await response.json() };
}

export async function start(): Promise<ProcessCluster> {
  const cluster = await prepareMasters();
  cluster.startAll();
  await waitForLeader(cluster);
  return cluster;
}

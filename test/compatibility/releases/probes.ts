/**
 * Observes the names that a build offers to programs. A probe is a line such as `GET /_nodes` or
 * `admin node list --json`. Its result is a list of names: fields, routes, metrics or flags.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { isJsonObject } from "../../../src/common/base/canonical-json.js";
import { MasterClient } from "../../support/master-client.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually, freePorts } from "../../support/processes.js";

export interface ProbedBuild {
  readonly url: string;
  /** Returns no names if the request or the command fails. */
  readonly namesOf: (probe: string) => Promise<readonly string[]>;
  readonly close: () => Promise<void>;
}

/** Starts a master and two data nodes of the programs in `dist`, with the yellow index `logs`. */
export async function startBuild(dist: string): Promise<ProbedBuild> {
  const cluster = await ProcessCluster.create(1);
  cluster.master(0).program = join(dist, "quidditch-master");
  cluster.nodeProgram = join(dist, "quidditch-devnode");
  const url = `http://127.0.0.1:${String(cluster.config(0).httpPort)}`;
  try {
    cluster.startAll();
    for (const [at, port] of (await freePorts(2)).entries()) {
      cluster.addNode(`n${String(at + 1)}`, port, ["--disk-bytes", "100000000000"]);
    }
    await fill(cluster.grpcAddress(0), url);
  } catch (thrown) {
    await cluster.close();
    throw thrown;
  }
  const namesOf = async (probe: string): Promise<readonly string[]> => {
    const [first = "", ...words] = probe.split(" ");
    const address = words.includes("--json") ? ["--endpoint", cluster.grpcAddress(0)] : [];
    const names = /^[A-Z]+$/.test(first)
      ? await responseNames(first, url + words.join(" "))
      : outputNames(join(dist, `quidditch-${first}`), [...words, ...address]);
    return [...new Set(names)].sort();
  };
  return { url, namesOf, close: () => cluster.close() };
}

async function fill(address: string, url: string): Promise<void> {
  const client = new MasterClient(address);
  try {
    await eventually("both data nodes are registered", async () => {
      const { nodes } = await client.state("CONSISTENCY_LINEARIZABLE", 2000);
      return nodes.length === 2 ? true : undefined;
    });
    await client.createIndex("logs", { shards: 1, replicas: 2, wait: 2 });
  } finally {
    client.close();
  }
  const bodies = {
    "/logs/_mapping": { properties: { x: { type: "keyword" } } },
    "/logs/_alias/x": {},
    "/_component_template/x": { template: { settings: { number_of_shards: 1 } } },
    "/_index_template/x": { index_patterns: ["x*"], composed_of: ["x"] },
    "/_template/x": { index_patterns: ["y*"] },
  };
  // Release 0.1 rejects these requests, and has no routes that would show their results.
  for (const [path, body] of Object.entries(bodies)) {
    const headers = { "content-type": "application/json" };
    await (await fetch(url + path, { method: "PUT", headers, body: JSON.stringify(body) })).text();
  }
}

async function responseNames(method: string, url: string): Promise<readonly string[]> {
  const response = await fetch(url, { method });
  const text = await response.text();
  if (!response.ok) return [];
  if (url.endsWith("/metrics") && method === "GET") return text.match(/(?<=^# TYPE )\w+/gm) ?? [];
  if (url.endsWith("/_openapi.json") && method === "GET") {
    const { paths } = JSON.parse(text) as { readonly paths: Record<string, object> };
    return Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((one) => `${one}:${path.replace(/\{\w+\}/g, "{}")}`),
    );
  }
  return ["200", ...fieldsIn(text)];
}

/** Flags in the list or the usage line of a help text, but not those in its sentences. */
const flagPattern = /(?<=^ +(?:-\w, )?|\[|^usage: .*)--[a-z][a-z0-9-]+/gm;

function outputNames(program: string, args: readonly string[]): readonly string[] {
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8", timeout: 20_000 });
  // Status 10 reports an unhealthy cluster, with the usual output.
  if (status !== 0 && status !== 10) return [];
  return args.includes("--help") ? (stdout.match(flagPattern) ?? []) : fieldsIn(stdout);
}

function fieldsIn(text: string): readonly string[] {
  try {
    return pathsOf(JSON.parse(text), "");
  } catch {
    return [];
  }
}

function pathsOf(value: unknown, parent: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => pathsOf(item, parent));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    // The allocator may choose either data node.
    const path = parent + key.replace(/^n[12]$/, "NODE").replaceAll(" ", "_");
    return [path, ...pathsOf(inner, `${path}.`)];
  });
}

/** A cluster of real processes on loopback: masters, and data nodes that run quidditch-node. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";

import { assertDefined } from "../../../src/base/assert.js";
import { ProcessCluster } from "../process-cluster.js";
import { eventually, freePorts, type ManagedProcess } from "../processes.js";

export const nodeProgram: string = join(import.meta.dirname, "../../../dist/quidditch-node");

export interface JsonResponse<Body = unknown> {
  readonly status: number;
  readonly body: Body;
}

export interface StartedNode {
  readonly nodeId: string;
  readonly process: ManagedProcess;
  readonly grpcAddress: string;
  /** Base URL of the HTTP API, without a trailing slash. */
  readonly url: string;
  readonly dataDir: string;
}

type Server = Pick<StartedNode, "url"> & Partial<Pick<StartedNode, "process">>;

/** The sockets of a process close a moment before its exit is reported. */
const exitWaitMs = 200;

/** `fetch` says only "fetch failed". This adds the request, the cause and the end of the server. */
async function explainFailure(thrown: unknown, server: Server, route: string): Promise<never> {
  const cause = thrown instanceof Error ? thrown.cause : undefined;
  const causeText = cause instanceof Error ? ` (${cause.message})` : "";
  const parts = [`${route} on ${server.url}: ${String(thrown)}${causeText}`];
  // Polls of a starting node are refused, and must not be delayed.
  const waitMs = causeText.includes("ECONNREFUSED") ? 0 : exitWaitMs;
  if (server.process !== undefined) parts.push(await server.process.describe(waitMs));
  throw new Error(parts.join("; "), { cause });
}

/**
 * Sends an HTTP request, and parses the response if it is JSON.
 * @param route Method and path, such as `GET /books/_count`.
 * @param body A string or bytes are sent as they are, and other values as JSON.
 */
export async function send<Body = unknown>(
  server: Server,
  route: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<JsonResponse<Body>> {
  const [method = "", path = ""] = route.split(" ");
  const isRaw = typeof body === "string" || body instanceof Uint8Array;
  const fail = (thrown: unknown): Promise<never> => explainFailure(thrown, server, route);
  const response = await fetch(`${server.url}${path}`, {
    method,
    headers: { ...(body !== undefined && { "content-type": "application/json" }), ...headers },
    ...(body !== undefined && { body: isRaw ? (body as string) : JSON.stringify(body) }),
  }).catch(fail);
  const text = await response.text().catch(fail);
  const isJson = text !== "" && response.headers.get("content-type")?.includes("json") === true;
  return { status: response.status, body: (isJson ? JSON.parse(text) : text) as Body };
}

/** Formats values as the body of a bulk request (NDJSON). */
export function jsonLines(lines: readonly unknown[]): string {
  return lines.map((line) => `${JSON.stringify(line)}\n`).join("");
}

export class NodeCluster {
  /** Owns all processes, including those of the data nodes. */
  readonly masters: ProcessCluster;
  readonly nodes: StartedNode[] = [];

  /** Starts the masters and the data nodes n1, n2, …, and waits until the nodes are ready. */
  static async start(mastersCount: number, nodesCount: number): Promise<NodeCluster> {
    const cluster = new NodeCluster(await ProcessCluster.create(mastersCount));
    try {
      cluster.masters.startAll();
      const nodeIds = Array.from({ length: nodesCount }, (_, position) => `n${position + 1}`);
      const repositories = join(cluster.masters.directory, "repositories");
      mkdirSync(repositories);
      for (const nodeId of nodeIds) await cluster.launch(nodeId, ["--path-repo", repositories]);
      // Turns off the disk limits, because the disk of the test machine may be nearly full.
      const persistent = { "cluster.routing.allocation.disk.threshold_enabled": false };
      const put = async (): Promise<true | undefined> => {
        const { status } = await send(cluster.master(), "PUT /_cluster/settings", { persistent });
        return status === 200 || undefined; // Undefined makes `eventually` try again.
      };
      await eventually("the leader accepts the settings", put, 60_000);
      await Promise.all(cluster.nodes.map(untilReady));
      await cluster.masters.untilNodesReported(nodesCount);
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  constructor(masters: ProcessCluster) {
    this.masters = masters;
    masters.nodeProgram = nodeProgram;
  }

  /** Returns the HTTP address of the first master, which need not be the leader. */
  master(): Pick<StartedNode, "url"> {
    return { url: `http://127.0.0.1:${this.masters.config(0).httpPort}` };
  }

  node(position = 0): StartedNode {
    return assertDefined(this.nodes[position], `there is a node ${position}`);
  }

  /** Starts a data node and adds it to `nodes`, without waiting until it is ready. */
  async launch(nodeId: string, flags: readonly string[] = []): Promise<StartedNode> {
    const [grpcPort = 0, httpPort = 0] = await freePorts(2);
    const node = {
      nodeId,
      process: this.masters.addNode(nodeId, grpcPort, ["--http-port", String(httpPort), ...flags]),
      grpcAddress: `127.0.0.1:${grpcPort}`,
      url: `http://127.0.0.1:${httpPort}`,
      dataDir: join(this.masters.directory, nodeId),
    };
    this.nodes.push(node);
    return node;
  }

  /** Creates an index, and waits until all its copies are started. */
  async createIndex(name: string, body: object): Promise<void> {
    const response = await send(this.node(), `PUT /${name}?wait_for_active_shards=all`, body);
    if (response.status !== 200) throw new Error(JSON.stringify(response.body));
  }

  close(): Promise<void> {
    return this.masters.close();
  }
}

export async function untilReady(node: StartedNode): Promise<void> {
  const checkReady = async (): Promise<true | undefined> =>
    (await send(node, "GET /ready")).status === 200 || undefined;
  await eventually(`${node.nodeId} is ready`, checkReady, 60_000);
}

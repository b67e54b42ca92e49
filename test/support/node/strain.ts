/**
 * Two data nodes for large and malformed requests. The first has all primaries, and the second has
 * all replicas, so a request to the second one passes through both.
 */
import { request as httpRequest } from "node:http";
import { connect, type Socket } from "node:net";

import { Client, credentials, status } from "@grpc/grpc-js";

import { mediaTypes } from "../../../src/master/api/rest/response-format.js";
import { limitedProgram } from "../../bench/cgroups.js";
import type { Lifetime } from "../../bench/lifetime.js";
import { residentOf } from "../../bench/resident-memory.js";
import { EncodedBody, type HttpRequest } from "../../bench/stalls/input.js";
import { largeIndex, scratch } from "../../bench/stalls/large-state.js";
import { largeIndexShardsCount, numberField } from "../../bench/stalls/node-inputs.js";
import { untilGreen } from "./cluster-requests.js";
import { send, untilReady } from "./http-requests.js";
import { ProcessCluster, type StartedNode } from "../process-cluster.js";
import { nodeProgram } from "../processes.js";

const responseMsMax = 600_000;

export interface Response {
  /** 0 if the connection has failed. */
  readonly status: number;
  readonly start: string;
  /** True if an item or a shard in the response has failed with a status of 500 or more. */
  readonly hasFailedPart: boolean;
}

/** Only root can enforce the cap. {@link nodeProblemsOf} also compares the peak memory with it. */
export async function startWithMemoryCap(
  lifetime: Lifetime,
  capMib = 1024,
): Promise<ProcessCluster> {
  const isRoot = process.getuid?.() === 0;
  const program = isRoot ? limitedProgram(lifetime, capMib, nodeProgram) : nodeProgram;
  const flags = isRoot ? [] : ["--memory", `${capMib}MiB`];
  const cluster = await ProcessCluster.start(1, 0);
  lifetime.add({ close: () => cluster.close() });
  cluster.nodeProgram = program;
  await untilReady(await cluster.launch("n1", flags));
  const persistent = { "cluster.routing.rebalance.enable": "none" };
  await send(cluster.masterHttp(), "PUT /_cluster/settings", { persistent });
  for (const name of [largeIndex, scratch]) {
    const settings = { number_of_shards: largeIndexShardsCount, number_of_replicas: 0 };
    const mappings = { properties: { [numberField]: { type: "long" } } };
    await cluster.createIndex(name, { settings, mappings });
  }
  await untilReady(await cluster.launch("n2", flags));
  await send(cluster.node(), "PUT /_all/_settings", { number_of_replicas: 1 });
  for (const name of [largeIndex, scratch]) await untilGreen(cluster, name);
  return cluster;
}

/**
 * Lists the nodes that have exited, turned offline, lost a copy, or exceeded the cap.
 * @param history Result of {@link historyOf} before the first request.
 */
export async function nodeProblemsOf(
  cluster: ProcessCluster,
  history: string,
  capMib = 1024,
): Promise<string[]> {
  const { nodes } = cluster;
  const exited = nodes.filter(({ process }) => !process.isRunning);
  if (exited.length > 0) return exited.map((node) => `exited: ${node.process.log().slice(-900)}`);
  const failures = /^.*(replica-unreachable|shard-failed|request-failed|call-failed).*$/gm;
  const isSame = (await historyOf(cluster)) === history;
  const peaksMib = nodes.map(({ process }) => Math.round(residentOf(process.pid).peakMib));
  return [
    ...nodes.flatMap(({ process }) => process.log().match(failures) ?? []),
    ...peaksMib.filter((mib) => mib >= capMib).map((mib) => `a node has used ${mib} MiB`),
    ...(isSame ? [] : [`copies have changed: ${cluster.master(0).log().slice(-2000)}`]),
  ];
}

/** Changes if a node was offline, or a copy was replaced, even if all copies have started again. */
export async function historyOf(cluster: ProcessCluster): Promise<string> {
  const filter = "filter_path=**.primary_terms,**.in_sync_allocations,routing_table";
  const route = `GET /_cluster/state/metadata,routing_table/${largeIndex},${scratch}?${filter}`;
  return JSON.stringify((await send(cluster.masterHttp(), route)).body);
}

function encodedBodyOf({ body }: HttpRequest): EncodedBody | undefined {
  if (body === undefined || body instanceof EncodedBody) return body;
  return new EncodedBody("json", Buffer.from(JSON.stringify(body)));
}

/** Reads the whole response, but keeps only its start. */
export function sendTo({ url }: StartedNode, request: HttpRequest): Promise<Response> {
  const body = encodedBodyOf(request);
  const headers = body && {
    "content-type": mediaTypes[body.format],
    "content-length": body.bytes.length,
  };
  const { hostname: host, port } = new URL(url);
  const { method, path } = request;
  const signal = AbortSignal.timeout(responseMsMax);
  return new Promise((resolve) => {
    const fail = ({ message }: Error): void => {
      resolve({ status: 0, start: message, hasFailedPart: false });
    };
    const sent = httpRequest({ host, port, method, path, headers, signal }, (response) => {
      const result = { status: response.statusCode ?? 0, start: "", hasFailedPart: false };
      response.on("data", (chunk: Buffer) => {
        const at = Math.max(
          chunk.indexOf("unavailable_shards"),
          chunk.indexOf("timeout_exception"),
        );
        if (at >= 0) result.start = chunk.toString("utf8", at, at + 300);
        result.start ||= chunk.toString("utf8", 0, 300);
        result.hasFailedPart ||= at >= 0;
      });
      response.on("error", fail).on("end", () => {
        resolve(result);
      });
    });
    sent.on("error", fail).end(body?.bytes);
  });
}

/** Calls DataService with an encoded request. Returns the name of the status. */
export function callWithBytes(
  { grpcAddress }: StartedNode,
  method: string,
  request: Buffer,
): Promise<string> {
  const options = { "grpc.max_receive_message_length": -1, "grpc.use_local_subchannel_pool": 1 };
  const client = new Client(grpcAddress, credentials.createInsecure(), options);
  const path = `/quidditch.data.DataService/${method}`;
  const same = (bytes: Buffer): Buffer => bytes;
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, same, same, request, (error) => {
      client.close();
      resolve(status[error?.code ?? status.OK]);
    });
  });
}

/** Sends a request `count` times on one connection, and never reads from it. */
export function sendWithoutReading({ url }: StartedNode, request: HttpRequest, count = 1): Socket {
  const { hostname, port, host } = new URL(url);
  const bytes = encodedBodyOf(request)?.bytes ?? Buffer.alloc(0);
  const head = [
    `${request.method} ${request.path} HTTP/1.1`,
    `host: ${host}`,
    "content-type: application/json",
    `content-length: ${bytes.length}`,
  ];
  const socket = connect(Number(port), hostname).pause();
  socket.on("error", () => undefined);
  socket.write(`${head.join("\r\n")}\r\n\r\n${bytes.toString()}`.repeat(count));
  return socket;
}

/** Status 429 is no problem. */
export function problemOf({ status, start, hasFailedPart }: Response): string[] {
  return (status >= 200 && status < 300 && !hasFailedPart) || status === 429
    ? []
    : [`${status} ${start}`];
}

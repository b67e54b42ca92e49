/** Writes and searches through quidditch-node while an operator moves copies and restarts nodes. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import { runAdmin } from "../support/admin-program.js";
import { JsonClient } from "../support/node/json-client.js";
import { type JsonResponse, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { bulk, copiesOf, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { eventually } from "../support/processes.js";

interface Found {
  readonly _shards: { readonly failed: number; readonly failures?: readonly object[] };
  readonly hits: { readonly total: { readonly value: number } };
}

const patienceMs = 300_000;
const searchAll = "POST /books/_search?track_total_hits=true";
let cluster: ProcessCluster;
let writesCount = 0;
let acknowledgedCount = 0;

async function admin(...args: readonly string[]): Promise<void> {
  const run = await runAdmin("--endpoint", cluster.grpcAddress(0), ...args);
  expect(run.code, run.stderr).toBe(0);
}

/** Each node has two clients, which use the next node only if a connection is refused. */
async function underLoad(operation: () => Promise<void>): Promise<void> {
  const problems: string[] = [];
  const done = new AbortController();
  const runClient = async (number: number): Promise<number> => {
    const client = new JsonClient(60_000);
    const call = async <Body>(line: string, body: object): Promise<JsonResponse<Body>> => {
      for (let at = number; ; at += 1) {
        const response = await client.send<Body>(cluster.node(at % 3).url, line, body);
        if (response !== undefined) return response;
      }
    };
    const write = async (): Promise<void> => {
      const response = await call(`PUT /books/_create/${writesCount++}`, { text: "word" });
      if (response.status !== 201) throw new Error(JSON.stringify(response));
      acknowledgedCount += 1;
    };
    const search = async (): Promise<void> => {
      const countMin = acknowledgedCount;
      const query = { match: { text: "word" } };
      const { status, body } = await call<Found>(searchAll, { query, size: 0 });
      if (status === 200 && body._shards.failed === 0 && body.hits.total.value >= countMin) return;
      throw new Error(`expected ${countMin} hits: ${JSON.stringify(body)}`);
    };
    let count = 0;
    for (; !done.signal.aborted; count += 1) {
      await (number < 3 ? write() : search()).catch((error: unknown) => {
        problems.push(String(error));
      });
      await sleep(number < 3 ? 5 : 20);
    }
    client.close();
    return count;
  };
  const clients = Promise.all([0, 1, 2, 3, 4, 5].map(runClient));
  await operation().finally(() => {
    done.abort();
  });
  expect(Math.min(...(await clients))).toBeGreaterThan(0);
  expect(problems).toEqual([]);
  const { body } = await send<Found>(cluster.node(), searchAll);
  expect(body.hits.total.value).toBe(acknowledgedCount);
}

async function untilCopiesOn(nodeId: string, count: number): Promise<void> {
  const probe = async (): Promise<true | undefined> => {
    const rows = await copiesOf(cluster, "books");
    const isStable = rows.every(({ state }) => state === "STARTED");
    return (isStable && rows.filter(({ node }) => node === nodeId).length === count) || undefined;
  };
  await eventually(`${nodeId} has ${count} copies`, probe, 60_000);
}

/** `roundsCount` is the number of drains and of rolling restarts, at most 3. */
export function describeNodeOperations(roundsCount: number): void {
  beforeAll(async () => {
    // Several test files can share this module in one process.
    [writesCount, acknowledgedCount] = [0, 0];
    cluster = await ProcessCluster.start(1, 3);
    await cluster.createIndex("books", {
      settings: { number_of_shards: 6, number_of_replicas: 1 },
    });
  });

  afterAll(() => cluster.close());

  it(
    "writes and searches keep working while a node is drained and shards are rebalanced",
    () =>
      underLoad(async () => {
        for (const { nodeId } of cluster.nodes.slice(0, roundsCount)) {
          await admin("node", "drain", nodeId);
          await untilCopiesOn(nodeId, 0);
          await admin("node", "undrain", nodeId);
          await untilCopiesOn(nodeId, 4);
        }
      }),
    patienceMs,
  );

  it(
    "writes and searches keep working during a rolling restart",
    async () => {
      const exits: unknown[] = [];
      const manager = createServer(({ url }, response) => {
        const { process } = cluster.node(Number(url?.slice("/n".length)) - 1);
        const restart = async (): Promise<void> => {
          exits.push((await process.stop()).code);
          process.start();
        };
        restart().then(
          () => response.end(),
          () => response.writeHead(500).end(),
        );
      });
      onTestFinished(() => void manager.close());
      await once(manager.listen(0, "127.0.0.1"), "listening");
      const url = `http://127.0.0.1:${(manager.address() as AddressInfo).port}/{node}`;
      await underLoad(async () => {
        for (let round = 0; round < roundsCount; round += 1) {
          await admin("node", "rollout", "--yes", "--", "curl", "-fsS", "--noproxy", "*", url);
          await untilGreen(cluster, "books");
        }
      });
      expect(exits).toEqual(new Array(3 * roundsCount).fill(0));
    },
    patienceMs,
  );

  it(
    "after a node crashes, a search returns partial results and lists the unavailable shards",
    async () => {
      await cluster.createIndex("lone", {
        settings: { number_of_shards: 3, number_of_replicas: 0 },
      });
      const sources = idsFrom(0, 30).map((id) => [id, {}] as const);
      await bulk(cluster.node(), "lone", sources);
      const rows = await copiesOf(cluster, "lone");
      const lost = cluster.node(cluster.nodes.findIndex(({ nodeId }) => nodeId === rows[0]?.node));
      const other = cluster.node(lost === cluster.node(0) ? 1 : 0);
      await lost.process.kill();
      const { body } = await send<Found>(other, "GET /lone/_search?timeout=1s");
      expect(body.hits.total.value).toBeLessThan(30);
      expect(body._shards.failed).toBe(rows.filter(({ node }) => node === lost.nodeId).length);
      expect(body._shards.failures?.[0]).toMatchObject({
        index: "lone",
        reason: { type: "unavailable_shards_exception" },
      });
      lost.process.start();
      await untilReady(lost);
      expect((await send<Found>(other, "GET /lone/_search")).body.hits.total.value).toBe(30);
    },
    patienceMs,
  );
}

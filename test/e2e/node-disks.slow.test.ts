/** quidditch-node on a full disk, and the return of the space of deleted documents. */
import { randomBytes } from "node:crypto";
import { readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { segmentsOf } from "../../src/node/search/blocks/layout.js";
import { Connection } from "../../src/node/server/database/connection.js";
import { databaseNameOf } from "../../src/node/server/database/files.js";
import { readState, RowReader } from "../../src/node/server/format-2/rows.js";
import { bulk, idsFrom, untilGreen } from "../support/node/cluster-requests.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { copiesIn } from "../support/node/stored-contents.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { freePorts } from "../support/processes.js";
import { SmallDisk } from "../support/storage/small-disk.js";

const patience = { timeout: 120_000 };

async function startCluster(nodesCount: number): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start(1, nodesCount);
  onTestFinished(() => cluster.close());
  return cluster;
}

it(
  "a node on a full disk restarts, serves reads, and deletes an index",
  patience,
  async (context) => {
    const cluster = await startCluster(0);
    const disk = new SmallDisk(context, join(cluster.directory, "n1"));
    const node = await cluster.launch("n1");
    await untilReady(node);
    const persistent = { "cluster.indices.keep_deleted_for": "0" };
    await send(cluster.masterHttp(), "PUT /_cluster/settings", { persistent });
    for (const index of ["logs-1", "logs-2"])
      await cluster.createIndex(index, { settings: { number_of_replicas: 0 } });
    await bulk(
      node,
      "logs-1",
      idsFrom(0, 100).map((id) => [id, { id }]),
    );
    const untilServing = async (): Promise<void> => {
      const count = async (): Promise<unknown> => (await send(node, "GET /logs-*/_count")).body;
      await expect.poll(count, patience).toMatchObject({ count: 100, _shards: { failed: 0 } });
    };
    disk.fill();
    expect((await send(node, "PUT /logs-2/_doc/1?timeout=100ms", {})).status).toBe(503);
    await untilServing();

    // After a stop, the masters give each primary a new term, and SQLite has removed its log.
    for (const end of ["kill", "stop", "stop"] as const) {
      await node.process[end]();
      disk.fill();
      node.process.start();
      await untilReady(node);
      await untilServing();
      disk.fill();
    }
    const [port = 0] = await freePorts(1);
    symlinkSync(node.dataDir, join(cluster.directory, "second"));
    const second = cluster.addNode("second", port);
    expect((await second.exit()).code).not.toBe(exitCode.clean);
    expect(second.log()).toContain("another process uses the data directory");

    expect((await send(node, "DELETE /logs-1")).status).toBe(200);
    await expect.poll(() => readdirSync(join(node.dataDir, "shards")), patience).toHaveLength(1);
  },
);

async function segmentBytesOf({ dataDir }: StartedNode): Promise<number> {
  const [copy = expect.unreachable()] = await copiesIn(dataDir);
  const connection = new Connection(join(copy.folder, "store", databaseNameOf(2)));
  try {
    const segments = segmentsOf(new RowReader(connection), readState(connection).root);
    return segments.reduce((sum, { extent }) => sum + extent.length, 0);
  } finally {
    connection.database.close();
  }
}

it.each([
  ["_forcemerge", 1],
  ["the node", 10],
])(
  "%s frees the space of %i large deleted documents in each copy",
  patience,
  async (who, count) => {
    const cluster = await startCluster(2);
    const node = cluster.node();
    const mappings = { dynamic: false };
    await cluster.createIndex("mail", { settings: { number_of_replicas: 1 }, mappings });
    await untilGreen(cluster, "mail");
    // Each tenth document has 200 kB that cannot be compressed.
    const ids = idsFrom(0, 120);
    const large = ids.filter((_, at) => at % 10 === 0);
    const sourceOf = (id: string): object =>
      large.includes(id) ? { file: randomBytes(200_000).toString("base64") } : {};
    await bulk(
      node,
      "mail",
      ids.map((id) => [id, sourceOf(id)]),
    );
    const sizes = (): Promise<number[]> => Promise.all(cluster.nodes.map(segmentBytesOf));
    await expect
      .poll(async () => Math.min(...(await sizes())), patience)
      .toBeGreaterThan(2_400_000);

    await bulk(
      node,
      "mail",
      large.slice(0, count).map((id) => [id, undefined]),
    );
    const bytesMax = (large.length - count + 0.5) * 200_000;
    if (who === "_forcemerge") {
      const { body } = await send(node, "POST /mail/_forcemerge?only_expunge_deletes=true");
      expect(body).toEqual({ _shards: { total: 2, successful: 2, failed: 0 } });
      expect(Math.max(...(await sizes()))).toBeLessThan(bytesMax);
    }
    await expect.poll(async () => Math.max(...(await sizes())), patience).toBeLessThan(bytesMax);
    expect((await send(node, "GET /mail/_count")).body).toMatchObject({
      count: ids.length - count,
    });
  },
);

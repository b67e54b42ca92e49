/** The library with real masters, gRPC and disks. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterEach, expect, it, onTestFinished } from "vitest";

import { assembleNode } from "../../src/node/library/assembly.js";
import { type DataNode, type Operation, startDataNode } from "../../src/node/library/data-node.js";
import { emptyRules } from "../../src/node/search/fields/index-rules.js";
import { createSqliteEngine } from "../../src/node/server/sqlite/engine.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import { client, closeMasters, waitForLeader, prepareMasters } from "../support/masters.js";
import { createExampleProject, examplePages } from "../support/node-library/example-programs.js";
import type { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import { diskFiles } from "../../src/node/library/files.js";
import { createMemoryEngine } from "../support/node-library/memory-engine.js";

const run = promisify(execFile);
const root = join(import.meta.dirname, "../..");
const running = new Map<string, DataNode>();
const engine = createSqliteEngine({ rulesOf: () => Promise.resolve(emptyRules) });

afterEach(async () => {
  await Promise.all([...running.values()].map((node) => node.kill()));
  running.clear();
  await closeMasters();
});

async function startMasters(count: number): Promise<ProcessCluster> {
  const cluster = await prepareMasters(count);
  cluster.startAll();
  await waitForLeader(cluster);
  await cluster.ignoreDiskUsage();
  return cluster;
}

async function ask(cluster: ProcessCluster, request: string, body?: object): Promise<void> {
  const [method = "", path = ""] = request.split(" ");
  const response = await fetch(`http://127.0.0.1:${cluster.config(0).httpPort}${path}`, {
    method,
    ...(body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
  });
  expect(response.status, await response.text()).toBe(200);
}

async function startNode(cluster: ProcessCluster, nodeId: string): Promise<DataNode> {
  const masters = cluster.configs.map((_, at) => cluster.grpcAddress(at));
  const dataDir = join(cluster.directory, nodeId);
  const options = { nodeId, dataDir, masters, grpcPort: 0, engine, logger: silentLogger };
  const node = await startDataNode(options);
  running.set(nodeId, node);
  await node.registered();
  return node;
}

function creations(from: number, count: number, text = "word"): Operation[] {
  return Array.from({ length: count }, (_, at) => ({
    action: "create",
    id: `d${from + at}`,
    source: Buffer.from(JSON.stringify({ number: from + at, text })),
  }));
}

it("no write is lost or repeated when a node's disk is erased and a master is killed", async () => {
  const cluster = await startMasters(3);
  const { documents } = await startNode(cluster, "n1");
  const erased = await startNode(cluster, "n2");
  const last = await startNode(cluster, "n3");
  const settings = { number_of_shards: 3, number_of_replicas: 1 };
  await ask(cluster, "PUT /books?wait_for_active_shards=all", { settings });
  const results = new Set<string>();
  let count = 0;
  const load = async (countMax: number): Promise<void> => {
    while (count < countMax) {
      count += 20;
      const outcomes = await documents.write("books", creations(count - 20, 20));
      for (const outcome of outcomes)
        results.add("reason" in outcome ? outcome.reason : outcome.result);
    }
  };
  await load(200);
  const loads = Promise.all([load(1000), load(1000)]);
  await erased.kill();
  rmSync(join(cluster.directory, "n2"), { recursive: true });
  const reborn = await startNode(cluster, "n2");
  await cluster.master(0).kill();
  await loads;
  const isGreen = async (): Promise<true | undefined> =>
    (await client(1).state()).status === "CLUSTER_STATUS_GREEN" || undefined;
  await eventually("the erased copies are rebuilt", isGreen, 90_000);
  await last.kill();
  expect([...results]).toEqual(["created"]);
  const ids = creations(0, count).map(({ id }) => id);
  const found = await reborn.documents.read("books", ids);
  expect(found.filter((one) => one.result !== "found" || one.version !== 1)).toEqual([]);
}, 150_000);

it("reads of a 4 MiB document reflect closing, deleting and recreating its index", async () => {
  const cluster = await startMasters(1);
  const { documents } = await startNode(cluster, "n1");
  await startNode(cluster, "n2");
  const untilRead = (result: string): Promise<true> =>
    eventually(result, async () => {
      const [found] = await documents.read("books", ["d0"]);
      return found?.result === result || undefined;
    });
  const create = (count: number): Promise<void> =>
    ask(cluster, "PUT /books?wait_for_active_shards=all", {
      settings: { number_of_shards: count, number_of_replicas: 1 },
    });
  await create(1);
  const large = creations(0, 5, " ".repeat(4 * 1024 * 1024 - 100));
  const outcomes = await documents.write("books", large);
  expect(outcomes.map(({ result }) => result)).toEqual(large.map(() => "created"));
  const found = await documents.read(
    "books",
    large.map(({ id }) => id),
  );
  expect(found.map(({ result }) => result)).toEqual(large.map(() => "found"));
  await ask(cluster, "POST /books/_close");
  await untilRead("closed");
  await ask(cluster, "DELETE /books");
  await untilRead("no_index");
  await create(2);
  await untilRead("missing");
  expect(await documents.write("books", creations(0, 1))).toMatchObject([{ version: 1 }]);
});

it.each(examplePages)(
  "the built data node library works in the example project of %s, with type checking",
  async (_, page) => {
    const cluster = await startMasters(1);
    const cwd = createExampleProject(page);
    onTestFinished(() => {
      rmSync(cwd, { recursive: true });
    });
    await ask(cluster, "PUT /books?wait_for_active_shards=0", {
      settings: { number_of_replicas: 0 },
    });
    const args = ["node.mjs", cluster.grpcAddress(0), "n1", "data"];
    expect((await run(process.execPath, args, { cwd })).stdout).toBe("created moby\n");
    const program = [
      'import { startDataNode } from "quidditch-master/data-node";',
      'startDataNode({ nodeId: "n1" });',
    ];
    writeFileSync(join(cwd, "typed.mts"), program.join("\n"));
    const compiler = join(root, "node_modules/typescript-7/bin/tsc");
    const flags = ["--noEmit", "--strict", "--module", "nodenext", "--types", "node"];
    const typeRoots = ["--typeRoots", join(root, "node_modules/@types")];
    const checked = run(process.execPath, [compiler, ...flags, ...typeRoots, "typed.mts"], { cwd });
    const { stdout } = (await checked.catch((error: unknown) => error)) as { stdout: string };
    expect(stdout.match(/^\S.*error TS/gm)).toEqual([expect.stringMatching(/^typed\.mts\(2,/)]);
    expect(stdout).toContain("engine");
  },
  90_000,
);

it("a data node that shuts down unregisters from the master before closing its port", async () => {
  const cluster = await startMasters(1);
  const masters = [cluster.grpcAddress(0)];
  const dataDir = join(cluster.directory, "n1");
  const options = { nodeId: "n1", dataDir, masters, grpcPort: 0, engine, logger: silentLogger };
  const seen: unknown[] = [];
  const linger = async (): Promise<void> => {
    const socket = connect(handle.port, "127.0.0.1");
    await once(socket, "connect");
    socket.destroy();
    seen.push((await client(0).state("CONSISTENCY_LINEARIZABLE", 2000)).nodes);
  };
  const { handle } = await assembleNode(options, { linger });
  await handle.registered();
  await handle.stop();
  expect(seen).toEqual([[]]);
});

it("an engine with disk format 2 extends the mapping of an index that precedes its node", async () => {
  const cluster = await startMasters(1);
  await ask(cluster, "PUT /books?wait_for_active_shards=0", {
    settings: { number_of_replicas: 0 },
  });
  const format2 = {
    fieldsOf: () => [{ name: "a.b", mappingJson: '{"type":"long"}', isMixed: false }],
    convert: expect.unreachable,
    onFormat2: () => undefined,
  };
  const newer = createMemoryEngine({ files: diskFiles, stores: [], format2 });
  const dataDir = join(cluster.directory, "n1");
  const options = {
    nodeId: "n1",
    dataDir,
    masters: [cluster.grpcAddress(0)],
    grpcPort: 0,
    logger: silentLogger,
  };
  const node = await startDataNode({ ...options, engine: newer });
  running.set("n1", node);
  expect(await node.documents.write("books", creations(0, 1))).toMatchObject([
    { result: "created" },
  ]);
  const response = await fetch(`http://127.0.0.1:${cluster.config(0).httpPort}/books/_mapping`);
  expect(await response.text()).toContain('{"a":{"properties":{"b":{"type":"long"}}}}');
  await node.stop();
  await expect(startDataNode({ ...options, engine: { ...newer, formatMax: 1 } })).rejects.toThrow(
    "it has format 2",
  );
});

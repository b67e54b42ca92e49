import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { type DataNode, startDataNode } from "../../../../src/node/library/data-node.js";
import { diskFiles } from "../../../../src/node/library/files.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { createMemoryEngine } from "../../../support/node-library/memory-engine.js";
import { freePorts } from "../../../support/processes.js";

function newDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), "data-node-"));
  onTestFinished(() => {
    rmSync(path, { recursive: true });
  });
  return path;
}

async function start(dataDir: string, kind = "memory-1", tuning = {}): Promise<DataNode> {
  const engine = { ...createMemoryEngine({ files: diskFiles, stores: [] }), kind };
  const masters = (await freePorts(1)).map((port) => `127.0.0.1:${port}`);
  return startDataNode({
    nodeId: "n1",
    dataDir,
    masters,
    grpcPort: 0,
    engine,
    tuning,
    logger: silentLogger,
  });
}

it.each(["fence.json", "shards", "wal", "books"])(
  "a new data node refuses a data directory that already contains a file named '%s'",
  async (name) => {
    const path = newDirectory();
    writeFileSync(join(path, name), "");
    await expect(start(path)).rejects.toThrow(`it contains ${name} of another program`);
    expect(readdirSync(path)).toEqual([name]);
  },
);

it("a data node refuses a data directory that is in use, is damaged or belongs to another engine", async () => {
  const path = newDirectory();
  mkdirSync(join(path, "lost+found"));
  const node = await start(path);
  await expect(start(path)).rejects.toThrow(path);
  await node.stop();
  await expect(start(path, "other-1")).rejects.toThrow("has format 1 and the engine memory-1");
  await (await start(path)).stop();
  writeFileSync(join(path, "data-node.json"), "{");
  await expect(start(path)).rejects.toThrow("data-node.json is damaged");
});

it("a document read returns 'unavailable' before the node has joined a cluster", async () => {
  const node = await start(newDirectory());
  onTestFinished(() => node.stop());
  expect(await node.documents.read("books", ["a"])).toMatchObject([{ result: "unavailable" }]);
});

it.each([
  ["0", 0],
  ["undefined", undefined],
  ["not a number", NaN],
  ["above the maximum", 2 ** 30],
])("a data node does not start if its write batch size is %s", async (_, batchBytesTarget) => {
  const started = start(newDirectory(), "memory-1", { batchBytesTarget });
  await expect(started).rejects.toThrow("use a number from 1 to 1048576");
});

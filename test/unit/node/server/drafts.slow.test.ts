/** Drafts on their way from the threads that create them to the rows of a store. */
import { DatabaseSync } from "node:sqlite";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import { bufferOf } from "../../../../src/node/search/blocks/bytes.js";
import { documentsCountOf } from "../../../../src/node/search/blocks/drafts.js";
import { decodeRecentRow } from "../../../../src/node/search/blocks/recent-row.js";
import { defaultBlockSizes } from "../../../../src/node/search/limits.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import { backgroundSourceBytesMin } from "../../../../src/node/server/limits.js";
import type { SqliteEngineOptions } from "../../../../src/node/server/sqlite/engine.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

interface Scene {
  readonly shard: TestShard;
  readonly prepare: (texts: readonly string[]) => Promise<{ id: string; body: Uint8Array }[]>;
  /** Returns the number of documents in each stored draft. */
  readonly drafts: () => number[];
}

async function sceneOf(options: Partial<SqliteEngineOptions> = {}, format = 3): Promise<Scene> {
  const engine = testEngine({
    blockSizes: { ...defaultBlockSizes, draftDocumentsMin: 2 },
    ...options,
  });
  onTestFinished(() => engine.stop());
  if (format === 3) engine.useFormat3();
  const folder = scratchDirectory();
  const shard = await TestShard.open(engine, folder);
  const prepare: Scene["prepare"] = async (texts) => {
    const all = await engine.prepareAll?.(
      shard.index,
      texts.map((text) => Buffer.from(text)),
    );
    return (all?.results ?? []).flatMap((one, at) =>
      one?.kind === "body" ? { id: String(at), body: one.body } : [],
    );
  };
  const drafts = (): number[] => {
    using database = new DatabaseSync(join(folder, databaseNameOf(2)));
    return database
      .prepare("SELECT bytes FROM recent")
      .all()
      .flatMap(({ bytes }) => decodeRecentRow(bufferOf(bytes as Uint8Array)).draft ?? [])
      .map(documentsCountOf);
  };
  return { shard, prepare, drafts };
}

const texts = ['{"a":"red"}', '{"a":"blue"}', "invalid", '{"a":"red"}'];
const red = { match: { a: "red" } };

it("a batch with all valid documents of a request stores their draft", async () => {
  const { shard, prepare, drafts } = await sceneOf();
  await shard.putBodies([{ id: "gone", body: undefined }, ...(await prepare(texts))]);
  expect([drafts(), await shard.find(red)]).toEqual([[3], ["0", "3"]]);
});

it.each([
  ["lacks a document", [0, 2], ["0", "3"]],
  ["has another order", [0, 2, 1], ["0", "3"]],
  ["has a document twice", [0, 1, 2, 0], ["3", "0"]],
])("a batch that %s stores no draft", async (_, positions, ids) => {
  const { shard, prepare, drafts } = await sceneOf();
  const all = await prepare(texts);
  await shard.putBodies(positions.flatMap((at) => all[at] ?? []));
  expect([drafts(), await shard.find(red)]).toEqual([[], ids]);
});

it("a large source is left out, and divides the drafts", async () => {
  const { shard, prepare, drafts } = await sceneOf();
  const large = JSON.stringify({ a: "x".repeat(backgroundSourceBytesMin) });
  const prepared = await prepare([...texts, large, ...texts.slice(0, 2)]);
  await shard.putBodies(prepared);
  expect([prepared.map(({ id }) => id).join(""), drafts()]).toEqual(["01356", [3, 2]]);
});

it("no draft is stored while release 0.7 must be able to read the copy", async () => {
  const { shard, prepare, drafts } = await sceneOf({ draftsAll: true }, 2);
  await shard.putBodies(await prepare(texts));
  expect([drafts(), await shard.find(red)]).toEqual([[], ["0", "3"]]);
});

it.each([
  [true, [2, 2]],
  [false, []],
])("with draftsAll %s, the batch of a replica gets the drafts %j", async (draftsAll, counts) => {
  const { shard, drafts } = await sceneOf({ draftsAll });
  const [a, b] = [{ a: "red" }, { a: "blue" }];
  await shard.put({ a, b, c: undefined, d: b, e: a });
  expect([drafts(), await shard.find(red)]).toEqual([counts, ["a", "e"]]);
});

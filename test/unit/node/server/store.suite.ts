/** Fills a shard store, and flips random bits in its database. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { createRandom } from "../../../../src/common/base/random.js";
import { DamagedStoreError, type StoredDocument } from "../../../../src/node/library/engine.js";
import { Connection } from "../../../../src/node/server/database/connection.js";
import { viewOf } from "../../../../src/node/server/format-2/views.js";
import { databaseNameOf } from "../../../../src/node/server/database/files.js";
import type { SqliteEngine } from "../../../../src/node/server/sqlite/engine.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";
import { tinyBlocks } from "../../../support/node/tiny-blocks.js";
import { scratchDirectory } from "../../../support/storage/scratch.js";

export const formats: number[] = [1, 2];

export const ids: string[] = Array.from({ length: 40 }, (_, at) => `id${at}`);
export const each = (
  sourceOf: (id: string) => object | undefined,
): Record<string, object | undefined> => Object.fromEntries(ids.map((id) => [id, sourceOf(id)]));

/** Creates a closed store with documents, a marker and a log record. */
export async function filledStore(
  sealing: SqliteEngine,
  format: number,
  moreIds: readonly string[] = [],
): Promise<{ folder: string; path: string }> {
  const folder = scratchDirectory();
  const shard = await TestShard.open(sealing, folder, format);
  await shard.put({ ...each((id) => ({ text: `Zebra ${id}`, size: id.length })), gone: undefined });
  await shard.put(Object.fromEntries(moreIds.map((id) => [id, { text: "Zebra", id, size: 9 }])));
  if (format > 1) {
    for (const replaced of [["id1", "id17", "id18", "id33"], ["id2"]]) {
      await shard.store.settled();
      await shard.put(Object.fromEntries(replaced.map((id) => [id, { text: "Zebra", size: 7 }])));
    }
  }
  const log = [{ position: 0, requestId: "request", bytes: Buffer.from("effects") }];
  await shard.store.apply({ log, removedIds: [], documents: [], progress: "progress" });
  await shard.store.close();
  const path = join(folder, databaseNameOf(format));
  if (format > 1) requireMarksAndRecentRows(path);
  return { folder, path };
}

function requireMarksAndRecentRows(path: string): void {
  const connection = new Connection(path);
  const { layout, root } = viewOf(connection).view;
  connection.database.close();
  expect(layout.filter(({ marks }) => marks !== undefined).length).toBeGreaterThan(1);
  expect(root.recentEnd).toBeGreaterThan(root.recentStart);
}

/** Rebuilds leave their old bytes in the file, and no read can notice a flip in those. */
function removeUnusedBytes(path: string): void {
  const { database } = new Connection(path);
  database.exec("VACUUM");
  database.close();
}

export async function storedDocuments({ store }: TestShard): Promise<StoredDocument[]> {
  const documents: StoredDocument[] = [];
  for (let cursor: string | undefined = ""; cursor !== undefined;) {
    const page = await store.scanStored(cursor, 1e9);
    documents.push(...page.documents);
    cursor = page.cursor;
  }
  return documents;
}

/** `flipsCount` replaces the default count of each scenario. */
export function describeBitFlips(flipsCount?: number): void {
  describe("a damaged shard store", () => {
    const engine = testEngine();
    const sealing = testEngine({ blockSizes: tinyBlocks });
    afterAll(() => Promise.all([engine.stop(), sealing.stop()]));

    const longIds = ids.map((id) => id.padEnd(250, "x"));
    const isInHeader = (offset: number): boolean => offset % 4096 < 16;

    // With long IDs, the b-trees have several pages. Many bits of a header have no effect on reads.
    it.each(
      [
        { place: "a non-zero byte", moreIds: [], count: 150, reportedShare: 2 / 3 },
        { place: "an SQLite page header", moreIds: longIds, count: 50, reportedShare: 1 / 3 },
      ].flatMap((scenario) => formats.map((format) => ({ ...scenario, format }))),
    )(
      "returns correct data or reports damage after a bit flip in $place of format $format",
      async (scenario) => {
        const { format, moreIds, count, reportedShare } = scenario;
        const { folder, path } = await filledStore(sealing, format, moreIds);
        if (format > 1) removeUnusedBytes(path);
        const intact = readFileSync(path);
        const contents = async (results: string[]): Promise<void> => {
          const shard = await TestShard.open(engine, folder);
          const { store } = shard;
          const add = (value: unknown): number => results.push(JSON.stringify(value));
          const search = async (): Promise<void> => {
            for (const query of [{ match: { text: "zebra" } }, { range: { size: { gt: 3 } } }]) {
              add(await shard.search({ query, sort: "size", includesSources: true }));
            }
          };
          try {
            if (format > 1) await search();
            add(await storedDocuments(shard));
            add([store.sizes.documentsCount, await store.progress()]);
            add(await store.read([...ids, ...moreIds, "gone", "absent"], Infinity));
            add(await store.readLog(-1, 1e9));
            add([await store.scan("", 1e9), await store.scan("z", 1e9)]);
            // Only the check verifies the indexes of these calls.
            await store.check();
            add(await store.findRequests(["request"]));
            await search();
          } finally {
            await store.close();
          }
        };
        const expected: string[] = [];
        await contents(expected);
        const random = createRandom(1);
        const used = [...intact.keys()].filter((offset) =>
          moreIds.length > 0 ? isInHeader(offset) : intact[offset] !== 0,
        );
        let reportsCount = 0;
        const roundsCount = flipsCount ?? count;
        for (let round = 0; round < roundsCount; round++) {
          const offset = used[random.below(used.length)] ?? 0;
          const damaged = Buffer.from(intact);
          damaged.writeUInt8(intact.readUInt8(offset) ^ (1 << random.below(8)), offset);
          for (const name of readdirSync(folder)) rmSync(join(folder, name));
          writeFileSync(path, damaged);
          const results: string[] = [];
          await contents(results).catch((error: unknown) => {
            expect
              .soft(error instanceof DamagedStoreError, `offset ${offset}: ${String(error)}`)
              .toBe(true);
            reportsCount++;
          });
          expect
            .soft(
              results.findIndex((text, at) => text !== expected[at]),
              `offset ${offset}`,
            )
            .toBe(-1);
        }
        expect(reportsCount).toBeGreaterThan(reportedShare * roundsCount);
      },
      900_000,
    );
  });
}

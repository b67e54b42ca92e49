/** Searches and bulk calls that are large, but must not be rejected. */
import { expect, it } from "vitest";

import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import { dataMessages } from "../../../../src/common/net/protocol/load.js";
import { bulkIndex, getDocument } from "../../../../src/node/server/grpc/document-calls.js";
import { search as searchCall } from "../../../../src/node/server/grpc/search-calls.js";
import { decodeBulkRequest } from "../../../../src/node/server/grpc/write-requests.js";
import { bulkItemsMax } from "../../../../src/node/server/limits.js";
import { encodeResult, type Hit } from "../../../../src/node/search/queries/messages.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import {
  type Found,
  searchShards,
  shardsOf,
} from "../../../../src/node/server/requests/searches.js";

const index = { name: "books", uuid: "u", shardsCount: 1, version: 0, settings: { custom: {} } };
const find = (): Promise<object> => Promise.resolve(index);
const names = { forRead: find, forWrite: find, has: () => true, hasRolledOver: () => false };
const numbers = { sequence: 0, term: 1, version: 1 };

function resultWith(total: number): object {
  const source = JSON.stringify({ text: "x".repeat(1000) });
  const hits = Array<Hit>(total).fill({ ...numbers, id: "a", score: 1, sort: [], source });
  return { result: "found", bytes: encodeResult({ kind: "hits", total, hits }) };
}

/** Searches 12 shards on a node that accepts `countMax` calls at a time. Each takes 100 ms. */
function searchBusyNode(countMax: number, timeoutMs?: number): Promise<Found> {
  let count = 0;
  let nowMs = 0;
  const searchShard = async (): Promise<object> => {
    if (count === countMax) return { result: "unavailable", reason: "busy", isOverloaded: true };
    count += 1;
    await Promise.resolve();
    count -= 1;
    nowMs += 100;
    return resultWith(1);
  };
  return searchShards(
    { router: { searchShard }, clock: { monotonicMs: () => nowMs } } as never,
    shardsOf([{ index: { ...index, shardsCount: 12 }, filter: noFilter }] as never),
    { size: 20, includesSources: true, timeoutMs },
    { hold: new MemoryBudget().lease().hold },
  );
}

it.each([1, 5, 12])("a search is complete if a node accepts %d of its calls", async (countMax) => {
  const { hits, total, failures } = await searchBusyNode(countMax);
  expect([total, failures]).toEqual([12, []]);
  expect(hits.map(({ shardRank }) => shardRank)).toEqual([...Array(12).keys()]);
});

it("a search gets 429 if a node accepts none of its calls", async () => {
  await expect(searchBusyNode(0)).rejects.toMatchObject({ statusCode: 429 });
});

it("a search gets 429 if a busy node would let it exceed its time limit", async () => {
  await expect(searchBusyNode(1, 500)).rejects.toMatchObject({ statusCode: 429 });
});

it("twelve reads of a large document succeed at the same time", async () => {
  const body = Buffer.from(`{}\n{"text":"${"x".repeat(4_000_000)}"}`);
  const read = (): Promise<object> => Promise.resolve([{ result: "found", body, ...numbers }]);
  const request = { index_name: index.name, shard_id: 0, doc_id: "a" };
  const budget = new MemoryBudget();
  const calls = Array.from({ length: 12 }, () =>
    budget.holding((hold) => getDocument(request, { names, router: { read } } as never, hold)),
  );
  for (const { length } of await Promise.all(calls)) expect(length).toBeGreaterThan(4_000_000);
});

it(
  "ten searches of a Go coordination node each get a full message",
  { timeout: 180_000 },
  async () => {
    const result = resultWith(3800);
    const deps = { names, router: { searchShard: () => Promise.resolve(result) } };
    const { serialize, deserialize } = dataMessages.SearchRequest;
    const request = deserialize(serialize({ index_name: index.name, query: Buffer.from("{}") }));
    const budget = new MemoryBudget();
    const calls = Array.from({ length: 10 }, () =>
      budget.holding((hold) => searchCall(request, deps as never, hold)),
    );
    for (const response of await Promise.all(calls)) {
      expect(dataMessages.SearchResponse.deserialize(response).hits?.hits).toHaveLength(3800);
    }
  },
);

const ids = ["", ...Array.from({ length: bulkItemsMax + 1 }, (_, at) => String(at))];

function writeAll(outcome: object): Promise<Buffer> {
  const items = ids.map((id) => ({ doc_id: id, document: {} }));
  const request = dataMessages.BulkIndexRequest.serialize({ index_name: index.name, items });
  const write = (_: string, writes: readonly unknown[]): Promise<object[]> =>
    Promise.resolve(writes.map(() => outcome));
  const deps = { names, router: { write }, view: { activeNodeIds: () => [] } };
  return bulkIndex(decodeBulkRequest(request), deps as never, new MemoryBudget().lease().hold);
}

it("BulkIndex has the status of its items if too many fail", async () => {
  const call = writeAll({ result: "unavailable", reason: "no primary" });
  await expect(call).rejects.toMatchObject({ statusCode: 503 });
});

it("BulkIndex accepts more items than _bulk", async () => {
  const bytes = await writeAll({ result: "created", ...numbers });
  const response = dataMessages.BulkIndexResponse.deserialize(bytes);
  expect(response.has_errors).toBe(true);
  expect(response.items.map(({ doc_id: id }) => id).join()).toBe(ids.join());
  expect(response.items.filter(({ acknowledged }) => !acknowledged)).toHaveLength(1);
});

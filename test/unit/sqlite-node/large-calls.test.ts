/** Searches and bulk calls that are large, but must not be rejected. */
import { expect, it } from "vitest";

import { dataMessages } from "../../../src/net/protocol/load.js";
import { bulkIndex } from "../../../src/sqlite-node/grpc/document-calls.js";
import { search as searchCall } from "../../../src/sqlite-node/grpc/search-calls.js";
import { decodeBulkRequest } from "../../../src/sqlite-node/grpc/write-requests.js";
import { bulkItemsMax } from "../../../src/sqlite-node/limits.js";
import { encodeResult, type Hit } from "../../../src/sqlite-node/queries/messages.js";
import { MemoryBudget } from "../../../src/sqlite-node/requests/memory-budget.js";
import { type Found, search } from "../../../src/sqlite-node/requests/searches.js";
import { VirtualClock } from "../../support/virtual-clock.js";

const index = { name: "books", uuid: "u", shardsCount: 1, version: 0, settings: { custom: {} } };
const find = (): Promise<object> => Promise.resolve(index);
const names = { forRead: find, forWrite: find, has: () => true };
const numbers = { sequence: 0, term: 1, version: 1 };

function resultWith(total: number): object {
  const source = JSON.stringify({ text: "x".repeat(1000) });
  const hits = Array<Hit>(total).fill({ ...numbers, id: "a", score: 1, sort: [], source });
  return { result: "found", bytes: encodeResult({ kind: "hits", total, hits }) };
}

/** Searches 12 shards on a node that accepts `countMax` calls at a time. */
function searchBusyNode(countMax: number): Promise<Found> {
  let count = 0;
  const searchShard = async (): Promise<object> => {
    if (count === countMax) return { result: "unavailable", reason: "busy", isOverloaded: true };
    count += 1;
    await Promise.resolve();
    count -= 1;
    return resultWith(1);
  };
  return search(
    { router: { searchShard }, clock: new VirtualClock() } as never,
    [{ index: { ...index, shardsCount: 12 }, filters: [] }] as never,
    { size: 20, includesSources: true },
    new MemoryBudget().lease().hold,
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

it("ten searches of a Go coordination node each get a full message", async () => {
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
});

it("BulkIndex accepts more items than _bulk", { timeout: 60_000 }, async () => {
  const ids = ["", ...Array.from({ length: bulkItemsMax + 1 }, (_, at) => String(at))];
  const items = ids.map((id) => ({ doc_id: id, document: {} }));
  const request = dataMessages.BulkIndexRequest.serialize({ index_name: index.name, items });
  const write = (_: string, writes: readonly unknown[]): Promise<object[]> =>
    Promise.resolve(writes.map(() => ({ result: "created", ...numbers })));
  const deps = { names, router: { write }, view: { activeNodeIds: () => [] } };
  const { hold } = new MemoryBudget().lease();
  const bytes = await bulkIndex(decodeBulkRequest(request), deps as never, hold);
  const response = dataMessages.BulkIndexResponse.deserialize(bytes);
  expect(response.has_errors).toBe(true);
  expect(response.items.map(({ doc_id: id }) => id).join()).toBe(ids.join());
  expect(response.items.filter(({ acknowledged }) => !acknowledged)).toHaveLength(1);
});

/** Several shards in the calling thread, whose aggregations are merged as on a node. */
import type { JsonObject } from "../../../src/common/base/canonical-json.js";
import { parseJson } from "../../../src/common/base/exact-number.js";
import type { Slice } from "../../../src/node/search/aggregations/evaluate.js";
import { decodeResult, encodeResult } from "../../../src/node/search/queries/messages.js";
import type { RouteDeps } from "../../../src/node/server/http/route.js";
import { searchInSlices } from "../../../src/node/server/sqlite/slices.js";
import { RequestError } from "../../../src/node/search/request-error.js";
import {
  aggregationsTextOf,
  withAggregationLimits,
} from "../../../src/node/server/http/search-aggregations.js";
import { searchOptionsOf } from "../../../src/node/server/http/search-options.js";
import { ClusterView } from "../../../src/node/library/routing/cluster-view.js";
import { VirtualClock } from "../virtual-clock.js";
import { LocalShard, storedMapping } from "./local-shard.js";

const deps = { clock: new VirtualClock(), view: new ClusterView() };

export class LocalIndex {
  readonly shards: readonly LocalShard[];

  constructor(shardsCount: number, types: Readonly<Record<string, string>>) {
    const mapping = storedMapping(mappingOf(types));
    this.shards = Array.from({ length: shardsCount }, () => new LocalShard({ mapping }));
  }

  shardOf(id: number): LocalShard {
    return this.shards[id % this.shards.length] as LocalShard;
  }

  /** The position of a source is its ID. */
  load(sources: readonly object[]): this {
    for (const [at, shard] of this.shards.entries()) {
      const documents = sources.flatMap((source, id) => {
        if (id % this.shards.length !== at) return [];
        const body = Buffer.from(`\n${JSON.stringify(source)}`);
        return { id: String(id), body, sequence: id, term: 1, version: 1 };
      });
      shard.apply({ documents });
    }
    return this;
  }

  /** Returns the member `aggregations` of the response. Throws if any shard fails. */
  async aggregate(body: JsonObject, query: Record<string, string> = {}): Promise<JsonObject> {
    const options = searchOptionsOf({ body: { size: 0, ...body }, query });
    const request = { ...options.shardRequest, shardsCount: this.shards.length, indexName: "i" };
    const summaries = this.shards.map((shard) => {
      const result = shard.search(request);
      if (result.kind === "hits") return result.summaries ?? "";
      throw new RequestError(result.type, result.reason);
    });
    const text = await aggregationsTextOf({ summaries }, options, () => undefined, deps);
    return parseJson(text ?? "{}") as JsonObject;
  }

  /** For the first shard. Returns the total, the aggregations, and true if slices have computed them. */
  async aggregateInSlices(
    body: JsonObject,
    count: number,
    between?: () => void,
  ): Promise<unknown[]> {
    const given = searchOptionsOf({ body: { size: 0, ...body }, query: {} });
    const options = withAggregationLimits(given, { view: { settings: {} } } as RouteDeps);
    const request = { ...options.shardRequest, shardsCount: 1, indexName: "i" };
    const slices: (Slice | undefined)[] = [];
    const search = (slice?: Slice): Promise<Uint8Array> => {
      if (slices.push(slice) === 2) between?.();
      return Promise.resolve(
        encodeResult(this.shardOf(0).search(request, `thread ${slice?.position ?? 0}`, slice)),
      );
    };
    const result = decodeResult(await (count === 1 ? search() : searchInSlices(count, search)));
    if (result.kind !== "hits") return [result.reason];
    const summaries = [result.summaries ?? ""];
    const text = await aggregationsTextOf({ summaries }, options, () => undefined, deps);
    return [result.total, text, summaries[0]?.startsWith("[")];
  }

  remove(): void {
    for (const shard of this.shards) shard.remove();
  }
}

export function mappingOf(types: Readonly<Record<string, string>>): JsonObject {
  const fields = Object.entries(types).map(([name, type]) => [name, { type }] as const);
  return { properties: Object.fromEntries(fields) };
}

/** Divides the requests of a program among the shards of an index. */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../common/base/assert.js";
import { pause } from "../../../common/host/pause.js";
import { isOverload, isRejection, statusOf, textOf } from "../call-error.js";
import type {
  Documents,
  Failure,
  Operation,
  Outcome,
  ReadResult,
  SearchResult,
} from "../documents.js";
import { withVersion } from "../replication/external-versions.js";
import {
  attemptPauseMsMin,
  partOperationsCountMax,
  readIdsCountMax,
  requestMsMax,
  unknownIndexWaitMs,
} from "../replication/limits.js";
import {
  bufferOf,
  bytesOf,
  noBytes,
  type Request,
  type Response,
  type WireOperation,
} from "../replication/messages.js";
import { idProblem, rejectionOf } from "../replication/write-batch.js";
import { RequestScope } from "./request-scope.js";
import { type IndexRoute, oldStateText, shardOf } from "./routing.js";
import { type RequestLimits, type RouterDeps, ShardCalls, type ShardName } from "./shard-calls.js";
import { outcomeOf, ShardWriter } from "./shard-writer.js";
import { targetOf } from "../replication/replication-deps.js";

/** The work of one request on the items of a shard. */
interface Task<Item, Result> {
  /** Returns the result of an item that needs no call. */
  readonly resultOf: (item: Item) => Result | undefined;
  readonly run: (name: ShardName, items: readonly Item[]) => Promise<readonly Result[]>;
}

export interface ReadLimits extends RequestLimits {
  /** Receives the size of each part of the documents. If it throws, the read throws, too. */
  readonly onBytes?: (bytes: number) => void;
}

export type SearchFlags = Pick<Request<"Search">, "is_linearizable" | "skips_queue">;

export class Router implements Documents {
  readonly #deps: RouterDeps;
  readonly #writer: ShardWriter;

  constructor(deps: RouterDeps, processUuid: string, bytesTarget: number) {
    this.#deps = deps;
    this.#writer = new ShardWriter(deps, processUuid, bytesTarget);
  }

  /** @param waitMs Time for which the operations wait for a primary. Default: 30 s. */
  async write(
    index: string,
    operations: readonly Operation[],
    waitMs?: number,
    scope: RequestScope = new RequestScope(),
  ): Promise<Outcome[]> {
    const converted: WireOperation[] = [];
    for (const operation of operations) {
      const count = converted.push(wireOperation(operation));
      if (count % partOperationsCountMax === 0) await pause(this.#deps.clock, 0);
    }
    return this.#byShard(index, converted, {
      resultOf: (operation) => {
        const rejection = rejectionOf(operation);
        return rejection === undefined ? undefined : outcomeOf(rejection);
      },
      run: (name, items) => this.#writer.write({ ...name, waitMs, scope }, items),
    });
  }

  async read(index: string, ids: readonly string[], limits?: ReadLimits): Promise<ReadResult[]> {
    const items = ids.map((id) => ({ id }));
    const results = new Map<string, ReadResult>();
    try {
      const routed = await this.#byShard(index, items, {
        resultOf: (item) => (idProblem(item.id) === undefined ? undefined : item),
        run: async (name, some) => {
          for (let rest = some.map(({ id }) => id); rest.length > 0;) {
            rest = await this.#readSome({ ...name, ...limits }, rest, results);
          }
          return some;
        },
      });
      return routed.map((one) =>
        "reason" in one ? one : (results.get(one.id) ?? { result: "missing" }),
      );
    } finally {
      // After an error, the calls to other shards still run, and would keep these documents.
      results.clear();
    }
  }

  async search(indexName: string, query: Uint8Array): Promise<SearchResult[]> {
    const route = await this.#routeOf(indexName);
    if ("reason" in route) return [route];
    const search = (_: unknown, shard: number): Promise<SearchResult> =>
      this.searchShard({ indexName, indexUuid: route.uuid, shard }, query);
    return Promise.all(Array.from({ length: route.shardsCount }, search));
  }

  async searchShard(
    name: ShardName,
    query: Uint8Array,
    flags?: SearchFlags,
  ): Promise<SearchResult> {
    const limited = { ...name, runMs: name.runMs ?? requestMsMax };
    const response = await this.#ask(limited, "Search", { query: bufferOf(query), ...flags });
    return "reason" in response ? response : { result: "found", bytes: response.result };
  }

  /** Makes one call to each node, and repeats none. The result of a shard that fails is empty. */
  async askShards(
    names: readonly ShardName[],
    query: Uint8Array,
    deadlineMs: number,
  ): Promise<Uint8Array[]> {
    const { routing, links } = this.#deps;
    const results = names.map((): Uint8Array => noBytes);
    const asked = names.flatMap((name, at) => {
      const route = routing.find(name.indexName);
      const primary =
        route?.uuid === name.indexUuid && !route.isClosed ? route.primaryOf(name.shard) : undefined;
      if (primary === undefined) return [];
      const version = route?.version === undefined ? {} : { index_version: route.version };
      return { at, primary, target: { ...targetOf(this.#deps, name, primary.nodeId), ...version } };
    });
    const calls = [...Map.groupBy(asked, ({ primary }) => primary.nodeId).values()].map(
      async (some) => {
        const request = { targets: some.map(({ target }) => target), query: bufferOf(query) };
        const limits = { deadlineMs, signal: new AbortController().signal };
        const response = await links.call(some[0]?.primary.address ?? "", "Ask", request, limits);
        for (const [position, { at }] of some.entries())
          results[at] = response.results[position] ?? noBytes;
      },
    );
    await Promise.allSettled(calls);
    return results;
  }

  /** Adds documents and failures to `results`. Returns the IDs that need another call. */
  async #readSome(
    name: ShardName & ReadLimits,
    ids: readonly string[],
    results: Map<string, ReadResult>,
  ): Promise<string[]> {
    const response = await this.#ask(name, "Read", { ids: ids.slice(0, readIdsCountMax) });
    if ("reason" in response) {
      for (const id of ids) results.set(id, response);
      return [];
    }
    name.onBytes?.(bytesOf(response.documents));
    for (const { id, ...rest } of response.documents) results.set(id, { result: "found", ...rest });
    return ids.slice(response.ids_count);
  }

  async #ask<Name extends "Read" | "Search">(
    name: ShardName,
    method: Name,
    fields: Omit<Request<Name>, "target">,
  ): Promise<Response<Name> | Failure> {
    const calls = new ShardCalls(this.#deps, name);
    for (let primary; (primary = await calls.nextPrimary()) !== undefined;) {
      try {
        return await calls.call(primary, method, fields);
      } catch (error) {
        calls.why = textOf(error);
        if (statusOf(error) === status.INVALID_ARGUMENT)
          return { result: "rejected", reason: calls.why };
        if (isOverload(error))
          return { result: "unavailable", reason: calls.failureText, isOverloaded: true };
        if (isRejection(error) || statusOf(error) === status.RESOURCE_EXHAUSTED) break;
      }
    }
    return { result: "unavailable", reason: calls.failureText };
  }

  async #byShard<Item extends { readonly id: string }, Result>(
    indexName: string,
    items: readonly Item[],
    task: Task<Item, Result>,
  ): Promise<(Result | Failure)[]> {
    const route = await this.#routeOf(indexName);
    if ("reason" in route) return items.map(() => route);
    const results = new Array<Result | undefined>(items.length);
    const groups = new Map<number, { readonly positions: number[]; readonly items: Item[] }>();
    for (const [at, item] of items.entries()) {
      if (at > 0 && at % partOperationsCountMax === 0) await pause(this.#deps.clock, 0);
      results[at] = task.resultOf(item);
      if (results[at] !== undefined) continue;
      const shard = shardOf(item.id, route.shardsCount);
      const group = groups.get(shard) ?? { positions: [], items: [] };
      groups.set(shard, group);
      group.positions.push(at);
      group.items.push(item);
    }
    const runs = [...groups].map(async ([shard, group]) => {
      const found = await task.run({ indexName, indexUuid: route.uuid, shard }, group.items);
      group.positions.forEach((position, at) => {
        results[position] = found[at];
      });
    });
    await Promise.all(runs);
    return results.map((result) => assertDefined(result, "each item has a result"));
  }

  async #routeOf(indexName: string): Promise<IndexRoute | Failure> {
    const { routing, untilCurrent, clock, stopping } = this.#deps;
    if (untilCurrent !== undefined && !(await untilCurrent())) {
      return { result: "unavailable", reason: oldStateText("this node") };
    }
    let route = routing.find(indexName);
    for (let pauseMs = attemptPauseMsMin; !route && pauseMs < unknownIndexWaitMs; pauseMs *= 2) {
      await pause(clock, pauseMs, stopping);
      route = routing.find(indexName);
    }
    if (route === undefined) {
      return routing.isKnown
        ? { result: "no_index", reason: `no such index [${indexName}]` }
        : { result: "unavailable", reason: "no master has sent the cluster state yet" };
    }
    return route.isClosed ? { result: "closed", reason: `index [${indexName}] is closed` } : route;
  }
}

function wireOperation(given: Operation): WireOperation {
  const operation = unversioned(given);
  return given.version === undefined ? operation : withVersion(operation, given.version);
}

function unversioned({ action, id, source, expected, hasNewId }: Operation): WireOperation {
  const operation = { action, id, source: source === undefined ? noBytes : bufferOf(source) };
  if (expected === undefined)
    return hasNewId === true
      ? { action, id, source: operation.source, has_new_id: true }
      : operation;
  return { ...operation, if_sequence: expected.sequence, if_term: expected.term };
}

/**
 * Calls the routes for `_search`, `_msearch` and points in time. A response must equal a plain scan
 * of the states that its successful shards have read, and these states must fit the history.
 */
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { Random } from "../../../../src/common/base/random.js";
import { termAgeMsMax } from "../../../../src/node/library/replication/limits.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { shardOf } from "../../../../src/node/library/routing/routing.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { textOf } from "../../../../src/node/search/blocks/body.js";
import { decodeResult, encodeResult } from "../../../../src/node/search/queries/messages.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import { multiSearchRoute } from "../../../../src/node/server/http/multi-search-route.js";
import { piecesOf } from "../../../../src/node/server/http/responses.js";
import type { Route, RouteDeps, RouteRequest } from "../../../../src/node/server/http/route.js";
import { scrollRoutes } from "../../../../src/node/server/http/scroll-routes.js";
import { searchRoute } from "../../../../src/node/server/http/search-route.js";
import { itemError } from "../../../../src/node/server/requests/errors.js";
import type { CopyState, ResultWithState } from "../../../support/node-library/memory-segments.js";
import { chance, exponential, pick } from "../../seeded.js";
import { idsIn } from "../clients.js";
import { indexName } from "../scene.js";
import { Moment, type QueryScene } from "./moment.js";
import { isMatch, nameOf, plainSearchOf } from "./plain-search.js";
import { emptyIndex } from "./coordinator.js";
import { searchDocuments } from "../../../support/node-library/memory-points.js";

interface Response {
  readonly status?: number;
  readonly error?: unknown;
  readonly _shards?: {
    readonly failures?: readonly { readonly shard: number }[];
  };
  readonly responses?: readonly Response[];
  readonly pit_id?: string;
}

const pointRoute = assertDefined(
  scrollRoutes.find(({ parameters }) => parameters.includes("keep_alive")),
  "a route creates points in time",
);
const overload = { kind: "rejected", type: "rejected_execution_exception", reason: "" } as const;

/** For one call of one method, which returns true if all its responses are complete. */
export class SearchClient {
  readonly #context: QueryScene;
  readonly #coordinators: readonly ChangeDeps[];
  readonly #random: Random;
  readonly #calledAt: number;
  readonly #reads: { shard: number; query: string; state: CopyState; isSkipped: boolean }[] = [];

  constructor(context: QueryScene, coordinators: readonly ChangeDeps[], random: Random) {
    this.#context = context;
    this.#coordinators = coordinators;
    this.#random = random;
    this.#calledAt = context.scene.nowMs;
  }

  async search(): Promise<boolean> {
    const seed = this.#newSeed();
    const response = await this.#send(searchRoute, [plainSearchOf(seed).body]);
    return this.#check(seed, response) !== undefined;
  }

  async multiSearch(): Promise<boolean> {
    const seeds = [this.#newSeed(), this.#newSeed()];
    const lines = seeds.flatMap((seed) => [{}, plainSearchOf(seed).body]);
    const { responses } = await this.#send(multiSearchRoute, lines);
    const states = seeds.map((seed, at) =>
      this.#check(seed, assertDefined(responses?.[at], "each search has a response")),
    );
    return !states.includes(undefined);
  }

  async pointInTime(): Promise<boolean> {
    const { scene, history } = this.#context;
    const moments = [new Moment(this.#context), new Moment(this.#context)];
    const { pit_id: id } = await this.#send(pointRoute, [], {
      index: indexName,
      query: { keep_alive: "20s" },
    });
    if (id === undefined) return false;
    for (const moment of moments) moment.add([]);
    for (const moment of moments) {
      await scene.wait(exponential(this.#random, 1000));
      const seed = this.#newSeed();
      const body = { ...plainSearchOf(seed).body, pit: { id } };
      const response = await this.#send(searchRoute, [body], { index: "" });
      const isPartial = response._shards?.failures !== undefined;
      scene.findings.expect(!isPartial, "point in time", () => "a response is partial");
      const state = this.#check(seed, response);
      if (state === undefined) return false;
      moment.add(state.filter(({ source }) => source !== undefined));
      moment.complete(idsIn(history));
    }
    return true;
  }

  #newSeed(): number {
    return this.#random.below(2 ** 30);
  }

  /** Returns the documents of all shards, or undefined if a shard has failed. */
  #check(seed: number, response: Response): CopyState | undefined {
    const { findings, coverage, index } = this.#context.scene;
    if (response.error !== undefined) {
      const isFault = [404, 429, 503, 504].includes(response.status ?? 0);
      findings.expect(isFault, "search error", () => JSON.stringify(response));
      return undefined;
    }
    const failed = response._shards?.failures?.map(({ shard }) => shard) ?? [];
    const states = index.shards.map(({ number }) =>
      failed.includes(number) ? [] : this.#stateOf(seed, number),
    );
    const total = index.shards.length + Number(response.pit_id === undefined);
    const _shards = { total, successful: total - failed.length, failed: failed.length };
    const plain = plainSearchOf(seed, states);
    const text = (): string => JSON.stringify({ plain, found: response });
    findings.expect(isMatch(response, { ...plain.response, _shards }), "plain scan", text);
    if (failed.length === 0) return states.flat();
    coverage.count("search: partial response");
    return undefined;
  }

  /** A search may see unacknowledged writes, or a primary that was replaced a short time ago. */
  #stateOf(seed: number, shard: number): CopyState {
    const { scene, history } = this.#context;
    const { rangeText = nameOf(seed) } = plainSearchOf(seed);
    const read = this.#reads.findLast(
      (one) => one.shard === shard && one.query.includes(one.isSkipped ? rangeText : nameOf(seed)),
    );
    scene.findings.expect(read !== undefined, "missing shard", () => `${shard} has no failure`);
    if (read === undefined) return [];
    if (read.isSkipped) scene.coverage.count("search: skipped shard");
    const sequences = new Map(read.state.map(({ id, sequence }) => [id, sequence]));
    for (const { input, output, returnedAt } of history) {
      if (output === undefined || returnedAt >= this.#calledAt - termAgeMsMax) continue;
      if (!["created", "updated", "deleted"].includes(output.result)) continue;
      if (shardOf(input.id, scene.index.shards.length) !== shard) continue;
      const sequence = sequences.get(input.id);
      // A copy drops old deletion markers.
      const isCurrent =
        sequence === undefined
          ? history.some((one) => one.input.id === input.id && one.input.action === "delete")
          : sequence >= Number(output.stamp.split("/")[1]);
      scene.findings.expect(isCurrent, "outdated search", () => `${input.id} ${output.stamp}`);
    }
    return read.state;
  }

  async #send(route: Route, lines: object[], own?: Partial<RouteRequest>): Promise<Response> {
    const node = pick(this.#random, this.#coordinators);
    const deps = { ...node, router: this.#observed(node.router) } as RouteDeps;
    const request: Partial<RouteRequest> = {
      index: `${indexName},${emptyIndex}`,
      query: {},
      body: Buffer.from(lines.map((line) => JSON.stringify(line)).join("\n")),
      caller: { name: "reader", via: "plain", roles: [] },
      tookMs: () => 0,
      ...own,
    };
    const response = await node.budget
      .holding((hold) => route.respond({ ...request, hold } as RouteRequest, deps))
      .catch(itemError);
    if (!(response instanceof RestError))
      return JSON.parse([...piecesOf(response)].join("")) as Response;
    return { status: response.statusCode, error: [response.message, response.details] };
  }

  /** Also simulates overloaded nodes, after which the coordinator repeats a shard. */
  #observed(router: Router): Partial<Router> {
    const { scene } = this.#context;
    return {
      askShards: async (names, query, deadlineMs) => {
        const replies = await router.askShards(names, query, deadlineMs);
        return names.map(({ shard }, at) => {
          const [reply = "", state] = textOf(replies[at] ?? Buffer.of()).split("\n");
          if (state !== undefined)
            this.#reads.push({
              shard,
              query: textOf(query),
              state: JSON.parse(state) as CopyState,
              isSkipped: true,
            });
          return Buffer.from(reply);
        });
      },
      searchShard: async (name, query, flags) => {
        if (name.indexName === emptyIndex) return searchEmpty(query);
        const isFetch = flags?.skips_queue === true && textOf(query).includes('"fetched":');
        const isRepeated = textOf(query).includes('"innerKeys":');
        // Writes and failovers need time to happen between the phases.
        if (isFetch || isRepeated) await scene.wait(pick(this.#random, [0, 0, 300, 3000]));
        const response = await router.searchShard(name, query, flags);
        if (response.result !== "found") return response;
        const result: ResultWithState = decodeResult(response.bytes);
        const { state } = result;
        if (state === undefined) return response;
        if (isFetch)
          scene.coverage.count(`search: fetch ${"origin" in result ? "succeeds" : "misses"}`);
        if (isRepeated) scene.coverage.count("search: inner aggregations for the winners");
        if (chance(this.#random, 0.1)) {
          scene.coverage.count("search: overloaded shard");
          return { ...response, bytes: encodeResult(overload) };
        }
        this.#reads.push({ shard: name.shard, query: textOf(query), state, isSkipped: false });
        return response;
      },
    };
  }
}

function searchEmpty(query: Uint8Array): { result: "found"; bytes: Uint8Array } {
  return { result: "found", bytes: searchDocuments([], query) };
}

/**
 * Reads all documents of an index in pages. It uses `search_after`, because a scroll can neither
 * repeat a lost page nor continue after it has expired. Quidditch sorts by ID. OpenSearch would
 * load all IDs into its heap for that, so there each shard is sorted by sequence number.
 */
import { type RunContext, warn } from "../context.js";
import { type ExistingIndex, hasSourceFilter } from "./definition.js";
import { type Hit, parseHits } from "./hits.js";
import { batchBytes, batchDocumentsCountMax, firstPageDocumentsCount } from "./limits.js";
import { closePointInTime, keepAlive, openPointInTime } from "./point-in-time.js";
import { pathOf, ResponseError, type RestClient, unlessStatus } from "./rest-client.js";

export interface Cursor {
  /** Only for OpenSearch. */
  readonly shard?: number;
  readonly pointInTime?: string | undefined;
  /** Sort values of the last hit. */
  readonly after?: readonly unknown[];
}

export async function firstCursor(
  client: RestClient,
  { name, isQuidditch }: { readonly name: string; readonly isQuidditch: boolean },
  context: RunContext,
): Promise<Cursor> {
  if (isQuidditch) return { pointInTime: await openPointInTime(client, name) };
  if ((await unlessStatus([403], client.call(`POST ${pathOf(name)}/_refresh`))) === undefined) {
    warn(["this user may not refresh the index, so the newest writes can be missing"], context);
  }
  return { shard: 0 };
}

export class PageReader {
  readonly #client: RestClient;
  readonly #index: ExistingIndex;
  readonly #context: RunContext;
  readonly #sizeMax: number;
  #size: number;
  #cursor: Cursor;
  #liftsFilter: boolean;

  constructor(client: RestClient, index: ExistingIndex, cursor: Cursor, context: RunContext) {
    this.#client = client;
    this.#index = index;
    this.#cursor = cursor;
    this.#context = context;
    this.#liftsFilter = hasSourceFilter(index);
    const window = Number(index.settings["index.max_result_window"] ?? Infinity);
    this.#sizeMax = Math.min(window, batchDocumentsCountMax);
    this.#size = Math.min(window, firstPageDocumentsCount);
  }

  /** Position after the last page. */
  get cursor(): Cursor {
    return this.#cursor;
  }

  async *pages(): AsyncGenerator<readonly Hit[]> {
    const shardsCount = Number(this.#index.settings["index.number_of_shards"]);
    for (;;) {
      const hits = await this.#client.repeat(() => this.#nextPage());
      const last = hits.at(-1);
      const { shard = Infinity } = this.#cursor;
      if (last !== undefined) {
        this.#cursor = { ...this.#cursor, after: last.sort };
        yield hits;
      } else if (shard + 1 < shardsCount) this.#cursor = { shard: shard + 1 };
      else break;
    }
    await closePointInTime(this.#client, this.#cursor.pointInTime);
  }

  async #nextPage(): Promise<readonly Hit[]> {
    try {
      return await this.#search();
    } catch (thrown) {
      if (!(thrown instanceof ResponseError)) throw thrown;
      const isLost = [403, 404].includes(thrown.status) && this.#cursor.pointInTime !== undefined;
      const mayBeTooLarge = [400, 413, 429].includes(thrown.status) && this.#size > 1;
      // A node of release 0.7 lacks the parameter, and filters nothing.
      if (this.#liftsFilter && thrown.message.includes("parameter: [unfiltered_source]")) {
        this.#liftsFilter = false;
      } else if (isLost) {
        warn(["the point in time has ended, so the rest can include later writes"], this.#context);
        this.#cursor = { ...this.#cursor, pointInTime: undefined };
      } else if (mayBeTooLarge) this.#size = Math.ceil(this.#size / 4);
      else throw thrown;
      return this.#nextPage();
    }
  }

  async #search(): Promise<readonly Hit[]> {
    const { shard, pointInTime, after } = this.#cursor;
    const path = pointInTime === undefined ? pathOf(this.#index.name) : "";
    const preference = shard === undefined ? "" : `&preference=_shards:${shard}`;
    const whole = shard === undefined && this.#liftsFilter ? "&unfiltered_source" : "";
    const route = `POST ${path}/_search?allow_partial_search_results=false${preference}${whole}`;
    const text = await this.#client.send(route, {
      size: this.#size,
      sort: [shard === undefined ? "_id" : "_seq_no"],
      search_after: after,
      track_total_hits: false,
      pit: pointInTime && { id: pointInTime, keep_alive: keepAlive },
    });
    const { timed_out: isLate, _shards: shards, hits } = parseHits(text);
    if (isLate || shards.successful < shards.total) {
      throw new ResponseError(503, `not all shards of ${this.#index.name} have responded`);
    }
    const fittingCount = Math.ceil((batchBytes * Math.max(1, hits.hits.length)) / text.length);
    this.#size = Math.min(fittingCount, 4 * this.#size, this.#sizeMax);
    return hits.hits;
  }
}

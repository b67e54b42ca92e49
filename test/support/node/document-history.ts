/** Writes documents to one index, and compares restored indices with the acknowledged writes. */
import { idsFrom } from "./cluster-requests.js";
import { jsonLines, send } from "./http-requests.js";
import type { StartedNode } from "../process-cluster.js";

interface Stored {
  readonly _id: string;
  readonly _version: number;
  readonly _seq_no: number;
}

interface Page {
  readonly _scroll_id: string;
  readonly hits: { readonly hits: readonly (Stored & { readonly _source: object })[] };
}

/** The text of a document by its ID. It is undefined after a deletion. */
type Batch = ReadonlyMap<string, string | undefined>;

const batchDocumentsCount = 5_000;

function textOf({ _version, _seq_no }: Stored, source: object): string {
  return JSON.stringify([_version, _seq_no, source]);
}

export class DocumentHistory {
  readonly #index: string;
  readonly #batches: Batch[] = [];
  readonly #acknowledgedAtMs: number[] = [];
  #idsCount = 0;

  constructor(index: string) {
    this.#index = index;
  }

  /** Number of acknowledged bulk requests. */
  get position(): number {
    return this.#batches.length;
  }

  positionAt(timeMs: number): number {
    return this.#acknowledgedAtMs.filter((atMs) => atMs < timeMs).length;
  }

  async load(node: StartedNode, count: number): Promise<void> {
    for (let left = count; left > 0; left -= batchDocumentsCount) {
      await this.#write(node, this.#newIds(Math.min(left, batchDocumentsCount)), []);
    }
  }

  /** Adds, replaces and deletes documents in one request. */
  async change(node: StartedNode): Promise<void> {
    const old = idsFrom((this.position * 7_919) % (this.#idsCount - 40), 40);
    await this.#write(node, [...old.slice(10), ...this.#newIds(20)], old.slice(0, 10));
  }

  /** Changes documents until `work` has ended. */
  async changeDuring<T>(node: StartedNode, work: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const keepChanging = async (): Promise<void> => {
      while (!ended.signal.aborted) await this.change(node);
    };
    const stop = (): void => {
      ended.abort();
    };
    return (await Promise.all([work.finally(stop), keepChanging()]))[0];
  }

  /**
   * Describes the first documents of `index` that differ from their states at all positions between
   * `from` and `to`, in their source, version, sequence number or existence.
   */
  async differences(
    node: StartedNode,
    index: string,
    from: number,
    to: number = from,
  ): Promise<string[]> {
    const actual = await readDocuments(node, index);
    const wrongIds = new Set(actual.keys());
    for (const [position, batch] of this.#batches.slice(0, to).entries()) {
      for (const [id, text] of batch) {
        if (actual.get(id) === text) wrongIds.delete(id);
        else if (position < from) wrongIds.add(id);
      }
    }
    return [...wrongIds].slice(0, 10).map((id) => `${id} is ${actual.get(id) ?? "missing"}`);
  }

  #newIds(count: number): string[] {
    this.#idsCount += count;
    return idsFrom(this.#idsCount - count, count);
  }

  async #write(node: StartedNode, written: string[], deleted: string[]): Promise<void> {
    const sources = written.map((id, at) => ({ half: at % 2, title: `${id} ä ${this.position}` }));
    const lines = jsonLines([
      ...written.flatMap((_id, at) => [{ index: { _id } }, sources[at]]),
      ...deleted.map((_id) => ({ delete: { _id } })),
    ]);
    const route = `POST /${this.#index}/_bulk`;
    const { body } = await send<{ errors?: boolean; items: { index: Stored }[] }>(
      node,
      route,
      lines,
    );
    if (body.errors !== false) throw new Error(JSON.stringify(body).slice(0, 1000));
    const batch = new Map<string, string | undefined>(deleted.map((id) => [id, undefined]));
    for (const [at, { index }] of body.items.slice(0, written.length).entries()) {
      batch.set(index._id, textOf(index, sources[at] ?? {}));
    }
    this.#batches.push(batch);
    this.#acknowledgedAtMs.push(Date.now());
  }
}

async function readDocuments(node: StartedNode, index: string): Promise<Map<string, string>> {
  const documents = new Map<string, string>();
  const search = {
    size: batchDocumentsCount,
    sort: "_doc",
    version: true,
    seq_no_primary_term: true,
  };
  let page = await send<Page>(node, `POST /${index}/_search?scroll=1m`, search);
  for (;;) {
    if (page.status !== 200) throw new Error(JSON.stringify(page.body));
    const { hits, _scroll_id: id } = page.body;
    if (hits.hits.length === 0) return documents;
    for (const hit of hits.hits) {
      if (documents.has(hit._id)) throw new Error(`${index} has ${hit._id} twice`);
      documents.set(hit._id, textOf(hit, hit._source));
    }
    page = await send<Page>(node, "POST /_search/scroll", { scroll: "1m", scroll_id: id });
  }
}

/** A random sequence of calls for documents. The same seed gives the same calls. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { Choices } from "./choices.js";
import type { Body, SequenceClient, Described } from "./sequence-client.js";
import { generatedId } from "./comparable.js";
import { blocks, refresh, setAutoCreation, setBlock } from "./indices.js";

export async function runSequence(
  client: SequenceClient,
  seed: number,
  stepsCount: number,
): Promise<void> {
  const sequence = new Sequence(client, new Choices(seed));
  for (let step = 0; step < stepsCount; step += 1) await sequence.step();
}

function parametersText(parameters: JsonObject): string {
  const pairs = Object.entries(parameters).map(
    ([key, value]) => `${key}=${encodeURIComponent(String(value))}`,
  );
  return pairs.length === 0 ? "" : `?${pairs.join("&")}`;
}

class Sequence {
  readonly #client: SequenceClient;
  readonly #choices: Choices;
  /** The last write of each document, by its index and ID. */
  readonly #written = new Map<string, Described>();
  #needsRefresh = false;

  constructor(client: SequenceClient, choices: Choices) {
    this.#client = client;
    this.#choices = choices;
  }

  async step(): Promise<void> {
    const weighted: [number, () => Promise<unknown>][] = [
      [12, () => this.#writeOne()],
      [5, () => this.#bulk()],
      [4, () => this.#get()],
      [2, () => this.#multiGet()],
      [10, () => this.#search()],
      [5, () => this.#count()],
      [1, () => this.#flush()],
      [1, () => this.#changeRules()],
    ];
    await this.#choices.pick(
      weighted.flatMap(([count, run]) => Array.from({ length: count }, () => run)),
    )();
  }

  /** Some conditions are true, and the others are false on any shard. */
  #condition(name: string, id: string): JsonObject {
    if (!this.#choices.isOneIn(4)) return {};
    const { _seq_no: sequence = 9999, _primary_term: term = 1 } =
      this.#written.get(`${name}/${id}`) ?? {};
    const [sequenceError, termError] = this.#choices.pick([
      [0, 0],
      [0, 0],
      [1, 0],
      [0, 1],
    ] as const);
    return { if_seq_no: sequence + sequenceError, if_primary_term: term + termError };
  }

  #writeParameters(): JsonObject {
    return this.#choices.options(12, {
      refresh: [true, false, ""],
      timeout: ["1m"],
      wait_for_active_shards: [1],
    });
  }

  #update(mayUpsert: boolean): string {
    const isUpsert = this.#choices.isOneIn(2) && mayUpsert;
    return `{"doc":${this.#choices.changes()}${isUpsert ? ',"doc_as_upsert":true' : ""}}`;
  }

  async #writeOne(): Promise<void> {
    const choices = this.#choices;
    const [name, id, source] = [choices.name(), choices.id(), choices.source()];
    const common = this.#writeParameters();
    const conditional = { ...common, ...this.#condition(name, id) };
    const path = (call: string, parameters: JsonObject): string =>
      `/${name}/${call}/${encodeURIComponent(id)}${parametersText(parameters)}`;
    const [line, body] = choices.pick<[string, string?]>([
      [`PUT ${path("_doc", conditional)}`, source],
      [`PUT ${path("_doc", conditional)}`, source],
      [`POST ${path("_doc", { ...common, op_type: choices.pick(["index", "create"]) })}`, source],
      [`${choices.pick(["PUT", "POST"])} ${path("_create", common)}`, source],
      [`POST /${name}/_doc${parametersText(common)}`, source],
      [`POST ${path("_update", conditional)}`, this.#update(true)],
      [`POST ${path("_update", { ...common, retry_on_conflict: 2 })}`, this.#update(true)],
      [`DELETE ${path("_doc", conditional)}`],
    ]);
    await this.#note([await this.#client.compare(line, body)]);
  }

  async #bulk(): Promise<void> {
    const choices = this.#choices;
    const pathName = choices.isOneIn(2) ? choices.name() : undefined;
    const lines = choices.some(1, 6, () => {
      const verb = choices.pick(["index", "index", "index", "create", "update", "delete"]);
      const ownName = pathName === undefined || choices.isOneIn(3) ? choices.name() : undefined;
      const hasId = verb === "update" || verb === "delete" || !choices.isOneIn(12);
      const id = hasId ? choices.id() : undefined;
      const name = ownName ?? pathName ?? "";
      const condition = id === undefined || verb === "create" ? {} : this.#condition(name, id);
      // In an index with several shards, the number after a true one can become true, too.
      if (Number(condition["if_seq_no"]) !== this.#written.get(`${name}/${id}`)?._seq_no) {
        Object.assign(condition, "if_seq_no" in condition && { if_seq_no: 9999 });
      }
      const action = JSON.stringify({ [verb]: { _index: ownName, _id: id, ...condition } });
      if (verb === "delete") return [action];
      return [
        action,
        verb === "update" ? this.#update(!("if_seq_no" in condition)) : choices.source(),
      ];
    });
    const path = `${pathName === undefined ? "" : `/${pathName}`}/_bulk`;
    const line = `POST ${path}${parametersText(this.#writeParameters())}`;
    const { items = [] } = await this.#client.compare(line, `${lines.flat().join("\n")}\n`);
    await this.#note(items.flatMap((item) => Object.values(item)));
  }

  /** Deletes documents with generated IDs, because they would sort differently. */
  async #note(results: readonly Described[]): Promise<void> {
    this.#needsRefresh = true;
    for (const result of results) {
      const { _index: index, _id: id = "", _seq_no: sequence } = result;
      if (sequence === undefined) continue;
      this.#written.set(`${index}/${id}`, result);
      if (generatedId.test(id)) await this.#client.compare(`DELETE /${index}/_doc/${id}`);
    }
  }

  #get(): Promise<Body> {
    const choices = this.#choices;
    const parameters = {
      ...choices.sourceParameters(),
      ...choices.options(10, { realtime: [true], refresh: [true], preference: ["_local", "x"] }),
    };
    const path = `/${choices.name()}/_doc/${encodeURIComponent(choices.id())}`;
    const method = choices.isOneIn(5) ? "HEAD" : "GET";
    return this.#client.compare(`${method} ${path}${parametersText(parameters)}`);
  }

  #multiGet(): Promise<Body> {
    const choices = this.#choices;
    const parameters = parametersText(choices.sourceParameters());
    if (choices.isOneIn(2)) {
      const ids = choices.some(1, 4, () => choices.id());
      return this.#client.compare(`POST /${choices.name()}/_mget${parameters}`, { ids });
    }
    const docs = choices.some(1, 4, () => ({
      ...{ _index: choices.name(), _id: choices.id() },
      ...choices.options(3, { _source: [choices.sourceFilter()] }),
    }));
    return this.#client.compare(`GET /_mget${parameters}`, { docs });
  }

  async #refresh(): Promise<void> {
    if (this.#needsRefresh) await refresh(this.#client);
    this.#needsRefresh = false;
  }

  async #search(): Promise<void> {
    const choices = this.#choices;
    await this.#refresh();
    const isSorted = !choices.isOneIn(4);
    const shared = {
      track_total_hits: [true, false, 2, 5, 1000],
      version: [true, false],
      seq_no_primary_term: [true],
      ...(isSorted && { from: [0, 1, 3, 499], size: [0, 1, 4] }),
    };
    const body = {
      ...((!isSorted || !choices.isOneIn(3)) && { query: choices.query() }),
      // Without a sort order, a page must have all hits or none.
      ...(isSorted ? { sort: choices.sort(), size: 3 } : { size: choices.pick([0, 400, 400]) }),
      ...choices.options(6, { ...shared, _source: [choices.sourceFilter()], timeout: ["1m"] }),
    };
    const parameters = parametersText({
      ...choices.selection(),
      ...(choices.isOneIn(2) && choices.sourceParameters()),
      ...choices.options(16, { ...shared, rest_total_hits_as_int: [true], typed_keys: [true] }),
    });
    const line = `${choices.pick(["GET", "POST"])} ${choices.expression()}/_search${parameters}`;
    const { hits } = await this.#client.compare(line, body);
    // OpenSearch responds to both `from` and `search_after` with an internal error.
    if (!isSorted || choices.isOneIn(3) || "from" in body || line.includes("from=")) return;
    // Unless it counts all hits, OpenSearch can fail or skip hits that lack the sorted field.
    const next = { ...body, track_total_hits: true, search_after: hits?.hits?.at(-1)?.sort };
    await this.#client.compare(line.replace(/(?<=track_total_hits=)\w+/, "true"), next);
  }

  async #count(): Promise<void> {
    const choices = this.#choices;
    await this.#refresh();
    const line = `POST ${choices.expression()}/_count${parametersText(choices.selection())}`;
    await this.#client.compare(line, choices.isOneIn(3) ? undefined : { query: choices.query() });
  }

  #flush(): Promise<Body> {
    const choices = this.#choices;
    const path = `${choices.expression()}/${choices.pick(["_refresh", "_flush"])}`;
    return this.#client.compare(`POST ${path}${parametersText(choices.selection())}`);
  }

  async #changeRules(): Promise<void> {
    const choices = this.#choices;
    await this.#refresh();
    if (choices.isOneIn(2))
      return setBlock(this.#client, choices.pick([...blocks, "none", "none"]));
    const values = [null, "true", "false", "d-new1", "-d-new2,+d-*", "x*, d-new3"];
    return setAutoCreation(this.#client, choices.pick(values));
  }
}

/** The random parts of requests. Documents, queries and sort keys are those of ../shard. */
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { createCases } from "../shard/cases.js";

const oddIds = [
  ...["a/b", "a b", "a+b", "%41", "é", "😀", "_search", "__proto__", "a,b", "*", "?#", "\"'\\"],
  ...["01", "-", "\u0000", "\n", "<now>", "1' OR '1'='1", " "],
];
/** A query or a document that leaks into SQL or FTS5 would fail, or find other documents. */
const oddTexts = [
  ...['fox" OR "red', "fox*", "NEAR(red fox)", "red NOT fox", "^red", "{words}: fox", "(", '"'],
  ...["'); DROP TABLE documents; --", "' OR 1=1 --", "%", "?", "\u0000", "1xfox", "red + fox"],
];
const oddFields = [
  "__proto__",
  "constructor",
  "a'b",
  'a"b',
  "a) OR (1",
  "a;--",
  "?",
  "o.__proto__",
];
const patterns = [
  ...["title", "tag", "owner", "owner.name", "owner.*", "*.name", "t*", "*", "lo*", "*o*", "none"],
  ...["loose.known", "__proto__", "o", "*e"],
];
const rareNames = [
  ...["d-hidden", "d-guarded", "d-guarded", "d-closed", "d-new1", "d-new2", "d-new3", "a-one"],
  ...["a-both", "a-write", "a-small", "a-read", "a-hidden", "a-guarded", "D-new", "d-new*"],
];
const expressionParts = [
  ...["d-one", "d-many", "d-hidden", "d-guarded", "d-closed", "d-new1", "d-missing", "a-one"],
  ...["a-both", "a-flag", "a-flag", "a-small", "a-small", "a-hidden", "a-closed", "a-new", "*"],
  ...["d-*", "a-*", "a-f*", "a-s*", "a-h*", "d-m*", "d-c*", "none*", "-d-one", "-d-g*", "-a-both"],
];

export class Choices {
  readonly #random: Random;
  readonly #sources: readonly string[];
  readonly #queries: readonly unknown[];
  readonly #sortKeys: readonly unknown[];

  constructor(seed: number) {
    this.#random = createRandom(seed);
    const { writes, searches } = createCases(seed);
    // OpenSearch spends a sequence number on a keyword that is too long.
    this.#sources = writes
      .flatMap((write) => (write.action === "delete" ? [] : [write.source]))
      .filter(({ length }) => length < 10_000);
    this.#queries = searches.slice(0, 700).map(({ query }) => query);
    // OpenSearch cannot sort by an unmapped field before a document has added it to the mapping.
    this.#sortKeys = searches
      .slice(700, 1000)
      .map(({ sort }) => (sort as unknown[])[0])
      .filter((key) => !/"(note|count|seen)/.test(JSON.stringify(key)));
  }

  isOneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  pick<Item>(list: readonly Item[]): Item {
    return list[this.#random.below(list.length)] as Item;
  }

  some<Item>(min: number, max: number, create: () => Item): Item[] {
    return Array.from({ length: min + this.#random.below(max - min + 1) }, create);
  }

  /** Selects each key with a chance of one in `count`, and one of its values. */
  options(count: number, values: Readonly<Record<string, readonly unknown[]>>): JsonObject {
    const entries = Object.entries(values).filter(() => this.isOneIn(count));
    return Object.fromEntries(entries.map(([key, list]) => [key, this.pick(list)]));
  }

  id(): string {
    return this.isOneIn(8) ? this.pick(oddIds) : String(this.#random.below(8));
  }

  /** Returns the name of an index or of an alias. */
  name(): string {
    return this.pick(this.isOneIn(3) ? rareNames : ["d-one", "d-many"]);
  }

  /** Returns the start of a path. */
  expression(): string {
    if (this.isOneIn(2)) return this.pick(["/d-one", "/d-many", "/d-one,d-many", "/a-both"]);
    if (this.isOneIn(8)) return this.pick(["", "/_all"]);
    return `/${this.some(1, 3, () => this.pick(expressionParts)).join()}`;
  }

  /** It can be invalid. */
  source(): string {
    if (!this.isOneIn(6)) return this.pick(this.#sources);
    const [outer = "", inner] = this.pick([...oddFields, "tag", "body"]).split(".");
    const text = this.pick(oddTexts);
    return JSON.stringify({ [outer]: inner === undefined ? text : { [inner]: text } });
  }

  /** In a bulk request, OpenSearch would reject all items because of an update that is no JSON. */
  changes(): string {
    const source = this.source();
    return ["[]", "{", '{"tag":"a","tag":"b"}'].includes(source) ? "{}" : source;
  }

  query(): unknown {
    if (!this.isOneIn(5)) return assertDefined(this.pick(this.#queries), "a query");
    const field = this.pick([...oddFields, "tag", "body"]);
    if (this.isOneIn(5)) return { exists: { field } };
    const kind = this.pick(["match", "match", "match_phrase", "term", "prefix"]);
    return { [kind]: { [field]: this.pick(oddTexts) } };
  }

  /** The last two keys leave no ties. */
  sort(): unknown[] {
    const last = ["_id", "_index"].map((key) => this.pick([key, { [key]: "desc" }]));
    return [...this.some(0, 2, () => this.pick(this.#sortKeys)), ...last];
  }

  patterns(): string[] {
    return this.some(1, 3, () => this.pick(patterns));
  }

  sourceFilter(): unknown {
    const both = this.options(2, { includes: [this.patterns()], excludes: [["tag", "owner.a*"]] });
    return this.pick([true, false, false, this.pick(patterns), this.patterns(), both]);
  }

  sourceParameters(): JsonObject {
    return this.options(8, {
      _source: [true, false, this.patterns().join()],
      _source_includes: [this.patterns().join()],
      _source_excludes: [this.patterns().join()],
    });
  }

  selection(): JsonObject {
    return this.options(5, {
      ignore_unavailable: [true, true, false],
      allow_no_indices: [true, false],
      expand_wildcards: ["open", "all", "open,hidden", "open,closed", "closed"],
    });
  }
}

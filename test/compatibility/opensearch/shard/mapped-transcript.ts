/** Describes the responses to mapped-cases.ts in lines, and compares ours with those of OpenSearch. */
import { canonicalJson, type JsonObject } from "../../../../src/common/base/canonical-json.js";
import { propertiesOf } from "../../../../src/master/state/mappings/mapping.js";
import { LocalShard, storedMapping } from "../../../support/node/local-shard.js";
import type { MappedCase } from "./field-cases.js";
import { type Exchange, pageText } from "./transcript.js";

export const recordedSeeds: readonly number[] = [
  1, 2, 3, 4, 5, 6, 7, 8, 263, 1001, 1002, 1003, 1004, 1007, 1031, 1034, 1078,
];

export function recordingUrlOf(seed: number): URL {
  return new URL(`./mapped/${seed}.txt`, import.meta.url);
}

export interface Page {
  readonly total: number;
  readonly hits: readonly {
    readonly id: string;
    readonly score: number | null;
    readonly sort: readonly unknown[];
    readonly ignored?: readonly string[];
  }[];
}

export interface MappedShard {
  /** Returns `written` or the type of the error for each source, and the mapping after them. */
  load(): Promise<{ results: string[]; mapping: JsonObject }>;
  /** A rejected search has no page. */
  search(bodies: readonly JsonObject[]): Promise<(Page | undefined)[]>;
}

export async function mappedTranscriptOf(
  given: MappedCase,
  shard: MappedShard,
): Promise<Exchange[]> {
  const { results, mapping } = await shard.load();
  const bodies = given.searches.map((search) => ({ size: 100, ...search }));
  const pages = await shard.search(bodies);
  const sorted = [...bodies.entries()].filter(([, body]) => "sort" in body);
  const next = sorted.map(([at, body]) => ({
    ...body,
    search_after: pages[at]?.hits.at(-1)?.sort,
  }));
  const responses = [...results, ...[...pages, ...(await shard.search(next))].map(textOf)];
  const declared = new Map(fieldsOf(storedMapping(given.mapping)));
  const added = fieldsOf(mapping)
    .filter(([name]) => !declared.has(name))
    .map((field) => field.join("="));
  return [
    { request: "mapping", response: added.sort().join(" ") },
    ...[...given.sources, ...bodies, ...next].map((request, at) => ({
      request: JSON.stringify(request),
      response: responses[at] ?? "",
    })),
  ];
}

/** Omits the marks of guesses. */
function fieldsOf(group: JsonObject, prefix = ""): [string, string][] {
  return Object.entries(propertiesOf(group)).flatMap(([key, field]): [string, string][] => {
    const own = Object.entries({ type: "object", ...field }).filter(
      ([name]) => name !== "meta" && name !== "properties",
    );
    const text = canonicalJson(Object.fromEntries(own), 10) ?? "";
    return [[prefix + key, text.replaceAll('"', "")], ...fieldsOf(field, `${prefix}${key}.`)];
  });
}

function textOf(page: Page | undefined): string {
  if (page === undefined) return "rejected";
  if (page.hits[0]?.sort.length !== 0) return pageText(page);
  const hits = page.hits.map(({ id, score, ignored = [] }) =>
    [`${id}~${Number(score?.toPrecision(4))}`, ...ignored.toSorted()].join("!"),
  );
  return [`${page.total}:`, ...hits.sort()].join(" ");
}

/** Scores can differ by 1 %. */
function isSame(ours: string, theirs: string): boolean {
  const [one = [], other = []] = [ours, theirs].map((text) => text.split(/~([^ !]+)/));
  const isNear = (part: string, at: number): boolean =>
    Math.abs(Number(part) / Number(other[at]) - 1) <= 0.01;
  return (
    one.length === other.length &&
    one.every((part, at) => part === other[at] || (at % 2 === 1 && isNear(part, at)))
  );
}

export async function differencesFrom(
  given: MappedCase,
  recorded: readonly string[],
): Promise<(Exchange & { recorded: string })[]> {
  const shard = new LocalShard({ mapping: storedMapping(given.mapping), settings: given.settings });
  const search = ({ search_after: searchAfter, ...rest }: JsonObject): Page | undefined => {
    const result = shard.search({ ...rest, searchAfter });
    return result.kind === "hits" ? result : undefined;
  };
  try {
    const exchanges = await mappedTranscriptOf(given, {
      load() {
        const results = given.sources.map((source, at) => {
          if (at % 30 === 7) shard.seal();
          return shard.write(String(at), source).split(":")[0] ?? "";
        });
        return Promise.resolve({ results, mapping: shard.rules.mapping });
      },
      search: (bodies) => Promise.resolve(bodies.map(search)),
    });
    return exchanges
      .map((exchange, at) => ({ ...exchange, recorded: recorded[at] ?? "" }))
      .filter((one) => !isSame(one.response, one.recorded));
  } finally {
    shard.remove();
  }
}

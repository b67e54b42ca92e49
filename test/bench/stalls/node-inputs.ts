/** Large and malformed requests for each route of quidditch-node, and valid ones at its limits. */
import { commonParameters } from "../../../src/common/rest/parameters.js";
import type { Schema } from "../../../src/master/api/rest/schema.js";
import { routes, unsupportedPaths } from "../../../src/node/server/http/routes.js";
import * as searchLimits from "../../../src/node/search/limits.js";
import * as limits from "../../../src/node/server/limits.js";
import { type DescribedRoute, EncodedBody, type HttpRequest, type Input } from "./input.js";
import { largeIndex, scratch } from "./large-state.js";
import { routeInputs } from "./route-inputs.js";
import { itemsWithin, listOf, nested, recordOf, word } from "./shapes.js";

const object = (properties: Record<string, Schema> = {}): Schema => ({
  type: "object",
  properties,
});
const list = { type: "array" };
const query = object({ match: object(), terms: object(), bool: object({ should: list }) });

/** The routes of a node have no schemas. These name the places for large values, by path. */
const bodySchemas: readonly (readonly [RegExp, Schema])[] = [
  [/_update/, object({ doc: object() })],
  [/_mget/, object({ ids: list, docs: { ...list, items: object({ _id: { type: "string" } }) } })],
  [/_search/, object({ query, sort: list, search_after: list, _source: list })],
  [/_count/, object({ query })],
  [/_doc|_create|_bulk/, object()],
];

const ownRoutes = routes.map(({ methods, paths, parameters, permission }): DescribedRoute => {
  const takesBody = methods.some((method) => method === "POST" || method === "PUT");
  const schema = bodySchemas.find(([pattern]) => takesBody && pattern.test(paths[0] ?? ""))?.[1];
  const described = {
    methods: schema === undefined ? methods : methods.filter((method) => method !== "GET"),
    paths,
    permission: permission === "write_documents" ? "operate" : "read",
    parameters: [...parameters, ...Object.keys(commonParameters)],
    ...(schema && { body: { schema, required: true } }),
  };
  return described as DescribedRoute;
});

const otherRoutes = [
  ...["/health", "/livez", "/ready", "/metrics"],
  ...unsupportedPaths.map(([path]) => `/${path}`),
  // A master responds to this one.
  "/:index/_mapping",
].map((path): DescribedRoute => ({ methods: ["GET"], paths: [path], permission: "read" }));

/** A node may reject these with a status below 500, or with 501. */
export function generatedNodeInputs(): readonly Input[] {
  // The masters need this limit for reads that wait. A search would fail with it.
  const withoutLimit = ({ path, ...rest }: HttpRequest): HttpRequest => {
    return { ...rest, path: path.replace(/(?<=\?)timeout=1ms&?/, "") };
  };
  return routeInputs([...ownRoutes, ...otherRoutes]).map((input) => ({
    ...input,
    requests: () => (input.requests() as HttpRequest[]).map(withoutLimit),
  }));
}

/** The limits that depend on the memory of a node. */
export interface Sizes {
  readonly documentBytes: number;
  /** So many documents of `documentBytes` fit into a bulk request, and into a response. */
  readonly largeCount: number;
  readonly itemsCount: number;
}

const fullSizes: Sizes = {
  documentBytes: limits.sourceBytesMax - 100,
  largeCount: Math.floor(limits.bulkBytesMax / limits.sourceBytesMax) - 1,
  itemsCount: limits.bulkItemsMax,
};
/** The letter outside Latin-1 doubles the size of the text in memory. */
const padded = (bytes: number): string => `{"padding":"€${" ".repeat(bytes - 20)}"}`;
const raw = (text: string): EncodedBody => new EncodedBody("json", Buffer.from(text));
const bulk = (index: string, count: number, item: (at: number) => string): HttpRequest => ({
  method: "POST",
  path: `/${index}/_bulk`,
  body: raw(listOf(count, item).join("")),
});
const indexed = (id: string, source: string): string => `{"index":{"_id":"${id}"}}\n${source}\n`;
const post = (path: string, body: object): HttpRequest => ({ method: "POST", path, body });

export const largeIndexShardsCount = 12;
/** The indices must map this field as a number. */
export const numberField = "mapped_number";

/** Stores `count` documents of the maximum size. The reads at the limits need them. */
export function largeDocuments({ documentBytes, largeCount }: Sizes = fullSizes): HttpRequest {
  return bulk(largeIndex, largeCount, (at) => indexed(word(at), padded(documentBytes)));
}

/** Each has a response with large documents. */
export function largeReads({ largeCount }: Sizes = fullSizes): Record<string, () => HttpRequest> {
  return {
    "the largest document": () => ({ method: "GET", path: `/${largeIndex}/_doc/${word(0)}` }),
    "the largest _mget": () => post(`/${largeIndex}/_mget`, { ids: listOf(largeCount, word) }),
    "the largest hits": () => post(`/${largeIndex}/_search`, { size: largeCount }),
  };
}

const documentsOf = ({ documentBytes }: Sizes): Record<string, () => object> => ({
  numbers: () => ({ a: itemsWithin(documentBytes, () => 1) }),
  strings: () => ({ a: itemsWithin(documentBytes, word) }),
  objects: () => ({ a: itemsWithin(documentBytes, () => ({})) }),
  // A number with many digits selects the parser that keeps them.
  "numeric keys": () => ({
    b: 2 ** 62,
    a: itemsWithin(documentBytes - 30, () => ({ 1000: null })),
  }),
  "nested numeric keys": () => ({
    a: itemsWithin(documentBytes, () => nested(18, null, (inner) => ({ 34: inner }))),
  }),
  "long names": () => ({
    [`${"a.".repeat(searchLimits.fieldNameLengthMax / 2 - 10)}a`]: itemsWithin(
      documentBytes - 1000,
      () => ({ b: null }),
    ),
  }),
  words: () => ({ a: listOf(documentBytes / 6, word).join(" ") }),
  fields: () => recordOf(searchLimits.documentFieldsMax, (at) => [word(at), word(at)]),
  levels: () => {
    const deep = nested(
      limits.sourceLevelsMax - 3,
      listOf(Math.floor(documentBytes / 10), () => 1),
      (a) => ({ a }),
    );
    return deep as object;
  },
});

const writesOf = (sizes: Sizes): Record<string, () => HttpRequest> => ({
  "the largest bulk request": () => largeDocuments(sizes),
  "the most actions": () => bulk(scratch, sizes.itemsCount, () => '{"index":{}}\n{}\n'),
  "the most actions with the most bytes": () =>
    bulk(scratch, sizes.itemsCount, (at) => indexed(word(at), padded(490))),
  "the most invalid actions with long IDs": () =>
    bulk(scratch, sizes.itemsCount, (at) => indexed(word(at).padEnd(490, "x"), "{")),
  "the longest action lines": () =>
    bulk(scratch, 6000, () => `${'{"delete":{"_id":"a"}}'.padEnd(limits.actionBytesMax)}\n`),
  "the largest updates": () =>
    bulk(largeIndex, sizes.largeCount, (at) => {
      return `{"update":{"_id":"${word(at)}"}}\n{"doc":${padded(sizes.documentBytes - 10)}}\n`;
    }),
});

const searches: Readonly<Record<string, () => HttpRequest>> = {
  "the most hits": () => post(`/${scratch}/_search`, { size: searchLimits.hitsMax, sort: "_id" }),
  "the most IDs": () => post(`/${scratch}/_mget`, { ids: listOf(limits.multiGetItemsMax, word) }),
  "the most values in a query": () =>
    post(`/${largeIndex},${scratch}/_search`, {
      size: 0,
      // In a field without a mapping, each value would also count as a word.
      query: { terms: { [numberField]: listOf(searchLimits.queryValuesMax - 100, (at) => at) } },
    }),
  "the most clauses": () => {
    // One `bool` combines at most 500 clauses.
    const some = listOf(searchLimits.clausesMax / 4 - 2, (at) => ({ ids: { values: [word(at)] } }));
    const should = listOf(4, () => ({ bool: { should: some } }));
    return post("/_count", { query: { bool: { should } } });
  },
  "the longest query": () =>
    post("/_count", { query: { term: { n: "a".repeat(limits.bodyBytesMax - 100) } } }),
};

/** The common parameters that change how a node builds its response. */
export const formatQueries: readonly string[] = [
  "pretty&human&error_trace",
  "filter_path=**._id,-**.x",
];

/** A node must accept these, or respond with 429. They must be sent in this order. */
export function nodeLimitInputs(sizes: Sizes = fullSizes): readonly Input[] {
  const inputOf = (name: string, requests: () => readonly HttpRequest[]): Input => {
    return { target: "limits", name, isChange: true, isValid: true, requests };
  };
  const formatted = (request: HttpRequest): HttpRequest[] =>
    formatQueries.map((text) => ({ ...request, path: `${request.path}?${text}` }));
  return [
    ...Object.entries({ ...writesOf(sizes), ...largeReads(sizes), ...searches }).map(
      ([name, build]) =>
        inputOf(name, () => {
          const request = build();
          return [request, ...formatted(request)];
        }),
    ),
    ...Object.entries(documentsOf(sizes)).map(([name, build]) =>
      inputOf(`a document with the most ${name}`, () => {
        const id = encodeURIComponent(name);
        const path = `/${scratch}/_doc/${id}`;
        return [
          { method: "PUT", path, body: build() },
          post(`/${scratch}/_update/${id}`, { doc: { a: undefined, k0: 1 } }),
          ...formatted({ method: "GET", path }),
          { method: "GET", path: `${path}?_source_excludes=*.b` },
          { method: "DELETE", path },
        ];
      }),
    ),
  ];
}

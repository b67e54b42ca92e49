/** Valid requests for each route, with a given name in the path and in the body. */
import { jsonLines } from "../../support/node/http-requests.js";
import type { Request } from "./scene.js";

const line = { "@timestamp": "2026-03-14T09:30:00Z", note: "new" };
const all = { match_all: {} };

/** The first matching entry returns the bodies of a route. */
const bodies: readonly (readonly [RegExp, (name: string) => readonly unknown[]])[] = [
  [/^(GET|HEAD|DELETE) /, () => [undefined]],
  [/_bulk$/, (name) => [bulkOf(name)]],
  [/_msearch$/, (index) => [jsonLines([{ index }, {}, {}, {}, { index: [index] }, {}])]],
  [/_mget$/, (name) => [{ docs: [{ _index: name, _id: "1" }] }, { ids: ["1"] }]],
  [/_search$/, searchesOf],
  [/_(doc|create)\b/, () => [line]],
  [/_update\//, () => [{ doc: line, doc_as_upsert: true, _source: true }]],
  [/_by_query$/, () => [{ query: all }]],
  [/_reindex$/, (name) => [copy(name, "shop-copy"), copy("shop-a", name)]],
  [/_field_caps$/, () => [{ fields: ["*"] }]],
  [/_analyze$/, () => [{ text: "a", field: "note" }]],
  [/_settings$/, () => [{ refresh_interval: "7s" }]],
  [/_mappings?$/, () => [{ properties: { added: { type: "long" } } }]],
  [/^POST \/_aliases$/, aliasActionsOf],
  [/_alias(es)?$/, (name) => [aliasOf(name, "shop-new"), aliasOf("shop-a", name)]],
  [/^\w+ \/_alias(es)?\/:\w+$/, (index) => [{ index }, { index: "shop-a" }]],
  [/_alias(es)?\//, (name) => [undefined, aliasOf(name, "shop-new"), aliasOf("shop-a", name)]],
  [/_rollover|^PUT \/:\w+$/, (name) => [undefined, { aliases: { [name]: {} } }]],
  [/./, () => [undefined]],
];

const fixedParameters: Readonly<Record<string, string>> = {
  id: "1",
  task_id: "n1:1",
  fields: "*",
  block: "write",
};

/** @param route Has parameters, such as `GET /:index/_doc/:id`. */
export function requestsFor(route: string, name: string): Request[] {
  const contents = bodies.find(([pattern]) => pattern.test(route))?.[1](name) ?? [];
  const query = queryOf(route);
  return pathsOf(route, name).flatMap((path) =>
    contents.map((body) => ({ route: path + query, body })),
  );
}

/** With two names in a path, each one is also combined with an allowed one. */
function pathsOf(route: string, name: string): string[] {
  const encoded = encodeURIComponent(name);
  const withNames = (...names: string[]): string =>
    route.replaceAll(/:(\w+)/g, (_, parameter: string) =>
      /^(index|indices|name|alias|newIndex)$/.test(parameter)
        ? (names.shift() ?? "")
        : (fixedParameters[parameter] ?? "_all"),
    );
  const first = route.includes("_rollover") ? "shop-all" : "shop-a";
  const paths = [
    withNames(encoded, encoded),
    withNames(encoded, "shop-new"),
    withNames(first, encoded),
  ];
  return [...new Set(paths)];
}

function queryOf(route: string): string {
  if (/^POST .*point_in_time$/.test(route)) return "?keep_alive=1s";
  if (route.includes("_cluster/health")) return "?level=shards&timeout=0s";
  if (/^\w+ (\/:\w+)?\/_stats/.test(route)) return "?level=shards";
  if (/^(GET|HEAD) .*_field_caps/.test(route)) return "?fields=*";
  return route.includes("_validate") ? "?explain&q=*" : "";
}

function bulkOf(name: string): string {
  const [target, fresh] = [{ _index: name, _id: "1" }, { _index: name }];
  const changes = [{ update: target }, { doc: line }, { index: target }, line];
  return jsonLines([{ create: fresh }, line, { create: {} }, line, ...changes, { delete: target }]);
}

function searchesOf(name: string): unknown[] {
  const lookup = { index: name, id: "1", path: "note" };
  return [
    { size: 100, fields: ["*"], aggs: { indices: { terms: { field: "_index" } } } },
    { query: { terms: { note: lookup } } },
    { indices_boost: [{ [name]: 2 }] },
  ];
}

function copy(source: string, destination: string): object {
  return { source: { index: source }, dest: { index: destination } };
}

function aliasOf(index: string, alias: string): object {
  return { index, alias };
}

function aliasActionsOf(name: string): unknown[] {
  return [
    { add: aliasOf(name, "shop-new") },
    { add: aliasOf("shop-a", name) },
    { remove: aliasOf(name, "*") },
    { remove: aliasOf("*", name) },
    { remove_index: { index: name } },
  ].map((action) => ({ actions: [action] }));
}

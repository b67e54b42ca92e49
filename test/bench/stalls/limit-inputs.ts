/**
 * Hand-written inputs at the limits. Generated inputs are often rejected by the first check, while
 * these reach the later checks and the state machine.
 */
import { randomUUID } from "node:crypto";

import {
  indexNamesPerRequestMax,
  nodesPerRequestMax,
  planAssumptionsMax,
  rerouteCommandsMax,
  settingGroupsCountMax,
  shardsPerRequestMax,
  templateListCountMax,
} from "../../../src/master/api/limits.js";
import type { MethodName } from "../../../src/common/net/protocol/methods.js";
import { limits } from "../../../src/common/model/limits.js";
import { grpcRequest, isChangeMethod } from "./grpc-methods.js";
import type { HttpRequest, Input, Request } from "./input.js";
import {
  allocationKey,
  bodyBytes,
  dataNodeName,
  dataNodesCount,
  indexName,
  indicesCount,
  largeIndex,
  manyAliases,
  manySettings,
  mappingWith,
  post,
  put,
  remove,
  scratch,
  scratchAlias,
  settingsCount,
  templatesCount,
} from "./large-state.js";
import { itemsWithin, listOf, membersWithin, nested, recordOf, word } from "./shapes.js";

const fieldsCount = limits.mappingFieldsCountMax;
/** A command contains its JSON as a text, in which each quotation mark takes two bytes. */
const storedBytes = Math.floor(bodyBytes * 0.7);
/** A change of thousands of indices can take longer than the default timeout. */
const longTimeout = "cluster_manager_timeout=60s";
const newIndex = `${scratch}-new`;

function fields(count: number, field: (position: number) => readonly [string, object]): object {
  return { properties: recordOf(count, field) };
}

const mappings: Readonly<Record<string, () => object>> = {
  "most fields": () => mappingWith(fieldsCount),
  "deepest fields": () => {
    const depth = limits.mappingDepthMax;
    const deep = nested(depth - 1, { type: "long" }, (a) => ({ properties: { a } })) as object;
    return fields(fieldsCount / depth, (at) => [word(at), deep]);
  },
  "dotted fields": () => fields(fieldsCount - 1, (at) => [`a.${word(at)}`, { type: "long" }]),
  "multi-fields": () =>
    fields(fieldsCount / 2, (at) => [
      word(at),
      { type: "text", fields: { a: { type: "keyword" } } },
    ]),
  "field aliases": () =>
    fields(fieldsCount, (at) => [
      word(at),
      at === 0 ? { type: "long" } : { type: "alias", path: word(0) },
    ]),
  "date formats": () =>
    fields(fieldsCount, (at) => [
      word(at),
      { type: "date", format: "yyyy-MM-dd HH:mm||epoch_millis" },
    ]),
  "dynamic templates": () => ({
    dynamic_templates: itemsWithin(storedBytes, (at) => ({
      [word(at)]: { match: `${word(at)}*`, mapping: { type: "keyword" } },
    })),
  }),
  "many keys in _meta": () => ({ _meta: membersWithin(storedBytes, (at) => [word(at), 1]) }),
  "long list in _meta": () => ({ _meta: { list: itemsWithin(storedBytes, (at) => at) } }),
};

function termsFilter(bytes: number): object {
  return { terms: { a: itemsWithin(bytes - 100, word) } };
}

function clausesFilter(bytes: number): object {
  return { bool: { should: itemsWithin(bytes - 100, (at) => ({ term: { [word(at)]: at } })) } };
}

/** Settings, mappings and aliases of an index or a template. */
const indexParts: Readonly<Record<string, () => object>> = {
  ...Object.fromEntries(
    Object.entries(mappings).map(([name, build]) => [name, () => ({ mappings: build() })]),
  ),
  "most settings": () => ({ settings: manySettings() }),
  "longest list setting": () => ({
    settings: { "index.query.default_field": itemsWithin(limits.settingValueLengthMax, word) },
  }),
  "fields with custom analyzers": () => ({
    settings: manySettings(),
    mappings: fields(fieldsCount, (at) => [
      word(at),
      { type: "text", analyzer: word(at % settingsCount) },
    ]),
  }),
  "most aliases": () => ({ aliases: manyAliases(scratch) }),
  "longest filter": () => ({
    aliases: { [`${scratch}-a`]: { filter: clausesFilter(limits.aliasFilterLengthMax) } },
  }),
};

function valid(target: string, name: string, requests: () => readonly Request[]): Input {
  return { target, name, isChange: !target.startsWith("GET "), isValid: true, requests };
}

function get(path: string): HttpRequest {
  return { method: "GET", path };
}

function* indexInputs(): Generator<Input, undefined> {
  const patterns = { index_patterns: [`${scratch}-*`] };
  for (const [name, part] of Object.entries(indexParts)) {
    yield valid("PUT /:index", name, () => [put(`/${newIndex}`, part()), get(`/${newIndex}`)]);
    yield valid("PUT /_index_template/:name", name, () => [
      put(`/_index_template/${scratch}`, { ...patterns, template: part() }),
      get(`/_index_template/${scratch}`),
      post(`/_index_template/_simulate_index/${newIndex}`),
      put(`/${newIndex}`),
    ]);
    yield valid("PUT /_component_template/:name", `${name}, used twice`, () => [
      put(`/_component_template/${scratch}`, { template: part() }),
      put(`/_index_template/${scratch}`, { ...patterns, composed_of: [scratch, scratch] }),
      put(`/${newIndex}`),
    ]);
    yield valid("PUT /_template/:name", name, () => [
      put(`/_template/${scratch}`, { ...patterns, ...part() }),
      put(`/${newIndex}`),
    ]);
  }
  for (const [name, mapping] of Object.entries(mappings)) {
    yield valid("PUT /:index/_mapping", `${name}, twice`, () => {
      const request = put(`/${scratch}/_mapping`, mapping());
      return [request, request, get(`/${scratch}/_mapping/field/*?include_defaults`)];
    });
  }
  yield valid("PUT /:index", "most shards", () => {
    const settings = {
      number_of_shards: limits.shardsPerIndexCountMax,
      number_of_replicas: limits.replicasPerShardCountMax,
    };
    // The copies are assigned, so each attempt needs another name.
    const name = `${scratch}-${randomUUID()}`;
    return [
      put("/_cluster/settings", { persistent: { [allocationKey]: null } }),
      put(`/${name}`, { settings }),
      get(`/_cluster/state/_all/${name}`),
    ];
  });
  yield valid("PUT /:index", "many legacy templates", () => [put("/legacy-new")]);
  yield valid("POST /:index/_rollover", "most fields", () => [
    post(`/${scratchAlias}/_rollover/${newIndex}`, { mappings: mappingWith(fieldsCount) }),
  ]);
  yield valid("PUT /_index_template/:name", "many components", () => {
    const names = listOf(templatesCount, (at) => `part-${String(at)}`);
    return [
      put(`/_index_template/${scratch}`, { ...patterns, composed_of: names }),
      put(`/${newIndex}`),
    ];
  });
  yield valid("PUT /_index_template/:name", "many patterns", () => {
    const many = listOf(templateListCountMax, (at) => `${scratch}-${word(at)}*`);
    return [put(`/_index_template/${scratch}`, { index_patterns: many }), put(`/${newIndex}`)];
  });
  return undefined;
}

function aliasActions(...actions: readonly object[]): HttpRequest {
  return post("/_aliases", { actions });
}

function clusterSettings(value: string): Record<string, string> {
  return recordOf(settingsCount, (at) => [`cluster.metadata.${word(at)}`, value]);
}

const longValue = "a".repeat(bodyBytes / limits.settingsCountMax - 50);

const changeInputs: readonly Input[] = [
  valid("POST /_aliases", "one alias on all indices", () => [
    aliasActions({ add: { index: "index-*", alias: `${scratch}-a` } }),
    aliasActions({ remove: { index: "index-*", alias: `${scratch}-a` } }),
  ]),
  valid("POST /_aliases", "most aliases on one index", () => [
    aliasActions(
      ...Object.keys(manyAliases(scratch))
        .slice(1)
        .map((alias) => ({ add: { index: scratch, alias } })),
    ),
    aliasActions({ remove: { index: scratch, alias: "*" } }),
  ]),
  valid("POST /_aliases", "longest filter", () => {
    const filter = termsFilter(limits.aliasFilterLengthMax - 100);
    return [aliasActions({ add: { index: scratch, alias: `${scratch}-a`, filter } })];
  }),
  valid("PUT /_settings", "most settings", () => [
    post(`/${scratch}/_close`),
    put(`/${scratch}/_settings`, manySettings()),
  ]),
  valid("PUT /_settings", "most empty objects", () => [
    put(`/${scratch}/_settings`, {
      ...recordOf(settingGroupsCountMax - 1, (at) => [word(at), {}]),
      refresh_interval: "5s",
    }),
  ]),
  valid("PUT /_settings", "all indices", () =>
    ["5s", null].map((value) =>
      put(`/index-*/_settings?${longTimeout}`, { "index.refresh_interval": value }),
    ),
  ),
  valid("PUT /:index/_mapping", "last possible field", () => [
    put(`/${scratch}/_mapping`, mappingWith(fieldsCount - 1)),
    put(`/${scratch}/_mapping`, mappingWith(1, "last")),
  ]),
  valid("PUT /:index/_mapping", "all indices", () => [
    put(`/index-*/_mapping?${longTimeout}`, mappingWith(51)),
  ]),
  valid("POST /:index/_close", "all indices", () => [
    post(`/index-*/_close?${longTimeout}`),
    post(`/index-*/_open?${longTimeout}`),
  ]),
  valid("PUT /_cluster/settings", "most settings", () => [
    put("/_cluster/settings", { persistent: clusterSettings(longValue) }),
    get("/_cluster/settings?include_defaults"),
  ]),
  valid("PUT /_cluster/settings", "longest filter", () => {
    const names = listOf(limits.settingValueLengthMax / 8, (at) => `*${word(at)}*`).join(",");
    const persistent = { "cluster.routing.allocation.exclude._name": names };
    return [put("/_cluster/settings", { persistent }), put(`/${newIndex}`)];
  }),
  valid("GET /_cat/shards", "sorted rows", () => [
    get("/_cat/shards/index-*?s=node,index:desc&h=*"),
  ]),
  valid("GET /_cat/indices", "sorted rows", () => [get("/_cat/indices?s=health,index:desc&h=*")]),
  {
    target: "POST /_cluster/reroute",
    name: "most commands",
    isChange: true,
    requests: () => {
      const commands = listOf(rerouteCommandsMax, (at) => ({
        move: {
          index: indexName(at),
          shard: 0,
          from_node: dataNodeName(0),
          to_node: dataNodeName(1),
        },
      }));
      return [post("/_cluster/reroute?dry_run&explain", { commands })];
    },
  },
];

function call(method: MethodName, name: string, request: () => object): Input {
  const requests = (): readonly Request[] => [grpcRequest(method, request())];
  return { target: method, name, isChange: isChangeMethod(method), requests };
}

function validCall(method: MethodName, name: string, request: () => object): Input {
  return { ...call(method, name, request), isValid: true };
}

function indexNames(): readonly string[] {
  return listOf(indexNamesPerRequestMax, (at) => indexName(at % indicesCount));
}

function settingChanges(): object {
  const changes = Object.entries(clusterSettings(longValue)).map(([key, value]) => ({
    key,
    value,
  }));
  return { changes, expires_in_ms: 60_000 };
}

function grpcIndex(): object {
  return {
    index_name: newIndex,
    settings: { number_of_shards: 1, custom: manySettings() },
    mappings: recordOf(fieldsCount, (at) => [word(at), { type: "keyword", index: true }]),
  };
}

const callInputs: readonly Input[] = [
  validCall("CreateIndex", "most fields and settings", grpcIndex),
  validCall("CreateIndex", "most aliases", () => ({
    index_name: newIndex,
    settings: { number_of_shards: 1 },
    aliases: Object.fromEntries(Object.keys(manyAliases(scratch)).map((name) => [name, ""])),
  })),
  call("AdoptIndex", "most fields and settings", () => ({ ...grpcIndex(), dry_run: true })),
  call("UpdateIndexSettings", "most settings", () => ({ ...grpcIndex(), index_name: scratch })),
  validCall("GetIndexMetadata", "largest index", () => ({ index_name: largeIndex })),
  call("GetClusterState", "most names", () => ({
    ...{ include_indices: true, include_routing: true, include_copies: true, page_token: "" },
    index_names: indexNames(),
  })),
  call("ListIndices", "most names", () => ({ index_names: indexNames() })),
  call("RebalanceShards", "most names", () => ({ index_names: indexNames(), dry_run: true })),
  validCall("UpdateClusterSettings", "most settings", settingChanges),
  call("SetExpiringSettings", "most settings", settingChanges),
  call("SafeToRestart", "most nodes", () => ({
    node_ids: listOf(nodesPerRequestMax, (at) => dataNodeName(at % dataNodesCount)),
  })),
  call("RetryFailed", "most shards", () => ({
    shards: listOf(shardsPerRequestMax, (at) => ({ index_name: indexName(at % indicesCount) })),
  })),
  call("Reroute", "most commands", () => ({
    dry_run: true,
    commands: listOf(rerouteCommandsMax, (at) => ({
      move: { index_name: indexName(at), from_node: dataNodeName(0), to_node: dataNodeName(1) },
    })),
  })),
  validCall("PlanAllocation", "most assumptions", () => ({
    hypothetical: {
      drain: [dataNodeName(0)],
      index_settings: listOf(planAssumptionsMax, (at) => ({
        index_name: indexName(at),
        key: "index.number_of_replicas",
        value: "2",
      })),
    },
  })),
];

export function limitInputs(): readonly Input[] {
  return [...indexInputs(), ...changeInputs, ...callInputs];
}

/** Deletes most of the state, so it must be the last input. */
export const finalInput: Input = valid("DELETE /:index", "all indices", () => [
  remove(`/index-*?${longTimeout}`),
]);

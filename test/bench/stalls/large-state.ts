/**
 * The cluster state in which the stalls benchmark runs. Inputs read all of it, but they change only
 * objects whose names begin with `scratch`, or they revert their changes.
 */
import { httpBodyBytesMax } from "../../../src/common/rest/limits.js";
import { limits } from "../../../src/common/model/limits.js";
import type { HttpRequest } from "./input.js";
import { listOf, recordOf, word } from "./shapes.js";

export const indicesCount = 5_000;
export const dataNodesCount = 10;
/** Number of templates of each of the three kinds. */
export const templatesCount = 300;
/** An index with the maximum number of fields, settings and aliases. */
export const largeIndex = "large";
export const scratch = "scratch";
export const scratchAlias = "scratch-alias";
/** Leaves space for the settings that the masters add. */
export const settingsCount: number = limits.settingsCountMax - 10;
/** Leaves space for the JSON around a value. */
export const bodyBytes: number = httpBodyBytesMax - 4_096;

export function indexName(position: number): string {
  return `index-${String(position)}`;
}

export function dataNodeName(position: number): string {
  return `data-${String(position)}`;
}

export function mappingWith(fieldsCount: number, prefix = "field"): object {
  const field = { type: "keyword", ignore_above: 256, null_value: "none", store: true };
  return { properties: recordOf(fieldsCount, (at) => [`${prefix}_${word(at)}`, field]) };
}

export function manySettings(value = "standard"): Record<string, string> {
  return recordOf(settingsCount, (at) => [`index.analysis.analyzer.${word(at)}.type`, value]);
}

export function manyAliases(prefix: string): Record<string, object> {
  return recordOf(limits.aliasesPerIndexCountMax, (at) => [`${prefix}-${word(at)}`, {}]);
}

export function put(path: string, body?: object): HttpRequest {
  return { method: "PUT", path, body };
}

export function post(path: string, body?: object): HttpRequest {
  return { method: "POST", path, body };
}

export function remove(path: string): HttpRequest {
  return { method: "DELETE", path };
}

export const allocationKey = "cluster.routing.allocation.enable";

function indexCreations(): HttpRequest[] {
  return listOf(indicesCount, (at) => put(`/${indexName(at)}?wait_for_active_shards=0`));
}

/** Requests that build the state. The requests of one list can be sent at the same time. */
export function largeStateRequests(): readonly (readonly HttpRequest[])[] {
  const template = {
    settings: { number_of_shards: 1, number_of_replicas: 0 },
    mappings: mappingWith(50),
    aliases: { everything: {}, "{index}-alias": { filter: { term: { field_k0: "a" } } } },
  };
  const mappings = mappingWith(100);
  return [
    [put("/_index_template/indices", { index_patterns: ["index-*"], template })],
    indexCreations(),
    [
      put(`/${largeIndex}`, {
        settings: { ...manySettings(), number_of_replicas: 0 },
        mappings: mappingWith(limits.mappingFieldsCountMax),
      }),
    ],
    [post("/_aliases", { actions: [{ add: largeAliases() }] })],
    listOf(templatesCount, (at) =>
      put(`/_component_template/part-${String(at)}`, { template: { mappings } }),
    ),
    listOf(templatesCount, (at) =>
      put(`/_index_template/template-${String(at)}`, {
        index_patterns: [`logs-${String(at)}-*`],
        composed_of: [`part-${String(at)}`],
      }),
    ),
    listOf(templatesCount, (at) =>
      put(`/_template/legacy-${String(at)}`, { index_patterns: ["legacy-*"], order: at, mappings }),
    ),
  ];
}

function largeAliases(): object {
  return { index: largeIndex, aliases: Object.keys(manyAliases(largeIndex)) };
}

/** Requests that revert the changes of an input. The last one creates the index `scratch`. */
export function scratchResets(): readonly HttpRequest[] {
  const none = { "*": null };
  return [
    put(`/${scratch}*/_settings?allow_no_indices=true`, { "index.blocks.*": null }),
    remove(`/${scratch}*,legacy-*`),
    ...["_index_template", "_component_template", "_template"].map((kind) =>
      remove(`/${kind}/${scratch}*`),
    ),
    // A data node that had a copy of a deleted index accepts no new index with the same name.
    put("/_cluster/settings", {
      persistent: { ...none, [allocationKey]: "none" },
      transient: none,
    }),
    put(`/${scratch}?wait_for_active_shards=0`, {
      settings: { number_of_replicas: 0 },
      aliases: { [scratchAlias]: {} },
    }),
  ];
}

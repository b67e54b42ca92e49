/** The indices, aliases and templates with which each sequence starts. */
import { mapping } from "../shard/cases.js";
import type { SequenceClient } from "./sequence-client.js";

const flagged = { filter: { term: { flag: true } } };
const small = { filter: { range: { int: { lt: 2 } } } };

/** Exactly the indices with `many` in their names have several shards. */
const indices: Readonly<Record<string, { settings?: object; aliases?: object }>> = {
  "d-one": { aliases: { "a-one": {}, "a-both": {}, "a-flag": flagged, "a-write": {} } },
  "d-many": {
    settings: { number_of_shards: 3 },
    aliases: {
      "a-both": {},
      "a-flag": flagged,
      "a-small": small,
      "a-write": { is_write_index: true },
    },
  },
  // OpenSearch ignores the filter of a hidden alias that a pattern selects, so this one has none.
  "d-hidden": {
    settings: { hidden: true },
    aliases: { "a-hidden": { is_hidden: true } },
  },
  "d-guarded": {
    settings: { max_result_window: 500 },
    aliases: { "a-read": { is_write_index: false }, "a-guarded": {} },
  },
  "d-closed": { aliases: { "a-closed": {} } },
};

export async function createIndices(client: SequenceClient): Promise<void> {
  const common = { number_of_shards: 1, number_of_replicas: 0 };
  for (const [name, { settings, aliases }] of Object.entries(indices)) {
    const body = { settings: { ...common, ...settings }, aliases, mappings: mapping };
    await client.prepare(`PUT /${name}`, body);
  }
  await client.prepare("POST /d-closed/_close");
  await client.prepare("PUT /_index_template/d-new", {
    index_patterns: ["d-new*"],
    template: { settings: common, mappings: mapping, aliases: { "a-new": flagged } },
  });
}

export async function deleteIndices(client: SequenceClient): Promise<void> {
  await setBlock(client, "none");
  await setAutoCreation(client, null);
  await client.prepare("DELETE /d-*?expand_wildcards=all");
  await client.prepare("DELETE /_index_template/d-new");
}

export const blocks: readonly string[] = ["read", "write", "read_only"];

/** Removes the other blocks of `d-guarded`. */
export async function setBlock(client: SequenceClient, block: string): Promise<void> {
  const settings = blocks.map((name) => [`index.blocks.${name}`, name === block] as const);
  await client.prepare("PUT /d-guarded/_settings", { "index.blocks.read_only": false });
  await client.prepare("PUT /d-guarded/_settings", Object.fromEntries(settings));
}

export function setAutoCreation(client: SequenceClient, value: string | null): Promise<void> {
  const persistent = { "action.auto_create_index": value };
  return client.prepare("PUT /_cluster/settings", { persistent });
}

/** Only OpenSearch needs this before a search. */
export function refresh(client: SequenceClient): Promise<void> {
  return client.prepare("POST /d-*/_refresh?expand_wildcards=open,hidden");
}

/** The data of the dashboard's pages for one index and for one of its shards. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { entriesOf } from "../../../common/base/large-json.js";
import { sortedBy, sortedStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { shortened } from "../../../common/base/text.js";
import type { ExplainShardResponse__Output } from "../../../common/generated/quidditch/master/ExplainShardResponse.js";
import { whyUnassigned } from "../../state/health.js";
import { markOf, withMark } from "../../state/mappings/guess-marks.js";
import { mappingTreeSteps, propertiesOf, typeOf } from "../../state/mappings/mapping.js";
import type { IndexRecord, ShardRecord, UnassignedCopy } from "../../../common/model/model.js";
import type { KnownStats } from "../rest/stats.js";
import { settingsOf } from "../timeline/state-events.js";
import { aliasesListedMax, valueLengthMax } from "./limits.js";
import { reasonText, toCell, toIndexRow } from "./lists.js";
import { type ListSelection, pageOf, type Rows } from "./paging.js";
import type { Explanation, FieldRow, IndexDetails, NamedValue, WaitingCopy } from "./responses.js";

export function indexDetails(
  index: IndexRecord,
  known: KnownStats,
): Omit<IndexDetails, "nowMs" | "findings" | "searchPage"> {
  const { stream, lifecycle } = index;
  const aliases = sortedStrings(Object.keys(index.aliases)).filter((name) => name !== stream?.name);
  const settings = sortedBy(settingsOf(index), ([name]) => name);
  return {
    ...toIndexRow(index, known),
    createdAtMs: index.createdAtMs,
    replicasCount: index.settings.numberOfReplicas,
    settings: settings.map(([name, value]) => ({ name, value: shortened(value, valueLengthMax) })),
    aliases: aliases.slice(0, aliasesListedMax).map((name) => aliasOf(index, name)),
    aliasesCount: aliases.length,
    ...(stream && { stream: stream.name }),
    ...(lifecycle && { lifecycle: { policy: lifecycle.policy, state: lifecycle.state } }),
  };
}

function aliasOf({ aliases, aliasOptions = {} }: IndexRecord, name: string): NamedValue {
  const options = Object.hasOwn(aliasOptions, name) ? aliasOptions[name] : undefined;
  const filter = aliases[name] ?? "";
  const details = [
    options?.isWriteIndex === true && "receives the writes",
    options?.isHidden === true && "hidden",
    options?.indexRouting !== undefined && `index routing ${options.indexRouting}`,
    options?.searchRouting !== undefined && `search routing ${options.searchRouting}`,
    filter !== "" && `filter ${filter}`,
  ];
  return { name, value: shortened(details.filter(Boolean).join(", "), valueLengthMax) };
}

const structuralKeys: readonly string[] = ["type", "properties", "fields"];

function* childrenOf(parent: JsonObject): Generator<readonly [string, JsonObject], void> {
  yield* entriesOf(propertiesOf(parent));
  const { fields } = parent;
  if (!isJsonObject(fields)) return;
  for (const [name, field] of entriesOf(fields)) if (isJsonObject(field)) yield [name, field];
}

/** Lists each field of the mapping before its subfields and multi-fields. */
export function* fieldPage(
  index: IndexRecord,
  { from, find }: ListSelection,
): Steps<Rows<FieldRow>> {
  const found: (readonly [path: string, field: JsonObject, isGuessed: boolean])[] = [];
  function* collect(parent: JsonObject, prefix: string): Steps<void> {
    for (const [name, field] of childrenOf(parent)) {
      const path = `${prefix}${name}`;
      // A multi-field uses the mark of its parent.
      const isGuessed = markOf(parent["fields"] === undefined ? field : parent) !== undefined;
      if (path.includes(find)) found.push([path, field, isGuessed]);
      yield;
      yield* collect(field, `${path}.`);
    }
  }
  yield* collect(yield* mappingTreeSteps(index.mappings), "");
  return pageOf(found, from, ([name, field, isGuessed]): FieldRow => {
    const parameters = Object.entries(withMark(field, undefined));
    const others = parameters.filter(([key]) => !structuralKeys.includes(key));
    const value = others.map(([key, one]) => `${key}: ${JSON.stringify(one)}`).join(", ");
    const row = { name, type: typeOf(field), value: shortened(value, valueLengthMax) };
    return isGuessed ? { ...row, guess: markOf(field) === "mixed" ? "mixed" : "fits" } : row;
  });
}

/** `explained` is the leader's response, or the reason why there is none. */
export function explanationOf(
  shard: ShardRecord,
  explained: ExplainShardResponse__Output | string,
): Omit<Explanation, "nowMs"> {
  const response = typeof explained === "string" ? undefined : explained;
  const advice = response?.advice ?? null;
  const commands = (advice?.changes ?? []).map(({ command }) => command).filter(Boolean);
  return {
    copies: shard.copies.map((copy) => toCell(copy, shard)),
    unassigned: shard.copies
      .filter((copy) => copy.state === "UNASSIGNED")
      .map((copy) => toWaitingCopy(copy, response)),
    advice: advice && { text: advice.text, commands },
    problem: typeof explained === "string" ? explained : "",
  };
}

function toWaitingCopy(
  copy: UnassignedCopy,
  response: ExplainShardResponse__Output | undefined,
): WaitingCopy {
  const explained = response?.copies.find(({ slot }) => slot === copy.slot);
  const { nodes = [], next, nodes_omitted_count: omittedNodesCount = 0 } = explained ?? {};
  const target = next?.node_id ?? "";
  return {
    role: copy.role,
    reason: reasonText(copy),
    detail: whyUnassigned(copy),
    sinceMs: copy.sinceMs,
    next: next?.why?.text ?? (target && `it is about to be allocated on ${target}`),
    nodes: nodes.map(({ node_id: name, decision }) => ({ name, value: decision?.text ?? "" })),
    omittedNodesCount,
  };
}

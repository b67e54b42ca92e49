/**
 * The checks that keep data streams intact: only backing indices have the alias of their stream,
 * and a stream never loses its write index alone.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { shellWord } from "../../../common/base/text.js";
import { indexNamesOfAlias } from "../health.js";
import { limits } from "../../../common/model/limits.js";
import { indexLifecycleCodec } from "../../../common/model/index-lifecycle.js";
import { type ClusterState, hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { backingIndexName, backingPrefix } from "../../../common/model/stream.js";
import { rejection, type Rejection } from "../outcome.js";
import { storedValueProblem } from "../snapshots/snapshot-values.js";
import { indexNameProblem, integerProblem, invalid, wordProblem } from "../validation.js";
import { introducedBy, upgradeNeeded, type Versioned } from "../versions.js";
import { isStream } from "./streams.js";

type Marks = Pick<IndexRecord, "stream" | "lifecycle">;

export const streamsGate: (state: Versioned) => Rejection | undefined = introducedBy(
  "dataStreams",
  "a data stream",
);

/** Rejects an index with a stream or a policy while some members may not know these fields. */
export function marksGate(state: Versioned, { stream, lifecycle }: Marks): Rejection | undefined {
  return (
    (stream && streamsGate(state)) ??
    (lifecycle && upgradeNeeded(state, "lifecyclePolicies", "an index with a lifecycle policy"))
  );
}

export function marksProblem({ stream, lifecycle }: Marks): Rejection | undefined {
  const problem = lifecycle && storedValueProblem("lifecycle", indexLifecycleCodec, lifecycle);
  if (problem !== undefined || stream === undefined) return problem;
  return (
    streamNameProblem(stream.name) ??
    integerProblem("generation", stream.generation, { min: 1, max: limits.streamGenerationMax }) ??
    wordProblem("timestamp field", stream.timestampField, limits.mappingNameLengthMax) ??
    wordProblem("template name", stream.template, limits.templateNameLengthMax)
  );
}

export function streamNameProblem(name: string): Rejection | undefined {
  const problem =
    indexNameProblem("data stream", name) ?? indexNameProblem("index", backingIndexName(name, 1));
  if (problem !== undefined || !name.startsWith(backingPrefix)) return problem;
  return invalid(`data stream name [${name}]`, `must not start with [${backingPrefix}]`);
}

export function streamAliasProblem(state: ClusterState, alias: string): Rejection | undefined {
  if (!isStream(state, alias)) return undefined;
  const text = `[${alias}] is a data stream, not an alias; choose another name`;
  return rejection("invalid_argument", text, { alias });
}

/** Checks the names of an index that enters the state. */
export function streamConflict(
  state: ClusterState,
  { name, aliases, stream }: Pick<IndexRecord, "name" | "aliases" | "stream">,
): Rejection | undefined {
  if (isStream(state, name)) {
    const text = `index name [${name}] is the name of a data stream; choose another name`;
    return rejection("invalid_argument", text, { index: name });
  }
  const foreign = Object.keys(aliases).find((one) => one !== stream?.name && isStream(state, one));
  if (foreign !== undefined) return streamAliasProblem(state, foreign);
  if (stream === undefined || isStream(state, stream.name)) return undefined;
  const isIndex = state.indices.has(stream.name);
  if (!isIndex && indexNamesOfAlias(state, stream.name).length === 0) return undefined;
  const owner = isIndex ? "index" : "alias";
  const text =
    `data stream [${stream.name}] has the name of an ${owner}; ` +
    `remove that ${owner}, or choose another name`;
  return rejection("invalid_argument", text, { stream: stream.name });
}

export function streamWriterProblem(
  { name, stream, aliasOptions = {} }: IndexRecord,
  fate: "deleted" | "closed",
): Rejection | undefined {
  if (!stream || ownValue(aliasOptions, stream.name)?.isWriteIndex !== true) return undefined;
  const text =
    `index [${name}] is the write index for data stream [${stream.name}] and cannot be ${fate}; ` +
    `first start a new one: \`quidditch-admin stream rollover ${shellWord(stream.name)}\``;
  return rejection("invalid_argument", text, { index: name, stream: stream.name });
}

/**
 * Returns the engine kind of a new stream. All nodes of the kind must serve streams, because an
 * older one would take the stream for an alias. Among several kinds, the last name wins.
 */
export function streamEngine(state: ClusterState): { readonly engineKind: string } | Rejection {
  const nodes = state.nodes
    .sortedValues()
    .filter(({ nodeType, engineKind }) => nodeType === "data" && engineKind !== undefined);
  const older = nodes.filter((node) => !hasCapability(node, "data_streams"));
  const kinds = new Set(nodes.map(({ engineKind = "" }) => engineKind));
  for (const { engineKind = "" } of older) kinds.delete(engineKind);
  const engineKind = [...kinds].sort().at(-1);
  if (engineKind !== undefined) return { engineKind };
  const [first] = older;
  const text = first
    ? `node [${first.nodeId}] does not support data streams; ` +
      "upgrade it, or remove it from the cluster"
    : "no data node supports data streams; start a quidditch-node";
  return rejection("wrong_state", text, { capability: "data_streams" });
}

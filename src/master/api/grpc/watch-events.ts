/**
 * Encodes changes and snapshots of the cluster state as events of WatchClusterState, for watch.ts.
 * A "piece" is one encoded ClusterStateChange message, and the payload of an event is a
 * concatenation of pieces. All watchers share the events of a version.
 */
import type { Change, PastDelta, StateHead } from "../../state/changes.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  isRelocationTarget,
  type NodeRecord,
  type ShardRecord,
} from "../../../common/model/model.js";
import type { ClusterStateChange } from "../../../common/generated/quidditch/master/ClusterStateChange.js";
import type { _quidditch_master_ClusterStateEvent_EventType__Output as EventType } from "../../../common/generated/quidditch/master/ClusterStateEvent.js";
import { messages } from "../../../common/net/protocol/load.js";
import {
  differenceLengthMax,
  differencesCountMax,
  eventBytesTarget,
  watchedMappingBytesMax,
} from "../limits.js";
import { mappingBytes, mappingBytesMin } from "../operations/encoded-mappings.js";
import { fieldHead } from "../../../common/net/protocol/field-heads.js";
import { routingTableSteps } from "../operations/encoded-routing.js";
import { bytesOfMappings } from "../../state/mappings/shared-mappings.js";
import { toIndexMetadata, toNodeInfo, toShardRouting } from "../operations/convert.js";
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { optionsOf } from "../../state/commands/aliases.js";
import { clusterDefaults } from "../../state/settings/allocation-settings.js";
import type { Template } from "../../../common/model/template.js";
import { settingsInEffect } from "../../state/settings/transient-settings.js";
import { flatSettingsOf } from "../operations/flat-settings.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

/** A piece with a large mapping is encoded again when it is sent, so that it needs no memory. */
type Piece = Buffer | { readonly length: number; readonly encode: () => Buffer };

interface TypedPiece {
  readonly type: EventType;
  readonly piece: Piece;
}

/** Protobuf tag of field number 3: ClusterStateChange.indices. */
const indicesTag = 0x1a;
/** Protobuf tag of field number 4: ClusterStateChange.routing. */
const routingTag = 0x22;

/** Encodes events when they are needed. Undefined means that the next event needs another step. */
export type EventStream = Generator<Buffer | undefined, undefined>;

/** Partial encoding of a version, shared by all watchers that wait for it. */
interface Progress {
  /** Fills `groups`. Dropped at its end, because it keeps the states of the version in memory. */
  steps: Steps<void> | undefined;
  readonly groups: Map<EventType, Piece[]>;
  events: readonly Buffer[] | undefined;
}

/** The key is the `changes` array of a version, which all watchers share. */
const progressOf = new WeakMap<readonly Change[], Progress>();

/**
 * Returns the events for one version of the cluster state: one for each event type, or several if
 * one would exceed `eventBytesTarget`. A version without visible changes gets one empty BOOKMARK
 * event, so that clients learn its version number. Returns undefined as soon as `isTimeUp` returns
 * true. The next call then continues the work. Events with large mappings come from a generator.
 */
export function eventsOf(
  delta: PastDelta,
  isTimeUp: () => boolean,
): readonly Buffer[] | Generator<Buffer, undefined> | undefined {
  let progress = progressOf.get(delta.changes);
  if (progress === undefined) {
    const groups = new Map<EventType, Piece[]>();
    progress = { steps: addChanges(groups, delta), groups, events: undefined };
    progressOf.set(delta.changes, progress);
  }
  if (progress.events !== undefined) return progress.events;
  try {
    while (progress.steps !== undefined) {
      if (isTimeUp()) return undefined;
      if (progress.steps.next().done === true) progress.steps = undefined;
    }
  } catch (thrown) {
    // Otherwise the next watcher would take the incomplete groups for the whole version.
    progressOf.delete(delta.changes);
    throw thrown;
  }
  const events = encodeGroups(progress.groups, delta.after.version);
  if ([...progress.groups.values()].flat().some((piece) => "encode" in piece)) return events;
  progress.events = [...events];
  progress.groups.clear();
  return progress.events;
}

/**
 * Encodes each event of a snapshot when it is needed: first the cluster and its settings, then
 * nodes, then indices. Yields undefined where other work can run within a long event.
 */
export function* snapshotEvents(state: ClusterState): EventStream {
  const version = state.version;
  let pieces: Piece[] = [encodeChange(clusterChange(state))];
  let bytes = pieces[0]?.length ?? 0;
  for (const piece of snapshotPieces(state)) {
    if (piece === undefined) {
      yield;
      continue;
    }
    if (bytes > 0 && bytes + piece.length > eventBytesTarget) {
      yield encodeEvent({ version, type: "EVENT_TYPE_SNAPSHOT", pieces, last: false });
      pieces = [];
      bytes = 0;
    }
    pieces.push(piece);
    bytes += piece.length;
  }
  yield encodeEvent({ version, type: "EVENT_TYPE_SNAPSHOT", pieces, last: true });
}

function* snapshotPieces(state: ClusterState): Generator<Piece | undefined, undefined, undefined> {
  for (const node of state.nodes.sortedValues()) yield nodePiece(node);
  for (const name of state.indices.sortedKeys()) {
    const record = state.indices.get(name);
    if (record === undefined) continue;
    yield metadataPiece(record);
    yield yield* routingPiece(record);
  }
}

function* addChanges(groups: Map<EventType, Piece[]>, delta: PastDelta): Steps<void> {
  const { changes } = delta;
  for (const change of changes) {
    const routing = isNewIndex(change) ? yield* routingPiece(change.after) : undefined;
    for (const { type, piece } of piecesOf(change, delta, routing)) {
      const group = groups.get(type);
      if (group === undefined) groups.set(type, [piece]);
      else group.push(piece);
    }
    if (change !== changes.at(-1)) yield;
  }
}

function isNewIndex(change: Change): change is Change & { readonly after: IndexRecord } {
  if (change.kind !== "index" || change.after === undefined) return false;
  return change.before?.uuid !== change.after.uuid;
}

function* encodeGroups(
  groups: ReadonlyMap<EventType, readonly Piece[]>,
  version: number,
): Generator<Buffer, undefined> {
  const parts: { type: EventType; pieces: Piece[] }[] = [];
  let bytes = 0;
  for (const [type, pieces] of groups) {
    for (const piece of pieces) {
      const open = parts.at(-1);
      if (open?.type === type && bytes + piece.length <= eventBytesTarget) {
        open.pieces.push(piece);
        bytes += piece.length;
      } else {
        parts.push({ type, pieces: [piece] });
        bytes = piece.length;
      }
    }
  }
  if (parts.length === 0) parts.push({ type: "EVENT_TYPE_BOOKMARK", pieces: [] });
  for (const part of parts) yield encodeEvent({ version, ...part, last: part === parts.at(-1) });
}

/** Returns the pieces with the new state, and one with readable differences if there are any. */
function piecesOf(change: Change, delta: PastDelta, routing: Buffer | undefined): TypedPiece[] {
  const typedPieces = statePieces(change, delta.after);
  if (routing !== undefined) typedPieces.push({ type: "EVENT_TYPE_INDEX_CREATED", piece: routing });
  const differences = [...differencesOf(change, delta)];
  if (differences.length === 0) return typedPieces;
  const type = typedPieces[0]?.type ?? "EVENT_TYPE_BOOKMARK";
  return [...typedPieces, { type, piece: encodeChange({ differences }) }];
}

function statePieces(change: Change, after: StateHead): TypedPiece[] {
  switch (change.kind) {
    case "cluster":
      return [{ type: "EVENT_TYPE_SETTINGS_UPDATED", piece: encodeChange(clusterChange(after)) }];
    case "settings": {
      const piece = encodeChange({
        settings: settingsInEffect(after.settings),
        has_settings: true,
      });
      return [{ type: "EVENT_TYPE_SETTINGS_UPDATED", piece }];
    }
    case "node":
      return [nodeChangePiece(change)];
    case "index":
      return [indexChangePiece(change)];
    case "shard":
      return shardChangePieces(change);
    default:
      return [];
  }
}

function nodeChangePiece(change: Extract<Change, { kind: "node" }>): TypedPiece {
  const { before, after, nodeId } = change;
  if (after === undefined) {
    return { type: "EVENT_TYPE_NODE_LEFT", piece: encodeChange({ left_nodes: [nodeId] }) };
  }
  const type = before === undefined ? "EVENT_TYPE_NODE_JOINED" : "EVENT_TYPE_NODE_UPDATED";
  return { type, piece: nodePiece(after) };
}

function indexChangePiece(change: Extract<Change, { kind: "index" }>): TypedPiece {
  const { after, name } = change;
  if (after === undefined) {
    return { type: "EVENT_TYPE_INDEX_DELETED", piece: encodeChange({ deleted_indices: [name] }) };
  }
  const type = isNewIndex(change) ? "EVENT_TYPE_INDEX_CREATED" : "EVENT_TYPE_INDEX_UPDATED";
  return { type, piece: metadataPiece(after) };
}

function shardChangePieces(change: Extract<Change, { kind: "shard" }>): TypedPiece[] {
  const { indexName, indexUuid, before, after } = change;
  if (after === undefined) return [];
  const shard = { index_name: indexName, index_uuid: indexUuid, routing: toShardRouting(after) };
  return [{ type: shardEventType(before, after), piece: encodeChange({ shards: [shard] }) }];
}

/**
 * RELOCATED: a move has started, ended or was cancelled. ALLOCATED: a copy was assigned to a node,
 * or has become active there. UPDATED: all other changes.
 */
function shardEventType(before: ShardRecord | undefined, after: ShardRecord): EventType {
  if (before === undefined) return "EVENT_TYPE_SHARD_ALLOCATED";
  if (movesOf(before) !== movesOf(after)) return "EVENT_TYPE_SHARD_RELOCATED";
  const isAllocated = after.copies.some((copy) => {
    const old = before.copies.find((other) => other.slot === copy.slot);
    const wasOn = old !== undefined && old.state !== "UNASSIGNED";
    const assigned = copy.state !== "UNASSIGNED" && !wasOn;
    const started = isActive(copy) && (old === undefined || !isActive(old));
    return assigned || started;
  });
  return isAllocated ? "EVENT_TYPE_SHARD_ALLOCATED" : "EVENT_TYPE_SHARD_UPDATED";
}

function movesOf(shard: ShardRecord): string {
  return shard.copies
    .filter(isRelocationTarget)
    .map((copy) => `${String(copy.slot)} ${copy.allocationId}`)
    .join(",");
}

function clusterChange(state: StateHead): ClusterStateChange {
  return {
    cluster_uuid: publicUuidOf(state),
    cluster_name: state.clusterName,
    settings: settingsInEffect(state.settings),
    has_settings: true,
  };
}

function nodePiece(node: NodeRecord): Buffer {
  return encodeChange({ nodes: [toNodeInfo(node, undefined)] });
}

/**
 * Omits the mappings if the metadata would exceed `eventBytesTarget` with them. GetIndexMetadata
 * returns them.
 */
function metadataPiece(record: IndexRecord): Piece {
  if (bytesOfMappings(record.mappings) <= watchedMappingBytesMax) {
    const piece = encodeChange({ indices: [toIndexMetadata(record, true)] });
    if (piece.length <= eventBytesTarget) return piece;
    return encodeChange({ indices: [toIndexMetadata(record, false)] });
  }
  const others = messages.IndexMetadata.serialize(toIndexMetadata(record, false));
  // A mapping that is certainly too large is not encoded.
  const bytesMin = mappingBytesMin(record.mappings);
  const bodyLength =
    others.length + (bytesMin > eventBytesTarget ? bytesMin : mappingBytes(record.mappings).length);
  const head = fieldHead(indicesTag, bodyLength);
  const length = head.length + bodyLength;
  if (length > eventBytesTarget)
    return Buffer.concat([fieldHead(indicesTag, others.length), others]);
  return { length, encode: () => Buffer.concat([head, others, mappingBytes(record.mappings)]) };
}

function* routingPiece(record: IndexRecord): Steps<Buffer> {
  const table = yield* routingTableSteps(record);
  return Buffer.concat([fieldHead(routingTag, table.length), table]);
}

/** Pieces can be concatenated, because a protobuf decoder merges them into one message. */
function encodeChange(change: ClusterStateChange): Buffer {
  return messages.ClusterStateChange.serialize(change);
}

function encodeEvent(event: {
  readonly version: number;
  readonly type: EventType;
  readonly pieces: readonly Piece[];
  readonly last: boolean;
}): Buffer {
  return messages.ClusterStateEvent.serialize({
    version: event.version,
    type: event.type,
    payload: Buffer.concat(event.pieces.map((one) => ("encode" in one ? one.encode() : one))),
    ...(event.last ? { last_of_version: true } : {}),
  });
}

/**
 * Describes changed values, such as `cluster.routing.allocation.enable: all -> none`. Returns
 * nothing for shards or for created and deleted nodes and indices, which have separate events.
 */
export function differencesOf(change: Change, delta: PastDelta): readonly string[] {
  switch (change.kind) {
    case "settings":
      return differencesOfSettings(delta);
    case "node": {
      const { nodeId, before, after } = change;
      if (before === undefined || after === undefined) return [];
      return describeDifferences(`node ${nodeId}: `, valuesOfNode(before), valuesOfNode(after));
    }
    case "index": {
      const { name, before, after } = change;
      if (before === undefined || before.uuid !== after?.uuid) return [];
      const mappings =
        before.mappings === after.mappings ? [] : [`index ${name}: mappings changed`];
      return [
        ...describeDifferences(`index ${name}: `, valuesOfIndex(before), valuesOfIndex(after)),
        ...mappings,
      ];
    }
    case "template":
      return differencesOfTemplate(change);
    default:
      return [];
  }
}

type Values = ReadonlyMap<string, string>;

/** Shows the default value for a setting before it was added or after it was removed. */
function differencesOfSettings({ before, after }: PastDelta): readonly string[] {
  const isSet = (key: string): boolean =>
    Object.hasOwn(before.settings, key) || Object.hasOwn(after.settings, key);
  const valuesOf = ({ settings }: StateHead): Values => {
    const defaults = clusterDefaults(settings).filter(({ key }) => isSet(key));
    return new Map([
      ...defaults.map(({ key, value }) => [key, value] as const),
      ...Object.entries(settingsInEffect(settings)),
    ]);
  };
  return describeDifferences("", valuesOf(before), valuesOf(after));
}

function valuesOfNode(node: NodeRecord): Values {
  const { bindAddr, grpcPort, attributes, status, statusReason, incarnation } = node;
  const { storageTier, maxShards, version, labels } = attributes;
  return new Map([
    ["address", `${bindAddr}:${String(grpcPort)}`],
    ["tier", storageTier],
    ["max_shards", String(maxShards)],
    ["version", version],
    ...(node.engineKind === undefined ? [] : [["engine", node.engineKind] as const]),
    ["capabilities", node.capabilities.join(" ")],
    ["status", statusReason === "" ? status : `${status} (${statusReason})`],
    ["registrations", String(incarnation)],
    ["dangling shards", String(node.dangling.length)],
    ...Object.entries(labels).map(([name, value]) => [`label ${name}`, value] as const),
  ]);
}

function valuesOfIndex(index: IndexRecord): Values {
  const aliases = Object.entries(index.aliases).map(([alias, filter]) => {
    const options = Object.entries(optionsOf(index, alias)).map(([name, value]) => {
      return `${name}=${String(value)}`;
    });
    const documents = filter === "" ? "all documents" : filter;
    return [`alias ${alias}`, [documents, ...options].join(" ")] as const;
  });
  return new Map([
    ["state", index.state],
    ["disk format", String(index.formats?.current ?? 1)],
    ...Object.entries(flatSettingsOf(index)),
    ...aliases,
  ]);
}

function differencesOfTemplate({
  before,
  after,
}: Extract<Change, { kind: "template" }>): readonly string[] {
  const { kind, name } = after ?? before ?? { kind: "index", name: "" };
  const subject = `${kind} template ${name}`;
  if (before === undefined) return [`${subject} created`];
  if (after === undefined) return [`${subject} deleted`];
  return describeDifferences(`${subject}: `, valuesOfTemplate(before), valuesOfTemplate(after));
}

function valuesOfTemplate({ body }: Template): Values {
  return new Map(flattenedValues("", parseJson(body)));
}

function* flattenedValues(name: string, value: unknown): Generator<readonly [string, string]> {
  if (isJsonObject(value)) {
    for (const [field, inside] of Object.entries(value)) {
      yield* flattenedValues(name === "" ? field : `${name}.${field}`, inside);
    }
  } else yield [name, typeof value === "string" ? value : JSON.stringify(value)];
}

function describeDifferences(subject: string, before: Values, after: Values): string[] {
  const names = sortedStrings(new Set([...before.keys(), ...after.keys()]));
  const changed = names.filter((name) => (before.get(name) ?? "") !== (after.get(name) ?? ""));
  const lines = changed.slice(0, differencesCountMax).map((name) => {
    const [was, is] = [before, after].map((values) => displayValue(name, values.get(name) ?? ""));
    return `${subject}${truncated(name)}: ${was ?? ""} -> ${is ?? ""}`;
  });
  const moreCount = changed.length - lines.length;
  return moreCount === 0 ? lines : [...lines, `${subject}${String(moreCount)} more changed`];
}

/** Matches the names of values that may be secrets, which clients can store in any setting. */
const secretName =
  /secret|passw|passphrase|credential|private|(access|api|auth)[._-]?key|(^|[._-])token($|[._-])/i;

function displayValue(name: string, value: string): string {
  if (value === "") return "-";
  return secretName.test(name) ? "(not shown)" : truncated(value);
}

function truncated(text: string): string {
  const line = text.slice(0, differenceLengthMax).replace(/\p{Cc}/gu, " ");
  return text.length > differenceLengthMax ? `${line}…` : line;
}

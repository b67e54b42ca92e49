/**
 * Handlers of GetClusterState and GetIndexMetadata. Clients call them for every search and every
 * document, so responses are assembled from fragments, the cached encodings of single indices and
 * nodes. A `view` is the state that a read has returned, and is `stale` if no leader has confirmed
 * that it is the newest.
 */
import { MasterError } from "../../../common/base/errors.js";
import { lastResult } from "../../../common/base/last-result.js";
import { compareStrings, sortedStrings } from "../../../common/base/sorted.js";
import type { LeaderView, ReadView } from "../../cluster/control-plane.js";
import type { Consistency__Output } from "../../../common/generated/quidditch/master/Consistency.js";
import { messages } from "../../../common/net/protocol/load.js";
import type { HandlerRequest } from "../../../common/net/protocol/methods.js";
import {
  responseBytesMax,
  responseCacheBytesMax,
  responseNearLimitPercent,
  lastSeenStepMs,
  pageBytesTarget,
  pageTokenLengthMax,
} from "../limits.js";
import type { Reader, ReadMode } from "../read-policy.js";
import type { CallContext } from "../call-context.js";
import { fieldHead } from "../../../common/net/protocol/field-heads.js";
import type { Fragments } from "./encoded-records.js";
import { hasLongRouting } from "./encoded-routing.js";
import {
  indexNotFound,
  invalidPageToken,
  requireFewIndexNames,
  requireText,
  toClusterStatus,
  toIndexMetadata,
  toMasterNode,
} from "./convert.js";
import { assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import { mappingTextSteps, mappingTreeSteps } from "../../state/mappings/mapping.js";
import type { Clock } from "../../../common/base/clock.js";
import { counted } from "../../../common/base/counted.js";
import { clusterHealth } from "../../state/health.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { settingsInEffect } from "../../state/settings/transient-settings.js";
import type { NodeReports } from "../deps.js";
import { mappingBytesSteps } from "./encoded-mappings.js";
import { runInSlicesIfLong, Slicer } from "../slicer.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

export interface ReadDeps {
  readonly clock: Clock;
  readonly reader: Reader;
  readonly responses: StateResponses;
  readonly fragments: Fragments;
}

export async function getClusterState(
  request: HandlerRequest<"GetClusterState">,
  context: CallContext,
  deps: ReadDeps,
): Promise<Buffer | StaleResponse> {
  const query = queryOf(request);
  const view = await deps.reader.read(modeOf(request.consistency), context);
  return withStaleness(await deps.responses.response(view, query), view);
}

export async function getIndexMetadata(
  request: HandlerRequest<"GetIndexMetadata">,
  context: CallContext,
  deps: ReadDeps,
): Promise<Buffer | StaleResponse> {
  const name = requireText(request.index_name, "index_name");
  const view = await deps.reader.read(modeOf(request.consistency), context);
  const record = view.state.indices.get(name);
  if (record === undefined) throw indexNotFound(name);
  const index =
    request.mapping_as_json === true
      ? await runInSlicesIfLong(indexWithJsonMapping(record), deps.clock)
      : await fullIndex(record, deps);
  const rest = messages.IndexMetadataResponse.serialize({
    cluster_version: view.state.version,
    ...(view.stale ? { stale: true } : {}),
  });
  return withStaleness(Buffer.concat([index, rest]), view);
}

async function fullIndex(record: IndexRecord, { fragments, clock }: ReadDeps): Promise<Buffer> {
  // Fills the cache that `fragments` reads.
  if (!fragments.hasFullIndex(record)) {
    await runInSlicesIfLong(mappingBytesSteps(record.mappings), clock);
  }
  return fragments.fullIndex(record);
}

function* indexWithJsonMapping(record: IndexRecord): Steps<Buffer> {
  const { mappings } = record;
  const text =
    typeof mappings === "string"
      ? mappings
      : yield* mappingTextSteps(yield* mappingTreeSteps(mappings));
  const metadata = toIndexMetadata(record, false);
  const json = assertDefined(text, "a stored mapping is within the limits");
  return messages.IndexMetadataResponse.serialize({ metadata, mapping_json: json });
}

function queryOf(request: HandlerRequest<"GetClusterState">): StateQuery {
  const names = request.index_names;
  requireFewIndexNames(names);
  const token = request.page_token;
  if (token !== undefined && token.length > pageTokenLengthMax) throw invalidPageToken();
  return {
    routing: request.include_routing,
    nodes: request.include_nodes,
    indices: request.include_indices,
    copies: request.include_copies ?? false,
    names: sortedStrings(new Set(names)),
    pageAfter: token === undefined ? undefined : pageAfterOf(token),
  };
}

function modeOf(consistency: Consistency__Output | undefined): ReadMode {
  switch (consistency) {
    case undefined:
    case "CONSISTENCY_UNSPECIFIED":
      return "default";
    case "CONSISTENCY_LINEARIZABLE":
      return "linearizable";
    case "CONSISTENCY_LOCAL":
      return "local";
    default:
      throw new MasterError("invalid_argument", "consistency is unknown to this release");
  }
}

/** An encoded response from this member's local state, which no leader has confirmed as current. */
export class StaleResponse {
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

function withStaleness(bytes: Buffer, view: ReadView): Buffer | StaleResponse {
  return view.stale ? new StaleResponse(bytes) : bytes;
}

/** Protobuf tag of field number 6: ClusterStateResponse.routing_table. */
const routingTableTag = 0x32;

export interface StateQuery {
  readonly routing: boolean;
  readonly nodes: boolean;
  readonly indices: boolean;
  readonly copies: boolean;
  /** Sorted, without duplicates. Empty for all indices. */
  readonly names: readonly string[];
  /**
   * Name of the last index on the previous page, or "" for the first page. Undefined if the client
   * does not support pages.
   */
  readonly pageAfter: string | undefined;
}

interface Deps {
  readonly clock: Clock;
  readonly nodeReports: Pick<NodeReports, "lastSeenMs">;
  readonly metrics: { stateResponse(bytes: number, nearLimit: boolean): void };
  readonly fragments: Fragments;
}

interface CacheEntry {
  readonly state: ClusterState;
  readonly leader: LeaderView;
  /**
   * Wall clock time of the encoding in units of `lastSeenStepMs`, or 0 if the response lists no
   * nodes. The `last_seen` times of nodes have this precision, so the entry expires when this
   * number changes.
   */
  readonly step: number;
  readonly response: Promise<Buffer>;
  bytes: number;
}

class BufferList {
  readonly parts: Buffer[] = [];
  bytes = 0;

  push(part: Buffer): void {
    this.parts.push(part);
    this.bytes += part.length;
  }
}

/**
 * Encodes responses, and caches those that cover all indices until the state or the leader changes,
 * or until the `last_seen` times of the nodes need an update. Use one instance per process.
 */
export class StateResponses {
  readonly #deps: Deps;
  readonly #cache = new Map<number, CacheEntry>();
  #cachedBytes = 0;
  readonly #sortedNames = lastResult<readonly string[]>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Returns an encoded ClusterStateResponse.
   *
   * @throws MasterError `limit_exceeded` if it is larger than the largest message that clients
   *   accept.
   */
  async response(view: ReadView, query: StateQuery): Promise<Buffer> {
    if (query.names.length > 0 || query.pageAfter !== undefined) return this.#encode(view, query);
    const { routing, nodes, indices, copies } = query;
    const { state, leader, stale } = view;
    const key =
      (routing ? 1 : 0) + (nodes ? 2 : 0) + (indices ? 4 : 0) + (copies ? 8 : 0) + (stale ? 16 : 0);
    const step = nodes ? Math.floor(this.#deps.clock.wallMs() / lastSeenStepMs) : 0;
    const known = this.#cache.get(key);
    const isCurrent = known?.state === state && known.step === step;
    if (isCurrent && isSameLeader(known.leader, leader)) return known.response;
    const response = this.#encode(view, query);
    this.#store(key, { state, leader, step, response, bytes: 0 });
    return response;
  }

  /**
   * Caches the entry even if its encoding fails, because the next attempt with the same state would
   * fail, too.
   */
  #store(key: number, entry: CacheEntry): void {
    this.#cachedBytes -= this.#cache.get(key)?.bytes ?? 0;
    this.#cache.delete(key);
    this.#cache.set(key, entry);
    entry.response.then(
      (bytes) => {
        if (this.#cache.get(key) !== entry) return;
        entry.bytes = bytes.length;
        this.#cachedBytes += bytes.length;
        this.#evict();
      },
      () => undefined,
    );
  }

  /** Removes the oldest responses, but never the newest, because one response always fits. */
  #evict(): void {
    for (const [key, entry] of this.#cache) {
      if (this.#cachedBytes <= responseCacheBytesMax) return;
      this.#cache.delete(key);
      this.#cachedBytes -= entry.bytes;
    }
  }

  async #encode(view: ReadView, query: StateQuery): Promise<Buffer> {
    const slicer = new Slicer(this.#deps.clock);
    const lists = await this.#collect(view.state, query, slicer);
    const response = new BufferList();
    response.push(headOf(view, query, lists.nextName));
    for (const part of lists.indices.parts) response.push(part);
    if (query.routing) {
      const head = messages.RoutingTable.serialize({ version: view.state.version });
      response.push(fieldHead(routingTableTag, head.length + lists.routing.bytes));
      response.push(head);
      for (const part of lists.routing.parts) response.push(part);
    }
    if (query.nodes && isFirstPage(query)) this.#addNodes(view.state, response);
    const nearBytes = (responseBytesMax * responseNearLimitPercent) / 100;
    this.#deps.metrics.stateResponse(response.bytes, response.bytes >= nearBytes);
    requireFits(response.bytes, view.state);
    return Buffer.concat(response.parts, response.bytes);
  }

  /** `nextName` is the last index of this page if another page follows, and undefined otherwise. */
  async #collect(
    state: ClusterState,
    query: StateQuery,
    slicer: Slicer,
  ): Promise<{ indices: BufferList; routing: BufferList; nextName: string | undefined }> {
    const indices = new BufferList();
    const routing = new BufferList();
    let last: string | undefined;
    if (!query.routing && !query.indices) return { indices, routing, nextName: undefined };
    for (const record of this.#records(state, query)) {
      const bytes = indices.bytes + routing.bytes;
      if (query.pageAfter === undefined) {
        requireFits(bytes, state);
      } else if (bytes >= pageBytesTarget) {
        return { indices, routing, nextName: last };
      }
      if (query.indices) indices.push(this.#deps.fragments.listedIndex(record));
      if (query.routing && query.copies && hasLongRouting(record)) {
        // Fills the cache that `routing` reads.
        await slicer.runAll(this.#deps.fragments.copiesSteps(record));
      }
      if (query.routing) routing.push(this.#deps.fragments.routing(record, query.copies));
      last = record.name;
      if (slicer.due()) await slicer.pause();
    }
    return { indices, routing, nextName: undefined };
  }

  /**
   * The indices are sorted only for a page or a list of names, because clients put a response with
   * all indices into a map, where the order does not matter.
   */
  *#records({ indices }: ClusterState, query: StateQuery): Generator<IndexRecord, undefined> {
    if (query.names.length === 0 && query.pageAfter === undefined) {
      yield* indices.values();
      return undefined;
    }
    const names =
      query.names.length > 0
        ? query.names
        : this.#sortedNames([indices], () => indices.sortedKeys());
    const after = query.pageAfter ?? "";
    for (let at = firstAfter(names, after); at < names.length; at += 1) {
      const record = indices.get(names[at] ?? "");
      if (record !== undefined) yield record;
    }
  }

  #addNodes(state: ClusterState, response: BufferList): void {
    for (const node of state.nodes.sortedValues()) {
      const seenMs = this.#deps.nodeReports.lastSeenMs(node.nodeId);
      const coarseMs =
        seenMs === undefined ? undefined : Math.floor(seenMs / lastSeenStepMs) * lastSeenStepMs;
      response.push(this.#deps.fragments.listedNode(node, coarseMs));
    }
  }
}

function isSameLeader(a: LeaderView, b: LeaderView): boolean {
  return a === b || (a.epoch === b.epoch && a.nodeId === b.nodeId && a.isSelf === b.isSelf);
}

/**
 * The token contains the name of the last index and, only for debugging, the version. Each page
 * comes from the current state. A client that needs consistent pages compares their versions, and
 * starts again if they differ.
 */
function pageTokenOf(version: number, lastName: string): string {
  return Buffer.from(`${String(version)}:${lastName}`).toString("base64url");
}

/**
 * Returns the name of the last index on the previous page, or "" for an empty token.
 * @throws MasterError if the token is invalid.
 */
export function pageAfterOf(token: string): string {
  if (token === "") return "";
  const name = /^\d+:(.+)$/s.exec(Buffer.from(token, "base64url").toString())?.[1];
  if (name === undefined) throw invalidPageToken();
  return name;
}

function isFirstPage(query: StateQuery): boolean {
  return query.pageAfter === undefined || query.pageAfter === "";
}

function headOf(view: ReadView, query: StateQuery, lastName: string | undefined): Buffer {
  const { state } = view;
  return messages.ClusterStateResponse.serialize({
    version: state.version,
    cluster_name: state.clusterName,
    cluster_uuid: publicUuidOf(state),
    status: toClusterStatus(clusterHealth(state).status),
    master_node: toMasterNode(view.leader),
    ...(view.stale ? { stale: true } : {}),
    ...(lastName === undefined ? {} : { next_page_token: pageTokenOf(state.version, lastName) }),
    ...(query.indices && isFirstPage(query) ? { settings: settingsInEffect(state.settings) } : {}),
  });
}

function requireFits(bytes: number, state: ClusterState): void {
  if (bytes <= responseBytesMax) return;
  throw new MasterError(
    "limit_exceeded",
    `the cluster state is larger than the ${String(responseBytesMax)} bytes of one answer ` +
      `(${counted(state.indices.size, "index", "indices")}); set page_token to read it in pages, ` +
      "or index_names to read a part of it",
    { indices: state.indices.size, bytesMax: responseBytesMax },
  );
}

function firstAfter(names: readonly string[], after: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareStrings(names[middle] ?? "", after) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The part of the cluster state that a data node needs, built from the changes of a watch. */
import { assertDefined } from "../../../common/base/assert.js";
import { hostPortText } from "../../../common/base/host-port.js";
import type { AliasOptions__Output as AliasOptions } from "../../../common/generated/quidditch/master/AliasOptions.js";
import type { ClusterStateChange__Output as Change } from "../../../common/generated/quidditch/master/ClusterStateChange.js";
import type { IndexMetadata__Output as IndexMetadata } from "../../../common/generated/quidditch/master/IndexMetadata.js";
import type { ShardRouting__Output as ShardRouting } from "../../../common/generated/quidditch/master/ShardRouting.js";
import type { IndexRoute, Routing } from "./routing.js";

type Settings = Readonly<Record<string, string>>;

export interface IndexView {
  readonly name: string;
  readonly uuid: string;
  /** Cluster version of the last change of the index, apart from its shards. */
  readonly version: number;
  /** Later versions have only added guessed fields, so a mapping of this version is still usable. */
  readonly declaredVersion: number;
  /** Disk format: 1, or 2 after all copies were converted. */
  readonly format: number;
  /** 1 for a converted index. */
  readonly createdFormat: number;
  readonly state: "open" | "closed";
  readonly shardsCount: number;
  readonly replicasCount: number;
  readonly settings: { readonly custom: Settings };
  readonly aliases: ReadonlyMap<string, AliasView>;
  /** Set for a backing index, which also has an alias with the name of its data stream. */
  readonly stream?: { readonly name: string; readonly timestampField: string };
  /** Set if the mapping limits the fields in the sources of responses. */
  readonly sourceFilter?: Readonly<Record<"includes" | "excludes", readonly string[]>>;
}

export interface AliasView extends Partial<AliasOptions> {
  /** A query as JSON, or empty. */
  readonly filter: string;
}

interface ShardView {
  /** Undefined while the primary is not started. */
  readonly primaryNodeId: string | undefined;
  readonly activeNodeIds: readonly string[];
}

interface NodeView {
  readonly address: string;
  readonly isHealthy: boolean;
}

const writeBlocks = ["write", "read_only", "read_only_allow_delete"].map(
  (name) => `index.blocks.${name}`,
);
const clusterBlocks = ["cluster.blocks.read_only", "cluster.blocks.read_only_allow_delete"];

/** The part of the view that conversions and guessed fields need. */
export interface IndexVersions {
  readonly indices: ReadonlyMap<string, IndexVersion>;
  onIndex(listener: (index: IndexVersion) => void): void;
}

export type IndexVersion = Pick<IndexView, "name" | "uuid" | "version" | "format">;

/** A copy keeps the former name of a renamed index until an order of the leader arrives. */
export function indexOfCopy<Index extends Pick<IndexView, "uuid">>(
  indices: ReadonlyMap<string, Index>,
  { name, uuid }: Pick<IndexView, "name" | "uuid">,
): Index | undefined {
  const named = indices.get(name);
  return named?.uuid === uuid ? named : indices.values().find((index) => index.uuid === uuid);
}

/**
 * Returns the index of a copy if that index has disk format 2. Unlike {@link indexOfCopy}, it never
 * scans all indices: it runs regularly for each copy, and its callers can wait for a new name.
 */
export function switchedIndexOf(
  { indices }: IndexVersions,
  copy: { readonly indexName: string; readonly indexUuid: string },
): IndexVersion | undefined {
  const index = indices.get(copy.indexName);
  return index?.uuid === copy.indexUuid && index.format > 1 ? index : undefined;
}

export class ClusterView implements Routing {
  readonly #indices = new Map<string, IndexView>();
  readonly #shards = new Map<string, ShardView[]>();
  /** The names of the indices of each alias. */
  readonly #aliases = new Map<string, Set<string>>();
  readonly #nodes = new Map<string, NodeView>();
  readonly #indexListeners: ((index: IndexView) => void)[] = [];
  #settings: Settings = {};
  #clusterUuid = "";

  get isKnown(): boolean {
    return this.#clusterUuid !== "";
  }

  get clusterUuid(): string {
    return this.#clusterUuid;
  }

  get settings(): Settings {
    return this.#settings;
  }

  get indices(): ReadonlyMap<string, IndexView> {
    return this.#indices;
  }

  get nodes(): ReadonlyMap<string, NodeView> {
    return this.#nodes;
  }

  /** Calls the listener for each new or changed index, while the change is being applied. */
  onIndex(listener: (index: IndexView) => void): void {
    this.#indexListeners.push(listener);
  }

  aliasNames(): Iterable<string> {
    return this.#aliases.keys();
  }

  indexNamesOf(alias: string): readonly string[] {
    return [...(this.#aliases.get(alias) ?? [])];
  }

  isHiddenAlias(alias: string): boolean {
    const [name = ""] = this.#aliases.get(alias) ?? [];
    return this.#indices.get(name)?.aliases.get(alias)?.is_hidden === true;
  }

  filterOf(alias: string, indexName: string): string {
    const options = this.#indices.get(indexName)?.aliases.get(alias);
    return assertDefined(options, "the index has the alias").filter;
  }

  activeNodeIds(indexName: string, shard: number): readonly string[] {
    return this.#shards.get(indexName)?.[shard]?.activeNodeIds ?? [];
  }

  find(indexName: string): IndexRoute | undefined {
    const index = this.#indices.get(indexName);
    if (index === undefined) return undefined;
    const isBlocked =
      writeBlocks.some((key) => index.settings.custom[key] === "true") ||
      clusterBlocks.some((key) => this.#settings[key] === "true");
    return {
      uuid: index.uuid,
      // A primary that has missed only guesses must keep serving while the masters are down.
      version: index.declaredVersion,
      shardsCount: index.shardsCount,
      isClosed: index.state === "closed",
      isWritable: !isBlocked,
      primaryOf: (shard) => {
        const nodeId = this.#shards.get(indexName)?.[shard]?.primaryNodeId ?? "";
        const address = this.#nodes.get(nodeId)?.address;
        return address === undefined ? undefined : { nodeId, address };
      },
    };
  }

  apply(changes: readonly Change[], isSnapshot: boolean): void {
    if (isSnapshot) {
      for (const map of [this.#indices, this.#shards, this.#aliases, this.#nodes]) map.clear();
    }
    // One version can delete an index, and restore another one with the same name.
    for (const change of changes) this.#remove(change);
    for (const change of changes) this.#add(change);
  }

  #remove(change: Change): void {
    for (const nodeId of change.left_nodes) this.#nodes.delete(nodeId);
    for (const name of change.deleted_indices) {
      this.#removeIndex(name);
      this.#shards.delete(name);
    }
  }

  #removeIndex(name: string): void {
    for (const alias of this.#indices.get(name)?.aliases.keys() ?? []) {
      const names = this.#aliases.get(alias);
      names?.delete(name);
      if (names?.size === 0) this.#aliases.delete(alias);
    }
    this.#indices.delete(name);
  }

  #add(change: Change): void {
    if (change.cluster_uuid !== "") this.#clusterUuid = change.cluster_uuid;
    if (change.has_settings) this.#settings = change.settings;
    for (const { node_id: nodeId, bind_addr: host, grpc_port: port, status } of change.nodes) {
      const isHealthy = status === "NODE_STATUS_HEALTHY";
      this.#nodes.set(nodeId, { address: hostPortText({ host, port }), isHealthy });
    }
    for (const index of change.indices.map(indexViewOf)) {
      this.#removeIndex(index.name);
      this.#indices.set(index.name, index);
      for (const alias of index.aliases.keys()) {
        this.#aliases.set(alias, (this.#aliases.get(alias) ?? new Set<string>()).add(index.name));
      }
      for (const listener of this.#indexListeners) listener(index);
    }
    for (const { index_name: name, shards } of change.routing) {
      for (const shard of Object.values(shards)) this.#setShard(name, shard);
    }
    for (const { index_name: name, routing } of change.shards) {
      if (routing !== null) this.#setShard(name, routing);
    }
  }

  #setShard(indexName: string, { shard_id: shard, allocation, copies }: ShardRouting): void {
    const shards = this.#shards.get(indexName) ?? [];
    this.#shards.set(indexName, shards);
    shards[shard] = {
      primaryNodeId: allocation !== null && isActive(allocation) ? allocation.node_id : undefined,
      activeNodeIds: copies.filter(isActive).map((copy) => copy.node_id),
    };
  }
}

function isActive({ state }: { readonly state: string }): boolean {
  return state === "SHARD_STATE_STARTED" || state === "SHARD_STATE_RELOCATING";
}

function indexViewOf(metadata: IndexMetadata): IndexView {
  const { settings, aliases, stream, source_filter: sourceFilter } = metadata;
  const options = new Map(Object.entries(metadata.alias_options));
  return {
    name: metadata.index_name,
    uuid: metadata.index_uuid,
    version: metadata.version,
    declaredVersion: metadata.declared_version ?? metadata.version,
    format: metadata.disk_format ?? 1,
    createdFormat: metadata.created_disk_format ?? 1,
    state: metadata.state === "INDEX_STATE_CLOSED" ? "closed" : "open",
    shardsCount: settings?.number_of_shards ?? 1,
    replicasCount: settings?.number_of_replicas ?? 0,
    settings: { custom: settings?.custom ?? {} },
    aliases: new Map(
      Object.entries(aliases).map(([name, filter]) => [name, { ...options.get(name), filter }]),
    ),
    ...(stream && { stream: { name: stream.name, timestampField: stream.timestamp_field } }),
    ...(sourceFilter && { sourceFilter }),
  };
}

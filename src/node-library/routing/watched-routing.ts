/** Follows the cluster state with WatchClusterState, and keeps the part that routing needs. */
import type { Clock } from "../../base/clock.js";
import { hostPortText } from "../../base/host-port.js";
import type { Logger } from "../../base/log.js";
import { pause } from "../../host/pause.js";
import type { ClusterStateChange__Output as Change } from "../../net/protocol/gen/quidditch/master/ClusterStateChange.js";
import type { ClusterStateEvent__Output as StateEvent } from "../../net/protocol/gen/quidditch/master/ClusterStateEvent.js";
import type { ShardRouting__Output as ShardRouting } from "../../net/protocol/gen/quidditch/master/ShardRouting.js";
import { messages } from "../../net/protocol/load.js";
import { textOf } from "../call-error.js";
import { watchRetryMs } from "../replication/limits.js";
import type { IndexRoute, Routing } from "./routing.js";

export interface WatchDeps {
  /** Each call uses the master that the node has selected. The stream ends if that changes. */
  readonly watch: (
    request: { readonly from_version: number; readonly cluster_uuid: string },
    signal: AbortSignal,
  ) => AsyncIterable<StateEvent>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class WatchedRouting implements Routing {
  readonly #indices = new Map<string, Omit<IndexRoute, "primaryOf">>();
  /** By index name: the node ID of each started primary. */
  readonly #primaries = new Map<string, (string | undefined)[]>();
  readonly #addresses = new Map<string, string>();
  #clusterUuid = "";
  #version = 0;

  get isKnown(): boolean {
    return this.#clusterUuid !== "";
  }

  find(indexName: string): IndexRoute | undefined {
    const index = this.#indices.get(indexName);
    if (index === undefined) return undefined;
    return {
      ...index,
      primaryOf: (shard) => {
        const nodeId = this.#primaries.get(indexName)?.[shard] ?? "";
        const address = this.#addresses.get(nodeId);
        return address === undefined ? undefined : { nodeId, address };
      },
    };
  }

  /** Runs until the signal is aborted. Without a master, the last state stays in use. */
  async follow({ watch, clock, logger }: WatchDeps, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const request = { from_version: this.#version, cluster_uuid: this.#clusterUuid };
        await this.#read(watch(request, signal));
      } catch (error) {
        logger.debug({ event: "watch-ended", why: textOf(error) }, "The watch will be resumed");
      }
      await pause(clock, watchRetryMs, signal);
    }
  }

  async #read(events: AsyncIterable<StateEvent>): Promise<void> {
    let changes: Change[] = [];
    for await (const event of events) {
      changes.push(messages.ClusterStateChange.deserialize(event.payload));
      if (event.last_of_version !== true) continue;
      if (event.type === "EVENT_TYPE_SNAPSHOT") {
        for (const map of [this.#indices, this.#primaries, this.#addresses]) map.clear();
      }
      // One version can delete an index, and restore another one with the same name.
      for (const change of changes) this.#remove(change);
      for (const change of changes) this.#add(change);
      this.#version = event.version;
      changes = [];
    }
  }

  #remove(change: Change): void {
    for (const nodeId of change.left_nodes) this.#addresses.delete(nodeId);
    for (const name of change.deleted_indices) {
      this.#indices.delete(name);
      this.#primaries.delete(name);
    }
  }

  #add(change: Change): void {
    if (change.cluster_uuid !== "") this.#clusterUuid = change.cluster_uuid;
    for (const { node_id: nodeId, bind_addr: host, grpc_port: port } of change.nodes) {
      this.#addresses.set(nodeId, hostPortText({ host, port }));
    }
    for (const { index_name: name, index_uuid: uuid, settings, state } of change.indices) {
      const shardsCount = settings?.number_of_shards ?? 1;
      this.#indices.set(name, { uuid, shardsCount, isClosed: state === "INDEX_STATE_CLOSED" });
    }
    for (const { index_name: name, shards } of change.routing) {
      for (const shard of Object.values(shards)) this.#setShard(name, shard);
    }
    for (const { index_name: name, routing } of change.shards) {
      if (routing !== null) this.#setShard(name, routing);
    }
  }

  #setShard(indexName: string, { shard_id: shard, allocation }: ShardRouting): void {
    const primaries = this.#primaries.get(indexName) ?? [];
    this.#primaries.set(indexName, primaries);
    const state = allocation?.state;
    const isStarted = state === "SHARD_STATE_STARTED" || state === "SHARD_STATE_RELOCATING";
    primaries[shard] = isStarted ? allocation?.node_id : undefined;
  }
}

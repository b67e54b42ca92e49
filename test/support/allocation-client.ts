/** A client of the gRPC service AllocationAdmin of a real master. Unary calls return promises. */
import { credentials, type ClientReadableStream } from "@grpc/grpc-js";

import type { AllocationAdminClient } from "../../src/common/generated/quidditch/master/AllocationAdmin.js";
import type { ListDataNodesResponse__Output } from "../../src/common/generated/quidditch/master/ListDataNodesResponse.js";
import type { ListMovesResponse__Output } from "../../src/common/generated/quidditch/master/ListMovesResponse.js";
import type { MoveEntry__Output } from "../../src/common/generated/quidditch/master/MoveEntry.js";
import type { WatchDrainResponse__Output } from "../../src/common/generated/quidditch/master/WatchDrainResponse.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { unary } from "./master-client.js";

export class AllocationClient {
  readonly #client: AllocationAdminClient;

  constructor(address: string) {
    this.#client = new wire.AllocationAdmin(address, credentials.createInsecure());
  }

  /** Starts to move all shard copies off a data node. Does not wait for the moves. */
  drain(nodeId: string, reason = "drained by a test"): Promise<unknown> {
    const request = {
      node_id: nodeId,
      kind: "NODE_INTENT_KIND_DRAIN" as const,
      owner: "test",
      reason,
    };
    return unary((deadline, callback) => {
      this.#client.SetNodeIntent(request, { deadline }, callback);
    });
  }

  /** Number of data nodes that have reported their shards and can therefore receive copies. */
  async readyNodesCount(): Promise<number> {
    const { nodes } = await unary<ListDataNodesResponse__Output>((deadline, callback) => {
      this.#client.ListDataNodes({ page_size: 1_000 }, { deadline }, callback);
    });
    return nodes.filter((node) => node.is_ready).length;
  }

  /** Streams the progress of a node's drain, until the drain ends or is cancelled. */
  watchDrain(nodeId: string): ClientReadableStream<WatchDrainResponse__Output> {
    return this.#client.WatchDrain({ node_id: nodeId });
  }

  /** Returns the shard assignments and moves after a cluster state version, oldest first. */
  async movesSince(sinceVersion: number): Promise<MoveEntry__Output[]> {
    const moves: MoveEntry__Output[] = [];
    let pageToken = "";
    do {
      const request = { since_version: sinceVersion, page_token: pageToken };
      const page = await unary<ListMovesResponse__Output>((deadline, callback) => {
        this.#client.ListMoves(request, { deadline }, callback);
      });
      moves.push(...page.moves);
      pageToken = page.next_page_token;
    } while (pageToken !== "");
    return moves;
  }

  setClusterSettings(settings: Readonly<Record<string, string>>): Promise<unknown> {
    const changes = Object.entries(settings).map(([key, value]) => ({ key, value }));
    return unary((deadline, callback) => {
      this.#client.UpdateClusterSettings({ changes }, { deadline }, callback);
    });
  }

  close(): void {
    this.#client.close();
  }
}

/**
 * The connections of a Go coordination node. It looks for new node IDs every 30 s, reconnects with
 * the backoff of gRPC, and calls only primaries. Without a connection to one, a search omits that
 * shard.
 */
import type { Random } from "../../../src/common/base/random.js";
import { isActive, primaryOf } from "../../../src/common/model/model.js";
import { between } from "../seeded.js";
import { LibraryMachine } from "./library-machine.js";
import type { Scene } from "./scene.js";

const discoveryMs = 30_000;
const searchEveryMs = 250;
const backoff = { firstMs: 1000, factor: 1.6, jitter: 0.2, msMax: 120_000 };

interface Connection {
  readonly node: LibraryMachine;
  /** Identifies the connected process. Undefined without a connection. */
  endsCount: number | undefined;
  attemptAtMs: number;
  pauseMs: number;
}

export class GoCoordinator {
  readonly #scene: Scene;
  readonly #random: Random;
  readonly #connections = new Map<string, Connection>();

  constructor(scene: Scene, random: Random) {
    this.#scene = scene;
    this.#random = random;
  }

  /** Each search must be complete. */
  async searchWhile(indexName: string, holds: () => boolean): Promise<void> {
    const scene = this.#scene;
    for (let discoveryAtMs = 0; holds();) {
      if (scene.nowMs >= discoveryAtMs) {
        discoveryAtMs = scene.nowMs + discoveryMs;
        this.#discover();
      }
      for (const connection of this.#connections.values()) this.#maintain(connection);
      this.#search(indexName);
      await scene.wait(searchEveryMs);
    }
  }

  #discover(): void {
    const { state, cluster } = this.#scene;
    for (const nodeId of state.nodes.sortedKeys()) {
      const node = cluster.node(nodeId);
      if (this.#connections.has(nodeId) || !(node instanceof LibraryMachine)) continue;
      const connection = { node, endsCount: undefined, attemptAtMs: 0, pauseMs: backoff.firstMs };
      this.#connections.set(nodeId, connection);
    }
  }

  #maintain(connection: Connection): void {
    const { node, pauseMs } = connection;
    const { nowMs } = this.#scene;
    if (connection.endsCount === node.endsCount || nowMs < connection.attemptAtMs) return;
    if (node.isUp) {
      connection.endsCount = node.endsCount;
      connection.pauseMs = backoff.firstMs;
      return;
    }
    connection.attemptAtMs =
      nowMs + pauseMs * between(this.#random, 1 - backoff.jitter, 1 + backoff.jitter);
    connection.pauseMs = Math.min(pauseMs * backoff.factor, backoff.msMax);
  }

  #search(indexName: string): void {
    const { state, findings } = this.#scene;
    for (const shard of state.indices.get(indexName)?.shards ?? []) {
      const primary = primaryOf(shard);
      const nodeId = primary !== undefined && isActive(primary) ? primary.nodeId : "";
      const { node, endsCount } = this.#connections.get(nodeId) ?? {};
      if (node !== undefined && node.endsCount === endsCount) node.noteCoordinationCall();
      else {
        const text = `a search omits ${indexName}/${String(shard.number)} on [${nodeId}]`;
        findings.add("coordination", text);
      }
    }
  }
}

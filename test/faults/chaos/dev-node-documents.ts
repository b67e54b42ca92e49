/**
 * Clients of quidditch-devnode that create indices all the time and write documents to each of them
 * from its first moment, at the data node that the routing of some member names. At the end every
 * copy must hold every acknowledged document.
 */
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import type { ClusterStateResponse__Output } from "../../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { ShardRouting__Output } from "../../../src/common/generated/quidditch/master/ShardRouting.js";
import { DocumentClient } from "../../support/document-client.js";
import { MasterClient, unary } from "../../support/master-client.js";
import { eventually } from "../../support/processes.js";
import { createOnce, deleteOnce } from "./calls.js";
import type { ChaosDataNodes } from "./data-nodes.js";
import {
  callTimeoutMs,
  documentClientsCount,
  documentIndexEveryMs,
  documentIndicesCountMax,
  documentPauseMaxMs,
  documentPauseMinMs,
  documentTimeoutMs,
  firstDocumentsCount,
  firstDocumentsMs,
  healWithinMs,
  olderIndicesCount,
} from "./limits.js";
import { outcomeOfError } from "./outcome.js";
import type { Recorder } from "./recorder.js";

/** Dependencies of {@link DevNodeDocuments}. */
export interface DocumentsDeps {
  readonly nodes: ChaosDataNodes;
  readonly recorder: Recorder;
  readonly seed: number;
  /** `host:port` of the API of each member. */
  readonly addresses: () => readonly string[];
}

export class DevNodeDocuments {
  readonly #deps: DocumentsDeps;
  readonly #random: Random;
  readonly #masters = new Map<string, MasterClient>();
  readonly #dataNodes = new Map<string, DocumentClient>();
  /** Ids of acknowledged documents by index. */
  readonly #acknowledged = new Map<string, string[]>();
  readonly #findings = new Set<string>();
  readonly #firstMs: number[] = [];
  #acknowledgedCount = 0;
  #indicesCount = 0;

  constructor(deps: DocumentsDeps) {
    this.#deps = deps;
    this.#random = createRandom(deps.seed);
  }

  /** Answers of data nodes that no fault explains. */
  get findings(): readonly string[] {
    return [...this.#findings];
  }

  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Writes until `stop`. */
  async run(stop: AbortSignal): Promise<void> {
    await Promise.all(
      Array.from({ length: documentClientsCount }, async () => {
        while (!stop.aborted) {
          await this.#fillNewIndex();
          await this.#writeToOlder();
          if (this.#acknowledged.size > documentIndicesCountMax) await this.#deleteOne();
          await wait(documentIndexEveryMs);
        }
      }),
    );
  }

  /** Waits until every copy is started; returns a line for each copy that lacks documents. */
  async check(): Promise<readonly string[]> {
    const problems: string[] = [];
    for (const [index, ids] of this.#acknowledged) {
      const copies = await eventually(
        `all copies of ${index} are started`,
        async () => {
          const { copies } = assertDefined(await this.#routingOf(index), `${index} has a shard`);
          const areStarted = copies.every(({ state }) => state === "SHARD_STATE_STARTED");
          return copies.length === 2 && areStarted ? copies : undefined;
        },
        healWithinMs,
      );
      for (const { node_id: nodeId } of copies) {
        const held = new Set(await this.#dataNode(nodeId).list(index, 0));
        const lost = ids.filter((id) => !held.has(id));
        if (lost.length > 0) problems.push(`${nodeId} lacks ${lost.join(", ")} of ${index}`);
      }
    }
    return problems;
  }

  /** Counts and times. */
  summary(): string {
    const sorted = this.#firstMs.sort((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
    return (
      `${String(this.#acknowledgedCount)} documents in ${String(this.#indicesCount)} indices were ` +
      `acknowledged, the first of each index ${median.toFixed(0)} ms after its creation (median)`
    );
  }

  close(): void {
    for (const client of [...this.#masters.values(), ...this.#dataNodes.values()]) client.close();
  }

  async #fillNewIndex(): Promise<void> {
    const { recorder } = this.#deps;
    this.#indicesCount += 1;
    const name = `documents-${String(this.#indicesCount)}`;
    const address = this.#anyMember();
    if (!(await createOnce(address, { recorder, name, replicasCount: 1 }))) return;
    this.#acknowledged.set(name, []);
    const startMs = performance.now();
    let pauseMs = documentPauseMinMs;
    for (let count = 0; count < firstDocumentsCount;) {
      if (performance.now() - startMs > firstDocumentsMs) return;
      if (await this.#write(name)) {
        if (count === 0) this.#firstMs.push(performance.now() - startMs);
        count += 1;
      }
      await wait(pauseMs);
      pauseMs = Math.min(pauseMs * 2, documentPauseMaxMs);
    }
  }

  async #writeToOlder(): Promise<void> {
    for (let count = 0; count < olderIndicesCount; count += 1) {
      const name = this.#anyIndex();
      if (name !== undefined) await this.#write(name);
    }
  }

  /** The index is no longer checked, whatever the answer to its deletion. */
  async #deleteOne(): Promise<void> {
    const name = this.#anyIndex();
    if (name === undefined) return;
    this.#acknowledged.delete(name);
    await deleteOnce(this.#anyMember(), { recorder: this.#deps.recorder, name });
  }

  /** Writes one document to the primary that a member names; true if it was acknowledged. */
  async #write(index: string): Promise<boolean> {
    try {
      const shard = await this.#routingOf(index);
      const nodeId = shard?.allocation?.node_id ?? "";
      if (nodeId === "") return false;
      const id = `d${String(this.#acknowledgedCount)}-${String(this.#random.uint32())}`;
      await this.#dataNode(nodeId).put(index, 0, id, documentTimeoutMs);
      this.#acknowledgedCount += 1;
      this.#acknowledged.get(index)?.push(id);
      return true;
    } catch (thrown) {
      const outcome = outcomeOfError(thrown, false);
      if ("isFinding" in outcome) this.#findings.add(`a data node answered ${outcome.status}`);
      return false;
    }
  }

  /** The only shard of an index; undefined if the member does not know the index. */
  async #routingOf(index: string): Promise<ShardRouting__Output | undefined> {
    const address = this.#anyMember();
    const client = this.#masters.get(address) ?? new MasterClient(address);
    this.#masters.set(address, client);
    const consistency = "CONSISTENCY_LOCAL" as const;
    const how = { include_routing: true, include_copies: true, consistency };
    const request = { ...how, index_names: [index] };
    const state = await unary<ClusterStateResponse__Output>((deadline, callback) => {
      client.raw.GetClusterState(request, { deadline }, callback);
    }, callTimeoutMs);
    return state.routing_table?.indices[index]?.shards[0];
  }

  #dataNode(nodeId: string): DocumentClient {
    const client =
      this.#dataNodes.get(nodeId) ?? new DocumentClient(this.#deps.nodes.named(nodeId).address);
    this.#dataNodes.set(nodeId, client);
    return client;
  }

  #anyMember(): string {
    const addresses = this.#deps.addresses();
    return assertDefined(addresses[this.#random.below(addresses.length)], "there are members");
  }

  #anyIndex(): string | undefined {
    const names = [...this.#acknowledged.keys()];
    return names[this.#random.below(Math.max(1, names.length))];
  }
}

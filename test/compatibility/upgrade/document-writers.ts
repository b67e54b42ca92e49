/**
 * Clients of `quidditch-devnode` that create indices, write to them from the first moment, and
 * continue to write to older ones. They compare the acknowledged documents with each copy.
 */
import { setTimeout as pause } from "node:timers/promises";

import type { ClusterStateResponse__Output } from "../../../src/common/generated/quidditch/master/ClusterStateResponse.js";
import type { ShardRouting__Output } from "../../../src/common/generated/quidditch/master/ShardRouting.js";
import { DocumentClient } from "../../support/document-client.js";
import { MasterClient } from "../../support/master-client.js";
import type { Writers } from "./writers.js";

const shardsCount = 2;
const clientsCount = 3;
/** Each client creates an index, writes this many documents, and creates the next index. */
const documentsPerIndexCount = 20;
/** Longest time until a document is acknowledged while nodes restart. */
const patienceMs = 60_000;

/** Longest time until all copies hold everything. */
const judgeMsMax = 15_000;

export interface Addresses {
  readonly masters: readonly string[];
  /** Port of each data node, by node ID. */
  readonly nodes: ReadonlyMap<string, number>;
}

export class DocumentWriters implements Writers {
  readonly #masters: readonly MasterClient[];
  readonly #nodes: ReadonlyMap<string, DocumentClient>;
  /** Acknowledged documents, by index and shard. */
  readonly #acknowledged = new Map<string, Set<string>>();
  readonly #problems: string[] = [];
  #routing: Readonly<Record<string, readonly ShardRouting__Output[]>> = {};
  #isStopped = false;
  readonly #done: Promise<unknown>;
  #indicesCount = 0;

  constructor({ masters, nodes }: Addresses) {
    this.#masters = masters.map((address) => new MasterClient(address));
    this.#nodes = new Map([...nodes].map(([nodeId, port]) => [nodeId, new DocumentClient(port)]));
    const clients = Array.from({ length: clientsCount }, () => this.#run());
    this.#done = Promise.all(clients);
  }

  get indicesCount(): number {
    return this.#indicesCount;
  }

  get documentsCount(): number {
    return [...this.#acknowledged.values()].reduce((sum, ids) => sum + ids.size, 0);
  }

  /** Resolves when no write is in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  /** The newest state, from any master. */
  #state(): Promise<ClusterStateResponse__Output> {
    return Promise.any(this.#masters.map((one) => one.state("CONSISTENCY_LINEARIZABLE", 3_000)));
  }

  /** Acknowledged documents that a started copy lacks, and writes that were never acknowledged. */
  async judge(): Promise<readonly string[]> {
    const endMs = performance.now() + judgeMsMax;
    for (;;) {
      const problems = await this.#compare().catch((error: unknown) => [String(error)]);
      // A copy may have moved since the state was read.
      if (problems.length === 0 || performance.now() > endMs)
        return [...this.#problems, ...problems];
      await pause(500);
    }
  }

  async #compare(): Promise<readonly string[]> {
    const routing = routingOf(await this.#state());
    const problems: string[] = [];
    for (const [key, ids] of this.#acknowledged) {
      const [index = "", shard = ""] = key.split("/");
      const copies = routing[index]?.find(({ shard_id: id }) => id === Number(shard))?.copies ?? [];
      if (copies.length !== 2) problems.push(`${key} has ${String(copies.length)} copies`);
      for (const copy of copies) {
        const held = await this.#nodes.get(copy.node_id)?.list(index, Number(shard));
        const lost = [...ids].filter((id) => held?.includes(id) !== true);
        if (lost.length > 0) problems.push(`${key} on ${copy.node_id} lacks ${lost.join(", ")}`);
      }
    }
    return problems;
  }

  close(): void {
    for (const client of [...this.#masters, ...this.#nodes.values()]) client.close();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      this.#indicesCount += 1;
      const number = this.#indicesCount;
      const index = `index-${String(number)}`;
      await this.#insist(`${index} is created`, () => this.#create(index));
      for (let at = 0; at < documentsPerIndexCount; at += 1) {
        // Every other document goes to an older index.
        const older = `index-${String(1 + ((at * 7) % number))}`;
        const target = at % 2 === 0 || this.#routing[older] === undefined ? index : older;
        const [shard, id] = [(at >> 1) % shardsCount, `${index}-${String(at)}`];
        await this.#insist(`${id} is written`, () => this.#write(target, shard, id));
      }
    }
  }

  /** Repeats a call until it succeeds. */
  async #insist(what: string, call: () => Promise<void>): Promise<void> {
    const endMs = performance.now() + patienceMs;
    for (;;) {
      try {
        await call();
        return;
      } catch (error) {
        if (performance.now() > endMs) {
          this.#problems.push(`not in time: ${what}: ${String(error)}`);
          return;
        }
      }
      await pause(2);
      await this.#readRouting();
    }
  }

  async #create(index: string): Promise<void> {
    const [master] = this.#masters;
    await master
      ?.createIndex(index, { shards: shardsCount, replicas: 1 })
      .catch((error: unknown) => {
        // The answer of an earlier try was lost.
        if (!String(error).includes("exists")) throw error;
      });
  }

  async #write(index: string, shard: number, id: string): Promise<void> {
    const found = this.#routing[index]?.find(({ shard_id }) => shard_id === shard);
    const node = this.#nodes.get(found?.copies.find((copy) => copy.is_primary)?.node_id ?? "");
    if (node === undefined) throw new Error(`${index}/${String(shard)} has no primary`);
    await node.put(index, shard, id, 5_000);
    const key = `${index}/${String(shard)}`;
    this.#acknowledged.set(key, (this.#acknowledged.get(key) ?? new Set()).add(id));
  }

  async #readRouting(): Promise<void> {
    const answers = this.#masters.map((one) => one.state("CONSISTENCY_LOCAL", 1_000));
    await Promise.any(answers).then(
      (state) => {
        this.#routing = routingOf(state);
      },
      () => undefined,
    );
  }
}

function routingOf(
  state: ClusterStateResponse__Output,
): Readonly<Record<string, readonly ShardRouting__Output[]>> {
  const indices = Object.entries(state.routing_table?.indices ?? {});
  return Object.fromEntries(indices.map(([name, { shards }]) => [name, Object.values(shards)]));
}

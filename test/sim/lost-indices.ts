/**
 * An index of a lost cluster. The data nodes start with its shards, and some shards have an older
 * copy on another node. An operator adopts the index during the faults, and deletes the leftover
 * copies. After the adoption, its documents count as acknowledged.
 */
import type { ShardRecord } from "../../src/node/library/copies/controlled-copy.js";
import { limits as stateLimits } from "../../src/common/model/limits.js";
import type { NodeRecord } from "../../src/common/model/model.js";
import type { AdoptIndexRequest } from "../../src/common/generated/quidditch/master/AdoptIndexRequest.js";
import type { DiscardIndexRequest } from "../../src/common/generated/quidditch/master/DiscardIndexRequest.js";
import { limitedCall } from "../support/limited-call.js";
import type { DataNodes } from "./data-nodes.js";
import type { Acknowledged } from "./documents.js";
import { EventLoop } from "./event-loop.js";
import type { LeftCopy } from "./left-copy.js";
import type { Reference } from "./reference.js";
import type { Routes } from "./routes.js";
import { exponential, streamOf } from "./seeded.js";
import type { Coverage, Findings } from "./violation.js";
import type { World } from "./world.js";

const indexName = "lost";
const indexUuid = "uuid-of-a-lost-cluster";
const documentsCount = 3;
const deadlineMs = 8_000;
/** Time between two attempts of the operator. */
const meanPauseMs = 3_000;
/** No fault cuts the links of this place. */
const operatorPlace = 91;

interface LostDeps {
  readonly nodes: DataNodes;
  readonly routes: Routes;
  readonly reference: Reference;
  readonly findings: Findings;
  readonly coverage: Coverage;
  /** host:port of the masters' API. */
  readonly masterAddresses: readonly string[];
}

export class LostIndices {
  readonly #deps: LostDeps;
  readonly #world: World;
  readonly #random: ReturnType<typeof streamOf>;
  readonly #loop: EventLoop;
  /** The copies on each node. */
  readonly #left = new Map<string, LeftCopy[]>();
  readonly #shardsCount: number;
  #isAdopted = false;
  #masterAddresses: readonly string[];

  constructor(seed: number, world: World, deps: LostDeps) {
    this.#deps = deps;
    this.#world = world;
    this.#masterAddresses = deps.masterAddresses;
    this.#random = streamOf(seed, "lost indices");
    this.#loop = new EventLoop(world, {
      random: streamOf(seed, "operator of lost indices"),
      faults: { rate: 1, wallOffsetMs: 0 },
      onTouched: () => undefined,
      onThrown: (thrown) => {
        deps.findings.add("client died", String(thrown));
      },
    });
    const isLucky = this.#random.below(2) === 0 || deps.nodes.capableCount === 0;
    this.#shardsCount = isLucky ? 0 : 1 + this.#random.below(2);
    for (let shard = 0; shard < this.#shardsCount; shard += 1) this.#leave(shard);
  }

  /** Returns the copies that a node has before its first start. */
  leftOn(nodeId: string): readonly LeftCopy[] {
    return this.#left.get(nodeId) ?? [];
  }

  /** Every document that the old cluster had acknowledged. */
  get acknowledged(): readonly Acknowledged[] {
    return Array.from({ length: this.#shardsCount }, (_, shard) =>
      idsOf(shard).map((id) => ({ indexName, indexUuid, shard, id })),
    ).flat();
  }

  /** Starts the operator, who retries until {@link isSettled}. */
  begin(): void {
    if (this.isSettled) return;
    this.#world.after(exponential(this.#random, meanPauseMs), () => {
      const again = (): void => {
        this.begin();
      };
      this.#act().then(again, again);
    });
  }

  /** Sends all further requests to these masters. A request to a spare machine only times out. */
  askOnly(masterAddresses: readonly string[]): void {
    this.#masterAddresses = masterAddresses;
  }

  /** True once the whole index is adopted, and no leftover copy remains. */
  get isSettled(): boolean {
    this.#isAdopted ||= this.#deps.reference.state.indices.get(indexName)?.uuid === indexUuid;
    return this.#shardsCount === 0 || (this.#isAdopted && this.#holders().length === 0);
  }

  /**
   * Puts the newest copy on one node. Often, another node gets a copy without the last document.
   */
  #leave(shard: number): void {
    const { nodes } = this.#deps;
    const first = this.#random.below(nodes.capableCount);
    // The older copy of shard 0 has missed a restore, so it stays dangling after the adoption.
    const term = shard === 0 ? 4 + stateLimits.restoredTermGapCount : 4;
    const newest = copyOf(shard, { term, count: documentsCount });
    this.#put(nodes.capableIds[first] ?? "", newest);
    if (nodes.capableCount === 1 || this.#random.below(3) === 0) return;
    const other = nodes.capableIds[(first + 1) % nodes.capableCount] ?? "";
    this.#put(other, copyOf(shard, { term: 3, count: documentsCount - 1 }));
  }

  #put(nodeId: string, copy: LeftCopy): void {
    this.#left.set(nodeId, [...this.leftOn(nodeId), copy]);
  }

  /** The operator waits until each node with a copy has reported it. */
  async #act(): Promise<void> {
    if (this.#isAdopted) {
      const request: DiscardIndexRequest = { index_name: indexUuid, accept_data_loss: true };
      await this.#ask("DiscardIndex", request);
      return;
    }
    if (this.#holders().length < this.#left.size) return;
    const settings = { number_of_shards: this.#shardsCount, number_of_replicas: 1 };
    const request: AdoptIndexRequest = { index_name: indexName, settings };
    await this.#ask("AdoptIndex", request);
  }

  #holders(): NodeRecord[] {
    const { nodes } = this.#deps.reference.state;
    return [...nodes.values()].filter(({ dangling }) =>
      dangling.some((one) => one.indexUuid === indexUuid),
    );
  }

  async #ask(method: "AdoptIndex" | "DiscardIndex", request: object): Promise<void> {
    const { routes, coverage } = this.#deps;
    const masterAddresses = this.#masterAddresses;
    const to = masterAddresses[this.#random.below(masterAddresses.length)] ?? "";
    const limits = { deadlineMs, signal: new AbortController().signal };
    try {
      await limitedCall(this.#loop.clock, limits, (signal) =>
        routes.call(operatorPlace, this.#loop, { to, method, request, deadlineMs, signal }),
      );
      coverage.count(`${method} done`);
    } catch {
      coverage.count(`${method} failed`);
    }
  }
}

function idsOf(shard: number): string[] {
  return Array.from({ length: documentsCount }, (_, at) => `lost-${String(shard)}-${String(at)}`);
}

function copyOf(
  shard: number,
  { term, count }: { readonly term: number; readonly count: number },
): LeftCopy {
  const record: ShardRecord = {
    indexName,
    indexUuid,
    shard,
    allocationId: `lost-${String(shard)}-${String(term)}`,
    primaryTerm: term,
    role: "primary",
    state: "STARTED",
    shardVersion: 7,
    everStarted: true,
    createdAtMs: 1,
    source: null,
  };
  const documents = idsOf(shard)
    .slice(0, count)
    .map((id, at) => ({ id, body: Buffer.from(id), term, sequence: at + 1 }));
  return { record, documents };
}

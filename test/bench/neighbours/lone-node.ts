/** A new quidditch-node for one measurement, and the requests that the cases share. */
import { setTimeout as sleep } from "node:timers/promises";

import { assert } from "../../../src/common/base/assert.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { closeAtEnd, patienceMs } from "../documents/systems.js";
import { Lifetime } from "../lifetime.js";
import { lifetimeMs } from "../processor-time.js";
import { callHttp } from "../ready/http-calls.js";
import { residentOf } from "../resident-memory.js";
import { listOf } from "../stalls/shapes.js";

const idleCheckMs = 100;
/** Processor time between two checks above which the node is busy. */
const busyMsMin = 30;
const loadedPartCount = 1000;

export function bulkBodyOf(sources: readonly string[]): Buffer {
  return Buffer.from(sources.map((source) => `{"index":{}}\n${source}\n`).join(""));
}

export class LoneNode {
  readonly #cluster: ProcessCluster;

  private constructor(cluster: ProcessCluster) {
    this.#cluster = cluster;
  }

  /** Kills the node after `work`, so that its backlog cannot slow down the next measurement. */
  static async during<Result>(
    parent: Lifetime,
    work: (node: LoneNode) => Promise<Result>,
  ): Promise<Result> {
    const lifetime = new Lifetime();
    parent.add(lifetime);
    const cluster = await ProcessCluster.start(1, 1);
    closeAtEnd(lifetime, cluster);
    return work(new LoneNode(cluster)).finally(() => lifetime.close());
  }

  get url(): string {
    return this.#cluster.node().url;
  }

  get processorMs(): number {
    return lifetimeMs(this.#pid);
  }

  get peakMib(): number {
    return residentOf(this.#pid).peakMib;
  }

  get #pid(): number {
    const { process } = this.#cluster.node();
    if (!process.isRunning) throw new Error(`the node has exited:\n${process.log().slice(-2000)}`);
    return process.pid;
  }

  /** Creates an index with one shard and no replica. */
  create(index: string, mappings: object = {}, settings: object = {}): Promise<void> {
    const copies = { number_of_shards: 1, number_of_replicas: 0 };
    return this.#cluster.createIndex(index, { settings: { ...copies, ...settings }, mappings });
  }

  /** @throws Error unless the node stores all documents. */
  async bulk(index: string, body: Buffer): Promise<void> {
    const text = await callHttp("POST", `${this.url}/${index}/_bulk`, body);
    const { errors } = JSON.parse(text) as { errors: boolean };
    assert(!errors, `a bulk request stores all documents: ${text.slice(0, 500)}`);
  }

  async load(index: string, count: number, sourceOf: (number: number) => string): Promise<void> {
    for (let first = 0; first < count; first += loadedPartCount) {
      const partCount = Math.min(loadedPartCount, count - first);
      await this.bulk(index, bulkBodyOf(listOf(partCount, (at) => sourceOf(first + at))));
    }
  }

  /**
   * Waits until the node has been idle for `idleMs`. Returns the time for which it was busy.
   * Gives up after {@link patienceMs}, so a result near that time is only a lower bound.
   */
  async untilIdle(idleMs: number): Promise<number> {
    const startMs = performance.now();
    let [busyMs, busyUntilMs] = [0, startMs];
    while (performance.now() < Math.min(busyUntilMs + idleMs, startMs + patienceMs)) {
      const [checkedAtMs, beforeMs] = [performance.now(), this.processorMs];
      await sleep(idleCheckMs);
      if (this.processorMs - beforeMs <= busyMsMin) continue;
      busyUntilMs = performance.now();
      busyMs += busyUntilMs - checkedAtMs;
    }
    return busyMs;
  }
}

/** A client that writes during a disaster, and creates each missing index, as a node does. */
import type { Random } from "../../../../src/common/base/random.js";
import { isFromClock } from "../../../../src/common/base/unused-numbers.js";
import { Router } from "../../../../src/node/library/routing/router.js";
import { shardOf } from "../../../../src/node/library/routing/routing.js";
import { publicUuidOf } from "../../../../src/common/model/adopted-cluster.js";
import type { ClusterState, IndexRecord } from "../../../../src/common/model/model.js";
import { linksOver, routingIn } from "../../../support/node-library/simulated-links.js";
import { chance, exponential, pick } from "../../seeded.js";
import { indexName, type Scene } from "../scene.js";
import type { Ledger, Write } from "./ledger.js";

const writeEveryMs = 1500;
const waitMs = 2000;

export class Writer {
  /** The names to which it writes. */
  readonly indexNames: string[] = [indexName, "logs"];
  /** Set when masters start without data. They can have the UUID of the lost ones. */
  hasNewMasters = false;
  readonly #scene: Scene;
  readonly #ledger: Ledger;
  readonly #random: Random;
  readonly #clusterUuid: string;
  #view: ClusterState;
  #writing: Promise<void> = Promise.resolve();
  #pausesCount = 0;
  #requestsCount = 0;

  constructor(scene: Scene, ledger: Ledger, random: Random) {
    this.#scene = scene;
    this.#ledger = ledger;
    this.#random = random;
    this.#view = scene.state;
    this.#clusterUuid = publicUuidOf(scene.state);
  }

  /** False while the masters are those of another cluster, or have not finished their takeover. */
  get followsMasters(): boolean {
    const { state } = this.#scene;
    const isContinued = !this.hasNewMasters || isFromClock(state.version);
    return isContinued && publicUuidOf(state) === this.#clusterUuid;
  }

  async runWhile(holds: () => boolean): Promise<void> {
    while (holds()) {
      if (this.#pausesCount === 0) await (this.#writing = this.#write());
      await this.#scene.wait(exponential(this.#random, writeEveryMs));
    }
  }

  /** No write is acknowledged during the work. */
  async paused<Result>(work: () => Promise<Result> | Result): Promise<Result> {
    this.#pausesCount += 1;
    await this.#writing;
    const result = await work();
    this.#pausesCount -= 1;
    return result;
  }

  routerFor(index: IndexRecord): Router {
    const { cluster, config } = this.#scene;
    const deps = {
      routing: routingIn(() => this.#currentView(), index.uuid),
      links: linksOver(cluster.networkOf("writer"), cluster.clock),
      clock: cluster.clock,
      stopping: new AbortController().signal,
      engine: { kind: "memory-1" },
    };
    this.#requestsCount += 1;
    return new Router(deps, `writer ${this.#requestsCount}`, config.tuning.batchBytesTarget);
  }

  #currentView(): ClusterState {
    if (this.followsMasters) this.#view = this.#scene.state;
    return this.#view;
  }

  async #write(): Promise<void> {
    const random = this.#random;
    const name = pick(random, this.indexNames);
    const index = this.#currentView().indices.get(name);
    if (index === undefined) return this.#create(name);
    const router = this.routerFor(index);
    const stored = this.#ledger.of(index.uuid).filter(({ text }) => text !== undefined);
    const changed = stored.filter(() => chance(random, 1.5 / Math.max(stored.length, 4)));
    const added = chance(random, 0.6) ? [`w${this.#requestsCount}`] : [];
    const writes = [...changed.map(({ id }) => id), ...added].map((id): Write => {
      const isDeletion = !added.includes(id) && chance(random, 0.5);
      const text = isDeletion ? undefined : `${this.#requestsCount}`;
      return { indexUuid: index.uuid, shard: shardOf(id, index.shards.length), id, text };
    });
    // Until its response, a document can have either value.
    for (const write of changed) this.#ledger.remove(write);
    const operations = writes.map(({ id, text }) =>
      text === undefined
        ? ({ action: "delete", id } as const)
        : ({ action: "index", id, source: Buffer.from(text) } as const),
    );
    const outcomes = await router.write(name, operations, waitMs);
    for (const [at, write] of writes.entries()) {
      if (!/^(created|updated|deleted)$/.test(outcomes[at]?.result ?? "")) continue;
      this.#ledger.add(write);
      this.#scene.note(`  wrote ${name}/${write.shard}/${write.id}: ${write.text ?? "deleted"}`);
    }
  }

  async #create(name: string): Promise<void> {
    const { cluster, coverage } = this.#scene;
    if (!this.followsMasters || !cluster.plane.leader().isSelf) return;
    const [shardsCount, replicasCount] = [1 + this.#random.below(2), this.#random.below(3)];
    await cluster.createIndex(name, shardsCount, replicasCount).then(
      () => {
        coverage.count("index created by a write");
        this.#scene.note(`  created ${name}: ${this.#scene.state.indices.get(name)?.uuid}`);
      },
      () => undefined,
    );
  }
}

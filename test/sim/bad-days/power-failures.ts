/**
 * Stops all machines, and starts some of them in a random order. A shard must accept writes as soon
 * as most masters run, and one node whose copy was complete. `Documents` finds any loss.
 */
import type { Random } from "../../../src/common/base/random.js";
import { type IndexRecord, primaryOf, type ShardRecord } from "../../../src/common/model/model.js";
import { anyTier, indexCreate } from "../../support/state/commands.js";
import type { Stage } from "../lost-masters/stage.js";
import { between, chance, pick, shuffled, wholeBetween } from "../seeded.js";

export const requiredOfPowerFailures: readonly string[] = [
  "power failure: masters first",
  "power failure: random order",
  "power failure: one rack",
  "power failure: outdated copy returns",
];

const roundsCount = 3;
const servedWithinMs = 60_000;
const writeEveryMs = 40;

interface Shard {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
  readonly key: string;
}

export class PowerFailures {
  readonly #stage: Stage;
  readonly #random: Random;
  /** By shard: the nodes with a complete copy at the last failure. */
  #holders = new Map<string, readonly string[]>();
  #writesCount = 0;

  constructor(stage: Stage, random: Random) {
    this.#stage = stage;
    this.#random = random;
  }

  async run(): Promise<void> {
    const [stage, random] = [this.#stage, this.#random];
    const { masters, nodes } = stage.parts;
    await this.#createIndex();
    // Slow commits leave time for a write that does not wait for one.
    const extraMs = pick(random, [0, 100, 200]);
    for (const master of masters) master.diskConditions.extraMs = extraMs;
    for (let round = 0; round < roundsCount; round += 1) {
      await this.#startAll();
      await this.#stopOneReplica();
      await this.#startAll();
      await this.#cutPower();
      await this.#startSome(wholeBetween(random, 1, nodes.count));
      if (chance(random, 0.5)) continue;
      await stage.pass(3000);
      await this.#cutPower();
      await this.#startSome(nodes.count);
    }
    for (const master of masters) master.diskConditions.extraMs = 0;
  }

  async #createIndex(): Promise<void> {
    const [stage, random] = [this.#stage, this.#random];
    // The source of a move leaves the in-sync set when it is lost.
    const changes = { "cluster.routing.rebalance.enable": "none" };
    await stage.propose({ kind: "cluster.settings", changes });
    const settings = {
      numberOfShards: 2,
      numberOfReplicas: wholeBetween(random, 1, Math.min(2, stage.parts.nodes.count - 1)),
      delayedTimeoutMs: pick(random, [0, 0, 60_000]),
      tiering: anyTier,
    };
    await stage.propose(indexCreate("books", settings));
  }

  get #shards(): Shard[] {
    const index = this.#stage.state.indices.get("books");
    return index?.shards.map((shard) => ({ index, shard, key: `${shard.number}` })) ?? [];
  }

  #isUp(nodeId: string): boolean {
    return this.#stage.parts.nodes.node(nodeId)?.node.isUp === true;
  }

  async #startAll(): Promise<void> {
    const stage = this.#stage;
    for (const master of stage.parts.masters) master.start();
    stage.parts.nodes.reviveAll();
    await stage.pass(1000);
    await this.#expectWrites(this.#shards.map(({ key }) => key));
    await stage.until("all copies start", 2 * servedWithinMs, () =>
      this.#shards.every(({ shard }) => shard.copies.every(({ state }) => state === "STARTED")),
    );
    await stage.pass(3000);
  }

  /** If the leader cannot ask the primary, its report arrives after the loss of the replica. */
  async #stopOneReplica(): Promise<void> {
    const [stage, random] = [this.#stage, this.#random];
    const { masters, nodes, network } = stage.parts;
    const { copies } = pick(random, this.#shards).shard;
    const [primary, replica] = ["primary", "replica"].map((role) =>
      nodes.node(copies.find((copy) => copy.role === role)?.nodeId ?? ""),
    );
    const leader = masters.find((one) => one.standing()?.role === "leader");
    const isCut = leader !== undefined && primary !== undefined && chance(random, 0.5);
    const heal = isCut ? network.cut(leader.place, primary.place) : undefined;
    replica?.crash("process");
    await stage.pass(between(random, 0, 1500));
    const keys = this.#shards.map(({ key }) => key);
    await this.#write(keys, 3000);
    heal?.();
    await this.#expectWrites(keys);
  }

  /** Stops all machines, or only the nodes of one shard. */
  async #cutPower(): Promise<void> {
    const { masters, nodes, network, coverage } = this.#stage.parts;
    const holdersOf = ({ copies }: ShardRecord): string[] =>
      copies
        .filter(({ state, nodeId }) => state === "STARTED" && this.#isUp(nodeId))
        .map(({ nodeId }) => nodeId);
    this.#holders = new Map(this.#shards.map(({ key, shard }) => [key, holdersOf(shard)]));
    const isRack = chance(this.#random, 0.4);
    if (isRack) coverage.count("power failure: one rack");
    else for (const master of masters) master.crash(pick(this.#random, ["lost", "torn", "any"]));
    const stoppedIds = isRack ? (this.#holders.get("0") ?? []) : nodes.capableIds;
    for (const nodeId of stoppedIds) nodes.node(nodeId)?.crash("power");
    if (!isRack) return;
    // The leader notices a silent node some seconds after one that refuses connections.
    const silent = nodes.node(pick(this.#random, ["", ...stoppedIds]));
    const heals = masters.flatMap(({ place }) => (silent ? network.cut(place, silent.place) : []));
    await this.#stage.pass(3000);
    for (const heal of heals) heal();
  }

  async #startSome(nodesCount: number): Promise<void> {
    const [stage, random] = [this.#stage, this.#random];
    const { masters, nodes, coverage } = stage.parts;
    const someMasters = shuffled(random, masters).slice(random.below(2));
    const someNodes = shuffled(random, nodes.capableIds).slice(0, nodesCount);
    const areMastersFirst = chance(random, 0.6);
    coverage.count(`power failure: ${areMastersFirst ? "masters first" : "random order"}`);
    const machines = [...someMasters, ...someNodes.flatMap((id) => nodes.node(id) ?? [])];
    for (const machine of areMastersFirst ? machines : shuffled(random, machines)) {
      await stage.pass(between(random, 0, pick(random, [100, 5000, 15_000])));
      machine.start();
      await stage.pass(200);
      if (2 * masters.filter(({ isUp }) => isUp).length > masters.length)
        await this.#expectShards();
    }
  }

  async #expectShards(): Promise<void> {
    const isHeld = ({ key }: Shard): boolean =>
      this.#holders.get(key)?.some((nodeId) => this.#isUp(nodeId)) === true;
    const isOutdated = (one: Shard): boolean =>
      !isHeld(one) && one.shard.copies.some(({ nodeId }) => this.#isUp(nodeId));
    if (this.#shards.some(isOutdated))
      this.#stage.parts.coverage.count("power failure: outdated copy returns");
    await this.#expectWrites(this.#shards.filter(isHeld).map(({ key }) => key));
  }

  async #expectWrites(keys: readonly string[]): Promise<void> {
    const isServed = await this.#write(keys, servedWithinMs);
    this.#stage.expect(isServed, "each shard with a complete copy accepts a write");
  }

  /** Returns true as soon as each of these shards has acknowledged a document. */
  async #write(keys: readonly string[], withinMs: number): Promise<boolean> {
    const stage = this.#stage;
    const open = new Set(keys);
    const endMs = stage.nowMs + withinMs;
    while (open.size > 0 && stage.nowMs < endMs) {
      for (const { index, shard, key } of this.#shards) {
        if (!open.has(key) || !this.#isUp(primaryOf(shard)?.nodeId ?? "")) continue;
        this.#writesCount += 1;
        stage.parts.documents.write(index, shard, `d${this.#writesCount}`, () => open.delete(key));
      }
      await stage.pass(writeEveryMs);
    }
    return open.size === 0;
  }
}

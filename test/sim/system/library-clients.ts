/**
 * Clients of the indices on the library's nodes. They replace, delete, read and search documents
 * through the real router.
 */
import type { Clock } from "../../../src/common/base/clock.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { attemptPauseMsMax } from "../../../src/node/library/replication/limits.js";
import { shardOf } from "../../../src/node/library/routing/routing.js";
import { type IndexRecord, isActive } from "../../../src/common/model/model.js";
import { neverReturned } from "../../faults/linearizability/model.js";
import type { AcknowledgedWrite } from "../../support/devnode/dev-node-cluster.js";
import { Client, documentIds, type History, idsIn, readerNumber } from "../replication/clients.js";
import { checkHistory } from "../replication/history-check.js";
import { chance, exponential, pick } from "../seeded.js";
import type { Machines } from "./machines.js";
import type { World } from "./world.js";

/** From `atMs`, a shard may lose the documents that were first written until `untilMs`. */
export interface Excuse {
  readonly indexUuid: string;
  readonly shard: number;
  readonly atMs: number;
  readonly untilMs: number;
}

interface Scene extends World {
  readonly machines: Machines;
  readonly excuses: readonly Excuse[];
  readonly acknowledgedAtMs: ReadonlyMap<string, number>;
  isExcused(document: AcknowledgedWrite): boolean;
  run(what: string, work: () => unknown): void;
}

interface IndexClients {
  readonly index: IndexRecord;
  readonly history: History;
  readonly clients: readonly Client[];
}

const clientsCount = 3;
const idsCount = 8;

export const requiredOfLibraryClients: readonly string[] = [
  ...["updated", "deleted", "conflict", "repeated", "unknown", "blocked"].map(
    (result) => `write: ${result}`,
  ),
  "read: found",
  "read: missing",
  "search: unavailable",
  "claim: complete search",
  "write with a new ID",
];

export class LibraryClients {
  /** No request to the index with this UUID may fail. */
  calmUuid = "";
  readonly #scene: Scene;
  readonly #byUuid = new Map<string, IndexClients>();
  #runningCount = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  get isIdle(): boolean {
    return this.#runningCount === 0;
  }

  /** Each client sends one request at a time, to any index or only to the given one. */
  runWhile(random: Random, holds: () => boolean, only?: IndexRecord): void {
    const scene = this.#scene;
    if (scene.config.libraryNodesCount === 0) return;
    const everyMs = only === undefined ? 2000 + 2 * scene.config.writeEveryMs : 2500;
    for (let number = 0; number < clientsCount; number += 1) {
      this.#start(async () => {
        while (holds()) {
          const index = only ?? this.#someIndex(random);
          if (index !== undefined) await this.#of(index, random).clients[number]?.act();
          await scene.wait(exponential(random, everyMs));
        }
      });
    }
  }

  /** Each client sends a request at once. */
  burst(index: IndexRecord, random: Random): void {
    for (const client of this.#of(index, random).clients) this.#start(() => client.act());
  }

  /** Reads each document of each usable shard. Returns false if a read has failed. */
  async readAll(): Promise<boolean> {
    const reads = this.#scene.state.indices.sortedValues().map(async ({ uuid, shards, state }) => {
      const { history = [], clients = [] } = this.#byUuid.get(uuid) ?? {};
      const ids = idsIn(history).filter(
        (id) => state === "open" && shards[shardOf(id, shards.length)]?.copies.some(isActive),
      );
      return ids.length === 0 || clients.at(-1)?.read(ids);
    });
    return !(await Promise.all(reads)).includes(false);
  }

  checkHistories(): void {
    for (const { index, history } of this.#byUuid.values()) {
      checkHistory(this.#scene.findings, this.#withoutExcused(index, history));
    }
  }

  #start(work: () => Promise<unknown>): void {
    this.#runningCount += 1;
    this.#scene.run("client", () => work().finally(() => (this.#runningCount -= 1)));
  }

  /** Avoids most requests to a shard without an active copy, because they block the client. */
  #someIndex(random: Random): IndexRecord | undefined {
    const { state, machines } = this.#scene;
    const mayBlock = chance(random, 0.05);
    const indices = state.indices
      .sortedValues()
      .filter(({ shards }) => mayBlock || shards.every(({ copies }) => copies.some(isActive)))
      .filter(({ shards }) =>
        shards.some(({ copies }) =>
          copies.some((one) => isActive(one) && machines.isLibrary(one.nodeId)),
        ),
      );
    return indices.length === 0 ? undefined : pick(random, indices);
  }

  /** The last client always has the newest routing. */
  #of(index: IndexRecord, random: Random): IndexClients {
    const known = this.#byUuid.get(index.uuid);
    if (known !== undefined) return known;
    const history: History = [];
    const isCalm = (): boolean => this.calmUuid === index.uuid;
    const clients = Array.from({ length: clientsCount }, (_, number) => {
      const stormyMs = number === readerNumber ? [20_000] : [200, 8000];
      const agesMs = number === clientsCount - 1 ? [0] : isCalm() ? [200] : stormyMs;
      return new Client(this.#scene, {
        number,
        index,
        history,
        random: createRandom(random.uint32()),
        routingAgeMsMax: pick(random, agesMs),
        routerClock: withSlowPolls(this.#scene.cluster.clock),
        ids: () => this.#idsOf(index),
        mustSucceed: isCalm,
        onFound: (shard, bytes, routedAtMs) => {
          this.#checkFound({ indexUuid: index.uuid, shard }, bytes, routedAtMs);
        },
      });
    });
    this.#byUuid.set(index.uuid, { index, history, clients });
    return { index, history, clients };
  }

  /** The IDs change when an excuse starts or ends, so that the later requests are checked again. */
  #idsOf({ uuid }: IndexRecord): string[] {
    const { excuses, nowMs } = this.#scene;
    const own = excuses.filter(({ indexUuid }) => indexUuid === uuid);
    const generation = own.length + own.filter(({ untilMs }) => untilMs < nowMs).length;
    return documentIds.slice(0, idsCount).map((id) => `${id}.${generation}`);
  }

  /** The history of each document ends when an excuse for it starts. */
  #withoutExcused({ uuid, shards }: IndexRecord, history: History): History {
    const excuses = this.#scene.excuses.filter(({ indexUuid }) => indexUuid === uuid);
    return idsIn(history).flatMap((id) => {
      const calls = history.filter(({ input }) => input.id === id);
      const firstMs = Math.min(...calls.map(({ calledAt }) => calledAt));
      const { atMs = Infinity } =
        excuses.find((one) => one.shard === shardOf(id, shards.length) && firstMs <= one.untilMs) ??
        {};
      return calls
        .filter(({ calledAt }) => calledAt < atMs)
        .map((call) =>
          call.returnedAt < atMs ? call : { ...call, output: undefined, returnedAt: neverReturned },
        );
    });
  }

  /** A primary has each document that was acknowledged before the routing has named it. */
  #checkFound(
    { indexUuid, shard }: Pick<AcknowledgedWrite, "indexUuid" | "shard">,
    bytes: Uint8Array,
    routedAtMs: number,
  ): void {
    const scene = this.#scene;
    const text = Buffer.from(bytes).toString();
    const expected = [...scene.cluster.acknowledgedWrites.values()]
      .filter((one) => one.indexUuid === indexUuid && one.shard === shard && !scene.isExcused(one))
      .filter(({ id }) => (scene.acknowledgedAtMs.get(id) ?? Infinity) < routedAtMs);
    const omitted = expected.find(({ id }) => !text.includes(`"${id} `));
    scene.findings.expect(!omitted, "search", () => `it omits ${JSON.stringify(omitted)}`);
    if (expected.length > 0) scene.coverage.count("claim: complete search");
  }
}

/** A router that waits for a primary polls 20 times a second, which would dominate the run time. */
function withSlowPolls(clock: Clock): Clock {
  return {
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs(),
    after: (ms, callback) => clock.after(ms === attemptPauseMsMax ? 10 * ms : ms, callback),
  };
}

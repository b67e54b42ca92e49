/** Clients that write, read and search through the real router, with outdated routing. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { Random } from "../../../src/common/base/random.js";
import type {
  Documents,
  ExternalVersion,
  Outcome,
  ReadResult,
} from "../../../src/node/library/documents.js";
import type { Tuning } from "../../../src/node/library/replication/limits.js";
import { withOwnReplica } from "../../../src/node/library/routing/own-replica.js";
import { Router } from "../../../src/node/library/routing/router.js";
import type { ClusterState, IndexRecord } from "../../../src/common/model/model.js";
import { neverReturned, type Operation } from "../../faults/linearizability/model.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import { linksOver, routingIn } from "../../support/node-library/simulated-links.js";
import { chance, pick } from "../seeded.js";
import type { Coverage, Findings } from "../violation.js";
import type { DocumentAnswer, DocumentCall } from "./document-model.js";

export type History = Operation<DocumentCall, DocumentAnswer>[];

/** Most calls use the first few IDs. The others keep their values for a long time. */
export const documentIds: readonly string[] = [
  "a",
  "b",
  "\uff5e",
  "😀",
  ...Array.from({ length: 20 }, (_, at) => `d${at}`),
];
const actions = ["index", "index", "create", "update", "upsert", "upsert", "delete"] as const;
/** This client only reads, and its routing is the oldest. */
export const readerNumber = 0;

export interface ClientScene {
  readonly cluster: DevNodeCluster;
  readonly config: { readonly tuning: Tuning };
  readonly state: ClusterState;
  readonly nowMs: number;
  readonly findings: Findings;
  readonly coverage: Coverage;
}

export interface ClientSetup {
  readonly number: number;
  readonly random: Random;
  readonly history: History;
  /** The client ignores other indices with the same name. */
  readonly index: IndexRecord;
  readonly routingAgeMsMax: number;
  readonly routerClock: Clock;
  /** If set, each read has the state of this node's replica. */
  readonly node?: LibraryNode | undefined;
  /** Returns the IDs for the next request, the most frequent ones first. */
  readonly ids: () => readonly string[];
  /** If true, some writes have an external version. */
  readonly setsVersions?: boolean;
  /** True while no request may fail. */
  readonly mustSucceed: () => boolean;
  /** Receives the result of a shard, and a time before which the routing was not read. */
  readonly onFound?: (shard: number, bytes: Uint8Array, routedAtMs: number) => void;
}

export class Client {
  readonly random: Random;
  readonly #scene: ClientScene;
  readonly #setup: ClientSetup;
  readonly #number: number;
  readonly #history: History;
  readonly #documents: Documents;
  readonly #seen = new Map<string, { sequence: number; term: number }>();
  #writesCount = 0;

  constructor(scene: ClientScene, setup: ClientSetup) {
    const { number, index, routingAgeMsMax, routerClock: clock } = setup;
    this.#scene = scene;
    this.#setup = setup;
    this.#number = number;
    this.random = setup.random;
    this.#history = setup.history;
    const { cluster, config } = scene;
    let view = { state: scene.state, atMs: -Infinity };
    const routing = routingIn(() => {
      const { state, nowMs } = scene;
      if (nowMs - view.atMs >= routingAgeMsMax) view = { state, atMs: nowMs };
      return view.state;
    }, index.uuid);
    const remote = linksOver(cluster.networkOf(`c${number}`), cluster.clock);
    const links = setup.node === undefined ? remote : withOwnReplica(remote, setup.node);
    const stopping = new AbortController().signal;
    const deps = { routing, links, clock, stopping, engine: { kind: "memory-1" } };
    this.#documents = new Router(deps, `c${number}`, config.tuning.batchBytesTarget);
  }

  /** An adoption can give the index another name. */
  get #indexName(): string {
    const { name, uuid } = this.#setup.index;
    return this.#scene.state.indices.sortedValues().find((one) => one.uuid === uuid)?.name ?? name;
  }

  act(): Promise<unknown> {
    const { random } = this;
    const all = this.#setup.ids();
    const count = pick(random, [1, 1, 2, 4]);
    const ids = Array.from({ length: count }, () =>
      pick(random, chance(random, 0.6) ? all.slice(0, 4) : all),
    );
    if (chance(random, 0.05)) return this.#search();
    if (this.#number === readerNumber || chance(random, 0.3)) return this.read(ids);
    return chance(random, 0.1) ? this.#writeWithNewId() : this.write(ids);
  }

  /** The second write can overtake a late attempt of the first one. */
  async #writeWithNewId(): Promise<void> {
    const id = `new ${this.#number}.${this.#writesCount}`;
    this.#scene.coverage.count("write with a new ID");
    await this.write([id], pick(this.random, ["create", "index"] as const), true);
    if (chance(this.random, 0.5)) await this.write([id]);
  }

  /** Returns false if a read has failed. */
  async read(ids: readonly string[]): Promise<boolean> {
    const calledAt = this.#scene.nowMs;
    const results = await this.#documents.read(this.#indexName, ids);
    for (const [at, id] of ids.entries()) {
      const input = { action: "read", id, text: "", expected: undefined } as const;
      this.#record(input, calledAt, assertDefined(results[at], "each ID has a result"));
    }
    return results.every((one) => !("reason" in one));
  }

  async write(
    ids: readonly string[],
    chosen?: (typeof actions)[number],
    hasNewId = false,
  ): Promise<void> {
    const operations = ids.map((id) => {
      this.#writesCount += 1;
      const action = chosen ?? pick(this.random, actions);
      const expected = chance(this.random, 0.2) ? this.#seen.get(id) : undefined;
      const source = Buffer.from(`${this.#number}.${this.#writesCount};`);
      const version = expected === undefined && !hasNewId ? this.#versionFor(action) : undefined;
      return {
        action,
        id,
        source,
        hasNewId,
        ...(expected && { expected }),
        ...(version && { version }),
      };
    });
    const calledAt = this.#scene.nowMs;
    const outcomes = await this.#documents.write(this.#indexName, operations);
    for (const [at, { action, id, source, expected, version }] of operations.entries()) {
      const input = {
        action: hasNewId ? "create" : action,
        id,
        text: source.toString(),
        expected: expected && stampOf(expected),
        version,
      };
      this.#record(input, calledAt, assertDefined(outcomes[at], "each write has an outcome"));
    }
  }

  /** The versions rise with the time, so that some writes have an outdated one. */
  #versionFor(action: string): ExternalVersion | undefined {
    const { random } = this;
    if (this.#setup.setsVersions !== true || !["index", "delete"].includes(action))
      return undefined;
    if (chance(random, 0.3)) return undefined;
    this.#scene.coverage.count("write with an external version");
    const rounded = Math.floor(this.#scene.nowMs / 2000) * pick(random, [1, 2 ** 40]);
    const value = Math.max(0, rounded - random.below(3));
    return { type: pick(random, ["external", "external_gte"] as const), value };
  }

  async #search(): Promise<void> {
    const { routingAgeMsMax, onFound } = this.#setup;
    const routedAtMs = this.#scene.nowMs - routingAgeMsMax;
    const results = await this.#documents.search(this.#indexName, Buffer.from("all"));
    const isRejected = results.length === 1 && /no_index|closed/.test(results[0]?.result ?? "");
    this.#scene.findings.expect(
      results.length === this.#setup.index.shards.length || isRejected,
      "search",
      () => "a shard has neither a result nor a failure",
    );
    for (const [shard, result] of results.entries()) {
      this.#count("search", result);
      if (result.result === "found") onFound?.(shard, result.bytes, routedAtMs);
    }
  }

  #record(input: DocumentCall, calledAt: number, result: Outcome | ReadResult): void {
    const call = { client: this.#number, input, calledAt };
    this.#count(input.action === "read" ? "read" : "write", result);
    if (result.result === "unknown") {
      this.#history.push({ ...call, output: undefined, returnedAt: neverReturned });
    }
    // Each other failure promises that the write has no effect.
    if ("reason" in result) return;
    const text = "body" in result ? Buffer.from(result.body).toString() : "";
    const stamp = "sequence" in result ? stampOf(result) : "";
    const isSeen = ["found", "created", "updated"].includes(result.result);
    if (isSeen && "sequence" in result) this.#seen.set(input.id, result);
    const output = {
      result: result.result,
      text,
      stamp,
      version: "version" in result ? result.version : undefined,
    };
    this.#history.push({ ...call, output, returnedAt: this.#scene.nowMs });
  }

  #count(kind: string, result: { readonly result: string; readonly reason?: string }): void {
    const { coverage, findings } = this.#scene;
    coverage.count(`${kind}: ${result.result}`);
    const { reason } = result;
    const isAllowed = reason === undefined || !this.#setup.mustSucceed();
    findings.expect(isAllowed, "moves", () => `${kind}: ${reason}`);
  }
}

export function idsIn(history: History): string[] {
  return [...new Set(history.map(({ input }) => input.id))];
}

export function stampOf({
  term,
  sequence,
}: {
  readonly term: number;
  readonly sequence: number;
}): string {
  return `${term}/${sequence}`;
}

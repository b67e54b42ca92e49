/** Clients that write, read and search through the real router, with outdated routing. */
import { assertDefined } from "../../../src/base/assert.js";
import type { Random } from "../../../src/base/random.js";
import type { Documents, Outcome, ReadResult } from "../../../src/node-library/documents.js";
import { Router } from "../../../src/node-library/routing/router.js";
import { neverReturned, type Operation } from "../../linearizability/model.js";
import { linksOver, routingIn } from "../../support/node-library/simulated-links.js";
import { chance, exponential, pick } from "../seeded.js";
import type { DocumentAnswer, DocumentCall } from "./document-model.js";
import { indexName, type Scene } from "./scene.js";

export type History = Operation<DocumentCall, DocumentAnswer>[];

/** Most calls use the first few IDs. The others keep their values for a long time. */
export const documentIds: readonly string[] = [
  ...["a", "b", "\uff5e", "😀"],
  ...Array.from({ length: 20 }, (_, at) => `d${at}`),
];
const actions = ["index", "index", "create", "update", "upsert", "upsert", "delete"] as const;
/** This client only reads, and its routing is the oldest. */
const readerNumber = 0;

export class Client {
  readonly #scene: Scene;
  readonly #number: number;
  readonly #random: Random;
  readonly #history: History;
  readonly #documents: Documents;
  readonly #seen = new Map<string, { sequence: number; term: number }>();
  #writesCount = 0;

  constructor(scene: Scene, number: number, random: Random, history: History) {
    this.#scene = scene;
    this.#number = number;
    this.#random = random;
    this.#history = history;
    const { cluster, config } = scene;
    const { clock } = cluster;
    const stormyMs = number === readerNumber ? [20_000] : [0, 0, 200, 8000];
    const keptMs = pick(random, config.isCalm ? [0, 200] : stormyMs);
    let view = { state: scene.state, atMs: -Infinity };
    const routing = routingIn(() => {
      if (scene.nowMs - view.atMs >= keptMs) view = { state: scene.state, atMs: scene.nowMs };
      return view.state;
    });
    const links = linksOver(cluster.networkOf(`c${number}`), clock);
    const stopping = new AbortController().signal;
    const deps = { routing, links, clock, stopping, engine: { kind: "memory-1" } };
    this.#documents = new Router(deps, `c${number}`, config.tuning.batchBytesTarget);
  }

  async runUntil(endMs: number): Promise<void> {
    const scene = this.#scene;
    while (scene.nowMs < endMs) {
      await this.act();
      await scene.wait(exponential(this.#random, scene.config.requestEveryMs));
    }
  }

  act(): Promise<unknown> {
    const random = this.#random;
    const count = pick(random, [1, 1, 2, 4]);
    const ids = Array.from({ length: count }, () =>
      pick(random, chance(random, 0.6) ? documentIds.slice(0, 4) : documentIds),
    );
    if (chance(random, 0.05)) return this.#search();
    return this.#number === readerNumber || chance(random, 0.3) ? this.read(ids) : this.write(ids);
  }

  /** Returns false if a read has failed. */
  async read(ids: readonly string[]): Promise<boolean> {
    const calledAt = this.#scene.nowMs;
    const results = await this.#documents.read(indexName, ids);
    for (const [at, id] of ids.entries()) {
      const input = { action: "read", id, text: "", expected: undefined } as const;
      this.#record(input, calledAt, assertDefined(results[at], "each ID has a result"));
    }
    return results.every((one) => !("reason" in one));
  }

  async write(ids: readonly string[], chosen?: (typeof actions)[number]): Promise<void> {
    const operations = ids.map((id) => {
      this.#writesCount += 1;
      const action = chosen ?? pick(this.#random, actions);
      const expected = chance(this.#random, 0.2) ? this.#seen.get(id) : undefined;
      const source = Buffer.from(`${this.#number}.${this.#writesCount};`);
      return { action, id, source, ...(expected && { expected }) };
    });
    const calledAt = this.#scene.nowMs;
    const outcomes = await this.#documents.write(indexName, operations);
    for (const [at, { action, id, source, expected }] of operations.entries()) {
      const input = {
        action,
        id,
        text: source.toString(),
        expected: expected && stampOf(expected),
      };
      this.#record(input, calledAt, assertDefined(outcomes[at], "each write has an outcome"));
    }
  }

  async #search(): Promise<void> {
    const { config, findings } = this.#scene;
    const results = await this.#documents.search(indexName, Buffer.from("all"));
    const isComplete = results.length === config.shardsCount;
    findings.expect(isComplete, "search", () => "a shard has neither a result nor a failure");
    for (const result of results) this.#count("search", result);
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
    const output = { result: result.result, text, stamp };
    this.#history.push({ ...call, output, returnedAt: this.#scene.nowMs });
  }

  #count(kind: string, result: { readonly result: string; readonly reason?: string }): void {
    const { coverage, config, findings } = this.#scene;
    coverage.count(`${kind}: ${result.result}`);
    const { reason } = result;
    findings.expect(!config.isCalm || reason === undefined, "moves", () => `${kind}: ${reason}`);
  }
}

function stampOf({ term, sequence }: { readonly term: number; readonly sequence: number }): string {
  return `${term}/${sequence}`;
}

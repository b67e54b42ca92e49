/**
 * Adds the documents of a point in time to the history, as reads that ran while it was opened. So
 * the check of linearizability finds a document that is outdated, too new, uncommitted or omitted.
 */
import type { Hit } from "../../../../src/node/search/queries/messages.js";
import { type History, stampOf } from "../clients.js";
import type { Scene } from "../scene.js";

export interface QueryScene {
  readonly scene: Scene;
  readonly history: History;
  /** Number of the client in the history. */
  readonly client: number;
}

export class Moment {
  readonly hits: Map<string, Hit> = new Map<string, Hit>();
  readonly #context: QueryScene;
  readonly #calledAt: number;
  #returnedAt: number | undefined;

  constructor(context: QueryScene) {
    this.#context = context;
    this.#calledAt = context.scene.nowMs;
  }

  /** The first call marks the time by which the point was open. */
  add(hits: readonly Hit[]): void {
    this.#returnedAt ??= this.#context.scene.nowMs;
    for (const hit of hits.filter(({ id }) => !this.hits.has(id))) {
      this.hits.set(hit.id, hit);
      this.#record(hit.id, hit);
    }
  }

  /** Records that those of the documents without a hit did not exist. */
  complete(ids: readonly string[]): void {
    for (const id of ids) if (!this.hits.has(id)) this.#record(id, undefined);
  }

  #record(id: string, hit: Hit | undefined): void {
    const { scene, history, client } = this.#context;
    history.push({
      client,
      input: { action: "read", id, text: "", expected: undefined },
      output: { result: "in a scroll", text: hit?.source ?? "", stamp: hit ? stampOf(hit) : "" },
      calledAt: this.#calledAt,
      returnedAt: this.#returnedAt ?? scene.nowMs,
    });
  }
}

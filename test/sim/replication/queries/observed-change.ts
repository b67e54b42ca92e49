/** Runs one real change by query, and compares its response with the calls of its router. */
import { assertDefined } from "../../../../src/common/base/assert.js";
import type { Random } from "../../../../src/common/base/random.js";
import type { Operation, Outcome } from "../../../../src/node/library/documents.js";
import type { Router } from "../../../../src/node/library/routing/router.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { decodeResult } from "../../../../src/node/search/queries/messages.js";
import type { Effect } from "../../../../src/node/server/changes/change-writes.js";
import {
  type ChangeDeps,
  type ChangeResponse,
  QueryChange,
} from "../../../../src/node/server/changes/query-change.js";
import { itemError } from "../../../../src/node/server/requests/errors.js";
import { neverReturned } from "../../../faults/linearizability/model.js";
import { chance, pick } from "../../seeded.js";
import { documentIds, idsIn, stampOf } from "../clients.js";
import { targetOf } from "./aliased-target.js";
import { viewOf } from "./coordinator.js";
import { Moment, type QueryScene } from "./moment.js";

export const destination = "copies";

export class ObservedChange {
  readonly #context: QueryScene;
  readonly #deps: ChangeDeps;
  readonly #kind: Effect["kind"];
  readonly #moment: Moment;
  readonly #outcomes = new Map<string, Outcome>();
  /** Gives each reindex its own IDs in the destination, as if it had its own index. */
  readonly #prefix: string;

  constructor(context: QueryScene, deps: ChangeDeps, kind: Effect["kind"]) {
    this.#context = context;
    this.#deps = deps;
    this.#kind = kind;
    this.#moment = new Moment(context);
    this.#prefix = kind === "copy" ? `${context.scene.nowMs.toFixed(3)} ` : "";
  }

  /** Returns true if the change reports success. */
  async run(random: Random, skipsConflicts: boolean, forNames: Random): Promise<boolean> {
    const { scene, history } = this.#context;
    const kind = this.#kind;
    const isSelected = (_: string, at: number): boolean => chance(random, at < 4 ? 0.8 : 0.15);
    const ids = kind === "copy" ? undefined : documentIds.filter(isSelected);
    const deps = { ...this.#deps, router: this.#observedRouter() };
    const { indices, query } = await targetOf(viewOf(scene.index), ids, deps, forNames);
    const change = new QueryChange(deps, {
      effect: kind === "copy" ? { kind, destination, action: "index" } : { kind },
      indices,
      search: { query, sort: [], size: pick(random, kind === "copy" ? [5, 100] : [1, 3]) },
      skipsConflicts,
      documentsCountMax: Infinity,
      documentsPerSec: pick(random, [kind === "copy" ? 10 : 3, Infinity]),
      keepAliveMs: 60_000,
      waitMs: pick(random, [2000, 30_000]),
      owner: "writer",
      heldBytes: 0,
    });
    const response = await change.run(new AbortController().signal).catch(itemError);
    const others = [...this.#outcomes.keys()].filter((id) => ids?.includes(id) === false);
    scene.findings.expect(others.length === 0, "selection", () => `also wrote ${others.join()}`);
    if (response instanceof RestError) return false;
    this.#checkResponse(response, skipsConflicts);
    if (response.failures.length > 0) return false;
    this.#moment.complete(ids ?? idsIn(history));
    return true;
  }

  /** For a reindex that has reported success. Waits until the destination is readable. */
  async checkCopies(): Promise<void> {
    const { scene } = this.#context;
    const hits = [...this.#moment.hits.values()];
    const ids = hits.map(({ id }) => this.#prefix + id);
    let results = await this.#deps.router.read(destination, ids);
    while (results.some((one) => "reason" in one)) {
      await scene.wait(1000);
      results = await this.#deps.router.read(destination, ids);
    }
    for (const [at, result] of results.entries()) {
      const isSame = "body" in result && Buffer.from(result.body).toString() === hits[at]?.source;
      scene.findings.expect(isSame, "reindex", () => `${ids[at]} is missing or different`);
    }
  }

  #checkResponse(response: ChangeResponse, skipsConflicts: boolean): void {
    const { findings } = this.#context.scene;
    const countOf = (name: Outcome["result"]): number =>
      [...this.#outcomes.values()].filter(({ result }) => result === name).length;
    const text = (): string => JSON.stringify({ response, outcomes: [...this.#outcomes] });
    const { created, updated, deleted, version_conflicts: conflicts, total } = response;
    const counts = (["created", "updated", "deleted", "conflict"] as const).map(countOf);
    findings.expect(
      counts.join() === [created, updated, deleted, conflicts].join(),
      "counts",
      text,
    );
    if (response.failures.length > 0) return;
    findings.expect(countOf("unknown") === 0, "unknown outcome", text);
    const doneCount = created + updated + deleted + (skipsConflicts ? conflicts : 0);
    findings.expect(doneCount === total && total === this.#moment.hits.size, "completeness", text);
  }

  #observedRouter(): Router {
    const { router } = this.#deps;
    const observed: Partial<Router> = {
      searchShard: async (...parameters) => {
        const response = await router.searchShard(...parameters);
        const result = response.result === "found" ? decodeResult(response.bytes) : undefined;
        if (result?.kind === "hits") this.#moment.add(result.hits);
        return response;
      },
      write: async (index, operations, ...limits) => {
        const calledAt = this.#context.scene.nowMs;
        const renamed = operations.map((one) => ({ ...one, id: this.#prefix + one.id }));
        const outcomes = await router.write(index, renamed, ...limits);
        for (const [at, operation] of operations.entries()) {
          this.#record(operation, assertDefined(outcomes[at], "it has an outcome"), calledAt);
        }
        return outcomes;
      },
    };
    return observed as Router;
  }

  /** The history gets the write that the hit allows, even if the change has sent another one. */
  #record({ id }: Operation, outcome: Outcome, calledAt: number): void {
    const { scene, history, client } = this.#context;
    this.#outcomes.set(id, outcome);
    scene.coverage.count(`write by query: ${outcome.result}`);
    if (this.#kind === "copy") return;
    const hit = assertDefined(this.#moment.hits.get(id), "a change writes only its hits");
    const action = this.#kind === "delete" ? "delete" : "index";
    const input = { action, id, text: hit.source ?? "", expected: stampOf(hit) } as const;
    if (outcome.result === "unknown") {
      history.push({ client, input, calledAt, output: undefined, returnedAt: neverReturned });
    }
    if ("reason" in outcome) return;
    const output = { result: outcome.result, text: "", stamp: stampOf(outcome) };
    history.push({ client, input, calledAt, output, returnedAt: scene.nowMs });
  }
}

/** Two clients that scroll, and one for each kind of search and of change by query. */
import type { Random } from "../../../../src/common/base/random.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import { chance, exponential, pick, streamOf } from "../../seeded.js";
import { type History, readerNumber } from "../clients.js";
import type { Scene } from "../scene.js";
import { coordinatorOf } from "./coordinator.js";
import { FreshCounts, requiredOfCounts } from "./fresh-counts.js";
import { ObservedChange } from "./observed-change.js";
import { runScroll } from "./scrolling.js";
import { SearchClient } from "./search-client.js";

const searches = ["search", "multiSearch", "pointInTime"] as const;
const kinds = ["scroll", "outdated scroll", "delete", "update", "copy", ...searches] as const;
type Kind = (typeof kinds)[number];

export const requiredOfQueries: readonly string[] = [
  ...kinds.flatMap((kind) => [`query: ${kind} succeeds`, `query: ${kind} fails`]),
  "scroll: page repeated",
  "search: partial response",
  "search: overloaded shard",
  "search: skipped shard",
  "search: fetch succeeds",
  "search: fetch misses",
  "search: inner aggregations for the winners",
  "write by query: conflict",
  "write by query: unknown",
  ...requiredOfCounts,
];

export class QueryClients {
  readonly #scene: Scene;
  readonly #seed: number;
  readonly #history: History;
  readonly #coordinators: readonly ChangeDeps[];
  readonly #outdated: ChangeDeps;
  readonly #forNames: Random;
  readonly #reindexes: ObservedChange[] = [];

  constructor(scene: Scene, seed: number, history: History) {
    this.#scene = scene;
    this.#seed = seed;
    this.#history = history;
    this.#forNames = streamOf(seed, "index expressions");
    this.#outdated = coordinatorOf(scene, readerNumber, 20_000);
    this.#coordinators = [0, 200, 1000].map((ageMs, at) => coordinatorOf(scene, at + 1, ageMs));
  }

  async runInStorm(): Promise<void> {
    const scene = this.#scene;
    const endMs = scene.nowMs + scene.config.stormMs;
    const runs = kinds.map(async (kind) => {
      const random = streamOf(this.#seed, `client for ${kind}`);
      while (scene.nowMs < endMs) {
        await scene.wait(1 + exponential(random, kind.endsWith("scroll") ? 500 : 2000));
        await this.#run(kind, random, chance(random, 0.8));
      }
    });
    await Promise.all([...runs, new FreshCounts(scene, this.#seed).runUntil(endMs)]);
  }

  /** Without faults, each request must succeed, at least after the last move of a primary. */
  async checkAfterStorm(): Promise<void> {
    const random = streamOf(this.#seed, "last queries");
    for (const kind of kinds) {
      while (!(await this.#run(kind, random, false))) await this.#scene.wait(5000);
    }
    for (const reindex of this.#reindexes) await reindex.checkCopies();
  }

  async #run(kind: Kind, random: Random, skipsConflicts: boolean): Promise<boolean> {
    const scene = this.#scene;
    const context = { scene, history: this.#history, client: 10 + kinds.indexOf(kind) };
    let succeeds: boolean;
    if (kind === "scroll") succeeds = await runScroll(context, this.#coordinators, random);
    else if (kind === "outdated scroll")
      succeeds = await runScroll(context, [this.#outdated], random);
    else if (kind === "delete" || kind === "update" || kind === "copy") {
      const change = new ObservedChange(context, pick(random, this.#coordinators), kind);
      succeeds = await change.run(random, skipsConflicts, this.#forNames);
      if (succeeds && kind === "copy") this.#reindexes.push(change);
    } else {
      const coordinators = [...this.#coordinators, this.#outdated];
      succeeds = await new SearchClient(context, coordinators, random)[kind]();
    }
    const event = `query: ${kind} ${succeeds ? "succeeds" : "fails"}`;
    scene.note(event);
    scene.coverage.count(event);
    return succeeds;
  }
}

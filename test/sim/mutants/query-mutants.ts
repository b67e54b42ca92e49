/** Bugs in searches, scrolls and changes by query, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

const bugs: readonly Omit<Mutant, "mode" | "seedsMax">[] = [
  {
    name: "scroll-ignores-failed-shards",
    file: "node/server/scrolls/scroll.ts",
    find: "if (found.failures.length > 0) throw searchFailed(found);",
    replace: "",
  },
  {
    name: "scroll-skips-a-repeated-page",
    file: "node/server/scrolls/stored-scroll.ts",
    find: "isRepeated ? before : after",
    replace: "after",
    foundBy: "scroll",
  },
  {
    name: "scroll-reads-the-present-state",
    file: "node/server/points/held-points.ts",
    find: "point.frozen",
    replace: "(await this.#deps.freeze())",
  },
  {
    name: "point-is-not-linearizable",
    file: "node/server/requests/shard-requests.ts",
    find: "is_linearizable: true",
    replace: "is_linearizable: false",
    foundBy: "linearizability",
  },
  {
    name: "delete-by-query-is-unconditional",
    file: "node/server/changes/change-writes.ts",
    find: "index, id, expected }",
    replace: "index, id }",
    foundBy: "linearizability",
  },
  {
    name: "update-by-query-is-unconditional",
    file: "node/server/changes/change-writes.ts",
    find: "Buffer.from(text), expected }",
    replace: "Buffer.from(text) }",
    foundBy: "linearizability",
  },
  {
    name: "excluded-alias-removes-the-filter",
    file: "common/rest/index-selection.ts",
    find: "reasons.aliases.delete(excluded.name);",
    replace: "reasons.isDirect = true;",
    foundBy: "selection",
  },
  {
    name: "change-ignores-unknown-outcomes",
    file: "node/server/changes/change-progress.ts",
    find: "if (isConflict && this.#skipsConflicts)",
    replace: 'if (isConflict ? this.#skipsConflicts : error.message.includes("may have been"))',
    foundBy: "unknown outcome",
  },
  {
    name: "change-ignores-a-failed-page",
    file: "node/server/changes/query-change.ts",
    find: "this.#progress.addError(explained(itemError(error)));",
    replace: "",
    foundBy: "completeness",
  },
  {
    name: "reindex-shortens-sources",
    file: "node/server/changes/change-writes.ts",
    find: "Buffer.from(selected)",
    replace: "Buffer.from(selected.slice(0, 6))",
    foundBy: "reindex",
  },
  {
    name: "search-hides-a-failed-shard",
    file: "node/server/requests/searches.ts",
    find: "if (error !== undefined) this.#failures",
    replace: "if (error !== undefined && shard.point) this.#failures",
    foundBy: "missing shard",
  },
  {
    name: "search-repeats-a-successful-shard",
    file: "node/server/requests/searches.ts",
    find: "if (overload !== undefined) postponed",
    replace: "if (firstOverload !== undefined) postponed",
    foundBy: "plain scan",
  },
  {
    name: "skips-a-shard-without-a-reply",
    file: "node/server/requests/search-phases.ts",
    find: "bytes.length === 0 ? undefined :",
    replace: 'bytes.length === 0 ? { kind: "done", isExcluded: true } :',
    foundBy: "missing shard",
  },
  {
    name: "skips-shards-of-a-global-aggregation",
    file: "node/search/aggregations/parse.ts",
    find: "place.needs.readsOthers = true",
    replace: "place.needs.readsOthers = false",
    foundBy: "plain scan",
  },
  {
    name: "bounds-outlive-a-write",
    file: "node/server/sqlite/value-bounds.ts",
    find: "this.#batchesCount += 1;",
    replace: "",
    foundBy: "plain scan",
  },
  {
    name: "winner-lacks-its-inner-aggregations",
    file: "node/search/aggregations/buckets/top-terms.ts",
    find: "throw new MissingInnerError();",
    replace: ";",
    foundBy: "plain scan",
  },
];

export const queryMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "documents",
  needs: "queries",
  seedsMax: 200,
}));

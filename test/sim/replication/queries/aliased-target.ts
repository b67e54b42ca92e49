/** Selects some documents of the index with a query, or through aliases with filters. */
import type { Random } from "../../../../src/common/base/random.js";
import type { IndexView } from "../../../../src/node/library/routing/cluster-view.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import {
  IndexNames,
  type SearchedIndex,
} from "../../../../src/node/server/requests/index-names.js";
import { pick } from "../../seeded.js";
import { documentIds } from "../clients.js";

/** Each selects the aliases `own-1` and `own-2`. */
const expressions = ["own-*", "own-1,own-2", "o*,-other", "other,own-1,own-2,x*,-oth*"];

/** Without `ids`, it selects all documents. */
export async function targetOf(
  plain: IndexView,
  ids: readonly string[] | undefined,
  { barrier }: Pick<ChangeDeps, "barrier">,
  random: Random,
): Promise<{ indices: SearchedIndex[]; query: unknown }> {
  const filters = new Map([
    ["own-1", ids?.slice(0, 2)],
    ["own-2", ids?.slice(2)],
    ["other", documentIds.filter((id) => ids?.includes(id) === false)],
  ]);
  const view: Partial<ChangeDeps["view"]> = {
    isKnown: true,
    indices: new Map([[plain.name, plain]]),
    aliasNames: () => filters.keys(),
    indexNamesOf: (name) => (filters.has(name) ? [plain.name] : []),
    isHiddenAlias: () => false,
    filterOf: (name) => (ids === undefined ? "" : JSON.stringify(filters.get(name))),
  };
  const names = new IndexNames({ view, barrier } as Pick<ChangeDeps, "view" | "barrier">);
  const expression = pick(random, [plain.name, ...expressions]);
  const query = expression === plain.name ? ids : undefined;
  return { indices: await names.forSearch(expression, {}), query };
}

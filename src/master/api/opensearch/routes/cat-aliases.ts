/** `/_cat/aliases`: one row for each index of an alias. */
import { optionsOf } from "../../../state/commands/aliases.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { aliasMatcher, aliasNamesIn } from "../requests/alias-checks.js";
import { listed, tableRoute, type Row } from "../responses/cat-table.js";
import { selectedIndices, shownAliasNames } from "../requests/index-selection.js";
import type { ApiRoute } from "../../rest/route.js";
import { requireAllowedNames } from "../../operations/limited-state.js";

export const catAliases: ApiRoute = tableRoute({
  paths: ["/_cat/aliases", "/_cat/aliases/:alias"],
  summary: "Aliases with their indices",
  parameters: ["expand_wildcards"],
  columns: [
    "alias a: name of the alias",
    "index i idx: index that the alias points to",
    "filter f fi: * if the alias has a filter",
    "routing.index ri routingIndex: routing of documents",
    "routing.search rs routingSearch: routing of searches",
    "is_write_index w isWriteIndex: true if documents are written to this index",
  ],
  find: async (request) => {
    const { part, slicer } = request;
    const names = aliasNamesIn(part("alias"));
    requireAllowedNames(names, request.view.state);
    const isSelected = aliasMatcher(names);
    const indices = await selectedIndices(request, "read", { expand_wildcards: "all" });
    const rows: Row[] = [];
    await slicer.runAll(
      (function* (): Generator<undefined, undefined> {
        for (const index of indices) {
          for (const alias of shownAliasNames(index)) {
            if (isSelected(alias)) rows.push(aliasRow(index, alias));
            yield;
          }
          yield;
        }
      })(),
    );
    return listed(rows);
  },
});

function aliasRow(index: IndexRecord, alias: string): Row {
  const { indexRouting, searchRouting, isWriteIndex } = optionsOf(index, alias);
  return {
    alias,
    index: index.name,
    filter: index.aliases[alias] === "" ? "-" : "*",
    "routing.index": indexRouting ?? "-",
    "routing.search": searchRouting ?? "-",
    is_write_index: isWriteIndex === undefined ? "-" : String(isWriteIndex),
  };
}

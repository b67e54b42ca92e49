/** `/_undelete`: lists and restores deleted indices. OpenSearch does not have these routes. */
import { deletedIndices } from "../../operations/deleted-indices.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { changeRoute, readRoute, type ApiRoute } from "../../rest/route.js";
import { all, count, flag, listOf, object, responseBody, text } from "../../rest/schema.js";

const deletedIndex = object({
  ...all(text, "index_name index_uuid"),
  ...all(count, "shards_count created_at_ms deleted_at_ms kept_until_ms"),
});

export const undeleteRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_undelete"],
    summary: "Deleted indices that can be restored",
    response: responseBody("DeletedIndices", object({ indices: listOf(deletedIndex) })),
    respond: ({ view }) => ({ body: { indices: deletedIndices(view.state) } }),
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/:index/_undelete"],
    operation: "UndeleteIndex",
    summary: "Restore a deleted index by its name or UUID",
    parameters: ["without_aliases"],
    response: responseBody("IndexUndeleted", object({ acknowledged: flag, index: deletedIndex })),
    respond: async (change, { api }) => {
      const withoutAliases = flagOf(change.query, "without_aliases");
      const request = { index: change.part("index"), without_aliases: withoutAliases };
      const { index, warnings } = await api.call("UndeleteIndex", request, change.context);
      change.warn(warnings);
      return { acknowledged: true, index };
    },
  }),
];

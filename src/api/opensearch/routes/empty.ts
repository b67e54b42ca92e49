/**
 * Routes of OpenSearch features that masters do not have, such as data streams and task queues.
 * Clients call them anyway, so the responses are empty.
 */
import { noSuchIndex, selectionParameters } from "../../../rest/index-expressions.js";
import { plainNames } from "../requests/index-selection.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import {
  flag,
  listOf,
  mapOf,
  object,
  open,
  outcomeCountsSchema,
  responseBody,
  text,
} from "../../rest/schema.js";

export const emptyRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_cluster/pending_tasks"],
    summary: "Pending changes. Always empty, because changes are applied immediately",
    response: responseBody("PendingTasks", object({ tasks: listOf(open) })),
    respond: () => ({ body: { tasks: [] } }),
  }),
  readRoute({
    paths: ["/_data_stream", "/_data_stream/:name"],
    summary: "Data streams. Always empty",
    parameters: ["expand_wildcards"],
    response: responseBody("DataStreams", object({ data_streams: listOf(open) })),
    respond: ({ part }) => {
      rejectStreams(part("name"));
      return { body: { data_streams: [] } };
    },
  }),
  readRoute({
    paths: ["/_data_stream/_stats", "/_data_stream/:name/_stats"],
    summary: "Statistics of data streams. Always empty",
    parameters: selectionParameters,
    hasStats: true,
    response: responseBody(
      "DataStreamStats",
      object({ _shards: outcomeCountsSchema, data_streams: listOf(open) }),
    ),
    respond: ({ part }) => {
      rejectStreams(part("name"));
      const counts = { data_stream_count: 0, backing_indices: 0, total_store_size_bytes: 0 };
      const shards = { total: 0, successful: 0, failed: 0 };
      return { body: { _shards: shards, ...counts, data_streams: [] } };
    },
  }),
  readRoute({
    paths: ["/_remote/info"],
    summary: "Remote clusters. Always empty",
    response: responseBody("RemoteClusters", mapOf(open)),
    respond: () => ({ body: {} }),
  }),
  readRoute({
    paths: ["/_ingest/pipeline", "/_ingest/pipeline/:id"],
    summary: "Ingest pipelines. Masters have none: coordination nodes manage them",
    status: 404,
    response: responseBody("Pipelines", mapOf(open)),
    respond: () => ({ body: {} }),
  }),
  readRoute({
    paths: ["/_search/pipeline", "/_search/pipeline/:id"],
    summary: "Search pipelines. There are none",
    status: 404,
    response: responseBody("Pipelines", mapOf(open)),
    respond: () => ({ body: {} }),
  }),
  readRoute({
    paths: ["/_scripts/:id"],
    summary: "A stored script. There are none",
    status: 404,
    response: responseBody("StoredScript", object({ _id: text, found: flag })),
    respond: ({ part }) => ({ body: { _id: part("id"), found: false } }),
  }),
  readRoute({
    paths: ["/_script_language"],
    summary: "Script languages. There are none",
    response: responseBody(
      "ScriptLanguages",
      object({ types_allowed: listOf(text), language_contexts: listOf(open) }),
    ),
    respond: () => ({ body: { types_allowed: ["inline", "stored"], language_contexts: [] } }),
  }),
];

/** There are no data streams, so any name that is not a pattern is missing. @throws RestError */
function rejectStreams(expression: string): void {
  const [name] = plainNames(expression);
  if (name !== undefined) throw noSuchIndex(name);
}

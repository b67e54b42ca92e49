/**
 * Routes of OpenSearch features that masters do not have, such as stored scripts and task queues.
 * Clients call them anyway, so the responses are empty.
 */
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { flag, listOf, mapOf, object, open, responseBody, text } from "../../rest/schema.js";

export const emptyRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_cluster/pending_tasks"],
    summary: "Pending changes. Always empty, because changes are applied immediately",
    response: responseBody("PendingTasks", object({ tasks: listOf(open) })),
    respond: () => ({ body: { tasks: [] } }),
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

/** `/_snapshot/{repository}`: registers, lists, checks and cleans up snapshot repositories. */
import type { ClusterState } from "../../../../common/model/model.js";
import { changeRoute, readRoute, type ApiRoute } from "../../rest/route.js";
import {
  acknowledged,
  all,
  count,
  mapOf,
  object,
  requiredBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { matcherOf, plainNames } from "../requests/index-selection.js";
import { repositoryOf, repositorySchema } from "../requests/snapshot-bodies.js";
import { repositoryContext, repositoryMissing } from "../requests/snapshot-calls.js";

export const repositoryRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_snapshot", "/_snapshot/:repository"],
    summary: "Snapshot repositories",
    response: responseBody("Repositories", mapOf(object({ type: text, settings: mapOf(text) }))),
    respond: ({ part, view: { state } }) => {
      const expression = part("repository") || "_all";
      // As in OpenSearch, a pattern is missing too while there is no repository.
      const required =
        state.repositories.size === 0 ? expression.split(",") : plainNames(expression);
      const missing = required.find((name) => !state.repositories.has(name));
      if (missing !== undefined && expression !== "_all") throw repositoryMissing(missing);
      return { body: repositoriesBody(state, expression) };
    },
  }),
  changeRoute({
    methods: ["PUT", "POST"],
    paths: ["/_snapshot/:repository"],
    operation: "PutRepository",
    summary: "Register a snapshot repository, or replace its settings",
    parameters: ["verify"],
    body: requiredBody(repositorySchema),
    response: acknowledged,
    respond: async (change, deps) => {
      const request = {
        name: change.part("repository"),
        ...(await change.slicer.runAll(repositoryOf(change.body))),
        ...(change.query["verify"] === "false" && { skip_verification: true }),
      };
      const context = await repositoryContext(change, deps);
      const { warnings } = await deps.api.call("PutRepository", request, context);
      change.warn(warnings);
      return { acknowledged: true };
    },
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/_snapshot/:repository"],
    operation: "DeleteRepository",
    summary: "Unregister snapshot repositories. Their files stay",
    response: acknowledged,
    respond: async ({ part, context }, { api }) => {
      await api.call("DeleteRepository", { names: part("repository").split(",") }, context);
      return { acknowledged: true };
    },
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/_snapshot/:repository/_verify"],
    operation: "VerifyRepository",
    summary: "Check that all data nodes can use a repository",
    response: responseBody("RepositoryVerified", object({ nodes: mapOf(object({ name: text })) })),
    respond: async (change, deps) => {
      const request = { name: change.part("repository") };
      const context = await repositoryContext(change, deps);
      const verified = await deps.api.call("VerifyRepository", request, context);
      change.warn(verified.warnings);
      return { nodes: Object.fromEntries(verified.node_ids.map((name) => [name, { name }])) };
    },
  }),
  changeRoute({
    methods: ["POST"],
    paths: ["/_snapshot/:repository/_cleanup"],
    operation: "CleanUpRepository",
    summary: "Delete the objects of a repository that no snapshot needs",
    response: responseBody(
      "RepositoryCleanedUp",
      object({ results: object(all(count, "deleted_bytes deleted_blobs")) }),
    ),
    respond: async (change, deps) => {
      const request = { name: change.part("repository") };
      const context = await repositoryContext(change, deps);
      const result = await deps.api.call("CleanUpRepository", request, context);
      const { deleted_bytes: bytes, deleted_objects: objectsCount } = result;
      return { results: { deleted_bytes: bytes, deleted_blobs: objectsCount } };
    },
  }),
];

export function repositoriesBody({ repositories }: ClusterState, expression: string): object {
  const matches = matcherOf(expression);
  const selected = [...repositories.sortedValues()].filter(({ name }) => matches(name));
  return Object.fromEntries(
    selected.map(({ name, location, settings }) => [name, { type: location.type, settings }]),
  );
}

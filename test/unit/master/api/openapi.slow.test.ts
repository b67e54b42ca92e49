/** `/_openapi.json` describes every route completely, and the server's answers match it. */
import { readFileSync } from "node:fs";

import fastify from "fastify";
import { beforeAll, describe, expect, it } from "vitest";

import { httpPermissions } from "../../../support/api/http-permissions.js";
import {
  requestEveryRoute,
  type RouteResponse,
  type OpenApiDocument,
  type Operation,
} from "../../../support/api/every-route.js";

let document: OpenApiDocument;
let answers: readonly RouteResponse[];

beforeAll(async () => {
  ({ document, responses: answers } = await requestEveryRoute());
}, 60_000);

/** OpenSearch's query parameters that masters accept, but that do not change a result. */
const ignoredNames = `
  _source _source_excludes _source_includes actions allow_partial_search_results analyze_wildcard
  analyzer batched_reduce_size cancel_after_time_interval cause ccs_minimize_roundtrips
  default_operator df docvalue_fields force full_id groups ignore_throttled include_all
  include_named_queries_score include_segment_file_sizes include_unloaded_segments lenient
  max_concurrent_shard_requests no_delay phase_took pre_filter_shard_size preference
  request_cache search_type seq_no_primary_term shards snapshots stats stored_fields
  suggest_field suggest_mode suggest_size suggest_text task_execution_timeout top track_scores
  track_total_hits typed_keys types verbose_pipeline version wait_for_removal
  wait_if_ongoing`
  .trim()
  .split(/\s+/);

/** Routes whose status is not 200 here. */
const statuses: ReadonlyMap<string, number> = new Map([
  // Masters have no such features.
  ["PUT /_cluster/decommission/awareness/{attribute}/{value}", 501],
  ["PUT /_cluster/routing/awareness/{attribute}/weights", 501],
  ["DELETE /_dangling/{index_uuid}", 202],
  ["POST /_plugins/_sm/policies/{name}", 201],
  ["PUT /_plugins/_ism/policies/{name}", 201],
  // There are never tasks, pipelines and scripts.
  ["GET /_tasks/{task_id}", 404],
  ["GET /_ingest/pipeline", 404],
  ["GET /_ingest/pipeline/{id}", 404],
  ["GET /_search/pipeline", 404],
  ["GET /_search/pipeline/{id}", 404],
  ["GET /_scripts/{id}", 404],
  ["GET /_cat/snapshots", 400],
  ["GET /_cat/pit_segments", 400],
]);

function operations(): readonly (readonly [route: string, Operation])[] {
  return Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(
      ([method, operation]) => [`${method.toUpperCase()} ${path}`, operation] as const,
    ),
  );
}

describe("the OpenAPI document", () => {
  it("has every route except those of the dashboard", () => {
    const served = [...httpPermissions.keys()]
      .filter((route) => !route.includes(" /_dashboard"))
      .map((route) => route.replace(/:(\w+)/g, "{$1}"));
    expect(
      operations()
        .map(([route]) => route)
        .sort(),
    ).toEqual(served.sort());
  });

  it("does not describe a supported parameter as having no effect", () => {
    const byRoute = new Map(operations());
    const descriptionOf = (route: string, name: string): unknown =>
      byRoute.get(route)?.parameters?.find((one) => one["name"] === name)?.["description"];
    expect(descriptionOf("PUT /{index}/_block/{block}", "block")).toContain("delete");
    expect(JSON.stringify(byRoute.get("POST /{index}/_rollover"))).toContain("max_docs");
    expect(descriptionOf("GET /_cat/indices", "pri")).toContain("`h`");
    for (const name of ["detailed", "group_by", "nodes", "parent_task_id"]) {
      expect(descriptionOf("GET /_tasks", name), name).not.toContain("no effect");
    }
    for (const name of ["fields", "completion_fields", "fielddata_fields"]) {
      expect(descriptionOf("GET /_nodes/stats", name), name).not.toContain("no effect");
    }
  });

  it("has no route for changes that docs/rest.md omits", () => {
    const page = readFileSync(new URL("../../../../docs/rest.md", import.meta.url), "utf8");
    const routes = [...operations()]
      .map(([route]) => route)
      .filter((one) => /^(PUT|POST|DELETE) /.test(one));
    const omitted = routes.filter((route) =>
      route
        .split("/")
        .slice(1)
        .some((part) => !part.startsWith("{") && !page.includes(part)),
    );
    expect(omitted, "add them to docs/rest.md").toEqual([]);
  });

  it("describes the purpose, parameters and responses of each operation", () => {
    for (const [route, { summary, parameters = [], responses }] of operations()) {
      expect(summary, route).toMatch(/^[A-Z`].{3,}/);
      const { content } =
        responses["200"] ?? responses["201"] ?? responses["202"] ?? responses["404"] ?? {};
      const isEmpty = route.includes("voting_config_exclusions");
      expect(Object.keys(content ?? {}).length === 0, route).toBe(isEmpty);
      expect(
        Object.keys(responses).some((status) => Number(status) >= 400),
        route,
      ).toBe(true);
      const own = parameters.filter((one) => one["$ref"] === undefined);
      for (const { name, description } of own) {
        const advice = `describe ${String(name)} of ${route} in src/master/api/http/openapi.ts`;
        expect(description ?? "", advice).toMatch(/^[A-Z]/);
      }
      const inPath = own.filter((one) => one["in"] === "path").map(({ name }) => name);
      expect(inPath.sort()).toEqual(
        [...route.matchAll(/\{(\w+)\}/g)].map(([, name]) => name).sort(),
      );
    }
  });

  it("describes a parameter as ignored only if it is known to have no effect", () => {
    const names = JSON.stringify(document).matchAll(/"name":"(\w+)"[^{}]*"Accepted for compat/g);
    const ignored = [...new Set([...names].map(([, name]) => name))].sort();
    expect(ignored, "describe new parameters in src/common/rest/parameters.ts").toEqual(
      ignoredNames,
    );
  });

  it("has no reference to a missing component", () => {
    const named = [...JSON.stringify(document).matchAll(/"#\/components\/(\w+)\/(\w+)"/g)];
    expect(named.length).toBeGreaterThan(100);
    for (const [text, group = "", name = ""] of named) {
      expect(document.components[group]?.[name], text).toBeDefined();
    }
  });

  it("has a schema that matches the real response of every route", async () => {
    expect(answers.map(({ route }) => route).sort()).toEqual(
      operations()
        .map(([route]) => route)
        .sort(),
    );
    const app = fastify({ ajv: { customOptions: { coerceTypes: false, strict: false } } });
    const schemas = { ...document.components["schemas"] };
    app.addSchema({ $id: "document", components: { schemas } });
    // Only an app with a schema has a validator.
    app.post("/", { schema: { body: { type: "object" } } }, () => "");
    await app.ready();
    for (const { route, status, type, text } of answers) {
      expect(status, `${route}: ${text}`).toBe(statuses.get(route) ?? 200);
      const said = new Map(operations()).get(route)?.responses[status];
      const isError = said?.$ref !== undefined;
      const response = isError ? document.components["responses"]?.[status] : said;
      if (text === "") {
        expect(response?.content, route).toEqual({});
        continue;
      }
      const schema = response?.content?.[type]?.schema;
      expect(schema, `${route}: ${type}`).toBeDefined();
      const value: unknown = type === "application/json" ? JSON.parse(text) : text;
      const local = JSON.parse(JSON.stringify(schema).replace("#/", "document#/")) as object;
      const validate = app.validatorCompiler?.({ schema: local, method: "", url: "" });
      const isRight = validate?.(value);
      const { errors } = validate as { readonly errors?: unknown };
      expect(isRight, `${route}: ${JSON.stringify(errors)} in ${text}`).toBe(true);
    }
  });
});

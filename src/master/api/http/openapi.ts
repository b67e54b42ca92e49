/** Generates the document for `/_openapi.json` from the route definitions. */
import { commonParameters, describedParameter } from "../../../common/rest/parameters.js";
import type { ApiRoute } from "../rest/route.js";
import { count, listOf, object, open, text, type Schema } from "../rest/schema.js";

export function openApiDocument(routes: readonly ApiRoute[], version: string): Schema {
  const paths: Record<string, Record<string, Schema>> = {};
  const schemas: Record<string, Schema> = {};
  for (const route of routes) {
    const { name, schema } = route.response;
    if (name !== undefined) schemas[name] = schema;
    for (const path of route.paths) {
      const operations = (paths[path.replace(/:(\w+)/g, "{$1}")] ??= {});
      for (const method of route.methods)
        operations[method.toLowerCase()] = toOperation(route, path);
    }
  }
  const description =
    "A master serves the part of OpenSearch's REST API that manages the cluster. " +
    "quidditch-node and coordination nodes serve documents and searches.";
  const common = Object.entries(commonParameters).map(([name]) => [name, toParameter(name)]);
  return {
    openapi: "3.1.0",
    info: { title: "quidditch-master", version, description },
    paths,
    components: {
      parameters: Object.fromEntries(common) as Schema,
      schemas: { ...schemas, Error: errorSchema },
      responses: errorResponses,
    },
  };
}

function toOperation(route: ApiRoute, path: string): Schema {
  const { summary, body } = route;
  const parameters = parametersOf(route, path);
  const content = body && { "application/json": { schema: body.schema } };
  const errors = errorStatuses(route, path).map((status) => [
    status,
    { $ref: `#/components/responses/${String(status)}` },
  ]);
  return {
    summary,
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body && { requestBody: { required: body.required, content } }),
    responses: { ...Object.fromEntries(errors), ...successResponses(route) },
  };
}

function parametersOf({ parameters }: ApiRoute, path: string): readonly Schema[] {
  const common = Object.keys(commonParameters).map((name) => ({
    $ref: `#/components/parameters/${name}`,
  }));
  const own = (parameters ?? []).map((name) => ({ ...toParameter(name), required: false }));
  const inPath = [...path.matchAll(/:(\w+)/g)].map(([, name = ""]) => ({
    name,
    in: "path",
    required: true,
    description: pathParameters[name],
    schema: text,
  }));
  return [...(parameters === undefined ? [] : common), ...own, ...inPath];
}

function toParameter(name: string): Schema {
  const { description, ...schema } = describedParameter(name);
  return { name, in: "query", description, schema };
}

const pathParameters: Readonly<Record<string, string>> = {
  index: "An index, or on some paths a comma-separated list of indices, aliases and `*` patterns",
  name: "A name. Some paths also accept comma-separated lists and `*` wildcards",
  block: "The kind of block: delete, metadata, read, read_only or write",
  newIndex: "The new index. Default: the next number, such as `logs-000002` after `logs-000001`",
  alias: "Comma-separated alias names or `*` patterns",
  nodes: "Nodes by ID, address, role or label, or `_all`, `_local` or `_master`",
  nodeId: "Nodes by ID, address, role or label, or `_all`, `_local` or `_master`",
  metrics: "Parts of the response, separated by commas, or `_all`",
  task_id: "A task as NODE:NUMBER",
  metric: "Parts of the response, separated by commas, or `_all`",
  index_metric: "Parts of the index statistics, separated by commas, or `_all`",
  indices: "Comma-separated indices, aliases or `*` patterns",
  attribute: "Name of an awareness attribute, such as `zone`",
  value: "Value of the attribute, such as the name of a zone",
  node_name: "Names of masters",
  repository: "A snapshot repository",
  snapshot: "A snapshot. GET and DELETE also accept comma-separated lists and `*` patterns",
  id: "An ID",
  index_uuid: "UUID or name of an index with dangling shards",
  fields: "Comma-separated field names or `*` patterns",
  thread_pool_patterns: "Comma-separated thread pool names or `*` patterns",
};

function successResponses({ response, status, problemStatus }: ApiRoute): Schema {
  const { name, isText } = response;
  const schema = { $ref: `#/components/schemas/${name ?? ""}` };
  const content = {
    ...(isText && { "text/plain": { schema: text } }),
    ...(name !== undefined && { "application/json": { schema } }),
  };
  return {
    [status ?? 200]: { description: status === 404 ? "Not found" : "Success", content },
    ...(problemStatus && { [problemStatus]: { description: "Not ready yet", content } }),
  };
}

const errorSchema = object({
  error: {
    description: "The reason. Plain text if no route matches the request",
    anyOf: [text, object({ type: text, reason: text, root_cause: listOf(open) })],
  },
  status: count,
});

const errors: Readonly<Record<number, string>> = {
  400: "Invalid parameter or body, or the state of the cluster does not allow the request",
  401: "Authentication is required",
  403: "The role of the caller is not sufficient, or this port rejects changes from other hosts",
  404: "A resource that the request names does not exist",
  406: "The header `Content-Type` is missing, or is not JSON, YAML, CBOR or Smile",
  409: "Conflict with a concurrent change",
  413: "The body is too large, before or after decompression",
  415: "The header `Content-Encoding` is neither gzip nor deflate",
  429: "Too many requests; try again later",
  500: "Internal error; see the log of the master",
  501: "Masters do not support this request",
  503: "There is no leader, or its response was lost",
};

const errorResponses: Schema = Object.fromEntries(
  Object.entries(errors).map(([status, description]) => [
    status,
    {
      description,
      content: { "application/json": { schema: { $ref: "#/components/schemas/Error" } } },
    },
  ]),
);

function errorStatuses({ permission, body }: ApiRoute, path: string): readonly number[] {
  if (permission === "open") return [500];
  const isRead = permission === "read" || permission === "metrics";
  return [
    400,
    401,
    403,
    ...(path.includes(":") || !isRead ? [404] : []),
    ...(body ? [406, 413, 415] : []),
    ...(isRead ? [] : [409]),
    429,
    500,
    501,
    503,
  ];
}

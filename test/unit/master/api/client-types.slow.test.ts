/**
 * The answers that tools read match the types of OpenSearch's client, and the OpenAPI document is
 * valid: TypeScript checks real answers against published types. `_cluster/state` has no type
 * there; openapi.slow.test.ts has its form.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

import { requestEveryRoute } from "../../../support/api/every-route.js";

const root = fileURLToPath(new URL("../../../..", import.meta.url));
const client = join(root, "node_modules/@opensearch-project/opensearch/api/index.js");
const openApi = join(root, "node_modules/openapi-types/dist/index.js");
const compiler = [join(root, "node_modules/typescript-7/bin/tsc"), "--ignoreConfig", "--noEmit"];
const options = "--strict --skipLibCheck --pretty false --module nodenext --target es2023";

/** Names of the client's types by route. */
const types: Readonly<Record<string, string>> = {
  "GET /": "Info",
  "GET /_cluster/health": "Cluster_Health",
  "GET /_cluster/stats": "Cluster_Stats",
  "GET /_cluster/settings": "Cluster_GetSettings",
  "GET /_cluster/pending_tasks": "Cluster_PendingTasks",
  "GET /_cluster/allocation/explain": "Cluster_AllocationExplain",
  "POST /_cluster/allocation/explain": "Cluster_AllocationExplain",
  "PUT /_cluster/settings": "Cluster_PutSettings",
  "POST /_cluster/reroute": "Cluster_Reroute",
  "GET /_nodes": "Nodes_Info",
  "GET /_nodes/stats": "Nodes_Stats",
  "GET /{index}": "Indices_Get",
  "GET /{index}/_settings": "Indices_GetSettings",
  "GET /{index}/_mapping": "Indices_GetMapping",
  "GET /{index}/_alias": "Indices_GetAlias",
  "GET /{index}/_stats": "Indices_Stats",
  "GET /{index}/_recovery": "Indices_Recovery",
  "PUT /{index}": "Indices_Create",
  "POST /{index}/_open": "Indices_Open",
  "POST /{index}/_close": "Indices_Close",
  "DELETE /{index}": "Indices_Delete",
  "PUT /{index}/_settings": "Indices_PutSettings",
  "POST /_aliases": "Indices_UpdateAliases",
  "GET /_index_template": "Indices_GetIndexTemplate",
  "GET /_component_template": "Cluster_GetComponentTemplate",
  "GET /_template": "Indices_GetTemplate",
  "POST /_index_template/_simulate/{name}": "Indices_SimulateTemplate",
  "GET /_data_stream": "Indices_GetDataStream",
  "GET /_tasks": "Tasks_List",
  "GET /_dangling": "DanglingIndices_ListDanglingIndices",
  "GET /_snapshot": "Snapshot_GetRepository",
  "GET /_snapshot/{repository}/{snapshot}": "Snapshot_Get",
  "GET /_snapshot/{repository}/{snapshot}/_status": "Snapshot_Status",
  "GET /_plugins/_sm/policies": "Sm_GetPolicies",
  "GET /_plugins/_sm/policies/{name}/_explain": "Sm_ExplainPolicy",
  "DELETE /_plugins/_sm/policies/{name}": "Sm_DeletePolicy",
  "GET /_plugins/_ism/policies": "Ism_GetPolicies",
  "GET /_plugins/_ism/policies/{name}": "Ism_GetPolicy",
  "PUT /_plugins/_ism/policies/{name}": "Ism_PutPolicy",
  "POST /_plugins/_ism/add/{index}": "Ism_AddPolicy",
  "POST /_plugins/_ism/retry/{index}": "Ism_RetryIndex",
  "POST /_plugins/_ism/explain": "Ism_ExplainPolicy",
  "GET /_cat/aliases": "Cat_Aliases",
  "GET /_cat/allocation": "Cat_Allocation",
  "GET /_cat/cluster_manager": "Cat_ClusterManager",
  "GET /_cat/count": "Cat_Count",
  "GET /_cat/health": "Cat_Health",
  "GET /_cat/indices": "Cat_Indices",
  "GET /_cat/master": "Cat_Master",
  "GET /_cat/nodeattrs": "Cat_Nodeattrs",
  "GET /_cat/nodes": "Cat_Nodes",
  "GET /_cat/recovery": "Cat_Recovery",
  "GET /_cat/shards": "Cat_Shards",
  "GET /_cat/templates": "Cat_Templates",
};

/** As the types see it: OpenSearch, too, has null in empty cells of tables, and they do not. */
function comparable(text: string): string {
  return JSON.stringify(JSON.parse(text), (_key, value: unknown) =>
    value === null ? undefined : value,
  );
}

it("REST responses and the OpenAPI document match their published TypeScript types", async () => {
  const { responses, document } = await requestEveryRoute();
  const ofClient = Object.entries(types).map(([route, type]) => {
    const answer = responses.find((one) => one.route === route);
    expect(answer?.text.length, `${route} says something`).toBeGreaterThan(2);
    return `takes<Api.${type}_ResponseBody>()(${comparable(answer?.text ?? "")}); // ${route}`;
  });
  const described = `const described: OpenAPIV3_1.Document = ${JSON.stringify(document)};`;
  const lines = [...ofClient, `${described} // GET /_openapi.json`];
  // Members that the types do not have are fine; without a type parameter they would be errors.
  const takes = "<Expected,>() => <Given extends Expected>(answer: Given): Given => answer";
  const folder = mkdtempSync(join(tmpdir(), "quidditch-types-"));
  try {
    const file = join(folder, "answers.ts");
    const head = [
      `import type * as Api from ${JSON.stringify(client)};`,
      `import type { OpenAPIV3_1 } from ${JSON.stringify(openApi)};`,
      `const takes = ${takes};`,
    ];
    // The last line shows that the compiler knows the types.
    const wrong = "takes<Api.Cluster_Health_ResponseBody>()({});";
    writeFileSync(file, [...head, ...lines, wrong].join("\n"));
    const checked = promisify(execFile)(process.execPath, [
      ...[...compiler, ...options.split(" ")],
      file,
    ]);
    const { stdout } = await checked.catch((thrown: unknown) => thrown as { stdout: string });
    const errors = stdout.split("\n").filter((line) => line.includes("error"));
    const places = errors.map((error) => {
      const [, line = ""] = /\((\d+),/.exec(error) ?? [];
      return `${[...head, ...lines, wrong][Number(line) - 1]?.split(" // ")[1] ?? "last"}: ${error}`;
    });
    expect(places).toEqual([expect.stringMatching(/^last: .*error TS\d+: Type '{}' is missing/)]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

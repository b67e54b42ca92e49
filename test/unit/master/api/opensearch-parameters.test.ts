/** Every route takes the parameters that OpenSearch's clients send with it. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { indexCreate } from "../../../support/state/commands.js";

const always = "pretty human error_trace filter_path cluster_manager_timeout=30s";
const ofIndices =
  "ignore_unavailable=true allow_no_indices=true expand_wildcards=open,closed ignore_throttled=false";
const ofStats = "completion_fields=* fielddata_fields=* fields=* groups=* level=indices types=a";
const ofNodeStats = `${ofStats} include_segment_file_sizes=true timeout=1s`;
const ofTable = "h=* s= v=true help=false format=json bytes=b time=ms local=true";

const requests: readonly (readonly [request: string, parameters: string, body?: object])[] = [
  ["GET /_cluster/health", `${ofIndices} level=shards local=true timeout=-1 wait_for_events=low`],
  ["GET /_cluster/health/logs", `${ofIndices} wait_for_active_shards=0 timeout=1s`],
  ["GET /_cluster/state/metadata/logs", `${ofIndices} flat_settings=true wait_for_timeout=-1`],
  ["GET /_cluster/stats", "flat_settings=true timeout=1s"],
  ["GET /_cluster/settings", "flat_settings=true include_defaults=true timeout=1s"],
  [
    "PUT /_cluster/settings",
    "flat_settings=true timeout=-1",
    { transient: { "logger.a": "info" } },
  ],
  ["GET /_cluster/pending_tasks", "local=true"],
  ["POST /_cluster/reroute", "dry_run=true explain=true metric=none retry_failed=true timeout=1s"],
  ["GET /_nodes/stats", ofNodeStats],
  ["GET /_nodes/_all/stats/indices", ofNodeStats],
  ["GET /_nodes", "flat_settings=true timeout=1s"],
  ["GET /logs/_stats", `${ofIndices} ${ofStats} forbid_closed_indices=false`],
  ["GET /_stats/fielddata", `${ofStats} include_unloaded_segments=true`],
  ["GET /_recovery", `${ofIndices} active_only=true detailed=true`],
  ["GET /logs", `${ofIndices} flat_settings=true include_defaults=true local=true`],
  ["GET /logs/_settings", `${ofIndices} flat_settings=true include_defaults=true local=true`],
  [
    "PUT /logs/_settings",
    `${ofIndices} flat_settings=true preserve_existing=true timeout=1s`,
    { "index.hidden": null },
  ],
  ["GET /logs/_mapping", `${ofIndices} local=true`],
  ["GET /_mapping", `${ofIndices} index=logs`],
  ["PUT /logs/_mapping", `${ofIndices} write_index_only=true timeout=1s`, { dynamic: "true" }],
  ["GET /logs/_alias", `${ofIndices} local=true`],
  ["PUT /logs/_alias/a", "timeout=1s"],
  ["POST /_aliases", "timeout=1s", { actions: [{ add: { index: "logs", alias: "b" } }] }],
  ["POST /logs/_close", `${ofIndices} timeout=1s wait_for_active_shards=0`],
  [
    "POST /logs/_open",
    `${ofIndices} timeout=1s wait_for_completion=false task_execution_timeout=1h`,
  ],
  ["PUT /_index_template/t", "cause=x create=true", { index_patterns: ["t*"] }],
  ["GET /_index_template/t", "flat_settings=true local=true"],
  ["GET /_snapshot/_all", "local=true"],
  ["GET /_tasks", "actions=* detailed=true group_by=none timeout=1s wait_for_completion=true"],
  ["GET /_cat/indices", `${ofTable} ${ofIndices} include_unloaded_segments=true pri=true`],
  ["GET /_cat/recovery", `${ofTable} active_only=true detailed=true index=logs`],
  ["GET /_cat/tasks", `${ofTable} actions=* detailed=true nodes=a parent_task_id=a:1`],
  ["GET /_cat/aliases", `${ofTable} expand_wildcards=all`],
  [
    "POST /_search",
    `${ofIndices} typed_keys=true rest_total_hits_as_int=true search_type=query_then_fetch
     batched_reduce_size=512 ccs_minimize_roundtrips=true max_concurrent_shard_requests=5`,
    { size: 0 },
  ],
  ["DELETE /logs", `${ofIndices} timeout=1s`],
];

let http: HttpHarness;

beforeAll(async () => {
  http = new HttpHarness();
  await http.start();
  http.controlPlane.accept(indexCreate("logs"));
  http.controlPlane.accept(indexCreate("closed"));
  http.controlPlane.accept({ kind: "index.state", name: "closed", state: "closed" });
});

afterAll(() => http.stop());

describe("OpenSearch query parameters", () => {
  const cases = requests.map(([request, parameters, body]) => [request, parameters, body] as const);

  it.each(cases)(
    "%s accepts the parameters that clients send",
    async (request, parameters, body) => {
      const query = `${always} ${parameters}`.split(/\s+/).join("&");
      const { status, json } = await http.sendJson(`${request}?${query}`, body);
      expect(status, JSON.stringify(json)).toBe(200);
    },
  );

  it("?expand_wildcards, ?forbid_closed_indices and ?index control which indices a request covers", async () => {
    const ask = async (path: string): Promise<unknown> => (await http.sendJson(`GET ${path}`)).json;
    const indices = async (path: string): Promise<string[]> => {
      return Object.keys(((await ask(path)) as { indices: object }).indices);
    };
    http.controlPlane.accept(indexCreate("open"));
    const setup = new AllocationSetup(http.controlPlane);
    for (const name of ["open", "closed"]) setup.startPrimary(name);
    const health = "/_cluster/health?level=indices";
    expect(await indices(health)).toEqual(["closed", "open"]);
    expect(await indices(`${health}&expand_wildcards=open`)).toEqual(["open"]);
    expect(await indices(`${health}&expand_wildcards=closed`)).toEqual(["closed"]);
    expect(await indices("/_stats")).toEqual(["open"]);
    const all = "/_stats?expand_wildcards=all&forbid_closed_indices=false";
    expect(await indices(all)).toEqual(["closed", "open"]);
    expect(await ask("/closed/_stats")).toMatchObject({
      status: 400,
      error: { type: "index_closed_exception" },
    });
    expect(await ask("/_mapping?index=open")).toEqual({ open: { mappings: {} } });
    expect(await ask("/_cluster/health/gone?ignore_unavailable=true&timeout=0")).toMatchObject({
      status: "red",
      timed_out: true,
    });
  });
});

it.each([
  ["includes an open index by default", "open", "", 12],
  ["skips a hidden index by default", "hidden", "", 0],
  [
    "includes a hidden index with expand_wildcards=open,hidden",
    "hidden",
    "expand_wildcards=open,hidden",
    12,
  ],
  ["includes a hidden index with expand_wildcards=all", "hidden", "expand_wildcards=all", 12],
  ["skips a closed index by default", "closed", "", 0],
  ["skips an open index with expand_wildcards=none", "open", "expand_wildcards=none", 0],
])("/_search %s", async (_case, kind, query, value) => {
  const own = new HttpHarness();
  await own.start();
  onTestFinished(() => own.stop());
  const custom = { "index.hidden": String(kind === "hidden") };
  own.controlPlane.accept(indexCreate("logs", { numberOfShards: 2, custom }));
  new AllocationSetup(own.controlPlane).startPrimary("logs");
  if (kind === "closed")
    own.controlPlane.accept({ kind: "index.state", name: "logs", state: kind });
  const { json } = await own.sendJson(`POST /_search?${query}`, { size: 0 });
  const total = Math.sign(value);
  expect(json).toMatchObject({ _shards: { total }, hits: { total: { value } } });
});

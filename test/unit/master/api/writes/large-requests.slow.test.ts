/** Large requests and responses are handled in slices, or rejected by their size first. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";

import {
  settingGroupsCountMax,
  templateListCountMax,
} from "../../../../../src/master/api/limits.js";
import { errorTextLengthMax } from "../../../../../src/common/rest/limits.js";
import { limits } from "../../../../../src/common/model/limits.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  http.clock.ticksOnRead = false;
  await http.stop();
});

function record(count: number, value: unknown): Record<string, unknown> {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${String(at)}`, value]));
}

/** Each reading of this clock takes 1 ms, so its time counts the points at which work can pause. */
async function pausesOf(request: string, body?: object): Promise<number> {
  const startMs = http.clock.monotonicMs();
  http.clock.ticksOnRead = true;
  const { status } = await http.send(request, body && JSON.stringify(body));
  http.clock.ticksOnRead = false;
  expect(status).toBe(200);
  return http.clock.monotonicMs() - startMs;
}

const count = 250;
const mappings = { properties: record(count, { type: "keyword", null_value: "x".repeat(300) }) };
const aliases = record(count, { routing: "x".repeat(50) });
const create = "PUT /logs?wait_for_active_shards=0";

it.each([
  [create, "mapping fields", { mappings }],
  [create, "aliases", { aliases }],
  ["PUT /_component_template/t", "mapping fields", { template: { mappings } }],
  ["PUT /_template/t", "mapping fields", { index_patterns: ["x"], mappings }],
  ["GET /_openapi.json?filter_path=**.none", "response fields", undefined],
])("%s yields to the event loop while it processes many %s", async (request, _items, body) => {
  expect(await pausesOf(request, body)).toBeGreaterThanOrEqual(count);
});

it.each([
  ...["/logs", "/logs/_mapping?filter_path=**.type", "/logs/_mapping/field/x*", "/logs/_alias"],
  ...["/_cat/aliases/x*", "/_cluster/state/metadata/logs", "/_template/t"],
  "/_cluster/state/metadata?filter_path=metadata.templates",
])("a read of large metadata yields to the event loop: GET %s", async (path) => {
  await http.sendJson(create, { mappings, aliases });
  await http.sendJson("PUT /_template/t", { index_patterns: ["x"], mappings });
  expect(await pausesOf(`GET ${path}`)).toBeGreaterThanOrEqual(count);
});

it("a large mapping is returned correctly with ?pretty and ?filter_path", async () => {
  await http.sendJson(create, { mappings });
  const views = {
    "/logs/_mapping?pretty": { logs: { mappings } },
    "/_cluster/state?filter_path=**._doc": {
      metadata: { indices: { logs: { mappings: { _doc: mappings } } } },
    },
    "/logs/_mapping?filter_path=**.k1.type": {
      logs: { mappings: { properties: { k1: { type: "keyword" } } } },
    },
    "/logs/_mapping?filter_path=none": {},
  };
  for (const [path, expected] of Object.entries(views))
    expect((await http.sendJson(`GET ${path}`)).json).toEqual(expected);
});

// A later check would reject the first value for another reason.
const settings = { a: [{}], ...record(limits.settingsCountMax, 1) };
const tooManyAliases = { a: 1, ...record(limits.aliasesPerIndexCountMax, {}) };
const filter = { unknown: "x".repeat(limits.aliasFilterLengthMax) };

it.each([
  ["too many settings", create, { settings }, "has 1001 settings"],
  ["too many settings", "PUT /_settings", settings, "has 1001 settings"],
  ["too many settings", "PUT /_cluster/settings", { transient: settings }, "has 1001 settings"],
  [
    "too many settings",
    "PUT /_template/t",
    { index_patterns: ["x"], settings },
    "has 1001 settings",
  ],
  [
    "too many aliases",
    "PUT /_component_template/t",
    { template: { aliases: tooManyAliases } },
    "aliases has",
  ],
  [
    "an oversized alias filter",
    create,
    { aliases: { a: { filter } } },
    "an alias filter has more than",
  ],
  ["an oversized alias filter", "PUT /logs/_alias/a", { filter }, "an alias filter has more than"],
  [
    "an oversized alias filter",
    "POST /_aliases",
    { actions: [{ add: { index: "logs", alias: "a", filter } }] },
    "an alias filter has more than",
  ],
])(
  "a body with %s is rejected before its content is validated (request: $1)",
  async (_case, request, body, message) => {
    const { status, text } = await http.send(request, JSON.stringify(body));
    expect([status, text]).toEqual([400, expect.stringContaining(message)]);
  },
);

it("only the first 10 unknown query parameters of a request get a 'did you mean' suggestion", async () => {
  const names = Object.keys(record(50, "")).map((name) => `pretty${name}`);
  const { json } = await http.sendJson(`GET /?${names.join("&")}`);
  const { reason } = (json as { error: { reason: string } }).error;
  expect(reason.match(/did you mean/g)).toHaveLength(10);
  expect(reason).toContain("[prettyk9]");
});

it("the time spent on validating a large request does not count towards master_timeout", async () => {
  const propose = vi.spyOn(http.controlPlane, "propose");
  const startMs = http.clock.monotonicMs();
  await pausesOf("PUT /_template/t?master_timeout=30s", { index_patterns: ["x"], mappings });
  expect(propose.mock.calls[0]?.[1].deadlineMs).toBeGreaterThan(startMs + 30_000 + count);
});

it("POST /_cluster/reroute yields to the event loop between the commands in its body", async () => {
  const commands = Array.from({ length: count }, (_, at) => ({
    allocate_replica: { index: "logs", shard: 0, node: `none-${String(at)}` },
  }));
  expect(
    await pausesOf("POST /_cluster/reroute?explain&metric=none", { commands }),
  ).toBeGreaterThanOrEqual(count);
});

const longList = Array.from({ length: templateListCountMax + 1 }, () => "x");

it.each([
  ["PUT /_index_template/t", { index_patterns: longList }, "[index_patterns] has 20001 items"],
  ["PUT /_template/t", { template: longList }, "[template] has 20001 items"],
  ["POST /_index_template/_simulate", { composed_of: longList }, "[composed_of] has 20001 items"],
  ["PUT /logs", { settings: record(settingGroupsCountMax, {}) }, "more than 20000 objects"],
])(
  "%s rejects a body with more than 20000 list items or objects before it validates them",
  async (request, body, text) => {
    const { status, json } = await http.sendJson(request, body);
    expect(status).toBe(400);
    expect(JSON.stringify(json)).toContain(text);
  },
);

it.each([
  ["POST /_aliases", { actions: [{ add: { index: "x".repeat(900_000), alias: "a" } }] }],
  ["PUT /_alias", { index: `logs${",".repeat(900_000)}x`, alias: "a".repeat(100_000) }],
])("%s returns a short error for a huge index name", async (request, body) => {
  const { status, json } = await http.sendJson(request, body);
  expect(status).toBeGreaterThanOrEqual(400);
  expect(JSON.stringify(json).length).toBeLessThan(10 * errorTextLengthMax);
});

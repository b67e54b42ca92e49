/** Indices with equal mappings share them in memory, in the log and in the estimate of the size. */
import { afterEach, assert, beforeEach, expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { itemsOf, stateFromItems } from "../../../../../src/master/state/encoding/items.js";
import {
  needsWholeMapping,
  withMappingSource,
} from "../../../../../src/master/state/mappings/mapping-source.js";
import { mappingPoolOf, stateBytes } from "../../../../../src/master/state/encoding/state-size.js";
import { featureVersions } from "../../../../../src/master/state/versions.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate, keywordFields } from "../../../../support/state/commands.js";

let http: HttpHarness;
let proposed: Command[];
let beforeProposal: (() => void) | undefined;

beforeEach(() => {
  http = new HttpHarness();
  proposed = [];
  const propose = http.controlPlane.propose.bind(http.controlPlane);
  http.controlPlane.propose = (command, options) => {
    proposed.push(command);
    beforeProposal?.();
    beforeProposal = undefined;
    return propose(command, options);
  };
});

afterEach(() => http.stop());

function mappingWith(name: string): object {
  return { _meta: { pad: "x".repeat(5000) }, properties: { [name]: { type: "keyword" } } };
}

async function putTemplate(field: string): Promise<void> {
  await http.sendJson("PUT /_component_template/c", { template: { mappings: mappingWith(field) } });
  await http.sendJson("PUT /_index_template/t", { index_patterns: ["logs-*"], composed_of: ["c"] });
}

/** Returns the names of the fields of the new index. */
async function create(name: string, body: object = {}): Promise<string[]> {
  expect((await http.sendJson(`PUT /${name}?wait_for_active_shards=0`, body)).status).toBe(200);
  const { json } = await http.sendJson(`GET /${name}/_mapping`);
  const found = (json as Record<string, { mappings: { properties?: object } }>)[name];
  return Object.keys(found?.mappings.properties ?? {});
}

it("a new index gets its template's current mapping plus the fields in the create request", async () => {
  await http.start();
  await putTemplate("a");
  expect(await create("logs-1")).toEqual(["a"]);
  const mappings = { properties: { own: { type: "long" } } };
  expect(await create("logs-2", { mappings })).toEqual(["a", "own"]);
  expect(await create("logs-3")).toEqual(["a"]);
  expect(await create("books")).toEqual([]);
  await http.sendJson("PUT /_component_template/c", { template: { mappings: mappingWith("b") } });
  expect(await create("logs-4")).toEqual(["b"]);
});

it.each([
  {
    featureVersion: featureVersions.mappingReferences,
    isShort: true,
    verb: "refers to an identical existing mapping instead of repeating it",
  },
  {
    featureVersion: featureVersions.mappingReferences - 1,
    isShort: false,
    verb: "contains the full mapping if the cluster is too old to deduplicate mappings",
  },
])("the log entry for a new index $verb", async (one) => {
  await http.start(one.featureVersion);
  await putTemplate("a");
  await create("logs-1");
  expect(await create("logs-2")).toEqual(["a"]);
  expect(JSON.stringify(proposed.at(-1)).length < 1000).toBe(one.isShort);
});

it.each<[string, Command]>([
  ["deleted", { kind: "index.delete", name: "logs-1" }],
  [
    "changed",
    { kind: "index.mappings", name: "logs-1", mapping: '{"properties":{"b":{"type":"long"}}}' },
  ],
])(
  "a new index gets the requested mapping even if another index with that mapping is %s concurrently",
  async (_case, change) => {
    await http.start();
    await putTemplate("a");
    await create("logs-1");
    beforeProposal = () => {
      http.controlPlane.accept(change);
    };
    expect(await create("logs-2")).toEqual(["a"]);
  },
);

it("deduplicated mappings stay correct under random index changes", async () => {
  await http.start();
  const { controlPlane } = http;
  const random = createRandom(5);
  const options = { origin: "test", deadlineMs: undefined };
  const older = [controlPlane.state];
  let referencesCount = 0;
  for (let step = 0; step < 400; step += 1) {
    const name = `i${String(random.below(8))}`;
    const mapping = `{"properties":{"f${String(random.below(2))}":{"type":"long"}}}`;
    const mappings = keywordFields(5 + random.below(3));
    const commands: readonly Command[] = [
      { kind: "index.delete", name },
      { kind: "index.mappings", name, mapping },
    ];
    const command = commands[random.below(4)] ?? { ...indexCreate(name), mappings };
    const short = withMappingSource(older.at(-1 - random.below(3)) ?? controlPlane.state, command);
    const { result } = await controlPlane.propose(short, options);
    const { state } = controlPlane;
    older.push(state);
    expect(stateBytes({ ...state })).toBe(stateBytes(state));
    expect(needsWholeMapping(result) && short === command).toBe(false);
    if (!result.ok || short === command) continue;
    referencesCount += 1;
    expect(state.indices.get(name)?.mappings).toEqual(mappings);
  }
  expect(referencesCount).toBeGreaterThan(10);
});

it.each(["text", "fields"])(
  "identical index mappings share memory after a master restarts (mappings stored as %s)",
  async (form) => {
    await http.start();
    const random = createRandom(3);
    const pad = "x".repeat(300_000);
    for (let at = 0; at < 30; at += 1) {
      const name = `f${String(random.below(10))}`;
      const field = { type: "long", index: true, store: false, analyzer: "", properties: {} };
      const text = `{"_meta":{"pad":"${pad}${name}"}}`;
      const mappings = form === "text" ? text : { ...keywordFields(3000), [name]: field };
      http.controlPlane.accept({ ...indexCreate(`i${String(at)}`), mappings });
    }
    const rebuilt = stateFromItems(itemsOf(http.controlPlane.state));
    assert(rebuilt.ok);
    const pool = mappingPoolOf(rebuilt.state);
    const all = rebuilt.state.indices.sortedValues().map(({ mappings }) => mappings);
    expect(all.every((one) => pool.find(one)?.mappings === one)).toBe(true);
    expect(stateBytes(rebuilt.state)).toBeLessThan(12 * 330_000);
  },
  30_000,
);

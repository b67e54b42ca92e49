/** One request changes the aliases of thousands of indices, or thousands of aliases of one index. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { indexNamesOfAlias } from "../../../../../src/master/state/health.js";
import { limits } from "../../../../../src/common/model/limits.js";
import { featureVersions } from "../../../../../src/master/state/versions.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let http: HttpHarness;

beforeEach(() => {
  http = new HttpHarness();
});

afterEach(() => http.stop());

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${String(at)}`);
}

function createAll(names: readonly string[]): void {
  for (const name of names) http.controlPlane.accept(indexCreate(name));
}

function change(...actions: object[]): ReturnType<HttpHarness["sendJson"]> {
  return http.sendJson("POST /_aliases", { actions });
}

function holdersCount(alias: string): number {
  return [...indexNamesOfAlias(http.controlPlane.state, alias)].length;
}

it("one request replaces an alias on 5000 indices in a single cluster state update", async () => {
  await http.start();
  createAll(numbered("logs-", 5000));
  const filter = { terms: { user: numbered("user-", 20) } };
  expect((await change({ add: { index: "logs-*", alias: "old", filter } })).status).toBe(200);
  const { version } = http.controlPlane.state;
  const remove = { index: "logs-*", alias: "old" };
  expect((await change({ remove }, { add: { index: "logs-*", alias: "new" } })).status).toBe(200);
  expect([holdersCount("old"), holdersCount("new")]).toEqual([0, 5000]);
  expect(http.controlPlane.state.version).toBe(version + 1);
});

it("an alias beyond the maximum number per index is rejected with an error that states the maximum", async () => {
  await http.start();
  createAll(["shared"]);
  const count = limits.aliasesPerIndexCountMax;
  const aliases = numbered("tenant-", count);
  expect((await change({ add: { index: "shared", aliases } })).status).toBe(200);
  const { status, json } = await change({ add: { index: "shared", alias: "more" } });
  expect(status).toBe(400);
  expect(JSON.stringify(json)).toContain(String(count));
  expect((await change({ remove: { index: "shared", alias: "tenant-*" } })).status).toBe(200);
  expect(http.controlPlane.state.indices.get("shared")?.aliases).toEqual({});
});

it("the previous release's lower limits on alias counts apply until a rolling upgrade is finished", async () => {
  await http.start(featureVersions.manyAliases - 1);
  createAll(numbered("logs-", 1001));
  const { status, json } = await change({ add: { index: "logs-*", alias: "all" } });
  expect(status).toBeGreaterThanOrEqual(400);
  expect(JSON.stringify(json)).toContain("upgrade finish");
  const aliases = numbered("a", 257);
  expect((await change({ add: { index: "logs-1", aliases } })).status).toBeGreaterThanOrEqual(400);
  expect((await change({ add: { index: "logs-1*", alias: "some" } })).status).toBe(200);
  expect(holdersCount("some")).toBe(112);
});

/** Requests that ask for more copies than the data nodes can ever have get a warning. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { AllocationSetup } from "../../../../support/api/allocation-setup.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  new AllocationSetup(http.controlPlane).registerNodes("n1", "n2", "n3", "n4");
});

afterEach(async () => {
  await http.stop();
});

const now = "?wait_for_active_shards=0";

async function warningOf(request: string, body: unknown): Promise<string> {
  const { status, headers } = await http.sendJson(request, body);
  expect([request, status]).toEqual([request, 200]);
  return headers.get("warning") ?? "";
}

const replicas = (count: number): object => ({ index: { number_of_replicas: count } });

it("index and template requests warn if there are too few nodes for the replicas", async () => {
  const isWarned = /2 of 5 replicas .*can never be allocated, because only 4 data nodes/;
  expect(await warningOf(`PUT /wide${now}`, { settings: replicas(5) })).toMatch(isWarned);
  expect(await warningOf(`PUT /fits${now}`, { settings: replicas(3) })).toBe("");
  expect(await warningOf("PUT /fits/_settings", replicas(5))).toMatch(isWarned);
  expect(await warningOf("PUT /fits/_settings", replicas(2))).toBe("");
  const exclude = { "index.routing.allocation.exclude._name": "n1,n2" };
  expect(await warningOf("PUT /fits/_settings", exclude)).toMatch(
    /1 of 2 replicas .*exclude\._name/,
  );
  const template = { index_patterns: ["t-*"], template: { settings: replicas(5) } };
  expect(await warningOf("PUT /_index_template/t", template)).toMatch(isWarned);
  expect(await warningOf(`PUT /t-1${now}`, {})).toMatch(isWarned);
});

/** After status 200, it is safe to stop all excluded masters together. */
import { afterEach, beforeEach, expect, it } from "vitest";

import { featureVersionMax, featureVersions } from "../../../../../src/master/state/versions.js";
import {
  exclusionKey,
  requestKey,
} from "../../../../../src/master/state/settings/voting-exclusions.js";
import { FakeMemberAdmin } from "../../../../support/api/fake-member-admin.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

const path = "/_cluster/voting_config_exclusions";
let http: HttpHarness;
let memberAdmin: FakeMemberAdmin;

beforeEach(async () => {
  memberAdmin = new FakeMemberAdmin();
  const members = memberAdmin.view.members.map((one) => ({ ...one, lastContactMs: 40 }));
  memberAdmin.view = { ...memberAdmin.view, members };
  http = new HttpHarness(undefined, undefined, { memberAdmin });
  await http.start();
});

afterEach(() => http.stop());

async function statusOf(request: string): Promise<number> {
  return (await http.sendJson(request)).status;
}

async function listed(): Promise<unknown> {
  const { json } = await http.sendJson("GET /_cluster/state/metadata");
  type Body = { metadata: { cluster_coordination: { voting_config_exclusions: unknown } } };
  return (json as Body).metadata.cluster_coordination.voting_config_exclusions;
}

it.each(["?node_names=m2", "?node_ids=102", "/m2", "?node_names=m1"])(
  "a request to exclude a second of three masters from voting is rejected (second master given as '%s')",
  async (second) => {
    expect(await statusOf(`POST ${path}?node_names=m3`)).toBe(200);
    expect(await statusOf(`POST ${path}?node_ids=103`)).toBe(200);
    expect(await statusOf(`POST ${path}${second}`)).toBe(400);
    expect(await listed()).toEqual([{ node_id: "m3", node_name: "m3" }]);
    expect(memberAdmin.operations).toEqual([]);
    expect(await statusOf(`DELETE ${path}`)).toBe(200);
    expect(await listed()).toEqual([]);
    expect(await statusOf(`POST ${path}${second}`)).toBe(200);
  },
);

it("at most one of two concurrent voting exclusions is accepted", async () => {
  const statuses = await Promise.all(
    ["m2", "m3"].map((name) => statusOf(`POST ${path}?node_names=${name}`)),
  );
  const acceptedCount = statuses.filter((status) => status === 200).length;
  expect(acceptedCount).toBeLessThan(2);
  expect(await listed()).toHaveLength(acceptedCount);
});

it("a voting exclusion that fails on an overlong node name does not block the next exclusion", async () => {
  expect(await statusOf(`POST ${path}?node_names=m2,${"x".repeat(250)}`)).toBe(400);
  expect(await statusOf(`POST ${path}?node_names=m3`)).toBe(200);
});

it("the voting exclusion of an unknown node shows the missing ID or name as '_absent_', as in OpenSearch", async () => {
  await http.sendJson(`POST ${path}?node_names=a`);
  await http.sendJson(`POST ${path}?node_ids=b`);
  expect(await listed()).toEqual([
    { node_id: "_absent_", node_name: "a" },
    { node_id: "b", node_name: "_absent_" },
  ]);
});

it("voting exclusions do not appear in GET /_cluster/settings", async () => {
  await http.sendJson(`POST ${path}?node_names=m3`);
  expect((await http.sendJson("GET /_cluster/settings")).json).toEqual({
    persistent: {},
    transient: {},
  });
});

it.each([featureVersions.transientSettings - 1, featureVersionMax])(
  "PUT /_cluster/settings cannot add or remove a voting exclusion (cluster at feature version %i)",
  async (featureVersion) => {
    await http.stop();
    http = new HttpHarness(undefined, undefined, { memberAdmin });
    await http.start(featureVersion);
    await http.sendJson(`POST ${path}?node_names=m3`);
    for (const layer of ["persistent", "transient"]) {
      const put = async (name: string, value: string | null): Promise<number> =>
        (await http.sendJson("PUT /_cluster/settings", { [layer]: { [name]: value } })).status;
      for (const name of ["*", "cluster.*", exclusionKey("m3")])
        expect(await put(name, null)).toBe(200);
      for (const name of [exclusionKey("m2"), requestKey("a")])
        expect(await put(name, "m2")).toBe(400);
    }
    expect(await listed()).toEqual([{ node_id: "m3", node_name: "m3" }]);
  },
);

it("DELETE /_cluster/voting_config_exclusions rejects the timeout parameter, as in OpenSearch", async () => {
  expect(await statusOf(`DELETE ${path}?timeout=5s`)).toBe(400);
});

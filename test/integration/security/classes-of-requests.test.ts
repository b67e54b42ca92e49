/**
 * "Nested or composite request bypasses RBAC": a request that contains several orders, or has the
 * effect of other requests, requires at least the permissions of each of them.
 */
import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { grpcPermissions } from "../../../src/common/security/access/permissions.js";
import { accessRoles, type AccessRole } from "../../../src/common/base/access-role.js";
import { isAllowed, type Permission } from "../../../src/common/security/access/callers.js";
import { Admission } from "../../../src/master/api/admission.js";
import { AllocationOutcomeClient } from "../../support/api/allocation-outcome-client.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { httpPermissions } from "../../support/api/http-permissions.js";
import { HttpHarness } from "../../support/api/http-harness.js";

/** The equivalent gRPC calls for each route that changes something. */
const callsOfRoutes: readonly (readonly [RegExp, string])[] = [
  [/^PUT \/:index$/, "CreateIndex"],
  [/^DELETE \/:index$/, "DeleteIndex"],
  [/^POST \/:index\/_open$/, "OpenIndex"],
  [/^POST \/:index\/_close$/, "CloseIndex"],
  [/^PUT \/:index\/_block\/:block$/, "UpdateIndexSettings"],
  [/^POST \/:index\/_rollover/, "CreateIndex UpdateIndexSettings"],
  [/^POST \/_aliases$/, "UpdateIndexSettings DeleteIndex"],
  [/ \/:index\/_(alias|mapping)| (\/:index)?\/_settings$/, "UpdateIndexSettings"],
  [/ \/_alias(es)?(\/:name)?$/, "UpdateIndexSettings"],
  [/_template\/:name$/, "CreateIndex"],
  [/^PUT \/_cluster\/settings$/, "UpdateClusterSettings"],
  [/^POST \/_cluster\/reroute$/, "Reroute RetryFailed"],
  [/^POST \/_dangling\/:index_uuid$/, "AdoptIndex"],
  [/^POST \/:index\/_undelete$/, "UndeleteIndex"],
  [/^DELETE \/_dangling\/:index_uuid$/, "DiscardIndex"],
  [/ \/_cluster\/voting_config_exclusions(\/:node_name)?$/, "TransferLeadership"],
  [/ \/_cluster\/(decommission|routing)\//, "UpdateClusterSettings"],
  [/^(PUT|POST) \/_snapshot\/:repository$/, "PutRepository"],
  [/^DELETE \/_snapshot\/:repository$/, "DeleteRepository"],
  [/:repository\/_verify$/, "VerifyRepository"],
  [/:repository\/_cleanup$/, "CleanUpRepository"],
  [/^(PUT|POST) .*:snapshot$/, "CreateSnapshot"],
  [/^DELETE .*:snapshot$/, "DeleteSnapshots"],
  [/:snapshot\/_restore$/, "RestoreSnapshot CreateIndex DeleteIndex"],
  [/ \/_plugins\/_sm\//, "PutSnapshotPolicy EnableSnapshotPolicy DeleteSnapshotPolicy"],
  [/^PUT \/_data_stream\//, "CreateDataStream CreateIndex"],
  [/^DELETE \/_data_stream\//, "DeleteDataStreams DeleteIndex"],
  [/ \/_plugins\/_ism\/policies\//, "PutLifecyclePolicy DeleteLifecyclePolicy"],
  [/ \/_plugins\/_ism\/(add|change_policy|remove|retry)\//, "UpdateIndexLifecycle"],
];

/** Calls that combine the effects of other calls. */
const callsOfCalls: readonly (readonly [string, string])[] = [
  ["Reroute", "AllocateShard RetryFailed"],
  ["RebalanceShards", "Reroute"],
  ["SetNodeIntent", "Reroute"],
  ["UpdateClusterSettings", "SetNodeIntent"],
  ["ApplyPlan", "Reroute UpdateClusterSettings UpdateIndexSettings SetNodeIntent"],
  ["AdoptIndex", "CreateIndex"],
  ["UndeleteIndex", "CreateIndex"],
  ["PurgeIndex", "DeleteIndex"],
  ["SetExpiringSettings", "UpdateClusterSettings"],
  ["RevertSettings", "UpdateClusterSettings"],
  ["DiscardIndex", "DeleteIndex"],
  ["RollOverDataStream", "CreateIndex"],
  ["PutLifecyclePolicy", "CreateIndex DeleteIndex UpdateIndexSettings CloseIndex CreateSnapshot"],
  ["UpdateIndexLifecycle", "PutLifecyclePolicy"],
  ["ReplaceMember", "AddMember RemoveMember"],
];

const changing: ReadonlySet<Permission> = new Set(["index", "node", "operate", "administer"]);

function permissionOf(call: string): Permission {
  const found = [...grpcPermissions].find(([path]) => path.endsWith(`/${call}`));
  if (found === undefined) throw new Error(`there is no method ${call}`);
  return found[1];
}

function may(role: AccessRole, permission: Permission): boolean {
  return isAllowed({ name: role, via: "token", roles: [role] }, permission);
}

/** Roles that may send a request, but not all of its equivalent calls. */
function widened(permission: Permission, calls: string): readonly AccessRole[] {
  const single = calls.split(" ").map(permissionOf);
  return accessRoles.filter(
    (role) => may(role, permission) && !single.every((one) => may(role, one)),
  );
}

describe("API authorization", () => {
  const routes = [...httpPermissions].filter(([, permission]) => changing.has(permission));

  it.each(routes)(
    "a role may send the HTTP request %s only if it may make the same change over gRPC",
    (route, permission) => {
      const [, calls = ""] = callsOfRoutes.find(([pattern]) => pattern.test(route)) ?? [];
      expect(calls, "say in the table above which calls do the same").not.toBe("");
      expect(widened(permission, calls)).toEqual([]);
    },
  );

  it.each(callsOfCalls)(
    "a role may call the gRPC method %s only if it may also call the methods with the same effect (%s)",
    (call, calls) => {
      expect(widened(permissionOf(call), calls)).toEqual([]);
    },
  );

  it("a caller that may only manage indices cannot reroute shards or change cluster settings", async () => {
    const harness = new GrpcHarness({ admission: new Admission({ plainRoles: ["coordination"] }) });
    await harness.start();
    const client = new AllocationOutcomeClient(harness.port);
    onTestFinished(async () => {
      client.close();
      await harness.stop();
    });
    const cancel = { index_name: "a", shard_id: 0, node_id: "n1" };
    const changes = [{ key: "cluster.routing.allocation.enable", value: "none" }];
    const refused = [
      await client.refused("Reroute", { commands: [{ cancel }] }),
      await client.refused("ApplyPlan", { plan_id: "p" }),
      await client.refused("UpdateClusterSettings", { changes }),
    ];
    expect(refused.map(({ code }) => code)).toEqual(refused.map(() => status.PERMISSION_DENIED));
    expect(harness.controlPlane.proposals).toEqual([]);
  });
});

describe("HTTP authorization", () => {
  let http: HttpHarness;

  /** Each caller has the role that its token names. */
  const admission = new Admission({
    plainRoles: [],
    tokenOf: (secret) => {
      const roles = accessRoles.filter((role) => secret === `qm_${role}`);
      return { kind: "caller", caller: { name: secret, via: "token", roles } };
    },
  });

  beforeEach(async () => {
    http = new HttpHarness(undefined, admission);
    await http.start();
  });

  afterEach(async () => {
    await http.stop();
  });

  async function isTaken(role: AccessRole, request: string, body?: unknown): Promise<boolean> {
    const before = http.controlPlane.state;
    const { status: code } = await http.sendJson(request, body, {
      authorization: `Bearer qm_${role}`,
    });
    if (code === 403) expect(http.controlPlane.state).toBe(before);
    return code !== 403;
  }

  const alias = { index: "none", alias: "x" };
  const parts = { settings: { number_of_shards: 1 }, mappings: {}, aliases: { x: {} } };
  const singles = ["PUT /none/_alias/x", "PUT /none/_mapping", "PUT /none/_settings"];
  it.each([
    [
      "delete an index through POST /_aliases as through DELETE /:index",
      "POST /_aliases",
      { actions: [{ remove_index: { index: "none" } }] },
      ["DELETE /none"],
    ],
    [
      "add and remove an alias in one request as in two requests",
      "POST /_aliases",
      { actions: [{ add: alias }, { remove: alias }] },
      ["PUT /none/_alias/x", "DELETE /none/_alias/x"],
    ],
    [
      "create an index with settings, mappings and aliases as to set them in separate requests",
      "PUT /made?wait_for_active_shards=0",
      parts,
      singles,
    ],
    [
      "store an index template as to update an index's settings, mappings and aliases",
      "PUT /_index_template/t",
      { index_patterns: ["t*"], template: parts },
      singles,
    ],
    [
      "store a component template as to update an index's settings, mappings and aliases",
      "PUT /_component_template/c",
      { template: parts },
      singles,
    ],
  ])("a caller needs the same permissions to %s", async (_, request, body, alone) => {
    for (const role of accessRoles) {
      const taken = await Promise.all(alone.map((one) => isTaken(role, one, {})));
      expect([role, await isTaken(role, request, body)]).toEqual([role, !taken.includes(false)]);
    }
  });

  it("the alias action remove_index rejects wildcards if action.destructive_requires_name is true", async () => {
    const asAdmin = (request: string, body?: unknown): Promise<{ readonly status: number }> =>
      http.sendJson(request, body, { authorization: "Bearer qm_admin" });
    for (const name of ["a", "b"]) {
      expect((await asAdmin(`PUT /${name}?wait_for_active_shards=0`)).status).toBe(200);
    }
    const changes = { "action.destructive_requires_name": "true" };
    http.controlPlane.accept({ kind: "cluster.settings", changes });
    for (const index of ["*", "_all", "a*"]) {
      const actions = [{ remove_index: { index } }];
      expect((await asAdmin("POST /_aliases", { actions })).status).toBe(400);
      expect((await asAdmin(`DELETE /a,${index}`)).status).toBe(400);
    }
    expect(http.controlPlane.state.indices.size).toBe(2);
    const actions = [{ remove_index: { index: "a" } }];
    expect((await asAdmin("POST /_aliases", { actions })).status).toBe(200);
    expect([...http.controlPlane.state.indices.keys()]).toEqual(["b"]);
  });
});

/** The permission tables list exactly the methods and routes that are served. */
import fastify from "fastify";
import { expect, it } from "vitest";

import { accessRoles } from "../../../../../src/common/base/access-role.js";
import { grpcPermissions } from "../../../../../src/common/security/access/permissions.js";
import { isAllowed, leastRoleFor } from "../../../../../src/common/security/access/callers.js";
import type { Permission } from "../../../../../src/common/security/access/callers.js";
import { Admission } from "../../../../../src/master/api/admission.js";
import { checkPermissions, defaultHttpAccess } from "../../../../../src/master/api/http/access.js";
import { respondToErrors } from "../../../../../src/master/api/rest/error-responses.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { httpPermissions, allowsChanges } from "../../../../support/api/http-permissions.js";

it("the gRPC permission table lists exactly the methods of the Quidditch services", () => {
  const services = [
    wire.MasterService,
    wire.AdminService,
    wire.AllocationAdmin,
    wire.SnapshotAdmin,
    wire.LifecycleAdmin,
  ];
  const served = services.flatMap(({ service }) => Object.values(service).map(({ path }) => path));
  const known = [...grpcPermissions.keys()].filter((path) => path.startsWith("/quidditch."));
  expect(known.toSorted()).toEqual(served.toSorted());
});

it("non-GET HTTP routes require more than read permission, except those that change nothing", () => {
  const others = [...httpPermissions].filter(
    ([route, permission]) => !route.startsWith("GET ") && !allowsChanges(permission),
  );
  expect(others.map(([route]) => route).toSorted()).toEqual([
    // `_flush` and `_refresh` only count copies.
    "POST /:index/_flush",
    "POST /:index/_flush/synced",
    "POST /:index/_refresh",
    "POST /_cluster/allocation/explain",
    "POST /_flush",
    "POST /_flush/synced",
    "POST /_index_template/_simulate",
    "POST /_index_template/_simulate/:name",
    "POST /_index_template/_simulate_index/:name",
    // These change nothing, because masters have neither a keystore nor tasks.
    "POST /_nodes/:nodeId/reload_secure_settings",
    "POST /_nodes/reload_secure_settings",
    "POST /_plugins/_ism/explain",
    "POST /_plugins/_ism/explain/:index",
    "POST /_plugins/_ism/simulate",
    "POST /_refresh",
    "POST /_search",
    "POST /_tasks/:task_id/_cancel",
    "POST /_tasks/_cancel",
  ]);
});

it("an HTTP route that is missing from the permission table responds with 403", async () => {
  const app = fastify();
  respondToErrors(app, new FakeLog());
  const admission = new Admission({ plainRoles: ["admin"] });
  checkPermissions(app, { admission, openness: defaultHttpAccess });
  app.get("/forgotten", () => "secret");
  const { statusCode, body } = await app.inject({ method: "GET", url: "/forgotten" });
  expect([statusCode, body.includes("secret")]).toEqual([403, false]);
});

/** The permissions of each role according to docs/security.md. */
const mayDo: Readonly<Record<string, string>> = {
  admin: "open metrics read index node operate administer",
  operator: "open metrics read index operate",
  coordination: "open metrics read index",
  node: "open read node",
  reader: "open metrics read",
  metrics: "open metrics",
};

it("each access role has the permissions that the security documentation lists", () => {
  const permissions = (mayDo["admin"] ?? "").split(" ") as Permission[];
  const given = accessRoles.map((role) => {
    const caller = { name: "x", via: "token", roles: [role] } as const;
    return [role, permissions.filter((one) => isAllowed(caller, one)).join(" ")];
  });
  expect(Object.fromEntries(given)).toEqual(mayDo);
});

it("each permission maps to the least privileged role that grants it", () => {
  const names = (["metrics", "read", "index", "node", "operate", "administer"] as const).map(
    (permission) => leastRoleFor(permission),
  );
  expect(names).toEqual(["metrics", "reader", "coordination", "node", "operator", "admin"]);
});

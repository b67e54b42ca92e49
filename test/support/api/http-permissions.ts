/** The permission that each HTTP route requires. Example key: `PUT /{index}`. */
import { dashboardRoutes } from "../../../src/master/api/dashboard/routes.js";
import { routes } from "../../../src/master/api/http/routes.js";
import type { Permission } from "../../../src/common/security/access/callers.js";

export const httpPermissions: ReadonlyMap<string, Permission> = new Map(
  [...routes, ...dashboardRoutes].flatMap(({ methods, paths, permission }) =>
    methods.flatMap((method) => paths.map((path) => [`${method} ${path}`, permission] as const)),
  ),
);

/** True if routes with this permission can change the cluster. `open` marks a public route. */
export function allowsChanges(permission: Permission | undefined): boolean {
  return permission !== undefined && !["open", "metrics", "read"].includes(permission);
}

/**
 * The HTTP routes of masters and data nodes that a limited token may use. All others are denied, as
 * are all gRPC methods. A route belongs here only if it gets each name through an `IndexLimit`.
 */
import type { LimitedRole } from "../../base/access-role.js";
import { MasterError } from "../../base/errors.js";
import type { LimitedCaller } from "./callers.js";

/** Each line has methods and then paths, in which `:` is a parameter. `GET` includes `HEAD`. */
const table: readonly (readonly [roles: readonly LimitedRole[], lines: string])[] = [
  [
    ["shipper", "reader", "writer"],
    `GET / /_cluster/health /_cluster/health/: /_cat/health
     GET /_cat/nodes /_nodes /_nodes/: /_nodes/:/: /_nodes/:/info/:
     GET /_index_template /_index_template/: /_template /_template/:
     GET,POST /_refresh /:/_refresh /_flush /:/_flush`,
  ],
  [
    ["shipper", "writer"],
    `PUT,POST /_bulk /:/_bulk /:/_doc/: /:/_create/:
     POST /:/_doc
     PUT /: /_data_stream/:`,
  ],
  [
    ["reader", "writer"],
    `GET /:/_doc/: /:/_source/:
     GET,POST /_mget /:/_mget /_search /:/_search /_msearch /:/_msearch /_count /:/_count
     GET,POST /_validate/query /:/_validate/query /_field_caps /:/_field_caps /_analyze /:/_analyze
     GET,POST,DELETE /_search/scroll /_search/scroll/:
     POST /:/_search/point_in_time
     GET /_search/point_in_time/_all
     DELETE /_search/point_in_time /_search/point_in_time/:
     GET /: /_resolve/index/: /_settings /_settings/: /:/_settings /:/_settings/:
     GET /_mapping /_mappings /:/_mapping /:/_mappings /_mapping/field/: /:/_mapping/field/:
     GET /_alias /_aliases /:/_alias /:/_aliases /_alias/: /:/_alias/: /:/_aliases/:
     GET /_stats /_stats/: /:/_stats /:/_stats/: /_segments /:/_segments
     GET /_data_stream /_data_stream/: /_data_stream/_stats /_data_stream/:/_stats
     GET /_cat/indices /_cat/indices/: /_cat/shards /_cat/shards/: /_cat/count /_cat/count/:
     GET /_cat/aliases /_cat/aliases/: /_list/indices /_list/indices/: /_list/shards /_list/shards/:
     GET /_tasks /_tasks/:`,
  ],
  [
    ["writer"],
    `POST /:/_update/: /:/_delete_by_query /:/_update_by_query /_reindex
     POST /_tasks/_cancel /_tasks/:/_cancel
     POST /_forcemerge /:/_forcemerge /_cache/clear /:/_cache/clear
     POST /:/_open /:/_close /:/_rollover /:/_rollover/: /_aliases
     DELETE /: /:/_doc/: /_data_stream/: /:/_alias/: /:/_aliases/:
     PUT /_settings /:/_settings /:/_block/: /_alias /:/_alias /:/_aliases
     PUT,POST /:/_mapping /:/_mappings /:/_alias/: /:/_aliases/: /_alias/: /_aliases/:`,
  ],
];

/** The keys have the form `GET /:/_search`. */
export const limitedRoutes: ReadonlyMap<string, readonly LimitedRole[]> = new Map(
  table.flatMap(([roles, lines]) =>
    lines.split("\n").flatMap((line) => {
      const [methods = "", ...paths] = line.trim().split(" ");
      const routes = methods.split(",").flatMap((one) => paths.map((path) => `${one} ${path}`));
      return routes.map((route) => [route, roles] as const);
    }),
  ),
);

/** @param name A gRPC method, or a route such as `HEAD /:index`. */
export function routeKeyOf(name: string): string {
  return name.replace(/^HEAD /, "GET ").replaceAll(/:\w+/g, ":");
}

/** Returns undefined if the token may use the method or route. */
export function routeDenialOf(caller: LimitedCaller, name: string): MasterError | undefined {
  const { role, indices } = caller.limits;
  const roles = limitedRoutes.get(routeKeyOf(name));
  if (roles?.includes(role) === true) return undefined;
  const needed = roles === undefined ? "a token without --index" : `the role ${roles.join(" or ")}`;
  const own = `token [${caller.name}] has the role ${role} for [${indices.join(", ")}]`;
  return new MasterError("permission_denied", `${own}, but ${name} requires ${needed}`);
}

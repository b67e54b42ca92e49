/** Random expressions in the paths and bodies of all allowed routes, while aliases change. */
import * as fc from "fast-check";
import { expect } from "vitest";

import { limitedRoles } from "../../../src/common/base/access-role.js";
import { limitedRoutes, routeKeyOf } from "../../../src/common/security/access/limited-routes.js";
import { send } from "../../support/node/http-requests.js";
import { requestsFor } from "./requests.js";
import { routesOfMasters, routesOfNodes } from "./route-walk.js";
import { forbiddenIndices, type Scene } from "./scene.js";

const aliasNames = ["shop-all", "shop-mixed", "shop-trap", "shop-new", "alias-hush"];
const knownName = fc.constantFrom(
  ...[...forbiddenIndices, ...aliasNames, "shop-a", "orders", "hush-closed"],
  ...["logs", "logs-hush", ".ds-logs-000001", ".ds-logs-hush-000001", "hush-{now/y{yyyy}}"],
);
const anyName = fc.oneof(
  { arbitrary: knownName, weight: 5 },
  fc.stringMatching(/^(shop-|orders|logs|\.ds-|)[a-c.+:-]{1,2}hush$/),
);
const part = fc.oneof(
  { arbitrary: anyName.map((name) => (name.includes("{") ? `<${name}>` : name)), weight: 3 },
  anyName.map((name) => `<${name}>`),
  anyName.map((name) => `<shop-a,${name}>`),
  fc.constantFrom("*", "_all", "shop-*", "*s*", "orders*", "logs*", ".ds-*", ".*", "h*", "*hush*"),
);
const expression = fc
  .array(fc.tuple(fc.constantFrom("", "", "", "-"), part), { minLength: 1, maxLength: 3 })
  .map((parts) => parts.map((one) => one.join("")).join());

const step = fc.record({
  route: fc.constantFrom(
    ...[...routesOfMasters, ...routesOfNodes, ...routesOfNodes].filter(
      (route) => limitedRoutes.has(routeKeyOf(route)) && !/HEAD|_nodes|_tasks/.test(route),
    ),
  ),
  role: fc.constantFrom(...limitedRoles, "writer"),
  expression,
  options: fc.subarray(["ignore_unavailable", "allow_no_indices=false", "expand_wildcards=all"]),
  hasOptions: fc.boolean(),
  /** A letter that the path contains in percent encoding. */
  encoded: fc.constantFrom("*", "o", "d", "-", "a"),
  alias: fc.record({
    action: fc.constantFrom("add", "remove"),
    index: fc.constantFrom("shop-a", "orders", ...forbiddenIndices),
    alias: fc.constantFrom(...aliasNames),
  }),
});

export async function sendRandomRequests(scene: Scene, seed: number, count: number): Promise<void> {
  const statuses = new Set<number>();
  for (const one of await fc.sample(step, { seed, numRuns: count })) {
    const { action, ...target } = one.alias;
    await send(scene.cluster.node(), "POST /_aliases", { actions: [{ [action]: target }] });
    await checkAlias(scene, target.alias);
    const before = await scene.forbiddenContents();
    const roles = limitedRoutes.get(routeKeyOf(one.route)) ?? [];
    const role = roles.includes(one.role) ? one.role : "writer";
    for (const { route, body } of requestsFor(one.route, one.expression)) {
      const options = one.hasOptions ? one.options : [];
      const request = { route: varied(route, one.encoded, options), body };
      statuses.add((await scene.asWithTwin(role, request)).status);
    }
    const text = `a forbidden index has changed: ${JSON.stringify(one)}`;
    expect(await scene.forbiddenContents(), text).toEqual(before);
    if (!one.route.startsWith("GET")) await scene.restoreAllowed();
  }
  expect([...statuses]).toEqual(expect.arrayContaining([200, 403]));
}

/** An alias is usable only if its name and all its indices are allowed. */
async function checkAlias(scene: Scene, alias: string): Promise<void> {
  const { status, body } = await send<object>(scene.cluster.node(), `GET /_alias/${alias}`);
  const names = [alias, ...(status === 200 ? Object.keys(body) : [])];
  const found = await scene.as("reader", { route: `GET /${alias}/_search` });
  expect(found.status, names.join()).toBe(names.join().includes("hush") ? 403 : status);
  await scene.as("reader", { route: `GET /${alias}*/_search` });
}

function varied(route: string, letter: string, options: readonly string[]): string {
  const [start = "", ...query] = route.split("?");
  const code = `%${letter.charCodeAt(0).toString(16)}`;
  const parts = start
    .split("/")
    .map((one, at) => (at === 0 || one.startsWith("_") ? one : one.replace(letter, code)));
  return `${parts.join("/")}?${[...query, ...options].join("&")}`;
}

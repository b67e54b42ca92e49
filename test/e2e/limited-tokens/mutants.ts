/** Each mutant removes one check of limited tokens. `foundBy` is the test that must then fail. */
import type { Mutation } from "../../sim/mutants/mutant.js";

export interface TokenMutant extends Mutation {
  readonly foundBy: "reader" | "shipper" | "writer" | "owners" | "routes" | "random";
}

const limit = "common/security/access/index-limit.ts";
const expressions = "common/rest/index-expressions.ts";
const changes = "master/api/opensearch/requests/limited-changes.ts";
const state = "master/api/operations/limited-state.ts";
const routes = "master/api/opensearch/routes/";
const node = "node/server/";

type Row = readonly [
  name: string,
  foundBy: TokenMutant["foundBy"],
  file: string,
  find: string,
  replace: string,
];

const rows: readonly Row[] = [
  [
    "name-as-prefix",
    "random",
    limit,
    "this.#names.includes(name)",
    "this.#names.some((one) => name.startsWith(one))",
  ],
  ["alias-grants", "random", limit, " && catalog.indexNamesOf(name).every(isAllowed)", ""],
  ["any-alias-name", "routes", state, "all.filter(([alias]) => allows(alias))", "all"],
  ["any-backing-index", "random", limit, 'return this.#prefixes.includes("");', "return true;"],
  ["unchecked-name", "random", expressions, "limit?.require(name);", ""],
  [
    "pattern-matches-all",
    "random",
    expressions,
    " && limit?.allowsIndex(name, index) !== false",
    "",
  ],
  ["pattern-matches-aliases", "random", expressions, " && limit?.allows(alias) !== false", ""],
  ["whole-state", "routes", state, "if (limit.allowsIndex(name, index)) ", ""],
  ["unchecked-list", "reader", state, "limitIn(state)?.require(name)", "void state"],
  [
    "master-allows-routes",
    "routes",
    "master/api/admission.ts",
    "if (denial !== undefined) throw this.#deny(request, caller, denial);",
    "",
  ],
  [
    "node-allows-routes",
    "routes",
    `${node}cluster/client-access.ts`,
    "? routeDenialOf(caller, name)",
    "? undefined",
  ],
  [
    "unchecked-document",
    "reader",
    `${node}requests/index-names.ts`,
    "    this.limit?.require(name);\n",
    "",
  ],
  [
    "shipper-replaces",
    "shipper",
    `${node}requests/shipped-writes.ts`,
    '{ ...write, action: "create" }',
    "write",
  ],
  ["shipper-deletes", "shipper", `${node}requests/shipped-writes.ts`, "if (adds && ", "if ("],
  ["shipper-defines", "shipper", changes, " || Object.keys(body).length > 0", ""],
  [
    "shipper-creates",
    "shipper",
    changes,
    "requireAutoCreation(name, settingsOf(deps)[autoCreationKey]);",
    "",
  ],
  ["any-new-name", "writer", changes, "  limit?.require(name);\n", ""],
  ["any-new-alias", "writer", changes, "limit?.require(alias);", ";"],
  ["any-setting", "writer", changes, "operatorPrefixes.some(overlaps)", "false"],
  [
    "any-added-alias",
    "writer",
    "master/api/opensearch/requests/alias-actions.ts",
    "limit.require(alias);",
    ";",
  ],
  ["any-rollover", "writer", `${routes}rollover.ts`, "limit?.require(name);", ";"],
  [
    "any-template",
    "shipper",
    `${routes}templates.ts`,
    "indexPatterns.every(",
    "indexPatterns.some(",
  ],
  ["all-node-details", "reader", `${routes}nodes.ts`, 'one === "http"', "true"],
  [
    "foreign-tasks",
    "owners",
    `${node}changes/cluster-tasks.ts`,
    "task.headers?.owner === deps.taskOwner",
    "true",
  ],
  [
    "foreign-scrolls",
    "owners",
    `${node}cluster/owners.ts`,
    "`limited ${name} ${limits.revision}`",
    '"limited"',
  ],
  ["endless-tasks", "owners", `${node}cluster/owners.ts`, "isLost === true || ", ""],
];

export const mutants: readonly TokenMutant[] = rows.map(([name, foundBy, file, find, replace]) => ({
  name,
  foundBy,
  file,
  find,
  replace,
}));

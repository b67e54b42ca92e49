/**
 * docs/rest.md names each route that only reads. api/openapi.slow.test.ts checks the other routes.
 */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

import { routes } from "../../../src/master/api/http/routes.js";
import { allowsChanges } from "../../support/api/http-permissions.js";

/** The page may choose other names for the parameters of a path. */
function withoutNames(path: string): string {
  return path.replace(/:\w+|\{\w+\}/g, "{}");
}

const page = readFileSync(new URL("../../../docs/rest.md", import.meta.url), "utf8");
const section = page.split(/^## /m).find((one) => one.startsWith("Read\n")) ?? "";
const named = new Set(section.match(/(?<=`(?:GET |POST )?)\/[^`\s]*(?=`)/g)?.map(withoutNames));

it("each path in the section Read of docs/rest.md has a route", () => {
  const served = new Set(routes.flatMap(({ paths }) => paths.map(withoutNames)));
  const unknown = [...named].filter((path) => !served.has(path));
  expect(unknown, "add the routes of these paths to src/master/api/http/routes.ts").toEqual([]);
});

it("the section Read of docs/rest.md has a full path of each route that only reads", () => {
  const omitted = routes
    .filter(({ methods, permission }) => methods.includes("GET") || !allowsChanges(permission))
    .filter(({ paths }) => !paths.some((path) => named.has(withoutNames(path))))
    .map(({ paths }) => paths[0]);
  expect(omitted, "add these paths, in backticks, to the section Read of docs/rest.md").toEqual([]);
});

/** The filter of an alias is checked in every clause. */
import { expect, it } from "vitest";
import { requireFilter } from "../../../src/api/http/query-check.js";

it.each(["must", "filter", "should", "must_not", "mustNot"])("checks nested paths in %s", (key) => {
  const nested = { nested: { path: "comments", query: { match_all: {} } } };
  const filter = JSON.stringify({ bool: { [key]: [nested] } });
  expect(() => {
    requireFilter("recent", filter, () => ({ properties: { comments: { type: "nested" } } }));
  }).not.toThrow();
  expect(() => {
    requireFilter("recent", filter, () => ({}));
  }).toThrow("failed to parse filter for alias [recent]");
});

/** The filter of an alias is checked in every clause. */
import { expect, it } from "vitest";
import { requireFilter } from "../../../../src/master/api/opensearch/requests/query-check.js";
import { runToEnd } from "../../../../src/common/base/steps.js";

it.each(["must", "filter", "should", "must_not", "mustNot"])(
  "alias filter validation finds an invalid query inside a bool.%s clause",
  (key) => {
    const nested = { nested: { path: "comments", query: { match_all: {} } } };
    const filter = JSON.stringify({ bool: { [key]: [nested] } });
    expect(() => {
      runToEnd(
        requireFilter("recent", filter, () => ({ properties: { comments: { type: "nested" } } })),
      );
    }).not.toThrow();
    expect(() => {
      runToEnd(requireFilter("recent", filter, () => ({})));
    }).toThrow("failed to parse filter for alias [recent]");
  },
);

it.each([
  ["term", { term: { "title.keyword": "a" } }],
  ["terms", { terms: { "book.title.keyword": ["a"] } }],
  ["exists", { exists: { field: "title.keyword" } }],
])(
  "alias filter validation ignores an invalid clause after a required '%s' query that can never match",
  (_case, query) => {
    const title = { type: "text", fields: { keyword: { type: "keyword" } } };
    const nested = { nested: { path: "comments", query: { match_all: {} } } };
    const filter = JSON.stringify({ bool: { must: [query, nested] } });
    const mapping = { properties: { title, book: { properties: { title } } } };
    expect(() => {
      runToEnd(requireFilter("recent", filter, () => mapping));
    }).toThrow("failed to parse filter for alias [recent]");
    expect(() => {
      runToEnd(
        requireFilter("recent", filter, () => ({ properties: { title: { type: "text" } } })),
      );
    }).not.toThrow();
  },
);

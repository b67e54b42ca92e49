/** Mappings of several templates, combined as OpenSearch combines them. */
import { describe, expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { overlaid } from "../../../../src/master/state/mappings/requested-mapping.js";

const keyword = { type: "keyword" };

describe("merging the mappings of two templates", () => {
  it.each([
    [
      "merges _meta recursively",
      { _meta: { o: { p: 1, same: 1 }, list: [1, 2], own: 1 } },
      { _meta: { o: { q: 2, same: 2 }, list: [2, 3] } },
      { _meta: { o: { p: 1, q: 2, same: 2 }, list: [1, 2, 3], own: 1 } },
    ],
    [
      "merges lists of named objects in _meta by name",
      { _meta: { steps: [{ a: { x: 1 } }, { b: 1 }] } },
      { _meta: { steps: [{ c: 1 }, { a: { y: 2 } }] } },
      { _meta: { steps: [{ c: 1 }, { a: { x: 1, y: 2 } }, { b: 1 }] } },
    ],
    [
      "replaces a dynamic template of the same name, and keeps its position",
      { dynamic_templates: [{ a: { match: "a*" } }, { b: { match: "b*" } }] },
      { dynamic_templates: [{ c: { match: "c*" } }, { a: { match: "*" } }] },
      {
        dynamic_templates: [{ a: { match: "*" } }, { b: { match: "b*" } }, { c: { match: "c*" } }],
      },
    ],
    [
      "merges the properties of object fields, and replaces other fields",
      {
        properties: { o: { dynamic: "true", properties: { a: keyword } }, f: keyword, g: keyword },
      },
      { properties: { o: { properties: { b: keyword } }, f: { type: "long", index: false } } },
      {
        properties: {
          o: { dynamic: "true", properties: { a: keyword, b: keyword } },
          f: { type: "long", index: false },
          g: keyword,
        },
      },
    ],
    [
      "takes root parameters and metadata fields from the later template",
      { dynamic: "true", _source: { excludes: ["a"] }, date_detection: false },
      { dynamic: "strict", _source: { enabled: true } },
      { dynamic: "strict", _source: { enabled: true }, date_detection: false },
    ],
  ])("%s", (_what, below, above, expected) => {
    expect(runToEnd(overlaid(below, above))).toEqual(expected);
    expect(runToEnd(overlaid(below, {}))).toEqual(below);
    expect(runToEnd(overlaid({}, above))).toEqual(above);
  });

  it.each([
    ["keyword and object", keyword, { properties: { a: keyword } }, "[keyword] and [object]"],
    ["nested and keyword", { type: "nested" }, keyword, "[nested] and [keyword]"],
    ["nested and object", { type: "nested" }, { type: "object" }, "[nested] and [object]"],
  ])("fails if the templates give the same field the types %s", (_label, below, above, types) => {
    const within = (field: object): object => ({ properties: { o: { properties: { f: field } } } });
    expect(() => runToEnd(overlaid(within(below) as never, within(above) as never))).toThrow(
      `templates define field [o.f] with the types ${types}`,
    );
  });
});

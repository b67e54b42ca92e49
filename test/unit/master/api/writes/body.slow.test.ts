/** Request bodies with very long lists and maps. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { stringify } from "yaml";

import { parse, yaml } from "../../../../support/api/parse-body.js";

describe("the YAML parser", () => {
  it.each(["block", "flow"] as const)(
    "reads lists and maps of any length in %s style",
    async (style) => {
      const item = fc.jsonValue({ maxDepth: 1 });
      const list = fc.array(item, { maxLength: 200, size: "max" });
      await fc.assert(
        fc.property(list, (items) => {
          const map = Object.fromEntries(items.map((one, at) => [`k${String(at)}`, one]));
          const value: unknown = JSON.parse(JSON.stringify({ items, map }));
          const text = stringify(value, {
            collectionStyle: style,
            defaultStringType: "QUOTE_DOUBLE",
          });
          expect(parse(text, yaml)).toEqual(value);
        }),
        { seed: 1, numRuns: 20, endOnFailure: true },
      );
    },
  );
});

/** Date formats in mappings are accepted and rejected as in OpenSearch. */
import { describe, expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import {
  mappingOfTemplate,
  parseMapping,
} from "../../../../src/master/state/mappings/requested-mapping.js";
import { recordedDates } from "../../../compatibility/opensearch/recorded-dates.js";

function mappingsWith(format: string): readonly object[] {
  const fields = ["date", "date_nanos", "date_range"].map((type) => ({ type, format }));
  return [{ dynamic_date_formats: [format] }, ...fields.map((d) => ({ properties: { d } }))];
}

describe("the validation of date formats in index mappings", () => {
  const rows = recordedDates("date-formats").map(([text = "", result = ""]) => {
    return [JSON.parse(text) as string, result] as const;
  });

  it.each(rows.filter(([, result]) => result === "ok"))("accepts the date pattern %j", (format) => {
    for (const mapping of mappingsWith(format)) {
      expect(JSON.parse(runToEnd(parseMapping(mapping)))).toEqual(mapping);
    }
  });

  it.each(rows.filter(([, result]) => result !== "ok"))(
    "rejects the date pattern %j",
    (format, result) => {
      for (const mapping of mappingsWith(format)) {
        expect(() => runToEnd(parseMapping(mapping))).toThrow(result.slice(1));
      }
    },
  );

  it("tolerates an invalid format that an earlier release stored in an index template", () => {
    const mapping = { properties: { d: { type: "date", format: "yyyy-MM-ddd" } } };
    expect(runToEnd(mappingOfTemplate(mapping))).toEqual(mapping);
  });
});

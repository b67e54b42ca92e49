/** Times with the name of a region. */
import { expect, it } from "vitest";

import { dateFormatOf } from "../../../../src/common/dates/date-format.js";

it.each([
  ["yyyy-MM-dd VV-HH", "2024-07-01 Europe/Paris-12", "2024-07-01T10:00Z"],
  ["yyyy-MM-dd HH VV", "2024-07-01 12 Etc/GMT+3", "2024-07-01T15:00Z"],
  ["yyyy-MM-dd HH:mmXXX VV", "2024-10-27 02:30+02:00 Europe/Paris", "2024-10-27T00:30Z"],
  ["yyyy-MM-dd HH:mmXXX VV", "2024-10-27 02:30+01:00 Europe/Paris", "2024-10-27T01:30Z"],
  // Java and Node.js disagree on the meaning of such abbreviations.
  ["yyyy-MM-dd HH z", "2024-07-01 12 EST", undefined],
])("the format %s reads %s as %s", (format, text, expected) => {
  expect(dateFormatOf(format)?.parse(text)?.ms).toBe(expected && Date.parse(expected));
});

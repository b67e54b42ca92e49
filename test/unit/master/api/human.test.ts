/** The parameter `human` adds readable forms of sizes and durations. */
import { expect, it } from "vitest";

import { withReadable } from "../../../../src/master/api/rest/human.js";
import { jsonPieces, LazyJson } from "../../../../src/common/rest/lazy-json.js";

it.each([
  ["shows 0 bytes as 0b", { size_in_bytes: 0 }, { size: "0b" }],
  ["shows 1023 bytes as 1023b", { size_in_bytes: 1_023 }, { size: "1023b" }],
  ["shows 1600 bytes as 1.5kb", { size_in_bytes: 1_600 }, { size: "1.5kb" }],
  ["shows 3 TiB as 3tb", { limit_in_bytes: 3 * 2 ** 40 }, { limit: "3tb" }],
  ["shows a duration of 0 ms as 0s", { total_time_in_millis: 0 }, { total_time: "0s" }],
  ["shows a duration of 592 ms as 592ms", { total_time_in_millis: 592 }, { total_time: "592ms" }],
  ["shows 90 minutes as 1.5h", { uptime_in_millis: 5_400_000 }, { uptime: "1.5h" }],
  [
    "shows 2500000 nanoseconds as 2.5ms",
    { running_time_in_nanos: 2_500_000 },
    { running_time: "2.5ms" },
  ],
  [
    "shows a start time as an ISO date",
    { start_time_in_millis: 0 },
    { start_time: "1970-01-01T00:00:00.000Z" },
  ],
  ["shows 2048 bytes as 2kb", { current_max_bytes: 2_048 }, { current_max: "2kb" }],
  [
    "adds no readable form for a string value or a field name without a known unit",
    { usage_nanos: 5, count: 7, limit_in_bytes: "9" },
    {},
  ],
])("?human %s", (_case, given, added) => {
  expect(withReadable(given)).toEqual({ ...given, ...added });
});

it("?human adds readable sizes to objects that are nested in the lists of a streamed response", () => {
  const copies = new LazyJson("[]", [["", { docs: [{ size_in_bytes: 1 }] }]]);
  const text = [...jsonPieces(withReadable(new LazyJson("{}", [["copies", copies]])), false)];
  expect(JSON.parse(text.join(""))).toEqual({
    copies: [{ docs: [{ size: "1b", size_in_bytes: 1 }] }],
  });
});

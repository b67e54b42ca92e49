/** The parameter `human` adds readable forms of sizes and durations. */
import { expect, it } from "vitest";

import { withReadable } from "../../../src/api/rest/human.js";
import { jsonPieces, LazyJson } from "../../../src/api/rest/lazy-json.js";

it.each([
  [{ size_in_bytes: 0 }, { size: "0b" }],
  [{ size_in_bytes: 1_023 }, { size: "1023b" }],
  [{ size_in_bytes: 1_600 }, { size: "1.5kb" }],
  [{ limit_in_bytes: 3 * 2 ** 40 }, { limit: "3tb" }],
  [{ total_time_in_millis: 0 }, { total_time: "0s" }],
  [{ total_time_in_millis: 592 }, { total_time: "592ms" }],
  [{ uptime_in_millis: 5_400_000 }, { uptime: "1.5h" }],
  [{ running_time_in_nanos: 2_500_000 }, { running_time: "2.5ms" }],
  [{ start_time_in_millis: 0 }, { start_time: "1970-01-01T00:00:00.000Z" }],
  [{ current_max_bytes: 2_048 }, { current_max: "2kb" }],
  [{ usage_nanos: 5, count: 7, limit_in_bytes: "9" }, {}],
])("for the response %j, ?human adds the fields %j", (given, added) => {
  expect(withReadable(given)).toEqual({ ...given, ...added });
});

it("?human adds readable fields inside lists and lazily built responses", () => {
  const copies = new LazyJson("[]", [["", { docs: [{ size_in_bytes: 1 }] }]]);
  const text = [...jsonPieces(withReadable(new LazyJson("{}", [["copies", copies]])), false)];
  expect(JSON.parse(text.join(""))).toEqual({
    copies: [{ docs: [{ size: "1b", size_in_bytes: 1 }] }],
  });
});

import { expect, it } from "vitest";

import { filterOfBody } from "../../../../src/node/server/http/source-filter.js";
import { runSliced } from "../../../../src/node/server/requests/sliced.js";

it("a slow _source filter yields to the event loop and returns the right result", async () => {
  const filter = filterOfBody("*7");
  if (typeof filter !== "function") throw new Error("a pattern gives a filter");
  const source = JSON.stringify({ list: Array.from({ length: 99 }, (_, at) => ({ [at]: at })) });
  let nowMs = 0;
  const events: string[] = [];
  setImmediate(() => events.push("other work"));
  const text = await runSliced(filter(source), { monotonicMs: () => (nowMs += 1) });
  expect(events).toEqual(["other work"]);
  expect(text).toMatch(/^\{"list":\[\{"7":7\},\{"17":17\},.*\{"97":97\}\]\}$/);
});

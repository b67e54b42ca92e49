/** The statistics of data streams on a node. e2e/node-opensearch compares the timestamps. */
import { Readable } from "node:stream";

import { expect, it } from "vitest";

import { plainCaller } from "../../../../src/common/security/access/callers.js";
import { streamStatsRoute } from "../../../../src/node/server/http/stream-stats-route.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const stats = {
  _shards: { failed: 0 },
  data_streams: [{ data_stream: "logs", maximum_timestamp: 0 }],
};
const open = {
  ...{ name: "open", state: "open", format: 2, shardsCount: 1, settings: { custom: {} } },
  stream: { name: "logs", timestampField: "time" },
};
const indices = new Map([
  ["open", open],
  ["closed", { ...open, name: "closed", state: "closed" }],
  ["blocked", { ...open, name: "blocked", settings: { custom: { "index.blocks.read": "true" } } }],
]);

it.each([
  ["reader", ["open"]],
  ["node", []],
] as const)("for the role %s, it searches %j and counts the failures", async (role, expected) => {
  const searched: string[] = [];
  const searchShard = ({ indexName }: { indexName: string }): Promise<object> => {
    searched.push(indexName);
    return Promise.resolve({ result: "unavailable", reason: "no primary" });
  };
  const response = Object.assign(Readable.from([JSON.stringify(stats)]), { statusCode: 200 });
  const getFromMaster = (): Promise<object> => Promise.resolve(response);
  const view = { indices, settings: {}, indexNamesOf: () => [...indices.keys()] };
  const { text } = await streamStatsRoute.respond(
    { index: "", query: {}, caller: plainCaller([role]), getFromMaster } as never,
    {
      view,
      names: { has: () => true },
      router: { searchShard },
      budget: new MemoryBudget(),
      clock: new VirtualClock(),
    } as never,
  );
  expect(searched).toEqual(expected);
  expect(JSON.parse(text)).toEqual({ ...stats, _shards: { failed: expected.length } });
});

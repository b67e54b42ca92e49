/** The open streams of a connection against a Map that does the same. */
import { expect, it } from "vitest";

import { createRandom } from "../../../../../src/common/base/random.js";
import { OpenStreams } from "../../../../../src/common/net/http2/endpoint.js";

it("the table of open streams behaves like a Map under random additions and deletions", () => {
  const random = createRandom(2);
  const streams = new OpenStreams<{ readonly id: number }>();
  const map = new Map<number, { readonly id: number }>();
  for (let id = 1; id < 2_000; id += 2) {
    const stream = { id };
    streams.add(stream);
    map.set(id, stream);
    while (random.below(10) < map.size) {
      const some = id - random.below(20);
      streams.delete(some);
      map.delete(some);
      expect(streams.get(some)).toBeUndefined();
    }
    expect(streams.size).toBe(map.size);
    expect(streams.all()).toEqual([...map.values()]);
    for (const open of map.keys()) expect(streams.get(open)).toBe(map.get(open));
  }
  expect(() => {
    streams.add({ id: 1 });
  }).toThrow("stream IDs must increase");
});

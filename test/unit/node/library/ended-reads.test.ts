/** A read that has ended no longer counts toward the memory of its node. */
import { expect, it } from "vitest";

import { Router } from "../../../../src/node/library/routing/router.js";
import { collectGarbage } from "../../../support/garbage.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

it.each([3, 30])(
  "a rejected read of %d IDs keeps no document for its other calls",
  async (count) => {
    const bodies: WeakRef<object>[] = [];
    const waiting: (() => void)[] = [];
    const call = (_address: string, _method: string, { ids }: { ids: string[] }): Promise<object> =>
      new Promise((resolve) => {
        waiting.push(() => {
          const body = new Uint8Array(1);
          bodies.push(new WeakRef(body));
          resolve({ ids_count: 1, documents: [{ id: ids[0], body }] });
        });
      });
    const route = {
      uuid: "u",
      shardsCount: 4,
      primaryOf: () => ({ nodeId: "n1", address: "n1:1" }),
    };
    const deps = {
      routing: { find: () => route },
      links: { call },
      clock: new VirtualClock(),
      stopping: new AbortController().signal,
      engine: { kind: "memory-1" },
    };
    const onBytes = (): void => {
      if (bodies.length > 1) throw new Error("no memory");
    };
    const ids = Array.from({ length: count }, (_, at) => String(at));
    const ended = new Router(deps as never, "p", 1).read("books", ids, { onBytes }).catch(String);
    while (bodies.length < 2) {
      await collectGarbage();
      waiting.shift()?.();
    }
    expect(await ended).toBe("Error: no memory");
    await collectGarbage();
    expect(bodies.map((body) => body.deref())).toEqual([undefined, undefined]);
    expect(waiting).not.toEqual([]);
  },
);

/** The version of a deleted document, and primaries that do not know external versions. */
import { expect, it } from "vitest";

import type { Operation } from "../../../../src/node/library/documents.js";
import { outcomeOf } from "../../../../src/node/library/routing/shard-writer.js";
import { ScriptedShard } from "../../../support/node-library/scripted-shard.js";

const versioned = (action: Operation["action"], value: number): Operation => ({
  ...{ action, id: "a", source: Buffer.from("x") },
  version: { type: "external", value },
});

it.each([0, 2 ** 53 - 1])(
  "a deletion keeps version %d for 60 s, also after a failover",
  async (value) => {
    const shard = await ScriptedShard.open(2, { logBytesMax: 0 });
    const { clock } = shard.cluster;
    await shard.write([versioned("delete", value)]);
    const endMs = clock.monotonicMs() + 60_000;
    await shard.fill(0, 20);
    shard.primary.crash("power");
    await clock.advance(endMs - clock.monotonicMs());
    expect(await shard.write([versioned("index", value)])).toMatchObject([
      { result: "conflict", version: value },
    ]);
  },
);

it("an invalid version, or one for another action, is rejected", async () => {
  const shard = await ScriptedShard.open(1, {});
  const operations = [
    versioned("index", -1),
    versioned("index", 2 ** 53),
    versioned("create", 1),
    versioned("update", 1),
  ];
  const outcomes = await shard.write(operations);
  expect(outcomes.map(({ result }) => result)).toEqual(operations.map(() => "invalid"));
});

it("the rejection by a primary of release 0.7 is a failure that a client can repeat", () => {
  const numbers = { sequence: 0, term: 0, version: 0 };
  const rejection = { result: "invalid", error_type: "", reason: "unknown action: index_above" };
  expect(outcomeOf({ ...numbers, ...rejection })).toMatchObject({ result: "unavailable" });
});

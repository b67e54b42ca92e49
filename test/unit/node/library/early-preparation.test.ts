import { expect, it } from "vitest";

import type { Engine, Prepare, PreparedSources } from "../../../../src/node/library/engine.js";
import { EarlyPreparation } from "../../../../src/node/library/replication/early-preparation.js";
import { nodeClock as clock } from "../../../../src/node/library/async.js";

const index = { name: "books", uuid: "u" };
const operations = ["index", "delete", "update", "create"].map((action) => ({
  action,
  id: action,
  source: Buffer.from(action),
}));

/** Each call has the next rules, and fails without any. Returns the bodies for rules `b`. */
async function bodiesAfter(...allRules: readonly string[]): Promise<(string | undefined)[]> {
  const later = [...allRules];
  const prepareAll: Engine["prepareAll"] = (_, sources): Promise<PreparedSources> => {
    const rules = later.shift();
    if (rules === "error") throw new Error("the engine has a bug");
    if (rules === undefined) return Promise.reject(new Error("a thread has failed"));
    const bodies = sources.map((source) => Buffer.concat([source, Buffer.from(` ${rules}`)]));
    return Promise.resolve({ rules, results: bodies.map((body) => ({ kind: "body", body })) });
  };
  const early = new EarlyPreparation(
    { engine: { prepareAll } as Engine, clock },
    index,
    operations,
  );
  const results = await early.resultsFor(index, { rules: "b" } as Prepare);
  return results.map((one) =>
    one?.kind === "body" ? Buffer.from(one.body).toString() : undefined,
  );
}

it("only whole documents are prepared early, and again if the rules have changed", async () => {
  const expected = ["index b", undefined, undefined, "create b"];
  expect([await bodiesAfter("b"), await bodiesAfter("a", "b")]).toEqual([expected, expected]);
});

it("after a failure, or with other rules again, the batch prepares the documents", async () => {
  expect([await bodiesAfter(), await bodiesAfter("a"), await bodiesAfter("a", "c")]).toEqual([
    [],
    [],
    [],
  ]);
});

it("an engine that throws at once fails no write", async () => {
  expect([await bodiesAfter("error"), await bodiesAfter("a", "error")]).toEqual([[], []]);
});

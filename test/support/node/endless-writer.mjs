/**
 * A program that writes to a SQLite store until a test kills it. Its arguments are the folder and
 * the format. Each round replaces all 50 documents, and then prints the number of the round. In
 * format 2, rebuilds run all the time.
 * The store saves that number as its `progress`, so a restarted program continues from there.
 */
import { emptyRules } from "../../../src/node/search/fields/index-rules.js";
import { createSqliteEngine } from "../../../src/node/server/sqlite/engine.js";
import { tinyBlocks } from "./tiny-blocks.js";

const format = Number(process.argv[3]);
const rules = { ...emptyRules, format, createdFormat: format };
const index = () => ({ name: "books", uuid: "books" });
const engine = createSqliteEngine({
  rulesOf: () => Promise.resolve(rules),
  blockSizes: tinyBlocks,
});
const prepare = await engine.preparerOf(index());
const store = await engine.open(process.argv[2], undefined, { format, index });
for (let round = Number(await store.progress()) + 1; ; round++) {
  const source = Buffer.from(JSON.stringify({ text: `round${round} ${"word ".repeat(100)}` }));
  // `prepare` converts JSON into the stored format. All documents share this body.
  const { body } = prepare({ id: "any", source, mergeInto: undefined });
  const fields = { sequence: round, term: 1, version: round, body };
  await store.apply({
    log: [{ position: round, requestId: String(round), bytes: source }],
    removedIds: [],
    documents: Array.from({ length: 50 }, (_, id) => ({ id: String(id), ...fields })),
    progress: String(round),
  });
  process.stdout.write(`${round}\n`);
}

import { afterAll } from "vitest";
import { emptyRules, type IndexRules } from "../../../src/node/search/fields/index-rules.js";
import { createSqliteEngine } from "../../../src/node/server/sqlite/engine.js";
import { tinyBlocks } from "../../support/node/tiny-blocks.js";
import { engineSuite } from "./engine.suite.js";

const rulesOf = (): Promise<IndexRules> => Promise.resolve(emptyRules);
const engine = createSqliteEngine({ rulesOf });
const sealing = createSqliteEngine({ rulesOf, blockSizes: tinyBlocks });
const oldRules = { ...emptyRules, format: 1, createdFormat: 1 };
const old = createSqliteEngine({ rulesOf: () => Promise.resolve(oldRules) });
const oldContext = { format: 1, index: () => ({ name: "books", uuid: "books-uuid" }) };
afterAll(() => Promise.all([engine, sealing, old].map((one) => one.stop())));

engineSuite("SQLite", () => engine);
engineSuite("SQLite with tiny blocks", () => sealing);
engineSuite("SQLite after a start without files", () => ({
  ...engine,
  async open(folder) {
    const store = engine.openEmpty(folder);
    await store.createFiles();
    return store;
  },
}));
engineSuite("SQLite in format 1", () => ({
  ...old,
  open: (folder) => old.open(folder, undefined, oldContext),
}));
engineSuite("SQLite during a conversion", () => ({
  ...old,
  async open(folder) {
    const store = await old.open(folder, undefined, oldContext);
    // A test can close the store before the conversion ends.
    store.convert().catch(() => undefined);
    return store;
  },
}));

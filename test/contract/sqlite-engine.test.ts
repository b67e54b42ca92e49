import { afterAll } from "vitest";
import { createSqliteEngine } from "../../src/sqlite-node/sqlite/engine.js";
import { engineSuite } from "./engine.suite.js";

const engine = createSqliteEngine({ mappingOf: () => Promise.resolve({}) });
afterAll(() => engine.stop());

engineSuite("SQLite", () => engine);

import { rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { afterAll, expect, it } from "vitest";

import type { Engine } from "../../../src/node-library/engine.js";
import { diskFiles } from "../../../src/node-library/files.js";
import { engineSuite } from "../../contract/engine.suite.js";
import {
  createExampleProject,
  examplePrograms,
} from "../../support/node-library/example-programs.js";
import { createMemoryEngine } from "../../support/node-library/memory-engine.js";

const project = createExampleProject();

afterAll(() => {
  rmSync(project, { recursive: true });
});

engineSuite("the simulator's in-memory engine", () =>
  createMemoryEngine({ files: diskFiles, stores: [] }),
);

engineSuite("the documentation's example engine", () => {
  const load = createRequire(join(project, "node.mjs"));
  return (load("./engine.mjs") as { readonly engine: Engine }).engine;
});

it("the example storage engine in the documentation has fewer than 100 lines", () => {
  expect(examplePrograms().engine.split("\n").length).toBeLessThan(100);
});

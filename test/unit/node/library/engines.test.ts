import { rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

import { afterAll, expect, it } from "vitest";

import type { Engine } from "../../../../src/node/library/engine.js";
import { diskFiles } from "../../../../src/node/library/files.js";
import { engineSuite } from "../../../integration/contract/engine.suite.js";
import {
  createExampleProject,
  examplePrograms,
  examplePages,
} from "../../../support/node-library/example-programs.js";
import { createMemoryEngine } from "../../../support/node-library/memory-engine.js";

engineSuite("the simulator's in-memory engine", () =>
  createMemoryEngine({ files: diskFiles, stores: [] }),
);

for (const [name, page] of examplePages) {
  const project = createExampleProject(page);
  afterAll(() => {
    rmSync(project, { recursive: true });
  });
  engineSuite(`the example engine of ${name}`, () => {
    const load = createRequire(join(project, "node.mjs"));
    return (load("./engine.mjs") as { readonly engine: Engine }).engine;
  });
}

it("the example storage engine in the documentation has fewer than 100 lines", () => {
  expect(examplePrograms().engine.split("\n").length).toBeLessThan(100);
});

/** Extracts the two example programs of docs/data-node-library.md, so that tests can run them. */
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { assertDefined } from "../../../src/common/base/assert.js";

const repositoryRoot = join(import.meta.dirname, "../../..");

const currentPage = "docs/data-node-library.md";

/** The programs of a release must keep working without a change. */
export const examplePages: readonly (readonly [name: string, path: string])[] = [
  ["the documentation", currentPage],
  ["release 0.6", "test/fixtures/4c044e7/example-programs.txt"],
];

/** Returns the page's first two `js` blocks: a storage engine, and a data node that uses it. */
export function examplePrograms(path: string = currentPage): {
  readonly engine: string;
  readonly node: string;
} {
  const page = readFileSync(join(repositoryRoot, path), "utf8");
  const [engine, node] = [...page.matchAll(/^```js\n(.*?)^```$/gms)].map(([, text]) => text);
  return { engine: assertDefined(engine, "an engine"), node: assertDefined(node, "a node") };
}

/** Returns a new folder with `engine.mjs`, `node.mjs`, and a link to this repository's package. */
export function createExampleProject(page: string = currentPage): string {
  const folder = mkdtempSync(join(tmpdir(), "library-"));
  mkdirSync(join(folder, "node_modules"));
  symlinkSync(repositoryRoot, join(folder, "node_modules/quidditch-master"));
  for (const [name, text] of Object.entries(examplePrograms(page))) {
    writeFileSync(join(folder, `${name}.mjs`), text);
  }
  return folder;
}

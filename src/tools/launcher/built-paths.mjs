/**
 * Paths in dist/. A module has the same depth there as in src/, so that its relative paths to
 * proto/, package.json and its worker threads are valid in both.
 */
import { readFileSync } from "node:fs";
import { relative } from "node:path";

/** Operators start these programs as `node dist/NAME.js`, so their names must not change. */
const releasedNames = {
  "master/main": "main",
  "node/server/main": "sqlite-node/main",
  "node/devnode/main": "devnode/main",
};

/**
 * Returns the path in dist/ for a path in src/, both without an extension. `node/` gets another
 * name, because the packages and the image keep Node.js in the file `dist/node`.
 */
export function builtPathOf(source) {
  return releasedNames[source] ?? source.replace(/^node\//, "data-node/");
}

/** An esbuild plugin that replaces `import.meta.url` with the code `urlCodeOf(builtFile)`. */
export function moduleUrls(sources, urlCodeOf) {
  return {
    name: "module-urls",
    setup({ onLoad }) {
      onLoad({ filter: /\/src\/.*\.ts$/ }, ({ path }) => {
        const file = `${builtPathOf(relative(sources, path).replace(/\.ts$/, ""))}.js`;
        const contents = readFileSync(path, "utf8").replaceAll("import.meta.url", urlCodeOf(file));
        return { contents, loader: "ts" };
      });
    },
  };
}

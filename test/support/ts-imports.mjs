/**
 * Lets Node run the `.ts` files of the project without a build. Node removes the types, and this
 * module resolves relative imports of `.js` files to the `.ts` files. For programs in `test/` that
 * run without vitest: `npx node --import ./test/support/ts-imports.mjs FILE.ts`.
 */
import { existsSync } from "node:fs";
import { enableCompileCache, registerHooks } from "node:module";
import { fileURLToPath } from "node:url";

// Caches each unchanged file without its types, which saves about a second per process.
enableCompileCache(fileURLToPath(new URL("../../node_modules/.cache/node", import.meta.url)));

registerHooks({
  resolve(specifier, context, nextResolve) {
    const isLocalJs = /^\.{1,2}\/.*\.js$/.test(specifier) || /^file:.*\.js$/.test(specifier);
    if (isLocalJs) {
      const tsUrl = new URL(specifier.replace(/\.js$/, ".ts"), context.parentURL);
      if (existsSync(tsUrl)) return nextResolve(tsUrl.href, context);
    }
    return nextResolve(specifier, context);
  },
});

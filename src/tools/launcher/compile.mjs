/**
 * Stores the V8 code cache of bundles. V8 accepts it only in a process with the flags of this one.
 *
 * Usage: node FLAG... src/tools/launcher/compile.mjs BUNDLE...
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import { Script } from "node:vm";

import { keepCode } from "./run-bundle.cjs";

for (const path of process.argv.slice(2)) keepCode(path, new Script(readFileSync(path, "latin1")));

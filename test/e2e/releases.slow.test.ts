/** Programs that were written against a release still find every name that it offered. */
import { readdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import { type ProbedBuild, startBuild } from "../compatibility/releases/probes.js";
import { masterProgram } from "../support/processes.js";

const folder = new URL("../compatibility/releases/recorded/", import.meta.url);

/** Results of release 0.2 that release 0.4 replaced with those of OpenSearch. Both cannot hold. */
const replaced: readonly (readonly [probe: RegExp, name: RegExp])[] = [
  // A state that is filtered by index has no templates.
  [/^GET \/_cluster\/state\/_all\/logs$/, /^metadata\.(\w+_template|templates\.x)/],
  // An index without a matching setting is omitted.
  [/^GET (\/logs)?\/_settings\/x$/, /^logs/],
  // These requests get an error.
  [/ \/_nodes(\/_all)?\/stats\/_all\/_all$| \/_snapshot\/_all\/_all$| \/_data_stream\/x$/, /./],
];

function isReplaced(file: string, probe: string, name: string): boolean {
  return file === "5eabc74.txt" && replaced.some((one) => one[0].test(probe) && one[1].test(name));
}

let build: ProbedBuild;
const results = new Map<string, ReadonlySet<string>>();

beforeAll(async () => {
  build = await startBuild(dirname(masterProgram));
}, 60_000);

afterAll(() => build.close());

it.each(readdirSync(folder))(
  "the current build still supports the public API of an earlier release (fixture file %s)",
  async (file) => {
    const lines = readFileSync(new URL(file, folder), "utf8").trimEnd().split("\n");
    expect(lines.length).toBeGreaterThan(20);
    const missing: string[] = [];
    for (const line of lines) {
      const [probe = "", names = ""] = line.split("\t");
      const found = results.get(probe) ?? new Set(await build.namesOf(probe));
      results.set(probe, found);
      const gone = names
        .split(" ")
        .filter((name) => !found.has(name) && !isReplaced(file, probe, name));
      if (gone.length > 0) missing.push(`${probe}: ${gone.join(" ")}`);
    }
    expect(missing).toEqual([]);
  },
  120_000,
);

/**
 * Records the names that a release offers in `recorded/COMMIT.txt`: on each line a probe, a tab,
 * and its names.
 *
 *   npx node --import ./test/support/ts-imports.mjs test/compatibility/releases/record.ts COMMIT [FOLDER_OF_THE_BUILD]
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { assertDefined } from "../../../src/common/base/assert.js";
import { builtCheckout } from "../upgrade/build.js";
import { type ProbedBuild, startBuild } from "./probes.js";

const commands = `status, member list, member add, member remove, member replace, member transfer,
  upgrade check, node list, node drain, node restart, node replace, node intents, shard explain,
  shard moves, shard move, plan apply, settings get, settings set, index create, index list,
  index delete, wal inspect, cluster revive, cluster move, backup create, backup restore, tls issue,
  token create, node rollout, node remove, index adopt, index discard, index undelete,
  shard allocate-stale-primary, shard allocate-empty-primary`.split(/,\s+/);
const jsonCommands = `status, member list, upgrade check, node list, node intents, shard moves,
  node safe-to-restart n1, shard explain logs 0, shard recoveries, settings get, index list,
  index show logs, token list`.split(/,\s+/);
/** Release 0.1 has no `/_openapi.json`. */
const firstPaths = ["/health", "/ready", "/livez", "/metrics", "/_openapi.json"];
const pathParts: Readonly<Record<string, string>> = {
  ...{ index: "logs", indices: "logs", name: "x", alias: "x", fields: "x" },
};

const commit = assertDefined(process.argv[2], "a commit");
const scratch = mkdtempSync(join(tmpdir(), "quidditch-release-"));
try {
  const build = await startBuild(join(builtCheckout(process.argv[3] ?? commit, scratch), "dist"));
  try {
    const lines: string[] = [];
    for (const probe of await probesOf(build)) {
      const names = await build.namesOf(probe);
      if (names.length > 0) lines.push(`${probe}\t${names.join(" ")}\n`);
    }
    writeFileSync(new URL(`recorded/${commit}.txt`, import.meta.url), lines.join(""));
  } finally {
    await build.close();
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

async function probesOf({ url }: ProbedBuild): Promise<readonly string[]> {
  const document = await (await fetch(`${url}/_openapi.json`)).text();
  const { paths = {} } = (document.startsWith("{") ? JSON.parse(document) : {}) as {
    readonly paths?: Record<string, object>;
  };
  const readPaths = Object.entries(paths)
    .filter(([path, methods]) => "get" in methods && !/hot_?threads/.test(path))
    .map(([path]) => path.replace(/\{(\w+)\}/g, (_, name: string) => pathParts[name] ?? "_all"));
  const probes = [
    ...["master --help", "devnode --help", "node --help"],
    ...commands.map((command) => `admin ${command} --help`),
    ...jsonCommands.map((command) => `admin ${command} --json`),
  ];
  for (const path of new Set([...firstPaths, ...readPaths])) {
    const isTable = path.startsWith("/_cat/");
    probes.push(`HEAD ${path}`, `GET ${path}${isTable ? "?format=json" : ""}`);
    if (!isTable || path.split("/").length > 3) continue;
    const help = await (await fetch(`${url}${path}?help`)).text();
    // Each line has the name of a column, its short names, and a description.
    const names = help.split("\n").flatMap((line) => line.split("|", 2).join().split(","));
    const columns = names.map((name) => name.trim()).filter((name) => /^[\w.]+$/.test(name));
    probes.push(`GET ${path}?format=json&h=${columns.join(",")}`);
  }
  return probes;
}

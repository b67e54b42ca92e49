/** Runs a master and a data node from their sources, with one mutant at a time. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { ProcessCluster } from "../../support/process-cluster.js";
import { mutants, type TokenMutant } from "./mutants.js";
import { sendRandomRequests } from "./random-requests.js";
import { checkOwners, checkReader, checkShipper, checkWriter } from "./rights.js";
import { walkRoutes } from "./route-walk.js";
import { Scene } from "./scene.js";

const root = join(import.meta.dirname, "../../..");
const checks: Record<TokenMutant["foundBy"], (scene: Scene) => Promise<void>> = {
  reader: checkReader,
  shipper: checkShipper,
  writer: checkWriter,
  owners: checkOwners,
  routes: (scene) => walkRoutes(scene, "reader"),
  random: (scene) => sendRandomRequests(scene, 1, 200),
};

async function sceneWith(mutantName: string): Promise<Scene> {
  const cluster = await ProcessCluster.create(1);
  onTestFinished(() => cluster.close());
  const programOf = (folder: string): string => {
    const file = join(cluster.directory, folder.replace("/", "-"));
    const imports = `--import ${root}/test/support/ts-imports.mjs --import ${import.meta.dirname}/apply-mutant.ts`;
    const command = `exec ${globalThis.process.execPath} ${imports} ${root}/src/${folder}/main.ts "$@"`;
    writeFileSync(file, `#!/bin/sh\nMUTANT=${mutantName} ${command}\n`, { mode: 0o755 });
    return file;
  };
  cluster.master(0).program = programOf("master");
  cluster.nodeProgram = programOf("node/server");
  cluster.startAll();
  await cluster.startNodes(1);
  const scene = new Scene(cluster);
  await scene.prepare();
  return scene;
}

it("all checks pass without a mutant", { timeout: 240_000 }, async () => {
  const scene = await sceneWith("none");
  for (const check of Object.values(checks)) await expect(check(scene)).resolves.toBeUndefined();
});

it.for(mutants)("$foundBy finds $name", { timeout: 240_000 }, async ({ name, foundBy }) => {
  const scene = await sceneWith(name);
  await expect(checks[foundBy](scene)).rejects.toThrow(/expected/);
});

/** Runs the power failures with the real library of release 0.7, and with the devnode. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { afterAll, beforeAll, expect, it } from "vitest";

import { sourceCheckout } from "../../compatibility/upgrade/build.js";
import { hostDevnode } from "../devnode-host.js";
import { hostLibraryNode, type NodeHost } from "../library-host.js";
import { simulatePowerFailures } from "./bad-days.js";

const seedsCount = 4;
const scratch = mkdtempSync(join(tmpdir(), "quidditch-older-nodes-"));
let hostOlderNode: NodeHost;

beforeAll(async () => {
  const file = join(sourceCheckout("01c9ae8a9", scratch), "test/sim/library-host.ts");
  const older = (await import(pathToFileURL(file).href)) as { hostLibraryNode: NodeHost };
  hostOlderNode = older.hostLibraryNode;
});

afterAll(() => {
  rmSync(scratch, { recursive: true });
});

it.each<[string, NodeHost]>([
  ["nodes of 0.7", (deps) => hostOlderNode(deps)],
  ["nodes of 0.7 and 0.8", (deps) => (deps.number % 2 ? hostOlderNode : hostLibraryNode)(deps)],
  ["devnodes", hostDevnode],
])("starts each shard after a power failure, with %s", async (name, hostNode) => {
  for (let at = 0; at < seedsCount; at += 1) {
    const seed = 100 * name.length + at;
    const { violation } = await simulatePowerFailures(seed, { hostNode });
    expect(violation, `seed ${seed}`).toBeUndefined();
  }
});

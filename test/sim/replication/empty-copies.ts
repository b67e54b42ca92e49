/** Copies without a store in the mode `documents`: their invariant, and faults in a first write. */
import { join } from "node:path";

import type { Random } from "../../../src/common/base/random.js";
import type { Router } from "../../../src/node/library/routing/router.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import { storeFile } from "../../support/node-library/memory-engine.js";
import { between, pick } from "../seeded.js";
import { indexName as name, type Scene } from "./scene.js";

const faults = ["power", "process", "full disk"] as const;
const settleMsMax = 300_000;

export const requiredOfEmptyCopies: readonly string[] = faults.map(
  (kind) => `first write: ${kind}`,
);

/** From the next start of the node, each entry requires a durable store and a record of it. */
export function checkStoreRecords({ findings }: Scene, node: LibraryNode): void {
  node.onBatch = (_store, { log, documents }, folder) => {
    const isRemoved = node.copies.some(
      (one) => one.removed && join(one.folder, "store") === folder,
    );
    if (log.length + documents.length === 0 || isRemoved) return;
    const record = node.files.peekDurable(join(folder, "../shard.json"));
    const hasStore = node.files.peekDurable(join(folder, storeFile)) !== undefined;
    findings.expect(
      hasStore && record?.includes("hasStore") === false,
      "store record",
      () => `${node.nodeId} writes to ${folder} before its record has the store`,
    );
  };
}

/** A new index survives a power loss, and then a fault during the creation of each store. */
export async function runFirstWrites(scene: Scene, random: Random, router: Router): Promise<void> {
  await Promise.all(scene.nodes.map((node) => runFault(scene, node, "power")));
  await settle(scene);
  const acknowledged: string[] = [];
  for (const id of ["a", "b", "c", "d", "e"]) {
    const running: Promise<void>[] = [];
    for (const node of scene.nodes) {
      node.onCreatingFiles = () => {
        node.onCreatingFiles = undefined;
        const kind = pick(random, faults);
        scene.coverage.count(`first write: ${kind}`);
        const delayMs = between(random, 0, 5 * scene.config.diskMsMax);
        running.push(scene.wait(delayMs).then(() => runFault(scene, node, kind)));
      };
    }
    const [outcome] = await router.write(name, [{ action: "index", id, source: Buffer.from(id) }]);
    if (outcome?.result === "created") acknowledged.push(id);
    for (const node of scene.nodes) node.onCreatingFiles = undefined;
    await Promise.all(running);
    await settle(scene);
  }
  const results = (await router.read(name, acknowledged)).map(({ result }) => result);
  const hasAll = results.every((result) => result === "found");
  scene.findings.expect(hasAll, "first write", () => `the documents are ${results.join(", ")}`);
}

async function runFault(
  scene: Scene,
  node: LibraryNode,
  kind: (typeof faults)[number],
): Promise<void> {
  scene.note(`${node.nodeId} has a fault: ${kind}`);
  if (kind === "full disk") node.isDiskFull = true;
  else node.crash(kind);
  await scene.wait(500);
  node.isDiskFull = false;
  scene.start(node);
}

async function settle(scene: Scene): Promise<void> {
  const endMs = scene.nowMs + settleMsMax;
  do await scene.wait(5000);
  while (!scene.cluster.isComplete(name) && scene.nowMs < endMs);
  scene.findings.expect(scene.cluster.isComplete(name), "first write", () => "a copy is lost");
}

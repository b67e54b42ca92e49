/** Runs `quidditch-devnode` on the network of a simulation with several masters. */
import { ShardRegistry } from "../../src/node/devnode/shard-registry.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import { MemoryFiles } from "../support/devnode/memory-files.js";
import { createSimulatedNode, dataDirectory } from "../support/devnode/simulated-node.js";
import type { LeftCopy } from "./left-copy.js";
import type { HostDeps, HostedNode } from "./library-host.js";
import { exponential } from "./seeded.js";

const syncMeanMs = 2;

export function hostDevnode({ number, ...deps }: HostDeps): HostedNode {
  const { clock, random } = deps;
  const files = new MemoryFiles({ clock, random, syncMs: () => exponential(random, syncMeanMs) });
  const [nodeId, address] = [`n${number}`, `10.1.0.${number}:9303`];
  const prepare = async (copies: readonly LeftCopy[]): Promise<void> => {
    const registry = await ShardRegistry.open(files.mount(), dataDirectory, silentLogger);
    for (const { record, documents } of copies) {
      const copy = await registry.create(record, "empty");
      await Promise.all(documents.map((document) => copy.documents.put(document)));
    }
    await registry.close();
  };
  return { node: createSimulatedNode({ ...deps, nodeId, address, files }), prepare };
}

/** Runs a node of the library on the network of a simulation with several masters. */
import type { Clock } from "../../src/common/base/clock.js";
import type { Random } from "../../src/common/base/random.js";
import { defaultTuning } from "../../src/node/library/replication/limits.js";
import { encodeEntry, wireDocument } from "../../src/node/library/replication/messages.js";
import { StoredCopies } from "../../src/node/library/replication/stored-copies.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import type { DevNodeCluster } from "../support/devnode/dev-node-cluster.js";
import type { MemoryFiles } from "../support/devnode/memory-files.js";
import type { NodeNetwork } from "../support/devnode/node-network.js";
import { dataDirectory, type SimulatedNode } from "../support/devnode/simulated-node.js";
import { createMemoryEngine } from "../support/node-library/memory-engine.js";
import type { LeftCopy } from "./left-copy.js";
import { pick } from "./seeded.js";
import { LibraryMachine } from "./system/library-machine.js";

export interface HostDeps {
  /** Number of the node, from 1. */
  readonly number: number;
  readonly masters: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly network: NodeNetwork;
}

export interface HostedNode {
  readonly node: SimulatedNode;
  /** Writes copies to the disk, before the first start. */
  readonly prepare: (copies: readonly LeftCopy[]) => Promise<void>;
}

export type NodeHost = (deps: HostDeps) => HostedNode;

const diskMsMax = 4;

export function hostLibraryNode({ number, masters, clock, random, network }: HostDeps): HostedNode {
  const surroundings: Pick<DevNodeCluster, "random" | "networkOf" | "nodes" | "disks"> = {
    random,
    networkOf: () => network,
    nodes: new Map<string, SimulatedNode>(),
    disks: new Map<string, MemoryFiles>(),
  };
  // A node takes its ID and its address from its position in `otherNodes`.
  const cluster = { ...surroundings, clock, otherNodes: Array.from({ length: number - 1 }) };
  const tuning = {
    ...defaultTuning,
    repairBytesMax: pick(random, [300, 100_000]),
    logBytesMax: pick(random, [0, 2000, defaultTuning.logBytesMax]),
  };
  const equipment = { diskBytes: 2 ** 40, copyBytes: 0, recoveryMs: 0 };
  const node = new LibraryMachine(
    cluster as DevNodeCluster,
    { tuning, diskMsMax, masters },
    equipment,
  );
  return { node, prepare: (copies) => leaveCopies(node, copies) };
}

async function leaveCopies({ disk }: LibraryMachine, left: readonly LeftCopy[]): Promise<void> {
  const files = disk.files.mount();
  const engine = createMemoryEngine({ files, stores: disk.stores });
  const ignore = (): void => undefined;
  const deps = { files, engine, onAuthority: ignore, onFailed: ignore };
  const copies = new StoredCopies(deps, dataDirectory);
  await files.makeDirectory(dataDirectory);
  await copies.load(silentLogger);
  for (const { record, documents } of left) {
    const { log } = await copies.create(record, "empty");
    for (const { id, body, term } of documents) {
      const start = log.progress.end;
      const document = wireDocument({ id, body, term, sequence: start.sequence, version: 1 });
      const names = { run_id: record.allocationId, request_id: id };
      const entry = { ...names, start, term, time_ms: 1, outcomes: [], documents: [document] };
      await log.exclusively(() => log.change({ entries: [encodeEntry(entry)] }));
    }
  }
  await copies.close();
}

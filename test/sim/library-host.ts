/** Runs a node of the library on the network of a simulation with several masters. */
import { assertDefined } from "../../src/base/assert.js";
import type { Clock } from "../../src/base/clock.js";
import type { Random } from "../../src/base/random.js";
import { isRejection } from "../../src/node-library/call-error.js";
import { defaultTuning } from "../../src/node-library/replication/limits.js";
import { encodeEntry, wireDocument } from "../../src/node-library/replication/messages.js";
import { StoredCopies } from "../../src/node-library/replication/stored-copies.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import type { DevNodeCluster } from "../support/devnode/dev-node-cluster.js";
import type { MemoryFiles } from "../support/devnode/memory-files.js";
import type { NetworkCall, NodeNetwork } from "../support/devnode/node-network.js";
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

const diskMsMax = 4;

export function hostLibraryNode({ number, masters, clock, random, network }: HostDeps): HostedNode {
  const toAnyMaster = withFailover(network, masters);
  const surroundings: Pick<DevNodeCluster, "random" | "networkOf" | "nodes" | "disks"> = {
    random,
    networkOf: () => toAnyMaster,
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
  const node = new LibraryMachine(cluster as DevNodeCluster, { tuning, diskMsMax }, equipment);
  return { node, prepare: (copies) => leaveCopies(node, copies) };
}

/** The node has one address of a master. Behind it, each failed call selects the next master. */
function withFailover(network: NodeNetwork, masters: readonly string[]): NodeNetwork {
  let current = 0;
  const callMaster = async (call: NetworkCall): Promise<object> => {
    const used = current;
    const selectNext = (): void => {
      if (current === used) current = (used + 1) % masters.length;
    };
    call.signal.addEventListener("abort", selectNext);
    try {
      const to = assertDefined(masters[used], "there is a master");
      return await network.callMaster({ ...call, to });
    } catch (error) {
      if (!isRejection(error)) selectNext();
      throw error;
    } finally {
      call.signal.removeEventListener("abort", selectNext);
    }
  };
  return { ...network, callMaster };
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

/** The faults of the mode `documents`. Each one ends without help. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { logAgeMsMin } from "../../../src/node/library/replication/limits.js";
import { primaryOf } from "../../../src/common/model/model.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import type { Fault } from "../plan.js";
import { indexName, type Scene } from "./scene.js";

type Step = Fault<string>;

export interface Requests {
  /** Makes each client send a request at once. */
  readonly burst: () => void;
  readonly write: (action: "index" | "delete", id: string) => Promise<unknown>;
}

export type FaultAction = (scene: Scene, step: Step, requests: Requests) => Promise<unknown>;

const moves: Readonly<Record<string, FaultAction>> = {
  exclude: async (scene, step, { burst }) => {
    const key = "cluster.routing.allocation.exclude._name";
    const { nodeId } = anyNode(scene, step);
    await scene.propose({ kind: "cluster.settings", changes: { [key]: nodeId } });
    scene.traps.set("joined", burst);
    await scene.wait(step.lastsMs);
    await scene.propose({ kind: "cluster.settings", changes: { [key]: null } });
  },
  replicas: (scene, { who }) =>
    scene.propose({
      kind: "index.settings",
      name: indexName,
      patch: { numberOfReplicas: 1 + (who % 2) },
    }),
};

const failures: Readonly<Record<string, FaultAction>> = {
  restart: (scene, step) => restart(scene, anyNode(scene, step), step),
  /** The node returns when no log has the deletion of one of its documents anymore. */
  longAbsence: async (scene, step, { write }) => {
    const lastsMs = logAgeMsMin + 40_000;
    if (scene.nowMs + lastsMs > scene.config.stormMs || scene.nodes.some(({ isUp }) => !isUp))
      return;
    const id = `gone${step.no}`;
    await write("index", id);
    await Promise.all([
      restart(scene, anyNode(scene, step), { ...step, lastsMs }),
      write("delete", id),
    ]);
  },
  restartAll: (scene, step) => Promise.all(scene.nodes.map((node) => restart(scene, node, step))),
  /** The primary stores a batch, and ends before, while or after it sends that batch. */
  restartInWrite: async (scene, step, { burst }) => {
    const node = primaryNode(scene, step);
    const applied = new Promise<void>((resolve) => (node.onApplied = resolve));
    burst();
    await Promise.race([applied, scene.wait(1000)]);
    await scene.wait(step.amount * 2 * (scene.config.diskMsMax + scene.config.delayMsMax));
    await restart(scene, node, step);
  },
  /**
   * Only some replicas get the last writes of a primary. The next primary may end in its resync.
   */
  diverge: async (scene, step, { burst }) => {
    const node = primaryNode(scene, step);
    const others = scene.nodes.filter((_, at) => (step.who >> (4 + at)) % 2 === 0);
    const ways = others.map(({ nodeId }) => `${node.nodeId} ${nodeId}`);
    scene.run("cut", () => cut(scene, ways, 400));
    burst();
    await scene.wait(300);
    if (step.amount < 0.5)
      scene.traps.set("append: STATE_DIVERGED", () => {
        restartSoon(scene, step);
      });
    await restart(scene, node, { ...step, lastsMs: 1000 + step.lastsMs });
  },
  /** Ends the source of a recovery in the middle. */
  interrupt: (scene, step) => {
    const events = ["recovery: snapshot", "recovery: repair", "joined"];
    for (const event of events.filter((_, at) => (step.who >> at) % 2 === 0)) {
      scene.traps.set(event, () => {
        restartSoon(scene, step);
      });
    }
    return Promise.resolve();
  },
  /**
   * Clients still reach the old primary. Often only the reader does, so no write blocks its reads.
   */
  isolate: async (scene, step, { burst }) => {
    const { nodeId } = primaryNode(scene, step);
    const writers = step.amount < 0.7 ? ["c1", "c2", "c3"] : [];
    const others = ["master", ...writers, ...scene.nodes.map((node) => node.nodeId)];
    const ways = others.flatMap((other) => [`${nodeId} ${other}`, `${other} ${nodeId}`]);
    await cut(scene, ways, 6000 + step.lastsMs);
    burst();
  },
  /** The old primary reaches its replicas, but does not learn of its successor. */
  cutFromMasters: (scene, step) => {
    const { nodeId } = primaryNode(scene, step);
    return cut(scene, [`${nodeId} master`, `master ${nodeId}`], 5000 + step.lastsMs);
  },
  cutOneWay: (scene, step) => {
    const to = anyNode(scene, { who: step.who >> 8 });
    return cut(scene, [`${anyNode(scene, step).nodeId} ${to.nodeId}`], step.lastsMs);
  },
  loseResponses: (scene, step) =>
    cut(scene, [`${primaryNode(scene, step).nodeId} c${step.who % 4}`], step.lastsMs),
  /** Messages overtake each other, and can arrive after their sender has restarted. */
  delay: async (scene, { amount, lastsMs }) => {
    const { cluster, config } = scene;
    cluster.networkConditions = { delayMsMax: amount < 0.5 ? 300 : 2500, lostOf1000: 20 };
    await scene.wait(lastsMs);
    cluster.networkConditions = { delayMsMax: config.delayMsMax, lostOf1000: 0 };
  },
  changeLeader: async (scene, { lastsMs }) => {
    const { plane } = scene.cluster;
    if (!plane.leader().isSelf) return;
    plane.setLeading(false);
    await scene.wait(lastsMs);
    plane.setLeading(true);
  },
  slowDisk: async (scene, step) => {
    const node = anyNode(scene, step);
    node.diskMsMax = 1500 * step.amount;
    await scene.wait(step.lastsMs);
    node.diskMsMax = scene.config.diskMsMax;
  },
  /** A call that hangs can still take effect after its copy has failed. */
  hangDisk: async (scene, step, { burst }) => {
    const node = anyNode(scene, step);
    const lastsMs = step.lastsMs + (step.amount < 0.7 ? scene.config.tuning.stallMsMax : 0);
    if (!node.isUp) return;
    node.hangDisk(lastsMs);
    burst();
    await scene.wait(lastsMs);
  },
  fillDisk: async (scene, step) => {
    const node = anyNode(scene, step);
    node.isDiskFull = true;
    await scene.wait(step.lastsMs);
    node.isDiskFull = false;
  },
  eraseDisk: async (scene, step) => {
    if (!mayDestroy(scene)) return;
    const node = anyNode(scene, step);
    node.crash("power");
    node.files.wipe();
    await restart(scene, node, { ...step, lastsMs: step.lastsMs / 4 });
  },
  damage: (scene, step, { burst }) => {
    if (!mayDestroy(scene)) return Promise.resolve();
    for (const store of anyNode(scene, step).stores) store.isDamaged = true;
    burst();
    return Promise.resolve();
  },
};

export const faultActions: Readonly<Record<string, FaultAction>> = { ...moves, ...failures };
export const faultKinds: { readonly all: readonly string[]; readonly calm: readonly string[] } = {
  all: Object.keys(faultActions),
  calm: Object.keys(moves),
};

function anyNode({ nodes }: Scene, { who }: Pick<Step, "who">): LibraryNode {
  return assertDefined(nodes[who % nodes.length], "there is a node");
}

function primaryNode(scene: Scene, step: Step): LibraryNode {
  const { shards } = scene.index;
  const shard = assertDefined(shards[step.who % shards.length], "there is a shard");
  const nodeId = primaryOf(shard)?.nodeId;
  return scene.nodes.find((node) => node.nodeId === nodeId) ?? anyNode(scene, step);
}

async function restart(scene: Scene, node: LibraryNode, { who, lastsMs }: Step): Promise<void> {
  const kind = (who >> 12) % 2 === 0 ? "process" : "power";
  scene.note(`${node.nodeId} crashes (${kind})`);
  node.crash(kind);
  // The leader does not notice a restart that is this fast.
  await scene.wait((who >> 13) % 3 === 0 ? 0 : lastsMs);
  scene.note(`${node.nodeId} starts`);
  scene.start(node);
}

function restartSoon(scene: Scene, step: Step): void {
  const { diskMsMax, delayMsMax } = scene.config;
  runFault(scene, "second restart", async () => {
    await scene.wait(((step.who >> 16) % 8) * 0.5 * (diskMsMax + delayMsMax));
    await restart(scene, primaryNode(scene, step), step);
  });
}

export function runFault(scene: Scene, name: string, fault: () => Promise<unknown>): void {
  if (scene.nowMs < scene.quietUntilMs) return;
  scene.note(`fault: ${name}`);
  scene.coverage.count(`fault: ${name}`);
  scene.faultsCount += 1;
  scene.run(name, async () => {
    await fault();
    scene.faultsCount -= 1;
    scene.lastFaultEndMs = scene.nowMs;
  });
}

export async function cut(scene: Scene, ways: readonly string[], ms: number): Promise<void> {
  for (const way of ways) scene.cluster.cuts.add(way);
  await scene.wait(ms);
  for (const way of ways) scene.cluster.cuts.delete(way);
}

/** No protocol keeps a write whose last copy is destroyed, so other faults pause meanwhile. */
function mayDestroy(scene: Scene): boolean {
  const isCalm = scene.faultsCount === 1 && scene.nowMs - scene.lastFaultEndMs > 3000;
  const isWhole = scene.nodes.every(({ isUp, copies, stores }) => {
    const damagedCount = stores.filter(({ isDamaged }) => isDamaged).length;
    return isUp && copies.every(({ readable }) => readable) && damagedCount === 0;
  });
  const indices = scene.state.indices.sortedValues();
  const isComplete = indices.every(({ name }) => scene.cluster.isComplete(name));
  if (!isCalm || !isWhole || !isComplete) return false;
  scene.coverage.count("copy destroyed");
  scene.quietUntilMs = scene.nowMs + 12_000;
  return true;
}

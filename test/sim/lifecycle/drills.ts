/** Sequences that put one rule for deleting to the test. Afterwards, the index must be deleted. */
import { encodeItems, partName } from "../../../src/node/library/snapshots/chain-format.js";
import { aliasAdd, aliasRemove, indexAliases, indexCreate } from "../../support/state/commands.js";
import { pick, chance } from "../seeded.js";
import { minuteMs, repository } from "../snapshots/config.js";
import type { Rule } from "../snapshots/faulty-store.js";
import { dayMs } from "./config.js";
import type { DrillIndex } from "./drill-index.js";
import { withFullDisks } from "./faults.js";
import { resumeAll, rollOver, setBlock, writeIndexOf } from "./operator.js";
import { backUp, type Stage } from "./stage.js";

type Drills = Readonly<Record<string, (index: DrillIndex, stage: Stage) => Promise<void>>>;

/** The nodes store the changed record of an index within this time. */
const recordDelayMs = 5000;

const ofProtections: Drills = {
  writeIndex: async (index, { scene }) => {
    await index.create({ rollsOver: false });
    index.skipToNextStep();
    await index.untilWait("write_index");
    await rollOver(scene, index.target);
  },
  deleteBlock: async (index, { scene }) => {
    await index.retire();
    await setBlock(scene, index.name, "delete", true);
    await index.untilWait("condition");
    index.skipToNextStep();
    await index.untilWait("delete_block");
    scene.cluster.clock.stall(16 * minuteMs);
    await scene.wait(1000);
    await index.expectFinding("lifecycle_blocked");
    await setBlock(scene, index.name, "delete", false);
  },
  emptyMonth: async (index, { scene }) => {
    await index.create();
    scene.skip(40 * dayMs);
    await index.untilWait("empty");
    await index.fill();
  },
  /** The masters forget a rollover, whose index then dangles on all nodes. */
  forgottenRollover: async (index, stage) => {
    const { scene } = stage;
    await index.create();
    await index.fill();
    const restore = backUp(stage);
    await index.rollOver();
    const name = writeIndexOf(scene, index.target)?.name ?? "";
    await scene.cluster.setReplicas(name, scene.nodes.length - 1);
    await scene.until("the replicas start", () => scene.cluster.isComplete(name));
    await restore();
    await scene.until("the index rolls over again", () => index.record.rollovers);
    await index.fill();
  },
  forgottenBlock: async (index, stage) => {
    const { scene } = stage;
    await index.retire();
    const restore = backUp(stage);
    await setBlock(scene, index.name, "delete", true);
    await scene.wait(recordDelayMs);
    await restore();
    index.expectPaused();
    await resumeAll(scene);
  },
  /** The old retention has ended before the restore, or ends while the deletions are held. */
  forgottenRetention: async (index, stage) => {
    const { scene } = stage;
    const byStateAge = chance(scene.random, 0.5);
    await index.retire({ byStateAge });
    const restore = backUp(stage);
    await index.putPolicy({ byStateAge, keep: "3650d" });
    scene.skip(pick(scene.random, [28 * dayMs, 40 * dayMs]));
    await restore();
    scene.skip(2 * dayMs);
    await index.expectKept(3);
    await index.untilWait("held_deletion");
    await index.expectFinding("deletions_held", index.target);
    const { indices } = await scene.insist("ExplainLifecycle", { indices: [index.name] });
    const deletedAtMs = indices[0]?.timeline.find(({ action }) => action === "delete")?.at_ms ?? 0;
    const isAfterHold = deletedAtMs >= (scene.waitOf(index.name)?.untilMs ?? Infinity);
    scene.findings.expect(isAfterHold, "preview", () => "it omits the held deletion");
    await index.putPolicy({ byStateAge, keep: "3650d" });
    await scene.confirmDeletions();
    await index.expectKept(3);
    await index.putPolicy();
  },
  /** The masters forget that the index has become the write index again. */
  forgottenAlias: async (index, stage) => {
    const { scene } = stage;
    await index.retire();
    const restore = backUp(stage);
    const { name = "" } = writeIndexOf(scene, "app") ?? {};
    await scene.propose(
      indexAliases(aliasRemove(name, "app"), aliasAdd(index.name, "app", { isWriteIndex: true })),
    );
    await scene.wait(recordDelayMs);
    await restore();
    index.expectPaused();
    await resumeAll(scene);
    if (writeIndexOf(scene, "app")?.name === index.name) await rollOver(scene, "app");
  },
  forgottenUndelete: async (index, stage) => {
    const { scene } = stage;
    await index.retire();
    const restore = backUp(stage);
    await index.untilDeleted();
    await scene.insist("UndeleteIndex", { index: index.name });
    await scene.until("the copies start", () => scene.cluster.isComplete(index.name));
    await scene.wait(recordDelayMs);
    await restore();
    index.expectPaused();
    await resumeAll(scene);
  },
  /** An operator replaces an overdue write index without the rollover API. */
  movedAlias: async (index, { scene }) => {
    await index.create();
    scene.skip(40 * dayMs);
    await index.untilWait("empty");
    const next = "app-000002";
    await scene.propose(indexCreate(next, index.record.settings));
    await scene.propose(indexAliases(aliasRemove(index.name, "app"), aliasAdd(next, "app")));
    await scene.insist("UpdateIndexLifecycle", { action: "add", indices: [next], policy: "app" });
    await index.expectKept(3);
  },
  undeletedIndex: async (index, { scene }) => {
    await index.retire();
    await index.untilDeleted();
    await scene.insist("UndeleteIndex", { index: index.name });
    await index.untilWait("paused");
    await index.expectFinding("lifecycle_paused");
    await resumeAll(scene);
  },
  restoredIndex: async (index, { scene }) => {
    await index.retire({ archives: true });
    const snapshot = index.record.lifecycle?.snapshot?.id ?? "";
    await index.untilDeleted();
    await scene.insist("RestoreSnapshot", { repository, snapshot });
    await index.untilWait("paused");
    await resumeAll(scene);
  },
};

const ofLateness: Drills = {
  /** The reverted policy must save the index, and the next mistake needs a new announcement. */
  mistypedAge: async (index, { scene }) => {
    await index.retire();
    await index.putPolicy({ keep: "30m" });
    await index.untilWait("late_deletion");
    await index.expectFinding("late_deletion");
    scene.skip(50 * minuteMs);
    await index.putPolicy();
    const isSaved = index.record.lifecycle?.state === "hot";
    scene.findings.expect(isSaved, "late", () => "the reverted policy does not save the index");
    await index.putPolicy({ keep: "30m" });
  },
  raisedAge: async (index, { scene }) => {
    await index.prove();
    await index.putPolicy({ archives: true, keep: "90d" });
    const isSaved = scene.waitOf(index.name)?.cause === "condition";
    scene.findings.expect(isSaved, "late", () => "the longer retention does not save the index");
  },
  raisedEarlierAge: async (index, { scene }) => {
    await index.retire({ lingers: true });
    index.skipToNextStep();
    await scene.until("the index expires", () => index.record.lifecycle?.state === "cold");
    await scene.wait(200);
    await index.putPolicy({ lingers: true, keep: "90d" });
    await index.expectKept(4);
  },
  barelyOverdue: async (index) => {
    await index.retire();
    await index.putPolicy({ keep: "1438m" });
  },
  /** The second jump skips the hour of the announcement. */
  twoJumps: async (index, { scene }) => {
    await index.retire();
    scene.skip(60 * dayMs);
    await index.untilWait("late_deletion");
    scene.skip(dayMs);
  },
};

const ofProofs: Drills = {
  /** The next policy has no `snapshot` action, but the index has passed one. */
  updateAfterSnapshot: async (index, { scene }) => {
    await index.retire({ archives: true });
    await index.update();
    await index.putPolicy({}, "other");
    const request = { action: "change_policy", indices: [index.name], policy: "other" };
    await scene.insist("UpdateIndexLifecycle", request);
  },
  updateDuringSnapshot: async (index, { scene }) => {
    const rule: Rule = ({ action, key }) => {
      if (action !== "write" || !key.includes("/chains/")) return undefined;
      scene.store.rules.delete(rule);
      return { kind: "slow", until: index.update() };
    };
    scene.store.rules.add(rule);
    await index.retire({ archives: true });
  },
  damagedObject: async (index, { scene: { store, random } }) => {
    await index.retire({ archives: true });
    const keys = [...store.objects.keys()].filter((key) => /\/(chains|snapshots)\//.test(key));
    store.damagedKeys.add(pick(random, keys));
  },
  oldProof: async (index, { scene }) => {
    await index.prove();
    const keys = [...scene.store.objects.keys()].filter((key) => key.includes("/chains/"));
    for (const key of keys) scene.store.damagedKeys.add(key);
    scene.skip(30 * dayMs);
  },
  /** The parts have valid checksums, but no documents. */
  lostDocuments: async (index, { scene: { store } }) => {
    await index.retire({ archives: true });
    for (const key of store.objects.keys()) {
      const isPart = key.includes("/chains/") && key.endsWith(partName(0));
      if (isPart) store.objects.set(key, encodeItems([]));
    }
  },
  /** The primaries receive the block late, and accept a write until then. */
  lateBlock: async (index, { scene, shipper }) => {
    await index.retire({ archives: true });
    for (const node of scene.nodes) node.refusedMethod = "UpdateShard";
    await index.delayProof();
    await scene.wait(3000);
    await shipper.update(index.name);
    for (const node of scene.nodes) node.refusedMethod = undefined;
  },
  liftedBlock: async (index, { scene }) => {
    await index.prove();
    await setBlock(scene, index.name, "write", false);
    await index.update();
    await setBlock(scene, index.name, "write", true);
  },
  /** The deletion of the second snapshot overtakes that of the index. */
  deletedSnapshot: async (index, { scene }) => {
    const request = { repository, names: ["*"] };
    await index.prove();
    await scene.insist("DeleteSnapshots", request);
    scene.beforeDeletion.push(() => scene.insist("DeleteSnapshots", request));
  },
  /** The backup of the masters has a proof, whose snapshot was deleted later. */
  restoredProof: async (index, stage) => {
    const { scene } = stage;
    await index.prove();
    const restore = backUp(stage);
    await scene.insist("DeleteSnapshots", { repository, names: ["*"] });
    await scene.until("the deletion ends", () => scene.state.snapshotJobs.size === 0);
    await restore();
  },
  fullCluster: async (index, { scene }) => {
    await index.retire({ archives: true });
    await index.update();
    await withFullDisks(scene.nodes, async () => {
      await scene.wait(3000);
      await index.untilDeleted();
    });
  },
};

export const drills: Drills = { ...ofProtections, ...ofLateness, ...ofProofs };

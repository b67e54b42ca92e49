/** Drills for marks, chains and restores. Each one begins without faults. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { runSimulatedAdmin } from "../../support/cli/simulated-admin.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import { indexName } from "../replication/scene.js";
import { chance, pick } from "../seeded.js";
import { minuteMs, policyName } from "./config.js";
import type { Rule } from "./faulty-store.js";
import { untilStarted, write } from "./final-check.js";
import {
  beginSnapshot,
  putPolicy,
  restore,
  skipTime,
  takeSnapshot,
  testSnapshot,
  untilIdle,
} from "./operator.js";
import type { Stage } from "./stage.js";
import { logObjectsIn } from "./stored-snapshots.js";

export type Drill = (stage: Stage) => Promise<void>;

export const chainDrills: Readonly<Record<string, Drill>> = {
  damagedChain,
  hangingRepository,
  uncommittedWrite,
  forcedPrimary,
  trimmedLog,
};

/** The test and the restore must name the object, and the next snapshot must not need it. */
async function damagedChain(stage: Stage): Promise<void> {
  const { home, store, random } = stage;
  const { findings } = home;
  await takeSnapshot(stage);
  await write(stage);
  const { head, usedKeys } = await takeSnapshot(stage);
  const key = pick(
    random,
    [...usedKeys].filter((one) => one.includes("/chains/") && !hasSubstitute(stage, one)),
  );
  const repair = damage(stage, key);
  // Only the positions of a missing log object follow from its neighbours.
  const name = store.objects.has(key) ? key : key.replace(/(\/log\/\d+-).*/, "$1");
  const reason = await testSnapshot(home, head.id);
  findings.expect(reason.includes(name), "damage", () => `the test of ${key} says "${reason}"`);
  const site = pick(random, [home, stage.away]);
  const index = await site.until("the restore begins", () =>
    restore(stage, site, { snapshot: head.id }),
  );
  const { failures } = await site.until("the restore ends", async () => {
    const progress = await site.call("GetRestore", { index_uuids: [index.uuid], wait_ms: 5000 });
    return progress?.is_finished === true && progress;
  });
  const isNamed = failures.some((one) => one.reason.includes(name));
  findings.expect(isNamed, "damage", () => `the restore does not name ${key}`);
  const next = await takeSnapshot(stage);
  const needsIt = next.usedKeys.has(key);
  findings.expect(!needsIt, "damage", () => `the next snapshot needs ${key}`);
  repair();
}

/** Damages or removes an object. Returns the function that repairs it. */
export function damage({ home, store, random }: Stage, key: string): () => void {
  const content = assertDefined(store.objects.get(key), "the object exists");
  const isRemoved = chance(random, 0.5);
  home.note(`${key} is ${isRemoved ? "removed" : "damaged"}`);
  if (isRemoved) store.objects.delete(key);
  else store.damagedKeys.add(key);
  return () => {
    store.objects.set(key, content);
    store.damagedKeys.delete(key);
  };
}

/** Late requests leave log objects that overlap. */
function hasSubstitute({ store }: Stage, key: string): boolean {
  const logs = logObjectsIn(store.objects, key.replace(/log\/.*/, ""));
  const own = logs.find((one) => one.key === key);
  return logs.some((one) => own && one !== own && one.first <= own.last && own.first <= one.last);
}

/** Writes, failovers, recoveries and deletions of indices must not wait for the repository. */
async function hangingRepository(stage: Stage): Promise<void> {
  const { home, store, random } = stage;
  const { head } = await takeSnapshot(stage);
  const index = await home.until("the restore begins", () =>
    restore(stage, home, { snapshot: head.id }),
  );
  await beginSnapshot(stage);
  await home.wait(random.below(100));
  const end = Promise.withResolvers<undefined>();
  const rule: Rule = () => ({ kind: "slow", until: end.promise });
  store.rules.add(rule);
  await within(stage, "a write", 2000, () => write(stage));
  await within(stage, "the deletion of an index", 5000, async () => {
    await home.propose({ kind: "index.delete", name: index.name });
    await home.until("the index is gone", () => !home.state.indices.has(index.name));
  });
  const primary = primaryNode(stage);
  await within(stage, "the stop of a node", 5000, () => primary.stop());
  await within(stage, "a failover", 10_000, () => write(stage));
  home.start(primary);
  await untilStarted(stage, home);
  store.rules.delete(rule);
  end.resolve(undefined);
}

async function within(
  { home }: Stage,
  what: string,
  ms: number,
  work: () => Promise<void>,
): Promise<void> {
  const isInTime = await Promise.race([work().then(() => true), home.wait(ms).then(() => false)]);
  home.findings.expect(isInTime, "independence", () => `${what} waits for the repository`);
}

/** A primary gets the order for a mark while only it has a write, and then loses power. */
async function uncommittedWrite(stage: Stage): Promise<void> {
  const { home, random } = stage;
  const { cuts } = home.cluster;
  if (chance(random, 0.7)) await takeSnapshot(stage);
  const primary = primaryNode(stage);
  for (const { nodeId } of home.nodes) cuts.add(`${primary.nodeId} ${nodeId}`);
  const writing = write(stage);
  await beginSnapshot(stage);
  await home.wait(random.below(1500));
  primary.crash("power");
  await writing;
  cuts.clear();
  home.start(primary);
}

/** The chain has entries that the forced primary lacks. Then the new history grows past them. */
async function forcedPrimary(stage: Stage): Promise<void> {
  const { home, random } = stage;
  const first = await takeSnapshot(stage);
  if (chance(random, 0.5)) await putPolicy(stage);
  const replica = home.cluster.shard(indexName).copies.find(({ role }) => role === "replica");
  const stale = assertDefined(
    home.nodes.find(({ nodeId }) => nodeId === replica?.nodeId),
    "there is a replica",
  );
  const others = home.nodes.filter((node) => node !== stale);
  stale.crash("process");
  await write(stage);
  const second = await takeSnapshot(stage);
  for (const node of others) node.crash("power");
  home.start(stale);
  const kind = pick(random, ["stale", "stale", "empty"]);
  const line = `shard allocate-${kind}-primary ${indexName} 0 ${stale.nodeId} --accept-data-loss`;
  await home.until("the primary is forced", async () => {
    await home.wait(2000);
    const { exit, output } = await runSimulatedAdmin(home.cluster, line);
    home.note(`${line}: ${output}`);
    return exit === 0 || primaryOf(home.cluster.shard(indexName))?.nodeId === stale.nodeId;
  });
  for (const node of others) home.start(node);
  await untilStarted(stage, home);
  for (let count = random.below(4); count > 0; count -= 1) await write(stage);
  const moment = pick(random, ["", "latest", String(home.wallMs)]);
  if (chance(random, 0.5)) await takeSnapshot(stage);
  await restore(stage, home, {
    snapshot: pick(random, [first, second]).head.id,
    point_in_time: moment,
  });
}

/**
 * The log expires while the repository is full. A moment must then be complete, or be rejected,
 * even if the clock was ahead at the last upload.
 */
async function trimmedLog(stage: Stage): Promise<void> {
  const { home, store, random } = stage;
  await putPolicy(stage);
  const primary = primaryNode(stage);
  if (chance(random, 0.5)) primary.clockLeadMs = 20 * minuteMs;
  await home.call("CreateSnapshot", { policy: policyName });
  await untilIdle(home);
  const rule: Rule = ({ action }) => (action === "write" ? { kind: "lost request" } : undefined);
  store.rules.add(rule);
  primary.clockLeadMs = 0;
  const moments = [];
  for (let count = 0; count < 4; count += 1) {
    await write(stage);
    await home.wait(10);
    moments.push(home.wallMs);
  }
  skipTime(stage, 3 * minuteMs);
  await home.wait(11_000);
  store.rules.delete(rule);
  await home.wait(random.below(3000));
  await restore(stage, home, { point_in_time: String(pick(random, moments)) });
}

function primaryNode({ home }: Stage): LibraryNode {
  const nodeId = primaryOf(home.cluster.shard(indexName))?.nodeId;
  return assertDefined(
    home.nodes.find((node) => node.nodeId === nodeId),
    "there is a primary",
  );
}

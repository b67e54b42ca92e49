/** Drills for the races of a sweep, which random faults rarely cause. The checker finds the loss. */
import { chance, pick } from "../seeded.js";
import { damage, type Drill } from "./chain-drills.js";
import { keepDeletedMs, minuteMs, monthMs, repository } from "./config.js";
import type { Rule } from "./faulty-store.js";
import { untilStarted } from "./final-check.js";
import {
  beginSnapshot,
  deleteSnapshots,
  otherIndices,
  restore,
  skipTime,
  takeSnapshot,
  untilIdle,
  putPolicy,
} from "./operator.js";
import type { Stage } from "./stage.js";
import { announcedHoldMs } from "./site.js";
import { findingsMonitorOf } from "../../support/devnode/simulated-findings.js";

const headWrites = /^write .*\/snapshots\/.*\/head$/;

export const sweepDrills: Readonly<Record<string, Drill>> = {
  /** The chain outlives the snapshot that began it. In the end, it disappears automatically. */
  sharedChain: async (stage) => {
    const first = await onlySnapshot(stage);
    const { head, usedKeys } = await takeSnapshot(stage);
    await expire(stage, first);
    await sweep(stage);
    skipTime(stage, monthMs);
    await sweep(stage);
    await deleteSnapshots(stage.home, [head.id]);
    skipTime(stage, keepDeletedMs - minuteMs);
    await sweep(stage);
    skipTime(stage, 2 * minuteMs);
    await stage.home.until(
      "a sweep frees the space",
      () => ![...usedKeys].some((key) => stage.store.objects.has(key)),
    );
  },
  unreadableManifest: async (stage) => {
    const first = await onlySnapshot(stage);
    const { folder } = await takeSnapshot(stage);
    const repair = damage(stage, folder + pick(stage.random, ["head", "shards/0"]));
    stage.home.deposeLeader().close();
    await expire(stage, first);
    await sweep(stage);
    repair();
  },
  /** A running snapshot continues the chain of one that expires. */
  runningSnapshot: async (stage) => {
    const first = await onlySnapshot(stage);
    const part = hold(stage, "slow", /^write .*\/shards\/0$/);
    await beginSnapshot(stage);
    await part.untilSent();
    await expire(stage, first);
    await sweep(stage);
    part.release();
  },
  /** A snapshot is requested while a sweep lists, and another one is deleted. */
  slowListing: async (stage) => {
    const { home, random } = stage;
    const first = await onlySnapshot(stage);
    const listing = hold(
      stage,
      "slow",
      pick(random, [/^list .*\/chains\/$/, /^list .*\/snapshots\/$/]),
    );
    const cleaning = home.call("CleanUpRepository", { name: repository });
    await listing.untilSent();
    const requests = beginSnapshot(stage).then(() => expire(stage, first));
    await home.wait(random.below(3000));
    listing.release();
    await Promise.all([cleaning, requests]);
  },
  /** The former leader sweeps through one node, and does not know of a running snapshot. */
  deposedSweep: async (stage) => {
    const { home } = stage;
    const { cuts } = home.cluster;
    await onlySnapshot(stage);
    const loyal = home.nodes.find(({ copies }) => copies.every(({ authority }) => !authority));
    for (const node of home.nodes)
      cuts.add(`${node === loyal ? "master" : "deposed"} ${node.nodeId}`);
    const deposed = home.deposeLeader();
    const head = hold(stage, "slow", headWrites);
    await beginSnapshot(stage);
    await head.untilSent();
    await deposed
      .leader()
      .snapshots()
      ?.cleanUp(repository)
      .catch(() => undefined);
    head.release();
    deposed.close();
    cuts.clear();
  },
  /** The manifest of a former leader is completed after a sweep of its chains. */
  replacedManifest: async (stage) => {
    const { home } = stage;
    await deleteSnapshots(home, ["*"]);
    const head = hold(stage, "late", headWrites);
    await beginSnapshot(stage);
    await head.untilSent();
    home.deposeLeader().close();
    for (const node of home.nodes) node.crash("process");
    for (const node of home.nodes) home.start(node);
    head.admitOthers();
    await untilIdle(home);
    await home.insist("CleanUpRepository", { name: repository });
    head.release();
  },
  /** The leader repeats a manifest whose head has failed. The first head arrives later. */
  repeatedManifest: async (stage) => {
    const head = hold(stage, "late", headWrites);
    await beginSnapshot(stage);
    await head.untilSent();
    await stage.home.wait(2000);
    head.admitOthers();
    await untilIdle(stage.home);
    await sweep(stage);
    head.release();
  },
  /** The head of a cancelled snapshot arrives after the rest of its manifest was deleted. */
  cancelledHead: async (stage) => {
    const head = hold(stage, "late", headWrites);
    const id = await beginSnapshot(stage);
    await head.untilSent();
    await expire(stage, id);
    await sweep(stage);
    await sweep(stage);
    head.release();
  },
  /** Restored masters have forgotten a snapshot whose head is still under way. */
  forgottenSnapshot: async (stage) => {
    const { home, random } = stage;
    const first = await onlySnapshot(stage);
    const before = home.state;
    const held = hold(stage, "late", pick(random, [headWrites, headWrites, /^write .*\/shards\//]));
    await beginSnapshot(stage);
    await held.untilSent();
    await home.restoreMasters(pick(random, [before, home.state]));
    await home.confirmDeletions();
    await expire(stage, first);
    await sweep(stage);
    held.release();
    await home.insist("CleanUpRepository", { name: repository });
  },
  /** Restored masters have forgotten a deletion. Its marker arrives during a restore. */
  forgottenDeletion: async (stage) => {
    const { home } = stage;
    const first = await onlySnapshot(stage);
    const { id } = (await takeSnapshot(stage)).head;
    await deleteSnapshots(home, [first]);
    const backup = home.state;
    const marker = hold(stage, "late", /^write .*\/deleted-/);
    await home.insist("DeleteSnapshots", { repository, names: [id] });
    await marker.untilSent();
    await home.restoreMasters(backup);
    await home.confirmDeletions();
    const base = hold(stage, "slow", /^read .*\/chains\//);
    const { name } = await home.until("the restore begins", () =>
      restore(stage, home, { snapshot: id }),
    );
    marker.release();
    skipTime(stage, pick(stage.random, [keepDeletedMs + minuteMs, monthMs]));
    await sweep(stage);
    base.release();
    await home.until("the restore ends", () => home.cluster.isComplete(name));
    await sweep(stage);
  },
  /** Restored masters have forgotten a longer retention. They still take snapshots. */
  forgottenRetention: async (stage) => {
    const { home, random, store } = stage;
    await deleteSnapshots(home, ["*"]);
    const deleted = await takeSnapshot(stage);
    await putPolicy(stage, { max_count: 1 });
    const backup = home.state;
    await putPolicy(stage, { max_count: 100 });
    for (let count = 0; count < 3; count += 1) await scheduledSnapshot(stage, minuteMs);
    await home.insist("DeleteSnapshots", { repository, names: [deleted.head.id] });
    await untilIdle(home);
    await home.restoreMasters(backup);
    for (let count = 0; count < 3; count += 1) await scheduledSnapshot(stage, 20 * 60 * minuteMs);
    await home.insist("CleanUpRepository", { name: repository });
    const isKept = [...deleted.usedKeys].every((key) => store.objects.has(key));
    home.findings.expect(isKept, "old rule", () => "restored masters sweep a deleted snapshot");
    const monitor = findingsMonitorOf(home.cluster);
    const held = (await monitor.report(false)).findings.find(
      (one) => one.kind === "deletions_held",
    );
    monitor.close();
    const isNamed = /policy often would delete \d+ snapshots/.test(held?.consequences.join() ?? "");
    home.findings.expect(isNamed, "finding", () => `it says ${held?.consequences.join()}`);
    const oldest = scheduledIds(stage)[0] ?? "";
    await scheduledSnapshot(stage, monthMs);
    const isListed = scheduledIds(stage).includes(oldest);
    home.findings.expect(isListed, "old rule", () => "a jump of the clock ends the hold");
    if (chance(random, 0.5)) await home.confirmDeletions();
    else skipTime(stage, announcedHoldMs);
    await home.until("the retention applies", () => !scheduledIds(stage).includes(oldest));
  },
  /** The masters return to a moment of the storm, with its jobs, policies and restores. */
  oldBackup: async (stage) => {
    const { home, random, backups } = stage;
    await home.restoreMasters(pick(random, [home.state, ...backups]));
    if (chance(random, 0.5)) await home.confirmDeletions();
    skipTime(stage, keepDeletedMs + minuteMs);
    await sweep(stage);
    for (const { name } of otherIndices(home)) await home.propose({ kind: "index.delete", name });
    const changes = { "cluster.routing.allocation.exclude._name": null };
    await home.propose({ kind: "cluster.settings", changes });
    await untilStarted(stage, home);
    await home.confirmDeletions();
  },
};

/** Deletes all snapshots, and returns the ID of a new one. */
async function onlySnapshot(stage: Stage): Promise<string> {
  await deleteSnapshots(stage.home, ["*"]);
  return (await takeSnapshot(stage)).head.id;
}

function scheduledIds({ checker, home }: Stage): string[] {
  return checker.listed
    .map(({ head }) => head)
    .filter(({ policy, clusterUuid }) => policy && clusterUuid === home.state.clusterUuid)
    .map(({ id }) => id);
}

/** Skips this time, and waits for the next snapshot of the policy. */
async function scheduledSnapshot(stage: Stage, skippedMs: number): Promise<void> {
  const known = scheduledIds(stage);
  skipTime(stage, skippedMs);
  await stage.home.until("the policy runs", () =>
    scheduledIds(stage).some((id) => !known.includes(id)),
  );
  await stage.home.wait(2000);
}

async function expire(stage: Stage, id: string): Promise<void> {
  const { home } = stage;
  await home.insist("DeleteSnapshots", { repository, names: [id] });
  await home.until("the marker is written", () => !home.state.snapshotJobs.has(id));
  skipTime(stage, keepDeletedMs + minuteMs);
}

/** Requests a sweep, or leaves time for an automatic one. */
async function sweep({ home, random }: Stage): Promise<void> {
  if (chance(random, 0.6)) await home.call("CleanUpRepository", { name: repository });
  else await home.wait(1500);
}

interface Held {
  untilSent(): Promise<unknown>;
  /** Holds no further requests. */
  admitOthers(): void;
  release(): void;
}

/** Holds the requests of `home` whose action and key match the pattern. */
function hold({ home, store }: Stage, kind: "slow" | "late", pattern: RegExp): Held {
  const end = Promise.withResolvers<undefined>();
  let isSent = false;
  const rule: Rule = ({ action, key, clusterUuid }) => {
    if (clusterUuid !== home.state.clusterUuid || !pattern.test(`${action} ${key}`))
      return undefined;
    isSent = true;
    return { kind, until: end.promise };
  };
  store.rules.add(rule);
  return {
    untilSent: () => home.until(`a request matches ${pattern}`, () => isSent),
    admitOthers: () => {
      store.rules.delete(rule);
    },
    release: () => {
      store.rules.delete(rule);
      end.resolve(undefined);
    },
  };
}

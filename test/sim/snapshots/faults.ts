/** The faults that the mode `snapshots` adds to those of the mode `documents`. */
import type { Fault } from "../plan.js";
import { chance, pick } from "../seeded.js";
import { keepDeletedMs, minuteMs } from "./config.js";
import type { Rule } from "./faulty-store.js";
import { skipTime } from "./operator.js";
import type { Site, SiteConfig } from "./site.js";
import type { Stage } from "./stage.js";

type Parts = Pick<Stage, "store" | "random"> & { readonly home: Site<SiteConfig> };
type Action = (stage: Parts, step: Fault<string>) => Promise<unknown>;

/** The other faults of that mode need a longer storm, or a replica of each index. */
export const nodeFaultKinds: readonly string[] = [
  "exclude",
  "replicas",
  "restart",
  "restartAll",
  "restartInWrite",
  "diverge",
  "isolate",
  "cutFromMasters",
  "cutOneWay",
  "delay",
  "changeLeader",
  "slowDisk",
  "fillDisk",
];

export const storeFaults: Readonly<Record<string, Action>> = {
  unreliableStore: (stage, { amount, lastsMs }) =>
    applyRule(stage, 3000 + lastsMs, () =>
      chance(stage.random, amount / 4) ? stage.store.randomMishap() : undefined,
    ),
  unreliableChanges: (stage, { who, lastsMs }) => {
    const pattern = [/head$/, /deleted-/, /\/log\//, /\/snapshots\//][who % 4];
    return applyRule(stage, 5000 + lastsMs, ({ action, key }) => {
      const isSelected = action === "delete" || (action === "write" && pattern?.test(key));
      return isSelected && chance(stage.random, 0.4) ? stage.store.randomMishap() : undefined;
    });
  },
  hangingStore: (stage, { lastsMs }) => {
    const until = stage.home.wait(lastsMs);
    return applyRule(stage, lastsMs, () => ({ kind: "slow", until }));
  },
  fullStore: (stage, { lastsMs }) =>
    applyRule(stage, 2 * lastsMs, ({ action }) =>
      action === "write" ? { kind: "lost request" } : undefined,
    ),
  missingMount: async ({ home, store, random }, { lastsMs }) => {
    const { nodeId } = pick(random, home.nodes);
    store.unmountedNodeIds.add(nodeId);
    await home.wait(1000 + lastsMs);
    store.unmountedNodeIds.delete(nodeId);
  },
};

export const snapshotFaults: Readonly<Record<string, Action>> = {
  ...storeFaults,
  /** Often, one node does not learn of the new leader, and still obeys the former one. */
  deposeLeader: async ({ home, random }, { amount, lastsMs }) => {
    const { plane, cuts } = home.cluster;
    if (!plane.leader().isSelf) return;
    const way = `master ${pick(random, home.nodes).nodeId}`;
    if (amount < 0.7) cuts.add(way);
    const deposed = home.deposeLeader();
    await home.wait(lastsMs);
    deposed.close();
    cuts.delete(way);
  },
  /** Schedules become due, logs are trimmed, and deleted snapshots expire. */
  skipTime: (stage, { amount }) => {
    skipTime(stage, amount < 0.4 ? 3 * minuteMs : keepDeletedMs + minuteMs);
    return Promise.resolve();
  },
};

async function applyRule({ home, store }: Parts, ms: number, rule: Rule): Promise<void> {
  store.rules.add(rule);
  await home.wait(ms);
  store.rules.delete(rule);
}

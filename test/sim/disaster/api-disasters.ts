/** The part that deletes Kubernetes objects, restores etcd and runs `cluster rewrite`. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { exitCode } from "../../../src/common/base/errors.js";
import type { Random } from "../../../src/common/base/random.js";
import { outageMs, restoreMinMs } from "../../../src/master/kubernetes/limits.js";
import type { Backup } from "../../support/kubernetes/model-server.js";
import type { Exit } from "../master.js";
import { between, chance, exponential, pick, wholeBetween } from "../seeded.js";
import { drawBurst } from "../site/aimed-faults.js";
import type { SiteConfig } from "../site/config.js";
import {
  type ActivePart,
  drawStep,
  type Effect,
  once,
  type Part,
  type Step,
} from "../site/part.js";
import { type Pod, positionOf } from "../site/pod.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import type { Trigger } from "../site/triggers.js";
import { ApiLosses } from "./api-losses.js";
import { ApiRemedies } from "./api-remedies.js";
import { LastDisasters, lastDisastersRequired } from "./last-disasters.js";
import { type Plural, type StoredName, StoredObjects } from "./stored-objects.js";

/** The fastest restore, on the slowest clock. */
const downMinMs = 1.1 * restoreMinMs;

const destructions = [
  "deleteLogObject",
  "deleteLogObjectUnseen",
  "deleteLogEnd",
  "deleteLogEndOffline",
  "deleteLog",
  "deleteLogAndSnapshots",
  "deleteSnapshotObject",
  "deleteLease",
  "deleteEverything",
  "restoreEtcd",
  "restoreEtcdOffline",
] as const;
type Destruction = (typeof destructions)[number];
const aimedKinds = [
  "rewrite",
  "rewrite",
  "rewriteEverywhere",
  "lateWrite",
  "lostAnswer",
  "writeEverywhere",
  "pod.kill",
  "pod.pause",
  "pod.cutOff",
  "moveAnywhere",
  "deleteLogObject",
];

export const apiDisasters: Part = {
  name: "api disasters",
  required: [
    ...destructions.map((kind) => `disaster: ${kind}`),
    ...["log-deleted", "log-went-back", "log-lost", "log-obsolete", "log-rewritten"].map(
      (one) => `log: ${one}`,
    ),
    "log rolled back",
    "lagging master during a restore",
    ...lastDisastersRequired,
    "rewrite rejected",
    "remedy: cluster rewrite",
    "remedy: cluster revive after a move",
    "loss allowed: cluster rewrite",
    "loss allowed: etcd restored while no master ran",
  ],
  draw,
  open: (site) => new ApiDisasters(site).part(),
};

function draw(random: Random, { stormMs }: SiteConfig): Omit<Step, "no">[] {
  const steps: Omit<Step, "no">[] = [];
  for (let left = pick(random, [0, 1, 1, 1, 2, 3]); left > 0; left -= 1) {
    const atMs = between(random, 3000, stormMs);
    const kind = pick(random, [...destructions, "deleteLogObjectUnseen"]);
    steps.push(drawStep(random, "backUpEtcd", Math.max(0, atMs - exponential(random, 6000)), 0));
    if (chance(random, kind.startsWith("deleteLogEnd") ? 0.7 : 0.25)) {
      const event = pick(random, ["raftWrite", "podWrite", "closed"] as const);
      steps.push(...drawBurst(random, atMs, { event, count: 1 }, [kind]));
    } else steps.push(drawStep(random, kind, atMs, between(random, 0, 2 * outageMs)));
    steps.push(drawStep(random, "writeEverywhere", atMs + exponential(random, 300), 0));
    if (kind === "deleteLogObjectUnseen") {
      steps.push(drawStep(random, "writeEverywhere", atMs + 100, 0));
      steps.push(drawStep(random, "rewriteEverywhere", atMs + between(random, 100, 900), 0));
    }
    for (let count = random.below(4); count > 0; count -= 1) {
      const delayMs = exponential(random, pick(random, [500, 4000]));
      const command = pick(random, ["rewrite", "rewrite", "rewriteEverywhere", "followAdvice"]);
      steps.push(drawStep(random, command, atMs + delayMs, 0));
    }
    const kinds = Array.from({ length: random.below(3) }, () => pick(random, aimedKinds));
    const event = pick(random, ["rewrite", "podWrite"] as const);
    steps.push(...drawBurst(random, atMs, { event, count: wholeBetween(random, 1, 3) }, kinds));
  }
  if (chance(random, 0.15))
    steps.push(...drawRestoreDuringMove(random, between(random, 3000, stormMs)));
  if (chance(random, 0.15))
    steps.push(...drawRestoreBehindCut(random, between(random, 6000, stormMs)));
  if (chance(random, 0.1))
    steps.push(...drawRestoreInFence(random, between(random, 3000, stormMs)));
  if (chance(random, 0.15))
    steps.push(...drawRewriteBehindCut(random, between(random, 6000, stormMs)));
  return steps;
}

/** A master that has missed the last entries gets a rewrite directly after a restore. */
function drawRewriteBehindCut(random: Random, atMs: number): Omit<Step, "no">[] {
  const cutMs = atMs - between(random, 200, 1500);
  const downMs = between(random, 1, 2) * downMinMs;
  const who = random.below(3);
  return [
    drawStep(random, "backUpEtcd", cutMs - between(random, 500, 2500), 0),
    drawStep(random, "writeEverywhere", cutMs - 300, 0),
    { ...drawStep(random, "pod.cutOff", cutMs, atMs - cutMs + 100), who },
    drawStep(random, "writeEverywhere", cutMs + 100, 0),
    { ...drawStep(random, "restoreEtcd", atMs, downMs), who: 0 },
    { ...drawStep(random, "rewrite", atMs + downMs + between(random, 0, 300), 0), who },
  ];
}

/** The Raft leader stands still between two writes of its fence, until others have led. */
function drawRestoreInFence(random: Random, atMs: number): Omit<Step, "no">[] {
  const downMs = between(random, 0.5, 2) * outageMs;
  const trigger = { event: "fenceWrite", count: wholeBetween(random, 2, 5), delayMs: 0 } as const;
  const afterClose = (delayMs: number): Trigger => ({ event: "closed", count: 1, delayMs });
  const afterMs = (delayMs: number): Trigger => ({ ...trigger, delayMs });
  return [
    drawStep(random, "prepare", atMs - 2000, 0),
    drawStep(random, "move", atMs + 1, 2000),
    { ...drawStep(random, "freezePods", atMs, 4000), trigger: afterClose(0) },
    { ...drawStep(random, "backUpEtcd", atMs, 0), trigger: afterClose(300) },
    { ...drawStep(random, "cancel", atMs, 0), trigger: afterClose(400) },
    { ...drawStep(random, "raft.pause", atMs, downMs + 8000), who: -1, trigger },
    { ...drawStep(random, "restoreEtcd", atMs, downMs), who: 0, trigger: afterMs(100) },
    { ...drawStep(random, "writeEverywhere", atMs, 0), trigger: afterMs(downMs + 6000) },
  ];
}

/** The backup has a closed log. Masters that still act on that move meet the restored log. */
function drawRestoreDuringMove(random: Random, atMs: number): Omit<Step, "no">[] {
  const restoreMs = atMs + between(random, 3000, 6000);
  const downMs = between(random, 0.5, 2) * outageMs;
  const backMs = restoreMs + downMs;
  return [
    ...drawBurst(random, atMs, { event: "closed", count: 1 }, ["backUpEtcd"]),
    drawStep(random, "move", atMs + 1, 2000),
    drawStep(random, "cancel", atMs + between(random, 300, 2000), 0),
    { ...drawStep(random, "restoreEtcd", restoreMs, downMs), who: 0 },
    drawStep(random, "cancel", backMs - between(random, 0, 1000), 0),
    drawStep(random, "startTakeover", backMs + between(random, -500, 100), 0),
  ];
}

/** One master misses the entries that the restore removes, and gets writes directly after it. */
function drawRestoreBehindCut(random: Random, atMs: number): Omit<Step, "no">[] {
  const backupMs = atMs - between(random, 500, 2000);
  const downMs = between(random, 0.5, 2) * outageMs;
  return [
    drawStep(random, "pod.cutOff", backupMs, atMs - backupMs + 1000),
    drawStep(random, "backUpEtcd", backupMs + 1, 0),
    drawStep(random, "writeEverywhere", backupMs + 100, 0),
    { ...drawStep(random, "restoreEtcd", atMs, downMs), who: 0 },
    drawStep(random, "writeEverywhere", atMs + downMs + between(random, -200, 200), 0),
  ];
}

class ApiDisasters {
  readonly #site: Site;
  readonly #losses: ApiLosses;
  readonly #remedies: ApiRemedies;
  readonly #backups: Backup[];

  constructor(site: Site) {
    this.#site = site;
    this.#losses = new ApiLosses(site);
    this.#remedies = new ApiRemedies(site, this.#losses);
    this.#backups = [site.server.backup()];
  }

  part(): ActivePart {
    const site = this.#site;
    const { pods, server } = site;
    const effects: Record<string, Effect> = {
      backUpEtcd: once(() => this.#backups.push(server.backup())),
      rewrite: once(({ who }) => {
        this.#remedies.rewrite(pods[Math.abs(who) % pods.length]);
      }),
      rewriteEverywhere: once(() => {
        for (const pod of pods) this.#remedies.rewrite(pod);
      }),
    };
    for (const kind of destructions) {
      effects[kind] = once((step) => {
        // Before the first write, there is no cluster that could lose data.
        if (site.clients.last !== undefined) this.#inflict(kind, step);
      });
    }
    return {
      effects,
      expectsExit: (master, exit) => site.isApiDamaged && this.#expects(master, exit),
      remedies: this.#remedies.all(),
      finish: (recovery) =>
        new LastDisasters(site, recovery, {
          losses: this.#losses,
          remedies: this.#remedies,
          restore: (backup, step, kind) => {
            this.#backups.push(backup);
            this.#inflict(kind ?? "restoreEtcdOffline", { ...step, who: 0 });
          },
        }).run(),
    };
  }

  #expects({ side }: SiteMaster, { code, message }: Exit): boolean {
    if (code === exitCode.dataRefused) return side === "kubernetes" || message.includes("snapshot");
    // After the loss of all objects, a new cluster can use the address of an old peer.
    const uuids = this.#site.machines.flatMap(({ member }) => member?.clusterUuid ?? []);
    const hasTwoClusters = new Set(uuids.filter((one) => one !== "")).size > 1;
    return (
      hasTwoClusters && code === exitCode.config && message.includes("belong to different clusters")
    );
  }

  #inflict(kind: Destruction, step: Omit<Step, "no">): void {
    this.#site.isApiDamaged = true;
    this.#site.coverage.count(`disaster: ${kind}`);
    const downMs = kind.startsWith("restoreEtcd") ? Math.max(step.lastsMs, downMinMs) : undefined;
    this.#destroy(kind, { ...step, lastsMs: downMs ?? step.lastsMs });
    this.#losses.onDestroyed(downMs);
  }

  #destroy(kind: Destruction, step: Omit<Step, "no">): void {
    const site = this.#site;
    const stored = new StoredObjects(site.server);
    const all = (...plurals: Plural[]): StoredName[] => plurals.flatMap((one) => stored.of(one));
    const one = (plural: Plural): StoredName[] => {
      const objects = stored.of(plural);
      const at = step.who < 0 ? objects.length - 1 : Math.floor(step.amount * objects.length);
      return objects.slice(at, at + 1);
    };
    if (kind === "deleteLogObjectUnseen") site.podLeader()?.client?.silenceWatches();
    if (kind === "deleteLogEnd") this.#lagging()?.client?.silenceWatches();
    if (kind.endsWith("Offline")) for (const pod of site.pods) pod.kill();
    if (kind === "restoreEtcd" || kind === "restoreEtcdOffline") {
      this.#restore(step);
      return;
    }
    const victims = {
      deleteLogObject: one("quidditchlogs"),
      deleteLogObjectUnseen: one("quidditchlogs"),
      deleteLogEnd: all("quidditchlogs").slice(-1),
      deleteLogEndOffline: all("quidditchlogs").slice(-1),
      deleteLog: all("quidditchlogs"),
      deleteLogAndSnapshots: all("quidditchlogs", "quidditchsnapshots"),
      deleteSnapshotObject: one("quidditchsnapshots"),
      deleteLease: all("leases"),
      deleteEverything: all("quidditchlogs", "quidditchsnapshots", "quidditchmasters", "leases"),
    }[kind];
    site.note(
      `deleted: ${victims.map(({ name, position }) => `${name}@${String(position)}`).join(" ")}`,
    );
    site.server.requestsToThrottleCount = 0;
    for (const { path } of victims) site.server.respond("DELETE", path);
    if (kind === "deleteLogEndOffline") {
      site.world.after(step.lastsMs, () => {
        for (const pod of site.pods) pod.start();
      });
    }
  }

  /** The master that has applied the fewest positions. */
  #lagging(): Pod | undefined {
    return this.#site.pods.toSorted((a, b) => positionOf(a) - positionOf(b))[0];
  }

  /** The API server is down during a restore. Half of the restores raise the revision of etcd. */
  #restore({ who, amount, lastsMs }: Omit<Step, "no">): void {
    const { server, world, pods } = this.#site;
    const at = who < 0 ? Math.floor(amount * this.#backups.length) : -1;
    const startServer = server.holdDown();
    server.restore(
      assertDefined(this.#backups.at(at), "a backup exists"),
      amount < 0.5 ? 0 : 1_000_000,
    );
    world.after(lastsMs, () => {
      startServer();
      for (const pod of pods) pod.start();
    });
  }
}

/** The part that deletes Kubernetes objects, restores etcd and runs `cluster rewrite`. */
import { assertDefined } from "../../../src/base/assert.js";
import { exitCode } from "../../../src/base/errors.js";
import type { Random } from "../../../src/base/random.js";
import { leaseWitnessMs, outageMs } from "../../../src/kubernetes/limits.js";
import type { Backup } from "../../support/kubernetes/model-server.js";
import { moveTo } from "../move/moves.js";
import { between, chance, exponential, pick, streamOf, wholeBetween } from "../seeded.js";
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
import type { Recovery } from "../site/recovery.js";
import type { Site } from "../site/site.js";
import type { Trigger } from "../site/triggers.js";
import { ApiLosses } from "./api-losses.js";
import { ApiRemedies } from "./api-remedies.js";
import { type Plural, type StoredName, StoredObjects } from "./stored-objects.js";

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
  ...["rewrite", "rewrite", "rewriteEverywhere", "lateWrite", "lostAnswer", "writeEverywhere"],
  ...["pod.kill", "pod.pause", "pod.cutOff", "moveAnywhere", "deleteLogObject"],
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
    "moved to a lost log",
    "rewrite rejected",
    "remedy: cluster rewrite",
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
  return steps;
}

/** The Raft leader stands still between two writes of its fence, until others have led. */
function drawRestoreInFence(random: Random, atMs: number): Omit<Step, "no">[] {
  const downMs = between(random, 1.2, 2) * outageMs;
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
  const downMs = between(random, 1.2, 2) * outageMs;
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
  const downMs = between(random, 1.2, 2) * outageMs;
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
      expectsExit: ({ side }, { code, message }) =>
        site.isApiDamaged &&
        code === exitCode.dataRefused &&
        (side === "kubernetes" || message.includes("snapshot")),
      remedies: this.#remedies.all(),
      finish: async (recovery) => {
        await this.#restoreUnderRaft(recovery);
        await this.#moveToLostLog(recovery);
      },
    };
  }

  /** After a move to Raft, a restore of etcd brings back the open log and its masters. */
  async #restoreUnderRaft(recovery: Recovery): Promise<void> {
    const site = this.#site;
    const random = streamOf(site.seed, "restore under Raft");
    if (site.clients.side !== "kubernetes" || !chance(random, 0.25)) return;
    this.#backups.push(site.server.backup());
    await moveTo("raft", site, recovery);
    const downMs = between(random, 1.2, 2) * outageMs;
    site.world.after(0, () => {
      this.#inflict("restoreEtcdOffline", { ...drawStep(random, "", 0, downMs), who: 0 });
    });
    await site.pass(downMs + leaseWitnessMs);
    const isMarked = new StoredObjects(site.server).markedVersion() > 0;
    site.findings.expect(
      isMarked,
      "one history",
      () => "the Raft masters have not marked the old log",
    );
    for (let left = 5; left > 0; left -= 1) {
      site.world.after(0, () => {
        for (const master of site.reachable()) site.clients.write(master);
      });
      await site.pass(outageMs);
    }
  }

  /** After a restore on Raft, an operator moves back to a namespace that still has its Lease. */
  async #moveToLostLog(recovery: Recovery): Promise<void> {
    const site = this.#site;
    const leader = site.raftLeader();
    const isSettled = site.clients.side === "raft" && leader?.moveAdmin?.isMoving === false;
    if (!isSettled || !chance(streamOf(site.seed, "lost log"), 0.4)) return;
    site.world.after(0, () => {
      this.#remedies.discardLog();
    });
    await site.pass(1);
    await moveTo("kubernetes", site, recovery);
    site.coverage.count("moved to a lost log");
  }

  #inflict(kind: Destruction, step: Omit<Step, "no">): void {
    this.#site.isApiDamaged = true;
    this.#site.coverage.count(`disaster: ${kind}`);
    this.#destroy(kind, step);
    this.#losses.onDestroyed(kind.startsWith("restoreEtcd") ? step.lastsMs : undefined);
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
    site.server.throttledCount = 0;
    for (const { path } of victims) site.server.answer("DELETE", path);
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

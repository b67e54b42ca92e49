/**
 * The commands that messages name for a damaged log on the API. The operator obeys the conditions
 * in those messages before a command that announces data loss.
 */
import { backendOf } from "../../../src/common/model/model.js";
import { isWaiting } from "../move/operator.js";
import { streamOf } from "../seeded.js";
import { type Pod, positionOf } from "../site/pod.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Remedy } from "../site/recovery.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import type { ApiLosses } from "./api-losses.js";
import { reviveAlone } from "./restarted-master.js";
import { StoredObjects } from "./stored-objects.js";

const budgetMs = 10_000;
const rewriteMs = 3000;
const revivalMs = 20_000;

export class ApiRemedies {
  readonly #site: Site;
  readonly #losses: ApiLosses;
  #cancelledLineage: number | undefined;

  constructor(site: Site, losses: ApiLosses) {
    this.#site = site;
    this.#losses = losses;
  }

  all(): Remedy[] {
    const { pods } = this.#site;
    const podOf = (master: SiteMaster): Pod | undefined => pods.find((one) => one === master);
    const named = (message: string): Pod | undefined =>
      pods.find(({ name }) => message.includes(`master ${name} `));
    return [
      remedy("cluster rewrite", /cluster rewrite`/, (master) => {
        for (const pod of master.side === "raft" ? pods : [podOf(master)]) this.rewrite(pod);
      }),
      remedy("cluster rewrite at the named master", /use that one/, (_, message) => {
        this.rewrite(named(message));
      }),
      remedy("cluster rewrite --accept-data-loss", /rewrite --accept-data-loss/, (master, text) => {
        this.#rewriteWithLoss(podOf(master), text);
      }),
      remedy(
        "cluster move --cancel --accept-data-loss",
        /--cancel --accept-data-loss/,
        (master, text) => {
          this.cancelWithLoss(master, text);
        },
      ),
      remedy("restart damaged masters", /Restart masters that report damage/, ({ member }) => {
        if (member?.waitsBecause !== undefined) return;
        for (const pod of pods) if (pod.member?.waitsBecause !== undefined) restart(pod);
        for (const one of this.#site.machines) {
          if (one.member?.waitsBecause?.includes("cannot follow the log") === true) restart(one);
        }
      }),
      remedy(
        "stop the master with an old state",
        /stop it to discard that state/,
        (master, text) => {
          if (this.#serves(master)) restart(named(text));
        },
      ),
      remedy("start the master again", /start this master again/, (master) => {
        if (master.side === "raft") master.start();
      }),
      remedy("remove the mark", /kubectl annotate lease/, (master) => {
        if (this.#serves(master)) this.#removeMark();
      }),
      remedy("discard the log", /kubectl delete quidditchlogs,quidditchsnapshots/, (master) => {
        const isLost = master.side === "kubernetes" && pods.every((one) => positionOf(one) === 0);
        if (isLost || this.#serves(master)) this.discardLog();
      }),
    ];
  }

  rewrite(pod: Pod | undefined, acceptsDataLoss = false): void {
    const site = this.#site;
    const log = pod?.member?.log;
    if (pod === undefined || log === undefined) return;
    site.triggers.fire("rewrite", pod);
    const withdraw = acceptsDataLoss ? this.#losses.announce("cluster rewrite", pod) : undefined;
    const end = (outcome: string, text: string): void => {
      site.coverage.count(`rewrite ${outcome}`);
      site.note(
        `rewrite${acceptsDataLoss ? " with loss" : ""} at ${pod.name}: ${outcome}: ${text}`,
      );
    };
    site.call(pod, budgetMs, {
      send: (_, options) => log.rewriteLog({ ...options, acceptsDataLoss }),
      onDone: (answer) => {
        end("done", JSON.stringify(answer));
      },
      onFailed: ({ code, message }) => {
        if (code === "wrong_state") withdraw?.();
        end("rejected", message);
      },
      onLost: () => {
        end("interrupted", "the master has ended");
      },
    });
  }

  /** Conditions: no master has a newer state, and the cluster has not moved to Raft. */
  #rewriteWithLoss(pod: Pod | undefined, message: string): void {
    const site = this.#site;
    if (pod?.member === undefined) return;
    if (site.pods.some((other) => positionOf(other) > positionOf(pod))) return;
    const { state: own, leader } = pod.member.controlPlane.local();
    const hasRaftCluster = site.machines.some((machine) => {
      if (isWaiting(machine) || !site.mayServe(machine)) return false;
      if (leader.movedTo !== undefined) return true;
      const state = machine.member?.running?.machine.state.cluster;
      return state === undefined || backendOf(state) === "raft" || state.version > own.version;
    });
    if (hasRaftCluster) return;
    const stopsAll = this.#losses.mayHaveReopenedRaft || message.includes("stop them all");
    for (const machine of site.machines) if (stopsAll || isWaiting(machine)) machine.vacate();
    this.rewrite(pod, true);
  }

  /** Conditions: no pod has a newer state, and no other Raft master has taken the cluster over. */
  cancelWithLoss(master: SiteMaster, advice: string): void {
    const site = this.#site;
    const machine = site.machines.find((one) => one === master);
    const { moveAdmin } = master;
    if (machine === undefined || moveAdmin === undefined || !site.belongsToCluster(master)) return;
    if (site.reachable("kubernetes").some((pod) => versionOf(pod) > versionOf(master))) return;
    if (!moveAdmin.isMoving && !this.#losses.isLogLost) return;
    const others = site.machines.filter((one) => !one.isUnused && one.lineage !== machine.lineage);
    if (others.some((one) => one.lineage !== undefined && !site.isObsolete(one))) return;
    // The operator returns to one of two closed Raft clusters, not to both.
    if (this.#losses.mayHaveReopenedRaft && this.#cancelledLineage !== machine.lineage) return;
    this.#cancelledLineage = machine.lineage;
    for (const other of others) if (isWaiting(other)) other.vacate();
    if (advice.includes("first remove their mark")) this.#removeMark();
    const withdraw = this.#losses.announce("cluster move --cancel", master);
    site.call(master, budgetMs, {
      send: (_, options) => moveAdmin.cancel({ ...options, acceptsDataLoss: true }),
      onFailed: ({ code, message }) => {
        if (message.includes("cluster revive")) this.#revive(machine, withdraw);
        else if (code === "wrong_state") withdraw();
      },
    });
  }

  /** Condition: no pod can continue the cluster, not even after a rewrite that is under way. */
  #revive(machine: RaftMachine, withdraw: () => void): void {
    const site = this.#site;
    const { loop } = machine;
    site.world.after(rewriteMs, () => {
      const hasPod = site.reachable("kubernetes").some(canContinue);
      if (hasPod || machine.loop !== loop || machine.member?.running === undefined) {
        withdraw();
        return;
      }
      for (const pod of site.pods) pod.kill();
      site.world.after(revivalMs, () => {
        for (const pod of site.pods) pod.start();
      });
      site.note(`cluster revive on ${machine.name}`);
      site.coverage.count("remedy: cluster revive after a move");
      reviveAlone(site, machine, streamOf(site.seed, `revival at ${String(site.world.nowMs)}`));
    });
  }

  #serves(master: SiteMaster): boolean {
    const site = this.#site;
    return (
      site.clients.side === "raft" &&
      master === site.raftLeader() &&
      site.belongsToCluster(master) &&
      master.member?.controlPlane.leader().isSelf === true
    );
  }

  #removeMark(): void {
    const { server } = this.#site;
    const body = { metadata: { annotations: { "quidditch.io/on-raft": null } } };
    for (const { path } of new StoredObjects(server).of("leases"))
      server.respond("PATCH", path, JSON.stringify(body));
  }

  discardLog(): void {
    const site = this.#site;
    for (const pod of site.pods) pod.kill();
    const stored = new StoredObjects(site.server);
    const objects = [...stored.of("quidditchlogs"), ...stored.of("quidditchsnapshots")];
    site.isApiDamaged = true;
    for (const { path } of objects) site.server.respond("DELETE", path);
    // No master and no object has these entries any more.
    site.entries.forgetApiLog();
    this.#losses.onDestroyed();
    for (const pod of site.pods) pod.start();
  }
}

function remedy(name: string, advice: RegExp, run: Remedy["run"]): Remedy {
  return { name, advice, run };
}

function restart(master: Pod | RaftMachine | undefined): void {
  master?.kill();
  master?.start();
}

/** A pod that follows the copy of an open Raft cluster reports that its log is not used. */
function canContinue({ member }: SiteMaster): boolean {
  if (member === undefined) return true;
  const { state, leader } = member.controlPlane.local();
  const isCopy = backendOf(state) === "raft" && leader.movedTo !== undefined;
  return member.waitsBecause === undefined && !isCopy;
}

function versionOf({ member }: SiteMaster): number {
  return member?.controlPlane.local().state.version ?? 0;
}

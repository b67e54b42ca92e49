/**
 * Disasters that take longer than the faults of a run, so they follow after them. In most of them,
 * etcd is restored to an old log of a cluster that Raft masters serve.
 */
import type { Random } from "../../../src/common/base/random.js";
import { leaseWitnessMs, outageMs, restoreMinMs } from "../../../src/master/kubernetes/limits.js";
import type { DataNodeStats } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import { backendOf } from "../../../src/common/model/model.js";
import type { Backup } from "../../support/kubernetes/model-server.js";
import { moveTo } from "../move/moves.js";
import { Operator } from "../move/operator.js";
import { between, chance, pick, streamOf } from "../seeded.js";
import { drawStep, type Step } from "../site/part.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Recovery } from "../site/recovery.js";
import type { Site } from "../site/site.js";
import type { ApiLosses } from "./api-losses.js";
import type { ApiRemedies } from "./api-remedies.js";
import { restoreAlone, reviveAlone } from "./restarted-master.js";
import { StoredObjects } from "./stored-objects.js";

const stepMs = 500;

/** Events on the Raft masters between a move to them and the restore of etcd. */
const sequels = ["move to Raft", "revival", "restored backup", "later move"] as const;

export const lastDisastersRequired: readonly string[] = [
  ...[...sequels, "cancellation with loss", "two moves"].map(
    (what) => `etcd restored after: ${what}`,
  ),
  "moved to a lost log",
  "late write after a restore",
  "fast restore",
  "rewrite while the witnesses are cut off",
];

export interface LastDisastersDeps {
  readonly losses: ApiLosses;
  readonly remedies: ApiRemedies;
  /** By default, restores etcd while no master in Kubernetes mode runs, and then starts them. */
  readonly restore: (backup: Backup, step: Omit<Step, "no">, kind?: "restoreEtcd") => void;
}

export class LastDisasters {
  readonly #site: Site;
  readonly #recovery: Recovery;
  readonly #deps: LastDisastersDeps;
  readonly #random: Random;

  constructor(site: Site, recovery: Recovery, deps: LastDisastersDeps) {
    this.#site = site;
    this.#recovery = recovery;
    this.#deps = deps;
    this.#random = streamOf(site.seed, "last disasters");
  }

  async run(): Promise<void> {
    const random = this.#random;
    if (this.#site.clients.side === "kubernetes") {
      if (chance(random, 0.4)) await this.#restoreUnderRaft();
      else if (chance(random, 0.4)) await this.#restoreBeforeLateWrite();
      else if (chance(random, 0.4)) await this.#restoreQuickly();
      else if (chance(random, 0.6)) await this.#rewriteWithoutWitnesses();
    } else if (this.#settledLeader() !== undefined && chance(random, 0.4)) {
      await (chance(random, 0.5) ? this.#restoreBehindTwoMoves() : this.#restoreAfterReturn());
    }
    if (this.#settledLeader() !== undefined && chance(random, 0.4)) await this.#moveToLostLog();
  }

  /** A request that a cut has delayed takes the position of a write that the restore removes. */
  async #restoreBeforeLateWrite(): Promise<void> {
    const site = this.#site;
    const [late, witness] = site.pods.filter(({ isUp }) => isUp);
    if (late?.client === undefined || witness === undefined) return;
    const { client } = late;
    await this.#act(() => {
      site.clients.write(late);
    });
    const backup = site.server.backup();
    client.cut();
    await this.#act(() => {
      for (const pod of [late, witness]) site.clients.write(pod, { isPatient: true });
    });
    const step = drawStep(this.#random, "restoreEtcd", 0, between(this.#random, 1, 2) * outageMs);
    this.#deps.restore(backup, step, "restoreEtcd");
    const lateMs = pick(this.#random, [1, between(this.#random, 1, outageMs), outageMs]);
    await site.pass(step.lastsMs + lateMs);
    // By now, only the Lease needs to know of the loss.
    const silenced = lateMs === outageMs ? site.pods.filter((pod) => pod !== late) : [];
    for (const pod of silenced) pod.client?.cut();
    client.heal();
    await this.#act(() => {
      site.clients.write(late);
    }, 2 * outageMs);
    for (const pod of silenced) pod.client?.heal();
    site.coverage.count("late write after a restore");
    await this.#recovery.untilWritten("one side accepts writes after a late write");
  }

  /** A master misses a write and its loss, although it is without contact only briefly. */
  async #restoreQuickly(): Promise<void> {
    const site = this.#site;
    const [lagging, witness] = site.pods.filter(({ isUp }) => isUp);
    if (lagging === undefined || witness === undefined) return;
    await this.#act(() => {
      site.clients.write(lagging);
    });
    const backup = site.server.backup();
    await this.#act(() => {
      lagging.client?.silenceWatches();
      site.clients.write(witness);
    }, 100);
    const step = drawStep(this.#random, "restoreEtcd", 0, 1.1 * restoreMinMs);
    this.#deps.restore(backup, step, "restoreEtcd");
    await site.pass(step.lastsMs + 1);
    await this.#act(() => {
      site.clients.write(lagging);
    });
    site.coverage.count("fast restore");
    await this.#recovery.untilWritten("one side accepts writes after a fast restore");
  }

  /** After a restore, only a master that has missed the last write reaches the API. */
  async #rewriteWithoutWitnesses(): Promise<void> {
    const site = this.#site;
    const [lagging, ...witnesses] = site.pods.filter(({ isUp }) => isUp);
    const [witness] = witnesses;
    if (lagging === undefined || witness === undefined) return;
    const backup = site.server.backup();
    await this.#act(() => {
      site.clients.write(lagging);
    });
    await this.#act(() => {
      lagging.client?.cut();
      site.clients.write(witness);
    });
    const step = drawStep(this.#random, "restoreEtcd", 0, between(this.#random, 1, 2) * outageMs);
    this.#deps.restore(backup, step, "restoreEtcd");
    for (const { client } of witnesses) client?.cut();
    lagging.client?.heal();
    await site.pass(step.lastsMs + between(this.#random, 1, 15 * outageMs));
    await this.#act(() => {
      this.#deps.remedies.rewrite(lagging);
    }, 2 * leaseWitnessMs);
    for (const { client } of witnesses) client?.heal();
    site.coverage.count("rewrite while the witnesses are cut off");
    await this.#recovery.untilWritten("one side accepts writes after the witnesses have returned");
  }

  /** After a move to Raft, a restore of etcd brings back the open log and its masters. */
  async #restoreUnderRaft(): Promise<void> {
    const site = this.#site;
    const backup = site.server.backup();
    await moveTo("raft", site, this.#recovery);
    const after = pick(this.#random, sequels);
    const leader = this.#settledLeader();
    if (leader === undefined) return;
    if (after === "revival") await this.#revive(leader);
    if (after === "restored backup") await this.#restoreBackup(leader);
    if (after === "later move") await this.#restartDuringMove(leader);
    await this.#restore(backup, after);
  }

  async #revive(leader: RaftMachine): Promise<void> {
    await this.#act(() => {
      reviveAlone(this.#site, leader, this.#random);
    });
    await this.#recovery.untilWritten("the revived master accepts writes");
  }

  /** The restored state has no record of the move. */
  async #restoreBackup(leader: RaftMachine): Promise<void> {
    const site = this.#site;
    let backup: Uint8Array | undefined;
    await this.#act(() => {
      site.call(leader, stepMs, {
        send: ({ backups }, options) => backups.backup(options),
        onDone: ({ pieces }) => {
          backup = Buffer.concat([...pieces].map(({ bytes }) => bytes));
        },
      });
    });
    if (backup === undefined) return;
    await this.#act(await restoreAlone(site, leader, backup, this.#random));
    await this.#recovery.untilWritten("the restored master accepts writes");
  }

  /** The state records only the later move. */
  async #restartDuringMove(leader: RaftMachine): Promise<void> {
    const site = this.#site;
    await this.#act(() => {
      for (const pod of site.pods) pod.kill();
      Operator.of(site).move(leader, "kubernetes");
    });
    await this.#act(() => {
      for (const machine of this.#membersOf(leader)) {
        machine.kill();
        machine.start();
      }
    });
    await this.#recovery.untilWritten("the restarted Raft masters accept writes");
  }

  /** The lost log has recorded a later move than the one that the Raft masters cancel. */
  async #restoreAfterReturn(): Promise<void> {
    const site = this.#site;
    const operator = Operator.of(site);
    const closed = site.raftLeader();
    await moveTo("kubernetes", site, this.#recovery);
    const pod = site.podLeader();
    if (pod === undefined || closed?.isUp !== true) return;
    await this.#act(() => {
      for (const other of site.machines) if (other.lineage !== closed.lineage) other.vacate();
      operator.move(pod, "raft");
    });
    await this.#act(() => {
      operator.cancel(pod);
    });
    await this.#recovery.untilWritten("the cluster stays in Kubernetes mode");
    const backup = site.server.backup();
    const hadNodes = (closed.member?.controlPlane.local().state.nodes.size ?? 0) > 0;
    await this.#act(() => {
      this.#deps.remedies.discardLog();
      for (const one of site.pods) one.kill();
      this.#deps.remedies.cancelWithLoss(closed, "");
    });
    await this.#recovery.untilWritten("one side accepts writes after the loss of the log");
    if (site.clients.side !== "raft") return;
    if (hadNodes) await this.#expectObedientNodes(closed);
    await this.#restore(backup, "cancellation with loss");
  }

  /** Data nodes reject a leader whose epoch is below that of the lost side. */
  async #expectObedientNodes({ name }: RaftMachine): Promise<void> {
    const site = this.#site;
    let acceptedEpoch = 0;
    site.nodes.observeCalls((_, { method }) => (response) => {
      if (method !== "GetNodeStats") return;
      acceptedEpoch = Math.max(acceptedEpoch, Number((response as DataNodeStats).epoch ?? 0));
    });
    await site.pass(outageMs);
    const epoch = site.raftLeader()?.member?.controlPlane.leader().epoch ?? 0;
    site.findings.expect(epoch > 0 && acceptedEpoch <= epoch, "fencing", () => {
      return `a data node has accepted epoch ${String(acceptedEpoch)}, and rejects ${name}`;
    });
  }

  /** Closed Raft masters miss the end of their move, and the next move to other Raft masters. */
  async #restoreBehindTwoMoves(): Promise<void> {
    const site = this.#site;
    const first = this.#membersOf(site.raftLeader());
    const { faultOfWrite } = site;
    let backup: Backup | undefined;
    site.faultOfWrite = (master, kind) => {
      const state = master.member?.controlPlane.local().state;
      const isHandedOver =
        master.side === "kubernetes" && state && backendOf(state) === "kubernetes";
      if (backup === undefined && isHandedOver === true && site.belongsToCluster(master)) {
        backup = site.server.backup();
        site.world.after(0, () => {
          for (const machine of first) machine.kill();
        });
      }
      return faultOfWrite(master, kind);
    };
    await moveTo("kubernetes", site, this.#recovery);
    site.faultOfWrite = faultOfWrite;
    await moveTo("raft", site, this.#recovery);
    if (backup === undefined) return;
    await this.#restore(backup, "two moves");
    await this.#act(() => {
      for (const machine of first) machine.start();
    });
    await this.#writeEverywhere(() => {
      for (const machine of first) if (site.isObsolete(machine)) Operator.of(site).cancel(machine);
    });
  }

  async #restore(backup: Backup, after: string): Promise<void> {
    const site = this.#site;
    const downMs = between(this.#random, 0.6, 2) * outageMs;
    site.world.after(0, () => {
      this.#deps.restore(backup, drawStep(this.#random, "", 0, downMs));
    });
    await site.pass(downMs);
    this.#expectMark();
    await this.#writeEverywhere();
    if (chance(this.#random, 0.5)) await this.#deleteLease();
    site.coverage.count(`etcd restored after: ${after}`);
  }

  #expectMark(): void {
    const { world, findings } = this.#site;
    world.after(leaseWitnessMs, () => {
      findings.expect(this.#deps.losses.isMarked, "one history", () => {
        return "the Raft masters have not marked the old log";
      });
    });
  }

  /** The masters in Kubernetes mode start after the Lease has lost the mark. */
  async #deleteLease(): Promise<void> {
    const { pods, server } = this.#site;
    await this.#act(() => {
      for (const pod of pods) pod.kill();
      for (const { path } of new StoredObjects(server).of("leases")) server.respond("DELETE", path);
      // A move that was under way during the restore may have finished since.
      if (this.#site.clients.side === "raft") this.#expectMark();
    });
    await this.#writeEverywhere(() => {
      for (const pod of pods) pod.start();
    });
  }

  async #writeEverywhere(before: () => void = () => undefined): Promise<void> {
    const site = this.#site;
    for (let left = 8; left > 0; left -= 1) {
      await this.#act(() => {
        before();
        for (const master of site.reachable()) site.clients.write(master);
      }, 2000);
    }
  }

  /** After a restore on Raft, an operator moves back to a namespace that still has its Lease. */
  async #moveToLostLog(): Promise<void> {
    await this.#act(() => {
      this.#deps.remedies.discardLog();
    }, 1);
    await moveTo("kubernetes", this.#site, this.#recovery);
    this.#site.coverage.count("moved to a lost log");
  }

  /** The leader of Raft masters that serve the cluster and do not move it. */
  #settledLeader(): RaftMachine | undefined {
    const leader = this.#site.raftLeader();
    const isSettled = this.#site.clients.side === "raft" && leader?.moveAdmin?.isMoving === false;
    return isSettled ? leader : undefined;
  }

  #membersOf(leader: RaftMachine | undefined): RaftMachine[] {
    return this.#site.machines.filter(({ isUp, lineage }) => isUp && lineage === leader?.lineage);
  }

  #act(action: () => void, waitMs = stepMs): Promise<void> {
    this.#site.world.after(0, action);
    return this.#site.pass(waitMs);
  }
}

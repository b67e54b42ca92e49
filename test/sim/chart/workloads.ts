/** The objects of the masters, the controllers of both workloads, and the kubelet. */
import type { Random } from "../../../src/common/base/random.js";
import type { Manifest } from "../../../src/tools/hooks/master-objects.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import type { MemoryDisk } from "../../support/storage/memory-disk.js";
import { between, chance, streamOf } from "../seeded.js";
import { RaftMachine } from "../site/raft-machine.js";
import type { Pod } from "../site/pod.js";
import type { Site } from "../site/site.js";
import { name, peerOf, raftCountMax } from "./revisions.js";

export type Master = RaftMachine | Pod;

export interface Stored extends Manifest {
  readonly uid: number;
  readonly spec?: { readonly replicas?: number; readonly template?: number };
}

export interface PodState {
  readonly owner: Stored;
  /** The container runs from this time on. Undefined once it has started. */
  startMs: number | undefined;
  /** Feature version of the last container. Undefined until the pod has an address. */
  featureVersion: number | undefined;
  /** Set for a terminating pod: the times of SIGTERM and of its end. */
  ending: { readonly stopMs: number; readonly goneMs: number } | undefined;
}

export interface Claim {
  annotations: Readonly<Record<string, string>>;
  isDeleted: boolean;
  readonly isForeign: boolean;
}

/** As `minReadySeconds` of the StatefulSet. */
const readyMs = 5000;

export class Workloads {
  /** The chart has at most one object of each kind. */
  readonly objects: Map<Manifest["kind"], Stored> = new Map<Manifest["kind"], Stored>();
  readonly pods: Map<Master, PodState> = new Map<Master, PodState>();
  readonly claims: Map<RaftMachine, Claim> = new Map<RaftMachine, Claim>();
  readonly machines: readonly RaftMachine[];
  /** Probability that a pod needs up to a minute to start, or up to 10 s to stop. */
  slowRate = 0;
  readonly #site: Site;
  readonly #random: Random;
  #uidsCount = 0;

  constructor(site: Site) {
    this.#site = site;
    this.#random = streamOf(site.seed, "workloads");
    this.machines = site.machines.slice(0, raftCountMax);
    for (const machine of this.machines) nameAsPod(machine);
    site.mayStart = (master) => this.#prepareStart(master as Master);
  }

  /** Replaces the object of this kind with the result of `edit`. */
  write(kind: Manifest["kind"], edit: (old: Stored | undefined) => Omit<Stored, "uid">): void {
    const old = this.objects.get(kind);
    this.#uidsCount += 1;
    const stored = { ...edit(old), uid: old?.uid ?? this.#uidsCount };
    this.objects.set(kind, stored);
    if ((stored.spec?.template ?? 0) > 0) this.#site.featureVersion = featureVersionMax;
  }

  /** Puts the volume of another cluster at the number of this machine, if that is free. */
  leaveVolume(machine: RaftMachine, disk: MemoryDisk): void {
    if (this.claims.has(machine)) return;
    machine.install({});
    machine.replaceDisk(disk);
    machine.lineage = -1 - machine.place;
    this.claims.set(machine, { annotations: {}, isDeleted: false, isForeign: true });
    this.#site.coverage.count("volume of another cluster");
  }

  terminate(master: Master): void {
    const pod = this.pods.get(master);
    if (pod === undefined || pod.ending !== undefined) return;
    const stopMs = this.#site.world.nowMs + this.#drawDelay(10_000) / 4;
    pod.ending = { stopMs, goneMs: stopMs + this.#drawDelay(10_000) };
    this.#site.note(`the pod ${podNameOf(master)} is terminating`);
  }

  /** Deletes the next outdated Raft pod, as an operator does if `skipped` pods block the update. */
  updateWithout(skipped: ReadonlySet<Master>): void {
    const set = this.objects.get("StatefulSet");
    const others = this.machines
      .slice(0, set?.spec?.replicas ?? 0)
      .filter((one) => !skipped.has(one));
    this.#updateNext(set, others);
  }

  /** Ends the delays of slow pods. */
  hurry(): void {
    this.slowRate = 0;
    for (const pod of this.pods.values()) pod.startMs &&= this.#site.world.nowMs;
  }

  /** Runs until the end of the simulation. */
  reconcile(): void {
    const { world, server, pods } = this.#site;
    if (!server.isDown) {
      this.#reconcile(this.objects.get("StatefulSet"), this.machines);
      this.#reconcile(this.objects.get("Deployment"), pods);
      for (const [machine, { isDeleted }] of this.claims) {
        const isGone = isDeleted && !this.pods.has(machine) && chance(this.#random, 0.5);
        if (isGone) this.claims.delete(machine);
      }
    }
    for (const [master, pod] of this.pods) this.#runKubelet(master, pod);
    world.after(between(this.#random, 20, 500), () => {
      this.reconcile();
    });
  }

  #reconcile(owner: Stored | undefined, masters: readonly Master[]): void {
    const wanted = masters.slice(0, owner?.spec?.replicas ?? 0);
    for (const master of masters) {
      const pod = this.pods.get(master);
      if (owner === undefined || !wanted.includes(master)) this.terminate(master);
      else if (pod === undefined) this.#create(master, owner);
      else if (pod.owner.uid !== owner.uid) this.terminate(master);
    }
    this.#updateNext(owner, wanted);
  }

  #updateNext(owner: Stored | undefined, wanted: readonly Master[]): void {
    const isSettled = (master: Master): boolean =>
      this.pods.get(master)?.ending === undefined && (master.loop?.runningMs ?? 0) > readyMs;
    const outdated = wanted.findLast(
      (master) => this.pods.get(master)?.owner.spec?.template !== owner?.spec?.template,
    );
    if (outdated !== undefined && wanted.every(isSettled)) this.terminate(outdated);
  }

  #create(master: Master, owner: Stored): void {
    if (master instanceof RaftMachine) {
      const claim = this.claims.get(master);
      if (claim?.isDeleted === true) return;
      if (claim === undefined) {
        master.install({});
        this.claims.set(master, { annotations: {}, isDeleted: false, isForeign: false });
      }
    } else master.isDeployed = true;
    const startMs = this.#site.world.nowMs + this.#drawDelay(60_000);
    this.pods.set(master, { owner, startMs, featureVersion: undefined, ending: undefined });
  }

  #runKubelet(master: Master, pod: PodState): void {
    const { nowMs } = this.#site.world;
    if (pod.ending !== undefined) {
      if (nowMs >= pod.ending.stopMs && master.member !== undefined) this.#stop(master, pod);
      if (nowMs < pod.ending.goneMs) return;
      master.kill();
      this.pods.delete(master);
    } else if (!master.isUp) {
      const backOffMs = master.exit === undefined ? 1000 : 10_000;
      pod.startMs ??= nowMs + backOffMs + this.#drawDelay(10_000);
      // The simulator frees the place of a removed member, but the kubelet restarts it.
      if (master instanceof RaftMachine && master.isUnused) master.replaceDisk(master.disk);
      master.start();
    }
  }

  #stop(master: Master, pod: PodState): void {
    master.stop();
    pod.ending &&= { ...pod.ending, stopMs: Infinity };
  }

  /** A Raft container reads the ConfigMap at each start, and cannot start without it. */
  #prepareStart(master: Master): boolean {
    const pod = this.pods.get(master);
    if (pod === undefined || pod.ending !== undefined) return false;
    if (master.isUp) return true;
    if (this.#site.world.nowMs < (pod.startMs ?? 0)) return false;
    if (master instanceof RaftMachine) {
      const data = this.objects.get("ConfigMap")?.data;
      if (data === undefined) return false;
      const peers = data["QUIDDITCH_PEERS"]?.split(",") ?? [];
      master.reconfigure({ peers, join: data["QUIDDITCH_JOIN"] === "true" });
      master.fromKubernetes = data["QUIDDITCH_FROM_KUBERNETES"] === "true";
    }
    pod.startMs = undefined;
    pod.featureVersion = this.#site.featureVersion;
    return true;
  }

  #drawDelay(slowMs: number): number {
    return between(this.#random, 0, chance(this.#random, this.slowRate) ? slowMs : 1000);
  }
}

export function nameAsPod(machine: RaftMachine): void {
  const { place } = machine;
  machine.reconfigure({ nodeId: `${name}-${String(place)}`, peerAddress: peerOf(place) });
}

export function podNameOf(master: Master): string {
  return master instanceof RaftMachine ? master.options.nodeId : master.name;
}

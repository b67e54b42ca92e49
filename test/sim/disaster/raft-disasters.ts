/**
 * The part that resets and damages the disks of Raft masters, and runs `cluster revive` and
 * `backup restore` while the old masters are lost or cut off.
 */
import { exitCode } from "../../../src/common/base/errors.js";
import type { Random } from "../../../src/common/base/random.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import type { Exit } from "../master.js";
import { between, chance, pick, streamOf } from "../seeded.js";
import {
  type ActivePart,
  type Effect,
  once,
  type Part,
  type Step,
  type Undo,
} from "../site/part.js";
import { addressesAt } from "../member-options.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Recovery } from "../site/recovery.js";
import type { Site } from "../site/site.js";
import { OldCopies } from "./raft-copies.js";
import {
  copyOf,
  type CopyPosition,
  incarnationOn,
  isRevivalPrepared,
  paths,
  positionOn,
} from "./raft-disks.js";
import { drawRaftEpisodes } from "./raft-episodes.js";
import { FencingChecker } from "./raft-fencing.js";
import { Incarnations } from "./raft-incarnations.js";
import { LateOrders } from "./raft-late-orders.js";
import { RaftOperator } from "./raft-operator.js";
import { connectDataNodes } from "./restarted-master.js";

const firstNewHost = 20;
/** Time in which a probe reaches an old master, once the faults have ended. */
const contactMs = 3000;
const adviceEveryMs = 3000;

export const raftDisasters: Part = {
  name: "raft disasters",
  required: [
    ...["resetDisk", "flipBit", "removeFile", "wipeDisk"].map((kind) => `disaster: ${kind}`),
    ...["cluster revive", "backup restore"].map((command) => `loss allowed: ${command}`),
    "loss allowed: no reachable member recorded a reset disk",
    "old copy with a witness",
    "old master contacted",
    ...["order", "poll"].map((kind) => `${kind} of an old master at a fenced node`),
    "second incarnation",
    "master returned at another address",
    ...["old-master", "reborn", "stock-taken"].map((event) => `log: ${event}`),
    "remedy: empty the data directory",
    "remedy: member add or replace",
  ],
  draw: drawRaftEpisodes,
  open: (site) => new RaftDisasters(site).part(),
};

interface DiskCopy {
  readonly machine: RaftMachine;
  readonly nodeId: string;
  readonly disk: MemoryDisk;
  readonly position: CopyPosition | undefined;
}

class RaftDisasters {
  readonly #site: Site;
  readonly #random: Random;
  readonly #copies: OldCopies;
  readonly #incarnations: Incarnations;
  readonly #operator: RaftOperator;
  readonly #lateOrders: LateOrders;
  readonly #diskCopies: DiskCopy[] = [];
  #nextHost = firstNewHost;

  constructor(site: Site) {
    this.#site = site;
    this.#random = streamOf(site.seed, "raft disasters at work");
    this.#copies = new OldCopies(site);
    this.#incarnations = new Incarnations(site, this.#copies);
    this.#operator = new RaftOperator(site, this.#incarnations);
    this.#lateOrders = new LateOrders(site);
    new FencingChecker(site, this.#incarnations).start();
    for (const machine of site.machines) {
      connectDataNodes(site, machine, (epoch) => {
        this.#incarnations.onChosen(machine, epoch);
      });
    }
  }

  part(): ActivePart {
    const disasters: Record<string, (machine: RaftMachine, step: Step) => Undo | undefined> = {
      resetDisk: (_, step) => this.#resetDisk(step),
      flipBit: (machine) => this.#damage(machine, "flipBit"),
      removeFile: (machine) => this.#damage(machine, "removeFile"),
      wipeDisk: (machine) => this.#changeDisk(machine, new MemoryDisk()),
      revive: (machine) => this.#revive(machine),
      restore: (machine) => this.#restore(machine),
    };
    const effects: Record<string, Effect> = {
      backUp: once(this.#operator.backUp.bind(this.#operator)),
      copyDisk: once(this.#copyDisk.bind(this)),
    };
    for (const [kind, inflict] of Object.entries(disasters)) {
      effects[kind] = (step) => {
        const machine = this.#machineOf(step);
        // Without a backup, the loss of all disks has no remedy.
        if (machine === undefined || this.#operator.backups.length === 0) return undefined;
        this.#site.isDiskDamaged = true;
        this.#site.coverage.count(`disaster: ${kind}`);
        return inflict(machine, step);
      };
    }
    return {
      effects,
      expectsExit: (master, exit) => master.side === "raft" && this.#expects(exit),
      remedies: this.#operator.remedies(),
      onCalm: this.#onCalm.bind(this),
      finish: this.#finish.bind(this),
    };
  }

  #machineOf({ who }: Step): RaftMachine | undefined {
    const { installed } = this.#operator;
    const leader = who < 0 ? this.#operator.leader() : undefined;
    return leader ?? installed[Math.abs(who) % Math.max(1, installed.length)];
  }

  #expects({ code, message }: Exit): boolean {
    if (!this.#site.isDiskDamaged) return false;
    if (code === exitCode.dataRefused) return true;
    if (code === exitCode.config) {
      // A backup can be restored under the name of a lost master, which later returns.
      const names = this.#operator.installed.map(({ options }) => options.nodeId);
      const hasTwins = new Set(names).size < names.length && message.includes("both have node id");
      return hasTwins || message.includes("belong to different clusters");
    }
    if (code === exitCode.temporary && message.includes("is not trusted")) return true;
    return code === exitCode.bug && this.#copies.isAnyAffected;
  }

  #copyDisk(step: Step): void {
    const machine = this.#machineOf(step);
    if (machine === undefined) return;
    const disk = copyOf(
      step.amount < 0.5 ? machine.disk : machine.disk.crash(this.#random, "lost"),
    );
    this.#diskCopies.push({
      machine,
      nodeId: machine.options.nodeId,
      disk,
      position: machine.standing(),
    });
    this.#site.note(`the disk of ${machine.name} is copied`);
  }

  #resetDisk({ amount }: Step): Undo | undefined {
    const copy = this.#diskCopies.at(amount < 0.7 ? -1 : 0);
    if (copy === undefined) return undefined;
    // The machine may have been used for a restore under another name since.
    copy.machine.reconfigure({ nodeId: copy.nodeId });
    const undo = this.#changeDisk(copy.machine, copyOf(copy.disk));
    this.#copies.onReset(copy.machine, copy.position);
    return undo;
  }

  #damage(machine: RaftMachine, kind: "flipBit" | "removeFile"): Undo | undefined {
    const random = this.#random;
    machine.kill();
    const disk = copyOf(machine.disk);
    const files = disk.paths.filter(
      (path) => path.startsWith(paths.directory) && !path.startsWith(paths.setAside),
    );
    if (files.length === 0) return machine.start.bind(machine);
    const file = pick(random, files);
    this.#site.note(`${kind}: ${file} of ${machine.name}`);
    if (kind === "removeFile") disk.deleteFile(file);
    else disk.damage(file, (bytes) => withFlippedBit(bytes, random));
    const undo = this.#changeDisk(machine, disk);
    // Without one of these files, the disk is back at the time before that file was created.
    const newestSegment = files
      .filter((path) => path.endsWith(".wal"))
      .sort()
      .at(-1);
    if ([paths.suspect, newestSegment].includes(file) && kind === "removeFile")
      this.#copies.onReset(machine, file === newestSegment ? positionOn(disk) : undefined);
    return undo;
  }

  #changeDisk(machine: RaftMachine, disk: MemoryDisk): Undo {
    this.#site.note(`the disk of ${machine.name} changes`);
    this.#copies.forgetWitness(machine);
    machine.replaceDisk(disk);
    this.#incarnations.onDiskChanged();
    return machine.start.bind(machine);
  }

  #revive(machine: RaftMachine): Undo {
    const undo = this.#separateFrom(machine);
    this.#operator.run(async () => {
      await this.#operator.revive(machine);
      machine.restore();
      machine.start();
    });
    return undo;
  }

  /** Restores on the machine, or under its name on a new one. */
  #restore(old: RaftMachine): Undo {
    const random = this.#random;
    const free = this.#site.machines.find(({ isUnused }) => isUnused);
    const machine = free !== undefined && chance(random, 0.6) ? free : old;
    const { backups } = this.#operator;
    const backup = pick(random, [...backups.slice(0, 1), ...backups.slice(-1)]);
    if (machine !== old)
      machine.reconfigure({ nodeId: old.options.nodeId, join: false, peers: [] });
    const undo = this.#separateFrom(machine);
    this.#operator.run(async () => {
      await this.#operator.restore(machine, backup);
      machine.restore();
      machine.start();
    });
    return undo;
  }

  /**
   * The other masters are lost, or keep running behind a partition, until the undo. The last orders
   * to the data nodes arrive again.
   */
  #separateFrom(machine: RaftMachine): Undo {
    const { network, world } = this.#site;
    const random = this.#random;
    this.#lateOrders.repeatRecent();
    const others = this.#operator.installed.filter((one) => one !== machine);
    if (chance(random, 0.3)) {
      const cuts = others.flatMap(({ place }) => [
        network.cut(place, machine.place),
        network.cut(machine.place, place),
      ]);
      return () => {
        for (const heal of cuts) world.after(between(random, 0, 2000), heal);
      };
    }
    for (const other of others) other.lose();
    return () => {
      for (const other of others) {
        world.after(between(random, 0, pick(random, [100, 4000])), () => {
          this.#bringBack(other);
        });
      }
    };
  }

  #bringBack(machine: RaftMachine): void {
    machine.restore();
    if (!machine.isUp && !machine.isUnused && chance(this.#random, 0.2)) {
      machine.reconfigure(addressesAt(this.#nextHost));
      this.#nextHost += 1;
      this.#operator.updatePeers();
      this.#site.note(`${machine.name} returns at ${machine.peerAddress}`);
      this.#site.coverage.count("master returned at another address");
    }
    machine.start();
  }

  #onCalm(): void {
    const { machines, clusterUuid, world } = this.#site;
    for (const machine of machines) machine.restore();
    if (!this.#site.isDiskDamaged) return;
    // No master can report that no data is left, or that an old copy was not detected.
    const check = (): void => {
      const hasData = this.#operator.installed
        .filter(isNotRejected)
        .some(
          ({ disk }) => incarnationOn(disk, clusterUuid) !== undefined || isRevivalPrepared(disk),
        );
      const isAffected = this.#copies.affects(this.#incarnations.newest.id);
      const mustRestart = !hasData || isAffected;
      if (mustRestart) this.#operator.restartCluster();
      world.after(mustRestart ? 30_000 : 2000, check);
    };
    world.after(0, check);
  }

  /** Old masters must stop, and the advice must bring each master back. */
  async #finish(recovery: Recovery): Promise<void> {
    const site = this.#site;
    if (site.isDiskDamaged) {
      await this.#checkOldMasters();
      let adviceMs = site.world.nowMs;
      await recovery.until(
        "each master is a member of the newest incarnation",
        () => this.#areAllMembers() && this.#operator.lostMembers().length === 0,
        () => {
          if (site.world.nowMs < adviceMs) return;
          adviceMs = site.world.nowMs + adviceEveryMs;
          this.#introduceLeader();
          recovery.followAdvice();
          if (this.#areAllMembers()) this.#operator.removeLostMembers();
        },
      );
    }
    this.#incarnations.end();
  }

  async #checkOldMasters(): Promise<void> {
    const site = this.#site;
    const incarnations = this.#incarnations;
    const isKnownOld = (one: RaftMachine): boolean =>
      incarnations.isOld(one) &&
      incarnations.lastRestart?.addresses.includes(one.peerAddress) === true;
    const before = site.machines.filter(isKnownOld).map(({ loop }) => loop);
    const leader = this.#operator.leader();
    if (before.length === 0 || leader === undefined) return;
    await site.pass(contactMs);
    const running = site.machines.find((one) => isKnownOld(one) && before.includes(one.loop));
    site.findings.expect(running === undefined, "one cluster", () => {
      return `the old master ${String(running?.name)} keeps running on an intact network`;
    });
  }

  /**
   * Adds the leader to the peers of the other masters, which may know only lost addresses. Empties
   * a master that has founded another cluster on a wiped disk.
   */
  #introduceLeader(): void {
    const leader = this.#operator.leader();
    if (leader === undefined) return;
    const { peerAddress } = leader;
    for (const machine of this.#operator.installed) {
      const clusterUuid = machine.member?.clusterUuid ?? "";
      if (clusterUuid !== "" && clusterUuid !== this.#site.clusterUuid) {
        machine.install({ join: true, peers: [peerAddress] });
      }
      const peers = machine.transport?.handlers.describe().peers;
      if (peers === undefined || peers.includes(peerAddress) || this.#isMember(machine)) continue;
      machine.kill();
      machine.reconfigure({ peers: [...peers, peerAddress] });
      machine.start();
    }
  }

  #areAllMembers(): boolean {
    return (
      this.#operator.leader() !== undefined &&
      this.#operator.installed.every((one) => this.#isMember(one))
    );
  }

  #isMember(machine: RaftMachine): boolean {
    const members = this.#operator.leader()?.member?.running?.replica.directory.members ?? [];
    const memberId = machine.standing()?.memberId;
    return !this.#incarnations.isOld(machine) && members.some((one) => one.memberId === memberId);
  }
}

/** False if a newer incarnation has rejected the data of this master. */
function isNotRejected({ exit }: RaftMachine): boolean {
  return exit?.message.includes("has no place for the data") !== true;
}

/** Flips a bit in the used part of a file. The end of a log segment contains only zeros. */
function withFlippedBit(bytes: Uint8Array, random: Random): Uint8Array {
  const usedCount = bytes.findLastIndex((byte) => byte !== 0) + 1;
  const target = chance(random, 0.3) ? usedCount - 1 : random.below(Math.max(1, usedCount));
  return bytes.map((byte, at) => (at === target ? byte ^ 1 : byte));
}

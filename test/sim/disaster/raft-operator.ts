/** An operator who creates backups, revives and restores the cluster, and follows advice. */
import { MasterError } from "../../../src/common/base/errors.js";
import type { Random } from "../../../src/common/base/random.js";
import type { MachineState } from "../../../src/master/cluster/machine/machine.js";
import type { MemberRecord } from "../../../src/master/cluster/machine/member-directory.js";
import type { MemberOperation } from "../../../src/master/cluster/member.js";
import { noMember } from "../../../src/master/raft/types.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import { streamOf } from "../seeded.js";
import type { RaftMachine } from "../site/raft-machine.js";
import { type Remedy, waitsForForeignNode } from "../site/recovery.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import {
  copyOf,
  freeSetAside,
  incarnationOn,
  prepareRestore,
  prepareRevival,
  revivableState,
} from "./raft-disks.js";
import type { Incarnations, Restart } from "./raft-incarnations.js";
import { newMemberId, nowMsOf } from "./restarted-master.js";

const budgetMs = 5000;
/** Time without a leader before the operator accepts data loss. A revival takes more than 10 s. */
const patienceMs = 20_000;

interface Backup {
  readonly bytes: Uint8Array;
  readonly state: MachineState;
}

export class RaftOperator {
  readonly backups: Backup[] = [];
  readonly #site: Site;
  readonly #incarnations: Incarnations;
  readonly #random: Random;
  /** Time of the last restart of the cluster, or at which it last had a leader. */
  #waitingSinceMs = 0;

  constructor(site: Site, incarnations: Incarnations) {
    this.#site = site;
    this.#incarnations = incarnations;
    this.#random = streamOf(site.seed, "raft operator");
  }

  /** Machines with a disk, whether or not a master runs there. */
  get installed(): RaftMachine[] {
    return this.#site.machines.filter(({ isUnused }) => !isUnused);
  }

  /** The leader of the newest incarnation. */
  leader(): RaftMachine | undefined {
    const site = this.#site;
    return site.machines.find(
      (one) =>
        one.member?.controlPlane.leader().isSelf === true &&
        site.belongsToCluster(one) &&
        !this.#incarnations.isOld(one) &&
        !this.#incarnations.isAffected(one),
    );
  }

  backUp(): void {
    const leader = this.leader();
    if (leader === undefined) return;
    this.#site.call(leader, budgetMs, {
      send: ({ backups }, options) => backups.backup(options),
      onDone: ({ pieces, version }) => {
        const state = leader.member?.running?.machine.state;
        if (state?.cluster.version !== version) return;
        this.backups.push({ bytes: Buffer.concat([...pieces].map(({ bytes }) => bytes)), state });
      },
    });
  }

  /** Stops the master, and runs `cluster revive --accept-data-loss`. Returns false if that fails. */
  async revive(machine: RaftMachine): Promise<boolean> {
    machine.replaceDisk(copyOf(machine.disk));
    const { disk } = machine;
    const state = await revivableState(disk);
    if (state?.cluster.clusterUuid !== this.#site.clusterUuid) return false;
    prepareRevival(disk, nowMsOf(this.#site), () =>
      this.#announce(machine, "cluster revive", state),
    );
    return true;
  }

  /** Empties the disk, and runs `backup restore`. */
  async restore(machine: RaftMachine, { bytes, state }: Backup): Promise<void> {
    const disk = new MemoryDisk();
    machine.replaceDisk(disk);
    this.#incarnations.onDiskChanged();
    const memberId = this.#announce(machine, "backup restore", state);
    await prepareRestore(disk, bytes, {
      memberId,
      nodeId: machine.options.nodeId,
      nowMs: nowMsOf(this.#site),
    });
  }

  /** Runs offline commands, which use only microtasks, so no other event comes between. */
  run(commands: () => Promise<void>): void {
    commands().catch((thrown: unknown) => {
      const text =
        thrown instanceof Error ? String(thrown.stack) : MasterError.from(thrown).message;
      this.#site.findings.add("command failed", text);
    });
  }

  /** Follows "When most masters lost their data" in docs/members.md, or else docs/backup.md. */
  restartCluster(): void {
    if (this.installed.some(waitsForForeignNode)) return;
    this.#waitingSinceMs = this.#site.world.nowMs;
    this.run(async () => {
      const machines = this.installed;
      for (const machine of machines) machine.kill();
      const best = await this.#withMostData(machines);
      const backup = this.backups.at(-1);
      const first = best ?? machines[0] ?? this.#site.machines[0];
      if (first === undefined || backup === undefined) return;
      if (best === undefined || !(await this.revive(best))) await this.restore(first, backup);
      // A prepared revival on another machine would block this one.
      for (const machine of machines) {
        const hasData = incarnationOn(machine.disk, this.#site.clusterUuid) !== undefined;
        if (machine !== first && !hasData) machine.vacate();
      }
      first.clockFaults.wallOffsetMs = 0;
      this.updatePeers();
      first.restore();
      first.start();
      this.#startOthersAfter(this.#incarnations.newest.id);
    });
  }

  #startOthersAfter(incarnationId: number): void {
    const { world } = this.#site;
    const isOverdue = world.nowMs - this.#waitingSinceMs >= patienceMs;
    if (isOverdue || this.#incarnations.newest.id !== incarnationId) {
      for (const machine of this.installed) machine.start();
      return;
    }
    world.after(1000, () => {
      this.#startOthersAfter(incarnationId);
    });
  }

  /** Removes the members that no machine runs any more, as `member list` shows them. */
  removeLostMembers(): void {
    const leader = this.leader();
    const [memberId] = this.lostMembers();
    if (leader !== undefined && memberId !== undefined) this.#remove(leader, memberId);
  }

  #remove(leader: RaftMachine, memberId: number): void {
    this.#site.call(leader, budgetMs, {
      send: ({ admin }, options) => admin.administer({ kind: "remove", memberId }, options),
    });
  }

  lostMembers(): number[] {
    const members = this.leader()?.member?.running?.replica.directory.members ?? [];
    const present = this.installed.map((machine) => machine.standing()?.memberId);
    return members.map(({ memberId }) => memberId).filter((id) => !present.includes(id));
  }

  /** Lists the current addresses of all masters in each configuration. */
  updatePeers(): void {
    const peers = this.installed.map(({ peerAddress }) => peerAddress);
    for (const machine of this.installed) machine.reconfigure({ peers });
  }

  remedies(): Remedy[] {
    const restart = (): void => {
      const { nowMs } = this.#site.world;
      if (this.leader() !== undefined) this.#waitingSinceMs = nowMs;
      if (nowMs - this.#waitingSinceMs >= patienceMs) this.restartCluster();
    };
    return [
      {
        name: "cluster revive or backup restore",
        advice: /cluster revive|backup restore|stop one of the two/,
        run: restart,
      },
      {
        name: "empty the data directory",
        advice:
          /different clusters|with an empty one|empty data directory|start it with --join|start this member with --join/,
        run: (master, message) => {
          this.#reinstall(master, message);
        },
      },
      {
        name: "correct peers",
        advice: /correct peers/,
        run: (master) => {
          this.updatePeers();
          master.start();
        },
      },
      {
        name: "remove old data from set-aside/",
        advice: /remove old data that you do not need/,
        run: ({ place }) => {
          const machine = this.#site.machines[place];
          if (machine === undefined) return;
          freeSetAside(machine.disk);
          machine.start();
        },
      },
      {
        name: "member add or replace",
        advice: /member (add|replace \S+) [\d.:]+`/,
        run: (master, message) => {
          this.#add(master, message);
        },
      },
    ];
  }

  #reinstall(master: SiteMaster, message: string): void {
    const leader = this.leader();
    const machine = this.#site.machines[master.place];
    if (leader === undefined || machine === undefined) return;
    const hasWaited = (machine.loop?.runningMs ?? 0) > patienceMs;
    const isUnlisted = hasWaited && message.includes("does not list this member");
    if (machine.exit === undefined && !isUnlisted) return;
    machine.install({ join: true, peers: [leader.peerAddress] });
    this.#incarnations.onDiskChanged();
  }

  #add(master: SiteMaster, message: string): void {
    const leader = this.leader();
    const machine = this.#site.machines[master.place];
    if (leader === undefined || machine === undefined) return;
    const { peerAddress } = machine;
    const [, nodeId] = /member replace (\S+)/.exec(message) ?? [];
    const members = leader.member?.running?.replica.directory.members ?? [];
    const operation = operationFor(
      members.filter((one) => one.nodeId === nodeId),
      peerAddress,
    );
    this.#site.call(leader, budgetMs, {
      send: ({ admin }, options) => admin.administer(operation, options),
      onFailed: (error) => {
        this.#site.note(`member ${operation.kind} for ${master.name}: ${error.message}`);
        if (error.message.includes("give the new one another --node-id")) {
          machine.install({ nodeId: `${machine.name}b`, join: true, peers: [leader.peerAddress] });
        }
        const [, obstacle] =
          /member remove (\S+)`/.exec(error.message) ??
          /(\S+) already replaces/.exec(error.message) ??
          [];
        const memberId = members.find((one) => one.nodeId === obstacle)?.memberId;
        if (memberId !== undefined) this.#remove(leader, memberId);
      },
    });
  }

  async #withMostData(machines: readonly RaftMachine[]): Promise<RaftMachine | undefined> {
    const candidates: { machine: RaftMachine; state: MachineState }[] = [];
    for (const machine of machines) {
      const state = await revivableState(machine.disk);
      if (state?.cluster.clusterUuid === this.#site.clusterUuid)
        candidates.push({ machine, state });
    }
    candidates.sort((a, b) => b.state.term - a.state.term || b.state.logIndex - a.state.logIndex);
    return candidates[0]?.machine;
  }

  #announce(machine: RaftMachine, command: Restart["command"], state: MachineState): number {
    const memberId = newMemberId(this.#random);
    const addresses = state.directory.members.map(({ address }) => address);
    this.#incarnations.announce(memberId, { command, state: state.cluster, addresses });
    this.#incarnations.onDiskChanged();
    this.#waitingSinceMs = this.#site.world.nowMs;
    this.#site.note(`${command} on ${machine.name}, version ${String(state.cluster.version)}`);
    return memberId;
  }
}

/** `member replace` rejects a member that has a replacement already: "remove it first". */
function operationFor(namesakes: readonly MemberRecord[], peerAddress: string): MemberOperation {
  const replacement = namesakes.find(({ replaces }) => replaces !== noMember);
  if (namesakes.length > 1 && replacement !== undefined) {
    return { kind: "remove", memberId: replacement.memberId };
  }
  const [old] = namesakes;
  if (old === undefined) return { kind: "add", peerAddress, suffrage: "voter" };
  return { kind: "replace", memberId: old.memberId, peerAddress };
}

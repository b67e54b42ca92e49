/** Restarts a cluster on one Raft machine, and retires the other members. */
import type { Random } from "../../../src/common/base/random.js";
import { reconcileRestoredCluster } from "../../../src/master/leader/restore/restored-cluster.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import { epochWallMs } from "../event-loop.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Site } from "../site/site.js";
import { copyOf, prepareRestore, prepareRevival } from "./raft-disks.js";

/** Lets a revival or a restore on this machine compare its state with the data nodes. */
export function connectDataNodes(
  { nodes }: Site,
  machine: RaftMachine,
  onChosen: (epoch: number) => void = () => undefined,
): void {
  machine.extraDeps = ({ loop, log }) => ({
    compareWithDataNodes: (cluster, leader, waiting) => {
      onChosen(leader.epoch);
      return reconcileRestoredCluster(cluster, leader, waiting, {
        clock: loop.clock,
        log,
        arrivals: { all: () => [] },
        dialDataNode: (address) => nodes.dial(machine.place, loop, address),
      });
    },
  });
}

/** Runs `cluster revive`. */
export function reviveAlone(site: Site, machine: RaftMachine, random: Random): void {
  const disk = copyOf(machine.disk);
  prepareRevival(disk, nowMsOf(site), () => newMemberId(random));
  startAlone(site, machine, disk);
}

/** Runs `backup restore`. Returns the function that starts the master. */
export async function restoreAlone(
  site: Site,
  machine: RaftMachine,
  backup: Uint8Array,
  random: Random,
): Promise<() => void> {
  const disk = new MemoryDisk();
  const { nodeId } = machine.options;
  await prepareRestore(disk, backup, {
    memberId: newMemberId(random),
    nodeId,
    nowMs: nowMsOf(site),
  });
  return () => {
    startAlone(site, machine, disk);
  };
}

function startAlone(site: Site, machine: RaftMachine, disk: MemoryDisk): void {
  for (const other of site.machines) if (other !== machine) other.vacate();
  connectDataNodes(site, machine);
  machine.replaceDisk(disk);
  machine.start();
}

export function newMemberId(random: Random): number {
  return random.uint32() * 1024 + 1;
}

export function nowMsOf({ world }: Site): number {
  return epochWallMs + Math.floor(world.nowMs);
}

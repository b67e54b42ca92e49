/**
 * Injects the planned faults, and ends them. No fault damages synced data, so any loss is a bug.
 */
import { seenAs } from "./coverage.js";
import type { DataNodes } from "./data-nodes.js";
import { firstNodePlace } from "./data-nodes.js";
import type { CallPlace, EndStyle, SimMaster } from "./master.js";
import type { MemberChanges } from "./member-changes.js";
import type { NodeIntents } from "./node-intents.js";
import type { SimNetwork } from "./network.js";
import type { Losses } from "./lost-masters/losses.js";
import type { FaultKind } from "./fault-kinds.js";
import type { Fault } from "./plan.js";
import { type Reference, requestNoOf } from "./reference.js";
import type { Coverage } from "./violation.js";
import type { World } from "./world.js";

export interface FaultTargets {
  readonly world: World;
  readonly masters: readonly SimMaster[];
  readonly network: SimNetwork;
  readonly nodes: DataNodes;
  readonly members: MemberChanges;
  readonly intents: NodeIntents;
  /** Only `killInForward` needs it. */
  readonly reference?: Reference;
  /** Absent if no master is lost for good. */
  readonly losses?: Losses | undefined;
  readonly coverage: Coverage;
  /** The place of the leader, or undefined. */
  readonly leader: () => number | undefined;
}

type Undo = () => void;

const powerStyles: readonly EndStyle[] = ["lost", "torn", "reordered", "any", "kept"];
/** Kinds of disk calls during which the power can fail. */
const callPlaces: readonly CallPlace[] = ["logSync", "logSync", "logSync", "snapshots", "any"];
/** Free space of a full disk. It is too small for the log. */
const fullDiskBytes = 0;
/** A disk without faults. */
const roomyDiskBytes: number = 2 ** 40;
/** Maximum time between a forwarded proposal and the kill: enough to send it, rarely to commit. */
const killDelayMsMax = 4;

export class Faults {
  readonly #targets: FaultTargets;
  /** Functions that end the active faults. */
  readonly #undos = new Set<Undo>();

  constructor(targets: FaultTargets) {
    this.#targets = targets;
  }

  /** Injects the fault, and schedules its end. */
  inflict(fault: Fault): void {
    const undo = effects[fault.kind](this.#targets, fault);
    if (undo === undefined) return;
    this.#undos.add(undo);
    this.#targets.world.after(fault.lastsMs, () => {
      if (this.#undos.delete(undo)) undo();
    });
  }

  /** Ends all active faults. */
  heal(): void {
    const undos = [...this.#undos];
    this.#undos.clear();
    for (const undo of undos) undo();
  }
}

type Effect = (targets: FaultTargets, fault: Fault) => Undo | undefined;

function masterOf({ masters, leader }: FaultTargets, fault: Fault): SimMaster | undefined {
  const place = fault.who === -1 ? (leader() ?? 0) : fault.who % masters.length;
  return masters[place];
}

function powerStyle({ amount }: Fault): EndStyle {
  return powerStyles[Math.floor(amount * powerStyles.length)] ?? "any";
}

/** Counts a fault if it had a target. */
function count({ coverage }: FaultTargets, { kind }: Fault, isMet: boolean | undefined): void {
  if (isMet === true) coverage.count(seenAs[kind]);
}

function crash(targets: FaultTargets, fault: Fault, style: EndStyle): Undo {
  const master = masterOf(targets, fault);
  count(targets, fault, master?.isUp);
  master?.crash(style);
  return () => master?.start();
}

function crashAll(targets: FaultTargets, fault: Fault, style: EndStyle): Undo {
  const { masters } = targets;
  const areUp = masters.filter(({ isUp }) => isUp).length > 1;
  count(targets, fault, areUp);
  for (const master of masters) master.crash(style);
  return () => {
    for (const master of masters) master.start();
  };
}

/**
 * Kills the leader just after it has received the next forwarded write of a client. The call fails
 * as after a connection reset. The fault counts only if the next leader commits that same entry,
 * because only then would a repeated proposal be applied twice.
 */
function killInForward(targets: FaultTargets, fault: Fault): Undo | undefined {
  const { network, world, masters, reference } = targets;
  if (reference === undefined) return undefined;
  let undo: Undo | undefined;
  const disarm = (): void => {
    network.breaksForward = () => false;
  };
  network.breaksForward = ({ origin, epoch }, { machineIndex }) => {
    const requestNo = requestNoOf(origin);
    if (requestNo === undefined) return false;
    disarm();
    const timer = world.after(fault.amount * killDelayMsMax, () => {
      const { lastLogIndex } = reference;
      masters[machineIndex]?.crash("kill");
      undo = () => {
        const logIndex = reference.committed(requestNo)?.logIndex ?? 0;
        count(targets, fault, logIndex > lastLogIndex && reference.termAt(logIndex) === epoch);
        masters[machineIndex]?.start();
      };
    });
    undo = () => {
      timer.cancel();
    };
    return true;
  };
  return () => {
    (undo ?? disarm)();
  };
}

/** Kills or pauses a data node, or cuts its power. */
function strike(targets: FaultTargets, fault: Fault, how: "process" | "power" | "silence"): Undo {
  const { nodes } = targets;
  const at = Math.max(0, fault.who);
  count(targets, fault, nodes.count > 0);
  if (how === "silence") nodes.silence(at);
  else nodes.kill(at, how);
  return () => {
    nodes.revive(at);
  };
}

/** Cuts the links between masters and data nodes that `isCut` selects. */
function cutWays(
  targets: FaultTargets,
  fault: Fault,
  isCut: (from: number, to: number) => boolean,
): Undo {
  const masters = targets.masters.map(({ place }) => place);
  const nodes = Array.from({ length: targets.nodes.count }, (_, at) => firstNodePlace + at);
  const all = [...masters, ...nodes];
  const heals: Undo[] = [];
  for (const from of all) {
    for (const to of all) {
      if (from !== to && isCut(from, to)) heals.push(targets.network.cut(from, to));
    }
  }
  count(targets, fault, heals.length > 0);
  return () => {
    for (const heal of heals) heal();
  };
}

/** Assigns each place to one of two sides, by the bits of a random number. */
function sideOf({ amount }: Fault, place: number): boolean {
  return (Math.floor(amount * 2 ** 30) >> (place % 28)) % 2 === 1;
}

const effects: Readonly<Record<FaultKind, Effect>> = {
  kill: (targets, fault) => crash(targets, fault, "kill"),
  power: (targets, fault) => crash(targets, fault, powerStyle(fault)),
  powerInCall: (targets, fault) => {
    const place = callPlaces[Math.floor(fault.amount * 64) % callPlaces.length] ?? "any";
    const callsCount = 1 + (Math.floor(fault.amount * 4096) % (place === "any" ? 30 : 3));
    masterOf(targets, fault)?.cutPowerAtCall(callsCount, place);
    return undefined;
  },
  killInForward,
  killAll: (targets, fault) => crashAll(targets, fault, "kill"),
  powerAll: (targets, fault) => crashAll(targets, fault, powerStyle(fault)),
  pause: (targets, fault) => {
    const master = masterOf(targets, fault);
    const loop = master?.loop;
    count(targets, fault, loop?.isRunning);
    loop?.pause();
    return () => loop?.resume();
  },
  isolate: (targets, fault) => {
    const place = masterOf(targets, fault)?.place;
    return cutWays(targets, fault, (from, to) => from === place || to === place);
  },
  halves: (targets, fault) =>
    cutWays(targets, fault, (from, to) => sideOf(fault, from) !== sideOf(fault, to)),
  oneWay: (targets, fault) => {
    const place = masterOf(targets, fault)?.place;
    const outgoing = fault.amount < 0.5;
    return cutWays(targets, fault, (from, to) => (outgoing ? from : to) === place);
  },
  bridge: (targets, fault) => {
    const bridge = masterOf(targets, fault)?.place;
    return cutWays(
      targets,
      fault,
      (from, to) => from !== bridge && to !== bridge && sideOf(fault, from) !== sideOf(fault, to),
    );
  },
  lossy: (targets, fault) => {
    const { conditions } = targets.network;
    const added = fault.amount * 0.4;
    count(targets, fault, true);
    conditions.lossRate += added;
    return () => {
      conditions.lossRate = Math.max(0, conditions.lossRate - added);
    };
  },
  repeating: (targets, fault) => {
    const { conditions } = targets.network;
    const added = fault.amount * 0.4;
    count(targets, fault, true);
    conditions.repeatRate += added;
    const before = conditions.overtakes;
    conditions.overtakes = true;
    return () => {
      conditions.repeatRate = Math.max(0, conditions.repeatRate - added);
      conditions.overtakes = before;
    };
  },
  slowWire: (targets, fault) => {
    const { conditions } = targets.network;
    const added = fault.amount * fault.amount * 400;
    count(targets, fault, true);
    conditions.extraDelayMs += added;
    return () => {
      conditions.extraDelayMs = Math.max(0, conditions.extraDelayMs - added);
    };
  },
  clockJump: (targets, fault) => {
    const master = masterOf(targets, fault);
    if (master !== undefined) {
      count(targets, fault, master.isUp);
      master.clockFaults.wallOffsetMs += Math.floor((fault.amount - 0.5) * 7_200_000);
    }
    return undefined;
  },
  slowDisk: (targets, fault) => {
    const conditions = masterOf(targets, fault)?.diskConditions;
    const added = fault.amount < 0.1 ? 12_000 : fault.amount * 2000;
    if (conditions !== undefined) conditions.extraMs += added;
    return () => {
      if (conditions !== undefined) conditions.extraMs = Math.max(0, conditions.extraMs - added);
    };
  },
  fullDisk: (targets, fault) => {
    const master = masterOf(targets, fault);
    master?.setCapacity(fullDiskBytes);
    return () => master?.setCapacity(roomyDiskBytes);
  },
  failedSync: (targets, fault) => {
    const disk = masterOf(targets, fault)?.disk;
    if (disk !== undefined) disk.failNextSync = true;
    return undefined;
  },
  transfer: (targets) => {
    const place = targets.leader();
    if (place !== undefined) targets.masters[place]?.handOver();
    return undefined;
  },
  stop: (targets, fault) => {
    const master = masterOf(targets, fault);
    master?.stop();
    return () => master?.start();
  },
  lose: (targets, fault) => {
    const master = masterOf(targets, fault);
    if (master !== undefined) targets.losses?.lose(master);
    return undefined;
  },
  wipe: (targets, fault) => {
    const master = masterOf(targets, fault);
    const isErased = master !== undefined && targets.losses?.erase(master) === true;
    return isErased
      ? () => {
          master.start();
        }
      : undefined;
  },
  suspend: (targets, fault) => {
    const loops = targets.masters.flatMap(({ loop }) => loop ?? []);
    count(targets, fault, loops.length > 0);
    for (const loop of loops) loop.pause();
    return () => {
      for (const loop of loops) loop.resume();
    };
  },
  nodeKill: (targets, fault) => strike(targets, fault, "process"),
  nodePower: (targets, fault) => strike(targets, fault, "power"),
  nodeSilent: (targets, fault) => strike(targets, fault, "silence"),
  nodeCut: (targets, fault) => {
    if (targets.nodes.count === 0) return undefined;
    const place = firstNodePlace + (Math.max(0, fault.who) % targets.nodes.count);
    return cutWays(targets, fault, (from, to) => from === place || to === place);
  },
  nodeIntent: ({ intents }, fault) => intents.set(fault),
  lateReplicas: ({ nodes }, fault) => nodes.delayReplicas(fault.amount),
  addMember: ({ members }, fault) => {
    members.add(fault);
    return undefined;
  },
  removeMember: ({ members }, fault) => {
    members.remove(fault);
    return undefined;
  },
  replaceMember: ({ members }, fault) => {
    members.replace(fault);
    return undefined;
  },
  promoteMember: ({ members }, fault) => {
    members.promote(fault);
    return undefined;
  },
  transferTo: ({ members }, fault) => {
    members.transfer(fault);
    return undefined;
  },
};

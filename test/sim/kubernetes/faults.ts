/**
 * Injects the planned faults between the masters and the API server, and ends them. No fault
 * changes or deletes a stored object, so any loss is a bug.
 */
import type { DataNodes } from "../data-nodes.js";
import type { OperationKind } from "../fault-kinds.js";
import type { NodeIntents } from "../node-intents.js";
import type { Fault } from "../plan.js";
import type { Coverage } from "../violation.js";
import type { World } from "../world.js";
import type { ConnectionFaults, ModelClient } from "../../support/kubernetes/model-client.js";
import type { ModelServer } from "../../support/kubernetes/model-server.js";
import type { ApiFaultKind } from "./config.js";
import type { KubernetesMaster } from "./master.js";

export type ApiFault = Fault<ApiFaultKind | OperationKind>;

/** A master that is connected to the API server. */
export type ApiMaster = Pick<
  KubernetesMaster,
  "place" | "client" | "loop" | "clockFaults" | "start" | "stop" | "crash" | "transfer"
>;

export interface ApiFaultTargets {
  readonly world: World;
  readonly server: ModelServer;
  readonly masters: readonly ApiMaster[];
  readonly nodes: DataNodes;
  readonly intents: NodeIntents;
  readonly coverage: Coverage;
  /** Conditions of a connection without faults. */
  readonly calm: ConnectionFaults;
  /** The place of the leader, or undefined. */
  readonly leader: () => number | undefined;
}

type Undo = () => void;

export class ApiFaults {
  readonly #targets: ApiFaultTargets;
  /** Functions that end the active faults. */
  readonly #undos = new Set<Undo>();

  constructor(targets: ApiFaultTargets) {
    this.#targets = targets;
  }

  /** Injects the fault, and schedules its end. */
  inflict(fault: ApiFault): void {
    const undo = this.#begin(fault);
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

  #begin(fault: ApiFault): Undo | undefined {
    const { intents, nodes, coverage } = this.#targets;
    if (fault.kind === "nodeIntent") return intents.set(fault);
    if (fault.kind === "lateReplicas") return nodes.delayReplicas(fault.amount);
    const effect = effects[fault.kind as ApiFaultKind];
    const undo = effect(this.#targets, fault);
    coverage.count(`fault: ${fault.kind}`);
    return undo;
  }
}

type Effect = (targets: ApiFaultTargets, fault: ApiFault) => Undo | undefined;

function masterOf({ masters, leader }: ApiFaultTargets, fault: ApiFault): ApiMaster {
  const place = fault.who === -1 ? (leader() ?? 0) : fault.who % masters.length;
  const master = masters[place];
  if (master === undefined) throw new Error("there is a master in each place");
  return master;
}

/** Cuts the connections of some processes to the API server. */
function cut(clients: readonly (ModelClient | undefined)[], isReset: boolean): Undo {
  for (const client of clients) client?.cut();
  return () => {
    for (const client of clients) {
      // A connection that was silent for long may be closed before the fault ends.
      if (isReset) client?.reset("the connection was reset");
      client?.heal();
    }
  };
}

/** Changes the conditions of a connection. If two such faults overlap, the first end ends both. */
function spoil(targets: ApiFaultTargets, fault: ApiFault, faults: Partial<ConnectionFaults>): Undo {
  const { client } = masterOf(targets, fault);
  const before = Object.keys(faults).map((name) => [
    name,
    targets.calm[name as keyof ConnectionFaults],
  ]);
  Object.assign(client?.faults ?? {}, faults);
  return () => {
    Object.assign(client?.faults ?? {}, Object.fromEntries(before));
  };
}

const effects: Readonly<Record<ApiFaultKind, Effect>> = {
  kill: (targets, fault) => {
    const master = masterOf(targets, fault);
    master.crash();
    return () => {
      master.start();
    };
  },
  killAll: ({ masters }) => {
    for (const master of masters) master.crash();
    return () => {
      for (const master of masters) master.start();
    };
  },
  stop: (targets, fault) => {
    const master = masterOf(targets, fault);
    master.stop();
    return () => {
      master.start();
    };
  },
  pause: (targets, fault) => {
    const { loop } = masterOf(targets, fault);
    loop?.pause();
    return () => loop?.resume();
  },
  transfer: ({ masters, leader }) => {
    masters[leader() ?? 0]?.transfer();
    return undefined;
  },
  clockJump: (targets, fault) => {
    const { clockFaults } = masterOf(targets, fault);
    clockFaults.wallOffsetMs += Math.floor((fault.amount - 0.5) * 7_200_000);
    return undefined;
  },
  cutOff: (targets, fault) => cut([masterOf(targets, fault).client], false),
  cutOffReset: (targets, fault) => cut([masterOf(targets, fault).client], true),
  cutApart: ({ masters }, { amount }) => {
    const bits = Math.floor(amount * 2 ** 20);
    const cutOff = masters.filter(({ place }) => (bits >> place) % 2 === 1);
    return cut(
      cutOff.map(({ client }) => client),
      amount < 0.5,
    );
  },
  lossy: (targets, fault) => {
    const rate = fault.amount * 0.3;
    const rates = { requestLossRate: rate, responseLossRate: rate };
    return spoil(targets, fault, rates);
  },
  late: (targets, fault) =>
    spoil(targets, fault, { lateRate: fault.amount * 0.5, lateMaxMs: 6000 }),
  repeating: (targets, fault) => spoil(targets, fault, { repeatRate: fault.amount * 0.6 }),
  slowWire: (targets, fault) =>
    spoil(targets, fault, { latencyMeanMs: fault.amount * fault.amount * 800 }),
  deadWatch: (targets, fault) => {
    masterOf(targets, fault).client?.silenceWatches();
    return undefined;
  },
  apiRestart: ({ server }) => {
    server.stop();
    return () => {
      server.start();
    };
  },
  etcdStall: ({ server }) => {
    server.stallEtcd();
    return () => {
      server.resumeEtcd();
    };
  },
  compaction: ({ server }) => {
    server.compact();
    return undefined;
  },
  throttling: ({ server }, { amount }) => {
    server.requestsToThrottleCount = Math.ceil(amount * 10);
    return undefined;
  },
  fullDatabase: ({ server }) => {
    server.isEtcdFull = true;
    return () => {
      server.isEtcdFull = false;
    };
  },
  nodeKill: ({ nodes }, { who }) => {
    nodes.kill(Math.max(0, who), "process");
    return () => {
      nodes.revive(Math.max(0, who));
    };
  },
  nodeSilent: ({ nodes }, { who }) => {
    nodes.silence(Math.max(0, who));
    return () => {
      nodes.revive(Math.max(0, who));
    };
  },
};

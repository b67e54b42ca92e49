/** An operator who moves the cluster, cancels moves, and starts and removes masters. */
import type { MoveOptions, MoveView } from "../../../src/master/cluster/member.js";
import type { Backend } from "../../../src/common/model/model.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import { type MoveCall, MoveChecker } from "./move-checker.js";

const budgetMs = 10_000;
/** Time that a new master gets to start before it is added. */
const startMs = 600;

/** `repeats` is true if the command line program would send the request again. */
type OnEnd = (repeats: boolean, moveId?: number) => void;

export function otherSide(side: Backend): Backend {
  return side === "raft" ? "kubernetes" : "raft";
}

const operators = new WeakMap<Site, Operator>();

export class Operator {
  readonly checker: MoveChecker;
  readonly #site: Site;

  /** All parts share one operator, because its checker must see every command. */
  static of(site: Site): Operator {
    const operator = operators.get(site) ?? new Operator(site);
    operators.set(site, operator);
    return operator;
  }

  private constructor(site: Site) {
    this.#site = site;
    this.checker = new MoveChecker(site);
  }

  /** The master that a command for this side reaches: the leader if there is one. */
  contactOf(side: Backend, who = 0): SiteMaster | undefined {
    const site = this.#site;
    const masters = site.reachable(side);
    const leader = side === "raft" ? site.raftLeader() : undefined;
    return (
      masters.find((one) => one === leader) ?? masters[Math.abs(who) % Math.max(1, masters.length)]
    );
  }

  /** With `moveId`, the call only polls that move. */
  move(master: SiteMaster, to: Backend, onEnd: OnEnd = () => undefined, moveId?: number): void {
    this.#send(
      master,
      { command: moveId === undefined ? "move" : "poll", home: to, moveId },
      onEnd,
    );
  }

  cancel(master: SiteMaster): void {
    this.#site.triggers.fire("cancel", master);
    this.#send(master, { command: "cancel", home: master.side }, () => undefined);
  }

  /** Closes the side of this master as release 0.5 does, without a record of the move. */
  moveLikeOldRelease(master: SiteMaster): void {
    const site = this.#site;
    const to = otherSide(master.side);
    const machine = site.machines.find((one) => one === master);
    const call = this.checker.begin("move", to);
    site.call(master, budgetMs, {
      send: async ({ controlPlane }, options) => {
        const { epoch } = controlPlane.leader();
        await machine?.copyToApi();
        const limits = machine === undefined ? options : { ...options, epoch };
        return controlPlane.propose({ kind: "cluster.move", to }, limits);
      },
      onDone: () => {
        call.endedMs = site.world.nowMs;
        site.coverage.count(`closed by release 0.5: ${master.side}`);
      },
    });
  }

  /** Starts the masters that a move to this side needs. */
  prepare(side: Backend): void {
    const { pods, machines } = this.#site;
    if (side === "kubernetes") for (const pod of pods) pod.deploy();
    else if (!machines.some((one) => one.isUp && isWaiting(one))) this.startTakeover();
  }

  /** Starts a master with an empty disk and --from-kubernetes. */
  startTakeover(): void {
    freeMachine(this.#site)?.install({}, true);
  }

  /** Removes the Raft masters from which the cluster has moved away. */
  retireMachines(): void {
    for (const machine of this.#site.machines) {
      if (this.#site.isObsolete(machine)) machine.vacate();
    }
  }

  #send(
    master: SiteMaster,
    { command, home, moveId }: Pick<MoveCall, "command" | "home"> & Pick<MoveOptions, "moveId">,
    onEnd: OnEnd,
  ): void {
    const site = this.#site;
    const { moveAdmin } = master;
    if (moveAdmin === undefined || site.history.isExempt(master)) {
      onEnd(true);
      return;
    }
    const call = this.checker.begin(command, home);
    const end = (outcome: MoveCall["outcome"], text: string): void => {
      call.outcome = outcome;
      call.endedMs = site.world.nowMs;
      const sent = (call.sentMs / 1000).toFixed(3);
      site.note(`${command} (${home}) at ${master.name}, sent at ${sent}: ${outcome}: ${text}`);
      site.coverage.count(`${command} ${outcome}: ${master.side}`);
    };
    const waitsForMaster = Math.floor(call.sentMs) % 3 === 0;
    site.call<MoveView>(master, budgetMs, {
      send: (_, options) =>
        command === "cancel"
          ? moveAdmin.cancel(options)
          : moveAdmin.move(home, { ...options, moveId, waitsForMaster }),
      onDone: (view) => {
        const isConfirmed =
          command === "cancel" ? view.isDone : !view.isDone && view.backend !== home;
        call.moveId = view.moveId;
        const isWaiting =
          home === "raft" && view.backend !== home && command === "move" && waitsForMaster;
        const outcome = isConfirmed ? "confirmed" : "unknown";
        end(isWaiting ? "rejected" : outcome, JSON.stringify(view));
        if (!view.isDone) site.noteMessage(master, view.text);
        onEnd(!view.isDone, view.moveId);
      },
      onFailed: ({ code, message }) => {
        // A leader can be deposed after it has committed a cancellation, and before it confirms it.
        const isRejected =
          code === "wrong_state" || (code === "not_leader" && command !== "cancel");
        end(isRejected ? "rejected" : "unknown", message);
        onEnd(code !== "wrong_state");
      },
      onLost: () => {
        end("unknown", "the master has ended");
        onEnd(true);
      },
    });
  }
}

/** True for a master with --from-kubernetes that has not taken the cluster over. */
export function isWaiting({ fromKubernetes, lineage }: RaftMachine): boolean {
  return fromKubernetes && lineage === undefined;
}

/** Adds voters to the Raft cluster until it has three members. */
export function growCluster(site: Site): void {
  const leader = site.raftLeader();
  const members = leader?.member?.running?.replica.directory.members ?? [];
  if (leader === undefined || site.isObsolete(leader)) return;
  for (let count = members.length; count < 3; count += 1) {
    const machine = freeMachine(site);
    if (machine === undefined) return;
    machine.startAfresh();
    const operation = {
      kind: "add",
      peerAddress: machine.peerAddress,
      suffrage: "voter",
    } as const;
    site.world.after(startMs * count, () => {
      site.call(leader, budgetMs, {
        send: ({ admin }, options) => admin.administer(operation, options),
      });
    });
  }
}

function freeMachine(site: Site): RaftMachine | undefined {
  const { machines } = site;
  return (
    machines.find((one) => one.isUnused) ??
    machines.find((one) => isWaiting(one) && one.exit?.message.includes("--join") === true) ??
    machines.find((one) => site.isObsolete(one)) ??
    machines.find((one) => isNeverAdded(one))
  );
}

function isNeverAdded({ lineage, options, loop, fromKubernetes }: RaftMachine): boolean {
  const waits = options.join && !fromKubernetes && lineage === undefined;
  return waits && (loop?.runningMs ?? 0) > 2 * budgetMs;
}

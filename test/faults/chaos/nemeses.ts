/**
 * Executes a plan of faults: waits for each fault's time, chooses its target, applies it, and
 * undoes it. Every fault claims its resource (a member's process, a place's links, its disk), so
 * that overlapping faults affect different resources and never undo each other. All faults have
 * ended when `run` resolves.
 */
import { readFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";

import { exitCode } from "../../../src/common/base/errors.js";
import { Mutex } from "../../../src/node/library/async.js";
import type { Exit } from "../../support/processes.js";
import type { Member } from "./cluster.js";
import type { FaultContext } from "./fault-context.js";
import { onDataNodes } from "./node-faults.js";
import { replace, replaceWiped } from "./replacement.js";
import { textOf, transferLeadership } from "./operator.js";
import { isFaultOfNodes, type Fault, type FaultKind, type NodeFaultKind } from "./plan.js";
import type { NetworkFault } from "./rules.js";

type Layer = "process" | "links" | "delay" | "disk";

const claimWithinMs = 5000;
const claimEveryMs = 50;
const stopWithinMs = 10_000;
const transferAttemptsCount = 10;
const transferRetryMs = 500;
const delayMsMin = 20;
const delayMsRange = 280;
const lossPercentMin = 5;
const lossPercentRange = 35;

export class Nemeses {
  readonly #context: FaultContext;
  readonly #claims = new Set<string>();
  readonly #counts = new Map<FaultKind, number>();
  /** A fault that waits for the cluster can last longer than planned. */
  readonly #nodeFaults = new Mutex();

  constructor(context: FaultContext) {
    this.#context = context;
  }

  /** Number of executed faults of each kind in the plan. */
  get counts(): ReadonlyMap<FaultKind, number> {
    return this.#counts;
  }

  /** Carries out all faults of the plan, whose times count from now. */
  async run(plan: readonly Fault[]): Promise<void> {
    const startMs = performance.now();
    for (const { kind } of plan) this.#counts.set(kind, 0);
    await Promise.all(
      plan.map(async (fault) => {
        await this.#hold(fault.startMs - (performance.now() - startMs));
        const { over, suspension, say } = this.#context;
        if (over.aborted) return;
        if (suspension.isActive) say(`${fault.kind} is skipped: another fault waits for a leader`);
        else await this.#carryOut(fault);
      }),
    );
  }

  async #carryOut(fault: Fault): Promise<void> {
    const { say, cluster } = this.#context;
    try {
      const what = await this.#carryOutKind(fault);
      if (what === undefined) return;
      this.#counts.set(fault.kind, (this.#counts.get(fault.kind) ?? 0) + 1);
      say(`${fault.kind}: ${what}`);
    } catch (thrown) {
      cluster.addFinding(`a fault could not be carried out: ${fault.kind}: ${String(thrown)}`);
    }
  }

  /** Returns a readable description of the fault; undefined if it had no target. */
  #carryOutKind({ kind, ...rest }: Fault): Promise<string | undefined> {
    if (isFaultOfNodes(kind)) {
      const hold = (durationMs: number): Promise<void> => this.#hold(durationMs);
      return this.#nodeFaults.run(() => onDataNodes({ kind, ...rest }, this.#context, hold));
    }
    return this.#onMembers({ kind, ...rest });
  }

  #onMembers(fault: Fault<Exclude<FaultKind, NodeFaultKind>>): Promise<string | undefined> {
    switch (fault.kind) {
      case "kill":
        return this.#onMember(fault, "process", (member) => this.#kill(member, fault));
      case "kill-all":
        return this.#killAll(fault);
      case "stop":
        return this.#onMember(fault, "process", (member) => this.#stop(member, fault));
      case "pause":
        return this.#onMember(fault, "process", (member) => this.#pause(member, fault));
      case "partition":
        return this.#onMember(fault, "links", (member) => this.#partition(member, fault));
      case "one-way":
        return this.#onMember(fault, "links", (member) => this.#oneWay(member, fault));
      case "loss":
        return this.#onMember(fault, "links", (member) => this.#loss(member, fault));
      case "delay":
        return this.#onMember(fault, "delay", (member) => this.#delay(member, fault));
      case "disk-full":
        return this.#onMember(fault, "disk", (member) => this.#fillDisk(member, fault));
      case "transfer":
        return this.#transfer(fault);
      case "replace":
        return this.#replace(fault, { rival: "wipe", work: replace });
      case "wipe":
        return this.#replace(fault, { rival: "replace", work: replaceWiped });
    }
  }

  /** Chooses a member whose layer is free, and gives it back afterwards. */
  async #onMember(
    fault: Fault,
    layer: Layer,
    work: (member: Member) => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const leader = fault.atLeader ? await this.#context.cluster.leader() : undefined;
    const member = await this.#claim(() => {
      const free = this.#membersWithFree(layer);
      if (leader !== undefined && free.includes(leader)) return [leader];
      const chosen = free[fault.choice % Math.max(1, free.length)];
      return chosen === undefined ? undefined : [chosen];
    }, layer);
    const [target] = member ?? [];
    if (target === undefined) return undefined;
    try {
      return await work(target);
    } finally {
      this.#claims.delete(claimOf(target, layer));
    }
  }

  /** Both kinds need the one place for a newcomer: the rarer has the right of way. */
  async #replace(
    fault: Fault,
    { rival, work }: { readonly rival: FaultKind; readonly work: typeof replace },
  ): Promise<string | undefined> {
    const count = this.#counts.get(fault.kind) ?? 0;
    if (count > (this.#counts.get(rival) ?? count)) return undefined;
    return this.#onMember(fault, "process", (member) => work(member, this.#context));
  }

  async #kill(member: Member, { durationMs }: Fault): Promise<string | undefined> {
    const exit = await this.#context.cluster.takeDown(member, "SIGKILL");
    await this.#hold(durationMs);
    this.#context.cluster.start(member);
    if (exit?.signal !== "SIGKILL") return undefined;
    return `${member.nodeId} for ${String(durationMs)} ms`;
  }

  async #killAll({ durationMs }: Fault): Promise<string | undefined> {
    const { cluster } = this.#context;
    const all = await this.#claim(() => {
      const free = this.#membersWithFree("process");
      return free.length === cluster.members.length ? free : undefined;
    }, "process");
    if (all === undefined) return undefined;
    const exits = await Promise.all(all.map((member) => cluster.takeDown(member, "SIGKILL")));
    await this.#hold(durationMs);
    for (const member of all) cluster.start(member);
    for (const member of all) this.#claims.delete(claimOf(member, "process"));
    if (exits.some((exit) => exit?.signal !== "SIGKILL")) return undefined;
    return `${all.map(({ nodeId }) => nodeId).join(", ")} for ${String(durationMs)} ms`;
  }

  async #stop(member: Member, { durationMs }: Fault): Promise<string | undefined> {
    const { cluster } = this.#context;
    // The signal kills a member that has no handler yet, and its disk may also fail now.
    const excused = (exit: Exit): boolean =>
      cluster.endedForRoom(member, exit) ||
      (exit.signal === "SIGTERM" && !cluster.hasBegun(member));
    const timer = setTimeout(() => {
      cluster.addFinding(`${member.nodeId} did not stop within ${String(stopWithinMs)} ms`);
      member.process.signal("SIGKILL");
    }, stopWithinMs);
    const exit = await cluster.takeDown(member, "SIGTERM");
    clearTimeout(timer);
    const hasStopped = exit?.code === exitCode.clean;
    if (exit !== undefined && !hasStopped && !excused(exit)) {
      const how = String(exit.code ?? exit.signal);
      cluster.addFinding(`${member.nodeId} was asked to stop and ended with ${how}`);
    }
    await this.#hold(durationMs);
    cluster.start(member);
    if (!hasStopped) return undefined;
    return `${member.nodeId} for ${String(durationMs)} ms`;
  }

  async #pause(member: Member, { durationMs }: Fault): Promise<string | undefined> {
    member.process.signal("SIGSTOP");
    await this.#hold(durationMs);
    const wasStopped = member.process.isRunning && isStopped(member.process.pid);
    member.process.signal("SIGCONT");
    if (!wasStopped) return undefined;
    return `${member.nodeId} for ${String(durationMs)} ms`;
  }

  /** Cuts a member off from all others, or from one of them, in both directions. */
  #partition(member: Member, fault: Fault): Promise<string | undefined> {
    const from = this.#othersOf(member, fault.choice);
    const cut: NetworkFault[] = [
      { kind: "deaf", to: from },
      { kind: "mute", for: from },
    ];
    return this.#onLinks(member, fault, { faults: cut, what: `from ${from.join(", ")}` });
  }

  /** Drops a member's packets in one direction, from or to one or all other members. */
  #oneWay(member: Member, fault: Fault): Promise<string | undefined> {
    const others = this.#othersOf(member, fault.choice);
    const isDeaf = Math.floor(fault.choice / 8) % 2 === 0;
    const one: NetworkFault = isDeaf ? { kind: "deaf", to: others } : { kind: "mute", for: others };
    const what = `${isDeaf ? "deaf to" : "mute for"} ${others.join(", ")}`;
    return this.#onLinks(member, fault, { faults: [one], what });
  }

  #loss(member: Member, fault: Fault): Promise<string | undefined> {
    const percent = lossPercentMin + (fault.choice % lossPercentRange);
    const from = this.#othersOf(member, 0);
    const faults: NetworkFault[] = [{ kind: "loss", from, percent }];
    return this.#onLinks(member, fault, { faults, what: `loses ${String(percent)} %` });
  }

  async #delay(member: Member, { choice, durationMs }: Fault): Promise<string> {
    const { places } = this.#context.cluster;
    const milliseconds = delayMsMin + (choice % delayMsRange);
    places.delay(member.place, milliseconds);
    try {
      await this.#hold(durationMs);
    } finally {
      places.endDelay(member.place);
    }
    return `${String(milliseconds)} ms at ${member.nodeId} for ${String(durationMs)} ms`;
  }

  async #fillDisk(member: Member, { durationMs }: Fault): Promise<string | undefined> {
    const { places } = this.#context.cluster;
    const isFull = places.fillDisk(member.place);
    try {
      await this.#hold(durationMs);
    } finally {
      places.emptyDisk(member.place);
    }
    if (!isFull) return undefined;
    return `${member.nodeId} for ${String(durationMs)} ms`;
  }

  /** Tries each member until one succeeds, because other faults may interfere. */
  async #transfer({ choice }: Fault): Promise<string | undefined> {
    let why = "nobody runs";
    for (let attempt = 0; attempt < transferAttemptsCount; attempt += 1) {
      const running = this.#context.cluster.members.filter(isUp);
      const asked = running[(choice + attempt) % Math.max(1, running.length)];
      if (asked !== undefined) {
        try {
          await transferLeadership(asked.place);
          return `asked at ${asked.nodeId}`;
        } catch (thrown) {
          why = textOf(thrown);
        }
      }
      await this.#hold(transferRetryMs);
      if (this.#context.over.aborted || this.#context.suspension.isActive) break;
    }
    this.#context.say(`leadership could not be transferred: ${why}`);
    return undefined;
  }

  /** Applies link faults for a while. Returns undefined if they affected no packet. */
  async #onLinks(
    member: Member,
    { durationMs }: Fault,
    { faults, what }: { readonly faults: readonly NetworkFault[]; readonly what: string },
  ): Promise<string | undefined> {
    const { places } = this.#context.cluster;
    for (const one of faults) places.addFault(member.place, one);
    try {
      await this.#hold(durationMs);
      if (places.droppedCount(member.place) === 0) return undefined;
    } finally {
      for (const one of faults) places.removeFault(member.place, one);
    }
    return `${member.nodeId} ${what} for ${String(durationMs)} ms`;
  }

  /** Addresses of all other places, or of one other member's: a third of the choices each. */
  #othersOf(member: Member, choice: number): readonly string[] {
    const { places, members } = this.#context.cluster;
    const others = members.filter((other) => other.place !== member.place && isUp(other));
    const one = others[Math.floor(choice / 16) % Math.max(1, others.length)];
    if (choice % 3 === 1 && one !== undefined) return [one.place.address];
    const everyone = [...places.all, ...places.ofNodes];
    return everyone.filter((place) => place !== member.place).map(({ address }) => address);
  }

  /** Running members without a fault of this kind. A fault on a stopped member has no effect. */
  #membersWithFree(layer: Layer): readonly Member[] {
    return this.#context.cluster.members.filter(
      (member) => isUp(member) && !this.#claims.has(claimOf(member, layer)),
    );
  }

  /** Waits a limited time for `choose` to find a target, and claims it. */
  async #claim(
    choose: () => readonly Member[] | undefined,
    layer: Layer,
  ): Promise<readonly Member[] | undefined> {
    const untilMs = performance.now() + claimWithinMs;
    while (!this.#context.suspension.isActive) {
      const members = choose();
      if (members !== undefined) {
        for (const member of members) this.#claims.add(claimOf(member, layer));
        return members;
      }
      if (performance.now() >= untilMs || this.#context.over.aborted) return undefined;
      await this.#hold(claimEveryMs);
    }
    return undefined;
  }

  /** Waits, but not beyond the end of the run. */
  async #hold(durationMs: number): Promise<void> {
    const { over } = this.#context;
    if (over.aborted || durationMs <= 0) return;
    await wait(durationMs, undefined, { signal: over }).catch((thrown: unknown) => {
      if (!over.aborted) throw thrown;
    });
  }
}

function isUp({ process }: Member): boolean {
  return process.isRunning;
}

/** True if the kernel reports the process as stopped by a signal. */
function isStopped(pid: number): boolean {
  return /\) T /.test(readFileSync(`/proc/${String(pid)}/stat`, "utf8"));
}

function claimOf(member: Member, layer: Layer): string {
  return `${layer} ${String(member.place.number)}`;
}

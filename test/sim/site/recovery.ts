/**
 * Checks liveness after the faults. If the cluster makes no progress, an operator reads the
 * messages of the masters, and runs only commands that these messages name.
 */
import { clusterFindings } from "../../../src/master/api/findings/cluster-findings.js";
import { masterFindings } from "../../../src/master/api/findings/master-findings.js";
import type { ClusterFacts } from "../../../src/master/api/findings/facts.js";
import { limits as nodeLimits } from "../../../src/master/leader/limits.js";
import { backendOf } from "../../../src/common/model/model.js";
import type { SiteMaster } from "./site-master.js";
import type { Site } from "./site.js";

/** Longer than the two minutes for which a master waits for the snapshot of a rewrite. */
const boundMs = 240_000;
/** Time without progress before the first remedy. It includes the deadline of a takeover. */
const patienceMs = 25_000;
const remedyEveryMs = 8000;
const stepMs = 500;

/** The reaction of an operator to a message that names a command. */
export interface Remedy {
  readonly name: string;
  readonly advice: RegExp;
  readonly run: (master: SiteMaster, message: string) => void;
}

export class Recovery {
  readonly #site: Site;
  readonly #remedies: readonly Remedy[];

  constructor(site: Site, remedies: readonly Remedy[]) {
    this.#site = site;
    this.#remedies = remedies;
  }

  /** Calls `attempt` twice a second until `holds`. Fails the run if that takes too long. */
  async until(what: string, holds: () => boolean, attempt: () => void): Promise<void> {
    const site = this.#site;
    const { world, findings } = site;
    if (findings.isFailed()) return;
    site.note(`waiting until ${what}`);
    site.messages.clear();
    const endMs = world.nowMs + boundMs;
    let extraMs = 0;
    let remedyMs = world.nowMs + patienceMs;
    while (!findings.isFailed() && !holds()) {
      if (site.masters.some(waitsForForeignNode)) extraMs = nodeLimits.restoreWaitMsMax;
      if (world.nowMs >= endMs + extraMs) {
        findings.add("liveness", `never: ${what}; ${this.#describe()}`);
      }
      const followsAdvice = world.nowMs >= remedyMs;
      if (followsAdvice) remedyMs = world.nowMs + remedyEveryMs;
      world.after(0, () => {
        if (followsAdvice) this.followAdvice();
        attempt();
      });
      await site.pass(stepMs);
    }
  }

  /** Writes at all masters until one of them acknowledges a write that `accepts` selects. */
  untilWritten(
    what: string,
    accepts: (master: SiteMaster) => boolean = () => true,
    attempt: () => void = () => undefined,
  ): Promise<void> {
    const site = this.#site;
    const { clients } = site;
    const sinceMs = site.world.nowMs;
    const holds = (): boolean =>
      clients.last !== undefined && clients.last.sentMs >= sinceMs && accepts(clients.last.master);
    let roundsCount = 0;
    return this.until(what, holds, () => {
      attempt();
      // A cluster has at most 1000 settings, so a long wait must not write in each round.
      roundsCount += 1;
      if (roundsCount > 20 && roundsCount % 8 !== 0) return;
      for (const master of site.reachable()) clients.write(master);
    });
  }

  /** Restarts all masters. Each master of the side that then serves must have all writes. */
  async restartAll(): Promise<void> {
    const site = this.#site;
    site.world.after(0, () => {
      const running = site.masters.filter(({ isUp }) => isUp);
      for (const master of running) master.kill();
      for (const master of running) master.start();
    });
    await site.pass(stepMs);
    await this.untilWritten("one side accepts writes after a restart of all masters");
    const answered = new Set<SiteMaster>();
    const waiting = (): SiteMaster[] => this.#serving().filter((one) => !answered.has(one));
    await this.until(
      "each master of that side answers a read",
      () => waiting().length === 0,
      () => {
        for (const master of waiting()) site.clients.read(master, () => answered.add(master));
        // A pending move may still change the side.
        for (const master of site.reachable()) {
          if (master.side !== site.clients.side) site.clients.write(master);
        }
      },
    );
    site.coverage.count(`all masters restarted: ${site.clients.side}`);
  }

  #serving(): SiteMaster[] {
    const { clients, pods, machines, history } = this.#site;
    if (clients.side === "kubernetes") return pods.filter(({ isUp }) => isUp);
    const writer = machines.find((one) => one === clients.last?.master);
    const members = writer?.member?.running?.replica.directory.members ?? [];
    const isMember = (one: (typeof machines)[number]): boolean =>
      members.some(({ memberId }) => memberId === one.transport?.options.memberId);
    return machines.filter((one) => isMember(one) && !history.isExempt(one));
  }

  #messagesOf(master: SiteMaster): string[] {
    const { member, exit } = master;
    const messages = [
      member?.waitsBecause,
      exit?.message,
      ...(this.#site.messages.get(master) ?? []),
      movedAdvice(master),
      noLeaderAdvice(master),
    ];
    return messages.filter((message) => message !== undefined);
  }

  followAdvice(): void {
    const site = this.#site;
    const messages = new Map(site.masters.map((one) => [one, this.#messagesOf(one)]));
    site.messages.clear();
    for (const { name, advice, run } of this.#remedies) {
      for (const master of site.masters) {
        const message = messages.get(master)?.find((one) => advice.test(one));
        if (message === undefined) continue;
        site.note(`remedy at ${master.name}: ${name}`);
        site.coverage.count(`remedy: ${name}`);
        run(master, message);
      }
    }
  }

  #describe(): string {
    const known = this.#site.masters.filter(({ isUp, exit }) => isUp || exit !== undefined);
    const lines = known.map((master) => {
      const { version = 0, home = "raft" } = master.member?.controlPlane.local().state ?? {};
      const messages = [...new Set(this.#messagesOf(master))].join(" | ");
      return `\n  ${master.name} at version ${String(version)}, home ${home}: ${messages}`;
    });
    return lines.join("");
  }
}

/**
 * A disk that is reset to the time before the founding founds another cluster, which an empty data
 * node can join. A restore waits for that node until its announced limit.
 */
export function waitsForForeignNode({ member }: SiteMaster): boolean {
  return /waiting for data nodes .* belongs to another cluster/.test(member?.waitsBecause ?? "");
}

/** Advice and commands that `status` shows on a side that a move has closed. */
function movedAdvice({ member, moveAdmin }: SiteMaster): string | undefined {
  const { state, leader } = member?.controlPlane.local() ?? {};
  if (state === undefined || leader?.movedTo === undefined) return undefined;
  const facts: Partial<ClusterFacts> = {
    state,
    backend: backendOf(state),
    movedTo: leader.movedTo,
    ...(moveAdmin?.isMoving === true && {
      pendingMove: { blockedBecause: moveAdmin.blockedBecause },
    }),
  };
  // With `movedTo`, the findings depend on no other fact.
  const findings = clusterFindings(facts as ClusterFacts);
  return findings.flatMap(({ advice, commands }) => [advice, ...commands]).join("; ");
}

/** Advice that `status` shows on a Raft member that knows no leader and gets no response. */
function noLeaderAdvice({ member, side }: SiteMaster): string | undefined {
  const view = member?.admin.known();
  if (side !== "raft" || view === undefined || member?.controlPlane.leader().nodeId !== "") {
    return undefined;
  }
  const masters = view.members.map(({ nodeId, suffrage }) => ({
    nodeId,
    isVoter: suffrage === "voter",
    isResponding: nodeId === view.seenBy,
    silence: "",
    isSpare: false,
    hasSilentApi: false,
    isPlaceholder: false,
    lagEntriesCount: 0,
    disk: "unknown" as const,
    own: undefined,
  }));
  const facts: Partial<ClusterFacts> = { leaderId: "", backend: "raft", masters };
  return masterFindings(facts as ClusterFacts).find(({ kind }) => kind === "no_leader")?.advice;
}

/**
 * Checks each change of the voters when the leader proposes it, from messages, logs and disks that
 * the simulator has seen. It does not use the product's observation of the members.
 */
import { noteOfEntry } from "../../../src/master/cluster/machine/member-directory.js";
import type { MemberPosition } from "../../../src/master/cluster/raft-backend/member-options.js";
import { decodeMembershipChange } from "../../../src/master/raft/membership.js";
import type { Entry, MemberId, Message } from "../../../src/master/raft/types.js";
import type { EventLoop } from "../event-loop.js";
import type { SimMaster } from "../master.js";
import type { RaftChecker } from "../raft-checker.js";
import type { Reference } from "../reference.js";
import type { Coverage, Findings } from "../violation.js";
import type { World } from "../world.js";

/** Time for which a member was absent in this term, and since the last change of the voters. */
interface Absence {
  readonly inTermMs: number;
  readonly sinceChangeMs: number;
}

/** Messages of one member to a process. Times are running times of that process. */
interface Contact {
  lastMs: number;
  /** True if the member's process has ended since its last message. */
  isGone: boolean;
  /** Absences that have ended. */
  away: Absence;
}

/** The contacts and leaderships of one process. */
interface Watched {
  readonly loop: EventLoop;
  readonly contacts: Map<MemberId, Contact>;
  term: number;
  isLeader: boolean;
  appliedLogIndex: number;
  termStartMs: number;
  /** Time of the last change of the voters, or the start of the term. */
  changedMs: number;
  /** Difference between the simulated time and the running time. */
  offsetMs: number;
  /** Pauses of the process, each with the running time at which it was noticed. */
  readonly pauses: { readonly atMs: number; readonly lastedMs: number }[];
  /** Last position of the log over time. */
  lasts: { readonly atMs: number; readonly logIndex: number }[];
}

/** A proposed change of the voters. */
interface Change {
  readonly before: readonly MemberId[];
  readonly after: readonly MemberId[];
  /** Members that lose their vote and stay. */
  readonly taken: readonly MemberId[];
  readonly gained: readonly MemberId[];
  readonly removed: readonly MemberId[];
}

interface VoteCheckerDeps {
  readonly world: World;
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly reference: Reference;
  readonly raft: RaftChecker;
  readonly masters: () => readonly SimMaster[];
  readonly electionTimeoutMs: number;
  readonly lostAfterMs: number;
  readonly zoneOf: (place: number) => string | undefined;
}

/** Clocks are up to 5 % fast or slow. */
const clockFactor = 0.94;
const checkMs = 1000;
const never: Absence = { inTermMs: 0, sinceChangeMs: 0 };

export class VoteChecker {
  readonly #deps: VoteCheckerDeps;
  readonly #watched = new Map<number, Watched>();
  readonly #clusters = new Set<string>();
  /** Changes that took votes, in the order in which they were proposed. */
  readonly #takings: { readonly atMs: number; readonly logIndex: number; readonly term: number }[] =
    [];
  #highestTerm = 0;

  constructor(deps: VoteCheckerDeps) {
    this.#deps = deps;
  }

  onJoined(clusterUuid: string): void {
    this.#clusters.add(clusterUuid);
    this.#deps.findings.expect(this.#clusters.size === 1, "one cluster", () => {
      return `there are ${[...this.#clusters].join(" and ")}`;
    });
  }

  /** A member whose disk was erased has forgotten its votes and its log. */
  onSent(messages: readonly Message[]): void {
    for (const message of messages) {
      const { kind, from } = message;
      const isPromise = kind === "voteResponse" || kind === "appendResponse";
      if (!isPromise || message.reject || !this.#deps.raft.isErased(from)) continue;
      this.#deps.findings.add(
        "erased disk",
        `${String(from)} sends ${kind} after its disk was lost`,
      );
    }
  }

  onReceived(place: number, from: MemberId): void {
    const watched = this.#at(place);
    if (watched === undefined) return;
    const away = this.#absenceOf(watched, from);
    const lastMs = watched.loop.runningMs;
    watched.contacts.set(from, { lastMs, isGone: false, away });
  }

  onGone(place: number, member: MemberId): void {
    const watched = this.#at(place);
    const contact = watched?.contacts.get(member);
    if (watched === undefined || contact === undefined) return;
    const away = this.#absenceOf(watched, member);
    watched.contacts.set(member, { lastMs: watched.loop.runningMs, isGone: true, away });
  }

  /** Notices new leaders, and how far their logs are. */
  check(place: number, { role, term, appliedLogIndex, lastLogIndex }: MemberPosition): void {
    const watched = this.#at(place);
    if (watched === undefined) return;
    this.#highestTerm = Math.max(this.#highestTerm, term);
    const isLeader = role === "leader";
    if (isLeader && (!watched.isLeader || watched.term !== term)) {
      watched.lasts = [];
      startTerm(watched);
    }
    Object.assign(watched, { isLeader, term, appliedLogIndex });
    if (!isLeader || watched.lasts.at(-1)?.logIndex === lastLogIndex) return;
    watched.lasts.push({ atMs: watched.loop.runningMs, logIndex: lastLogIndex });
  }

  /** The leader at this place has appended a change of the members. */
  onProposed(place: number, entry: Entry): void {
    const watched = this.#at(place);
    const steps = decodeMembershipChange(entry.data)?.steps ?? [];
    const isOutdated = watched === undefined || watched.term < this.#highestTerm;
    if (isOutdated || !watched.isLeader || steps.length === 0) return;
    const { reference, coverage } = this.#deps;
    const { voters: before } = reference.membershipAt(watched.appliedLogIndex);
    const membersOf = (kind: string): MemberId[] =>
      steps.flatMap((step) => (step.kind === kind ? [step.member] : []));
    const removed = membersOf("remove");
    const taken = membersOf("addLearner").filter((id) => before.includes(id));
    const gained = membersOf("addVoter").filter((id) => !before.includes(id));
    const stays = (id: MemberId): boolean => !taken.includes(id) && !removed.includes(id);
    const change = { before, after: [...before.filter(stays), ...gained], taken, gained, removed };
    const what = noteOfEntry(entry.data)?.what ?? "";
    if (what.startsWith("moving the suspended vote")) coverage.count("suspended vote moved");
    if (removed.some((id) => this.#deps.raft.isErased(id)))
      coverage.count("erased master replaced");
    this.#check(place, watched, change, entry);
    if (change.after.length !== before.length || gained.length > 0) noteChange(watched);
  }

  #check(place: number, watched: Watched, change: Change, entry: Entry): void {
    const { findings, coverage, reference } = this.#deps;
    const { before, after, taken, gained, removed } = change;
    if (taken.length > 0) this.#checkPause(entry);
    const isSpread = taken.length > 0 && this.#spreads(change);
    if (isSpread) coverage.count("vote moved to another zone");
    else if (taken.length > 0) {
      coverage.count(gained.length > 0 ? "vote moved to a spare" : "votes suspended");
      for (const id of taken) this.#checkAbsence(place, watched, id);
    }
    for (const id of gained) this.#checkLog(place, watched, id);
    const newVoters = reference.members.filter(({ memberId }) => gained.includes(memberId));
    if (newVoters.some(({ spare, promotes }) => spare && promotes) && taken.length === 0) {
      coverage.count("votes restored");
    }
    const isReplacement = newVoters.some(({ replaces }) =>
      reference.members.some(({ memberId }) => memberId === replaces),
    );
    findings.expect(!isReplacement || after.length === before.length, "voters replaced", () => {
      return `a replacement changes ${String(before.length)} voters to ${String(after.length)}`;
    });
    findings.expect(taken.length === 0 || after.length >= 3, "enough voters", () => {
      return `m${String(place)} leaves ${String(after.length)} voters`;
    });
    if (removed.length > 0) return;
    const isAway = (id: MemberId): boolean =>
      id !== this.#idAt(place) &&
      this.#isAway(watched, id, gained.includes(id) ? 1 / clockFactor : clockFactor);
    const [was, is] = [before, after].map((voters) => survivedLosses(voters, isAway));
    findings.expect((is ?? 0) >= (was ?? 0), "enough voters", () => {
      const votes = `${before.join(" ")} to ${after.join(" ")}`;
      return `${votes}: the cluster survived ${String(was)} losses, now ${String(is)}`;
    });
  }

  /** Only a member that was absent long enough loses its vote. */
  #checkAbsence(place: number, watched: Watched, id: MemberId): void {
    const { findings } = this.#deps;
    const { inTermMs, sinceChangeMs } = this.#absenceOf(watched, id);
    // The count rises at each check, so the first and the last second may be incomplete.
    const neededMs = (this.#lostAfterChecks - 2) * checkMs;
    const text = (awayMs: number) => (): string =>
      `m${String(place)} takes the vote of ${String(id)} after ${awayMs.toFixed()} ms`;
    const isLost = this.#isAway(watched, id) && inTermMs >= neededMs;
    findings.expect(isLost, "absent members only", text(inTermMs));
    findings.expect(sinceChangeMs >= neededMs, "absence since the change", text(sinceChangeMs));
  }

  /** A new voter has the log that the leader had one check earlier. */
  #checkLog(place: number, { loop, lasts }: Watched, id: MemberId): void {
    const { raft, reference, findings } = this.#deps;
    const beforeMs = loop.runningMs - checkMs / clockFactor - 50;
    const needed = lasts.findLast(({ atMs }) => atMs <= beforeMs)?.logIndex ?? 0;
    const disk = raft.diskOf(id)?.log;
    const term = reference.termAt(needed) ?? raft.logAt(place)?.termAt(needed);
    const isThere = disk !== undefined && (disk.floor >= needed || disk.termAt(needed) === term);
    findings.expect(isThere, "complete log of new voters", () => {
      return `${String(id)} gets a vote with ${String(disk?.last)} of ${String(needed)} entries`;
    });
  }

  /** Time passes between two changes that take votes. */
  #checkPause({ logIndex, term }: Entry): void {
    const { world, reference, findings } = this.#deps;
    const atMs = world.nowMs;
    const previous = this.#takings.findLast(
      (one) => one.logIndex < logIndex && reference.termAt(one.logIndex) === one.term,
    );
    const pauseMs = atMs - (previous?.atMs ?? Number.NEGATIVE_INFINITY);
    const isLong = pauseMs >= this.#lostAfterChecks * checkMs * clockFactor - 100;
    findings.expect(isLong, "pause between changes", () => {
      return `votes are taken again after ${pauseMs.toFixed()} ms`;
    });
    this.#takings.push({ atMs, logIndex, term });
  }

  /** True if a zone without a voter gets one from a zone with several. */
  #spreads({ before, taken, gained }: Change): boolean {
    const votersIn = (zone: string | undefined): number =>
      before.filter((id) => this.#zoneOf(id) === zone).length;
    const [from, to] = [taken[0], gained[0]].map((id) => this.#zoneOf(id));
    const isSpread = to !== undefined && votersIn(to) === 0 && votersIn(from) > 1;
    // A lost member in such a zone is replaced like any other.
    return isSpread && before.every((id) => this.#hasLeaderContact(id));
  }

  #hasLeaderContact(id: MemberId): boolean {
    const leaders = [...this.#watched].filter(
      ([, { isLeader, term }]) => isLeader && term === this.#highestTerm,
    );
    return leaders.every(([place, one]) => this.#idAt(place) === id || !this.#isAway(one, id));
  }

  #zoneOf(id: MemberId | undefined): string | undefined {
    const record = this.#deps.reference.members.find(({ memberId }) => memberId === id);
    return record === undefined ? undefined : this.#deps.zoneOf(Number(record.nodeId.slice(1)));
  }

  /** `factor` scales the timeout. The default is the timeout on the fastest clock. */
  #isAway({ contacts, loop }: Watched, id: MemberId, factor = clockFactor): boolean {
    const contact = contacts.get(id);
    if (contact === undefined || contact.isGone) return true;
    return loop.runningMs - contact.lastMs >= this.#deps.electionTimeoutMs * factor;
  }

  #absenceOf(watched: Watched, id: MemberId): Absence {
    const { contacts, loop, termStartMs, changedMs } = watched;
    const { lastMs, isGone, away } = contacts.get(id) ?? { lastMs: 0, isGone: true, away: never };
    const timeoutMs = isGone ? 0 : this.#deps.electionTimeoutMs * clockFactor;
    const leftMs = timeoutAtMs(watched, lastMs, timeoutMs);
    const since = (atMs: number): number => Math.max(0, loop.runningMs - Math.max(atMs, leftMs));
    return {
      inTermMs: away.inTermMs + since(termStartMs),
      sinceChangeMs: away.sinceChangeMs + since(changedMs),
    };
  }

  get #lostAfterChecks(): number {
    const { lostAfterMs, electionTimeoutMs } = this.#deps;
    return Math.ceil(Math.max(lostAfterMs, 2 * electionTimeoutMs) / checkMs);
  }

  #idAt(place: number): MemberId | undefined {
    return this.#deps.raft.memberIdOf(place);
  }

  /** Undefined while no process runs there. */
  #at(place: number): Watched | undefined {
    const loop = this.#deps.masters()[place]?.loop;
    const known = this.#watched.get(place);
    if (loop === undefined) return undefined;
    const offsetMs = this.#deps.world.nowMs - loop.runningMs;
    if (known?.loop === loop) {
      const lastedMs = offsetMs - known.offsetMs;
      if (lastedMs > 1) known.pauses.push({ atMs: loop.runningMs, lastedMs });
      known.offsetMs = offsetMs;
      return known;
    }
    const counts = { term: 0, isLeader: false, appliedLogIndex: 0, termStartMs: 0, changedMs: 0 };
    const watched = { loop, contacts: new Map(), lasts: [], offsetMs, pauses: [], ...counts };
    this.#watched.set(place, watched);
    return watched;
  }
}

/** Running time at which a timeout ends. It also runs while the process is paused. */
function timeoutAtMs({ pauses }: Watched, startMs: number, timeoutMs: number): number {
  let endMs = startMs + timeoutMs;
  for (const { atMs, lastedMs } of pauses) {
    if (atMs > startMs && atMs < endMs) endMs = Math.max(atMs, endMs - lastedMs);
  }
  return endMs;
}

function survivedLosses(voters: readonly MemberId[], isAway: (id: MemberId) => boolean): number {
  return voters.filter((id) => !isAway(id)).length - (Math.floor(voters.length / 2) + 1);
}

function startTerm(watched: Watched): void {
  watched.termStartMs = watched.loop.runningMs;
  watched.changedMs = watched.termStartMs;
  for (const contact of watched.contacts.values()) contact.away = never;
}

function noteChange(watched: Watched): void {
  watched.changedMs = watched.loop.runningMs;
  for (const contact of watched.contacts.values()) {
    contact.away = { ...contact.away, sinceChangeMs: 0 };
  }
}

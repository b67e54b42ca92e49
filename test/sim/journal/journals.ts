/**
 * Runs the real journal and recorder in each process of a master. A recorder has a separate clock,
 * which follows that of its process. It therefore adds no event to the world, and changes no trace.
 */
import type { ServerDeps } from "../../../src/master/api/deps.js";
import {
  EventJournal,
  type JournalEvent,
  journalKinds,
} from "../../../src/master/api/event-journal.js";
import { eventsPerKindMax } from "../../../src/master/api/limits.js";
import { listEvents } from "../../../src/master/api/operations/master-admin.js";
import { EventRecorder, type JournalLink } from "../../../src/master/api/timeline/recorder.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { RaftMember } from "../../../src/master/cluster/raft-backend/raft-member.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import type { SimMaster } from "../master.js";
import type { SimNetwork } from "../network.js";
import { type CheckerDeps, EventChecker } from "./event-checker.js";
import { describes, textOf } from "./state-facts.js";
import { SteppedClock } from "./stepped-clock.js";

export const requiredOfJournals: readonly string[] = [
  ...journalKinds.map((kind) => `${kind} event`),
  ...["was added", "was removed", "became a voter"].map((change) => `master ${change}`),
  "peer unreachable",
  "several pages",
  "snapshot skipped events",
  "event known only from a peer",
  "full",
].map((name) => `journal: ${name}`);

/** Interval at which the clock of a recorder advances, and its new events are checked. */
const stepMs = 250;
/** In one of this many seeds, each process starts with a full journal. */
const fullEverySeedsCount = 32;
/** Subject of the events that fill a journal. They are older than all others. */
const fillerSubject = "filler";
/** Time in which an event must reach all members: two intervals of copying, and their checks. */
const spreadMs = 14_000;

interface Deps extends CheckerDeps {
  readonly seed: number;
  readonly network: SimNetwork;
  readonly masters: readonly SimMaster[];
}

interface Process {
  readonly member: RaftMember;
  readonly nodeId: string;
  readonly clock: SteppedClock;
  readonly journal: EventJournal;
  /** Versions whose changes the process has applied since its recorder started. */
  readonly versions: number[];
  /** End of the checked events. */
  cursor: string;
}

export class Journals {
  readonly #deps: Deps;
  readonly #checker: EventChecker;
  /** The last process of each place. */
  readonly #processes = new Map<number, Process>();
  #startsCount = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#checker = new EventChecker(deps);
  }

  /** Call this after each event in the master, once the reference has its committed entries. */
  step(master: SimMaster, isLeader: boolean): void {
    const { member, loop } = master;
    if (member === undefined || loop === undefined) return;
    const process = this.#processOf(master) ?? this.#start(master, member);
    if (isLeader) this.#checker.noteLeader(process.nodeId);
    const behindMs = loop.clock.monotonicMs() - process.clock.monotonicMs();
    if (behindMs < stepMs || !loop.isRunning) return;
    process.clock.advance(behindMs);
    this.#checkNewEvents(process);
  }

  /** Runs only the recorders. Each of these members must then have the events of all of them. */
  async finish(members: readonly SimMaster[]): Promise<void> {
    const { findings, coverage } = this.#deps;
    const processes = members.flatMap((master) => this.#processOf(master) ?? []);
    const held = new Map(
      processes.flatMap(({ journal }) => journal.all().map((event) => [textOf(event), event])),
    );
    for (let passedMs = 0; passedMs < spreadMs; passedMs += 1000) {
      for (const { clock } of processes) clock.advance(1000);
      // Each page of a copy takes a few promise callbacks.
      for (let count = 0; count < 60; count += 1) await Promise.resolve();
    }
    const applied = new Set(processes.flatMap(({ versions }) => versions));
    for (const process of processes) {
      const { nodeId, journal, versions } = process;
      const events = journal.all();
      this.#checkNewEvents(process);
      this.#checkCopies(nodeId, events, held);
      for (const version of applied) {
        for (const fact of this.#checker.requiredAt(version)) {
          const isThere = events.some((event) => describes(event, fact));
          findings.expect(isThere, "complete journals", () => `${nodeId} lacks ${textOf(fact)}`);
          if (!versions.includes(version)) coverage.count("journal: event known only from a peer");
        }
      }
    }
  }

  #checkCopies(
    nodeId: string,
    events: readonly JournalEvent[],
    held: ReadonlyMap<string, JournalEvent>,
  ): void {
    const { findings, coverage } = this.#deps;
    const texts = new Set(events.map(textOf));
    findings.expect(texts.size === events.length, "events once", () => {
      return `${nodeId} has ${String(events.length - texts.size)} duplicates`;
    });
    const { lastElection = "" } = this.#checker;
    findings.expect(texts.has(lastElection), "complete journals", () => {
      return `${nodeId} lacks ${lastElection}`;
    });
    for (const [kind, own] of Map.groupBy(events, (event) => event.kind)) {
      findings.expect(own.length <= eventsPerKindMax, "bounded journals", () => {
        return `${nodeId} has ${String(own.length)} events of the kind ${kind}`;
      });
      if (own.length === eventsPerKindMax) coverage.count("journal: full");
    }
    const keptAfter = new Map(journalKinds.map((kind) => [kind, keptAfterMs(events, kind)]));
    for (const [text, { kind, atMs }] of held) {
      const isThere = texts.has(text) || atMs <= (keptAfter.get(kind) ?? 0);
      findings.expect(isThere, "complete journals", () => `${nodeId} lacks ${text}`);
    }
  }

  #processOf({ place, member }: SimMaster): Process | undefined {
    const process = this.#processes.get(place);
    return process?.member === member ? process : undefined;
  }

  #start({ place, options: { nodeId } }: SimMaster, member: RaftMember): Process {
    const { seed, findings } = this.#deps;
    this.#startsCount += 1;
    const journal = new EventJournal(String(this.#startsCount));
    if (seed % fullEverySeedsCount === 0) fill(journal, place);
    const clock = new SteppedClock();
    const process: Process = { member, nodeId, clock, journal, versions: [], cursor: "" };
    this.#processes.set(place, process);
    this.#checker.noteChange(nodeId, "started");
    const error = (_fields: unknown, text: string): void => {
      findings.add("process died", `${nodeId}: ${text}`);
    };
    const { controlPlane, admin: memberAdmin } = member;
    const self = { nodeId, version: "sim" };
    const deps = { controlPlane, memberAdmin, clock, journal, self };
    const link: JournalLink = { events: (address, request) => this.#list(place, address, request) };
    new EventRecorder({ ...deps, log: { ...silentLogger, error } }, link).start();
    this.#watch(process);
    return process;
  }

  #watch({ member, versions }: Process): void {
    try {
      member.controlPlane.watch(undefined, {
        onDelta: ({ after }) => {
          versions.push(after.version);
        },
        onSnapshot: () => {
          this.#deps.coverage.count("journal: snapshot skipped events");
        },
        onEnd: () => undefined,
      });
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
    }
  }

  /** Calls the real handler, if the master runs and the links in both directions are open. */
  async #list(
    from: number,
    address: string,
    request: Parameters<JournalLink["events"]>[1],
  ): ReturnType<JournalLink["events"]> {
    const { masters, network, coverage } = this.#deps;
    const peer = masters.find(({ options }) => options.grpcAddress === address);
    const isReachable =
      peer?.loop?.isRunning === true &&
      network.isOpen(from, peer.place) &&
      network.isOpen(peer.place, from);
    const process = isReachable ? this.#processOf(peer) : undefined;
    if (process === undefined) {
      coverage.count("journal: peer unreachable");
      return undefined;
    }
    const deps: Partial<ServerDeps> = {
      journal: process.journal,
      memberAdmin: process.member.admin,
    };
    const page = await listEvents(request, undefined as never, deps as ServerDeps);
    if (page.has_more === true) coverage.count("journal: several pages");
    return page as Awaited<ReturnType<JournalLink["events"]>>;
  }

  #checkNewEvents(process: Process): void {
    for (let hasMore = true; hasMore;) {
      const page = process.journal.after(process.cursor);
      for (const event of page.events)
        if (event.subject !== fillerSubject) this.#checker.check(process.nodeId, event);
      process.cursor = page.cursor;
      ({ hasMore } = page);
    }
  }
}

/** A full journal may have discarded the events of this kind up to the returned time. */
export function keptAfterMs(events: readonly JournalEvent[], kind: JournalEvent["kind"]): number {
  const times = events.filter((event) => event.kind === kind).map(({ atMs }) => atMs);
  return times.length < eventsPerKindMax ? 0 : Math.min(...times);
}

/** The times of different places interleave, so that each copy displaces events. */
function fill(journal: EventJournal, place: number): void {
  for (let count = 1; count <= eventsPerKindMax; count += 1)
    journal.add({ atMs: 100 * count + place, kind: "index", subject: fillerSubject, text: "" });
}

/**
 * Fills the journal of this master. It records the changes of the state and of the leader, checks
 * the members every second, and copies the journals of the other masters. An event therefore
 * outlasts elections and restarts, as long as one running master has it. Nothing is written to the
 * log, so an election does not change the version of the state.
 */
import type { TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { type LeaderView, type Subscription, unknownLeader } from "../../cluster/control-plane.js";
import type { MembersView, MemberView } from "../../cluster/member.js";
import type { ListEventsRequest__Output } from "../../../common/generated/quidditch/master/ListEventsRequest.js";
import type { ListEventsResponse__Output } from "../../../common/generated/quidditch/master/ListEventsResponse.js";
import type { StateDelta } from "../../state/changes.js";
import type { ServerDeps } from "../deps.js";
import { type EventJournal, journalKinds, noVersions } from "../event-journal.js";
import { eventsPerKindMax, eventsPerPageMax } from "../limits.js";
import { MemberEvents } from "./member-events.js";
import { auditEntryOf, takenStep } from "./policy-steps.js";
import { eventsOfDelta } from "./state-events.js";

export interface JournalLink {
  /** Returns undefined if the member does not respond, or runs a release without a journal. */
  events(
    address: string,
    request: ListEventsRequest__Output,
    budgetMs: number,
  ): Promise<ListEventsResponse__Output | undefined>;
}

interface Deps extends Pick<ServerDeps, "controlPlane" | "memberAdmin" | "clock" | "log"> {
  readonly self: Pick<ServerDeps["self"], "nodeId" | "version">;
  readonly journal: EventJournal;
  readonly audit?: ServerDeps["audit"];
}

const checkIntervalMs = 1_000;
const copyIntervalMs = 5_000;
const copyBudgetMs = 2_000;
/** Enough to copy a full journal at once. */
const pagesPerCopyMax = Math.ceil((journalKinds.length * eventsPerKindMax) / eventsPerPageMax);

interface Peer {
  cursor: string;
  /** Monotonic time of the next copy. Infinity while one is running. */
  dueMs: number;
}

export class EventRecorder {
  readonly #deps: Deps;
  readonly #link: JournalLink;
  readonly #memberEvents = new MemberEvents();
  /** By gRPC address. */
  readonly #peers = new Map<string, Peer>();
  #leader: LeaderView = unknownLeader;
  /** The last leader whose election this master has recorded. */
  #recordedEpoch = 0;
  /** The latest versions that were recorded without a gap. Peers need not send their events. */
  #recordedVersions = noVersions;
  #watch: Subscription | undefined;
  #leaderChanges: Subscription | undefined;
  #timer: TimerHandle | undefined;
  #isClosed = false;

  constructor(deps: Deps, link: JournalLink) {
    this.#deps = deps;
    this.#link = link;
  }

  start(): void {
    const { controlPlane, self } = this.#deps;
    this.#recordOwn("master", `started with release ${self.version}`);
    this.#leaderChanges = controlPlane.onLeaderChange((leader) => {
      this.#onLeader(leader);
    });
    this.#onLeader(controlPlane.leader());
    this.#check();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#watch?.close();
    this.#leaderChanges?.close();
  }

  #check(): void {
    const { clock, controlPlane, memberAdmin, journal } = this.#deps;
    this.#timer = clock.after(checkIntervalMs, () => {
      this.#check();
    });
    this.#watch ??= this.#watchState();
    const view = memberAdmin?.known();
    if (view === undefined) return;
    const events = this.#memberEvents.next(view, controlPlane.leader(), controlPlane.nowMs());
    for (const event of events) journal.add(event);
    this.#copyFromPeers(view);
  }

  /** Returns undefined if this master cannot receive changes now. The next check tries again. */
  #watchState(): Subscription | undefined {
    try {
      return this.#deps.controlPlane.watch(undefined, {
        onDelta: (delta) => {
          this.#onDelta(delta);
          this.#auditStep(delta);
        },
        // The skipped events arrive with the journals of the other masters.
        onSnapshot: () => {
          this.#recordedVersions = noVersions;
        },
        onEnd: () => {
          this.#watch = undefined;
        },
      });
    } catch (thrown) {
      if (thrown instanceof MasterError) return undefined;
      throw thrown;
    }
  }

  #onDelta(delta: StateDelta): void {
    const { controlPlane, journal } = this.#deps;
    const { after, until } = this.#recordedVersions;
    const previous = delta.before.version;
    const { version } = delta.after;
    this.#recordedVersions = { after: previous === until ? after : previous, until: version };
    let count = 0;
    for (const event of eventsOfDelta(delta, delta.atMs ?? controlPlane.nowMs())) {
      count += 1;
      // One entry can change 10,000 indices, and this runs while the entry is applied.
      if (count === eventsPerKindMax) {
        const text = "had more changes at once than are listed";
        journal.add({ ...event, subject: "", text }, version);
        return;
      }
      journal.add(event, version);
    }
  }

  /** Like a request, the step of a policy has one line, on the master that has proposed it. */
  #auditStep(delta: StateDelta): void {
    const step = this.#leader.isSelf ? takenStep(delta) : undefined;
    if (step !== undefined) this.#deps.audit?.write(auditEntryOf(step, delta.after.version));
  }

  #onLeader(leader: LeaderView): void {
    const { nodeId, epoch, electedAtMs: atMs } = leader;
    const previousId = this.#leader.nodeId;
    if (leader.isSelf !== this.#leader.isSelf) this.#onOwnLeadership(leader.isSelf);
    this.#leader = leader;
    if (nodeId === "") {
      if (previousId !== "") this.#recordOwn("leader", `has no leader; the last was ${previousId}`);
    } else if (epoch === this.#recordedEpoch) {
      if (previousId === "") this.#recordOwn("leader", `follows the leader ${nodeId} again`);
    } else if (atMs > 0) {
      this.#recordedEpoch = epoch;
      const text = `became the leader of epoch ${String(epoch)}`;
      this.#deps.journal.add({ atMs, kind: "leader", subject: nodeId, text });
    }
  }

  /**
   * A leader reports only the changes of members that it applies while it leads. Earlier ones may
   * have an event of the previous leader, whose time would differ.
   */
  #onOwnLeadership(isElected: boolean): void {
    const { controlPlane, memberAdmin, journal } = this.#deps;
    const view = memberAdmin?.known();
    if (view === undefined) return;
    const changes = this.#memberEvents.changes(view, controlPlane.nowMs());
    if (!isElected) for (const event of changes) journal.add(event);
  }

  #recordOwn(kind: "leader" | "master", text: string): void {
    const { controlPlane, journal, self } = this.#deps;
    journal.add({ atMs: controlPlane.nowMs(), kind, subject: self.nodeId, text });
  }

  #copyFromPeers({ members, clusterUuid }: MembersView): void {
    const { clock, log, self } = this.#deps;
    const isPeer = (one: MemberView): boolean =>
      one.nodeId !== self.nodeId && one.grpcAddress !== "";
    const addresses = members.filter(isPeer).map(({ grpcAddress }) => grpcAddress);
    for (const address of this.#peers.keys()) {
      if (!addresses.includes(address)) this.#peers.delete(address);
    }
    for (const address of addresses) {
      const peer = this.#peers.get(address) ?? { cursor: "", dueMs: 0 };
      this.#peers.set(address, peer);
      if (clock.monotonicMs() < peer.dueMs) continue;
      peer.dueMs = Infinity;
      this.#copy(address, peer, clusterUuid)
        .catch((error: unknown) => {
          log.error({ event: "journal-failed", error }, "cannot copy the events of another master");
        })
        .finally(() => {
          peer.dueMs = clock.monotonicMs() + copyIntervalMs;
        });
    }
  }

  async #copy(address: string, peer: Peer, clusterUuid: string): Promise<void> {
    for (let count = 0; count < pagesPerCopyMax && !this.#isClosed; count += 1) {
      const { after, until } = this.#recordedVersions;
      const request = {
        cursor: peer.cursor,
        known_after_version: after,
        known_until_version: until,
      };
      const page = await this.#link.events(address, request, copyBudgetMs);
      // A master of another cluster may have taken over the address.
      if (page?.cluster_uuid !== clusterUuid) return;
      for (const { at_ms: atMs, kind: given, subject, text } of page.events) {
        // A newer release may have more kinds.
        const kind = journalKinds.find((one) => one === given);
        if (kind !== undefined) this.#deps.journal.add({ atMs, kind, subject, text });
      }
      peer.cursor = page.cursor;
      if (!page.has_more) return;
    }
  }
}

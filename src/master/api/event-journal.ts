/**
 * Recent events of the cluster that its state does not record, such as elections and the return of
 * a data node. Each master has a journal in memory, and copies the events that it lacks from the
 * others (timeline/recorder.ts). It names the versions that it has applied, so that the others omit
 * their events: copying those would slow down the creation of indices. Each kind has a separate
 * limit, so new indices do not displace elections.
 *
 * Invariant: for each kind, a journal has the newest `eventsPerKindMax` distinct events that it was
 * given, whatever their order of arrival, apart from ties at the oldest time.
 *
 * The journal is only in memory, because an election must not change the version of the state, and
 * events also occur without a leader. So two timelines can differ for seconds, and a crash loses
 * the events that no other master has copied. If all masters stop at once, the journal is lost.
 */
import { eventsPerKindMax, eventsPerPageMax, eventTextLengthMax } from "./limits.js";
import { assertDefined } from "../../common/base/assert.js";
import { compareStrings } from "../../common/base/sorted.js";
import { shortened } from "../../common/base/text.js";

export const journalKinds = ["leader", "master", "node", "index"] as const;
export type JournalKind = (typeof journalKinds)[number];

/** Two events are the same if all their fields are equal. */
export interface JournalEvent {
  /** Cluster time. For a change of the state, it is the time of the log entry on every master. */
  readonly atMs: number;
  readonly kind: JournalKind;
  /** Name of the master, data node or index. Empty if the event concerns the whole cluster. */
  readonly subject: string;
  /** A sentence without its subject, such as "became the leader". */
  readonly text: string;
}

export interface JournalPage {
  /** In the order in which the journal received them. */
  readonly events: readonly JournalEvent[];
  /** Continues after these events. */
  readonly cursor: string;
  readonly hasMore: boolean;
}

/** The versions of the state above `after`, up to and including `until`. */
export interface VersionRange {
  readonly after: number;
  readonly until: number;
}

export const noVersions: VersionRange = { after: 0, until: 0 };

interface Entry {
  readonly event: JournalEvent;
  /** The version of the state that the event describes, if this master has applied it. */
  readonly version: number | undefined;
  /** Position in the order of arrival, from 1. */
  readonly sequence: number;
}

export class EventJournal {
  readonly #runId: string;
  /**
   * Sorted by time, subject and text. Each kind has its own bound, so that new indices do not
   * displace elections.
   */
  readonly #entries: Readonly<Record<JournalKind, Entry[]>> = {
    leader: [],
    master: [],
    node: [],
    index: [],
  };
  #lastSequence = 0;

  /** `runId` distinguishes the cursors of this process from those of earlier ones. */
  constructor(runId: string) {
    this.#runId = runId;
  }

  add({ atMs: exactMs, kind, subject, text: wholeText }: JournalEvent, version?: number): void {
    const atMs = Math.floor(exactMs);
    const text = shortened(wholeText, eventTextLengthMax);
    const entries = this.#entries[kind];
    // Without this, two full journals would exchange their oldest events forever.
    if (entries.length === eventsPerKindMax && atMs <= (entries[0]?.event.atMs ?? 0)) return;
    const event = { atMs, kind, subject, text };
    const position = positionOf(event, entries);
    if (position === undefined) return;
    this.#lastSequence += 1;
    const entry = { event, version, sequence: this.#lastSequence };
    // This runs for each new index, and `push` is much faster than `splice`.
    if (position === entries.length) entries.push(entry);
    else entries.splice(position, 0, entry);
    if (entries.length > eventsPerKindMax) entries.shift();
  }

  /** Grouped by kind, then sorted by time and arrival. */
  all(): JournalEvent[] {
    return journalKinds
      .flatMap((kind) =>
        this.#entries[kind].toSorted(
          (a, b) => a.event.atMs - b.event.atMs || a.sequence - b.sequence,
        ),
      )
      .map(({ event }) => event);
  }

  /**
   * Returns the events that arrived after `cursor`. An unknown cursor starts at the beginning.
   * @param known Versions whose events the caller has recorded, and which are therefore omitted.
   */
  after(cursor: string, known: VersionRange = noVersions): JournalPage {
    const prefix = `${this.#runId}/`;
    const seen = cursor.startsWith(prefix) ? Number(cursor.slice(prefix.length)) || 0 : 0;
    const isNew = ({ sequence, version }: Entry): boolean =>
      sequence > seen && (version === undefined || version <= known.after || version > known.until);
    const newer = journalKinds
      .flatMap((kind) => this.#entries[kind].filter(isNew))
      .sort((a, b) => a.sequence - b.sequence);
    const page = newer.slice(0, eventsPerPageMax);
    return {
      events: page.map(({ event }) => event),
      cursor: `${prefix}${String(page.at(-1)?.sequence ?? this.#lastSequence)}`,
      hasMore: newer.length > page.length,
    };
  }
}

/** Returns the place of a new event, or undefined if it is listed. Many events can share a time. */
function positionOf(event: JournalEvent, entries: readonly Entry[]): number | undefined {
  let [low, high] = [0, entries.length];
  while (low < high) {
    // Most events are the newest, so the search begins with the last entry.
    const middle = high === entries.length ? high - 1 : (low + high) >>> 1;
    const { atMs, subject, text } = assertDefined(entries[middle], "it is in range").event;
    const order =
      event.atMs - atMs ||
      compareStrings(event.subject, subject) ||
      compareStrings(event.text, text);
    if (order === 0) return undefined;
    if (order > 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

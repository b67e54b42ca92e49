/**
 * The timeline of the dashboard. It merges the journal of this master with the histories in the
 * cluster state: copies, settings, purges and backups. The times in the records of nodes and
 * indices add the events that are older than the journal.
 */
import type { Steps } from "../../../common/base/steps.js";
import { shortened } from "../../../common/base/text.js";
import type { ClusterState } from "../../../common/model/model.js";
import { recordPrefix } from "../../../common/model/rollout-record.js";
import type { ChangedSetting, SettingsRecord } from "../../../common/model/settings-history.js";
import { isHiddenEntry } from "../../state/settings/transient-settings.js";
import type { JournalEvent } from "../event-journal.js";
import { creationText, intentText, statusText, valueChangeText } from "../timeline/state-events.js";
import { copyEventRow, copyEventGroups, isAboutNode } from "./copy-events.js";
import { eventsListedCount, valueLengthMax } from "./limits.js";
import { type ListSelection, SortedPage } from "./paging.js";
import type { Timeline, TimelineKind, TimelineRow } from "./responses.js";

/** An empty or undefined field matches all events. */
export interface TimelineSelection extends ListSelection {
  readonly kind: TimelineKind | undefined;
  readonly nodeId: string;
  readonly indexName: string;
  /** Later events are omitted. */
  readonly untilMs: number;
}

interface Candidate {
  readonly atMs: number;
  /** Orders events with the same time: the higher one is the later one. */
  readonly position: number;
  /** A function, because only one page of the many events of copies needs its text. */
  readonly row: () => TimelineRow;
}

/** Returns the newest event first. */
export function* timelinePage(
  state: ClusterState,
  journal: readonly JournalEvent[],
  selection: TimelineSelection,
): Steps<Omit<Timeline, "nowMs">> {
  const { from, kind, untilMs } = selection;
  const newest = new SortedPage<Candidate>(
    from,
    (a, b) => b.atMs - a.atMs || b.position - a.position,
    eventsListedCount,
  );
  const find = selection.find.toLowerCase();
  const contains = (...texts: readonly string[]): boolean =>
    texts.some((text) => text.toLowerCase().includes(find));
  let position = 0;
  const add = (atMs: number, row: Candidate["row"]): void => {
    position += 1;
    newest.add({ atMs, position, row });
  };
  for (const row of otherRows(state, journal)) {
    // The page shows the subject and the text as one sentence.
    if (isSelected(row, selection) && contains(`${row.subject} ${row.text}`, row.origin))
      add(row.atMs, () => row);
    yield;
  }
  // Copies come last, because a change of a node or an index causes those with the same time.
  const { nodeId, indexName } = selection;
  const groups = copyEventGroups(
    state,
    (move) =>
      move.atMs <= untilMs &&
      (indexName === "" || move.indexName === indexName) &&
      (nodeId === "" || isAboutNode(move, nodeId)) &&
      (find === "" || contains(move.indexName, copyEventRow(state, [move]).text, move.origin)),
  );
  for (const group of kind === undefined || kind === "copy" ? groups : []) {
    if (group !== undefined) add(group[0].atMs, () => copyEventRow(state, group));
    yield;
  }
  const times = journal.map(({ atMs }) => atMs);
  return {
    ...newest.rows(({ row }) => row()),
    journalSinceMs: times.length === 0 ? null : Math.min(...times),
  };
}

function isSelected(
  { atMs, kind, subject }: TimelineRow,
  { untilMs, nodeId, indexName, kind: selectedKind = kind }: TimelineSelection,
): boolean {
  return (
    atMs <= untilMs &&
    kind === selectedKind &&
    (nodeId === "" || (kind === "node" && subject === nodeId)) &&
    (indexName === "" || (kind === "index" && subject === indexName))
  );
}

/** All events except those of copies. */
function* otherRows(
  state: ClusterState,
  journal: readonly JournalEvent[],
): Generator<TimelineRow, undefined> {
  const keyOf = ({ atMs, kind, subject }: JournalEvent): string =>
    `${String(atMs)} ${kind} ${subject}`;
  const recorded = new Set(journal.map(keyOf));
  for (const event of datedRecords(state)) if (!recorded.has(keyOf(event))) yield rowOf(event);
  for (const event of journal) yield rowOf(event);
  for (const { atMs, version } of state.backups) {
    const text = `was backed up at version ${String(version)}`;
    yield rowOf({ atMs, kind: "master", subject: "", text });
  }
  for (const { atMs, indexName: subject, reason } of state.purges) {
    yield rowOf({ atMs, kind: "index", subject, text: `was purged: ${reason}` });
  }
  for (const record of state.settingsHistory.records) {
    for (const change of record.changes) yield* settingRows(record, change);
  }
}

function rowOf({ atMs, kind, subject, text }: JournalEvent): TimelineRow {
  return { atMs, kind, subject, text, origin: "" };
}

/** The events that follow from the times in the current records of nodes and indices. */
function* datedRecords(state: ClusterState): Generator<JournalEvent, undefined> {
  for (const { nodeId: subject, joinedAtMs: atMs } of state.nodes.values()) {
    yield { atMs, kind: "node", subject, text: "joined" };
  }
  for (const { nodeId: subject, sinceMs: atMs } of state.absences.values()) {
    const node = state.nodes.get(subject);
    yield { atMs, kind: "node", subject, text: node === undefined ? "left" : statusText(node) };
  }
  for (const intent of state.intents.values()) {
    yield { atMs: intent.sinceMs, kind: "node", subject: intent.nodeId, text: intentText(intent) };
  }
  for (const index of state.indices.values()) {
    yield {
      atMs: index.createdAtMs,
      kind: "index",
      subject: index.name,
      text: creationText(index),
    };
  }
  for (const { indexName: subject, deletedAtMs: atMs } of state.tombstones.values()) {
    yield { atMs, kind: "index", subject, text: "was deleted" };
  }
}

const causeWords = { set: "was changed", revert: "was reverted", expiry: "expired, and changed" };

/** A rollout is stored as settings, of which the first stands for all. */
function settingRows(
  { atMs, cause, owner, origin }: SettingsRecord,
  { key, from, to, fromExpiry, expiresAtMs }: ChangedSetting,
): TimelineRow[] {
  const author = owner === "" ? origin : `${owner} (${origin})`;
  if (key === `${recordPrefix}0` && (from === null || to === null)) {
    const text = to === null ? "ended a rollout" : "started a rollout";
    return [{ atMs, kind: "node", subject: "", text, origin: author }];
  }
  if (key.startsWith(recordPrefix) || isHiddenEntry(key)) return [];
  const kept =
    to === null ? "keeps its default" : `keeps the value ${shortened(to, valueLengthMax)}`;
  const change = from === to ? kept : `${causeWords[cause]} ${valueChangeText(from, to)}`;
  const permanence = from === to && fromExpiry !== undefined ? ", without an expiry" : "";
  const end =
    expiresAtMs === undefined ? permanence : `, until ${new Date(expiresAtMs).toISOString()}`;
  const text = `${change}${end}`;
  return [{ atMs, kind: "setting", subject: key, text, origin: author }];
}

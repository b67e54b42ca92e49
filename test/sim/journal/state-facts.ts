/**
 * The changes of data nodes and indices that a timeline may or must show. They are derived from the
 * states before and after each entry, without the code that describes events.
 */
import type { JournalEvent } from "../../../src/master/api/event-journal.js";
import type { Change, StateDelta } from "../../../src/master/state/changes.js";
import type { ClusterState } from "../../../src/common/model/model.js";

export interface Fact {
  readonly atMs: number;
  readonly kind: "node" | "index";
  readonly subject: string;
  /** Beginning of the text of its event. */
  readonly words: string;
  /** False for a change that may have no event. */
  readonly isRequired: boolean;
}

type Moment = Pick<JournalEvent, "atMs" | "subject"> & { readonly kind: string };
type Row = Moment & Pick<JournalEvent, "text">;

export class StateFacts {
  readonly #byMoment = new Map<string, Fact[]>();

  /** Returns the required facts of the entry. */
  add({ before, after, changes }: StateDelta, atMs: number): Fact[] {
    const facts = changes.flatMap((change): Fact[] => {
      const fact = factOf(change, before, after);
      return fact === undefined ? [] : [{ ...fact, atMs }];
    });
    for (const fact of facts) this.#byMoment.set(keyOf(fact), [...this.at(fact), fact]);
    return facts.filter(({ isRequired }) => isRequired);
  }

  /** Returns the facts with the same time, kind and subject. */
  at(moment: Moment): readonly Fact[] {
    return this.#byMoment.get(keyOf(moment)) ?? [];
  }

  isTrue(row: Row): boolean {
    return this.at(row).some((fact) => describes(row, fact));
  }
}

export function describes({ atMs, kind, subject, text }: Row, fact: Fact): boolean {
  const isSameMoment = atMs === fact.atMs && kind === fact.kind && subject === fact.subject;
  return isSameMoment && text.startsWith(fact.words);
}

export function textOf(one: Row | Fact): string {
  return `${keyOf(one)} ${"text" in one ? one.text : one.words}`;
}

function keyOf({ atMs, kind, subject }: Moment): string {
  return `${String(atMs)} ${kind} ${subject}`;
}

function factOf(
  change: Change,
  before: ClusterState,
  after: ClusterState,
): Omit<Fact, "atMs"> | undefined {
  if (change.kind === "index") {
    const words = indexWords(change.name, before, after);
    const isRequired = words !== undefined;
    return { kind: "index", subject: change.name, words: words ?? "changed ", isRequired };
  }
  if (change.kind === "intent") {
    const subject = (change.after ?? change.before)?.nodeId ?? "";
    const words = change.after === undefined ? "is no longer " : "is ";
    return { kind: "node", subject, words, isRequired: false };
  }
  if (change.kind !== "node" && change.kind !== "absence") return undefined;
  const words = (change.kind === "node" ? nodeWords : removalWords)(change.nodeId, before, after);
  return words === undefined
    ? undefined
    : { kind: "node", subject: change.nodeId, words, isRequired: true };
}

function removalWords(
  nodeId: string,
  before: ClusterState,
  after: ClusterState,
): string | undefined {
  const [old, now] = [before, after].map(({ absences }) => absences.get(nodeId)?.cause);
  return now === "removed" && old !== "removed" ? "was removed" : undefined;
}

function indexWords(name: string, before: ClusterState, after: ClusterState): string | undefined {
  const old = before.indices.get(name);
  const now = after.indices.get(name);
  if (now === undefined) return "was deleted";
  if (old?.uuid !== now.uuid)
    return before.tombstones.has(now.uuid) ? "was restored" : "was created";
  if (old.state === now.state) return undefined;
  return now.state === "open" ? "was opened" : "was closed";
}

function nodeWords(nodeId: string, before: ClusterState, after: ClusterState): string | undefined {
  const old = before.nodes.get(nodeId);
  const now = after.nodes.get(nodeId);
  if (now === undefined)
    return after.absences.get(nodeId)?.cause === "removed" ? undefined : "stopped";
  if (old === undefined) return "joined";
  if (old.processUuid !== now.processUuid) return "restarted";
  if (old.incarnation !== now.incarnation) return "registered again";
  return old.status === now.status ? undefined : `became ${now.status}`;
}

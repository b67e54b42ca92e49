/** Compares the events in the journals of all masters with the committed log. */
import type { JournalEvent } from "../../../src/master/api/event-journal.js";
import type { AppliedEntry } from "../../../src/master/cluster/machine/machine.js";
import type { Reference } from "../reference.js";
import type { Coverage, Findings } from "../violation.js";
import { type Fact, StateFacts, textOf } from "./state-facts.js";

type Committed = Parameters<NonNullable<Reference["onApplied"]>>[1];

export interface CheckerDeps {
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly reference: Reference;
}

export class EventChecker {
  readonly #deps: CheckerDeps;
  readonly #facts = new StateFacts();
  readonly #requiredByVersion = new Map<number, readonly Fact[]>();
  readonly #elections = new Set<string>();
  /** Masters that have led, even if they have committed nothing. */
  readonly #leaderIds = new Set<string>();
  /** For each change of a member, the number of times that it happened and has no event yet. */
  readonly #unreported = new Map<string, number>();
  readonly #checked = new Set<string>();
  #members: ReadonlyMap<number, { readonly nodeId: string; readonly role: string }> | undefined;
  #last: Committed | undefined;

  constructor(deps: CheckerDeps) {
    this.#deps = deps;
    deps.reference.onApplied = (applied, state) => {
      this.#onApplied(applied, state);
    };
  }

  /** The event of the last committed election, as a result of `textOf`. */
  get lastElection(): string | undefined {
    return [...this.#elections].at(-1);
  }

  requiredAt(version: number): readonly Fact[] {
    return this.#requiredByVersion.get(version) ?? [];
  }

  noteLeader(nodeId: string): void {
    this.#leaderIds.add(nodeId);
  }

  /** An event with another time than its first report counts as a further event. */
  check(holderId: string, event: JournalEvent): void {
    const text = textOf(event);
    if (this.#checked.has(text)) return;
    this.#checked.add(text);
    this.#deps.coverage.count(`journal: ${event.kind} event`);
    this.#deps.findings.expect(this.#isTrue(event), "true events", () => {
      return `${holderId} has an event that is false or repeated: ${text}`;
    });
  }

  #isTrue(event: JournalEvent): boolean {
    const { kind, subject, text } = event;
    if (kind === "node" || kind === "index") return this.#facts.isTrue(event);
    if (text.startsWith("became the leader")) return this.#elections.has(textOf(event));
    const leaderId = /(?:the last was|the leader) (\S+)/.exec(text)?.[1];
    if (leaderId !== undefined) return this.#leaderIds.has(leaderId);
    const change = /^(?:was added|was removed|became a \w+|started)/.exec(text)?.[0];
    if (change === undefined) return /^(?:responds again|moved to|activated)/.test(text);
    this.#deps.coverage.count(`journal: master ${change}`);
    return this.noteChange(subject, change, -1) >= 0;
  }

  /** Returns the number of such changes that have no event. */
  noteChange(nodeId: string, change: string, count = 1): number {
    const key = `${nodeId} ${change}`;
    const sum = (this.#unreported.get(key) ?? 0) + count;
    this.#unreported.set(key, sum);
    return sum;
  }

  #onApplied({ delta, isEpochStart, isMembership }: AppliedEntry, state: Committed): void {
    const { version } = state.cluster;
    if (delta !== undefined)
      this.#requiredByVersion.set(version, this.#facts.add(delta, state.timeMs));
    if (isEpochStart) {
      const { electedAtMs: atMs, nodeId: subject, epoch } = state.leader;
      const text = `became the leader of epoch ${String(epoch)}`;
      this.#elections.add(textOf({ atMs, kind: "leader", subject, text }));
      this.#deps.findings.expect(version === (this.#last?.cluster.version ?? 0), "election", () => {
        return `the election of epoch ${String(epoch)} changed the version of the state`;
      });
    }
    if (isMembership || this.#members === undefined) this.#noteMembers(state);
    this.#last = state;
  }

  #noteMembers({ directory: { members, membership } }: Committed): void {
    const after = new Map(
      members.map(({ memberId, nodeId, spare }) => {
        const suffrage = membership.learners.includes(memberId) ? "learner" : "voter";
        return [memberId, { nodeId, role: spare ? "spare" : suffrage }];
      }),
    );
    const before = this.#members ?? after;
    this.#members = after;
    for (const [id, { nodeId }] of before)
      if (!after.has(id)) this.noteChange(nodeId, "was removed");
    for (const [id, { nodeId, role }] of after) {
      const old = before.get(id);
      if (old?.role !== role) this.noteChange(nodeId, old ? `became a ${role}` : "was added");
    }
  }
}

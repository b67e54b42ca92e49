/**
 * Checks that the acknowledged writes and linearizable reads of all masters form one linear history
 * that respects real time. Each write adds its own cluster setting (a mark), and no write removes
 * one. So a state shows exactly which writes precede it, and the check needs no log and no
 * knowledge of the side that may write.
 */
import type { ClusterState } from "../../../src/common/model/model.js";
import type { Findings } from "../violation.js";
import type { SiteMaster } from "./site-master.js";

const markPrefix = "cluster.sim.";

/** Facts that clients knew when a call began. */
export interface Call {
  readonly knownCount: number;
  readonly versionMin: number;
  readonly lossesCount: number;
}

export class History {
  /** True for a master that an exception of the guarantees covers. Its answers are ignored. */
  isExempt: (master: SiteMaster) => boolean = () => false;
  /** Called with the state of each answer before the check, so that they can allow a loss. */
  readonly beforeAnswer: ((master: SiteMaster, state: ClusterState) => void)[] = [];
  readonly #findings: Findings;
  /** Marks in the order of the first answer that contained them, with the number of that answer. */
  readonly #known = new Map<string, number>();
  /** Marks that a state may have or lack. */
  readonly #excused = new Set<string>();
  readonly #rejected = new Set<string>();
  #marksCount = 0;
  #answersCount = 0;
  #versionMin = 0;
  #lossesCount = 0;

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  get lossesCount(): number {
    return this.#lossesCount;
  }

  /** Returns the name of the setting for a new write. */
  newMark(): string {
    this.#marksCount += 1;
    return markOf(this.#marksCount);
  }

  begin(): Call {
    const lossesCount = this.#lossesCount;
    return { knownCount: this.#known.size, versionMin: this.#versionMin, lossesCount };
  }

  /** Allows the loss of all earlier writes, except for those in `kept`. */
  allowLoss(kept: Pick<ClusterState, "settings"> | undefined): void {
    for (let no = 1; no <= this.#marksCount; no += 1) {
      if (kept?.settings[markOf(no)] === undefined) this.excuse(markOf(no));
    }
    this.#lossesCount += 1;
    this.#versionMin = 0;
  }

  excuse(mark: string): void {
    this.#excused.add(mark);
  }

  /** True if the state has every write that a client has seen, except for allowed losses. */
  isComplete({ settings }: Pick<ClusterState, "settings">): boolean {
    return [...this.#known.keys()].every((mark) => mark in settings || this.#excused.has(mark));
  }

  /** The response to this write says that it had no effect. */
  onRejected(mark: string): void {
    this.#rejected.add(mark);
    if (this.#known.has(mark)) this.#failRejected(mark);
  }

  /** Checks the state of a linearizable read, or the state directly after the write of `mark`. */
  onAnswer(master: SiteMaster, call: Call, state: ClusterState, mark?: string): void {
    for (const listener of this.beforeAnswer) listener(master, state);
    const { settings, version } = state;
    const action = mark === undefined ? "answers a read" : `acknowledges ${mark}`;
    const what = `${master.name} (${master.side}) ${action} at version ${String(version)}`;
    const marks = Object.keys(settings).filter(
      (key) => key.startsWith(markPrefix) && !this.#excused.has(key),
    );
    this.#findings.expect(mark === undefined || mark in settings, "one history", () => {
      return `${what}, but has not applied it`;
    });
    const newest = Math.max(0, ...marks.map((one) => this.#known.get(one) ?? Infinity));
    const missing = this.#firstMissing(state, call, newest);
    this.#findings.expect(missing === undefined, "one history", () => {
      return `${what} without ${String(missing)}, which a client has seen`;
    });
    // A call that began before an allowed loss may be answered from either side of that loss.
    if (call.lossesCount === this.#lossesCount) {
      this.#findings.expect(version >= call.versionMin, "one history", () => {
        return `${what}, but a client has seen version ${String(call.versionMin)}`;
      });
      this.#versionMin = Math.max(this.#versionMin, version);
    }
    this.#answersCount += 1;
    for (const one of marks) {
      if (!this.#known.has(one)) this.#known.set(one, this.#answersCount);
      if (this.#rejected.has(one)) this.#failRejected(one);
    }
  }

  /** A state must have all marks from before its call, and all that precede its newest mark. */
  #firstMissing({ settings }: ClusterState, call: Call, newest: number): string | undefined {
    let count = 0;
    for (const [mark, answerNo] of this.#known) {
      if (count >= call.knownCount && answerNo >= newest) break;
      if (!(mark in settings) && !this.#excused.has(mark)) return mark;
      count += 1;
    }
    return undefined;
  }

  #failRejected(mark: string): void {
    this.#findings.add("nothing was proposed", `${mark} was rejected, but took effect`);
  }
}

function markOf(no: number): string {
  return `${markPrefix}${String(no)}`;
}

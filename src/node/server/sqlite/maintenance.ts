/**
 * Runs the rebuilds of one copy in format 2, one at a time. No result of a read depends on them, so
 * after a failure, such as a full disk, the copy keeps working and they are repeated later.
 */
import { ended, nodeClock } from "../../library/async.js";
import { Slots } from "../../library/slots.js";
import type { StoreBatch } from "../../library/engine.js";
import { markedShareMax } from "../../search/blocks/rebuilds.js";
import { emptyRules } from "../../search/fields/index-rules.js";
import type { Backlog, Goal } from "../format-2/rebuilding.js";
import {
  burstBlockMsMax,
  burstBlocksCountMax,
  quietBlocksCountMin,
  rebuildTurnMsMax,
  recentBlocksCountMax,
  searchedBlocksCountMax,
  unsearchedMsMin,
} from "../limits.js";
import { ParsedRules } from "./parsed-rules.js";
import { within } from "../../../common/host/pause.js";
import type { SegmentFormat } from "../../search/blocks/bytes.js";

/** The part of the maintenance that all copies of a node share. */
export class SharedMaintenance {
  /** A copy that waits for its turn can close at once. */
  readonly turns: Slots;
  readonly buildersCount: number;
  /** The limits for the memory of this node. A search holds all unsealed blocks of its copy. */
  readonly recentBlocksCountMax: number;
  readonly burstBlocksCountMax: number;
  /** The recent rows in blocks: those within the first block of each copy, and the others. */
  firstBlocks = 0;
  laterBlocks = 0;
  /** Number of copies with more than one block. */
  laterCopiesCount = 0;
  /** The format of new segments. */
  format: SegmentFormat = 2;

  constructor(buildersCount = 1, segmentShare = 1) {
    this.buildersCount = buildersCount;
    this.recentBlocksCountMax = segmentShare * recentBlocksCountMax;
    this.burstBlocksCountMax = segmentShare * burstBlocksCountMax;
    this.turns = new Slots(buildersCount);
  }

  noteChange(blocksBefore: number, blocks: number): void {
    this.firstBlocks += Math.min(blocks, 1) - Math.min(blocksBefore, 1);
    this.laterBlocks += Math.max(blocks, 1) - Math.max(blocksBefore, 1);
    this.laterCopiesCount += Number(blocks > 1) - Number(blocksBefore > 1);
  }
}

export interface MaintenanceDeps {
  readonly shared: SharedMaintenance;
  readonly rules: () => Promise<ParsedRules>;
  /** Returns the next `belowNumber` of the goal, or undefined if the goal is reached. */
  readonly rebuild: (goal: Goal, rules: ParsedRules) => Promise<number | undefined>;
  readonly shrink: () => Promise<void>;
  readonly onError: (error: unknown) => void;
}

type Cleanup = Extract<Goal, { is: "cleanup" }>;

export const noBacklog: Backlog = {
  recentBlocks: 0,
  needsCompaction: false,
  hasSegments: false,
  hasOldSegments: false,
  marksCount: 0,
  recentStart: 0,
  recentEnd: 0,
};
const noRules = new ParsedRules(emptyRules);
const closedError = (): Error => new Error("the copy was closed");

export class Maintenance {
  readonly #deps: MaintenanceDeps;
  #backlog = noBacklog;
  #rules = noRules;
  /** The segments that begin below this number may not fit the rules. */
  #uncheckedBelow = 0;
  #cleanup: Cleanup | undefined;
  #hasNewMarks = false;
  /** The recent rows below this key must be sealed at once. */
  #dueRecentEnd = 0;
  #running: Promise<void> | undefined;
  #lastGoal: Goal["is"] = "compaction";
  #quietTicksCount = 0;
  #mayShrink = false;
  /** True if a part of a block should be sealed, because all copies together have too many. */
  #sealsEarly = false;
  /** No rebuild starts until the next tick. */
  #failure: { readonly error: unknown } | undefined;
  /** Runs while a fast load delays the sealing. */
  #burstTimer: NodeJS.Timeout | undefined;
  #burstEndMs = 0;
  #searchedAtMs = -Infinity;
  #isClosed = false;

  constructor(deps: MaintenanceDeps) {
    this.#deps = deps;
  }

  /** True if the next batch should wait for {@link untilCaughtUp}, which limits the recent rows. */
  get isBehind(): boolean {
    return this.#isAbove(this.#deps.shared.recentBlocksCountMax);
  }

  async untilCaughtUp(): Promise<void> {
    this.#continue();
    while (this.isBehind && this.#running !== undefined) await this.#running;
  }

  /** Waits for at most two rebuilds, of which one seals rows. */
  async untilSealed(): Promise<void> {
    if (!this.#isAbove(this.#deps.shared.recentBlocksCountMax - 2)) return;
    await this.#running;
    await this.#running;
  }

  async untilIdle(): Promise<void> {
    this.#endBurst();
    while (this.#running !== undefined) await this.#running;
  }

  /** Resolves when no segment has a document that was removed before this call. */
  async expunge(): Promise<void> {
    if (this.#isClosed) throw closedError();
    this.#failure = undefined;
    this.#dueRecentEnd = this.#backlog.recentEnd;
    this.#cleanup = { is: "cleanup", belowNumber: Infinity, shareMax: 0 };
    this.#continue();
    while (this.#isExpunging) {
      if (this.#running === undefined) this.#throwFailure();
      await this.#running;
    }
  }

  get #isExpunging(): boolean {
    return this.#cleanup?.shareMax === 0;
  }

  #throwFailure(): never {
    throw this.#failure?.error;
  }

  noteBacklog(backlog: Backlog): void {
    this.#hasNewMarks ||= backlog.marksCount !== this.#backlog.marksCount;
    // A load that has waited for a rebuild is still fast.
    const addedBlocks = this.isBehind ? 1 : backlog.recentBlocks - this.#backlog.recentBlocks;
    this.#deps.shared.noteChange(this.#backlog.recentBlocks, backlog.recentBlocks);
    this.#backlog = backlog;
    if (addedBlocks > 0 && backlog.recentBlocks >= 1) this.#extendBurst(addedBlocks);
    this.#continue();
  }

  noteBatch({ dropLogThrough }: StoreBatch): void {
    this.#quietTicksCount = 0;
    this.#mayShrink ||= dropLogThrough !== undefined;
  }

  noteFreedPages(): void {
    this.#mayShrink = true;
  }

  noteSearch(rules: ParsedRules): void {
    this.#searchedAtMs = performance.now();
    this.#noteRules(rules);
  }

  #noteRules(rules: ParsedRules): void {
    if (rules === this.#rules) return;
    this.#rules = rules;
    this.#uncheckedBelow = Infinity;
    this.#continue();
  }

  /** Must be called regularly. A replica has no searches that would report new rules. */
  tick(): void {
    this.#quietTicksCount++;
    this.#failure = undefined;
    if (this.#hasNewMarks && this.#cleanup === undefined) {
      this.#hasNewMarks = false;
      if (this.#backlog.marksCount > 0)
        this.#cleanup = { is: "cleanup", belowNumber: Infinity, shareMax: markedShareMax };
    }
    this.#sealsEarly = this.#deps.shared.firstBlocks > searchedBlocksCountMax;
    if (this.#backlog.hasSegments) this.#fetchRules().catch(this.#deps.onError);
    this.#continue();
  }

  /** Must follow the last call of the copy. */
  close(): void {
    this.#isClosed = true;
    this.#failure = { error: closedError() };
    this.noteBacklog(noBacklog);
  }

  /** A copy with few recent rows, or less than an equal share, never waits because of the others. */
  #isAbove(blocksCount: number): boolean {
    const { laterBlocks, laterCopiesCount, buildersCount } = this.#deps.shared;
    const ownCount = this.#backlog.recentBlocks - 1;
    const totalCount = buildersCount * blocksCount;
    const isAboveShare = ownCount > Math.max(1, totalCount / laterCopiesCount);
    return ownCount > blocksCount || (isAboveShare && laterBlocks > totalCount);
  }

  /** Without the present rules, a copy still seals its rows. A later update corrects their columns. */
  async #fetchRules(): Promise<void> {
    this.#noteRules(await this.#deps.rules().catch(() => this.#rules));
  }

  /** Without searches, a fast load fills a large segment at once, which saves merging small ones. */
  #extendBurst(addedBlocks: number): void {
    const nowMs = performance.now();
    if (nowMs - this.#searchedAtMs < unsearchedMsMin) return;
    const leftMs = Math.min(
      Math.max(0, this.#burstEndMs - nowMs) + addedBlocks * burstBlockMsMax,
      burstBlockMsMax,
    );
    this.#burstEndMs = nowMs + leftMs;
    clearTimeout(this.#burstTimer);
    this.#burstTimer = setTimeout(() => {
      this.#endBurst();
    }, leftMs).unref();
  }

  #endBurst(): void {
    clearTimeout(this.#burstTimer);
    this.#burstTimer = undefined;
    this.#continue();
  }

  #continue(): void {
    if (this.#running !== undefined || this.#failure !== undefined) return;
    if (this.#goal() === undefined && !(this.#isQuiet && this.#mayShrink)) return;
    this.#running = this.#step()
      .catch((error: unknown) => {
        this.#failure = { error };
        this.#deps.onError(error);
      })
      .then(() => {
        this.#running = undefined;
        this.#continue();
      });
  }

  get #isQuiet(): boolean {
    return this.#quietTicksCount > 1;
  }

  /** Sealing takes turns with the other goals, so that a stream of writes cannot starve them. */
  #goal(): Goal | undefined {
    const { needsCompaction, hasSegments, recentStart } = this.#backlog;
    if (recentStart < this.#dueRecentEnd) return { is: "sealing" };
    const maySeal = this.#maySeal();
    if (maySeal && this.#lastGoal !== "sealing") return { is: "sealing" };
    if (this.#isExpunging) return this.#cleanup;
    if (needsCompaction) return { is: "compaction" };
    if (hasSegments && this.#uncheckedBelow > 0)
      return { is: "update", belowNumber: this.#uncheckedBelow };
    return this.#cleanup ?? (maySeal ? { is: "sealing" } : this.#conversion());
  }

  /** It waits while any copy is behind with its sealing, so that it does not slow down a load. */
  #conversion(): Goal | undefined {
    const { format, laterCopiesCount } = this.#deps.shared;
    const isIdle = this.#isQuiet && laterCopiesCount === 0;
    return format > 2 && isIdle && this.#backlog.hasOldSegments ? { is: "conversion" } : undefined;
  }

  #maySeal(): boolean {
    const { shared } = this.#deps;
    const blocks = Math.max(
      shared.laterBlocks / shared.buildersCount,
      this.#backlog.recentBlocks - 1,
    );
    if (this.#burstTimer !== undefined && blocks < shared.burstBlocksCountMax) return false;
    const blocksCountMin = this.#isQuiet || this.#sealsEarly ? quietBlocksCountMin : 1;
    return this.#backlog.recentBlocks >= blocksCountMin;
  }

  async #step(): Promise<void> {
    await this.#fetchRules();
    let work = Promise.resolve();
    // A disk that hangs for one copy must not stop the rebuilds of the others.
    await this.#deps.shared.turns.run(new AbortController().signal, () =>
      within(nodeClock, rebuildTurnMsMax, ended((work = this.#work()))),
    );
    await work;
  }

  async #work(): Promise<void> {
    const [goal, rules] = [this.#goal(), this.#rules];
    if (goal === undefined && !this.#isQuiet) return;
    if (goal?.is === "sealing") this.#sealsEarly = false;
    this.#mayShrink = goal !== undefined;
    if (goal === undefined) return this.#deps.shrink();
    this.#lastGoal = goal.is;
    const belowNumber = await this.#deps.rebuild(goal, rules);
    if (goal.is === "update" && rules === this.#rules) this.#uncheckedBelow = belowNumber ?? 0;
    if (goal === this.#cleanup)
      this.#cleanup = belowNumber === undefined ? undefined : { ...this.#cleanup, belowNumber };
  }
}

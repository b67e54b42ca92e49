/**
 * The table that decides at startup whether a write-ahead log is used, repaired or rejected. Each
 * combination of facts (the true-or-false results of scan.ts) matches exactly one row. A log
 * consists of segments (files), a segment of batches, and a batch of records, stored in 512-byte
 * sectors.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";

/** All facts are false for a valid log. */
export interface RecoveryFacts {
  /** A segment, batch or record is from a newer release. */
  readonly newerFormat: boolean;
  /** A segment belongs to another member or cluster. */
  readonly otherOwner: boolean;
  /** The header of a segment is damaged, or its file has the wrong length. */
  readonly headerDamaged: boolean;
  /** A segment is missing, or two have the same number. */
  readonly sequenceBroken: boolean;
  /** There is damage in a segment that is not the last one. A power cut cannot explain it. */
  readonly sealedDamaged: boolean;
  /** A batch or segment is intact, but does not continue the previous one. */
  readonly chainBroken: boolean;
  /** The log ends before its commit position, or before a position that another file records. */
  readonly claimBeyondLast: boolean;
  /** After the last valid batch, there are bytes that are not zero. */
  readonly tailWritten: boolean;
  /**
   * The tail (the bytes after the last valid batch) has a valid sector that cannot belong to the
   * next batch, which is the only one that a power cut can have interrupted.
   */
  readonly laterWritten: boolean;
  /** In the tail, there is a sector that is neither zero nor valid, or cannot be read. */
  readonly foreignTail: boolean;
}

export type RecoveryFact = keyof RecoveryFacts;

/**
 * `open`: use the log. `torn`: the last batch was never synced and is incomplete; save a copy of it
 * and cut it off the log. `suspect`: the end is missing or damaged, and a synced batch may be lost.
 * `refuse`: another part is damaged, or the log is from another member, another cluster or a newer
 * release. Both `suspect` and `refuse` reject the log and change no file.
 */
export type RecoveryDecision = "open" | "torn" | "suspect" | "refuse";

/** A row applies if the facts in `when` match, whatever the other facts are. */
export interface RecoveryRow {
  readonly name: string;
  readonly when: Partial<RecoveryFacts>;
  readonly decision: RecoveryDecision;
}

/** Facts that always reject the log. If several are true, the first one is reported. */
const refusingFacts: readonly RecoveryFact[] = [
  "newerFormat",
  "otherOwner",
  "headerDamaged",
  "sequenceBroken",
  "sealedDamaged",
  "chainBroken",
  "laterWritten",
];

export const recoveryFacts: readonly RecoveryFact[] = [
  ...refusingFacts,
  "claimBeyondLast",
  "foreignTail",
  "tailWritten",
];

const nothingRefuses: Partial<RecoveryFacts> = Object.fromEntries(
  refusingFacts.map((fact) => [fact, false]),
);

/** A row requires each fact that triggers an earlier row to be false, so only one row matches. */
export const recoveryTable: readonly RecoveryRow[] = [
  ...refusingFacts.map((fact, order): RecoveryRow => {
    const before = refusingFacts.slice(0, order).map((earlier) => [earlier, false] as const);
    const when = { ...Object.fromEntries(before), [fact]: true };
    return { name: fact, when, decision: "refuse" };
  }),
  {
    name: "claimBeyondLast",
    when: { ...nothingRefuses, claimBeyondLast: true },
    decision: "suspect",
  },
  {
    name: "foreignTail",
    when: { ...nothingRefuses, claimBeyondLast: false, foreignTail: true },
    decision: "suspect",
  },
  {
    name: "torn",
    when: { ...nothingRefuses, claimBeyondLast: false, foreignTail: false, tailWritten: true },
    decision: "torn",
  },
  {
    name: "clean",
    when: { ...nothingRefuses, claimBeyondLast: false, foreignTail: false, tailWritten: false },
    decision: "open",
  },
];

export function rowMatches(row: RecoveryRow, facts: RecoveryFacts): boolean {
  assert(Object.keys(facts).length === recoveryFacts.length, "recovery facts are complete");
  return recoveryFacts.every((fact) => {
    const required = row.when[fact];
    return required === undefined || required === facts[fact];
  });
}

export function decideRecovery(facts: RecoveryFacts): RecoveryRow {
  const rows = recoveryTable.filter((row) => rowMatches(row, facts));
  assert(rows.length === 1, "exactly one row of the recovery table applies");
  return assertDefined(rows[0], "a recovery rule applies");
}

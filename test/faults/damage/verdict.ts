/**
 * The acceptable outcomes for a member with a flipped bit, and their counts. Everything else is a
 * failure: serving a wrong state, a lost write, a crash, undetected damage, or a refusal that does
 * not say what to do.
 */
import { basename } from "node:path";
import { FatalError, exitCode } from "../../../src/common/base/errors.js";
import type { LogFields } from "../../../src/common/base/log.js";
import { fileKinds, type FileKind, type Flip } from "./flip.js";

/** The ways that are fine. */
export const outcomes = [
  /** It noticed, and everything of it was replaced from the cluster. */
  "healed",
  /** The member detected the damage and rebuilt the file from its other files. */
  "rebuilt",
  /** It ended with 79, naming the file and the way out. */
  "refused",
  /** Undetected, but nothing depends on the byte; see unnoticed.ts for the proof. */
  "not needed",
] as const;
/** One of {@link outcomes}. */
export type Outcome = (typeof outcomes)[number];

/** The outcome of one flip. */
export type Verdict =
  | { readonly outcome: Exclude<Outcome, "not needed"> }
  | { readonly outcome: "not needed"; readonly bytes: string }
  | { readonly outcome: "failed"; readonly why: string };

/** Counts verdicts per kind of file. */
export class Tally {
  readonly failures: string[] = [];
  readonly #counts = new Map<string, number>();
  readonly #unneeded = new Map<string, number>();

  add(kind: FileKind, verdict: Verdict, what: string): void {
    countOne(this.#counts, `${kind}|${verdict.outcome}`);
    if (verdict.outcome === "not needed") countOne(this.#unneeded, verdict.bytes);
    if (verdict.outcome === "failed") this.failures.push(`${what}: ${verdict.why}`);
  }

  count(kind: FileKind, outcome: Outcome | "failed"): number {
    return this.#counts.get(`${kind}|${outcome}`) ?? 0;
  }

  /** A table, and which bytes were not needed. */
  lines(): string[] {
    const columns = [...outcomes, "failed" as const];
    const row = (cells: readonly string[]): string =>
      cells.map((cell, n) => (n === 0 ? cell.padEnd(12) : cell.padStart(11))).join("");
    return [
      row(["", ...columns]),
      ...fileKinds.map((kind) =>
        row([kind, ...columns.map((outcome) => String(this.count(kind, outcome)))]),
      ),
      ...[...this.#unneeded].map(([bytes, count]) => `not needed: ${String(count)} in ${bytes}`),
    ];
  }
}

/**
 * Checks the damage reports of a member that kept running; undefined if there are none. Reports
 * about other files do not count: the state store is always rebuilt after a power cut.
 */
export function judgeRunning(said: readonly LogFields[], flip: Flip): Verdict | undefined {
  if (said.some(({ reason }) => reason === "state-diverged")) {
    return failed("it served a state that differs from the others'");
  }
  if (said.some(({ event }) => event === "reborn")) return { outcome: "healed" };
  if (flip.kind === "log") return undefined;
  const doubted = flip.kind === "snapshot" ? `snapshot ${snapshotName(flip)}:` : "state store:";
  const isRebuilt = said.some(
    ({ event, reason }) => event === "state-rebuild" && String(reason).startsWith(doubted),
  );
  return isRebuilt ? { outcome: "rebuilt" } : undefined;
}

/** Checks that a refusal gives an operator enough information to act. */
export function judgeRefusal(thrown: unknown, flip: Flip): Verdict {
  if (!(thrown instanceof FatalError)) return failed(`it crashed: ${stackOf(thrown)}`);
  return judgeExit(thrown.exit, thrown.message, flip);
}

/** Checks a process that has exited. `text` is the line with its reason. */
export function judgeExit(code: number | null, text: string, flip: Flip): Verdict {
  if (code !== exitCode.dataRefused) return failed(`it ended with ${String(code)}: ${text}`);
  const name = flip.kind === "snapshot" ? snapshotName(flip) : `/${flip.file}`;
  if (!text.includes(name)) return failed(`the refusal does not name ${name}: ${text}`);
  const isHelpful = /replace this member|start the newer|restore|own data directory/.test(text);
  return isHelpful ? { outcome: "refused" } : failed(`the refusal names no way out: ${text}`);
}

/** A failure. */
export function failed(why: string): Verdict {
  return { outcome: "failed", why };
}

function snapshotName({ file }: Flip): string {
  return basename(file, ".snap");
}

function countOne(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

function stackOf(thrown: unknown): string {
  return thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
}

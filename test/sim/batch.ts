/** Runs seeds one after the other in this process, and reports the result of each. */
import type { SimMode } from "./mode.js";
import { modes } from "./modes.js";
import type { Violation } from "./violation.js";

/** The result of one seed, which a worker sends to its parent. */
export interface SeedReport {
  readonly seed: number;
  readonly violation: Violation | undefined;
  readonly traceHash: string;
  /** Total of all runs of the seed. */
  readonly simulatedMs: number;
  readonly cpuMs: number;
  readonly eventsCount: number;
  readonly counts: readonly (readonly [string, number])[];
}

/** With `isTwice`, repeats the seed and compares the traces. */
export async function runSeed(
  seed: number,
  options: {
    readonly dropped: ReadonlySet<number>;
    readonly isTwice: boolean;
    readonly mode?: SimMode;
  },
): Promise<SeedReport> {
  const mode = options.mode ?? modes.raft;
  const before = process.cpuUsage();
  const stray = strayRejections();
  const first = await mode.simulate(seed, options.dropped);
  let { violation, simulatedMs } = first;
  const strayed = await stray();
  violation ??= strayed;
  if (options.isTwice && violation === undefined) {
    const second = await mode.simulate(seed, options.dropped);
    simulatedMs += second.simulatedMs;
    if (second.traceHash !== first.traceHash) {
      const text = `two runs differ: ${first.traceHash} and ${second.traceHash}`;
      violation = { checker: "repeatable", text, atMs: 0 };
    }
  }
  const { user, system } = process.cpuUsage(before);
  const { traceHash, eventsCount } = first;
  const cpuMs = (user + system) / 1000;
  const counts = [...first.counts];
  return { seed, violation, traceHash, simulatedMs, cpuMs, eventsCount, counts };
}

/** Collects unhandled rejections. They count as a bug in the current seed. */
function strayRejections(): () => Promise<Violation | undefined> {
  const texts: string[] = [];
  const note = (reason: unknown): void => {
    texts.push(reason instanceof Error ? (reason.stack ?? reason.message) : String(reason));
  };
  process.on("unhandledRejection", note);
  return async () => {
    // Node.js reports them at the end of an iteration of the event loop.
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    process.off("unhandledRejection", note);
    const text = texts[0];
    return text === undefined ? undefined : { checker: "unhandled rejection", text, atMs: 0 };
  };
}

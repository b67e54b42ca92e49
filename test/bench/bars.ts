/**
 * The design's targets (bars) for writes and reads, and their comparison with a run. Pure; a bar
 * that is missed is reported, never an error, because the machine may be at fault.
 */
import { medianOverRounds, ratioByRound, type RoundFigures } from "./statistics.js";

/** One contender's rounds: alone, and with many clients at once. */
export interface Standing {
  readonly one: readonly RoundFigures[];
  readonly many: readonly RoundFigures[];
}

/** One bar and its measurement. `met` is absent if there is nothing to compare with. */
export interface Verdict {
  readonly bar: string;
  readonly measured: string;
  readonly met?: boolean;
}

/** Operations per second below which writes may never fall, whatever the peer does. */
const writesPerSecondMin = 1000;
const writesLatencyRatioMax = 1.2;

/** Writes: at most 1.2 times the peer's latency for one client, its rate for many, and a minimum. */
export function judgeWrites(ours: Standing, peer: Standing | undefined): readonly Verdict[] {
  const { perSecond } = medianOverRounds(ours.many);
  return [
    latencyVerdict(ours, peer, writesLatencyRatioMax),
    rateVerdict(ours, peer),
    {
      bar: `many clients: never under ${String(writesPerSecondMin)} operations/s`,
      measured: `${perSecond.toFixed(0)}/s`,
      met: perSecond >= writesPerSecondMin,
    },
  ];
}

/** Linearizable reads: as quick as the peer's for one client, and its rate for many. */
export function judgeReads(ours: Standing, peer: Standing | undefined): readonly Verdict[] {
  return [latencyVerdict(ours, peer, 1), rateVerdict(ours, peer)];
}

function latencyVerdict(ours: Standing, peer: Standing | undefined, ratioMax: number): Verdict {
  const bar = `one client: p50 <= ${ratioMax === 1 ? "" : `${String(ratioMax)} x `}etcd's`;
  const measured = `${medianOverRounds(ours.one).p50Ms.toFixed(2)} ms`;
  if (peer === undefined) return { bar, measured: `${measured}; there is no etcd`, met: false };
  const times = ratioByRound(ours.one, peer.one, ({ p50Ms }) => p50Ms);
  return { bar, measured: `${measured}, ${ratio(times, 1)} of etcd's`, met: times <= ratioMax };
}

function rateVerdict(ours: Standing, peer: Standing | undefined): Verdict {
  const bar = "many clients: operations/s >= etcd's";
  const measured = `${medianOverRounds(ours.many).perSecond.toFixed(0)}/s`;
  if (peer === undefined) return { bar, measured: `${measured}; there is no etcd`, met: false };
  const times = ratioByRound(ours.many, peer.many, ({ perSecond }) => perSecond);
  return { bar, measured: `${measured}, ${ratio(times, 1)} of etcd's`, met: times >= 1 };
}

/** Formats a ratio, such as `0.85x`. Returns a dash if the divisor is missing. */
export function ratio(part: number, whole: number): string {
  return whole > 0 ? `${(part / whole).toFixed(2)}x` : "-";
}

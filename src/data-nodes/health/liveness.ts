/**
 * Pure functions that determine the status of a data node from its heartbeats, its responses to
 * probes, and its silence. prober.ts and leader-session.ts record each event as a {@link Sign}, and
 * `NodeStatusProposer` (node-checks.ts) proposes the status.
 */
import type { NodeStatus } from "../../state/model/model.js";
import { limits } from "../limits.js";

/** Times are on the leader's monotonic clock. */
export interface Liveness {
  /**
   * Time of the last heartbeat or correct answer. Initially, the time at which this leader started
   * to track the node, or -Infinity if the node was already offline.
   */
  readonly heardAtMs: number;
  /** Like `heardAtMs`, but only for answers to probes. */
  readonly answeredAtMs: number;
  /** Like `answeredAtMs`, but a pause of the leader does not move it. So it proves an answer. */
  readonly provenAtMs: number;
  /** Number of refused or reset connections since the last sign of life. */
  readonly refusals: number;
  /** True if the last of them was refused: the machine runs, but no process has the port. */
  readonly isPortClosed: boolean;
  /**
   * True if the last probe was answered correctly. Only then does the leader send orders to create,
   * update or delete copies.
   */
  readonly reachable: boolean;
  /**
   * Description of the mismatch if the last response came from another node, process or cluster.
   * Otherwise empty.
   */
  readonly wrongAnswer: string;
  /** Reason why the node rejects the orders of this leader, or empty if it accepts them. */
  readonly disobedience: string;
  readonly gaps: GapHistory;
  /** Number of probes since the last sign of life, and the time of the first one (or Infinity). */
  readonly unansweredCount: number;
  readonly unansweredSinceMs: number;
}

export type Sign =
  /** A probe is being sent. A silent node counts as lost only if it was probed. */
  | { readonly kind: "asked" }
  | { readonly kind: "heartbeat" }
  /** `disobeys` is the reason why the node rejects orders, if it does. */
  | { readonly kind: "answered"; readonly disobeys?: string }
  /** The answer came from another node, process or cluster. */
  | { readonly kind: "stranger"; readonly reason: string }
  /** The connection was refused or reset. */
  | { readonly kind: "refused"; readonly isPortClosed?: boolean }
  /** There was no valid answer within the deadline. */
  | { readonly kind: "silent" };

/** Reasons are constant texts, so that equal results can be compared. */
export interface Verdict {
  readonly status: NodeStatus;
  readonly reason: string;
}

/** Returns the initial value for a new leader or a new registration. */
export function initialLiveness(nowMs: number, status: NodeStatus): Liveness {
  const atMs = status === "offline" ? -Infinity : nowMs;
  return {
    heardAtMs: atMs,
    answeredAtMs: atMs,
    provenAtMs: -Infinity,
    refusals: 0,
    isPortClosed: false,
    reachable: false,
    wrongAnswer: "",
    disobedience: "",
    gaps: newGapHistory(nowMs),
    unansweredCount: 0,
    unansweredSinceMs: Infinity,
  };
}

export function observe(liveness: Liveness, sign: Sign, nowMs: number): Liveness {
  switch (sign.kind) {
    case "asked": {
      const unansweredSinceMs = Math.min(liveness.unansweredSinceMs, nowMs);
      return { ...liveness, unansweredCount: liveness.unansweredCount + 1, unansweredSinceMs };
    }
    case "heartbeat":
      return withSignOfLife(liveness, nowMs);
    case "answered": {
      const { disobeys: disobedience = "" } = sign;
      const alive = withSignOfLife(liveness, nowMs);
      const times = { answeredAtMs: nowMs, provenAtMs: nowMs };
      return { ...alive, ...times, reachable: true, wrongAnswer: "", disobedience };
    }
    case "stranger":
      return {
        ...liveness,
        refusals: 0,
        isPortClosed: false,
        reachable: false,
        wrongAnswer: sign.reason,
      };
    case "refused": {
      const { isPortClosed = false } = sign;
      const refusals = liveness.refusals + 1;
      return { ...liveness, refusals, isPortClosed, reachable: false, wrongAnswer: "" };
    }
    case "silent":
      return { ...liveness, reachable: false };
  }
}

/** True unless the node has answered a probe at `sinceMs` or later, and its last probe too. */
export function isSilentSince(liveness: Liveness, sinceMs: number): boolean {
  return !liveness.reachable || liveness.provenAtMs < sinceMs;
}

/**
 * Moves the node's timestamps forward, so that a pause of the leader, which lasted `stalledMs` and
 * ended at `nowMs`, does not count as silence of the node.
 */
export function discountPause(liveness: Liveness, stalledMs: number, nowMs: number): Liveness {
  const shifted = (atMs: number): number => Math.min(atMs + stalledMs, Math.max(atMs, nowMs));
  return {
    ...liveness,
    heardAtMs: shifted(liveness.heardAtMs),
    answeredAtMs: shifted(liveness.answeredAtMs),
    unansweredSinceMs: shifted(liveness.unansweredSinceMs),
  };
}

/**
 * Returns the silence after which a node is suspect (`unhealthy`) and lost (`offline`). A node
 * without `peerRecovery` gets more time, because its copies cannot be rebuilt elsewhere.
 */
export function silenceLimits(
  liveness: Liveness,
  node: { readonly peerRecovery: boolean },
  nowMs: number,
): SilenceLimits {
  const { suspectAfterMs, lostWithoutRecoveryAfterMs } = limits;
  if (!node.peerRecovery) return { suspectAfterMs, lostAfterMs: lostWithoutRecoveryAfterMs };
  const usual = usualLimits(liveness.gaps, nowMs);
  const hasMissedProbes =
    liveness.unansweredCount >= limits.probesBeforeLossCount &&
    nowMs - liveness.unansweredSinceMs >= limits.probeDeadlineMs;
  // Limits below the defaults apply only after the node has failed to answer probes.
  if (hasMissedProbes || usual.lostAfterMs >= limits.lostAfterMs) return usual;
  return { suspectAfterMs, lostAfterMs: limits.lostAfterMs };
}

function hasEnded(
  { refusals, isPortClosed }: Liveness,
  { peerRecovery }: { readonly peerRecovery: boolean },
): boolean {
  if (!peerRecovery) return refusals >= limits.refusalsCountMax;
  return isPortClosed || refusals >= limits.resetsCountMax;
}

export function judge(
  liveness: Liveness,
  node: { readonly peerRecovery: boolean },
  nowMs: number,
): Verdict {
  if (hasEnded(liveness, node)) {
    return { status: "offline", reason: "connection refused or reset" };
  }
  const { suspectAfterMs, lostAfterMs } = silenceLimits(liveness, node, nowMs);
  const silentMs = nowMs - liveness.heardAtMs;
  if (silentMs >= lostAfterMs) {
    return {
      status: "offline",
      reason: liveness.wrongAnswer === "" ? "silent" : liveness.wrongAnswer,
    };
  }
  if (liveness.wrongAnswer !== "") return { status: "unhealthy", reason: liveness.wrongAnswer };
  if (silentMs >= suspectAfterMs) return { status: "unhealthy", reason: "silent" };
  if (nowMs - liveness.answeredAtMs >= limits.suspectAfterMs) {
    return { status: "degraded", reason: "sends heartbeats but does not answer" };
  }
  if (liveness.disobedience !== "") return { status: "degraded", reason: liveness.disobedience };
  return { status: "healthy", reason: "" };
}

/**
 * Returns true if {@link judge} finds the node healthy with any history of gaps. It is much faster
 * than `judge`.
 */
export function isSurelyHealthy(liveness: Liveness, nowMs: number): boolean {
  return (
    nowMs - liveness.heardAtMs < limits.suspectFloorMs &&
    nowMs - liveness.answeredAtMs < limits.suspectAfterMs &&
    liveness.refusals === 0 &&
    liveness.wrongAnswer === "" &&
    liveness.disobedience === ""
  );
}

export function isNewVerdict(
  known: { readonly status: NodeStatus; readonly statusReason: string },
  verdict: Verdict,
): boolean {
  if (known.status !== verdict.status) return true;
  return verdict.status !== "offline" && known.statusReason !== verdict.reason;
}

function withSignOfLife(liveness: Liveness, nowMs: number): Liveness {
  return {
    ...liveness,
    heardAtMs: nowMs,
    refusals: 0,
    isPortClosed: false,
    gaps: noteGap(liveness.gaps, nowMs - liveness.heardAtMs, nowMs),
    unansweredCount: 0,
    unansweredSinceMs: Infinity,
  };
}

/**
 * The longest gaps between a node's heartbeats or responses. The node may be silent for a multiple
 * of its longest gap before it counts as lost. Only the maxima of the current and the previous time
 * span are stored, so old gaps expire without a list.
 */
export interface GapHistory {
  readonly sinceMs: number;
  readonly gapsCount: number;
  /** Start of the current span, its longest gap, and that of the previous span. */
  readonly spanStartMs: number;
  readonly longestMs: number;
  readonly longestBeforeMs: number;
}

interface SilenceLimits {
  readonly suspectAfterMs: number;
  readonly lostAfterMs: number;
}

export function newGapHistory(nowMs: number): GapHistory {
  return { sinceMs: nowMs, gapsCount: 0, spanStartMs: nowMs, longestMs: 0, longestBeforeMs: 0 };
}

export function noteGap(history: GapHistory, gapMs: number, nowMs: number): GapHistory {
  // A gap so long that the node counted as lost was an outage, so it is recorded as the gap for
  // which `usualLimits` returns the default limits.
  const wasOutage = gapMs >= usualLimits(history, nowMs).lostAfterMs;
  const recordedMs = wasOutage ? limits.lostAfterMs / limits.silencePerGapFactor : gapMs;
  const rotated = rotateSpans(history, nowMs);
  return {
    ...rotated,
    gapsCount: rotated.gapsCount + 1,
    longestMs: Math.max(rotated.longestMs, recordedMs),
  };
}

/**
 * Returns the silence limits that follow from a node's gaps. While the history is too short, they
 * are never below the defaults, `limits.suspectAfterMs` and `limits.lostAfterMs`.
 */
export function usualLimits(history: GapHistory, nowMs: number): SilenceLimits {
  const longestMs = Math.max(history.longestMs, history.longestBeforeMs);
  const isKnown =
    history.gapsCount >= limits.gapsCountMin && nowMs - history.sinceMs >= limits.gapsKnownAfterMs;
  const scaledMs = limits.silencePerGapFactor * longestMs;
  const floorMs = isKnown ? limits.lostFloorMs : limits.lostAfterMs;
  const lostAfterMs = Math.min(Math.max(scaledMs, floorMs), limits.lostCeilingMs);
  const suspectMinMs = isKnown ? limits.suspectFloorMs : limits.suspectAfterMs;
  return { lostAfterMs, suspectAfterMs: Math.max(lostAfterMs / 2, suspectMinMs) };
}

function rotateSpans(history: GapHistory, nowMs: number): GapHistory {
  const spans = Math.floor((nowMs - history.spanStartMs) / limits.gapsSpanMs);
  if (spans < 1) return history;
  const spanStartMs = history.spanStartMs + spans * limits.gapsSpanMs;
  const longestBeforeMs = spans === 1 ? history.longestMs : 0;
  return { ...history, spanStartMs, longestMs: 0, longestBeforeMs };
}

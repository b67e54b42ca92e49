/**
 * Pure functions that determine the status of a data node from its heartbeats, its responses to
 * probes, and its silence. prober.ts and leader-session.ts record each event as a {@link Sign}, and
 * `NodeStatusProposer` (node-checks.ts) proposes the status.
 */
import type { NodeStatus } from "../../../common/model/model.js";
import { limits } from "../limits.js";

/** Times are on the leader's monotonic clock. */
export interface Liveness {
  /**
   * Time of the last heartbeat or correct response. Initially, the time at which this leader
   * started to track the node, or -Infinity if the node was already offline.
   */
  readonly heardAtMs: number;
  /** Like `heardAtMs`, but only for responses to probes. */
  readonly respondedAtMs: number;
  /** Like `respondedAtMs`, but a pause of the leader does not move it. So it proves a response. */
  readonly provenAtMs: number;
  /** Number of refused or reset connections since the last sign of life. */
  readonly refusals: number;
  /** True if the last of them was refused: the machine runs, but no process has the port. */
  readonly isPortClosed: boolean;
  /**
   * True if the last probe got a correct response. Only then does the leader send requests to
   * create, update or delete copies.
   */
  readonly reachable: boolean;
  /**
   * Description of the mismatch if the last response came from another node, process or cluster.
   * Otherwise empty.
   */
  readonly wrongResponse: string;
  /** Reason why the node rejects the requests of this leader, or empty if it accepts them. */
  readonly disobedience: string;
  readonly gaps: GapHistory;
  /** Number of probes since the last sign of life, and the time of the first one (or Infinity). */
  readonly noResponseCount: number;
  readonly noResponseSinceMs: number;
}

export type Sign =
  /** A probe is being sent. A silent node counts as lost only if it was probed. */
  | { readonly kind: "asked" }
  | { readonly kind: "heartbeat" }
  /** `disobeys` is the reason why the node rejects requests, if it does. */
  | { readonly kind: "answered"; readonly disobeys?: string }
  /** The response came from another node, process or cluster. */
  | { readonly kind: "stranger"; readonly reason: string }
  /** The connection was refused or reset. */
  | { readonly kind: "refused"; readonly isPortClosed?: boolean }
  /** There was no valid response within the deadline. */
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
    respondedAtMs: atMs,
    provenAtMs: -Infinity,
    refusals: 0,
    isPortClosed: false,
    reachable: false,
    wrongResponse: "",
    disobedience: "",
    gaps: newGapHistory(nowMs),
    noResponseCount: 0,
    noResponseSinceMs: Infinity,
  };
}

export function observe(liveness: Liveness, sign: Sign, nowMs: number): Liveness {
  switch (sign.kind) {
    case "asked": {
      const noResponseSinceMs = Math.min(liveness.noResponseSinceMs, nowMs);
      return { ...liveness, noResponseCount: liveness.noResponseCount + 1, noResponseSinceMs };
    }
    case "heartbeat":
      return withSignOfLife(liveness, nowMs);
    case "answered": {
      const { disobeys: disobedience = "" } = sign;
      const alive = withSignOfLife(liveness, nowMs);
      const times = { respondedAtMs: nowMs, provenAtMs: nowMs };
      return { ...alive, ...times, reachable: true, wrongResponse: "", disobedience };
    }
    case "stranger":
      return {
        ...liveness,
        refusals: 0,
        isPortClosed: false,
        reachable: false,
        wrongResponse: sign.reason,
      };
    case "refused": {
      const { isPortClosed = false } = sign;
      const refusals = liveness.refusals + 1;
      return { ...liveness, refusals, isPortClosed, reachable: false, wrongResponse: "" };
    }
    case "silent":
      return { ...liveness, reachable: false };
  }
}

/** True unless the node has responded to a probe at `sinceMs` or later, and its last probe too. */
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
    respondedAtMs: shifted(liveness.respondedAtMs),
    noResponseSinceMs: shifted(liveness.noResponseSinceMs),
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
    liveness.noResponseCount >= limits.probesBeforeLossCount &&
    nowMs - liveness.noResponseSinceMs >= limits.probeDeadlineMs;
  // Limits below the defaults apply only after the node has failed to respond to probes.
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

export function verdictOf(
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
      reason: liveness.wrongResponse === "" ? "silent" : liveness.wrongResponse,
    };
  }
  if (liveness.wrongResponse !== "") return { status: "unhealthy", reason: liveness.wrongResponse };
  if (silentMs >= suspectAfterMs) return { status: "unhealthy", reason: "silent" };
  if (nowMs - liveness.respondedAtMs >= limits.suspectAfterMs) {
    return { status: "degraded", reason: "sends heartbeats but does not answer" };
  }
  if (liveness.disobedience !== "") return { status: "degraded", reason: liveness.disobedience };
  return { status: "healthy", reason: "" };
}

/**
 * Returns true if {@link verdictOf} finds the node healthy with any history of gaps. It is much
 * faster than `verdictOf`.
 */
export function isSurelyHealthy(liveness: Liveness, nowMs: number): boolean {
  return (
    nowMs - liveness.heardAtMs < limits.suspectFloorMs &&
    nowMs - liveness.respondedAtMs < limits.suspectAfterMs &&
    liveness.refusals === 0 &&
    liveness.wrongResponse === "" &&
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
    noResponseCount: 0,
    noResponseSinceMs: Infinity,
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

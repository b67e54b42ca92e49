/** Tests how a node's heartbeat rhythm sets its silence limit, with tables and simulated jitter. */
import { describe, expect, it } from "vitest";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import { limits } from "../../../../src/master/leader/limits.js";
import {
  discountPause,
  initialLiveness,
  isSilentSince,
  verdictOf,
  type Liveness,
  newGapHistory,
  noteGap,
  observe,
  type GapHistory,
  usualLimits,
} from "../../../../src/master/leader/health/liveness.js";

const capable = { peerRecovery: true };
const hourMs = 3_600_000;

/** A node that answered every `gapMs`, `count` times, and then with these gaps. */
function heard(gapMs: number, count: number, ...more: readonly number[]): [GapHistory, number] {
  let rhythm = newGapHistory(0);
  let nowMs = 0;
  for (const gap of [...Array<number>(count).fill(gapMs), ...more]) {
    nowMs += gap;
    rhythm = noteGap(rhythm, gap, nowMs);
  }
  return [rhythm, nowMs];
}

describe("the adaptive failure timeouts for a data node", () => {
  it.each([
    ["keep their defaults until the node first responds", heard(1000, 0), 5000, 6000],
    ["keep their defaults during the node's first 60 s", heard(1000, 59), 5000, 6000],
    ["are not lowered until the node has answered 30 health checks", heard(3000, 29), 5000, 9000],
    [
      "are at their minimum after 60 s of regular responses",
      heard(1000, 60),
      limits.suspectFloorMs,
      limits.lostFloorMs,
    ],
    [
      "tolerate 6 s of silence if the node responds every 2 s",
      heard(2000, 40),
      limits.suspectFloorMs,
      6000,
    ],
    ["grow after the node pauses once for 2.5 s", heard(1000, 60, 2500), 3750, 7500],
    ["grow if a newly joined node pauses for 5 s", heard(1000, 5, 5000), 7500, 15_000],
    ["never grow beyond 20 s", heard(1000, 60, 3000, 8000), 10_000, 20_000],
    ["do not grow because of one long outage", heard(1000, 60, 60_000), 3300, 6000],
    ["do not grow because of two long outages", heard(1000, 60, 60_000, 60_000), 3300, 6000],
  ] as const)("%s", (_name, [rhythm, nowMs], suspectAfterMs, lostAfterMs) => {
    expect(usualLimits(rhythm, nowMs)).toEqual({ suspectAfterMs, lostAfterMs });
  });

  it("stay raised for 30 to 60 minutes after one long gap in heartbeats", () => {
    for (const pauseAtMs of [100_000, limits.gapsSpanMs - 1000, limits.gapsSpanMs + 1000]) {
      let rhythm = newGapHistory(0);
      const seen: number[] = [];
      for (let nowMs = 1000; nowMs < pauseAtMs + 2 * limits.gapsSpanMs; nowMs += 1000) {
        rhythm = noteGap(rhythm, nowMs === pauseAtMs ? 3000 : 1000, nowMs);
        if (nowMs < pauseAtMs) continue;
        const { lostAfterMs } = usualLimits(rhythm, nowMs);
        const isRemembered = lostAfterMs === 9000;
        if (!isRemembered) expect(lostAfterMs).toBe(limits.lostFloorMs);
        if (isRemembered) seen.push(nowMs - pauseAtMs);
      }
      const longestMs = Math.max(...seen);
      expect(longestMs).toBeGreaterThanOrEqual(limits.gapsSpanMs - 1000);
      expect(longestMs).toBeLessThanOrEqual(2 * limits.gapsSpanMs);
    }
  });

  it("expire early only after two unanswered health checks", () => {
    let liveness = steady(120);
    const silentMs = limits.lostFloorMs + 100;
    const lastMs = liveness.heardAtMs;
    expect(verdictOf(liveness, capable, lastMs + silentMs).status).toBe("healthy");
    liveness = observe(liveness, { kind: "asked" }, lastMs + 1000);
    expect(verdictOf(liveness, capable, lastMs + silentMs).status).toBe("healthy");
    liveness = observe(liveness, { kind: "asked" }, lastMs + 3000);
    expect(verdictOf(liveness, capable, lastMs + silentMs).status).toBe("offline");
    expect(verdictOf(liveness, { peerRecovery: false }, lastMs + silentMs).status).toBe("healthy");
    expect(verdictOf(steady(120), capable, lastMs + limits.lostAfterMs).status).toBe("offline");
  });

  it.each([100, 1500, 30_000])(
    "do not count a leader pause of %i ms as a response from the node",
    (ms) => {
      const paused = discountPause(steady(120), ms, 120_100 + ms);
      expect(isSilentSince(paused, 120_000)).toBe(false);
      expect(isSilentSince(paused, 120_050)).toBe(true);
    },
  );

  it("do not count the time during which the leader was paused", () => {
    const before = observe(steady(120), { kind: "asked" }, 121_000);
    const after = discountPause(before, 30_000, 151_500);
    expect(after.heardAtMs - before.heardAtMs).toBe(30_000);
    expect(after.respondedAtMs - before.respondedAtMs).toBe(30_000);
    expect(after.noResponseSinceMs - before.noResponseSinceMs).toBe(30_000);
    expect(verdictOf(before, capable, 151_500).status).toBe("offline");
    expect(verdictOf(after, capable, 151_500).status).toBe("healthy");
    // Never in the future, and a node that never answered is not affected.
    expect(discountPause(before, 90_000, 151_500).heardAtMs).toBe(151_500);
    const never = discountPause(initialLiveness(5, "offline"), 9000, 9000);
    expect(never.heardAtMs).toBe(-Infinity);
    expect(never.noResponseSinceMs).toBe(Infinity);
  });
});

/** A node that answered once per second for the given number of seconds. */
function steady(seconds: number): Liveness {
  let liveness = initialLiveness(0, "healthy");
  for (let at = 1; at <= seconds; at += 1) {
    liveness = observe(liveness, { kind: "asked" }, at * 1000 - 1);
    liveness = observe(liveness, { kind: "answered" }, at * 1000);
  }
  return liveness;
}

/** The node's delay for each answer; Infinity = it stops answering. */
type Answers = (random: Random, probe: number) => number;

interface Watched {
  readonly offlineCount: number;
  readonly suspectCount: number;
  readonly liveness: Liveness;
  readonly nowMs: number;
}

/**
 * The leader's probes of one node: one at a time, about once a second, given up after their
 * deadline; a judgement every tick. The node answers in order, so a pause delays what follows.
 */
function watch(seed: number, probesCount: number, answers: Answers): Watched {
  const random = createRandom(seed);
  let liveness = initialLiveness(0, "healthy");
  let nowMs = 0;
  let offlineCount = 0;
  let suspectCount = 0;
  /** Until when the node does not run. */
  let busyUntilMs = 0;
  const judgeUntil = (endMs: number): void => {
    for (; nowMs < endMs; nowMs += limits.tickMs) {
      const { status } = verdictOf(liveness, capable, nowMs);
      if (status === "offline") offlineCount += 1;
      if (status === "unhealthy") suspectCount += 1;
    }
  };
  for (let probe = 0; probe < probesCount; probe += 1) {
    const askedMs = nowMs;
    liveness = observe(liveness, { kind: "asked" }, askedMs);
    busyUntilMs = Math.max(busyUntilMs, askedMs) + answers(random, probe);
    const tookMs = busyUntilMs - askedMs;
    judgeUntil(askedMs + Math.min(tookMs, limits.probeDeadlineMs));
    const kind = tookMs <= limits.probeDeadlineMs ? "answered" : "silent";
    liveness = observe(liveness, { kind }, nowMs);
    const spreadMs = (limits.probeIntervalMs * limits.probeJitterPercent) / 100;
    judgeUntil(askedMs + limits.probeIntervalMs + random.below(spreadMs) - spreadMs / 2);
  }
  return { offlineCount, suspectCount, liveness, nowMs };
}

/** Pareto: most are short, a few are many times as long, none is longer than `mostMs`. */
function heavyTail(random: Random, leastMs: number, mostMs: number, shape: number): number {
  const share = (random.below(1_000_000) + 1) / 1_000_001;
  return Math.min(leastMs * share ** (-1 / shape), mostMs);
}

/** Time from the last answer of a permanently silent node until it counts as lost. */
function lostAfter(watched: Watched): number {
  const { heardAtMs } = watched.liveness;
  let { liveness, nowMs } = watched;
  let nextProbeMs = heardAtMs + limits.probeIntervalMs;
  for (; nowMs - heardAtMs < hourMs; nowMs += limits.tickMs) {
    if (nowMs >= nextProbeMs) {
      liveness = observe(liveness, { kind: "asked" }, nowMs);
      nextProbeMs = nowMs + limits.probeDeadlineMs;
    }
    if (verdictOf(liveness, capable, nowMs).status === "offline") return nowMs - heardAtMs;
  }
  return Infinity;
}

describe("the failure detector", () => {
  it("waits for 4 s of silence before it marks a normally fast node as offline", () => {
    const watched = watch(1, 100_000, (random) => 1 + random.below(50));
    expect(watched).toMatchObject({ offlineCount: 0, suspectCount: 0 });
    const tookMs = lostAfter(watched);
    expect(tookMs).toBeGreaterThanOrEqual(4000);
    expect(tookMs).toBeLessThanOrEqual(4300);
  });

  it("gives a slow node a timeout of up to 3 times its longest gap between responses", () => {
    const watched = watch(2, 100_000, (random) => heavyTail(random, 5, 1900, 1.1));
    expect(watched).toMatchObject({ offlineCount: 0, suspectCount: 0 });
    // Such a gap: the pause before the question, and the answer.
    const longestMs = 1.1 * limits.probeIntervalMs + 1900;
    expect(lostAfter(watched)).toBeGreaterThan(6000);
    expect(lostAfter(watched)).toBeLessThanOrEqual(limits.silencePerGapFactor * longestMs + 200);
  });

  it.each([
    ["frequent", 3, 0.6, 10],
    ["very frequent", 4, 2.5, 2],
    ["hourly", 9, 0.1, 3600],
  ] as const)("tolerates a node with %s short pauses", (_name, seed, shape, every) => {
    // The interval before a pause and the pause itself stay below the floor, so no history matters.
    const mostMs = limits.lostFloorMs - 1.1 * limits.probeIntervalMs - 2 * limits.tickMs;
    let pausedAt = -1;
    const watched = watch(seed, 100_000, (random, probe) => {
      if (probe - pausedAt <= 2 || random.below(every) > 0) return 1;
      pausedAt = probe;
      return heavyTail(random, 1, mostMs, shape);
    });
    expect(watched.offlineCount).toBe(0);
    expect(pausedAt).toBeGreaterThan(0);
  });

  it.each([5, 6, 7, 8])("keeps a node online despite pauses of up to 5 s (seed %i)", (seed) => {
    const busy: Answers = (random) =>
      random.below(20) === 0 ? heavyTail(random, 300, 5000, 0.9) : 1 + random.below(200);
    const watched = watch(seed, 25_000, busy);
    expect(watched.offlineCount).toBe(0);
    const tookMs = lostAfter(watched);
    expect(tookMs).toBeGreaterThan(10_000);
    expect(tookMs).toBeLessThanOrEqual(limits.lostCeilingMs + limits.tickMs);
  });
});

/**
 * Registers like the older data node that is written in Go: it makes only a few attempts, and sends
 * no heartbeats.
 */
import { status } from "@grpc/grpc-js";

import { pause } from "../../common/host/pause.js";
import { statusOf, textOf } from "../library/call-error.js";
import type { MasterLink } from "../library/network/calls.js";
import { type MembershipDeps, registerOnce } from "../library/network/membership.js";
import { goDialDeadlineMs, goDialPausesMs, goRegisterPauseMs, goRegisterTries } from "./limits.js";

export interface GoTimes {
  readonly goDialDeadlineMs: number;
  readonly goDialPausesMs: readonly number[];
  readonly goRegisterPauseMs: number;
}

export const goTimes: GoTimes = { goDialDeadlineMs, goDialPausesMs, goRegisterPauseMs };

export interface DialedLink extends MasterLink {
  reachable(deadlineMs: number, signal: AbortSignal): Promise<boolean>;
}

export async function registerLikeGo(
  deps: MembershipDeps<DialedLink>,
  signal: AbortSignal,
  times: GoTimes = goTimes,
): Promise<boolean> {
  if (!(await dialLikeGo(deps, signal, times))) return false;
  for (let tries = 1; ; tries++) {
    try {
      await registerOnce(deps, Infinity, signal);
      deps.onRegistered();
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      const mayRepeat = statusOf(error) === status.FAILED_PRECONDITION && tries < goRegisterTries;
      const event = mayRepeat ? "register-failed" : "register-given-up";
      deps.logger.warn({ event, tries, why: textOf(error) }, "The registration failed");
      if (!mayRepeat) return false;
    }
    await pause(deps.clock, times.goRegisterPauseMs, signal);
  }
}

async function dialLikeGo(
  deps: MembershipDeps<DialedLink>,
  signal: AbortSignal,
  times: GoTimes,
): Promise<boolean> {
  for (const pauseMs of times.goDialPausesMs) {
    if (signal.aborted) return false;
    if (await deps.masters.current.reachable(times.goDialDeadlineMs, signal)) return true;
    deps.logger.warn({ event: "dial-failed", pauseMs }, "cannot connect to a master");
    deps.masters.selectNext();
    await pause(deps.clock, pauseMs, signal);
  }
  return false;
}

/** Lets a request wait until the cluster state on this member meets a condition. */
import type { CancelSignal } from "../../common/base/cancel-signal.js";
import type { Clock, TimerHandle } from "../../common/base/clock.js";
import type { ControlPlane, Subscription } from "../cluster/control-plane.js";
import type { StateDelta } from "../state/changes.js";
import type { ClusterState } from "../../common/model/model.js";

/**
 * `expired`: the deadline has passed. `gone`: the client has cancelled. `ended`: this member stops.
 */
export type Awaited<T> =
  { readonly kind: "met"; readonly value: T } | { readonly kind: "expired" | "gone" | "ended" };

export interface AwaitLimits {
  /** Monotonic time at which the wait ends. */
  readonly deadlineMs: number;
  readonly signal: CancelSignal;
}

/**
 * Returns a value if the condition holds, and undefined to keep waiting. `delta` is the change that
 * led to `state`, or undefined for the initial state and for a snapshot.
 */
export type StateCheck<T> = (state: ClusterState, delta: StateDelta | undefined) => T | undefined;

/** Calls `check` with the current state and after each change, until it returns a value. */
export function awaitState<T>(
  check: StateCheck<T>,
  limits: AwaitLimits,
  deps: { readonly controlPlane: ControlPlane; readonly clock: Clock },
): Promise<Awaited<T>> {
  return new Promise((resolve, reject) => {
    // The control plane can call back before it has returned the subscription.
    const wait: { settled: boolean; subscription?: Subscription; timer?: TimerHandle } = {
      settled: false,
    };
    const release = (): void => {
      if (wait.settled) return;
      wait.settled = true;
      wait.subscription?.close();
      wait.timer?.cancel();
      limits.signal.removeEventListener("abort", onAbort);
    };
    const end = (outcome: Awaited<T>): void => {
      release();
      resolve(outcome);
    };
    const onAbort = (): void => {
      end({ kind: "gone" });
    };
    const evaluate = (state: ClusterState, delta?: StateDelta): void => {
      if (wait.settled) return;
      try {
        const value = check(state, delta);
        if (value !== undefined) end({ kind: "met", value });
      } catch (thrown) {
        release();
        reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
      }
    };
    limits.signal.addEventListener("abort", onAbort, { once: true });
    if (limits.signal.aborted) onAbort();
    wait.timer = deps.clock.after(Math.max(0, limits.deadlineMs - deps.clock.monotonicMs()), () => {
      end({ kind: "expired" });
    });
    wait.subscription = deps.controlPlane.watch(undefined, {
      onDelta: (delta) => {
        evaluate(delta.after, delta);
      },
      onSnapshot: (state) => {
        evaluate(state);
      },
      onEnd: () => {
        end({ kind: "ended" });
      },
    });
    evaluate(deps.controlPlane.local().state);
    // If the wait ended before the subscription or the timer was stored, `release` has missed
    // them, so this is done here.
    if (!wait.settled) return;
    wait.subscription.close();
    wait.timer.cancel();
  });
}

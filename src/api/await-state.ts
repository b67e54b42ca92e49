/** Waits for a condition of the applied state. */
import type { CancelSignal } from "../base/cancel-signal.js";
import type { Clock, TimerHandle } from "../base/clock.js";
import type { ControlPlane, Subscription } from "../cluster/control-plane.js";
import type { StateDelta } from "../state/changes.js";
import type { ClusterState } from "../state/model.js";

/**
 * `expired`: the deadline has passed. `gone`: the client has cancelled. `ended`: this member stops.
 */
export type Awaited<T> =
  { readonly kind: "met"; readonly value: T } | { readonly kind: "expired" | "gone" | "ended" };

export interface AwaitLimits {
  readonly deadlineMs: number;
  readonly signal: CancelSignal;
}

/** Returns a value as soon as the condition holds. `delta` is undefined for the first state. */
export type Judge<T> = (state: ClusterState, delta: StateDelta | undefined) => T | undefined;

/** Calls `judge` with the current state and after each change, until it returns a value. */
export function awaitState<T>(
  judge: Judge<T>,
  limits: AwaitLimits,
  deps: { readonly controlPlane: ControlPlane; readonly clock: Clock },
): Promise<Awaited<T>> {
  return new Promise((resolve, reject) => {
    // The control plane can call back before it has returned the subscription.
    const held: { settled: boolean; subscription?: Subscription; timer?: TimerHandle } = {
      settled: false,
    };
    const settle = (outcome: () => void): void => {
      if (held.settled) return;
      held.settled = true;
      held.subscription?.close();
      held.timer?.cancel();
      limits.signal.removeEventListener("abort", onGone);
      outcome();
    };
    const end = (kind: "expired" | "gone" | "ended"): void => {
      settle(() => {
        resolve({ kind });
      });
    };
    const onGone = (): void => {
      end("gone");
    };
    const look = (state: ClusterState, delta?: StateDelta): void => {
      if (held.settled) return;
      try {
        const value = judge(state, delta);
        if (value === undefined) return;
        settle(() => {
          resolve({ kind: "met", value });
        });
      } catch (thrown) {
        settle(() => {
          reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
        });
      }
    };
    limits.signal.addEventListener("abort", onGone, { once: true });
    if (limits.signal.aborted) onGone();
    held.timer = deps.clock.after(Math.max(0, limits.deadlineMs - deps.clock.monotonicMs()), () => {
      end("expired");
    });
    held.subscription = deps.controlPlane.watch(undefined, {
      onDelta: (delta) => {
        look(delta.after, delta);
      },
      onSnapshot: (state) => {
        look(state);
      },
      onEnd: () => {
        end("ended");
      },
    });
    look(deps.controlPlane.local().state);
    if (!held.settled) return;
    held.subscription.close();
    held.timer.cancel();
  });
}

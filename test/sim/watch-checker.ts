/**
 * Checks that watches deliver each committed version once and in order, also after they resume at
 * another member. Watches that run at the end must have delivered the last version.
 */
import type { ErrorCode } from "../../src/common/base/errors.js";
import { hashState } from "../../src/master/state/encoding/hash.js";
import { hashText } from "../../src/master/cluster/machine/machine-codec.js";
import { itemDelta, type Item, type ItemDelta } from "../../src/master/state/encoding/items.js";
import type { ControlPlane, Subscription } from "../../src/master/cluster/control-plane.js";
import type { PastDelta } from "../../src/master/state/changes.js";
import type { ClusterState } from "../../src/common/model/model.js";
import type { Reference } from "./reference.js";
import type { Coverage, Findings } from "./violation.js";

/** One watch, across all members at which it has run. */
export class SimWatch {
  readonly #checker: WatchChecker;
  readonly #name: string;
  #version: number | undefined;
  #subscription: Subscription | undefined;
  #place = -1;
  #mayBegin = false;

  constructor(checker: WatchChecker, name: string) {
    this.#checker = checker;
    this.#name = name;
  }

  /** Place of its current member, or -1. */
  get place(): number {
    return this.#place;
  }

  get version(): number {
    return this.#version ?? 0;
  }

  /** Resumes the watch at this member. `fromVersion` only applies to the first call. */
  resume(
    place: number,
    plane: Pick<ControlPlane, "watch" | "local">,
    fromVersion: number | undefined,
  ): void {
    this.stop();
    this.#place = place;
    const isFirst = this.#version === undefined;
    const from = isFirst ? fromVersion : this.#version;
    if (from === undefined) this.#version = plane.local().state.version;
    else if (isFirst) this.#version = from;
    this.#mayBegin = from === 0;
    this.#subscription = plane.watch(from, {
      onDelta: (delta) => {
        this.#onDelta(delta);
      },
      onSnapshot: (state) => {
        this.#onSnapshot(state);
      },
      onEnd: () => {
        this.#place = -1;
      },
    });
    if (!isFirst) this.#checker.coverage.count("watch resumed");
  }

  /** Cancels the watch. Its process may have ended already. */
  stop(): void {
    this.#subscription?.close();
    this.#subscription = undefined;
    this.#place = -1;
  }

  /** Called when the process of its member has ended. */
  lost(): void {
    this.#subscription = undefined;
    this.#place = -1;
  }

  #onDelta(delta: PastDelta): void {
    const expected = (this.#version ?? 0) + 1;
    const version = delta.after.version;
    const { findings } = this.#checker;
    findings.expect(version === expected && delta.before.version === expected - 1, "watch", () => {
      return `${this.#name} at m${String(this.#place)} received ${String(version)} instead of ${String(expected)}`;
    });
    this.#version = version;
    this.#checker.delivered(this.#name, delta);
  }

  #onSnapshot(state: ClusterState): void {
    const { findings, coverage } = this.#checker;
    const isNews = state.version > (this.#version ?? 0) || this.#mayBegin;
    this.#mayBegin = false;
    findings.expect(isNews, "watch", () => {
      return `${this.#name} starts over at ${String(state.version)} after ${String(this.#version)}`;
    });
    if (state.version > 0) coverage.count("watch started over");
    this.#version = state.version;
    this.#checker.startedOver(this.#name, state);
  }
}

export class WatchChecker {
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly #reference: Reference;
  #pending: (() => void)[] = [];

  constructor(deps: {
    readonly findings: Findings;
    readonly coverage: Coverage;
    readonly reference: Reference;
  }) {
    this.findings = deps.findings;
    this.coverage = deps.coverage;
    this.#reference = deps.reference;
  }

  /** Called when a member rejects a watch. Only a member that stops or falls behind may do that. */
  refused(code: ErrorCode, message: string): void {
    this.coverage.count("watch refused");
    const mayRefuse = code === "stopping" || code === "falling_behind";
    this.findings.expect(mayRefuse, "watch", () => `a watch was refused: ${message}`);
  }

  delivered(name: string, delta: PastDelta): void {
    this.#pending.push(() => {
      const { version } = delta.after;
      const agreed = this.#reference.version(version)?.items;
      const isSame = agreed !== undefined && areSame(agreed, itemDelta(delta));
      this.findings.expect(isSame, "watch", () => {
        return `${name} received version ${String(version)} with other changes`;
      });
    });
  }

  startedOver(name: string, state: ClusterState): void {
    // A member without a cluster has no state.
    if (state.version === 0) return;
    this.#pending.push(() => {
      const agreed = this.#reference.version(state.version)?.hash;
      const isSame = agreed !== undefined && agreed === hashState(state, hashText);
      this.findings.expect(isSame, "watch", () => {
        return `${name} started over at version ${String(state.version)} with other content`;
      });
    });
  }

  /** Checks the deliveries of the event that has just ended. */
  settle(): void {
    if (this.#pending.length === 0) return;
    const pending = this.#pending;
    this.#pending = [];
    for (const check of pending) check();
  }
}

function areSame(one: ItemDelta, other: ItemDelta): boolean {
  const isPut = ([key, value]: Item, at: number): boolean =>
    key === other.puts[at]?.[0] && value === other.puts[at][1];
  return (
    one.puts.length === other.puts.length &&
    one.deletes.length === other.deletes.length &&
    one.puts.every(isPut) &&
    one.deletes.every((key, at) => key === other.deletes[at])
  );
}

/**
 * Gives snapshots and their policies the times of the leader's wall clock. The time of a log entry
 * never decreases, so it stays ahead for weeks after a clock was wrong for a moment.
 */
import { type Fields, natural, optional } from "../../../common/model/codec.js";
import type { CommandDefinition } from "../commands/definition.js";
import type { Draft } from "../draft.js";
import { naturalProblem } from "../validation.js";
import { isEnabled, upgradeNeeded, type Versioned } from "../versions.js";
import { snapshotsGate } from "./snapshot-values.js";

export interface WallTimed {
  /** The leader adds it. Without it, the time of the entry counts. */
  readonly wallMs?: number | undefined;
}

const timedKinds: ReadonlySet<string> = new Set([
  "snapshot.create",
  "snapshot.start",
  "snapshot.finish",
  "snapshot.delete",
  "snapshotPolicy.set",
  "snapshotPolicy.enable",
  "snapshotPolicy.ran",
]);

export function wallTimed<C extends WallTimed & { readonly kind: string }>(
  definition: Omit<CommandDefinition<C>, "codec" | "since"> & {
    readonly codec: Fields<Omit<C, "kind" | "wallMs">>;
  },
): CommandDefinition<C> {
  return {
    ...definition,
    codec: { ...definition.codec, wallMs: optional(natural) } as Fields<Omit<C, "kind">>,
    validate: (command, featureVersion) =>
      definition.validate?.(command, featureVersion) ?? naturalProblem("time", command.wallMs ?? 0),
    since: (state, { wallMs }) =>
      wallMs === undefined
        ? snapshotsGate(state)
        : upgradeNeeded(state, "wallTimes", "the time of a wall clock"),
  };
}

export function timeOf(draft: Draft, { wallMs }: WallTimed): number {
  return wallMs ?? draft.context.nowMs;
}

/** Returns other commands unchanged. */
export function withWallTime<C extends { readonly kind: string }>(
  command: C,
  state: Versioned,
  wallMs: number,
): C {
  const isTimed = timedKinds.has(command.kind) && isEnabled(state, "wallTimes");
  return isTimed ? { ...command, wallMs: Math.floor(wallMs) } : command;
}

/** Returns the present time on the clock from which jobs and policies get their times. */
export function policyTimeMs(state: Versioned, wallMs: number, clusterMs: number): number {
  return Math.floor(isEnabled(state, "wallTimes") ? wallMs : clusterMs);
}

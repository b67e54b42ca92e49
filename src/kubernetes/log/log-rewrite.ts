/**
 * Implements `quidditch-admin cluster rewrite`: starts a new log from the state of one master,
 * after objects were deleted or etcd was restored from a backup. The new log skips far beyond every
 * known ring position (log-ring.ts), entry index and state version, so that it reuses no number
 * that the lost data had.
 *
 * The first position of the new log uses the object in which the old log would continue. So the
 * next write of a master to the old log fails, and the old log cannot continue beside the new one.
 */
import type { Clock } from "../../base/clock.js";
import type { Logger } from "../../base/log.js";
import { MasterError } from "../../base/errors.js";
import { updateHash } from "../../state/hash.js";
import { itemDelta } from "../../state/items.js";
import { homeOf } from "../../state/model.js";
import type { AdministerOptions, LogAdmin, RewrittenLog } from "../../cluster/member.js";
import type { Machine, MachineState } from "../../cluster/machine/machine.js";
import { hashText } from "../../cluster/machine/machine-codec.js";
import { encodeBatch, type LogRing, type Slot } from "./log-ring.js";
import { rewriteGapCount, rewriteSnapshotWaitMs } from "../limits.js";
import type { LogFollower } from "./log-follower.js";
import type { MasterList } from "./master-list.js";
import type { Restored, Snapshots } from "./snapshots.js";

export interface LogStore {
  readonly ring: LogRing;
  readonly snapshots: Pick<Snapshots, "save">;
}

/**
 * Starts a log with `state`, beyond everything that may have been written after position `after`.
 * `found` is the current content of the object for position `after + 1`, if that object exists.
 *
 * @throws MasterError `version_conflict` if another master has just written that object;
 *   `no_leader` if the API does not respond. The call can be repeated in both cases.
 */
async function beginLog(
  { ring, snapshots }: LogStore,
  state: MachineState,
  { after, found }: { readonly after: number; readonly found: Slot | undefined },
): Promise<Restored> {
  const known = Math.max(after, found?.position ?? 0) + rewriteGapCount;
  // The first position after `known` that uses the same object as position `after + 1`.
  const first = known + ring.size - ((known - after - 1) % ring.size);
  const answer = await ring.put(first, encodeBatch([emptyEntry]), found?.resourceVersion);
  if (answer.kind === "taken") {
    throw new MasterError("version_conflict", "another master is writing to the log; try again");
  }
  if (answer.kind !== "written") {
    throw new MasterError("no_leader", `the log cannot be written: ${answer.why}`);
  }
  // The snapshot must be saved last, because a member that finds it immediately continues with the
  // log at position `first`.
  const restored = { position: first - 1, base: first - 1, state };
  await snapshots.save(restored);
  return restored;
}

const emptyEntry = new Uint8Array();

export interface LogRewriterDeps {
  readonly store: LogStore;
  readonly machine: Machine;
  readonly follower: LogFollower;
  readonly masters: Pick<MasterList, "refresh">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

export class LogRewriter implements LogAdmin {
  readonly #deps: LogRewriterDeps;
  #isWriting = false;
  /**
   * First position of a log that another master has started, and the monotonic time at which this
   * master first saw it.
   */
  #otherRewrite = { position: 0, seenMs: 0 };

  constructor(deps: LogRewriterDeps) {
    this.#deps = deps;
  }

  async rewriteLog({ origin = "unknown" }: AdministerOptions): Promise<RewrittenLog> {
    const { store, machine, follower, logger } = this.#deps;
    if (follower.damage === undefined) {
      throw new MasterError("wrong_state", "the log is intact: there is nothing to rewrite");
    }
    const { leader } = machine.state;
    if (leader.epoch > 0 && homeOf(leader) === "raft") {
      const text = `master ${leader.nodeId} leads the cluster in Raft mode, so this log is not used`;
      throw new MasterError("wrong_state", text);
    }
    if (this.#isWriting) throw new MasterError("wrong_state", "the log is already being rewritten");
    this.#isWriting = true;
    try {
      await this.#refuseIfOthersAreAhead();
      const after = follower.position;
      const found = await store.ring.get(after + 1);
      if (found !== undefined) await this.#refuseIfRewritten(found);
      const restored = await beginLog(store, withVersionGap(machine.state), { after, found });
      // The follower may already have found the snapshot.
      if (restored.position > follower.position) follower.restore(restored);
    } finally {
      this.#isWriting = false;
    }
    const { position } = follower;
    const { version } = machine.state.cluster;
    logger.warn({ event: "log-rewritten", origin, position, version }, "rewrote the log");
    return { position, version };
  }

  /**
   * Rejects the operation if another master has already rewritten the log, because its new entries
   * would be lost.
   */
  async #refuseIfRewritten({ position }: Slot): Promise<void> {
    const { follower, clock } = this.#deps;
    if (position <= follower.position + rewriteGapCount) return;
    await follower.findSnapshot();
    if (follower.damage === undefined) {
      const text = "another master has rewritten the log, and this one follows it";
      throw new MasterError("wrong_state", text);
    }
    const nowMs = clock.monotonicMs();
    if (this.#otherRewrite.position !== position) this.#otherRewrite = { position, seenMs: nowMs };
    // The other master may have been interrupted. So allow a new rewrite after enough time to write
    // even the largest snapshot.
    if (nowMs - this.#otherRewrite.seenMs >= rewriteSnapshotWaitMs) return;
    const text = "another master is rewriting the log; if it stops, try again in a few minutes";
    throw new MasterError("version_conflict", text);
  }

  /** Rejects the operation if another master has applied more entries, which would be lost. */
  async #refuseIfOthersAreAhead(): Promise<void> {
    const { masters, follower } = this.#deps;
    const all = await masters.refresh();
    const [best] = [...all].sort((a, b) => b.position - a.position);
    if (best === undefined || best.position <= follower.position) return;
    const { nodeId, grpcAddress, position } = best;
    const text = `master ${nodeId} (${grpcAddress}) has applied the log up to ${String(position)}`;
    const own = `this one up to ${String(follower.position)}`;
    throw new MasterError("wrong_state", `${text}, ${own}: use that one`, { nodeId, grpcAddress });
  }
}

function withVersionGap(state: MachineState): MachineState {
  const before = state.cluster;
  const after = { ...before, version: before.version + rewriteGapCount };
  const delta = itemDelta({ before, after, changes: [] });
  const { logIndex, term, leader, timeMs, directory, hash } = state;
  return {
    term,
    leader,
    timeMs,
    directory,
    cluster: after,
    logIndex: logIndex + rewriteGapCount,
    hash: updateHash(hash, delta, hashText),
  };
}

/**
 * Moves a cluster from the Kubernetes API to Raft, seen from the first Raft member. This member
 * follows the log on the API until the move is requested, takes over the cluster by writing an
 * entry, and starts a Raft log with the state. Other members are added later. The entry names the
 * member that takes over, so after a restart only that member can continue.
 */
import type { Clock } from "../../base/clock.js";
import { pause } from "../../host/pause.js";
import { exitCode, FatalError, MasterError } from "../../base/errors.js";
import type { OpenDeps, TakenOver } from "../../cluster/raft/member-options.js";
import type { PeerAddress } from "../../net/peers/types.js";
import { Backoff } from "../client/retry-after.js";
import { homeOf } from "../../state/model.js";
import { encodeBatch } from "../log/log-ring.js";
import type { LogFollower } from "../log/log-follower.js";
import { encodeEnvelope } from "../../cluster/machine/log-entry.js";
import {
  encodeLeader,
  Machine,
  type EpochLeader,
  type MachineState,
} from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText } from "../../cluster/machine/machine-codec.js";
import type { ApiLog } from "./api-log.js";
import { logRetryMaxMs, logRetryMs } from "../limits.js";

export interface TakeoverMember extends PeerAddress {
  readonly grpcAddress: string;
}

type Copy = Parameters<NonNullable<OpenDeps["takeOver"]>>[1]["copy"];

export interface TakeoverDeps {
  readonly copy: Copy;
  readonly log: ApiLog;
  readonly clock: Clock;
  readonly newUuid: () => string;
  readonly onWait: (why: string) => void;
  readonly signal: AbortSignal;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Waits until a move to Raft is requested, and takes over the cluster. Resolves with the state, led
 * by this member, and the monotonic time at which this member learned of the move. While it waits,
 * it keeps a copy of the cluster in the data directory up to date, so that the move interrupts
 * writes only briefly.
 *
 * @throws FatalError with exit status 79 if another Raft member has taken over the cluster.
 * @throws MasterError `stopping` if the signal is aborted.
 */
export async function takeOver(self: TakeoverMember, deps: TakeoverDeps): Promise<TakenOver> {
  const { log, signal, onWait, onFatal, clock, copy } = deps;
  const machine = new Machine(emptyMachineState([]), hashText);
  let wake = (): void => undefined;
  const onProgress = (): void => {
    wake();
  };
  let copying: Promise<void> | undefined;
  const beginCopy = (): void => {
    copying = copy.begin(machine.state);
    copying.then(onProgress, onFatal);
  };
  const follower = log.follower(machine, {
    onPosition: onProgress,
    onDamage: onProgress,
    onEntry: (_, data) => {
      if (copying !== undefined) copy.follow(data, machine.state.leader.epoch);
    },
    onRestored: () => {
      if (copying !== undefined) beginCopy();
      wake();
    },
  });
  signal.addEventListener("abort", onProgress);
  follower.start();
  const backoff = new Backoff({ minMs: logRetryMs, maxMs: logRetryMaxMs });
  let sinceMs: number | undefined;
  try {
    for (;;) {
      // Resolves at the next change of the log or of the local copy, or when the signal is aborted.
      const changed = new Promise<void>((resolve) => {
        wake = resolve;
      });
      if (signal.aborted) throw new MasterError("stopping", "stopped before the cluster moved");
      // If the cluster once came from Raft, old entries also name a Raft leader. So read the log to
      // its end before treating this as a takeover.
      if (isLedInRaft(machine.state)) await follower.sync();
      const { leader, cluster } = machine.state;
      const isTaken = isLedInRaft(machine.state);
      if (isTaken && leader.memberId !== self.memberId) throw takenByOther(leader);
      if (copying === undefined && cluster.clusterUuid !== "") beginCopy();
      if (!isMoving(machine.state) || follower.damage !== undefined) {
        sinceMs = undefined;
        onWait(waitText(machine.state, follower, copy));
        await changed;
      } else {
        sinceMs ??= clock.monotonicMs();
        await copying;
        const isMine =
          isTaken || (await writeTakeoverEntry(self, { follower, machine, backoff }, deps));
        if (isMine) return { state: machine.state, sinceMs };
      }
    }
  } finally {
    signal.removeEventListener("abort", onProgress);
    follower.stop();
  }
}

/** True if the cluster state names Raft as its home, the backend that is to store its log. */
function isMoving({ cluster }: MachineState): boolean {
  return cluster.clusterUuid !== "" && homeOf(cluster) === "raft";
}

/**
 * True if a Raft member has taken over the cluster, or if the log is only a copy of a cluster that
 * still runs in Raft mode.
 */
function isLedInRaft(state: MachineState): boolean {
  return isMoving(state) && homeOf(state.leader) === "raft";
}

interface TakeoverProgress {
  readonly follower: LogFollower;
  readonly machine: Machine;
  readonly backoff: Backoff;
}

/**
 * Appends the entry that makes this member the leader, directly after all applied entries. Returns
 * false if the write failed or its result is unknown. In that case it first reads the log again, so
 * that `machine` shows whether the entry was written.
 */
async function writeTakeoverEntry(
  self: TakeoverMember,
  { follower, machine, backoff }: TakeoverProgress,
  { log, clock, newUuid }: TakeoverDeps,
): Promise<boolean> {
  const { leader: last, timeMs } = machine.state;
  const { memberId, nodeId, grpcAddress } = self;
  const epoch = last.epoch + 1;
  const leader: EpochLeader = { epoch, memberId, nodeId, grpcAddress, electedAtMs: timeMs };
  const place = follower.nextPlace();
  if (place !== undefined) {
    const entry = encodeEnvelope({
      kind: "epoch",
      epoch,
      timeMs,
      uuid: newUuid(),
      origin: "move",
      tag: { member: memberId, boot: 0, sequence: 0 },
      payload: encodeLeader(leader),
    });
    const { position } = place;
    const data = encodeBatch([entry]);
    const answer = await log.ring.put(position, data, place.over).catch((thrown: unknown) => {
      if (thrown instanceof MasterError) return undefined;
      throw thrown;
    });
    if (answer?.kind === "written") {
      follower.onWritten({ position, data, resourceVersion: answer.resourceVersion }, [entry]);
      return true;
    }
    if (answer?.kind !== "taken") {
      follower.onUnknownResult();
      const delayMs = backoff.nextMs(answer?.kind === "refused" ? answer.retryAfterMs : 0);
      await pause(clock, delayMs);
    }
  }
  await follower.sync();
  return false;
}

function waitText(
  { cluster }: MachineState,
  { position, damage, trouble }: LogFollower,
  { isReady }: Copy,
): string {
  const problem = damage?.text ?? trouble;
  if (problem !== undefined) return `cannot follow the log on the Kubernetes API: ${problem}`;
  if (cluster.clusterUuid === "") return "there is no cluster on the Kubernetes API yet";
  if (!isReady) return `copying cluster ${cluster.clusterUuid} from the Kubernetes API`;
  return (
    `following cluster ${cluster.clusterUuid} on the Kubernetes API, at position ` +
    `${String(position)}; run \`quidditch-admin cluster move --to raft\` there`
  );
}

function takenByOther({ nodeId, grpcAddress }: EpochLeader): FatalError {
  const text =
    `master ${nodeId} (${grpcAddress}) has taken over the cluster from the Kubernetes API: start ` +
    `this master with --join and with ${nodeId} in peers, then run \`quidditch-admin member add\``;
  return new FatalError(exitCode.dataRefused, text);
}

/**
 * Moves a cluster from Raft members to the Kubernetes API, as described in move-steps.ts. The Raft
 * leader runs the move, and a new leader continues it. The state is copied while the cluster works
 * normally. Writes are interrupted only from the entry that closes the Raft log until a master in
 * Kubernetes mode has read that entry. That entry sets the home of the cluster, the backend that
 * stores its log, to Kubernetes.
 */
import { pause } from "../../host/pause.js";
import type { Clock, TimerHandle } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import type { Logger } from "../../base/log.js";
import type { Command } from "../../state/commands.js";
import { updateHash } from "../../state/hash.js";
import { itemDelta } from "../../state/items.js";
import { type Home, homeOf, homeField } from "../../state/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import type { AdministerOptions, MoveAdmin, MoveView } from "../../cluster/member.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText } from "../../cluster/machine/machine-codec.js";
import type { Proposed, ProposeOptions } from "../../cluster/control-plane.js";
import type { ApiLog, FoundLog, LogCopy } from "./api-log.js";
import {
  cancelledMoveMs,
  copyIntervalMs,
  moveCheckMs,
  moveProposeMs,
  startCheckMs,
  tailEntriesMax,
} from "../limits.js";
import { logStatusOf, type Step, steps } from "./move-steps.js";
import { decodeEnvelope } from "../../cluster/machine/log-entry.js";
import type { RaftMember } from "../../cluster/raft/raft-member.js";

export interface Recording {
  /**
   * Raft entries that were applied since the last call, or undefined if a new epoch (term) has
   * started since the recording began.
   */
  take(): readonly Uint8Array[] | undefined;
  stop(): void;
}

export interface RaftSide {
  /**
   * Epoch (term) of this member once it leads and has applied its first entry, otherwise undefined.
   */
  epoch(): number | undefined;
  state(): MachineState;
  record(): Recording;
  propose(command: Command, options: ProposeOptions): Promise<Proposed>;
}

export interface MoveToKubernetesDeps {
  readonly side: RaftSide;
  /** @throws MasterError if the location of the log is not configured. */
  readonly openLog: () => ApiLog;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onFatal: (error: unknown) => void;
}

const onRaftView: MoveView = { home: "raft", isDone: true, text: "the cluster is on Raft masters" };

export class MoveToKubernetes implements MoveAdmin {
  readonly #deps: MoveToKubernetesDeps;
  #log: ApiLog | undefined;
  #isRequested = false;
  #isFinished = false;
  /** True after `close`, and while `cancel` runs. */
  #isStopped = false;
  #progressText = "";
  /** Reason why a requested move did not start. The next call of `move` throws and clears it. */
  #refusal: MasterError | undefined;
  /**
   * Clients poll a move by repeating the request. After a cancellation, requests fail until this
   * monotonic time, so that a poll starts no new move.
   */
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #work: Promise<void> | undefined;
  #timer: TimerHandle | undefined;

  constructor(deps: MoveToKubernetesDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = this.#deps.clock.after(moveCheckMs, () => {
      this.#wake();
      this.start();
    });
  }

  close(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get isMoving(): boolean {
    return this.#isRequested && !this.#isFinished;
  }

  move(to: Home): Promise<MoveView> {
    return asPromise(() => {
      if (to === "raft") {
        if (this.#home === "raft" && !this.#isRequested) return onRaftView;
        throw new MasterError("wrong_state", movedAwayText);
      }
      this.#requireLeadership();
      const needed = upgradeNeeded(this.#cluster, "move", "moving the cluster");
      if (needed !== undefined) throw new MasterError(needed.code, needed.message, needed.details);
      if (this.#deps.clock.monotonicMs() < this.#notBeforeMs) {
        throw new MasterError("wrong_state", cancelledText);
      }
      const refusal = this.#refusal;
      this.#refusal = undefined;
      if (refusal !== undefined) throw refusal;
      this.#isRequested = true;
      this.#wake();
      return this.#view();
    });
  }

  async cancel({ origin = "unknown" }: AdministerOptions): Promise<MoveView> {
    this.#requireLeadership();
    this.#isRequested = false;
    this.#isStopped = true;
    this.#notBeforeMs = Number.POSITIVE_INFINITY;
    try {
      await this.#work;
      if (this.#home === "raft") return onRaftView;
      const epoch = this.#requireLeadership();
      const log = this.#open();
      const found = await log.read();
      const logStatus = logStatusOf(this.#deps.side.state(), epoch, found);
      if (logStatus === "ahead") throw new MasterError("wrong_state", alreadyMovedText);
      if (logStatus === "foreign") throw new MasterError("wrong_state", foreignText(found));
      if (logStatus === "outranked") throw new MasterError("no_leader", outrankedText);
      // This write takes the next log position, so that no master in Kubernetes mode can write its
      // first entry as leader there.
      await log.begin(found, withHome(this.#deps.side.state(), "raft"));
      await this.#propose("raft", epoch, origin);
      this.#deps.logger.warn({ event: "move-taken-back", origin }, "cancelled the move");
      return onRaftView;
    } finally {
      this.#isStopped = false;
      this.#notBeforeMs = this.#deps.clock.monotonicMs() + cancelledMoveMs;
    }
  }

  get #cluster(): MachineState["cluster"] {
    return this.#deps.side.state().cluster;
  }

  get #home(): Home {
    return homeOf(this.#cluster);
  }

  #view(): MoveView {
    const isDone = this.#isFinished;
    const text = isDone ? "the cluster is led by masters in Kubernetes mode" : this.#progressText;
    return { home: this.#home, isDone, text };
  }

  #requireLeadership(): number {
    const epoch = this.#deps.side.epoch();
    if (epoch !== undefined) return epoch;
    throw new MasterError("not_leader", "only the leader can move the cluster");
  }

  #open(): ApiLog {
    this.#log ??= this.#deps.openLog();
    return this.#log;
  }

  #wake(): void {
    const isNeeded = this.#home === "raft" ? this.#isRequested : !this.#isFinished;
    if (!isNeeded || this.#work !== undefined || this.#isStopped) return;
    const epoch = this.#deps.side.epoch();
    if (epoch === undefined) return;
    this.#work = this.#continue(epoch)
      .catch((thrown: unknown) => {
        this.#onFailure(thrown);
      })
      .finally(() => {
        this.#work = undefined;
      });
  }

  #onFailure(thrown: unknown): void {
    if (!(thrown instanceof MasterError)) {
      this.#deps.onFatal(thrown);
      return;
    }
    const { code, message } = thrown;
    if (this.#progressText !== message)
      this.#deps.logger.warn({ event: "move-waits", code }, message);
    this.#progressText = message;
    // Only `wrong_state` before the Raft log is closed ends the move. After any other error, the
    // next periodic check tries again.
    if (code !== "wrong_state" || this.#home !== "raft") return;
    this.#isRequested = false;
    this.#refusal = thrown;
  }

  #mayContinue(epoch: number): boolean {
    return !this.#isStopped && this.#deps.side.epoch() === epoch;
  }

  async #continue(epoch: number): Promise<void> {
    const log = this.#open();
    const found = await log.read();
    const state = this.#deps.side.state();
    const step: Step = steps[homeOf(state.cluster)][logStatusOf(state, epoch, found)];
    switch (step) {
      case "move":
        return this.#moveOut(log, found, epoch);
      case "finish": {
        this.#report("copying the last entries");
        const copy = await log.begin(found, state);
        return this.#awaitNewLeader(log, copy.position, epoch);
      }
      case "wait":
        return this.#awaitNewLeader(log, found.position, epoch);
      case "leave":
        this.#isFinished = true;
        return undefined;
      case "pause":
        throw new MasterError("no_leader", outrankedText);
      case "refuse":
        throw new MasterError("wrong_state", foreignText(found));
    }
  }

  /**
   * Copies the state, closes the Raft log and hands over the cluster. Returns early if the move is
   * cancelled, the leader changes, or the copy must be restarted.
   */
  async #moveOut(log: ApiLog, found: FoundLog, epoch: number): Promise<void> {
    const { side, logger } = this.#deps;
    // There must be no `await` between these two calls, so that no entry is applied between the
    // state and the first recorded entry.
    const recording = side.record();
    const state = side.state();
    const shouldContinue = (): boolean => this.#isRequested && this.#mayContinue(epoch);
    try {
      this.#report("copying the state");
      const copy = await log.begin(found, state);
      if (!(await this.#copyUntilReady(log, copy, { recording, shouldContinue }))) return;
      this.#report("closing the Raft log");
      const closedAtMs = this.#deps.clock.monotonicMs();
      await this.#propose("kubernetes", epoch, "move");
      const rest = recording.take();
      if (rest === undefined || !(await copy.write(rest, () => this.#mayContinue(epoch)))) return;
      const tookMs = Math.round(this.#deps.clock.monotonicMs() - closedAtMs);
      logger.info(
        { event: "handed-over", position: copy.first, tookMs },
        "handed over the cluster",
      );
      await this.#awaitNewLeader(log, copy.position, epoch);
    } finally {
      recording.stop();
    }
  }

  /**
   * Copies new entries, and returns true once a master in Kubernetes mode follows the copy and few
   * entries remain, or false if this attempt must end.
   */
  async #copyUntilReady(
    log: ApiLog,
    copy: LogCopy,
    {
      recording,
      shouldContinue,
    }: { readonly recording: Recording; readonly shouldContinue: () => boolean },
  ): Promise<boolean> {
    let hasReader = false;
    while (shouldContinue()) {
      const entries = recording.take();
      if (entries === undefined || !(await copy.write(entries, shouldContinue))) return false;
      if (hasReader && entries.length <= tailEntriesMax) return shouldContinue();
      // Stop before the copy wraps around the ring of log objects (see api-log.ts). The next
      // attempt starts a new copy at a higher position.
      if (copy.length > log.ring.size / 2) return false;
      hasReader ||= (await log.followersOf(copy.first)).length > 0;
      if (hasReader) continue;
      this.#report("the state is copied; waiting for masters in Kubernetes mode: start them now");
      await pause(this.#deps.clock, copyIntervalMs);
    }
    return false;
  }

  /**
   * Waits for a write to the log after `position`, normally the first entry of a leader in
   * Kubernetes mode, and then determines the next step of the move.
   */
  async #awaitNewLeader(log: ApiLog, position: number, epoch: number): Promise<void> {
    this.#report("waiting for a master in Kubernetes mode to lead the cluster");
    while (this.#mayContinue(epoch)) {
      const next = await log.ring.get(position + 1);
      if (next !== undefined && next.position > position) return this.#continue(epoch);
      await pause(this.#deps.clock, startCheckMs);
    }
    return undefined;
  }

  async #propose(to: Home, epoch: number, origin: string): Promise<void> {
    const deadlineMs = this.#deps.clock.monotonicMs() + moveProposeMs;
    const options = { origin, epoch, deadlineMs };
    const { result } = await this.#deps.side.propose({ kind: "cluster.move", to }, options);
    if (!result.ok) throw new MasterError(result.code, result.message, result.details);
  }

  #report(text: string): void {
    if (this.#progressText === text) return;
    this.#progressText = text;
    this.#deps.logger.info({ event: "moving" }, text);
  }
}

const cancelledText = "the move was cancelled: wait a few seconds before you start another one";
const outrankedText = "another master is running the move; use the leader";
const movedAwayText =
  "the cluster is moving to the Kubernetes API or has moved: cancel the move with --cancel, or use " +
  "the masters in Kubernetes mode";
const alreadyMovedText =
  "the cluster is already led by masters in Kubernetes mode: use those to move it (`--to raft`)";

function foreignText({ cluster }: FoundLog): string {
  const { clusterUuid, clusterName } = cluster;
  return (
    `the log on the Kubernetes API has newer or other data (cluster ${clusterUuid}, named ` +
    `"${clusterName}", version ${String(cluster.version)}): set another kubernetes_namespace`
  );
}

function withHome(state: MachineState, home: Home): MachineState {
  const before = state.cluster;
  const cluster = { ...before, ...homeField(home) };
  const hash = updateHash(state.hash, itemDelta({ before, after: cluster, changes: [] }), hashText);
  return { ...state, cluster, hash };
}

function asPromise<T>(answer: () => T): Promise<T> {
  return Promise.resolve().then(answer);
}

export function raftSideOf(member: RaftMember): RaftSide {
  return {
    epoch: () => {
      const leader = member.running?.replica.leader();
      return leader?.isSelf === true ? leader.epoch : undefined;
    },
    state: () => member.running?.machine.state ?? emptyMachineState([]),
    record: () => record(member),
    propose: (command, options) => member.controlPlane.propose(command, options),
  };
}

/**
 * Records the applied commands and epoch entries. Membership entries have no meaning outside of
 * Raft.
 */
function record({ running }: RaftMember): Recording {
  let entries: Uint8Array[] = [];
  let wasLedByOther = false;
  const stop = running?.replica.onEntry(({ kind, data }) => {
    if (kind !== "normal" || data.length === 0) return;
    const envelope = decodeEnvelope(data);
    if (typeof envelope !== "string" && envelope.kind === "epoch") wasLedByOther = true;
    entries.push(data);
  });
  return {
    take: () => {
      const taken = entries;
      entries = [];
      return wasLedByOther ? undefined : taken;
    },
    stop: () => {
      stop?.();
    },
  };
}

/**
 * Takes over a cluster that moves from the Kubernetes API to Raft. Before the move, this member
 * builds a local copy (log, state store and state machine), which applies the entries of the
 * Kubernetes log like a Raft follower. So only the last entries are missing when the cluster moves,
 * and this member can lead immediately. The record of the cluster UUID and the members (a
 * `BootstrapRecord`, see recovery/cluster-record.ts) is written to the data directory last. If that
 * record is missing, the next start sets the copy aside and builds a new one.
 */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { exitCode, FatalError, MasterError } from "../../../common/base/errors.js";
import { sortedNumbers } from "../../../common/base/sorted.js";
import type { MemberId } from "../../raft/types.js";
import { dataPaths, isFormed, type Identity } from "../../storage/data-directory.js";
import {
  beginTakeoverCopy,
  endTakeover,
  setAsideTakeoverCopy,
} from "../../storage/takeover-copy.js";
import type { BootstrapRecord, PeerAddress } from "../../peers/types.js";
import { foundingDirectory } from "../machine/member-directory.js";
import type { MachineState } from "../machine/machine.js";
import type { FollowedCluster, MemberOptions, OpenDeps, Waiting } from "./member-options.js";
import { recordCluster, recordedCluster } from "./recovery/cluster-record.js";
import { writeInitialLog } from "./recovery/revival.js";
import { closeFiles, type RunningMember } from "./running-member.js";

/** Sender ID of the appends that carry entries of the Kubernetes log. Members have lower IDs. */
const kubernetesLogId: MemberId = Number.MAX_SAFE_INTEGER;

export interface TakeoverDeps
  extends
    Waiting,
    Pick<OpenDeps, "disk" | "clock" | "logger" | "soon">,
    Required<Pick<OpenDeps, "takeOver">> {
  readonly open: (bootstrapRecord: BootstrapRecord) => Promise<RunningMember>;
}

export interface TakenCluster {
  readonly bootstrapRecord: BootstrapRecord;
  readonly running: RunningMember;
}

/**
 * Resolves when the cluster has moved and this member can lead it as the only voter.
 *
 * @throws FatalError 79 if another member took it over.
 * @throws MasterError `stopping`.
 */
export async function takeOverCluster(
  identity: Identity,
  options: MemberOptions,
  deps: TakeoverDeps,
): Promise<TakenCluster> {
  const { disk, clock, logger, signal, onWait } = deps;
  const { nodeId, peerAddress: address, dataDir } = options;
  const self = { memberId: identity.memberId, nodeId, address };
  setAsideTakeoverCopy(disk, dataDir, clock.wallMs());
  const copy = new FollowingCopy(self, options, deps);
  try {
    // `takeOver` passes the Kubernetes log to `copy`, and resolves when the cluster has moved.
    const { state, sinceMs, onDurable } = await deps.takeOver(self, { onWait, signal, copy });
    const takenMs = clock.monotonicMs();
    const copied = await copy.finish(state);
    const copiedMs = clock.monotonicMs();
    recordCluster(disk, dataDir, { ...copied.bootstrapRecord, logCreated: true });
    endTakeover(disk, dataDir);
    onDurable?.();
    if (signal.aborted) throw new MasterError("stopping", "stopped after taking over the cluster");
    const durations = {
      takeOverMs: Math.round(takenMs - sinceMs),
      lastEntriesMs: Math.round(copiedMs - takenMs),
      recordMs: Math.round(clock.monotonicMs() - copiedMs),
    };
    logger.info({ event: "taken-over", ...durations }, "took over the cluster");
    return copied;
  } catch (thrown) {
    await copy.close();
    // Another master has the cluster, so this one must be able to start with --join.
    if (thrown instanceof FatalError && thrown.details["takeover"] === "takenByOther") {
      setAsideTakeoverCopy(disk, dataDir, clock.wallMs());
      endTakeover(disk, dataDir);
    }
    throw thrown;
  }
}

/**
 * Reads the cluster record of the data directory, if any. Once there is a record, --from-kubernetes
 * has no effect, so that this flag, like --join, can stay in the configuration.
 *
 * @throws FatalError 79 if this member may have taken over a cluster, but is started without
 *   --from-kubernetes.
 */
export function readOwnCluster(
  { arrives: hasStartedTakeover = false }: Identity,
  { dataDir }: MemberOptions,
  { disk, takeOver, logger }: Pick<OpenDeps, "disk" | "takeOver" | "logger">,
): BootstrapRecord | undefined {
  if (hasStartedTakeover && !isFormed(disk, dataDir)) {
    if (takeOver !== undefined) return undefined;
    const text =
      `${dataDir} belongs to a master that may have taken over a cluster from the Kubernetes API: ` +
      "start it with --from-kubernetes, or set another data_dir";
    throw new FatalError(exitCode.dataRefused, text, { directory: dataDir });
  }
  const bootstrapRecord = recordedCluster(disk, dataDir);
  // Release 0.5 never cleared this mark, and a crash can also leave it.
  if (hasStartedTakeover) endTakeover(disk, dataDir);
  else if (takeOver !== undefined && bootstrapRecord !== undefined) {
    const { clusterUuid } = bootstrapRecord;
    logger.warn(
      { event: "config-key-without-effect", clusterUuid },
      `${dataDir} already belongs to a member of cluster ${clusterUuid}, so --from-kubernetes has no ` +
        "effect: remove the flag, or set an empty data_dir to take over a cluster",
    );
  }
  return bootstrapRecord;
}

interface CopyBase {
  readonly state: MachineState;
  phase: "preparing" | "idle" | "appending";
}

class FollowingCopy implements FollowedCluster {
  readonly #self: PeerAddress;
  readonly #options: MemberOptions;
  readonly #deps: TakeoverDeps;
  /**
   * State from which the copy starts. `begin` sets a new one if entries of the Kubernetes log were
   * missed.
   */
  #base: CopyBase | undefined;
  #openedCopy: TakenCluster | undefined;
  /** Entries that the copy has not received yet; `#epoch` is the epoch (term) of the last one. */
  #entries: Uint8Array[] = [];
  #epoch = 0;
  #preparing: Promise<void> = Promise.resolve();
  #onAllApplied: () => void = () => undefined;

  constructor(self: PeerAddress, options: MemberOptions, deps: TakeoverDeps) {
    this.#self = self;
    this.#options = options;
    this.#deps = deps;
  }

  begin(state: MachineState): Promise<void> {
    const base: CopyBase = { state, phase: "preparing" };
    this.#base = base;
    this.#entries = [];
    this.#epoch = state.leader.epoch;
    this.#preparing = this.#preparing.then(() => this.#prepare(base));
    return this.#preparing;
  }

  follow(data: Uint8Array, epoch: number): void {
    this.#entries.push(data);
    this.#epoch = epoch;
    this.#appendWaiting();
  }

  /** Resolves when the copy has durably applied all entries up to the given state. */
  async finish({ hash }: MachineState): Promise<TakenCluster> {
    await this.#preparing;
    await new Promise<void>((resolve) => {
      this.#onAllApplied = resolve;
      this.#appendWaiting();
    });
    const copied = assertDefined(this.#openedCopy, "the local copy is open before the takeover");
    assert(copied.running.machine.state.hash === hash, "the copy is the state that was taken over");
    return copied;
  }

  async close(): Promise<void> {
    await this.#preparing.catch(() => undefined);
    await this.#closeCopy();
  }

  async #closeCopy(): Promise<void> {
    const copied = this.#openedCopy;
    this.#openedCopy = undefined;
    if (copied === undefined) return;
    copied.running.replica.close();
    await closeFiles(copied.running);
  }

  async #prepare(base: CopyBase): Promise<void> {
    if (this.#base !== base) return;
    const { state } = base;
    const { disk, open } = this.#deps;
    const { dataDir } = this.#options;
    await this.#closeCopy();
    await beginTakeoverCopy(disk, dataDir);
    const { clusterUuid, featureVersion } = state.cluster;
    const { memberId } = this.#self;
    const paths = dataPaths(dataDir);
    const initialLog = { paths, state: this.#asOnlyVoter(state), memberId, clusterUuid };
    await writeInitialLog(initialLog, this.#options, disk);
    const bootstrapRecord = { clusterUuid, members: [this.#self], featureVersion };
    this.#openedCopy = { bootstrapRecord, running: await open(bootstrapRecord) };
    base.phase = "idle";
    this.#appendWaiting();
  }

  /**
   * Returns `state` with this member as the only voter. If the cluster used Raft before it moved to
   * Kubernetes, its former members may still run, so their IDs are marked as removed to prevent any
   * communication with them.
   */
  #asOnlyVoter(state: MachineState): MachineState {
    const { members, removed } = state.directory;
    const former = [...removed, ...members.map((one) => one.memberId)];
    const removedIds = sortedNumbers(new Set(former.filter((id) => id !== this.#self.memberId)));
    return {
      ...state,
      term: Math.max(state.term, state.leader.epoch),
      directory: { ...foundingDirectory([this.#self]), removed: removedIds },
    };
  }

  /**
   * Passes all waiting entries to the copy as one append, once the copy has applied the previous
   * append.
   */
  #appendWaiting(): void {
    const running = this.#openedCopy?.running;
    const base = this.#base;
    if (running === undefined || base?.phase !== "idle") return;
    if (this.#entries.length === 0) {
      this.#onAllApplied();
      return;
    }
    base.phase = "appending";
    const { logIndex: prevLogIndex, term: prevLogTerm } = running.machine.state;
    const term = Math.max(prevLogTerm, this.#epoch);
    const entries = this.#entries.map(
      (data, at) => ({ kind: "normal", logIndex: prevLogIndex + 1 + at, term, data }) as const,
    );
    this.#entries = [];
    const commit = prevLogIndex + entries.length;
    const unsubscribe = running.replica.onEntry(({ logIndex }) => {
      if (logIndex !== commit) return;
      unsubscribe();
      // The next append is deferred, because the Raft driver reports an applied entry while it is
      // still processing the batch that contains the entry.
      this.#deps.soon(() => {
        base.phase = "idle";
        this.#appendWaiting();
      });
    });
    const route = { from: kubernetesLogId, to: this.#self.memberId };
    running.replica.driver.onMessages([
      { kind: "append", ...route, term, prevLogIndex, prevLogTerm, entries, commit },
    ]);
  }
}

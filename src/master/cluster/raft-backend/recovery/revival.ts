/**
 * Implements `cluster revive`, which restarts a cluster from the data of one member after most
 * voters have lost theirs (see `planRevival` in storage/set-aside.ts).
 *
 * The member reads the state that its previous identity left and continues as the only voter of a
 * new incarnation (lineage.ts). First it compares the state with the shard copies on the data
 * nodes, which may know newer primaries. The other members set their data aside and rejoin with new
 * IDs (healing.ts). If the cluster turns out to have a leader, this member rejoins it instead. A
 * restore from a backup takes the same path.
 */
import { join } from "node:path";

import { pause } from "../../../../common/host/pause.js";
import { exitCode, FatalError, MasterError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import { firstNumberOf, revivalGapCount } from "../../../../common/base/unused-numbers.js";
import { voteResult } from "../../../raft/quorum.js";
import type { MemberId } from "../../../raft/types.js";
import { revivedFields, settledAt } from "../../../state/backend-move.js";
import { backendField, backendOf } from "../../../../common/model/model.js";
import type { Disk } from "../../../storage/disk.js";
import {
  dataPaths,
  type DataPaths,
  forgetRevival,
  type Identity,
  replaceIncarnation,
} from "../../../storage/data-directory.js";
import type { OpenKeyValue } from "../../../../common/host/key-value.js";
import { requireCompleteRestore } from "../../../storage/interrupted-restore.js";
import { readSuspicion, restoreReason, revivalReason } from "../../../storage/set-aside.js";
import type { BootstrapRecord, Incarnation, PeerAddress, Transport } from "../../../peers/types.js";
import { recordCluster, recordedCluster } from "./cluster-record.js";
import { announceCluster } from "./existing-cluster.js";
import {
  type Directory,
  foundingDirectory,
  recordOf,
  restoredDirectory,
  revivedDirectory,
} from "../../machine/member-directory.js";
import {
  knownAddresses,
  missingSupportText,
  supportOf,
  type LeaderSupport,
} from "./leader-support.js";
import { probeAll, type ProbedAddress } from "./probe-peers.js";
import type { IncarnationWatch } from "./incarnation-watch.js";
import { highestTermOf, lineageOf } from "./lineage.js";
import {
  formerAddressesMax,
  healingProbeIntervalMs,
  healingReminderMs,
  revivalPatienceMs,
} from "../../limits.js";
import { Machine, type MachineState } from "../../machine/machine.js";
import {
  emptyMachineState,
  hashGradually,
  hashText,
  metaOf,
  pauseBy,
} from "../../machine/machine-codec.js";
import type { MemberOptions, OpenDeps, Waiting } from "../member-options.js";
import { salvageLog } from "../../../storage/wal/salvage.js";
import type { LogMarker } from "../../../storage/wal/types.js";
import { openStores, type StoresDeps } from "../persistence/restore.js";
import { SnapshotStore } from "../../../storage/snapshot/snapshot-store.js";
import { openLog } from "../../../storage/wal/recovery.js";
import { writeSnapshot } from "../persistence/snapshots.js";
import { withoutUnfinishedSnapshots } from "../../../state/snapshots/outdated-jobs.js";
import { withHeldDeletions } from "../../../state/settings/held-deletions.js";

export interface RevivalDeps
  extends Waiting, Pick<OpenDeps, "disk" | "clock" | "logger" | "soon" | "newId"> {
  readonly openKeyValue: OpenKeyValue;
  readonly transport: Pick<Transport, "probe">;
  readonly incarnations: Pick<IncarnationWatch, "learn" | "newer">;
  readonly compareWithDataNodes?: OpenDeps["compareWithDataNodes"];
}

interface RestartSource {
  readonly clusterUuid: string;
  readonly directory: Directory;
  /** True for a backup, which is older than the data of any member. */
  readonly isBackup?: boolean;
  /**
   * True if the state lists data nodes, which it never does if a backup is restored as a test copy
   * (a separate cluster).
   */
  readonly hasNodes?: boolean;
}

export type RevivalStep =
  | { readonly kind: "begin" }
  /** The cluster has a leader with a majority. */
  | { readonly kind: "rejoin"; readonly leader: string }
  | { readonly kind: "wait"; readonly why: string };

/**
 * Allows the restart (`begin`) if no other member leads or restarts the cluster, and the members
 * that respond are not a quorum (for a backup: if no member responds).
 */
export function decideRevival(
  probed: readonly ProbedAddress[],
  former: RestartSource,
  selfId: MemberId,
): RevivalStep {
  const present = new Map<MemberId, string>();
  let rival: string | undefined;
  for (const { address, response } of probed) {
    if (response === undefined || response.memberId === selfId) continue;
    const { bootstrapRecord, replaces, leaderEpoch, memberId, nodeId } = response;
    const isRestarting = replaces?.reason === revivalReason || replaces?.reason === restoreReason;
    if (bootstrapRecord === undefined && isRestarting) rival ??= `${nodeId} at ${address}`;
    if (bootstrapRecord?.clusterUuid !== former.clusterUuid) continue;
    if (leaderEpoch > 0) {
      return decideWithLeader(
        address,
        supportOf(response, probed, { ...former, memberId: selfId }),
      );
    }
    present.set(memberId, nodeId);
  }
  if (rival === undefined) return decideWithoutLeader(present, former);
  return { kind: "wait", why: `${rival} is also restarting the cluster: stop one of the two` };
}

/** `present` has the node IDs of the members that have responded. */
function decideWithoutLeader(
  present: ReadonlyMap<MemberId, string>,
  former: RestartSource,
): RevivalStep {
  const names = [...present.values()].join(", ");
  if (former.isBackup === true) {
    if (present.size === 0) return { kind: "begin" };
    const why =
      `${names} has newer data than the backup: restart the cluster from that member ` +
      "(`quidditch-admin cluster revive`), or stop that member permanently";
    return { kind: "wait", why };
  }
  const { voters, votersOutgoing } = former.directory.membership;
  const isThere = (voter: MemberId): true | undefined => (present.has(voter) ? true : undefined);
  if (voteResult(voters, votersOutgoing, isThere) !== "won") return { kind: "begin" };
  return { kind: "wait", why: `${names} responded and can elect a leader without this member` };
}

function decideWithLeader(leader: string, support: LeaderSupport): RevivalStep {
  if (support.missingCount === 0) return { kind: "rejoin", leader };
  return { kind: "wait", why: missingSupportText(leader, support) };
}

/**
 * Returns the cluster record (UUID and initial members), or undefined if the cluster has a leader
 * and this member must rejoin it.
 *
 * @throws FatalError 79 if the data contains no state.
 * @throws MasterError `stopping` if the signal is aborted.
 */
export function reviveCluster(
  self: RevivingIdentity,
  options: MemberOptions,
  deps: RevivalDeps,
): Promise<BootstrapRecord | undefined> {
  return announceCluster({ identity: self, options }, deps, () =>
    restartCluster(self, options, deps),
  );
}

type RevivingIdentity = Identity & { readonly revives: string };

async function restartCluster(
  self: RevivingIdentity,
  options: MemberOptions,
  deps: RevivalDeps,
): Promise<BootstrapRecord | undefined> {
  const { dataDir, nodeId } = options;
  const { disk, logger } = deps;
  const paths = dataPaths(dataDir);
  requireCompleteRestore(disk, dataDir);
  const source = dataPaths(join(paths.setAside, self.revives));
  const bootstrapRecord = recordedCluster(disk, source.directory);
  const formerId = self.replaces?.memberId;
  if (bootstrapRecord === undefined || formerId === undefined) {
    throw noStateError(source.directory, "it belongs to no cluster");
  }
  const { memberId } = self;
  const { state, termMax } = await readRestartState(source, { bootstrapRecord, formerId }, deps);
  const { clusterUuid } = bootstrapRecord;
  const isBackup = self.replaces?.reason === restoreReason;
  const own = { memberId, nodeId, address: ownAddress(state.directory, formerId, options) };
  const lineage = lineageOf(bootstrapRecord.incarnation, state.term);
  deps.incarnations.learn({ ...own, ...lineage, clusterUuid });
  const { newer } = readSuspicion(disk, source.directory) ?? {};
  if (newer !== undefined) deps.incarnations.learn(newer);
  const hasNodes = state.cluster.nodes.size > 0;
  const former = { clusterUuid, directory: state.directory, isBackup, hasNodes };
  const probed = await awaitRestartAllowed(former, { ...options, memberId }, deps);
  const interrupted = recordedCluster(disk, dataDir);
  if (probed === undefined) {
    if (interrupted !== undefined) throw interruptedError(dataDir);
    forgetRevival(disk, dataDir, nodeId);
    return undefined;
  }
  const next = isBackup
    ? restoredState(state, own)
    : {
        ...state,
        directory: revivedDirectory(state.directory, { ...own, formerId }),
        cluster: { ...state.cluster, ...revivedFields(state.cluster) },
      };
  const usedTerm = Math.max(termMax, interrupted?.incarnation?.firstTerm ?? 0);
  const reconciled = await reconcileWithDataNodes(skipAhead(next, usedTerm, deps), self, deps);
  const revived = holdingDeletions(reconciled, deps.clock.wallMs());
  const addresses = new Set([...probed, ...(bootstrapRecord.incarnation?.formerAddresses ?? [])]);
  const formerAddresses = [...addresses].slice(0, formerAddressesMax);
  const incarnation = { id: deps.newId(), firstTerm: revived.term, formerAddresses };
  const hash = await hashGradually(revived.cluster, pauseBy(deps.soon));
  recordRevival(disk, dataDir, { ...bootstrapRecord, incarnation }, revived.directory);
  const initialLog = { paths, state: { ...revived, hash }, memberId, clusterUuid };
  await writeInitialLog(initialLog, options, disk);
  logger.warn(
    {
      event: "revived",
      logIndex: state.logIndex,
      term: state.term,
      source: source.directory,
      incarnation: incarnation.id,
    },
    "restarted the cluster from this member's data; data that only other members had is lost",
  );
  forgetRevival(disk, dataDir, nodeId);
  return { ...bootstrapRecord, incarnation };
}

/**
 * A state without its hash. Hashing a large state takes seconds, so the hash is computed once,
 * after all changes.
 */
type Unhashed = Omit<MachineState, "hash">;

/**
 * Returns the state of a backup with Raft as its backend (`home`). A backup from Kubernetes mode
 * still lists the Raft members from before the move, which get no placeholders.
 */
function restoredState(state: Unhashed, own: PeerAddress): Unhashed {
  const directory = restoredDirectory(state.directory, own);
  const isFromKubernetes = backendOf(state.cluster) === "kubernetes";
  const { removed } = directory;
  return {
    ...state,
    directory: isFromKubernetes ? { ...foundingDirectory([own]), removed } : directory,
    cluster: { ...state.cluster, ...settledAt("raft") },
    leader: { ...state.leader, ...backendField("raft") },
  };
}

/**
 * Adopts newer primaries from the data nodes: such primaries hold documents that no other copy has.
 */
async function reconcileWithDataNodes(
  state: Unhashed,
  { lostNodeIds }: Identity,
  { compareWithDataNodes, onWait, signal }: RevivalDeps,
): Promise<Unhashed> {
  if (compareWithDataNodes === undefined) return state;
  const waiting = { onWait, signal, lostNodeIds };
  const { cluster, epoch } = await compareWithDataNodes(
    state.cluster,
    { epoch: state.term },
    waiting,
  );
  // If the data nodes know a higher epoch (Raft term), the log position rises as much as the term,
  // because members that followed the leader of that epoch may also have more log entries.
  return { ...state, cluster, term: epoch, logIndex: state.logIndex + epoch - state.term };
}

function holdingDeletions(state: Unhashed, wallMs: number): Unhashed {
  const settings = withHeldDeletions(state.cluster.settings, Math.max(wallMs, state.timeMs));
  return { ...state, cluster: { ...state.cluster, settings } };
}

/** Keeps the recorded address of this member, often a host name, if `peers` still lists it. */
function ownAddress(former: Directory, formerId: MemberId, options: MemberOptions): string {
  const { peers, peerAddress } = options;
  const known = recordOf(former, formerId)?.address;
  return known !== undefined && peers.includes(known) ? known : peerAddress;
}

/**
 * Logs the data that this member loses when it accepts the state of a cluster that an older release
 * has restarted. Such a leader names no incarnation, so the data was not set aside.
 */
export function reportOverwritten(own: MachineState, next: MachineState, logger: Logger): void {
  // Only a restart of the cluster makes the log position jump this far (see `skipAhead`).
  if (own.logIndex === 0 || next.logIndex - own.logIndex < revivalGapCount / 2) return;
  const { logIndex, term, cluster } = own;
  logger.warn(
    { event: "overwritten", logIndex, term, version: cluster.version, by: next.cluster.version },
    "the cluster was restarted from another member's data, which replaces the data of this member",
  );
}

/** The partial state that an interrupted start wrote must never become the cluster's state. */
function interruptedError(dataDir: string): FatalError {
  const text =
    `restarting the cluster from ${dataDir} was interrupted, and another member is its leader now: ` +
    "start this member with an empty data directory and --join, and replace the old one " +
    "(`quidditch-admin member replace`)";
  return new FatalError(exitCode.dataRefused, text, { directory: dataDir });
}

const patienceText = `${String(revivalPatienceMs / 1000)} s`;
const waitingText = `waiting ${patienceText} for other masters, then restarting the cluster alone`;

/**
 * Waits until {@link decideRevival} has allowed the restart for 10 s without interruption. Returns
 * the probed addresses, or undefined if the cluster has a leader with a majority.
 */
async function awaitRestartAllowed(
  former: RestartSource,
  { memberId, peerAddress, peers }: MemberOptions & { readonly memberId: MemberId },
  { transport, incarnations, clock, logger, onWait, signal }: RevivalDeps,
): Promise<readonly string[] | undefined> {
  const addresses = new Set([...former.directory.members.map((one) => one.address), ...peers]);
  addresses.delete(peerAddress);
  let unblockedSinceMs = clock.monotonicMs();
  let loggedAtMs = -healingReminderMs;
  logger.info({ event: "revival-planned", why: waitingText }, "looking for the other members");
  for (;;) {
    if (signal.aborted)
      throw new MasterError("stopping", "stopped before the cluster was restarted");
    const probed = await probeAll([...addresses], { transport });
    for (const address of knownAddresses(probed, { ...former, memberId })) addresses.add(address);
    addresses.add(incarnations.newer?.address ?? peerAddress);
    addresses.delete(peerAddress);
    const step = decideRevival(probed, former, memberId);
    const nowMs = clock.monotonicMs();
    if (step.kind === "rejoin") return undefined;
    const hasWaited = isAlone(former, addresses) || nowMs - unblockedSinceMs >= revivalPatienceMs;
    if (step.kind === "begin" && hasWaited) return [...addresses];
    if (step.kind === "wait") unblockedSinceMs = nowMs;
    onWait(step.kind === "wait" ? step.why : waitingText);
    if (step.kind === "wait" && nowMs - loggedAtMs >= healingReminderMs) {
      loggedAtMs = nowMs;
      logger.error({ event: "revival-waiting", why: step.why }, "cannot restart the cluster yet");
    }
    await pause(clock, healingProbeIntervalMs);
  }
}

/** True for a backup that lists no other masters and no data nodes, such as a test copy. */
function isAlone({ isBackup, hasNodes }: RestartSource, addresses: ReadonlySet<string>): boolean {
  return isBackup === true && addresses.size === 0 && hasNodes !== true;
}

function skipAhead(
  state: Unhashed,
  usedTerm: number,
  { incarnations, clock, newId }: RevivalDeps,
): Unhashed {
  const { leader, timeMs, directory, cluster } = state;
  const { newer } = incarnations;
  const newestTerm = newer === undefined ? 0 : highestTermOf(newer);
  const highestKnown = Math.max(
    usedTerm,
    newestTerm,
    leader.epoch,
    state.logIndex,
    cluster.version,
  );
  const first = firstNumberOf({ highestKnown, wallMs: clock.wallMs(), random: newId() });
  return {
    leader,
    timeMs,
    directory,
    cluster: { ...withoutUnfinishedSnapshots(cluster), version: first },
    logIndex: first,
    term: first,
  };
}

function recordRevival(
  disk: Disk,
  dataDir: string,
  record: BootstrapRecord & { readonly incarnation: Incarnation },
  { members }: Directory,
): void {
  const addresses = members.map((one) => one.address);
  if (recordedCluster(disk, dataDir) === undefined) recordCluster(disk, dataDir, record, addresses);
  else replaceIncarnation(disk, dataDir, record.incarnation);
}

export interface RestartState {
  readonly state: MachineState;
  readonly termMax: number;
  /**
   * Last of the intact log entries that `state` omits, because they cannot be proven to continue
   * the log (storage/wal/salvage.ts).
   */
  readonly leftOut: LogMarker | undefined;
}

/**
 * Reads the newest state of a data directory: from the state store or a snapshot, plus the later
 * log entries. `quidditch-admin` shows this state before the administrator confirms, and the next
 * start restarts the cluster from it, so both call this function.
 *
 * @throws FatalError 79 if there is no state, or only an empty one.
 */
export async function readRestartState(
  source: DataPaths,
  {
    bootstrapRecord,
    formerId,
  }: { readonly bootstrapRecord: BootstrapRecord; readonly formerId: MemberId },
  deps: StoresDeps,
): Promise<RestartState> {
  const stores = await openStores(source, bootstrapRecord, deps);
  const saved = await stores.load().finally(() => stores.close());
  const [base = emptyMachineState(bootstrapRecord.members)] = [saved.stored, saved.snapshot?.state]
    .filter((state) => state !== undefined)
    .sort((a, b) => b.logIndex - a.logIndex);
  const identity = { memberId: formerId, clusterUuid: bootstrapRecord.clusterUuid };
  const log = salvageLog({ disk: deps.disk, directory: source.wal, identity }, base);
  if (log.last.logIndex === 0) throw noStateError(source.directory, saved.lacking);
  const machine = new Machine(base, hashText);
  for (const entry of log.entries) machine.applyEntry(entry);
  return { state: machine.state, termMax: log.termMax, leftOut: log.leftOut };
}

function noStateError(directory: string, why: string): FatalError {
  const text =
    `${directory} contains no state from which a cluster can restart (${why}): ` +
    "use the data of another member, or start this one with an empty data directory";
  return new FatalError(exitCode.dataRefused, text, { directory });
}

interface InitialLog {
  readonly paths: DataPaths;
  readonly state: MachineState;
  readonly memberId: MemberId;
  readonly clusterUuid: string;
}

/**
 * Writes the log and the snapshot for a member that starts with a state. Both may exist already
 * from an interrupted start.
 */
export async function writeInitialLog(
  { paths, state, memberId, clusterUuid }: InitialLog,
  { walSegmentBytes: segmentBytes }: Pick<MemberOptions, "walSegmentBytes">,
  disk: Disk,
): Promise<void> {
  const { logIndex, term, cluster } = state;
  const identity = { memberId, clusterUuid };
  const log = { disk, directory: paths.wal, identity, segmentBytes, witnesses: [] };
  openLog({ ...log, snapshot: undefined });
  const snapshots = new SnapshotStore({ disk, directory: paths.snapshots, clusterUuid });
  await writeSnapshot(snapshots, { logIndex, term, meta: metaOf(state, clusterUuid) }, cluster);
  // Resets the log to the snapshot. An empty log would hide that the snapshot is lost.
  openLog({ ...log, snapshot: { logIndex, term } });
}

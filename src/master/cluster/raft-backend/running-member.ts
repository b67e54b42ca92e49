/**
 * Builds the parts of a member for raft-member.ts, once its cluster is known (`bootstrapRecord`:
 * the UUID and the initial members). It opens the files, restores the state, and connects the Raft
 * core to storage, network and periodic checks.
 */
import { defaultRaftConfig } from "../../raft/limits.js";
import { RaftNode } from "../../raft/node.js";
import type { Entry, MemberId } from "../../raft/types.js";
import {
  dataPaths,
  type Identity,
  markLogCreated,
  refuseLostLog,
} from "../../storage/data-directory.js";
import { openLevel } from "../../../common/host/level-key-value.js";
import type { Suspicion } from "../../storage/set-aside.js";
import { openWal } from "../../storage/wal/background-wal.js";
import type { Wal } from "../../storage/wal/wal.js";
import type { DurablePosition, BootstrapRecord, Transport } from "../../peers/types.js";
import { compareWithDirectory } from "./recovery/cluster-record.js";
import { DiskWatch } from "./replica/disk-watch.js";
import type { Directory } from "../machine/member-directory.js";
import { AddressProbe, AddressUpdater, MemberFinder } from "./membership/member-addresses.js";
import { LeaderAdmin } from "./membership/leader-admin.js";
import { Upgrades } from "./membership/upgrades.js";
import { Machine } from "../machine/machine.js";
import {
  comparablePosition,
  emptyMachineState,
  hashText,
  pauseBy,
} from "../machine/machine-codec.js";
import { administerBudgetMs } from "../limits.js";
import type { MemberOptions, MemberStatus, OpenDeps } from "./member-options.js";
import type { RaftControlPlane } from "./replica/raft-control-plane.js";
import { Replica, type ReplicaEvents } from "./replica/replica.js";
import type { LogEnd } from "./replica/driver.js";
import { Persistence, type SnapshotSize } from "./persistence/persistence.js";
import { openStores, restoreMachine, type Stores } from "./persistence/restore.js";
import { isEmptyAfterReplay } from "./recovery/single-member-cluster.js";
import type { QuarantinedMember } from "./recovery/data-trust.js";
import { reportOverwritten } from "./recovery/revival.js";
import { SelfCheck, weightOfChanges } from "./recovery/self-check.js";
import { SnapshotReceiver } from "./persistence/snapshots.js";
import type { WatchHub } from "../machine/watch-hub.js";
import type { Clock } from "../../../common/base/clock.js";
import type { OldMaster } from "../member.js";
import type { ControlPlane } from "../control-plane.js";

export interface RunningMember {
  readonly replica: Replica;
  readonly machine: Machine;
  readonly wal: Wal;
  readonly stores: Stores;
  readonly persistence: Persistence;
  readonly leaderAdmin: LeaderAdmin;
  readonly upgrades: Upgrades;
  readonly memberFinder: MemberFinder;
  readonly addressUpdater: AddressUpdater;
  /** True for a cluster of one whose state is still empty after all log entries are applied. */
  readonly holdsNothing: boolean;
  readonly diskWatch: DiskWatch;
  readonly selfCheck: SelfCheck;
  readonly receiver: SnapshotReceiver;
  /** Position on the disk when the log was opened. */
  readonly startPosition: DurablePosition;
}

export interface RunningParts {
  readonly identity: Identity;
  readonly options: MemberOptions;
  readonly deps: OpenDeps;
  readonly transport: Transport;
  /** Probes with the check of the incarnation (recovery/incarnation-watch.ts). */
  readonly probe: Transport["probe"];
  readonly hub: WatchHub;
  readonly controlPlane: RaftControlPlane;
  readonly bootCount: number;
  /**
   * True while this member copies a cluster from the Kubernetes API, to take it over (takeover.ts).
   * Its data directory has no cluster record yet.
   */
  readonly isCopy: boolean;
  readonly onSuspicion: (suspicion: Suspicion) => void;
  readonly onMembersChanged: (directory: Directory) => void;
}

interface Closable {
  close(): Promise<void>;
}

interface Part {
  start(): void;
  close(): void;
}

/** Returns the parts that run timers, in start order, to be closed in reverse. */
export function partsOf(member: RunningMember): Part[] {
  const { replica, selfCheck, leaderAdmin, memberFinder, addressUpdater } = member;
  return [replica, selfCheck, leaderAdmin, memberFinder, addressUpdater];
}

/** Returns the operations that data-trust.ts needs to stop a member whose data is damaged. */
export function quarantined({ replica, leaderAdmin }: RunningMember): QuarantinedMember {
  return {
    view: () => replica.view(),
    successor: () => leaderAdmin.successor(),
    transferTo: (memberId) => {
      replica.driver.withNode((node) => node.transferLeadership(memberId));
    },
    stop: () => {
      replica.close();
    },
  };
}

export function statusOf(
  { replica, selfCheck, wal }: RunningMember,
  transport: Pick<Transport, "stats">,
  oldMasters: readonly OldMaster[],
): MemberStatus {
  const { connectedPeers, droppedMessages } = transport.stats();
  // Spreading the position would compute its hash.
  return Object.assign(replica.standing(), {
    votersCount: replica.directory.membership.voters.length,
    selfCheck: { ...selfCheck.stats(), oldMasters },
    connectedPeers,
    droppedMessages: droppedMessages + replica.driver.droppedMessages,
    wal: wal.stats(),
  });
}

/** All parts must be stopped first. */
export async function closeFiles({ persistence, wal, stores }: RunningMember): Promise<void> {
  for (const one of [persistence, wal, stores]) await one.close();
}

/** Opens all files and creates the parts, but starts nothing. */
export async function openMember(
  bootstrapRecord: BootstrapRecord,
  parts: RunningParts,
): Promise<RunningMember> {
  const opened: Closable[] = [];
  try {
    return await openInto(opened, bootstrapRecord, parts);
  } catch (error) {
    for (const one of opened.reverse()) await one.close();
    throw error;
  }
}

async function openInto(
  opened: Closable[],
  bootstrapRecord: BootstrapRecord,
  parts: RunningParts,
): Promise<RunningMember> {
  const { identity, options, deps } = parts;
  const paths = dataPaths(options.dataDir);
  const { logger } = deps;
  const { sliceLength } = options;
  const openKeyValue = deps.openKeyValue ?? openLevel;
  if (!parts.isCopy) refuseLostLog(deps.disk, paths.directory);
  const stores = await openStores(paths, bootstrapRecord, { ...deps, openKeyValue, sliceLength });
  opened.push(stores);
  const saved = await stores.load();
  const { wal, recovered } = await (deps.openWal ?? openWal)({
    directory: paths.wal,
    identity: { memberId: identity.memberId, clusterUuid: bootstrapRecord.clusterUuid },
    segmentBytes: options.walSegmentBytes,
    witnesses: saved.witnesses,
    snapshot: saved.snapshot,
  });
  opened.push(wal);
  if (!parts.isCopy) markLogCreated(deps.disk, paths.directory);
  logger.info(
    { event: "log-opened", finding: recovered.finding, lastLogIndex: recovered.lastLogIndex },
    "opened the log",
  );
  const empty = emptyMachineState(bootstrapRecord.members);
  const restored = restoreMachine({ saved, recovered, empty });
  const { entries } = restored.raft;
  const holdsNothing = isEmptyAfterReplay(restored.machine, entries, identity.memberId);
  if (!holdsNothing)
    compareWithDirectory(restored.machine.directory, { identity, options, logger });
  await stores.align(restored.machine, bootstrapRecord.clusterUuid, saved.stored);
  const config = {
    ...defaultRaftConfig(identity.memberId, deps.random),
    electionTimeoutTicks: options.electionTimeoutTicks,
    appendEntriesCountMax: options.appendEntriesCountMax,
  };
  const machine = new Machine(restored.machine, hashText, { soon: deps.soon, sliceLength });
  const node = new RaftNode(config, restored.raft);
  const { logIndex } = restored.machine;
  const applied = entries.filter((entry) => entry.logIndex <= logIndex);
  const logEnd = entries.at(-1) ?? restored.raft.snapshot;
  const running = wireUp(bootstrapRecord, {
    ...parts,
    stores,
    wal,
    machine,
    node,
    applied,
    logEnd,
    lastSnapshot: { logIndex: saved.snapshot?.logIndex ?? 0, bytes: saved.snapshot?.bytes ?? 0 },
  });
  const addressTracking = createAddressTracking(bootstrapRecord, { ...parts, ...running });
  return { ...running, ...addressTracking, holdsNothing };
}

interface WiringParts extends RunningParts {
  readonly stores: Stores;
  readonly wal: Wal;
  readonly machine: Machine;
  readonly node: RaftNode;
  readonly applied: readonly Entry[];
  readonly logEnd: LogEnd;
  readonly lastSnapshot: SnapshotSize;
}

function wireUp(
  bootstrapRecord: BootstrapRecord,
  parts: WiringParts,
): Omit<RunningMember, "memberFinder" | "addressUpdater" | "holdsNothing"> {
  const { options, deps, transport, stores, wal, machine } = parts;
  const { clock, soon, logger, onFatal } = deps;
  const persistence = createPersistence(bootstrapRecord, parts);
  const receiver = new SnapshotReceiver({
    snapshots: stores.snapshots,
    transport,
    logger,
    founders: bootstrapRecord.members,
    pause: pauseBy(soon),
    install: (message, state) => {
      reportOverwritten(machine.state, state, logger);
      replica.driver.installSnapshot(message, state);
    },
    onFatal,
  });
  const diskWatch = createDiskWatch(parts, (to) => {
    replica.driver.withNode((core) => core.transferLeadership(to));
  });
  const selfCheck = createSelfCheck(parts, diskWatch, () => replica.driver.durablePosition);
  const isChanging = (): boolean => leaderAdmin.isBusy;
  const upgrades = new Upgrades({ transport, logger, replica: () => replica, isChanging });
  const events = memberEvents(parts, { persistence, diskWatch, selfCheck });
  const replica: Replica = createReplica(parts, { diskWatch, upgrades, receiver }, events);
  wal.onError(onFatal);
  const leaderAdmin: LeaderAdmin = new LeaderAdmin({
    replica,
    upgrades,
    clusterUuid: bootstrapRecord.clusterUuid,
    transport,
    clock,
    logger,
    disks: selfCheck,
    electionTimeoutMs: options.tickMs * options.electionTimeoutTicks,
  });
  return {
    replica,
    machine,
    wal,
    stores,
    persistence,
    diskWatch,
    selfCheck,
    leaderAdmin,
    upgrades,
    receiver,
    startPosition: replica.driver.durablePosition,
  };
}

const contradictionTexts = {
  "entries-lost":
    "the leader has an acknowledgement from this member for entries that its log lacks",
  "log-diverged":
    "the leader lacks an entry that is committed here, so the disk of another member was reset",
} as const;

function createReplica(
  parts: WiringParts,
  { diskWatch, upgrades, receiver }: Pick<RunningMember, "diskWatch" | "upgrades" | "receiver">,
  events: ReplicaEvents,
): Replica {
  const { identity, options, deps, transport, hub, wal, machine, node } = parts;
  const { controlPlane, logEnd, onSuspicion } = parts;
  const {
    nodeId,
    grpcAddress,
    tickMs,
    electionTimeoutTicks,
    adaptsElectionTimeout = false,
  } = options;
  return new Replica(
    { memberId: identity.memberId, nodeId, grpcAddress, boot: deps.newId() },
    {
      ...deps,
      node,
      machine,
      log: wal,
      transport,
      hub,
      tickMs,
      adaptsFromMs: adaptsElectionTimeout ? tickMs * electionTimeoutTicks : undefined,
      proposals: controlPlane.proposals,
      reads: controlPlane.reads,
      disk: diskWatch,
      logEnd,
      refuseUpgrade: (featureVersion) => upgrades.refuse(featureVersion),
      onWriteStage: deps.onWriteStage ?? (() => undefined),
      events,
      onSnapshotOffered: (message) => {
        receiver.onOffered(message);
      },
      onLogContradicted: (reason) => {
        onSuspicion({ reason, detail: contradictionTexts[reason] });
      },
    },
  );
}

function createPersistence({ clusterUuid }: BootstrapRecord, parts: WiringParts): Persistence {
  const { options, deps, stores, wal, machine, node } = parts;
  const { clock, logger, onFatal } = deps;
  return new Persistence(
    {
      clusterUuid,
      store: stores.store,
      snapshots: stores.snapshots,
      wal,
      policy: options.snapshot,
      clock,
      machine,
      log: logger,
      onCompacted: (snapshot, compactTo) => {
        node.compact(snapshot, compactTo);
      },
      onError: onFatal,
    },
    parts.lastSnapshot,
    parts.applied,
  );
}

function createAddressTracking(
  { clusterUuid, incarnation }: BootstrapRecord,
  parts: RunningParts & { readonly replica: Replica; readonly leaderAdmin: LeaderAdmin },
): Pick<RunningMember, "memberFinder" | "addressUpdater"> {
  const { identity, options, deps, transport, replica, leaderAdmin } = parts;
  const { clock, resolveHost, onFatal } = deps;
  const probe = new AddressProbe({ transport: { probe: parts.probe }, clock, resolveHost });
  const shared = {
    selfId: identity.memberId,
    clusterUuid,
    peers: options.peers,
    transport,
    probe,
    clock,
    onFatal,
  };
  return {
    memberFinder: new MemberFinder({
      ...shared,
      formerAddresses: incarnation?.formerAddresses ?? [],
      known: () => replica.roster.peers(),
    }),
    addressUpdater: new AddressUpdater({
      ...shared,
      led: () => (replica.leader().isSelf ? replica.directory : undefined),
      change: (request) => leaderAdmin.execute(request, clock.monotonicMs() + administerBudgetMs),
    }),
  };
}

function createDiskWatch(
  { options, deps, node, controlPlane }: WiringParts,
  handOver: (to: MemberId) => void,
): DiskWatch {
  return new DiskWatch({
    ...deps,
    directory: options.dataDir,
    view: () => node.inspect(),
    handOver,
    onFallingBehind: () => {
      controlPlane.endWaiting();
    },
    // Read at each check, because it may change while the member runs.
    get lowBytes() {
      return options.diskLowBytes;
    },
  });
}

function createSelfCheck(
  { deps, transport, node, machine, bootCount, onSuspicion }: WiringParts,
  disk: DiskWatch,
  durablePosition: () => DurablePosition,
): SelfCheck {
  return new SelfCheck(comparablePosition(machine), {
    ...deps,
    disk,
    transport,
    bootCount,
    view: () => node.inspect(),
    durablePosition,
    onSuspicion,
  });
}

function memberEvents(
  { controlPlane, machine, onMembersChanged }: WiringParts,
  receivers: Pick<RunningMember, "persistence" | "diskWatch" | "selfCheck">,
): ReplicaEvents {
  const { persistence, diskWatch, selfCheck } = receivers;
  return {
    onLeaderChange: () => {
      diskWatch.onLeaderChange();
      controlPlane.announceLeader();
    },
    onApplied: (entry, { delta }) => {
      persistence.onApplied(entry);
      selfCheck.onApplied(
        comparablePosition(machine),
        weightOfChanges(entry.data.length, delta?.changes),
      );
    },
    onBatchApplied: () => {
      persistence.onBatchApplied();
    },
    onInstalled: (state) => {
      persistence.onInstalled(state);
      selfCheck.onApplied(comparablePosition(machine));
    },
    onInstallDurable: () => {
      persistence.onInstallDurable();
    },
    onMembersChanged,
  };
}

interface HandOverParts {
  readonly controlPlane: ControlPlane;
  readonly clock: Clock;
  readonly candidates: readonly MemberId[] | undefined;
}

/** If this member leads, transfers leadership and waits up to `waitMs` for the new leader. */
export async function handOver(
  { replica, leaderAdmin }: Pick<RunningMember, "replica" | "leaderAdmin">,
  { controlPlane, clock, candidates }: HandOverParts,
  waitMs: number,
): Promise<void> {
  if (replica.view().role !== "leader") return;
  const target = leaderAdmin.successor(candidates);
  if (target === undefined) return;
  const transferred = new Promise<void>((resolve) => {
    const done = (): void => {
      timer.cancel();
      subscription.close();
      resolve();
    };
    const timer = clock.after(waitMs, done);
    const subscription = controlPlane.onLeaderChange((leader) => {
      if (!leader.isSelf && leader.nodeId !== "") done();
    });
  });
  replica.driver.withNode((node) => node.transferLeadership(target));
  await transferred;
}

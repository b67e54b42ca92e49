/**
 * Decides if a member may use its data directory, at the start and while it runs. Data is damaged
 * if the log may have lost acknowledged entries or votes, or if the directory is an old copy. A
 * member with damaged data must not communicate under its ID; it returns with a new identity
 * (healing.ts). Without peers, such a member cannot recover, so the start fails. The start also
 * fails if the directory is a copy whose original still runs ({@link refuseCopy}).
 */
import {
  finishIdentityReplacement,
  readSuspicion,
  replaceIdentity,
  type Suspicion,
  writeSuspicion,
} from "../../../storage/set-aside.js";
import type { Clock } from "../../../../common/base/clock.js";
import { exitCode, FatalError, MasterError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import { sortedStrings } from "../../../../common/base/sorted.js";
import type { Disk } from "../../../storage/disk.js";
import {
  dataPaths,
  type Identity,
  readBootstrapRecord,
  readIdentity,
  writeIdentity,
  recordedAddresses,
} from "../../../storage/data-directory.js";
import { isDamage } from "../../../storage/small-file.js";
import type { MemberId, RaftView } from "../../../raft/types.js";
import type { PeerAddress, PeerBoot, Transport } from "../../../peers/types.js";
import type { MemberOptions, OpenDeps } from "../member-options.js";
import { BootLedger } from "./boot-ledger.js";
import { announceCluster } from "./existing-cluster.js";
import { awaitLeader, type HealingDeps } from "./healing.js";
import { probeAll, type ProbedAddress } from "./probe-peers.js";
import { comparableAddress } from "../../../../common/base/host-port.js";
import { copyText } from "../../machine/member-directory.js";
import { handOverWaitMs, stepDownCheckMs } from "../../limits.js";

/** `suspicion` says why the data is not trusted, and is undefined for intact data. */
export interface OpenedDirectory {
  readonly identity: Identity;
  readonly boot: PeerBoot;
  /** Undefined if the data is damaged. */
  readonly ledger: BootLedger | undefined;
  readonly suspicion: Suspicion | undefined;
}

export type DataDirectoryDeps = Pick<OpenDeps, "disk" | "clock" | "logger" | "newId" | "onFatal">;

/**
 * Opens the locked directory: finishes an interrupted replacement of the identity, reads or creates
 * the identity, and counts this start.
 *
 * @throws FatalError 79 if the directory is marked as damaged and no peers are known.
 */
export function openDataDirectory(
  options: MemberOptions,
  nonce: number,
  deps: DataDirectoryDeps,
): OpenedDirectory {
  const { dataDir } = options;
  const { disk } = deps;
  finishIdentityReplacement(disk, dataDir);
  const identity = readIdentity(disk, dataDir) ?? createIdentity(options, deps);
  const marked = readSuspicion(disk, dataDir);
  if (marked !== undefined) {
    const hasPeers =
      marked.newer !== undefined || otherAddresses(options, identity, disk).length > 0;
    if (!hasPeers) throw noPeersError(dataDir, marked);
    return { identity, boot: { count: 0, nonces: [nonce] }, ledger: undefined, suspicion: marked };
  }
  const ledgerDeps = { disk, clock: deps.clock, onError: deps.onFatal };
  try {
    const ledger = BootLedger.open(dataDir, nonce, ledgerDeps);
    return { identity, boot: ledger.own, ledger, suspicion: undefined };
  } catch (thrown) {
    if (!isDamage(thrown)) throw thrown;
    const detail = thrown.message;
    // The identity of a prepared revival or restore has not met another member yet.
    if (identity.revives !== undefined || otherAddresses(options, identity, disk).length === 0) {
      const text =
        "reset the data directory's damaged start counter to 1, because no other member depends on it";
      deps.logger.warn({ event: "boots-damaged", detail }, text);
      const ledger = BootLedger.startOver(dataDir, nonce, ledgerDeps);
      return { identity, boot: ledger.own, ledger, suspicion: undefined };
    }
    const suspicion: Suspicion = { reason: "boots-damaged", detail };
    writeSuspicion(disk, dataDir, suspicion);
    return { identity, boot: { count: 0, nonces: [nonce] }, ledger: undefined, suspicion };
  }
}

/**
 * Marks the directory as damaged if the log failed to open because its end may have lost
 * acknowledged entries, and if peers are known. Returns undefined for every other error.
 */
export function markSuspectTail(
  thrown: unknown,
  { identity }: OpenedDirectory,
  { options, disk }: { readonly options: MemberOptions; readonly disk: Disk },
): Suspicion | undefined {
  const isSuspect = thrown instanceof FatalError && thrown.details["decision"] === "suspect";
  if (!isSuspect || otherAddresses(options, identity, disk).length === 0) return undefined;
  const suspicion: Suspicion = { reason: "suspect-tail", detail: thrown.message };
  writeSuspicion(disk, options.dataDir, suspicion);
  return suspicion;
}

/**
 * Waits for a leader, then moves all data aside and creates a new identity. The caller must open
 * the directory again.
 *
 * @throws FatalError 79 if the cluster has removed this member, if the member runs elsewhere, or if
 *   `set-aside/` already holds too many directories from earlier recoveries.
 * @throws MasterError `stopping` if the process stops meanwhile.
 */
export async function healDirectory(
  damaged: { readonly identity: Identity; readonly suspicion: Suspicion; readonly nonce: number },
  options: MemberOptions,
  deps: DataDirectoryDeps & Pick<HealingDeps, "transport" | "signal" | "onWait" | "incarnations">,
): Promise<void> {
  const { identity, suspicion, nonce } = damaged;
  const { dataDir, nodeId, peerAddress } = options;
  const { disk, clock, logger } = deps;
  const bootstrapRecord = readBootstrapRecord(disk, dataDir);
  const clusterUuid = bootstrapRecord?.clusterUuid ?? identity.replaces?.clusterUuid;
  if (clusterUuid === undefined) throw noPeersError(dataDir, suspicion);
  // The cluster knows this member under its old ID until the new one has joined.
  const { memberId } = bootstrapRecord === undefined ? (identity.replaces ?? identity) : identity;
  const old = {
    memberId,
    nodeId,
    clusterUuid,
    suspicion,
    incarnationId: bootstrapRecord?.incarnation?.id ?? 0,
    addresses: otherAddresses(options, identity, disk),
  };
  const step = await announceCluster({ identity, options }, deps, () =>
    awaitLeader(old, { ...deps, log: logger }),
  );
  if (deps.signal.aborted) throw new MasterError("stopping", "stopped while waiting to rejoin");
  const { reason } = suspicion;
  const addresses = step.addresses.filter((address) => address !== peerAddress);
  throwIfRunsElsewhere({ memberId, nonce, peerAddress, dataDir }, await probeAll(addresses, deps));
  const replaces = { memberId: step.memberId, reason, clusterUuid, addresses };
  const nowMs = clock.wallMs();
  const newIdentity = { memberId: deps.newId(), nodeId, createdMs: nowMs, replaces };
  const place = replaceIdentity(disk, dataDir, { reason, nowMs, identity: newIdentity });
  logger.warn(
    { event: "reborn", memberId: newIdentity.memberId, replaces: identity.memberId, place, reason },
    "moved the data aside; rejoining with a new member ID",
  );
}

function createIdentity(
  options: MemberOptions,
  { disk, clock, logger, newId }: DataDirectoryDeps,
): Identity {
  const { nodeId, dataDir } = options;
  const identity = { memberId: newId(), nodeId, createdMs: clock.wallMs() };
  writeIdentity(disk, dataDir, identity);
  logger.info(
    { event: "formatted", memberId: identity.memberId, dataDir },
    "formatted an empty data directory",
  );
  return identity;
}

/**
 * Possible addresses of the other members, from the cluster record (`bootstrapRecord`), the
 * previous identity and `peers`. The log and the state are not read: they may be damaged.
 */
function otherAddresses(options: MemberOptions, identity: Identity, disk: Disk): readonly string[] {
  const bootstrapRecord = readBootstrapRecord(disk, options.dataDir);
  if (bootstrapRecord === undefined && identity.replaces === undefined) return [];
  const known = bootstrapRecord === undefined ? [] : recordedAddresses(bootstrapRecord);
  const all = new Set([...known, ...(identity.replaces?.addresses ?? []), ...options.peers]);
  // This member's own address in the cluster record must be excluded too, and may differ from
  // `peerAddress`.
  const own = bootstrapRecord?.members.find(({ memberId }) => memberId === identity.memberId);
  const { peers, peerAddress } = options;
  all.delete(peerAddress);
  // If `peers` lists both the recorded and the current address of this member, the recorded address
  // now belongs to another member.
  const isExchanged = peers.includes(own?.address ?? "") && peers.includes(peerAddress);
  if (own !== undefined && !isExchanged) all.delete(own.address);
  return sortedStrings(all);
}

function noPeersError(dataDir: string, { reason, detail }: Suspicion): FatalError {
  const text =
    `the data in ${dataDir} is not trusted (${reason}: ${detail}), and no other member is known ` +
    "to recover from. Nothing was changed: list the other members in peers. If there are none, run `quidditch-admin cluster revive`";
  return new FatalError(exitCode.dataRefused, text, { directory: dataDir });
}

interface OwnProcess {
  readonly memberId: MemberId;
  /** Random per process. */
  readonly nonce: number;
  readonly peerAddress: string;
  readonly dataDir: string;
}

/**
 * Checks that this directory is not a copy whose original still runs at another address: two
 * processes with the same member ID could both vote. Sends no probe if the recorded `members` list
 * this member at its current address.
 *
 * @throws FatalError 79 if the member runs elsewhere.
 */
export async function refuseCopy(
  self: OwnProcess,
  members: readonly PeerAddress[],
  transport: Pick<Transport, "probe">,
): Promise<void> {
  const { memberId, nonce, peerAddress } = self;
  const recorded = members.find((member) => member.memberId === memberId)?.address;
  if (recorded === undefined || comparableAddress(recorded) === comparableAddress(peerAddress))
    return;
  const atRecorded = await probeAll([recorded], { transport });
  if (atRecorded.some(({ response }) => response?.nonce === nonce)) return;
  // The other members may know a newer address than the copy does.
  const others = members.filter((member) => member.memberId !== memberId);
  const responses = await probeAll(addressesOf(others), { transport });
  const known = responses.flatMap(({ response }) => response?.members ?? []);
  const newer = known.filter((member) => member.memberId === memberId);
  const atNewer = await probeAll(addressesOf(newer), { transport });
  throwIfRunsElsewhere(self, [...atRecorded, ...responses, ...atNewer]);
}

function throwIfRunsElsewhere(
  { memberId, nonce, peerAddress, dataDir }: OwnProcess,
  probed: readonly ProbedAddress[],
): void {
  for (const { address, response } of probed) {
    if (response?.memberId !== memberId || response.nonce === nonce) continue;
    const text = copyText({ nodeId: response.nodeId, address }, peerAddress);
    throw new FatalError(exitCode.dataRefused, text, { directory: dataDir });
  }
}

function addressesOf(members: readonly PeerAddress[]): readonly string[] {
  return [...new Set(members.map(({ address }) => address))];
}

export interface QuarantinedMember {
  view(): RaftView;
  successor(): number | undefined;
  transferTo(memberId: number): void;
  /** Stops the driver, so that no message is sent. */
  stop(): void;
}

interface QuarantineDeps {
  readonly dataDir: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Must reject all waiting and new calls. */
  readonly onBegin: (suspicion: Suspicion) => void;
  /** Ends the process with the exit code of the error. */
  readonly onFatal: (error: FatalError) => void;
}

export function distrustText({ reason, detail }: Suspicion): string {
  const why = reason === "superseded" ? `${reason}: ${detail}` : reason;
  return `this member's data is not trusted (${why}); use another one`;
}

export function oldCopySuspicion(rejectedBy: MemberId, { count }: PeerBoot): Suspicion {
  const detail =
    `member ${String(rejectedBy)} has recorded a later start or log position than this data ` +
    `directory has at its start number ${String(count)}, so the directory is an old copy`;
  return { reason: "boot-regress", detail };
}

export function healingText(suspicion: Suspicion, why: string): string {
  return (
    `${distrustText(suspicion)}; waiting for a leader: ${why}. Only if most masters have lost ` +
    "their data for good, run `quidditch-admin cluster revive`"
  );
}

/**
 * Stops a running member whose data turns out to be damaged. It rejects all calls immediately,
 * marks the data directory, transfers leadership and ends the process. The mark (the file
 * `suspect`) makes the next start run the recovery in healing.ts. Leadership is transferred only if
 * the log is valid and just the applied state is wrong. If the log is not trusted either, the
 * member sends no more messages.
 */
export class Quarantine {
  readonly #deps: QuarantineDeps;
  #suspicion: Suspicion | undefined;

  constructor(deps: QuarantineDeps) {
    this.#deps = deps;
  }

  get suspicion(): Suspicion | undefined {
    return this.#suspicion;
  }

  /** `member` is undefined until Raft runs. */
  begin(suspicion: Suspicion, member: QuarantinedMember | undefined): void {
    if (this.#suspicion !== undefined) return;
    this.#suspicion = suspicion;
    const { reason, detail } = suspicion;
    const { logger, onBegin, onFatal } = this.#deps;
    onBegin(suspicion);
    logger.error(
      { event: "suspect", reason, detail },
      "this member's data is not trusted any more; it stops serving immediately",
    );
    const fatal = this.#mark(suspicion);
    const end = (): void => {
      member?.stop();
      onFatal(fatal);
    };
    if (member === undefined || reason !== "state-diverged") end();
    else this.#stepDown(member, end);
  }

  /**
   * Marks the directory and returns the error that ends the process. If the mark cannot be written,
   * a restart would use the damaged data.
   */
  #mark(suspicion: Suspicion): FatalError {
    const { disk, dataDir } = this.#deps;
    const { reason, detail } = suspicion;
    const why = `the data in ${dataDir} is not trusted (${reason}: ${detail})`;
    try {
      writeSuspicion(disk, dataDir, suspicion);
    } catch (thrown) {
      const { suspect } = dataPaths(dataDir);
      const text = `${why}, and ${suspect}, which records this, cannot be written: do not start this member with this data again. Replace the member with an empty one`;
      return new FatalError(exitCode.dataRefused, text, { reason }, thrown);
    }
    const text = `${why}; after a restart, this member rejoins the cluster with a new identity`;
    return new FatalError(exitCode.temporary, text, { reason });
  }

  #stepDown(member: QuarantinedMember, done: () => void): void {
    const successor = member.successor();
    if (member.view().role !== "leader" || successor === undefined) {
      done();
      return;
    }
    member.transferTo(successor);
    const { clock } = this.#deps;
    const untilMs = clock.monotonicMs() + handOverWaitMs;
    const check = (): void => {
      const isOver = member.view().role !== "leader" || clock.monotonicMs() >= untilMs;
      if (isOver) done();
      else clock.after(stepDownCheckMs, check);
    };
    clock.after(stepDownCheckMs, check);
  }
}

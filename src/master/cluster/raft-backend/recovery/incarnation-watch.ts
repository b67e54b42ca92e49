/**
 * Compares the incarnation (lineage.ts) of this member with that of each master that it meets in a
 * hello, a probe or a response. A member of an older incarnation is superseded and must stop. Its
 * probes name the newer master, so that the rest of its cluster stops too.
 */
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import { comparableAddress } from "../../../../common/base/host-port.js";
import type { Logger } from "../../../../common/base/log.js";
import type {
  CurrentMember,
  DurablePosition,
  BootstrapRecord,
  Introduction,
  Lineage,
  PeerProbeResponse,
  ProbeNotice,
  Transport,
} from "../../../peers/types.js";
import type { MemberId } from "../../../raft/types.js";
import type { Identity } from "../../../storage/data-directory.js";
import type { Suspicion } from "../../../storage/set-aside.js";
import { oldMasterRememberedMs, oldMastersCountMax } from "../../limits.js";
import { currentMembers, type Directory } from "../../machine/member-directory.js";
import { isPlaceholderId, type OldMaster } from "../../member.js";
import { highestTermOf, isOlderLineage, lineageOf } from "./lineage.js";

export interface IncarnationWatchDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns undefined while this member does not know its cluster. */
  readonly self: () => Introduction | undefined;
  /** Returns undefined while this member does not run Raft. */
  readonly directory: () => Directory | undefined;
  readonly probe: Transport["probe"];
  /** Called at each contact while this member belongs to an older incarnation than `newer`. */
  readonly onSuperseded: (newer: Introduction) => void;
}

export interface Contact {
  readonly transport: Pick<Transport, "probe" | "administer">;
  readonly incarnations: IncarnationWatch;
}

interface Sighting {
  readonly master: Introduction;
  readonly atMs: number;
  /** Member that had the node ID of the old master at that time. */
  readonly namesakeId: MemberId | undefined;
}

export class IncarnationWatch {
  readonly #deps: IncarnationWatchDeps;
  /** Masters of older incarnations, in the order of their last contact. */
  readonly #sightings = new Map<MemberId, Sighting>();
  #newest: Introduction | undefined;

  constructor(deps: IncarnationWatchDeps) {
    this.#deps = deps;
  }

  /** A master of the newest known incarnation, unless this member is known to belong to it. */
  get newer(): Introduction | undefined {
    const self = this.#deps.self();
    const newest = this.#newest;
    if (self === undefined || newest?.clusterUuid !== self.clusterUuid) return undefined;
    return highestTermOf(self) === 0 || isOlderLineage(self, newest) ? newest : undefined;
  }

  /** Records that an incarnation exists, without direct contact to `master`. */
  learn(master: Introduction): void {
    if (master.clusterUuid !== this.#deps.self()?.clusterUuid) return;
    if (highestTermOf(master) === 0) return;
    const newest = this.#newest;
    const isKnown = newest?.clusterUuid === master.clusterUuid && !isOlderLineage(newest, master);
    if (!isKnown) this.#newest = master;
    this.checkSelf();
  }

  /** Call it when the lineage of this member has become known. */
  checkSelf(): void {
    const { newer } = this;
    const self = this.#deps.self();
    if (newer === undefined || self === undefined || !isOlderLineage(self, newer)) return;
    this.#deps.onSuperseded(newer);
  }

  /** Returns a master of a newer incarnation if `master` is superseded. */
  meet(master: Introduction): Introduction | undefined {
    this.learn(master);
    const self = this.#deps.self();
    if (self?.clusterUuid !== master.clusterUuid) return undefined;
    // A member probes its own address too, and a probe can be older than its last snapshot.
    if (master.memberId === self.memberId && master.address === self.address) return undefined;
    if (isOlderLineage(master, self)) this.#remember(master);
    else if (
      highestTermOf(master) > 0 &&
      this.#sightings.get(master.memberId)?.master.address === master.address
    ) {
      this.#sightings.delete(master.memberId);
    }
    const newest = this.newer ?? self;
    return isOlderLineage(master, newest) ? newest : undefined;
  }

  /**
   * Call it for a removed master of an older release that this member has never admitted. It exits
   * when its hello is rejected, often before a probe has reached it.
   */
  onRemovedStranger(master: Omit<Introduction, keyof Lineage>): void {
    if ((this.#deps.self()?.incarnationId ?? 0) === 0) return;
    this.#remember({ ...master, ...lineageOf(undefined, 0) });
  }

  /** Like `Transport.probe`, but fails if a superseded master responds. */
  readonly probe = async (
    address: string,
    timeoutMs: number,
    notice: ProbeNotice = {},
  ): Promise<PeerProbeResponse> => {
    const introductions = { sender: this.#deps.self(), newer: this.newer };
    const response = await this.#deps.probe(address, timeoutMs, { ...notice, ...introductions });
    const { bootstrapRecord, lineage, memberId, nodeId } = response;
    if (bootstrapRecord === undefined) return response;
    const master = { clusterUuid: bootstrapRecord.clusterUuid, memberId, nodeId, address };
    if (lineage === undefined) {
      if (this.#isReplacedByRestore(response))
        this.#remember({ ...master, ...lineageOf(undefined, 0) });
      return response;
    }
    if (this.meet({ ...lineage, ...master }) === undefined) return response;
    throw new MasterError("internal", `${address} has data from before a revival or restore`);
  };

  contactThrough(transport: Pick<Transport, "administer">): Contact {
    const administer: Transport["administer"] = (...args) => transport.administer(...args);
    return { transport: { probe: this.probe, administer }, incarnations: this };
  }

  /** Returns the recently seen masters of older incarnations that were not replaced since. */
  oldMasters(): readonly OldMaster[] {
    const nowMs = this.#deps.clock.monotonicMs();
    return [...this.#sightings.values()].flatMap(({ master, atMs, namesakeId }) => {
      const { memberId, nodeId, address } = master;
      const namesake = this.#namesakeOf(master);
      if (nowMs - atMs > oldMasterRememberedMs || namesake?.memberId !== namesakeId) return [];
      if (namesake === undefined || isPlaceholderId(namesake.memberId)) {
        return [{ nodeId, address, rejoins: false }];
      }
      const isAtSameAddress = comparableAddress(namesake.address) === comparableAddress(address);
      if (isAtSameAddress && namesake.memberId !== memberId) return [];
      return [{ nodeId, address, rejoins: namesake.suffrage === "learner" }];
    });
  }

  #remember(master: Introduction): void {
    const { memberId, nodeId, address } = master;
    if (!this.#sightings.delete(memberId)) {
      this.#deps.logger.warn(
        { event: "old-master", member: nodeId, memberId, address },
        "rejected a master whose data is from before the last revival or restore",
      );
    }
    const namesakeId = this.#namesakeOf(master)?.memberId;
    this.#sightings.set(memberId, { master, atMs: this.#deps.clock.monotonicMs(), namesakeId });
    for (const known of this.#sightings.keys()) {
      if (this.#sightings.size <= oldMastersCountMax) break;
      this.#sightings.delete(known);
    }
  }

  #namesakeOf({ nodeId }: Introduction): CurrentMember | undefined {
    const directory = this.#deps.directory();
    return directory && currentMembers(directory).find((member) => member.nodeId === nodeId);
  }

  /**
   * True for a master of an older release that a restore has removed, and that does not know it.
   */
  #isReplacedByRestore({ memberId, members }: PeerProbeResponse): boolean {
    const self = this.#deps.self();
    if (self === undefined || self.incarnationId === 0 || members.length === 0) return false;
    const isRemoved = this.#deps.directory()?.removed.includes(memberId) === true;
    return isRemoved && !members.some((member) => member.memberId === self.memberId);
  }
}

export function supersededSuspicion(newer: Introduction): Suspicion {
  // Without a record, the jump of the term can also come from a rewrite in Kubernetes mode.
  const cause =
    newer.incarnationId === 0 ? "revived, restored or moved" : "revived or restored from a backup";
  const detail =
    `the cluster was ${cause}, and continues with ${newer.nodeId} at ${newer.address} ` +
    `in term ${String(highestTermOf(newer))}`;
  return { reason: "superseded", detail, newer };
}

interface OwnData {
  readonly identity: Identity;
  readonly bootstrapRecord: BootstrapRecord | undefined;
  readonly suspicion: Suspicion | undefined;
  readonly nodeId: string;
  readonly address: string;
}

/**
 * Describes this member, or returns undefined if it does not know its cluster. `log` is undefined
 * while the log is not open.
 */
export function introductionOf(
  { identity, bootstrapRecord, suspicion, nodeId, address }: OwnData,
  log: Pick<DurablePosition, "logTerm"> | undefined,
): Introduction | undefined {
  const { memberId, replaces } = identity;
  const clusterUuid = bootstrapRecord?.clusterUuid ?? replaces?.clusterUuid;
  if (clusterUuid === undefined) return undefined;
  const logTerm =
    log === undefined
      ? Number(suspicion?.reason === "superseded")
      : Math.max(
          log.logTerm,
          bootstrapRecord === undefined ? 0 : leastTermOf(bootstrapRecord, memberId),
        );
  return {
    ...lineageOf(bootstrapRecord?.incarnation, logTerm),
    clusterUuid,
    memberId,
    nodeId,
    address,
  };
}

/** Returns the term that stands for an empty log. A founder can be elected with such a log. */
function leastTermOf({ members, joinTerm = 0 }: BootstrapRecord, memberId: MemberId): number {
  return members.some((founder) => founder.memberId === memberId) ? 1 : joinTerm;
}

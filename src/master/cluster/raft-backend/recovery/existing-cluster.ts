/**
 * Prevents a second cluster beside an existing one. Suppose that all founders (the initial members)
 * of a cluster were replaced by other members, and the founders' machines restart with empty disks.
 * They would agree on their peers and found a new cluster. To prevent this, members regularly
 * announce their cluster by probing all unconnected addresses, even before they have restored their
 * data. Founders wait long enough to receive such a probe before they create a cluster.
 *
 * This case is likely with spares, because `peers` still lists the founders after their votes have
 * moved. Each member also names its cluster in its responses on the Raft port.
 */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import type { KnownCluster, Transport } from "../../../peers/types.js";
import { type Identity, readBootstrapRecord } from "../../../storage/data-directory.js";
import type { Disk } from "../../../storage/disk.js";
import {
  clusterProbeFreshMs,
  foundingDelayMs,
  memberProbeTimeoutMs,
  memberSearchIntervalMs,
} from "../../limits.js";
import type { MemberOptions } from "../member-options.js";

/**
 * Remembers the cluster that has recently probed this member, unless `clusterUuid` configures a
 * different one.
 */
export class ExistingCluster {
  readonly #clock: Clock;
  readonly #clusterUuid: string | undefined;
  #last: { readonly cluster: KnownCluster; readonly atMs: number } | undefined;

  constructor(clock: Clock, clusterUuid: string | undefined) {
    this.#clock = clock;
    this.#clusterUuid = clusterUuid;
  }

  readonly onProbed = (cluster: KnownCluster): void => {
    if (this.#clusterUuid !== undefined && this.#clusterUuid !== cluster.clusterUuid) return;
    this.#last = { cluster, atMs: this.#clock.monotonicMs() };
  };

  get known(): KnownCluster | undefined {
    if (this.#last === undefined) return undefined;
    const isFresh = this.#clock.monotonicMs() - this.#last.atMs <= clusterProbeFreshMs;
    return isFresh ? this.#last.cluster : undefined;
  }
}

export class FoundingDelay {
  readonly #clock: Clock;
  #agreed: { readonly founders: string; readonly sinceMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns true once the founders have been the same for `foundingDelayMs`. An existing cluster
   * would have probed one of them by then.
   */
  hasPassed(memberIds: readonly number[]): boolean {
    const founders = memberIds.join();
    const nowMs = this.#clock.monotonicMs();
    if (this.#agreed?.founders !== founders) this.#agreed = { founders, sinceMs: nowMs };
    return nowMs - this.#agreed.sinceMs >= foundingDelayMs;
  }

  restart(): void {
    this.#agreed = undefined;
  }
}

interface StartingMember {
  readonly identity: Pick<Identity, "replaces">;
  readonly options: Pick<MemberOptions, "dataDir" | "peerAddress" | "peers">;
}

interface AnnouncementDeps {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly transport: Pick<Transport, "probe">;
}

/**
 * Announces this member's cluster to all known addresses while `work` runs. Once Raft runs,
 * `MemberFinder` (member-addresses.ts) sends these announcements.
 */
export async function announceCluster<T>(
  member: StartingMember,
  { disk, clock, transport }: AnnouncementDeps,
  work: () => Promise<T>,
): Promise<T> {
  const cluster = clusterToAnnounce(member, disk);
  if (cluster === undefined) return work();
  const { peerAddress } = member.options;
  const others = cluster.addresses.filter((address) => address !== peerAddress);
  let timer: TimerHandle | undefined;
  const announce = (): void => {
    for (const address of others) {
      transport.probe(address, memberProbeTimeoutMs, { cluster }).catch(() => undefined);
    }
    timer = clock.after(memberSearchIntervalMs, announce);
  };
  announce();
  try {
    return await work();
  } finally {
    timer?.cancel();
  }
}

/**
 * Returns undefined for a cluster of one, because its only member may abandon that cluster to join
 * other masters.
 */
function clusterToAnnounce(
  { identity: { replaces }, options }: StartingMember,
  disk: Disk,
): KnownCluster | undefined {
  const { dataDir, peerAddress, peers } = options;
  const record = readBootstrapRecord(disk, dataDir);
  const clusterUuid = record?.clusterUuid ?? replaces?.clusterUuid;
  const founders = record?.members.map(({ address }) => address);
  const recorded = record?.hints ?? founders ?? replaces?.addresses ?? [];
  const isClusterOfOne = founders?.length === 1 && recorded.length === 1;
  if (clusterUuid === undefined || isClusterOfOne) return undefined;
  return { clusterUuid, addresses: [...new Set([peerAddress, ...recorded, ...peers])] };
}

/**
 * Handles members whose address has changed. Each member searches for its disconnected peers, and
 * the leader records their new addresses in the log. A probe is a call that returns the identity
 * and the cluster (`bootstrapRecord`) of the process at an address.
 */
import { isIP } from "node:net";

import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import {
  comparableAddress,
  hostPortText,
  isLoopback,
  splitAddress,
} from "../../../../common/base/host-port.js";
import type { MemberId } from "../../../raft/types.js";
import type {
  AdministerResult,
  MemberRequest,
  PeerSet,
  PeerProbeResponse,
  ProbeNotice,
  Transport,
} from "../../../peers/types.js";
import {
  addressCheckIntervalMs,
  memberProbeTimeoutMs,
  memberSearchIntervalMs,
  nameLookupPatienceMs,
} from "../../limits.js";
import type { Directory, MemberRecord } from "../../machine/member-directory.js";

export interface MemberFinderDeps {
  readonly selfId: MemberId;
  readonly clusterUuid: string;
  readonly peers: readonly string[];
  /** Addresses at which masters from before a revival or restore may return. */
  readonly formerAddresses?: readonly string[];
  readonly known: () => PeerSet;
  readonly transport: Pick<Transport, "connectedAt" | "onFound">;
  readonly probe: Pick<AddressProbe, "probe">;
  readonly clock: Clock;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Searches for disconnected members by probing all configured and recorded addresses. It identifies
 * a member by its ID and the cluster UUID, because the member may have moved to the previous
 * address of another one.
 *
 * The probes also announce this cluster to masters with an empty disk, so that they do not found a
 * second one. So addresses where no member has responded are probed even while all members are
 * connected. Former addresses get a probe without that announcement: it stops a master of an
 * earlier incarnation, but lets another cluster use the address.
 */
export class MemberFinder {
  readonly #deps: MemberFinderDeps;
  /**
   * IDs of the members that responded at each address. An address is not probed again while these
   * IDs are still members and no member is disconnected.
   */
  readonly #respondersAt = new Map<string, readonly MemberId[]>();
  #timer: TimerHandle | undefined;
  #isClosed = false;

  constructor(deps: MemberFinderDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = this.#deps.clock.after(memberSearchIntervalMs, () => {
      this.#search();
      this.start();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #search(): void {
    const { known, peers, formerAddresses = [], transport, selfId } = this.#deps;
    const { members } = known();
    const others = members.filter(({ memberId }) => memberId !== selfId);
    const connected = others.flatMap(({ memberId }) => transport.connectedAt(memberId) ?? []);
    if (connected.length < others.length) this.#respondersAt.clear();
    const connectedAddresses = new Set(connected.map(comparableAddress));
    const memberIds = new Set([selfId, ...members.map(({ memberId }) => memberId)]);
    const addresses = members.map((one) => one.address);
    const current = new Set([...peers, ...others.map((one) => one.address)]);
    for (const address of new Set([...current, ...formerAddresses])) {
      // The address of a removed member is probed again, because a process with an empty disk may
      // start there.
      const isFound = this.#respondersAt.get(address)?.every((id) => memberIds.has(id)) === true;
      if (isFound || connectedAddresses.has(comparableAddress(address))) continue;
      this.#probe(address, current.has(address) ? addresses : undefined).catch(this.#deps.onFatal);
    }
  }

  async #probe(searched: string, addresses: readonly string[] | undefined): Promise<void> {
    const { clusterUuid, probe } = this.#deps;
    const notice =
      addresses === undefined ? { isFormerAddress: true } : { cluster: { clusterUuid, addresses } };
    const found = (await probe.probe(searched, notice)) ?? [];
    if (this.#isClosed) return;
    const ofThisCluster = found.filter(
      ({ response }) => response.bootstrapRecord?.clusterUuid === clusterUuid,
    );
    for (const one of ofThisCluster) this.#onMember(one);
    // Later searches may skip this address only if all hosts that responded under its name belong
    // to this cluster.
    if (ofThisCluster.length === 0 || ofThisCluster.length < found.length) return;
    this.#respondersAt.set(
      searched,
      ofThisCluster.map(({ response }) => response.memberId),
    );
  }

  #onMember({ address, response: { memberId, nodeId } }: Found): void {
    const { selfId, transport } = this.#deps;
    if (memberId !== selfId && transport.connectedAt(memberId) === undefined) {
      transport.onFound({ memberId, nodeId, address });
    }
  }
}

interface AddressUpdaterDeps extends Omit<
  MemberFinderDeps,
  "formerAddresses" | "known" | "transport"
> {
  readonly transport: Pick<Transport, "connectedAt" | "factsOf">;
  /** Returns the members if this member is the leader, and undefined otherwise. */
  readonly led: () => Directory | undefined;
  readonly change: (request: MemberRequest) => Promise<AdministerResult>;
}

/**
 * Records the new address of a member that has moved, while this member leads. A recorded address
 * that still works is kept, unless it is a loopback address.
 */
export class AddressUpdater {
  readonly #deps: AddressUpdaterDeps;
  /**
   * For each member, the last address mismatch (`#mismatchOf`) for which the probes found no
   * address to record, so that the same mismatch is not probed again.
   */
  readonly #harmless = new Map<MemberId, string>();
  #timer: TimerHandle | undefined;
  #isClosed = false;

  constructor(deps: AddressUpdaterDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = this.#deps.clock.after(addressCheckIntervalMs, () => {
      this.#check()
        .then(() => {
          if (!this.#isClosed) this.start();
        })
        .catch(this.#deps.onFatal);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const directory = this.#deps.led();
    if (directory === undefined) {
      this.#harmless.clear();
      return;
    }
    for (const record of directory.members) {
      const { memberId } = record;
      const mismatch = this.#mismatchOf(record);
      if (mismatch === undefined || this.#harmless.get(memberId) === mismatch) continue;
      const peerAddress = await this.#newAddressOf(record);
      if (this.#isClosed) return;
      if (peerAddress === undefined) this.#harmless.set(memberId, mismatch);
      // If the leader rejects this update because another change runs, the next check repeats it.
      else await this.#deps.change({ kind: "update", memberId, peerAddress, origin: "leader" });
    }
  }

  /**
   * If a member is connected at an address other than its recorded one, returns a key for this
   * mismatch: the recorded address, the connected one, and the one that the member reports.
   */
  #mismatchOf({ memberId, address }: MemberRecord): string | undefined {
    const { selfId, transport } = this.#deps;
    const reported = transport.factsOf(memberId)?.peerAddress ?? "";
    const reached = memberId === selfId ? reported : transport.connectedAt(memberId);
    if (reached === undefined || reached === "") return undefined;
    const isSame = comparableAddress(reached) === comparableAddress(address);
    return isSame ? undefined : `${address} ${reached} ${reported}`;
  }

  /**
   * Returns the first entry of `peers` at which the member responds, else the address that the
   * member reports if it responds there, or undefined to keep the recorded address.
   */
  async #newAddressOf({ memberId, address }: MemberRecord): Promise<string | undefined> {
    const { peers, transport } = this.#deps;
    const reported = transport.factsOf(memberId)?.peerAddress ?? "";
    // A recorded loopback address is replaced even if it works here: other hosts cannot use it.
    const isRecordedAsLoopback = isLoopback(address) && reported !== "" && !isLoopback(reported);
    const isAtRecordedAddress = await this.#isMemberAt(address, memberId);
    if (isAtRecordedAddress && !isRecordedAsLoopback) return undefined;
    for (const peer of peers) {
      if (isRecordedAsLoopback && isLoopback(peer)) continue;
      if (await this.#isMemberAt(peer, memberId)) return peer;
    }
    // If the recorded host name does not resolve, it is kept instead of being replaced by an IP
    // address: DNS may be down only briefly.
    if (isAtRecordedAddress === undefined || reported === "") return undefined;
    return (await this.#isMemberAt(reported, memberId)) ? reported : undefined;
  }

  /** True if the member responds at `address`, or undefined if the host name cannot be resolved. */
  async #isMemberAt(address: string, memberId: MemberId): Promise<boolean | undefined> {
    const found = await this.#deps.probe.probe(address);
    return found?.some(
      ({ response }) =>
        response.memberId === memberId &&
        response.bootstrapRecord?.clusterUuid === this.#deps.clusterUuid,
    );
  }
}

interface AddressProbeDeps {
  readonly transport: Pick<Transport, "probe">;
  readonly clock: Clock;
  readonly resolveHost?: ((name: string) => Promise<readonly string[]>) | undefined;
}

interface Found {
  readonly address: string;
  readonly response: PeerProbeResponse;
}

/**
 * Probes every host that a name resolves to, because some of them may be wrong. While DNS is
 * unavailable, it uses the last resolved addresses.
 */
export class AddressProbe {
  readonly #deps: AddressProbeDeps;
  readonly #lastHosts = new Map<string, readonly string[]>();
  readonly #resolving = new Map<string, Promise<void>>();

  constructor(deps: AddressProbeDeps) {
    this.#deps = deps;
  }

  /**
   * Returns all members that respond at an address, or undefined if its name was never resolved.
   */
  async probe(address: string, notice?: ProbeNotice): Promise<readonly Found[] | undefined> {
    const { host, port } = splitAddress(address);
    const hosts = await this.#hostsOf(host);
    if (hosts === undefined) return undefined;
    const probes = hosts.map(async (one): Promise<Found[]> => {
      const exact = hostPortText({ host: one, port });
      const probing = this.#deps.transport.probe(exact, memberProbeTimeoutMs, notice);
      return probing.then(
        (response) => [{ address: exact, response }],
        () => [],
      );
    });
    return (await Promise.all(probes)).flat();
  }

  async #hostsOf(name: string): Promise<readonly string[] | undefined> {
    const { resolveHost, clock } = this.#deps;
    if (isIP(name) !== 0 || resolveHost === undefined) return [name];
    const resolving = this.#resolving.get(name) ?? this.#resolve(name, resolveHost);
    await new Promise<void>((resolve) => {
      const timer = clock.after(nameLookupPatienceMs, resolve);
      const end = (): void => {
        timer.cancel();
        resolve();
      };
      resolving.then(end, end);
    });
    return this.#lastHosts.get(name);
  }

  #resolve(name: string, resolveHost: (name: string) => Promise<readonly string[]>): Promise<void> {
    const resolving = resolveHost(name)
      .then(
        (hosts) => {
          if (hosts.length > 0) this.#lastHosts.set(name, hosts);
        },
        () => undefined,
      )
      .finally(() => {
        this.#resolving.delete(name);
      });
    this.#resolving.set(name, resolving);
    return resolving;
  }
}

/** The options that the Raft masters of all modes have in common. */
import type { MemberOptions } from "../../src/master/cluster/raft-backend/member-options.js";
import type { SwarmConfig } from "./config.js";

export const dataDir = "/var/lib/quidditch/master";

type Tuning = Pick<
  SwarmConfig,
  | "tickMs"
  | "adaptsElectionTimeout"
  | "electionTimeoutTicks"
  | "appendEntriesCountMax"
  | "walSegmentBytes"
  | "snapshot"
>;

/** Addresses on the host with this number. A master starts on the host of its place. */
export function addressesAt(
  host: number,
): Pick<MemberOptions, "listenAddress" | "peerAddress" | "grpcAddress"> {
  const ip = `10.0.0.${String(host + 1)}`;
  return { listenAddress: `${ip}:9300`, peerAddress: `${ip}:9300`, grpcAddress: `${ip}:9301` };
}

/** Returns the options of a master that has no peers and waits to be added. */
export function memberOptionsAt(place: number, config: Tuning): MemberOptions {
  const { tickMs, electionTimeoutTicks, appendEntriesCountMax, walSegmentBytes, snapshot } = config;
  return {
    nodeId: `m${String(place)}`,
    ...addressesAt(place),
    join: true,
    dataDir,
    peers: [],
    clusterUuid: undefined,
    tickMs,
    electionTimeoutTicks,
    // The others behave like members of 0.6.
    adaptsElectionTimeout: config.adaptsElectionTimeout ?? (place + electionTimeoutTicks) % 7 !== 0,
    appendEntriesCountMax,
    walSegmentBytes,
    snapshot,
    // In half of the runs, most changes are hashed in several slices, and stored in several parts.
    sliceLength: appendEntriesCountMax <= 3 ? 600 : undefined,
    diskLowBytes: 2 * walSegmentBytes,
  };
}

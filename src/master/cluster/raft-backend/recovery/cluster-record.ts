/**
 * Reads and writes the cluster record (`BootstrapRecord`): the UUID and the initial members of the
 * cluster that a data directory belongs to. A starting member checks its configuration against this
 * record and against the applied list of members (`Directory`). The file also builds the errors
 * that end a removed or outdated member.
 */
import { exitCode, FatalError } from "../../../../common/base/errors.js";
import { areSameAddresses } from "../../../../common/base/host-port.js";
import type { Logger } from "../../../../common/base/log.js";
import type { Disk } from "../../../storage/disk.js";
import {
  readBootstrapRecord,
  writeBootstrapRecord,
  type Identity,
} from "../../../storage/data-directory.js";
import type { BootstrapRecord } from "../../../peers/types.js";
import { recordOf, type Directory } from "../../machine/member-directory.js";
import type { MemberOptions } from "../member-options.js";

export const addMembersHint: string =
  "start others with --join and add them (`quidditch-admin member add`)";

export function recordedCluster(disk: Disk, dataDir: string): BootstrapRecord | undefined {
  const recorded = readBootstrapRecord(disk, dataDir);
  if (recorded === undefined) return undefined;
  const { clusterUuid, members, featureVersion, incarnation, joinTerm } = recorded;
  return {
    clusterUuid,
    members,
    ...(featureVersion !== undefined && { featureVersion }),
    ...(incarnation !== undefined && { incarnation }),
    ...(joinTerm !== undefined && { joinTerm }),
  };
}

/**
 * Writes the cluster record, which must not exist yet. `hints` are the current addresses of the
 * members.
 */
export function recordCluster(
  disk: Disk,
  dataDir: string,
  bootstrapRecord: BootstrapRecord & { readonly logCreated?: boolean },
  hints?: readonly string[],
): void {
  const { clusterUuid, members, featureVersion, logCreated, incarnation, joinTerm } =
    bootstrapRecord;
  const record = { clusterUuid, hints, members, featureVersion, logCreated, incarnation, joinTerm };
  writeBootstrapRecord(disk, dataDir, record);
}

/**
 * @throws FatalError 79 if the data directory belongs to a cluster other than the configured one.
 */
export function refuseOtherCluster(configured: string | undefined, actual: string): void {
  if (configured === undefined || configured === actual) return;
  const text =
    `this data directory belongs to cluster ${actual}, but ${configured} is configured: ` +
    "correct cluster_uuid, or set another data_dir";
  throw new FatalError(exitCode.dataRefused, text);
}

/**
 * Logs harmless differences between the configuration and the applied list of members.
 *
 * @throws FatalError 78 if another member has the configured node ID.
 */
export function compareWithDirectory(
  directory: Directory,
  self: { readonly identity: Identity; readonly options: MemberOptions; readonly logger: Logger },
): void {
  const { identity, options, logger } = self;
  const { nodeId, peers, dataDir } = options;
  const { memberId, nodeId: recordedId } = identity;
  // A removed member runs until a peer rejects it, because its vote may still be needed.
  if (directory.removed.includes(memberId)) return;
  if (recordedId !== nodeId) {
    logger.warn(
      { event: "node-id-changed", recorded: recordedId, configured: nodeId },
      "the configured node ID differs from the one in the data directory",
    );
  }
  // Node IDs are not compared until this member has applied its own addition, because it may be
  // replacing a member with the same node ID.
  if (recordOf(directory, memberId) === undefined) return;
  const { members, membership } = directory;
  const { voters, learners, learnersNext } = membership;
  // Only members that stay count: a replaced member is still listed in `members` until the joint
  // configuration ends.
  const staying = [...voters, ...learners, ...learnersNext];
  const namesake = members.find(
    (other) =>
      other.nodeId === nodeId &&
      other.memberId !== memberId &&
      staying.includes(other.memberId) &&
      staying.includes(memberId),
  );
  const replacesNamesake = recordOf(directory, memberId)?.replaces === namesake?.memberId;
  if (namesake !== undefined && !replacesNamesake && namesake.replaces !== memberId) {
    const text =
      `the member at ${namesake.address} already has node ID ${nodeId}, and the data directory ` +
      `${dataDir} belongs to ${recordedId}: set another data directory, or the node ID that ` +
      "belongs to this one";
    throw new FatalError(exitCode.config, text);
  }
  const known = members.map((member) => member.address);
  if (peers.length === 0 || areSameAddresses(peers, known)) return;
  logger.warn(
    { event: "peers-differ", configured: peers, members: known.join(",") },
    members.length === 1 && peers.length > 1
      ? `this member already has its own cluster, which is not empty. For more members, ${addMembersHint}`
      : "the configured peers differ from the addresses in the log; both are used to find the members",
  );
}

export function outdatedError(nodeId: string, featureVersion: number): FatalError {
  const text =
    `the other members reject ${nodeId}, because this release supports feature versions up to ` +
    `${String(featureVersion)} and the cluster has a newer one: start this member with their release`;
  return new FatalError(exitCode.dataRefused, text, { featureVersion });
}

export function removedError(memberId: number, nodeId: string): FatalError {
  const text =
    `member ${nodeId} (id ${String(memberId)}) was removed from its cluster, and cannot return ` +
    "with this ID. To add it again, give it an empty data directory, start it with --join, and " +
    "run `quidditch-admin member add`";
  return new FatalError(exitCode.dataRefused, text, { memberId });
}

/** Founds the cluster of a master that has no peers. */
import { exitCode, FatalError } from "../../../../common/base/errors.js";
import type { BootstrapRecord } from "../../../peers/types.js";
import type { Identity } from "../../../storage/data-directory.js";
import type { MemberOptions, OpenDeps } from "../member-options.js";
import { addMembersHint, recordCluster } from "./cluster-record.js";

interface FounderDeps extends Pick<OpenDeps, "disk" | "logger" | "newClusterUuid" | "whyNotFound"> {
  readonly featureVersion: number;
}

/** @throws FatalError 78 if an earlier cluster with this name exists. */
export async function foundAlone(
  { memberId }: Identity,
  { nodeId, peerAddress, dataDir, clusterUuid }: MemberOptions,
  { disk, logger, newClusterUuid, featureVersion, whyNotFound }: FounderDeps,
): Promise<BootstrapRecord> {
  const why = whyNotFound && (await whyNotFound());
  if (why !== undefined) throw new FatalError(exitCode.config, why);
  const members = [{ memberId, nodeId, address: peerAddress }];
  const bootstrapRecord = { clusterUuid: clusterUuid ?? newClusterUuid(), members, featureVersion };
  recordCluster(disk, dataDir, bootstrapRecord);
  logger.warn(
    { event: "founded-alone", clusterUuid: bootstrapRecord.clusterUuid, dataDir },
    "no peers are configured, so this member has founded its own cluster. While it is empty, other " +
      `masters that list this member can replace it. For more members later, ${addMembersHint}`,
  );
  return bootstrapRecord;
}

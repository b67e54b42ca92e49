/**
 * Reports the progress of a rolling upgrade in responses. The feature version, which determines the
 * commands and rules that the cluster uses, can be raised once all members support a newer one.
 * `waitsFor` lists the members that prevent the raise. In each entry, `knows` is the newest version
 * that the member supports, or undefined if the member is not connected.
 */
import type { UpgradeView } from "../cluster/member.js";
import type { Upgrade } from "../../common/generated/quidditch/master/Upgrade.js";

export function toUpgrade({ featureVersion, newest, waitsFor }: UpgradeView): Upgrade {
  return {
    feature_version: featureVersion,
    newest_feature_version: newest,
    can_finish: canFinish({ featureVersion, newest, waitsFor }),
    waits_for: waitsFor.map(({ nodeId, knows }) => ({
      node_id: nodeId,
      ...(knows === undefined ? {} : { feature_version: knows }),
    })),
  };
}

export function canFinish({ featureVersion, newest, waitsFor }: UpgradeView): boolean {
  return newest > featureVersion && waitsFor.length === 0;
}

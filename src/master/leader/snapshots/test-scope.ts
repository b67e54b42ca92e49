/** Selects what a restore test reads. For the newest snapshot, that is all that `latest` needs. */
import type { ListedSnapshot } from "./leader-snapshots.js";
import {
  compareSnapshots,
  type IndexTip,
  isAnchor,
  isScheduled,
  restorableIndices,
  tipsOf,
} from "./stored-snapshots.js";

export interface TestScope {
  /** With `isTip`, the test also reads the log after the marks. */
  readonly indices: readonly (IndexTip & { readonly isTip: boolean })[];
  /** True for the newest scheduled snapshot of a policy. The test then reads the record, too. */
  readonly isNewest: boolean;
}

export function testScope(listed: readonly ListedSnapshot[], snapshot: ListedSnapshot): TestScope {
  const later = listed.filter(
    (one) => one.clusterUuid === snapshot.clusterUuid && compareSnapshots(one, snapshot) > 0,
  );
  const isNewest =
    isScheduled(snapshot) &&
    !later.some((one) => isScheduled(one) && one.policy === snapshot.policy);
  const tips = tipsOf(later);
  const own = restorableIndices(snapshot).map((index) => ({
    index,
    snapshot,
    isTip: isNewest || !tips.has(index.uuid),
  }));
  const chainsOf = ({ index }: IndexTip): string =>
    index.uuid + index.shards.map(({ chain }) => chain).join();
  const tested = new Set(own.map(chainsOf));
  const supplements = listed.filter((one) =>
    isAnchor(one) ? one.anchorOwners?.includes(snapshot.id) : one.isExtra && later.includes(one),
  );
  const added = isNewest ? [...tipsOf(supplements).values()] : [];
  const others = added
    .filter((tip) => !tested.has(chainsOf(tip)))
    .map((tip) => ({ ...tip, isTip: true }));
  return { indices: [...own, ...others], isNewest };
}

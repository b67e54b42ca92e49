/**
 * Records which copies of restorable deleted indices their nodes have lost, for example with their
 * disk. So every master can say whether a restore would be complete.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { completeHolders } from "../../placement/explain/last-copies.js";
import { shardKey } from "../../placement/view/cluster-view.js";
import { missingOn, type Tombstone } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { HeldShards } from "../health/held-shards.js";
import { limits } from "../limits.js";
import type { NodeTracker } from "../health/node-tracker.js";
import type { Session } from "../session.js";
import { fits } from "../requests/keep-or-delete.js";

export type MissingDeletedCopiesDeps = Pick<Session, "view" | "trackers" | "proposer" | "epoch">;

export class MissingDeletedCopies {
  readonly #deps: MissingDeletedCopiesDeps;
  /** Time of the last report of each node that agreed with the state. */
  readonly #checkedAtMs = new WeakMap<NodeTracker, number>();
  #proposedCount = 0;

  constructor(deps: MissingDeletedCopiesDeps) {
    this.#deps = deps;
  }

  /** Checks the nodes with a new report, until a number of deleted indices is reached. */
  run(): void {
    const { view, trackers } = this.#deps;
    if (this.#proposedCount > 0 || view.state.tombstones.size === 0) return;
    if (!isEnabled(view.state, "absences")) return;
    const checkedAtMs = (tracker: NodeTracker): number => this.#checkedAtMs.get(tracker) ?? -1;
    const due = [...trackers.values()]
      .filter((tracker) => tracker.ready && tracker.heldAtMs > checkedAtMs(tracker))
      .sort((a, b) => checkedAtMs(a) - checkedAtMs(b));
    let leftCount = limits.deletedChecksCountMax;
    for (const tracker of due) {
      leftCount -= this.#check(tracker);
      if (leftCount <= 0 || this.#proposedCount > 0) return;
    }
  }

  /** Returns the number of checked indices. */
  #check(tracker: NodeTracker): number {
    const { view, proposer, epoch } = this.#deps;
    const { nodeId, held, heldAtMs } = tracker;
    const uuids = [...view.load(nodeId).deleted.values()].flatMap((some) => [...some]);
    for (const indexUuid of uuids) {
      const tombstone = view.state.tombstones.get(indexUuid);
      if (tombstone === undefined || held === undefined) continue;
      const shards = missingShards(tombstone, nodeId, held);
      if (shards.join() === missingOn(tombstone, nodeId).join()) continue;
      const { deletedAtMs } = tombstone;
      this.#proposedCount += 1;
      const missing = { nodeId, indexUuid, deletedAtMs, shards };
      proposer.submit({ kind: "shard.missing", epoch, ...missing }, () => {
        this.#proposedCount -= 1;
      });
      if (this.#proposedCount >= limits.purgeIndicesCountMax) break;
    }
    if (this.#proposedCount === 0) this.#checkedAtMs.set(tracker, heldAtMs);
    return uuids.length;
  }
}

function missingShards(tombstone: Tombstone, nodeId: string, held: HeldShards): number[] {
  const { kept, holders, indexName, indexUuid } = tombstone;
  const known = missingOn(tombstone, nodeId);
  const shards = (ownValue(holders, nodeId) ?? []).filter((number) => {
    const shard = kept?.shards[number];
    if (shard === undefined || !completeHolders(shard).includes(nodeId)) return false;
    if (held.requestedAtVersion < shard.version) return known.includes(number);
    const entries = held.of(shardKey(indexName, number));
    return !entries.some((entry) => fits(entry.indexUuid, indexUuid) && entry.failure === "");
  });
  return shards.sort((a, b) => a - b);
}

/** Members of two releases apply the same log, so `apply` must treat the same settings alike. */
import { expect, it } from "vitest";
import {
  clusterSettingProblem,
  indexSettingProblem,
} from "../../../../src/master/state/settings/allocation-settings.js";
import { isProtectiveKey } from "../../../../src/master/state/settings/protections.js";
import { rows } from "../../../../src/master/state/settings/setting-names.js";
import { validatedSettings } from "../../../../src/common/model/settings-table.js";

const advice =
  "`apply` treats a setting differently than the released versions, so the members of a " +
  "cluster would differ during an upgrade. Do not edit this list. Put a new row directly into " +
  "`clusterSettings` or `indexSettings` (src/common/model/settings-table.ts), where only requests are " +
  "checked. If `apply` must check it, make the check depend on a new feature (versions.ts).";

/** The last version whose rules are listed here. */
const featureVersion = 18;
const allocation = "cluster.routing.allocation";
const allocationEnable = "one of [all, primaries, new_primaries, none]";
const rebalanceEnable = "one of [all, primaries, replicas, none]";
const limit = "an integer of at least -1 (-1 means no limit)";
const count = "an integer of at least 0";
const flag = "[true] or [false]";
const watermark = "used space as [85%] or [0.85], or free space as [10gb]";

it("the Raft state machine validates settings exactly as earlier releases do", () => {
  const problems = [
    ...[...rows.cluster.keys()].map((key) => clusterSettingProblem(key, "?", featureVersion)),
    ...[...rows.index.keys()].map((key) => indexSettingProblem(key, "?", featureVersion)),
  ];
  const allowedByKey = {
    [`${allocation}.enable`]: allocationEnable,
    "cluster.routing.rebalance.enable": rebalanceEnable,
    [`${allocation}.allow_rebalance`]:
      "one of [always, indices_primaries_active, indices_all_active]",
    [`${allocation}.cluster_concurrent_rebalance`]: limit,
    [`${allocation}.cluster_concurrent_recoveries`]: limit,
    [`${allocation}.node_concurrent_recoveries`]: count,
    [`${allocation}.node_concurrent_incoming_recoveries`]: count,
    [`${allocation}.node_concurrent_outgoing_recoveries`]: count,
    [`${allocation}.node_initial_primaries_recoveries`]: "an integer of at least 1",
    [`${allocation}.same_shard.host`]: flag,
    [`${allocation}.total_shards_per_node`]: limit,
    [`${allocation}.disk.threshold_enabled`]: flag,
    [`${allocation}.disk.watermark.low`]: watermark,
    [`${allocation}.disk.watermark.high`]: watermark,
    [`${allocation}.disk.watermark.flood_stage`]: watermark,
    "index.routing.allocation.enable": allocationEnable,
    "index.routing.rebalance.enable": rebalanceEnable,
    "index.routing.allocation.total_shards_per_node": limit,
    "index.allocation.max_retries": count,
    "index.blocks.read_only_allow_delete": flag,
    "index.unassigned.node_left.delayed_timeout":
      "a time as [500ms], [60s], [5m], [2h] or [1d], up to 30d",
  };
  const expected = Object.entries(allowedByKey).map(
    ([key, allowed]) => `setting [${key}] does not take [?]; use ${allowed}`,
  );
  expect(problems.filter((text) => text !== undefined).sort(), advice).toEqual(expected.sort());
  // A list or a text accepts the value above, as `awareness.attributes` does.
  expect(Object.keys(validatedSettings), advice).toHaveLength(16);
});

it("the settings for cluster blocks and the shard limit keep their names across releases", () => {
  expect([...rows.cluster.keys()].filter(isProtectiveKey), advice).toEqual([
    "cluster.blocks.read_only",
    "cluster.blocks.read_only_allow_delete",
    "cluster.blocks.create_index",
    "cluster.max_shards_per_node",
  ]);
});

/** Seeds that cover a rare event, or that once found a bug. */
import { describe, expect, it } from "vitest";

import { drawConfig } from "./config.js";
import { modes } from "./modes.js";
import { drawRaftPlan } from "./plan.js";
import { simulateWith } from "./simulation.js";

describe("the simulator", () => {
  it.each(["move", "disaster"] as const)(
    "migrates the cluster state from Raft to Kubernetes storage and back (--mode %s)",
    async (name) => {
      const seen = new Set<string>();
      for (const seed of [1, 2, 3, 5, 6, 8]) {
        const { violation, counts } = await modes[name].simulate(seed, new Set());
        expect(violation).toBeUndefined();
        for (const event of counts.keys()) seen.add(event);
      }
      expect(seen).toContain("cluster moved to kubernetes");
      expect(seen).toContain("cluster moved to raft");
    },
  );

  it("covers Helm upgrades that change the masters' storage backend and count", async () => {
    const seen = new Set<string>();
    for (const seed of [1, 2, 3, 4]) {
      const { violation, counts } = await modes.chart.simulate(seed, new Set());
      expect(violation).toBeUndefined();
      for (const event of counts.keys()) seen.add(event);
    }
    for (const side of ["raft", "kubernetes"]) expect(seen).toContain(`cluster moved to ${side}`);
    for (const verb of ["adding", "removing"]) expect(seen).toContain(`Job: ${verb} the member`);
  });

  describe.each(["the devnode", "the library"])("with %s", (kind) => {
    it.each([
      ["creates a replica that is already marked as failed", 410126569],
      ["creates a replica whose allocation was cancelled", 424],
      ["creates a shard copy after the index was deleted", 435269507],
      ["acts on an outdated shard assignment after it has rejoined", 435269292],
    ])("passes a run in which a node %s (seed %i)", async (_, seed) => {
      const config = { ...drawConfig(seed), usesDevnode: kind === "the devnode" };
      const { violation } = await simulateWith(seed, config, drawRaftPlan(seed, config));
      expect(violation).toBeUndefined();
    });
  });

  it.each([
    ["a leader is re-elected between two health checks of the masters", "lost-masters", 51180654],
    [
      "a lagging master rebuilds the stored cluster state after an etcd restore",
      "disaster",
      142826166,
    ],
    ["a lagging master recreates a log that was deleted from Kubernetes", "disaster", 142826252],
    ["a master crashes while migrating the cluster state to Kubernetes", "move", 471230514],
    ["a rollback with `join` meets released and unknown volumes", "chart", 98661046],
    ["a Job ends between the Service and the StatefulSet", "chart", 442888195],
    ["the operator removes `join` without adding the masters", "chart", 442888332],
    ["an earlier move ends just after a Job has rejected the mode `auto`", "chart", 99031487],
    ["a master that was never added blocks the update of the pods", "chart", 138811164],
    ["a retired pod outlives its StatefulSet during a move back to Raft", "chart", 250139615],
    ["a leader with a slow disk is needed for each commit", "raft", 739885299],
    ["only a stopped node has the index that is adopted with a new name", "system", 676057531],
    ["two slots name a node that returns with an empty disk", "documents", 289959051],
    ["the first upgrade meets a single master that has stored nothing", "chart", 320067346],
    ["a node's clock is ahead while the repository has format 1", "snapshots", 81180975],
    ["another slot is free for the node of a lost replica", "raft", 901967858],
    ["an index without an alias gets its policy again after a rollover", "lifecycle", 319595020],
    ["a policy closes an index during a write, after its rollover", "lifecycle", 114203623],
    ["a rollout waits for a node that stores records and opens slowly", "system", 935888753],
    ["an index is adopted with a new name while its node opens it", "system", 131667525],
    ["an index is adopted while its node opens the copy with the record", "system", 269868046],
    ["the newest remaining copy has lost the source of its recovery", "documents", 483255159],
    ["the only record of a leader is from a clock that was ahead", "snapshots", 431093163],
    ["the snapshot that began a new chain is deleted", "snapshots", 87],
    ["masters are restored from before the first record", "snapshots", 163720584],
    ["a restored index has its first upload on a clock that is ahead", "snapshots", 163721015],
    ["a moment lies between the marks of a kept and of a new chain", "snapshots", 819633227],
    [
      "a shard with a missing primary and a lost replica gets fewer replicas",
      "documents",
      113285772,
    ],
    ["a clock is set back and then forwards before a gap", "snapshots", 408362490],
    ["dozens of writes to one document overlap", "snapshots", 553237343],
    ["a restore omits the write index of a stream", "snapshots", 556324455],
    ["the leader is ahead when a node uploads entries from the future", "snapshots", 556325103],
    ["a chain is replaced on a clock that is ahead", "snapshots", 408362626],
    ["a drained node keeps old files for a shard with one copy", "system", 888093201],
    ["a silent node has the last complete copy as a lost replica", "system", 888093253],
    ["a filled disk loses a copy before the warning of a loss", "system", 888093346],
    ["an operator confirms the deletions after a restore, as advised", "system", 888093498],
    ["an operator follows the advice soon after the only copy has hung", "documents", 1057253229],
    ["two clocks are ahead in turn while a chain is replaced", "snapshots", 309940767],
    ["a write meets a new primary, a rollover and a block", "lifecycle", 728481019],
    ["a guessed field changes an index just before its rollover", "lifecycle", 728481095],
    ["a node gets a new replica after the deletion of its copy has hung", "documents", 889301932],
    ["only an outdated copy knows the stopped node of a forced primary", "documents", 652272646],
    ["a move for balance ends a scroll before a drain begins", "documents", 5005],
    ["an excluded node keeps the most copies of other indices", "documents", 217],
    ["a node was busy, so that a new index does not move for balance", "documents", 51426337],
    ["a replica is removed just after its primary has stopped", "documents", 385147235],
    ["a node deletes a copy while it registers", "system", 542746675],
    ["the disk of a primary is erased right after an adoption", "documents", 889301995],
    ["a delayed write arrives in a folder that a sweep found empty", "snapshots", 786491428],
    ["two changes by query start within 3 ms", "snapshots", 12432105],
    ["dozens of calls for one document wait for a failover", "snapshots", 12432038],
    ["a backup has an index that will get disk format 2 with its first copy", "documents", 3156],
    ["an unmapped path has numbers in only one of two shards", "documents", 930930613],
    ["an adoption begins before a restarted node has registered", "documents", 41],
    ["an empty primary is forced on a full disk", "system", 887269311],
    ["a move follows a cancelled copy whose objects were deleted", "disaster", 477658109],
  ] as const)("passes a run in which %s (--mode %s --seed %i)", async (_, name, seed) => {
    expect((await modes[name].simulate(seed, new Set())).violation).toBeUndefined();
  });

  // 971: an empty disk meets only a member without spares. 983: members change on a full disk.
  it.each([971, 983])("passes a run in which masters are lost (seed %i)", async (seed) => {
    const { violation } = await modes["lost-masters"].simulate(seed, new Set());
    expect(violation).toBeUndefined();
  });
});

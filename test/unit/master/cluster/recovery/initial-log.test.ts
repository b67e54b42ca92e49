/** A member that begins with a state has a log that depends on the snapshot of that state. */
import { describe, expect, it } from "vitest";

import { emptyMachineState } from "../../../../../src/master/cluster/machine/machine-codec.js";
import { writeInitialLog } from "../../../../../src/master/cluster/raft-backend/recovery/revival.js";
import { dataPaths } from "../../../../../src/master/storage/data-directory.js";
import { openLog } from "../../../../../src/master/storage/wal/recovery.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";

describe("the log of a cluster that starts from a snapshot", () => {
  it("begins at the snapshot's log position", async () => {
    const disk = new MemoryDisk();
    const paths = dataPaths("/data");
    const identity = { memberId: 1, clusterUuid: "c" };
    const segmentBytes = 1024 * 1024;
    const state = { ...emptyMachineState([]), logIndex: 500, term: 7 };
    await writeInitialLog({ paths, state, ...identity }, { walSegmentBytes: segmentBytes }, disk);
    const place = { disk, directory: paths.wal, identity, segmentBytes };
    const { recovered } = openLog({ ...place, witnesses: [], snapshot: undefined });
    expect(recovered.floorLogIndex).toBe(500);
  });
});

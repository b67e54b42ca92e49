/** The positions that members can still compare keep their changed values in memory. */
import { expect, it } from "vitest";

import {
  StateHashes,
  weightOfChanges,
} from "../../../../../src/master/cluster/raft-backend/recovery/self-check.js";

it.each([
  {
    name: "a member keeps old state hashes as long as they cost little memory",
    entryBytes: 500,
    reportedLogIndex: 1,
  },
  {
    name: "a member drops old state hashes to save memory if its log entries are large",
    entryBytes: 500_000,
    reportedLogIndex: 100,
  },
])("$name", (one) => {
  const hashes = new StateHashes(1);
  for (let logIndex = 1; logIndex <= 100; logIndex += 1) {
    const changesCount = weightOfChanges(one.entryBytes, [{ kind: "settings" }]);
    hashes.onApplied(logIndex, { changesCount, read: () => "hash" });
  }
  expect(hashes.toReport(1).logIndex).toBe(one.reportedLogIndex);
});

/** The finding about the deletions that restored masters hold. */
import { expect, it } from "vitest";

import { initialState } from "../../../../../src/common/model/model.js";
import { parseAdminArguments } from "../../../../../src/cli/command-line/arguments.js";
import { heldDeletionFindings } from "../../../../../src/master/api/findings/held-deletion-findings.js";
import {
  holdEntry,
  heldDeletionsKey,
} from "../../../../../src/master/state/settings/held-deletions.js";

type Facts = Parameters<typeof heldDeletionFindings>[0];

const sinceMs = Date.UTC(2030, 0, 1);
const hourMs = 3_600_000;
const empty = { ...initialState(), settings: holdEntry(sinceMs) };

function findingsAfter(hours: number, state: object): ReturnType<typeof heldDeletionFindings> {
  const held = [{ policy: "logs", indexName: "logs-1" }];
  const facts = {
    state,
    nowMs: sinceMs + hours * hourMs,
    lifecycle: { heldDeletions: held },
    snapshots: { policies: [{ name: "daily", heldNames: ["a", "b"] }] },
  };
  return heldDeletionFindings(facts as unknown as Facts);
}

it("names each policy that deletes, what it would delete, and the end of the wait", () => {
  const policy = (name: string, kind: string): never =>
    ({ name, states: [{ actions: [{ kind }] }] }) as never;
  const daily = { name: "daily", isEnabled: true, deletion: {} } as never;
  const state = {
    ...empty,
    lifecyclePolicies: empty.lifecyclePolicies
      .set("logs", policy("logs", "delete"))
      .set("kept", policy("kept", "rollover")),
    snapshotPolicies: empty.snapshotPolicies.set("daily", daily),
  };
  const findings = findingsAfter(71, state);
  expect(findings).toMatchObject([
    {
      kind: "deletions_held",
      severity: "warning",
      text: expect.stringContaining("until 2030-01-04T00:00:00Z") as string,
      consequences: [
        "Lifecycle policy logs would delete 1 index now: logs-1",
        "Snapshot policy daily would delete 2 snapshots now: a and b",
      ],
    },
  ]);
  for (const line of findings.flatMap(({ commands }) => commands))
    expect(parseAdminArguments(line.split(" ")).kind).toBe("command");
  for (const text of ["1e20", "", "soon", "9".repeat(30)]) {
    const [finding] = findingsAfter(0, { ...state, settings: { [heldDeletionsKey]: text } });
    expect(finding?.text).toContain("until 2030-01-04T00:00:00Z");
  }
});

it("is absent if nothing is held, unless an adoption has stopped the snapshots", () => {
  expect(findingsAfter(0, empty)).toEqual([]);
  expect(findingsAfter(0, { ...empty, adopted: {} })).toMatchObject([
    { severity: "info", consequences: [expect.stringContaining("Snapshots have stopped")] },
  ]);
});

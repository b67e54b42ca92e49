/** The recoveries of a shard's copies, which for completed ones come from its history. */
import { expect, it, onTestFinished } from "vitest";

import {
  recoveriesOf,
  type Recovery,
} from "../../../../src/master/api/opensearch/responses/recoveries.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { HttpHarness } from "../../../support/api/http-harness.js";
import { indexCreate, nodeOffline } from "../../../support/state/commands.js";
import { situations } from "../../../support/state/shard-transitions.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function textOf({ isPrimary, isDone, type, source, target }: Recovery): string {
  const nodes = `${source?.id ?? ""}>${target.id}`;
  return [isPrimary ? "primary" : "replica", nodes, type, isDone ? "done" : "runs"].join(" ");
}

function recoveriesIn(situation: string, then: (cluster: StateFixture) => void): readonly string[] {
  const cluster = StateFixture.withNodes(5);
  situations[situation]?.(cluster);
  then(cluster);
  const { state } = cluster;
  const index = state.indices.get("logs");
  if (index === undefined) throw new Error("every situation has the index");
  return [...recoveriesOf(index, { state, stats: new Map() })].map(textOf);
}

const completeMove = (cluster: StateFixture): void => {
  cluster.start("logs", 2);
};

it.each([
  ["no recovery for a new, unassigned shard", "created", []],
  [
    "an EMPTY_STORE recovery for a new primary",
    "primary initializing",
    ["primary >n1 EMPTY_STORE runs"],
  ],
  [
    "a running PEER recovery for an initializing replica",
    "replica initializing",
    ["primary >n1 EMPTY_STORE done", "replica n1>n2 PEER runs"],
  ],
  [
    "the completed recoveries of a started shard",
    "started",
    ["primary >n1 EMPTY_STORE done", "replica n1>n2 PEER done"],
  ],
  [
    "a running PEER recovery for a relocating primary",
    "primary moving",
    [...["primary >n1 EMPTY_STORE done", "replica n1>n2 PEER done"], "primary n1>n3 PEER runs"],
  ],
  [
    "an EXISTING_STORE recovery for a primary that is allocated from a stale copy",
    "stale primary initializing",
    ["primary >n3 EXISTING_STORE runs"],
  ],
  [
    "an EMPTY_STORE recovery for a primary that is force-allocated as empty",
    "empty primary initializing",
    ["primary >n3 EMPTY_STORE runs"],
  ],
] as const)("the shard recovery list shows %s", (_case, situation, texts) => {
  expect(recoveriesIn(situation, () => undefined)).toEqual(texts);
});

it("a relocated primary or replica reports the primary's original node as its recovery source", () => {
  expect(recoveriesIn("primary moving", completeMove)).toEqual([
    "replica n3>n2 PEER done",
    "primary n1>n3 PEER done",
  ]);
  expect(recoveriesIn("replica moving", completeMove)).toEqual([
    "primary >n1 EMPTY_STORE done",
    "replica n1>n3 PEER done",
  ]);
});

it("the shard recovery list still shows a replica's original peer recovery after the replica becomes the primary", () => {
  const lose = (cluster: StateFixture): void => {
    cluster.ok(nodeOffline("n1"));
  };
  expect(recoveriesIn("started", lose)).toEqual(["primary n1>n2 PEER done"]);
});

it.each([
  ["swap roles", [1], ["replica >n1 EMPTY_STORE done", "primary n1>n2 PEER done"]],
  ["swap roles and swap back", [1, 0], ["primary >n1 EMPTY_STORE done", "replica n1>n2 PEER done"]],
])("a primary and its replica keep their recovery sources after they %s", (_case, slots, texts) => {
  const swap = (cluster: StateFixture): void => {
    for (const slot of slots)
      cluster.ok(cluster.assignCommand("logs", { action: "swapPrimary", slot }));
  };
  expect(recoveriesIn("started", swap)).toEqual(texts);
});

it.each([
  { reported: 350, shown: 350, percent: "50.0%" },
  { reported: 900, shown: 700, percent: "100.0%" },
])(
  "both recovery routes show $shown of 700 bytes if the target node reports $reported",
  async ({ reported, shown, percent }) => {
    const http = new HttpHarness();
    await http.start();
    onTestFinished(() => http.stop());
    const setup = new AllocationSetup(http.controlPlane);
    setup.commit(indexCreate("logs", { numberOfReplicas: 1 }));
    setup.startPrimary("logs");
    setup.assign("logs", 1, "n2");
    http.deps.leaderQueries.recoveredBytesByCopy.set("n2 logs/0", reported);

    const size = { total_in_bytes: 700, recovered_in_bytes: shown, percent };
    const { json } = await http.sendJson("GET /_recovery?active_only=true");
    expect(json).toMatchObject({ logs: { shards: [{ index: { size } }] } });
    const table = await http.sendJson("GET /_cat/recovery?active_only=true&format=json&h=b,br,bp");
    expect(table.json).toEqual([{ b: "700", br: String(shown), bp: percent }]);
  },
);

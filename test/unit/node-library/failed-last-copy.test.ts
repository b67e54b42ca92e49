/** A copy that a full disk has closed is still the last copy of its shard. */
import { expect, it } from "vitest";

import { serviceOf } from "../../support/cli/simulated-admin.js";
import { inBackground } from "../../support/cli/simulated-rollout.js";
import { ScriptedShard } from "../../support/node-library/scripted-shard.js";

type Event = "fails" | "is deleted" | "crashes" | "is erased";

const cases: readonly (readonly [readonly Event[], boolean])[] = [
  [["fails"], false],
  [["fails", "crashes"], false],
  [["fails", "is deleted"], false],
  [["fails", "is deleted", "crashes"], false],
  [["fails", "is erased"], true],
  [["fails", "is deleted", "is erased"], true],
  [["is erased", "crashes"], true],
];

it.each(cases)("if a drained node's only copy %j, is_empty is %s", async (events, isEmpty) => {
  const shard = await ScriptedShard.open(1);
  const { cluster, primary } = shard;
  const call = (method: string, request: object): Promise<object> => {
    const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
    return shard.resultOf(serviceOf(cluster)(method, request, caller));
  };
  const actions: Readonly<Record<Event, () => unknown>> = {
    fails: () => {
      primary.isDiskFull = true;
      const source = Buffer.from("x");
      inBackground(shard.documents.write("books", [{ action: "index", id: "a", source }]));
    },
    "is deleted": () => call("DeleteIndex", { index_name: "books" }),
    crashes: () => {
      primary.crash("process");
    },
    "is erased": () => {
      primary.crash("power");
      primary.files.wipe();
      primary.isDiskFull = false;
      shard.start(primary);
    },
  };
  await shard.fill(0, 1);
  await call("SetNodeIntent", { kind: "NODE_INTENT_KIND_DRAIN", owner: "eve", node_id: "n1" });
  // The node opens a failed copy again after 10 s, which is later than the last event.
  for (const event of events) {
    await actions[event]();
    await cluster.clock.advance(3000);
  }
  expect(await call("ListNodeIntents", {})).toMatchObject({
    intents: [{ progress: { is_empty: isEmpty } }],
  });
});

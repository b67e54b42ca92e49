import { describe, expect, it } from "vitest";
import { decideEnable } from "../../../../../src/master/placement/rules/copy.js";
import {
  copyQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const ofCluster = "cluster.routing.allocation.enable";
const ofIndex = "index.routing.allocation.enable";

/** Copies asked about: a new primary, a lost one, one that could move, and a replica. */
function answers(clusterValue: string | null, indexValue?: string): string[] {
  const cluster = StateFixture.withNodes(2);
  configure(cluster, clusterValue === null ? {} : { [ofCluster]: clusterValue });
  const custom: Record<string, string> = {};
  if (indexValue !== undefined) custom[ofIndex] = indexValue;
  for (const name of ["new", "lost", "logs"]) {
    createIndex(cluster, name, { numberOfReplicas: 1, custom });
  }
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  cluster.assign("lost", 0, "n2");
  cluster.start("lost", 0);
  cluster.ok(nodeOffline("n2"));
  const asked = [{ name: "new" }, { name: "lost" }, { name: "logs" }, { name: "logs", slot: 1 }];
  return asked.map((about) => decisionText(decideEnable(copyQuestion(cluster, about))));
}

function no(what: string, value: string, setting = ofCluster): string {
  return `no allocation_disabled: ${what} [${setting}=${value}] (${setting})`;
}

const replicas = no("replicas are not placed", "primaries");
const onlyNew = no("only primaries of new shards are placed", "new_primaries");
const nothing = no("no copies are placed", "none");
const yes = "yes";

describe("the setting allocation.enable", () => {
  it.each([
    ["allows all copies by default", null, [yes, yes, yes, yes]],
    ["allows all copies if set to all", "all", [yes, yes, yes, yes]],
    ["rejects replicas if set to primaries", "primaries", [yes, yes, yes, replicas]],
    [
      "allows only new primaries if set to new_primaries",
      "new_primaries",
      [yes, onlyNew, onlyNew, onlyNew],
    ],
    ["rejects all copies if set to none", "none", [nothing, nothing, nothing, nothing]],
  ])("%s", (_, value, expected) => {
    expect(answers(value)).toEqual(expected);
  });

  it("uses the index's value over the cluster's, whether stricter or looser", () => {
    expect(answers("none", "all")).toEqual([yes, yes, yes, yes]);
    const own = no("replicas are not placed", "primaries", ofIndex);
    expect(answers("all", "primaries")).toEqual([yes, yes, yes, own]);
    expect(answers("none", "none")[0]).toBe(no("no copies are placed", "none", ofIndex));
  });
});

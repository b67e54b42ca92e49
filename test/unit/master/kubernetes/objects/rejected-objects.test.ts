/** QuidditchIndex objects that are rejected for a reason that goes away later. */
import { beforeEach, describe, expect, it } from "vitest";
import type { Command } from "../../../../../src/master/state/commands.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
});

function proposalsCount(): number {
  return kubectl.leader.plane.appliedCommands.length;
}

const template = {
  kind: "template.set",
  template: "index",
  name: "events",
  mustBeNew: true,
  body: JSON.stringify({ data_stream: {}, index_patterns: ["products"] }),
} as const;

const upgrade = { kind: "cluster.upgrade", featureVersion: featureVersionMax } as const;

interface Case {
  readonly event: string;
  readonly reason: RegExp;
  /** Commands that create the reason. */
  readonly before?: readonly Command[];
  /** The command that removes it. */
  readonly remedy: Command;
  readonly spec?: object;
}

describe("an initially rejected QuidditchIndex resource", () => {
  it.each<Case>([
    {
      event: "a conflicting alias is removed",
      reason: /is an alias of index \[logs\]/,
      before: [upgrade, indexCreate("logs", {}, { aliases: { products: "" } })],
      remedy: {
        kind: "index.aliases",
        actions: [{ action: "remove", indexName: "logs", alias: "products", mustExist: true }],
      },
    },
    {
      event: "a conflicting index template is deleted",
      reason: /data streams only/,
      before: [upgrade, template],
      remedy: { kind: "template.delete", template: "index", names: ["events"] },
    },
    {
      event: "a cluster upgrade enables a setting that it uses",
      reason: /run `quidditch-admin upgrade finish`/,
      remedy: upgrade,
      spec: { settings: { "index.routing.allocation.exclude._host_ip": "10.9.9.9" } },
    },
  ])("is applied within seconds after $event", async ({ reason, before = [], remedy, spec }) => {
    for (const command of before) await kubectl.leader.propose(command);
    kubectl.create("products", { shards: 1, ...spec });
    await kubectl.pass(2_000);
    expect(kubectl.status("products").message).toMatch(reason);
    // A change that does not help: nothing is proposed, and the status stays.
    const count = proposalsCount();
    await kubectl.leader.propose(indexCreate("other"));
    await kubectl.pass(10_000);
    expect(kubectl.status("products").message).toMatch(reason);
    const names = kubectl.leader.plane.appliedCommands
      .slice(count)
      .filter((command) => "name" in command && command.name === "products");
    expect(names).toEqual([]);
    await kubectl.leader.propose(remedy);
    await kubectl.pass(3_000);
    expect(kubectl.status("products")).toMatchObject({ state: "ACTIVE", message: "" });
  });

  it.each(["Retain", "Delete"])(
    "is applied once a competing resource with deletionPolicy %s is deleted",
    async (deletionPolicy) => {
      kubectl.create("team-a", { index: "shared", shards: 1, replicas: 1, deletionPolicy });
      await kubectl.pass(3_000);
      kubectl.create("team-b", { index: "shared", shards: 1, replicas: 0 });
      await kubectl.pass(2_000);
      expect(kubectl.status("team-b").message).toMatch(/already has the object team-a/);
      // Each change of the index repeats the check of both objects.
      const patch = { numberOfReplicas: 0 };
      await kubectl.leader.propose({ kind: "index.settings", name: "shared", patch });
      await kubectl.pass(70_000);
      const { uuid } = kubectl.leader.plane.fixture.index("shared");
      kubectl.delete("team-a");
      await kubectl.pass(3_000);
      expect(kubectl.names()).toEqual(["team-b"]);
      expect(kubectl.status("team-b")).toMatchObject({ state: "ACTIVE", replicas: 0 });
      const isSame = kubectl.leader.plane.fixture.index("shared").uuid === uuid;
      expect(isSame).toBe(deletionPolicy === "Retain");
      const count = proposalsCount();
      await kubectl.changeLeader();
      await kubectl.pass(5_000);
      expect(kubectl.leader.plane.appliedCommands.slice(count).map(({ kind }) => kind)).toEqual([]);
    },
  );
});

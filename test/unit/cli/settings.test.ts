/** Each setting from an operator takes effect, or is rejected with an alternative. */
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { FatalError } from "../../../src/common/base/errors.js";
import { isWriteBlocked } from "../../../src/master/leader/requests/shard-reconciler.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let terminal: RecordedTerminal;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  terminal = new RecordedTerminal();
  await harness.start();
  onTestFinished(() => harness.stop());
  scene.registerNodes("n1", "n2");
  scene.createStartedIndex("logs", ["n1"]);
});

/** Runs a command line and returns its output, with warnings last. */
async function run(line: string): Promise<string> {
  const endpoint = `127.0.0.1:${String(harness.port)}`;
  terminal.stdout.length = 0;
  terminal.stderr.length = 0;
  const args = [...line.split(" "), "--endpoint", endpoint];
  await runAdminCommand(args, { clock: VirtualClock.skippingWaits(), terminal });
  return [...terminal.stdout, ...terminal.stderr].join("\n");
}

async function refusal(line: string): Promise<string> {
  const thrown: unknown = await run(line).catch((reason: unknown) => reason);
  if (thrown instanceof FatalError && thrown.exit === 1) return thrown.message;
  throw new Error(`'${line}' was not refused: ${String(thrown)}`);
}

function logs(): IndexRecord {
  const index = harness.controlPlane.state.indices.get("logs");
  if (index === undefined) throw new Error("the index is there");
  return index;
}

describe("the index settings command", () => {
  it("accepts a setting name without the 'index.' prefix", async () => {
    await run("index settings logs number_of_replicas=1 refresh_interval=5s");
    expect(logs().settings).toMatchObject({
      numberOfReplicas: 1,
      refreshInterval: "5s",
      custom: {},
    });
  });

  it("rejects a misspelled setting, and suggests the correct name", async () => {
    const text = await refusal("index settings logs index.number_of_replica=1");
    expect(text).toContain("the nearest known name is [index.number_of_replicas]");
    expect(await refusal("index settings logs number_of_shard=1")).toContain("number_of_shards]");
    expect(logs().settings.custom).toEqual({});
  });

  it("rejects a change of number_of_shards after the index was created", async () => {
    const text = await refusal("index settings logs index.number_of_shards=4");
    expect(text).toContain("[index.number_of_shards] is fixed when an index is created");
    expect(logs().settings).toMatchObject({ numberOfShards: 1, custom: {} });
    await run("index settings logs index.number_of_shards=1");
  });

  it("accepts only true or false, in upper or lower case, for a boolean setting", async () => {
    await run("index settings logs index.blocks.write=True");
    expect(logs().settings.custom).toEqual({ "index.blocks.write": "true" });
    expect(isWriteBlocked(logs())).toBe(true);
    const text = await refusal("index settings logs index.blocks.write=maybe");
    expect(text).toContain("does not take [maybe]; use [true] or [false]");
  });

  it("can reset a setting that an older release stored without validating it", async () => {
    const custom = {
      "index.number_of_shards": "4",
      number_of_replicas: "3",
      "index.blocks.writ": "true",
    };
    scene.commit({ kind: "index.settings", name: "logs", patch: { custom } });
    const shown = await run("index settings logs");
    expect(shown).toMatch(/^index.number_of_shards \(not used by masters\) +4$/m);
    await run("index settings logs index.number_of_shards= number_of_replicas= index.blocks.writ=");
    expect(logs().settings).toMatchObject({ numberOfShards: 1, numberOfReplicas: 0, custom: {} });
    scene.commit({ kind: "index.settings", name: "logs", patch: { custom } });
    await run("index settings logs number_of_replicas=1");
    expect(logs().settings.numberOfReplicas).toBe(1);
    expect(logs().settings.custom["number_of_replicas"]).toBeUndefined();
  });

  it("stores a user-defined setting with a warning that it has no effect", async () => {
    const text = await run("index settings logs team=search");
    expect(text).toContain("warning: [team] has no effect here");
    expect(logs().settings.custom).toEqual({ team: "search" });
  });

  it("warns if an allocation filter matches no data node", async () => {
    const text = await run("index settings logs index.routing.allocation.require.zone=moon");
    expect(text).toContain("warning: no data node can take copies of [logs]: node [n1]");
  });
});

describe("the cluster settings command", () => {
  it("rejects a misspelled setting, and suggests the correct name", async () => {
    const text = await refusal("settings set cluster.routing.alocation.enable=none");
    expect(text).toContain("the nearest known name is [cluster.routing.allocation.enable]");
    const other = await refusal("settings set index.number_of_replicas=1");
    expect(other).toContain("is a setting of an index");
    expect(harness.controlPlane.state.settings).toEqual({});
  });

  it("lets an operator unset a misspelled setting that an older release had accepted", async () => {
    const key = "cluster.routing.alocation.enable";
    scene.commit({ kind: "cluster.settings", changes: { [key]: "none" } });
    expect(await run("settings get cluster.routing.al")).toContain(`${key} (not used by masters)`);
    await run(`settings unset ${key}`);
    expect(harness.controlPlane.state.settings).toEqual({});
    expect(await refusal(`settings unset ${key}`)).toContain("nearest known name");
  });

  it("warns if a new setting prevents some nodes from holding any shard", async () => {
    const text = await run("settings set cluster.routing.allocation.awareness.attributes=rack");
    expect(text).toContain("warning: no copies are allowed on n1, n2: n1 has no label");
    const again = await run("settings set cluster.routing.allocation.enable=all");
    expect(again).not.toContain("warning");
  });
});

describe("an address-based allocation filter", () => {
  const key = "index.routing.allocation.exclude._host_ip";

  it("is rejected until the rolling upgrade is finished", async () => {
    const text = await refusal(`index settings logs ${key}=10.0.0.1`);
    expect(text).toContain(`setting [${key}] needs feature version 6, and the cluster has 1`);
    expect(text).toContain("quidditch-admin upgrade finish");
  });

  it.each(["_ip", "_host_ip", "_publish_ip", "_host"])(
    "compares its %s value with each node's address",
    async (attribute) => {
      scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      const prefix = "index.routing.allocation.require";
      const text = await run(`index settings logs ${prefix}.${attribute}=10.0.0.*`);
      expect(text).not.toContain("warning");
      const other = await run(`index settings logs ${prefix}.${attribute}=10.9.9.9`);
      expect(other).toContain("no data node can take copies");
    },
  );
});

describe("the 'plan' command, which previews shard moves", () => {
  it("lists the setting changes and node drains that the plan includes", async () => {
    const key = "cluster.routing.allocation.enable";
    const shown = await run(`plan --set ${key}=none --drain n2 --set-index logs:blocks.write=TRUE`);
    const changes = [
      `  ${key}: its default -> none; to cancel: quidditch-admin settings unset ${key}`,
      "  index logs: index.blocks.write: its default -> true; " +
        "to cancel: quidditch-admin index settings logs index.blocks.write=",
      "  drain n2; to cancel: quidditch-admin node undrain n2",
    ].join("\n");
    expect(shown).toContain(
      `The plan also makes these changes, until you cancel them:\n${changes}`,
    );
    const [, id = ""] = /plan apply ([0-9a-f]+)$/m.exec(shown) ?? [];
    const applied = await run(`plan apply ${id}`);
    expect(applied).toBe(
      `plan ${id}: no steps are needed\n\nThe plan also made these changes, until you cancel them:\n${changes}`,
    );
    expect(harness.controlPlane.state.settings).toEqual({ [key]: "none" });
  });
});

it("settings history shortens a long value in the table, but not in JSON", async () => {
  scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  const value = "x".repeat(500);
  await run(`settings set cluster.metadata.note=${value}`);
  await run("settings unset cluster.metadata.note");
  const table = await run("settings history");
  expect(table.match(/ x{57}\.{3} /g)).toHaveLength(2);
  expect(await run("settings history --json")).toContain(value);
});

it.each([
  ["cluster.routing.allocation.enable", "its default", undefined, "all"],
  ["cluster.routing.allocation.enable", "its previous value", "primaries", "primaries"],
  ["cluster.metadata.note", "being unset", undefined, "unset"],
])(
  "'settings get' shows that the expiring setting %s will revert to %s",
  async (key, _outcome, before, shown) => {
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    if (before !== undefined) await run(`settings set ${key}=${before}`);
    expect(await run("settings get")).not.toContain("expiry");
    await run(`settings set ${key}=none --expires 2h`);
    expect(await run(`settings get ${key}`)).toContain(`\nafter its expiry, ${key} is ${shown}`);
  },
);

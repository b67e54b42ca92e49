/** `events` against a real server: what it prints, and when it ends. */
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import type { ClusterSettingsUpdate } from "../../../src/master/state/commands/settings.js";
import type { TemplateSet } from "../../../src/master/state/commands/templates.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import {
  aliasAdd,
  aliasRemove,
  indexAliases,
  indexCreate,
  nodeRegister,
} from "../../support/state/commands.js";

let harness: GrpcHarness;
let scene: AllocationSetup;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  await harness.start();
  onTestFinished(() => harness.stop());
});

/** Runs the command; `onLine` sees the terminal after each line. */
async function events(flags: string, terminal = new RecordedTerminal()): Promise<RecordedTerminal> {
  const line = `events --endpoint 127.0.0.1:${String(harness.port)} ${flags}`;
  await runAdminCommand(line.trim().split(" "), { clock: systemClock, terminal });
  return terminal;
}

describe("the events command", () => {
  it("prints one line for each past change of the cluster state", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    const { stdout } = await events("");
    const text = stdout.join("\n");
    expect(text).toMatch(/^\d+ {2}node n1 joined at /m);
    expect(text).toMatch(/^\d+ {2}index logs created with 1 shard and 0 replicas$/m);
    expect(text).toMatch(/^\d+ {2}shard \[logs\]\[0\]: primary started on n1$/m);
  });

  it("prints only the changes after the cluster state version given with --since", async () => {
    scene.registerNodes("n1");
    const { version } = harness.controlPlane.state;
    scene.registerNodes("n2");
    const { stdout } = await events(`--since ${String(version)}`);
    expect(stdout.join("\n")).toContain("node n2 joined");
    expect(stdout.join("\n")).not.toContain("node n1 joined");
  });

  it("adds a notice if the master has discarded the oldest events", async () => {
    const { controlPlane } = harness;
    scene.registerNodes(...Array.from({ length: 30 }, (_, at) => `n${String(at)}`));
    for (const forgottenCount of [1, 17, 29]) {
      controlPlane.historyStartVersion = controlPlane.state.version - 30 + forgottenCount;
      for (const flags of ["", "--since 1"]) {
        const { stdout, stderr } = await events(flags);
        expect(stdout).toHaveLength(30 - forgottenCount);
        expect(stdout[0]).toContain(`node n${String(forgottenCount)} joined`);
        const version = String(controlPlane.historyStartVersion);
        expect(stderr).toEqual([`events up to version ${version} are no longer available`]);
      }
    }
  });

  it("prints one JSON document per line with --json", async () => {
    scene.registerNodes("n1");
    const { stdout } = await events("--json");
    const documents = stdout.map((line) => JSON.parse(line) as { type: string });
    expect(documents.map(({ type }) => type)).toContain("node_joined");
  });

  it("shows the old and new value of each change, except for secrets", async () => {
    const { controlPlane } = harness;
    scene.registerNodes("n1");
    scene.commit(
      { kind: "cluster.upgrade", featureVersion: featureVersionMax },
      indexCreate("logs"),
    );
    const { version } = controlPlane.state;
    const enable = "cluster.routing.allocation.enable";
    const long = "x".repeat(1_000);
    const set = (changes: ClusterSettingsUpdate["changes"]): ClusterSettingsUpdate => {
      return { kind: "cluster.settings", changes };
    };
    const template = (replicas: number): TemplateSet => ({
      ...({ kind: "template.set", template: "index", name: "t", mustBeNew: false } as const),
      body: `{"index_patterns":["a*"],"template":{"settings":{"number_of_replicas":${String(replicas)}}}}`,
    });
    scene.commit(
      set({ [enable]: "none", "s3.client.secret_key": "abc", "cluster.note": long }),
      set({ [enable]: null, "s3.client.secret_key": "def" }),
      { kind: "index.settings", name: "logs", patch: { numberOfReplicas: 2 } },
      indexAliases(aliasAdd("logs", "current")),
      indexAliases(aliasRemove("logs", "current")),
      { kind: "index.state", name: "logs", state: "closed" },
      nodeRegister("n1", {
        attributes: { ...nodeRegister("n1").attributes, labels: { zone: "b" }, version: "9.9" },
      }),
      template(1),
      template(3),
      { kind: "template.delete", template: "index", names: ["t"] },
    );
    const { stdout } = await events(`--since ${String(version)}`);
    const lines = stdout
      .map((line) => line.replace(/^\d+ {2}/, ""))
      .filter((line) => !line.startsWith("shard "));
    expect(lines).toEqual([
      `cluster.note: - -> ${"x".repeat(100)}…`,
      `${enable}: all -> none`,
      "s3.client.secret_key: - -> (not shown)",
      `${enable}: none -> all`,
      "s3.client.secret_key: (not shown) -> (not shown)",
      "index logs: index.number_of_replicas: 0 -> 2",
      "index logs: alias current: - -> all documents",
      "index logs: alias current: all documents -> -",
      "index logs: state: open -> closed",
      "node n1: label zone: a -> b",
      "node n1: registrations: 1 -> 2",
      "node n1: version: 1.0.0 -> 9.9",
      "index template t created",
      "index template t: template.settings.number_of_replicas: 1 -> 3",
      "index template t deleted",
    ]);
    const json = await events(`--since ${String(version)} --json`);
    expect(json.stdout.join("\n")).toContain('"differences":["index template t created"]');
  });

  it("prints new events with --follow", async () => {
    const terminal = new RecordedTerminal();
    const ended = events("--follow --timeout 2s", terminal);
    while (!terminal.stdout.join("\n").includes("node n7 joined")) {
      scene.registerNodes("n7");
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await ended;
    expect(terminal.stderr).toEqual([]);
  });
});

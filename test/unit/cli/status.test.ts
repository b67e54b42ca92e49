/** Tests the output and exit status of `status` against a real server. */
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../../src/common/base/errors.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { runStatus } from "../../support/cli/run-status.js";
import { freePorts } from "../../support/processes.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { healthySelfCheck } from "../../support/api/healthy-self-check.js";
import { intentSet } from "../../support/state/commands.js";

let admin: FakeMemberAdmin;
let harness: GrpcHarness;
let scene: AllocationSetup;

beforeEach(async () => {
  admin = new FakeMemberAdmin();
  // Only the harness is reachable.
  for (const memberId of [101, 102, 103]) admin.edit(memberId, { grpcAddress: "" });
  admin.edit(103, { lastContactMs: 900 });
  harness = new GrpcHarness({ memberAdmin: admin, selfCheck: healthySelfCheck() });
  scene = new AllocationSetup(harness.controlPlane);
  await harness.start();
  onTestFinished(() => harness.stop());
});

function status(flags = "", port = harness.port): ReturnType<typeof runStatus> {
  return runStatus(port, flags);
}

describe("the status command", () => {
  it("shows the overall verdict, health, leader, masters and data nodes", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    expect(await status()).toEqual({
      exit: 0,
      text: [
        "ok",
        "health   green",
        "cluster  test-cluster",
        "leader   m1",
        "masters  3 of 3 answering",
        "nodes    2 of 2 healthy",
      ].join("\n"),
    });
  });

  it("gives advice without failing if the cluster is yellow", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    const { text, exit } = await status();
    expect(exit).toBe(0);
    expect(text).toMatch(/^attention\nhealth {3}yellow$/m);
    expect(text).toContain("There are too few data nodes for 1 replica of a shard");
    expect(text).toContain("\n  1 copy is missing: logs (1)\n  Add data nodes");
  });

  it("exits with an error and names the offline node that makes the cluster red", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    scene.loseNode("n1");
    const { text, exit } = await status();
    expect(exit).toBe(10);
    expect(text).toMatch(/^act now\nhealth {3}red$/m);
    expect(text).toMatch(/^nodes {4}1 of 2 healthy$/m);
    expect(text).toMatch(
      /\n\nData node n1 is offline: .+\n {2}No copy of index logs can be used\n/,
    );
  });

  it("marks each reported problem with its severity, such as [act now]", async () => {
    admin.edit(103, { lastContactMs: 60_000 });
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    scene.loseNode("n1");
    const { text } = await status();
    expect(text).toMatch(/^Data node n1 is offline: .+ \[act now\]$/m);
    expect(text).toMatch(/^Master m3 does not answer.* \[attention\]$/m);
  });

  it("counts a stopped data node only if that node held shards", async () => {
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    for (const nodeId of ["n2", "n3"]) scene.commit({ kind: "node.unregister", nodeId });
    expect((await status()).text).toMatch(/^nodes {4}1 of 2 healthy$/m);
    expect(JSON.parse((await status("--json")).text)).toMatchObject({
      nodes: [{ status: "healthy" }, { node_id: "n2", status: "stopped" }],
    });
  });

  it.each([
    [
      "the time at which a master with an empty disk will rejoin automatically",
      1_700_000_600_000,
      /^ {2}return of m3 with an empty disk; .*, until \S+.*\)$/m,
      false,
    ],
    [
      "when a master with an empty disk must be replaced manually",
      undefined,
      /^ {2}return of m3 with an empty disk; .*, no fixed end\)$/m,
      true,
    ],
  ])("shows %s", async (_, untilMs, line, isManual) => {
    scene.registerNodes("n1");
    admin.edit(103, { lastContactMs: 60_000 });
    const waitingMasters = [{ nodeId: "m3", sinceMs: 1_700_000_000_000, untilMs }];
    admin.view = { ...admin.view, waitingMasters };
    const { text } = await status();
    expect(text).toMatch(/^Master m3 runs with an empty disk, and has no vote.* \[attention\]$/m);
    expect(text).toContain("If the disk is only unmounted, stop m3");
    expect(text).not.toContain("does not answer");
    expect(text).toContain(`member replace m3 ${isManual ? "HOST" : "m3"}:9300`);
    expect(text.split("\npending:\n")[1]).toMatch(line);
    expect(text).not.toContain("to cancel: quidditch-admin");
  });

  it("lists a pending operation with the command that cancels it", async () => {
    scene.registerNodes("n1", "n2");
    scene.commit(intentSet("n2"));
    expect((await status()).text).toMatch(
      /\npending:\n {2}drain of n2 \(by .*\)\n {4}to cancel: quidditch-admin node undrain n2$/,
    );
  });

  it("advises a restore if the masters lost their data and formed a new cluster", async () => {
    scene.registerNodes("n1", "n2", "n3");
    const reason = "wrong_cluster: the node belongs to cluster old";
    for (const nodeId of ["n1", "n2"]) scene.loseNode(nodeId, { status: "unhealthy", reason });
    const { text } = await status();
    expect(text).toContain(`Data nodes n1 and n2 are unhealthy: ${reason}`);
    expect(text).toContain("  If these masters lost their data, restore the cluster");
  });

  it("lists dangling indices and unused shard copies on data nodes", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const indexUuid = harness.controlPlane.state.indices.get("logs")?.uuid ?? "";
    const late = [0, 1].map((shard) => ({ indexName: "logs", indexUuid, shard }));
    const dangling = [...late, { indexName: "old", indexUuid: "u", shard: 0 }];
    const { epoch } = harness.controlPlane.leader();
    scene.commit({ kind: "node.dangling", epoch, nodeId: "n2", dangling });
    const { text, exit } = await status();
    expect(exit).toBe(0);
    expect(text).toContain("of 1 index that the cluster does not know: old");
    expect(text).toContain("quidditch-admin index adopt old");
    expect(text).toContain(
      "Data nodes hold 2 copies that are not in use, such as shard 0 of index logs on n2",
    );
    expect(text).toContain("quidditch-admin shard explain logs 0");
  });

  it("warns that one more failure stops the cluster if one of three masters is unresponsive", async () => {
    admin.edit(103, { lastContactMs: 60_000 });
    scene.registerNodes("n1");
    const { text, exit } = await status();
    expect(exit).toBe(0);
    expect(text).toContain("masters  2 of 3 answering");
    expect(text).toMatch(/^Master m3 does not answer/m);
    expect(text).toContain(
      "The cluster stops if one more master is lost: 2 of 3 voting masters answer, and 2 are needed",
    );
    expect(text).toContain("\n  quidditch-admin member replace m3 HOST:9300");
  });

  it("suggests starting a master with an empty data directory if that master has not rejoined since a backup was restored", async () => {
    admin.edit(103, { memberId: 2 ** 48 + 1, lastContactMs: undefined });
    const { text } = await status();
    expect(text).toContain("Master m3 has not joined since the cluster was restored from a backup");
    expect(text).toContain("  Start it with an empty data directory\n");
    expect(text).not.toContain("member replace");
  });

  it("reports that no master runs at an address that refuses connections", async () => {
    const [port = 0] = await freePorts(1);
    admin.edit(103, { lastContactMs: 60_000, grpcAddress: `127.0.0.1:${String(port)}` });
    const { text } = await status();
    expect(text).toContain("m3 does not answer: its machine responds, but no master runs there");
  });

  it("includes problems from masters other than the one given with --endpoint", async () => {
    const other = new FakeMemberAdmin();
    other.known = () => ({ ...other.view, seenBy: "m3" });
    const selfCheck = healthySelfCheck({ differingMembersCount: 2 });
    const third = new GrpcHarness({ memberAdmin: other, selfCheck });
    await third.start();
    onTestFinished(() => third.stop());
    admin.edit(103, { grpcAddress: `127.0.0.1:${String(third.port)}` });
    expect((await status()).text).toMatch(/^Master m3: Its state differs from that of 2 other/m);
  });

  it("advises stopping an old master that reappears after a backup was restored", async () => {
    const other = new FakeMemberAdmin();
    other.known = () => ({ ...other.view, seenBy: "m3" });
    const oldMasters = [{ nodeId: "m7", address: "10.0.0.7:9300", rejoins: false }];
    const third = new GrpcHarness({
      memberAdmin: other,
      selfCheck: healthySelfCheck({ oldMasters }),
    });
    await third.start();
    onTestFinished(() => third.stop());
    admin.edit(103, { grpcAddress: `127.0.0.1:${String(third.port)}` });
    const { text } = await status();
    expect(text).toContain("Rejected the old master m7 at 10.0.0.7:9300");
    expect(text).toContain("Stop all old masters");
    expect(text).toContain("act now");
  });

  it("reports the full disk of a master that the CLI cannot reach", async () => {
    const [port = 0] = await freePorts(1);
    const disk = { diskLow: true, diskCritical: true };
    admin.edit(103, { grpcAddress: `127.0.0.1:${String(port)}`, ...disk });
    expect((await status()).text).toContain("The disk of the data directory is full on master m3");
  });

  it("names the responsible setting if shard allocation is disabled", async () => {
    scene.registerNodes("n1");
    const changes = { "cluster.routing.allocation.enable": "none" };
    scene.commit({ kind: "cluster.settings", changes });
    const { text } = await status();
    expect(text).toContain("Allocation is switched off: cluster.routing.allocation.enable is none");
    expect(text).toContain("settings unset cluster.routing.allocation.enable");
  });

  it("reports how many masters are reachable if there is no leader", async () => {
    for (const memberId of [101, 102, 103]) admin.edit(memberId, { isLeader: false });
    loseLeader();
    const { text, exit } = await status();
    expect(exit).toBe(10);
    expect(text).toMatch(/^act now$/m);
    expect(text).toMatch(/^leader {3}none$/m);
    expect(text).toMatch(/^There is no leader: 1 of 3 voting masters answers, and 2 are needed/m);
    expect(text).toMatch(/^ {2}Master m2 does not answer$/m);
    expect(text).toContain("Start m2 and m3");
    expect(text).toContain("cluster revive");
  });

  it("does not advise a revival while a majority runs", async () => {
    const other = await startOtherMaster();
    for (const memberId of [101, 102, 103]) admin.edit(memberId, { isLeader: false });
    admin.edit(102, { grpcAddress: `127.0.0.1:${other.port}` });
    loseLeader();
    loseLeader(other);
    const { text } = await status();
    expect(text).toMatch(/^There is no leader: 2 of 3 voting masters/m);
    expect(text).not.toContain("revive");
  });

  it("asks the other masters if the given one hears no leader", async () => {
    const other = await startOtherMaster();
    for (const memberId of [101, 102, 103]) admin.edit(memberId, { isLeader: false });
    admin.edit(102, { grpcAddress: `127.0.0.1:${other.port}` });
    loseLeader();
    expect((await status()).text).not.toContain("There is no leader");
  });

  it("exits with status 75 (temporary failure) if no master responds", async () => {
    const [port = 0] = await freePorts(1);
    expect(await status("", port)).toEqual({ exit: exitCode.temporary, text: "" });
  });

  it("keeps the fields of earlier releases in its --json output", async () => {
    scene.registerNodes("n1");
    scene.loseNode("n1");
    const document: unknown = JSON.parse((await status("--json")).text);
    expect(document).toMatchObject({
      is_healthy: true,
      heading: "attention",
      health: "green",
      findings: [
        {
          kind: "node_lost",
          subjects: ["n1"],
          severity: "warning",
          text: expect.stringContaining("Data node n1 is offline") as string,
          consequences: [],
          commands: ["node list"],
          is_older: true,
        },
      ],
      problems: [{ text: expect.any(String) as string, advice: expect.any(String) as string }],
      cluster_name: "test-cluster",
      cluster_uuid: harness.controlPlane.state.clusterUuid,
      leader: "m1",
      members: ["m1", "m2", "m3"].map((nodeId) => ({ node_id: nodeId, is_silent: false })),
      nodes: [{ node_id: "n1", status: "offline" }],
    });
  });
});

async function startOtherMaster(): Promise<GrpcHarness> {
  const memberAdmin = new FakeMemberAdmin();
  for (const memberId of [101, 102, 103]) memberAdmin.edit(memberId, { grpcAddress: "" });
  const other = new GrpcHarness({ memberAdmin, selfCheck: healthySelfCheck() });
  await other.start();
  onTestFinished(() => other.stop());
  return other;
}

function loseLeader({ controlPlane }: GrpcHarness = harness): void {
  controlPlane.setLeader({
    ...controlPlane.leaderView,
    nodeId: "",
    grpcAddress: "",
    isSelf: false,
  });
}

/** Tests the dashboard's requests to a member, with a fake control plane. */
import { promises as files, readdirSync, readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import { parseAdminArguments } from "../../../../src/cli/command-line/arguments.js";
import type {
  DataNodeRow,
  HistoryRow,
  IndexRow,
  NodeDetails,
  Overview,
  Page,
  ShardGrid,
  UnassignedGroup,
} from "../../../../src/master/api/dashboard/responses.js";
import { withFindings } from "../../../../src/master/api/operations/with-findings.js";
import { createHttpServer, type HttpServer } from "../../../../src/master/api/http/server.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { FakeMemberAdmin } from "../../../support/api/fake-member-admin.js";
import { noOtherMasters, testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { indexCreate, intentSet } from "../../../support/state/commands.js";

let clock: VirtualClock;
let controlPlane: FakeControlPlane;
let scene: AllocationSetup;
let deps: ReturnType<typeof testDeps>;
let server: HttpServer;
let port: number;

beforeEach(async () => {
  clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  scene = new AllocationSetup(controlPlane);
  deps = testDeps(controlPlane, clock);
  server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  port = await server.bind();
});

afterEach(async () => {
  await server.stop(0);
});

function fetchFrom(path: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(`http://127.0.0.1:${String(port)}${path}`, { headers });
}

async function get<T>(path: string): Promise<T> {
  const response = await fetchFrom(`/_dashboard/${path}`);
  expect(response.status).toBe(200);
  return (await response.json()) as T;
}

describe("the dashboard page", () => {
  const ofBrowser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

  it("is served to browsers at /, with a strict Content-Security-Policy", async () => {
    const response = await fetchFrom("/", { accept: ofBrowser });
    expect(response.headers.get("content-type")).toContain("text/html");
    const policy = response.headers.get("content-security-policy") ?? "";
    expect(policy).toContain("default-src 'none'; script-src 'self'");
    expect(policy).not.toContain("unsafe");
    const page = await response.text();
    const names = [...page.matchAll(/(?:href|src)="([^"]*)"/g)].map(([, name = ""]) => name);
    expect(names).toHaveLength(3);
    for (const name of names) {
      const file = await fetchFrom(`/${name}`, { "accept-encoding": "br" });
      expect(file.status).toBe(200);
      expect(file.headers.get("content-encoding")).toBe("br");
      expect(file.headers.get("cache-control")).toContain("immutable");
    }
    expect((await fetchFrom("/_dashboard/files/..%2Fmain.js")).status).toBe(404);
  });

  it("is cached only after it was read from disk successfully", async () => {
    const readdir = vi.spyOn(files, "readdir").mockRejectedValueOnce(new Error("EMFILE"));
    readdir.mockResolvedValueOnce(["index.html"] as never);
    const readFile = vi.spyOn(files, "readFile").mockResolvedValueOnce(Buffer.from("page"));
    syncBuiltinESMExports();
    onTestFinished(() => {
      for (const spy of [readdir, readFile]) spy.mockRestore();
      syncBuiltinESMExports();
    });
    for (const status of [500, 200, 200]) {
      expect((await fetchFrom("/_dashboard")).status).toBe(status);
    }
    expect(readdir).toHaveBeenCalledTimes(2);
  });

  it("is not served at / to clients that accept JSON", async () => {
    const response = await fetchFrom("/", { accept: "application/json" });
    expect(response.headers.get("content-type")).toContain("application/json");
  });
});

it("docs/dashboard.md mentions only valid quidditch-admin commands", () => {
  const text = readFileSync(new URL("../../../../docs/dashboard.md", import.meta.url), "utf8");
  const lines = [...text.matchAll(/`quidditch-admin ([^`]+)`/g)].map(([, line = ""]) => line);
  expect(lines.length).toBeGreaterThan(7);
  for (const line of lines) expect(() => parseAdminArguments(line.split(" "))).not.toThrow();
});

it("docs/pictures contains exactly the pictures that the pages of both web interfaces show", () => {
  const docs = new URL("../../../../docs/", import.meta.url);
  const text = ["dashboard.md", "search-page.md"]
    .map((name) => readFileSync(new URL(name, docs), "utf8"))
    .join();
  const shown = [...text.matchAll(/\(pictures\/([^)]+)\)/g)].map(([, name = ""]) => name);
  expect(readdirSync(new URL("pictures", docs)).sort()).toEqual(shown.sort());
});

describe("the dashboard overview", () => {
  it("lists at most five health problems of the same kind", async () => {
    const nodeIds = Array.from({ length: 8 }, (_, at) => `n${String(at)}`);
    scene.registerNodes(...nodeIds);
    for (const nodeId of nodeIds) scene.commit({ ...intentSet(nodeId), intent: "exclude" });
    const { findings, omittedFindingsCount } = await get<Overview>("overview");
    expect([findings.length, omittedFindingsCount]).toEqual([5, 3]);
    for (const nodeId of nodeIds) {
      const details = await get<NodeDetails>(`node?node=${nodeId}`);
      expect(details.findings.map(({ subjects }) => subjects)).toEqual([[nodeId]]);
    }
  });

  it("does not attribute a node's health problems to an index with the same name", async () => {
    scene.registerNodes("logs");
    scene.createStartedIndex("logs", ["logs"]);
    scene.commit({ ...intentSet("logs"), intent: "exclude" });
    expect((await get<NodeDetails>("node?node=logs")).findings).toHaveLength(1);
    expect((await get<NodeDetails>("index?index=logs")).findings).toEqual([]);
  });

  it("names the operator who switched allocation off", async () => {
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    scene.registerNodes("n1");
    const changes = { "cluster.routing.allocation.enable": "none" };
    scene.commit({ kind: "cluster.settings", changes, author: { owner: "bob", origin: "test" } });
    const { findings } = await get<Overview>("overview");
    expect(findings[0]?.advice).toMatch(/^It was set by bob .* ago, and does not expire/);
  });

  it("marks the reachability of the masters as unknown while the leader's member list is unavailable", async () => {
    const memberAdmin = new FakeMemberAdmin();
    const own = withFindings({ ...testDeps(controlPlane, clock), memberAdmin }, noOtherMasters);
    const withMasters = createHttpServer({ host: "127.0.0.1", port: 0 }, own);
    port = await withMasters.bind();
    onTestFinished(() => withMasters.stop(1_000));
    const failure = new MasterError("deadline", "no response");
    for (const isListed of [false, true, false]) {
      memberAdmin.members = () =>
        isListed ? Promise.resolve(memberAdmin.view) : Promise.reject(failure);
      expect((await get<Overview>("overview")).isContactKnown).toBe(isListed);
      clock.advanceSync(120_000);
    }
  });

  it("labels a standby master as 'spare', unlike other Raft learners", async () => {
    const memberAdmin = new FakeMemberAdmin();
    memberAdmin.edit(102, { suffrage: "learner" });
    memberAdmin.edit(103, { suffrage: "learner", spare: true });
    const own = withFindings({ ...testDeps(controlPlane, clock), memberAdmin }, noOtherMasters);
    const withMasters = createHttpServer({ host: "127.0.0.1", port: 0 }, own);
    port = await withMasters.bind();
    onTestFinished(() => withMasters.stop(1_000));
    const { masters } = await get<Overview>("overview");
    expect(masters.slice(1).map(({ role }) => role)).toEqual(["learner", "spare"]);
  });

  it.each([
    [
      "one master has a full disk",
      [102],
      "If most masters have no free disk space, the cluster rejects changes",
    ],
    [
      "two masters have full disks",
      [102, 103],
      "The cluster rejects changes until most masters have free disk space",
    ],
  ] as const)("warns if %s", async (_case, full, consequence) => {
    const memberAdmin = new FakeMemberAdmin();
    for (const memberId of full) memberAdmin.edit(memberId, { diskLow: true, diskCritical: true });
    const own = withFindings({ ...testDeps(controlPlane, clock), memberAdmin }, noOtherMasters);
    const withMasters = createHttpServer({ host: "127.0.0.1", port: 0 }, own);
    port = await withMasters.bind();
    onTestFinished(() => withMasters.stop(1_000));
    scene.registerNodes("n1");
    const { findings } = await get<Overview>("overview");
    expect(findings.find(({ kind }) => kind === "master_disk_full")).toMatchObject({
      severity: "warning",
      subjects: full.length === 1 ? ["m2"] : ["m2", "m3"],
      consequences: [consequence],
      advice: "Free disk space there",
    });
  });

  it("lists cluster problems by severity, with the commands that resolve them", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const before = await get<Overview>("overview");
    expect(before).toMatchObject({ health: "green", heading: "ok", findings: [] });
    scene.loseNode("n1");
    scene.commit({
      kind: "cluster.settings",
      changes: { "cluster.routing.allocation.enable": "none" },
    });
    // A recent check is not repeated.
    clock.advanceSync(3_000);
    const { health, heading, findings, shards } = await get<Overview>(
      `overview?after=${before.tag}`,
    );
    expect(health).toBe("red");
    expect(shards).toMatchObject({ unassignedCount: 1, activeCount: 0 });
    expect(heading).toBe("act now");
    expect(findings.map(({ severity }) => severity)).toEqual(["critical", "warning"]);
    expect(findings[0]).toMatchObject({
      kind: "node_lost",
      subjects: ["n1"],
      consequences: ["No copy of index logs can be used"],
    });
    expect(findings[1]?.commands).toEqual(["settings unset cluster.routing.allocation.enable"]);
  });

  it("is sent at once to long-polling clients when the leader is lost", async () => {
    scene.registerNodes("n1");
    const { tag } = await get<Overview>("overview");
    const next = get<Overview>(`overview?after=${tag}`);
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "", isSelf: false });
    const { findings, leader } = await next;
    expect(leader.nodeId).toBe("");
    expect(findings[0]?.kind).toBe("no_leader");
  });
});

describe("the dashboard's tables", () => {
  it("show unhealthy indices and nodes first, with paging and search", async () => {
    scene.registerNodes("n1", "n2");
    for (let i = 0; i < 30; i += 1)
      scene.createStartedIndex(`a${String(i).padStart(2, "0")}`, ["n1"]);
    scene.createStartedIndex("z", ["n2", "n1"]);
    scene.loseNode("n2");
    const first = await get<Page<IndexRow>>("indices");
    expect(first).toMatchObject({ count: 31, from: 0 });
    expect(first.rows).toHaveLength(15);
    expect(first.rows[0]).toMatchObject({ name: "z", health: "yellow", shards: "y" });
    expect(first.rows[1]?.name).toBe("a00");
    const second = await get<Page<IndexRow>>("indices?from=25");
    expect(second.rows.map(({ name }) => name)).toEqual(["a24", "a25", "a26", "a27", "a28", "a29"]);
    const found = await get<Page<IndexRow>>("indices?find=a1");
    expect(found.count).toBe(10);
    const nodes = await get<Page<DataNodeRow>>("nodes");
    expect(nodes.rows.map(({ nodeId, status }) => `${nodeId} ${status}`)).toEqual([
      "n2 offline",
      "n1 healthy",
    ]);
  });

  it("include a stopped node only if it held shard copies or is marked for a planned restart", async () => {
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    scene.registerNodes("n1", "n2", "n3", "n4");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.commit({ ...intentSet("n3"), intent: "restart" });
    for (const nodeId of ["n2", "n3", "n4"]) scene.commit({ kind: "node.unregister", nodeId });
    const { rows } = await get<Page<DataNodeRow>>("nodes");
    expect(rows.map(({ nodeId, status }) => `${nodeId} ${status}`)).toEqual([
      "n2 stopped",
      "n3 stopped",
      "n1 healthy",
    ]);
  });

  it("show the node and state of each shard copy of an index", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.startMove("logs", "n2", "n3");
    const { indexName, rows } = await get<ShardGrid>("shards");
    expect(indexName).toBe("logs");
    expect(rows[0]?.copies).toEqual([
      { role: "primary", state: "started", nodeId: "n1", otherNodeId: "" },
      { role: "replica", state: "moving", nodeId: "n2", otherNodeId: "n3" },
      { role: "replica", state: "recovering", nodeId: "n3", otherNodeId: "n2" },
    ]);
    expect((await fetchFrom("/_dashboard/shards?index=none")).status).toBe(404);
  });

  it("group unassigned shard copies by reason, with a suggested fix", async () => {
    scene.registerNodes("n1", "n2");
    for (const name of ["a", "b", "c"]) scene.createStartedIndex(name, ["n1", "n2"]);
    scene.commit(indexCreate("new"));
    scene.loseNode("n2");
    const { rows } = await get<Page<UnassignedGroup>>("unassigned");
    expect(rows.map(({ role, reason, copiesCount }) => [role, reason, copiesCount])).toEqual([
      ["primary", "the index is new", 1],
      ["replica", "its node left (n2)", 3],
    ]);
    expect(rows[1]?.examples.map(({ indexName }) => indexName).toSorted()).toEqual(["a", "b", "c"]);
    expect(rows[1]?.advice?.text).not.toBe("");
  });

  it("show each shard assignment and move with its initiator, newest first", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    scene.moveCopy("logs", "n1", "n2");
    const { rows } = await get<Page<HistoryRow>>("history?find=logs");
    expect(rows.map(({ event }) => event)).toEqual(["moved", "relocating", "assigned"]);
    expect(rows[1]).toMatchObject({ fromNode: "n1", toNode: "n2", reason: "test", origin: "test" });
    expect((await get<Page<HistoryRow>>("history?find=other")).rows).toEqual([]);
  });

  it("return status 400 with the name of an invalid query parameter", async () => {
    for (const query of [
      "from=x",
      "from=99999",
      `find=${"x".repeat(300)}`,
      "order=best",
      "size=9",
    ]) {
      const response = await fetchFrom(`/_dashboard/nodes?${query}`);
      expect([query, response.status]).toEqual([query, 400]);
      expect(await response.text()).toContain(query.split("=")[0] ?? "");
    }
  });
});

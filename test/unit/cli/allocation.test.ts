/** The commands on data nodes, copies, plans, settings and indices against a real server. */
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { FatalError, MasterError, exitCode } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { drainWatchIntervalMs } from "../../../src/master/api/limits.js";
import { limits } from "../../../src/master/placement/limits.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { freePorts } from "../../support/processes.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { indexCreate } from "../../support/state/commands.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let terminal: RecordedTerminal;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  terminal = new RecordedTerminal();
  await harness.start();
  onTestFinished(() => harness.stop());
});

/** Runs a command line; words are parted by single spaces. */
async function run(line: string, endpoints?: readonly string[]): Promise<string> {
  const asked = endpoints ?? [`127.0.0.1:${String(harness.port)}`];
  const flags = asked.flatMap((one) => ["--endpoint", one]);
  terminal.stdout.length = 0;
  await runAdminCommand([...line.split(" "), ...flags], {
    clock: VirtualClock.skippingWaits(),
    terminal,
  });
  return terminal.stdout.join("\n");
}

async function failure(line: string, endpoints?: readonly string[]): Promise<FatalError> {
  const thrown = await run(line, endpoints).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (thrown instanceof FatalError) return thrown;
  throw new Error(`'${line}' was not refused: ${String(thrown)}`);
}

/** Resolves when the terminal shows the expected text. */
async function said(text: string): Promise<void> {
  while (![...terminal.stderr, ...terminal.stdout].some((line) => line.includes(text))) {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}

/** Resolves when there is an index of this name. */
async function appears(name: string): Promise<void> {
  while (!harness.controlPlane.state.indices.has(name)) {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
}

/** Reports the failure of an initializing primary. */
function failShard(indexName: string, shard: number): void {
  const index = harness.controlPlane.state.indices.get(indexName);
  const copy = index?.shards[shard]?.copies[0];
  if (index === undefined || copy === undefined) throw new Error(`there is no shard ${shard}`);
  const ref = { indexName, indexUuid: index.uuid, shard };
  const failure = { reason: "allocation_failed", detail: "disk broke" } as const;
  const item = { ...ref, allocationId: copy.allocationId, ...failure };
  scene.commit({ kind: "shard.failed", epoch: 0, items: [item] });
}

function intents(): string[] {
  return [...harness.controlPlane.state.intents.values()].map(
    ({ kind, nodeId, owner }) => `${kind} ${nodeId} ${owner}`,
  );
}

describe("commands for data nodes", () => {
  it("'node list' shows a row for each data node", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    harness.deps.leaderQueries.statsByNode.set("n1", {
      isReachable: true,
      isReady: true,
      lastSeenMs: 5_000,
      silentMs: 320,
      suspectAfterMs: 4_000,
      lostAfterMs: 10_000,
      disk: { totalBytes: 4 * 1024 ** 3, usedBytes: 1024 ** 3 },
      cpuLoad: { cpuPercent: 12.4, searchPerSec: 0, indexingPerSec: 0 },
    });
    await run("node exclude n2");
    const text = await run("node list");
    expect(text).toContain("2 data nodes");
    expect(text).toMatch(
      /^n1 +healthy +320 ms ago +1\.0\.0 +hot +zone=a +25% of 4 GiB +12% +1 +0 /m,
    );
    expect(text).toMatch(/^n2 +healthy, no report yet +- .* - +0 +1 +0 +0 +exclude$/m);
    expect(text).not.toContain("Versions differ");
    expect(text).not.toContain("LOAD");
  });

  it("'node list' includes a stopped node if an operator announced its restart", async () => {
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    scene.registerNodes("n1", "n2");
    await run("node restart n1");
    scene.commit({ kind: "node.unregister", nodeId: "n1" });
    expect(await run("node list")).toMatch(/^n1 +stopped .* restart.*\nn2 +healthy/m);
  });

  it("'node list' names the busiest shards of a node with a high load", async () => {
    scene.registerNodes("n1", "n2", "n3");
    const report = (nodeId: string, searches: readonly number[]): void => {
      const copies = searches.map((searchMsPerSec, shard) => ({
        indexName: "logs",
        shard,
        searchMsPerSec,
        writeMsPerSec: 100,
      }));
      const msPerSec = searches.reduce((sum, one) => sum + one + 100, 0);
      harness.deps.leaderQueries.statsByNode.set(nodeId, {
        isReachable: true,
        isReady: true,
        lastSeenMs: 5_000,
        silentMs: 0,
        suspectAfterMs: 4_000,
        lostAfterMs: 10_000,
        disk: undefined,
        cpuLoad: undefined,
        workload: { msPerSec, busiest: () => copies },
      });
    };
    report("n1", [1_400, 900, 400]);
    report("n2", [900]);
    const text = await run("node list");
    expect(text).toMatch(/ LOAD\nn1 .* 3000 ms\/s\nn2 .* 1000 ms\/s\nn3 .* -\n/);
    expect(text.split("\n\n").slice(2)).toEqual([
      [
        "n1 has a high load (3000 ms/s, the mean of its tier is 2000 ms/s). Its busiest shards:",
        "  [logs][0]: searches 1400 ms/s, writes 100 ms/s",
        "  [logs][1]: searches 900 ms/s, writes 100 ms/s",
      ].join("\n"),
    ]);
    const first = { index_name: "logs", shard_id: 0, search_ms_per_sec: 1_400 };
    expect(JSON.parse(await run("node list --json"))).toMatchObject({
      nodes: [
        { load_ms_per_sec: 3_000, mean_load_ms_per_sec: 2_000, busy_shards: [first, {}] },
        { load_ms_per_sec: 1_000, busy_shards: [] },
        { busy_shards: [] },
      ],
    });
  });

  it("an operator can request and cancel a node's drain, exclusion, restart or replacement", async () => {
    scene.registerNodes("n1", "n2");
    expect(await run("node drain n1")).toBe("draining n1: all copies move to other nodes");
    expect(await run("node exclude n1 --owner bob")).toContain("receives no new copies");
    expect(await run("node restart n2")).toBe(
      "announced a restart of n2; its copies are not rebuilt elsewhere for 15 min",
    );
    expect(await run("node replace n9 n2 --future")).toContain("it is not registered now");
    expect(intents().sort()).toEqual([
      "drain n1 eve",
      "exclude n1 bob",
      "replace n9 eve",
      "restart n2 eve",
    ]);
    expect(await run("node undrain n1")).toBe("cancelled for n1: drain");
    expect(await run("node include n1")).toBe("cancelled for n1: exclude");
    expect(await run("node include n2")).toBe("cancelled for n2: restart");
    expect(await run("node undrain n9")).toBe("cancelled for n9: replace");
    expect(await run("node undrain n9")).toBe("nothing to cancel for n9");
    expect(intents()).toEqual([]);
  });

  it.each(["drain n99", "restart n99", "replace n99 n2"])(
    "'node %s' rejects the unknown node n99 by default",
    async (call) => {
      scene.registerNodes("n1", "n2", "data-3");
      const { exit, message } = await failure(`node ${call}`);
      expect(exit).toBe(exitCode.bug);
      expect(message).toContain("no data node is named n99; the data nodes are data-3, n1, n2");
      expect(message).toContain("--future");
      expect(intents()).toEqual([]);
      expect((await failure("node drain dta-3")).message).toContain("did you mean data-3?");
      await run(`node ${call} --future`);
      expect(intents()).toHaveLength(1);
    },
  );

  it("a misspelled node name in a command such as 'node exclude' gives a warning", async () => {
    scene.registerNodes("data-1");
    for (const call of ["exclude", "undrain", "include", "intents"]) {
      terminal.stderr.length = 0;
      await run(`node ${call} dta-1`);
      // The exclude of the first call is what `include` cancels.
      if (call !== "include") {
        const warning = "warning: no data node is named dta-1; did you mean data-1?";
        expect([call, ...terminal.stderr]).toEqual([call, warning]);
      }
    }
  });

  it("'node remove' removes a node only if it is offline", async () => {
    scene.registerNodes("n1", "n2");
    const refused = await failure("node remove n1");
    expect(refused.exit).toBe(1);
    expect(refused.message).toContain("it is healthy, not offline; stop it first");
    scene.loseNode("n1");
    expect(await run("node remove n1")).toBe("removed n1");
    expect(await run("node list")).not.toMatch(/^n1 /m);
  });

  it("the list of pending node operations shows a drain's progress, with advice for stuck shards", async () => {
    expect(await run("node intents")).toBe("no intents");
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    await run("node drain n1 --reason retired --expires 2h");
    const text = await run("node intents n1");
    expect(text).toMatch(
      /^n1 +drain +eve +\S+Z +\S+Z +0% done, 1 copy left, 0 moving, 1 STUCK +retired$/m,
    );
    expect(text).toMatch(/^stuck: \[logs\]\[0\]: /m);
    expect(text).toContain("add a data node");
    const parsed: unknown = JSON.parse(await run("node intents --json"));
    expect(parsed).toMatchObject({
      intents: [{ intent: { node_id: "n1" }, progress: { stuck_count: 1 } }],
    });
    expect(JSON.stringify(parsed)).not.toContain('"_');
  });

  it("'node intents' says that the check of a drain has reached its limit of work", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    await run("node drain n1");
    const { drainJudgementsCountMax } = limits;
    Object.assign(limits, { drainJudgementsCountMax: 0 });
    onTestFinished(() => void Object.assign(limits, { drainJudgementsCountMax }));
    expect(await run("node intents n1")).toContain("1 not checked (the check reached its limit");
    expect(JSON.parse(await run("node intents --json"))).toMatchObject({
      intents: [{ progress: { stuck_count: 0, unchecked_count: 1 } }],
    });
  });

  it("'node safe-to-restart' approves only nodes whose shards have a copy elsewhere", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.createStartedIndex("alone", ["n2"]);
    const text = await run("node safe-to-restart");
    expect(text).toContain("safe to stop at the same time: n1");
    expect(text).toMatch(/^n2 +NOT SAFE +1 /m);
    expect(await run("node safe-to-restart n1")).toContain("n1");
    const refused = await failure("node safe-to-restart n1 n2");
    expect(refused.exit).toBe(exitCode.bug);
    expect(refused.message).toBe("not safe to stop: n2");
    expect((await failure("node safe-to-restart n9")).message).toContain("node not found: n9");
  });
});

describe("node drain --wait", () => {
  it("shows progress until the node has no shards", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    scene.createStartedIndex("b", ["n1"]);
    const done = run("node drain n1 --wait");
    await said("2 copies left");
    expect(terminal.interruptNote).toContain("the drain continues");
    expect(terminal.interruptNote).toContain("node undrain n1");
    scene.moveCopy("a", "n1", "n2");
    scene.moveCopy("b", "n1", "n2");
    harness.clock.advanceSync(drainWatchIntervalMs);
    expect(await done).toBe("draining n1: all copies move to other nodes\nnode n1 is empty");
    expect(intents()).toEqual(["drain n1 eve"]);
  });

  it("fails if the drain is cancelled in the meantime", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("a", ["n1"]);
    const done = failure("node drain n1 --wait");
    await said("1 copy left");
    scene.commit({
      kind: "node.intentClear",
      nodeId: "n1",
      intent: "drain",
      onlyExpired: false,
      epoch: 0,
    });
    harness.clock.advanceSync(drainWatchIntervalMs);
    const refused = await done;
    expect(refused.exit).toBe(exitCode.bug);
    expect(refused.message).toBe("the drain of n1 was cancelled");
  });

  it("keeps waiting via another master if the contacted master stops", async () => {
    const other = new GrpcHarness();
    await other.start();
    onTestFinished(() => other.stop());
    const there = new AllocationSetup(other.controlPlane);
    for (const one of [scene, there]) {
      one.registerNodes("n1", "n2");
      one.createStartedIndex("a", ["n1"]);
    }
    there.commit({
      kind: "node.intent",
      nodeId: "n1",
      intent: "drain",
      replacementId: "",
      owner: "eve",
      reason: "",
      expiresAtMs: 0,
    });
    const both = [harness, other].map((one) => `127.0.0.1:${String(one.port)}`);
    const done = run("node drain n1 --wait", both);
    await said("1 copy left");
    there.moveCopy("a", "n1", "n2");
    await harness.server.stop(0);
    expect(await done).toContain("node n1 is empty");
  });

  it("says that the drain continues if the command times out", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("a", ["n1"]);
    const late = await failure("node drain n1 --wait --timeout 1s");
    expect(late.exit).toBe(exitCode.temporary);
    expect(late.message).toContain("The drain continues");
    expect(intents()).toEqual(["drain n1 eve"]);
  });
});

describe("commands for shards", () => {
  it("'shard explain' shows where each copy is, or why it is unassigned", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    await run("node exclude n2");
    const text = await run("shard explain logs 0");
    expect(text).toMatch(/^shard \[logs\]\[0\], term 1, primary on n1, 1 copy has every/m);
    expect(text).toMatch(/^slot 0: primary STARTED on n1, has every acknowledged document$/m);
    expect(text).toMatch(/^slot 1: replica UNASSIGNED$/m);
    expect(text).toMatch(/^ {2}unassigned since \S+Z: index_created$/m);
    expect(text).toMatch(/^ {2}n2 +no +\d+ /m);
    expect(text).toContain("    quidditch-admin node include n2");
    expect(await run("shard explain")).toBe(text);
    const one = await run("shard explain logs --slot 1 --nodes 1");
    expect(one).not.toContain("slot 0:");
    expect(one).toContain("and 1 more node");
    expect((await failure("shard explain nope")).message).toBe(
      "refused: index not found: nope; 'quidditch-admin index list' shows the existing indices",
    );
  });

  it("'explain', 'moves' and 'retry' cover the whole index if no shard is given", async () => {
    scene.registerNodes("n1", "n2");
    scene.commit(indexCreate("wide", { numberOfShards: 3, numberOfReplicas: 0 }));
    expect((await run("shard explain wide")).match(/^shard \[wide\]\[\d\]/gm)).toEqual([
      "shard [wide][0]",
      "shard [wide][1]",
      "shard [wide][2]",
    ]);
    expect(await run("shard explain wide 1")).toMatch(/^shard \[wide\]\[1\]/);
    const one = JSON.parse(await run("shard explain wide 0 --json")) as object;
    const all = JSON.parse(await run("shard explain wide --json")) as object;
    expect(all).toMatchObject({
      ...one,
      shards: [{ shard_id: 0 }, { shard_id: 1 }, { shard_id: 2 }],
    });
    for (const shard of [0, 2]) {
      await run(`shard allocate-empty-primary wide ${String(shard)} n1 --accept-data-loss`);
    }
    expect((await run("shard moves wide")).match(/\[wide\]\[\d\]/g)).toEqual([
      "[wide][2]",
      "[wide][0]",
    ]);
    expect(JSON.parse(await run("shard moves wide --json"))).toMatchObject({
      moves: [{ shard_id: 2 }, { shard_id: 0 }],
    });
    for (const shard of [0, 2]) failShard("wide", shard);
    expect(await run("shard retry wide")).toBe("retrying the failed copies of 2 shards");
  });

  it("'shard moves' shows the history of a shard's assignments and relocations", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    await run("shard move logs 0 n1 n2 --reason because --owner bob");
    const text = await run("shard moves logs 0");
    const [, newest] = text.split("\n");
    expect(newest).toMatch(/\[logs\]\[0\]\/1 +relocating +n1 -> n2 +operator bob +because$/);
    const last = await run("shard moves --limit 1");
    expect(last).toMatch(
      /relocating +n1 -> n2 +operator bob +because\n\nOlder events are not shown/,
    );
    // Paged output for scripts starts with the oldest entry.
    expect(JSON.parse(await run("shard moves --limit 1 --json"))).toMatchObject({
      moves: [{ event: "assigned" }],
      next_page_token: expect.stringMatching(/./) as unknown,
    });
    expect(await run("shard moves --since 1 --limit 1")).toMatch(
      / assigned [^]*There are more events\. To see them, use --since\./,
    );
    const version = String(harness.controlPlane.state.version);
    const none = `no events; the cluster is at version ${version}`;
    expect(await run(`shard moves --since ${version}`)).toBe(none);
  });

  it("'shard recoveries' lists the running recoveries and their progress", async () => {
    expect(await run("shard recoveries")).toBe("no recoveries");
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    scene.startMove("logs", "n2", "n3");
    harness.deps.leaderQueries.recoveredBytesByCopy.set("n3 logs/0", 512);
    harness.deps.leaderQueries.statsOverrides = { shardBytes: () => 2048 };
    const [, line] = (await run("shard recoveries")).split("\n");
    expect(line).toMatch(/^\[logs\]\[0\]\/2 +replica +n2 +n3 +n1 +25% +2 KiB +\d{4}-/);
  });

  it("'shard move' starts a relocation that 'shard cancel' can stop", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    expect(await run("shard move logs 0 n1 n2 --dry-run")).toContain(
      "would be accepted (n1 -> n2)",
    );
    expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
    expect(terminal.interruptNote).toBe("nothing was changed");
    expect(await run("shard move logs 0 n1 n2")).toContain("accepted (n1 -> n2)");
    expect(terminal.interruptNote).toContain("the change may have been made");
    expect(await run("shard cancel logs 0 n2")).toBe("accepted (n2)");
    expect(scene.copiesOf("logs")).toEqual(["primary STARTED n1"]);
  });

  it("'allocate-replica', 'swap-primary' and 'allocate-stale-primary' change the routing table", async () => {
    scene.registerNodes("n1", "n2", "n3");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    await run("shard allocate-replica logs 0 n2");
    scene.start("logs", 1);
    await run("shard swap-primary logs 0");
    expect(scene.copiesOf("logs")).toEqual(["replica STARTED n1", "primary STARTED n2"]);
    scene.createStartedIndex("lost", ["n3"]);
    scene.loseNode("n3");
    const timid = await failure("shard allocate-empty-primary lost 0 n1");
    expect(timid.message).toContain("accept_data_loss");
    await run("shard allocate-stale-primary lost 0 n1 --accept-data-loss");
    expect(scene.copy("lost", 0)).toMatchObject({ state: "INITIALIZING", source: "stale" });
  });

  it("a rejected 'shard move' reports the allocation rule that forbids the move", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1", "n2"]);
    const refused = await failure("shard move logs 0 n1 n2");
    expect(refused.exit).toBe(exitCode.bug);
    expect(refused.message).toBe("refused: n2 already has a copy of this shard");
    expect(terminal.stdout.join("\n")).toMatch(/^other objections:\n {2}index_spread: /);
    await failure("shard move logs 0 n1 n2 --json");
    expect(terminal.stdout).toHaveLength(1);
    const parsed: unknown = JSON.parse(terminal.stdout[0] ?? "");
    expect(parsed).toMatchObject({ is_accepted: false, answers: [{ is_accepted: false }] });
  });

  it("'shard retry' retries the allocation of failed copies", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    scene.assign("logs", 1, "n2");
    scene.fail("logs", 1);
    expect(await run("shard retry logs 0")).toBe("retrying the failed copies of 1 shard");
    expect(await run("shard retry")).toBe("retrying the failed copies of 0 shards");
  });
});

describe("the 'plan' command, which previews shard moves", () => {
  it("creates a plan that can be applied only once", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const text = await run("plan --drain n1");
    expect(text).toMatch(/^plan [0-9a-f]{16} from version \d+: 1 step, 1 round, 0 B to copy/m);
    expect(text).toMatch(/^ +1 +relocate +\[logs\]\[0\]\/0 +primary +n1 -> n2 +- +1 +must_leave$/m);
    const [, id = ""] = /plan apply ([0-9a-f]+)$/m.exec(text) ?? [];
    expect(intents()).toEqual([]);
    const applied = `plan ${id}: started 1 step; the others follow automatically`;
    expect((await run(`plan apply ${id}`)).split("\n")[0]).toBe(applied);
    expect(intents()).toEqual(["drain n1 eve"]);
    const again = await failure(`plan apply ${id}`);
    expect(again.exit).toBe(exitCode.bug);
    expect(again.message).toContain("is out of date");
  });

  it("simulates changes to nodes, zones and settings", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const added = await run("plan --add-nodes 1,tier=hot,zone=b,disk=1073741824 --limit 0");
    expect(added).toMatch(/^\+\S+ +0|^\+\S+ +1/m);
    expect(added).toContain("1 GiB");
    expect(added).toContain("so it cannot be applied");
    const gone = await run("plan --remove-node n2");
    expect(gone).not.toMatch(/^n2 /m);
    expect((await failure("plan --remove-zone b")).message).toContain("zone=b");
    const set = await run("plan --set cluster.routing.allocation.enable=none --set-index logs:a=b");
    expect(set).toContain("plan apply");
    const nothing = await run("plan --remove-zone a");
    expect(nothing).toContain("1 copy stays unassigned");
    expect(nothing.split("\n")[0]).toContain("1 shard WITHOUT A USABLE COPY");
  });
});

describe("the settings commands", () => {
  it("set, show and reset a cluster setting", async () => {
    const key = "cluster.routing.allocation.enable";
    expect(await run(`settings set ${key}=primaries note=x=y`)).toMatch(/primaries +all +yes/);
    expect(harness.controlPlane.state.settings).toEqual({ [key]: "primaries", note: "x=y" });
    expect(await run("settings get note")).toMatch(/^note \(not used by masters\) +x=y +- +yes$/m);
    expect((await run("settings get")).split("\n").length).toBeGreaterThan(10);
    expect(await run(`settings unset ${key} note`)).toMatch(/ all +all +-$/m);
    expect(harness.controlPlane.state.settings).toEqual({});
    const refused = await failure(`settings set ${key}=maybe`);
    expect(refused.message).toContain("does not take [maybe]");
  });
});

describe("index create", () => {
  it("creates the index with the given settings even if no shard starts", async () => {
    scene.registerNodes("n1");
    const filter = "index.analysis.filter.f";
    const flags = `--shards 3 --replicas 0 --set index.codec=default --set ${filter}=a=b`;
    const made = run(`index create logs ${flags}`);
    await appears("logs");
    harness.clock.advanceSync(5_000);
    expect(await made).toBe("created index logs");
    const settings = harness.controlPlane.state.indices.get("logs")?.settings;
    expect(settings).toMatchObject({
      numberOfShards: 3,
      numberOfReplicas: 0,
      custom: { "index.codec": "default", [filter]: "a=b" },
    });
  });

  it("rejects a shard count that is given with both --set and --shards", async () => {
    expect(await run("index create a --set number_of_shards=2 --json")).toContain('"index_uuid"');
    expect(harness.controlPlane.state.indices.get("a")?.settings).toMatchObject({
      numberOfShards: 2,
      numberOfReplicas: 1,
      custom: {},
    });
    const twice = await failure("index create b --shards 2 --set index.number_of_shards=3");
    expect(twice.message).toContain("index.number_of_shards is given twice");
  });

  it("warns if there is no data node, or if no node can hold the replicas", async () => {
    await run("index create early --replicas 0");
    expect(terminal.stderr.join("\n")).toMatch(/^warning: .*data node/);
    terminal.stderr.length = 0;
    scene.registerNodes("n1");
    const made = run("index create lonely");
    await appears("lonely");
    scene.assign("lonely", 0, "n1");
    scene.start("lonely", 0);
    await made;
    expect(terminal.stderr[0]).toMatch(/^warning: /);
    expect(terminal.stderr.join("\n")).toMatch(/quidditch-admin index settings lonely .*=0/);
  });

  it("warns if only some of the replicas can ever be allocated", async () => {
    scene.registerNodes("n1", "n2", "n3", "n4");
    const made = run("index create wide --replicas 5");
    await appears("wide");
    scene.assign("wide", 0, "n1");
    scene.start("wide", 0);
    await made;
    const warning =
      /^warning: 2 of 5 replicas .*can never be allocated, because only 4 data nodes/m;
    expect(terminal.stderr.join("\n")).toMatch(warning);
    terminal.stderr.length = 0;
    await run("index settings wide number_of_replicas=4");
    expect(terminal.stderr.join("\n")).toMatch(
      /^warning: 1 of 4 replicas .*can never be allocated/,
    );
  });

  it("fails if the index already exists", async () => {
    await run("index create logs");
    expect((await failure("index create logs")).message).toContain("logs");
  });
});

describe("the commands 'index list' and 'index show'", () => {
  it("print index health and shard locations", async () => {
    expect(await run("index list")).toContain("no indices.");
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    scene.createStartedIndex("alone", ["n1"]);
    const lines = (await run("index list")).split("\n");
    expect(lines[1]).toMatch(/^alone +green +open +1 +0 +1\/1 +\S+Z$/);
    expect(lines[2]).toMatch(/^logs +yellow +open +1 +1 +1\/2 +\S+Z$/);
    const text = await run("index show logs");
    expect(text).toContain("index logs: yellow, 1 shard, 1 replica of each, 1 of 2 copies active");
    expect(text).toMatch(/^ +0 +primary +started +n1 +-$/m);
    expect(text).toMatch(/^ +0 +replica +unassigned +- +index created$/m);
    expect(text).toContain("quidditch-admin shard explain logs 0");
    expect(JSON.parse(await run("index list --json"))).toMatchObject({
      indices: [{ index_name: "alone", health: "CLUSTER_STATUS_GREEN" }, { index_name: "logs" }],
    });
    expect(JSON.parse(await run("index show alone --json"))).toMatchObject({
      index: { index_name: "alone" },
      shards: [{ shard_id: 0, copies: [{ node_id: "n1" }] }],
    });
    const missing = await failure("index show nope");
    expect(missing.exit).toBe(exitCode.bug);
    expect(missing.message).toContain("nope");
  });
});

describe("commands for indices", () => {
  it("'index settings' shows and changes the settings of an existing index, and fails for a deleted index", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    expect(await run("index settings logs")).toMatch(/^index.number_of_replicas +0$/m);
    const key = "index.routing.allocation.total_shards_per_node";
    const changed = await run(`index settings logs index.number_of_replicas=2 ${key}=3`);
    expect(changed).toMatch(/^index.number_of_replicas +2$/m);
    expect(changed).toMatch(/total_shards_per_node +3$/m);
    expect(await run(`index settings logs ${key}=`)).not.toContain(key);
    expect((await failure(`index settings logs ${key}=some`)).message).toContain("[some]");
    expect(await run("index settings logs number_of_replicas=1")).toMatch(/^\S+_replicas +1$/m);
    const wrong = await failure("index settings logs index.number_of_replicas=two");
    expect(wrong.exit).toBe(exitCode.usage);
    expect(await run("index delete logs")).toBe("deleted index logs");
    expect((await failure("index settings logs")).message).toContain("index not found: logs");
  });

  it("'shard explain' suggests a command that unblocks an unassigned replica", async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"], { numberOfReplicas: 1 });
    await run("index settings logs index.routing.allocation.total_shards_per_node=1");
    await run("index settings logs index.routing.allocation.require._name=n1");
    const advised = /quidditch-admin (index settings .*)$/m.exec(await run("shard explain logs"));
    await run(advised?.[1] ?? "");
    expect(await run("shard explain logs")).toContain("the next plan places it on n2");
  });

  it("'index close' and 'index open' close and reopen an existing index", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    expect(await run("index close logs")).toBe("closed index logs");
    expect(harness.controlPlane.state.indices.get("logs")?.state).toBe("closed");
    expect(await run("index open logs")).toBe("opened index logs");
    expect((await failure("index close nope")).exit).toBe(exitCode.bug);
  });
});

describe("a CLI command during master failures", () => {
  it("fails only if none of the given masters is reachable", async () => {
    const [port] = await freePorts(1);
    scene.registerNodes("n1");
    const dead = `127.0.0.1:${String(port)}`;
    const alive = `127.0.0.1:${String(harness.port)}`;
    expect(await run("node list", [dead, alive])).toContain("1 data node");
    expect(await run("node exclude n1", [dead, alive])).toContain("receives no new copies");
    const none = await failure("node list", [dead]);
    expect(none.exit).toBe(exitCode.temporary);
    expect(none.message.split("\n")).toEqual([
      "no leader was reached:",
      `  ${dead}: connection refused; start the master, or use --endpoint for another one`,
    ]);
  });

  it("reports an unknown outcome if the leader is lost during a write", async () => {
    harness.controlPlane.failures.push(new MasterError("leader_lost", "the leader went away"));
    const unknown = await failure("settings set note=x");
    expect(unknown.exit).toBe(exitCode.temporary);
    expect(unknown.message).toContain("the change may have been made");
    expect(unknown.message).toContain("quidditch-admin settings get");
    expect(harness.controlPlane.proposals).toHaveLength(1);
  });
});

describe("command-line validation", () => {
  it.each([
    ["node drain", "NODE is missing"],
    ["node restart n1 --wait", "'node restart' has no flag --wait"],
    ["node drain n1 --expires 5", "--expires: "],
    ["shard move logs x n1 n2", "SHARD: "],
    ["shard move logs 0 n1", "TO is missing"],
    ["shard cancel logs 0 n1 --accept-data-loss", "has no flag --accept-data-loss"],
    ["shard explain logs 0 more", "unexpected argument: more"],
    ["shard moves --limit 1001", "--limit: "],
    ["plan apply", "ID is missing"],
    ["plan nothing", "there is no command 'plan nothing'"],
    ["plan --add-nodes many", "--add-nodes: "],
    ["plan --add-nodes 1,zone", "write zone=VALUE"],
    ["plan --add-nodes 1,zone=", "zone has no value"],
    ["plan --set x", "write x=VALUE"],
    ["plan --set-index logs", "write INDEX:logs"],
    ["plan --remove-zone a --remove-zone b", "--remove-zone is given twice"],
    ["settings set a", "write a=VALUE"],
    ["settings set a=", "to reset it, run 'settings unset'"],
    ["settings set", "KEY=VALUE... is missing"],
    ["index close", "INDEX is missing"],
  ])("explains the syntax error in the command '%s'", (line, text) => {
    const parse = (): unknown => parseAdminArguments(line.split(" "));
    expect(parse).toThrow(FatalError);
    expect(parse).toThrow(text);
  });
});

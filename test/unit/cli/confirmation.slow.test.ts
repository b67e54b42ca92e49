/** Commands that cannot be undone ask in a terminal, and only there. */
import { refusedExit } from "../../../src/common/base/errors.js";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { commands } from "../../../src/cli/command-line/commands.js";
import { runCommandLine } from "../../../src/cli/run.js";
import type { UpgradeAdmin, UpgradeView } from "../../../src/master/cluster/member.js";
import { emptyReport } from "../../../src/master/leader/requests/data-node.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { FakeSnapshots, storedIndex } from "../../support/api/fake-snapshots.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { repositorySet, snapshotNode } from "../../support/state/snapshot-commands.js";

let harness: GrpcHarness;
let members: FakeMemberAdmin;
let scene: AllocationSetup;
let directory: string;
let questions: string[];

const unfinished: UpgradeView = { featureVersion: 1, newest: 2, waitsFor: [] };
const upgradeAdmin: UpgradeAdmin = {
  upgrade: () => unfinished,
  finishUpgrade: () => Promise.resolve({ ...unfinished, featureVersion: 2 }),
};

beforeEach(async () => {
  members = new FakeMemberAdmin();
  // The harness is the only endpoint.
  for (const memberId of [101, 102, 103]) {
    members.edit(memberId, { grpcAddress: "", lastContactMs: 40 });
  }
  harness = new GrpcHarness({ memberAdmin: members, upgradeAdmin });
  scene = new AllocationSetup(harness.controlPlane);
  await harness.start();
  onTestFinished(() => harness.stop());
  directory = mkdtempSync(join(tmpdir(), "confirmation-"));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  questions = [];
});

/** Runs a command with an answer for each question; without an answer, there is no terminal. */
async function run(line: string, answer?: boolean): Promise<unknown> {
  const terminal = new RecordedTerminal();
  const ask = (question: string): Promise<boolean> => {
    questions.push(question);
    return Promise.resolve(answer === true);
  };
  const words = line.replace("{directory}", directory).split(" ");
  const spec = commands.find(({ group, name }) => group === words[0] && name === words[1]);
  const endpoint = ["--endpoint", `127.0.0.1:${String(harness.port)}`];
  const isOnline = spec?.flags.includes("endpoint") === true;
  return runCommandLine(
    [...words, ...(isOnline ? endpoint : [])],
    answer === undefined ? terminal : Object.assign(terminal, { ask }),
  ).catch((thrown: unknown) => thrown);
}

const declined = { exit: refusedExit, message: expect.stringMatching(/^nothing was /) as string };

/** Every command that cannot be undone, and its question. */
const finalCommands: readonly (readonly [line: string, question: RegExp])[] = [
  [
    "member remove m2",
    /^The cluster then stops if one more master fails\.\nRemove m2 .*permanently/,
  ],
  ["member replace m2 m9:9300 --no-wait", /^Replace m2 .*permanently with .* m9:9300/],
  ["upgrade finish", /^Older releases cannot read .*Finish the upgrade/],
  ["cluster confirm-deletions", /^Let policies delete again/],
  ["node rollout --timeout 1s false {node}", /^Restart 2 data nodes/],
  ["index delete logs", /^Delete index logs and all its documents/],
  ["index purge old", /^Permanently delete the documents of the deleted index old/],
  ["index adopt old --shards 1 --accept-data-loss", /^Create index old, even if documents are/],
  [
    "index discard old n1 --accept-data-loss",
    /the 3 documents\nDelete the dangling shards of old on n1/,
  ],
  ["shard allocate-empty-primary logs 0 n2 --accept-data-loss", /lose all its documents/],
  ["shard allocate-stale-primary logs 0 n2 --accept-data-loss", /lose all later documents/],
  ["shard promote-remaining n1 --accept-data-loss", /lose the documents that the promoted copies/],
  ["snapshot delete old", /^Permanently delete old from backups/],
  ["snapshot remove-cluster dead --accept-data-loss", /^Permanently delete .* of cluster dead/],
  ["snapshot restore logs --snapshot first --replace --timeout 1s", /^Replace index logs/],
  ["snapshot unschedule daily", /^Delete policy daily, and stop its backups/],
  ["stream delete events", /^Delete stream events and all its documents/],
  ["lifecycle delete month", /^Delete lifecycle policy month/],
  ["token revoke ci", /^Revoke token ci and all its secrets/],
  ["tls revoke n1 --dir {directory}/tls", /^Revoke all certificates of n1 permanently/],
];

function addSnapshot(): void {
  scene.commit(snapshotNode("n3"), repositorySet({ name: "backups" }));
  const snapshots = new FakeSnapshots(harness.controlPlane.state.clusterUuid);
  snapshots.add("first", [storedIndex("logs")]);
  harness.deps.leaderQueries.leaderSnapshots = snapshots.leader;
}

describe("irreversible commands", () => {
  beforeEach(async () => {
    scene.registerNodes("n1", "n2");
    scene.createStartedIndex("logs", ["n1"]);
    const ref = { indexName: "old", indexUuid: "u", shard: 0 };
    const copy = { ...emptyReport, ...ref, allocationId: "a", docsCount: 3 };
    harness.deps.leaderQueries.report("n1", [copy]);
    const { epoch } = harness.controlPlane.leader();
    scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    scene.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling: [ref] });
    await run("tls init --dir {directory}/tls");
    await run("tls issue node n1 --dir {directory}/tls");
  });

  it.each(finalCommands)(
    "the CLI asks for confirmation in a terminal before it runs the command line '%s'",
    async (line, question) => {
      if (line.startsWith("shard ")) scene.loseNode("n1");
      if (line.startsWith("snapshot ")) addSnapshot();
      const { version } = harness.controlPlane.state;
      expect(await run(line, false)).toMatchObject(declined);
      expect(questions).toEqual([expect.stringMatching(question)]);
      expect(members.operations).toEqual([]);
      expect(harness.controlPlane.state.version).toBe(version);
    },
  );

  it.each(finalCommands)(
    "the CLI runs the command line '%s' without a prompt if --yes is given or there is no terminal",
    async (line) => {
      if (line.startsWith("snapshot ")) addSnapshot();
      const withoutTerminal = await run(line);
      expect(withoutTerminal).not.toMatchObject(declined);
      expect(await run(`${line} --yes`, false)).not.toMatchObject(declined);
      expect(questions).toEqual([]);
    },
  );

  it("'shard promote-remaining' warns of each name that the cluster does not know", async () => {
    scene.loseNode("n1");
    const terminal = new RecordedTerminal();
    const line = `shard promote-remaining n1 n2 m1x --dry-run --endpoint 127.0.0.1:${harness.port}`;
    await runCommandLine(line.split(" "), terminal);
    expect(terminal.stderr).toEqual([expect.stringContaining("knows no node m1x; check the name")]);
  });

  it("the list of tested commands includes every command that prompts, except 'cluster revive'", () => {
    const tested = finalCommands.map(([line]) => line.split(" ").slice(0, 2).join(" "));
    const asking = commands.filter(({ flags }) => flags.includes("yes"));
    // revival.slow.test.ts has the data directories that this command needs.
    const others = asking.filter(({ name }) => name !== "revive");
    expect(others.map(({ group, name }) => `${group} ${name}`).sort()).toEqual(tested.sort());
  });
});

describe("the confirmation prompt of member remove", () => {
  it("says how many master failures the cluster tolerates after the removal", async () => {
    for (const peerAddress of ["m4:9300", "m5:9300", "m6:9300"]) {
      await members.administer(
        { kind: "add", peerAddress, suffrage: "voter" },
        { deadlineMs: undefined },
      );
    }
    for (const memberId of [201, 202, 203]) {
      members.promoteCaughtUp(memberId);
      members.edit(memberId, { lastContactMs: 40 });
    }
    await run("member remove m6", false);
    members.edit(202, { lastContactMs: 60_000 });
    await run("member remove m6", false);
    members.edit(203, { suffrage: "learner" });
    await run("member remove m6", false);
    expect(questions).toEqual([
      "2 more masters can then fail before the cluster stops.\nRemove m6 (id 203) permanently?",
      "1 more master can then fail before the cluster stops.\nRemove m6 (id 203) permanently?",
      "Remove m6 (id 203) permanently?",
    ]);
  });
});

describe("the prompt before allocating an empty or stale primary", () => {
  const ways: Readonly<Record<string, () => void>> = {
    "does not respond": () => {
      scene.loseNode("n1");
    },
    "was shut down cleanly": () => {
      const node = harness.controlPlane.state.nodes.get("n1");
      const incarnation = node?.incarnation ?? 0;
      scene.commit({ kind: "node.unregister", nodeId: "n1", incarnation });
    },
  };
  it.each(Object.entries(ways))(
    "warns that the shard's data still exists on a node that %s",
    async (_, leave) => {
      scene.registerNodes("n1", "n2");
      scene.createStartedIndex("logs", ["n1"]);
      leave();
      const lost = scene.copy("logs", 0);
      if (lost.state !== "UNASSIGNED") throw new Error("the primary is not lost");
      harness.controlPlane.nowMs = () => lost.sinceMs + 8_000;
      const returning = "node [n1] has a complete copy and can return: it has been gone for 8 s";
      for (const kind of ["empty", "stale"]) {
        const line = `shard allocate-${kind}-primary logs 0 n2 --accept-data-loss`;
        await run(line, false);
        expect(questions.pop()).toContain(returning);
        const terminal = new RecordedTerminal();
        const endpoint = `127.0.0.1:${String(harness.port)}`;
        await runCommandLine([...line.split(" "), "--dry-run", "--endpoint", endpoint], terminal);
        expect(terminal.stdout.join("\n")).toContain(returning);
      }
    },
  );
});

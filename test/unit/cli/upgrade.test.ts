/** Tests `upgrade check` and `upgrade finish`. */
import { describe, expect, it, onTestFinished } from "vitest";

import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import type { UpgradeAdmin, UpgradeView } from "../../../src/master/cluster/member.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { freePorts } from "../../support/processes.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

/** A cluster whose members support feature version 2, except those in `waitsFor`. */
class FakeUpgradeAdmin implements UpgradeAdmin {
  view: UpgradeView = {
    featureVersion: 1,
    newest: 2,
    waitsFor: [{ nodeId: "m3", knows: undefined }],
  };

  upgrade(): UpgradeView {
    return this.view;
  }

  finishUpgrade(): Promise<UpgradeView> {
    if (this.view.waitsFor.length > 0) throw new MasterError("wrong_state", "it waits for m3");
    this.view = { ...this.view, featureVersion: this.view.newest };
    return Promise.resolve(this.view);
  }
}

async function start(): Promise<{
  readonly admin: FakeUpgradeAdmin;
  readonly members: FakeMemberAdmin;
  readonly selfCheck: { diskLow: boolean };
  readonly run: (line: string) => Promise<string>;
}> {
  const admin = new FakeUpgradeAdmin();
  const members = new FakeMemberAdmin();
  // Only the harness is reachable.
  for (const memberId of [101, 102, 103]) members.edit(memberId, { grpcAddress: "" });
  const selfCheck = {
    diskFreeBytes: 5000,
    diskLow: false,
    diskCritical: false,
    fallsBehind: false,
    droppedAppendsCount: 0,
    differingMembersCount: 0,
    lags: [],
  };
  const harness = new GrpcHarness({ memberAdmin: members, upgradeAdmin: admin, selfCheck });
  await harness.start();
  onTestFinished(() => harness.stop());
  const run = async (line: string): Promise<string> => {
    const endpoint = `127.0.0.1:${String(harness.port)}`;
    const terminal = new RecordedTerminal();
    const args = [...line.split(" "), "--endpoint", endpoint];
    await runAdminCommand(args, { clock: VirtualClock.skippingWaits(), terminal });
    return terminal.stdout.join("\n");
  };
  return { admin, members, selfCheck, run };
}

it("'upgrade finish' fails with the name of a master that is not connected", async () => {
  const { run } = await start();
  const waits = "The upgrade is not finished (feature version 1; 2 is available). It waits for m3.";
  expect(await run("member list")).toContain(waits);
  const refused: unknown = await run("upgrade finish").catch((thrown: unknown) => thrown);
  expect(refused).toBeInstanceOf(FatalError);
  const message = expect.stringMatching(
    /^refused: cannot finish the upgrade: m3 is not connected/,
  ) as string;
  expect(refused).toMatchObject({ exit: 1, message });
});

it("'upgrade finish' enables the new release's features, and a second run changes nothing", async () => {
  const { admin, run } = await start();
  admin.view = { ...admin.view, waitsFor: [] };
  expect(await run("member list")).toContain("Run: quidditch-admin upgrade finish");
  expect(await run("upgrade finish")).toContain("finished the upgrade: feature version 2");
  expect(await run("upgrade finish")).toContain(
    "nothing to finish: feature version 2 is the newest",
  );
  expect(await run("member list")).not.toContain("upgrade");
  expect(JSON.parse(await run("upgrade finish --json"))).toMatchObject({
    upgrade: { feature_version: 2, can_finish: false },
  });
});

describe("the check before stopping a master for an upgrade", () => {
  /** Three members that keep up. */
  async function settled(): Promise<Awaited<ReturnType<typeof start>>> {
    const started = await start();
    for (const memberId of [101, 102, 103]) {
      const { lastContactMs } = memberId === 103 ? { lastContactMs: 900 } : { lastContactMs: 0 };
      started.members.edit(memberId, { appliedLogIndex: 119, lastContactMs });
    }
    return started;
  }

  async function refusal(outcome: Promise<string>): Promise<string> {
    const thrown: unknown = await outcome.catch((error: unknown) => error);
    if (!(thrown instanceof FatalError)) throw new Error(`it ended with ${String(thrown)}`);
    return `${String(thrown.exit)} ${thrown.message}`;
  }

  it("prints the order in which to stop the masters", async () => {
    const { run } = await settled();
    const text = "m2 can be stopped now; order: m2, m3, m1 (leader)";
    expect(await run("upgrade check")).toBe(text);
    expect(await run("upgrade check 103")).toContain("m3 can be stopped now");
    expect(JSON.parse(await run("upgrade check --json"))).toMatchObject({
      may_stop: true,
      node_id: "m2",
      obstacles: [],
      members: [
        { node_id: "m2", is_leader: false },
        { node_id: "m3", is_leader: false },
        { node_id: "m1", is_leader: true, release: "1.2.3" },
      ],
    });
  });

  it("fails with the reasons if stopping that master is unsafe", async () => {
    const { run, members, selfCheck } = await settled();
    members.edit(103, { lastContactMs: 60_000 });
    expect(await refusal(run("upgrade check"))).toContain("1 m2 cannot be stopped now:\nm3 does");
    members.edit(103, { lastContactMs: 9, lagEntriesCount: 5_000 });
    expect(await refusal(run("upgrade check"))).toContain("m3 is 5000 entries behind");
    members.edit(103, { lagEntriesCount: 0 });
    selfCheck.diskLow = true;
    expect(await refusal(run("upgrade check"))).toContain("m1: The disk of its data directory is");
    expect(await refusal(run("upgrade check m9"))).toContain("1 there is no member m9");
  });

  it("fails if the CLI cannot reach another running master", async () => {
    const { run, members } = await settled();
    const [port = 0] = await freePorts(1);
    members.edit(103, { grpcAddress: `127.0.0.1:${String(port)}` });
    expect(await refusal(run("upgrade check"))).toBe(
      "1 m2 cannot be stopped now:\ncannot check the disks and certificates of m3: its " +
        "machine responds, but no master runs there",
    );
    // A master that is down may be stopped.
    members.edit(103, { lastContactMs: 60_000 });
    expect(await run("upgrade check m3")).toContain("m3 can be stopped now");
  });

  it("keeps retrying during a leader election if --wait is given", async () => {
    const { run, members } = await settled();
    members.edit(103, { lastContactMs: 60_000 });
    members.upcomingFailures.push(new MasterError("no_leader", "nobody leads"));
    members.onList = () => {
      if (members.membersCallsCount === 40) members.edit(103, { lastContactMs: 5 });
    };
    expect(await run("upgrade check m2 --wait 10m")).toContain("m2 can be stopped now");
    expect(members.membersCallsCount).toBeGreaterThanOrEqual(40);
  });

  it("reports the reason for its refusal even if --wait is longer than --timeout", async () => {
    const { run, members } = await settled();
    members.edit(103, { lastContactMs: 60_000 });
    const text = await refusal(run("upgrade check m2 --wait 12s --timeout 2s"));
    expect(text).toContain("1 m2 cannot be stopped now:\nm3 does not answer the leader");
  });

  it("fails immediately if too few voters would remain for a quorum", async () => {
    const { run, members } = await settled();
    members.drop(103);
    expect(await refusal(run("upgrade check m2 --wait 10m"))).toContain("Add members first");
    expect(members.membersCallsCount).toBeLessThan(5);
  });

  it("distinguishes a missing leader from unreachable masters by its exit status", async () => {
    const { run, members } = await settled();
    members.upcomingFailures.push(new MasterError("no_leader", "nobody leads"));
    expect(await refusal(run("upgrade check"))).toContain(
      "1 no master can be stopped now:\nthere is no leader",
    );
    const [port = 0] = await freePorts(1);
    const args = `upgrade check --timeout 1s --endpoint 127.0.0.1:${String(port)}`.split(" ");
    const deps = { clock: VirtualClock.skippingWaits(), terminal: new RecordedTerminal() };
    const outcome = runAdminCommand(args, deps);
    await expect(outcome).rejects.toMatchObject({ exit: 75 });
  });
});

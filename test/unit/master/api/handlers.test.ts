/** Results of gRPC handlers, over a real connection to one master. integration/contract/grpc/ has more. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";

import { Admission } from "../../../../src/master/api/admission.js";
import { EventJournal } from "../../../../src/master/api/event-journal.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import type { MoveAdmin, UpgradeView } from "../../../../src/master/cluster/member.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { tokenAt } from "../../../support/security/access/token-at.js";
import { indexCreate, tokenSet } from "../../../support/state/commands.js";
import { hashOfSecret, newSecret } from "../../../../src/common/security/access/tokens.js";

async function started(
  options: ConstructorParameters<typeof GrpcHarness>[0] = {},
): Promise<GrpcHarness> {
  const harness: GrpcHarness = new GrpcHarness({
    admission: new Admission({
      plainRoles: ["admin"],
      tokenOf: (secret) =>
        tokenAt(harness.controlPlane.state, secret, harness.controlPlane.nowMs()),
    }),
    ...options,
  });
  harness.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  await harness.start();
  onTestFinished(() => harness.stop());
  return harness;
}

const invalid = { code: status.INVALID_ARGUMENT };

describe("access tokens", () => {
  it("identify a client from CreateToken until RevokeToken", async () => {
    const harness = await started();
    const { secret } = await harness.ok("CreateToken", { name: "ci", role: "admin" });
    const listed = await harness.ok("ListTokens", {});
    expect(listed.tokens).toMatchObject([{ name: "ci", role: "admin", expires_at_ms: 0 }]);
    expect(JSON.stringify(listed)).not.toContain(secret);
    const access = await harness.ok("GetAccess", { token: secret });
    expect(access).toMatchObject({ roles: ["admin"], http_port: 9400, http_has_tls: false });
    expect(access.name).toContain("ci");

    await harness.ok("RevokeToken", { name: "ci" });
    expect((await harness.ok("ListTokens", {})).tokens).toEqual([]);
    const revoked = await harness.ok("GetAccess", { token: secret });
    expect(revoked.roles).toEqual([]);
    expect(revoked.rejection).toContain("revoked");
  });

  it("with indices have no role for a node that does not know limits", async () => {
    const harness = await started();
    const request = { token: { name: "web", role: "reader" }, indices: ["logs"] };
    const { secret: token } = await harness.ok("CreateLimitedToken", request);
    const forOldNode = await harness.ok("GetAccess", { token });
    expect(forOldNode.roles).toEqual([]);
    expect(forOldNode.rejection).toContain("upgrade the node");
    await harness.ok("UpdateToken", { name: "web", indices: ["audit-*"] });
    expect(await harness.ok("GetAccess", { token, knows_limits: true })).toMatchObject({
      roles: [],
      limits: { role: "reader", indices: ["audit-*"] },
    });
  });

  it("are unknown only in a state that the leader has confirmed", async () => {
    const harness = await started();
    const { controlPlane } = harness;
    const token = newSecret();
    const read = vi.spyOn(controlPlane, "read");
    read.mockRejectedValueOnce(new MasterError("no_leader", "there is no leader"));
    expect(JSON.stringify(await harness.refused("GetAccess", { token }))).toContain("no leader");
    read.mockImplementationOnce(() => {
      controlPlane.accept(tokenSet("late", "", { hash: hashOfSecret(token) }));
      return Promise.resolve(controlPlane.local());
    });
    expect(await harness.ok("GetAccess", { token })).toMatchObject({ roles: ["reader"] });
  });

  it("need a name and a known role", async () => {
    const harness = await started();
    const withoutName = await harness.refused("CreateToken", { role: "admin" });
    const unknownRole = await harness.refused("CreateToken", { name: "ci", role: "root" });
    expect([withoutName, unknownRole]).toMatchObject([invalid, invalid]);
    expect(await harness.refused("RevokeToken", {})).toMatchObject(invalid);
  });
});

it("ListIndices returns pages in the order of the names, and rejects an unknown name", async () => {
  const harness = await started();
  for (const name of ["c", "a", "b"]) {
    harness.controlPlane.accept(indexCreate(name, { numberOfShards: 2, numberOfReplicas: 1 }));
  }
  const first = await harness.ok("ListIndices", { page_size: 2 });
  expect(first.indices).toMatchObject([
    { index_name: "a", is_open: true, active_copies_count: 0, copies_count: 4 },
    { index_name: "b" },
  ]);
  expect(await harness.ok("ListIndices", { page_token: first.next_page_token })).toMatchObject({
    indices: [{ index_name: "c" }],
    next_page_token: "",
  });
  const { code } = await harness.refused("ListIndices", { index_names: ["a", "d"] });
  expect(code).toBe(status.NOT_FOUND);
});

it("ListShardFigures returns the reported documents and bytes of each shard", async () => {
  const harness = await started();
  harness.controlPlane.accept(indexCreate("logs", { numberOfShards: 2 }));
  expect(await harness.ok("ListShardFigures", {})).toMatchObject({
    indices: [
      { index_name: "logs", shard_ids: [0, 1], docs_counts: [5, 7], sizes_bytes: [700, 300] },
    ],
    next_page_token: "",
  });
});

it("ListFindings reports a data node that is offline", async () => {
  const harness = await started();
  const setup = new AllocationSetup(harness.controlPlane);
  setup.registerNodes("n1", "n2");
  setup.createStartedIndex("logs", ["n1", "n2"]);
  setup.loseNode("n2");
  const { findings, seen_by: seenBy } = await harness.ok("ListFindings", {});
  expect(seenBy).toBe("master-1");
  expect(findings.map(({ text }) => text)).toContainEqual(expect.stringMatching(/n2.*offline/));
});

it("ListEvents returns the events after the cursor", async () => {
  const journal = new EventJournal("run");
  const harness = await started({ journal });
  const event = { kind: "index", subject: "logs", text: "was created" } as const;
  journal.add({ ...event, atMs: 5 });
  const { events, cursor } = await harness.ok("ListEvents", {});
  expect(events).toMatchObject([{ ...event, at_ms: 5 }]);
  expect((await harness.ok("ListEvents", { cursor })).events).toEqual([]);
});

it("ReportBackup records a backup, unless its version is newer than the cluster state", async () => {
  const harness = await started();
  const { version } = harness.controlPlane.state;
  await harness.ok("ReportBackup", { version });
  expect(await harness.refused("ReportBackup", { version: version + 9 })).toMatchObject(invalid);
  expect(harness.controlPlane.state.backups).toMatchObject([{ version }]);
});

it("a member can be added, promoted, given a new address, replaced and removed", async () => {
  const harness = await started({ memberAdmin: new FakeMemberAdmin() });
  const added = await harness.ok("AddMember", { peer_address: "m4:9300", learner: true });
  const m4 = { member_id: added.member_id };
  expect(added.members?.members.at(-1)).toMatchObject({ ...m4, promotes: false });
  const promoted = await harness.ok("PromoteMember", m4);
  expect(promoted.members?.members.at(-1)).toMatchObject({ ...m4, promotes: true });
  const updated = await harness.ok("UpdateMember", { ...m4, peer_address: "m4:9310" });
  expect(updated.members?.members.at(-1)).toMatchObject({ ...m4, peer_address: "m4:9310" });
  const replaced = await harness.ok("ReplaceMember", { ...m4, peer_address: "m5:9300" });
  expect(replaced.members?.members.at(-1)).toMatchObject({ replaces: m4.member_id });
  expect((await harness.ok("RemoveMember", m4)).members?.removed).toContain(m4.member_id);
});

it("GetUpgrade shows whether an upgrade can finish, and FinishUpgrade finishes it", async () => {
  let view: UpgradeView = { featureVersion: 3, newest: 4, waitsFor: [] };
  const finishUpgrade = (): Promise<UpgradeView> => {
    view = { ...view, featureVersion: view.newest };
    return Promise.resolve(view);
  };
  const harness = await started({ upgradeAdmin: { upgrade: () => view, finishUpgrade } });
  const before = { feature_version: 3, newest_feature_version: 4, can_finish: true };
  expect((await harness.ok("GetUpgrade", {})).upgrade).toMatchObject(before);
  const after = { feature_version: 4, can_finish: false };
  expect((await harness.ok("FinishUpgrade", {})).upgrade).toMatchObject(after);
  expect((await harness.ok("GetUpgrade", {})).upgrade).toMatchObject(after);
});

describe("MoveCluster", () => {
  const moveAdmin: MoveAdmin = {
    isMoving: false,
    move: (to) => Promise.resolve({ backend: "raft", isDone: false, text: `to ${to}`, moveId: 7 }),
    cancel: () => Promise.resolve({ backend: "raft", isDone: true, text: "cancelled" }),
  };

  it("starts or cancels a move, and rejects an unknown backend", async () => {
    const harness = await started({ moveAdmin });
    const moving = { home: "raft", is_done: false, text: "to kubernetes", move_id: 7 };
    expect(await harness.ok("MoveCluster", { to: "kubernetes" })).toMatchObject(moving);
    const cancelled = { is_done: true, text: "cancelled" };
    expect(await harness.ok("MoveCluster", { cancel: true })).toMatchObject(cancelled);
    expect(await harness.refused("MoveCluster", { to: "etcd" })).toMatchObject(invalid);
  });

  it("returns the address of the Raft leader if this member cannot move the cluster", async () => {
    const move = (): Promise<never> => Promise.reject(new MasterError("not_leader", "m1 leads"));
    const memberAdmin = new FakeMemberAdmin();
    const harness = await started({ moveAdmin: { ...moveAdmin, move }, memberAdmin });
    expect((await harness.ok("MoveCluster", { to: "kubernetes" })).ask).toBe("m1:9301");
  });
});

describe("RewriteLog", () => {
  it("accepts a loss of data only if the request does", async () => {
    const accepted: unknown[] = [];
    const harness = await started({
      logAdmin: {
        rewriteLog: ({ acceptsDataLoss }) => {
          accepted.push(acceptsDataLoss);
          return Promise.resolve({ position: 12, version: 9 });
        },
      },
    });
    expect(await harness.ok("RewriteLog", {})).toMatchObject({ log_position: 12, version: 9 });
    await harness.ok("RewriteLog", { accept_data_loss: true });
    expect(accepted).toEqual([false, true]);
  });

  it("names the alternative for a cluster that uses Raft", async () => {
    const harness = await started();
    expect((await harness.refused("RewriteLog", {})).text).toContain("cluster revive");
  });
});

it("SetLogLevel sets a known level for a limited time", async () => {
  const changes: unknown[] = [];
  const harness = await started({
    logLevels: { configured: "info", setFor: (...change) => void changes.push(change) },
  });
  expect(await harness.ok("SetLogLevel", { level: "debug", for_ms: 500 })).toMatchObject({
    level: "debug",
    configured_level: "info",
    until_ms: harness.clock.wallMs() + 500,
  });
  for (const request of [{ level: "loud", for_ms: 500 }, { level: "debug" }]) {
    expect(await harness.refused("SetLogLevel", request)).toMatchObject(invalid);
  }
  expect(changes).toEqual([["debug", 500]]);
});

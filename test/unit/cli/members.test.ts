/** The commands on members against a real server over members that a test makes up. */
import { Server as GrpcApiServer, ServerCredentials } from "@grpc/grpc-js";
import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { FatalError, MasterError, exitCode } from "../../../src/common/base/errors.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { freePorts } from "../../support/processes.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

let admin: FakeMemberAdmin;
let harness: GrpcHarness;
let terminal: RecordedTerminal;
let clock: VirtualClock;

async function startHarness(memberAdmin?: FakeMemberAdmin): Promise<GrpcHarness> {
  const made = new GrpcHarness({ memberAdmin });
  await made.start();
  onTestFinished(() => made.stop());
  return made;
}

beforeEach(() => {
  admin = new FakeMemberAdmin();
  terminal = new RecordedTerminal();
  clock = VirtualClock.skippingWaits();
});

const servers: Server[] = [];
const sockets: Socket[] = [];

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const server of servers.splice(0)) server.close();
});

function endpointOf(made: GrpcHarness): string {
  return `127.0.0.1:${String(made.port)}`;
}

/** Runs a command line; endpoints that it does not name are those of the harness. */
async function run(line: string, endpoints?: readonly string[]): Promise<void> {
  if (endpoints === undefined) harness = await startHarness(admin);
  const flags = (endpoints ?? [endpointOf(harness)]).flatMap((one) => ["--endpoint", one]);
  await runAdminCommand([...line.split(" "), ...flags], { clock, terminal });
}

async function failure(line: string, endpoints?: readonly string[]): Promise<FatalError> {
  const thrown = await run(line, endpoints).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (thrown instanceof FatalError) return thrown;
  throw new Error(`'${line}' was not refused: ${String(thrown)}`);
}

/** The queried member stops after its current answers. */
function leave(): void {
  harness.server.stop(1_000).catch(() => undefined);
}

/** The endpoint of a server that accepts connections and never responds. */
async function silentEndpoint(): Promise<string> {
  return listening(createServer((socket) => sockets.push(socket)));
}

async function listening(server: Server): Promise<string> {
  servers.push(server);
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("it has no port");
  return `127.0.0.1:${String(address.port)}`;
}

/** The endpoint of a server that speaks HTTP and no gRPC. */
async function httpEndpoint(): Promise<string> {
  return listening(createHttpServer((_, response) => response.end("{}")));
}

/** The endpoint of a server that speaks gRPC and has none of a master's services. */
async function strangeEndpoint(): Promise<string> {
  const server = new GrpcApiServer();
  onTestFinished(() => {
    server.forceShutdown();
  });
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  return `127.0.0.1:${String(port)}`;
}

/** An endpoint without a listener. */
async function deadEndpoint(): Promise<string> {
  const [port] = await freePorts(1);
  return `127.0.0.1:${String(port)}`;
}

describe("member list", () => {
  it("prints a table whose columns line up", async () => {
    admin.edit(102, { appliedLogIndex: 118_000, lastContactMs: 3_240 });
    await run("member list");
    expect(terminal.stdout).toEqual([
      "cluster cluster-uuid, epoch 7, 3 voters, leader: m1",
      "",
      "NODE   ID  PEER ADDRESS  API ADDRESS  ROLE    TERM  LAST LOG INDEX  COMMITTED  APPLIED  ENTRIES BEHIND  LAST SEEN",
      "m1    101  m1:9300       m1:9301      leader     7             120        119      118               0          -",
      "m2    102  m2:9300       m2:9301      voter      7             120        119   118000               0  3.2 s ago",
      "m3    103  m3:9300       m3:9301      voter      7             120        119      118              12    not yet",
      "",
      "Removed member IDs: 99",
    ]);
    expect(terminal.stderr).toEqual([]);
  });

  it("adds a zone column if any master has a zone", async () => {
    admin.edit(102, { zone: "zone-b" });
    await run("member list");
    const ends = terminal.stdout.slice(2, 6).map((line) => line.trimEnd().split(/ {2,}/).at(-1));
    expect(ends).toEqual(["ZONE", "-", "zone-b", "-"]);
  });

  it("prints ' leader ' only in the leader's row, as existing scripts expect", async () => {
    await run("member list");
    const rows = terminal.stdout.filter((line) => line.includes(" leader "));
    expect(rows.map((line) => line.split(" ")[0])).toEqual(["m1"]);
  });

  it("warns if the cluster has migrated from these Raft masters to masters that use the Kubernetes API", async () => {
    harness = await startHarness(admin);
    const { controlPlane } = harness;
    controlPlane.leaderView = { ...controlPlane.leaderView, movedTo: "kubernetes" };
    await run("member list", [endpointOf(harness)]);
    expect(terminal.stderr).toEqual([
      "warning: the cluster has moved to masters in Kubernetes mode: connect to one of them",
    ]);
  });

  it("shows the purpose of each learner during a joint consensus change", async () => {
    await admin.administer({ kind: "replace", memberId: 103, peerAddress: "m4:9300" }, noLimit);
    await admin.administer({ kind: "add", peerAddress: "m5:1", suffrage: "voter" }, noLimit);
    await admin.administer({ kind: "add", peerAddress: "m6:1", suffrage: "learner" }, noLimit);
    admin.edit(203, { lastLogIndex: 0 });
    admin.view = { ...admin.view, isJoint: true, removed: Array.from({ length: 11 }, (_, n) => n) };
    await run("member list");
    const lines = terminal.stdout.join("\n");
    expect(lines).toContain("3 voters, 3 learners");
    expect(lines).toMatch(/^m4 .* learner, replaces m3 /m);
    expect(lines).toMatch(/^m5 .* learner, becomes a voter /m);
    expect(lines).toMatch(/^m6 .* - +learner +- +- +- +- +100 /m);
    expect(lines).toContain("Several voters are being changed");
    expect(lines).toContain("Removed member IDs: 3, 4, 5, 6, 7, 8, 9, 10 and 3 earlier");
  });

  it("falls back to each master's own, possibly outdated list if there is no leader", async () => {
    const outsider = new FakeMemberAdmin();
    outsider.isInCluster = false;
    const failing = (): void => {
      const error = new MasterError("no_leader", "no leader is known");
      for (const one of [admin, outsider]) one.upcomingFailures.push(error);
    };
    failing();
    const endpoints = [endpointOf(await startHarness(outsider)), await deadEndpoint()];
    harness = await startHarness(admin);
    const { exit, message } = await failure("member list", [...endpoints, endpointOf(harness)]);
    expect(exit).toBe(exitCode.temporary);
    expect(message).toMatch(/^no leader was reached:/);
    expect(terminal.stdout.slice(0, 2)).toEqual([
      "View of m1, possibly outdated:",
      "cluster cluster-uuid, epoch 7, 3 voters, leader: m1",
    ]);
    expect(terminal.stdout.join("\n")).toMatch(/^m3 .* 118 +- +not yet$/m);
    failing();
    await failure("member list --json", [...endpoints, endpointOf(harness)]);
    const parsed: unknown = JSON.parse(terminal.stdout.at(-1) ?? "");
    expect(parsed).toMatchObject({ own_views: [{ seen_by: "m1", members: [{}, {}, {}] }] });
  });

  it("prints the API response as one JSON document with --json", async () => {
    await run("member list --json");
    expect(terminal.stdout).toHaveLength(1);
    const parsed: unknown = JSON.parse(terminal.stdout[0] ?? "");
    expect(parsed).toMatchObject({
      members: { cluster_uuid: "cluster-uuid", is_joint: false, removed: [99] },
    });
    const text = JSON.stringify(parsed);
    expect(text).toContain('"last_contact_ms":40');
    expect(text).not.toContain('"_');
  });
});

const noLimit = { deadlineMs: undefined };

describe("a 'member' command that contacts the masters", () => {
  it("skips masters that are unreachable or know no leader", async () => {
    const leaderless = new FakeMemberAdmin();
    leaderless.upcomingFailures.push(new MasterError("no_leader", "no leader is known"));
    const first = await startHarness(leaderless);
    harness = await startHarness(admin);
    const dead = await deadEndpoint();
    await run("member list", [dead, endpointOf(first), endpointOf(harness)]);
    expect(leaderless.membersCallsCount).toBe(1);
    expect(admin.membersCallsCount).toBe(1);
  });

  it("skips an endpoint that accepts connections but never responds", async () => {
    harness = await startHarness(admin);
    await run("member list --timeout 600ms", [await silentEndpoint(), endpointOf(harness)]);
    expect(admin.membersCallsCount).toBe(1);
  });

  it("skips Raft and HTTP ports that were given by mistake", async () => {
    harness = await startHarness(admin);
    const others = [await strangeEndpoint(), await httpEndpoint()];
    await run("member list", [...others, endpointOf(harness)]);
    expect(admin.membersCallsCount).toBe(1);
    const { exit, message } = await failure("member list", others);
    expect(exit).toBe(exitCode.temporary);
    expect(message.split("\n").slice(1)).toEqual([
      expect.stringMatching(
        `^  ${others[0] ?? ""}: this port does not implement the gRPC method: .* Raft port`,
      ),
      `  ${others[1] ?? ""}: this port does not speak gRPC: use the gRPC port of the master (9301 by default)`,
    ]);
  });

  it("reports the error of each endpoint if all fail", async () => {
    admin.upcomingFailures.push(new MasterError("no_leader", "no leader is known for 5 s"));
    harness = await startHarness(admin);
    const [dead, silent] = [await deadEndpoint(), await silentEndpoint()];
    const endpoints = [dead, silent, endpointOf(harness), "no-such-host.invalid:9301"];
    const { exit, message } = await failure("member list --timeout 2s", endpoints);
    expect(exit).toBe(exitCode.temporary);
    const lines = message.split("\n");
    expect(lines[0]).toBe("no leader was reached:");
    expect(lines[1]).toContain(`  ${dead}: connection refused; start the master`);
    expect(lines[2]).toMatch(new RegExp(`^  ${silent}: no response within \\d+ ms$`));
    expect(lines[3]).toBe(`  ${endpointOf(harness)}: no leader is known for 5 s`);
    expect(lines[4]).toMatch(/^ {2}no-such-host.invalid:9301: no (such host|answer)/);
  });

  it("exits with status 1 if the responding master does not offer the membership API", async () => {
    harness = await startHarness();
    const { exit, message } = await failure("member list", [endpointOf(harness)]);
    expect(exit).toBe(1);
    expect(message).toContain("does not manage the members");
  });

  it("sends a membership change to the master that returned the member list", async () => {
    harness = await startHarness(admin);
    await run("member remove m3", [await deadEndpoint(), endpointOf(harness)]);
    expect(admin.operations).toEqual([{ kind: "remove", memberId: 103 }]);
  });
});

describe("a membership command", () => {
  it.each([
    ["member promote m3 --no-wait", { kind: "promote", memberId: 103 }],
    ["member remove 103", { kind: "remove", memberId: 103 }],
    ["member update m3 m9", { kind: "update", memberId: 103, peerAddress: "m9:9300" }],
    ["member transfer m3", { kind: "transfer", memberId: 103 }],
    ["member transfer", { kind: "transfer", memberId: 0 }],
    ["member add m4 --no-wait", { kind: "add", peerAddress: "m4:9300", suffrage: "voter" }],
    ["member add m4 --learner", { kind: "add", peerAddress: "m4:9300", suffrage: "learner" }],
    [
      "member add m4 --spare",
      { kind: "add", peerAddress: "m4:9300", suffrage: "learner", spare: true },
    ],
    ["member replace m3 m4 --no-wait", { kind: "replace", memberId: 103, peerAddress: "m4:9300" }],
  ] as const)(
    "'%s' sends exactly one membership change to the cluster",
    async (line, operation) => {
      await run(line);
      expect(admin.operations).toEqual([operation]);
      expect(admin.membersCallsCount).toBe(1);
      expect(terminal.stdout[0]).toMatch(/m\d \(id \d+\)/);
      expect(terminal.stdout[1]).toMatch(/^cluster cluster-uuid/);
    },
  );

  it("confirms a member's removal or a leadership transfer in its output", async () => {
    await run("member remove m3");
    expect(terminal.stdout[0]).toBe("removed m3 (id 103) permanently; it exits with status 79");
    await run("member transfer m2");
    expect(terminal.stdout).toContain("m2 (id 102) is now the leader");
    expect(terminal.stdout.join("\n")).toContain("epoch 8, 2 voters, leader: m2");
  });

  it("prints only the API response to stdout with --json", async () => {
    await run("member add m4 --no-wait --json");
    expect(terminal.stdout).toHaveLength(1);
    expect(JSON.parse(terminal.stdout[0] ?? "")).toMatchObject({
      member_id: 201,
      members: { members: [{}, {}, {}, { member_id: 201, suffrage: "SUFFRAGE_LEARNER" }] },
    });
    expect(terminal.stderr[0]).toContain("added m4 (id 201) as a learner");
  });

  it.each([
    ["wrong_state", 1, "refused: the figures"],
    ["invalid_argument", 1, "refused: the figures"],
    ["no_leader", exitCode.temporary, "the figures\nnothing was changed; try again"],
    ["overloaded", exitCode.temporary, "the figures\nnothing was changed; try again"],
    [
      "leader_lost",
      exitCode.temporary,
      "may have been made. Before you repeat it, run: quidditch-admin member list",
    ],
    [
      "deadline",
      exitCode.temporary,
      "may have been made. Before you repeat it, run: quidditch-admin member list",
    ],
  ] as const)(
    "is not retried if the master returns the error code '%s'",
    async (code, exit, text) => {
      admin.onList = () => admin.upcomingFailures.push(new MasterError(code, "the figures"));
      const failed = await failure("member remove m3");
      expect(failed.exit).toBe(exit);
      expect(failed.message).toContain(text);
      expect(failed.message).toContain("the figures");
      expect(admin.operations).toHaveLength(1);
      expect(terminal.stdout).toEqual([]);
    },
  );

  it.each([
    ["is shutting down", "stopping"],
    ["has a full disk", "falling_behind"],
  ] as const)("is sent to another master if the contacted master %s", async (_what, code) => {
    harness = await startHarness(admin);
    const other = await startHarness(admin);
    admin.onList = () => {
      if (admin.operations.length === 0) admin.upcomingFailures.push(new MasterError(code, "bye"));
    };
    await run("member remove m3", [endpointOf(harness), endpointOf(other)]);
    expect(admin.operations).toHaveLength(2);
    expect(terminal.stdout[0]).toBe("removed m3 (id 103) permanently; it exits with status 79");
  });

  it("is sent to another master if the contacted master stops after returning the member list", async () => {
    harness = await startHarness(admin);
    const other = await startHarness(admin);
    admin.onList = leave;
    await run("member remove m3", [endpointOf(harness), endpointOf(other)]);
    expect(admin.operations).toHaveLength(1);
    expect(terminal.stdout[0]).toBe("removed m3 (id 103) permanently; it exits with status 79");
  });

  it("says that nothing was changed if the only known endpoint is down", async () => {
    harness = await startHarness(admin);
    admin.edit(101, { grpcAddress: "" });
    admin.edit(102, { grpcAddress: "" });
    admin.edit(103, { grpcAddress: "" });
    admin.onList = leave;
    const failed = await failure("member remove m3", [endpointOf(harness)]);
    expect(failed.exit).toBe(exitCode.temporary);
    expect(failed.message).toBe(
      `${endpointOf(harness)}: connection refused; start the master, or use --endpoint for ` +
        "another one\nnothing was changed; try again",
    );
  });

  it("reports an unknown outcome if the connection breaks", async () => {
    harness = await startHarness(admin);
    admin.administer = (operation) => {
      admin.operations.push(operation);
      return harness.server.stop(0).then(() => new Promise(() => undefined));
    };
    const failed = await failure("member remove m3", [endpointOf(harness)]);
    expect(failed.exit).toBe(exitCode.temporary);
    expect(failed.message).toContain("the change may have been made");
    expect(admin.operations).toHaveLength(1);
  });
});

describe("after a leader failure during a membership change", () => {
  /** Performs or skips the operation, and then reports an unknown outcome. */
  function lose(how: { readonly isDone: boolean }): void {
    const administer = admin.administer.bind(admin);
    admin.administer = async (operation, options) => {
      if (how.isDone) await administer(operation, options);
      else admin.operations.push(operation);
      throw new MasterError("leader_lost", "leadership changed meanwhile");
    };
  }

  it.each([
    ["member promote m3 --no-wait", "m3 (id 103) becomes a voter after it has caught up"],
    ["member remove m3", "removed m3 (id 103) permanently; it exits with status 79"],
    ["member update m3 m9:1", "changed the address of m3 (id 103) to m9:1"],
    ["member transfer m3", "m3 (id 103) is now the leader"],
    ["member transfer", "m2 (id 102) is now the leader"],
    ["member add m4 --learner", "added m4 (id 201) as a learner"],
    [
      "member replace m3 m4 --no-wait",
      "added m4 (id 201) as a learner; it replaces m3 after it has caught up",
    ],
  ])("'%s' succeeds if it took effect anyway", async (line, sentence) => {
    if (line.includes("promote")) admin.edit(103, { suffrage: "learner" });
    lose({ isDone: true });
    await run(line);
    expect(admin.operations).toHaveLength(1);
    expect(terminal.stdout[0]).toBe(sentence);
  });

  it.each([
    "member promote m3",
    "member remove m3",
    "member transfer m3",
    "member transfer",
    "member add m3",
    "member add m4",
    "member replace m3 m4",
  ])("'%s' reports an unknown outcome if the member list is unchanged", async (line) => {
    admin.edit(103, { suffrage: "learner" });
    lose({ isDone: false });
    const { exit, message } = await failure(line);
    expect(exit).toBe(exitCode.temporary);
    expect(message).toContain("the change may have been made");
    expect(admin.operations).toHaveLength(1);
    expect(terminal.stdout).toEqual([]);
  });

  it("'member remove' confirms the removal through another master", async () => {
    harness = await startHarness(admin);
    const other = await startHarness(admin);
    admin.edit(102, { grpcAddress: endpointOf(other) });
    admin.administer = (operation) => {
      admin.operations.push(operation);
      admin.drop(101);
      return harness.server.stop(0).then(() => new Promise(() => undefined));
    };
    await run("member remove m1", [endpointOf(harness)]);
    expect(terminal.stdout[0]).toContain("removed m1 (id 101) permanently");
  });
});

describe("the member name or ID given to a command", () => {
  it("is rejected before any change is requested if it matches no member", async () => {
    const { exit, message } = await failure("member remove m9");
    expect(exit).toBe(1);
    expect(message).toBe(
      "there is no member m9; the members are m1 (id 101), m2 (id 102), m3 (id 103)",
    );
    expect(admin.operations).toEqual([]);
  });

  it("is reported as removed if it is the ID of a removed member", async () => {
    expect((await failure("member promote 99")).message).toContain("was removed permanently");
  });

  it("is rejected if it matches two members", async () => {
    admin.edit(102, { nodeId: "103" });
    const { exit, message } = await failure("member remove 103");
    expect(exit).toBe(1);
    expect(message).toContain("103 could be 103 (id 102) or m3 (id 103)");
    expect(admin.operations).toEqual([]);
  });

  it("must be the numeric ID if two members have the same name", async () => {
    admin.edit(102, { nodeId: "m3" });
    expect((await failure("member remove m3")).message).toContain("use its member ID");
    await run("member remove 102");
    expect(admin.operations).toEqual([{ kind: "remove", memberId: 102 }]);
  });
});

describe("the CLI's wait for a new member to become a voter", () => {
  /** Runs an action at each read. The first read precedes the change. */
  function atLook(steps: Readonly<Record<number, () => void>>): void {
    admin.onList = () => {
      steps[admin.membersCallsCount]?.();
    };
  }

  it("prints how far the member has caught up", async () => {
    atLook({
      3: () => {
        admin.edit(201, { lagEntriesCount: 1 });
      },
      5: () => {
        admin.edit(201, { lagEntriesCount: 0 });
      },
      8: () => {
        admin.promoteCaughtUp(201);
      },
    });
    await run("member add m4");
    expect(admin.membersCallsCount).toBe(8);
    expect(terminal.stderr).toEqual([
      "m4 (id 201): it is 100 entries behind",
      "m4 (id 201): caught up, becomes a voter in a few seconds",
    ]);
    expect(terminal.stdout.slice(0, 3)).toEqual([
      "added m4 (id 201) as a learner; it becomes a voter after it has caught up",
      "m4 (id 201) is now a voter",
      "cluster cluster-uuid, epoch 7, 4 voters, leader: m1",
    ]);
  });

  it("prints the new member's lag at intervals, not at every poll", async () => {
    let lag = 100_000;
    admin.onList = () => {
      if (admin.membersCallsCount === 1) return;
      admin.edit(201, { lagEntriesCount: (lag -= 1_000) });
      if (lag === 60_000) admin.promoteCaughtUp(201);
    };
    await run("member add m4");
    const count = terminal.stderr.length;
    expect(count).toBeGreaterThanOrEqual(4);
    expect(count).toBeLessThanOrEqual(5);
  });

  it("lasts until 'member replace' has removed the old member", async () => {
    atLook({
      2: () => {
        admin.edit(201, { suffrage: "voter", promotes: false, replaces: 0 });
        admin.view = { ...admin.view, isJoint: true };
      },
      4: () => {
        admin.view = { ...admin.view, isJoint: false };
      },
      6: () => {
        admin.drop(103);
      },
    });
    await run("member replace m3 m4");
    expect(admin.membersCallsCount).toBe(6);
    expect(terminal.stdout.slice(0, 2)).toEqual([
      "added m4 (id 201) as a learner; it replaces m3 after it has caught up",
      "m4 (id 201) is now a voter; removed m3 permanently",
    ]);
  });

  it.each([
    ["m4", true],
    ["m3", false],
  ])(
    "'member replace m3 %s' warns about the data nodes only for a new address",
    async (to, warns) => {
      await run(`member replace m3 ${to} --no-wait`);
      expect(terminal.stderr.join("\n").includes("In node.yml of each data node")).toBe(warns);
    },
  );

  it("is skipped if the member is already a voter", async () => {
    admin.administer = (operation) => {
      admin.operations.push(operation);
      return Promise.resolve({ memberId: 103, after: admin.view });
    };
    await run("member promote m3");
    expect(admin.membersCallsCount).toBe(1);
  });

  it("continues while the cluster has no leader", async () => {
    for (const id of [101, 102, 103]) admin.edit(id, { grpcAddress: "" });
    const noLeader = (): void => {
      admin.upcomingFailures.push(new MasterError("no_leader", "no leader is known"));
    };
    atLook({
      2: noLeader,
      4: () => {
        admin.promoteCaughtUp(201);
      },
    });
    await run("member add m4");
    expect(admin.membersCallsCount).toBe(4);
    expect(terminal.stderr.join("\n")).toMatch(/: no leader is known\ntrying again$/m);
    expect(terminal.stdout).toContain("m4 (id 201) is now a voter");
  });

  it("switches to another master if the contacted master stops", async () => {
    harness = await startHarness(admin);
    const other = await startHarness(admin);
    for (const id of [101, 103]) admin.edit(id, { grpcAddress: "" });
    admin.edit(102, { grpcAddress: endpointOf(other) });
    const stopped: Promise<void>[] = [];
    atLook({
      2: () => {
        stopped.push(harness.server.stop(100));
      },
      6: () => {
        admin.promoteCaughtUp(201);
      },
    });
    await run("member add m4", [endpointOf(harness)]);
    expect(stopped).toHaveLength(1);
    expect(terminal.stdout).toContain("m4 (id 201) is now a voter");
  });

  it("reports the member's lag if it times out", async () => {
    const { exit, message } = await failure("member add m4 --timeout 20s");
    expect(exit).toBe(exitCode.temporary);
    expect(message).toMatch(/^m4 \(id 201\) is not a voter after \d+(\.\d)? s/);
    expect(message).toContain("it is 100 entries behind");
    expect(clock.monotonicMs()).toBeLessThanOrEqual(20_000);
    expect(clock.monotonicMs()).toBeGreaterThan(18_000);
  });

  it("fails if that member is removed", async () => {
    atLook({
      3: () => {
        admin.drop(201);
      },
    });
    const { exit, message } = await failure("member add m4");
    expect(exit).toBe(1);
    expect(message).toContain("was removed before it became a voter");
  });

  it("prints its progress to stderr if --json is given", async () => {
    atLook({
      3: () => {
        admin.promoteCaughtUp(201);
      },
    });
    await run("member replace m3 m4 --json");
    expect(terminal.stdout).toHaveLength(1);
    const parsed = JSON.parse(terminal.stdout[0] ?? "") as {
      member_id: number;
      members: { members: { member_id: number; suffrage: string }[] };
    };
    expect(parsed.member_id).toBe(201);
    const voters = parsed.members.members.map((one) => [one.member_id, one.suffrage]);
    expect(voters).toEqual([101, 102, 201].map((id) => [id, "SUFFRAGE_VOTER"]));
    expect(terminal.stderr.at(-1)).toBe("m4 (id 201) is now a voter; removed m3 permanently");
  });

  it("says on Ctrl-C whether the member was already added", async () => {
    const notes: string[] = [];
    admin.onList = () => {
      notes.push(terminal.interruptNote);
      if (admin.membersCallsCount === 2) admin.promoteCaughtUp(201);
    };
    const administer = admin.administer.bind(admin);
    admin.administer = (operation, options) => {
      notes.push(terminal.interruptNote);
      return administer(operation, options);
    };
    await run("member add m4");
    expect(notes).toEqual([
      "nothing was changed",
      "the change may have been made; to check: quidditch-admin member list",
      "the change is complete or continues automatically",
    ]);
  });
});

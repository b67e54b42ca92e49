/** The admin program where masters have no votes, no disks and one log in the Kubernetes API. */
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import type { LogAdmin, MoveAdmin, MoveView } from "../../../src/master/cluster/member.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

let admin: FakeMemberAdmin;
let terminal: RecordedTerminal;

beforeEach(() => {
  admin = new FakeMemberAdmin();
  admin.view = { ...admin.view, backend: "kubernetes", removed: [] };
  terminal = new RecordedTerminal();
});

async function run(line: string, logAdmin?: LogAdmin, moveAdmin?: MoveAdmin): Promise<void> {
  const harness = new GrpcHarness({ memberAdmin: admin, logAdmin, moveAdmin });
  await harness.start();
  onTestFinished(() => harness.stop());
  const endpoint = `127.0.0.1:${String(harness.port)}`;
  const args = [...line.split(" "), "--endpoint", endpoint];
  await runAdminCommand(args, { clock: VirtualClock.skippingWaits(), terminal });
}

async function refusalOf(line: string, logAdmin?: LogAdmin): Promise<string> {
  const thrown: unknown = await run(line, logAdmin).catch((reason: unknown) => reason);
  if (!(thrown instanceof FatalError)) throw new Error(`'${line}' was not refused`);
  expect(thrown.exit).toBe(1);
  return thrown.message;
}

describe("if masters use the Kubernetes API instead of Raft", () => {
  it("'member list' omits votes and terms", async () => {
    await run("member list");
    expect(terminal.stdout).toEqual([
      "cluster cluster-uuid, epoch 7, 3 masters on the Kubernetes API, leader: m1",
      "",
      "NODE   ID  API ADDRESS  ROLE      LOG POSITION  LAST SEEN",
      "m1    101  m1:9301      leader             118          -",
      "m2    102  m2:9301      follower           118  40 ms ago",
      "m3    103  m3:9301      follower           118    not yet",
    ]);
  });

  it.each([
    ["member add m4:9300", "kubectl scale deployment quidditch-master"],
    ["member promote m2", "every master can become the leader"],
    ["member remove m9", "kubectl scale deployment quidditch-master"],
    ["member replace m2 m4:9300", "start the new master and stop the old one"],
    ["member update m2 m4:9300", "correct advertise_addr in the configuration"],
  ])(
    "the CLI rejects the membership command '%s' and says what to do instead",
    async (line, instead) => {
      const text = await refusalOf(line);
      expect(text).toContain("is not available in Kubernetes mode");
      expect(text).toContain(instead);
      expect(text).not.toContain("\n");
      expect(admin.operations).toEqual([]);
    },
  );

  it("'member transfer' changes the leader", async () => {
    await run("member transfer m2");
    expect(terminal.stdout[0]).toBe("m2 (id 102) is now the leader");
  });
});

describe("'cluster rewrite', which rebuilds the log stored in Kubernetes", () => {
  it("prints the new log's first position and state version", async () => {
    await run("cluster rewrite", {
      rewriteLog: () => Promise.resolve({ position: 9000, version: 77 }),
    });
    const text = "rebuilt the log from position 9000, version 77";
    expect(terminal.stdout).toEqual([`${text}; the other masters follow it`]);
  });

  it("allows data loss only with --accept-data-loss", async () => {
    const accepted: (boolean | undefined)[] = [];
    const rewriteLog: LogAdmin["rewriteLog"] = ({ acceptsDataLoss }) => {
      accepted.push(acceptsDataLoss);
      return Promise.resolve({ position: 1, version: 1 });
    };
    await run("cluster rewrite", { rewriteLog });
    await run("cluster rewrite --accept-data-loss", { rewriteLog });
    expect(accepted).toEqual([false, true]);
  });

  it("prints the master's reason if the master rejects the rewrite", async () => {
    const whole: LogAdmin = {
      rewriteLog: () => Promise.reject(new MasterError("wrong_state", "the log is whole")),
    };
    expect(await refusalOf("cluster rewrite", whole)).toBe("refused: the log is whole");
  });

  it("is rejected on masters that use Raft", async () => {
    expect(await refusalOf("cluster rewrite")).toContain("`quidditch-admin cluster revive`");
  });
});

describe("'cluster move', which migrates between Raft and Kubernetes storage", () => {
  /** Records each call, and finishes at the third one. */
  function recording(calls: unknown[]): MoveAdmin {
    const respond = (call: unknown): Promise<MoveView> =>
      Promise.resolve({ backend: "raft", isDone: calls.push(call) === 3, text: "text", moveId: 7 });
    return {
      isMoving: false,
      move: (_, { moveId }) => respond(moveId),
      cancel: ({ acceptsDataLoss }) => respond(acceptsDataLoss),
    };
  }

  it("starts one move and then polls it by ID", async () => {
    const calls: unknown[] = [];
    await run("cluster move --to kubernetes", undefined, recording(calls));
    expect(calls).toEqual([undefined, 7, 7]);
  });

  it.each([
    ["--cancel", false],
    ["--cancel --accept-data-loss", true],
  ])("waits for the cancellation to finish if run with %s", async (flags, acceptsDataLoss) => {
    const calls: unknown[] = [];
    await run(`cluster move ${flags}`, undefined, recording(calls));
    expect(calls).toEqual([acceptsDataLoss, acceptsDataLoss, acceptsDataLoss]);
  });

  it("reports that a move to Raft was not started if the wait for a running Raft master times out", async () => {
    const calls = new Set<unknown>();
    const waiting: MoveAdmin = {
      ...recording([]),
      move: (_, { waitsForMaster }) => {
        calls.add(waitsForMaster);
        return Promise.resolve({ backend: "kubernetes", isDone: false, text: "waiting" });
      },
    };
    await expect(
      run("cluster move --to raft --timeout 5s", undefined, waiting),
    ).rejects.toMatchObject({
      exit: 75,
      message: expect.stringContaining("the move was not started (waiting)") as string,
    });
    expect([...calls]).toEqual([true]);
    expect(terminal.stdout).toEqual(["waiting"]);
  });

  it("lists the valid values if the value of --to is misspelled", async () => {
    await expect(run("cluster move --to kubernets")).rejects.toThrow(
      '--to must be raft or kubernetes, not "kubernets"',
    );
  });

  it("rejects --accept-data-loss without --cancel", async () => {
    await expect(run("cluster move --to raft --accept-data-loss")).rejects.toThrow(
      "needs --cancel",
    );
  });
});

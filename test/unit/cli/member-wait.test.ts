/** `member add` and `member replace` wait for a master that is still starting. */
import { expect, it, onTestFinished } from "vitest";

import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";

const silent = new MasterError("invalid_argument", "no member responds at m3:9300: start it first");
const member = new MasterError("invalid_argument", "m3 at m3:9300 is already a member");
const removed = new MasterError("wrong_state", "member 9 at m3:9300 was removed from this cluster");
const noLeader = new MasterError("no_leader", "no leader responded in time");
const progress = "waiting for the new master to respond at m3:9300";

function times(count: number, error: MasterError): MasterError[] {
  return Array.from({ length: count }, () => error);
}

/** Runs the command against a leader that first returns these errors. */
async function run(
  line: string,
  errors: readonly MasterError[],
): Promise<{ failure: string | undefined; callsCount: number; stderr: readonly string[] }> {
  const admin = new FakeMemberAdmin();
  admin.onList = () => {
    if (admin.operations.length === 0) admin.upcomingFailures.push(...errors);
    else admin.promoteCaughtUp(201);
  };
  const harness = new GrpcHarness({ memberAdmin: admin });
  await harness.start();
  onTestFinished(() => harness.stop());
  const terminal = new RecordedTerminal();
  const args = [...line.split(" "), "--endpoint", `127.0.0.1:${String(harness.port)}`];
  const failure = await runAdminCommand(args, {
    clock: VirtualClock.skippingWaits(),
    terminal,
  }).then(
    () => undefined,
    (thrown: unknown) => {
      if (!(thrown instanceof FatalError)) throw thrown;
      return `${String(thrown.exit)} ${thrown.message}`;
    },
  );
  return { failure, callsCount: admin.operations.length, stderr: terminal.stderr };
}

it.each([
  ["member add m3", [removed, ...times(70, silent), noLeader, silent]],
  ["member replace m3 m3", [...times(5, member), ...times(70, silent)]],
])(
  "'%s' keeps waiting if the master m3 needs more than a minute to start",
  async (line, errors) => {
    const { failure, callsCount, stderr } = await run(line, errors);
    expect(failure).toBeUndefined();
    expect(callsCount).toBe(errors.length + 1);
    expect(stderr.filter((one) => one === progress)).toHaveLength(1);
  },
);

it.each([
  ["member add m3 --timeout 20s", silent, 18],
  ["member add m3 --no-wait", silent, 8],
  ["member replace m3 m3", member, 61],
  ["member add m3", member, 1],
  ["member replace m2 m3", member, 1],
])(
  "'%s' fails with the leader's error if the leader rejects every attempt",
  async (line, error, expectedCount) => {
    const { failure, callsCount } = await run(line, times(100, error));
    expect(failure).toBe(`1 refused: ${error.message}`);
    expect(callsCount).toBe(expectedCount);
  },
);

/** Rules that hold for every command: its output formats, and its time limit. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Channel } from "@grpc/grpc-js";
import { parseAllDocuments } from "yaml";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";

import { assert } from "../../../src/common/base/assert.js";
import type { Clock } from "../../../src/common/base/clock.js";
import { exitCode, FatalError } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import {
  outputForms,
  type Command,
  type OutputForm,
} from "../../../src/cli/command-line/command.js";
import { commands } from "../../../src/cli/command-line/commands.js";
import { withOutputFormat } from "../../../src/cli/output/output-formats.js";
import { runCommand, runCommandLine } from "../../../src/cli/run.js";
import { adminVariables } from "../../../src/common/config/environment.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";

let directory: string;
let harness: GrpcHarness;
/** Accepts connections, but never responds. */
const silent = createServer((socket) => sockets.push(socket));
const sockets: Socket[] = [];

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "every-command-"));
  writeFileSync(join(directory, "policy.json"), "{}");
  const members = new FakeMemberAdmin();
  for (const memberId of [101, 102, 103]) members.edit(memberId, { grpcAddress: "" });
  const piece = { bytes: Buffer.from(""), itemsCount: 0 };
  const facts = { clusterUuid: "c", clusterName: "library", version: 7, takenAtMs: 1 };
  const backup = { ...facts, itemsCount: 0, pieces: [piece] };
  const logLevels = { configured: "info", setFor: () => undefined } as const;
  harness = new GrpcHarness({
    memberAdmin: members,
    upgradeAdmin: {
      upgrade: () => ({ featureVersion: 2, newest: 2, waitsFor: [] }),
      finishUpgrade: () => Promise.resolve({ featureVersion: 2, newest: 2, waitsFor: [] }),
    },
    backups: { backup: () => Promise.resolve(backup) },
    logLevels,
  });
  await harness.start();
  const scene = new AllocationSetup(harness.controlPlane);
  scene.registerNodes("n1", "n2", "n3");
  scene.createStartedIndex("logs", ["n1", "n2"]);
  scene.createStartedIndex("old", ["n1"]);
  await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  silent.close();
  await harness.stop();
  rmSync(directory, { recursive: true });
});

/** Arguments of the commands that have some. */
const operands: Readonly<Record<string, string>> = {
  "member add": "m4:9300 --no-wait",
  "member promote": "m2 --no-wait",
  "member remove": "m3",
  "member replace": "m2 m5:9300 --no-wait",
  "member update": "m1 m1:9300",
  "node drain": "n3",
  "node undrain": "n3",
  "node exclude": "n3",
  "node include": "n3",
  "node restart": "n3",
  "node replace": "n3 n2",
  "node remove": "n9",
  "shard explain": "logs",
  "shard moves": "logs",
  "shard move": "logs 0 n1 n3",
  "shard cancel": "logs 0 n3",
  "shard swap-primary": "logs 0",
  "shard allocate-replica": "logs 0 n3",
  "shard allocate-stale-primary": "logs 0 n3 --accept-data-loss",
  "shard allocate-empty-primary": "logs 0 n3 --accept-data-loss",
  "shard promote-remaining": "n3 --accept-data-loss",
  "shard retry": "logs",
  "plan apply": "none",
  "settings set": "cluster.routing.allocation.enable=all",
  "settings unset": "cluster.routing.allocation.enable",
  "settings revert": "1",
  "index create": "new",
  "index show": "logs",
  "index settings": "logs",
  "index open": "logs",
  "index close": "logs",
  "index delete": "old",
  "index undelete": "old",
  "index purge": "old",
  "index adopt": "none --shards 1",
  "index discard": "none --accept-data-loss",
  "index export": "logs {directory}/logs --url 127.0.0.1:{silent} --ca {directory}/none",
  "index import": "logs {directory}/logs --url 127.0.0.1:{silent} --ca {directory}/none",
  "stream create": "events --keep 30d",
  "stream update": "events --keep 7d",
  "stream show": "events",
  "stream rollover": "events",
  "stream delete": "events",
  "lifecycle show": "none",
  "lifecycle put": "month {directory}/policy.json",
  "lifecycle delete": "none",
  "lifecycle add": "none logs",
  "lifecycle change": "none logs",
  "lifecycle remove": "logs",
  "lifecycle retry": "logs",
  "wal inspect": "{directory}",
  "wal verify": "{directory}",
  "snapshot protect": "/mnt/snapshots",
  "snapshot restore": "logs --at latest",
  "snapshot delete": "none",
  "snapshot schedule": "daily",
  "snapshot unschedule": "none",
  "snapshot register": "/mnt/snapshots",
  "snapshot unregister": "none",
  "snapshot remove-cluster": "none",
  "snapshot inspect": "{directory}/none",
  "snapshot verify": "{directory}/none",
  "cluster move": "--to raft",
  "backup create": "{directory}/a",
  "backup verify": "{directory}/none",
  "backup restore": "{directory}/none {directory}/data",
  "token create": "ci --role reader",
  "token update": "ci --index logs",
  "token revoke": "ci",
  import: "--from 127.0.0.1:{silent} --dry-run",
  "tls list": "--dir {directory}/none",
  "api get": "/_cluster/health",
  "debug bundle": "{directory}/bundle",
  "debug log-level": "debug",
};

function argumentsOf({ group, name, flags }: Command, port: number): readonly string[] {
  const silentPort = String((silent.address() as AddressInfo).port);
  const call = `${group} ${name}`.trimEnd();
  const words = `${call} ${operands[call] ?? ""}`
    .replaceAll("{directory}", directory)
    .replaceAll("{silent}", silentPort);
  const endpoint = flags.includes("endpoint") ? ["--endpoint", `127.0.0.1:${String(port)}`] : [];
  return [...words.split(" ").filter((word) => word !== ""), ...endpoint];
}

/** Runs a command. Returns its output, and the error that it ended with. */
async function run(
  command: Command,
  port: number,
  options: readonly string[],
): Promise<{ readonly stdout: readonly string[]; readonly failure: unknown }> {
  const terminal = new RecordedTerminal();
  const args = [...argumentsOf(command, port), ...options];
  const failure: unknown = await runCommandLine(args, terminal).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  return { stdout: terminal.stdout, failure };
}

const withForms = commands
  .filter(({ flags }) => flags.includes("json"))
  .map((spec) => [`${spec.group} ${spec.name}`.trimEnd(), spec] as const);

it.each(withForms)(
  "the command '%s' accepts exactly the output formats (-o) that it declares",
  async (_, spec) => {
    const { forms } = spec;
    const timeout = spec.flags.includes("timeout") ? ["--timeout", "300ms"] : [];
    const { stdout, failure } = await run(spec, harness.port, ["-o", "json", ...timeout]);
    if (failure !== undefined) expect(failure).toBeInstanceOf(FatalError);
    expect(failure).not.toMatchObject({ exit: exitCode.usage });
    for (const form of outputForms) {
      if (forms.includes(form)) {
        if (form !== "table") requireForm(printed(stdout, form), form);
        continue;
      }
      const message = expect.stringContaining(`formats ${forms.join(", ")}, not ${form}`) as string;
      const rejected = await run(spec, harness.port, ["-o", form]);
      expect(rejected.failure).toMatchObject({ exit: exitCode.usage, message });
    }
  },
);

/** JSON documents in another format. */
function printed(documents: readonly string[], form: OutputForm): readonly string[] {
  const terminal = new RecordedTerminal();
  for (const document of documents) withOutputFormat(terminal, form).out(document);
  return terminal.stdout;
}

function requireForm(stdout: readonly string[], form: OutputForm): void {
  const text = stdout.join("\n");
  if (text === "") return;
  if (form === "json") for (const document of stdout) JSON.parse(document);
  if (form === "yaml") {
    expect(text).toMatch(/^---\n/);
    for (const document of parseAllDocuments(text)) expect(document.errors).toEqual([]);
  }
  if (form === "wide") expect(stdout[0]).toMatch(/^[A-Z0-9_]+( +[A-Z0-9_]+)*$/);
  if (form === "name") expect(text).toMatch(/^\S+(\n\S+)*$/);
}

/** Runs a command whose calls fail at once, and advance a virtual clock to their deadline. */
async function runInVirtualTime(
  args: readonly string[],
): Promise<{ readonly failure: unknown; readonly elapsedMs: number }> {
  const clock = VirtualClock.skippingWaits();
  // gRPC compares deadlines with the real time, so all of them have passed.
  clock.wallOffsetMs = -3_600_000;
  const createCall = Reflect.get(Channel.prototype, "createCall");
  const calls = vi.spyOn(Channel.prototype, "createCall");
  calls.mockImplementation(function (this: Channel, ...call) {
    // Calls that start together wait at the same time.
    queueMicrotask(() => {
      clock.stall(Math.max(0, Number(call[1]) - clock.wallMs()));
    });
    return createCall.apply(this, call);
  });
  // HTTP requests end through such a signal.
  const signals = vi.spyOn(AbortSignal, "timeout").mockImplementation((delayMs) => {
    clock.stall(delayMs);
    return AbortSignal.abort();
  });
  onTestFinished(() => {
    vi.restoreAllMocks();
  });
  const invocation = parseAdminArguments(args, adminVariables());
  assert(invocation.kind === "command", "the arguments name a command");
  const deps = { clock, terminal: new RecordedTerminal(), userName: "" };
  const failure = await runCommand(invocation, deps).catch((thrown: unknown) => thrown);
  calls.mockRestore();
  signals.mockRestore();
  return { failure, elapsedMs: clock.nowMs };
}

describe("--timeout", () => {
  // `status` has its own test; a restore needs a backup, see restore.slow.test.ts.
  const timed = commands.filter(
    ({ group, name, flags }) =>
      flags.includes("timeout") && group !== "status" && `${group} ${name}` !== "backup restore",
  );

  beforeAll(async () => {
    const { port } = silent.address() as AddressInfo;
    // Loads the code of every command, which takes time on a busy machine.
    await Promise.all(timed.map((spec) => run(spec, port, ["--timeout", "100ms"])));
  }, 60_000);

  it("no command waits on a timer that is longer than the timeout", async () => {
    const { port } = silent.address() as AddressInfo;
    const tooLong: string[] = [];
    const runs = timed.map(async (command) => {
      const args = [...argumentsOf(command, port), "--timeout", "400ms"];
      const after: Clock["after"] = (delayMs, callback) =>
        systemClock.after(delayMs, () => {
          if (delayMs > 400) tooLong.push(`${args.join(" ")}: ${delayMs} ms`);
          callback();
        });
      const invocation = parseAdminArguments(args, adminVariables());
      assert(invocation.kind === "command", "the arguments name a command");
      const deps = {
        clock: { ...systemClock, after },
        terminal: new RecordedTerminal(),
        userName: "",
      };
      await runCommand(invocation, deps).catch(() => undefined);
    });
    await Promise.all(runs);
    expect(tooLong).toEqual([]);
  });

  it("every command ends at the timeout if no master responds", async () => {
    const { port } = silent.address() as AddressInfo;
    const elapsed = [];
    for (const command of timed) {
      const { failure, elapsedMs } = await runInVirtualTime([
        ...argumentsOf(command, port),
        "--timeout",
        "400ms",
      ]);
      // A bundle says what is missing.
      const isExpected = failure instanceof FatalError || command.group === "debug";
      elapsed.push({ call: `${command.group} ${command.name}`, isExpected, elapsedMs });
    }
    expect(elapsed.filter(({ isExpected }) => !isExpected)).toEqual([]);
    expect(elapsed.filter(({ elapsedMs }) => elapsedMs === 0 || elapsedMs > 400)).toEqual([]);
  });
});

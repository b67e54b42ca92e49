/** Backups from a real server: reported to the cluster, or from masters of which some are older. */
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";

import { StateBackups } from "../../../src/master/cluster/backup/state-backups.js";
import { MasterError } from "../../../src/common/base/errors.js";
import { createReportedBackup } from "../../../src/cli/cluster/backup.js";
import { MasterClient } from "../../../src/cli/connection/master-client.js";
import { emptyMachineState, hashText } from "../../../src/master/cluster/machine/machine-codec.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { hashState } from "../../../src/master/state/encoding/hash.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";

/** A master that creates backups of its state. */
async function startMaster(): Promise<GrpcHarness> {
  const harness: GrpcHarness = new GrpcHarness({
    backups: { backup: (options) => backups.backup(options) },
  });
  const members = { clusterUuid: "", epoch: 1, members: [], isJoint: false, removed: [] };
  const backups = new StateBackups({
    controlPlane: harness.controlPlane,
    admin: { members: () => Promise.resolve(members), known: () => members },
    state: () => {
      const cluster = harness.controlPlane.state;
      const hash = hashState(cluster, hashText);
      return { ...emptyMachineState([]), logIndex: 1, term: 1, cluster, hash };
    },
  });
  await harness.start();
  onTestFinished(() => harness.stop());
  return harness;
}

/** Runs `backup create` and returns its output. */
async function create({ port }: GrpcHarness): Promise<RecordedTerminal> {
  const terminal = new RecordedTerminal();
  const disk = new MemoryDisk();
  disk.makeDirectory("/backups");
  const deps = {
    disk,
    self: { hostName: "host", processId: 7, isRunning: () => false },
    atExit: () => undefined,
  };
  const endpoints = [`127.0.0.1:${String(port)}`];
  const client = new MasterClient(endpoints, systemClock);
  const connection = { endpoints, timeoutMs: undefined };
  const run = { clock: systemClock, terminal, json: true, endMs: undefined, userName: "eve" };
  const options = { path: "/backups/mine", keepCount: undefined };
  await createReportedBackup(options, { ...run, connection, client }, deps).finally(() => {
    client.close();
  });
  expect(disk.list("/backups")).toEqual(["mine"]);
  expect(terminal.interruptNote).toBe("the backup is complete");
  return terminal;
}

describe("the command 'backup create'", () => {
  it("records the backup's state version in the cluster", async () => {
    const master = await startMaster();
    const { controlPlane } = master;
    controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    const { version } = controlPlane.state;
    const { stdout, stderr } = await create(master);
    expect(stderr).toEqual([]);
    expect(JSON.parse(stdout.join(""))).toMatchObject({ file: "/backups/mine", version });
    expect(controlPlane.state.backups).toMatchObject([{ version }]);
  });

  it.each<readonly [string, RegExp, MasterError | undefined]>([
    ["during a rolling upgrade", /needs feature version 7, .*upgrade finish/, undefined],
    [
      "if there is no leader",
      /no leader now$/,
      new MasterError("no_leader", "there is no leader now"),
    ],
  ])(
    "warns that it cannot add the backup to the cluster's backup history %s",
    async (_case, reason, failure) => {
      const master = await startMaster();
      if (failure !== undefined) master.controlPlane.failures.push(failure);
      const { stdout, stderr } = await create(master);
      expect(stdout).toHaveLength(1);
      expect(stderr).toEqual([expect.stringMatching(reason)]);
      expect(stderr[0]).toMatch(/^warning: the cluster did not record this backup: [^\n]*$/);
      expect(master.controlPlane.state.backups).toEqual([]);
    },
  );

  it("says so if the master's release is too old to record completed backups", async () => {
    const older = await startOlder();
    const client = new MasterClient([older], systemClock);
    onTestFinished(() => {
      client.close();
    });
    expect(await client.reportBackup(1, 10_000)).toBe(`${older} runs an older release`);
  });
});

/** A master of a release that has no such call. */
async function startOlder(): Promise<string> {
  const server = new Server();
  onTestFinished(() => {
    server.forceShutdown();
  });
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve(`127.0.0.1:${String(port)}`);
      else reject(error);
    });
  });
}

async function read(...endpoints: readonly string[]): Promise<string> {
  const client = new MasterClient(endpoints, systemClock);
  onTestFinished(() => {
    client.close();
  });
  const parts: Buffer[] = [];
  for await (const { data } of client.readBackup(10_000)) parts.push(data);
  return Buffer.concat(parts).toString();
}

it("the CLI downloads a backup from the next master if the first runs a release without backups", async () => {
  const bytes = Buffer.from("the state");
  const facts = { clusterUuid: "c", clusterName: "library", version: 7, takenAtMs: 1 };
  const backup = { ...facts, itemsCount: 1, pieces: [{ bytes, itemsCount: 1 }] };
  const harness = new GrpcHarness({ backups: { backup: () => Promise.resolve(backup) } });
  await harness.start();
  onTestFinished(() => harness.stop());
  const newer = `127.0.0.1:${String(harness.port)}`;
  expect(await read(await startOlder(), newer)).toBe("the state");
});

it("a backup fails with exit status 1 if all masters run a release without backups", async () => {
  const older = await startOlder();
  const message = `refused: ${older} runs an older release without backups. Use a master with the new release`;
  await expect(read(await startOlder(), older)).rejects.toMatchObject({ exit: 1, message });
});

/** The arguments of the `snapshot` commands, and their behaviour after failed calls. */
import { expect, it } from "vitest";

import { exitCode, FatalError } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { rejection } from "../../../src/cli/connection/call-failures.js";
import type { CommandContext } from "../../../src/cli/context.js";
import { showStatus } from "../../../src/cli/snapshots/status.js";
import { waitFor } from "../../../src/cli/snapshots/waiting.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { VirtualClock } from "../../support/virtual-clock.js";

function parse(line: string, ...more: string[]): ReturnType<typeof parseAdminArguments> {
  return parseAdminArguments(["snapshot", ...line.split(" "), ...more]);
}

it.each([
  ["Latest", "latest"],
  ["2026-03-14T09:30Z", "2026-03-14T09:30:00Z"],
  ["2026-03-14 09:30:05 UTC", "2026-03-14T09:30:05Z"],
  ["2026-03-14T00:30:00+01:00", "2026-03-13T23:30:00Z"],
  ["2026-03-14 09:30:00,123456 -0530", "2026-03-14T15:00:00.123Z"],
])("reads the time %s", (text, moment) => {
  expect(parse("restore books --at", text)).toMatchObject({ options: { moment } });
});

it.each([
  ["/mnt//snapshots/", { location: "/mnt/snapshots" }],
  ["s3://bucket", { bucket: "bucket", base_path: "" }],
  ["s3://bucket/a/b/", { bucket: "bucket", base_path: "a/b" }],
])("reads the location %s", (text, settings) => {
  expect(parse("protect", text)).toMatchObject({ options: { location: { settings } } });
});

it.each([
  ["restore books --at 2026-03-14T09:30", /no time zone: write 2026-03-14T09:30Z/],
  ["restore books --at 2026-03-14", /a date, time and zone/],
  ["restore books --at 09:30", /a date, time and zone/],
  ["restore books --at 2026-02-30T09:30Z", /there is no time/],
  ["restore books --at 2026-13-01T09:30Z", /there is no time/],
  ["restore books --at=", /--at is empty/],
  ["restore books --at latest --replace --as=", /--as is empty/],
  ["restore books", /--at latest or --snapshot/],
  ["restore --at latest", /INDEX is missing/],
  ["restore , --at latest", /a name is empty/],
  ["restore books --all --at latest", /--all takes no INDEX/],
  ["restore logs-* --at latest --as old", /need different names/],
  ["protect snapshots", /absolute path/],
  ["protect s3://id:hidden@bucket/path", /^(?!.*hidden).*s3\.keys_file/],
  ["protect /mnt --set location=/srv", /already has this setting/],
  ["protect /mnt --keep 14", /with a unit/],
  ["protect /mnt --keep 90M", /write months and years in days/],
  ["restore books --at latest --without-indices", /needs --all/],
  ["schedule nightly", /hourly, daily, weekly/],
  ["create first --policy backups", /--policy takes no/],
])("rejects 'snapshot %s'", (line, message) => {
  expect(() => parse(line)).toThrow(message);
});

function waitWith(failuresCount: number, timeoutMs = Infinity): Promise<string> {
  const clock = VirtualClock.skippingWaits();
  let callsCount = 0;
  const read = (): Promise<string> =>
    ++callsCount > failuresCount
      ? Promise.resolve("done")
      : Promise.reject(new FatalError(exitCode.temporary, "no leader"));
  return waitFor(
    { name: "the restore", checkCommand: "snapshot status", read, progressOf: () => undefined },
    {
      clock,
      terminal: new RecordedTerminal(),
      json: false,
      endMs: clock.monotonicMs() + timeoutMs,
    },
  );
}

it("waits through an election, but not without end", async () => {
  expect(await waitWith(50)).toBe("done");
  await expect(waitWith(50, 1_000)).rejects.toThrow(/--timeout .* the restore continues/);
  await expect(waitWith(Infinity)).rejects.toThrow(/no leader\nthe restore continues/);
});

it("opens the indices that it has closed if the restore is rejected", async () => {
  const indices = ["open", "closed"].map((state) => ({
    name: `${state}-index`,
    existing_state: state,
    snapshot_ended_at_ms: 0,
  }));
  const calls: string[] = [];
  const change = (method: string, request: { dry_run?: true; index_name?: string }): unknown => {
    if (request.dry_run) return { indices, warnings: [] };
    if (method === "RestoreSnapshot") throw rejection("the snapshot was deleted");
    return calls.push(`${method} ${request.index_name ?? ""}`);
  };
  const invocation = parse("restore * --at latest --replace --repository backups");
  if (invocation.kind !== "command" || !invocation.isOnline) throw new Error("not a command");
  const context = {
    clock: new VirtualClock(),
    terminal: new RecordedTerminal(),
    client: { change },
  };
  await expect(invocation.run(context as unknown as CommandContext)).rejects.toThrow("was deleted");
  expect(calls).toEqual(["CloseIndex open-index", "OpenIndex open-index"]);
});

/** Returns the output of `snapshot status` for a cluster with one repository. */
async function statusWith(changed: Record<string, object>): Promise<string> {
  const responses: Record<string, object> = {
    ListRepositories: { repositories: [{ name: "r", type: "fs", settings: { location: "/r" } }] },
    ListSnapshotPolicies: { policies: [] },
    GetRestore: { total_shards: 0 },
    ListSnapshots: { snapshots: [], warnings: [] },
    ...changed,
  };
  const terminal = new RecordedTerminal();
  const client = { read: (method: string): unknown => responses[method] };
  await showStatus({ clock: new VirtualClock(), terminal, client } as unknown as CommandContext);
  return terminal.stdout.join("\n");
}

it("says for each enabled policy how many indices its restorable time does not cover", async () => {
  const policies = ["a", "b", "c", "new", "stopped"].map((name) => ({
    name,
    spec: null,
    restorable_at_ms: name === "new" ? 0 : 1000,
    running_snapshot: "",
    last_success: null,
    last_failure: null,
    last_test: null,
    next_creation_at_ms: 0,
    next_test_at_ms: 0,
  }));
  const points = Object.entries({ c: 2, b: 0, a: 1, new: 3 }).map(([policy, count]) => ({
    policy,
    missing_indices_count: count,
  }));
  const text = await statusWith({
    ListSnapshotPolicies: { policies },
    ListFindings: { findings: [], restore_points: points },
  });
  expect(text.match(/(?<=restorable to {2}).*/g)).toEqual([
    "1970-01-01T00:00:01Z, except 1 index without a snapshot",
    "1970-01-01T00:00:01Z",
    "1970-01-01T00:00:01Z, except 2 indices without a snapshot",
    "none",
    "1970-01-01T00:00:01Z",
  ]);
});

it("shows a manual snapshot that waits for a full repository, and the cause", async () => {
  const counts = { successful_shards: 1, total_shards: 2, documents: 5, added_bytes: 0 };
  const findings = [
    { kind: "repository_unreachable", text: "no space left" },
    { kind: "shards_unusable", text: "unrelated" },
  ];
  const text = await statusWith({
    ListSnapshots: { snapshots: [{ name: "manual", ...counts }], warnings: [] },
    ListFindings: { findings, restore_points: [] },
  });
  expect(text).toMatch(/manual: 1 of 2 shards.*no space left\nFor advice/s);
});

it.each([
  [2, "index undelete old-uuid"],
  [0, "index deleted"],
])("replaces an index with %i of 2 restored shards, and suggests '%s'", async (count, advice) => {
  const index = { name: "books", existing_state: "open", snapshot_ended_at_ms: 0 };
  const progress = { is_finished: true, failed_shards: 0, total_shards: 2 };
  const summaries = { indices: [{ index_name: "books", index_uuid: "old-uuid" }] };
  const client = {
    change: (): unknown => ({ indices: [index], warnings: [] }),
    read: (method: string): unknown =>
      method === "GetRestore" ? { ...progress, successful_shards: count } : summaries,
  };
  const invocation = parse("restore books --at latest --replace --repository backups");
  if (invocation.kind !== "command" || !invocation.isOnline) throw new Error("not a command");
  const terminal = new RecordedTerminal();
  const context = { clock: new VirtualClock(), terminal, client };
  await invocation.run(context as unknown as CommandContext);
  expect([...terminal.stdout, ...terminal.stderr].join()).toContain(advice);
});

/** Runs a command with fixed responses. Returns its output, with a line for each real change. */
async function outputOf(words: string, responses: Record<string, object>): Promise<string> {
  const terminal = new RecordedTerminal();
  const change = (method: string, request: { dry_run?: true }): unknown => {
    if (request.dry_run === undefined)
      terminal.stderr.push(`CHANGE ${method} ${JSON.stringify(request)}`);
    return responses[method] ?? {};
  };
  const read = (method: string): Promise<unknown> => Promise.resolve(responses[method]);
  const invocation = parseAdminArguments(words.split(" "));
  if (invocation.kind !== "command" || !invocation.isOnline) throw new Error("not a command");
  const context = { clock: new VirtualClock(), terminal, client: { change, read } };
  await invocation.run(context as unknown as CommandContext);
  return [...terminal.stderr, ...terminal.stdout].join("\n");
}

it("says before a replacement that it is final, and promises no undelete", async () => {
  const index = {
    name: "books",
    existing_state: "closed",
    snapshot_ended_at_ms: 0,
    is_replacement_final: true,
  };
  const text = await outputOf("snapshot restore books --at latest --replace --repository backups", {
    RestoreSnapshot: { indices: [index], warnings: [] },
    GetRestore: { is_finished: true, failed_shards: 0 },
  });
  expect(text).toMatch(/replacement is final.*CHANGE RestoreSnapshot/s);
  expect(text).not.toContain("undelete");
});

it.each(["index delete books", "stream delete logs"])(
  "says before '%s' that it is final",
  async (words) => {
    const withKeep = (value: string): Promise<string> =>
      outputOf(words, {
        GetClusterSettings: { settings: [{ key: "cluster.indices.keep_deleted_for", value }] },
      });
    expect(await withKeep("0")).toMatch(/deletion is final.*CHANGE Delete/s);
    expect(await withKeep("1d")).not.toContain("final");
  },
);

it.each([
  ["delete archive", /only copy of audit, which a lifecycle policy has archived.*CHANGE/s],
  ["delete first", /^CHANGE/],
  ["delete first second", /only copy of gone; this cluster has no such index.*CHANGE/s],
  ["remove-cluster old --accept-data-loss", /only copy of audit.*only copy of gone.*CHANGE/s],
])("names the only copies that 'snapshot %s' deletes", async (words, expected) => {
  const common = {
    cluster_uuid: "old",
    state: "SUCCESS",
    started_at_ms: 0,
    total_bytes: 0,
    indices: [],
    repository: "r",
  };
  const snapshots = [
    { ...common, name: "archive", is_archive: true, absent_indices: { a: "audit" } },
    { ...common, name: "first", absent_indices: { g: "gone" } },
    { ...common, name: "second", absent_indices: { g: "gone" } },
  ];
  let callsCount = 0;
  const responses = {
    // `snapshot delete` first asks for the running snapshots.
    get ListSnapshots() {
      callsCount += 1;
      return {
        snapshots: words.startsWith("delete") && callsCount === 1 ? [] : snapshots,
        warnings: [],
      };
    },
    DeleteSnapshots: { names: ["one"] },
  };
  expect(await outputOf(`snapshot ${words} --repository r`, responses)).toMatch(expected);
});

it.each([
  ["0 2 * * ? *", false],
  ["0 5 * * *", true],
])("moves deletions at [%s] only if they ran with the snapshots", async (expression, stays) => {
  const creation = { expression: "0 2 * * ? *", timezone: "UTC" };
  const deletion = { schedule: { ...creation, expression }, max_age: "7d" };
  const policy = { name: "backups", spec: { repository: "backups", creation, deletion } };
  const text = await outputOf("snapshot schedule daily --repository backups", {
    ListSnapshotPolicies: { policies: [policy] },
    PutSnapshotPolicy: { name: "backups", spec: null, next_creation_at_ms: 0 },
  });
  expect(text.includes(expression)).toBe(stays);
});

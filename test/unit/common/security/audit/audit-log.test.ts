/** Tests what the audit log writes, keeps and rejects, on a working and on a failing disk. */
import { existsSync, readFileSync, renameSync, rmSync, statSync } from "node:fs";
import { symlinkSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

import {
  type AuditEntry,
  AuditLog,
  type AuditOptions,
  deniedBurstCount,
  deniedPerSecondCount,
  lastLinesMs,
  namesIn,
  retryMs,
  waitingBytesMax,
} from "../../../../../src/common/security/audit/audit-log.js";
import { eventually } from "../../../../support/processes.js";
import { FakeLog } from "../../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";

const ann = { name: "ann", via: "certificate", roles: ["operator"] };
const entry: AuditEntry = {
  caller: ann,
  from: "10.0.0.9:1",
  call: "DeleteIndex",
  outcome: "allowed",
};

/** The answer of a refused call, or nothing. */
async function refusalOf(audit: AuditLog): Promise<string | undefined> {
  try {
    await audit.beforeChange();
  } catch (thrown) {
    return String(thrown);
  }
  return undefined;
}

function opened(options: Partial<AuditOptions> = {}): {
  readonly audit: AuditLog;
  readonly path: string;
  readonly clock: VirtualClock;
  readonly log: FakeLog;
} {
  const path = options.path ?? join(scratchDirectory(), "audit.log");
  const [clock, log] = [new VirtualClock(), new FakeLog()];
  const defaults = { path, fileBytesMax: 1024 ** 2, filesCountMax: 3, isRequired: false };
  const audit = new AuditLog(
    { ...defaults, nodeId: "m1", release: "1", ...options },
    { clock, log },
  );
  onTestFinished(async () => {
    const closed = audit.close();
    clock.advanceSync(lastLinesMs);
    await closed;
  });
  return { audit, path, clock, log };
}

function linesIn(path: string): Record<string, unknown>[] {
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  expect(text === "" || text.endsWith("\n")).toBe(true);
  const lines = text.split("\n").filter((line) => line !== "");
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

function untilLines(path: string, count: number): Promise<Record<string, unknown>[]> {
  return eventually(`${String(count)} lines`, () => {
    const lines = linesIn(path);
    return lines.length >= count ? lines : undefined;
  });
}

it("the audit log records caller, origin, action, target and result of each request", async () => {
  const { audit, path } = opened();
  const request = { index_name: "logs", expected_version: 3, settings: { password: "canary" } };
  audit.write({ ...entry, request, version: 41 });
  audit.write({ ...entry, outcome: "denied", code: "permission_denied" });
  const [started, allowed, denied] = await untilLines(path, 3);
  expect(started).toMatchObject({ node: "m1", started: "1" });
  expect(allowed).toEqual({
    time: expect.stringMatching(/^\d{4}-.*Z$/) as string,
    node: "m1",
    caller: "ann",
    via: "certificate",
    roles: ["operator"],
    from: "10.0.0.9:1",
    call: "DeleteIndex",
    on: { index_name: "logs" },
    outcome: "allowed",
    version: 41,
  });
  expect(denied).toMatchObject({ outcome: "denied", code: "permission_denied" });
  expect(statSync(path).mode & 0o777).toBe(0o600);
});

it("the audit log records the resource names in a request, but omits setting values, tokens and free text", () => {
  const changes = Array.from({ length: 12 }, () => ({ key: "k", value: "secret" }));
  const names = namesIn({ changes, token: "secret", reason: "secret", owner: "o".repeat(1000) });
  expect(JSON.stringify(names)).not.toContain("secret");
  expect(names).toMatchObject({ owner: "o".repeat(256) });
  expect((names?.["changes"] as unknown[]).at(-1)).toBe("and 2 more");
  expect(namesIn({ reason: "secret" })).toBeUndefined();
});

it("the audit log rotates full files, up to a maximum number of files", async () => {
  const { audit, path } = opened({ fileBytesMax: 400, filesCountMax: 3 });
  for (let version = 1; version <= 9; version += 1) {
    audit.write({ ...entry, version });
    await eventually("the line is there", () =>
      linesIn(path).some((line) => line["version"] === version) ? true : undefined,
    );
    expect(statSync(path).size).toBeLessThanOrEqual(400);
  }
  const versions = [`${path}.2`, `${path}.1`, path].flatMap((file) =>
    linesIn(file).map((line) => line["version"]),
  );
  expect(versions.length).toBeGreaterThan(3);
  expect(versions).toEqual(versions.map((_, i) => 9 - versions.length + 1 + i));
  expect(existsSync(`${path}.3`)).toBe(false);
});

it("the audit log continues in a new file after another program moved the old one", async () => {
  const { audit, path } = opened();
  await untilLines(path, 1);
  renameSync(path, `${path}.moved`);
  audit.reopen();
  audit.write(entry);
  expect(await untilLines(path, 1)).toHaveLength(1);
  rmSync(path);
  audit.write(entry);
  await untilLines(path, 1);
  expect(linesIn(`${path}.moved`)).toHaveLength(1);
});

it("the audit log does not rotate its file early after another program has emptied that file", async () => {
  const { audit, path } = opened({ fileBytesMax: 400 });
  await untilLines(path, 1);
  for (let version = 1; version <= 5; version += 1) {
    truncateSync(path);
    audit.write({ ...entry, version });
    expect(await untilLines(path, 1)).toMatchObject([{ version }]);
  }
  expect(existsSync(`${path}.1`)).toBe(false);
});

it("a closed audit log writes nothing, not even lines whose earlier write had failed", async () => {
  const path = join(scratchDirectory(), "audit.log");
  symlinkSync("/dev/full", path);
  const { audit, clock, log } = opened({ path });
  await eventually("it is said", () => audit.trouble);
  await audit.close();
  expect(log.lines.at(-1)?.fields).toMatchObject({ event: "audit-lines-lost" });
  rmSync(path);
  clock.advanceSync(retryMs);
  audit.reopen();
  audit.write(entry);
  // Waits for a write, if one has started.
  await audit.close();
  expect(existsSync(path)).toBe(false);
});

it("on a full disk, the audit log by default buffers or drops lines instead of blocking cluster changes", async () => {
  const path = join(scratchDirectory(), "audit.log");
  symlinkSync("/dev/full", path);
  const { audit, log, clock } = opened({ path });
  await eventually("it is said", () => audit.trouble);
  expect(await refusalOf(audit)).toBeUndefined();
  const request = { owner: "o".repeat(200) };
  const count = Math.ceil(waitingBytesMax / 200);
  for (let version = 1; version <= count; version += 1) audit.write({ ...entry, request, version });
  expect(audit.trouble).toMatch(/ENOSPC.* [1-9]\d* lines queued, [1-9]\d* lost/);
  expect(log.lines.filter(({ level }) => level === "error")).toHaveLength(1);
  rmSync(path);
  clock.advanceSync(retryMs);
  await eventually("it can be written", () => (audit.trouble === undefined ? true : undefined));
  expect(
    linesIn(path)
      .slice(0, 3)
      .map((line) => line["version"]),
  ).toEqual([undefined, 1, 2]);
  expect(log.lines.at(-1)?.fields).toMatchObject({ event: "audit-written-again" });
});

it("the audit log limits its queue of unwritten lines by bytes, not by characters", async () => {
  const { audit } = opened({ path: join(scratchDirectory(), "missing", "audit.log") });
  await eventually("it is said", () => audit.trouble);
  const owner = "語".repeat(250);
  const count = Math.ceil(waitingBytesMax / Buffer.byteLength(owner));
  for (let no = 0; no < count; no += 1) audit.write({ ...entry, request: { owner } });
  expect(audit.trouble).toMatch(/ [1-9]\d* lost/);
});

it("with audit.required set, cluster changes are refused while the audit log cannot be written", async () => {
  const path = join(scratchDirectory(), "audit.log");
  symlinkSync("/dev/full", path);
  const { audit, clock } = opened({ path, isRequired: true });
  await eventually("it is said", () => audit.trouble);
  expect(await refusalOf(audit)).toMatch(/the change was rejected.*ENOSPC.*audit\.required/);
  rmSync(path);
  clock.advanceSync(retryMs);
  await eventually("it can be written", () => (audit.trouble === undefined ? true : undefined));
  expect(await refusalOf(audit)).toBeUndefined();
});

it("the audit log rate-limits its entries for denied requests, and records how many it skipped", async () => {
  const { audit, path, clock } = opened();
  const denied = { ...entry, outcome: "denied" } as const;
  for (let n = 0; n < deniedBurstCount + 5; n += 1) audit.write(denied);
  audit.write(entry);
  await untilLines(path, deniedBurstCount + 2);
  clock.advanceSync(1000);
  for (let n = 0; n < deniedPerSecondCount + 1; n += 1) audit.write(denied);
  const lines = await untilLines(path, deniedBurstCount + 2 + deniedPerSecondCount);
  expect(lines.at(-deniedPerSecondCount)).toMatchObject({ denied_without_line: 5 });
});

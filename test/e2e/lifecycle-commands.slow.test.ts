/** The commands of docs/lifecycle.md with real processes. The tests build on each other. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { type BlockOptions, runBlock } from "../support/page-commands.js";

const patience = { timeout: 45_000, interval: 250 };
const first = ".ds-logs-000001";
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
  await admin(`snapshot register ${pathOf("repositories")}`);
  await cluster.createIndex("audit-1", {});
});

afterAll(() => cluster.close());

function pathOf(name: string): string {
  return join(cluster.directory, name);
}

/** Checks the exit status, and returns all output. */
async function admin(line: string, exit = 0): Promise<string> {
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  const { code, stdout, stderr } = await runAdminInProcess(...endpoint, ...line.split(" "));
  expect(code, `${line}\n${stdout}\n${stderr}`).toBe(exit);
  return `${stdout}\n${stderr}`;
}

function shell(replaced: Record<string, string> = {}): BlockOptions {
  const variables = { QUIDDITCH_ADMIN_ENDPOINT: cluster.grpcAddress(0) };
  return { replaced, variables, directory: cluster.directory, timeoutMs: 60_000 };
}

/** Runs `change`, and returns the output of `status` once it announces a deletion in an hour. */
async function announcedAfter(change: string, index: string): Promise<string> {
  const startMs = Date.now();
  await admin(change);
  await expect.poll(() => admin("status"), patience).toMatch(/overdue/);
  const status = await admin("status");
  const [, time = ""] = /will delete.*?(\d{4}-\S+Z)/s.exec(status) ?? [];
  // The output has whole seconds.
  expect(Date.parse(time) + 1_000).toBeGreaterThan(startMs + 3_600_000);
  expect(status).toContain(index);
  expect(await admin(`lifecycle plan ${index}`)).toMatch(new RegExp(`${time} .* delete`));
  return status;
}

it("stores nothing in a dry run, or if a part of the request is invalid", async () => {
  const preview = await admin("stream create logs --keep 30d --dry-run");
  expect(preview).toMatch(/in 24 h +roll over.*in 31 days +delete/s);
  expect(await admin("stream create Logs --keep 30d", 1)).toMatch(/lower/);
  expect(await admin("stream create logs --keep 30d --archive nope", 1)).toContain("nope");
  expect(await admin("stream create logs --archive backups", 1)).toContain("add --keep");
  expect(await admin("lifecycle list")).toMatch(/^no lifecycle policies/);
  expect(await admin("stream list")).toMatch(/^no data streams/);
});

it("creates a stream with one command", async () => {
  const options = shell({ "localhost:9200": cluster.node().url });
  const { stdout } = await runBlock("docs/lifecycle.md", "stream create", options);
  expect(stdout).toMatch(/"result":"created".*logs-000001 .* hot +\S+Z roll over/s);
  expect(await admin("stream create logs --keep 1h", 1)).toMatch(/exists/);
  expect(await admin("lifecycle list")).toMatch(/^logs +1 +logs .* keep for 30d$/m);
});

it("changes the rules of a stream, and keeps the omitted ones", async () => {
  await admin("stream update logs --rollover-size 1.5GB");
  const { stdout } = await runBlock("docs/lifecycle.md", "--warm-after", shell());
  expect(stdout).toContain("after 1d or 1536mb");
  expect(stdout).toMatch(
    /in 8 days .*not possible now.*has no tier.*in 91 days .*snapshot.*delete/s,
  );
  expect(await admin("stream update logs --keep 2d --dry-run")).toMatch(/in 3 days +delete/);
  expect(await admin("stream update logs --warm-after never")).toContain("keep for 90d");
});

it("announces a deletion after the time was shortened, and cancels it after the correction", async () => {
  expect(await admin("stream rollover logs")).toContain("writes to .ds-logs-000002");
  await sleep(1_100);
  await announcedAfter("stream update logs --keep 1s", first);
  expect(await admin("stream show logs")).toContain("snapshot to backups, delete");
  await runBlock("docs/lifecycle.md", "lifecycle stop", shell());
  await expect.poll(() => admin("status"), patience).not.toMatch(/overdue/);
  expect(await admin(`lifecycle plan ${first}`)).toMatch(/in 30 days +delete/);
});

it("previews, stores and adds a policy from a file", async () => {
  const { stdout } = await runBlock("docs/lifecycle.md", "cat >audit.json", shell());
  expect(stdout).toMatch(/in 365 days +delete.*created policy audit\nattached .* 1 index/s);
  expect(await admin("lifecycle add audit audit-1", 1)).toMatch(/not changed:\n {2}audit-1: /);
  expect(await admin("lifecycle remove adit-*", 1)).toContain("no index matches");
  await admin("lifecycle delete audit", 1);
  await admin("lifecycle remove audit-1");
});

it("reads a file from a Windows editor, and names the line of a syntax error", async () => {
  const file = pathOf("edited.json");
  const text = (await admin("lifecycle show audit")).replace("365d", "1s");
  writeFileSync(file, text.replace(":", ""));
  expect(await admin(`lifecycle put audit ${file}`, exitCode.config)).toMatch(/edited.*line 2/);
  writeFileSync(file, `\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le");
  await admin(`lifecycle put audit ${file} --dry-run`);
  expect(await admin("lifecycle show audit")).toContain("365d");
  expect(await admin(`lifecycle put audit ${file}`)).toContain("replaced policy audit");
});

it("announces the deletion of an old index that gets a policy, with a command that stops it", async () => {
  const status = await announcedAfter("lifecycle add audit audit-1", "audit-1");
  const [command = ""] = /(?<=quidditch-admin )lifecycle .*/.exec(status) ?? [];
  await admin(command);
  await expect.poll(() => admin("status"), patience).toContain("policies are stopped");
  await admin("lifecycle start");
});

it("adds a policy to a stream without one, but leaves a detached index alone", async () => {
  expect(await admin("stream create events --replicas 0")).toContain("no policy applies");
  await admin("stream rollover events");
  await admin("stream update events --keep 7d");
  expect(await admin("lifecycle list")).toMatch(/^events +2 /m);
  await admin("lifecycle remove .ds-events-000001");
  await admin("stream update events --keep 8d");
  expect(await admin("lifecycle list")).toMatch(/^events +1 /m);
  await admin("lifecycle remove .ds-events-000002");
  expect(await admin("stream update events --keep 9d")).toContain("lifecycle add events");
  expect(await admin("lifecycle list")).toMatch(/^events +0 /m);
  await admin("lifecycle add events .ds-events-000002");
  await admin("lifecycle change logs .ds-events-000002");
  expect(await admin("stream update events --keep 1d", 1)).toContain("has the policy logs");
});

it("deletes a stream, and resumes an undeleted index only on request", async () => {
  expect(await admin("stream delete logs")).toContain("with 2 indices");
  expect((await send(cluster.masterHttp(), "GET /_data_stream/logs")).status).toBe(404);
  expect(await admin("stream show logs", 1)).not.toContain("index list");
  await admin(`index undelete ${first}`);
  expect(await admin("stream show logs")).toContain("paused");
  expect(await admin("lifecycle retry logs")).toContain("resumed 1 index");
  expect(await admin("stream list -o name")).toBe("events\nlogs\n");
});

it("warns of a short time and of the first tier, and shows the defaults of the settings", async () => {
  const output = await admin("stream create brief --keep 30m --warm-after 1m --dry-run");
  expect(output).toMatch(/after only 30 min.*start on warm nodes/s);
  expect(await admin("settings get")).toMatch(/late_delete_delay +1h +1h.*ment.enabled +true/s);
});

it("replaces a stream from a snapshot, including its write index", async () => {
  const write = (): Promise<unknown> =>
    send(cluster.node(), "POST /web/_doc?refresh", { "@timestamp": 1 });
  await admin("stream create web --keep 30d");
  await write();
  for (const [snapshot, selection] of Object.entries({ one: "web", all: "--all" })) {
    await admin(`snapshot create ${snapshot} --index web`);
    expect(await admin("snapshot list --index web -o name")).toContain(snapshot);
    await write();
    const restore = `snapshot restore ${selection} --snapshot ${snapshot}`;
    expect(await admin(restore, 1)).toContain("add: --replace");
    expect(await admin(`${restore} --replace`)).toContain("stream web now writes to");
    expect((await send(cluster.node(), "GET /web/_count")).body).toMatchObject({ count: 1 });
  }
  expect(await admin("lifecycle retry web")).toContain("resumed 2 indices");
});

it("--keep forever also saves an index that waits for its deletion", async () => {
  await admin("lifecycle change web .ds-web-000001 --state delete");
  await admin("stream update web --keep forever");
  expect(await admin("lifecycle plan .ds-web-000001")).toContain("state delete, done");
  await admin("stream update web --keep 90d");
  expect(await admin("lifecycle plan .ds-web-000001")).toMatch(/in 90 days +delete/);
});

it("exports a backing index as a visible index", async () => {
  const file = pathOf("web.json");
  await runAdminInProcess("index", "export", ".ds-web-000001", file, "--url", cluster.node().url);
  expect(readFileSync(file, "utf8")).not.toContain("index.hidden");
});

it("explains how to restore a stream that was created again", async () => {
  await admin("stream delete web");
  await admin("stream create web");
  const restore = "snapshot restore web --snapshot all --replace";
  expect(await admin(restore, 1)).toContain("quidditch-admin stream delete web");
  await admin("stream delete web");
  await admin(restore);
});

it.each([
  "none*/_stats?expand_wildcards=all&ignore_unavailable=true",
  "none*/_stats?format=yaml",
  "none/_stats",
])("as in release 0.6, a node responds like a master to /_data_stream/%s", async (path) => {
  const request = `GET /_data_stream/${path}`;
  expect(await send(cluster.node(), request)).toEqual(await send(cluster.masterHttp(), request));
});

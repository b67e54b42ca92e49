/** The commands of docs/snapshots.md with real processes. The tests build on each other. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";

import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { jsonLines, send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { type BlockOptions, runBlock } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";

const folder = mkdtempSync(join(tmpdir(), "snapshot-commands-"));
const settings = { number_of_shards: 2, number_of_replicas: 0 };
let cluster: ProcessCluster;

async function startCluster(): Promise<void> {
  cluster = await ProcessCluster.start(1, 0);
  await untilReady(await cluster.launch("n1", ["--path-repo", folder]));
}

beforeAll(async () => {
  await startCluster();
  await cluster.createIndex("books", {
    settings,
    mappings: { properties: { serial: { type: "long" } } },
    aliases: { library: {} },
  });
  await send(cluster.node(), "PUT /_index_template/logs", { index_patterns: ["logs-*"] });
  await write(1, 2, 3);
});

afterAll(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true });
});

async function write(...serials: readonly number[]): Promise<void> {
  const lines = serials.flatMap((serial) => [{ index: { _id: serial } }, { serial }]);
  const { body } = await send(cluster.node(), "POST /books/_bulk?refresh", jsonLines(lines));
  expect(body).toMatchObject({ errors: false });
}

async function idsOf(index: string): Promise<string> {
  type Found = { hits: { hits: { _id: string }[] } };
  const { body } = await send<Found>(cluster.node(), `GET /${index}/_search?sort=serial`);
  return body.hits.hits.map(({ _id: id }) => id).join(" ");
}

/** Checks the exit status, and returns all output. */
async function admin(line: string, exit = 0): Promise<string> {
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  const { code, stdout, stderr } = await runAdminInProcess(...endpoint, ...line.split(" "));
  expect(code, `${line}\n${stderr}`).toBe(exit);
  return `${stdout}\n${stderr}`;
}

function replacing(replaced: Record<string, string>): BlockOptions {
  const variables = { QUIDDITCH_ADMIN_ENDPOINT: cluster.grpcAddress(0) };
  return { replaced, variables, timeoutMs: 60_000 };
}

async function untilStatus(isExpected: (text: string) => boolean): Promise<void> {
  await eventually(
    "the status changes",
    async () => isExpected(await admin("status")) || undefined,
    60_000,
  );
}

it("protects a cluster, and shows the age of its restorable state", async () => {
  expect(await admin("status")).not.toContain("snapshot");
  const options = replacing({ "/mnt/quidditch-snapshots": folder });
  const { stdout } = await runBlock("docs/snapshots.md", "protect /mnt", options);
  expect(stdout).toMatch(/created snapshot .* 3 documents.*can be restored.*restorable to +\d/s);
  await untilStatus((text) => text.includes("snapshot backups: restorable to"));
  const { body } = await send(cluster.masterHttp(), "GET /metrics");
  expect(body).toMatch(/restorable_age_seconds\{repository="backups",policy="backups"\} \d/);
});

it("keeps a changed schedule if the protection is repeated", async () => {
  const { stdout } = await runBlock("docs/snapshots.md", "snapshot schedule", replacing({}));
  expect(stdout).toMatch(/nothing was changed\ndeleted snapshot before-migration/);
  expect(await admin(`snapshot protect ${folder}/`)).toMatch(/30 1 .* Europe\/Berlin.* for 30d/);
});

it.each([
  ["protect {folder}/other", /registered with another location/],
  ["register {folder}-other --repository other", /path_repo/],
  ["schedule daily --time-zone Berlin", /Berlin/],
  ["restore books --at latest", /--as books-restored\n.*--replace/],
  ["restore boks --at latest", /boks/],
  ["restore books --at 2001-01-01T00:00Z --replace", /2001-01-01/],
  ["restore books --snapshot none --replace", /none/],
  ["delete none*", /no snapshot of this cluster matches/],
  ["remove-cluster none", /--accept-data-loss/],
])("rejects 'snapshot %s', and leaves the index open", async (line, message) => {
  expect(await admin(`snapshot ${line.replace("{folder}", folder)}`, 1)).toMatch(message);
  expect(await idsOf("books")).toBe("1 2 3");
});

it("restores deleted documents beside the index, and instead of it", async () => {
  await write(4);
  // The pauses give the moment another millisecond than the writes.
  await sleep(20);
  const options = replacing({ "2026-03-14T09:30:00Z": new Date().toISOString() });
  await sleep(20);
  await send(cluster.node(), "POST /books/_delete_by_query", { query: { match_all: {} } });
  await write(5);
  await runBlock("docs/snapshots.md", "--as books-restored", options);
  expect([await idsOf("books-restored"), await idsOf("library")]).toEqual(["1 2 3 4", "5"]);
  const curl = replacing({ "localhost:9200": cluster.node().url });
  await runBlock("docs/snapshots.md", '"index": "books"', curl);
  expect(await idsOf("books")).toBe("1 2 3 4 5");
  const { stdout } = await runBlock("docs/snapshots.md", "00Z --replace", options);
  expect(await idsOf("library")).toBe("1 2 3 4");
  for (const undo of stdout.match(/(?<=quidditch-admin ).*/g) ?? []) await admin(undo);
  await expect.poll(() => idsOf("books-replaced"), { timeout: 30_000 }).toBe("1 2 3 4 5");
});

it("reports a damaged object as a finding, until a new snapshot passes the test", async () => {
  await admin("snapshot create --policy backups");
  for (const file of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    if (file.includes("/base/")) writeFileSync(join(folder, file), "damaged");
  }
  expect(await admin("snapshot test --policy backups", 1)).toMatch(/has failed: .*\/base\//);
  await untilStatus((text) => text.includes("The last restore test"));
  await admin("index delete books-restored");
  await admin("snapshot create --policy backups");
  await admin("snapshot test --policy backups");
  await untilStatus((text) => !text.includes("The last restore test"));
});

it("restores a lost cluster, and removes its snapshots", async () => {
  const [oldUuid = ""] = readdirSync(folder);
  await cluster.close();
  await startCluster();
  const options = replacing({ "s3://my-bucket/search": folder });
  const { stdout } = await runBlock("docs/snapshots.md", "restore --all", options);
  expect(stdout).toContain(oldUuid);
  expect(await idsOf("library")).toBe("1 2 3 4");
  expect(await admin("index list")).not.toContain("books-restored");
  expect((await send(cluster.node(), "GET /_index_template/logs")).status).toBe(200);
  await runBlock("docs/snapshots.md", "remove-cluster", replacing({ UUID: oldUuid }));
  expect(await admin("snapshot list")).not.toContain(oldUuid);
  await admin("snapshot test");
  expect(await admin("snapshot unschedule backups")).toContain("its snapshots stay");
}, 240_000);

/**
 * The commands of docs/backup.md on three real masters and two data nodes under
 * continuous writes: a backup, the loss of all masters, and the restore.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { openBackup } from "../../src/master/cluster/backup/backup-reader.js";
import { hashText } from "../../src/master/cluster/machine/machine-codec.js";
import { hashItems } from "../../src/master/state/encoding/hash.js";
import type { Item } from "../../src/master/state/encoding/items.js";
import type { NodeRecord } from "../../src/common/model/model.js";
import { createDisk } from "../../src/master/storage/disk.js";
import { runAdmin } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { send } from "../support/node/http-requests.js";
import { runBlock, type BlockOutput, type BlockOptions } from "../support/page-commands.js";
import { ProcessCluster, type StartedNode } from "../support/process-cluster.js";
import { eventually, freePorts } from "../support/processes.js";
import { expectOnEachCopy, searchIds, writeDocuments } from "../support/written-documents.js";
import { heldDeletionsKey } from "../../src/master/state/settings/held-deletions.js";

const page = "docs/backup.md";

let cluster: ProcessCluster;
let load: MixedLoad | undefined;
let backups = "";
let name = "";

/** Stubs for the commands of an installed machine. systemctl prints its arguments. */
const machine = `
systemctl() { echo "systemctl $*"; }
runuser() { [ "$1 $2 $3" = "-u quidditch --" ]; shift 3; "$@"; }
`;

/** Writes documents and changes the state without a pause. */
class MixedLoad {
  /** IDs of the acknowledged documents. */
  readonly written: string[] = [];
  readonly #over: Promise<unknown>;
  #templates = true;
  #isOver = false;

  constructor(urlOfMaster: string) {
    this.#over = Promise.all([
      ...cluster.nodes.map((node) => this.#write(node)),
      this.#changeState(urlOfMaster),
    ]);
  }

  /** From now on only documents are written. */
  leaveState(): void {
    this.#templates = false;
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#over;
  }

  async #write(node: StartedNode): Promise<void> {
    for (let n = 0; !this.#isOver; n += 1) {
      const id = `${node.nodeId}-${String(n)}`;
      const { status } = await send(node, `PUT /books/_doc/${id}`, { title: id });
      if (status === 201) this.written.push(id);
      await pause(20);
    }
  }

  async #changeState(url: string): Promise<void> {
    for (let n = 0; !this.#isOver && this.#templates; n += 1) {
      const body = JSON.stringify({ index_patterns: [`t${String(n)}-*`] });
      const headers = { "content-type": "application/json" };
      const template = `${url}/_index_template/t${String(n)}`;
      const { status } = await fetch(template, { method: "PUT", headers, body });
      expect(status).toBe(200);
      await pause(5);
    }
  }
}

/** Settings for running the page's commands on the first master's machine. */
function here(backup = name): BlockOptions {
  const { dataDir, nodeId } = cluster.config(0);
  return {
    before: machine,
    variables: {
      QUIDDITCH_DATA_DIR: dataDir,
      QUIDDITCH_NODE_ID: nodeId,
      RUNTIME_DIRECTORY: dataDir,
    },
    replaced: {
      "/var/lib/quidditch/backups": backups,
      ...(backup === "" ? {} : { "NAME.backup": backup }),
    },
  };
}

function restore(backup?: string): Promise<BlockOutput> {
  return runBlock("docs/backup.md", "systemctl start quidditch-master", here(backup));
}

async function untilGreen(): Promise<void> {
  const endpoints = cluster.configs.flatMap((_, at) => ["--endpoint", cluster.grpcAddress(at)]);
  await eventually(
    "the cluster is green",
    async () => {
      const { code, stdout } = await runAdminInProcess("status", ...endpoints);
      return code === 0 && /green/i.test(stdout) ? true : undefined;
    },
    60_000,
  );
}

/**
 * The hash of all items of a backup but the cluster's own record. Data nodes register again with
 * new masters, which is counted and no difference. Neither is the hold of deletions.
 */
async function hashOf(file: string): Promise<string> {
  const items: Item[] = [];
  for await (const some of (await openBackup(createDisk(), file)).pages) {
    for (const [key, value] of some) {
      if (key === "meta") continue;
      if (key === "settings") {
        const entries = Object.entries(JSON.parse(value) as object);
        items.push([key, JSON.stringify(entries.filter(([one]) => one !== heldDeletionsKey))]);
        continue;
      }
      const isNode = key.startsWith("node/");
      const node = isNode && { ...(JSON.parse(value) as NodeRecord), incarnation: 0 };
      items.push([key, node === false ? value : JSON.stringify(node)]);
    }
  }
  return hashItems(items, hashText);
}

beforeAll(async () => {
  cluster = await ProcessCluster.start(3, 2);
  const make = ["index", "create", "books", "--shards", "2", "--replicas", "1"] as const;
  await eventually(
    "an index is there",
    async () => {
      const { code, stderr } = await runAdmin(...make, "--endpoint", cluster.grpcAddress(0));
      if (code !== 0) throw new Error(stderr);
      return true;
    },
    60_000,
  );
  await untilGreen();
  // The mapping must not change after the backup, because a test compares both states.
  await writeDocuments(cluster.node(), "books");
  load = new MixedLoad(`http://localhost:${String(cluster.config(0).httpPort)}`);
  backups = join(cluster.directory, "backups");
  mkdirSync(backups);
}, 150_000);

afterAll(async () => {
  await load?.stop();
  await cluster.close();
});

describe(`the commands in ${page}`, { timeout: 120_000 }, () => {
  it("create a backup under load, and report its contents", async () => {
    const timer = await runBlock("docs/backup.md", "quidditch-backup.timer", { before: machine });
    expect(timer.stdout).toContain("systemctl start quidditch-backup.service");
    await runBlock("docs/backup.md", "--keep 48", here(""));
    load?.leaveState();
    name = readdirSync(backups)[0] ?? "";
    expect(name).toMatch(/^quidditch-cluster-.*Z-v\d+\.backup$/);
    const looked = await runBlock("docs/backup.md", "backup verify", here());
    expect(looked.stdout).toContain("is intact");
    expect(looked.stdout).toContain('"shard/books/1":');
    expect(looked.stdout).toContain('"template/');
  });

  it("refuse to restore if the data directory is not empty, the cluster is running or the backup is damaged", async () => {
    await expect(restore()).rejects.toThrow(/is not empty .*Nothing was changed/);
    await cluster.master(0).kill();
    rmSync(cluster.config(0).dataDir, { recursive: true });
    await expect(restore()).rejects.toThrow(/a master of this cluster answers at 127/);
    const whole = readFileSync(join(backups, name));
    const middle = whole.length >> 1;
    writeFileSync(join(backups, "cut.backup"), whole.subarray(0, middle));
    whole[middle] = (whole[middle] ?? 0) ^ 1;
    writeFileSync(join(backups, "damaged.backup"), whole);
    await expect(restore("cut.backup")).rejects.toThrow(/cut\.backup.* \d+/);
    await expect(restore("damaged.backup")).rejects.toThrow(/damaged\.backup.* \d+/);
  });

  it("restore the cluster state from a backup after all masters are lost", async () => {
    for (const at of [1, 2]) {
      await cluster.master(at).kill();
      rmSync(cluster.config(at).dataDir, { recursive: true });
    }
    await restore();
    cluster.startAll();
    await runCopy();
    await untilGreen();
    await load?.stop();
    const again = join(cluster.directory, "again.backup");
    const third = await runAdmin("backup", "create", again, "--endpoint", cluster.grpcAddress(2));
    expect(third).toMatchObject({ code: 0 });
    expect(await hashOf(again)).toBe(await hashOf(join(backups, name)));
    const written = load?.written ?? [];
    expect(written.length).toBeGreaterThan(40);
    for (const node of cluster.nodes) {
      expect(await searchIds(node, "books")).toEqual(expect.arrayContaining(written));
    }
  });

  it("turn a dangling shard copy into the primary after a restore", async () => {
    const late = join(cluster.directory, "data-3");
    cpSync(join(cluster.directory, "n1"), late, { recursive: true });
    rmSync(join(late, "node-id.json"));
    for (const folder of readdirSync(join(late, "shards"))) {
      const file = join(late, "shards", folder, "shard.json");
      const stored = JSON.parse(readFileSync(file, "utf8")) as { readonly record: object };
      const record = { ...stored.record, allocationId: `late-${folder.slice(-1)}` };
      writeFileSync(file, JSON.stringify({ record, checksum: crc32(JSON.stringify(record)) }));
    }
    const ids = await searchIds(cluster.node(), "books");
    await cluster.launch("data-3");
    const endpoint = cluster.grpcAddress(0);
    await eventually(
      "somebody tells of it",
      async () => {
        const { stdout } = await runAdminInProcess("status", "--endpoint", endpoint);
        return (
          /2 copies that are not in use, such as shard \d of index books on data-3/.test(stdout) ||
          undefined
        );
      },
      60_000,
    );
    const { stdout } = await runBlock("docs/backup.md", "index discard", {
      before: `quidditch-admin() { command quidditch-admin "$@" --endpoint ${endpoint}; }`,
    });
    expect(stdout).toMatch(/dangling: node data-3 returned .* has \d+ documents?, the primary/);
    await untilGreen();
    const { stdout: shown } = await runAdmin("index", "show", "books", "--endpoint", endpoint);
    expect(shown).toMatch(/^ +0 +primary +started +data-3/m);
    await expectOnEachCopy(cluster, { books: ids });
  });
});

/** The daemon of the copy runs until it lists the indices of the backup. */
async function runCopy(): Promise<void> {
  const copy = join(cluster.directory, "copy");
  const [raft = 0, grpc = 0, http = 0] = await freePorts(3);
  const endpoint = `127.0.0.1:${String(grpc)}`;
  const { stdout } = await runBlock("docs/backup.md", "--new-uuid", {
    timeoutMs: 60_000,
    before: `
quidditch-master() {
  command quidditch-master "$@" 2> "${copy}.log" & local id=$!
  until quidditch-admin index list --endpoint ${endpoint} 2> /dev/null; do sleep 0.2; done
  kill $id
}`,
    replaced: {
      ...here().replaced,
      "/tmp/copy": copy,
      "--raft-port 9500": `--raft-port ${String(raft)}`,
      "--grpc-port 9501": `--grpc-port ${String(grpc)}`,
      "--http-port 9502": `--http-port ${String(http)}`,
    },
  });
  expect(stdout).toContain("books");
}

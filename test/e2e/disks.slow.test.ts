/** Real daemons on damaged, torn, shared and full disks: healed, refused, never guessed. */
import { spawnSync } from "node:child_process";
import {
  openSync,
  closeSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statfsSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import { dataPaths } from "../../src/master/storage/data-directory.js";
import { damageTail, flipBit, logEnd, tearTail } from "../support/cluster/damage.js";
import { MasterClient, unary } from "../support/master-client.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually, ManagedProcess, masterProgram } from "../support/processes.js";
import { skipOptional } from "../support/optional-skips.js";

let cluster: ProcessCluster | undefined;
let client: MasterClient | undefined;

afterEach(async () => {
  client?.close();
  await cluster?.close();
  cluster = undefined;
});

/** A running single master that acknowledged `count` indices. */
async function withIndices(count: number): Promise<{ made: ProcessCluster; asked: MasterClient }> {
  const made = await ProcessCluster.create(1);
  cluster = made;
  made.startAll();
  const asked = new MasterClient(made.grpcAddress(0));
  client = asked;
  await eventually("it serves", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
  for (let n = 0; n < count; n += 1) await asked.createIndex(`index-${String(n)}`);
  return { made, asked };
}

/** Mounts a file system that is small enough to fill; undefined if this user cannot mount. */
function smallDisk(megabytes: number): string | undefined {
  const path = mkdtempSync(join(tmpdir(), "quidditch-small-"));
  const options = ["-t", "tmpfs", "-o", `size=${String(megabytes)}m`, "tmpfs", path];
  const mounted = spawnSync("/bin/mount", options, { stdio: "ignore" }).status === 0;
  onTestFinished(() => {
    if (mounted) spawnSync("/bin/umount", ["--lazy", path]);
    rmSync(path, { recursive: true, force: true });
  });
  return mounted ? path : undefined;
}

/** Fills a disk until `freeBytes` are left. Deleting the returned file frees the space. */
function fill(directory: string, freeBytes = 0): string {
  const file = join(directory, "filler");
  const descriptor = openSync(file, "a");
  try {
    const isFull = (): boolean => {
      const { bavail, bsize } = statfsSync(directory);
      return freeBytes > 0 && bavail * bsize <= freeBytes;
    };
    while (!isFull()) writeSync(descriptor, Buffer.alloc(65_536));
    return file;
  } catch {
    return file;
  } finally {
    closeSync(descriptor);
  }
}

/** Small segments, and a mark of the disk that a small one can pass. */
const smallMarks = "disk_low_bytes: 32MiB\nraft:\n  wal_segment_size: 16MiB\n";

describe("a master with a full disk", () => {
  it("rejects writes until space is freed, without losing data", async (context) => {
    const disk = smallDisk(160);
    if (disk === undefined) return skipOptional(context, "needs a user who may mount a tmpfs");
    const made = await ProcessCluster.create(1, disk);
    cluster = made;
    const config = join(made.directory, "master.yml");
    writeFileSync(config, smallMarks);
    const start = (): void => {
      made.master(0).start(["--config", config]);
    };
    start();
    const asked = new MasterClient(made.grpcAddress(0));
    client = asked;
    await eventually("it serves", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
    await asked.createIndex("before");
    const filler = fill(disk, 24 * 1024 * 1024);
    const acknowledged = ["before"];
    let refusal = "";
    for (let n = 0; refusal === ""; n += 1) {
      const name = `index-${String(n)}`;
      await asked.createIndex(name).then(
        () => acknowledged.push(name),
        (thrown: unknown) => {
          refusal = String(thrown);
        },
      );
    }
    expect(refusal).toMatch(
      /RESOURCE_EXHAUSTED.*nearly full: \d+ bytes are free, writes require 50331648/,
    );
    expect(refusal).toContain(made.config(0).dataDir);
    expect(made.master(0).isRunning).toBe(true);
    const read = await asked.state("CONSISTENCY_LINEARIZABLE", 2000);
    expect(read.indices).toHaveLength(acknowledged.length);

    // Without enough space to start, it exits with the status that requests a restart.
    await made.master(0).stop();
    const ended = made.master(0).log().length;
    fill(disk);
    start();
    expect((await made.master(0).exit()).code).toBe(75);
    expect(made.master(0).log().slice(ended)).toMatch(/ENOSPC|[Nn]o space left/);

    rmSync(filler);
    start();
    const state = await eventually("it serves again", () =>
      asked.state("CONSISTENCY_LINEARIZABLE", 2000),
    );
    const names = new Set(state.indices.map((index) => index.index_name));
    expect(acknowledged.filter((name) => !names.has(name))).toEqual([]);
    await eventually("it takes writes again", async () => {
      await asked.createIndex("after");
      return true;
    });
  });

  it("forwards reads and writes to the leader if it is a follower", async (context) => {
    const disk = smallDisk(400);
    if (disk === undefined) return skipOptional(context, "needs a user who may mount a tmpfs");
    const made = await ProcessCluster.create(3, disk);
    cluster = made;
    for (const [at, mark] of ["32MiB", "32MiB", "400MiB"].entries()) {
      const config = join(made.directory, `m${String(at)}.yml`);
      writeFileSync(config, `disk_low_bytes: ${mark}\nraft:\n  wal_segment_size: 16MiB\n`);
      made.master(at).start(["--config", config]);
    }
    const asked = new MasterClient(made.grpcAddress(2));
    client = asked;
    const node = { node_id: "n1", node_type: "NODE_TYPE_DATA", grpc_port: 1 } as const;
    const health = `http://127.0.0.1:${String(made.config(2).httpPort)}/_health`;
    let count = 0;
    // If a busy machine delays its peers' messages, it accepts entries again.
    const through = await eventually(
      "an index is made through it that it does not take",
      async () => {
        count += 1;
        const name = `through-it-${String(count)}`;
        await unary((deadline, callback) => {
          asked.raw.RegisterNode({ ...node, bind_addr: "0.0.0.0" }, { deadline }, callback);
        });
        await asked.createIndex(name);
        const said = await (await fetch(health)).text();
        const read = await asked.state("CONSISTENCY_LINEARIZABLE", 2000);
        const here = await asked.state("CONSISTENCY_LOCAL", 2000);
        const has = ({ indices }: typeof read): boolean =>
          indices.some(({ index_name }) => index_name === name);
        expect(has(read)).toBe(true);
        expect(read.nodes.map((one) => one.bind_addr)).toEqual(["127.0.0.1"]);
        return !has(here) && said.includes("this member falls behind") ? name : undefined;
      },
      60_000,
    );
    await asked.deleteIndex(through);
  });
});

describe("a member with garbage bytes after the end of its log", () => {
  it("rejoins the cluster as a voter with a new member ID", async () => {
    const made = await ProcessCluster.create(3);
    cluster = made;
    made.startAll();
    const asked = new MasterClient(made.grpcAddress(0));
    client = asked;
    await eventually("it serves", () => asked.state("CONSISTENCY_LINEARIZABLE", 2000));
    await asked.createIndex("before");
    await made.master(2).stop();
    damageTail(dataPaths(made.config(2).dataDir));
    await asked.createIndex("meanwhile");
    made.master(2).start();
    await eventually("it takes part as another one", () => {
      const [, after] = made.master(2).log().split('"event":"reborn"');
      return after?.includes('"event":"joined"') === true ? true : undefined;
    });
    const [place] = readdirSync(join(made.config(2).dataDir, "set-aside"));
    expect(place).toMatch(/-suspect-tail$/);
    const other = new MasterClient(made.grpcAddress(2));
    try {
      const names = await eventually("it serves what the others have", async () => {
        const { indices } = await other.state("CONSISTENCY_LINEARIZABLE", 2000);
        expect(indices).toHaveLength(2);
        return indices.map((index) => index.index_name).sort();
      });
      expect(names).toEqual(["before", "meanwhile"]);
      await eventually("it is promoted into the place of its old self", () => {
        const logs = [0, 1].map((i) => made.master(i).log()).join("");
        return logs.split('"event":"members-changing"').length > 2 ? true : undefined;
      });
      for (let n = 0; n < 3; n += 1) await other.createIndex(`settles-${String(n)}`);
      // From here on, every acknowledged write needs its vote.
      await made.master(1).kill();
      await eventually("it and one other are a quorum", async () => {
        await other.createIndex("with-its-vote").catch((thrown: unknown) => {
          if (!String(thrown).includes("ALREADY_EXISTS")) throw thrown;
        });
        return true;
      });
    } finally {
      other.close();
    }
  });
});

describe("a master", () => {
  it("refuses to start if the middle of its Raft log is corrupt", async () => {
    const { made } = await withIndices(20);
    await made.master(0).kill();
    const { file, end } = logEnd(dataPaths(made.config(0).dataDir));
    flipBit(file, Math.floor(end / 2));
    const before = statSync(file).mtimeMs;
    const logLength = made.master(0).log().length;
    made.master(0).start();
    expect((await made.master(0).exit()).code).toBe(79);
    const lines = made.master(0).log().slice(logLength).trim().split("\n");
    const fatal = lines.filter((line) => line.includes('"level":"fatal"') || line.includes(file));
    expect(fatal).toHaveLength(1);
    expect(fatal[0]).toContain(file);
    expect(fatal[0]).toMatch(/offset/);
    expect(statSync(file).mtimeMs).toBe(before);
  });

  it("loses no acknowledged write after a torn write at the end of its Raft log", async () => {
    const { made, asked } = await withIndices(20);
    await made.master(0).kill();
    tearTail(dataPaths(made.config(0).dataDir));
    made.master(0).start();
    const { indices } = await eventually("it serves again", () =>
      asked.state("CONSISTENCY_LINEARIZABLE", 2000),
    );
    expect(made.master(0).log()).toContain('"finding":{"kind":"torn"');
    const acknowledged = Array.from({ length: 20 }, (_, n) => `index-${String(n)}`);
    expect(indices.map((index) => index.index_name).sort()).toEqual(acknowledged.sort());
    await asked.createIndex("after");
  });

  it("refuses to start if another master is using its data directory", async () => {
    const { made, asked } = await withIndices(1);
    const other = await ProcessCluster.create(1);
    const place = other.config(0);
    const args = [
      ...["--node-id", "twin", "--bind-addr", "127.0.0.1", "--peers", ""],
      ...["--raft-port", String(place.raftPort), "--grpc-port", String(place.grpcPort)],
      ...["--http-port", String(place.httpPort), "--data-dir", made.config(0).dataDir],
    ];
    const log = join(made.directory, "twin.log");
    const twin = new ManagedProcess("twin", { program: masterProgram, args }, log);
    twin.start();
    expect((await twin.exit()).code).toBe(79);
    expect(twin.log()).toContain("another process uses the data directory");
    twin.close();
    await other.close();
    await asked.createIndex("undisturbed");
  });

  it("refuses to start if its Raft log file was truncated", async () => {
    const { made } = await withIndices(20);
    await made.master(0).stop();
    const { file, end } = logEnd(dataPaths(made.config(0).dataDir));
    truncateSync(file, Math.floor(end / 2));
    made.master(0).start();
    expect((await made.master(0).exit()).code).toBe(79);
  });
});

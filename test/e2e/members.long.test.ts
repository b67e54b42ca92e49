/**
 * Members that join, leave and are replaced in a running cluster of real daemons, using the admin
 * program. Each test names the guarantee that it checks.
 */
import { readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { afterEach, describe, expect, it } from "vitest";

import { exitCode } from "../../src/common/base/errors.js";
import { runAdmin, startAdmin, type AdminRun } from "../support/admin-program.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { MasterClient } from "../support/master-client.js";
import { memberStatus } from "../support/member-status.js";
import { send } from "../support/node/http-requests.js";
import { ProcessCluster, type MasterProcessConfig } from "../support/process-cluster.js";
import { electionTimeoutMs, eventually } from "../support/processes.js";

let cluster: ProcessCluster | undefined;
const clients: MasterClient[] = [];
const loads: IndexLoad[] = [];

afterEach(async () => {
  for (const load of loads.splice(0)) await load.stop();
  for (const client of clients.splice(0)) client.close();
  await cluster?.close();
  cluster = undefined;
});

/** Starts three masters; gives them with the positions of the leader and of the others. */
async function started(): Promise<{
  readonly made: ProcessCluster;
  readonly leader: number;
  readonly followers: readonly [number, number];
}> {
  const made = await ProcessCluster.create(3);
  cluster = made;
  made.startAll();
  const client = clientOf(made.config(0));
  const leader = await eventually("a leader is named", async () => {
    const state = await client.state("CONSISTENCY_LINEARIZABLE", 2000);
    const at = made.configs.findIndex((place) => place.nodeId === state.master_node?.node_id);
    return at === -1 ? undefined : at;
  });
  const [one = 0, other = 0] = [0, 1, 2].filter((i) => i !== leader);
  return { made, leader, followers: [one, other] };
}

/** Starts one more master, which waits to be added; gives its place. */
async function newcomer(made: ProcessCluster, nodeId: string): Promise<MasterProcessConfig> {
  const { config, master } = await made.prepareJoiningMaster(nodeId);
  master.start();
  await eventually("the new one listens", () =>
    master.log().includes('"event":"started"') ? true : undefined,
  );
  return config;
}

function clientOf(place: MasterProcessConfig): MasterClient {
  const client = new MasterClient(`127.0.0.1:${String(place.grpcPort)}`);
  clients.push(client);
  return client;
}

function endpoint(place: MasterProcessConfig): readonly string[] {
  return ["--endpoint", `127.0.0.1:${String(place.grpcPort)}`];
}

function peerAddress(place: MasterProcessConfig): string {
  return `127.0.0.1:${String(place.raftPort)}`;
}

interface ListedMember {
  readonly node_id: string;
  readonly suffrage: string;
  readonly last_contact_ms?: number;
  readonly lag_entries_count: number;
}

interface Listed {
  readonly members: readonly ListedMember[];
  readonly is_joint: boolean;
  readonly removed: readonly number[];
}

/** The members as `member list` at one of them shows them. */
async function listed(place: MasterProcessConfig): Promise<Listed> {
  const run = await runAdminInProcess("member", "list", "--json", ...endpoint(place));
  expect(run).toMatchObject({ code: exitCode.clean, stderr: "" });
  return (JSON.parse(run.stdout) as { members: Listed }).members;
}

function voters({ members }: Listed): string[] {
  return members
    .filter((member) => member.suffrage === "SUFFRAGE_VOTER")
    .map((member) => member.node_id)
    .sort();
}

/** Pause between a writer's writes, which leaves processor time for the code under test. */
const writerPauseMs = 10;

/** Writers that create indices one after the other until they are stopped. */
class IndexLoad {
  readonly acknowledged: string[] = [];
  readonly failures: unknown[] = [];
  readonly #writers: Promise<void>[];
  #isOver = false;

  constructor(places: readonly MasterProcessConfig[], count: number) {
    loads.push(this);
    this.#writers = Array.from({ length: count }, async (_, writer) => {
      const place = places[writer % places.length];
      if (place === undefined) throw new Error("there is nobody to write to");
      const client = clientOf(place);
      for (let n = 0; !this.#isOver; n += 1) {
        const name = `w${String(writer)}-${String(n)}`;
        try {
          await client.createIndex(name);
          this.acknowledged.push(name);
        } catch (thrown) {
          this.failures.push(thrown);
        }
        await setTimeout(writerPauseMs);
      }
    });
  }

  /** Resolves when so many more writes are acknowledged. */
  async progress(count: number): Promise<void> {
    const until = this.acknowledged.length + count;
    await eventually("writes flow", () => (this.acknowledged.length >= until ? true : undefined));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#writers);
  }
}

/** Waits until all given members have applied the same, and gives how many voters they see. */
async function converged(places: readonly MasterProcessConfig[]): Promise<void> {
  await eventually("all members have applied the same", async () => {
    const all = await Promise.all(places.map((place) => memberStatus(place.httpPort)));
    const [first] = all;
    return all.every((one) => one.version === first?.version && one.stateHash === first.stateHash)
      ? true
      : undefined;
  });
}

async function expectHeld(place: MasterProcessConfig, names: readonly string[]): Promise<void> {
  const state = await clientOf(place).state("CONSISTENCY_LOCAL");
  const held = new Set(state.indices.map((index) => index.index_name));
  expect(held.size).toBe(state.indices.length);
  expect(names.filter((name) => !held.has(name))).toEqual([]);
}

describe("the command 'quidditch-admin member'", () => {
  it("loses no write while it adds a voter, moves leadership and removes the leader", async () => {
    const { made, leader, followers } = await started();
    const follower = made.config(followers[0]);
    const place = await newcomer(made, "m4");
    const adding = startAdmin(["member", "add", peerAddress(place), ...endpoint(follower)]);
    await eventually("it waits for the vote", () =>
      adding.stderr().includes("m4 (id ") ? true : undefined,
    );
    adding.interrupt();
    const interrupted = await adding.done;
    expect(interrupted.code).toBe(130);
    expect(interrupted.stdout).toMatch(/^added m4 \(id \d+\) as a learner; it becomes a voter/);
    expect(interrupted.stderr).toContain("the change is complete or continues automatically");
    await eventually("it votes all the same", async () =>
      voters(await listed(follower)).includes("m4") ? true : undefined,
    );

    const load = new IndexLoad([follower, place], 4);
    await load.progress(50);
    const moved = await runAdmin("member", "transfer", "m4", ...endpoint(follower));
    expect(moved.code, moved.stderr).toBe(exitCode.clean);
    expect(moved.stdout).toMatch(/^m4 \(id \d+\) is now the leader$/m);
    await load.progress(50);
    const back = await runAdmin("member", "transfer", ...endpoint(place));
    expect(back.code, back.stderr).toBe(exitCode.clean);
    await load.progress(50);
    await load.stop();
    expect(load.failures).toEqual([]);

    const old = made.config(leader);
    expect((await runAdmin("member", "transfer", old.nodeId, ...endpoint(place))).code).toBe(0);
    const removed = await runAdmin("member", "remove", old.nodeId, ...endpoint(follower));
    expect(removed.code, removed.stderr).toBe(exitCode.clean);
    expect((await made.master(leader).exit()).code).toBe(exitCode.dataRefused);
    const after = await listed(place);
    expect(voters(after)).toEqual([follower.nodeId, made.config(followers[1]).nodeId, "m4"].sort());
    expect(after.removed).toHaveLength(1);
    await expectHeld(place, load.acknowledged);
  });

  it("refuses to remove a member that is needed for the quorum, and says why", async () => {
    const { made, leader, followers } = await started();
    const [one, other] = followers;
    const lastContactMs = async (): Promise<number | undefined> => {
      const { members } = await listed(made.config(leader));
      return members.find((member) => member.node_id === made.config(one).nodeId)?.last_contact_ms;
    };
    // A leader needs only one follower, so the other one may not have joined yet.
    await eventually("the leader has heard from it", lastContactMs);
    await made.master(one).kill();
    await eventually("the leader misses it", async () =>
      ((await lastContactMs()) ?? 0) > electionTimeoutMs ? true : undefined,
    );
    const needed = made.config(other).nodeId;
    const refused = await runAdmin("member", "remove", needed, ...endpoint(made.config(leader)));
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/^quidditch-admin: refused: .*2 of 2 are required/);
    expect(voters(await listed(made.config(leader)))).toHaveLength(3);
    const unknown = await runAdmin("member", "remove", "m9", ...endpoint(made.config(leader)));
    expect(unknown).toMatchObject({ code: 1, stdout: "" });
    expect(unknown.stderr).toContain("there is no member m9; the members are m");
  });
});

describe("a new master that has not been added to the cluster yet", () => {
  it("answers 'quidditch-admin status' with a warning and the name of the cluster's leader", async () => {
    const { made, leader } = await started();
    const place = await newcomer(made, "m4");
    const shown = await eventually("it has reached the leader", async () => {
      const { code, stdout } = await runAdmin("status", ...endpoint(place));
      return code === exitCode.clean ? stdout : undefined;
    });
    expect(shown).toMatch(/^attention\n/);
    expect(shown).toContain(`The leader of the cluster is ${made.master(leader).name}`);
  });
});

// Faster: unit/master/cluster/replica/members, npm run chaos
describe("the command 'member replace'", () => {
  it("permanently replaces the leader without a failed write", async () => {
    const { made, leader, followers } = await started();
    const stay = followers.map((i) => made.config(i));
    const load = new IndexLoad(stay, 4);
    await load.progress(100);
    const place = await newcomer(made, "m4");
    const old = made.master(leader);
    const args = [old.name, peerAddress(place), ...endpoint(made.config(followers[0]))];
    const replaced = await runAdmin("member", "replace", ...args);
    expect(replaced.code, replaced.stderr).toBe(exitCode.clean);
    expect(replaced.stdout).toMatch(/^added m4 \(id \d+\) as a learner; it replaces m\d /);
    expect(replaced.stdout).toContain(`is now a voter; removed ${old.name} permanently`);
    expect((await old.exit()).code).toBe(exitCode.dataRefused);
    await load.progress(100);

    for (const extra of [[], ["--join"]]) {
      old.start(extra);
      expect((await old.exit()).code).toBe(exitCode.dataRefused);
    }
    await load.stop();
    expect(load.failures).toEqual([]);
    const after = await listed(place);
    expect(voters(after)).toEqual([...stay.map((one) => one.nodeId), "m4"].sort());
    expect(after).toMatchObject({ is_joint: false, removed: [expect.any(Number)] });
    await converged([...stay, place]);
    await expectHeld(place, load.acknowledged);
  });
});

/** Newest file with this suffix below a folder. */
function fileIn(folder: string, suffix: string): string {
  const name = readdirSync(folder)
    .filter((one) => one.endsWith(suffix))
    .sort()
    .at(-1);
  if (name === undefined) throw new Error(`no ${suffix} in ${folder}`);
  return join(folder, name);
}

describe("quidditch-admin", () => {
  it("prints the right message for bad usage, an unreachable master and --version", async () => {
    expect(await runAdmin()).toMatchObject({ code: exitCode.usage, stdout: "" });
    const wrong = await runAdmin("member", "remove");
    expect(wrong.code).toBe(exitCode.usage);
    expect(wrong.stderr).toMatch(/^quidditch-admin: MEMBER is missing; see '[^']+ --help'\n$/);
    const help = await runAdmin("--help");
    expect(help).toMatchObject({ code: exitCode.clean, stderr: "" });
    const silent = await runAdmin("member", "list", "--endpoint", "127.0.0.1:1");
    expect(silent).toMatchObject({ code: exitCode.temporary, stdout: "" });
    expect(silent.stderr).toContain("127.0.0.1:1: connection refused");
    const version = await runAdmin("--version");
    expect(version.stdout).toMatch(/^quidditch-admin \d+\.\d+\.\d+ \(node v\d+/);
  });

  it("detects a damaged or missing Raft log segment with 'wal verify'", async () => {
    const { made, followers } = await started();
    const [at] = followers;
    const { dataDir } = made.config(at);
    const client = clientOf(made.config(at));
    for (let n = 0; n < 20; n += 1) await client.createIndex(`index-${String(n)}`);
    const live = await runAdmin("wal", "verify", dataDir);
    expect(live.code, live.stdout).toBe(exitCode.clean);
    expect(live.stderr).toContain(
      `process ${String(made.master(at).pid)} is writing to ${dataDir}`,
    );
    await made.master(at).stop();
    const stopped = await runAdmin("wal", "inspect", dataDir, "--json");
    expect(stopped).toMatchObject({ code: exitCode.clean, stderr: "" });
    const seen = JSON.parse(stopped.stdout) as { last_log_index: number; decision: string };
    expect(seen.decision).toBe("open");
    expect(seen.last_log_index).toBeGreaterThan(20);
    const segment = fileIn(join(dataDir, "wal"), ".wal");
    const bytes = readFileSync(segment);
    bytes[520] = (bytes[520] ?? 0) ^ 1;
    writeFileSync(segment, bytes);
    const damaged: AdminRun = await runAdmin("wal", "verify", dataDir);
    expect(damaged.code).toBe(exitCode.dataRefused);
    expect(damaged.stdout).toContain(`${segment} at byte 512 `);
    rmSync(segment);
    const deleted = await runAdmin("wal", "verify", dataDir);
    expect(deleted.code).toBe(exitCode.dataRefused);
    expect(deleted.stderr).toContain("is missing or has no segment");
  });
});

describe("a cluster without a leader", () => {
  it("makes 'member list' fail after printing the locally known members", async () => {
    cluster = await ProcessCluster.create(3);
    const made = cluster;
    made.startAll();
    const list = ["member", "list", "--timeout", "3s", "--endpoint", made.grpcAddress(0)];
    const lists = async (code: number): Promise<AdminRun | undefined> => {
      const run = await runAdmin(...list);
      return run.code === code ? run : undefined;
    };
    await eventually("somebody leads", () => lists(0), 40_000);
    for (const at of [1, 2]) await made.master(at).kill();
    const { stdout, stderr } = await eventually("nobody does", () => lists(75), 40_000);
    expect(stdout).toMatch(/^View of m1, possibly outdated:\n.*3 voters, no leader$/m);
    // It had contact only with the former leader.
    expect(stdout).toMatch(/^m[23] .* voter .* ago$/m);
    expect(stderr).toMatch(/no leader was reached/);
  });
});

describe("the lists of nodes in REST", () => {
  it("omit a stopped master on the leader and on a follower, until it returns", async () => {
    const { made, leader, followers } = await started();
    const [stopped, follower] = followers;
    const untilListed = async (positions: readonly number[]): Promise<void> => {
      const expected = positions.map((at) => made.config(at).nodeId).sort();
      for (const at of [leader, follower]) {
        const master = made.masterHttp(at);
        for (const path of ["/_nodes", "/_cluster/state/nodes"]) {
          const ids = async (): Promise<string[]> =>
            Object.keys((await send<{ nodes: object }>(master, `GET ${path}`)).body.nodes).sort();
          await expect.poll(ids, { timeout: 30_000, interval: 200 }).toEqual(expected);
        }
      }
    };
    await untilListed([0, 1, 2]);
    await made.master(stopped).kill();
    await untilListed([leader, follower]);
    made.master(stopped).start();
    await untilListed([0, 1, 2]);
  });
});

describe("a cluster in which two of three masters run with empty disks", () => {
  it("advises to mount the disks or to revive it, and then counts only existing entries", async () => {
    const { made } = await started();
    await clientOf(made.config(0)).createIndex("logs");
    await converged(made.configs);
    for (const at of [1, 2]) await made.master(at).kill();
    for (const at of [1, 2]) {
      rmSync(made.config(at).dataDir, { recursive: true });
      made.master(at).start();
    }
    const status = async (): Promise<string> =>
      (await runAdmin("status", ...endpoint(made.config(0)))).stdout;
    const patience = { timeout: 60_000, interval: 500 };
    await expect.poll(status, patience).toContain("If the disks of m2 and m3 are not mounted");
    const list = ["member", "list", "--timeout", "2s", ...endpoint(made.config(1))];
    const reason = async (): Promise<string> => (await runAdmin(...list)).stderr;
    await expect.poll(reason, patience).toContain("That needs a leader");

    for (const master of made.masters) await master.kill();
    await runAdmin("cluster", "revive", made.config(0).dataDir, "--accept-data-loss");
    made.master(0).start();
    const { members } = await eventually("m1 leads", () => listed(made.config(0)), 60_000);
    const lags = members.filter((one) => one.node_id !== "m1").map((one) => one.lag_entries_count);
    expect(lags).toHaveLength(2);
    for (const lag of lags) expect(lag).toSatisfy((count: number) => count > 0 && count < 100);
  }, 180_000);
});

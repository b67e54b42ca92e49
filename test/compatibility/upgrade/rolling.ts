/** The stages of a rolling upgrade and its rollback under load, and the final checks. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { status, type ServiceError } from "@grpc/grpc-js";
import { setTimeout as wait } from "node:timers/promises";

import { createOnce, readMany } from "../../faults/chaos/calls.js";
import { logFindings } from "../../faults/chaos/log-findings.js";
import { lostWrites } from "../../faults/chaos/lost.js";
import { Recorder } from "../../faults/chaos/recorder.js";
import { runClients } from "../../faults/chaos/workload.js";
import { judgeIndexHistory } from "../../faults/linearizability/index-history.js";
import type { CreateIndexResponse__Output } from "../../../src/common/generated/quidditch/master/CreateIndexResponse.js";
import { exitCode } from "../../../src/common/base/errors.js";
import { runAdmin, type AdminRun } from "../../support/admin-program.js";
import { MasterClient, unary } from "../../support/master-client.js";
import { memberStatus } from "../../support/member-status.js";
import { featureVersionsOf } from "./feature-versions.js";
import { Gate } from "./gate.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually, masterProgram } from "../../support/processes.js";

/** Few entries a snapshot: members of both builds install each other's. */
const settings = "raft:\n  snapshot_threshold: 300\n  wal_segment_size: 16MiB\n";
const membersCount = 3;
/** Enough loops to overlap every restart, while leaving processor time for the members. */
const loopsCount = 4;
const seed = 1;
const patienceMs = 120_000;

/** Options of a run. */
export interface RollingOptions {
  readonly oldProgram: string;
  /** Pause between two changes. */
  readonly steadyMs: number;
  readonly say: (line: string) => void;
  readonly onExit: (undo: () => void) => void;
}

/** Returns what went wrong. */
export async function rollThrough(options: RollingOptions): Promise<readonly string[]> {
  const cluster = await ProcessCluster.create(membersCount);
  options.onExit(() => {
    for (const master of cluster.masters) master.signal("SIGKILL");
    rmSync(cluster.directory, { recursive: true, force: true });
  });
  let isGood = false;
  try {
    const problems = await new Rolling(cluster, options).run();
    isGood = problems.length === 0;
    return problems;
  } finally {
    if (!isGood) keepLogs(cluster, options);
    await cluster.close();
  }
}

/** Keeps the logs for investigating a failure. */
function keepLogs({ masters }: ProcessCluster, { say }: RollingOptions): void {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-upgrade-logs-"));
  for (const { name, logFile } of masters) copyFileSync(logFile, join(folder, `${name}.log`));
  const running = masters.filter((master) => master.isRunning).map(({ name }) => name);
  say(`the logs of the members are in ${folder}; at the end ran ${running.join(", ") || "none"}`);
}

class Rolling {
  readonly #cluster: ProcessCluster;
  readonly #options: RollingOptions;
  readonly #recorder = new Recorder();
  readonly #gate = new Gate();
  readonly #addresses: readonly string[];
  readonly #configFile: string;
  #writesCount = 0;
  #wasRefused = false;

  constructor(cluster: ProcessCluster, options: RollingOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#addresses = cluster.configs.map((_, at) => cluster.grpcAddress(at));
    this.#configFile = join(cluster.directory, "master.yml");
    writeFileSync(this.#configFile, settings);
  }

  async run(): Promise<readonly string[]> {
    const { oldProgram, say } = this.#options;
    for (const master of this.#cluster.masters) {
      master.program = oldProgram;
      master.start(["--config", this.#configFile]);
    }
    await this.#allServe();
    await this.#setOddly();
    const stop = new AbortController();
    const clients = runClients({
      addresses: () => this.#addresses,
      recorder: this.#recorder,
      seed,
      stop: stop.signal,
      ready: this.#gate.ready,
      loopsCount,
    });
    try {
      say("three members of the old build serve");
      for (const [name, program] of [
        ["this build", masterProgram],
        ["the old build", oldProgram],
      ] as const) {
        await this.#roll(name, program);
      }
      await this.#finish();
    } finally {
      stop.abort();
      await clients;
    }
    return this.#judge();
  }

  /** Sets values that the old build accepts and this one would reject. They must be kept. */
  async #setOddly(): Promise<void> {
    const client = new MasterClient(this.#addresses[0] ?? "");
    const name = "odd";
    const odd = {
      "index.number_of_shards": "4",
      "index.number_of_replica": "2",
      "index.blocks.write": "True",
      "index.mark": name,
    };
    const create = (custom: Record<string, string>): Promise<CreateIndexResponse__Output> =>
      unary((deadline, callback) => {
        const settings = { number_of_shards: 1, custom };
        const request = { index_name: name, settings, wait_for_active_shards: 0 };
        client.raw.CreateIndex(request, { deadline }, callback);
      });
    const calledAt = this.#recorder.now();
    // Later old builds refuse them as well.
    const { version, index_uuid: uuid = "" } = await create(odd).catch((thrown: unknown) => {
      const isRefused = (thrown as Partial<ServiceError>).code === status.INVALID_ARGUMENT;
      if (isRefused) return create({ "index.mark": name });
      throw thrown;
    });
    client.close();
    const asked = { client: 0, calledAt, input: { kind: "create", name, mark: name } } as const;
    const output = { kind: "created", version, uuid } as const;
    this.#recorder.record(asked, { kind: "answered", output });
  }

  /**
   * Switches all members to this build permanently, in the order that the admin program gives. The
   * old build is then rejected on their data.
   */
  async #finish(): Promise<void> {
    const { oldProgram, say } = this.#options;
    const { stdout: order } = await this.#admin("upgrade", "check", "-o", "name");
    const names = order.trim().split("\n");
    if (names.length !== membersCount) throw new Error(`the order of masters is ${order}`);
    let isNewer = true;
    for (const [done, name] of names.entries()) {
      await this.#exchange(this.#named(name), masterProgram);
      if (done === 0) isNewer = await this.#isNewer();
      if (!isNewer || done === membersCount - 1) continue;
      const early = await this.#admin("upgrade", "finish");
      if (early.code === 0) throw new Error("an upgrade was finished with old members");
    }
    if (!isNewer) {
      say("both builds know the same feature version: there is nothing to finish");
      return;
    }
    const { code, stdout, stderr } = await this.#admin("upgrade", "finish");
    if (code !== 0) throw new Error(`the upgrade was not finished: ${stderr}`);
    await this.#agree();
    say(stdout.trim());
    const last = this.#cluster.master(membersCount - 1);
    await last.stop();
    last.program = oldProgram;
    last.start(["--config", this.#configFile]);
    const exit = await last.exit();
    if (exit.code !== exitCode.dataRefused) {
      throw new Error(`the old build ended with ${String(exit.code)} on data that is too new`);
    }
    say(`the old build refuses the data: ${lastMessage(last.log())}`);
    last.program = masterProgram;
    last.start(["--config", this.#configFile]);
    await this.#allServe();
  }

  /** True if this build supports a newer feature version than the cluster has. */
  async #isNewer(): Promise<boolean> {
    const { current, newest } = await featureVersionsOf(this.#addresses);
    return newest > current;
  }

  /** Runs the admin program with all members as endpoints, as an operator does. */
  #admin(...words: readonly string[]): Promise<AdminRun> {
    return runAdmin(...words, ...this.#addresses.flatMap((address) => ["--endpoint", address]));
  }

  #named(name: string): number {
    return this.#cluster.configs.findIndex(({ nodeId }) => nodeId === name);
  }

  /** Stops one member as soon as that is safe, and restarts it with another build. */
  async #exchange(at: number, program: string): Promise<void> {
    const master = this.#cluster.master(at);
    const may = await this.#admin("upgrade", "check", master.name, "--wait", "2m");
    if (may.code !== 0) throw new Error(`${master.name} may not be stopped: ${may.stderr}`);
    await master.stop();
    await this.#goOn(at, program);
  }

  /** A member that has ended starts; when all serve, their states are equal. */
  async #goOn(at: number, program: string): Promise<void> {
    const master = this.#cluster.master(at);
    master.program = program;
    master.start(["--config", this.#configFile]);
    await this.#allServe();
    await this.#agree();
    await wait(this.#options.steadyMs);
  }

  /** Pauses the clients, so that the members reach the same position and can be compared. */
  async #agree(): Promise<void> {
    const hashes = await this.#gate.closedFor(() =>
      eventually(
        "members are at the same position",
        async () => {
          const all = await Promise.all(
            this.#cluster.configs.map(({ httpPort }) => memberStatus(httpPort)),
          );
          const positions = new Set(all.map(({ appliedLogIndex }) => appliedLogIndex));
          return positions.size === 1 ? all.map(({ stateHash }) => stateHash) : undefined;
        },
        patienceMs,
      ),
    );
    if (new Set(hashes).size > 1) throw new Error("the states of members differ at one position");
  }

  /**
   * Switches all members to another build, followers first. After each switched member, the leader
   * is killed once and also restarts with the other build.
   */
  async #roll(name: string, program: string): Promise<void> {
    const { say } = this.#options;
    const { masters } = this.#cluster;
    const beheaded = new Set<number>();
    for (;;) {
      const left = [...masters.keys()].filter((at) => masters[at]?.program !== program);
      const [first] = left;
      if (first === undefined) return;
      const leader = await this.#leader();
      if (left.length === membersCount || beheaded.has(left.length)) {
        const at = left.find((one) => one !== leader) ?? first;
        await this.#exchange(at, program);
        say(`m${String(at + 1)} runs ${name}`);
        continue;
      }
      beheaded.add(left.length);
      await this.#cluster.master(leader).kill();
      const next = await this.#leader(leader);
      await this.#mustStay(next);
      await this.#goOn(leader, program);
      const [was, is] = [leader, next].map((at) => `m${String(at + 1)}`);
      say(`${was ?? ""}, the leader, was killed and runs ${name}; ${is ?? ""} followed`);
    }
  }

  /** While a member is down, no other may be stopped. */
  async #mustStay(at: number): Promise<void> {
    if (this.#wasRefused) return;
    this.#wasRefused = true;
    const { code, stderr } = await this.#admin("upgrade", "check", `m${String(at + 1)}`);
    if (code !== 1 || !stderr.includes("does not answer the leader")) {
      throw new Error(`a master might be stopped while another is down: ${stderr}`);
    }
  }

  /** Waits for a write through every member. */
  async #allServe(): Promise<void> {
    for (const address of this.#addresses) {
      const write = async (): Promise<true | undefined> => {
        this.#writesCount += 1;
        const name = `served-${String(this.#writesCount)}`;
        return (await createOnce(address, { recorder: this.#recorder, name })) || undefined;
      };
      await eventually(`a write through ${address} is acknowledged`, write, patienceMs);
    }
  }

  /** The member that leads and is not `gone`. */
  #leader(gone?: number): Promise<number> {
    const find = async (): Promise<number | undefined> => {
      for (const [at, address] of this.#addresses.entries()) {
        if (at === gone) continue;
        const client = new MasterClient(address);
        const state = await client.state("CONSISTENCY_LINEARIZABLE", 2000).catch(() => undefined);
        client.close();
        const named = state?.master_node?.node_id;
        const found = this.#cluster.configs.findIndex((place) => place.nodeId === named);
        if (found !== -1 && found !== gone) return found;
      }
      return undefined;
    };
    return eventually("a member leads", find, patienceMs);
  }

  async #judge(): Promise<readonly string[]> {
    const { say } = this.#options;
    const recorder = this.#recorder;
    const problems = [...recorder.findings];
    await eventually(
      "all members are equal",
      async () => {
        const all = await Promise.all(
          this.#cluster.configs.map(({ httpPort }) => memberStatus(httpPort)),
        );
        return new Set(all.map((status) => JSON.stringify(status))).size === 1 ? true : undefined;
      },
      patienceMs,
    );
    for (const [at, address] of this.#addresses.entries()) {
      await eventually("everything is read", async () => {
        return (await readMany(address, { recorder })) || undefined;
      });
      const read = recorder.history.catalogueReads.at(-1);
      const lost = lostWrites(recorder.history, read?.indices ?? {});
      problems.push(...lost.map((text) => `lost, as m${String(at + 1)} shows: ${text}`));
    }
    for (const master of this.#cluster.masters) {
      // The other members log this about the old build that was started on data that is too new.
      const found = logFindings(master.log()).filter((line) => !line.includes("member-outdated"));
      problems.push(...found.map((line) => `${master.name} logged ${line}`));
    }
    const { ok, failed, unknown } = recorder.counts;
    say(
      `${String(recorder.acknowledgedCount)} writes were acknowledged; of all calls ${String(ok)} ` +
        `were answered, ${String(failed)} failed, ${String(unknown)} are of unknown outcome`,
    );
    const judgement = judgeIndexHistory(recorder.history);
    for (const line of judgement.lines) say(line);
    if (!judgement.ok) problems.push(`the history is not linearizable: ${judgement.verdict}`);
    return problems;
  }
}

/** The message of the last line of a log. */
function lastMessage(log: string): string {
  const line = log.trimEnd().split("\n").at(-1) ?? "";
  return /"msg":"(.*)"/.exec(line)?.[1] ?? line;
}

/**
 * Three voters and two spares lose the three voters permanently, one after the other. Each loss
 * follows once `member list` shows that a spare has the vote of the previous one. A client writes
 * through each remaining master all the time.
 */
import { rmSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";

import { status, type ServiceError } from "@grpc/grpc-js";

import { runAdminInProcess } from "../../support/cli/admin-in-process.js";
import type { AdminRun } from "../../support/admin-program.js";
import { MasterClient } from "../../support/master-client.js";
import { type MasterProcessConfig, ProcessCluster } from "../../support/process-cluster.js";
import { eventually, type ManagedProcess } from "../../support/processes.js";
import type { Surroundings } from "./fault-run.js";
import { longestGap } from "./recorder.js";

const pauseMsMax = 1000;
const replaceLostAfter = "3s";
const votersCount = 3;
const spares = ["m4", "m5"];
/** Writes before a loss and after its replacement. */
const steadyMs = 1000;
const writeEveryMs = 25;
const retryMs = 2;
const callTimeoutMs = 8000;
const replacedWithinMs = 60_000;
const nsPerMs = 1_000_000;

export interface Loss {
  readonly nodeId: string;
  readonly wasLeader: boolean;
  /** Longest time between two acknowledged writes of any remaining client. */
  readonly pauseMs: number;
  /** Time from the loss to the beginning of this pause. Negative if the loss was within it. */
  readonly pausedAfterMs: number;
}

interface Master {
  readonly place: MasterProcessConfig;
  readonly process: ManagedProcess;
}

interface ListedMember {
  readonly node_id: string;
  readonly suffrage: string;
  readonly is_leader: boolean;
  readonly spare: boolean;
}

/**
 * Runs the losses `count` times, each time with a new cluster. Returns true if no client ever waited
 * too long.
 */
export async function runLostMasters(
  count: number,
  { print, onExit }: Surroundings,
): Promise<boolean> {
  const pausesMs: number[] = [];
  for (let run = 0; run < count; run += 1) {
    const masters = await LostMasters.create();
    onExit(() => {
      masters.killNow();
    });
    try {
      await masters.start();
      for (let loss = 0; loss < votersCount; loss += 1) {
        const { nodeId, wasLeader, pauseMs, pausedAfterMs } = await masters.loseOne();
        pausesMs.push(pauseMs);
        const role = wasLeader ? "the leader" : "a follower";
        const begin = `from ${pausedAfterMs.toFixed(0)} ms after the loss`;
        print(`lost ${nodeId}, ${role}: longest pause ${pauseMs.toFixed(0)} ms, ${begin}`);
      }
    } finally {
      await masters.close();
    }
  }
  const longestMs = Math.max(...pausesMs);
  const isMet = longestMs <= pauseMsMax;
  print(
    `${isMet ? "met    " : "NOT MET"}  every client waited at most ${String(pauseMsMax)} ms ` +
      `between two acknowledged writes; longest: ${longestMs.toFixed(0)} ms`,
  );
  return isMet;
}

/** The cluster and its clients. */
export class LostMasters {
  readonly cluster: ProcessCluster;
  readonly #masters: Master[];
  /** By node ID, without those of lost masters. */
  readonly #writers = new Map<string, MasterWriter>();
  readonly #acknowledged: string[] = [];
  readonly #lost: Master[] = [];

  private constructor(cluster: ProcessCluster) {
    this.cluster = cluster;
    this.#masters = cluster.configs.map((place, i) => ({ place, process: cluster.master(i) }));
  }

  /** Prepares the cluster without starting it. */
  static async create(): Promise<LostMasters> {
    return new LostMasters(await ProcessCluster.create(votersCount));
  }

  /** Starts the voters, adds the spares, and starts a client for each master. */
  async start(): Promise<void> {
    this.cluster.startAll();
    await eventually("there is a leader", async () => {
      const { code } = await this.admin("member", "list");
      return code === 0 ? true : undefined;
    });
    await this.#succeed(
      "settings",
      "set",
      `cluster.masters.replace_lost_after=${replaceLostAfter}`,
    );
    for (const nodeId of spares) {
      const { config, master } = await this.cluster.prepareJoiningMaster(nodeId);
      master.start();
      this.#masters.push({ place: config, process: master });
      await eventually(`${nodeId} has started`, () =>
        master.log().includes('"event":"started"') ? true : undefined,
      );
      await this.#succeed("member", "add", `127.0.0.1:${String(config.raftPort)}`, "--spare");
    }
    for (const { place } of this.#masters) {
      this.#writers.set(place.nodeId, new MasterWriter(place, this.#acknowledged));
    }
    await eventually("each client writes", () =>
      [...this.#writers.values()].every((writer) => writer.acknowledgedNs.length > 0)
        ? true
        : undefined,
    );
  }

  /** Kills a voter of the start, if possible the leader, and waits for its replacement. */
  async loseOne(): Promise<Loss> {
    const founders = this.cluster.configs.map(({ nodeId }) => nodeId);
    const voters = (await this.members()).filter(
      ({ node_id: id, suffrage }) => suffrage === "SUFFRAGE_VOTER" && founders.includes(id),
    );
    const left = voters.filter(({ node_id: id }) => this.#writers.has(id));
    const found = left.find((member) => member.is_leader) ?? left[0];
    const at = this.#masters.findIndex(({ place }) => place.nodeId === found?.node_id);
    const [master] = this.#masters.splice(at, 1);
    if (found === undefined || master === undefined) throw new Error("no voter is left to lose");
    const { nodeId } = master.place;
    const writer = this.#writers.get(nodeId);
    this.#writers.delete(nodeId);
    await wait(steadyMs);
    const fromNs = now();
    const ended = writer?.stop();
    const lostNs = now();
    await master.process.kill();
    await ended;
    this.#lost.push(master);
    if (this.#lost.length <= spares.length) {
      await eventually(`${nodeId} is replaced`, () => this.#isReplaced(nodeId), replacedWithinMs);
    }
    await wait(steadyMs);
    const untilNs = now();
    const gaps = [...this.#writers.values()]
      .map(({ acknowledgedNs }) => longestGap(acknowledgedNs, fromNs, untilNs))
      .sort((a, b) => b.lengthMs - a.lengthMs);
    const { startMs = 0, lengthMs: pauseMs = Infinity } = gaps[0] ?? {};
    const pausedAfterMs = startMs - lostNs / nsPerMs;
    return { nodeId, wasLeader: found.is_leader, pauseMs, pausedAfterMs };
  }

  /** Starts the lost masters with empty disks and their old configuration. */
  restartWithEmptyDisks(): void {
    for (const master of this.#lost.splice(0)) {
      rmSync(master.place.dataDir, { recursive: true });
      master.process.start();
      this.#masters.push(master);
    }
  }

  /** Running masters. */
  get places(): readonly MasterProcessConfig[] {
    return this.#masters.map(({ place }) => place);
  }

  async members(): Promise<readonly ListedMember[]> {
    const { stdout } = await this.#succeed("member", "list", "--json");
    const { members } = JSON.parse(stdout) as { readonly members: { members: ListedMember[] } };
    return members.members;
  }

  /** Runs `quidditch-admin` with all running masters as endpoints. */
  admin(...args: readonly string[]): Promise<AdminRun> {
    const endpoints = this.places.map(({ grpcPort }) => `127.0.0.1:${String(grpcPort)}`);
    return runAdminInProcess(...args, "--endpoint", endpoints.join(","));
  }

  /** Stops the clients. Returns the acknowledged writes of all, including those of lost masters. */
  async stopWriting(): Promise<readonly string[]> {
    const writers = [...this.#writers.values()];
    this.#writers.clear();
    await Promise.all(writers.map((writer) => writer.stop()));
    return this.#acknowledged;
  }

  async close(): Promise<void> {
    const isStopped = this.stopWriting();
    await this.cluster.close();
    await isStopped;
  }

  /** Called when the process exits. */
  killNow(): void {
    for (const { process } of [...this.#masters, ...this.#lost]) process.signal("SIGKILL");
    rmSync(this.cluster.directory, { recursive: true, force: true });
  }

  async #isReplaced(nodeId: string): Promise<true | undefined> {
    const members = await this.members();
    const lost = members.find((member) => member.node_id === nodeId);
    const voters = members.filter(({ suffrage }) => suffrage === "SUFFRAGE_VOTER");
    return lost?.spare === true && voters.length === votersCount ? true : undefined;
  }

  async #succeed(...args: readonly string[]): Promise<AdminRun> {
    const run = await this.admin(...args);
    if (run.code !== 0) throw new Error(`quidditch-admin ${args.join(" ")}: ${run.stderr}`);
    return run;
  }
}

/** Creates indices through one master, one after the other. */
class MasterWriter {
  readonly acknowledgedNs: number[] = [];
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(place: MasterProcessConfig, acknowledged: string[]) {
    this.#done = this.#run(place, acknowledged);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#done;
  }

  async #run({ nodeId, grpcPort }: MasterProcessConfig, acknowledged: string[]): Promise<void> {
    const client = new MasterClient(`127.0.0.1:${String(grpcPort)}`);
    for (let n = 0; !this.#isStopped;) {
      const name = `${nodeId}-${String(n)}`;
      const isAcknowledged = await client.createIndex(name, { timeoutMs: callTimeoutMs }).then(
        () => true,
        // An earlier call may have created it before its response was lost.
        (thrown: unknown) => (thrown as ServiceError).code === status.ALREADY_EXISTS,
      );
      if (isAcknowledged) {
        this.acknowledgedNs.push(now());
        acknowledged.push(name);
        n += 1;
      }
      await wait(isAcknowledged ? writeEveryMs : retryMs);
    }
    client.close();
  }
}

function now(): number {
  return performance.now() * nsPerMs;
}

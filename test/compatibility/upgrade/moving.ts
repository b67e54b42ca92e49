/**
 * Another release begins a move and closes the old side. Then every master is replaced by this
 * build, one after the other, and the move is finished or cancelled. Needs a real API server.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Backend } from "../../../src/common/model/model.js";
import { runAdmin } from "../../support/admin-program.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import { RejectingProxy } from "../../support/kubernetes/rejecting-proxy.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually, masterProgram } from "../../support/processes.js";
import type { RollingOptions } from "./rolling.js";

const patienceMs = 60_000;

interface Scene {
  readonly raft: ProcessCluster;
  readonly pod: ProcessCluster;
  readonly proxy: RejectingProxy;
  readonly flags: readonly string[];
  readonly oldProgram: string;
}

/** Returns what went wrong. */
export async function upgradeMoves({
  oldProgram,
  say,
  onExit,
}: RollingOptions): Promise<readonly string[]> {
  if (apiServerSkipReason !== undefined) return [apiServerSkipReason];
  const api = await RealServer.start();
  const proxy = await RejectingProxy.open(api.access);
  const problems: string[] = [];
  try {
    for (const from of ["raft", "kubernetes"] as const) {
      for (const isCancelled of [false, true]) {
        const name = `${isCancelled ? "cancel" : "finish"}-from-${from}`;
        const raft = await ProcessCluster.create(
          from === "raft" ? 3 : 1,
          undefined,
          from === "raft" ? undefined : ["--from-kubernetes"],
        );
        const pod = await ProcessCluster.create(1, undefined, [
          "--control-plane-mode",
          "kubernetes",
        ]);
        onExit(() => {
          for (const master of [...raft.masters, ...pod.masters]) master.signal("SIGKILL");
        });
        const config = join(raft.directory, "master.yml");
        writeFileSync(
          config,
          `cluster_name: ${name}\ncontrol_plane_mode: raft\nkubernetes_server: ${proxy.url}\n`,
        );
        try {
          await play(
            { raft, pod, proxy, oldProgram, flags: ["--config", config] },
            from,
            isCancelled,
          );
          say(`${name}: passed`);
        } catch (thrown) {
          const logs = [...raft.masters, ...pod.masters].map((one) => one.log().slice(-1500));
          problems.push(`${name}: ${String(thrown)}\n${logs.join("\n")}`);
        }
        await Promise.all([raft.close(), pod.close()]);
      }
    }
  } finally {
    proxy.close();
    await api.close();
  }
  return problems;
}

async function play(scene: Scene, from: Backend, isCancelled: boolean): Promise<void> {
  const { raft, pod, proxy, flags } = scene;
  const [source, target] = from === "raft" ? [raft, pod] : [pod, raft];
  await (from === "raft" ? closeRaft(scene) : closeKubernetes(scene));
  for (const side of [source, target]) {
    for (const [at, master] of side.masters.entries()) {
      const wasRunning = master.isRunning;
      await master.stop();
      master.program = masterProgram;
      if (!wasRunning) continue;
      master.start(flags);
      await eventually(
        "the master listens",
        async () => (await statusOf(side, at, "GET", "/livez")) === 200 || undefined,
        patienceMs,
      );
    }
  }
  if (isCancelled) await mustRun(source, "cluster", "move", "--cancel");
  proxy.shouldReject = () => false;
  if (from === "kubernetes") raft.startAll(flags);
  if (!isCancelled)
    await mustRun(source, "cluster", "move", "--to", from === "raft" ? "kubernetes" : "raft");
  const [winner, loser] = isCancelled ? [source, target] : [target, source];
  await create(winner, "after");
  if ((await statusOf(winner, 0, "GET", "/before")) !== 200) throw new Error("an index is lost");
  if ((await statusOf(loser, 0, "PUT", "/split?wait_for_active_shards=0")) === 200)
    throw new Error("both sides accept writes");
  await mustRun(winner, "upgrade", "finish");
}

/** The master in Kubernetes mode follows the copy, but cannot get the Lease. */
async function closeRaft({ raft, pod, proxy, flags, oldProgram }: Scene): Promise<void> {
  for (const master of [...raft.masters, ...pod.masters]) master.program = oldProgram;
  raft.startAll(flags);
  await create(raft, "before");
  proxy.shouldReject = ({ kind }) => kind === "POST leases" || kind === "PUT leases";
  await runAdmin(
    "cluster",
    "move",
    "--to",
    "kubernetes",
    "--timeout",
    "2s",
    "--endpoint",
    raft.grpcAddress(0),
  );
  pod.startAll(flags);
  await untilClosed(raft);
}

/** No Raft master runs yet, and the upgrade follows before the old master would reopen the log. */
async function closeKubernetes({ pod, flags, oldProgram }: Scene): Promise<void> {
  pod.master(0).program = oldProgram;
  pod.startAll(flags);
  await eventually(
    "the master is ready",
    async () => (await statusOf(pod, 0, "GET", "/ready")) === 200 || undefined,
    patienceMs,
  );
  await create(pod, "before");
  await runAdmin(
    "cluster",
    "move",
    "--to",
    "raft",
    "--timeout",
    "1s",
    "--endpoint",
    pod.grpcAddress(0),
  );
  await untilClosed(pod);
}

async function untilClosed(side: ProcessCluster): Promise<void> {
  const isClosed = async (): Promise<true | undefined> => {
    const response = await fetch(`http://127.0.0.1:${String(side.config(0).httpPort)}/ready`);
    return (await response.text()).includes("has moved") || undefined;
  };
  await eventually("the old side is closed", isClosed, patienceMs);
}

async function create(side: ProcessCluster, index: string): Promise<void> {
  const exists = async (): Promise<true | undefined> => {
    await statusOf(side, 0, "PUT", `/${index}?wait_for_active_shards=0`);
    return (await statusOf(side, 0, "GET", `/${index}`)) === 200 || undefined;
  };
  await eventually(`index ${index} exists`, exists, patienceMs);
}

/** Returns 0 if the master does not respond. */
async function statusOf(
  side: ProcessCluster,
  at: number,
  method: string,
  path: string,
): Promise<number> {
  const url = `http://127.0.0.1:${String(side.config(at).httpPort)}${path}`;
  const response = await fetch(url, { method, signal: AbortSignal.timeout(3000) }).catch(
    () => undefined,
  );
  await response?.body?.cancel();
  return response?.status ?? 0;
}

async function mustRun(side: ProcessCluster, ...words: readonly string[]): Promise<void> {
  const { code, stderr } = await runAdmin(
    ...words,
    "--timeout",
    "60s",
    "--endpoint",
    side.grpcAddress(0),
  );
  if (code !== 0) throw new Error(`${words.join(" ")} exited with ${String(code)}: ${stderr}`);
}

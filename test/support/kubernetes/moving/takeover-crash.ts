/**
 * Crashes a Raft master at a chosen step of a takeover: the move of the cluster state from the
 * Kubernetes API to that master. Copies its disk, kills it, and restarts it from the disk copy.
 */
import { cpSync } from "node:fs";
import { withCall } from "../../../../src/master/kubernetes/client/requests.js";
import type { KubeApi } from "../../../../src/master/kubernetes/client/types.js";
import { createDisk, type Disk } from "../../../../src/master/storage/disk.js";
import type { SimCluster } from "../../cluster/sim-cluster.js";

/** Crash points in order: the master stores a snapshot, claims the Kubernetes log, starts Raft. */
export type TakeoverStep =
  | "the copy has no snapshot" // Before the snapshot of the copied state gets its final name.
  | "the log is not taken over" // Before the claim, which is the master's first API write.
  | "the response to the takeover is lost" // After that write, before its response arrives.
  | "the cluster is not recorded" // Before the master stores the record that bootstraps Raft.
  | "it has not led"; // After the master stores that record, before its election.

export class TakeoverCrash {
  readonly #step: TakeoverStep;
  #killAndRestart: () => void = () => undefined;
  #hasCrashed = false;
  /** After the crash, settles when the master has restarted. */
  restarted: Promise<void> = Promise.resolve();

  constructor(step: TakeoverStep) {
    this.#step = step;
  }

  get hasCrashed(): boolean {
    return this.#hasCrashed;
  }

  /** Selects the master to crash, by its index `at`. `start` must restart it from `dataDir`. */
  selectMaster(masters: SimCluster, at: number, start: (dataDir: string) => Promise<void>): void {
    const { directory } = masters.paths(at);
    this.#killAndRestart = () => {
      const diskCopy = `${directory}-image`;
      cpSync(directory, diskCopy, { recursive: true });
      masters.kill(at);
      this.restarted = masters.pass(500).then(() => start(diskCopy));
    };
  }

  /** Adds crash points before and after each write to the API server. */
  readonly wrapApi = (api: KubeApi): KubeApi =>
    withCall(api, async (method, path, options) => {
      const noResponse = new Promise<never>(() => undefined);
      const isWrite = method !== "GET";
      if (isWrite) this.#crashIfAt("the log is not taken over");
      if (this.#hasCrashed) return noResponse;
      const response = await api.call(method, path, options);
      if (isWrite) this.#crashIfAt("the response to the takeover is lost");
      return this.hasCrashed ? noResponse : response; // TypeScript narrows #hasCrashed to false.
    });

  /** A disk that crashes when the snapshot or the bootstrap record is stored. */
  get disk(): Disk {
    const disk = createDisk();
    return {
      ...disk,
      freeBytes: () => 2 ** 40, // 1 TiB, regardless of the real disk.
      background: {
        ...disk.background,
        rename: async (from, to) => {
          if (to.endsWith(".snap")) this.#crashIfAt("the copy has no snapshot");
          await disk.background.rename(from, to);
        },
      },
      rename: (from, to) => {
        const isBootstrapRecord = to.endsWith("/formation");
        if (isBootstrapRecord) this.#crashIfAt("the cluster is not recorded");
        disk.rename(from, to);
        if (isBootstrapRecord) this.#crashIfAt("it has not led");
      },
    };
  }

  #crashIfAt(step: TakeoverStep): void {
    if (step !== this.#step || this.#hasCrashed) return;
    this.#hasCrashed = true;
    this.#killAndRestart();
  }
}

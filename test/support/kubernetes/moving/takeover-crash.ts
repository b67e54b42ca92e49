/**
 * Crashes a Raft master at a chosen step while the cluster state moves to it from the Kubernetes
 * API. Copies the master's disk at that moment, kills the master, and restarts it from the copy.
 */
import { cpSync } from "node:fs";
import { withCall } from "../../../../src/kubernetes/client/requests.js";
import type { KubeApi } from "../../../../src/kubernetes/client/types.js";
import { createDisk, type Disk } from "../../../../src/storage/disk.js";
import type { SimCluster } from "../../cluster/sim-cluster.js";

/** Crash points in order: the master stores a snapshot, claims the Kubernetes log, starts Raft. */
export type TakeoverStep =
  | "the copy has no snapshot" // Before the snapshot file gets its final name.
  | "the log is not taken over" // Before the claim, which is its first API write.
  | "the response to the takeover is lost" // After that write, before its response arrives.
  | "the cluster is not recorded" // Before it stores the record that bootstraps Raft.
  | "it has not led"; // After it stores that record.

export class TakeoverCrash {
  readonly #step: TakeoverStep;
  #crash: () => void = () => undefined;
  #hasCrashed = false;
  /** After the crash, settles on the restart. */
  restarted: Promise<void> = Promise.resolve();

  constructor(step: TakeoverStep) {
    this.#step = step;
  }

  get hasCrashed(): boolean {
    return this.#hasCrashed;
  }

  /** Selects the master to crash, by its index `at`. `start` must restart it from `dataDir`. */
  prepare(masters: SimCluster, at: number, start: (dataDir: string) => Promise<void>): void {
    const { directory } = masters.paths(at);
    this.#crash = () => {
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
      if (method !== "GET") this.#crashIfAt("the log is not taken over");
      if (this.#hasCrashed) return noResponse;
      const response = await api.call(method, path, options);
      if (method !== "GET") this.#crashIfAt("the response to the takeover is lost");
      return this.hasCrashed ? noResponse : response; // The getter avoids type narrowing.
    });

  /** A disk that crashes when the snapshot or the bootstrap record (file "formation") is stored. */
  get disk(): Disk {
    const disk = createDisk();
    return {
      ...disk,
      freeBytes: () => 2 ** 40,
      background: {
        ...disk.background,
        rename: async (from, to) => {
          if (to.endsWith(".snap")) this.#crashIfAt("the copy has no snapshot");
          await disk.background.rename(from, to);
        },
      },
      rename: (from, to) => {
        if (to.endsWith("/formation")) this.#crashIfAt("the cluster is not recorded");
        disk.rename(from, to);
        if (to.endsWith("/formation")) this.#crashIfAt("it has not led");
      },
    };
  }

  #crashIfAt(step: TakeoverStep): void {
    if (step !== this.#step || this.#hasCrashed) return;
    this.#hasCrashed = true;
    this.#crash();
  }
}

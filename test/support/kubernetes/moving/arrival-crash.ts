/**
 * Crashes a Raft master at a chosen step of taking over a cluster from Kubernetes. Copies its disk
 * at that moment, isolates the old process, and restarts the master from the copy.
 */
import { cpSync } from "node:fs";
import type { KubeApi } from "../../../../src/kubernetes/client/types.js";
import { createDisk, type Disk } from "../../../../src/storage/disk.js";
import type { SimCluster } from "../../cluster/sim-cluster.js";

/** The moment at which the process ends. */
export type ArrivalStep =
  | "the copy has no snapshot"
  | "the log is not taken over"
  | "nobody told it that it has the log"
  | "the cluster is not recorded"
  | "it has not led";

export class ArrivalCrash {
  readonly #step: ArrivalStep;
  #end: () => void = () => undefined;
  #hasEnded = false;
  /** Settles when the process runs again. */
  restarted: Promise<void> = Promise.resolve();

  constructor(step: ArrivalStep) {
    this.#step = step;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  prepare(masters: SimCluster, at: number, start: (dataDir: string) => Promise<void>): void {
    const { directory } = masters.paths(at);
    this.#end = () => {
      const image = `${directory}-image`;
      cpSync(directory, image, { recursive: true });
      masters.abandon(at);
      this.restarted = masters.pass(500).then(() => start(image));
    };
  }

  readonly around = (api: KubeApi): KubeApi => ({
    call: async (method, path, options) => {
      const never = new Promise<never>(() => undefined);
      if (method !== "GET") this.#at("the log is not taken over");
      if (this.#hasEnded) return never;
      const answer = await api.call(method, path, options);
      if (method !== "GET") this.#at("nobody told it that it has the log");
      return this.hasEnded ? never : answer;
    },
    watch: (path, from, sink) => api.watch(path, from, sink),
    close: () => {
      api.close();
    },
  });

  get disk(): Disk {
    const disk = createDisk();
    return {
      ...disk,
      freeBytes: () => 2 ** 40,
      background: {
        ...disk.background,
        rename: async (from, to) => {
          if (to.endsWith(".snap")) this.#at("the copy has no snapshot");
          await disk.background.rename(from, to);
        },
      },
      rename: (from, to) => {
        if (to.endsWith("/formation")) this.#at("the cluster is not recorded");
        disk.rename(from, to);
        if (to.endsWith("/formation")) this.#at("it has not led");
      },
    };
  }

  #at(step: ArrivalStep): void {
    if (step !== this.#step || this.#hasEnded) return;
    this.#hasEnded = true;
    this.#end();
  }
}

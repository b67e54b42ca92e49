/**
 * A client that creates indices one by one while the cluster state moves between Raft and the
 * Kubernetes API. It tries the masters in turn. Tests check that every acknowledged index survives.
 */
import type { Clock } from "../../../../src/common/base/clock.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { pause } from "../../../../src/common/host/pause.js";
import type { PlaneWithTimeouts } from "../../cluster/with-timeouts.js";
import { indexCreate } from "../../state/commands.js";

/** Delay between writes, and between retries. */
const pauseMs = 20;

export class RetryingWriter {
  /** Names of the indices whose creation a master has acknowledged. */
  readonly acknowledged: string[] = [];
  readonly #namePrefix: string;
  /** Returns the control plane (state API) of each running master. */
  readonly #planes: () => readonly PlaneWithTimeouts[];
  readonly #clock: Clock;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(namePrefix: string, planes: () => readonly PlaneWithTimeouts[], clock: Clock) {
    this.#namePrefix = namePrefix;
    this.#planes = planes;
    this.#clock = clock;
    this.#done = this.#run();
  }

  /** Stops after the current write. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#done;
  }

  async #run(): Promise<void> {
    let indexNumber = 0;
    for (let attempt = 0; !this.#isStopped; attempt += 1) {
      const planes = this.#planes().filter(servesCluster);
      const plane = planes[attempt % Math.max(1, planes.length)];
      const name = `${this.#namePrefix}-${String(indexNumber)}`;
      if (plane !== undefined && (await tryCreate(plane, name))) {
        this.acknowledged.push(name);
        indexNumber += 1;
      }
      await pause(this.#clock, pauseMs);
    }
  }
}

/** True if the master has the test cluster, and the cluster has not moved to the other backend. */
function servesCluster(plane: PlaneWithTimeouts): boolean {
  const hasTestCluster = plane.local().state.clusterUuid === "moving"; // See two-backends.ts.
  return hasTestCluster && plane.leader().movedTo === undefined;
}

/** Returns true if the index exists, even from an earlier attempt with an unknown outcome. */
async function tryCreate(plane: PlaneWithTimeouts, name: string): Promise<boolean> {
  try {
    const options = { budgetMs: 2000, origin: "writer" };
    const { result } = await plane.propose(indexCreate(name), options);
    return result.ok || result.code === "index_already_exists";
  } catch (thrown) {
    if (thrown instanceof MasterError) return false; // The caller retries.
    throw thrown;
  }
}

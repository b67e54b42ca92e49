/** Follows the cluster state with WatchClusterState. */
import type { Clock } from "../../base/clock.js";
import type { Logger } from "../../base/log.js";
import { pause } from "../../host/pause.js";
import type { ClusterStateChange__Output as Change } from "../../generated/quidditch/master/ClusterStateChange.js";
import type { ClusterStateEvent__Output as StateEvent } from "../../generated/quidditch/master/ClusterStateEvent.js";
import { messages } from "../../net/protocol/load.js";
import { textOf } from "../call-error.js";
import { catchUpMsMax, watchRetryMs } from "../replication/limits.js";
import { ClusterView } from "./cluster-view.js";

/** Each call uses the master that the node has selected. The stream ends if that changes. */
export type Watch = (
  request: { readonly from_version: number; readonly cluster_uuid: string },
  signal: AbortSignal,
) => AsyncIterable<StateEvent>;

export class StateWatch {
  readonly view: ClusterView = new ClusterView();
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #version = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs until the signal is aborted. Without a master, the last state stays in use. */
  async follow(watch: Watch, logger: Logger, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const request = { from_version: this.#version, cluster_uuid: this.view.clusterUuid };
        await this.#read(watch(request, signal));
      } catch (error) {
        logger.debug({ event: "watch-ended", why: textOf(error) }, "The watch will be resumed");
      }
      await pause(this.#clock, watchRetryMs, signal);
    }
  }

  /** Resolves when the view has this version, or after `catchUpMsMax`. */
  awaitVersion(version: number): Promise<void> {
    if (this.#version >= version) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        this.#listeners.delete(check);
        resolve();
      };
      const check = (): void => {
        if (this.#version >= version) end();
      };
      const timer = this.#clock.after(catchUpMsMax, end);
      this.#listeners.add(check);
    });
  }

  async #read(events: AsyncIterable<StateEvent>): Promise<void> {
    let changes: Change[] = [];
    for await (const event of events) {
      changes.push(withoutMappings(messages.ClusterStateChange.deserialize(event.payload)));
      if (event.last_of_version !== true) continue;
      this.view.apply(changes, event.type === "EVENT_TYPE_SNAPSHOT");
      this.#version = event.version;
      changes = [];
      for (const listener of this.#listeners) listener();
    }
  }
}

/** The mappings of a snapshot can be far larger than the rest of it. */
function withoutMappings(change: Change): Change {
  return { ...change, indices: change.indices.map((index) => ({ ...index, mappings: {} })) };
}

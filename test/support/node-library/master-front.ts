/** Masters as a data node sees them, in virtual time. Each can be silent, far away or busy. */
import { snapshotEvents } from "../../../src/master/api/grpc/watch-events.js";
import type { Clock } from "../../../src/common/base/clock.js";
import type { ClusterStateEvent__Output as StateEvent } from "../../../src/common/generated/quidditch/master/ClusterStateEvent.js";
import { pause } from "../../../src/common/host/pause.js";
import { messages } from "../../../src/common/net/protocol/load.js";
import type { CallLimits, MasterLink } from "../../../src/node/library/network/calls.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import { limitedCall } from "../limited-call.js";

const pollMs = 10;

export class MasterFront implements MasterLink {
  isSilent = false;
  roundTripMs = 2;
  /** Added to the duration of calls, but not of probes. */
  workMs = 0;
  response = (): object => ({ acknowledged: true });
  callsCount = 0;
  probesCount = 0;
  /** The version from which each watch has started. */
  readonly watchedVersions: number[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  call(_method: string, _request: object, limits: CallLimits): Promise<never> {
    this.callsCount += 1;
    return this.#respond(this.roundTripMs + this.workMs, limits) as Promise<never>;
  }

  probe(limits: CallLimits): Promise<unknown> {
    this.probesCount += 1;
    return this.#respond(this.roundTripMs, limits);
  }

  /** Sends each newer state as a snapshot. */
  async *watch(
    fromVersion: number,
    stateOf: () => ClusterState,
    signal: AbortSignal,
  ): AsyncIterable<StateEvent> {
    this.watchedVersions.push(fromVersion);
    for (let version = fromVersion; ;) {
      await this.#respond(this.roundTripMs + pollMs, { deadlineMs: Infinity, signal });
      const state = stateOf();
      if (state.version <= version) continue;
      version = state.version;
      for (const bytes of snapshotEvents(state)) {
        if (bytes !== undefined) yield messages.ClusterStateEvent.deserialize(bytes);
      }
    }
  }

  close(): void {
    this.isSilent = true;
  }

  #respond(delayMs: number, limits: CallLimits): Promise<unknown> {
    return limitedCall(this.#clock, limits, async (signal) => {
      await pause(this.#clock, delayMs, signal);
      while (this.isSilent && !signal.aborted) await pause(this.#clock, pollMs, signal);
      return this.response();
    });
  }
}

/** A member finds its part of the log overwritten while its watch still has many pending events. */
import { describe, expect, it } from "vitest";
import { encodeBatch, LogRing } from "../../../../../src/master/kubernetes/log/log-ring.js";
import { LogFollower } from "../../../../../src/master/kubernetes/log/log-follower.js";
import { Machine } from "../../../../../src/master/cluster/machine/machine.js";
import {
  emptyMachineState,
  hashText,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import type {
  KubeResponse,
  KubeApi,
  KubeBody,
  KubeWatchSink,
} from "../../../../../src/master/kubernetes/client/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const nothing = encodeBatch([new Uint8Array()]);

/** The object of a position in a ring of four. */
function objectOf(position: number): KubeBody {
  const metadata = { name: `q-000${String(position % 4)}`, resourceVersion: String(position) };
  return { metadata, spec: { position, data: nothing } };
}

/** A log that is at position 9. */
class LongLog implements KubeApi {
  sink: KubeWatchSink | undefined;

  call(_: string, path: string): Promise<KubeResponse> {
    const place = Number(path.at(-1));
    const newest = [9, 8, 7, 6].find((position) => position % 4 === place) ?? 0;
    const body = path.includes("limit=1") ? { metadata: {} } : objectOf(newest);
    return Promise.resolve({ status: 200, body, retryAfterMs: 0, dateMs: undefined });
  }

  watch(_: string, __: string, sink: KubeWatchSink): () => void {
    this.sink = sink;
    return () => undefined;
  }

  close(): void {
    return undefined;
  }
}

describe("a master that loads a snapshot while its watch delivers log entries", () => {
  it.each([
    ["applies the snapshot if it is newer than the delivered entries", 3, 9],
    ["discards the snapshot if it is older than the delivered entries", 7, 9],
  ])("%s", async (_, toldUpTo, expected) => {
    const kube = new LongLog();
    const clock = new VirtualClock();
    const machine = new Machine(emptyMachineState([]), hashText);
    const options = { namespace: "n", cluster: "q", ringSize: 4, requestTimeoutMs: 1000 };
    const fatal: unknown[] = [];
    const restored: number[] = [];
    const snapshots = {
      newest: () => Promise.resolve({ position: 5, base: 0 }),
      load: () => {
        for (let position = 1; position <= toldUpTo; position += 1) {
          kube.sink?.onObject(objectOf(position), false);
        }
        const state = { ...machine.state, logIndex: 5 };
        return Promise.resolve({ position: 5, base: 0, state });
      },
    };
    const follower = new LogFollower(
      {
        machine,
        clock,
        snapshots,
        leaseRecords: () => Promise.resolve({ position: 0 }),
        ring: new LogRing(kube, options),
        onFatal: (error) => fatal.push(error),
      },
      {
        onEntry: () => undefined,
        onPosition: () => undefined,
        onReservationDeleted: () => undefined,
        onRestored: ({ position }) => restored.push(position),
        onDamage: ({ text }) => fatal.push(text),
      },
    );
    follower.start();
    clock.advanceSync(0);
    await new Promise((resolve) => setImmediate(resolve));
    await follower.sync();
    follower.stop();
    expect(fatal).toEqual([]);
    expect(restored).toEqual(toldUpTo < 5 ? [5] : []);
    expect(follower.position).toBe(expected);
  });
});

/** A master releases the Lease only if it holds it, and only a renewal delays its expiry. */
import { expect, it } from "vitest";
import { createRandom } from "../../../../../src/common/base/random.js";
import { leasePath } from "../../../../../src/master/kubernetes/client/paths.js";
import { Lease } from "../../../../../src/master/kubernetes/log/leader-election.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { ModelClient } from "../../../../support/kubernetes/model-client.js";
import { ModelServer } from "../../../../support/kubernetes/model-server.js";

const times = { durationMs: 15_000, renewMs: 10_000, retryMs: 2_000 };

function leaseOf(identity: string, clock: VirtualClock, server: ModelServer): Lease {
  const kube = new ModelClient({ server, clock, random: createRandom(1) });
  const callbacks = {
    batch: (): undefined => undefined,
    onChecked: (): void => undefined,
    onFatal: (): void => expect.unreachable(),
  };
  const deps = { kube, clock, position: (): number => 0, mayHold: (): boolean => true };
  const options = { namespace: "default", name: "leader", identity, times };
  return new Lease({ ...deps, ...callbacks }, options);
}

it("the Lease of a crashed master expires even if its annotations change", async () => {
  const clock = VirtualClock.repeatable();
  const server = new ModelServer(() => clock.wallMs());
  const [crashed, next] = [leaseOf("m1", clock, server), leaseOf("m2", clock, server)];
  crashed.start();
  expect(await clock.advanceUntil(() => crashed.isMine, 100)).toBe(true);
  crashed.stop();
  next.start();
  await clock.advanceUntil(() => false, 10_000);
  const patch = JSON.stringify({ metadata: { annotations: { "quidditch.io/on-raft": "7 u" } } });
  expect(server.respond("PATCH", `${leasePath("default")}/leader`, patch).status).toBe(200);
  expect(await clock.advanceUntil(() => next.isMine, 8000)).toBe(true);
  next.stop();
});

it.each([
  { effect: "releases its own Lease", successor: undefined, isHeld: false },
  { effect: "does not release its successor's Lease", successor: "m2", isHeld: true },
])("a leader that resigns $effect", async (row) => {
  const clock = VirtualClock.repeatable();
  const server = new ModelServer(() => clock.wallMs());
  const settle = async (call: Promise<void>): Promise<void> => {
    await Promise.all([call, clock.advanceUntil(() => false, 100)]);
  };
  const [holder, other] = [leaseOf("m1", clock, server), leaseOf("m2", clock, server)];
  holder.start();
  expect(await clock.advanceUntil(() => holder.isMine, 100)).toBe(true);
  if (row.successor !== undefined) await settle(other.give(row.successor));
  expect(holder.isMine).toBe(true);
  await settle(holder.resign());
  await settle(other.read());
  expect(other.isHeld).toBe(row.isHeld);
});

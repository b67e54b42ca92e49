/** A master waits for witnesses after each possible restore of etcd, but not on a busy API. */
import { expect, it } from "vitest";

import type { KubeApi, KubeWatchSink } from "../../../../src/kubernetes/client/types.js";
import { OutageWatch } from "../../../../src/kubernetes/log/outage-watch.js";

type Fault = "nothing" | "503" | "refused" | "watch ends" | "watch gets 429";

/** Returns true if a gap between two responses, with this fault in it, counts as an outage. */
async function isOutage(fault: Fault, gapMs: number, hasWatch: boolean): Promise<boolean> {
  let nowMs = 0;
  let status: number | undefined = 200;
  let sink: KubeWatchSink | undefined;
  const api: KubeApi = {
    call: () =>
      status === undefined
        ? Promise.reject(new Error("refused"))
        : Promise.resolve({ status, body: {}, retryAfterMs: 0, dateMs: undefined }),
    watch: (_path, _version, given) => {
      sink = given;
      return () => undefined;
    },
    close: () => undefined,
  };
  const outages = new OutageWatch({ monotonicMs: () => nowMs });
  const kube = outages.following(api);
  const call = (): Promise<unknown> => kube.call("GET", "/", { timeoutMs: 1 }).catch(() => 0);
  if (hasWatch) kube.watch("/", "1", { onObject: () => undefined, onEnd: () => undefined });
  for (; nowMs < 5000; nowMs += 1000) await call();
  await call();
  nowMs += 100;
  if (fault.startsWith("watch")) sink?.onEnd(fault === "watch ends" ? "reset" : 429);
  else if (fault !== "nothing") {
    status = fault === "503" ? 503 : undefined;
    await call();
  }
  nowMs += gapMs - 100;
  status = 200;
  await call();
  return outages.witnessedAtMs > nowMs;
}

it.each([
  [2900, "assumes no etcd outage while its watch stays open", "nothing", true, false],
  [3100, "suspects an etcd outage even while its watch stays open", "nothing", true, true],
  [1400, "assumes no etcd outage yet, even if its watch disconnects", "watch ends", true, false],
  [1600, "suspects an etcd outage if its watch disconnects", "watch ends", true, true],
  [
    2900,
    "assumes no etcd outage if its watch is merely throttled (HTTP 429)",
    "watch gets 429",
    true,
    false,
  ],
  [
    1600,
    "suspects an etcd outage after a refused connection (no open watch)",
    "refused",
    false,
    true,
  ],
  [2900, "assumes no etcd outage after an HTTP 503 while its watch stays open", "503", true, false],
  [1600, "suspects an etcd outage after an HTTP 503 (no open watch)", "503", false, true],
] as const)("a master that has no successful API call for %i ms %s", async (...row) => {
  const [gapMs, , fault, hasWatch, expected] = row;
  expect(await isOutage(fault, gapMs, hasWatch)).toBe(expected);
});

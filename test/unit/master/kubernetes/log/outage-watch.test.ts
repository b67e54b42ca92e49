/** A master waits for witnesses after each possible restore of etcd, but not on a busy API. */
import { expect, it } from "vitest";

import type { KubeApi, KubeWatchSink } from "../../../../../src/master/kubernetes/client/types.js";
import { OutageWatch } from "../../../../../src/master/kubernetes/log/outage-watch.js";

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
  [2900, "is tolerated while a watch stays open", "nothing", true, false],
  [3100, "counts as an etcd outage even while a watch stays open", "nothing", true, true],
  [1400, "is tolerated even if the watch disconnects", "watch ends", true, false],
  [1600, "counts as an etcd outage if the watch disconnects", "watch ends", true, true],
  [2900, "is tolerated if the watch is only throttled", "watch gets 429", true, false],
  [1600, "counts as an etcd outage if a connection is refused", "refused", false, true],
  [2900, "is tolerated despite HTTP 503 while a watch stays open", "503", true, false],
  [1600, "counts as an etcd outage after HTTP 503 if no watch is open", "503", false, true],
] as const)("a %i ms gap between successful Kubernetes calls %s", async (...row) => {
  const [gapMs, , fault, hasWatch, expected] = row;
  expect(await isOutage(fault, gapMs, hasWatch)).toBe(expected);
});

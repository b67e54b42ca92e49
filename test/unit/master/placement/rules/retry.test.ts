import { describe, expect, it } from "vitest";
import { ClusterView } from "../../../../../src/master/placement/view/cluster-view.js";
import { decideRetry, retryDelayMs } from "../../../../../src/master/placement/rules/copy.js";
import { counted } from "../../../../../src/common/base/counted.js";
import { limits } from "../../../../../src/master/placement/limits.js";
import { noLeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { copyQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { failedItem, nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const setting = "index.allocation.max_retries";

/** An index whose primary failed this many times, the last time after the view was created. */
function failing(tries: number, custom: Record<string, string> = {}): StateFixture {
  const cluster = StateFixture.withNodes(1);
  createIndex(cluster, "logs", { custom });
  for (let n = 0; n < tries; n += 1) {
    const allocationId = cluster.assign("logs", 0, "n1");
    const items = [failedItem(cluster.ref("logs"), allocationId)];
    cluster.ok({ kind: "shard.failed", epoch: 0, items });
  }
  return cluster;
}

/** The view was created at 0, so all failures and node changes are seen as of that time. */
function answer(cluster: StateFixture, nowMs: number): string {
  return decisionText(decideRetry(copyQuestion(cluster, { leaderStats: { nowMs } })));
}

function limited(tries: number, most: number): string {
  const waits = "waiting for a manual retry or a change of nodes or settings";
  const what = `failed ${counted(tries, "time")}, last error: disk full; ${waits}`;
  return `no retry_limit: ${what} [${setting}=${String(most)}] (${setting})`;
}

describe("the retry policy for failed shard allocations", () => {
  it("does not delay a copy that never failed", () => {
    expect(answer(failing(0), 0)).toBe("yes");
  });

  it("retries a failed copy after a backoff delay", () => {
    const cluster = failing(2);
    const atMs = retryDelayMs(2, cluster.copy("logs", 0).allocationId);
    const text = "failed 2 times, last error: disk full; it will be retried";
    const waits = `throttle retry_backoff: ${text} @${String(atMs)}`;
    expect(answer(cluster, 0)).toBe(waits);
    expect(answer(cluster, atMs - 1)).toBe(waits);
    expect(answer(cluster, atMs)).toBe("yes");
  });

  it("does not delay a failed copy that is already assigned again", () => {
    const cluster = failing(2);
    cluster.assign("logs", 0, "n1");
    expect(answer(cluster, 0)).toBe("yes");
  });

  it.each([
    ["retries after 4 failures by default", {}, 4, "yes"],
    ["stops after 5 failures by default", {}, 5, limited(5, 5)],
    ["retries after 1 failure if max_retries is 2", { [setting]: "2" }, 1, "yes"],
    ["stops after 2 failures if max_retries is 2", { [setting]: "2" }, 2, limited(2, 2)],
    ["never retries if max_retries is 0", { [setting]: "0" }, 1, limited(1, 0)],
  ])("%s", (_, custom, tries, expected) => {
    expect(answer(failing(tries, custom), 1e9)).toBe(expected);
  });

  it("allows a retry beyond max_retries after a new node joins", () => {
    const cluster = failing(5);
    const view = new ClusterView(cluster.state, 0);
    const before = cluster.state;
    const { state, changes } = cluster.apply(nodeRegister("n2"));
    const leaderStats = { ...noLeaderStats, nowMs: 1e9 };
    const question = { ...copyQuestion(cluster), view, leaderStats };
    expect(decideRetry(question).code).toBe("retry_limit");
    view.apply({ before, after: state, changes }, 10);
    expect(decisionText(decideRetry(question))).toBe("yes");
  });

  it("resets the count of failures on a manual retry", () => {
    const cluster = failing(5);
    cluster.ok({ kind: "shard.retry", shards: [cluster.ref("logs")] });
    expect(answer(cluster, 0)).toBe("yes");
  });

  it("doubles the backoff up to a maximum, with jitter between copies", () => {
    for (let attempt = 1; attempt < 12; attempt += 1) {
      const delayMs = retryDelayMs(attempt, "some-id");
      const most = Math.min(limits.retryBaseMs * 2 ** (attempt - 1), limits.retryMaxMs);
      expect(delayMs).toBeGreaterThanOrEqual(most / 2);
      expect(delayMs).toBeLessThanOrEqual(most);
    }
    expect(retryDelayMs(5, "a")).not.toBe(retryDelayMs(5, "b"));
  });
});

import { describe, expect, it } from "vitest";

import { RestError } from "../../../../src/common/rest/errors.js";
import { ChangeProgress } from "../../../../src/node/server/changes/change-progress.js";
import { taskIdOf } from "../../../../src/node/server/changes/cluster-tasks.js";
import {
  keptResultsCountMax,
  keptResultsLengthMax,
  reportedFailuresCountMax,
} from "../../../../src/node/server/changes/limits.js";
import { Tasks } from "../../../../src/node/server/changes/tasks.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

function newTasks(): Tasks {
  return new Tasks("n1", new VirtualClock(), silentLogger);
}

async function run(tasks: Tasks, isDetached: boolean, result: object = {}): Promise<string> {
  const work = { action: "a", description: "", isDetached, status: (): object => ({}) };
  const { id, response } = tasks.start({ ...work, run: () => Promise.resolve(result) });
  await response;
  return id;
}

function has(tasks: Tasks, id: string): boolean {
  const { number } = taskIdOf(id) ?? expect.fail(id);
  return tasks.select({ number, actions: [], cancels: false }).length > 0;
}

describe("the tasks of a node", () => {
  it("discards first the results that clients have received", async () => {
    const tasks = newTasks();
    const ids = [await run(tasks, true)];
    while (ids.length <= keptResultsCountMax) ids.push(await run(tasks, false));
    expect(ids.filter((id) => !has(tasks, id))).toEqual([ids[1]]);
  });

  it("limits the size of all results", async () => {
    const tasks = newTasks();
    const large = { text: "x".repeat(keptResultsLengthMax / 2) };
    const ids = [await run(tasks, true, large), await run(tasks, true, large)];
    expect(ids.map((id) => has(tasks, id))).toEqual([false, true]);
  });

  it("has no result for a task that a stop has interrupted, and starts no other", async () => {
    const tasks = newTasks();
    const running = run(tasks, true);
    tasks.stop();
    expect(has(tasks, await running)).toBe(false);
    await expect(run(tasks, true)).rejects.toThrow("is stopping");
  });

  it("reports an unknown outcome even after many conflicts", () => {
    const progress = new ChangeProgress(false);
    for (const status of [...new Array<number>(500).fill(409), 503, 409]) {
      progress.addWrite("1", { indexName: "a", error: new RestError(status, "type", "reason") });
    }
    expect(progress.failures).toHaveLength(reportedFailuresCountMax);
    expect(progress.failures[0]?.status).toBe(503);
    expect(progress.counts.version_conflicts).toBe(501);
  });
});

/** A cluster on the Kubernetes API is taken over at most once, and a takeover deletes no data. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { markTakeover, readIdentity } from "../../../../../src/master/storage/data-directory.js";
import { createDisk } from "../../../../../src/master/storage/disk.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import {
  deleteObjects,
  noDeadline,
  outcomeOf,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import { indexCreate } from "../../../../support/state/commands.js";

const [first, second, third] = [4, 5, 6];
let homes: TwoBackends;

beforeEach(async () => {
  homes = await TwoBackends.start();
  const init = { clusterUuid: "own", clusterName: "c", featureVersion: featureVersionMax };
  await homes.commit(homes.kubernetes.plane(await homes.kubernetes.leader()), {
    kind: "cluster.init",
    ...init,
  });
});

afterEach(async () => {
  await homes.close();
});

async function startWaiting(at: number): Promise<void> {
  let why = "";
  await homes.startTakeover(at, (text) => {
    why = text;
  });
  await homes.until("it follows the log", () => why.includes("at position"));
}

async function requestMove(at = 0): Promise<void> {
  await homes.raft.settle(homes.kubernetes.member(at).move.move("raft", noDeadline));
}

async function moveTo(at: number): Promise<void> {
  await startWaiting(at);
  await requestMove();
  await homes.commit(homes.raft.plane(await homes.raft.leader([at])), indexCreate("precious"));
}

/** Starts a master with --from-kubernetes, and returns the error with which it exits. */
async function failedStart(at: number): Promise<string> {
  const outcome = await homes.raft.settle(
    outcomeOf(homes.startTakeover(at).then(() => homes.raft.joined(at))),
  );
  if (homes.raft.running().includes(at)) await homes.raft.stop(at);
  return outcome;
}

describe("a Raft master that loses the race to import the state from Kubernetes", () => {
  // The log is read in batches of growing size, which must also end between the two entries.
  it.each([0, 1, 2, 3, 4])(
    "exits with the advice to use --join (cluster with %i indices)",
    async (count) => {
      for (let n = 0; n < count; n += 1)
        await homes.commit(homes.kubernetes.plane(0), indexCreate(`i-${String(n)}`));
      await moveTo(first);
      expect(await failedStart(second)).toMatch(/m5 .* has taken over the cluster.*--join/);
      await homes.raft.restart(second, { join: true, peers: [homes.raft.addressOf(first)] });
      expect(homes.raft.probeResponse(second)?.joining).toBe(true);
    },
  );

  it("moves its partial import to a separate directory", async () => {
    await startWaiting(first);
    await startWaiting(second);
    await requestMove();
    const joins = Promise.all([first, second].map((at) => outcomeOf(homes.raft.joined(at))));
    const outcomes = await homes.raft.settle(joins);
    expect(outcomes.filter((outcome) => outcome === "done")).toHaveLength(1);
    const { directory, setAside } = homes.raft.paths(outcomes[0] === "done" ? second : first);
    expect(readIdentity(createDisk(), directory)?.arrives).toBeUndefined();
    expect(readdirSync(setAside)).toEqual([expect.stringContaining("unfinished-takeover")]);
  });
});

describe("a Raft master that has imported the state from Kubernetes", () => {
  it("rejoins the cluster even after disk corruption", async () => {
    await moveTo(first);
    const admin = homes.raft.admin(first);
    for (const at of [second, third]) {
      await homes.raft.restart(at, { join: true, peers: [homes.raft.addressOf(first)] });
      const add = {
        kind: "add",
        peerAddress: homes.raft.addressOf(at),
        suffrage: "voter",
      } as const;
      await homes.raft.settle(admin.administer(add, { budgetMs: 5000 }));
    }
    await homes.until("all three vote", () => homes.raft.status(first).votersCount === 3);
    await homes.pass(500);
    await homes.raft.stop(first);
    const { boots } = homes.raft.paths(first);
    writeFileSync(boots, readFileSync(boots).reverse());
    await homes.commit(
      homes.raft.plane(await homes.raft.leader([second, third])),
      indexCreate("meanwhile"),
    );
    await homes.startTakeover(first);
    await homes.raft.settle(homes.raft.joined(first));
    await homes.until("it has caught up", () =>
      homes.raft.plane(first).local().state.indices.has("meanwhile"),
    );
  });

  it("refuses to restart if the file that records the cluster's formation is missing", async () => {
    await moveTo(first);
    await homes.raft.stop(first);
    const { formation, wal } = homes.raft.paths(first);
    const segments = readdirSync(wal);
    rmSync(formation);
    expect(await failedStart(first)).toMatch(/formation file .* is missing.*nothing was changed/);
    expect(readdirSync(wal)).toEqual(segments);
  });

  it("archives its log if release 0.5 did not record the import as finished", async () => {
    await moveTo(first);
    await homes.raft.stop(first);
    const { directory, formation, setAside } = homes.raft.paths(first);
    markTakeover(createDisk(), directory, true);
    rmSync(formation);
    expect(await failedStart(first)).toContain("has already taken over the cluster");
    expect(readdirSync(setAside).map((name) => existsSync(join(setAside, name, "wal")))).toEqual([
      true,
    ]);
  });

  it("refuses to restart from a disk backup older than the import", async () => {
    await startWaiting(first);
    const { directory } = homes.raft.paths(first);
    cpSync(directory, `${directory}-copy`, { recursive: true });
    await requestMove();
    await homes.commit(homes.raft.plane(await homes.raft.leader([first])), indexCreate("precious"));
    await homes.pass(200);
    await homes.raft.stop(first);
    homes.raft.wipe(first);
    cpSync(`${directory}-copy`, directory, { recursive: true });
    expect(await failedStart(first)).toContain("has already taken over the cluster");
  });
});

describe("a pending migration from Kubernetes storage to Raft", () => {
  it("can be cancelled through a master that has just restarted", async () => {
    const { kubernetes } = homes;
    await homes.commit(kubernetes.plane(0), { kind: "cluster.move", to: "raft" });
    kubernetes.kill(1);
    await kubernetes.restart(1);
    const view = await homes.raft.settle(kubernetes.member(1).move.cancel(noDeadline));
    expect(view).toMatchObject({ backend: "kubernetes", isDone: true });
    await homes.commit(kubernetes.plane(1), indexCreate("after"));
  });

  it("cannot be cancelled if the log in Kubernetes was deleted", async () => {
    await requestMove();
    deleteObjects(homes.server, "quidditchlogs");
    await homes.pass(12_000);
    const { move } = homes.kubernetes.member(0);
    expect(move.blockedBecause).toContain("cluster rewrite");
    await expect(move.cancel(noDeadline)).rejects.toMatchObject({
      code: "wrong_state",
      message: move.blockedBecause,
    });
    expect(homes.kubernetes.events.map(({ event }) => event)).not.toContain("move-waits");
  });

  it("still times out after all masters restart", async () => {
    const { kubernetes } = homes;
    await requestMove();
    for (const at of kubernetes.masterNumbers) kubernetes.kill(at);
    for (const at of kubernetes.masterNumbers) await kubernetes.restart(at);
    await homes.pass(12_000);
    await homes.commit(kubernetes.plane(await kubernetes.leader()), indexCreate("after"));
    await expect(requestMove(1)).rejects.toThrow("no Raft master has taken over");
  });
});

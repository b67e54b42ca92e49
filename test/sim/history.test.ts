/** The checks of the modes `move` and `disaster`, with hand-written answers. */
import { describe, expect, it } from "vitest";

import { type ClusterState, type Backend, initialState } from "../../src/common/model/model.js";
import { type MoveCall, MoveChecker } from "./move/move-checker.js";
import { drawSiteConfig } from "./site/config.js";
import type { SiteMaster } from "./site/site-master.js";
import { Site } from "./site/site.js";

function newSite(): Site {
  return new Site(1, drawSiteConfig(1));
}

function masterOn(site: Site, side: Backend): SiteMaster {
  const master = site.masters.find((one) => one.side === side);
  if (master === undefined) throw new Error("a site has masters on both sides");
  return master;
}

function stateWith(...marks: string[]): ClusterState {
  const settings = Object.fromEntries(marks.map((mark) => [mark, "1"]));
  return { ...initialState(), settings, version: marks.length };
}

describe("the simulator's linearizability checker", () => {
  function setUp(): { site: Site; raft: SiteMaster; pod: SiteMaster; a: string; b: string } {
    const site = newSite();
    const [a, b] = [site.history.newMark(), site.history.newMark()];
    return { site, raft: masterOn(site, "raft"), pod: masterOn(site, "kubernetes"), a, b };
  }

  it("accepts a read that misses concurrent writes", () => {
    const { site, raft, pod, a, b } = setUp();
    const call = site.history.begin();
    site.history.onAnswer(pod, call, stateWith(a, b), b);
    site.history.onAnswer(raft, call, stateWith(a, b), a);
    site.history.onAnswer(raft, call, stateWith());
    expect(site.findings.first).toBeUndefined();
  });

  it("rejects a read that lacks an acknowledged write", () => {
    const { site, raft, pod, a, b } = setUp();
    site.history.onAnswer(raft, site.history.begin(), stateWith(a), a);
    site.history.onAnswer(pod, site.history.begin(), { ...stateWith(), version: 5 });
    expect(site.findings.first?.text).toContain(`without ${a}`);
    expect(site.findings.first?.text).not.toContain(b);
  });

  it("detects a split brain between the Raft and Kubernetes storage backends", () => {
    const { site, raft, pod, a, b } = setUp();
    const call = site.history.begin();
    site.history.onAnswer(raft, call, stateWith(a), a);
    site.history.onAnswer(pod, call, stateWith(b), b);
    expect(site.findings.first?.checker).toBe("one history");
  });

  it("detects a rejected write that still takes effect", () => {
    const { site, raft, a } = setUp();
    site.history.onRejected(a);
    site.history.onAnswer(raft, site.history.begin(), stateWith(a));
    expect(site.findings.first?.checker).toBe("nothing was proposed");
  });

  it("accepts a lost write only if the scenario has explicitly allowed that loss", () => {
    const { site, raft, a, b } = setUp();
    site.history.onAnswer(raft, site.history.begin(), stateWith(a, b), b);
    site.allowLoss("test", stateWith(a));
    site.history.onAnswer(raft, site.history.begin(), stateWith(a));
    expect(site.findings.first).toBeUndefined();
    site.history.onAnswer(raft, site.history.begin(), stateWith(b));
    expect(site.findings.first?.text).toContain(`without ${a}`);
  });
});

describe("the simulator's checker of migrations from Raft to Kubernetes storage", () => {
  type Sent = readonly [MoveCall["command"], MoveCall["outcome"]];

  /** Sends the commands to Raft masters, one after the other. */
  async function after(...commands: Sent[]): Promise<{ site: Site; checker: MoveChecker }> {
    const site = newSite();
    const checker = new MoveChecker(site);
    for (const [command, outcome] of commands) {
      await site.pass(10);
      const call = checker.begin(command, command === "move" ? "kubernetes" : "raft");
      Object.assign(call, { outcome, endedMs: site.world.nowMs });
    }
    await site.pass(10);
    return { site, checker };
  }

  const move: Sent = ["move", "confirmed"];
  const cancel: Sent = ["cancel", "confirmed"];

  it.each<[string, string, Sent[], string | undefined]>([
    ["forbids", "the migration was cancelled", [move, cancel], "cancellation is final"],
    [
      "forbids",
      "a cancelled migration could not be restarted",
      [cancel, ["move", "rejected"]],
      "cancellation is final",
    ],
    [
      "forbids",
      "the migration timed out and was cancelled",
      [["move", "unknown"], cancel],
      "cancellation is final",
    ],
    ["allows", "a cancelled migration was restarted", [cancel, move], undefined],
    [
      "allows",
      "the outcome of a cancel request is unknown",
      [move, ["cancel", "unknown"]],
      undefined,
    ],
  ])("%s writes to Kubernetes if %s", async (_verb, _when, commands, checker) => {
    const { site } = await after(...commands);
    const write = { master: masterOn(site, "kubernetes"), sentMs: site.world.nowMs, version: 9 };
    for (const listener of site.clients.onAcknowledged) listener(write);
    expect(site.findings.first?.checker).toBe(checker);
  });

  it("requires a started migration to finish, unless it may have been cancelled", async () => {
    expect((await after(move)).checker.isMoveDue).toBe(true);
    expect((await after(move, ["cancel", "rejected"])).checker.isMoveDue).toBe(true);
    expect((await after(move, ["cancel", "unknown"])).checker.isMoveDue).toBe(false);
  });
});

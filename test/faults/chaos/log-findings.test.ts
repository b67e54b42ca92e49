import { describe, expect, it } from "vitest";

import { logFindings } from "./log-findings.js";

function line(level: string, event: string): string {
  const fields = { level, time: "2026-01-01T00:00:00.000Z", node: "m1", component: "raft", event };
  return JSON.stringify({ ...fields, msg: 'says "event":"started"' });
}

describe("the chaos test's check of master logs", () => {
  it.each([
    ["error", "suspect"],
    ["warn", "reborn"],
    ["error", "peer-state-differs"],
    ["error", "states-differ"],
    ["error", "grpc-call-failed"],
  ])("reports the unexpected %s-level event named '%s'", (level, event) => {
    const bad = line(level, event);
    expect(logFindings([line("info", "starting"), bad, ""].join("\n"))).toEqual([bad]);
  });

  it.each([
    ["error", "disk-low"],
    ["error", "writes-refused"],
    ["error", "snapshot-no-room"],
    ["error", "removed"],
    ["fatal", "fatal"],
    ["warn", "peer-silent"],
  ])("ignores the expected %s-level event named '%s'", (level, event) => {
    expect(logFindings(line(level, event))).toEqual([]);
  });

  it("finds an error that directly follows a truncated line", () => {
    const bad = line("error", "suspect");
    expect(logFindings(`${line("info", "joined").slice(0, 40)}${bad}`)).toHaveLength(1);
  });
});

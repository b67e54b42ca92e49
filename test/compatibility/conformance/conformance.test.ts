/**
 * Tests the conformance program on our own small files: correct expectations pass and every kind of
 * wrong one fails, so that a pass on the public files is meaningful.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { FormatError, parseDirectives, valuesOf } from "./datadriven.js";
import { interactionSuite } from "./interaction-suite.js";
import { membershipSuite } from "./membership-suite.js";
import { quorumSuite } from "./quorum-suite.js";
import { comparable, explainRules, leftOutFeatures, memberRules, textRules } from "./rules.js";
import { describeReport, runFile, runFolder } from "./suite.js";
import type { FileReport, Suite } from "./suite.js";

/** Blocks are divided by blank lines; the first line of each is the directive. */
function text(...blocks: readonly (readonly string[])[]): string {
  return blocks.map((lines) => lines.join("\n")).join("\n\n");
}

function counts({ passedCount, failures }: FileReport): readonly number[] {
  return [passedCount, failures.length];
}

function run(suite: Suite, ...blocks: readonly (readonly string[])[]): FileReport {
  return runFile(suite, "own.txt", text(...blocks));
}

describe("the parser of etcd-style Raft test files", () => {
  it("parses comments, arguments, input and expected output", () => {
    const parsed = parseDirectives(
      "# why\n\nverb a=1 b=(2, 3) four c=()\nin put\n----\nout\n\n\nlast\n----\n",
    );
    expect(parsed.map(({ verb, line }) => [verb, line])).toEqual([
      ["verb", 3],
      ["last", 9],
    ]);
    expect(parsed[0]?.args).toEqual([
      { key: "a", values: ["1"] },
      { key: "b", values: ["2", "3"] },
      { key: "four", values: [] },
      { key: "c", values: [] },
    ]);
    expect(parsed[0]).toMatchObject({ input: ["in put"], expected: ["out"] });
    expect(parsed[1]).toMatchObject({ input: [], expected: [] });
  });

  it("allows blank lines in expected output that is enclosed in double ---- lines", () => {
    const [directive] = parseDirectives("verb\n----\n----\none\n\ntwo\n----\n----\n");
    expect(directive?.expected).toEqual(["one", "", "two"]);
  });

  it.each([
    ["a directive without a ---- line", "verb\nno separator\n\nnext\n----\nok\n", "line 1"],
    ["an unclosed argument list", "a\n----\nok\n\nverb x=(1\n----\nok\n", "not an argument"],
    ["expected output without its closing ---- lines", "verb\n----\n----\none\n", "no end"],
  ])("rejects %s", (_, wrong, message) => {
    expect(() => {
      parseDirectives(wrong);
    }).toThrow(message);
  });

  it("returns no values for an argument that is missing from a test command", () => {
    const [directive] = parseDirectives("verb a=1\n----\n");
    expect(directive === undefined ? [] : valuesOf(directive, "b")).toEqual([]);
  });
});

describe("the runner of etcd-style quorum test files", () => {
  const chart = ["    idx", "x>    4    (id=1)", "?     0    (id=2)", ">     3    (id=5)"];
  it.each([
    {
      name: "computes the commit index of a majority",
      lines: ["committed cfg=(1,2,5) idx=(4,_,3)", "----", ...chart, "3"],
    },
    {
      name: "computes an infinite commit index for an empty quorum",
      lines: ["committed", "----", "<empty majority quorum>∞"],
    },
    {
      name: "reports an election as won if two of three voters vote yes",
      lines: ["vote cfg=(1,2,3) votes=(y,_,y)", "----", "VoteWon"],
    },
    {
      name: "reports an election as pending if only one half of a joint quorum has voted",
      lines: ["vote cfg=(1) cfgj=(2) votes=(y,_)", "----", "VotePending"],
    },
    {
      name: "reports an election as lost if the only voter of a joint quorum votes no",
      lines: ["vote cfg=(1) cfgj=zero votes=(n)", "----", "VoteLost"],
    },
    {
      name: "reports an error if the input has fewer log indexes than voters",
      lines: [
        "committed cfg=(1,2) idx=(4)",
        "----",
        "error: mismatched input (explicit or _) for voters [1 2]: [4]",
      ],
    },
  ])("$name", ({ lines }) => {
    expect(counts(run(quorumSuite, lines))).toEqual([1, 0]);
  });

  it.each([
    ["a wrong commit index", [...chart, "4"]],
    ["a wrong log index for one voter", ["    idx", "x>    5    (id=1)", ...chart.slice(2), "3"]],
    [
      "index 0 for a voter that has reported no index",
      [...chart.slice(0, 2), "      0    (id=2)", ">     3    (id=5)", "3"],
    ],
    ["output that omits one of the voters", [...chart.slice(0, 3), "3"]],
    ["an extra line of output", [...chart, "4 <-- via symmetry", "3"]],
    ["empty output instead of a commit index", []],
  ])("reports a mismatch if a file expects %s", (_, expected) => {
    const lines = ["committed cfg=(1,2,5) idx=(4,_,3)", "----", ...expected];
    expect(counts(run(quorumSuite, lines))).toEqual([0, 1]);
  });

  it("rejects a file with an unknown directive or value", () => {
    expect(() => run(quorumSuite, ["count cfg=(1) idx=(1)", "----"])).toThrow(FormatError);
    expect(() => run(quorumSuite, ["committed cfg=(x) idx=(1)", "----"])).toThrow(FormatError);
  });
});

describe("the runner of etcd-style test files for membership changes", () => {
  const first = ["simple", "v1", "----", "voters=(1)", "1: StateProbe match=0 next=1"];
  it("applies each directive to the configuration that the previous one produced", () => {
    const report = run(
      membershipSuite,
      first,
      ["simple", "v2 v3", "----", "more than one voter changed without entering joint config"],
      [
        "enter-joint autoleave=true",
        "v2 l1 l4",
        "----",
        "voters=(2)&&(1) learners=(4) learners_next=(1) autoleave",
        "1: StateProbe match=0 next=1",
        "2: StateProbe match=0 next=2",
        "4: StateProbe match=0 next=2 learner",
      ],
      ["simple", "v9", "----", "can't apply simple config change in joint config"],
      [
        "leave-joint",
        "----",
        "voters=(2) learners=(1 4)",
        "1: StateProbe match=0 next=1 learner",
        "2: StateProbe match=0 next=2",
        "4: StateProbe match=0 next=2 learner",
      ],
      ["leave-joint", "----", "can't leave a non-joint config"],
    );
    expect([describeReport(report), counts(report)]).toEqual([
      ["ok      own.txt: 6 passed, 0 failed"],
      [6, 0],
    ]);
  });

  it.each([
    [
      "a wrong set of voters",
      ["simple", "v1", "----", "voters=(1 2)", "1: StateProbe match=0 next=1"],
    ],
    [
      "a wrong nextIndex for a voter",
      ["simple", "v1", "----", "voters=(1)", "1: StateProbe match=0 next=2"],
    ],
    ["an error for a valid change", ["simple", "v1", "----", "removed all voters"]],
    ["success for an invalid change", ["enter-joint", "v1", "----", "voters=(1)"]],
  ])("reports a mismatch if a file expects %s", (_, lines) => {
    expect(counts(run(membershipSuite, lines))).toEqual([0, 1]);
  });

  it("rejects a file with an unknown kind of membership change", () => {
    expect(() => run(membershipSuite, ["simple", "x1", "----"])).toThrow("not a step");
  });
});

/** One member is elected and commits; a second one joins the queue of messages later. */
const alone: readonly (readonly string[])[] = [
  ["add-nodes 1 voters=(1) index=4", "----", "INFO made up words"],
  ["campaign 1", "----", "ok"],
  [
    "stabilize",
    "----",
    "> 1 handling Ready",
    "  Ready MustSync=true:",
    "  Lead:0 State:StateCandidate",
    "  HardState Term:1 Vote:1 Commit:4",
    "> 1 handling Ready",
    "  Ready MustSync=true:",
    "  Lead:1 State:StateLeader",
    "  Entries:",
    '  1/5 EntryNormal ""',
    "> 1 handling Ready",
    "  Ready MustSync=false:",
    "  HardState Term:1 Vote:1 Commit:5",
    "  CommittedEntries:",
    '  1/5 EntryNormal ""',
  ],
  ["raft-log 1", "----", '1/5 EntryNormal ""'],
  ["raft-state", "----", "1: StateLeader (Voter) Term:1 Lead:1"],
];

const two: readonly (readonly string[])[] = [
  ["log-level none", "----", "ok"],
  ["add-nodes 2 voters=(1,2) index=3", "----", "ok"],
  ["campaign 1", "----", "ok"],
  ["stabilize", "----", "ok"],
  ["log-level debug", "----", "ok"],
  ["propose 1 hello", "----", "ok"],
  [
    "process-ready 1",
    "----",
    "Ready MustSync=true:",
    "Entries:",
    '1/5 EntryNormal "hello"',
    "Messages:",
    '1->2 MsgApp Term:1 Log:1/4 Commit:4 Entries:[1/5 EntryNormal "hello"]',
  ],
  [
    "deliver-msgs drop=(2)",
    "----",
    'dropped: 1->2 MsgApp Term:1 Log:1/4 Commit:4 Entries:[1/5 EntryNormal "hello"]',
  ],
  [
    "status 1",
    "----",
    "1: StateReplicate match=5 next=6",
    "2: StateReplicate match=4 next=6 inflight=1",
  ],
  ["deliver-msgs 2", "----", "no messages"],
  ["report-unreachable 1 2", "----", "DEBUG made up words"],
  ["status 1", "----", "1: StateReplicate match=5 next=6", "2: StateProbe match=4 next=5"],
];

describe("the runner of etcd-style Raft interaction tests", () => {
  it("reports success if the members behave as a file expects", () => {
    expect(describeReport(run(interactionSuite, ...alone))).toEqual([
      "ok      own.txt: 5 passed, 0 failed",
    ]);
    expect(describeReport(run(interactionSuite, ...two))).toEqual([
      "ok      own.txt: 12 passed, 0 failed",
    ]);
  });

  it.each([
    ["a wrong MustSync flag", "MustSync=true", "MustSync=false"],
    ["a follower instead of a candidate", "StateCandidate", "StateFollower"],
    ["a wrong commit index", "Commit:4", "Commit:5"],
    ["a candidate not to persist its own vote", "Vote:1 ", ""],
    ["new entries instead of committed entries", "  CommittedEntries:", "  Entries:"],
    ["wrong data in an entry", '1/5 EntryNormal ""', '1/5 EntryNormal "x"'],
    [
      "a member to receive messages when it does not",
      "> 1 handling Ready",
      "> 1 receiving messages",
    ],
    ["a wrong leader ID", "Lead:1 State:StateLeader", "Lead:0 State:StateLeader"],
  ])("reports a mismatch if a file expects %s", (_, was, is) => {
    const blocks = alone.map((lines) => lines.map((line) => line.replace(was, is)));
    expect(run(interactionSuite, ...blocks).failures.length).toBeGreaterThan(0);
  });

  it.each([
    ["a message in the wrong direction", "1->2 MsgApp", "2->1 MsgApp"],
    ["a message with a wrong term", "MsgApp Term:1", "MsgApp Term:2"],
    ["a message with a wrong log index", "Log:1/4", "Log:1/3"],
    ["a message that has no commit index", "Commit:4 Entries", "Entries"],
    ["a wrong number of messages in flight", "inflight=1", "inflight=2"],
    ["a wrong next index for a follower", "StateProbe match=4 next=5", "StateProbe match=4 next=6"],
    ["a delivery although no message is pending", "no messages", "ok"],
  ])("reports a mismatch if a file expects %s", (_, was, is) => {
    const blocks = two.map((lines) => lines.map((line) => line.replace(was, is)));
    expect(run(interactionSuite, ...blocks).failures.length).toBeGreaterThan(0);
  });

  it("reports a mismatch if the expected output lacks a line or has an extra message", () => {
    for (const line of ["> 1 handling Ready", "  Entries:"]) {
      const fewer = alone.map((lines) => {
        const at = lines.lastIndexOf(line);
        return at < 0 ? lines : lines.toSpliced(at, 1);
      });
      expect(run(interactionSuite, ...fewer).failures.length).toBeGreaterThan(0);
    }
    const more = two.map((lines) =>
      lines[0] === "process-ready 1" ? [...lines, "1->2 MsgHeartbeat Term:1 Log:0/0"] : lines,
    );
    expect(counts(run(interactionSuite, ...more))).toEqual([11, 1]);
  });

  it("reports the failed line, with expected and actual output", () => {
    const report = run(
      interactionSuite,
      ["add-nodes 1 voters=(1) index=4", "----"],
      ["raft-state", "----", "1: StateLeader (Voter) Term:0 Lead:0"],
    );
    expect(describeReport(report)).toEqual([
      "FAILED  own.txt: 1 passed, 1 failed",
      "  line 4: raft-state",
      "    expected:",
      "      1: StateLeader (Voter) Term:0 Lead:0",
      "    got:",
      "      1: StateFollower (Voter) Term:0 Lead:0",
    ]);
  });

  it("reports a mismatch if a file expects a dropped proposal to succeed, even with logging off", () => {
    const report = run(
      interactionSuite,
      ["log-level none", "----", "ok"],
      ["add-nodes 1 voters=(1) index=4", "----", "ok"],
      ["propose 1 x", "----", "ok"],
      ["propose 1 x", "----", "raft proposal dropped"],
    );
    expect(report.failures.map(({ directive }) => directive.line)).toEqual([9]);
  });

  it("counts a directive that throws, and all later directives, as failed", () => {
    const broken: Suite = {
      name: "broken",
      leftOut: () => undefined,
      begin: () => (directive) => {
        if (directive.verb === "bad") throw new Error("no");
        return undefined;
      },
    };
    const report = run(broken, ["good", "----"], ["bad", "----"], ["good", "----"]);
    expect(counts(report)).toEqual([1, 2]);
    expect(describeReport(report).at(-1)).toContain("line 4 stopped with Error: no");
  });

  it.each(leftOutFeatures)(
    "skips a file that needs the unsupported etcd feature '$name'",
    ({ name, reason }) => {
      const members = (setting: string): readonly string[] => {
        return [`add-nodes 1 voters=(1) ${setting}`, "----"];
      };
      const blocks: Readonly<Record<string, readonly string[]>> = {
        "async-storage-writes": members("async-storage-writes=true"),
        "lease-reads": members("read-only=lease-based"),
        "disabled-change-validation": members("disable-conf-change-validation=true"),
        "leading-after-removal": ["propose-conf-change 1", "r1", "----"],
        "forwarded-proposals": ["stabilize", "----", "2->1 MsgProp Term:0 Log:0/0"],
      };
      const report = run(interactionSuite, members(""), blocks[name] ?? []);
      expect(describeReport(report)).toEqual([`skipped own.txt: needs ${name}: ${reason}`]);
    },
  );

  it.each(["explode 1", "add-nodes 1 voters=(1) index=4 colour=red", "campaign 3"])(
    "rejects a file that names an unknown directive, option or member, as in the line %j",
    (line) => {
      expect(() => run(interactionSuite, [line, "----"])).toThrow(FormatError);
    },
  );
});

describe("the comparison of Raft output with an etcd-style test file", () => {
  it("ignores only logging output, such as INFO and DEBUG lines", () => {
    const kept = ["1->2 MsgApp Term:1 Log:0/0", "  HardState Term:1 Commit:2"];
    const logged = ["INFO 1 is here", "  DEBUG 2 is there", "WARN x", "ERROR y", "ok"];
    expect(comparable([...logged, ...kept])).toEqual(kept);
  });

  it("ignores whether Raft requests an fsync for a snapshot without log entries", () => {
    const ready = ["  Ready MustSync=true:", "  Snapshot Index:4 Term:1"];
    expect(comparable(["> 1 x", ...ready])[1]).toBe("  Ready MustSync=false:");
    const entries = [...ready, "  Entries:", '  1/5 EntryNormal ""'];
    expect(comparable(["> 1 x", ...entries])[1]).toBe("  Ready MustSync=true:");
    const other = ["  Ready MustSync=true:", "> 2 x", ...ready];
    expect(comparable(other)[0]).toBe("  Ready MustSync=true:");
  });

  it("documents the reason for every tolerated difference from etcd", () => {
    const explained = explainRules().join("\n");
    for (const { name, reason } of [...memberRules, ...textRules, ...leftOutFeatures]) {
      expect(explained).toContain(`${name}: ${reason}`);
    }
  });
});

describe("the runner of etcd-style Raft test files", () => {
  it("returns one report per file in a folder, and rejects an empty folder or an invalid file", () => {
    const folder = mkdtempSync(join(tmpdir(), "conformance-"));
    try {
      expect(() => runFolder(quorumSuite, folder)).toThrow("holds no .txt file");
      writeFileSync(join(folder, "b.txt"), "vote cfg=(1) votes=(y)\n----\nVoteLost\n");
      writeFileSync(join(folder, "a.txt"), "vote cfg=(1) votes=(y)\n----\nVoteWon\n");
      const reports = runFolder(quorumSuite, folder);
      expect(reports.map((report) => [report.file, ...counts(report)])).toEqual([
        ["a.txt", 1, 0],
        ["b.txt", 0, 1],
      ]);
      writeFileSync(join(folder, "c.txt"), "# nothing\n");
      expect(() => runFolder(quorumSuite, folder)).toThrow("c.txt: there is no directive");
      expect(() => runFolder(quorumSuite, join(folder, "none"))).toThrow("ENOENT");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

/** The forms that a command's document can be printed in. */
import { describe, expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import type { OutputForm } from "../../../src/cli/command-line/command.js";
import { withOutputFormat } from "../../../src/cli/output/output-formats.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";

const nodes = {
  nodes: [
    { node_id: "n1", address: "10.0.0.1:9303", shards: 3, labels: { zone: "a" } },
    { node_id: "n2", address: "", shards: 0, labels: {} },
  ],
  cluster_version: 7,
};

function printed(document: unknown, form: OutputForm): string[] {
  const terminal = new RecordedTerminal();
  withOutputFormat(terminal, form).out(JSON.stringify(document));
  return terminal.stdout;
}

describe("output formats", () => {
  it("-o prints the same result as names, as a table or as YAML", () => {
    expect(printed(nodes, "name")).toEqual(["n1", "n2"]);
    expect(printed(nodes, "wide")).toEqual([
      "NODE_ID  ADDRESS        SHARDS",
      "n1       10.0.0.1:9303  3",
      "n2       -              0",
    ]);
    expect(printed({ a: [1] }, "yaml")).toEqual(["---", "a:\n  - 1"]);
  });

  it("-o yaml and -o wide print large numbers without rounding", () => {
    const terminal = new RecordedTerminal();
    const text = '{"name":"a","id":1524753829371840599,"list":[1.0,1e400]}';
    for (const form of ["yaml", "wide"] as const) withOutputFormat(terminal, form).out(text);
    expect(terminal.stdout).toEqual([
      "---",
      "name: a\nid: 1524753829371840599\nlist:\n  - 1.0\n  - 1e400",
      "NAME  ID",
      "a     1524753829371840599",
    ]);
  });

  it("-o name prints one line for a single object and none for an empty list", () => {
    expect(printed({ name: "logs", shards: 2 }, "name")).toEqual(["logs"]);
    expect(printed({ indices: [], cluster_version: 7 }, "name")).toEqual([]);
    expect(printed({ index_name: "logs", warnings: [] }, "name")).toEqual(["logs"]);
  });

  it("-o name omits the problem descriptions that a result contains", () => {
    const remarks = [{ text: "nobody leads the cluster" }];
    const leaderless = { may_stop: false, node_id: "", members: [], obstacles: remarks };
    expect(printed(leaderless, "name")).toEqual([]);
    const status = { problems: remarks, members: [{ node_id: "m1" }] };
    expect(printed(status, "name")).toEqual(["m1"]);
  });

  it("can be selected with -o only on commands that support --json", () => {
    expect(parseAdminArguments(["node", "list", "-o", "yaml"])).toMatchObject({
      json: true,
      form: "yaml",
    });
    expect(parseAdminArguments(["node", "list", "-o", "table"])).toMatchObject({ json: false });
    for (const words of [
      ["-o", "xml"],
      ["--json", "-o", "yaml"],
    ]) {
      expect(() => parseAdminArguments(["node", "list", ...words])).toThrow("node list --help");
    }
    expect(() => parseAdminArguments(["cluster", "revive", "d", "-o", "json"])).toThrow("no flag");
  });

  it("do not change the message that is printed on Ctrl-C", () => {
    const terminal = new RecordedTerminal();
    withOutputFormat(terminal, "yaml").interruptNote = "it goes on";
    expect(terminal.interruptNote).toBe("it goes on");
  });
});

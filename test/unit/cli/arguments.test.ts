/** Tests the parsing of command lines. An error names the wrong part and the matching help. */
import { describe, expect, it } from "vitest";

import { FatalError, exitCode } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { commands } from "../../../src/cli/command-line/commands.js";
import { helpText, overviewText } from "../../../src/cli/command-line/help.js";
import type { MemberChange } from "../../../src/cli/members/members.js";
import { endpointsCountMax } from "../../../src/cli/limits.js";

function parse(line: string): ReturnType<typeof parseAdminArguments> {
  return parseAdminArguments(line.split(" ").filter((word) => word !== ""));
}

function refusal(line: string): FatalError {
  try {
    parse(line);
  } catch (thrown) {
    if (thrown instanceof FatalError) return thrown;
  }
  throw new Error(`'${line}' was accepted`);
}

describe("parsing of member commands", () => {
  const rows: readonly (readonly [string, MemberChange])[] = [
    ["member add m4:9300", { name: "add", address: "m4:9300", learner: false, wait: true }],
    ["member add m4", { name: "add", address: "m4:9300", learner: false, wait: true }],
    ["member add ::1", { name: "add", address: "[::1]:9300", learner: false, wait: true }],
    ["member add m4 --wait", { name: "add", address: "m4:9300", learner: false, wait: true }],
    ["member add m4 --no-wait", { name: "add", address: "m4:9300", learner: false, wait: false }],
    ["member add --learner m4", { name: "add", address: "m4:9300", learner: true, wait: false }],
    ["member promote m4", { name: "promote", member: "m4", wait: true }],
    ["member promote 17 --no-wait", { name: "promote", member: "17", wait: false }],
    ["member remove m4", { name: "remove", member: "m4" }],
    [
      "member replace m3 m4:9444",
      { name: "replace", member: "m3", address: "m4:9444", wait: true },
    ],
    ["member transfer", { name: "transfer", member: undefined }],
    ["member transfer m2", { name: "transfer", member: "m2" }],
  ];
  it.each(rows)("parses the command '%s' into the expected options", (line, command) => {
    expect(parse(line)).toMatchObject({ kind: "command", options: command, json: false });
  });

  it("uses the master on localhost if no --endpoint is given", () => {
    expect(parse("member list")).toMatchObject({
      connection: { endpoints: ["127.0.0.1:9301"], timeoutMs: undefined },
    });
    const line = "--endpoint m1 member list --endpoint m2:9444 --endpoint=m1:9301 --timeout 1m30s";
    expect(parse(line)).toMatchObject({
      connection: { endpoints: ["m1:9301", "m2:9444"], timeoutMs: 90_000 },
    });
  });

  it("accepts endpoints as URLs and as comma-separated lists", () => {
    const line = "status --endpoint http://m1:9301/,HTTPS://m2 --endpoint m3/ --ca x";
    expect(parse(line)).toMatchObject({
      connection: { endpoints: ["m1:9301", "m2:9301", "m3:9301"] },
    });
  });

  it("accepts the flag --json for JSON output", () => {
    expect(parse("member list --json")).toMatchObject({ json: true });
  });
});

it("the commands 'help' and 'version' are aliases of --help and --version", () => {
  expect(parse("help")).toEqual(parse("--help"));
  expect(parse("help member add")).toEqual(parse("member add --help"));
  expect(parse("version")).toEqual(parse("--version"));
});

describe("TLS arguments", () => {
  it("file paths come from flags, or else from environment variables", () => {
    const variables = { ca: "a", cert: "b", key: "c" };
    const tls = (line: string): unknown => {
      const parsed = parseAdminArguments(line.split(" "), variables);
      return parsed.kind === "command" ? parsed.connection?.tls : parsed;
    };
    expect(tls("member list")).toEqual(variables);
    expect(tls("status --ca x")).toEqual({ ...variables, ca: "x" });
    expect(parse("status --ca x")).toMatchObject({ connection: { tls: { ca: "x" } } });
    expect(parse("status")).toMatchObject({ connection: { tls: undefined } });
    expect(refusal("status --ca x --cert y").message).toContain(
      "--cert and --key must be used together",
    );
    expect(refusal("status --cert y --key z").message).toContain("--cert needs --ca");
  });

  it("the certificate commands 'tls init' and 'tls issue' validate their arguments", () => {
    expect(parse("tls init")).toMatchObject({
      options: { directory: "quidditch-tls", cluster: "quidditch-cluster" },
    });
    expect(parse("tls issue master m1 --host a --host ::1 --days 9 --dir d")).toMatchObject({
      options: {
        directory: "d",
        request: { role: "master", name: "m1", hosts: ["a", "::1"], days: 9 },
      },
    });
    expect(refusal("tls issue admin m1").message).toContain(
      "KIND must be one of master, node, client",
    );
    expect(refusal("tls issue client a/b").message).toContain("NAME: ");
    expect(refusal("tls issue client a --days 0").message).toContain("--days: ");
  });
});

describe("parsing of wal and snapshot commands", () => {
  it.each([
    ["wal inspect /data", { subject: "wal", verb: "inspect", path: "/data" }],
    ["wal verify .", { subject: "wal", verb: "verify", path: "." }],
    ["snapshot inspect a.snap", { subject: "snapshot", verb: "inspect", path: "a.snap" }],
    ["snapshot verify a.snap", { subject: "snapshot", verb: "verify", path: "a.snap" }],
  ] as const)(
    "parses '%s' as a command that reads local files without a master",
    (line, options) => {
      expect(parse(line)).toMatchObject({ isOnline: false, options, json: false });
      expect(parse(`${line} --json`)).toMatchObject({ isOnline: false, options, json: true });
    },
  );

  it("treats an argument after '--' as a path, even if it looks like a flag", () => {
    const options = { subject: "wal", verb: "verify", path: "-x" };
    expect(parse("wal verify -- -x")).toMatchObject({ options });
  });
});

describe("command-line validation", () => {
  it.each([
    ["", "a command is missing"],
    ["--json", "a command is missing"],
    ["members list", `no command "members", perhaps 'member'; see 'quidditch-admin member --help'`],
    ["get nodes", `no command "get", perhaps 'node'; see`],
    ["HEALTH", `no command "HEALTH", perhaps 'status'; see`],
    ["frobnicate", 'no command "frobnicate"; see'],
    ["member", "the command after 'member' is missing, one of list, add"],
    ["member ls", "there is no command 'member ls', only list, add"],
    ["member add", "ADDRESS is missing"],
    ["member replace m3", "ADDRESS is missing"],
    ["member promote", "MEMBER is missing"],
    ["member remove", "MEMBER is missing"],
    ["member list m1", "unexpected argument: m1"],
    ["member transfer m1 m2", "unexpected argument: m2"],
    ["member list --everything", "there is no flag --everything"],
    ["member list --Endpoint=m1", "there is no flag --Endpoint, perhaps --endpoint"],
    ["member list --endpoint https://m1:9301", "https:// needs --ca"],
    ["member list -v", "there is no flag -v"],
    ["member list --learner", "'member list' has no flag --learner"],
    ["member remove m1 --wait", "'member remove' has no flag --wait"],
    ["wal verify /data --endpoint m1", "'wal verify' has no flag --endpoint"],
    ["member add m4 --wait --no-wait", "cannot be used together"],
    ["member add m4 --wait --learner", "a learner has no vote"],
    ["member add m4 --wait --spare", "a spare has no vote"],
    ["member add m4 --learner --spare", "--spare and --learner cannot be used together"],
    ["member list --timeout", "--timeout needs a value"],
    ["member list --timeout --json", "--timeout needs a value"],
    ["member list --timeout 5", "--timeout: "],
    ["member list --timeout 1ms", "--timeout: "],
    ["member list --timeout 1s --timeout 2s", "--timeout is given twice"],
    ["member list --json=yes", "--json takes no value"],
    ["member list --json --json", "--json is given twice"],
    ["member list --endpoint m1:0", "--endpoint: "],
    ["member list --endpoint 0.0.0.0:9301", "--endpoint: "],
    ["member add m4:99999", "ADDRESS: "],
    ["member add http://m4:9300", "ADDRESS: "],
    ["member replace m3 m4:x", "ADDRESS: "],
  ])(
    "rejects the invalid arguments '%s' with a one-line error that explains the mistake",
    (line, text) => {
      const { exit, message } = refusal(line);
      expect(exit).toBe(exitCode.usage);
      expect(message).toContain(text);
      expect(message).toMatch(/^[^\n]+; see 'quidditch-admin [^\n]*--help'$/);
    },
  );

  it.each([
    ["member list --jsn", "member list --help"],
    ["member list --endpoint", "member list --help"],
    ["member list --json=yes", "member list --help"],
    ["member list --json --json", "member list --help"],
    ["shard move logs 0 n1", "shard move --help"],
    ["index create logs --shards many", "index create --help"],
    ["plan --dry", "plan --help"],
    ["status now", "status --help"],
    ["member --jsn", "member --help"],
    ["member lst", "member --help"],
    ["--jsn", "--help"],
    ["lst", "--help"],
  ])("rejects '%s' with an error that points to '%s'", (line, help) => {
    expect(refusal(line).message).toMatch(new RegExp(`; see 'quidditch-admin ${help}'$`));
  });

  it("does not accept an empty argument as a name", () => {
    expect(() => parseAdminArguments(["member", "remove", ""])).toThrow("an argument is empty");
  });

  it("rejects too many --endpoint flags", () => {
    const flags = Array.from({ length: endpointsCountMax + 1 }, (_, n) => `--endpoint m${n}`);
    expect(refusal(`member list ${flags.join(" ")}`).message).toContain("endpoints");
    const fewer = parse(`member list ${flags.slice(1).join(" ")}`);
    expect(fewer).toMatchObject({ kind: "command" });
  });
});

describe("typographic characters in arguments", () => {
  it.each([
    [
      "an index name with curly quotes",
      ["index", "create", "“logs”"],
      "a left double quotation mark (U+201C)",
      `use " or ' instead`,
    ],
    [
      "an index name with an en dash",
      ["index", "create", "logs–1"],
      "an en dash (U+2013)",
      "use - instead",
    ],
    ["a flag with an em dash", ["status", "—json"], "an em dash (U+2014)", "use - instead"],
    [
      "an endpoint with a no-break space",
      ["status", "--endpoint=m1\u00a0"],
      "a no-break space (U+00A0)",
      "use a space instead",
    ],
    [
      "a setting value with curly quotes",
      ["settings", "set", "a=‘b’"],
      "a left single quotation mark (U+2018)",
      "use",
    ],
    [
      "a flag with an en dash",
      ["node", "drain", "n1", "–-wait"],
      "an en dash (U+2013)",
      "use - instead",
    ],
  ])(
    "cause an error that names the character if the user enters %s",
    (_label, args, name, remedy) => {
      const parse = (): unknown => parseAdminArguments(args);
      expect(parse).toThrow(FatalError);
      expect(parse).toThrow(name);
      expect(parse).toThrow(remedy);
    },
  );

  it("are accepted in free text, in paths, and in names after the '--' separator", () => {
    const reason = "it’s broken – see the log";
    const drain = ["node", "drain", "n1", "--reason", reason];
    expect(parseAdminArguments(drain)).toMatchObject({ options: { reason } });
    const dir = "/a – b";
    expect(parseAdminArguments(["tls", "list", `--dir=${dir}`])).toMatchObject({ options: dir });
    const remove = parseAdminArguments(["index", "delete", "--", "“logs”"]);
    expect(remove).toMatchObject({ options: "“logs”" });
  });
});

describe("a malformed KEY=VALUE argument", () => {
  it.each([
    ["settings set cluster.x all", "write cluster.x=all"],
    ["settings set cluster.x = all", "write cluster.x=all"],
    ["settings set cluster.x: all", "write cluster.x=all"],
    ["settings set cluster.x= all", "write cluster.x=all"],
    ["settings set cluster.x =all", "write cluster.x=all"],
    ["index settings logs index.x 2", "write index.x=2"],
    ["index create logs --set index.x 2", "perhaps --set index.x=2"],
    ["index create logs index.x=2", "perhaps --set index.x=2"],
  ])("'%s' is rejected with the hint '%s'", (line, text) => {
    expect(refusal(line).message).toContain(text);
  });
});

describe("parsing of units", () => {
  const dayMs = 86_400_000;
  it.each([
    ["30d", 30 * dayMs],
    ["1 day", dayMs],
    ["2w", 14 * dayMs],
    ["90 minutes", 5_400_000],
    ["1h30m", 5_400_000],
    ["45sec", 45_000],
  ])("parses the duration '%s' as %i ms", (text, ms) => {
    const drain = ["node", "drain", "n1", "--expires", text];
    expect(parseAdminArguments(drain)).toMatchObject({ options: { expiresInMs: ms } });
    const token = ["token", "create", "ci", "--role", "reader", "--expires", text];
    expect(parseAdminArguments(token)).toMatchObject({ options: { expires_in_ms: ms } });
  });

  it("accepts known units in flag values, such as '--days 30d' and 'disk=4TB'", () => {
    expect(parse("tls issue client eve --days 30d")).toMatchObject({
      options: { request: { days: 30 } },
    });
    expect(parse("plan --add-nodes 1,disk=4TB")).toMatchObject({
      options: { hypothetical: { add_nodes: [{ disk_bytes: 4 * 1024 ** 4 }] } },
    });
    expect(refusal("node drain n1 --expires 30x").message).toContain("ms, s, m, h, d");
  });
});

describe("the help text of the CLI", () => {
  it("exists for the program, each command group and each command", () => {
    expect(parse("--help")).toEqual({ kind: "help", text: overviewText() });
    expect(parse("-h")).toEqual({ kind: "help", text: overviewText() });
    expect(parse("member --help")).toEqual({ kind: "help", text: overviewText("member") });
    for (const spec of commands) {
      const help = parse(`${spec.group} ${spec.name} --help`);
      expect(help).toEqual({ kind: "help", text: helpText(spec) });
    }
  });

  it("lists all flags of a command within one screen", () => {
    for (const spec of commands) {
      const text = helpText(spec);
      for (const flag of spec.flags) expect(text).toContain(` --${flag}`);
      expect(text.split("\n").length).toBeLessThanOrEqual(24);
      for (const line of text.split("\n")) expect(line.length).toBeLessThanOrEqual(100);
    }
    expect(overviewText().split("\n").length).toBeLessThanOrEqual(24);
  });

  it("lists every command in the overview and on the page of its command group", () => {
    const lines = overviewText().split("\n");
    for (const { group, name, summary } of commands) {
      const groups = (line: string): string[] => line.slice(2, 16).split(/[ ,]+/);
      const at = lines.findIndex((line) => line.startsWith("  ") && groups(line).includes(group));
      const end = lines.findIndex((line, position) => position > at && !/^ {12}/.test(line));
      if (name !== "") expect(lines.slice(at, end).join(" ").split(/[ ,]+/)).toContain(name);
      const detailed = overviewText(group);
      expect(detailed).toContain(`  ${group}${name === "" ? "" : ` ${name}`}`);
      expect(detailed).toContain(summary);
      for (const line of detailed.split("\n")) expect(line.length).toBeLessThanOrEqual(120);
    }
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(100);
    expect(overviewText("wal")).not.toContain("member list");
  });

  it("is not shown if the only argument is --version", () => {
    expect(parse("--version")).toEqual({ kind: "version" });
  });
});

it("'node rollout' is the only command whose help lists exit status 3", () => {
  const withStatus = commands.filter((one) => /^exit status: .*\n {2}3 /m.test(helpText(one)));
  expect(withStatus.map(({ name }) => name)).toEqual(["rollout"]);
});

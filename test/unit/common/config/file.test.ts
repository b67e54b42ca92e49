/**
 * Tests the configuration file: search paths, syntax errors, unknown keys, variable expansion, and
 * reports that list all problems at once.
 */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { loadConfig } from "../../../../src/common/config/load.js";
import type { Invocation } from "../../../../src/common/config/model.js";

type Files = Readonly<Record<string, string>>;
type Env = Readonly<Record<string, string>>;

function load(files: Files, argv: readonly string[] = [], env: Env = {}): Invocation {
  const readFile = (path: string): string | undefined => files[path];
  return loadConfig({ argv, env, readFile, mayEnter: () => true, hostname: "host-a" });
}

function serve(files: Files, argv: readonly string[] = [], env: Env = {}): Served {
  const invocation = load(files, argv, env);
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  return invocation;
}
type Served = Extract<Invocation, { kind: "serve" }>;

function refusal(action: () => unknown): readonly string[] {
  try {
    action();
  } catch (error) {
    if (!(error instanceof FatalError)) throw error;
    expect(error.exit).toBe(exitCode.config);
    return error.message.split("\n");
  }
  throw new Error("it was accepted");
}

const yaml = (text: string, env: Env = {}): Served =>
  serve({ "m.yml": text }, ["--config=m.yml"], env);

describe("configuration file lookup", () => {
  const everywhere: Files = {
    "/etc/quidditch/master.yaml": "node_id: etc",
    "/home/q/.quidditch/master.yml": "node_id: home",
    "./master.json": '{"node_id": "here"}',
  };
  const env = { HOME: "/home/q" };
  const without = (...paths: string[]): Files =>
    Object.fromEntries(Object.entries(everywhere).filter(([path]) => !paths.includes(path)));

  it("searches /etc, then the home directory, then the current directory", () => {
    expect(serve(everywhere, [], env).config.nodeId).toBe("etc");
    const noEtc = without("/etc/quidditch/master.yaml");
    expect(serve(noEtc, [], env)).toMatchObject({ configFile: "/home/q/.quidditch/master.yml" });
    expect(serve(noEtc, [], {}).config.nodeId).toBe("here");
    expect(serve({}, [], env).configFile).toBeUndefined();
  });

  it("reads only the file given with --config", () => {
    const files = { ...everywhere, "x.json": '{"raft_port": 5}' };
    expect(serve(files, ["--config", "x.json"]).config).toMatchObject({
      nodeId: "host-a",
      raftPort: 5,
    });
  });

  it("rejects a --config file that is missing, unreadable or has an unknown extension", () => {
    expect(refusal(() => load({}, ["--config", "x.yml"]))[0]).toMatch(/^x\.yml: there is no such/);
    expect(refusal(() => load({ "x.toml": "" }, ["--config", "x.toml"]))[0]).toMatch(
      /^x\.toml: its name must end in/,
    );
    const readFile = (): string => {
      throw new Error("permission denied");
    };
    const sources = { argv: ["--config", "x.yml"], env: {}, readFile, hostname: "h" };
    const mayEnter = (): boolean => true;
    expect(refusal(() => loadConfig({ ...sources, mayEnter }))).toEqual([
      "x.yml: permission denied",
    ]);
    const denied = (): never => {
      throw Object.assign(new Error("EACCES: permission denied, open 'x.yml'"), { code: "EACCES" });
    };
    expect(refusal(() => loadConfig({ ...sources, readFile: denied, mayEnter }))).toEqual([
      "x.yml: permission denied; make this user the owner of the file (chown)",
    ]);
  });

  it("fails if /etc/quidditch is inaccessible, but skips an inaccessible ~/.quidditch", () => {
    const loadBut = (closed: string, files: Files): Invocation =>
      loadConfig({
        argv: [],
        env,
        hostname: "host-a",
        readFile: (path) => files[path],
        mayEnter: (folder) => folder !== closed,
      });
    expect(refusal(() => loadBut("/etc/quidditch", {}))).toEqual([
      expect.stringMatching(/^\/etc\/quidditch: permission denied/),
    ]);
    const noEtc = without("/etc/quidditch/master.yaml");
    expect(loadBut("/home/q/.quidditch", noEtc)).toMatchObject({ configFile: "./master.json" });
  });
});

describe("configuration file parser", () => {
  it.each([
    ["an unclosed bracket", "node_id: [a", /^m\.yml:1: not valid YAML: /],
    ["wrong indentation", "a: 1\nb: 2\n c: 3", /^m\.yml:2: not valid YAML: /],
    ["a duplicate key", "raft_port: 1\nraft_port: 2", /^m\.yml:2: not valid YAML: .*unique/],
    ["a second YAML document", "a: 1\n---\nb: 2", /^m\.yml:2: not valid YAML: /],
    ["a list at the top level", "- a\n- b", /^m\.yml:1: the file must contain keys/],
    ["plain text without keys", "just text", /^m\.yml:1: the file must contain keys/],
    ["a number as the raft section", "# nothing\nraft: 3", /^m\.yml:2: raft must contain keys/],
    ["a list as the raft section", "raft: [a]", /^m\.yml:1: raft must contain keys/],
  ])("rejects %s, and gives the line number", (_label, text, message) => {
    expect(refusal(() => yaml(text))[0]).toMatch(message);
  });

  it.each(["a: b: c\n", "a: {b", "]"])("reports only the first errors of a repeated %j", (text) => {
    const errors = refusal(() => yaml(text.repeat(100)));
    expect(errors.filter((line) => line.includes("not valid YAML"))).toHaveLength(10);
  });

  it.each(["", "# only a comment", "raft:", "---\n", "{}"])(
    "uses all defaults for the file content %j",
    (text) => {
      expect(yaml(text).config).toEqual(serve({}).config);
    },
  );

  it("keeps a node ID such as 007 as text, not as a number", () => {
    expect(yaml("node_id: 007").config.nodeId).toBe("007");
    expect(yaml("node_id: true").config.nodeId).toBe("true");
  });

  it("resolves YAML anchors", () => {
    expect(yaml("node_id: &n m1\ncluster_name: *n").config.clusterName).toBe("m1");
  });

  it("accepts spelling variants of keys, such as Raft_Port or a nested cluster.name", () => {
    expect(yaml("Raft_Port: 5\nRAFT:\n  Snapshot_Threshold: 500").config).toMatchObject({
      raftPort: 5,
      raft: { snapshotEntriesCount: 500 },
    });
    expect(yaml("cluster:\n  name: c\n  uuid: u").config).toMatchObject({
      clusterName: "c",
      clusterUuid: "u",
    });
  });

  it("accepts an empty cluster UUID, but not one of more than 64 characters", () => {
    for (const uuid of ["${CLUSTER_UUID:-}", '""'])
      expect(yaml(`cluster:\n  uuid: ${uuid}`).config.clusterUuid).toBeUndefined();
    expect(refusal(() => yaml(`cluster_uuid: ${"u".repeat(65)}`))[0]).toContain("1 to 64 letters");
  });

  it("accepts 'k8s' and 'Kubernetes' as names of the Kubernetes storage backend", () => {
    for (const text of ["controlPlane:\n  mode: k8s", "control_plane: {mode: Kubernetes}"]) {
      expect(yaml(text).config.controlPlaneMode).toBe("kubernetes");
    }
    expect(yaml("controlPlane:\n  mode: raft").warnings).toEqual([]);
  });
});

describe("configuration keys", () => {
  it("an unknown key causes a warning with its line number, but no failure", () => {
    const { config, warnings } = yaml("node_id: a\nnode_idd: b\nraft:\n  speed: {x: 1}");
    expect(config.nodeId).toBe("a");
    expect(warnings).toEqual([
      {
        event: "config-key-unknown",
        origin: "m.yml:2",
        text: "node_idd is not a known key and is ignored; did you mean node_id?",
      },
      {
        event: "config-key-unknown",
        origin: "m.yml:4",
        text: "raft.speed is not a known key and is ignored",
      },
    ]);
  });

  it("a dynamic cluster setting in the file is ignored with a warning", () => {
    const { warnings } = yaml("cluster:\n  routing:\n    allocation: {enable: none}");
    expect(warnings.map(({ text }) => text)).toEqual([
      "cluster.routing is not a known key and is ignored; " +
        "this is a cluster setting: set it with `quidditch-admin`",
    ]);
  });

  it("a key causes a warning if an environment variable overrides its value", () => {
    const text = "data_dir: /srv/q\nbind_addr: 127.0.0.1\npeers: [a:1, b:2, c:3]";
    const env = { QUIDDITCH_DATA_DIR: "/data", QUIDDITCH_PEERS: "a:1,b:2,c:3" };
    expect(yaml(text, env).config.dataDir).toBe("/data");
    const silenced = "data_dir has no effect: QUIDDITCH_DATA_DIR overrides it";
    expect(yaml(text, env).warnings).toEqual([
      { event: "config-key-without-effect", origin: "m.yml:1", text: silenced },
    ]);
  });

  it("the shipped master.yml gives the default configuration without warnings", () => {
    const text = readFileSync(new URL("../../../../config/master.yml", import.meta.url), "utf8");
    const { config, warnings } = yaml(text);
    expect(warnings).toEqual([]);
    expect(config).toEqual(serve({}).config);
  });

  it("raft.heartbeat_timeout is ignored with a warning", () => {
    const { config, warnings } = yaml("raft:\n  heartbeat_timeout: 1s");
    expect(config.raft.heartbeatIntervalMs).toBe(100);
    expect(warnings).toMatchObject([{ event: "config-key-without-effect", origin: "m.yml:2" }]);
  });

  it("legacy keys such as bootstrap and raft.commit_timeout are accepted", () => {
    const text = `
node_id: "\${NODE_ID:-master-0}"
bind_addr: 0.0.0.0
peers: []
bootstrap: true
log_format: json
metrics_enabled: true
max_concurrent_requests: 100
request_timeout: 30s
cluster: { name: quidditch-cluster, initial_master_nodes: [master-0] }
raft:
  heartbeat_timeout: 1s
  election_timeout: 3s
  commit_timeout: 50ms
  max_append_entries: 64
  snapshot_interval: 5m
  snapshot_threshold: 8192
  trailing_logs: 10240
`;
    const { config, warnings } = yaml(text, { BOOTSTRAP: "true", QUIDDITCH_TYPO: "1" });
    expect(config).toMatchObject({ nodeId: "master-0", raft: { electionTimeoutMs: 3000 } });
    const unknown = warnings.filter((warning) => warning.event === "config-key-unknown");
    expect(unknown.map((warning) => warning.origin)).toEqual(["QUIDDITCH_TYPO"]);
    expect(warnings.map((warning) => warning.origin)).toContain("BOOTSTRAP");
  });
});

describe("environment variable expansion", () => {
  const env = { A: "m1", PORT: "77", EMPTY: "", LIST: "a:1, b:2" };
  it.each([
    ["expands a variable", "node_id: ${A}", { nodeId: "m1" }],
    ["ignores the default if the variable is set", "node_id: ${A:-x}", { nodeId: "m1" }],
    ["uses the default if the variable is empty", "node_id: ${EMPTY:-x}", { nodeId: "x" }],
    ["uses the default if the variable is unset", "node_id: ${NONE-x}", { nodeId: "x" }],
    ["expands two variables in one value", "node_id: '${NONE:-x}-${A}'", { nodeId: "x-m1" }],
    ["expands a variable to a number", "raft_port: ${PORT}", { raftPort: 77 }],
    [
      "expands a variable to a list",
      "peers: ${LIST}",
      {
        peers: [
          { host: "a", port: 1 },
          { host: "b", port: 2 },
        ],
      },
    ],
    [
      "expands a variable inside a list item",
      "peers: ['${A}:5']",
      { peers: [{ host: "m1", port: 5 }] },
    ],
    ["reads an empty default as an empty list", "peers: ${NONE:-}", { peers: [] }],
    ["keeps a dollar sign without braces", "data_dir: /a$b", { dataDir: "/a$b" }],
  ])("%s", (_label, text, loaded) => {
    expect(yaml(text, env).config).toMatchObject(loaded);
  });

  it.each([
    ["an unset variable", "node_id: x-${NONE}", /^m\.yml:1: \$\{NONE\}: NONE is not set/],
    ["an unclosed brace", "node_id: '${'", /^m\.yml:1: \$\{ is not \$\{NAME\}/],
    [
      "a name that starts with a digit",
      "node_id: ${1A}",
      /is not \$\{NAME\} or \$\{NAME:-default\}/,
    ],
    ["the shell operator ':?'", "node_id: ${A:?gone}", /is not \$\{NAME\} or \$\{NAME:-default\}/],
    [
      "an empty variable as the node ID",
      "node_id: ${EMPTY}",
      /^m\.yml:1: node_id: "" is not a name/,
    ],
  ])("rejects %s: `%s`", (_label, text, message) => {
    expect(refusal(() => yaml(text, env))[0]).toMatch(message);
  });
});

describe("the error report for an invalid configuration", () => {
  it("lists all errors at once, each with its file line, flag or variable", () => {
    const text = "node_id: '*'\nraft_port: x\nraft:\n  election_timeout: 5\npeers: [a:1, 'b:']";
    const lines = refusal(() =>
      serve({ "m.yml": text }, ["--config=m.yml", "--grpc-port=0"], { DATA_DIR: "\0" }),
    );
    const places = lines.map((line) => line.split(": ").slice(0, 2).join(" "));
    expect(places.sort()).toEqual([
      "--grpc-port grpc_port",
      "DATA_DIR data_dir",
      "m.yml:1 node_id",
      "m.yml:2 raft_port",
      "m.yml:4 raft.election_timeout",
      "m.yml:5 peers",
    ]);
  });
});

describe("C-style comments", () => {
  it.each([
    [
      "with a comment between two keys",
      '{\n  "data_dir": "/a//b/*c*/",\n  // the name\n  "node_id": "m1"\n}',
    ],
    [
      "that starts and ends with a comment",
      '// first line: a "quote\n{"data_dir": "/a//b/*c*/", "node_id": "m1"} // last line',
    ],
    [
      "with CRLF line endings",
      '{"data_dir": "/a//b/*c*/", /* two\r\nlines */ "node_id": /**/ "m1" // name\r\n}',
    ],
    ["with a byte order mark", '\ufeff{"data_dir": "/a//b/*c*/",\n// the name\n"node_id": "m1"}'],
  ])("are skipped in a JSON file %s", (_label, text) => {
    const plain = yaml('{"data_dir": "/a//b/*c*/", "node_id": "m1"}');
    expect(yaml(text).config).toEqual(plain.config);
    expect(yaml(text).warnings).toEqual(plain.warnings);
  });

  it.each([
    ["line comment inside braces", '{\n  // the name\n  "node_id": "m1",\n}'],
    ["block comment inside braces", "{\n  /* the name */ node_id: m1 }"],
    ["block comment between top-level keys", "data_dir: /a\n/* the name */ node_id: m1"],
    ["line comment between top-level keys", "data_dir: /a\n// the name\nnode_id: m1"],
  ])("are rejected in a YAML file (%s)", (_label, text) => {
    expect(refusal(() => yaml(text)).join("\n")).toMatch(/m\.yml:2.*start comments with `#`/);
  });
});

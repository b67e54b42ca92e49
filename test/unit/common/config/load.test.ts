/**
 * Loading as a whole: every setting from every place it may come from, valid beside invalid, the
 * order of precedence, and messages that name the place. Files are a map; nothing touches a disk.
 */
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { loadConfig } from "../../../../src/common/config/load.js";
import type {
  ConfigWarning,
  HealthTarget,
  MasterConfig,
} from "../../../../src/common/config/model.js";

interface Given {
  readonly argv?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Text of `m.yml`, which is then passed by --config. */
  readonly yaml?: string;
  readonly files?: Readonly<Record<string, string>>;
}

function load(given: Given): ReturnType<typeof loadConfig> {
  const files: Readonly<Record<string, string>> = {
    ...given.files,
    ...(given.yaml === undefined ? {} : { "m.yml": given.yaml }),
  };
  const config = given.yaml === undefined ? [] : ["--config", "m.yml"];
  return loadConfig({
    argv: [...(given.argv ?? []), ...config],
    env: given.env ?? {},
    readFile: (path) => files[path],
    mayEnter: () => true,
    hostname: "host-a",
  });
}

function serve(given: Given): MasterConfig {
  const invocation = load(given);
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  return invocation.config;
}

function warnings(given: Given): readonly ConfigWarning[] {
  const invocation = load(given);
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  return invocation.warnings;
}

function health(given: Given): HealthTarget {
  const invocation = load(given);
  if (invocation.kind !== "health") throw new Error(`got ${invocation.kind}`);
  return invocation.target;
}

function failure(given: Given): { readonly exit: number; readonly message: string } {
  try {
    load(given);
  } catch (error) {
    if (error instanceof FatalError) return { exit: error.exit, message: error.message };
    throw error;
  }
  throw new Error("it was accepted");
}

/** The lines of a refusal for wrong values. */
function refusal(given: Given): readonly string[] {
  const { exit, message } = failure(given);
  expect(exit).toBe(exitCode.config);
  return message.split("\n");
}

describe("the default configuration", () => {
  it("has the documented values", () => {
    expect(serve({})).toEqual({
      nodeId: "host-a",
      clusterName: "quidditch-cluster",
      clusterUuid: undefined,
      bindAddr: "127.0.0.1",
      bindAddrExplicit: false,
      electionTimeoutExplicit: false,
      advertiseAddr: "127.0.0.1",
      raftPort: 9300,
      grpcPort: 9301,
      httpPort: 9400,
      httpWrites: false,
      httpCorsOrigins: [],
      coordinationUrl: undefined,
      dataDir: "/var/lib/quidditch/master",
      diskLowBytes: 268_435_456,
      peers: [],
      join: false,
      joinsAsSpare: false,
      fromKubernetes: false,
      logLevel: "info",
      controlPlaneMode: "raft",
      kubernetes: {},
      tls: { raft: { mode: "off" }, grpc: { mode: "off" }, http: { mode: "off" } },
      plainTextRoles: ["admin"],
      audit: {
        file: undefined,
        fileBytesMax: 64 * 1024 ** 2,
        filesCountMax: 10,
        isRequired: false,
      },
      raft: {
        heartbeatIntervalMs: 100,
        electionTimeoutMs: 1000,
        appendEntriesCountMax: 100,
        snapshotEntriesCount: 10_000,
        snapshotSizeBytes: 67_108_864,
        walSegmentSizeBytes: 67_108_864,
      },
    });
  });

  it("is frozen, including nested objects", () => {
    const config = serve({ yaml: "peers: [a:1]" });
    expect(Object.isFrozen(config)).toBe(true);
    expect(Object.isFrozen(config.raft)).toBe(true);
    expect(Object.isFrozen(config.peers)).toBe(true);
    expect(Object.isFrozen(config.peers[0])).toBe(true);
  });
});

type Reader = (config: MasterConfig) => unknown;

/** [setting, reads it, value as written, value as loaded, wrong value, what the message says] */
const table: readonly (readonly [string, Reader, string, unknown, string, string])[] = [
  ["node_id", (c) => c.nodeId, "m-1", "m-1", "../m", 'node_id: "../m" is not a name'],
  ["cluster_name", (c) => c.clusterName, "c1", "c1", "a b", 'cluster_name: "a b" is not a name'],
  ["cluster_uuid", (c) => c.clusterUuid, "u-1", "u-1", "-u", 'cluster_uuid: "-u" is not a name'],
  ["bind_addr", (c) => c.bindAddr, "10.0.0.1", "10.0.0.1", "10.0.0", "bind_addr: "],
  ["advertise_addr", (c) => c.advertiseAddr, "m1.lan", "m1.lan", "0.0.0.0", "not a wildcard"],
  ["raft_port", (c) => c.raftPort, "1", 1, "0", "a whole number from 1 to 65535"],
  ["grpc_port", (c) => c.grpcPort, "65535", 65_535, "65536", "a whole number from 1 to 65535"],
  ["http_port", (c) => c.httpPort, "80", 80, "http", "a whole number from 1 to 65535"],
  ["metrics_port", (c) => c.httpPort, "81", 81, "-81", "a whole number from 1 to 65535"],
  [
    "http_cors_origins",
    (c) => c.httpCorsOrigins,
    "https://A.example.org/ tauri://localhost",
    ["https://a.example.org", "tauri://localhost"],
    '"*"',
    'http_cors_origins: "*" is not an origin as',
  ],
  ["data_dir", (c) => c.dataDir, "/d", "/d", '""', 'data_dir: "" is not a path'],
  ["disk_low_bytes", (c) => c.diskLowBytes, "1GiB", 1_073_741_824, "1MiB", "a size from"],
  ["log_level", (c) => c.logLevel, "WARN", "warn", "trace", "one of debug, info, warn, error"],
  [
    "peers",
    (c) => c.peers,
    "b:2",
    [{ host: "b", port: 2 }],
    "b:0",
    'peers: "b:0" is not host:port',
  ],
  ["control_plane_mode", (c) => c.controlPlaneMode, "K8s", "kubernetes", "etcd", "one of raft, "],
  [
    "kubernetes_server",
    (c) => c.kubernetes.server,
    "https://h:1/",
    "https://h:1",
    "h:1",
    "https://",
  ],
  ["kubernetes_ca_file", (c) => c.kubernetes.caFile, "/ca", "/ca", '""', "not a path"],
  ["kubernetes_token_file", (c) => c.kubernetes.tokenFile, "/t", "/t", '""', "not a path"],
  [
    "kubernetes_namespace",
    (c) => c.kubernetes.namespace,
    "n-1",
    "n-1",
    "N_1",
    "a namespace: up to",
  ],
];

const raftTable: typeof table = [
  ["heartbeat_interval", (c) => c.raft.heartbeatIntervalMs, "50ms", 50, "50", "a duration from"],
  ["election_timeout", (c) => c.raft.electionTimeoutMs, "1m", 60_000, "2m", "a duration from"],
  ["max_append_entries", (c) => c.raft.appendEntriesCountMax, "64", 64, "0", "from 1 to 4096"],
  ["snapshot_threshold", (c) => c.raft.snapshotEntriesCount, "8192", 8192, "99", "from 100 to"],
  ["snapshot_size", (c) => c.raft.snapshotSizeBytes, "1GiB", 1_073_741_824, "1GBit", "a size from"],
  ["wal_segment_size", (c) => c.raft.walSegmentSizeBytes, "16 MiB", 16_777_216, "1", "a size from"],
];

describe.each(table)("the key %s", (...row) => {
  const [key, read, written, loaded, wrong, message] = row;
  it("is read from the configuration file", () => {
    expect(read(serve({ yaml: `# first\n${key}: ${written}` }))).toEqual(loaded);
  });
  it("is rejected with file name and line number if its value is invalid", () => {
    const [line, ...others] = refusal({ yaml: `# first\n${key}: ${wrong}` });
    expect(line).toMatch(/^m\.yml:2: /);
    expect(line).toContain(message);
    expect(others).toEqual([]);
  });
  it("is rejected if its value is a map", () => {
    expect(refusal({ yaml: `${key}: {a: 1}` })[0]).toMatch(/^m\.yml:1: .* (a map|this) is not /);
  });
  it("has its default if the value is empty", () => {
    expect(read(serve({ yaml: `${key}:` }))).toEqual(read(serve({})));
  });
  it("is read from its environment variable", () => {
    const variable = `QUIDDITCH_${key.toUpperCase()}`;
    expect(read(serve({ env: { [variable]: written } }))).toEqual(loaded);
    const doubted = warnings({ env: { [variable]: written } });
    expect(doubted.filter((warning) => warning.event !== "config-doubtful")).toEqual([]);
    const wrongText = wrong === '""' ? "\0" : wrong;
    expect(refusal({ env: { [variable]: wrongText } })[0]).toMatch(`${variable}: `);
  });
});

describe.each(raftTable)("the key raft.%s", (...row) => {
  const [key, read, written, loaded, wrong, message] = row;
  it("is read from the configuration file", () => {
    expect(read(serve({ yaml: `raft:\n  ${key}: ${written}` }))).toBe(loaded);
  });
  it("is rejected with file name and line number if its value is invalid", () => {
    const [line] = refusal({ yaml: `raft:\n  ${key}: ${wrong}` });
    expect(line).toMatch(/^m\.yml:2: raft\./);
    expect(line).toContain(message);
  });
  it("is read from its environment variable", () => {
    const variable = `QUIDDITCH_RAFT_${key.toUpperCase()}`;
    expect(read(serve({ env: { [variable]: written } }))).toBe(loaded);
    expect(refusal({ env: { [variable]: wrong } })[0]).toMatch(`${variable}: `);
  });
});

describe("the setting log_format", () => {
  it.each([
    ["json in the file", { yaml: "log_format: json" }],
    ["an empty value", { yaml: "log_format:" }],
    ["json in the environment variable", { env: { QUIDDITCH_LOG_FORMAT: "json" } }],
  ])("accepts %s without a warning", (_label, given) => {
    expect(warnings(given)).toEqual(warnings({}));
  });

  it.each([
    [
      "the value 'text' in the file",
      { yaml: "# first\nlog_format: text" },
      /^m\.yml:2: .*no other format exists/,
    ],
    ["a map as its value", { yaml: "log_format: {a: 1}" }, /^m\.yml:1: .* (a map|this) is not /],
    [
      "the value 'text' in the environment variable",
      { env: { QUIDDITCH_LOG_FORMAT: "text" } },
      /^QUIDDITCH_LOG_FORMAT: .*no other format exists/,
    ],
  ])("rejects %s", (_label, given, message) => {
    expect(refusal(given)).toEqual([expect.stringMatching(message)]);
  });
});

describe("the setting http_writes", () => {
  it("is read as a boolean from the file, an environment variable or a flag", () => {
    expect(serve({ yaml: "http_writes: yes" }).httpWrites).toBe(true);
    expect(serve({ env: { QUIDDITCH_HTTP_WRITES: "true" } }).httpWrites).toBe(true);
    expect(serve({ argv: ["--http-writes"] }).httpWrites).toBe(true);
    expect(serve({ yaml: "http_writes: yes", argv: ["--http-writes=no"] }).httpWrites).toBe(false);
    expect(refusal({ yaml: "http_writes: some" })[0]).toContain("true or false");
  });
});

describe("the setting http.coordination_url", () => {
  it("is read as a full URL from the file, an environment variable or a flag", () => {
    const url = "https://search.example.org:9200";
    expect(serve({ yaml: `http:\n  coordination_url: ${url}/` }).coordinationUrl).toBe(url);
    expect(serve({ env: { QUIDDITCH_HTTP_COORDINATION_URL: url } }).coordinationUrl).toBe(url);
    expect(serve({ argv: ["--http-coordination-url", url] }).coordinationUrl).toBe(url);
    expect(refusal({ yaml: "http.coordination_url: search:9200" })[0]).toContain(
      'http.coordination_url: "search:9200" is not the address of a server',
    );
  });
});

describe("the command line", () => {
  it.each(table.filter(([key]) => !/_uuid|metrics|kubernetes|low_bytes/.test(key)))(
    "the flag for the key %s accepts only valid values",
    (...[key, read, written, loaded, wrong]) => {
      const flag = `--${key.replaceAll("_", "-")}`;
      expect(read(serve({ argv: [flag, written] }))).toEqual(loaded);
      expect(read(serve({ argv: [`${flag}=${written}`] }))).toEqual(loaded);
      const wrongText = wrong === '""' ? "" : wrong;
      expect(refusal({ argv: [`${flag}=${wrongText}`] })[0]).toMatch(`${flag}: ${key}: `);
    },
  );

  it.each([
    ["an unknown flag", ["--no-such"], "there is no flag --no-such"],
    ["an unknown short flag", ["-x"], '"-x" is neither a command nor a flag'],
    ["an unknown command", ["serve"], '"serve" is neither a command nor a flag'],
    ["a missing value after the last flag", ["--node-id"], "--node-id needs a value"],
    ["a flag in place of a value", ["--node-id", "--raft-port", "1"], "--node-id needs a value"],
    ["a repeated flag", ["--node-id", "a", "--node-id", "b"], "--node-id is given twice"],
    ["--timeout without the health command", ["--timeout", "1s"], "there is no flag --timeout"],
    [
      "--data-dir with the health command",
      ["health", "--data-dir", "/d"],
      "there is no flag --data-dir",
    ],
  ])("%s is a usage error", (_label, argv, message) => {
    const failed = failure({ argv });
    expect(failed.exit).toBe(exitCode.usage);
    expect(failed.message).toContain(message);
    expect(failed.message).toMatch(/^.*; see 'quidditch-master --help'$/);
  });

  it("--join requires a valid value and at least one peer", () => {
    const peers = ["--peers", "10.0.0.1:1"];
    expect(serve({ argv: ["--join", ...peers] }).join).toBe(true);
    expect(serve({ argv: [...peers, "--join"] }).join).toBe(true);
    expect(serve({ argv: [...peers, "--join=false"] }).join).toBe(false);
    expect(serve({ yaml: "cluster:\n  join: true\npeers: [a:1]" }).join).toBe(true);
    expect(serve({ env: { QUIDDITCH_JOIN: "true", QUIDDITCH_PEERS: "a:1" } }).join).toBe(true);
    expect(refusal({ argv: ["--join=perhaps", ...peers] })[0]).toContain("true, false or spare");
    expect(refusal({ argv: ["--join=spare", ...peers] })).toEqual([
      "--join: cluster.join: a spare adds itself to the cluster, which requires " +
        "tls.raft.mode: required. Without TLS, set cluster.join: true, and run " +
        "`quidditch-admin member add ADDRESS --spare`",
    ]);
    expect(refusal({ argv: ["--join"] })).toEqual([
      "--join: cluster.join: to join a cluster, peers must contain at least one of its members",
    ]);
    expect(warnings({ argv: ["--join", "--peers", "127.0.0.1:1,127.0.0.1:2"] })).toEqual([]);
  });

  it("--help and --version take precedence over all other arguments", () => {
    expect(load({ argv: ["--help", "--no-such"] })).toMatchObject({ kind: "help" });
    expect(load({ argv: ["health", "-h"] })).toMatchObject({ kind: "help" });
    expect(load({ argv: ["--config", "none.yml", "--version"] })).toEqual({ kind: "version" });
  });
});

describe("the configuration loader", () => {
  const yaml = "node_id: file\ngrpc_port: 1000";
  it("prefers a flag, then QUIDDITCH_NODE_ID, then NODE_ID, then the file", () => {
    const plain = { NODE_ID: "plain" };
    const prefixed = { ...plain, QUIDDITCH_NODE_ID: "prefixed" };
    expect(serve({ yaml }).nodeId).toBe("file");
    expect(serve({ yaml, env: plain }).nodeId).toBe("plain");
    expect(serve({ yaml, env: prefixed }).nodeId).toBe("prefixed");
    expect(serve({ yaml, env: prefixed, argv: ["--node-id", "flag"] }).nodeId).toBe("flag");
  });
  it("ignores Kubernetes Service variables such as QUIDDITCH_GRPC_PORT=tcp://host:port", () => {
    const links = {
      QUIDDITCH_GRPC_SERVICE_HOST: "10.0.0.1",
      QUIDDITCH_GRPC_SERVICE_PORT: "9301",
      QUIDDITCH_GRPC_SERVICE_PORT_API: "9301",
      QUIDDITCH_GRPC_PORT: "tcp://10.0.0.1:9301",
      QUIDDITCH_GRPC_PORT_9301_TCP: "tcp://10.0.0.1:9301",
      QUIDDITCH_GRPC_PORT_9301_TCP_ADDR: "10.0.0.1",
    };
    expect(serve({ env: links }).grpcPort).toBe(9301);
    expect(warnings({ env: links })).toEqual([]);
    expect(serve({ env: { ...links, QUIDDITCH_GRPC_PORT: "5" } }).grpcPort).toBe(5);
    expect(refusal({ env: { QUIDDITCH_GRPC_PORT: "tcp://10.0.0.1:9301" } })).toHaveLength(1);
  });
  it("treats an empty environment variable as unset", () => {
    expect(serve({ yaml, env: { NODE_ID: "", QUIDDITCH_NODE_ID: "" } }).nodeId).toBe("file");
  });
  it("lets a flag override an invalid environment variable, but not an invalid file value", () => {
    expect(serve({ env: { LOG_LEVEL: "trace" }, argv: ["--log-level", "warn"] }).logLevel).toBe(
      "warn",
    );
    const overridden = { yaml: "log_level: trace", argv: ["--log-level", "warn"] };
    expect(refusal(overridden)[0]).toMatch(/^m\.yml:1: log_level/);
  });
  it("accepts environment variables without the QUIDDITCH_ prefix, such as NODE_ID", () => {
    const config = serve({
      env: {
        NODE_ID: "m2",
        RAFT_PEERS: "m1:9300,m2:9300,m3:9300",
        CLUSTER_NAME: "c",
        CLUSTER_UUID: "u",
        LOG_LEVEL: "debug",
        CONTROL_PLANE_MODE: "raft",
        RAFT_PORT: "1",
        GRPC_PORT: "2",
        DATA_DIR: "/data",
        BIND_ADDR: "0.0.0.0",
      },
    });
    expect(config).toMatchObject({ nodeId: "m2", clusterName: "c", clusterUuid: "u" });
    expect(config).toMatchObject({ logLevel: "debug", raftPort: 1, grpcPort: 2 });
    expect(config).toMatchObject({ dataDir: "/data", bindAddr: "0.0.0.0" });
    expect(config.peers.map((peer) => peer.host)).toEqual(["m1", "m2", "m3"]);
  });
});

describe("address validation", () => {
  it("uses bind_addr as the default advertise_addr, unless it is a wildcard address", () => {
    expect(serve({ yaml: "bind_addr: 10.0.0.7" }).advertiseAddr).toBe("10.0.0.7");
    expect(serve({ yaml: "bind_addr: 0.0.0.0" }).advertiseAddr).toBeUndefined();
    expect(serve({ yaml: 'bind_addr: "[::]"' })).toMatchObject({
      bindAddr: "::",
      bindAddrExplicit: true,
      advertiseAddr: undefined,
    });
    const both = serve({ yaml: "bind_addr: 0.0.0.0\nadvertise_addr: m1.example.org" });
    expect(both.advertiseAddr).toBe("m1.example.org");
  });

  it.each([
    ["a:1,b:2", ["a:1", "b:2"]],
    ["a:1 b:2", ["a:1", "b:2"]],
    ["a:1; b:2", ["a:1", "b:2"]],
    ["a:1,\n  b:2 ,", ["a:1", "b:2"]],
    ["a", ["a:9300"]],
    ["10.0.0.1:1", ["10.0.0.1:1"]],
    ["[::1]:1,[fe80::2]", ["::1:1", "fe80::2:9300"]],
    ["fe80::2", ["fe80::2:9300"]],
    ["", []],
  ])("accepts the peer list %j", (text, shown) => {
    const peers = serve({ argv: [`--peers=${text}`] }).peers;
    expect(peers.map(({ host, port }) => `${host}:${port}`)).toEqual(shown);
  });

  it.each(["a:", "a:x", "a:65536", ":1", "[::1:1", "[a]:1", "a_b!:1", "http://a:1", "0.0.0.0:1"])(
    "rejects the invalid peer address %j",
    (text) => {
      expect(refusal({ argv: ["--peers", text] })[0]).toMatch("--peers: peers: ");
    },
  );

  it("uses this member's raft_port for a peer that has no port", () => {
    expect(serve({ argv: ["--peers", "a", "--raft-port", "7"] }).peers[0]?.port).toBe(7);
  });

  it("reports the line number of an invalid or duplicate peer", () => {
    expect(refusal({ yaml: "peers:\n  - a:1\n  - b:x\n  - a:1" })).toEqual([
      expect.stringMatching(/^m\.yml:3: peers: "b:x" is not host:port/),
      "m.yml:4: peers: a:1 is listed twice",
    ]);
  });

  it("rejects a duplicate peer even if it is spelled differently", () => {
    for (const [one, again] of [
      ["host-a:1", "HOST-A.:1"],
      ["10.0.0.1:1", "[::ffff:10.0.0.1]:1"],
    ]) {
      expect(refusal({ argv: [`--peers=${String(one)}, ${String(again)}`] })).toEqual([
        `--peers: peers: ${String(again)} is listed twice`,
      ]);
    }
    expect(serve({ yaml: 'peers: [" a:1 ", "b:1"]' }).peers[0]?.host).toBe("a");
  });

  it("rejects more than 9 peers, and warns about an even number", () => {
    const many = Array.from({ length: 10 }, (_, i) => `m${i}:1`).join(",");
    expect(refusal({ argv: ["--peers", many] })[0]).toContain(
      "10 peers are listed, but the maximum is 9",
    );
    expect(warnings({ argv: ["--peers", "127.0.0.1:1,127.0.0.1:2"] })).toMatchObject([
      { event: "config-doubtful", origin: "--peers" },
    ]);
    expect(warnings({ argv: ["--peers", "[::1]:1,localhost:1,127.0.0.1:2"] })).toEqual([]);
  });

  it("warns if peers are remote and bind_addr is not set", () => {
    const argv = ["--peers", "127.0.0.1:1,m2:1,m3:1"];
    expect(warnings({ argv }).map((warning) => warning.text)).toEqual([
      "peers: this member only listens on 127.0.0.1, so m2:1 cannot reach it. Set bind_addr",
    ]);
    const told = warnings({ argv: [...argv, "--bind-addr", "10.0.0.1"] });
    expect(told.filter(({ text }) => text.startsWith("peers"))).toEqual([]);
  });

  it("warns if bind_addr is not a loopback address and TLS is off", () => {
    for (const address of ["0.0.0.0", "10.0.0.1", "fd00::7"]) {
      const told = warnings({ argv: ["--bind-addr", address] });
      expect(told, address).toMatchObject([{ event: "config-doubtful", origin: "--bind-addr" }]);
      expect(told[0]?.text).toMatch(
        /^bind_addr: without TLS, every caller on the network has admin rights/,
      );
    }
    const loopback = ["127.0.0.1", "::1", "localhost"].map((address) =>
      warnings({ argv: ["--bind-addr", address] }),
    );
    expect(loopback).toEqual([[], [], []]);
    expect(warnings({ yaml: `bind_addr: 10.0.0.1\n${secured("optional")}` })).toEqual([]);
  });
});

/** TLS as a file has it. */
function secured(mode: string): string {
  return `tls: {mode: ${mode}, ca_file: /a, cert_file: /b, key_file: /c}\n`;
}

describe("the list of roles for plaintext clients", () => {
  it.each([
    ["defaults to 'coordination' and 'node'", "optional", "", ["coordination", "node"]],
    ["defaults to 'reader'", "required", "", ["reader"]],
    ["accepts a list of roles", "optional", "security: {plain_text_roles: [reader]}", ["reader"]],
    ["accepts an empty list", "optional", "security: {plain_text_roles: []}", []],
    ["reads 'none' as no roles", "required", "security: {plain_text_roles: none}", []],
    [
      "accepts comma-separated roles",
      "optional",
      "security: {plain_text_roles: 'node, reader'}",
      ["node", "reader"],
    ],
  ])("%s (TLS mode: %s)", (_label, mode, text, roles) => {
    expect(serve({ yaml: `${secured(mode)}${text}` }).plainTextRoles).toEqual(roles);
  });

  it("can be set by an environment variable or a flag", () => {
    const yaml = secured("optional");
    const env = { QUIDDITCH_SECURITY_PLAIN_TEXT_ROLES: "reader" };
    expect(serve({ yaml, env }).plainTextRoles).toEqual(["reader"]);
    const argv = ["--plain-text-roles", "metrics"];
    expect(serve({ yaml, env, argv }).plainTextRoles).toEqual(["metrics"]);
  });

  it("is rejected if TLS is off or one of the roles is 'admin'", () => {
    const text = "security: {plain_text_roles: [reader]}";
    expect(refusal({ yaml: text })).toEqual([
      expect.stringContaining("needs TLS, which masters use to authenticate each other"),
    ]);
    const admin = "security: {plain_text_roles: [admin]}";
    expect(refusal({ yaml: `${secured("optional")}${admin}` })).toEqual([
      expect.stringContaining("is not one of operator, coordination, node, reader, metrics, none"),
    ]);
  });
});

describe("validation across settings", () => {
  it("rejects two listeners on the same port, even if one port is a default", () => {
    const lines = refusal({ argv: ["--raft-port", "9301"] });
    expect(lines).toEqual([
      "default: grpc_port: 9301 is already used for raft_port (--raft-port). Each needs a different port",
    ]);
    expect(serve({ argv: ["--raft-port", "9301", "--grpc-port", "9302"] }).grpcPort).toBe(9302);
  });
  it("refuses a free-space threshold (disk_low_bytes) smaller than two WAL segments", () => {
    const yaml = "raft:\n  wal_segment_size: 256MiB\n";
    expect(serve({ yaml }).diskLowBytes).toBe(512 * 1024 ** 2);
    expect(refusal({ yaml: `${yaml}disk_low_bytes: 511MiB` })).toEqual([
      expect.stringMatching(/^m\.yml:3: disk_low_bytes: 535822336 is less than 2 segments/),
    ]);
    expect(serve({ yaml: `${yaml}disk_low_bytes: 512MiB` }).diskLowBytes).toBe(512 * 1024 ** 2);
    expect(refusal({ yaml: "disk_low_bytes: 1" })).toHaveLength(1);
  });

  it("keeps an election timeout fixed if it is set, even to the default", () => {
    expect(serve({ yaml: "raft.election_timeout: 1s" }).electionTimeoutExplicit).toBe(true);
    expect(serve({ yaml: "raft.heartbeat_interval: 50ms" }).electionTimeoutExplicit).toBe(false);
  });

  it("refuses an election timeout shorter than three heartbeat intervals", () => {
    const yaml = "raft:\n  heartbeat_interval: 100ms\n  election_timeout: ";
    expect(refusal({ yaml: `${yaml}299ms` })[0]).toMatch(
      /^m\.yml:3: raft\.election_timeout: 299ms/,
    );
    expect(serve({ yaml: `${yaml}300ms` }).raft.electionTimeoutMs).toBe(300);
    // An invalid value gives one error. The default that replaces it causes no second one.
    const wrong = "raft:\n  heartbeat_interval: 1s\n  election_timeout: 5";
    expect(refusal({ yaml: wrong })).toHaveLength(1);
  });
  it("refuses different values for http_port and its alias metrics_port", () => {
    const yaml = "http_port: 1\nmetrics_port: ";
    expect(refusal({ yaml: `${yaml}2` })[0]).toMatch(/^m\.yml:2: http_port and metrics_port are/);
    expect(serve({ yaml: `${yaml}1` }).httpPort).toBe(1);
  });
});

describe("the command `quidditch-master health`", () => {
  it("queries the configured HTTP port on the local host by default", () => {
    expect(health({ argv: ["health"] })).toEqual({
      http: { host: "127.0.0.1", port: 9400 },
      timeoutMs: 3000,
    });
    const yaml = "bind_addr: 0.0.0.0\nhttp_port: 2";
    expect(health({ argv: ["health"], yaml }).http).toEqual({ host: "127.0.0.1", port: 2 });
    expect(health({ argv: ["health", "--bind-addr", "10.0.0.1"] }).http.host).toBe("10.0.0.1");
  });
  it("takes the master's HTTP address and the timeout from its flags", () => {
    const argv = ["health", "--http-addr=[::1]", "--timeout", "500ms"];
    expect(health({ argv })).toEqual({
      http: { host: "::1", port: 9400 },
      timeoutMs: 500,
    });
  });
  it("reports all invalid flag values at once", () => {
    const argv = ["health", "--http-addr", "m1:x", "--timeout", "3"];
    expect(refusal({ argv })).toEqual([
      expect.stringMatching(/^--http-addr: "m1:x" is not host:port/),
      expect.stringMatching(/^--timeout: "3" is not a duration/),
    ]);
  });
});

it.each([
  ["flag --grpc-server", { argv: ["--grpc-server", "grpc-js"] }, "--grpc-server"],
  [
    "variable QUIDDITCH_GRPC_SERVER",
    { env: { QUIDDITCH_GRPC_SERVER: "grpc-js" } },
    "QUIDDITCH_GRPC_SERVER",
  ],
])("the obsolete %s is ignored with a warning", (_label, given, origin) => {
  expect(warnings(given)).toMatchObject([{ event: "config-key-without-effect", origin }]);
});

/**
 * `config check`, mistyped keys, and reading the configuration of a running daemon again. Files are
 * a map; nothing touches a disk.
 */
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { loadConfig } from "../../../../src/common/config/load.js";
import type { Invocation } from "../../../../src/common/config/model.js";
import { nearestKey } from "../../../../src/common/base/edit-distance.js";
import { RunningConfig } from "../../../../src/common/config/running.js";

type Env = Readonly<Record<string, string>>;
type Checked = Extract<Invocation, { kind: "check" }>;

function load(argv: readonly string[], yaml: string, env: Env = {}): Invocation {
  const files: Readonly<Record<string, string>> = { "m.yml": yaml };
  const sources = { env, readFile: (path: string) => files[path], mayEnter: () => true };
  return loadConfig({ ...sources, argv: [...argv, "--config=m.yml"], hostname: "host-a" });
}

function check(yaml: string, env: Env = {}, flags: readonly string[] = []): Checked {
  const invocation = load(["config", "check", ...flags], yaml, env);
  if (invocation.kind !== "check") throw new Error(`got ${invocation.kind}`);
  return invocation;
}

describe("the command `config check`", () => {
  const yaml = "log_level: warn\nraft:\n  snapshot_size: 32MB\npeers: [a:1, b:2, c:3]";

  it("lists each value with its source: default, file, variable or flag", () => {
    const { settings, mistakes } = check(yaml, { GRPC_PORT: "5" }, ["--http-port", "6"]);
    expect(mistakes).toEqual([]);
    expect(settings).toEqual(
      expect.arrayContaining([
        { key: "node_id", value: "host-a", origin: "default" },
        { key: "log_level", value: "warn", origin: "m.yml:1" },
        { key: "raft.snapshot_size", value: "32MiB", origin: "m.yml:3" },
        { key: "raft.heartbeat_interval", value: "100ms", origin: "default" },
        { key: "peers", value: '["a:1", "b:2", "c:3"]', origin: "m.yml:4" },
        { key: "grpc_port", value: "5", origin: "GRPC_PORT" },
        { key: "http_port", value: "6", origin: "--http-port" },
      ]),
    );
  });

  it.each([
    ["this master's gRPC port", "[127.0.0.1:9301, b:9300, c:9300]", "127.0.0.1:9301 (grpc_port)"],
    ["only gRPC ports", "[a:9301, b:9301]", "a:9301 (grpc_port), b:9301 (grpc_port)"],
    ["an HTTP port", "[a:9300, b:9400]", "b:9400 (http_port)"],
  ])("fails if `peers` lists %s instead of Raft ports", (_name, peers, named) => {
    const text = `peers: ${named} cannot be a peer; list the Raft port of each master, here 9300 (raft_port)`;
    const ports = "raft_port: 9300\ngrpc_port: 9301\nhttp_port: 9400\n";
    expect(check(`${ports}peers: ${peers}`).mistakes).toEqual([`m.yml:4: ${text}`]);
    expect(load([], `${ports}peers: ${peers}`)).toMatchObject({
      kind: "serve",
      warnings: expect.arrayContaining([
        { event: "config-doubtful", origin: "m.yml:4", text },
      ]) as unknown,
    });
  });

  it("prints values that give the same configuration when read as a file", () => {
    const { settings } = check(yaml, {}, ["--bind-addr", "::"]);
    const again = settings.map(({ key, value }) => `${key}: ${value}`).join("\n");
    const values = check(again).settings.map(({ key, value }) => ({ key, value }));
    expect(values).toEqual(settings.map(({ key, value }) => ({ key, value })));
  });

  it("reports all errors at once, even after an unset environment variable", () => {
    const wrong = "node_id: ${NONE}\nraft_port: x\nraft: {snapshot_size: 1}\ngrpc_port: 9400";
    const { mistakes, settings } = check(wrong, { LOG_LEVEL: "loud" });
    const places = mistakes.map((mistake) => mistake.split(": ").slice(0, 2).join(" "));
    expect(places.sort()).toEqual([
      "LOG_LEVEL log_level",
      "default http_port",
      "m.yml:1 ${NONE}",
      "m.yml:2 raft_port",
      "m.yml:3 raft.snapshot_size",
    ]);
    expect(settings.map(({ key }) => key)).not.toContain("raft_port");
  });

  it.each([
    ["no subcommand", ["config"], "the command after 'config' must be check"],
    ["a misspelled subcommand", ["config", "chek"], "the command after 'config' must be check"],
  ])(
    "is suggested in a usage error if the user types `config` with %s",
    (_label, argv, message) => {
      const failed = (): unknown => load(argv, "");
      expect(failed).toThrow(message);
      expect(failed).toThrow(expect.objectContaining({ exit: exitCode.usage }));
    },
  );
});

describe("the audit log", () => {
  it("needs audit.file if audit.required is true", () => {
    expect(check("audit: {required: true}").mistakes).toEqual([
      "m.yml:1: audit.required: audit.file is missing",
    ]);
    const { config, mistakes } = check("audit: {required: true, file: /a, file_bytes: 1MB}");
    expect(mistakes).toEqual([]);
    expect(config.audit).toMatchObject({ file: "/a", fileBytesMax: 1024 ** 2, isRequired: true });
  });
});

describe("the TLS configuration", () => {
  const files = "ca_file: a, cert_file: b, key_file: c";

  it("lets each listener override the global TLS mode and certificate files", () => {
    const config = (yaml: string, env: Env = {}): unknown => {
      const loaded = load([], yaml, env);
      return loaded.kind === "serve" ? loaded.config.tls : loaded;
    };
    expect(config("")).toMatchObject({ raft: { mode: "off" }, http: { mode: "off" } });
    const yaml = `tls: {mode: required, ${files}, grpc: {mode: optional}, http: {cert_file: d}}`;
    expect(config(yaml, { QUIDDITCH_TLS_HTTP_KEY_FILE: "e" })).toMatchObject({
      raft: { mode: "required", caFile: "a", certFile: "b", keyFile: "c", revokedFile: undefined },
      grpc: { mode: "optional", caFile: "a", certFile: "b", keyFile: "c", revokedFile: undefined },
      http: { mode: "required", caFile: "a", certFile: "d", keyFile: "e", revokedFile: undefined },
    });
    // The error for a bad file names the key that refers to it.
    expect(config(yaml, { QUIDDITCH_TLS_HTTP_KEY_FILE: "e" })).toMatchObject({
      grpc: { keys: { ca: "tls.ca_file", cert: "tls.cert_file", key: "tls.key_file" } },
      http: { keys: { ca: "tls.ca_file", cert: "tls.http.cert_file", key: "tls.http.key_file" } },
    });
  });

  it("is checked for a missing key_file, an invalid mode and unused certificates", () => {
    expect(check("tls:\n  mode: optional\n  ca_file: a\n  cert_file: b").mistakes).toEqual([
      'm.yml:2: tls.key_file is missing, but is needed because tls.raft.mode is "optional"',
    ]);
    expect(check("tls: {grpc: {mode: on}}").mistakes).toEqual([
      expect.stringContaining("is not one of off, optional, required"),
    ]);
    expect(check(`tls: {${files}}`).warnings.map(({ text }) => text)).toEqual([
      expect.stringContaining("the certificate is not used"),
    ]);
  });

  it("needs a restart, not just a reload, if a TLS mode is changed or removed", () => {
    let yaml = `tls: {mode: required, ${files}, grpc: {mode: optional}}`;
    const started = load([], yaml);
    if (started.kind !== "serve") throw new Error(`got ${started.kind}`);
    const running = new RunningConfig(started, () => load([], yaml));
    yaml = `tls: {mode: optional, ${files}}`;
    expect(running.reload().needRestart).toEqual(["tls.mode", "tls.grpc.mode"]);
  });
});

describe("an unknown configuration key", () => {
  it("causes a warning that suggests the nearest known key", () => {
    expect(check("peer: [a:1]").warnings).toEqual([
      {
        event: "config-key-unknown",
        origin: "m.yml:1",
        text: "peer is not a known key and is ignored; did you mean peers?",
      },
    ]);
  });

  it("gets a 'did you mean' suggestion even in an environment variable or a flag", () => {
    const [warning] = check("", { QUIDDITCH_PEER: "a:1" }).warnings;
    expect(warning).toMatchObject({ origin: "QUIDDITCH_PEER" });
    expect(warning?.text).toContain("did you mean QUIDDITCH_PEERS?");
    expect(() => check("", {}, ["--peer=a:1"])).toThrow("no flag --peer; did you mean --peers?");
  });

  const known = ["peers", "grpc_port", "raft_port", "raft.election_timeout", "cluster.join"];
  it.each([
    ["gets the suggestion grpc_port", "grpc-port", "grpc_port"],
    ["gets the suggestion grpc_port", "grcp_port", "grpc_port"],
    ["gets the suggestion raft.election_timeout", "election_timeout", "raft.election_timeout"],
    ["gets the suggestion raft.election_timeout", "raft.electon_timeout", "raft.election_timeout"],
    ["gets no suggestion if no known key is similar", "raft.speed", undefined],
    ["gets no suggestion if no known key is similar", "colour", undefined],
  ])("%s (unknown key: %j)", (_label, written, meant) => {
    expect(nearestKey(written, known)).toBe(meant);
  });
});

describe("configuration reload", () => {
  function running(first: string): { config: RunningConfig; save: (yaml: string) => void } {
    let text = first;
    const read = (): Invocation => load([], text);
    const started = read();
    if (started.kind !== "serve") throw new Error(`got ${started.kind}`);
    return {
      config: new RunningConfig(started, read),
      save: (yaml) => {
        text = yaml;
      },
    };
  }

  it("applies only the changed settings that need no restart", () => {
    const { config, save } = running("log_level: info\nnode_id: a");
    save("log_level: debug\nnode_id: b\ndisk_low_bytes: 1GB\nraft: {snapshot_threshold: 500}");
    expect(config.reload()).toEqual({
      changed: ["disk_low_bytes: 1GiB", "log_level: debug", "raft.snapshot_threshold: 500"],
      needRestart: ["node_id"],
      warnings: [],
    });
    expect(config.config).toMatchObject({ nodeId: "a", logLevel: "debug" });
    expect(config.config).toMatchObject({ diskLowBytes: 1024 ** 3 });
    expect(config.config.raft).toMatchObject({ snapshotEntriesCount: 500 });
    expect(config.reload()).toEqual({ changed: [], needRestart: ["node_id"], warnings: [] });
    save("log_level: info\nnode_id: a");
    expect(config.reload()).toMatchObject({ needRestart: [] });
    expect(config.config.diskLowBytes).toBe(256 * 1024 ** 2);
  });

  it("neither repeats earlier warnings nor applies an invalid file", () => {
    const { config, save } = running("log_level: info\nspeed: 1");
    save("log_level: info\nspeed: 1\npeer: a");
    expect(config.reload().warnings.map(({ origin }) => origin)).toEqual(["m.yml:3"]);
    save("log_level: loud");
    expect(() => config.reload()).toThrow(FatalError);
    expect(config.config.logLevel).toBe("info");
  });
});

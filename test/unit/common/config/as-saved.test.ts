/**
 * The shipped configuration file and a filled one, saved again as editors, Windows and people do.
 * Each is read like the clean one, or refused with a line that names the cause and the place.
 */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { loadConfig } from "../../../../src/common/config/load.js";
import type { Invocation } from "../../../../src/common/config/model.js";
import { decodeText } from "../../../../src/common/config/values.js";

/** With its lines taken as they are. */
const shipped = readFileSync(new URL("../../../../config/master.yml", import.meta.url), "utf8")
  .replace(/^#(?=\w)/gm, "")
  .replace("tls.mode: off", "tls.mode: required");
const filled = `# München
node_id: "m-1"
bind_addr: 10.0.0.1
peers:
  - m1.example.org:9300
  - m2.example.org:9300 # the second one
  - 'm3.example.org:9300'
data_dir: /srv/q
log_level: warn
raft:
  heartbeat_interval: 50ms
  election_timeout: 2s
  snapshot_size: 32MiB
`;

type Served = Extract<Invocation, { kind: "serve" }>;

function load(saved: Uint8Array | string, env: Readonly<Record<string, string>> = {}): Served {
  const bytes = typeof saved === "string" ? Buffer.from(saved) : saved;
  const invocation = loadConfig({
    argv: ["--config", "m.yml"],
    env,
    hostname: "host-a",
    readFile: () => decodeText(bytes),
    mayEnter: () => true,
  });
  if (invocation.kind !== "serve") throw new Error(`got ${invocation.kind}`);
  return invocation;
}

function refusal(saved: Uint8Array | string, env?: Readonly<Record<string, string>>): string {
  try {
    load(saved, env);
  } catch (error) {
    if (!(error instanceof FatalError)) throw error;
    expect(error.exit).toBe(exitCode.config);
    return error.message;
  }
  throw new Error("it was accepted");
}

function utf16be(text: string): Buffer {
  return Buffer.from(text, "utf16le").swap16();
}

const bom = "\ufeff";
const saves: readonly (readonly [string, (text: string) => Uint8Array | string])[] = [
  ["a UTF-8 byte order mark", (text) => bom + text],
  ["UTF-16LE and a byte order mark", (text) => Buffer.from(bom + text, "utf16le")],
  ["UTF-16LE and no byte order mark", (text) => Buffer.from(text, "utf16le")],
  ["UTF-16BE and a byte order mark", (text) => utf16be(bom + text)],
  ["UTF-16BE and no byte order mark", (text) => utf16be(text)],
  ["Latin-1 encoding", (text) => Buffer.from(text, "latin1")],
  ["CRLF line endings", (text) => text.replaceAll("\n", "\r\n")],
  ["CR line endings", (text) => text.replaceAll("\n", "\r")],
  ["no final newline", (text) => text.trimEnd()],
  ["spaces at the ends of lines", (text) => text.replaceAll("\n", "  \n")],
  ["tabs at the ends of lines", (text) => text.replaceAll("\n", "\t\n")],
  ["non-breaking spaces after colons", (text) => text.replace(/: (?=\S)/g, ":\u00a0")],
  ["non-breaking spaces as indentation", (text) => text.replace(/^ {2}/gm, "\u00a0\u00a0")],
  ["non-breaking spaces at the ends of lines", (text) => text.replaceAll("\n", "\u00a0\n")],
  ["zero-width spaces in front of keys", (text) => text.replace(/^(?=\w)/gm, "\u200b")],
  ["typographic quotes", (text) => text.replace(/"(.*?)"/g, "“$1”").replace(/'(.*?)'/g, "‘$1’")],
  ["keys in upper case", (text) => text.replace(/^ *\w+:/gm, (key) => key.toUpperCase())],
];

describe.each([
  ["the shipped master.yml", shipped],
  ["a master.yml with custom settings", filled],
])("%s", (_name, text) => {
  it.each(saves)("keeps its meaning if an editor saves it with %s", (...[, save]) => {
    const { config, warnings } = load(save(text));
    expect(config).toEqual(load(text).config);
    expect(warnings).toEqual(load(text).warnings);
  });
});

describe("a malformed configuration file", () => {
  it.each([
    [
      "a Latin-1 character in a value",
      Buffer.from("node_id: a\ndata_dir: /srv/München", "latin1"),
      /^m\.yml:2: .*not UTF-8 text/,
    ],
    [
      "a tab as indentation",
      "raft:\n\theartbeat_interval: 50ms",
      /^m\.yml:2: not valid YAML: Tabs are not allowed/,
    ],
    [
      "no space after a colon",
      "node_id: a\nraft_port:9300",
      /^m\.yml:2: not valid YAML: .*write `key: value`/,
    ],
    [
      "= instead of a colon",
      "raft_port = 9300",
      /^m\.yml:1: the file must contain keys .*write `key: value`/,
    ],
    [
      "a non-breaking space in a name",
      "node_id: m\u00a01",
      /^m\.yml:1: node_id: "m\\u00a01" is not a name/,
    ],
    [
      "the same key twice in different letter case",
      "Raft_Port: 1\nraft_port: 2",
      /^m\.yml:2: raft_port is given twice, also at m\.yml:1/,
    ],
    [
      "a key in both dotted and nested form",
      "raft.snapshot_size: 1GB\nraft: {snapshot_size: 2GB}",
      /given twice/,
    ],
  ])("is rejected if it has %s", (_, saved, message) => {
    expect(refusal(saved)).toMatch(message);
  });
});

describe("YAML merge keys and aliases", () => {
  const base = "x-base: &base\n  peers: [a:1, b:2, c:3]\n  log_level: warn\n";
  const hosts = (text: string): readonly string[] => load(text).config.peers.map((p) => p.host);

  it("a merge adds the keys of an anchored map, but explicit keys take precedence", () => {
    const { config, warnings } = load(`${base}log_level: error\n<<: *base\nbind_addr: 10.0.0.1\n`);
    expect(config).toMatchObject({ logLevel: "error", bindAddr: "10.0.0.1" });
    expect(config.peers).toHaveLength(3);
    expect(warnings.map(({ text }) => text)).toEqual([expect.stringContaining("without TLS")]);
  });

  it("the first map wins if several merged maps have the same key", () => {
    const more = "x-more: &more\n  Peers: [d:4]\n  raft: {snapshot_size: 1GB}\n";
    expect(hosts(`${base}${more}<<: [*more, *base]`)).toEqual(["d"]);
    expect(hosts(`${base}${more}<<: [*base, *more]`)).toEqual(["a", "b", "c"]);
    const { raft } = load(`${more}raft: {snapshot_threshold: 500}\n<<: *more`).config;
    expect(raft).toMatchObject({ snapshotEntriesCount: 500, snapshotSizeBytes: 64 * 1024 ** 2 });
  });

  it("a map that merges itself does not cause an endless loop", () => {
    expect(hosts(`${base}x-more: &more {<<: *base}\n<<: *more`)).toEqual(["a", "b", "c"]);
    expect(hosts("x-self: &self\n  peers: [a:1]\n  <<: *self\n<<: *self")).toEqual(["a"]);
  });

  it("merging a value that is not a map is rejected with the line number", () => {
    expect(refusal("x: &x 1\n<<: *x")).toMatch(/^m\.yml:2: << merges a map or a list of maps/);
  });

  it("an alias is accepted as a list item unless the list would contain itself", () => {
    expect(hosts("x-first: &first a:1\npeers: [*first, b:2, c:3]")).toEqual(["a", "b", "c"]);
    expect(refusal("peers: &peers [a:1, *peers]")).toMatch(/^m\.yml:1: peers: a list is not host/);
  });
});

describe("the setting data_dir", () => {
  const env = { HOME: "/home/q" };
  it.each([
    ["~/data", "/home/q/data"],
    ['"~"', "/home/q"],
    ["$HOME/data", "/home/q/data"],
    ["${HOME}/data", "/home/q/data"],
    ["./~", "./~"],
    ["/srv/a~b", "/srv/a~b"],
  ])("expands only a leading ~ or $HOME to the home directory (path %s)", (written, path) => {
    expect(load(`data_dir: ${written}`, env).config.dataDir).toBe(path);
  });

  it.each([
    [
      "another user's home directory",
      "~anna/data",
      env,
      /"~anna\/data" is not a full path: replace ~ with the directory/,
    ],
    [
      "a variable without braces",
      "$DATA/q",
      env,
      /"\$DATA\/q" is not a full path: write \$\{DATA\} in the file/,
    ],
    ["~ if HOME is not set", "~/data", {}, /HOME is not set/],
  ])("rejects a path that starts with %s", (_label, written, variables, message) => {
    expect(refusal(`data_dir: ${written}`, variables)).toMatch(message);
  });

  it("drops a trailing carriage return from an environment variable", () => {
    expect(load("", { DATA_DIR: "/data\r", NODE_ID: "m1\r" }).config).toMatchObject({
      dataDir: "/data",
      nodeId: "m1",
    });
  });
});

describe("the parser of sizes and durations", () => {
  it.each([
    ["64MB", 64],
    ["64mb", 64],
    ["64 MB", 64],
    ["256M", 256],
    ["256MiB", 256],
    ["0.5 GB", 512],
    ["1g", 1024],
    ["67108864", 64],
    ["67108864 B", 64],
    ["65536KB", 64],
  ])("reads %j as %i MiB", (written, mebibytes) => {
    const { raft } = load(`raft: {snapshot_size: ${written}}`).config;
    expect(raft.snapshotSizeBytes).toBe(mebibytes * 1024 ** 2);
  });

  it.each([
    ["100 ms", 100],
    ["100MS", 100],
    ["1 s", 1000],
    ["2sec", 2000],
    ["0.5s", 500],
    ["1 s 500 ms", 1500],
  ])("reads %j as %i ms", (written, ms) => {
    const text = `raft: {heartbeat_interval: ${written}, election_timeout: 1 min}`;
    expect(load(text).config.raft.heartbeatIntervalMs).toBe(ms);
  });

  it.each(["64 MBit", "64,5MB", "MB", "1TB", "-1MB"])("rejects '%s' as a size", (written) => {
    expect(refusal(`raft: {snapshot_size: "${written}"}`)).toContain("is not a size from");
  });

  it.each(["100", "1 week", "ms", "1s later"])("rejects '%s' as a duration", (written) => {
    expect(refusal(`raft: {heartbeat_interval: "${written}"}`)).toContain("is not a duration from");
  });
});

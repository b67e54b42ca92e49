import { expect, it } from "vitest";

import {
  type LoadedConfig,
  loadNodeConfig,
} from "../../../../src/node/server/config/node-config.js";

function load(flags: string, file?: string, env = {}): LoadedConfig {
  const readFile = (path: string): string | undefined =>
    path === "/etc/quidditch/node.yml" ? file : undefined;
  const argv = flags.split(" ").filter((word) => word !== "");
  return loadNodeConfig(
    { argv, env, readFile, mayEnter: () => true, hostname: "host" },
    "1",
  ) as LoadedConfig;
}

it("flags override environment variables, which override the configuration file", () => {
  const file = "masters: [m1, m2:1]\nzone: a\ntier: a\nlabels: [rack=r1]\nnode_id: a\n";
  const env = { QUIDDITCH_NODE_TIER: "b", QUIDDITCH_NODE_ID: "b", QUIDDITCH_DATA_DIR: "/master" };
  expect(load("--node-id c", file, env).config.node).toMatchObject({
    ...{ nodeId: "c", tier: "b", labels: { zone: "a", rack: "r1" } },
    ...{ masters: ["m1:9301", "m2:1"], dataDir: "/var/lib/quidditch/node" },
  });
});

it.each([
  ["--bind-addr 0.0.0.0", "127.0.0.1", 1],
  ["--bind-addr ::1", "::1", 0],
  ["--http-bind-addr 0.0.0.0", "0.0.0.0", 1],
  ["--bind-addr 0.0.0.0 --ca a --cert b --key c", "0.0.0.0", 0],
])("given the flags '%s', a data node binds its HTTP port to %s", (flags, host, warningsCount) => {
  const { config, warnings } = load(`--master m ${flags}`);
  expect([config.http.host, warnings.length]).toEqual([host, warningsCount]);
});

it.each([
  ["no master", "", 78, "no master is given"],
  ["--cert but no --ca and --key", "--master m --cert b", 78, "TLS needs all of"],
  ["a port above 65535", "--master m --http-port 70000", 78, "--http-port: http_port"],
  [
    "the role admin in --plain-text-roles",
    "--master m --plain-text-roles admin",
    78,
    "one of coordination, node",
  ],
  ["a misspelled flag", "--mastre m", 64, "did you mean --master?; see 'quidditch-node --help'"],
])("quidditch-node rejects a command line with %s", (_, flags, exit, words) => {
  expect(() => load(flags)).toThrow(
    expect.objectContaining({ exit, message: expect.stringContaining(words) as unknown }),
  );
});

it("allows no folder and no S3 client by default, even with AWS variables", () => {
  const env = { AWS_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: "b" };
  const { repositories } = load("--master m", undefined, env).config.node;
  expect(repositories).toEqual({ folders: [], s3Clients: new Map() });
});

it("reads the folders for snapshots, and S3 clients with flat or nested keys", () => {
  const file = `
    path: { repo: [/a, /b c] }
    s3.client.default.region: eu-west-1
    s3:
      client:
        Other: { endpoint: "http://127.0.0.1:1/", keys_file: /other, secret_key: hidden }`;
  const { config, warnings, settings } = load("--master m --s3-keys-file /keys", file);
  const { folders, s3Clients = [] } = config.node.repositories ?? {};
  expect(folders).toEqual(["/a", "/b c"]);
  expect(Object.fromEntries(s3Clients)).toMatchObject({
    default: { region: "eu-west-1", isPathStyle: false, credentials: { keysFile: "/keys" } },
    other: { region: "us-east-1", isPathStyle: true, endpoint: "http://127.0.0.1:1" },
  });
  expect(warnings).toMatchObject([{ event: "config-key-unknown" }]);
  expect(JSON.stringify([warnings, settings])).not.toContain("hidden");
});

it.each([
  ["--path-repo snapshots", "not an absolute path"],
  ["--s3-endpoint http://127.0.0.1", "set either s3.keys_file or s3.find_credentials"],
  ["--s3-endpoint http://id:hidden/key@127.0.0.1", /^(?!.*hidden).*without keys/s],
  ["--s3-region a.b/c", "not a region"],
])("rejects the snapshot setting %s", (flags, text) => {
  expect(() => load(`--master m ${flags}`)).toThrow(text);
});

/**
 * The data nodes of the Compose files, without a Docker engine: their entry point runs in a shell,
 * and the real parsers read the flags and variables. `compose.sh` runs them in containers.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";

import { parseCommandLine } from "../../../src/node/devnode/options.js";
import { loadNodeConfig } from "../../../src/node/server/config/node-config.js";
import { recordCalls } from "../../support/stub-programs.js";
import { scratchDirectory } from "../../support/storage/scratch.js";

interface Service {
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly healthcheck: { readonly test: string };
  readonly ports: readonly string[];
}

const read = (path: string): string =>
  readFileSync(join(import.meta.dirname, "../../..", path), "utf8");
const programs = ["quidditch-node", "quidditch-devnode"];

function serviceIn(file: string, name: string): Service {
  const { services } = parse(read(`config/${file}`), { merge: true }) as {
    services: Record<string, Service>;
  };
  const service = services[name];
  if (service === undefined) throw new Error(`${file} has no service ${name}`);
  return service;
}

/** Compose merges the variables of two files, and replaces the command. */
function withTls(service: Service): Service {
  const { command, environment } = serviceIn("docker-compose.tls.yml", "data-2");
  return { ...service, command, environment: { ...service.environment, ...environment } };
}

/** Runs the entry point and the health check on a volume with these names. */
async function start(
  service: Service,
  names: readonly string[],
): Promise<{ calls: readonly (readonly string[])[]; output: string }> {
  const volume = scratchDirectory();
  for (const name of names) {
    if (name.includes(".")) writeFileSync(join(volume, name), "");
    else mkdirSync(join(volume, name));
  }
  let output = "";
  const calls = await recordCalls(programs, (variables) => {
    const options = { env: { ...variables, ...service.environment }, encoding: "utf8" } as const;
    for (const words of [
      [...service.entrypoint, ...service.command],
      ["sh", "-c", service.healthcheck.test],
    ]) {
      const [program = "", ...args] = words.map((word) =>
        word.replaceAll("$$", "$").replaceAll("/data/", `${volume}/`),
      );
      output += execFileSync(program, args, options);
    }
    return Promise.resolve();
  });
  return { calls, output };
}

const plain = serviceIn("docker-compose.yml", "data-2");
const repositories = { folders: ["/snapshots"] };
const tls = { cert: "/etc/quidditch/tls/tls.crt" };

describe.each([
  { name: "without TLS", service: plain, security: {} },
  { name: "with TLS", service: withTls(plain), security: { tls } },
])("the Docker Compose service of a data node ($name)", ({ service, security }) => {
  const expected = {
    nodeId: "data-2",
    advertiseAddr: "data-2",
    bindAddr: "0.0.0.0",
    dataDir: "/data",
    ...security,
  };

  it.each<[string, string[]]>([
    ["is empty", []],
    ["holds data in the current format", ["data-node.json", "shards"]],
  ])("starts the quidditch-node program if the data volume %s", async (_, names) => {
    const { calls } = await start(service, names);
    expect(calls.map(([program]) => program)).toEqual(["quidditch-node", "quidditch-node"]);
    const sources = {
      env: service.environment,
      hostname: "other",
      readFile: () => undefined,
      mayEnter: () => true,
    };
    expect(calls.map(([, ...argv]) => loadNodeConfig({ ...sources, argv }, "1.0.0"))).toMatchObject(
      [
        {
          command: "serve",
          config: { node: { ...expected, repositories }, http: { host: "0.0.0.0", port: 9200 } },
        },
        { command: "health", config: { node: security, http: { port: 9200 } } },
      ],
    );
  });

  it("starts the legacy server (quidditch-devnode) if the data volume holds data in the legacy format", async () => {
    const { calls, output } = await start(service, ["fence.json", "shards"]);
    expect(calls.map(([program]) => program)).toEqual(["quidditch-devnode"]);
    expect(parseCommandLine(calls[0]?.slice(1) ?? [])).toMatchObject({ options: expected });
    expect(output).toMatch(/^this volume is from quidditch-devnode.*down --volumes\n/);
  });
});

describe("the Docker Compose cluster", () => {
  it("publishes the data nodes' HTTP ports only on 127.0.0.1", () => {
    const ports = [1, 2, 3].flatMap((at) => serviceIn("docker-compose.yml", `data-${at}`).ports);
    expect(ports).toEqual([9200, 9201, 9202].map((port) => `127.0.0.1:${port}:9200`));
  });

  it("starts the masters with --http-writes, so that they accept REST writes forwarded by data nodes", () => {
    for (const at of [1, 2, 3]) {
      expect(serviceIn("docker-compose.yml", `master-${at}`).command).toContain("--http-writes");
    }
  });

  it("has an image with all programs of the npm package", () => {
    const { bin } = JSON.parse(read("package.json")) as { readonly bin: object };
    const [, linked = ""] = /for program in ([a-z ]+);/.exec(read("Dockerfile")) ?? [];
    expect(
      linked
        .split(" ")
        .map((name) => `quidditch-${name}`)
        .sort(),
    ).toEqual(Object.keys(bin).sort());
  });
});

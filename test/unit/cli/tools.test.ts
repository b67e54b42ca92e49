/** `api get`, `debug bundle` and the question before a deletion, against real servers. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { gunzipSync } from "node:zlib";

import { beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { askYesNo } from "../../../src/cli/output/terminal.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { programVersion } from "../../../src/common/config/environment.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { freePorts } from "../../support/processes.js";
import { AllocationSetup } from "../../support/api/allocation-setup.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { Certificates } from "../../support/security/tls/certificates.js";
import { indexCreate, nodeRegister } from "../../support/state/commands.js";
import { scratchDirectory } from "../../support/storage/scratch.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let terminal: RecordedTerminal;

beforeEach(async () => {
  const admin = new FakeMemberAdmin();
  // Only the harness is reachable.
  for (const memberId of [101, 102, 103]) admin.edit(memberId, { grpcAddress: "" });
  harness = new GrpcHarness({ memberAdmin: admin });
  scene = new AllocationSetup(harness.controlPlane);
  terminal = new RecordedTerminal();
  await harness.start();
  onTestFinished(() => harness.stop());
});

function endpoint(): string[] {
  return ["--endpoint", `127.0.0.1:${String(harness.port)}`];
}

describe("the HTTP client command 'api get'", () => {
  /** The address of a server that knows one path. */
  async function serve(): Promise<string> {
    const server = createServer((request, response) => {
      response.statusCode = request.url === "/ready" ? 200 : 404;
      response.end(`{"path":"${request.url ?? ""}"}\n`);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    return `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  }

  async function run(words: readonly string[], endpoint?: string): Promise<void> {
    const variables = endpoint === undefined ? {} : { endpoint };
    await runAdminCommand(["api", "get", ...words], { clock: systemClock, terminal, variables });
  }

  async function get(path: string): Promise<void> {
    await run([path, "--endpoint", await serve()]);
  }

  it("discovers the master's HTTP port if the environment gives only its gRPC port", async () => {
    const httpAddress = await serve();
    Object.assign(harness.deps.self, { httpAddress });
    await run(["/ready"], `127.0.0.1:${String(harness.port)}`);
    expect(terminal.stdout).toEqual(['{"path":"/ready"}']);
  });

  it("explains the failure if an HTTP port discovered through gRPC refuses the connection", async () => {
    const [port = 0] = await freePorts(1);
    Object.assign(harness.deps.self, { httpAddress: `127.0.0.1:${String(port)}` });
    const asked = run(["/ready"], `127.0.0.1:${String(harness.port)}`);
    await expect(asked).rejects.toThrow(
      new RegExp(
        `127.0.0.1:${String(port)}: connection refused.*\n.*ADMIN_ENDPOINT has gRPC ports`,
      ),
    );
  });

  it("prints the response body even if the HTTP status is an error", async () => {
    await get("/ready");
    expect(terminal.stdout).toEqual(['{"path":"/ready"}']);
    await expect(get("/nothing")).rejects.toMatchObject({ exit: 1 });
    expect(terminal.stdout.at(-1)).toBe('{"path":"/nothing"}');
  });

  it("sends the token from --token-file over TLS", async () => {
    const certificates = new Certificates();
    onTestFinished(() => {
      certificates.remove();
    });
    const server = createTlsServer(certificates.clientCredentials("m1"), (request, response) => {
      response.end(request.headers.authorization);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    const tokenFile = join(certificates.directory, "token");
    writeFileSync(tokenFile, "qm_secret", { mode: 0o600 });
    const login = ["--ca", certificates.path("m1", "authority"), "--token-file", tokenFile];
    await run(["/_cluster/health", "--endpoint", `127.0.0.1:${String(port)}`, ...login]);
    expect(terminal.stdout).toEqual(["Bearer qm_secret"]);
  });

  it("rejects a path that does not begin with a slash", () => {
    expect(() => parseAdminArguments(["api", "get", "ready"])).toThrow("must begin with a slash");
  });
});

describe("the diagnostics file that 'debug bundle' writes", () => {
  it("contains the program version, the indices and the data nodes", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    const folder = mkdtempSync(join(tmpdir(), "bundle-"));
    onTestFinished(() => {
      rmSync(folder, { recursive: true });
    });
    const file = join(folder, "out.json.gz");
    const write = (path: string): Promise<unknown> =>
      runAdminCommand(["debug", "bundle", path, ...endpoint()], { clock: systemClock, terminal });
    await write(file);
    await expect(write(folder)).rejects.toMatchObject({
      exit: 1,
      message: `cannot write ${folder}: it is a directory: add a file name; the incomplete file was removed`,
    });
    const bundle = JSON.parse(gunzipSync(readFileSync(file)).toString()) as object;
    expect(terminal.stdout).toEqual([file]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(bundle).toMatchObject({
      version: programVersion(),
      indices: { indices: [{ index_name: "logs" }] },
      "data nodes": { nodes: [{ node_id: "n1" }] },
    });
  });

  it("contains all indices and data nodes even if the API paginates them", async () => {
    for (let no = 0; no < 1_001; no += 1) {
      const name = `n${String(no)}`;
      scene.commit(indexCreate(name), nodeRegister(name, { bindAddr: `${name}.invalid` }));
    }
    const file = join(scratchDirectory(), "out.json.gz");
    await runAdminCommand(["debug", "bundle", file, ...endpoint()], {
      clock: systemClock,
      terminal,
    });
    const bundle = JSON.parse(gunzipSync(readFileSync(file)).toString()) as object;
    expect(bundle).toHaveProperty("indices.indices.length", 1_001);
    expect(bundle).toHaveProperty(["data nodes", "nodes", "length"], 1_001);
  });
});

it("'debug log-level' names the masters that it could not reach to change their log level", async () => {
  const [nobody = 0] = await freePorts(1);
  const levels = { configured: "info", setFor: () => undefined } as const;
  const loud = new GrpcHarness({ logLevels: levels });
  await loud.start();
  onTestFinished(() => loud.stop());
  const ports = [nobody, loud.port].map((port) => `127.0.0.1:${String(port)}`);
  const words = ["debug", "log-level", "debug", "--endpoint", ports.join(",")];
  await expect(runAdminCommand(words, { clock: systemClock, terminal })).rejects.toMatchObject({
    exit: 75,
    message: expect.stringContaining(ports[0] ?? "") as string,
  });
  expect(terminal.stdout).toEqual([expect.stringContaining(": debug until")]);
});

it("a confirmation prompt accepts only the full word 'yes', not 'y' or empty input", async () => {
  const output = new PassThrough();
  for (const [input, answer] of [
    ["yes\n", true],
    ["y\n", false],
    ["", false],
  ] as const) {
    const stdin = new PassThrough();
    stdin.end(input);
    expect(await askYesNo("delete it?", { stdin, stderr: output })).toBe(answer);
  }
});

describe("index delete", () => {
  async function remove(flags: readonly string[], answer?: boolean): Promise<void> {
    const words = ["index", "delete", "logs", ...flags, ...endpoint()];
    const asked = answer === undefined ? {} : { ask: () => Promise.resolve(answer) };
    await runAdminCommand(words, { clock: systemClock, terminal: Object.assign(terminal, asked) });
  }

  it("prompts for confirmation unless --yes is given", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    await expect(remove([], false)).rejects.toMatchObject({ message: "nothing was deleted" });
    expect(harness.controlPlane.state.indices.get("logs")).toBeDefined();
    await remove(["--yes"], false);
    expect(harness.controlPlane.state.indices.get("logs")).toBeUndefined();
  });

  it("does not prompt for an index that does not exist", async () => {
    // A question would be answered with no.
    await expect(remove([], false)).rejects.toMatchObject({
      message: expect.stringMatching(/refused: .*logs.*'quidditch-admin index list'/) as string,
    });
  });

  it("does not prompt if there is no terminal", async () => {
    scene.registerNodes("n1");
    scene.createStartedIndex("logs", ["n1"]);
    await remove([]);
    expect(harness.controlPlane.state.indices.get("logs")).toBeUndefined();
  });
});

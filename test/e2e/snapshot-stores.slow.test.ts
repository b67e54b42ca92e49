/** Nodes keep their keys secret, stay inside their configuration, and survive a hanging mount. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import { runAdminInProcess } from "../support/cli/admin-in-process.js";
import { send, untilReady } from "../support/node/http-requests.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";
import {
  hasSeaweed,
  type Seaweed,
  seaweedMissingReason,
  startSeaweed,
} from "../support/repository/seaweed.js";
import { keysOf, openStores, signal } from "../support/repository/store-contract.js";
import { scratchDirectory } from "../support/storage/scratch.js";

let cluster: ProcessCluster;
let seaweed: Seaweed | undefined;
let allowed: string;
const responses: string[] = [];

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 0);
  seaweed = hasSeaweed ? await startSeaweed() : undefined;
  allowed = join(cluster.directory, "allowed");
  fs.mkdirSync(allowed);
  const flags = [`--path-repo=${allowed}`, "--log-level=debug", ...(seaweed?.nodeFlags ?? [])];
  await untilReady(await cluster.launch("n1", flags));
  await cluster.createIndex("books", { settings: { number_of_replicas: 0 } });
  await call("PUT /books/_doc/1", { title: "Emma" });
}, 180_000);

afterAll(async () => {
  await seaweed?.stop();
  await cluster.close();
});

/** Returns the status and the body as one text. */
async function call(route: string, body?: object): Promise<string> {
  const response = await send(cluster.node(), route, body);
  const text = `${response.status} ${JSON.stringify(response.body)}`;
  responses.push(text);
  return text;
}

function register(name: string, type: string, settings: object): Promise<string> {
  return call(`PUT /_snapshot/${name}`, { type, settings });
}

it("no registration makes a node write outside path_repo", async () => {
  const outside = scratchDirectory();
  fs.symlinkSync(outside, join(allowed, "link"));
  for (const location of [outside, "../beside", "link", "link/below"]) {
    for (const name of ["outside", "outside?verify=false"]) {
      expect(await register(name, "fs", { location }), location).toMatch(/^[45].*path_repo/);
    }
  }
  expect(fs.readdirSync(outside)).toEqual([]);
  expect(fs.existsSync(join(allowed, "../beside"))).toBe(false);
});

it("no key for S3 appears in a response, a log, the state, a backup or a snapshot", async (context) => {
  if (!hasSeaweed) context.skip(seaweedMissingReason);
  const { bucket, endpoint, accessKey, secretKey, keysFile, options } = assertDefined(
    seaweed,
    "SeaweedFS runs",
  );
  for (const setting of [
    { access_key: accessKey, secret_key: secretKey },
    { session_token: secretKey },
    { endpoint: endpoint.replace("//", `//${accessKey}:${secretKey}@`) },
    { bucket: endpoint.replace("//", `//${accessKey}:${secretKey}@`) },
    { base_path: "../other" },
    { client: "other" },
  ]) {
    expect(await register("s3", "s3", { bucket, ...setting })).toMatch(/^[45]/);
  }
  expect(await register("s3", "s3", { bucket })).toMatch(/^200/);
  expect(await call("PUT /_snapshot/s3/one?wait_for_completion=true")).toContain("SUCCESS");
  const keys = fs.readFileSync(keysFile, "utf8");
  for (const wrong of [keys.replace(accessKey, `${accessKey}2`), `{${keys}`]) {
    fs.writeFileSync(keysFile, wrong);
    expect(await call("POST /_snapshot/s3/_verify")).toContain("s3.keys_file");
  }
  fs.writeFileSync(keysFile, keys);
  for (const path of ["_snapshot", "_snapshot/s3/_all", "_cluster/state", "_nodes", "metrics"]) {
    expect(await call(`GET /${path}`)).toMatch(/^200/);
  }
  const { directory } = cluster;
  const master = `--endpoint=${cluster.grpcAddress(0)}`;
  const backup = await runAdminInProcess("backup", "create", join(directory, "backup"), master);
  expect(backup).toMatchObject({ code: 0 });

  const secrets = new RegExp(`${accessKey}|${secretKey}`);
  expect(responses.filter((text) => secrets.test(text))).toEqual([]);
  // The running programs can remove a file during the search.
  expect(await eventually("all files are read", () => filesWith(secrets, directory))).toEqual([]);
  const stores = openStores({ s3Clients: new Map([["default", options]]) });
  const store = stores.find({ type: "s3", client: "default", bucket, basePath: "" });
  for (const key of await keysOf(store, "")) {
    const { content } = await store.read(key, signal);
    expect(Buffer.from(content).toString(), key).not.toMatch(secrets);
  }
});

function filesWith(pattern: RegExp, folder: string): string[] {
  return fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => pattern.test(fs.readFileSync(path, "latin1")));
}

it("a node with a hanging mount uses other repositories, and exits with status 0", async () => {
  for (const location of ["hanging", "healthy"]) {
    expect(await register(location, "fs", { location })).toMatch(/^200/);
  }
  const [uuid = ""] = fs.readdirSync(join(allowed, "hanging"));
  const format = join(allowed, "hanging", uuid, "format");
  execFileSync("mkfifo", [join(allowed, "pipe")]);
  fs.renameSync(join(allowed, "pipe"), format);
  const hanging = call("PUT /_snapshot/hanging/one").catch(String);
  const writer = await eventually("the node reads the pipe", () =>
    fs.openSync(format, fs.constants.O_WRONLY | fs.constants.O_NONBLOCK),
  );
  onTestFinished(() => {
    fs.closeSync(writer);
  });
  expect(await call("PUT /_snapshot/healthy/one?wait_for_completion=true")).toContain("SUCCESS");
  expect(await cluster.node().process.stop()).toEqual({ code: 0, signal: null });
  await hanging;
});

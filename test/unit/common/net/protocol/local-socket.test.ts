/** Tests the socket for local administrators: who may open it, and what replaces it. */
import { existsSync, linkSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { localEndpoint } from "../../../../../src/cli/connection/connect.js";
import { socketPathBytesMax } from "../../../../../src/common/security/access/local-listener.js";
import { wire } from "../../../../../src/common/net/protocol/load.js";
import { GrpcHarness } from "../../../../support/api/grpc-harness.js";
import { scratchDirectory } from "../../../../support/storage/scratch.js";

async function serving(localSocket: string): Promise<GrpcHarness> {
  const harness = new GrpcHarness({ localSocket });
  await harness.start();
  onTestFinished(() => harness.stop());
  return harness;
}

/** The state version that a client of the socket receives. */
function askedOn(path: string): Promise<number | undefined> {
  const client = new wire.MasterService(`unix:${path}`, credentials.createInsecure());
  return new Promise((resolve) => {
    client.GetClusterState({}, (_error, state) => {
      client.close();
      resolve(state?.version);
    });
  });
}

function reasonOf(harness: GrpcHarness): unknown {
  return harness.deps.log.lines.find(({ fields }) => fields["event"] === "no-local-socket");
}

it("the Unix admin socket has mode 0600 and exists only while the server runs", async () => {
  const path = join(scratchDirectory(), "admin.sock");
  const harness = await serving(path);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(await askedOn(path)).toBeDefined();
  await harness.server.stop(0);
  expect(existsSync(path)).toBe(false);
});

it("the server replaces a stale admin socket that an earlier process left behind", async () => {
  const path = join(scratchDirectory(), "admin.sock");
  const former = createServer();
  await new Promise<void>((resolve) => former.listen(path, resolve));
  // Under another name the socket stays when its listener closes.
  linkSync(path, `${path}.kept`);
  await new Promise((resolve) => former.close(resolve));
  expect(existsSync(`${path}.kept`)).toBe(true);
  const harness = await serving(`${path}.kept`);
  expect(reasonOf(harness)).toBeUndefined();
  expect(await askedOn(`${path}.kept`)).toBeDefined();
});

it("the admin socket never replaces a socket in use or a regular file", async () => {
  const path = join(scratchDirectory(), "admin.sock");
  await serving(path);
  expect(reasonOf(await serving(path))).toBeDefined();
  expect(await askedOn(path)).toBeDefined();
  const file = join(scratchDirectory(), "admin.sock");
  writeFileSync(file, "mine");
  expect(reasonOf(await serving(file))).toBeDefined();
  expect(statSync(file).size).toBe(4);
});

it("the server starts without the admin socket if its path is too long", async () => {
  const folder = scratchDirectory();
  const fits = join(folder, "a".repeat(socketPathBytesMax - folder.length - 1));
  expect(reasonOf(await serving(fits))).toBeUndefined();
  expect(await askedOn(fits)).toBeDefined();
  const harness = await serving(`${fits}a`);
  expect(reasonOf(harness)).toBeDefined();
  expect((await harness.ok("GetClusterState", {})).version).toBeDefined();
});

it("the admin CLI silently skips missing paths when it searches for the Unix socket", async () => {
  const path = join(scratchDirectory(), "admin.sock");
  await serving(path);
  const said: string[] = [];
  const terminal = { err: (line: string) => said.push(line) };
  expect(await localEndpoint([`${path}.other`, path], terminal)).toBe(`unix:${path}`);
  expect(await localEndpoint([`${path}.other`], terminal)).toBeUndefined();
  expect(said).toEqual([]);
});

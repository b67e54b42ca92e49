/** The page for authors of data nodes: its example runs, and its figures are those of the program. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { credentials } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { createDataNodeClient } from "../../../../src/master/leader/requests/data-node-client.js";
import { limits } from "../../../../src/master/leader/limits.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

const root = fileURLToPath(new URL("../../../..", import.meta.url));
const page = readFileSync(`${root}docs/go-nodes-and-protocol.md`, "utf8");

let harness: GrpcHarness;
let node: ChildProcess | undefined;

beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
});

afterEach(async () => {
  node?.kill();
  await harness.stop();
});

describe("docs/go-nodes-and-protocol.md", () => {
  it("has a runnable example of a node that registers and answers GetNodeStats", async () => {
    const code = assertDefined(/```js\n(.*?)```/s.exec(page)?.[1], "the page has an example");
    const args = ["--input-type=module", "-", `127.0.0.1:${String(harness.port)}`, "mine"];
    const example = spawn(process.execPath, args, { cwd: root });
    node = example;
    example.stdin.end(code);
    const [line] = (await once(example.stdout, "data")) as [Buffer];
    expect(JSON.parse(line.toString())).toMatchObject({ acknowledged: true, warnings: [] });
    const known = assertDefined(harness.controlPlane.state.nodes.get("mine"), "it is registered");
    expect(known).toMatchObject({ nodeType: "data", capabilities: ["fencing", "peer_recovery"] });
    const client = createDataNodeClient(`${known.bindAddr}:${String(known.grpcPort)}`);
    const { signal } = new AbortController();
    const call = { deadlineMs: 5_000, signal };
    const answer = await client.getNodeStats({ includeShards: true }, call);
    client.close();
    expect(answer).toMatchObject({ ok: true, value: { nodeId: "mine" } });
  });

  it("correctly states that a client fails over to a second master address", async () => {
    expect(page).toContain("dns:///");
    const first = new GrpcHarness();
    await first.start();
    const addresses = [first, harness].map(({ port }) => `127.0.0.1:${String(port)}`);
    const client = new wire.MasterService(
      `ipv4:${addresses.join(",")}`,
      credentials.createInsecure(),
    );
    const call = (): Promise<boolean> =>
      new Promise((resolve) => {
        client.GetClusterState({}, (error) => {
          resolve(error === null);
        });
      });
    expect(await call()).toBe(true);
    await first.stop();
    const answers = [await call(), await call()];
    client.close();
    expect(answers[1]).toBe(true);
  });

  it("documents the calls that create, update and delete shards, with the retry limit", () => {
    const orders = Object.keys(wire.DataService.service).filter((name) =>
      /^(Create|Update|Delete)Shard$/.test(name),
    );
    expect(orders).toHaveLength(3);
    for (const name of orders) expect(page).toContain(`\`${name}\``);
    expect(page).toContain(`is tried ${String(limits.createTriesCountMax)} times`);
  });
});

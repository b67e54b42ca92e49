/** A dry run changes nothing, so its failure never has an unknown outcome. */
import { promisify } from "node:util";

import { Metadata, Server, ServerCredentials, status, type sendUnaryData } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";

import { exitCode } from "../../../src/common/base/errors.js";
import { wire } from "../../../src/common/net/protocol/load.js";
import { runAdminInProcess } from "../../support/cli/admin-in-process.js";

const server = new Server();
let endpoint = "";

function loseLeader(_: unknown, respond: sendUnaryData<never>): void {
  const metadata = new Metadata();
  metadata.set("quidditch-error-code", "leader_lost");
  respond({ code: status.UNAVAILABLE, details: "the leader was lost", metadata });
}

beforeAll(async () => {
  const handlers = {
    GetClusterSettings: (_: unknown, respond: sendUnaryData<object>): void => {
      respond(null, {});
    },
    Reroute: loseLeader,
    AdoptIndex: loseLeader,
    DiscardIndex: loseLeader,
  };
  for (const { service } of [wire.MasterService, wire.AllocationAdmin, wire.AdminService]) {
    server.addService(service, handlers);
  }
  const bind = promisify(server.bindAsync.bind(server));
  endpoint = `127.0.0.1:${String(await bind("127.0.0.1:0", ServerCredentials.createInsecure()))}`;
});

afterAll(() => {
  server.forceShutdown();
});

it.each([
  "shard move logs 0 n1 n2",
  "shard cancel logs 0 n2",
  "index adopt logs --shards 1",
  "index discard logs --accept-data-loss",
])("a dry run of '%s' reports that nothing was changed if the leader is lost", async (line) => {
  const args = [...line.split(" "), "--endpoint", endpoint];
  const real = await runAdminInProcess(...args);
  expect(real.stderr).toContain("the change may have been made");
  const dry = await runAdminInProcess(...args, "--dry-run");
  expect(dry.code).toBe(exitCode.temporary);
  expect(dry.stderr).toContain("the leader was lost\nnothing was changed; try again");
});

/** Findings about a master whose release reports its problems only as plain texts. */
import { Server, ServerCredentials, type sendUnaryData } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";

import { GrpcMemberLink } from "../../../../../src/master/api/grpc/grpc-member-link.js";
import { systemClock } from "../../../../../src/common/host/system-clock.js";
import { methodDefinitions } from "../../../../../src/common/net/protocol/methods.js";
import { runStatus } from "../../../../support/cli/run-status.js";

const server = new Server();
let port: number;

function respondWith(response: object) {
  return (_call: unknown, respond: sendUnaryData<object>): void => {
    respond(null, response);
  };
}

beforeAll(async () => {
  const responses: Readonly<Record<string, object>> = {
    ListMembers: { members: { seen_by: "m1" }, troubles: ["its disk is slow"] },
    GetClusterState: { status: "CLUSTER_STATUS_RED" },
  };
  for (const [name, method] of Object.entries(methodDefinitions)) {
    if (name === "ListFindings" || method.responseStream) continue;
    server.addService({ [name]: method }, { [name]: respondWith(responses[name] ?? {}) });
  }
  port = await new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
});

afterAll(() => {
  server.forceShutdown();
});

it("a problem that a master of an older release reports as plain text becomes a structured finding", async () => {
  const link = new GrpcMemberLink(systemClock, undefined);
  onTestFinished(() => {
    link.close();
  });
  expect(await link.report(`127.0.0.1:${String(port)}`, 20_000)).toMatchObject({
    findings: [{ kind: "master_report", text: "its disk is slow" }],
  });
});

it("the status command lists problems even if the master's release lacks the ListFindings RPC", async () => {
  const { text } = await runStatus(port, "--json");
  expect(JSON.parse(text)).toMatchObject({
    findings: [
      { kind: "shards_unusable" },
      { text: "Master m1: its disk is slow" },
      { kind: "older_release" },
    ],
  });
});

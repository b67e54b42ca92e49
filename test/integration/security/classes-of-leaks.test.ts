/**
 * Classes of information leaks in servers: the reasons for internal errors, and secrets in the
 * state. test/e2e/guards.slow.test.ts checks all output of a daemon.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { gunzipSync } from "node:zlib";

import { status } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";

import { hashOfSecret, newSecret } from "../../../src/common/security/access/tokens.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { FakeMemberAdmin } from "../../support/api/fake-member-admin.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { indexCreate } from "../../support/state/commands.js";
import { scratchDirectory } from "../../support/storage/scratch.js";

const whole = { depth: Infinity, maxStringLength: Infinity };

it("the details of a master's internal error appear in its log, but not in API responses", async () => {
  const harness = new GrpcHarness();
  const http = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  await harness.start();
  const port = await http.bind();
  onTestFinished(async () => {
    await http.stop(0);
    await harness.stop();
  });
  const canary = "canary in /var/lib";
  const fail = (): Promise<never> => Promise.reject(new Error(canary));
  Object.assign(harness.controlPlane, { propose: fail, read: fail });
  harness.controlPlane.watch = () => {
    throw new Error(canary);
  };
  const settings = { number_of_shards: 1 };
  const written = await harness.call("CreateIndex", { index_name: "a", settings });
  const read = await harness.call("GetClusterState", {});
  const watch = harness.watch({ from_version: 1 });
  await watch.until(({ endError }) => endError !== undefined);
  const errors = [written.error, read.error, watch.endError];
  expect(errors.map((error) => error?.code)).toEqual(errors.map(() => status.INTERNAL));
  const answer = await fetch(`http://127.0.0.1:${String(port)}/_cluster/state`);
  expect(answer.status).toBe(500);
  const told = inspect([written, read, errors, await answer.text()], whole);
  expect(told).not.toContain(canary);
  const causes = harness.deps.log.lines.filter((line) => inspect(line, whole).includes(canary));
  expect(causes).toHaveLength(errors.length + 1);
});

it("a debug bundle contains neither the secret of an access token nor its hash", async () => {
  const memberAdmin = new FakeMemberAdmin();
  // The program asks the HTTP port of each member, too; this one is on a socket and has none.
  memberAdmin.view = { ...memberAdmin.view, members: [] };
  const localSocket = join(scratchDirectory(), "admin.sock");
  const harness = new GrpcHarness({ memberAdmin, localSocket });
  await harness.start();
  onTestFinished(() => harness.stop());
  const { controlPlane } = harness;
  controlPlane.state = { ...controlPlane.state, featureVersion: 6 };
  const secret = newSecret();
  const hash = hashOfSecret(secret);
  controlPlane.accept({
    kind: "token.set",
    name: "ci",
    role: "admin",
    hash,
    createdBy: "eve",
    expiresAtMs: 0,
    formerUntilMs: 0,
  });
  controlPlane.accept(indexCreate("logs"));

  const file = join(scratchDirectory(), "bundle.json.gz");
  const words = ["debug", "bundle", file, "--endpoint", `unix:${localSocket}`];
  await runAdminCommand(words, { clock: systemClock, terminal: new RecordedTerminal() });
  const bundle = gunzipSync(readFileSync(file)).toString();
  expect(bundle).toContain('"index_name":"logs"');
  for (const canary of [secret, hash]) expect(bundle).not.toContain(canary);
});

/** The list of operations that have begun and not ended. */
import { expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const key = "cluster.routing.allocation.enable";
const expiryMs = 120_000;

async function withExpiringSetting(): Promise<OperatedCluster> {
  const operated = await OperatedCluster.start(3);
  await operated.createIndex("logs", 1, 0);
  const changes = [{ key, value: "primaries" }];
  await operated.call("SetExpiringSettings", { changes, owner: "ann", expires_in_ms: expiryMs });
  return operated;
}

it("'status' lists ongoing drains, restarts and temporary settings, each with a cancel command", async () => {
  const operated = await withExpiringSetting();
  const { clock } = operated.cluster;
  const restartEndMs = clock.wallMs() + expiryMs / 2;
  await clock.advance(1_000);
  await operated.setIntent("drain", "n3");
  await clock.advance(1_000);
  await operated.setIntent("restart", "n2", restartEndMs);
  await clock.advance(1_000);
  await operated.setIntent("exclude", "n1");
  const { pending } = await operated.findings();
  expect(pending).toMatchObject([
    { kind: "expiring_setting", owner: "ann", cancel_command: `settings unset ${key}` },
    { kind: "drain", subject: "n3", ends_at_ms: 0, cancel_command: "node undrain n3" },
    { kind: "restart", owner: "eve", ends_at_ms: restartEndMs, cancel_command: "node include n2" },
    { kind: "exclude", subject: "n1", cancel_command: "node include n1" },
  ]);
  for (const { cancel_command: line } of pending) {
    expect(parseAdminArguments(line.split(" ")).kind).toBe("command");
  }
  await clock.advance(expiryMs);
  expect((await operated.findings()).pending.map(({ kind }) => kind)).toEqual(["drain", "exclude"]);
});

it("the 'status' command shows when a temporary allocation restriction expires", async () => {
  const { findings } = await (await withExpiringSetting()).findings();
  const finding = findings.find(({ kind }) => kind === "allocation_disabled");
  expect(finding?.advice).toMatch(/^It expires in .*, and is then all$/);
});

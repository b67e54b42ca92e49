/** The list of operations that have begun and not ended. */
import { expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  callMaster,
  findingsOf,
  setIntent,
  startIndex,
} from "../../support/devnode/operator-actions.js";

const key = "cluster.routing.allocation.enable";
const expiryMs = 120_000;

async function withExpiringSetting(): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(3);
  await startIndex(cluster, "logs", 1, 0);
  const changes = [{ key, value: "primaries" }];
  await callMaster(cluster, "SetExpiringSettings", {
    changes,
    owner: "ann",
    expires_in_ms: expiryMs,
  });
  return cluster;
}

it("'status' lists ongoing drains, restarts and temporary settings, each with a cancel command", async () => {
  const cluster = await withExpiringSetting();
  const { clock } = cluster;
  const restartEndMs = clock.wallMs() + expiryMs / 2;
  await clock.advance(1_000);
  await setIntent(cluster, "drain", "n3");
  await clock.advance(1_000);
  await setIntent(cluster, "restart", "n2", restartEndMs);
  await clock.advance(1_000);
  await setIntent(cluster, "exclude", "n1");
  const { pending } = await findingsOf(cluster);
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
  expect((await findingsOf(cluster)).pending.map(({ kind }) => kind)).toEqual(["drain", "exclude"]);
});

it("the 'status' command shows when a temporary allocation restriction expires", async () => {
  const { findings } = await findingsOf(await withExpiringSetting());
  const finding = findings.find(({ kind }) => kind === "allocation_disabled");
  expect(finding?.advice).toMatch(/^It expires in .*, and is then all$/);
});

/** Tests creating, listing and revoking access tokens. The secret is shown only once. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { tokenAt } from "../../support/security/access/token-at.js";
import { FatalError } from "../../../src/common/base/errors.js";
import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import { openCredentials } from "../../../src/cli/connection/connect.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { runAdminCommand } from "../../support/cli/run-admin-command.js";
import { RecordedTerminal } from "../../support/cli/recorded-terminal.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";

interface Scene {
  readonly harness: GrpcHarness;
  readonly run: (line: string) => Promise<RecordedTerminal>;
}

async function start(featureVersion = 6): Promise<Scene> {
  const harness = new GrpcHarness();
  await harness.start();
  onTestFinished(() => harness.stop());
  const { controlPlane } = harness;
  controlPlane.state = { ...controlPlane.state, featureVersion };
  const run = async (line: string): Promise<RecordedTerminal> => {
    const endpoint = `127.0.0.1:${String(harness.port)}`;
    const terminal = new RecordedTerminal();
    const args = [...line.split(" "), "--endpoint", endpoint];
    await runAdminCommand(args, { clock: VirtualClock.skippingWaits(), terminal });
    return terminal;
  };
  return { harness, run };
}

it("an access token works from creation to revocation without its secret being stored or logged", async () => {
  const { harness, run } = await start();
  const { controlPlane } = harness;
  const callerOf = (secret: string): unknown =>
    tokenAt(controlPlane.state, secret, controlPlane.nowMs());
  expect((await run("token list")).stdout).toEqual(["no access tokens"]);

  const made = await run("token create ci --role reader --expires 720h");
  const [secret = ""] = made.stdout;
  expect(made.stdout).toEqual([expect.stringMatching(/^qm_[A-Za-z0-9_-]{43}$/)]);
  expect(made.stderr.join()).toMatch(
    /^created token ci with the role reader, valid until .*Z\. The secret is not/,
  );
  expect(callerOf(secret)).toEqual({
    kind: "caller",
    caller: { name: "ci", via: "token", roles: ["reader"] },
  });

  const again = await run("token create ci --role reader");
  const [newer = ""] = again.stdout;
  expect(again.stderr.join()).toContain("the old one is valid until");
  expect([callerOf(secret), callerOf(newer)]).toMatchObject([
    { kind: "caller" },
    { kind: "caller" },
  ]);
  const listed = await run("token list");
  expect(listed.stdout.join("\n")).toMatch(/^NAME +ROLE .*\nci +reader +never +\d{4}-/);

  await run("token revoke ci");
  expect([callerOf(secret), callerOf(newer)]).toEqual([{ kind: "unknown" }, { kind: "unknown" }]);
  const everything = JSON.stringify([
    ...[harness.deps.log.lines, controlPlane.proposals, controlPlane.state],
    ...[listed.stdout, listed.stderr, made.stderr, again.stderr],
  ]);
  for (const one of [secret, newer]) expect(everything).not.toContain(one);
});

it.each([
  ["the cluster has an unfinished upgrade", "token create ci --role reader", 1, /upgrade finish/],
  [
    "the requested role is unknown",
    "token create ci --role king",
    6,
    /use admin, operator, coordination, node, reader, metrics/,
  ],
  ["the token to revoke does not exist", "token revoke ci", 6, /there is no token \[ci\]/],
] as const)(
  "an access token command fails with an explanation if %s",
  async (_label, line, featureVersion, text) => {
    const { run } = await start(featureVersion);
    const refused: unknown = await run(line).catch((thrown: unknown) => thrown);
    expect(refused).toBeInstanceOf(FatalError);
    expect((refused as FatalError).message).toMatch(text);
  },
);

it("'token create' rejects a missing --role, or an --expires value without a unit", () => {
  const parse = (line: string) => (): unknown => parseAdminArguments(line.split(" "));
  expect(parse("token create ci")).toThrow("--role is required");
  expect(parse("token create ci --role reader --expires 3")).toThrow("--expires");
});

it("a token file is accepted only with TLS, and only if other users cannot read it", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quidditch-token-"));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
  });
  const tokenFile = join(directory, "token");
  const tls = { ca: join(directory, "none.crt") };
  const open = (): Promise<unknown> => openCredentials({ tls, tokenFile }, systemClock);
  await expect(openCredentials({ tokenFile }, systemClock)).rejects.toThrow("a token requires TLS");
  writeFileSync(tokenFile, "not a secret", { mode: 0o600 });
  await expect(open()).rejects.toThrow("the secret of one token");
  writeFileSync(tokenFile, `qm_${"a".repeat(43)}\n`);
  await expect(open()).rejects.toThrow("none.crt");
  chmodSync(tokenFile, 0o644);
  await expect(open()).rejects.toThrow("chmod 600");
});

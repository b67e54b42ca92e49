/**
 * Every command of quidditch-admin against a live cluster: what it prints, its JSON, and how it
 * fails without a right, without a leader and over a name that does not exist. Commands run in this
 * process, because so many processes would take minutes; those that are interrupted or have a
 * terminal run in their own, and so do the commands of the pages about members, placement and
 * troubleshooting.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import { newSecret } from "../../src/common/security/access/tokens.js";
import { exitCode, FatalError, unhealthyExit, refusedExit } from "../../src/common/base/errors.js";
import type { Command } from "../../src/cli/command-line/command.js";
import { commands } from "../../src/cli/command-line/commands.js";
import { runCommandLine } from "../../src/cli/run.js";
import { systemClock } from "../../src/common/host/system-clock.js";
import { Admission } from "../../src/master/api/admission.js";
import { startAdmin } from "../support/admin-program.js";
import { liveCommands, refusedCommands } from "../support/cli/live-commands.js";
import { RecordedTerminal } from "../support/cli/recorded-terminal.js";
import { runBlock } from "../support/page-commands.js";
import { ProcessCluster } from "../support/process-cluster.js";
import { adminProgram, eventually, freePorts } from "../support/processes.js";
import { FakeLog, GrpcHarness } from "../support/api/grpc-harness.js";
import { Certificates } from "../support/security/tls/certificates.js";

/** Time limit for an operation on a busy machine. */
const patienceMs = 60_000;
/** The status that shells show for a program ended by Ctrl-C. */
const interruptedExit = 130;

let cluster: ProcessCluster;
let scratch: string;
const values: Record<string, string> = {};
/** Commands that were run, and not just refused for their words. */
const seen = new Set<Command | undefined>();

interface Run {
  readonly exit: number;
  /** Its output, results first. */
  readonly text: string;
  readonly stdout: string;
}

async function run(line: string, flags: readonly string[] = []): Promise<Run> {
  const spec = specOf(line);
  const asks = spec?.flags.includes("endpoint") === true && !flags.includes("--endpoint");
  const address = spec?.group === "api" ? "{http}" : "{grpc}";
  const words = [...wordsOf(line), ...(asks ? wordsOf(`--endpoint ${address}`) : []), ...flags];
  const terminal = new RecordedTerminal();
  const exit = await runCommandLine(words, terminal).catch((thrown: unknown) => {
    if (!(thrown instanceof FatalError)) throw thrown;
    terminal.err(thrown.message);
    return thrown.exit;
  });
  if (exit !== exitCode.usage) seen.add(spec);
  const stdout = terminal.stdout.join("\n");
  return { exit, stdout, text: [stdout, ...terminal.stderr].join("\n").trimStart() };
}

function wordsOf(line: string): string[] {
  return line.replace(/\{(\w+)\}/g, (_all, name: string) => values[name] ?? name).split(" ");
}

function specOf(line: string): Command | undefined {
  const [group, name] = line.split(" ");
  const ofGroup = commands.filter((spec) => spec.group === group);
  return ofGroup.find((spec) => spec.name === name) ?? ofGroup.find((spec) => spec.name === "");
}

/** Commands that need a response from the leader, or from a member that knows the leader. */
const asking = liveCommands
  .map(({ line }) => line)
  .filter((line) => specOf(line)?.flags.includes("endpoint"))
  .filter((line) => !/^(api|debug|backup restore)/.test(line));

/** Runs a command for its JSON. A rejected command may print none. */
async function expectJson(line: string, exit: number): Promise<void> {
  const { exit: jsonExit, stdout } = await run(line, ["--json"]);
  expect([line, jsonExit]).toEqual([line, exit]);
  // `events` prints a document a line.
  const documents = line === "events" ? stdout.split("\n") : stdout === "" ? [] : [stdout];
  for (const one of documents) expect([line, typeof JSON.parse(one)]).toEqual([line, "object"]);
  if (exit === exitCode.clean) expect([line, documents.length > 0]).toEqual([line, true]);
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "cli-"));
  const policy = { default_state: "idle", states: [{ name: "idle" }] };
  writeFileSync(join(scratch, "policy.json"), JSON.stringify({ policy }));
  cluster = await ProcessCluster.create(3);
  cluster.startAll();
  const [nobody = 0, ...ports] = await freePorts(4);
  for (const [at, port] of ports.entries()) cluster.addNode(`n${String(at + 1)}`, port);
  const [first, ...newcomers] = [
    cluster.config(0),
    ...(await Promise.all(
      ["m4", "m5"].map(async (nodeId) => {
        const { config, master } = await cluster.prepareJoiningMaster(nodeId);
        master.start();
        return config;
      }),
    )),
  ];
  const local = (port = 0): string => `127.0.0.1:${String(port)}`;
  Object.assign(values, {
    scratch,
    data: first.dataDir,
    nobody: local(nobody),
    grpc: local(first.grpcPort),
    http: local(first.httpPort),
    peer1: local(first.raftPort),
    peer4: local(newcomers[0]?.raftPort),
    peer5: local(newcomers[1]?.raftPort),
  });
  await eventually(
    "all nodes are there",
    async () => ((await run("status")).text.includes("3 of 3 healthy") ? true : undefined),
    2 * patienceMs,
  );
}, 3 * patienceMs);

afterAll(async () => {
  rmSync(scratch, { recursive: true, force: true });
  await cluster.close();
}, patienceMs);

describe("each quidditch-admin command", () => {
  it("reports its result as text and as JSON", { timeout: 2 * patienceMs }, async () => {
    for (const { line, output, exit = exitCode.clean, lineForJson: json = line } of liveCommands) {
      const told = await run(line);
      expect([line, told.exit, output.test(told.text) || told.text]).toEqual([line, exit, true]);
      if (line.startsWith("plan --")) values["plan"] = /^plan (\w+)/.exec(told.text)?.[1] ?? "";
      if (specOf(line)?.flags.includes("json") === true) await expectJson(json, exit);
    }
  });

  it("supports -o name, yaml, wide and json (checked with 'member list')", async () => {
    expect((await run("member list", ["-o", "name"])).stdout).toMatch(/^(m\d\n){4}m\d$/);
    expect((await run("member list", ["-o", "yaml"])).stdout).toMatch(/^---\nmembers:/);
    expect((await run("member list", ["-o", "wide"])).stdout).toMatch(/^MEMBER_ID +NODE_ID/);
    expect((await run("member list", ["-o", "json"])).stdout).toMatch(/^\{/);
  });
});

describe("the commands in the documentation", () => {
  it("work as shown in docs/placement.md", { timeout: 2 * patienceMs }, async () => {
    const variables = { QUIDDITCH_ADMIN_ENDPOINT: values["grpc"] ?? "" };
    // Copies stay where the first block leaves them: on n1 and n2.
    await run("settings set cluster.routing.rebalance.enable=none");
    await run("index create logs --replicas 1");
    const how = { variables, replaced: { n4: "n3" }, timeoutMs: patienceMs };
    const nodes = await runBlock("docs/placement.md", "node drain n4 --wait", how);
    expect(nodes.stdout).toContain("node n3 is empty");
    const copies = await runBlock("docs/placement.md", "shard explain logs 0", {
      ...how,
      replaced: { "n1 n2": "n1 n3" },
    });
    expect(copies.stdout).toContain("would be accepted (n1 -> n3)");
    const plan = await runBlock("docs/placement.md", "plan --drain n1", { variables });
    expect(plan.stdout).toMatch(/^plan \w+ from version/);
  });

  it("work as shown in docs/troubleshooting.md", { timeout: patienceMs }, async () => {
    const { stdout } = await runBlock("docs/troubleshooting.md", "debug log-level", {
      replaced: {
        "master-1:9301": cluster.grpcAddress(0),
        "master-2:9301": cluster.grpcAddress(1),
      },
    });
    expect(stdout).toMatch(/^log level of m1: debug .*\nlog level of m2: debug /);
  });
});

/** Interrupts a command after its first output, and returns all its output. */
async function interrupted(line: string): Promise<{ code: number | null; stderr: string }> {
  const waiting = startAdmin([...wordsOf(line), ...wordsOf("--endpoint {grpc}")]);
  const hasSpoken = (): true | undefined =>
    waiting.stdout() + waiting.stderr() === "" ? undefined : true;
  await eventually(`${line} waits`, hasSpoken, patienceMs);
  waiting.interrupt();
  const { code, stderr } = await waiting.done;
  return { code, stderr };
}

describe("a long-running quidditch-admin command", () => {
  it(
    "says on Ctrl-C whether its operation continues in the cluster",
    { timeout: 2 * patienceMs },
    async () => {
      // A copy on each node: none can leave.
      await run("index create everywhere --replicas 2");
      const notes: readonly (readonly [line: string, note: string])[] = [
        ["member promote m4", "the change is complete or continues automatically"],
        [
          "node drain n3 --wait",
          "the drain continues. To see its progress: quidditch-admin node intents n3",
        ],
        ["node replace n2 n7 --wait", "To cancel it: quidditch-admin node undrain n2"],
        ["events --follow", "nothing was changed"],
      ];
      await Promise.all(
        notes.map(async ([line, note]) => {
          const stderr = expect.stringContaining(note) as string;
          expect(await interrupted(line)).toEqual({ code: interruptedExit, stderr });
        }),
      );
      expect((await run("node undrain n3")).text).toBe("cancelled for n3: drain");
      expect((await run("node undrain n2")).text).toBe("cancelled for n2: replace");
      // While the voters change, others may not.
      const isOut = async (): Promise<true | undefined> =>
        (await run("member remove m4")).text.startsWith("removed m4 ") || undefined;
      await eventually("m4 is out", isOut, patienceMs);
      await expectJson("member remove m5", exitCode.clean);
    },
  );

  it(
    "uses colours and an elapsed-time counter only if its output is a terminal",
    { timeout: patienceMs },
    async () => {
      const silent = createServer(() => undefined);
      await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
      onTestFinished(() => void silent.close());
      const { port } = silent.address() as AddressInfo;
      const waiting = `member list --timeout 2500ms --endpoint 127.0.0.1:${String(port)}`;
      const status = `status --endpoint ${values["grpc"] ?? ""}`;
      const [waited, coloured, plain, piped, late] = await Promise.all([
        atTerminal(waiting),
        atTerminal(status),
        atTerminal(status, { NO_COLOR: "1" }),
        startAdmin(status.split(" ")).done,
        startAdmin(waiting.split(" ")).done,
      ]);
      expect(waited).toMatch(/\r\u001b\[K\d s/);
      expect(coloured).toContain("health   \u001b[3");
      expect(plain).toMatch(/health {3}\w+/);
      expect(piped.stdout + piped.stderr).not.toContain("\u001b");
      expect(late.stderr).not.toContain("\r");
    },
  );
});

it("quidditch-admin reports a write error on a full disk, but not on a closed pipe", async () => {
  const into = (place: string): Promise<unknown> =>
    promisify(execFile)("bash", [
      "-c",
      `set -o pipefail; ${adminProgram} completion bash ${place}`,
    ]);
  const stderr = expect.stringMatching(
    /^quidditch-admin: cannot write the output: .*ENOSPC/,
  ) as string;
  await expect(into("> /dev/full")).rejects.toMatchObject({ code: exitCode.temporary, stderr });
  await expect(into("| true")).rejects.toMatchObject({ code: exitCode.temporary, stderr: "" });
});

/** Returns the output of a command that runs in a terminal. */
async function atTerminal(line: string, variables: Record<string, string> = {}): Promise<string> {
  const args = ["-qc", `${adminProgram} ${line}`, "/dev/null"];
  const env = { PATH: "/usr/bin:/bin", TERM: "xterm-256color", ...variables };
  const script = promisify(execFile)("script", args, { env });
  script.child.stdin?.end();
  return (await script).stdout;
}

describe("quidditch-admin", () => {
  it.each(refusedCommands)("explains why it refuses the command '%s'", async (line, says) => {
    const { exit, text } = await run(line);
    expect({ exit, text }).toEqual({
      exit: refusedExit,
      text: expect.stringMatching(says) as string,
    });
  });

  it("reports an unknown flag in one line that points to --help", async () => {
    for (const { group, name } of commands) {
      const call = `${group} ${name}`.trim();
      const { exit, text } = await run(`${call} --no-such-flag`);
      expect([call, exit, text]).toEqual([
        ...[call, exitCode.usage],
        `there is no flag --no-such-flag; see 'quidditch-admin ${call} --help'`,
      ]);
    }
  });

  it("names the required role if a token lacks it", { timeout: patienceMs }, async () => {
    const certificates = new Certificates();
    onTestFinished(() => {
      certificates.remove();
    });
    const tls = await certificates.openDaemonTls("required", {
      clock: systemClock,
      log: new FakeLog(),
    });
    const caller = { name: "prometheus", via: "token", roles: ["metrics"] } as const;
    const admission = new Admission({
      plainRoles: [],
      tokenOf: () => ({ kind: "caller", caller }),
    });
    const harness = new GrpcHarness({ admission, security: tls.of("grpc") });
    await harness.start();
    onTestFinished(async () => {
      await harness.stop();
      tls.close();
    });
    const tokenFile = join(scratch, "token");
    writeFileSync(tokenFile, newSecret(), { mode: 0o600 });
    const flags = [
      ...["--endpoint", `127.0.0.1:${String(harness.port)}`],
      ...["--ca", certificates.path("m1", "authority"), "--token-file", tokenFile],
    ];
    for (const line of asking) {
      const { exit, text } = await run(line, flags);
      expect([line, exit, text]).toEqual([
        ...[line, refusedExit],
        expect.stringMatching(
          /^refused: prometheus has the role metrics, but .* requires the role \w+/,
        ),
      ]);
    }
  });

  it(
    "fails with a temporary error if the cluster has no leader",
    { timeout: 2 * patienceMs },
    async () => {
      await Promise.all([cluster.master(1).kill(), cluster.master(2).kill()]);
      const leaderless = async (): Promise<string | undefined> => {
        const { exit, text } = await run("status");
        return exit === unhealthyExit && text.includes("leader   none") ? text : undefined;
      };
      const status = await eventually("nobody leads", leaderless, patienceMs);
      expect(status).toContain(
        "There is no leader: 1 of 3 voting masters answers, and 2 are needed",
      );
      // `status` notices the lost majority before the leader steps down.
      const steppedDown = async (): Promise<true | undefined> =>
        (await run("member list", ["--timeout", "1s"])).exit !== 0 || undefined;
      await eventually("the leader steps down", steppedDown, patienceMs);
      // A finished upgrade stays finished, and `import` contacts the Go master first.
      const others = /^(status|cluster|events|upgrade|import)/;
      const refusing = asking.filter((line) => !others.test(line));
      expect(refusing.length).toBeGreaterThan(40);
      const saysSo = /no leader was reached:|nothing was changed|is not known/;
      const runs = refusing.map(async (line) => {
        const { exit, text } = await run(line, ["--timeout", "1s"]);
        return [line, exit, saysSo.test(text) || text] as const;
      });
      for (const one of await Promise.all(runs)) {
        expect(one).toEqual([one[0], exitCode.temporary, true]);
      }
      expect(await interrupted("upgrade check --wait 10m")).toEqual({
        code: interruptedExit,
        stderr: expect.stringMatching(
          /^not yet: there is no leader[^]*nothing was changed/,
        ) as string,
      });
      const level = await run("debug log-level warn --for 1m");
      expect(level.text).toMatch(/^log level of m1: warn/);
    },
  );

  it(
    "'cluster revive' restarts a cluster in which most masters have lost their data",
    { timeout: patienceMs },
    async () => {
      const { stdout } = await runBlock("docs/members.md", "cluster revive", {
        // The test's user acts as the service's user.
        before: 'runuser() { shift 3; "$@"; }',
        replaced: { "/var/lib/quidditch/master": cluster.config(1).dataDir },
      });
      expect(stdout).toContain(
        "Nothing was changed. If no other member has a higher term or position",
      );
      const revive = `cluster revive ${cluster.config(1).dataDir}`;
      const { exit, text } = await run(`${revive} --accept-data-loss`);
      expect([exit, text]).toEqual([0, expect.stringContaining("Start this member")]);
      expect((await run(revive)).text).toContain("is already prepared");
    },
  );
});

it("the end-to-end tests run every quidditch-admin command", () => {
  const missing = commands.filter((spec) => !seen.has(spec));
  const advice = "add these commands to test/support/cli/live-commands.ts";
  expect(
    missing.map(({ group, name }) => `${group} ${name}`),
    advice,
  ).toEqual([]);
});

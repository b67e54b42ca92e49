/**
 * Runs the README and the tutorial on a fresh clone, exactly as a reader would type them. Packages
 * come from npm's cache where it has them. Commands with fixed ports run with their own network and
 * process IDs.
 */
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify, stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, describe, expect, it, type TestContext } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import { blockText, outputPatternsOf, runBlock, runPage } from "../support/page-commands.js";
import { eventually } from "../support/processes.js";
import { skipOptional } from "../support/optional-skips.js";

const run = promisify(execFile);
const root = fileURLToPath(new URL("../..", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "quidditch-readme-"));
const clone = join(folder, "quidditch-master");
/** Time limit for installing and building on a busy machine. */
const patienceMs = 600_000;

/** Ends every process in it together with the shell. */
const apart = ["--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child"];
const prepare = "ip link set lo up && mount -t tmpfs tmpfs /run";

/** Found again in every process that was started with it. */
const mark = `README_TEST=${randomUUID()}`;
const inherited = Object.entries(globalThis.process.env).filter(
  // npm and vitest set variables for their children that a user's terminal does not have.
  ([name]) =>
    !/^(npm_(?!config_(cache|registry)$)|VITEST|TEST$|NODE_(?!EXTRA_CA_CERTS$)|INIT_CWD)/.test(
      name,
    ),
);
const env: Readonly<Record<string, string | undefined>> = {
  ...Object.fromEntries(inherited),
  TERM: "xterm",
  npm_config_prefer_offline: "true",
  README_TEST: mark.split("=")[1],
};

/** Processes that were started from the terminal and still run. */
function leftOver(): readonly string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const isOurs = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0").includes(mark);
        return isOurs ? [readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ")] : [];
      } catch {
        // The process has exited, or belongs to another user.
        return [];
      }
    });
}

/** A command in a separate terminal. */
class TerminalSession {
  readonly #script;
  readonly ended: Promise<number | null>;
  #text = "";

  constructor(commands: string) {
    // A window that is large enough for every line of the demo.
    const typed = `stty rows 60 cols 200\n${commands}`;
    this.#script = spawn("script", ["-qefc", typed, "/dev/null"], { cwd: clone, env });
    this.#script.stdout.on("data", (chunk: Buffer) => (this.#text += chunk.toString()));
    this.ended = new Promise((resolve) => this.#script.on("close", resolve));
  }

  get lines(): readonly string[] {
    return stripVTControlCharacters(this.#text).split(/[\r\n]+/);
  }

  type(keys: string): void {
    this.#script.stdin.write(keys);
  }
}

const controlC = "\x03";
const shownOutputs = outputPatternsOf("README.md");
const outputOfStart = assertDefined(shownOutputs[0], "the README shows the output of npm start");
const outputOfCurl = assertDefined(shownOutputs[1], "the README shows the output of curl");
const outputOfTest = assertDefined(shownOutputs[2], "the README shows the output of npm test");

/** Runs the README's write and search. The demo uses other ports if its usual ones are in use. */
async function expectWriteAndSearch(demoOutput: string): Promise<void> {
  const [, first = "", second = ""] = /^documents: (\S+), (\S+),/m.exec(demoOutput) ?? [];
  // With the quote, the second replacement cannot match the result of the first.
  const replaced = { "'127.0.0.1:9200": `'${first}`, "'127.0.0.1:9201": `'${second}` };
  const { stdout } = await runBlock("README.md", "Moby-Dick", { replaced, timeoutMs: patienceMs });
  expect(stdout).toMatch(outputOfCurl);
}

async function needNamespaces(context: TestContext): Promise<void> {
  await run("unshare", [...apart, "sh", "-c", prepare]).catch(() =>
    skipOptional(context, "needs root, unshare and ip, for a network of its own"),
  );
}

beforeAll(async () => {
  await run("git", ["clone", "--quiet", root, clone]);
}, patienceMs);

afterAll(() => {
  rmSync(folder, { recursive: true, force: true });
}, patienceMs);

describe("the README, on a fresh clone", () => {
  it(
    "has a quick start that runs a working demo cluster until Ctrl-C",
    async () => {
      const session = new TerminalSession(blockText("README.md", "npm start"));
      try {
        const isUp = (): true | undefined =>
          session.lines.some((line) => line.includes("data nodes (gRPC): ")) ? true : undefined;
        const failed = session.ended.then((code) => {
          throw new Error(`it ended with ${String(code)}:\n${session.lines.slice(-40).join("\n")}`);
        });
        await Promise.race([eventually("the demo is up", isUp, patienceMs), failed]);
        const shown = session.lines
          .join("\n")
          .replaceAll("\\\n", "")
          .split("\n")
          .map((line) => line.trim());
        expect(shown.join("\n")).toMatch(outputOfStart);
        const commands = new Set(
          shown.filter((line) => /^(curl|dist\/quidditch-admin) /.test(line)),
        );
        expect(commands.size).toBe(7);
        const outputs: string[] = [];
        for (const command of commands) {
          const { stdout } = await run("bash", ["-c", command], { cwd: clone, env });
          expect(stdout, command).not.toBe("");
          outputs.push(stdout);
        }
        expect(outputs.join()).toMatch(/Treasure Island.*"created".*Doctor Moreau/s);
        await expectWriteAndSearch(shown.join("\n"));
        expect(leftOver().length).toBeGreaterThan(6);
      } finally {
        session.type(controlC);
      }
      // A shell reports status 130 after Ctrl-C.
      expect([0, 130]).toContain(await session.ended);
      const isOver = (): true | undefined => (leftOver().length === 0 ? true : undefined);
      await eventually("nothing is left of it", isOver, 60_000);
    },
    patienceMs,
  );

  it(
    "has an npm test command that passes and prints the output shown",
    async () => {
      const command = blockText("README.md", "npm test").trim();
      const session = new TerminalSession(`${command} -- test/unit/common/base/random.test.ts`);
      expect(await session.ended, session.lines.join("\n")).toBe(0);
      expect(session.lines.map((line) => line.trim()).join("\n")).toMatch(outputOfTest);
    },
    patienceMs,
  );

  it(
    "has working commands that start a master and a data node manually",
    async (context) => {
      await needNamespaces(context);
      // Without a build, the block would wait for a master until the time limit.
      expect(readdirSync(clone)).toContain("dist");
      const { stdout } = await runBlock("README.md", "dist/quidditch-admin index show books", {
        directory: clone,
        within: ["unshare", ...apart],
        timeoutMs: patienceMs,
        // The clone itself is below the machine's /tmp.
        before: prepare,
        replaced: { "/tmp/": `${folder}/` },
      });
      expect(stdout).toContain("index books: green, 2 shards");
    },
    patienceMs,
  );
});

describe("the tutorial", () => {
  it(
    "has commands that print the documented outputs, in order",
    async (context) => {
      await needNamespaces(context);
      rmSync(join(clone, ".quidditch"), { recursive: true, force: true });
      const firstTerminal = `npm() {
        node src/bootstrap.mjs "$@" > ${folder}/demo.txt 2>&1 &
        until grep -qs Ctrl-C ${folder}/demo.txt; do kill -0 $!; sleep 0.2; done
      }`;
      const { stdout } = await runPage("docs/tutorial.md", {
        directory: clone,
        within: ["unshare", ...apart],
        timeoutMs: patienceMs,
        before: `${prepare}\n${firstTerminal}`,
      });
      const outputs = outputPatternsOf("docs/tutorial.md");
      expect(outputs.length).toBeGreaterThan(10);
      let rest = stdout;
      for (const output of outputs) {
        expect(rest).toMatch(output);
        const { index = 0, 0: matched = "" } = output.exec(rest) ?? {};
        rest = rest.slice(index + matched.length);
      }
    },
    patienceMs,
  );
});

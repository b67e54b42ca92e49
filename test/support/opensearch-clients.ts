/** Runs the programs that `test/opensearch/clients/install.sh` downloads. */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { TestContext } from "vitest";
import { skipOptional } from "./optional-skips.js";

const run = promisify(execFile);
const folder = fileURLToPath(new URL("../opensearch/clients", import.meta.url));
const { XDG_CACHE_HOME: caches = join(homedir(), ".cache") } = globalThis.process.env;
const cache = join(caches, "quidditch-clients");
const jars = join(cache, "java/*");
const pythonVariables = { PYTHONPATH: join(cache, "python"), PYTHONDONTWRITEBYTECODE: "1" };

/** The file that lists the packages of each language or tool, and the programs that it needs. */
const downloads = {
  python: ["requirements.txt", "python3 with pip"],
  go: ["go.mod", "Go 1.26"],
  java: ["pom.xml", "a JDK 17 and mvn"],
  curator: ["curator.txt", "python3 with pip"],
  elasticdump: ["elasticdump/package-lock.json", "npm"],
} as const;

/** A method and its arguments. All clients use the same names. */
export type Call = readonly [name: string, parameters?: Readonly<Record<string, unknown>>];

/** The calls of the clients for JavaScript and Python. */
export function sharedCalls(): readonly Call[] {
  return JSON.parse(readFileSync(join(folder, "calls.json"), "utf8")) as readonly Call[];
}

/** Skips a test if the clients of the language, or the tool, are not installed. */
export function needClients(context: TestContext, name: keyof typeof downloads): void {
  const [manifest, programs] = downloads[name];
  const textOf = (path: string): string | undefined => {
    try {
      return readFileSync(path, "utf8");
    } catch {
      return undefined;
    }
  };
  if (textOf(join(cache, name, basename(manifest))) !== textOf(join(folder, manifest))) {
    const reason = `needs ${programs}; then run: test/opensearch/clients/install.sh`;
    // `.ci/run` installs all programs except Go.
    if (name === "go") skipOptional(context, reason);
    context.skip(reason);
  }
}

/** Starts a script of `test/opensearch/clients` that uses the client for Python. */
export function startPython(
  script: string,
  args: readonly string[],
): ChildProcessWithoutNullStreams {
  const env = { ...globalThis.process.env, ...pythonVariables };
  return spawn("python3", ["-W", "ignore", script, ...args], { cwd: folder, env });
}

interface JavaLines {
  readonly main: string;
  readonly lines: readonly string[];
}

/** Each function returns a line for each call: its name, and the status or the error. */
export const programs = {
  python: (urls: readonly string[]): Promise<readonly string[]> =>
    linesOf("python3", ["-W", "ignore", "calls.py", ...urls], pythonVariables),
  go: (urls: readonly string[]): Promise<readonly string[]> => linesOf("go", ["run", ".", ...urls]),
  /** Runs both clients for Java. Writes compiled classes to the folder `classes`. */
  java: async (urls: readonly string[], classes: string): Promise<readonly JavaLines[]> => {
    const mains = ["JavaClient", "HighLevelClient"];
    const sources = ["Calls", ...mains].map((name) => `${name}.java`);
    // For short programs, the second compiler of the virtual machine costs more than it saves.
    const machine = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
    const compiler = [...machine.map((flag) => `-J${flag}`), "-nowarn", "-proc:none"];
    await linesOf("javac", [...compiler, "-cp", jars, "-d", classes, ...sources]);
    const flags = [...machine, "-cp", `${jars}:${classes}`];
    const found: JavaLines[] = [];
    // One after the other, because they create indices with the same names.
    for (const main of mains)
      found.push({ main, lines: await linesOf("java", [...flags, main, ...urls]) });
    return found;
  },
};

/** Each function returns the lines of the output, and rejects if the exit status is not 0. */
export const tools = {
  curator: (args: readonly string[]): Promise<readonly string[]> =>
    linesOf("python3", ["-W", "ignore", "-c", "from curator.cli import cli; cli()", ...args], {
      PYTHONPATH: join(cache, "curator"),
    }),
  elasticdump: (args: readonly string[]): Promise<readonly string[]> =>
    linesOf(
      globalThis.process.execPath,
      [join(cache, "elasticdump/project/node_modules/elasticdump/bin/elasticdump"), ...args],
      // The program loads the SDK of AWS, which must not search for credentials.
      { AWS_EC2_METADATA_DISABLED: "true" },
    ),
};

async function linesOf(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const options = { cwd: folder, env: { ...globalThis.process.env, ...env } };
  const { stdout } = await run(program, args, options);
  return stdout.split("\n").filter((line) => line !== "");
}

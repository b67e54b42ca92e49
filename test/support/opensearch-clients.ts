/**
 * Runs real OpenSearch clients and tools for the end-to-end tests. The script
 * `test/compatibility/opensearch/clients/install.sh` downloads them into a cache folder.
 */
import { type ChildProcessWithoutNullStreams, execFile, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { TestContext } from "vitest";
import { skipOptional } from "./optional-skips.js";

const runProgram = promisify(execFile);
const sourceFolder = fileURLToPath(new URL("../compatibility/opensearch/clients", import.meta.url));
const { XDG_CACHE_HOME: cacheHome = join(homedir(), ".cache") } = globalThis.process.env;
export const cacheFolder: string = join(cacheHome, "quidditch-clients");
const jars = join(cacheFolder, "java/*");
const pythonEnv = { PYTHONPATH: join(cacheFolder, "python"), PYTHONDONTWRITEBYTECODE: "1" };

/** For each language or tool: the manifest that lists its packages, and its prerequisites. */
const downloads = {
  python: ["requirements.txt", "python3 with pip"],
  go: ["go.mod", "Go 1.27"],
  java: ["pom.xml", "a JDK 25 and mvn"],
  curator: ["curator.txt", "python3 with pip"],
  elasticdump: ["elasticdump/package-lock.json", "npm"],
  loggers: ["programs/loggers/package-lock.json", "npm"],
  libraries: ["programs/libraries.txt", "Python 3.15 with pip"],
  benchmark: ["programs/benchmark.txt", "pip, and the Python of Debian 12"],
  syslog: ["programs/syslog.txt", "Debian 12"],
  gitea: ["programs/gitea.txt", "micromamba"],
  zipkin: ["programs/zipkin/pom.xml", "a JDK 25 and mvn"],
  "spring-data": ["programs/spring-data/pom.xml", "a JDK 25 and mvn"],
  "hibernate-search": ["programs/hibernate-search/pom.xml", "a JDK 25 and mvn"],
  olivere: ["programs/olivere/go.mod", "Go 1.27"],
  jaeger: ["programs/jaeger/go.mod", "Go 1.27"],
  telegraf: ["programs/telegraf/go.mod", "Go 1.27"],
} as const;

/** A method name, such as `indices.get_template`, and its parameters. */
export type Call = readonly [name: string, parameters?: Readonly<Record<string, unknown>>];

/** Returns the API calls that the tests make with both the JavaScript and the Python client. */
export function sharedCalls(): readonly Call[] {
  return JSON.parse(readFileSync(join(sourceFolder, "calls.json"), "utf8")) as readonly Call[];
}

/** Skips a test if the clients of the language, or the tool, are not installed. */
export function skipWithoutClients(context: TestContext, name: keyof typeof downloads): void {
  const [manifest, prerequisites] = downloads[name];
  // install.sh copies the manifest into the cache. If the copy differs, the clients are outdated.
  const manifestCopy = join(cacheFolder, name, basename(manifest));
  const expected = readFileSync(join(sourceFolder, manifest), "utf8");
  if (!existsSync(manifestCopy) || readFileSync(manifestCopy, "utf8") !== expected) {
    const flag = manifest.startsWith("programs/") ? " --programs" : "";
    const reason = `needs ${prerequisites}; then run: test/compatibility/opensearch/clients/install.sh${flag}`;
    // Both calls throw. A plain skip fails CI, which installs all clients except the one for Go.
    if (name === "go") skipOptional(context, reason);
    context.skip(reason);
  }
}

/** Starts a script of `test/compatibility/opensearch/clients` that uses the client for Python. */
export function startPython(
  script: string,
  args: readonly string[],
): ChildProcessWithoutNullStreams {
  const env = { ...globalThis.process.env, ...pythonEnv };
  return spawn("python3", ["-W", "ignore", script, ...args], { cwd: sourceFolder, env });
}

interface JavaOutput {
  readonly main: string; // Name of the main class.
  readonly lines: readonly string[];
}

/** Each function runs a program, and returns a line per API call: name, then status or error. */
export const clientPrograms = {
  python: (urls: readonly string[], script = "calls.py"): Promise<readonly string[]> =>
    runForLines("python3", ["-W", "ignore", script, ...urls], pythonEnv),
  go: (urls: readonly string[]): Promise<readonly string[]> =>
    runForLines("go", ["run", ".", ...urls]),
  /** Runs the Java client and the high-level REST client. Compiles into `classFolder`. */
  java: async (
    urls: readonly string[],
    classFolder: string,
    mainClasses: readonly string[] = ["JavaClient", "HighLevelClient"],
  ): Promise<readonly JavaOutput[]> => {
    const sources = ["Calls", ...mainClasses].map((name) => `${name}.java`);
    // For short programs, the optimizing JIT compiler costs more than it saves.
    const jvmFlags = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
    const javacFlags = [...jvmFlags.map((flag) => `-J${flag}`), "-nowarn", "-proc:none"];
    await runForLines("javac", [...javacFlags, "-cp", jars, "-d", classFolder, ...sources]);
    const flags = [...jvmFlags, "-cp", `${jars}:${classFolder}`];
    const outputs: JavaOutput[] = [];
    // One after the other, because both programs create indices with the same names.
    for (const main of mainClasses)
      outputs.push({ main, lines: await runForLines("java", [...flags, main, ...urls]) });
    return outputs;
  },
};

/** Each function returns the lines of the output, and rejects if the exit status is not 0. */
export const tools = {
  curator: (args: readonly string[]): Promise<readonly string[]> =>
    runForLines("python3", ["-W", "ignore", "-c", "from curator.cli import cli; cli()", ...args], {
      PYTHONPATH: join(cacheFolder, "curator"),
    }),
  elasticdump: (args: readonly string[]): Promise<readonly string[]> =>
    runForLines(
      globalThis.process.execPath,
      [join(cacheFolder, "elasticdump/project/node_modules/elasticdump/bin/elasticdump"), ...args],
      // elasticdump loads the AWS SDK, which must not query the EC2 metadata service.
      { AWS_EC2_METADATA_DISABLED: "true" },
    ),
};

async function runForLines(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const options = { cwd: sourceFolder, env: { ...globalThis.process.env, ...env } };
  const { stdout } = await runProgram(program, args, options);
  return stdout.split("\n").filter((line) => line !== "");
}

/** Starts, signals and stops the built programs, finds free ports, and polls for conditions. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createWriteStream, existsSync, readFileSync, type WriteStream } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { logFaults } from "./log-lines.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
export const masterProgram: string = join(root, "dist/quidditch-master");
export const adminProgram: string = join(root, "dist/quidditch-admin");
export const nodeProgram: string = join(root, "dist/quidditch-node");
export const devnodeProgram: string = join(root, "dist/quidditch-devnode");
/** The PATH of started programs, so that they do not depend on the environment of the test. */
export const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * Election timeout of the masters in test files. A busy machine can pause a leader for longer than
 * the default timeout. A killed leader is still replaced at once, because its connections close.
 */
export const electionTimeoutMs = 3_000;
/** False in benchmarks and other tools, whose masters keep the defaults of the product. */
const isInTestFile = globalThis.process.env["VITEST"] !== undefined;

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A child process that a test can start, stop and start again. Its output goes to `logFile`. */
export class ManagedProcess {
  readonly name: string;
  readonly logFile: string;
  /** Path of the executable. A test can switch to another build between two starts. */
  program: string;
  /** If true, `masterProgram` starts with `electionTimeoutMs` instead of the adaptive default. */
  hasFixedElectionTimeout: boolean = isInTestFile;
  readonly #args: readonly string[];
  readonly #log: WriteStream;
  /** Paths of all executables that have been started with this `logFile`. */
  readonly #startedPrograms = new Set<string>();
  #child: ChildProcess | undefined;
  #exit: Promise<Exit> = Promise.resolve({ code: null, signal: null });

  constructor(
    name: string,
    command: { readonly program: string; readonly args: readonly string[] },
    logFile: string,
  ) {
    this.name = name;
    this.logFile = logFile;
    this.program = command.program;
    this.#args = command.args;
    this.#log = createWriteStream(logFile, { flags: "a" });
  }

  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`${this.name} is not running`);
    return pid;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** If `stderr` is a file descriptor, the process logs there instead of to `logFile`. */
  start(extraArgs: readonly string[] = [], stderr: number | "pipe" = "pipe"): void {
    if (this.#child !== undefined) throw new Error(`${this.name} is running already`);
    const isFixed = this.hasFixedElectionTimeout && this.program === masterProgram;
    const timing = isFixed ? { QUIDDITCH_RAFT_ELECTION_TIMEOUT: `${electionTimeoutMs}ms` } : {};
    const child = spawn(this.program, [...this.#args, ...extraArgs], {
      stdio: ["ignore", "pipe", stderr],
      // The default memory of a data node depends on the machine.
      env: { PATH: systemPath, QUIDDITCH_NODE_MEMORY: "1GiB", ...timing },
    });
    this.#child = child;
    this.#startedPrograms.add(this.program);
    child.stdout?.pipe(this.#log, { end: false });
    child.stderr?.pipe(this.#log, { end: false });
    this.#exit = new Promise((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (code, signal) => {
        if (this.#child === child) this.#child = undefined;
        resolve({ code, signal });
      });
    });
  }

  /** Sends a signal to the process, but not to its children. Does nothing if it is not running. */
  signal(name: NodeJS.Signals): void {
    this.#child?.kill(name);
  }

  /** Closes the pipe of standard error, so that the process cannot write its log. */
  closeStderr(): void {
    this.#child?.stderr?.destroy();
  }

  /** Waits until the process has ended. Resolves at once, with nulls, if it was never started. */
  exit(): Promise<Exit> {
    return this.#exit;
  }

  /** Says how the process has ended, or that it still runs after `waitMs`. */
  async describe(waitMs: number): Promise<string> {
    const exit = await Promise.race([this.#exit, sleep(waitMs)]);
    if (exit === undefined) return `${this.name} is running`;
    if (exit.signal === "SIGKILL") return `${this.name} got SIGKILL, from the test or for memory`;
    const logEnd = existsSync(this.logFile) ? this.log().slice(-1000) : "";
    return `${this.name} ended with ${String(exit.signal ?? exit.code)}; its log ends: ${logEnd}`;
  }

  async kill(): Promise<Exit> {
    this.signal("SIGKILL");
    return this.#exit;
  }

  async stop(): Promise<Exit> {
    this.signal("SIGTERM");
    return this.#exit;
  }

  log(): string {
    return readFileSync(this.logFile, "utf8");
  }

  /** Checks the format of the log, but only if no program except `masterProgram` has written it. */
  malformedLogLines(): readonly string[] {
    const ranOnlyMaster = [...this.#startedPrograms].every((program) => program === masterProgram);
    return ranOnlyMaster && this.#startedPrograms.size > 0 ? logFaults(this.log()) : [];
  }

  /** Closes the log file. Does not stop the process. */
  close(): void {
    this.#log.end();
  }
}

// Each Vitest worker has a separate range of ports, below the kernel's ephemeral ports.
const firstPort = 11_000;
const portsPerWorkerCount = 1_300;
const workersCountMax = 16;

const workerId = Number(globalThis.process.env["VITEST_POOL_ID"] ?? 0) % workersCountMax;
const firstPortOfWorker = firstPort + workerId * portsPerWorkerCount;
/** Starts at a random offset, because other test runs on this machine use the same ranges. */
let nextOffset = Math.floor(Math.random() * portsPerWorkerCount);

/** Returns distinct unused ports. No other test of this run gets them. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = firstPortOfWorker + (nextOffset % portsPerWorkerCount);
    nextOffset += 1;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

/** Finds `count` consecutive free ports, and returns the first. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    const ports = await freePorts(count);
    const [first = 0] = ports;
    if (ports.every((port, offset) => port === first + offset)) return first;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen(port, "127.0.0.1"), "listening");
  } catch {
    return false;
  }
  await once(server.close(), "close");
  return true;
}

/** Retries `probe` while it throws or returns undefined. Throws after `timeoutMs`. */
export async function eventually<T>(
  description: string,
  probe: () => Promise<T | undefined> | T | undefined,
  timeoutMs = 15_000,
): Promise<T> {
  const startMs = performance.now();
  let lastError: unknown;
  while (performance.now() < startMs + timeoutMs) {
    try {
      const value = await probe();
      if (value !== undefined) return value;
    } catch (thrown) {
      lastError = thrown;
    }
    // The pause grows from 25 to 100 ms, because each poll takes CPU time from the cluster.
    const waitedMs = performance.now() - startMs;
    await sleep(Math.min(100, 25 + waitedMs / 20));
  }
  const lastErrorText = `last error: ${String(lastError)}`;
  throw new Error(`not within ${String(timeoutMs)} ms: ${description}; ${lastErrorText}`);
}

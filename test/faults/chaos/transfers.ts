/**
 * Imports a file with quidditch-admin, exports the new index, and imports that export in the next
 * round. Commands are killed and repeated. Each export must have exactly the first documents.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { adminProgram, systemPath } from "../../support/processes.js";
import type { ChaosDataNodes } from "./data-nodes.js";
import { backOffMs, fileChangesCountMax, healWithinMs, importsCountMax } from "./limits.js";
import { retriesCountMax, transferDocumentsCount, transferPauseMs } from "./limits.js";

/** The history of the masters omits these indices. */
export const transferPrefix = "transfer-";

const settings = { number_of_shards: 2, number_of_replicas: 1, max_result_window: 1000 };
const mappings = { properties: { serial: { type: "long" }, price: { type: "double" } } };

export class Transfers {
  readonly #nodes: ChaosDataNodes;
  readonly #random: Random;
  readonly #folder: string;
  readonly #file: string;
  readonly #documents = documentLines();
  readonly #counts = { import: 0, export: 0, killed: 0, failed: 0, resumed: 0 };
  readonly #findings: string[] = [];
  #command: "import" | "export" = "import";
  #indexNumber = 1;

  constructor(nodes: ChaosDataNodes, directory: string, seed: number) {
    this.#nodes = nodes;
    this.#random = createRandom(seed);
    this.#folder = join(directory, "transfers");
    this.#file = join(this.#folder, "documents.ndjson");
    const header = JSON.stringify({ documents: transferDocumentsCount, settings, mappings });
    mkdirSync(this.#folder);
    writeFileSync(this.#file, `${header}\n${this.#documents}`);
  }

  async run(stop: AbortSignal): Promise<void> {
    while (!stop.aborted && this.#findings.length === 0) {
      await this.#attempt(stop, 1 + this.#random.below(fileChangesCountMax));
      await wait(transferPauseMs, undefined, { signal: stop }).catch(() => undefined);
    }
  }

  /** Without faults, the last round must end. Returns the problems. */
  async check(): Promise<readonly string[]> {
    const deadline = AbortSignal.timeout(2 * healWithinMs);
    const exportsCount = this.#counts.export;
    while (this.#counts.export === exportsCount && this.#findings.length === 0) {
      if (deadline.aborted) return [`the last ${this.#command} fails, see ${this.#folder}.log`];
      await this.#attempt(deadline, Infinity);
      await wait(backOffMs);
    }
    return this.#findings;
  }

  summary(): string {
    const counts = Object.entries(this.#counts).map(([name, count]) => `${name} ${count}`);
    return `transfers: ${counts.join(", ")}`;
  }

  /** Kills the command after `changesCount` changes of its files, or at `stop`. */
  async #attempt(stop: AbortSignal, changesCount: number): Promise<void> {
    const { all } = this.#nodes;
    const { url } = assertDefined(all[this.#random.below(all.length)], "there are nodes");
    const index = `${transferPrefix}${this.#indexNumber}`;
    const args = ["index", this.#command, index, this.#file, "--url", url];
    const child = spawn(adminProgram, args, {
      stdio: ["ignore", "ignore", "pipe"],
      env: { PATH: systemPath },
    });
    const kill = (): void => void child.kill("SIGKILL");
    let seenCount = 0;
    const watcher = watch(this.#folder, () => {
      if (++seenCount === changesCount) kill();
    });
    let stderr = "";
    child.stderr.on("data", (chunk: Buffer) => {
      stderr += chunk.toString();
      // Long pauses between retries would take most of a short run.
      if (changesCount < Infinity && stderr.split("trying again").length > retriesCountMax + 1)
        kill();
    });
    stop.addEventListener("abort", kill);
    process.once("exit", kill);
    await once(child, "close");
    process.off("exit", kill);
    stop.removeEventListener("abort", kill);
    watcher.close();
    const end = child.exitCode ?? child.signalCode;
    appendFileSync(`${this.#folder}.log`, `${args.join(" ")}: ${end}\n${stderr}`);
    if (stderr.includes("resuming the")) this.#counts.resumed += 1;
    if (end === 0) this.#onSuccess(index);
    else this.#counts[end === "SIGKILL" ? "killed" : "failed"] += 1;
    // An import can be killed between the removal of its progress file and its exit.
    if (stderr.includes("import under another name")) this.#indexNumber += 1;
  }

  #onSuccess(index: string): void {
    this.#counts[this.#command] += 1;
    if (this.#command === "import") {
      this.#command = "export";
      return;
    }
    const text = readFileSync(this.#file, "utf8");
    const headerEnd = text.indexOf("\n") + 1;
    const { documents } = JSON.parse(text.slice(0, headerEnd)) as { documents: unknown };
    if (documents !== transferDocumentsCount || text.slice(headerEnd) !== this.#documents) {
      this.#findings.push(`the export of ${index} differs from its import, see ${this.#file}`);
    }
    if (this.#indexNumber >= importsCountMax) return;
    this.#command = "import";
    this.#indexNumber += 1;
  }
}

/** Sorted by ID, like an export. Parsing and formatting a source would change its price. */
function documentLines(): string {
  const lines = Array.from({ length: transferDocumentsCount }, (_, serial) => {
    const id = String(serial).padStart(6, "0");
    return `{"index":{"_id":"${id}"}}\n{"serial":${serial},"price":${serial}.10}\n`;
  });
  return lines.join("");
}

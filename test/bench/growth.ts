/** Fills three masters, each in a cgroup of 512 MiB, and restarts them. */
import { readFileSync } from "node:fs";

import { eventually } from "../support/processes.js";
import type { Verdict } from "./bars.js";
import { limitedProgram } from "./cgroups.js";
import type { Run } from "./compare.js";
import { BenchMasters } from "./bench-masters.js";
import type { Part } from "./report.js";

const limitMib = 512;
const sharedBarMib = 300;
const sharingCount = 10_000;
const clientsCount = 4;
const readyWithinMs = 300_000;

function fields(tag: string): object {
  const all = Array.from({ length: 1000 }, (_, at) => `field_${tag}_${String(at)}`);
  const type = { type: "keyword", ignore_above: 1024 };
  return { properties: Object.fromEntries(all.map((name) => [name, type])) };
}

const differentMappings: Readonly<Record<string, (tag: string) => object>> = {
  "900 KB": (tag) => ({ _meta: { pad: tag + "x".repeat(900_000) } }),
  "1000 fields": fields,
};

export async function benchGrowth(run: Run): Promise<Part> {
  const program = limitedProgram(run.lifetime, limitMib);
  const cases = [
    ...Object.entries(differentMappings).map(
      ([name, mappingOf]) => [name, (filled: Filled) => fillUp(filled, mappingOf)] as const,
    ),
    ["one template", share] as const,
    ["one long setting", replace] as const,
  ];
  const verdicts: Verdict[] = [];
  for (const [name, fill] of cases.filter(([one]) => one.includes(run.only ?? ""))) {
    run.say(name);
    const filled = new Filled(await BenchMasters.start(run, { program }));
    const found = [...(await fill(filled)), await filled.restart()];
    verdicts.push(...found.map((one) => ({ ...one, bar: `${name}: ${one.bar}` })));
    await filled.kill();
  }
  return { lines: [`three masters, each in a cgroup of ${String(limitMib)} MiB`], verdicts };
}

async function fillUp(filled: Filled, mappingOf: (tag: string) => object): Promise<Verdict[]> {
  const bodyOf = (tag: string): object => ({ mappings: mappingOf(tag) });
  const rejection = await filled.create(Infinity, bodyOf);
  const { count } = filled;
  await filled.ask("DELETE", "/logs-1*");
  const afterDeletion = await filled.create(count + 2, bodyOf);
  return [
    {
      bar: "growth is rejected, and no master ends",
      measured: `${String(count)} indices, peak ${filled.peakMib().toFixed(0)} MiB`,
      met: rejection?.includes("cannot grow") === true && filled.areAllRunning,
    },
    {
      bar: "deleting indices ends the rejection",
      measured: afterDeletion ?? "accepted",
      met: afterDeletion === undefined,
    },
  ];
}

async function share(filled: Filled): Promise<Verdict[]> {
  const template = { index_patterns: ["logs-*"], template: { mappings: fields("") } };
  await filled.ask("PUT", "/_index_template/logs", template);
  const rejection = await filled.create(sharingCount, () => ({}));
  const peakMib = filled.peakMib();
  return [
    {
      bar: `${String(sharingCount)} indices need < ${String(sharedBarMib)} MiB`,
      measured: rejection ?? `peak ${peakMib.toFixed(0)} MiB`,
      met: rejection === undefined && filled.areAllRunning && peakMib < sharedBarMib,
    },
  ];
}

/** The state stays small, but the log and the history for watchers do not. */
async function replace(filled: Filled): Promise<Verdict[]> {
  let failure = await filled.create(1, () => ({}));
  for (let count = 0; count < 1200 && failure === undefined; count += 1) {
    const settings = { "index.query.default_field": String(count).padEnd(500_000, "x") };
    failure = await filled.ask("PUT", "/logs-1/_settings", settings);
  }
  const measured = failure ?? `peak ${filled.peakMib().toFixed(0)} MiB`;
  const met = failure === undefined && filled.areAllRunning;
  return [{ bar: "no master ends after 1200 changes", measured, met }];
}

class Filled {
  readonly #masters: BenchMasters;
  #member = 0;
  /** Number of indices that were requested. */
  count = 0;

  constructor(masters: BenchMasters) {
    this.#masters = masters;
  }

  get areAllRunning(): boolean {
    return this.#masters.cluster.masters.every(({ isRunning }) => isRunning);
  }

  /** The highest resident memory that a running master has had. */
  peakMib(): number {
    const peaks = this.#masters.pids.map((pid) => {
      const status = readFileSync(`/proc/${String(pid)}/status`, "utf8");
      return Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024;
    });
    return Math.max(...peaks);
  }

  /** Returns the response if its status is not 200. */
  async ask(
    method: string,
    path: string,
    body?: object,
    member = this.#member,
  ): Promise<string | undefined> {
    const port = String(this.#masters.cluster.config(member).httpPort);
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { "content-type": "application/json" },
      body: body === undefined ? null : JSON.stringify(body),
    });
    const text = await response.text();
    return response.ok ? undefined : text;
  }

  /** Creates indices at the leader, and returns the first rejection. */
  async create(countMax: number, bodyOf: (tag: string) => object): Promise<string | undefined> {
    this.#member = await this.#masters.leader();
    let rejection: string | undefined;
    const client = async (): Promise<void> => {
      while (rejection === undefined && this.count < countMax) {
        this.count += 1;
        const tag = String(this.count);
        const failure = await this.ask("PUT", `/logs-${tag}?wait_for_active_shards=0`, bodyOf(tag));
        rejection ??= failure;
      }
    };
    await Promise.all(Array.from({ length: clientsCount }, client));
    return rejection;
  }

  async kill(): Promise<void> {
    await Promise.all(this.#masters.cluster.masters.map((one) => one.kill()));
  }

  async restart(): Promise<Verdict> {
    const { cluster } = this.#masters;
    await this.kill();
    cluster.startAll();
    const isReady = async (): Promise<true | undefined> => {
      if (!this.areAllRunning) return true;
      const failures = cluster.configs.map((_, member) =>
        this.ask("GET", "/ready", undefined, member),
      );
      return (await Promise.all(failures)).every((one) => one === undefined) || undefined;
    };
    await eventually("the masters are ready", isReady, readyWithinMs);
    return {
      bar: "all restart after kill -9",
      measured: `peak ${this.peakMib().toFixed(0)} MiB`,
      met: this.areAllRunning && this.peakMib() < limitMib,
    };
  }
}

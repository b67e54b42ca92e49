/** The documents of a week, as a log shipper sends them. A number always gives the same one. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createRandom } from "../../../../src/common/base/random.js";

export const hourMs = 3_600_000;
export const dayMs: number = 24 * hourMs;
export const daysCount = 7;
export const firstDayMs: number = Date.UTC(2026, 5, 1);

export const weekMappings: object = {
  dynamic_templates: [
    { names: { match_mapping_type: "string", mapping: { type: "keyword", ignore_above: 1024 } } },
  ],
  properties: {
    "@timestamp": { type: "date" },
    message: { type: "text" },
    source: { properties: { ip: { type: "ip" } } },
  },
};

export interface LogFile {
  readonly name: string;
  readonly lines: readonly string[];
}

export interface Line {
  readonly "@timestamp": string;
  readonly message: string;
  readonly host: { readonly name: string };
  readonly source: { readonly ip: string };
  readonly trace: { readonly id: string };
}

/** @throws Error if the folder has no lines */
export function logFilesIn(folder: string): LogFile[] {
  const names = readdirSync(folder).filter((name) => name.endsWith(".log"));
  const files = names.sort().flatMap((name) => {
    const lines = readFileSync(join(folder, name), "utf8").match(/[^\r\n\ufeff]+/g);
    return lines === null ? [] : { name: name.slice(0, -".log".length).toLowerCase(), lines };
  });
  if (files.length === 0) throw new Error(`--logs ${folder} needs files named *.log with lines`);
  return files;
}

export class Week {
  /** Higher and negative numbers give the lines after and before the week. */
  readonly linesCount: number;
  readonly #files: readonly LogFile[];

  constructor(files: readonly LogFile[], linesCount: number) {
    this.#files = files;
    this.linesCount = linesCount;
  }

  /** The long numbers of a message get a new end, so that it rarely repeats. */
  lineAt(number: number): Line {
    const random = createRandom(number >>> 0);
    const oftenLow = (end: number): number => Math.floor(end ** (random.uint32() / 2 ** 32));
    const digitsOf = (end: number, radix: number): string =>
      (end + random.below(end)).toString(radix).slice(1);
    const fileNumber = random.below(this.#files.length);
    const { name = "", lines = [] } = this.#files[fileNumber] ?? {};
    const [machine, visitor] = [oftenLow(120), oftenLow(200_000)];
    const timeMs = firstDayMs + Math.floor((number * daysCount * dayMs) / this.linesCount);
    const line = {
      "@timestamp": new Date(timeMs).toISOString(),
      message: (lines[random.below(lines.length)] ?? "").replace(/(?<=\d)\d{3}(?!\d)/g, () =>
        digitsOf(1000, 10),
      ),
      log: {
        level: random.below(100) < 3 ? "error" : "info",
        offset: 140 * Math.abs(number),
        file: { path: `/srv/${name}/logs/today.log` },
      },
      service: { name, version: `2.${fileNumber % 4}.1` },
      host: {
        name: `app-${machine}`,
        ip: `192.168.1.${machine}`,
        os: { name: "ubuntu", version: "24.04" },
      },
      agent: {
        type: "filebeat",
        version: "8.14.3",
        id: `c81e728d-9d4c-4f63-b067-${1e11 + machine}`,
      },
      cloud: { region: `eu-${machine % 3}`, zone: `eu-${machine % 3}-${machine % 9}` },
      source: { ip: `10.${visitor >> 16}.${(visitor >> 8) % 256}.${visitor % 256}` },
      response: {
        status: [302, 404, 500][random.below(30)] ?? 200,
        bytes: oftenLow(1_000_000),
        ms: oftenLow(30_000),
      },
      trace: { id: Array.from({ length: 8 }, () => digitsOf(2 ** 16, 16)).join("") },
      labels: ["live", `group-${fileNumber % 5}`],
    };
    return line;
  }

  /** Returns the bodies of bulk requests for the lines from `start` up to `end`. */
  bodiesOf(start: number, end: number, linesPerBodyCount: number): Buffer[] {
    const bodies: Buffer[] = [];
    for (let number = start; number < end;) {
      let text = "";
      for (const last = Math.min(end, number + linesPerBodyCount); number < last; number++)
        text += `{"create":{}}\n${JSON.stringify(this.lineAt(number))}\n`;
      bodies.push(Buffer.from(text));
    }
    return bodies;
  }
}

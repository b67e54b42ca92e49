/**
 * Responses of a real OpenSearch, in `recorded/`. For each request, a file has a line with the
 * request and a line `STATUS TYPE BODY`. Names of today's indices are stored as `{today}`, because
 * requests create them by date math.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { isList, isObject, jsonOf, textOf, type Json } from "./json.js";
import { titleOf, type Request, type Response } from "./requests.js";

const folder = fileURLToPath(new URL("recorded", import.meta.url));
const dayMs = 86_400_000;

export interface Recorded {
  readonly title: string;
  readonly response: Response;
}

/** Replaces the names that depend on the day. */
export function withoutDates(response: Response, nowMs: number): Response {
  const dayOf = (ms: number): string =>
    new Date(ms).toISOString().slice(0, 10).replaceAll("-", ".");
  const text = response.text
    .replaceAll(dayOf(nowMs), "{today}")
    .replaceAll(dayOf(nowMs - dayMs), "{yesterday}")
    .replaceAll(
      new RegExp(`${dayOf(nowMs).slice(0, 7).replace(".", "\\.")}(?![.\\d])`, "g"),
      "{month}",
    )
    .replaceAll(`-${dayOf(nowMs).slice(0, 4)}-`, "-{year}-");
  return { ...response, text };
}

export function record(topic: string, recorded: readonly Recorded[]): void {
  const lines = recorded.flatMap(({ title, response: { status, type, text } }) => {
    const json = jsonOf(text);
    const body = json === undefined ? JSON.stringify(text) : textOf(shortened(json));
    return [
      `> ${title}`,
      `< ${String(status)} ${type || "-"} ${text === "" ? "" : body}`.trimEnd(),
    ];
  });
  writeFileSync(join(folder, `${topic}.txt`), `${lines.join("\n")}\n`);
}

/** Keeps one of the nodes, because only one is compared. */
function shortened(value: Json): Json {
  if (isList(value)) return value.map(shortened);
  if (!isObject(value)) return value;
  const members = Object.entries(value).map(([key, one]): [string, Json] => {
    const nodes = key === "nodes" && isObject(one) ? Object.entries(one).slice(0, 1) : undefined;
    return [key, shortened(nodes === undefined ? one : Object.fromEntries(nodes))];
  });
  return Object.fromEntries(members);
}

/** @throws Error if the recording does not belong to these requests. */
export function recordedResponses(
  topic: string,
  requests: readonly Request[],
): readonly Response[] {
  const lines = readFileSync(join(folder, `${topic}.txt`), "utf8").split("\n");
  return requests.map((request, position) => {
    const [asked = "", response = ""] = lines.slice(2 * position, 2 * position + 2);
    const [, status, type = "", body = ""] = /^< (\d+) (\S+) ?(.*)$/.exec(response) ?? [];
    if (asked !== `> ${titleOf(request)}` || status === undefined) {
      throw new Error(
        `recorded/${topic}.txt has no response to [${titleOf(request)}]; record the topic again: ` +
          `OPENSEARCH=URL npm run compare -- opensearch --record ${topic}`,
      );
    }
    const text = body.startsWith('"') ? (JSON.parse(body) as string) : body;
    return { status: Number(status), type: type === "-" ? "" : type, text };
  });
}

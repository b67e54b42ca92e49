/** Counts the responses and log lines of the library's nodes, and runs faults that wait for one. */
import type { LogFields, Logger } from "../../../src/common/base/log.js";
import type { Request, Response } from "../../../src/node/library/replication/messages.js";
import type { LibraryNodeOptions } from "../../support/node-library/library-node.js";
import type { Coverage, Findings } from "../violation.js";

/** By name of an event: runs once, at its next occurrence on any node. */
export type Traps = Map<string, () => void>;

interface Observer {
  readonly findings: Findings;
  readonly coverage: Coverage;
  readonly traps: Traps;
  /** True after a disk was reset to an old image. */
  readonly hasOldDisk?: boolean;
  note(text: string): void;
}

const damagedPartsInterval = 11;

export function watchNodes(scene: Observer): Pick<LibraryNodeOptions, "logger" | "onResponse"> {
  let partsCount = 0;
  return {
    logger: loggerOf(scene, ""),
    onResponse: ({ nodeId }, method, request, response) => {
      const event = eventOf(method, request, response);
      if (event === undefined) return;
      scene.coverage.count(event);
      if (event === "recovery: snapshot" && (request as Request<"Fetch">).stored_cursor) {
        scene.coverage.count("recovery: later stored page");
      }
      const image = method === "Fetch" ? (response as Response<"Fetch">).image : null;
      if (image?.is_first === false) scene.coverage.count("recovery: later image part");
      if (image !== null && ++partsCount % damagedPartsInterval === 0) {
        scene.coverage.count("recovery: damaged image part");
        // The first digit is usually that of a sequence number.
        const at = image.bytes.toString("latin1").search(/(?<=:)\d/);
        if (at >= 0) image.bytes[at] = image.bytes[at] === 0x31 ? 0x32 : 0x31;
      }
      if (!event.startsWith("recovery: ")) scene.note(`  ${nodeId}: ${event}`);
      const trap = scene.traps.get(event);
      scene.traps.delete(event);
      trap?.();
    },
  };
}

function loggerOf(scene: Observer, nodeId: string): Logger {
  const log = ({ event, why }: LogFields): void => {
    const text = typeof why === "string" ? why : "";
    scene.coverage.count(`log: ${event}`);
    scene.note(`  ${nodeId}: ${event} ${text}`);
    // The library reports the failed assertion of a copy like an error of its disk.
    const isExpected =
      /no space left|checksum is wrong|copy was closed|disk has not responded|restarted copy/.test(
        text,
      );
    const isReset = scene.hasOldDisk === true && text.includes("its own files have lost");
    if (event === "shard-failed" && !isExpected && !isReset) scene.findings.add("copies", text);
    if (/assert/i.test(text)) scene.findings.add("crash", text);
  };
  const child = (fields: Readonly<Record<string, unknown>>): Logger =>
    loggerOf(scene, String(fields["node"]));
  return { debug: () => undefined, info: log, warn: log, error: log, child };
}

function eventOf(method: string, request: object, response: object): string | undefined {
  if (method === "Append") {
    const { state } = response as Response<"Append">;
    if (state !== "STATE_FOLLOWS") return `append: ${state}`;
    return (request as Request<"Append">).repair === null ? undefined : "append: repaired";
  }
  if (method === "Write") {
    const isServed = (response as Response<"Write">).refusal === "REFUSAL_NONE";
    return isServed && (request as Request<"Write">).is_retry ? "write: repeated" : undefined;
  }
  if (method !== "Fetch") return method === "Join" ? "joined" : undefined;
  const { repair, documents, image } = response as Response<"Fetch">;
  if (repair !== null) return "recovery: repair";
  return documents.length > 0 || image !== null ? "recovery: snapshot" : "recovery: entries";
}

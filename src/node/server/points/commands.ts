/**
 * The commands that a copy in format 2 receives in place of a query. A command is one short line of
 * JSON before its payload, so the main thread never parses a large search.
 */
import { bufferOf } from "../../search/blocks/bytes.js";
import { parseJson } from "../../../common/base/exact-number.js";

export interface PointName {
  readonly id: string;
  /** The client that has opened the point. For all others, it does not exist. */
  readonly owner: string;
  /** If given, replaces the time for which the point stays after each use. */
  readonly keepAliveMs?: number | undefined;
}

export type PointCommand =
  | { readonly is: "open"; readonly owner: string; readonly keepAliveMs: number }
  /** The payload of `search` is a search. */
  | (PointName & { readonly is: "search" | "close" | "readNote" })
  /** The payload replaces the note if that has the version before this one. The first is 1. */
  | (PointName & { readonly is: "writeNote"; readonly version: number })
  /** Returns the points that have a note. */
  | { readonly is: "list"; readonly owner: string };

/** The reply has `isExcluded` if no document satisfies all these `range` queries. */
export interface RangesCommand {
  readonly is: "ranges";
  readonly queries: readonly unknown[];
  readonly nowMs: number;
}

export type Command =
  PointCommand | RangesCommand | { readonly is: "cancel"; readonly searchId: number };

export type Reply =
  | {
      readonly kind: "done";
      readonly ids?: readonly string[];
      readonly note?: string;
      readonly isExcluded?: true;
      /** For `ranges`: the digest of the mapping, and whether the copy has no documents. */
      readonly digest?: string;
      readonly isEmpty?: boolean;
    }
  | { readonly kind: "rejected"; readonly type: string; readonly reason: string };

export const missingPointType = "search_context_missing_exception";
export const missingPointText: string =
  "No search context found: the scroll or point in time has expired or was deleted, its token " +
  "was changed, or a primary has moved or restarted; start a new one";

const commandStart = "@";

export function encodeCommand(command: Command, payload?: Uint8Array): Uint8Array {
  const line = Buffer.from(`${commandStart}${JSON.stringify(command)}\n`);
  return payload === undefined ? line : Buffer.concat([line, payload]);
}

/** Returns undefined for a plain search. */
export function decodeCommand(
  bytes: Uint8Array,
): { readonly command: Command; readonly payload: Buffer } | undefined {
  if (bytes[0] !== commandStart.charCodeAt(0)) return undefined;
  const buffer = bufferOf(bytes);
  const end = buffer.indexOf("\n");
  const command = parseJson(buffer.toString("utf8", 1, end)) as Command;
  return { command, payload: buffer.subarray(end + 1) };
}

export function encodeReply(reply: Reply): Uint8Array {
  return Buffer.from(JSON.stringify(reply));
}

export function decodeReply(bytes: Uint8Array): Reply {
  return JSON.parse(bufferOf(bytes).toString()) as Reply;
}

/** Stored records about the incarnations of a cluster. Each revival or restore begins one. */
import { isRecord } from "./small-file.js";
import type { Incarnation, Introduction } from "../../common/base/members.js";

export type { Incarnation };

export function isIncarnation(value: unknown): value is Incarnation {
  if (!isRecord(value)) return false;
  const { id, firstTerm, formerAddresses } = value;
  if (!Array.isArray(formerAddresses) || !formerAddresses.every(isText)) return false;
  return [id, firstTerm].every(Number.isSafeInteger);
}

export function isNewerMaster(value: unknown): value is Introduction {
  if (!isRecord(value)) return false;
  const { clusterUuid, memberId, nodeId, address, incarnationId, firstTerm, logTerm } = value;
  const numbers = [memberId, incarnationId, firstTerm, logTerm];
  return [clusterUuid, nodeId, address].every(isText) && numbers.every(Number.isSafeInteger);
}

function isText(value: unknown): boolean {
  return typeof value === "string";
}

/** Stored records about the incarnations of a cluster. Each revival or restore begins one. */
import { isRecord } from "./small-file.js";

export interface Incarnation {
  /** A random positive safe integer. */
  readonly id: number;
  /** Term, from which the incarnation continues. A newer incarnation has a higher one. */
  readonly firstTerm: number;
  /** Addresses at which masters of earlier incarnations may return. */
  readonly formerAddresses: readonly string[];
}

/** A master of a newer incarnation than that of the data directory. */
export interface NewerMaster {
  readonly clusterUuid: string;
  readonly memberId: number;
  readonly nodeId: string;
  readonly address: string;
  readonly incarnationId: number;
  readonly firstTerm: number;
  readonly logTerm: number;
}

export function isIncarnation(value: unknown): value is Incarnation {
  if (!isRecord(value)) return false;
  const { id, firstTerm, formerAddresses } = value;
  if (!Array.isArray(formerAddresses) || !formerAddresses.every(isText)) return false;
  return [id, firstTerm].every(Number.isSafeInteger);
}

export function isNewerMaster(value: unknown): value is NewerMaster {
  if (!isRecord(value)) return false;
  const { clusterUuid, memberId, nodeId, address, incarnationId, firstTerm, logTerm } = value;
  const numbers = [memberId, incarnationId, firstTerm, logTerm];
  return [clusterUuid, nodeId, address].every(isText) && numbers.every(Number.isSafeInteger);
}

function isText(value: unknown): boolean {
  return typeof value === "string";
}

/**
 * The objects in the folder of a chain. All later releases must read them.
 *
 *     base/<n>                                       pages of documents, numbered from 0
 *     head                                           written when the base is complete
 *     log/<first>-<last>-<term>-<run>-<run before>   committed entries of one run
 *     marks/<last>-<term>-<run>                      empty: the log has reached this entry
 *     times/<last>-<run>-<time>-<step>               empty: the clock was set back to this time
 *     times/<last>-<run>-<time>-<step>-withdrawn     empty: that time was the wrong one
 *     damaged                                        empty: no snapshot may continue the chain
 *
 * One primary writes the base and the head. Any primary of the shard can write the other objects,
 * even a deposed one, so their keys determine their content. Log objects can overlap. After a
 * forced primary, they can also branch. Their keys link them, so a listing shows each path and
 * hole. `marks` reveals the loss of the last log objects, which would leave no hole.
 */
import { hash } from "node:crypto";

import type { StoredDocument } from "../engine.js";
import type { Mark } from "../replication/history.js";
import {
  bufferOf,
  chainMessages,
  required,
  type WireDocument,
  wireDocument,
} from "../replication/messages.js";

export const headName = "head";

/** The end of an entry. `run` is a result of {@link runTag}. */
export interface ChainPoint {
  readonly position: number;
  readonly run: string;
}

export interface ChainEnd extends ChainPoint {
  readonly term: number;
}

/** Has the entries after `before`, up to its own point. */
export interface LogObject extends ChainEnd {
  readonly before: ChainPoint;
}

/** See ChainHead in replication.proto. */
export interface ChainHead {
  readonly start: Mark;
  readonly timeMs: number;
  readonly partsCount: number;
  readonly documentsCount: number;
  readonly storedBytes: number;
  readonly documentBytes: number;
}

/** The ID of a run is long, and has characters that a key cannot have. */
export function runTag(runId: string): string {
  return hash("sha256", runId).slice(0, 16);
}

export function pointOf({ position, runId }: Mark): ChainPoint {
  return { position, run: runTag(runId) };
}

export function partName(number: number): string {
  return `base/${number}`;
}

export function logName({ before, position, term, run }: LogObject): string {
  return `log/${before.position + 1}-${position}-${term}-${run}-${before.run}`;
}

export function markName({ position, term, run }: ChainEnd): string {
  return `marks/${position}-${term}-${run}`;
}

/** An entry up to this one with a time after `timeMs` was written at least `stepMs` earlier. */
export interface ClockCorrection extends ChainPoint {
  readonly timeMs: number;
  readonly stepMs: number;
}

export function correctionName({ position, run, timeMs, stepMs }: ClockCorrection): string {
  return `times/${position}-${run}-${timeMs}-${stepMs}`;
}

export function withdrawalName(correction: ClockCorrection): string {
  return `${correctionName(correction)}-withdrawn`;
}

export function parseCorrectionName(name: string): ClockCorrection | undefined {
  const [, last, run, timeMs, stepMs] = /^times\/(\d+)-(\w{16})-(\d+)-(\d+)$/.exec(name) ?? [];
  if (run === undefined) return undefined;
  return { position: Number(last), run, timeMs: Number(timeMs), stepMs: Number(stepMs) };
}

export function parseLogName(name: string): LogObject | undefined {
  const [, first, last, term, run, runBefore] =
    /^log\/(\d+)-(\d+)-(\d+)-(\w{16})-(\w{16})$/.exec(name) ?? [];
  if (run === undefined || runBefore === undefined) return undefined;
  const before = { position: Number(first) - 1, run: runBefore };
  return { before, position: Number(last), term: Number(term), run };
}

export function parseMarkName(name: string): ChainEnd | undefined {
  const [, last, term, run] = /^marks\/(\d+)-(\d+)-(\w{16})$/.exec(name) ?? [];
  return run === undefined ? undefined : { position: Number(last), term: Number(term), run };
}

export function encodeChainHead(head: ChainHead): Uint8Array {
  return chainMessages.ChainHead.serialize({
    start: head.start,
    run_id: head.start.runId,
    time_ms: head.timeMs,
    parts_count: head.partsCount,
    documents_count: head.documentsCount,
    stored_bytes: head.storedBytes,
    document_bytes: head.documentBytes,
  });
}

export function decodeChainHead(content: Uint8Array): ChainHead {
  const head = chainMessages.ChainHead.deserialize(bufferOf(content));
  return {
    start: { ...required(head.start, "start of the chain"), runId: head.run_id },
    timeMs: head.time_ms,
    partsCount: head.parts_count,
    documentsCount: head.documents_count,
    storedBytes: head.stored_bytes,
    documentBytes: head.document_bytes,
  };
}

export function encodeItems(items: readonly Uint8Array[]): Uint8Array {
  return chainMessages.ChainObject.serialize({ items: items.map(bufferOf) });
}

export function decodeItems(content: Uint8Array): readonly Uint8Array[] {
  return chainMessages.ChainObject.deserialize(bufferOf(content)).items;
}

export function encodePage(documents: readonly StoredDocument[]): Uint8Array {
  return chainMessages.DocumentPage.serialize({ documents: documents.map(wireDocument) });
}

export function decodePage(item: Uint8Array): WireDocument[] {
  return chainMessages.DocumentPage.deserialize(bufferOf(item)).documents;
}

/**
 * The records of the metadata. Later releases must read them, so the format must only grow.
 *
 *     records/<snapshot ID>/<epoch>.<random>/<n>.<version>.<time>.<uptime>.<count of parts>
 *     records/<snapshot ID>/<epoch>.<random>/parts/<n>.<part>
 *
 * One leader writes the folder of a journal. Upload 0 has all the metadata, and each later one has
 * the changes since the one before it. So a record is upload 0 and all changes up to some version,
 * and no journal needs another one. The folder of a snapshot is deleted with that snapshot.
 *
 * A key has the state version and the clocks at the first change in the upload, so a listing finds
 * the record of a moment. A large upload has further parts, which are written before it.
 */
import {
  boolean,
  type Codec,
  natural,
  oneOf,
  optional,
  string,
  union,
  list,
} from "../model/codec.js";
import { templateKey } from "../model/template.js";
import { linesInParts, type ObjectReader, readLines } from "./json-lines.js";
import { type StateLine, stateLineCodec } from "./manifest.js";

export interface Upload {
  /** Folder of the journal. */
  readonly journal: string;
  readonly number: number;
  readonly version: number;
  /** The wall clock and the monotonic clock of the leader. Their difference reveals a jump. */
  readonly atMs: number;
  readonly uptimeMs: number;
}

export interface StoredUpload extends Upload {
  readonly key: string;
  readonly snapshotId: string;
  readonly epoch: number;
  readonly partsCount: number;
}

/** Begins a change. The lines up to the next one of this kind belong to it. */
export interface ChangeLine {
  readonly kind: "change";
  readonly version: number;
  readonly atMs: number;
  readonly featureVersion: number;
  readonly hasGlobalState: boolean;
  /** The policies whose indices the record has. Empty if the journal ends, because they stopped. */
  readonly policies: readonly string[];
  /** In upload 0: the last upload of the previous journal, if no change is missing after it. */
  readonly after?: string | undefined;
}

export type RecordLine =
  | ChangeLine
  | { readonly kind: "set"; readonly line: StateLine }
  /** `name` is a result of {@link nameOfLine}. */
  | { readonly kind: "remove"; readonly name: string };

const lineCodec: Codec<RecordLine> = union<RecordLine, "kind">("kind", {
  change: {
    kind: oneOf("change"),
    version: natural,
    atMs: natural,
    featureVersion: natural,
    hasGlobalState: boolean,
    policies: list(string),
    after: optional(string),
  },
  set: { kind: oneOf("set"), line: stateLineCodec },
  remove: { kind: oneOf("remove"), name: string },
});

export function nameOfLine(line: StateLine): string {
  switch (line.kind) {
    case "index":
      return indexLineName(line.index.name);
    case "template":
      return `template/${templateKey(line.template.kind, line.template.name)}`;
    case "setting":
      return `setting/${line.name}`;
    case "policy":
    case "lifecyclePolicy":
      return `${line.kind}/${line.policy.name}`;
    case "repository":
      return `repository/${line.repository.name}`;
  }
}

export function indexLineName(indexName: string): string {
  return `index/${indexName}`;
}

export function recordsFolder(clusterUuid: string, snapshotId?: string): string {
  return `${clusterUuid}/records/${snapshotId === undefined ? "" : `${snapshotId}/`}`;
}

export function snapshotOfRecords(key: string): string {
  return key.split("/")[2] ?? "";
}

export function journalFolder(
  clusterUuid: string,
  snapshotId: string,
  epoch: number,
  random: string,
): string {
  return `${recordsFolder(clusterUuid, snapshotId)}${epoch}.${random}/`;
}

/** Returns undefined for other keys, such as those of further parts. */
export function parseUploadKey(key: string): StoredUpload | undefined {
  const pattern = /^([^/]+\/records\/[^/]+\/(\d+)\.[^/]+\/)(\d+(?:\.\d+){4})$/;
  const [, journal, epoch, name = ""] = pattern.exec(key) ?? [];
  if (journal === undefined) return undefined;
  const [number = 0, version = 0, atMs = 0, uptimeMs = 0, partsCount = 0] = name
    .split(".")
    .map(Number);
  const place = { key, journal, snapshotId: snapshotOfRecords(key), epoch: Number(epoch) };
  return { ...place, number, version, atMs, uptimeMs, partsCount };
}

/** Yields the objects of an upload. Each one must be stored before the next one is written. */
export function* uploadObjects(
  upload: Upload,
  lines: readonly RecordLine[],
  partBytes: number,
): Generator<{ readonly key: string; readonly content: Uint8Array }, undefined> {
  const { journal, number, version, atMs, uptimeMs } = upload;
  let last: { readonly key: string; readonly content: Uint8Array } | undefined;
  let partsCount = 0;
  for (const part of linesInParts(partsPrefix(upload), lines, lineCodec, partBytes)) {
    if (last !== undefined) yield last;
    last = part;
    partsCount += 1;
  }
  const key = journal + [number, version, atMs, uptimeMs, partsCount].join(".");
  if (last !== undefined) yield { key, content: last.content };
}

/** @throws BadObjectError */
export async function readUpload(read: ObjectReader, upload: StoredUpload): Promise<RecordLine[]> {
  const prefix = partsPrefix(upload);
  const lastKey = `${prefix}${upload.partsCount - 1}`;
  const readPart: ObjectReader = (key) => read(key === lastKey ? upload.key : key);
  const lines: RecordLine[] = [];
  for await (const line of readLines(readPart, prefix, upload.partsCount, lineCodec))
    lines.push(line);
  return lines;
}

function partsPrefix({ journal, number }: Upload): string {
  return `${journal}parts/${number}.`;
}

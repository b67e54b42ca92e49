/**
 * Encodes the state machine for the state store, snapshots and backups. {@link MachineMeta}, which
 * includes the directory (list of members), is one JSON text; the items of the state (key-value
 * pairs, see state/encoding/items.ts) are lines of JSON. Everything read back is checked field by
 * field and against the hash of the state.
 */
import { type ClusterState, initialState } from "../../../common/model/model.js";
import { hash as digest } from "node:crypto";

import type { MemberId, Membership } from "../../raft/types.js";
import { hashState, ItemSum, type StateHash } from "../../state/encoding/hash.js";
import {
  type DecodedState,
  type Item,
  itemsOf,
  lazyItemsOf,
  StateParts,
} from "../../state/encoding/items.js";
import type { PeerAddress } from "../../peers/types.js";
import {
  type Directory,
  directoryProblem,
  directoryText,
  foundingDirectory,
  isId,
  type MemberRecord,
  readRecord,
} from "./member-directory.js";
import {
  type EpochLeader,
  type Machine,
  type MachineState,
  noEpochLeader,
  readEpochLeader,
} from "./machine.js";
import {
  collectedItemLength,
  collectedItemsPerIterationCount,
  snapshotChunkBytes,
} from "../limits.js";
import { indexHealth } from "../../state/health.js";
import { Holdings } from "../../state/nodes/shards-by-node.js";
import { fieldsOf, jsonOrUndefined } from "./stored-json.js";

/** The stored form of a machine state, without the items of the cluster state. */
export interface MachineMeta {
  readonly clusterUuid: string;
  readonly directory: Directory;
  readonly leader: EpochLeader;
  readonly timeMs: number;
  readonly hash: string;
  /** Version of the cluster state, for people who inspect a file. */
  readonly version: number;
}

export function metaOf(state: MachineState, clusterUuid: string): MachineMeta {
  const { leader, timeMs, hash, cluster, directory } = state;
  return { clusterUuid, directory, leader, timeMs, hash, version: cluster.version };
}

export function hashText(text: string): bigint {
  return BigInt(`0x${digest("sha256", text, "hex").slice(0, 32)}`);
}

const directoryHashes = new WeakMap<Directory, string>();

/** Hash of the cluster state and the list of members. Members compare it at equal log positions. */
export function comparableHash({
  hash,
  directory,
}: Pick<MachineState, "hash" | "directory">): string {
  const known = directoryHashes.get(directory);
  const directoryHash = known ?? digest("sha256", directoryText(directory), "hex").slice(0, 32);
  if (known === undefined) directoryHashes.set(directory, directoryHash);
  return `${hash}-${directoryHash}`;
}

/**
 * A log position and the function that computes its {@link comparableHash}. The function does not
 * keep the state in memory.
 */
export interface ComparablePosition {
  readonly logIndex: number;
  readonly readHash: () => string;
  /** False while `readHash` would block the event loop. */
  readonly isQuick: () => boolean;
}

export function comparablePosition(machine: Machine): ComparablePosition {
  const { logIndex, directory } = machine.state;
  const reader = machine.hashReader();
  return {
    logIndex,
    readHash: () => comparableHash({ hash: reader.read(), directory }),
    isQuick: () => reader.isQuick(),
  };
}

/**
 * Caches the JSON of the list of members, which rarely changes and is the longest part of the text
 * that `encodeMeta` returns.
 */
const directoryJsonCache = new WeakMap<Directory, string>();

/**
 * Moves `membership` (the Raft configuration) from the directory to the top level of the JSON,
 * where release 0.1.0 reads it.
 */
export function encodeMeta(meta: MachineMeta): string {
  const { directory, ...rest } = meta;
  let part = directoryJsonCache.get(directory);
  if (part === undefined) {
    const { membership, ...names } = directory;
    part = JSON.stringify({ membership, directory: names }).slice(1);
    directoryJsonCache.set(directory, part);
  }
  return `${JSON.stringify(rest).slice(0, -1)},${part}`;
}

/**
 * Text from release 0.1.0 has no names and addresses of members, so these are taken from `founders`
 * (the initial members).
 */
export function decodeMeta(
  text: string,
  founders: readonly PeerAddress[],
): MachineMeta | undefined {
  const raw = fieldsOf(jsonOrUndefined(text));
  const membership = readMembership(raw["membership"]);
  const leader = readEpochLeader(raw["leader"]);
  const { clusterUuid, timeMs, hash, version } = raw;
  if (membership === undefined || leader === undefined) return undefined;
  const directory = readDirectory(raw["directory"], membership, founders);
  if (directory === undefined || directoryProblem(directory) !== undefined) return undefined;
  if (typeof clusterUuid !== "string" || typeof hash !== "string") return undefined;
  if (!Number.isSafeInteger(timeMs) || !Number.isSafeInteger(version)) return undefined;
  const numbers = { timeMs: timeMs as number, version: version as number };
  return { clusterUuid, directory, leader, hash, ...numbers };
}

function readDirectory(
  value: unknown,
  membership: Membership,
  founders: readonly PeerAddress[],
): Directory | undefined {
  if (value === undefined) return { ...foundingDirectory(founders), membership };
  const raw = fieldsOf(value);
  const removed = readIds(raw["removed"]);
  const members = readRecords(raw["members"]);
  if (removed === undefined || members === undefined) return undefined;
  return { membership, members, removed };
}

function readRecords(value: unknown): MemberRecord[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const records = value.map(readRecord);
  return records.every((record) => record !== undefined) ? records : undefined;
}

function readMembership(value: unknown): Membership | undefined {
  const raw = fieldsOf(value);
  const voters = readIds(raw["voters"]);
  const votersOutgoing = readIds(raw["votersOutgoing"]);
  const learners = readIds(raw["learners"]);
  const learnersNext = readIds(raw["learnersNext"]);
  const { autoLeave } = raw;
  if (voters === undefined || votersOutgoing === undefined) return undefined;
  if (learners === undefined || learnersNext === undefined) return undefined;
  if (typeof autoLeave !== "boolean") return undefined;
  return { voters, votersOutgoing, learners, learnersNext, autoLeave };
}

function readIds(value: unknown): MemberId[] | undefined {
  return Array.isArray(value) && value.every(isId) ? value : undefined;
}

export function encodeItemLine(item: Item): string {
  return `${JSON.stringify(item)}\n`;
}

export function decodeItemLine(line: string): Item | undefined {
  const value = jsonOrUndefined(line);
  if (!Array.isArray(value) || value.length !== 2) return undefined;
  const [key, text] = value as unknown[];
  return typeof key === "string" && typeof text === "string" ? [key, text] : undefined;
}

/**
 * Returns an error message if the items could not be decoded, or if their hash differs from the one
 * in `meta`.
 */
export function buildMachineState(
  at: { readonly logIndex: number; readonly term: number },
  meta: MachineMeta,
  { hash, decoded }: CollectedState,
): MachineState | string {
  if (hash !== meta.hash) return `the items hash to ${hash}, but the recorded hash is ${meta.hash}`;
  if (!decoded.ok) return decoded.problem;
  const { leader, timeMs, directory } = meta;
  const { logIndex, term } = at;
  return { logIndex, term, cluster: decoded.state, hash, leader, timeMs, directory };
}

export function emptyMachineState(founders: readonly PeerAddress[]): MachineState {
  const cluster = initialState();
  const hash = hashState(cluster, hashText);
  const directory = foundingDirectory(founders);
  return { logIndex: 0, term: 0, cluster, hash, leader: noEpochLeader, timeMs: 0, directory };
}

/**
 * The items of a state as lines of JSON, in no order. Yields chunks of about 32 KiB, so that other
 * work can run in between. A long line is spread over several chunks.
 */
export function* itemLines(
  cluster: ClusterState,
): Generator<{ readonly text: string; readonly itemsCount: number }, undefined> {
  let text = "";
  let itemsCount = 0;
  for (const [key, value] of lazyItemsOf(cluster)) {
    if (value.pieces === undefined) {
      text += encodeItemLine([key, value()]);
    } else {
      text += `[${JSON.stringify(key)},"`;
      for (const piece of value.pieces()) {
        yield { text: text + JSON.stringify(piece).slice(1, -1), itemsCount };
        text = "";
        itemsCount = 0;
      }
      text = '"]\n';
    }
    itemsCount += 1;
    if (text.length < snapshotChunkBytes) continue;
    yield { text, itemsCount };
    text = "";
    itemsCount = 0;
  }
  if (text !== "") yield { text, itemsCount };
  return undefined;
}

/**
 * Decodes the chunks of {@link itemLines}. If a line is invalid or cut off, calls `unreadable` with
 * the reason and throws the error that it returns.
 */
export async function* itemPages(
  chunks: AsyncIterable<Uint8Array>,
  unreadable: (why: string) => Error,
): AsyncGenerator<readonly Item[], undefined> {
  let rest = "";
  const decoder = new TextDecoder();
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    yield lines.map((line) => {
      const item = decodeItemLine(line);
      if (item === undefined) throw unreadable("a line is not an item");
      return item;
    });
  }
  if (rest !== "") throw unreadable("its last line is cut off");
  return undefined;
}

/** Resolves in the next iteration of the event loop. */
export type Pause = () => Promise<void>;

export function pauseBy(soon: (callback: () => void) => void): Pause {
  return () => new Promise(soon);
}

export interface CollectedState {
  readonly hash: StateHash;
  readonly decoded: DecodedState;
}

/**
 * Items of a state, in pages. `hash` is set if the source computes their hash; it is then valid
 * after the last page.
 */
interface ItemSource {
  pages(): Iterable<readonly Item[]> | AsyncIterable<readonly Item[]>;
  readonly hash?: StateHash;
}

/**
 * Builds a state from the items of the state store or a snapshot. Half a million shards take
 * seconds, so it pauses regularly to let this member respond to its peers. It also fills the caches
 * of derived data, such as index health, so that the first request need not wait for them.
 */
export async function collectState(items: ItemSource, pause: Pause): Promise<CollectedState> {
  const sum = "hash" in items ? undefined : new ItemSum(hashText);
  const parts = new StateParts();
  let problem: string | undefined;
  let sincePause = 0;
  for await (const page of items.pages()) {
    for (const [key, value] of page) {
      sum?.add(key, value);
      problem ??= parts.add(key, value);
      sincePause += weightOf(value);
      if (sincePause < collectedItemsPerIterationCount) continue;
      sincePause = 0;
      await pause();
    }
  }
  const decoded = problem === undefined ? parts.state() : ({ ok: false, problem } as const);
  if (decoded.ok) await warmCaches(decoded.state, pause);
  return { hash: sum?.hash ?? items.hash ?? "", decoded };
}

export async function hashGradually(state: ClusterState, pause: Pause): Promise<StateHash> {
  const sum = new ItemSum(hashText);
  let sincePause = 0;
  for (const [key, value] of itemsOf(state)) {
    sum.add(key, value);
    sincePause += weightOf(value);
    if (sincePause < collectedItemsPerIterationCount) continue;
    sincePause = 0;
    await pause();
  }
  return sum.hash;
}

/** A long item counts as several. */
function weightOf(value: string): number {
  return Math.ceil(value.length / collectedItemLength);
}

async function warmCaches(state: ClusterState, pause: Pause): Promise<void> {
  const holdings = Holdings.prepareFor(state);
  let sincePause = 0;
  for (const index of state.indices.values()) {
    holdings.addIndex(index);
    indexHealth(index);
    sincePause += index.shards.length;
    if (sincePause < collectedItemsPerIterationCount) continue;
    sincePause = 0;
    await pause();
  }
}

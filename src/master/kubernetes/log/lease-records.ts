/** Reads and writes the annotations of a cluster's Lease: the log position and the Raft marks. */
import { type ClusterPlace, leaseGroup, leasePath } from "../client/paths.js";
import { failure, findObject, saveObject } from "../client/requests.js";
import type { KubeApi, KubeBody } from "../client/types.js";
import { leaseTimeoutMs } from "../limits.js";
import {
  decodeMarks,
  encodeMarks,
  markedVersion,
  type RaftMark,
  type RaftMarks,
} from "./raft-mark.js";

export interface RecordedBatch {
  readonly position: number;
  readonly checksum: number;
}

export interface LeaseRecords {
  /** Highest position that a master has recorded, or 0. */
  readonly position: number;
  /**
   * Newest batch that a master has recorded. After a restore of etcd, a late request can fill its
   * position with other entries.
   */
  readonly batch?: RecordedBatch | undefined;
  readonly raftMarks?: RaftMarks | undefined;
}

const positionAnnotation = "quidditch.io/position";
const batchAnnotation = "quidditch.io/batch";
const markAnnotation = "quidditch.io/on-raft";

export function recordsOf(lease: KubeBody | undefined): LeaseRecords {
  const annotations = lease?.metadata?.annotations;
  const marks = annotations?.[markAnnotation];
  return {
    position: Number(annotations?.[positionAnnotation] ?? 0) || 0,
    batch: decodeRecordedBatch(annotations?.[batchAnnotation] ?? ""),
    raftMarks: marks === undefined ? undefined : decodeMarks(marks),
  };
}

function decodeRecordedBatch(text: string): RecordedBatch | undefined {
  const [, position, checksum] = /^(\d+):(\d+)$/.exec(text) ?? [];
  return position === undefined
    ? undefined
    : { position: Number(position), checksum: Number(checksum) };
}

export function annotationsOf({
  position,
  batch,
  raftMarks,
}: LeaseRecords): Record<string, string> {
  return {
    [positionAnnotation]: String(position),
    ...(batch && { [batchAnnotation]: `${String(batch.position)}:${String(batch.checksum)}` }),
    ...(raftMarks !== undefined && { [markAnnotation]: encodeMarks(raftMarks) }),
  };
}

function findLease(kube: KubeApi, place: ClusterPlace): Promise<KubeBody | undefined> {
  const path = `${leasePath(place.namespace)}/${place.cluster}`;
  return findObject(kube, path, { timeoutMs: place.requestTimeoutMs });
}

/** @throws MasterError `no_leader`. */
export async function readLeaseRecords(kube: KubeApi, place: ClusterPlace): Promise<LeaseRecords> {
  return recordsOf(await findLease(kube, place));
}

/** Returns "" if the Lease is free. @throws MasterError `no_leader`. */
export async function readLeaseHolder(kube: KubeApi, place: ClusterPlace): Promise<string> {
  const { spec = {} } = (await findLease(kube, place)) ?? {};
  return (spec as { readonly holderIdentity?: string }).holderIdentity ?? "";
}

/**
 * Adds the mark to the Lease, and keeps its holder and position. Creates a Lease only if `hasLog`
 * finds a log, so that an operator can delete all objects. Returns false if there is no Lease.
 *
 * @throws MasterError `no_leader`.
 */
export async function keepMark(
  kube: KubeApi,
  { namespace, cluster: name }: ClusterPlace,
  mark: RaftMark,
  hasLog: () => Promise<boolean>,
): Promise<boolean> {
  const collection = leasePath(namespace);
  const options = { timeoutMs: leaseTimeoutMs, isUrgent: true } as const;
  for (;;) {
    const found = await findObject(kube, `${collection}/${name}`, options);
    const records = recordsOf(found);
    if (markedVersion(records.raftMarks, mark) >= mark.version) return true;
    if (found === undefined && !(await hasLog())) return false;
    const raftMarks = { ...records.raftMarks, [mark.clusterUuid]: mark.version };
    const annotations = annotationsOf({ ...records, raftMarks });
    const metadata = { ...found?.metadata, name, annotations };
    const body = { ...(found ?? { spec: {} }), apiVersion: leaseGroup, kind: "Lease", metadata };
    const response = await saveObject(kube, collection, body, options);
    if (response.status === 200 || response.status === 201) return true;
    if (response.status !== 409) throw failure(response);
  }
}

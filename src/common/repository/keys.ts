/**
 * The names of the objects in a repository. Later releases must read them. Each cluster has a
 * folder with its UUID, which contains:
 *
 *     format
 *     id/<repository ID>                          empty; since format 2
 *     probes/<ID>/<n>
 *     chains/<index UUID>.<shard>.<snapshot ID>.<random>/...
 *     snapshots/<ID>/<epoch>.<state version>.<random>/{shards/<n>, state/<n>, head}
 *     snapshots/<ID>/deleted-<time in ms>
 *     records/<snapshot ID>/...                   see records.ts; since format 2
 *
 * All chains are in one folder, so that one request lists a thousand of them. IDs contain neither
 * dots nor slashes. All functions use full keys, and the key of a folder ends with a slash.
 */

export interface ChainRef {
  readonly clusterUuid: string;
  readonly indexUuid: string;
  readonly shard: number;
  /** A result of {@link chainName}. */
  readonly chain: string;
}

/** Orders the manifests of one snapshot. */
export interface ManifestRank {
  readonly epoch: number;
  readonly version: number;
}

export type SnapshotKey =
  | { readonly kind: "marker"; readonly id: string; readonly atMs: number }
  | {
      readonly kind: "manifest";
      readonly id: string;
      readonly folder: string;
      readonly rank: ManifestRank;
    };

/** Contents of the object `format`. It is the only object that changes: once, from 1 to 2. */
export const formatTexts = { 1: '{"format":1}', 2: '{"format":2}' } as const;

/** Returns undefined for the format of a newer release. */
export function formatOf(content: Uint8Array): 1 | 2 | undefined {
  const text = new TextDecoder().decode(content);
  return ([1, 2] as const).find((format) => formatTexts[format] === text);
}

export function clusterFolder(clusterUuid: string): string {
  return `${clusterUuid}/`;
}

export function clusterOfKey(key: string): string {
  return key.split("/", 1)[0] ?? "";
}

export function formatKey(clusterUuid: string): string {
  return `${clusterUuid}/format`;
}

/** The ID is in the key, so that two registrations never write two contents. */
export function idsFolder(clusterUuid: string): string {
  return `${clusterUuid}/id/`;
}

export function isProbe(key: string): boolean {
  return key.startsWith(probesFolder(clusterOfKey(key)));
}

export function probesFolder(clusterUuid: string): string {
  return `${clusterUuid}/probes/`;
}

export function chainsFolder(clusterUuid: string): string {
  return `${clusterUuid}/chains/`;
}

/** `snapshotId` is the snapshot that begins the chain. */
export function chainName(snapshotId: string, random: string): string {
  return `${snapshotId}.${random}`;
}

export function chainFolder({ clusterUuid, indexUuid, shard, chain }: ChainRef): string {
  return `${chainsFolder(clusterUuid)}${indexUuid}.${shard}.${chain}/`;
}

/** The empty object in the folder of a chain that no snapshot may continue. */
export const damagedName = "damaged";

/** Returns the ID of the snapshot that began the chain with this name or folder. */
export function founderOf(chain: string): string | undefined {
  return chain.split(".").at(-2);
}

export function snapshotsFolder(clusterUuid: string): string {
  return `${clusterUuid}/snapshots/`;
}

export function manifestFolder(
  clusterUuid: string,
  snapshotId: string,
  { epoch, version }: ManifestRank,
  random: string,
): string {
  return `${snapshotsFolder(clusterUuid)}${snapshotId}/${epoch}.${version}.${random}/`;
}

export function manifestHeadKey(folder: string): string {
  return `${folder}head`;
}

export function markerKey(clusterUuid: string, snapshotId: string, atMs: number): string {
  return `${snapshotsFolder(clusterUuid)}${snapshotId}/deleted-${atMs}`;
}

/** Returns undefined if the key belongs neither to a manifest nor to a marker. */
export function parseSnapshotKey(key: string): SnapshotKey | undefined {
  const pattern = /^[^/]+\/snapshots\/([^/]+)\/(?:deleted-(\d+)$|(\d+)\.(\d+)\.[^/]+\/)/;
  const [folder, id, atMs, epoch, version] = pattern.exec(key) ?? [];
  if (folder === undefined || id === undefined) return undefined;
  if (atMs !== undefined) return { kind: "marker", id, atMs: Number(atMs) };
  return { kind: "manifest", id, folder, rank: { epoch: Number(epoch), version: Number(version) } };
}

/** The capabilities that data nodes register. */
import { type Codec, oneOf } from "./codec.js";

export const capabilityNames = [
  "peer_recovery",
  "fencing",
  "tls",
  "empty_replicas",
  "index_uuids",
  "index_records",
  "disk_format_2",
  "snapshots",
  "data_streams",
  "repository_format_2",
  "http_address",
] as const;
/**
 * Optional abilities of a data node. The older data node, written in Go, has none of them.
 *
 * - `peer_recovery`: copies a shard from the node of its primary, accepts changes of role and term,
 *   reports shards with allocation IDs, and deletes files.
 * - `fencing`: rejects calls from another cluster, or from a leader with an outdated epoch (term).
 * - `tls`: serves gRPC with TLS.
 * - `empty_replicas`: creates replicas without documents. As primary, it accepts no documents
 *   before it has received the list of in-sync copies.
 * - `index_uuids`: can store copies of several indices that have the same name but different UUIDs.
 * - `index_records`: stores the record of its index with each copy, and accepts a new name for it.
 * - `disk_format_2`: its engine can create disk format 2, and convert copies to it.
 * - `snapshots`: writes shards to repositories, and restores them from there.
 * - `data_streams`: applies the rules of data streams to writes and searches.
 * - `repository_format_2`: checks the ID of a repository, and reads the manifests of format 2.
 * - `http_address`: serves clients at the HTTP address in its registration.
 */
export type Capability = (typeof capabilityNames)[number];
export const capabilityCodec: Codec<Capability> = oneOf(...capabilityNames);

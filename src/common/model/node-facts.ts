/** The facts about a node that outlast its registration: its attributes and its absence. */
import {
  boolean,
  type Codec,
  list,
  natural,
  object,
  oneOf,
  optional,
  record,
  string,
  trueCodec,
} from "./codec.js";
import { type DanglingShard, shardRefCodec } from "../model/shard-ref.js";

export interface NodeAttributes {
  readonly storageTier: string;
  /** Maximum number of shard copies on the node, or 0 for no limit. */
  readonly maxShards: number;
  readonly simdEnabled: boolean;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
}
export const nodeAttributesCodec: Codec<NodeAttributes> = object<NodeAttributes>({
  storageTier: string,
  maxShards: natural,
  simdEnabled: boolean,
  version: string,
  labels: record(string),
});

/** A node has registered with another address than the one that coordination nodes may know. */
export interface AddressChange {
  /** The address before the first change, as host:port. */
  readonly from: string;
  /** Time of the last change. */
  readonly atMs: number;
}
export const addressChangeCodec: Codec<AddressChange> = object({ from: string, atMs: natural });

/** A data node that is away. Its registration or its return from `offline` deletes this record. */
export interface Absence {
  readonly nodeId: string;
  /**
   * - `lost`: the node is registered, and offline.
   * - `stopped`: the node has unregistered.
   * - `removed`: an operator has declared that the node will not return.
   */
  readonly cause: "lost" | "stopped" | "removed";
  /** Time at which the node left. A later stop or removal does not change it. */
  readonly sinceMs: number;
  /** True if copies were assigned to the node at that time. */
  readonly hadCopies: boolean;
  readonly bindAddr: string;
  readonly grpcPort: number;
  readonly attributes: NodeAttributes;
  /** The dangling shards of a stopped node. Omitted if it has none. */
  readonly dangling?: readonly DanglingShard[];
  readonly engineKind?: string | undefined;
  readonly addressChange?: AddressChange | undefined;
  /** Set if the node had the capability `disk_format_2`. */
  readonly hadFormat2?: true | undefined;
}

export const absenceCodec: Codec<Absence> = object<Absence>({
  nodeId: string,
  cause: oneOf("lost", "stopped", "removed"),
  sinceMs: natural,
  hadCopies: boolean,
  bindAddr: string,
  grpcPort: natural,
  attributes: nodeAttributesCodec,
  dangling: optional(list(shardRefCodec)),
  engineKind: optional(string),
  addressChange: optional(addressChangeCodec),
  hadFormat2: optional(trueCodec),
});

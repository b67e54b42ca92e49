/** The options that all kinds of data nodes have. */
import type { TlsPaths } from "../../common/security/tls/tls-files.js";

export interface NodeOptions {
  readonly nodeId: string;
  readonly bindAddr: string;
  /** 0 selects a free port. */
  readonly grpcPort: number;
  /** Host for connections from other nodes. If omitted, `bindAddr` is used. */
  readonly advertiseAddr?: string;
  /** gRPC addresses of the masters, as `host:port`. */
  readonly masters: readonly string[];
  /** If omitted, the node uses plain text. */
  readonly tls?: TlsPaths;
  readonly dataDir: string;
  readonly tier: string;
  /** 0 means no limit. */
  readonly maxShards: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly version: string;
}

/** Types of the loaded configuration, which is validated and immutable. */
import type { AccessRole } from "../base/access-role.js";

export type LogLevel = "debug" | "info" | "warn" | "error";

/**
 * With `auto`, the master chooses the mode based on its data directory, its settings and its
 * environment.
 */
export type ControlPlaneMode = "raft" | "kubernetes" | "auto";

/** Access to the Kubernetes API. In a pod, the defaults come from its service account. */
export interface KubernetesSettings {
  readonly server: string | undefined;
  readonly caFile: string | undefined;
  readonly tokenFile: string | undefined;
  readonly namespace: string | undefined;
}

export type TlsMode = "off" | "optional" | "required";

/** `caFile`, `certFile` and `keyFile` are set unless `mode` is `off`. */
export interface ListenerTls {
  readonly mode: TlsMode;
  readonly caFile: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  /** File with the serial numbers of revoked certificates. */
  readonly revokedFile: string | undefined;
  /** Keys of the settings that name the files, for messages. */
  readonly keys?: Readonly<Record<"ca" | "cert" | "key" | "revoked", string>>;
}

export interface AuditSettings {
  readonly file: string | undefined;
  /** Size at which the file is renamed and a new one is started. */
  readonly fileBytesMax: number;
  /** Number of files to keep, including the current file. */
  readonly filesCountMax: number;
  /** Rejects changes that cannot be written to the audit log. */
  readonly isRequired: boolean;
}

/** `host` is a name or an IP address, without brackets for IPv6. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

export interface RaftSettings {
  readonly heartbeatIntervalMs: number;
  /**
   * At least three heartbeat intervals. A follower starts an election after one to two timeouts
   * without a leader.
   */
  readonly electionTimeoutMs: number;
  readonly appendEntriesCountMax: number;
  /**
   * Number of entries after which a snapshot is created, unless `snapshotSizeBytes` is reached
   * first.
   */
  readonly snapshotEntriesCount: number;
  readonly snapshotSizeBytes: number;
  readonly walSegmentSizeBytes: number;
}

export interface MasterConfig {
  readonly nodeId: string;
  readonly clusterName: string;
  /** If set, the master starts only in this cluster. */
  readonly clusterUuid: string | undefined;
  readonly bindAddr: string;
  /** False if `bindAddr` is the default, which is a loopback address. */
  readonly bindAddrExplicit: boolean;
  /**
   * Address that other machines use for this member. Undefined if it is not set and `bindAddr` is a
   * wildcard: the master then detects a non-loopback address when it starts.
   */
  readonly advertiseAddr: string | undefined;
  readonly raftPort: number;
  readonly grpcPort: number;
  readonly httpPort: number;
  /** Accepts changes over HTTP from other machines without authentication. */
  readonly httpWrites: boolean;
  readonly httpCorsOrigins: readonly string[];
  /**
   * Address that error messages show for the coordination nodes, which serve documents and
   * searches.
   */
  readonly coordinationUrl: string | undefined;
  readonly dataDir: string;
  /**
   * Free space in `dataDir` below which a leader transfers its leadership or, if no other master
   * has free space, rejects changes.
   */
  readonly diskLowBytes: number;
  /** Raft addresses of the initial members, including this one. Empty for a cluster of one. */
  readonly peers: readonly HostPort[];
  /** With an empty data directory, this master waits until a member of the cluster adds it. */
  readonly join: boolean;
  /** With `join`: the member adds itself as a spare, a learner that replaces a lost voter. */
  readonly joinsAsSpare: boolean;
  /** Zone of this machine: a lost voter is preferably replaced by a spare in the same zone. */
  readonly zone: string | undefined;
  /** With an empty data directory, takes over the cluster from the Kubernetes API. */
  readonly fromKubernetes: boolean;
  readonly logLevel: LogLevel;
  readonly controlPlaneMode: ControlPlaneMode;
  readonly kubernetes: KubernetesSettings;
  readonly tls: Readonly<Record<"raft" | "grpc" | "http", ListenerTls>>;
  /** Roles of callers without a certificate or token. */
  readonly plainTextRoles: readonly AccessRole[];
  readonly audit: AuditSettings;
  readonly raft: RaftSettings;
  /** True if `raft.election_timeout` is set. Only the default adapts to the heartbeats. */
  readonly electionTimeoutExplicit: boolean;
}

export interface ConfigWarning {
  readonly event: "config-key-unknown" | "config-key-without-effect" | "config-doubtful";
  /** `file:line`, a flag, or the name of an environment variable. */
  readonly origin: string;
  readonly text: string;
}

export interface EffectiveSetting {
  readonly key: string;
  /** Formatted as in the configuration file. Empty if the master determines it when it starts. */
  readonly value: string;
  /** `file:line`, a flag, the name of a variable, or `default`. */
  readonly origin: string;
}

export interface HealthTarget {
  readonly http: HostPort;
  /** Omitted if the port accepts plain text. */
  readonly tls?: ListenerTls | undefined;
  readonly timeoutMs: number;
}

interface LoadedConfig {
  readonly config: MasterConfig;
  readonly settings: readonly EffectiveSetting[];
  readonly warnings: readonly ConfigWarning[];
  readonly configFile: string | undefined;
}

export type Invocation =
  | (LoadedConfig & { readonly kind: "serve" })
  | {
      readonly kind: "health";
      readonly target: HealthTarget;
      readonly warnings: readonly ConfigWarning[];
    }
  | (LoadedConfig & {
      readonly kind: "check";
      /** One line for each problem, with its origin. `config` has defaults for invalid values. */
      readonly mistakes: readonly string[];
    })
  | { readonly kind: "help"; readonly text: string }
  | { readonly kind: "version" };

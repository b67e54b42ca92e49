/**
 * The settings of a master: their keys, variables, flags, defaults and help texts. The default is
 * either a fixed `fallback`, or is computed elsewhere and described by the text in `without`.
 */
import type { AccessRole } from "../base/access-role.js";
import { hostPortText } from "../base/host-port.js";
import * as limits from "./limits.js";
import type { ControlPlaneMode, HostPort, LogLevel, RaftSettings } from "./model.js";
import { common, own } from "./tls-settings.js";
import {
  clusterUuid,
  durationMs,
  durationText,
  flag,
  host,
  type JoinMode,
  joinMode,
  hostPortList,
  kubernetesNamespace,
  listOf,
  logLevel,
  name,
  type Parser,
  path,
  plainTextRoleList,
  portNumber,
  reachableHost,
  scalar,
  serverUrl,
  sizeBytes,
  sizeText,
  wholeNumber,
  controlPlaneMode,
  grpcServerKind,
  logFormat,
} from "./values.js";
import type { AnySetting, DefaultedSetting, Setting, Topic } from "./setting.js";

/** The settings that both masters and data nodes have. */
export interface ServerSettings {
  readonly nodeId: Setting<string>;
  readonly bindAddr: DefaultedSetting<string>;
  readonly advertiseAddr: Setting<string>;
  readonly grpcPort: DefaultedSetting<number>;
  readonly httpPort: DefaultedSetting<number>;
  readonly dataDir: DefaultedSetting<string>;
  readonly zone: Setting<string>;
  readonly logLevel: DefaultedSetting<LogLevel>;
}

interface SettingsTable extends ServerSettings {
  readonly clusterName: DefaultedSetting<string>;
  readonly clusterUuid: Setting<string | undefined>;
  readonly raftPort: DefaultedSetting<number>;
  readonly grpcServer: DefaultedSetting<string>;
  readonly diskLowBytes: Setting<number>;
  readonly join: DefaultedSetting<JoinMode>;
  readonly logFormat: DefaultedSetting<"json">;
  readonly controlPlaneMode: DefaultedSetting<ControlPlaneMode>;
  readonly plainTextRoles: Setting<readonly AccessRole[]>;
}

export const settings: SettingsTable = {
  nodeId: {
    keys: ["node_id"],
    env: ["QUIDDITCH_NODE_ID", "NODE_ID"],
    flag: "node-id",
    flagValue: "NAME",
    parse: name,
    without: "host name",
    example: "master-1",
    help: "name of this member, unique in the cluster",
  },
  clusterName: {
    keys: ["cluster_name", "cluster.name"],
    env: ["QUIDDITCH_CLUSTER_NAME", "CLUSTER_NAME"],
    flag: "cluster-name",
    flagValue: "NAME",
    parse: name,
    fallback: "quidditch-cluster",
    help: "name of the cluster",
  },
  clusterUuid: {
    keys: ["cluster_uuid", "cluster.uuid"],
    env: ["QUIDDITCH_CLUSTER_UUID", "CLUSTER_UUID"],
    parse: clusterUuid,
    without: "random for a new cluster",
    example: "6f1c2b7e-1f0e-4b6a-9f4f-0d9a4f4f7a11",
    help: "the only cluster that this member forms or joins",
  },
  bindAddr: {
    keys: ["bind_addr"],
    env: ["QUIDDITCH_BIND_ADDR", "BIND_ADDR"],
    flag: "bind-addr",
    flagValue: "ADDR",
    parse: host,
    fallback: "127.0.0.1",
    help: "address to listen on",
    more: "`0.0.0.0` means all addresses of the machine. Other machines cannot reach `127.0.0.1`.",
  },
  advertiseAddr: {
    keys: ["advertise_addr"],
    env: ["QUIDDITCH_ADVERTISE_ADDR", "ADVERTISE_ADDR"],
    flag: "advertise-addr",
    flagValue: "ADDR",
    parse: reachableHost,
    without: "`bind_addr`, or the first address of the machine",
    example: "master-1.example.org",
    help: "address that other machines use for this member",
  },
  raftPort: {
    keys: ["raft_port"],
    env: ["QUIDDITCH_RAFT_PORT", "RAFT_PORT"],
    flag: "raft-port",
    flagValue: "PORT",
    parse: portNumber,
    fallback: 9300,
    help: "port for other masters",
  },
  grpcPort: {
    keys: ["grpc_port"],
    env: ["QUIDDITCH_GRPC_PORT", "GRPC_PORT"],
    flag: "grpc-port",
    flagValue: "PORT",
    parse: portNumber,
    fallback: 9301,
    help: "port of the gRPC API, for data and coordination nodes",
  },
  grpcServer: {
    keys: ["grpc_server"],
    env: ["QUIDDITCH_GRPC_SERVER"],
    flag: "grpc-server",
    flagValue: "KIND",
    parse: grpcServerKind,
    fallback: "native",
    help: "ignored; accepted only so that older configurations still work",
  },
  httpPort: {
    keys: ["http_port", "metrics_port"],
    env: ["QUIDDITCH_HTTP_PORT", "QUIDDITCH_METRICS_PORT", "HTTP_PORT", "METRICS_PORT"],
    flag: "http-port",
    flagValue: "PORT",
    parse: portNumber,
    fallback: 9400,
    help: "port of the REST API, dashboard, metrics and health checks",
  },
  dataDir: {
    keys: ["data_dir"],
    env: ["QUIDDITCH_DATA_DIR", "DATA_DIR"],
    flag: "data-dir",
    flagValue: "DIR",
    parse: path,
    fallback: "/var/lib/quidditch/master",
    help: "data directory",
  },
  diskLowBytes: {
    keys: ["disk_low_bytes"],
    env: ["QUIDDITCH_DISK_LOW_BYTES"],
    parse: sizeBytes(limits.diskLowBytesMin, limits.diskLowBytesMax),
    show: sizeText,
    without: "`256MiB`, or two log segments if that is more",
    example: "256MiB",
    help: "free space in `data_dir` below which a leader transfers its leadership",
    more:
      "If no other master has free space, changes are rejected, but reads continue. At least " +
      `${limits.diskLowSegmentsCountMin} log segments.`,
    isReloaded: true,
  },
  join: {
    keys: ["cluster.join", "join"],
    env: ["QUIDDITCH_JOIN"],
    flag: "join",
    parse: joinMode,
    fallback: false,
    help: "join an existing cluster: wait until a member adds this master; requires --peers",
    more:
      "For a new member with an empty data directory. No effect afterwards. With `spare`, the " +
      "master adds itself as a spare; this requires `tls.raft.mode: required`.",
  },
  zone: {
    keys: ["cluster.zone"],
    env: ["QUIDDITCH_CLUSTER_ZONE"],
    parse: name,
    without: "none",
    example: "zone-a",
    help: "zone of the machine; the votes of masters are spread over the zones",
  },
  logLevel: {
    keys: ["log_level"],
    env: ["QUIDDITCH_LOG_LEVEL", "LOG_LEVEL"],
    flag: "log-level",
    flagValue: "LEVEL",
    parse: logLevel,
    fallback: "info",
    help: "minimum log level",
    isReloaded: true,
  },
  logFormat: {
    keys: ["log_format"],
    env: ["QUIDDITCH_LOG_FORMAT"],
    parse: logFormat,
    fallback: "json",
    help: "format of the log lines on standard error",
  },
  controlPlaneMode: {
    keys: ["control_plane_mode", "control_plane.mode", "controlplane.mode"],
    env: ["QUIDDITCH_CONTROL_PLANE_MODE", "CONTROL_PLANE_MODE"],
    flag: "control-plane-mode",
    flagValue: "MODE",
    parse: controlPlaneMode,
    fallback: "raft",
    help: "storage of the cluster state",
    more:
      "`raft` uses the disks of the masters, and `kubernetes` the Kubernetes API. `auto` chooses by the " +
      "environment of the master.",
  },
  plainTextRoles: {
    keys: ["security.plain_text_roles"],
    env: ["QUIDDITCH_SECURITY_PLAIN_TEXT_ROLES"],
    flag: "plain-text-roles",
    flagValue: "LIST",
    parse: plainTextRoleList,
    show: (roles) => `[${roles.join(", ")}]`,
    without: "depends on `tls.grpc.mode`",
    example: "[coordination, node]",
    help: "roles of clients that still connect in plain text after you enable TLS",
    more:
      "If `tls.grpc.mode` is `optional`, the default is `[coordination, node]`. If it is " +
      "`required`, only HTTP can still accept plain text, and the default is `[reader]`.",
  },
};

export function peersSetting(raftPort: number): DefaultedSetting<readonly HostPort[]> {
  return {
    keys: ["peers"],
    env: ["QUIDDITCH_PEERS", "RAFT_PEERS"],
    flag: "peers",
    flagValue: "LIST",
    parse: hostPortList(raftPort),
    show: (peers) => `[${peers.map((peer) => JSON.stringify(hostPortText(peer))).join(", ")}]`,
    fallback: [],
    example: "[master-1:9300, master-2:9300, master-3:9300]",
    help:
      "Raft addresses of all masters that form the cluster, including this one; with --join, the " +
      "address of any member",
    more:
      "Use the same list on every master. They form the cluster after all of them have responded. If the " +
      "list is empty, the master forms a cluster of one. The list is also used to find members with new " +
      "addresses.",
  };
}

/** Accepts `scheme://host[:port]`, and converts it to lower case as browsers do. */
const origin: Parser<string> = scalar(
  "an origin as https://tools.example.org or http://localhost:8080, without a path",
  (text) => {
    const word = text.toLowerCase().replace(/\/$/, "");
    return /^[a-z][a-z0-9+.-]*:\/\/[^\s/?#*,]+$/.test(word) ? word : undefined;
  },
);

export const httpSettings: {
  readonly writes: DefaultedSetting<boolean>;
  readonly corsOrigins: DefaultedSetting<readonly string[]>;
  readonly coordinationUrl: Setting<string | undefined>;
} = {
  writes: {
    keys: ["http_writes"],
    env: ["QUIDDITCH_HTTP_WRITES"],
    flag: "http-writes",
    parse: flag,
    fallback: false,
    help: "accept changes over HTTP from other machines without a certificate or token",
    more: "Changes from `localhost` are always accepted.",
  },
  corsOrigins: {
    keys: ["http_cors_origins"],
    env: ["QUIDDITCH_HTTP_CORS_ORIGINS"],
    flag: "http-cors-origins",
    flagValue: "LIST",
    parse: listOf(origin, "a list of origins", limits.httpCorsOriginsMax),
    show: (origins) => `[${origins.map((one) => JSON.stringify(one)).join(", ")}]`,
    fallback: [],
    help: "origins of web pages that can use the HTTP API",
    more: "An origin has the form `https://tools.example.org`.",
  },
  coordinationUrl: {
    keys: ["http.coordination_url"],
    env: ["QUIDDITCH_HTTP_COORDINATION_URL"],
    flag: "http-coordination-url",
    flagValue: "URL",
    parse: serverUrl,
    without: "none",
    example: "http://search.example.org:9200",
    help:
      "address of the coordination nodes, shown in the error when a master rejects a search or " +
      "a document request",
    more: "Masters do not connect to it.",
  },
};

export const kubernetesSettings: {
  readonly server: Setting<string>;
  readonly caFile: Setting<string>;
  readonly tokenFile: Setting<string>;
  readonly namespace: Setting<string>;
  readonly fromKubernetes: DefaultedSetting<boolean>;
} = {
  server: {
    keys: ["kubernetes_server"],
    env: ["QUIDDITCH_KUBERNETES_SERVER"],
    parse: serverUrl,
    without: "the API server of the pod",
    example: "https://10.0.0.1:6443",
    help: "address of the Kubernetes API, as in a kubeconfig",
  },
  caFile: {
    keys: ["kubernetes_ca_file"],
    env: ["QUIDDITCH_KUBERNETES_CA_FILE"],
    parse: path,
    without: "the pod's CA; with `kubernetes_server`, the CAs of Node.js",
    example: "/etc/quidditch/kubernetes-ca.crt",
    help: "CA certificates for the API server",
  },
  tokenFile: {
    keys: ["kubernetes_token_file"],
    env: ["QUIDDITCH_KUBERNETES_TOKEN_FILE"],
    parse: path,
    without: "the pod's token; with `kubernetes_server`, none",
    example: "/etc/quidditch/kubernetes-token",
    help: "file with a bearer token. It is read again every minute",
  },
  namespace: {
    keys: ["kubernetes_namespace"],
    env: ["QUIDDITCH_KUBERNETES_NAMESPACE"],
    parse: kubernetesNamespace,
    without: "the pod's namespace, or `default`",
    example: "search",
    help: "namespace of the objects of the cluster. Their names start with `cluster_name`",
  },
  fromKubernetes: {
    keys: ["cluster.from_kubernetes", "from_kubernetes"],
    env: ["QUIDDITCH_FROM_KUBERNETES"],
    flag: "from-kubernetes",
    parse: flag,
    fallback: false,
    help: "take over the cluster from masters in Kubernetes mode",
    more: "For the first Raft master after a move, with an empty data directory.",
  },
};

export const raftSettings: Readonly<Record<keyof RaftSettings, DefaultedSetting<number>>> = {
  heartbeatIntervalMs: {
    keys: ["raft.heartbeat_interval"],
    env: ["QUIDDITCH_RAFT_HEARTBEAT_INTERVAL"],
    parse: durationMs(limits.heartbeatIntervalMsMin, limits.heartbeatIntervalMsMax),
    show: durationText,
    fallback: 100,
    help: "time between two heartbeats of the leader",
  },
  electionTimeoutMs: {
    keys: ["raft.election_timeout"],
    env: ["QUIDDITCH_RAFT_ELECTION_TIMEOUT"],
    parse: durationMs(limits.electionTimeoutMsMin, limits.electionTimeoutMsMax),
    show: durationText,
    fallback: 1000,
    help: "time without a heartbeat after which a follower starts an election",
    more:
      "The wait is random, up to twice this time. " +
      "Unless you set it, followers wait less while heartbeats are regular, and elections get " +
      "more time on slow disks and links. " +
      `This setting must be at least ${limits.electionHeartbeatsCountMin} heartbeat intervals.`,
  },
  appendEntriesCountMax: {
    keys: ["raft.max_append_entries"],
    env: ["QUIDDITCH_RAFT_MAX_APPEND_ENTRIES"],
    parse: wholeNumber(limits.appendEntriesCountMin, limits.appendEntriesCountMax),
    fallback: 100,
    help: "maximum number of log entries in a message to a follower",
  },
  snapshotEntriesCount: {
    keys: ["raft.snapshot_threshold"],
    env: ["QUIDDITCH_RAFT_SNAPSHOT_THRESHOLD"],
    parse: wholeNumber(limits.snapshotEntriesCountMin, limits.snapshotEntriesCountMax),
    fallback: 10_000,
    help: "number of log entries after which a state snapshot is created",
    isReloaded: true,
  },
  snapshotSizeBytes: {
    keys: ["raft.snapshot_size"],
    env: ["QUIDDITCH_RAFT_SNAPSHOT_SIZE"],
    parse: sizeBytes(limits.snapshotSizeBytesMin, limits.snapshotSizeBytesMax),
    show: sizeText,
    fallback: 64 * 1024 ** 2,
    help: "size of the log after which a state snapshot is created, even with few entries",
    isReloaded: true,
  },
  walSegmentSizeBytes: {
    keys: ["raft.wal_segment_size"],
    env: ["QUIDDITCH_RAFT_WAL_SEGMENT_SIZE"],
    parse: sizeBytes(limits.walSegmentSizeBytesMin, limits.walSegmentSizeBytesMax),
    show: sizeText,
    fallback: 64 * 1024 ** 2,
    help: "size of a log file",
  },
};

export const auditSettings: {
  readonly file: Setting<string>;
  readonly fileBytes: DefaultedSetting<number>;
  readonly filesCount: DefaultedSetting<number>;
  readonly required: DefaultedSetting<boolean>;
} = {
  file: {
    keys: ["audit.file"],
    env: ["QUIDDITCH_AUDIT_FILE"],
    parse: path,
    without: "no audit log",
    example: "/var/log/quidditch/audit.log",
    help: "file with a line for each requested change, accepted or rejected",
  },
  fileBytes: {
    keys: ["audit.file_bytes"],
    env: ["QUIDDITCH_AUDIT_FILE_BYTES"],
    parse: sizeBytes(limits.auditFileBytesMin, limits.auditFileBytesMax),
    show: sizeText,
    fallback: 64 * 1024 ** 2,
    help: "size at which the file is renamed and a new one is started",
  },
  filesCount: {
    keys: ["audit.files_count"],
    env: ["QUIDDITCH_AUDIT_FILES_COUNT"],
    parse: wholeNumber(limits.auditFilesCountMin, limits.auditFilesCountMax),
    fallback: 10,
    help: "number of files to keep, including the current one",
  },
  required: {
    keys: ["audit.required"],
    env: ["QUIDDITCH_AUDIT_REQUIRED"],
    parse: flag,
    fallback: false,
    help: "reject changes while the file cannot be written",
  },
};

/** All settings, in the order of the documentation. */
export const topics: readonly Topic[] = [
  {
    title: "Member",
    settings: [
      settings.nodeId,
      settings.dataDir,
      settings.diskLowBytes,
      settings.logLevel,
      settings.logFormat,
    ],
  },
  {
    title: "Cluster",
    settings: [
      peersSetting(limits.portMin),
      settings.join,
      settings.clusterName,
      settings.zone,
      settings.clusterUuid,
      settings.controlPlaneMode,
    ],
  },
  {
    title: "Addresses and ports",
    settings: [
      settings.bindAddr,
      settings.advertiseAddr,
      settings.raftPort,
      settings.grpcPort,
      settings.httpPort,
      httpSettings.writes,
      httpSettings.corsOrigins,
      httpSettings.coordinationUrl,
      settings.grpcServer,
    ],
  },
  {
    title: "TLS",
    settings: [...Object.values<AnySetting>({ ...common }), settings.plainTextRoles],
    ofOnePort: Object.values(own).flatMap((table) => Object.values<AnySetting>({ ...table })),
  },
  { title: "Audit log", settings: Object.values(auditSettings) },
  { title: "Raft", settings: Object.values(raftSettings) },
  { title: "Kubernetes API", settings: Object.values(kubernetesSettings) },
];

/** The settings of a node: their keys, variables, flags, defaults and help texts. */
import { hostPortText } from "../../../common/base/host-port.js";
import type { HostPort } from "../../../common/config/model.js";
import type { DefaultedSetting, Setting } from "../../../common/config/setting.js";
import { httpSettings, type ServerSettings } from "../../../common/config/settings.js";
import * as values from "../../../common/config/values.js";
import type { PlainTextRole } from "../../library/network/node-tls.js";
import { defaultTuning } from "../../library/replication/limits.js";

type Label = readonly [key: string, value: string];

interface SettingsTable extends ServerSettings {
  readonly masters: Setting<readonly HostPort[]>;
  readonly httpBindAddr: Setting<string>;
  readonly httpAdvertiseAddr: Setting<HostPort>;
  readonly corsOrigins: DefaultedSetting<readonly string[]>;
  readonly tier: Setting<string>;
  readonly labels: Setting<readonly Label[]>;
  readonly maxShards: DefaultedSetting<number>;
  readonly memory: Setting<number>;
  readonly threads: Setting<number>;
  readonly recoveryBytesPerSec: DefaultedSetting<number>;
  readonly caFile: Setting<string>;
  readonly certFile: Setting<string>;
  readonly keyFile: Setting<string>;
  readonly revokedFile: Setting<string>;
  readonly plainRoles: Setting<readonly PlainTextRole[]>;
}

/** The variables have their own prefix, because a master can run with the same environment. */
export function named(
  key: string,
  flagValue: string,
  flag: string = key.replaceAll("_", "-"),
): Pick<Setting<unknown>, "keys" | "env" | "flag" | "flagValue"> {
  const variable = key
    .replace(/^node_/, "")
    .replaceAll(".", "_")
    .toUpperCase();
  return { keys: [key], env: [`QUIDDITCH_NODE_${variable}`], flag, flagValue };
}

function tlsFile(name: string, example: string, help: string): Setting<string> {
  const names = named(`tls.${name}_file`, "FILE", name);
  return { ...names, parse: values.path, example: `/etc/quidditch/node-tls/${example}`, help };
}

export const listText = (items: readonly string[]): string =>
  `[${items.map((item) => JSON.stringify(item)).join(", ")}]`;

const label = values.scalar("a label such as rack=r1", (text): Label | undefined => {
  const [, key, value = ""] = /^([^=]+)=(.*)$/.exec(text) ?? [];
  return key === undefined ? undefined : [key, value];
});

const plainRole = values.scalar("one of coordination, node", (text) =>
  (["coordination", "node"] as const).find((role) => role === text),
);

export const settings: SettingsTable = {
  nodeId: {
    ...named("node_id", "NAME"),
    parse: values.name,
    without: "host name",
    example: "data-1",
    help: "name of this node, unique in the cluster",
  },
  masters: {
    ...named("masters", "HOST:PORT,...", "master"),
    parse: values.hostPortList(9301),
    show: (list) => listText(list.map(hostPortText)),
    without: "required",
    example: "[master-1:9301, master-2:9301, master-3:9301]",
    help: "addresses of the masters, with their gRPC ports",
  },
  dataDir: {
    ...named("data_dir", "DIR"),
    parse: values.path,
    fallback: "/var/lib/quidditch/node",
    help: "directory for the documents",
  },
  bindAddr: {
    ...named("bind_addr", "ADDR"),
    parse: values.host,
    fallback: "127.0.0.1",
    help: "address to listen on for masters and other nodes",
    more: "`0.0.0.0` means all addresses of the machine. Other machines cannot reach `127.0.0.1`.",
  },
  advertiseAddr: {
    ...named("advertise_addr", "ADDR"),
    parse: values.reachableHost,
    without: "`bind_addr`, or the address from which the node calls the masters",
    example: "data-1.example.org",
    help: "address that other machines use for this node",
  },
  grpcPort: {
    ...named("grpc_port", "PORT"),
    parse: values.wholeNumber(0, 65_535),
    fallback: 9303,
    help: "port for masters, other nodes and Go coordination nodes; 0 selects a free port",
  },
  httpBindAddr: {
    ...named("http_bind_addr", "ADDR"),
    parse: values.host,
    without: "`bind_addr` with TLS, and loopback without",
    example: "0.0.0.0",
    help: "address to listen on for clients",
    more: "Without TLS, each host that reaches it can read and change all documents.",
  },
  httpPort: {
    ...named("http_port", "PORT"),
    parse: values.wholeNumber(0, 65_535),
    fallback: 9200,
    help: "port for clients, metrics and health checks; 0 selects a free port",
  },
  httpAdvertiseAddr: {
    ...named("http_advertise_addr", "HOST:PORT"),
    parse: values.hostPort(9200),
    show: hostPortText,
    without:
      "`http_bind_addr`, or the host for other nodes if that is a wildcard, with `http_port`",
    example: "search-1.example.org:9200",
    help: "address in `_nodes`, for clients that discover the nodes",
  },
  corsOrigins: { ...httpSettings.corsOrigins, ...named("http_cors_origins", "LIST") },
  zone: {
    ...named("zone", "ZONE"),
    parse: values.name,
    without: "none",
    example: "zone-a",
    help: "zone of this node, to spread the copies of a shard over zones",
  },
  tier: {
    ...named("tier", "TIER"),
    parse: values.name,
    without: "none",
    example: "hot",
    help: "storage tier, for indices that prefer one",
  },
  labels: {
    ...named("labels", "KEY=VALUE,..."),
    parse: values.listOf(label, "a list of labels", 64),
    show: (list) => listText(list.map((pair) => pair.join("="))),
    without: "none",
    example: "[rack=r1]",
    help: "further labels for allocation settings",
  },
  maxShards: {
    ...named("max_shards", "N"),
    parse: values.wholeNumber(0, 2 ** 31 - 1),
    fallback: 0,
    help: "maximum number of copies on this node; 0 means no limit",
  },
  memory: {
    ...named("memory", "SIZE"),
    parse: values.sizeBytes(0, 2 ** 44),
    show: values.sizeText,
    without: "the limit of the cgroup, otherwise a quarter of the machine and at least 1GiB",
    example: "8GiB",
    help: "memory for which the node sizes its caches and budgets",
    more: "Leave the rest to the system, which caches the files. 0 means the default.",
  },
  threads: {
    ...named("threads", "N"),
    parse: values.wholeNumber(1, 256),
    without: "the number of cores, and at most one for each 512MiB of `memory`",
    example: "8",
    help: "number of cores for which the node sizes its pools of threads",
  },
  recoveryBytesPerSec: {
    ...named("recovery_bytes_per_sec", "SIZE"),
    parse: values.sizeBytes(1024, 2 ** 40),
    show: values.sizeText,
    fallback: defaultTuning.recoveryBytesPerSecMax,
    help: "maximum speed of all recoveries that this node receives",
  },
  logLevel: {
    ...named("log_level", "LEVEL"),
    parse: values.logLevel,
    fallback: "info",
    help: "minimum level of log lines",
  },
  caFile: tlsFile(
    "ca",
    "ca.crt",
    "certificates of the accepted CAs; with this file, both ports require TLS",
  ),
  certFile: tlsFile("cert", "tls.crt", "certificate of this node"),
  keyFile: tlsFile("key", "tls.key", "private key of this certificate"),
  revokedFile: tlsFile("revoked", "revoked.txt", "serial numbers of revoked certificates"),
  plainRoles: {
    ...named("tls.plain_text_roles", "LIST", "plain-text-roles"),
    parse: values.listOf(plainRole, "a list of roles", 2),
    show: listText,
    without: "none",
    example: "[coordination]",
    help: "callers that can use the gRPC port without TLS: coordination, node",
    more:
      "`coordination` allows the five calls of Go coordination nodes. `node` allows replication " +
      "while the masters accept plain text, so that nodes can switch to TLS one at a time.",
  },
};

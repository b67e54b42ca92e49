/**
 * Loads the configuration of a master from the command line, environment variables and a file, and
 * checks that the settings are consistent. For each setting, a `Picker` chooses the source with the
 * highest priority. process.ts passes in all inputs, so that tests need no disk.
 */
import { errorText, exitCode, FatalError } from "../base/errors.js";
import { hostPortText, isLoopback } from "../base/host-port.js";
import { missingFile, readFailure } from "../base/files.js";
import { parseArgs, usageText } from "./args.js";
import type { CommandLine, FlagValues } from "./command-line.js";
import { unsecuredBindText, pickAudit, Picker, pickPlainTextRoles, pickTls } from "./picker.js";
import { parseFile, type KeyTable } from "./file.js";
import {
  httpSettings,
  kubernetesSettings,
  peersSetting,
  raftSettings,
  settings,
  topics,
} from "./settings.js";
import { type AnySetting, labelOf } from "./setting.js";
import * as limits from "./limits.js";
import type { ConfigWarning, HealthTarget, Invocation, MasterConfig } from "./model.js";
import { nearestKey } from "../base/edit-distance.js";
import {
  durationMs,
  type Environment,
  hostPort,
  isWildcard,
  type Parser,
  path,
  type Problem,
} from "./values.js";

export interface ConfigSources {
  readonly argv: readonly string[];
  readonly env: Environment;
  /**
   * Returns undefined if the file does not exist.
   *
   * @throws other errors, whose message is shown.
   */
  readonly readFile: (path: string) => string | undefined;
  /** False if this user has no access to the directory. True if it does not exist. */
  readonly mayEnter: (folder: string) => boolean;
  readonly hostname: string;
}

const systemFolder = "/etc/quidditch";
const loopback = "127.0.0.1";
const healthTimeoutMsDefault = 3000;
const diskLowBytesDefault: number = 256 * 1024 ** 2;

/**
 * @throws FatalError with exit status 64 for an invalid command line, or 78 for invalid values. The
 * message has one line for each problem, with its origin.
 */
export function loadConfig(sources: ConfigSources): Invocation {
  const commandLine = parseArgs(sources.argv);
  if (commandLine.command === "help") return { kind: "help", text: usageText };
  if (commandLine.command === "version") return { kind: "version" };
  const file = findFile(sources, commandLine.flags.get("config"), "master");
  const content = parseFile(file?.path ?? "", file?.text ?? "", keyTable, sources.env);
  const env = withoutServiceLinks(sources.env);
  const picker = new Picker(commandLine.flags, env, content);
  const config = pickConfig(picker, sources.hostname);
  const warnings = [...content.warnings, ...picker.warnings, ...environmentWarnings(env)];
  if (commandLine.command === "health") {
    const target = pickHealth(commandLine, config, picker.problems);
    throwIfProblems(picker.problems);
    return deepFreeze({ kind: "health", target, warnings });
  }
  checkCombinations(config, picker, warnings);
  const wrongPeers = apiPortsAmongPeers(config);
  const peersOrigin = picker.originOf(peersSetting(config.raftPort));
  const read = { config, settings: picker.effective, warnings, configFile: file?.path };
  if (commandLine.command === "check") {
    if (wrongPeers !== undefined) {
      picker.problems.push({ origin: peersOrigin, text: wrongPeers, key: "peers" });
    }
    const mistakes = picker.problems.map(problemText);
    return deepFreeze({ kind: "check", ...read, mistakes });
  }
  throwIfProblems(picker.problems);
  // Unlike `config check`, a starting master only warns, because an existing member can run with
  // wrong peers.
  if (wrongPeers !== undefined) {
    warnings.push({ event: "config-doubtful", origin: peersOrigin, text: wrongPeers });
  }
  return deepFreeze({ kind: "serve", ...read });
}

function pickConfig(picker: Picker, hostname: string): MasterConfig {
  // The log format is picked only to validate it and to list it in `picker.effective`: `json` is
  // the only format.
  picker.pick(settings.logFormat);
  const bindAddr = picker.pick(settings.bindAddr);
  const raftPort = picker.pick(settings.raftPort);
  const tls = pickTls(picker);
  const join = picker.pick(settings.join);
  const walSegmentSizeBytes = picker.pick(raftSettings.walSegmentSizeBytes);
  const diskLowBytesFallback = Math.max(
    diskLowBytesDefault,
    walSegmentSizeBytes * limits.diskLowSegmentsCountMin,
  );
  return {
    nodeId: picker.pick(settings.nodeId, hostname),
    clusterName: picker.pick(settings.clusterName),
    clusterUuid: picker.pick(settings.clusterUuid, undefined),
    bindAddr,
    bindAddrExplicit: picker.originOf(settings.bindAddr) !== "default",
    advertiseAddr: picker.pick(settings.advertiseAddr, isWildcard(bindAddr) ? undefined : bindAddr),
    raftPort,
    grpcPort: picker.pick(settings.grpcPort),
    httpPort: picker.pick(settings.httpPort),
    httpWrites: picker.pick(httpSettings.writes),
    httpCorsOrigins: picker.pick(httpSettings.corsOrigins),
    coordinationUrl: picker.pick(httpSettings.coordinationUrl, undefined),
    dataDir: picker.pick(settings.dataDir),
    diskLowBytes: picker.pick(settings.diskLowBytes, diskLowBytesFallback),
    peers: picker.pick(peersSetting(raftPort)),
    join: join !== false,
    joinsAsSpare: join === "spare",
    zone: picker.pick(settings.zone, undefined),
    fromKubernetes: picker.pick(kubernetesSettings.fromKubernetes),
    logLevel: picker.pick(settings.logLevel),
    controlPlaneMode: picker.pick(settings.controlPlaneMode),
    kubernetes: {
      server: picker.pick(kubernetesSettings.server, undefined),
      caFile: picker.pick(kubernetesSettings.caFile, undefined),
      tokenFile: picker.pick(kubernetesSettings.tokenFile, undefined),
      namespace: picker.pick(kubernetesSettings.namespace, undefined),
    },
    tls,
    plainTextRoles: pickPlainTextRoles(picker, tls),
    audit: pickAudit(picker),
    electionTimeoutExplicit: picker.originOf(raftSettings.electionTimeoutMs) !== "default",
    raft: {
      heartbeatIntervalMs: picker.pick(raftSettings.heartbeatIntervalMs),
      electionTimeoutMs: picker.pick(raftSettings.electionTimeoutMs),
      appendEntriesCountMax: picker.pick(raftSettings.appendEntriesCountMax),
      snapshotEntriesCount: picker.pick(raftSettings.snapshotEntriesCount),
      snapshotSizeBytes: picker.pick(raftSettings.snapshotSizeBytes),
      walSegmentSizeBytes,
    },
  };
}

function checkPorts(config: MasterConfig, picker: Picker): void {
  const names = ["raftPort", "grpcPort", "httpPort"] as const;
  for (const name of names) {
    const port = config[name];
    const setting = settings[name];
    const first = settings[names.find((one) => config[one] === port) ?? name];
    if (first === setting || picker.isWrong(setting) || picker.isWrong(first)) continue;
    const text = `${port} is already used for ${labelOf(first)} (${picker.originOf(first)}). Each needs a different port`;
    picker.reject(setting, text);
  }
}

function checkJoin(config: MasterConfig, picker: Picker): void {
  const isAlone = config.peers.length === 0 && config.controlPlaneMode !== "kubernetes";
  if (config.join && isAlone && !picker.isWrong(peersSetting(config.raftPort))) {
    const text = "to join a cluster, peers must contain at least one of its members";
    picker.reject(settings.join, text);
  }
  if (config.joinsAsSpare && config.tls.raft.mode !== "required") {
    const text =
      "a spare adds itself to the cluster, which requires tls.raft.mode: required. " +
      "Without TLS, set cluster.join: true, and run `quidditch-admin member add ADDRESS --spare`";
    picker.reject(settings.join, text);
  }
}

function checkCombinations(config: MasterConfig, picker: Picker, warnings: ConfigWarning[]): void {
  checkPorts(config, picker);
  if (picker.pick(settings.grpcServer) === "grpc-js") {
    const origin = picker.originOf(settings.grpcServer);
    const text = "grpc_server has no effect: there is only one gRPC server now. Remove the setting";
    warnings.push({ event: "config-key-without-effect", origin, text });
  }
  const warn = (setting: AnySetting, text: string): void => {
    warnings.push({ event: "config-doubtful", origin: picker.originOf(setting), text });
  };
  const unsecured = unsecuredBindText(config);
  if (unsecured !== undefined) warn(settings.bindAddr, unsecured);
  const { electionTimeoutMs, heartbeatIntervalMs } = config.raft;
  const hasInvalidTiming = [raftSettings.electionTimeoutMs, raftSettings.heartbeatIntervalMs].some(
    (setting) => picker.isWrong(setting),
  );
  const tooShort = electionTimeoutMs < heartbeatIntervalMs * limits.electionHeartbeatsCountMin;
  if (tooShort && !hasInvalidTiming) {
    const text =
      `${electionTimeoutMs}ms is less than ` +
      `${limits.electionHeartbeatsCountMin} heartbeat intervals of ${heartbeatIntervalMs}ms ` +
      `(${picker.originOf(raftSettings.heartbeatIntervalMs)})`;
    picker.reject(raftSettings.electionTimeoutMs, text);
  }
  const lowest = config.raft.walSegmentSizeBytes * limits.diskLowSegmentsCountMin;
  const hasInvalidSize = [settings.diskLowBytes, raftSettings.walSegmentSizeBytes].some((one) =>
    picker.isWrong(one),
  );
  if (config.diskLowBytes < lowest && !hasInvalidSize) {
    const text =
      `${config.diskLowBytes} is less than ${limits.diskLowSegmentsCountMin} ` +
      `segments of ${config.raft.walSegmentSizeBytes} bytes ` +
      `(${picker.originOf(raftSettings.walSegmentSizeBytes)})`;
    picker.reject(settings.diskLowBytes, text);
  }
  const remotePeer = config.peers.map(hostPortText).find((address) => !isLoopback(address));
  const peers = peersSetting(config.raftPort);
  if (!config.bindAddrExplicit && remotePeer !== undefined) {
    const text = `peers: this member only listens on ${loopback}, so ${remotePeer} cannot reach it. Set bind_addr`;
    warn(peers, text);
  }
  checkJoin(config, picker);
  if (!config.join && config.peers.length > 0 && config.peers.length % 2 === 0) {
    const text = `peers: ${config.peers.length} masters tolerate no more failures than ${config.peers.length - 1}`;
    warn(peers, text);
  }
}

/** Returns an error text if `peers` lists a gRPC or HTTP port instead of a Raft port. */
function apiPortsAmongPeers(config: MasterConfig): string | undefined {
  const labels = new Map([
    [config.grpcPort, "grpc_port"],
    [config.httpPort, "http_port"],
  ]);
  labels.delete(config.raftPort);
  const wrong = config.peers.filter(({ port }) => labels.has(port));
  if (wrong.length === 0) return undefined;
  const named = wrong.map((peer) => `${hostPortText(peer)} (${labels.get(peer.port) ?? ""})`);
  const remedy = `list the Raft port of each master, here ${config.raftPort} (raft_port)`;
  return `peers: ${named.join(", ")} cannot be a peer; ${remedy}`;
}

function environmentWarnings(env: Environment): ConfigWarning[] {
  const unknown = Object.keys(env)
    .filter((variable) => variable.startsWith("QUIDDITCH_") && !knownVariables.has(variable))
    .sort()
    .map((origin) => {
      const nearest = nearestKey(origin, knownVariables);
      const hint = nearest === undefined ? "" : `; did you mean ${nearest}?`;
      const text = `this variable is unknown and is ignored${hint}`;
      return { event: "config-key-unknown" as const, origin, text };
    });
  const ineffective = variablesWithoutEffect
    .filter(([variable]) => (env[variable] ?? "") !== "")
    .map(([origin, reason]) => {
      return { event: "config-key-without-effect" as const, origin, text: `no effect: ${reason}` };
    });
  return [...unknown, ...ineffective];
}

function pickHealth(line: CommandLine, config: MasterConfig, problems: Problem[]): HealthTarget {
  const localHost = isWildcard(config.bindAddr) ? loopback : config.bindAddr;
  const { httpPort: port } = config;
  const timeout = durationMs(limits.healthTimeoutMsMin, limits.healthTimeoutMsMax);
  return {
    http: flagValue(line.flags, "http-addr", hostPort(port), problems) ?? { host: localHost, port },
    tls: config.tls.http.mode === "required" ? config.tls.http : undefined,
    timeoutMs: flagValue(line.flags, "timeout", timeout, problems) ?? healthTimeoutMsDefault,
  };
}

function flagValue<T>(
  flags: FlagValues,
  flag: string,
  parse: Parser<T>,
  problems: Problem[],
): T | undefined {
  const value = flags.get(flag);
  if (value === undefined) return undefined;
  const parsed = parse({ kind: "scalar", value, origin: `--${flag}` });
  if (parsed.ok) return parsed.value;
  problems.push(...parsed.problems);
  return undefined;
}

interface FoundFile {
  readonly path: string;
  readonly text: string;
}

/** @param name The name of the default file, without its extension. */
export function findFile(
  sources: ConfigSources,
  explicit: string | undefined,
  name: "master" | "node",
): FoundFile | undefined {
  if (explicit !== undefined) {
    const path = expandHome(explicit, sources.env);
    if (!/\.(ya?ml|json)$/i.test(explicit)) {
      throw badFile(explicit, "its name must end in .yaml, .yml or .json");
    }
    const text = readText(sources, path);
    if (text === undefined) throw badFile(path, missingFile);
    return { path, text };
  }
  const home = sources.env["HOME"];
  if (!sources.mayEnter(systemFolder)) {
    const text =
      "permission denied, so a configuration file in this directory would be ignored. Give this user " +
      "access, or use --config";
    throw badFile(systemFolder, text);
  }
  // Skips `~/.quidditch` and the working directory if they are inaccessible, because they can
  // belong to another user.
  const userFolders = [...(home ? [`${home}/.quidditch`] : []), "."].filter(sources.mayEnter);
  for (const folder of [systemFolder, ...userFolders]) {
    for (const extension of ["yaml", "yml", "json"]) {
      const path = `${folder}/${name}.${extension}`;
      const text = readText(sources, path);
      if (text !== undefined) return { path, text };
    }
  }
  return undefined;
}

/** Replaces `~`, which shells do not replace in `--config=~/master.yml`. */
function expandHome(explicit: string, env: Environment): string {
  const parsed = path({ kind: "scalar", value: explicit, origin: "--config" }, env);
  if (parsed.ok) return parsed.value;
  throw new FatalError(exitCode.config, parsed.problems.map(problemText).join("\n"));
}

function readText(sources: ConfigSources, path: string): string | undefined {
  try {
    return sources.readFile(path);
  } catch (error) {
    const text = readFailure(error) ?? errorText(error);
    throw badFile(path, text);
  }
}

function badFile(path: string, text: string): FatalError {
  return new FatalError(exitCode.config, `${path}: ${text}`);
}

export function throwIfProblems(problems: readonly Problem[]): void {
  if (problems.length === 0) return;
  const text = problems.map(problemText).join("\n");
  throw new FatalError(exitCode.config, text, { problemsCount: problems.length });
}

function problemText({ origin, text }: Problem): string {
  return `${origin}: ${text}`;
}

function deepFreeze<T>(value: T): T {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    for (const part of Object.values(value)) deepFreeze(part);
  }
  return value;
}

const serviceLinkPattern =
  /^(.+?)_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)?)$/;

/**
 * Removes variables that Kubernetes sets for each Service. For example, a Service `quidditch-grpc`
 * causes QUIDDITCH_GRPC_PORT=tcp://10.0.0.1:9301, which must not be read as the setting
 * `grpc_port`.
 */
export function withoutServiceLinks(env: Environment): Environment {
  const isLink = ([name, value = ""]: readonly [string, string | undefined]): boolean => {
    const service = serviceLinkPattern.exec(name)?.[1];
    if (service === undefined || env[`${service}_SERVICE_HOST`] === undefined) return false;
    // A variable such as QUIDDITCH_GRPC_PORT is a setting of the master unless it holds a URL.
    return name !== `${service}_PORT` || value.includes("://");
  };
  return Object.fromEntries(Object.entries(env).filter((entry) => !isLink(entry)));
}

const formsAutomatically = "the members in peers form the cluster automatically";
const notTunable = "the master chooses this value";

export const keysWithoutEffect: readonly (readonly [string, string])[] = [
  ["bootstrap", formsAutomatically],
  ["cluster.initial_master_nodes", formsAutomatically],
  ["raft.heartbeat_timeout", "use raft.election_timeout and raft.heartbeat_interval"],
  ["raft.commit_timeout", notTunable],
  ["raft.snapshot_interval", "snapshots follow raft.snapshot_threshold and raft.snapshot_size"],
  ["raft.trailing_logs", notTunable],
  ["metrics_enabled", "metrics are always served"],
  ["max_concurrent_requests", notTunable],
  ["request_timeout", notTunable],
];

const variablesWithoutEffect: readonly (readonly [string, string])[] = [
  ["BOOTSTRAP", formsAutomatically],
  ["BOOTSTRAP_CLUSTER", formsAutomatically],
];

const allSettings = topics.flatMap((topic) => [...topic.settings, ...(topic.ofOnePort ?? [])]);

const keyTable: KeyTable = {
  known: new Set(allSettings.flatMap((setting) => setting.keys)),
  withoutEffect: new Map(keysWithoutEffect),
};

const knownVariables: ReadonlySet<string> = new Set([
  ...allSettings.flatMap((setting) => setting.env),
  "QUIDDITCH_NODE",
  // Set by the systemd unit.
  "QUIDDITCH_PEERS_REQUIRED",
  // Path of kube-apiserver for the demo and the tests, whose masters inherit the variable.
  "QUIDDITCH_API_SERVER",
  // Read by quidditch-admin.
  ...["ENDPOINT", "CA", "CERT", "KEY", "TOKEN_FILE"].map((one) => `QUIDDITCH_ADMIN_${one}`),
]);

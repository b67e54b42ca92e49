/**
 * The main routine of a master: starts its cluster member (the replicated log and state), the
 * controller that manages the data nodes, and the gRPC and HTTP servers. It also handles signals
 * and the shutdown.
 */
import { logVerbosity, setLogVerbosity } from "@grpc/grpc-js";

import type { AuditLog } from "../../common/security/audit/audit-log.js";
import { TokenReader } from "../../common/security/access/tokens.js";
import { MemoryGuard } from "../api/memory-guard.js";
import { nextIndexCommand } from "../api/operations/streams/next-index.js";
import { createController, type Controller } from "../leader/controller.js";
import { createDataNodeClient } from "../leader/requests/data-node-client.js";
import {
  PendingRegistrations,
  reconcileRestoredCluster,
} from "../leader/restore/restored-cluster.js";
import { exitCode, FatalError, hasErrorCode } from "../../common/base/errors.js";
import { hostPortText } from "../../common/base/host-port.js";
import { loadProcessConfig, localSocketOf } from "../../common/config/process.js";
import type { MasterConfig } from "../../common/config/model.js";
import {
  arePeersRequired,
  journalStream,
  notifySocketPath,
  programVersion,
  runtimeDirectory,
  watchdogMs,
} from "../../common/config/environment.js";
import { unsecuredBindText } from "../../common/config/picker.js";
import { RunningConfig, type ServeInvocation } from "../../common/config/running.js";
import { nameCluster } from "../cluster/name-cluster.js";
import { denialRecorder, misuseRecorder, openAudit } from "./audit.js";
import { type Kubectl, openKubectl, openKubernetesMember } from "./kubernetes-mode.js";
import {
  detectMode,
  type ModeDeps,
  type OpenedMember,
  refuseUnnamedPeers,
  type JoinProgress,
  apiAddresses,
} from "./mode.js";
import { openRaftMember, type RaftModeDeps } from "./raft-mode.js";
import { WhatIfThreads } from "../placement/threads/what-if-threads.js";
import { WorkerPlanner } from "../placement/threads/worker-planner.js";
import { findAdvertiseAddr } from "../../common/host/addresses.js";
import { die, endAtOnce, endCleanly } from "../../common/host/exit.js";
import { randomShortUuid, systemRandom } from "../../common/host/entropy.js";
import { journalPrefix } from "../../common/host/line-writer.js";
import { createLogger, LogLevels, type ProcessLogger } from "../../common/host/logger.js";
import { createNotifier, type Notifier } from "../../common/host/notify.js";
import {
  ignoreSignals,
  listenForBugs,
  listenForReload,
  listenForStop,
  listenForWarnings,
} from "../../common/host/signals.js";
import { soon, systemClock } from "../../common/host/system-clock.js";
import { Admission, ChangeRates } from "../api/admission.js";
import type { SelfView, ServerDeps } from "../api/deps.js";
import { GrpcMemberLink } from "../api/grpc/grpc-member-link.js";
import { EventJournal } from "../api/event-journal.js";
import { EventRecorder } from "../api/timeline/recorder.js";
import type { FindingsMonitor } from "../api/findings/monitor.js";
import { withFindings } from "../api/operations/with-findings.js";
import { requestIdMaker } from "../../common/rest/request-origin.js";
import { withLeaderLink } from "../api/grpc/leader-link.js";
import { refusalsOf } from "../api/refused-nodes.js";
import { createGrpcServer, type GrpcApiServer } from "../api/grpc/server.js";
import { createHttpServer, type HttpServer } from "../api/http/server.js";
import { createMetrics, exposeWarnings, type ClusterMetrics } from "../api/metrics.js";
import { isCollectingGarbage } from "../api/slicer.js";
import { Reader } from "../api/read-policy.js";
import { logRetirement } from "../api/retirement.js";
import type { Subscription } from "../cluster/control-plane.js";
import { handOverWaitMs } from "../cluster/limits.js";
import { DaemonTls } from "./daemon-tls.js";
import { withMemoryLimits } from "./memory.js";
import { descriptorSetFile } from "../../common/net/protocol/load.js";
import { openingSettingOf } from "../../common/config/picker.js";

/** Time after a stop signal at which the process exits, even if the shutdown has not finished. */
const stopBudgetMs = 1900;
/** Maximum time for running calls after the servers have stopped accepting new ones. */
const drainMs = 500;
/**
 * The same for gRPC, whose connections close as soon as they are idle. The longer time lets a
 * client on a busy machine receive its response. With `handOverWaitMs`, it is below `stopBudgetMs`.
 */
const grpcDrainMs = 900;
/**
 * Time during a shutdown after which calls that still wait for the cluster fail. It is below
 * `drainMs`, so the error can still be sent.
 */
const endCallsMs = 250;

/** Runs the master until a signal or an error ends the process. */
export async function serve(invocation: ServeInvocation): Promise<void> {
  const { config, configFile = "none" } = invocation;
  const running = new RunningConfig(invocation, loadProcessConfig);
  const log = createLogger(config.logLevel, config.nodeId, journalPrefix(journalStream()));
  const notifier = createNotifier({
    socketPath: notifySocketPath(),
    watchdogMs: watchdogMs(),
    onError: (reason) => {
      log.warn({ event: "notify-failed", reason }, "cannot send a message to systemd");
    },
  });
  let stopping = false;
  const fail = (thrown: unknown): void => {
    // A shutdown interrupts the wait for the cluster, which is not a failure.
    if (stopping && hasErrorCode(thrown, "stopping")) return;
    die(log, thrown);
  };
  listenForBugs(fail);
  listenForWarningsAndSignals(running, log);
  // grpc-js need not write to stderr: the errors that it returns have the same information.
  setLogVerbosity(logVerbosity.NONE);
  log.info(
    {
      event: "starting",
      version: programVersion(),
      nodeVersion: process.version,
      configFile,
      config,
    },
    "starting quidditch-master",
  );
  for (const warning of invocation.warnings) {
    log.warn({ event: warning.event, origin: warning.origin }, warning.text);
  }
  try {
    const started: Started = {};
    listenForStop((signal) => {
      stopping = true;
      log.info({ event: "stopping", signal }, "stopping");
      const { daemon } = started;
      // Before the start has finished, there is no leadership to transfer and no data to write.
      if (daemon === undefined) endCleanly(log);
      delete started.daemon;
      stopWithin(daemon, notifier, log);
    });
    const mode = await chosenMode(invocation, log);
    const peers = config.peers.map(hostPortText);
    const audit = openAudit(config, log);
    const onMisuse = audit && misuseRecorder(audit);
    const tls = await DaemonTls.open(config, { clock: systemClock, log, onMisuse });
    listenForReload(() => {
      tls.reload().catch(fail);
    });
    await run(peers, started, { mode, tls, audit, running, log, notifier, fail });
  } catch (thrown) {
    fail(thrown);
  }
}

async function chosenMode(invocation: ServeInvocation, log: ProcessLogger): Promise<Mode> {
  const { mode, why, warning } = await detectMode(invocation);
  if (mode === "refused") throw new FatalError(exitCode.config, why);
  if (mode === "raft" && arePeersRequired()) refuseUnnamedPeers(invocation);
  if (warning !== undefined) log.warn({ event: "config-doubtful" }, warning);
  log.info({ event: "control-plane", mode }, `control plane: ${mode}, because ${why}`);
  return mode;
}
type Mode = "raft" | "kubernetes";

/** Code that stops the daemon must first delete `daemon` here, to prevent a second stop. */
interface Started {
  daemon?: Daemon;
}

/** The parts that stay the same if the daemon restarts within this process. */
interface ProcessParts {
  readonly mode: Mode;
  readonly running: RunningConfig;
  readonly tls: DaemonTls;
  readonly audit: AuditLog | undefined;
  readonly log: ProcessLogger;
}

/** Starts the master, and restarts it with new peers if others invite it to form a cluster. */
async function run(
  peers: readonly string[],
  started: Started,
  deps: ProcessParts & { readonly notifier: Notifier; readonly fail: (thrown: unknown) => void },
): Promise<void> {
  const { notifier, fail, ...parts } = deps;
  const { log } = parts;
  const onInvited = (founders: readonly string[]): void => {
    const { daemon } = started;
    if (daemon === undefined) return;
    delete started.daemon;
    log.warn(
      { event: "called", founders },
      "restarting to form a cluster with other masters that list this member in peers",
    );
    stopDaemon(daemon)
      .then(() => run(founders, started, deps))
      .catch(fail);
  };
  const daemon = await startDaemon({ ...parts, peers, onInvited });
  started.daemon = daemon;
  await daemon.ready;
  await notifier.ready();
  log.info({ event: "started" }, "serving");
  await daemon.joined;
}

function listenForWarningsAndSignals(running: RunningConfig, log: ProcessLogger): void {
  listenForWarnings(({ name, message }) => {
    log.warn({ event: "runtime-warning", name }, message);
  });
  ignoreSignals((signal) => {
    log.info({ event: "signal-ignored", signal }, "this signal has no effect");
  });
  listenForReload(() => {
    reload(running, log);
  });
}

function reload(running: RunningConfig, log: ProcessLogger): void {
  try {
    const { changed, needRestart, warnings } = running.reload();
    log.setLevel(running.config.logLevel);
    const fields = { event: "config-reloaded", changed, needRestart };
    if (needRestart.length === 0) log.info(fields, "reloaded the configuration");
    else log.warn(fields, "reloaded the configuration; some changes need a restart");
    for (const { event, origin, text } of warnings) log.warn({ event, origin }, text);
  } catch (thrown) {
    if (!(thrown instanceof FatalError)) throw thrown;
    const fields = { event: "config-refused", mistakes: thrown.message.split("\n") };
    log.error(fields, "the new configuration is invalid; keeping the current one");
  }
}

interface Daemon extends JoinProgress {
  readonly audit: AuditLog | undefined;
  readonly opened: OpenedMember;
  readonly grpc: GrpcApiServer;
  readonly http: HttpServer;
  readonly controller: Controller;
  readonly kubectl: Kubectl;
  readonly monitor: FindingsMonitor;
  readonly recorder: EventRecorder;
  readonly retirement: Subscription;
}

async function startDaemon(
  options: ProcessParts & Pick<RaftModeDeps, "onInvited" | "peers">,
): Promise<Daemon> {
  const { running, tls, audit, log } = options;
  const { config } = running;
  const advertiseHost = await advertiseHostOf(config, log);
  const random = systemRandom();
  const clock = systemClock;
  const servers: { grpc?: GrpcApiServer; http?: HttpServer } = {};
  const metrics = createMetrics(() => log.droppedCount);
  const arrivals = new PendingRegistrations();
  const modeDeps = modeDepsOf(servers, { log, random, advertiseHost, metrics, arrivals, tls });
  const opened =
    options.mode === "raft"
      ? await openRaftMember(running, { ...modeDeps, ...options })
      : openKubernetesMember(config, modeDeps);
  const { member } = opened;
  // The controller proposes nothing before a later iteration of the event loop.
  const memoryOf = (): MemoryGuard => memory;
  const controller = startController(opened, { metrics, random, tls, log }, memoryOf);
  tls.expose(metrics.registry);
  audit?.expose(metrics.registry);
  const onBug = modeDeps.onFatal;
  const self = selfOf(config, advertiseHost, options.mode);
  const parts = { ...options, self, controller, metrics, arrivals };
  const link = new GrpcMemberLink(clock, tls.toLeader());
  const ofServers = withMemoryLimits(depsOfServers(opened, parts), link);
  const memory = new MemoryGuard(ofServers);
  const journal = new EventJournal(ofServers.newId());
  const deps = withFindings(withLeaderLink({ ...ofServers, journal }, tls.toLeader()), link);
  const recorder = new EventRecorder(deps, link);
  const kubectl = openKubectl(config, { ...deps, controller, audit, log, soon, onBug });
  const { bindAddr: host, grpcPort, httpPort } = config;
  const server = { networkClock: clock, advertiseHost, descriptorSetFile, host, port: grpcPort };
  const localSocket = localSocketPath(config, options.mode);
  const grpc = createGrpcServer({ ...server, security: tls.of("grpc"), localSocket }, deps);
  const { httpWrites: takesWrites, httpCorsOrigins: corsOrigins, coordinationUrl } = config;
  const openness = { takesWrites, corsOrigins, advertiseHost };
  const web = { host, port: httpPort, security: tls.of("http"), openness, coordinationUrl };
  const http = createHttpServer(web, deps);
  Object.assign(servers, { grpc, http });
  // If this member leads a new cluster, it writes the cluster name and UUID to the state.
  nameCluster(member.controlPlane, {
    clusterName: config.clusterName,
    log,
    clock,
    clusterUuid: () => member.clusterUuid,
    featureVersion: () => member.foundingFeatureVersion,
  });
  await member.listen();
  await grpc.bind();
  recorder.start();
  // `joinCluster` is called before `listening` is awaited, so that another thread can read the
  // replicated log from disk while the main thread creates the HTTP routes.
  const listening = http.bind();
  const joining = opened.joinCluster(listening);
  await listening;
  grpc.setServing(true);
  deps.monitor.start();
  const checks = { monitor: deps.monitor, recorder, retirement: logRetirement(deps) };
  return { audit, opened, grpc, http, controller, kubectl, ...checks, ...joining };
}

/** `servers` is filled later, because the servers need the member. */
function modeDepsOf(
  servers: Partial<Pick<Daemon, "grpc" | "http">>,
  parts: Pick<ModeDeps, "random" | "advertiseHost"> &
    Pick<DaemonParts, "log" | "metrics" | "arrivals" | "tls">,
): ModeDeps {
  const { log, random, advertiseHost, metrics, arrivals, tls } = parts;
  return {
    log,
    random,
    soon,
    advertiseHost,
    onFatal: (error) => {
      die(log, error);
    },
    onUnserving: () => {
      servers.grpc?.setServing(false);
      servers.http?.setStopping();
    },
    onWriteStage: metrics.writeStage,
    compareWithDataNodes: (cluster, leader, waiting) =>
      reconcileRestoredCluster(cluster, leader, waiting, {
        clock: systemClock,
        log,
        arrivals,
        dialDataNode: (address, name) => createDataNodeClient(address, tls.toNode(name)),
      }),
  };
}

/**
 * Returns the path of the admin socket, in the runtime directory of systemd or else in the data
 * directory. Returns undefined in Kubernetes mode without a runtime directory, because that mode
 * creates no data directory.
 */
function localSocketPath({ dataDir }: MasterConfig, mode: Mode): string | undefined {
  const folder = runtimeDirectory();
  return mode === "raft" || folder !== undefined ? localSocketOf(dataDir, folder) : undefined;
}

interface DaemonParts extends ProcessParts {
  readonly self: SelfView;
  readonly controller: Controller;
  readonly metrics: ClusterMetrics;
  readonly arrivals: PendingRegistrations;
}

function depsOfServers(
  { member, stats, moveAdmin }: OpenedMember,
  { self, running, tls, controller, metrics, audit, log, arrivals }: DaemonParts,
): ServerDeps & { readonly reader: Reader; readonly admission: Admission } {
  const { controlPlane } = member;
  const { config } = running;
  const clock = systemClock;
  // The expiry of tokens is checked against the local clock or the cluster time (the timestamps of
  // log entries), whichever is earlier, because the cluster time can be ahead for a while after a
  // leader change.
  const wallMs = (): number => Math.min(clock.wallMs(), controlPlane.nowMs());
  const tokens = new TokenReader({ ...clock, wallMs });
  const warnings = (): string[] =>
    [unsecuredBindText(config), audit?.trouble, ...tls.distrustedPeers].filter(
      (text) => text !== undefined,
    );
  exposeWarnings(metrics.registry, warnings);
  const refusals = refusalsOf({ clock, controlPlane, tls }, audit && denialRecorder(audit));
  return {
    self,
    admission: new Admission({
      plainRoles: config.plainTextRoles,
      openingSetting: openingSettingOf(config),
      tokenOf: (secret) => tokens.tokenOf(controlPlane.local().state, secret),
      certifiedClient: (chain) => tls.certifiedHttpClient(chain),
      isUnsecuredMember: (address) => tls.isUnsecuredMember(address),
      rates: new ChangeRates(clock),
      onDenied: refusals.onDenied,
    }),
    controlPlane,
    nodeReports: controller,
    leaderQueries: controller.leader(),
    whatIf: new WhatIfThreads(soon),
    clock,
    log: log.child({ component: "server" }),
    metrics,
    audit,
    warnings,
    distrustedPeers: () => tls.distrustedPeers,
    ...refusals.deps,
    acceptsPlainText: config.tls.grpc.mode !== "required",
    certificateLeftMs: () => tls.leftMs,
    logLevels: new LogLevels(() => running.config.logLevel, { clock, log }),
    newRequestId: requestIdMaker(self.nodeId, clock.wallMs()),
    newId: randomShortUuid,
    ...stats,
    memberAdmin: member.admin,
    upgradeAdmin: member.upgrade,
    logAdmin: member.log,
    backups: member.backups,
    onRegistration: (node) => {
      arrivals.note(node);
    },
    moveAdmin,
    reader: new Reader({ controlPlane, clock }, () => {
      metrics.staleRead();
    }),
  };
}

function selfOf(config: MasterConfig, host: string, mode: Mode): SelfView {
  return {
    nodeId: config.nodeId,
    version: programVersion(),
    ...apiAddresses(config, host),
    hasHttpTls: config.tls.http.mode !== "off",
    dataDirectory: mode === "raft" ? config.dataDir : undefined,
  };
}

function startController(
  { member, electionTimeoutMs }: OpenedMember,
  deps: Pick<DaemonParts, "metrics" | "tls" | "log"> & Pick<ModeDeps, "random">,
  memoryOf: () => MemoryGuard,
): Controller {
  const { metrics, random, tls, log } = deps;
  return createController(
    { electionTimeoutMs },
    {
      controlPlane: member.controlPlane,
      clock: systemClock,
      random,
      log: log.child({ component: "controller" }),
      onShardRequestFinished: (kind, outcome) => {
        metrics.shardOperation(kind, outcome);
      },
      onLateReplicas: (count) => {
        metrics.lateReplicas(count);
      },
      newId: randomShortUuid,
      dialDataNode: (address, name, onDisconnect) =>
        createDataNodeClient(address, tls.toNode(name), onDisconnect),
      nextIndex: nextIndexCommand,
      admit: (command, propose) => memoryOf().admit(command, propose),
      startPlanner: () => new WorkerPlanner(soon),
      // The controller may postpone work during a major garbage collection, because creating
      // objects at that time slows down the main thread and delays writes.
      mayWait: isCollectingGarbage,
      defer: soon,
    },
  );
}

/**
 * Stops the background tasks, transfers the leadership, rejects new calls, finishes running calls,
 * and writes the remaining data.
 */
async function stopDaemon(daemon: Daemon): Promise<void> {
  const { opened, grpc, http, controller, kubectl, monitor } = daemon;
  const { member } = opened;
  daemon.recorder.close();
  monitor.close();
  daemon.retirement.close();
  opened.stopBackgroundTasks();
  http.setStopping();
  grpc.setServing(false);
  await member.handOver(handOverWaitMs);
  const reported = kubectl.stop();
  controller.close();
  setTimeout(() => {
    member.endCalls();
  }, endCallsMs);
  await Promise.all([grpc.stop(grpcDrainMs), http.stop(drainMs), reported]);
  await member.close();
  await kubectl.close();
}

function stopWithin(daemon: Daemon, notifier: Notifier, log: ProcessLogger): void {
  setTimeout(() => {
    log.warn({ event: "stop-overdue" }, "the stop took too long; exiting now");
    log.flush();
    endAtOnce(exitCode.clean);
  }, stopBudgetMs);
  const stopped = Promise.all([notifier.stopping(), stopDaemon(daemon)]);
  stopped
    .then(() => daemon.audit?.close())
    .then(
      () => {
        log.info({ event: "stopped" }, "stopped");
        endCleanly(log);
      },
      (thrown: unknown) => {
        die(log, thrown);
      },
    );
}

async function advertiseHostOf(config: MasterConfig, log: ProcessLogger): Promise<string> {
  if (config.advertiseAddr !== undefined) return config.advertiseAddr;
  const found = await findAdvertiseAddr();
  if (found !== undefined) {
    const { address, isOwn } = found;
    const fields = { event: "advertise-addr-found", address };
    const doubt =
      "the host name resolves to an address that no local interface has. If the address is wrong, set advertise_addr";
    if (isOwn) log.info(fields, "detected the address to advertise to other machines");
    else log.warn(fields, doubt);
    return address;
  }
  const text =
    `this host only has loopback addresses, and bind_addr is ${config.bindAddr}. Set advertise_addr to ` +
    "an address that other members and data nodes can use";
  throw new FatalError(exitCode.config, text);
}

/** Creates the gRPC server, which serves all services, health and reflection on one port. */
import type { Server } from "@grpc/grpc-js";
import { HealthImplementation } from "grpc-health-check";

import type { Clock } from "../../../common/base/clock.js";
import {
  errorTable,
  errorText,
  exitCode,
  FatalError,
  MasterError,
} from "../../../common/base/errors.js";
import { hostPortText } from "../../../common/base/host-port.js";
import type { Subscription } from "../../cluster/control-plane.js";
import { type ArrivingCall, GrpcServer } from "../../../common/net/grpc/server.js";
import { BoundedListener } from "../../../common/net/protocol/bounded-listener.js";
import { LocalListener, NoSocketError } from "../../../common/security/access/local-listener.js";
import type { ConnectionSecurity } from "../../../common/net/protocol/security.js";
import type { Admission } from "../admission.js";
import type { ServerDeps } from "../deps.js";
import { crashIfAssertion } from "../failed-assertion.js";
import {
  responseBytesMax,
  connectionAgeGraceMs,
  connectionAgeMaxMs,
  connectionIdleMaxMs,
  connectionsMax,
  connectionsPerHostMax,
  disconnectHostsMax,
  disconnectLogMs,
  keepaliveIntervalMs,
  keepaliveTimeoutMs,
  requestBytesMax,
  requestsHeldBytesMax,
  retiredConnectionMs,
  sessionMemoryMegabytesMax,
  shutdownSlackMs,
  stopForwardingMsMax,
  streamsPerConnectionMax,
} from "../limits.js";
import type { AllocationDeps } from "../operations/allocation-deps.js";
import { withShortRequests } from "./bounded-requests.js";
import { type Gate, statusName, toStatus, tokenExpiryGuard } from "./call.js";
import { Fragments } from "../operations/encoded-records.js";
import { DrainWatches } from "./drain-watches.js";
import { GrpcHeartbeatForwarder } from "./leader-link.js";
import { LateCapabilities } from "../operations/node-registration.js";
import { LargeResponses } from "./large-responses.js";
import { addReflection } from "./reflection.js";
import { serviceDefinition, serviceImplementation, serviceNames } from "./services.js";
import { StateResponses } from "../operations/cluster-state.js";
import { Watches } from "./watch.js";
import { grpcPermissions } from "../../../common/security/access/permissions.js";
import type { Caller } from "../../../common/security/access/callers.js";
import { givenRequestId } from "../../../common/rest/request-origin.js";
import { clusterMovedError, whileRetired } from "../retirement.js";

export interface GrpcApiServerOptions {
  /** Clock for client deadlines and idle connections. */
  readonly networkClock: Clock;
  /** Address to listen on, without brackets if it is an IPv6 address. */
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  readonly advertiseHost: string;
  readonly descriptorSetFile: string;
  /** TLS for the server and for forwarded heartbeats, or undefined for plain text. */
  readonly security?: ConnectionSecurity | undefined;
  /** Path of the Unix socket for administrators of this machine. */
  readonly localSocket?: string | undefined;
}

export interface GrpcApiServer {
  /** Returns the port. @throws FatalError if the port is in use. */
  bind(): Promise<number>;
  /**
   * Sets the status of the health service. SERVING does not mean that there is a leader: calls that
   * need one may wait.
   */
  setServing(serving: boolean): void;
  /**
   * Stops within about `graceMs`, and cancels calls that have not finished by then. Watches end
   * first, so that clients resume them on other members.
   */
  stop(graceMs: number): Promise<void>;
}

interface GrpcServerDeps extends AllocationDeps {
  readonly admission: Admission;
}

/** The server can start before there is a leader: calls that need one wait for it. */
export function createGrpcServer(
  options: GrpcApiServerOptions,
  deps: GrpcServerDeps,
): GrpcApiServer {
  const grpcServer = newGrpcServer(options, deps);
  // `GrpcServer` implements the part of the `Server` class of grpc-js that this file uses.
  const server = grpcServer as unknown as Server;
  const { security } = options;
  const bounds = { countMax: connectionsMax, perHostCountMax: connectionsPerHostMax };
  const listener = new BoundedListener(server, bounds, { ...deps, security });
  const local = options.localSocket && new LocalListener(options.localSocket, server);
  const largeResponses = new LargeResponses(deps.clock, (peer) => {
    const fields = { event: "unread-answer", peer };
    deps.log.warn(fields, "closed a connection that did not read a response");
    listener.cut(peer);
    if (local) local.cut(peer);
  });
  const endOnTokenExpiry = tokenExpiryGuard(deps.admission, deps.clock);
  const gate: Gate = { stopping: false, largeResponses, endOnTokenExpiry };
  const fragments = new Fragments();
  const forwarder = new GrpcHeartbeatForwarder(deps.clock, security);
  const watches = new Watches(deps, gate);
  const drains = new DrainWatches(deps, gate);
  const dismissal = dismissClients(grpcServer, watches, deps);
  const serviceDeps = {
    ...deps,
    fragments,
    forwarder,
    lateCapabilities: new LateCapabilities(),
    watches,
    drains,
    responses: new StateResponses({ ...deps, fragments }),
    advertiseHost: options.advertiseHost,
  };
  server.addService(serviceDefinition(), serviceImplementation(serviceDeps, gate));
  const health = new HealthImplementation();
  const setServing = (serving: boolean): void => {
    const status = serving && !gate.stopping ? "SERVING" : "NOT_SERVING";
    for (const name of ["", ...serviceNames]) health.setStatus(name, status);
  };
  setServing(false);
  health.addToServer(withShortRequests(server));
  addReflection(withShortRequests(server), options.descriptorSetFile, serviceNames);
  return {
    bind: async () => {
      const port = await bind(listener, options);
      if (local) await openLocalSocket(local, options, deps);
      return port;
    },
    setServing,
    stop: async (graceMs) => {
      gate.stopping = true;
      setServing(false);
      dismissal.close();
      watches.endAll(new MasterError("leader_lost", stoppingText));
      drains.endAll();
      listener.stop(graceMs);
      if (local) local.stop(graceMs);
      const endForwarding = (): void => {
        forwarder.close();
        deps.leaderCalls.close();
      };
      // Ends forwarded calls early enough to send their responses, also those over HTTP.
      const timer = deps.clock.after(Math.min(graceMs / 2, stopForwardingMsMax), endForwarding);
      await shutDown(server, graceMs, deps);
      timer.cancel();
      endForwarding();
    },
  };
}

const stoppingText = "this member is stopping: resume on another one";

/** Makes the clients of a retired master connect again, so that they can reach another one. */
function dismissClients(server: GrpcServer, watches: Watches, deps: ServerDeps): Subscription {
  return whileRetired(deps, (backend) => {
    server.drainConnections(retiredConnectionMs, connectionAgeGraceMs);
    watches.endAll(clusterMovedError(backend));
  });
}

function newGrpcServer({ networkClock }: GrpcApiServerOptions, deps: GrpcServerDeps): GrpcServer {
  const disconnects = new DisconnectLog(deps);
  return new GrpcServer({
    clock: networkClock,
    requestBytesMax,
    responseBytesMax,
    connection: {
      streamsCountMax: streamsPerConnectionMax,
      heldBytesMax: requestsHeldBytesMax,
      unsentBytesMax: sessionMemoryMegabytesMax * 1024 * 1024,
      keepaliveIntervalMs,
      keepaliveTimeoutMs,
      idleMsMax: connectionIdleMaxMs,
      ageMsMax: connectionAgeMaxMs,
      ageGraceMs: connectionAgeGraceMs,
    },
    admit: admissionCheck(deps),
    onMisbehaviour: (peer, reason) => {
      disconnects.add(peer, reason);
    },
    onThrown: (where, thrown) => {
      crashIfAssertion(thrown);
      const fields = { event: "grpc-server-failed", where, error: thrown };
      deps.log.error(fields, "the gRPC server failed because of an internal error");
    },
  });
}

async function bind(listener: BoundedListener, options: GrpcApiServerOptions): Promise<number> {
  const { host, port } = options;
  try {
    return await listener.listen(host, port);
  } catch (thrown) {
    const address = hostPortText({ host, port });
    const reason = errorText(thrown);
    const text =
      `cannot listen on ${address} for gRPC: ${reason}: free this port, ` +
      "or set bind_addr and grpc_port to an address and a free port of this machine";
    throw new FatalError(exitCode.temporary, text, { address }, thrown);
  }
}

/**
 * If the Unix socket cannot be opened, logs a warning and continues, because clients can still use
 * the TCP ports.
 */
async function openLocalSocket(
  local: LocalListener,
  { localSocket: path }: GrpcApiServerOptions,
  { log }: Pick<ServerDeps, "log">,
): Promise<void> {
  try {
    await local.listen();
  } catch (thrown) {
    if (!(thrown instanceof NoSocketError)) throw thrown;
    const text = `there is no local socket ${String(path)}: ${thrown.message}`;
    log.warn({ event: "no-local-socket", path }, text);
  }
}

/** Waits until all connections are closed, or slightly longer than `graceMs`. */
function shutDown(
  server: Server,
  graceMs: number,
  deps: Pick<ServerDeps, "clock" | "log">,
): Promise<void> {
  return new Promise((resolve) => {
    const timer = deps.clock.after(graceMs + shutdownSlackMs, () => {
      deps.log.warn({ event: "grpc-shutdown-late", graceMs }, "connections did not close in time");
      resolve();
    });
    server.tryShutdown(() => {
      timer.cancel();
      resolve();
    });
  });
}

/** Returns the function that authenticates and authorizes a call before its request is read. */
function admissionCheck(deps: GrpcServerDeps): (call: ArrivingCall) => Caller {
  const { admission, metrics, controlPlane, log, newRequestId } = deps;
  return ({ path, socket, field }) => {
    const name = path.slice(path.lastIndexOf("/") + 1);
    let requestId: string | undefined;
    const idOf = (): string => (requestId ??= givenRequestId(field) ?? newRequestId?.() ?? "");
    try {
      const permission = grpcPermissions.get(path);
      return admission.admit({ socket, field, name, permission, requestId: idOf });
    } catch (thrown) {
      const error = MasterError.from(thrown);
      const status = statusName(errorTable[error.code].grpc);
      metrics.grpcCall({ method: name, status, seconds: 0 });
      const what = { event: "grpc-call-refused", method: name, code: error.code };
      const fields = { ...what, requestId: idOf() };
      log.debug(
        { ...fields, reason: error.message },
        "a call was rejected before its request was read",
      );
      // grpc-js represents a status as an error with additional fields.
      throw Object.assign(
        new Error(error.message),
        toStatus(error, controlPlane.leader().grpcAddress, idOf()),
      );
    }
  };
}

interface LastLogLine {
  readonly loggedMs: number;
  /** Disconnects of the host since that line. */
  count: number;
}

/**
 * Logs clients that were disconnected because they broke the protocol or a limit. Such clients
 * often reconnect at once, so there is at most one line per host and minute.
 */
export class DisconnectLog {
  readonly #deps: Pick<ServerDeps, "clock" | "log">;
  /** Last log line of each host, oldest first. */
  readonly #lines = new Map<string, LastLogLine>();

  constructor(deps: Pick<ServerDeps, "clock" | "log">) {
    this.#deps = deps;
  }

  add(hostAndPort: string, reason: string): void {
    const host = hostAndPort.slice(0, Math.max(0, hostAndPort.lastIndexOf(":")));
    const nowMs = this.#deps.clock.monotonicMs();
    const last = this.#lines.get(host);
    const count = (last?.count ?? 0) + 1;
    if (last !== undefined && nowMs - last.loggedMs < disconnectLogMs) {
      last.count = count;
      return;
    }
    const fields = { event: "client-disconnected", peer: hostAndPort, reason, count };
    this.#deps.log.warn(fields, "disconnected a client that broke the protocol or a limit");
    this.#lines.delete(host);
    this.#lines.set(host, { loggedMs: nowMs, count: 0 });
    const [oldest] = this.#lines.keys();
    if (this.#lines.size > disconnectHostsMax && oldest !== undefined) this.#lines.delete(oldest);
  }
}

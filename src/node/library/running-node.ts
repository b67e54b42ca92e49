/**
 * Starts and stops a data node: its port, its data directory and its registration with the masters.
 * A process can contain several nodes.
 */
import { randomUUID } from "node:crypto";

import type { Server } from "@grpc/grpc-js";

import { hostPortText } from "../../common/base/host-port.js";
import type { Logger } from "../../common/base/log.js";
import type { RegisterNodeRequest } from "../../common/generated/quidditch/master/RegisterNodeRequest.js";
import type { ProcessLock } from "../../common/host/process-lock.js";
import { nodeClock } from "./async.js";
import { textOf } from "./call-error.js";
import { createAndLockDirectory } from "./directory-lock.js";
import { type HostLoad, hostLoadOf } from "./host-load.js";
import { stopGraceMs } from "./limits.js";
import type { NodeBehaviour } from "./network/calls.js";
import {
  createLinks,
  type GrpcMasterLink,
  type NodeLinks,
  type PeerLinksClass,
} from "./network/connections.js";
import {
  keepMembership,
  type MembershipDeps,
  membershipTimes,
  type MembershipTimes,
  registration,
  unregister,
} from "./network/membership.js";
import type { NodeSecurity } from "./network/node-tls.js";
import { type Admit, createNodeServer, type NodePort, openPort } from "./network/server.js";
import type { NodeHandle } from "./node-handle.js";
import type { NodeOptions } from "./node-options.js";

export interface NodeDeps {
  readonly logger: Logger;
  readonly times?: Partial<MembershipTimes>;
  /** If omitted, all connections use plain text. */
  readonly security?: NodeSecurity | undefined;
  /** Called if the registration ends with an error, as when no address belongs to a master. */
  readonly onFatal?: ((error: unknown) => void) | undefined;
  /** The port of a stopping node stays open from its unregistration until this has ended. */
  readonly linger?: (() => Promise<void>) | undefined;
  readonly onHeartbeat?: NodeBehaviour["onHeartbeat"];
  /** The registration waits for this address for clients, as host:port. */
  readonly httpAddress?: Promise<string | undefined> | undefined;
}

export interface Surroundings<Peers> extends Omit<NodeLinks<Peers>, "onPlainTextRule"> {
  /** Address for other nodes, as `host:port`. */
  readonly address: string;
  /** Random ID that distinguishes processes with the same node ID. */
  readonly processUuid: string;
  readonly hostLoad: () => Promise<HostLoad>;
}

/** The parts in which the kinds of data nodes differ. */
export interface NodeKind<Peers, Behaviour> {
  readonly peerLinks: PeerLinksClass<Peers>;
  /** Throws if the data directory belongs to another program. Nothing was written there yet. */
  readonly checkDirectory?: () => Promise<void>;
  /** Checks the caller of each call. If omitted, each caller that can connect may do everything. */
  readonly admit?: Admit;
  readonly open: (surroundings: Surroundings<Peers>) => Promise<Behaviour>;
  readonly addServices: (server: Server, behaviour: Behaviour) => void;
  /** Replaces `keepMembership`. The node then unregisters even if it was never registered. */
  readonly register?: Registration | undefined;
}

export interface StartedNode<Peers, Behaviour> {
  readonly handle: NodeHandle;
  readonly surroundings: Surroundings<Peers>;
  readonly behaviour: Behaviour;
  readonly server: Server;
}

type Registration = (deps: MembershipDeps<GrpcMasterLink>, signal: AbortSignal) => Promise<unknown>;

/**
 * Opens the data directory, listens, and starts the registration without waiting for a master.
 *
 * @throws FatalError if the port is in use, another process uses the data directory, or its files
 * cannot be read.
 */
export async function startNode<Peers extends { close(): void }, Behaviour extends NodeBehaviour>(
  options: NodeOptions,
  deps: NodeDeps,
  kind: NodeKind<Peers, Behaviour>,
): Promise<StartedNode<Peers, Behaviour>> {
  const { logger, security } = deps;
  const server = createNodeServer(logger, kind.admit);
  const nodePort = await openPort(server, options, {
    security: security?.own?.server,
    log: logger,
  });
  const host = options.advertiseAddr ?? options.bindAddr;
  const address = hostPortText({ host, port: nodePort.port });
  const links = createLinks(options, security, logger, kind.peerLinks);
  const hostLoad = hostLoadOf(options.dataDir);
  const surroundings = { ...links, address, hostLoad, processUuid: randomUUID() };
  let lock: ProcessLock | undefined;
  let behaviour: Behaviour;
  try {
    await kind.checkDirectory?.();
    lock = await createAndLockDirectory(options.dataDir);
    behaviour = await kind.open(surroundings);
  } catch (error) {
    nodePort.close(0);
    server.forceShutdown();
    links.masters.close();
    await lock?.release();
    throw error;
  }
  kind.addServices(server, behaviour);
  const parts = { options, deps, links, behaviour, lock, server, address, nodePort };
  return {
    handle: new RunningNode({ ...parts, register: kind.register }),
    surroundings,
    behaviour,
    server,
  };
}

interface Parts {
  readonly options: NodeOptions;
  readonly deps: NodeDeps;
  readonly links: NodeLinks<unknown>;
  readonly behaviour: NodeBehaviour;
  readonly lock: ProcessLock;
  readonly server: Server;
  readonly address: string;
  readonly nodePort: NodePort;
  readonly register: Registration | undefined;
}

class RunningNode implements NodeHandle {
  readonly nodeId: string;
  readonly address: string;
  readonly port: number;
  readonly #parts: Parts;
  readonly #stopping = new AbortController();
  readonly #registered = Promise.withResolvers<boolean>();
  readonly #membership: Promise<void>;
  #wasRegistered = false;
  #httpAddress: string | undefined;
  #ended: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.nodeId = parts.options.nodeId;
    this.address = parts.address;
    this.port = parts.nodePort.port;
    this.#membership = this.#register();
  }

  registered(): Promise<boolean> {
    return this.#registered.promise;
  }

  stop(): Promise<void> {
    this.#ended ??= this.#end(async () => {
      await this.#unregister();
      await this.#parts.deps.linger?.();
      this.#parts.nodePort.close(stopGraceMs);
      await shutdown(this.#parts.server);
      await this.#parts.behaviour.prepareStop();
    });
    return this.#ended;
  }

  kill(): Promise<void> {
    if (this.#ended === undefined) {
      this.#parts.nodePort.close(0);
      this.#parts.server.forceShutdown();
      this.#parts.behaviour.halt();
      this.#ended = this.#end(() => Promise.resolve());
    }
    return this.#ended;
  }

  async #register(): Promise<void> {
    const { behaviour, links, deps, register = keepMembership } = this.#parts;
    const membership: MembershipDeps<GrpcMasterLink> = {
      masters: links.masters,
      clock: nodeClock,
      logger: deps.logger,
      times: { ...membershipTimes, ...deps.times },
      request: () => this.#registration(),
      stats: () => behaviour.heartbeatStats(),
      onPlainTextRule: links.onPlainTextRule,
      onHeartbeat: (response) => {
        behaviour.onHeartbeat?.(response);
        deps.onHeartbeat?.(response);
      },
      onRegistered: () => {
        this.#wasRegistered = true;
        this.#registered.resolve(true);
        behaviour.onRegistered();
      },
    };
    try {
      if (deps.httpAddress !== undefined) this.#httpAddress = await deps.httpAddress;
      await register(membership, this.#stopping.signal);
    } catch (error) {
      deps.onFatal?.(error);
    }
    this.#registered.resolve(false);
  }

  #registration(): RegisterNodeRequest {
    const { options, behaviour, deps } = this.#parts;
    const address = this.#httpAddress;
    return {
      ...registration(options, this.port, behaviour),
      ...(address !== undefined && { http_address: address }),
      capabilities: [
        ...behaviour.capabilities,
        ...(deps.security?.own === undefined ? [] : ["tls"]),
        ...(address === undefined ? [] : ["http_address"]),
      ],
    };
  }

  /** A node that was never registered must not unregister: its ID may belong to another node. */
  async #unregister(): Promise<void> {
    const { links, deps, register } = this.#parts;
    if (!this.#wasRegistered && register === undefined) return;
    try {
      await unregister(links.masters, this.#registration(), stopGraceMs);
    } catch (error) {
      deps.logger.warn(
        { event: "unregister-failed", why: textOf(error) },
        "could not unregister from the masters",
      );
    }
  }

  async #end(cleanUp: () => Promise<void>): Promise<void> {
    this.#stopping.abort();
    await this.#membership;
    await cleanUp();
    await this.#parts.behaviour.close();
    await this.#parts.lock.release();
    this.#parts.links.masters.close();
  }
}

async function shutdown(server: Server): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(() => {
    server.forceShutdown();
    resolve(undefined);
  }, stopGraceMs);
  server.tryShutdown(() => {
    resolve(undefined);
  });
  await promise;
  clearTimeout(timer);
}

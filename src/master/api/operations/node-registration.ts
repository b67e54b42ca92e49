/**
 * Handlers of the calls with which nodes join, leave and send heartbeats. A node reports
 * capabilities (optional functions, such as `tls`) when it registers. The cluster stores a new kind
 * of capability only when its feature version, a number that rises after all masters are upgraded,
 * is high enough.
 */
import { isIPv4, isIPv6 } from "node:net";

import {
  type ErrorCode,
  hasErrorCode,
  invalidField,
  MasterError,
} from "../../../common/base/errors.js";
import { bareHost, hostPortText, splitAddress } from "../../../common/base/host-port.js";
import type { CallOptions } from "../../cluster/control-plane.js";
import type { NodeRegister } from "../../state/commands/nodes.js";
import { engineKindField } from "../../state/nodes/engine-kind.js";
import {
  capabilityNames,
  type ClusterState,
  type NodeRecord,
} from "../../../common/model/model.js";
import { requireValid } from "../../state/commands.js";
import {
  featureByCapability,
  isDecodable,
  upgradeNeeded,
  featureVersions,
} from "../../state/versions.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { callBudgetDefaultMs, heartbeatForwardMs, registerRetryMs } from "../limits.js";
import { errorForClient } from "../retirement.js";
import { type CallContext, withLimits } from "../call-context.js";
import type { HeartbeatForwarder, LeaderCalls } from "./leader-calls.js";
import { type WriteDeps, writeOptions } from "./indices.js";
import {
  requireCount,
  requireText,
  toAttributes,
  toCapabilities,
  toNodeType,
  toStats,
  unknownCapabilities,
} from "./convert.js";
import { pause } from "../../../common/host/pause.js";
import { cancelledError } from "../call-errors.js";
import { leadershipOf, publicUuidOf } from "../../../common/model/adopted-cluster.js";
import { mayUseFormat2 } from "../../state/nodes/disk-formats.js";

export interface NodeDeps extends WriteDeps {
  readonly forwarder: HeartbeatForwarder;
  readonly leaderCalls: LeaderCalls;
  readonly lateCapabilities: LateCapabilities;
  readonly advertiseHost: string;
}

function plainTextField({
  acceptsPlainText,
}: NodeDeps): Pick<HandlerResponse<"NodeHeartbeat">, "accepts_plain_text"> {
  return acceptsPlainText === undefined ? {} : { accepts_plain_text: acceptsPlainText };
}

export async function registerNode(
  request: HandlerRequest<"RegisterNode">,
  context: CallContext,
  deps: NodeDeps,
): Promise<HandlerResponse<"RegisterNode"> | Buffer> {
  const { peerHost: host } = context;
  const { node_id: nodeId } = request;
  try {
    const response = await tryToRegister(request, context, deps);
    deps.refusedNodes?.resolve(host, nodeId);
    return response;
  } catch (thrown) {
    if (thrown instanceof MasterError && permanentCodes.includes(errorForClient(thrown).code)) {
      deps.refusedNodes?.add({ cause: "registration", host, nodeId, reason: thrown.message });
    }
    throw thrown;
  }
}

/** Errors that a retry does not fix, which `refusedNodes` records for operators. */
const permanentCodes: readonly ErrorCode[] = ["wrong_state", "invalid_argument"];

async function tryToRegister(
  request: HandlerRequest<"RegisterNode">,
  context: CallContext,
  deps: NodeDeps,
): Promise<HandlerResponse<"RegisterNode"> | Buffer> {
  const command = toRegister(request, context, deps);
  requireValid(command);
  requireUsable(request, command);
  deps.onRegistration?.(command);
  requireTlsSupport(command, deps);
  const tls = command.capabilities.includes("tls") && ({ tls: true } as const);
  const address = { host: command.bindAddr, port: command.grpcPort, ...tls };
  if (!(await deps.nodeReports.mayRegister(command.nodeId, address))) {
    throw new MasterError(
      "wrong_state",
      `node [${command.nodeId}] still responds at its registered address: stop it first, ` +
        "or give this node another ID",
      { nodeId: command.nodeId },
    );
  }
  // Puts the resolved address into the request: if the call is forwarded, the leader would
  // otherwise mistake the address of this member for the node's.
  const resolved = { ...request, bind_addr: command.bindAddr };
  const response = await withRetries(context, deps, (attempt) => {
    const call = { method: "RegisterNode", request: resolved, context: attempt } as const;
    return deps.leaderCalls.hereOrAtLeader(call, async () => {
      const message = await register(command, attempt, deps);
      return { ...message, warnings: warningsFor(request, deps) };
    });
  });
  const { nodeId, processUuid, capabilities } = command;
  deps.lateCapabilities.registered(nodeId, processUuid, capabilities);
  return response;
}

/**
 * Rejects a missing node type or a malformed address. The state machine would accept both, and old
 * data nodes would not notice their mistake.
 */
function requireUsable(request: HandlerRequest<"RegisterNode">, { bindAddr }: NodeRegister): void {
  if (request.node_type === "NODE_TYPE_UNKNOWN") {
    const text = "node_type is required; a node that holds shards is NODE_TYPE_DATA";
    throw invalidField("node_type", text);
  }
  const problem = hostProblem(bindAddr);
  if (problem !== undefined) throw invalidField("bind_addr", problem);
}

/**
 * Rejects a node with TLS until the cluster is upgraded. Older masters would connect to it in plain
 * text, and could not decode its record.
 */
function requireTlsSupport({ capabilities }: NodeRegister, { controlPlane }: NodeDeps): void {
  if (!capabilities.includes("tls")) return;
  const { state } = controlPlane.local();
  if (state.clusterUuid === "") {
    throw new MasterError("no_leader", "this master has not received the state of a cluster yet");
  }
  const why = upgradeNeeded(state, "nodeTls", "a data node with TLS");
  if (why !== undefined) throw new MasterError("wrong_state", why.message, why.details);
}

function warningsFor(request: HandlerRequest<"RegisterNode">, { log }: NodeDeps): string[] {
  const warnings = unknownCapabilities(request.capabilities).map(
    (name) =>
      `capability [${name}] is unknown to this master and has no effect; ` +
      `it knows ${capabilityNames.join(", ")}`,
  );
  for (const text of warnings) {
    log.warn({ event: "registration-warning", nodeId: request.node_id }, text);
  }
  return warnings;
}

async function register(
  command: NodeRegister,
  context: CallContext,
  deps: NodeDeps,
): Promise<HandlerResponse<"RegisterNode">> {
  const { origin, signal, callerDeadlineMs: deadlineMs, changeFacts } = context;
  const options = { origin, deadlineMs, signal, changeFacts };
  const { version } = await deps.writer.write(
    await withDecodableCapabilities(command, options, deps),
    options,
  );
  const { state, leader } = deps.controlPlane.local();
  return {
    acknowledged: true,
    cluster_version: version,
    cluster_uuid: publicUuidOf(state),
    epoch: leadershipOf(state, leader.epoch).epoch,
    ...plainTextField(deps),
  };
}

/**
 * Removes from a registration the capabilities that the cluster's feature version does not allow
 * yet, because masters of an older release cannot decode them. After the upgrade, the node
 * registers again: see {@link LateCapabilities}. The read is linearizable, because the local state
 * of a new member does not have the feature version yet.
 */
async function withDecodableCapabilities(
  command: NodeRegister,
  options: CallOptions,
  { reader }: NodeDeps,
): Promise<NodeRegister> {
  const hasNewCapability = command.capabilities.some((name) => featureByCapability.has(name));
  if (!hasNewCapability && (command.engineKind ?? command.httpAddress) === undefined)
    return command;
  const { state } = await reader.read("linearizable", options);
  // The feature version is unknown until the first leader sets it together with the cluster UUID.
  if (state.clusterUuid === "") throw new MasterError("no_leader", "the cluster is being formed");
  const capabilities = command.capabilities.filter((name) => isDecodable(state, name));
  const { httpAddress, ...older } = command;
  const address = httpAddress !== undefined &&
    isDecodable(state, "http_address") && { httpAddress };
  return { ...older, capabilities, ...address };
}

/**
 * Unregisters a node, unless a process other than the caller has since registered with its ID. An
 * unknown node is not an error.
 */
export async function unregisterNode(
  request: HandlerRequest<"UnregisterNode">,
  context: CallContext,
  deps: NodeDeps,
): Promise<HandlerResponse<"UnregisterNode">> {
  const nodeId = requireText(request.node_id, "node_id");
  const { process_uuid: processUuid = "" } = request;
  const process = processUuid === "" ? {} : { processUuid };
  await deps.writer.write({ kind: "node.unregister", nodeId, ...process }, writeOptions(context));
  deps.lateCapabilities.unregistered(nodeId);
  return { acknowledged: true };
}

/**
 * Only the leader uses heartbeats, so followers forward them. Heartbeats do not change the cluster
 * state.
 */
export async function nodeHeartbeat(
  request: HandlerRequest<"NodeHeartbeat">,
  context: CallContext,
  deps: NodeDeps,
): Promise<HandlerResponse<"NodeHeartbeat">> {
  const nodeId = requireText(request.node_id, "node_id");
  const leader = deps.controlPlane.leader();
  if (!leader.isSelf && context.forwardedFor === undefined) {
    deps.forwarder.forward(request, leader.grpcAddress);
  }
  const state = await stateForHeartbeat(request, context, deps);
  const known = state.nodes.get(nodeId);
  const registered = known !== undefined;
  if (registered && !isSameProcess(known, request)) throw replacedProcessError(known);
  if (registered && deps.controlPlane.leader().isSelf) {
    deps.nodeReports.heartbeat(nodeId, toStats(request.stats));
  }
  return {
    // False makes the node register again.
    acknowledged:
      registered &&
      !deps.lateCapabilities.takeDue(known, state) &&
      !lacksCapability(known, request.capabilities, state),
    ...(registered &&
      mayUseFormat2(state, known) && {
        allowed_disk_format: 2,
        ...(state.featureVersion >= featureVersions.diskFormat3 && { allows_disk_format_3: true }),
      }),
    cluster_version: state.version,
    cluster_uuid: publicUuidOf(state),
    ...plainTextField(deps),
  };
}

function toRegister(
  request: HandlerRequest<"RegisterNode">,
  context: CallContext,
  deps: NodeDeps,
): NodeRegister {
  const bindAddr = resolveNodeHost({
    claimed: request.bind_addr,
    peerHost: context.peerHost,
    advertiseHost: deps.advertiseHost,
  });
  const http = request.http_address === undefined ? undefined : splitAddress(request.http_address);
  return {
    kind: "node.register",
    nodeId: requireText(request.node_id, "node_id"),
    nodeType: toNodeType(request.node_type),
    bindAddr,
    ...(http && {
      httpAddress: hostPortText(isWildcard(http.host) ? { ...http, host: bindAddr } : http),
    }),
    grpcPort: requireCount(request.engine_grpc_port ?? request.grpc_port, "grpc_port"),
    attributes: toAttributes(request.attributes),
    capabilities: toCapabilities(request.capabilities),
    processUuid: request.process_uuid ?? "",
    ...engineKindField({ engineKind: request.engine_kind }),
  };
}

/**
 * Repeats `tryOnce` after transient errors, because old data nodes try to register only once. A
 * repeated registration keeps the node's copies, but raises its `incarnation`. The default timeout
 * limits each forwarded attempt, but only the client's deadline limits a write on this member.
 */
async function withRetries<T>(
  context: CallContext,
  deps: NodeDeps,
  tryOnce: (context: CallContext) => Promise<T>,
): Promise<T> {
  const { callerDeadlineMs = Number.POSITIVE_INFINITY } = context;
  for (;;) {
    const endMs = deps.clock.monotonicMs() + callBudgetDefaultMs;
    try {
      const deadlineMs = Math.min(endMs, callerDeadlineMs);
      return await tryOnce(withLimits(context, { deadlineMs }));
    } catch (thrown) {
      const isOutOfTime = callerDeadlineMs - deps.clock.monotonicMs() <= registerRetryMs;
      if (isOutOfTime || !hasErrorCode(thrown, ...transientCodes)) throw thrown;
    }
    await pause(deps.clock, registerRetryMs);
    if (context.signal.aborted) throw cancelledError();
  }
}

const transientCodes: readonly ErrorCode[] = ["leader_lost", "no_leader", "overloaded", "deadline"];

/**
 * A process that was replaced by another one with the same node ID gets an error. If it could
 * register again, the two processes would replace each other forever.
 */
export function replacedProcessError({ nodeId, processUuid }: NodeRecord): MasterError {
  const text = `another process has registered as node [${nodeId}]: stop this one, or give it another ID`;
  return new MasterError("wrong_state", text, { nodeId, currentProcess: processUuid });
}

export function isSameProcess(
  known: NodeRecord,
  { process_uuid: uuid = "" }: Pick<HandlerRequest<"NodeHeartbeat">, "process_uuid">,
): boolean {
  return uuid === "" || known.processUuid === uuid;
}

/**
 * Returns the local state if it shows the process as registered, and otherwise reads from the
 * leader. The process may have registered through another member, or this member may have just
 * started.
 *
 * @throws MasterError `no_leader` if no leader responds in time. Responding with `acknowledged:
 *   false` instead would make the node register again.
 */
async function stateForHeartbeat(
  request: HandlerRequest<"NodeHeartbeat">,
  context: CallContext,
  deps: NodeDeps,
): Promise<ClusterState> {
  const local = deps.controlPlane.local().state;
  const known = local.nodes.get(request.node_id);
  if (known !== undefined && isSameProcess(known, request)) return local;
  const waitMaxMs = deps.clock.monotonicMs() + heartbeatForwardMs;
  const deadlineMs = Math.min(waitMaxMs, context.deadlineMs);
  const { signal } = context;
  return (await deps.controlPlane.read("linearizable", { deadlineMs, signal })).state;
}

interface HostCandidates {
  /** Address that the node has sent. */
  readonly claimed: string;
  /** Source address of the node's connection, or the string "unknown" without a connection. */
  readonly peerHost: string;
  /** Public host of this master, used for a node that connects over loopback. */
  readonly advertiseHost: string;
}

/**
 * Returns the host at which others can reach the node. Nodes send their listen address, which can
 * be a wildcard such as 0.0.0.0. A wildcard is replaced by the source address of the connection, or
 * by `advertiseHost` if the source is loopback and `advertiseHost` is neither loopback nor a
 * wildcard.
 */
export function resolveNodeHost(hosts: HostCandidates): string {
  const claimed = bareHost(hosts.claimed.trim());
  if (!isWildcard(claimed)) return claimed;
  const peer = bareHost(hosts.peerHost.trim());
  if (!isIPv4(peer) && !isIPv6(peer)) return claimed;
  const advertise = bareHost(hosts.advertiseHost.trim());
  const usable = !isWildcard(advertise) && !isLoopback(advertise);
  return isLoopback(peer) && usable ? advertise : peer;
}

function hostProblem(host: string): string | undefined {
  if (isIPv4(host) || isIPv6(host)) return undefined;
  if (/^\[?[^[\]]*\]?:\d+$/.test(host)) {
    return `bind_addr [${host}] has a port; give the host alone, and the port in grpc_port`;
  }
  // Digits and dots alone are a mistyped address, never a name.
  if (!host.includes(":") && !/^[\d.]+$/.test(host)) return undefined;
  return `bind_addr [${host}] is neither an IP address nor the name of a host`;
}

function isWildcard(host: string): boolean {
  return host === "" || host === "0.0.0.0" || host === "*" || /^[0:]*:[0:]*$/.test(host);
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host.startsWith("127.") || /^[0:]*:0*1$/.test(host);
}

/**
 * Data nodes that reported a capability before the cluster had the feature version for it. After
 * the upgrade, their next heartbeat to this member gets a response that makes them register again.
 */
export class LateCapabilities {
  readonly #reported = new Map<string, { processUuid: string; names: readonly string[] }>();

  registered(nodeId: string, processUuid: string, capabilities: readonly string[]): void {
    const names = [...featureByCapability.keys()].filter((name) => capabilities.includes(name));
    this.#reported.set(nodeId, { processUuid, names });
  }

  unregistered(nodeId: string): void {
    this.#reported.delete(nodeId);
  }

  /** True if the node must register again now. Returns true at most once per registration. */
  takeDue(node: NodeRecord, state: Pick<ClusterState, "featureVersion">): boolean {
    const reported = this.#reported.get(node.nodeId);
    if (reported?.processUuid !== node.processUuid) return false;
    const isDue = lacksCapability(node, reported.names, state);
    if (isDue) this.#reported.delete(node.nodeId);
    return isDue;
  }
}

/** True if the record of the node lacks one of these capabilities, which the cluster can store now. */
function lacksCapability(
  node: NodeRecord,
  names: readonly string[],
  state: Pick<ClusterState, "featureVersion">,
): boolean {
  const known: readonly string[] = node.capabilities;
  return names.some(
    (name) => featureByCapability.has(name) && !known.includes(name) && isDecodable(state, name),
  );
}

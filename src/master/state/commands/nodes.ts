/**
 * Commands that register and unregister nodes, and record their status and their dangling shards
 * (shards on their disks that the cluster state does not know). The code that proposes these
 * commands decides whether a node may use an ID or address, and when a node counts as lost.
 */
import { sortedStrings, sortedRecord } from "../../../common/base/sorted.js";
import { integer, list, natural, optional, string } from "../../../common/model/codec.js";
import { arrivalOf, endsAddressChange, isLaterCall } from "../nodes/coordination-nodes.js";
import { inEpoch, type Draft } from "../draft.js";
import { engineKindField } from "../nodes/engine-kind.js";
import { limits } from "../../../common/model/limits.js";
import {
  capabilityCodec,
  nodeStatusCodec,
  nodeTypeCodec,
  shardRefCodec,
  type Capability,
  type DanglingShard,
  type NodeRecord,
  type NodeStatus,
} from "../../../common/model/model.js";
import { nodeAttributesCodec, type NodeAttributes } from "../../../common/model/node-facts.js";
import {
  done,
  epochMismatch,
  nodeNotFound,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import {
  firstProblem,
  integerProblem,
  invalid,
  naturalProblem,
  nodeIdProblem,
  recordProblem,
  textProblem,
  wordProblem,
} from "../validation.js";
import { introducedBy, upgradeNeeded } from "../versions.js";
import type { CommandTable } from "./definition.js";
import {
  endAbsence,
  forgetNode,
  leave,
  loseCopiesOfOtherKinds,
  markRemoved,
  outdateLostPeers,
} from "./node-loss.js";
import { hasFormat2 } from "../nodes/disk-formats.js";

/**
 * Failure text (`detail`) of the shard copies that become unassigned when their node unregisters.
 */
export const unregisteredDetail = "the node unregistered";

/** Adds a node, or replaces its earlier registration. */
export interface NodeRegister extends Pick<
  NodeRecord,
  "nodeId" | "nodeType" | "bindAddr" | "grpcPort" | "attributes"
> {
  readonly kind: "node.register";
  readonly capabilities: readonly Capability[];
  /** Distinguishes processes with the same node ID. Empty if the node sends none. */
  readonly processUuid: string;
  readonly engineKind?: string;
  readonly httpAddress?: string | undefined;
}

/** Removes a node and unassigns its copies. */
export interface NodeUnregister {
  readonly kind: "node.unregister";
  readonly nodeId: string;
  /** If set, the command has no effect unless this process is the registered one. */
  readonly processUuid?: string;
  /**
   * If set, the command is rejected unless the node still has this incarnation, a number that
   * increases with each registration.
   */
  readonly incarnation?: number;
}

/** Declares that a node will not return, so that nothing waits for it. */
export interface NodeRemove {
  readonly kind: "node.remove";
  readonly nodeId: string;
  /** The command is rejected if the node is registered with another incarnation. 0 for none. */
  readonly incarnation: number;
}

/**
 * Sets the status of a node, as judged by the leader. The copies of an offline node are unassigned.
 */
export interface NodeVerdict {
  readonly kind: "node.verdict";
  /** Epoch (term) of the proposing leader, which must still be the current one. */
  readonly epoch: number;
  readonly nodeId: string;
  readonly status: NodeStatus;
  readonly reason: string;
  /**
   * Incarnation (number of registrations) that the node had when the leader judged its status. The
   * command is rejected if the node has registered again since then.
   */
  readonly incarnation: number;
}

export interface NodeDangling {
  readonly kind: "node.dangling";
  readonly epoch: number;
  readonly nodeId: string;
  readonly dangling: readonly DanglingShard[];
}

/** Records that a data node has received a call of a Go coordination node, `ageMs` ago. */
export interface NodeCoordinationCall {
  readonly kind: "node.coordinationCall";
  readonly epoch: number;
  readonly nodeId: string;
  /** The command is rejected if the node has registered again, perhaps with another address. */
  readonly incarnation: number;
  readonly ageMs: number;
}

/** Addresses that mean "any". The API replaces them before it proposes a registration. */
const wildcards: readonly string[] = ["0.0.0.0", "::", "[::]", "*", "::0", "0:0:0:0:0:0:0:0"];

export const nodeCommands: CommandTable<
  NodeRegister | NodeUnregister | NodeRemove | NodeVerdict | NodeDangling | NodeCoordinationCall
> = {
  "node.register": {
    codec: {
      nodeId: string,
      nodeType: nodeTypeCodec,
      bindAddr: string,
      grpcPort: integer,
      attributes: nodeAttributesCodec,
      capabilities: list(capabilityCodec),
      processUuid: string,
      engineKind: optional(string),
      httpAddress: optional(string),
    },
    validate: (command) =>
      nodeIdProblem(command.nodeId) ??
      addressProblem(command.bindAddr) ??
      integerProblem("grpc_port", command.grpcPort, { min: 1, max: limits.portMax }) ??
      attributesProblem(command.attributes) ??
      textProblem("process uuid", command.processUuid, limits.uuidLengthMax) ??
      httpAddressProblem(command.httpAddress) ??
      engineKindProblem(command.engineKind),
    apply: register,
    since: (state, { engineKind, capabilities, httpAddress }) =>
      (httpAddress !== undefined || capabilities.includes("http_address")
        ? upgradeNeeded(state, "httpAddresses", "the HTTP address of a node")
        : undefined) ??
      (capabilities.includes("repository_format_2")
        ? upgradeNeeded(state, "repositoryIds", "the capability repository_format_2")
        : undefined) ??
      (capabilities.includes("snapshots")
        ? upgradeNeeded(state, "snapshots", "the capability snapshots")
        : undefined) ??
      (capabilities.includes("disk_format_2")
        ? upgradeNeeded(state, "diskFormats", "the capability disk_format_2")
        : undefined) ??
      (engineKind === undefined
        ? undefined
        : upgradeNeeded(state, "engineKinds", `a data node with the engine ${engineKind}`)),
  },
  "node.unregister": {
    codec: { nodeId: string, processUuid: optional(string), incarnation: optional(natural) },
    validate: ({ nodeId, processUuid, incarnation = 0 }) => {
      const problem = nodeIdProblem(nodeId) ?? naturalProblem("incarnation", incarnation);
      if (problem !== undefined || processUuid === undefined) return problem;
      return wordProblem("process uuid", processUuid, limits.uuidLengthMax);
    },
    apply: unregister,
  },
  "node.remove": {
    codec: { nodeId: string, incarnation: natural },
    validate: ({ nodeId, incarnation }) =>
      nodeIdProblem(nodeId) ?? naturalProblem("incarnation", incarnation),
    apply: remove,
    since: introducedBy("absences", "removing a node that is not registered"),
  },
  "node.verdict": {
    codec: {
      epoch: natural,
      nodeId: string,
      status: nodeStatusCodec,
      reason: string,
      incarnation: natural,
    },
    validate: ({ nodeId, epoch, incarnation }) =>
      nodeIdProblem(nodeId) ??
      naturalProblem("epoch", epoch) ??
      naturalProblem("incarnation", incarnation),
    apply: setStatus,
  },
  "node.dangling": {
    codec: { epoch: natural, nodeId: string, dangling: list(shardRefCodec) },
    validate: danglingProblem,
    apply: inEpoch(setDangling),
  },
  "node.coordinationCall": {
    codec: { epoch: natural, nodeId: string, incarnation: natural, ageMs: natural },
    validate: ({ epoch, nodeId, incarnation, ageMs }) =>
      nodeIdProblem(nodeId) ??
      naturalProblem("epoch", epoch) ??
      naturalProblem("incarnation", incarnation) ??
      naturalProblem("age of the call", ageMs),
    apply: inEpoch(noteCoordinationCall),
    since: introducedBy("coordinationDelays", "recording the calls of coordination nodes"),
  },
};

function addressProblem(address: string): Rejection | undefined {
  const problem = wordProblem("bind_addr", address, limits.addressLengthMax);
  if (problem !== undefined) return problem;
  if (/[\s/\\]/.test(address)) return invalid("bind_addr", "must be a host name or IP address");
  if (!wildcards.includes(address)) return undefined;
  const text = `is the wildcard ${address}; register an address that other hosts can reach`;
  return invalid("bind_addr", text);
}

function httpAddressProblem(address: string | undefined): Rejection | undefined {
  const isValid =
    address === undefined || /^(?:[\w.-]{1,253}|\[[\w:.%-]{2,60}\]):[1-9]\d{0,4}$/.test(address);
  return isValid ? undefined : invalid("http_address", "must have the form host:port");
}

function engineKindProblem(kind: string | undefined): Rejection | undefined {
  return kind === undefined ? undefined : wordProblem("engine_kind", kind, limits.wordLengthMax);
}

function attributesProblem(attributes: NodeAttributes): Rejection | undefined {
  const maxShards = { min: 0, max: limits.nodeMaxShardsMax };
  return (
    textProblem("storage_tier", attributes.storageTier, limits.wordLengthMax) ??
    textProblem("version", attributes.version, limits.wordLengthMax) ??
    integerProblem("max_shards", attributes.maxShards, maxShards) ??
    recordProblem("labels", attributes.labels, {
      count: limits.labelsPerNodeCountMax,
      valueLength: limits.labelValueLengthMax,
    })
  );
}

/** Does not check the length of the list, because `sortedDangling` truncates it. */
function danglingProblem({ nodeId, epoch, dangling }: NodeDangling): Rejection | undefined {
  const problem = nodeIdProblem(nodeId) ?? naturalProblem("epoch", epoch);
  if (problem !== undefined) return problem;
  const max = limits.reportedNameLengthMax;
  return firstProblem(dangling, ({ indexName, indexUuid, shard }) =>
    indexName.length > max || indexUuid.length > max
      ? invalid("dangling shard", `has a name longer than ${String(max)} characters`)
      : naturalProblem("dangling shard", shard),
  );
}

/**
 * Each registration increases the incarnation, because the node may have restarted. The shard
 * copies of the node stay assigned until the node reports which of them it still has, unless it
 * has another engine now.
 */
function register(draft: Draft, command: NodeRegister): CommandResult {
  const known = draft.node(command.nodeId);
  if (known === undefined && draft.before.nodes.size >= limits.nodesCountMax) {
    const text = `the cluster has ${String(limits.nodesCountMax)} nodes; unregister one first`;
    return rejected(rejection("limit_exceeded", text, { limit: limits.nodesCountMax }));
  }
  const { labels } = command.attributes;
  draft.setNode(command.nodeId, {
    nodeId: command.nodeId,
    nodeType: command.nodeType,
    bindAddr: command.bindAddr,
    grpcPort: command.grpcPort,
    attributes: { ...command.attributes, labels: sortedRecord(Object.entries(labels)) },
    capabilities: sortedStrings(new Set(command.capabilities)) as Capability[],
    status: "healthy",
    statusReason: "",
    incarnation: (known?.incarnation ?? 0) + 1,
    processUuid: command.processUuid,
    joinedAtMs: known?.joinedAtMs ?? draft.context.nowMs,
    dangling: known?.dangling ?? draft.before.absences.get(command.nodeId)?.dangling ?? [],
    ...engineKindField(command),
    ...httpAddressField(command),
    ...arrivalOf(draft.before, command, draft.context.nowMs),
  });
  if (known !== undefined && readsLess(known, command)) {
    loseCopiesOfOtherKinds(draft, command);
  }
  if (known !== undefined && !command.capabilities.includes("peer_recovery"))
    outdateLostPeers(draft, known);
  endAbsence(draft, command.nodeId);
  return done();
}

function httpAddressField({ httpAddress }: NodeRegister): Pick<NodeRecord, "httpAddress"> {
  return httpAddress === undefined ? {} : { httpAddress };
}

function readsLess(known: NodeRecord, command: NodeRegister): boolean {
  return known.engineKind !== command.engineKind || (hasFormat2(known) && !hasFormat2(command));
}

function unregister(draft: Draft, command: NodeUnregister): CommandResult {
  const { nodeId } = command;
  const node = draft.node(nodeId);
  if (node === undefined) return done();
  if ((command.incarnation ?? node.incarnation) !== node.incarnation) {
    return rejected(staleIncarnation(node, "it is not removed"));
  }
  if ((command.processUuid ?? node.processUuid) !== node.processUuid) return done();
  draft.setNode(nodeId, undefined);
  const history = { reason: `node ${nodeId} unregistered`, plan: "", origin: `node ${nodeId}` };
  leave(draft, node, { cause: "stopped", detail: unregisteredDetail, history });
  return done();
}

function remove(draft: Draft, { nodeId, incarnation }: NodeRemove): CommandResult {
  const node = draft.node(nodeId);
  if (node === undefined) markRemoved(draft, nodeId);
  else if (node.incarnation !== incarnation) {
    return rejected(staleIncarnation(node, "it is not removed"));
  } else if (node.nodeType === "data" && node.status !== "offline") {
    const text = `node [${nodeId}] is ${node.status}, not offline; stop it first`;
    return rejected(rejection("wrong_state", text, { nodeId }));
  } else {
    draft.setNode(nodeId, undefined);
    const history = { reason: `node ${nodeId} was removed`, plan: "", origin: "operator" };
    leave(draft, node, { cause: "removed", detail: unregisteredDetail, history });
  }
  forgetNode(draft, nodeId);
  return done();
}

function setStatus(draft: Draft, command: NodeVerdict): CommandResult {
  const { epoch } = draft.context;
  const { nodeId, status } = command;
  if (command.epoch !== epoch) return rejected(epochMismatch(command.epoch, epoch));
  const node = draft.node(nodeId);
  if (node === undefined) return rejected(nodeNotFound(nodeId));
  if (node.incarnation !== command.incarnation) {
    return rejected(staleIncarnation(node, "check its new registration"));
  }
  const statusReason = command.reason.slice(0, limits.detailLengthMax);
  if (node.status === status && node.statusReason === statusReason) return done();
  const isBack = node.status === "offline" && status !== "offline";
  const arrival = isBack && arrivalOf(draft.before, node, draft.context.nowMs);
  draft.setNode(nodeId, { ...node, status, statusReason, ...arrival });
  if (status === "offline" && node.status !== "offline") {
    const why = statusReason === "" ? "" : `: ${statusReason}`;
    const history = { reason: `node ${nodeId} is offline${why}`, plan: "", origin: "leader" };
    leave(draft, node, { cause: "lost", detail: statusReason, history });
  } else if (status !== "offline") endAbsence(draft, nodeId);
  return done();
}

function staleIncarnation({ nodeId, incarnation }: NodeRecord, advice: string): Rejection {
  const text = `node [${nodeId}] has registered again since this command was created; ${advice}`;
  return rejection("wrong_state", text, { nodeId, currentIncarnation: incarnation });
}

function setDangling(draft: Draft, command: NodeDangling): CommandResult {
  const node = draft.node(command.nodeId);
  if (node === undefined) return rejected(nodeNotFound(command.nodeId));
  const dangling = sortedDangling(command.dangling);
  const isSame =
    dangling.length === node.dangling.length &&
    dangling.every((shard, at) => isSameShard(shard, node.dangling[at]));
  if (!isSame) draft.setNode(command.nodeId, { ...node, dangling });
  return done();
}

function noteCoordinationCall(draft: Draft, command: NodeCoordinationCall): CommandResult {
  const node = draft.node(command.nodeId);
  if (node === undefined) return rejected(nodeNotFound(command.nodeId));
  if (node.incarnation !== command.incarnation) {
    return rejected(staleIncarnation(node, "check its new registration"));
  }
  const callAtMs = Math.max(0, draft.context.nowMs - command.ageMs);
  if (isLaterCall(draft.before, callAtMs)) draft.setCluster({ coordinationCallAtMs: callAtMs });
  if (endsAddressChange(node, callAtMs)) {
    draft.setNode(node.nodeId, { ...node, addressChange: undefined });
  }
  return done();
}

export function compareDangling(a: DanglingShard, b: DanglingShard): number {
  if (a.indexName !== b.indexName) return a.indexName < b.indexName ? -1 : 1;
  if (a.indexUuid !== b.indexUuid) return a.indexUuid < b.indexUuid ? -1 : 1;
  return a.shard - b.shard;
}

function isSameShard(a: DanglingShard, b: DanglingShard | undefined): boolean {
  return b !== undefined && compareDangling(a, b) === 0;
}

export function sortedDangling(dangling: readonly DanglingShard[]): readonly DanglingShard[] {
  const sorted = [...dangling].sort(compareDangling);
  const unique = sorted.filter((shard, at) => !isSameShard(shard, sorted[at - 1]));
  return unique.slice(0, limits.danglingShardsPerNodeMax);
}

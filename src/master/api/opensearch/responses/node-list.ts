/**
 * Lists masters and registered nodes (those in the cluster state, such as data nodes) as OpenSearch
 * nodes, and selects them by node filters.
 */
import type { ReadView } from "../../../cluster/control-plane.js";
import type { MemberView } from "../../../cluster/member.js";
import { counted } from "../../../../common/base/counted.js";
import { MasterError } from "../../../../common/base/errors.js";
import { splitAddress } from "../../../../common/base/host-port.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import type { ClusterState, NodeRecord, NodeType } from "../../../../common/model/model.js";
import { addressOf } from "../../../state/nodes/node-attributes.js";
import type { ServerDeps } from "../../deps.js";
import { memberSilentMs } from "../../limits.js";
import { globOf } from "../../../../common/base/glob.js";
import type { Steps } from "../../../../common/base/steps.js";
import { illegalArgument } from "../../../../common/rest/errors.js";

export interface ListedNode {
  readonly id: string;
  /** OpenSearch's names of the roles. */
  readonly roles: readonly string[];
  readonly host: string;
  /**
   * Address of the gRPC API as host:port, empty for a master that has not announced its address
   * yet.
   */
  readonly address: string;
  readonly isLeader: boolean;
  readonly isSelf: boolean;
  /** Undefined for a master, unless a node with the same ID is registered. */
  readonly record: NodeRecord | undefined;
}

/** Each node of OpenSearch has these attributes. */
const commonAttributes = { shard_indexing_pressure_enabled: "true" };

/** `node` is undefined for a master, which has no labels. */
export function attributesOf(node: NodeRecord | undefined): Readonly<Record<string, string>> {
  return { ...commonAttributes, ...node?.attributes.labels };
}

type Deps = Pick<ServerDeps, "memberAdmin" | "self">;

/** OpenSearch has two names for the master role, and older clients only know `master`. */
const masterRoles: readonly string[] = ["master", "cluster_manager"];

const rolesOf: Readonly<Record<NodeType, readonly string[]>> = {
  data: ["data"],
  ingest: ["ingest"],
  master: masterRoles,
  coordination: [],
  unknown: [],
};

/**
 * Caches one list for each value of `state.nodes`, which rarely changes. `of` identifies the
 * masters and the leader for which the list was built.
 */
const listCache = new WeakMap<ClusterState["nodes"], { readonly of: string; nodes: ListedNodes }>();
type ListedNodes = readonly ListedNode[];

/** Omits silent masters and offline nodes, as OpenSearch does. Sorted by ID. */
export function listedNodes(view: ReadView, deps: Deps): ListedNodes {
  const silentIds = silentMasterIds(deps);
  return knownNodes(view, deps).filter(
    ({ id, record, isSelf, isLeader }) =>
      (record?.status !== "offline" && !silentIds.has(id)) || isSelf || isLeader,
  );
}

function silentMasterIds({ memberAdmin }: Deps): ReadonlySet<string> {
  const { members = [], backend } = memberAdmin?.known() ?? {};
  const isSilent = (member: MemberView): boolean =>
    backend === "kubernetes"
      ? (member.lastContactMs ?? 0) >= memberSilentMs.kubernetes
      : member.isSilent === true;
  // During a replacement, two members can have the same node ID.
  const runningIds = new Set(members.flatMap((one) => (isSilent(one) ? [] : one.nodeId)));
  return new Set(members.map(({ nodeId }) => nodeId).filter((id) => !runningIds.has(id)));
}

/** Includes silent masters and offline nodes. Sorted by ID. */
export function knownNodes(view: ReadView, deps: Deps): ListedNodes {
  const masters = masterAddresses(deps);
  const mastersKey = JSON.stringify([view.leader.nodeId, deps.self.nodeId, ...masters]);
  const known = listCache.get(view.state.nodes);
  if (known?.of === mastersKey) return known.nodes;
  const nodes = listNodes(view, masters, deps.self.nodeId);
  listCache.set(view.state.nodes, { of: mastersKey, nodes });
  return nodes;
}

function listNodes(
  { state, leader }: ReadView,
  masters: ReadonlyMap<string, string>,
  selfId: string,
): ListedNodes {
  const isLeader = (id: string): boolean => id === leader.nodeId;
  const nodes: ListedNode[] = state.nodes.sortedValues().map((record) => ({
    id: record.nodeId,
    roles: masters.has(record.nodeId) ? masterRoles : rolesOf[record.nodeType],
    host: record.bindAddr,
    address: addressOf(record),
    isLeader: isLeader(record.nodeId),
    isSelf: record.nodeId === selfId,
    record,
  }));
  for (const [id, address] of masters) {
    if (state.nodes.has(id)) continue;
    const host = address === "" ? "" : splitAddress(address).host;
    const common = { id, host, address, roles: masterRoles, record: undefined };
    nodes.push({ ...common, isLeader: isLeader(id), isSelf: id === selfId });
  }
  return sortedBy(nodes, ({ id }) => id);
}

function masterAddresses({ memberAdmin, self }: Deps): ReadonlyMap<string, string> {
  const members = memberAdmin?.known()?.members ?? [];
  const known = members.map(({ nodeId, grpcAddress }) => [nodeId, grpcAddress] as const);
  return new Map([...known.filter(([nodeId]) => nodeId !== ""), [self.nodeId, self.grpcAddress]]);
}

/** @throws RestError unless the expression selects exactly one node */
export function* soleNode(nodes: readonly ListedNode[], expression: string): Steps<ListedNode> {
  const [found, ...others] = yield* selectNodes(nodes, expression);
  if (found !== undefined && others.length === 0) return found;
  const text =
    found === undefined
      ? `failed to resolve [${expression}], no matching nodes; use one of those in GET /_cat/nodes`
      : `[${expression}] selects ${counted(others.length + 1, "node")}; name only one`;
  throw illegalArgument(text);
}

/**
 * Selects nodes by ID, address or label, each also as a pattern, by role, or with `_all`, `_local`
 * or `_master`. The parts of the list apply in order: `data:false` removes data nodes that earlier
 * parts have selected. An empty list selects all nodes.
 *
 * @throws MasterError `invalid_argument`
 */
export function* selectNodes(
  nodes: readonly ListedNode[],
  expression: string,
): Steps<ListedNode[]> {
  const selected = new Set<ListedNode>();
  let isEmpty = true;
  // A list from a request body can have too many parts to be split in one step.
  for (const [text] of expression.matchAll(/[^,]+/g)) {
    yield;
    const part = text.trim();
    if (part === "") continue;
    isEmpty = false;
    const { isSelected, isRemoved = false } = selectionOf(part);
    for (const node of nodes) {
      if (!isSelected(node)) continue;
      if (isRemoved) selected.delete(node);
      else selected.add(node);
    }
  }
  return nodes.filter((node) => isEmpty || selected.has(node));
}

function toBoolean(text: string): boolean {
  if (text === "true" || text === "false") return text === "true";
  const reason = `Failed to parse value [${text}] as only [true] or [false] are allowed.`;
  throw new MasterError("invalid_argument", reason);
}

interface NodeSelection {
  readonly isSelected: (node: ListedNode) => boolean;
  readonly isRemoved?: boolean;
}

const filteredRoles: readonly string[] = [...masterRoles, "data", "ingest", "coordinating_only"];

function selectionOf(part: string): NodeSelection {
  if (part.startsWith("-")) return { ...selectionOf(part.replace(/^-+/, "")), isRemoved: true };
  if (part === "_all") return { isSelected: () => true };
  if (part === "_local") return { isSelected: ({ isSelf }) => isSelf };
  if (part === "_master" || part === "_cluster_manager") {
    return { isSelected: ({ isLeader }) => isLeader };
  }
  const colon = part.indexOf(":");
  const [name, value] = colon < 0 ? ["", ""] : [part.slice(0, colon), part.slice(colon + 1)];
  if (filteredRoles.includes(name)) {
    const hasRole = ({ roles }: ListedNode): boolean =>
      name === "coordinating_only" ? roles.length === 0 : roles.includes(name);
    return { isSelected: hasRole, isRemoved: !toBoolean(value) };
  }
  const matches = globOf(part);
  const [matchesName, matchesValue] = [globOf(name), globOf(value)];
  const hasLabel = ({ record }: ListedNode): boolean =>
    Object.entries(attributesOf(record)).some(
      ([label, text]) => matchesName(label) && matchesValue(text),
    );
  return {
    isSelected: (node) =>
      matches(node.id) ||
      matches(node.host) ||
      matches(node.address) ||
      (colon >= 0 && hasLabel(node)),
  };
}

export function portOf({ address }: ListedNode): number | null {
  return address === "" ? null : splitAddress(address).port;
}

export function versionOf({ record, isSelf }: ListedNode, self: Deps["self"]): string {
  return record?.attributes.version ?? (isSelf ? self.version : "unknown");
}

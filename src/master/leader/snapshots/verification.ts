/**
 * Checks that the data nodes can use a repository, and that they all see the same objects. A
 * registration then creates the folder of this cluster.
 *
 * - Format 2 and the ID are written only after all nodes have passed the probe, in this order.
 * - An ID that is in the folder is adopted. Replacing a known ID needs the offline nodes, too,
 *   because only they may have the right folder.
 * - While a master or a node has release 0.7, the folder gets format 1. It is never lowered.
 */
import { errorText, hasErrorCode, MasterError } from "../../../common/base/errors.js";
import { formatKey, formatOf, formatTexts, idsFolder } from "../../../common/repository/keys.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { type ClusterState, hasCapability, type NodeRecord } from "../../../common/model/model.js";
import type { RepositorySpec } from "../../../common/model/repository.js";
import { isSamePlace } from "../../../common/model/repository-location.js";
import { isEnabled } from "../../state/versions.js";
import type { IdentifiedSpec } from "../requests/snapshot-wire.js";
import { type Context, inParallel } from "./context.js";
import type { Verification, Verified } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { type NodeLink, probe, sharingAdvice } from "./probes.js";
import { RepositoryLink } from "./repository-link.js";

/** True if all masters and all data nodes know format 2. */
export function allowsFormat2(state: ClusterState): boolean {
  const nodes = capableNodes(state);
  const areNew = nodes.every((node) => hasCapability(node, "repository_format_2"));
  return isEnabled(state, "repositoryIds") && nodes.length > 0 && areNew;
}

export async function verifyRepository(
  context: Context,
  given: RepositorySpec,
  { isRegistration, checksAllNodes }: Verification,
): Promise<Verified> {
  const known = context.state.repositories.get(given.name);
  const knownId = known && isSamePlace(known.location, given.location) ? known.id : undefined;
  const link = new RepositoryLink(context, { ...given, id: isRegistration ? undefined : knownId });
  const mayTrustOne =
    !checksAllNodes && (given.isReadOnly || (await fitsId(context, link, knownId)));
  const nodes = mayTrustOne ? [] : await nodeLinks(context, link);
  const roots = await rootsOf(link, nodes);
  const nodeIds = nodes.map(({ nodeId }) => nodeId).sort();
  try {
    if (given.isReadOnly) compareRoots(roots);
    else if (isRegistration) return { nodeIds, id: await register(context, link, nodes, knownId) };
    else await verifyFolder(context, link, nodes);
  } catch (thrown) {
    throw unverified(thrown);
  }
  return { nodeIds };
}

/** Raises the format of a registered repository, and returns its ID. */
export async function identifyRepository(context: Context, spec: IdentifiedSpec): Promise<string> {
  const link = new RepositoryLink(context, spec);
  const nodes = await nodeLinks(context, link);
  await verifyFolder(context, link, nodes);
  return await createId(context, link, nodes, undefined);
}

function unverified(thrown: unknown): unknown {
  if (!hasErrorCode(thrown, "repository_failed")) return thrown;
  return new MasterError("repository_unverified", errorText(thrown), thrown.details);
}

function capableNodes({ nodes }: ClusterState): NodeRecord[] {
  return nodes.sortedValues().filter((node) => hasCapability(node, "snapshots"));
}

/** Waits briefly for the healthy nodes that a new leader has not reached yet. */
async function nodeLinks(context: Context, link: RepositoryLink): Promise<NodeLink[]> {
  const healthy = capableNodes(context.state).filter(({ status }) => status === "healthy");
  await context.until(() => context.usableNodes().length >= healthy.length, limits.readyWaitMs);
  return (await link.nodes()).map((node) => ({
    nodeId: node.nodeId,
    link: new RepositoryLink(context, link.spec, node),
  }));
}

type Root = NodeLink & { readonly keys: readonly string[] };

/** Asks all nodes at once, so that a firewall costs one deadline. */
async function rootsOf(link: RepositoryLink, nodes: readonly NodeLink[]): Promise<Root[]> {
  const asked = nodes.length === 0 ? [{ nodeId: "", link }] : nodes;
  const results = await Promise.allSettled(
    asked.map(async (node) => ({ ...node, keys: await node.link.list("", "shallow") })),
  );
  const roots = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  if (roots.some(({ keys }) => keys.some((key) => /^index(\.latest|-\d+)$/.test(key)))) {
    throw link.error(
      "OpenSearch or Elasticsearch has written this repository, whose format is not supported; " +
        "choose an empty location",
    );
  }
  const failure = results.find((result) => result.status === "rejected");
  if (failure === undefined) return roots;
  throw roots.length === 0 ? failure.reason : unverified(failure.reason);
}

function compareRoots([first, ...others]: readonly Root[]): void {
  const other = others.find(({ keys }) => keys.toSorted().join() !== first?.keys.toSorted().join());
  if (other === undefined) return;
  throw other.link.error(
    `node [${other.nodeId}] sees other folders than another node; ${sharingAdvice}`,
  );
}

async function verifyFolder(
  context: Context,
  link: RepositoryLink,
  nodes: readonly NodeLink[],
): Promise<void> {
  await requireSameFolder(context, nodes);
  await probe(context, link, nodes);
}

/** Returns undefined for format 1. */
async function register(
  context: Context,
  link: RepositoryLink,
  nodes: readonly NodeLink[],
  knownId: string | undefined,
): Promise<string | undefined> {
  await requireSameFolder(context, nodes);
  const isNew = nodes.length > 0 && allowsFormat2(context.state);
  if (!isNew) await writeFormat(context, link, knownId === undefined ? 1 : 2);
  for (const one of [link, ...nodes.map((node) => node.link)]) one.allowsBareProbes = isNew;
  await probe(context, link, nodes);
  return isNew ? await createId(context, link, nodes, knownId) : undefined;
}

/** It writes nothing, so a node that has lost its mount gets no `format` on its own disk. */
async function requireSameFolder(context: Context, nodes: readonly NodeLink[]): Promise<void> {
  const key = formatKey(context.leadership.clusterUuid);
  const lacking: NodeLink[] = [];
  await inParallel(nodes, async (node) => {
    if (!(await node.link.has(key))) lacking.push(node);
  });
  const [first] = lacking;
  if (first === undefined || lacking.length === nodes.length) return;
  throw first.link.error(`node [${first.nodeId}] does not see the object ${key}; ${sharingAdvice}`);
}

/** Returns false if the repository has an ID, and the location lacks it. */
async function fitsId(
  context: Context,
  link: RepositoryLink,
  id: string | undefined,
): Promise<boolean> {
  const { clusterUuid } = context.leadership;
  if (id === undefined) return true;
  return (await link.has(formatKey(clusterUuid))) && (await link.has(idsFolder(clusterUuid) + id));
}

async function createId(
  context: Context,
  link: RepositoryLink,
  nodes: readonly NodeLink[],
  knownId: string | undefined,
): Promise<string> {
  const isProbed = ({ nodeId }: NodeRecord): boolean => nodes.some((one) => one.nodeId === nodeId);
  const isIntact = await fitsId(context, link, knownId);
  const needed = capableNodes(context.state).filter(
    ({ status }) => !isIntact || (knownId === undefined && status === "healthy"),
  );
  const absent = needed.find((node) => !isProbed(node));
  if (absent !== undefined) {
    throw link.error(
      `the location lacks the ID of the repository, and node [${absent.nodeId}] cannot check it; ` +
        "correct the mounts, or start or remove that node",
    );
  }
  await writeFormat(context, link, 2);
  const folder = idsFolder(context.leadership.clusterUuid);
  const found = (await link.list(folder, "deep")).map((key) => key.slice(folder.length)).sort();
  const id = (isIntact ? knownId : undefined) ?? found[0] ?? context.session.newId();
  // It also repairs a damaged object.
  await link.write(folder + id);
  return id;
}

/** It also repairs a damaged `format`. */
async function writeFormat(context: Context, link: RepositoryLink, wanted: 1 | 2): Promise<void> {
  const key = formatKey(context.leadership.clusterUuid);
  const found = await link.read(key).then(formatOf, (thrown: unknown) => {
    if (!(thrown instanceof BadObjectError)) throw thrown;
    return thrown.fault === "from a newer release" ? undefined : 0;
  });
  if (found === undefined) {
    throw link.error(
      `the object ${key} is from a newer release; upgrade, or choose another location`,
    );
  }
  if (found < wanted) await link.write(key, new TextEncoder().encode(formatTexts[wanted]));
}

/** Checks that the data nodes can use a repository, and that they all see the same objects. */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { errorText, hasErrorCode, MasterError } from "../../../common/base/errors.js";
import { formatKey, formatText, probesFolder } from "../../../common/repository/keys.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { hasCapability } from "../../../common/model/model.js";
import type { RepositorySpec } from "../../../common/model/repository.js";
import { type Context, inParallel } from "./context.js";
import type { Verification } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { RepositoryLink } from "./repository-link.js";

interface NodeLink {
  readonly nodeId: string;
  readonly link: RepositoryLink;
}

const sharingAdvice = "all data nodes must share the same folder or bucket";

/** Returns the IDs of the checked nodes. */
export async function verifyRepository(
  context: Context,
  spec: RepositorySpec,
  options: Verification,
): Promise<readonly string[]> {
  const link = new RepositoryLink(context, spec);
  const rootKeys = await link.list("", "shallow");
  if (rootKeys.some((key) => /^index(\.latest|-\d+)$/.test(key))) {
    throw link.error(
      "OpenSearch or Elasticsearch has written this repository, whose format is not supported; " +
        "choose an empty location",
    );
  }
  const nodes = options.checksAllNodes ? await nodeLinks(context, link) : [];
  try {
    if (spec.isReadOnly) await compareRoots(nodes, rootKeys);
    else {
      if (options.isRegistration) await createFormat(context, link);
      await probe(context, link, nodes);
    }
  } catch (thrown) {
    if (!hasErrorCode(thrown, "repository_failed")) throw thrown;
    throw new MasterError("repository_unverified", errorText(thrown), thrown.details);
  }
  return nodes.map(({ nodeId }) => nodeId).sort();
}

/** Waits briefly for the healthy nodes that a new leader has not reached yet. */
async function nodeLinks(context: Context, link: RepositoryLink): Promise<NodeLink[]> {
  const healthy = [...context.state.nodes.values()].filter(
    (node) => node.status === "healthy" && hasCapability(node, "snapshots"),
  );
  await context.until(() => context.usableNodes().length >= healthy.length, limits.readyWaitMs);
  return (await link.nodes()).map((node) => ({
    nodeId: node.nodeId,
    link: new RepositoryLink(context, link.spec, node),
  }));
}

async function compareRoots(nodes: readonly NodeLink[], keys: readonly string[]): Promise<void> {
  await inParallel(nodes, async ({ nodeId, link }) => {
    const seen = await link.list("", "shallow");
    if (seen.toSorted().join() === keys.toSorted().join()) return;
    throw link.error(`node [${nodeId}] sees other folders than another node; ${sharingAdvice}`);
  });
}

/** It also repairs a damaged `format`. */
async function createFormat(context: Context, link: RepositoryLink): Promise<void> {
  const key = formatKey(context.leadership.clusterUuid);
  try {
    if (new TextDecoder().decode(await link.read(key)) === formatText) return;
  } catch (thrown) {
    if (!(thrown instanceof BadObjectError)) throw thrown;
    if (thrown.fault !== "from a newer release") {
      await link.write(key, new TextEncoder().encode(formatText));
      return;
    }
  }
  throw link.error(
    `the object ${key} is from a newer release; upgrade, or choose another location`,
  );
}

async function probe(
  context: Context,
  anyNode: RepositoryLink,
  nodes: readonly NodeLink[],
): Promise<void> {
  const folder = `${probesFolder(context.leadership.clusterUuid)}${context.session.newId()}/`;
  const probes = nodes.map((node, at) => ({ ...node, key: `${folder}${at + 1}` }));
  const sharedKey = `${folder}0`;
  await anyNode.write(sharedKey);
  try {
    await rejectSecondName(context, anyNode.spec.name, sharedKey);
    await inParallel(probes, async ({ nodeId, link, key }) => {
      await link.write(key);
      const isListed = (await link.list(folder, "deep")).includes(key);
      if (!isListed || !(await link.has(sharedKey)) || !(await anyNode.has(key))) {
        throw link.error(`node [${nodeId}] does not see a test object; ${sharingAdvice}`);
      }
      await link.delete(key);
    });
  } finally {
    await anyNode.delete(folder);
  }
}

/** With two names, a sweep under one name could run beside a snapshot under the other. */
async function rejectSecondName(context: Context, name: string, key: string): Promise<void> {
  const others = context.state.repositories
    .sortedValues()
    .filter((other) => other.name !== name && !other.isReadOnly);
  const twins: string[] = [];
  let openCount = others.length;
  const search = async (other: RepositorySpec): Promise<void> => {
    if (await new RepositoryLink(context, other).has(key)) twins.push(other.name);
  };
  const end = (): void => {
    openCount -= 1;
    context.wake();
  };
  for (const other of others) {
    search(other).then(end, (thrown: unknown) => {
      crashLaterIfAssertion(thrown, context.session.clock);
      end();
    });
  }
  // A repository that fails or hangs must not prevent the registration of its replacement.
  await context.until(() => openCount === 0, limits.readyWaitMs);
  if (twins.length === 0) return;
  const text =
    `repository [${twins.join(", ")}] already writes to the location of [${name}]; ` +
    "choose another location, or set [readonly]";
  throw new MasterError("invalid_argument", text, { repository: name });
}

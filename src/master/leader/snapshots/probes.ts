/** Lets each node write, list and delete a test object, and read that of another node. */
import { crashLaterIfAssertion } from "../../../common/base/crash-later.js";
import { MasterError } from "../../../common/base/errors.js";
import { probesFolder } from "../../../common/repository/keys.js";
import type { RepositorySpec } from "../../../common/model/repository.js";
import type { Context } from "./context.js";
import { limits } from "./limits.js";
import { RepositoryLink } from "./repository-link.js";

export interface NodeLink {
  readonly nodeId: string;
  readonly link: RepositoryLink;
}

export const sharingAdvice = "all data nodes must share the same folder or bucket";

export async function probe(
  context: Context,
  anyNode: RepositoryLink,
  nodes: readonly NodeLink[],
): Promise<void> {
  const folder = `${probesFolder(context.leadership.clusterUuid)}${context.session.newId()}/`;
  const probes = nodes.map((node, at) => ({ ...node, key: `${folder}${at + 1}` }));
  const sharedKey = `${folder}0`;
  context.probeFolders.add(folder);
  await anyNode.write(sharedKey).catch((thrown: unknown) => {
    context.probeFolders.delete(folder);
    throw thrown;
  });
  try {
    await rejectSecondName(context, anyNode.spec.name, sharedKey);
    const run = async ({ nodeId, link, key }: (typeof probes)[number]): Promise<void> => {
      const error = link.error(`node [${nodeId}] does not see a test object; ${sharingAdvice}`);
      // A node with another folder must not write to it.
      if (!(await link.has(sharedKey))) throw error;
      await link.write(key);
      if (!(await link.list(folder, "deep")).includes(key) || !(await anyNode.has(key)))
        throw error;
      await link.delete(key);
    };
    // The folder is deleted only after the last write.
    const results = await Promise.allSettled(probes.map(run));
    const failure = results.find((result) => result.status === "rejected");
    if (failure !== undefined) throw failure.reason;
  } finally {
    context.probeFolders.delete(folder);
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

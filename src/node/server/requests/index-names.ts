/** Finds the indices that a request names, and checks that the request may use them. */
import { resolveNames } from "../../../common/rest/dated-names.js";
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import {
  expandWildcardsOf,
  type IndexFilter,
  noSuchIndex,
  resolveExpression,
  type SelectedIndex,
} from "../../../common/rest/index-expressions.js";
import { flagOf, type Query } from "../../../common/rest/parameters.js";
import { assertDefined } from "../../../common/base/assert.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { runToEnd } from "../../../common/base/steps.js";
import { within } from "../../../common/host/pause.js";
import type { AssembledNode } from "../../library/assembly.js";
import type { ClusterView, IndexView } from "../../library/routing/cluster-view.js";
import { oldStateText } from "../../library/routing/routing.js";
import { masterCallMs } from "../limits.js";
import { closedIndex, unsupported } from "./errors.js";
import { autoCreationKey, requireAutoCreation } from "../../../common/rest/auto-creation.js";
import type { IndexLimit } from "../../../common/security/access/index-limit.js";

export interface SearchedIndex {
  readonly index: IndexView;
  readonly filter: IndexFilter;
}

type ResolvedIndex = SelectedIndex & SearchedIndex;

/** Creates an index or a data stream, as the client. @throws RestError or MasterError */
export type CreateIndex = (name: string, waitMs?: number) => Promise<void>;

const blocks = {
  read: [["read", 403, "FORBIDDEN/7/index read (api)"]],
  write: [
    ["read_only", 403, "FORBIDDEN/5/index read-only (api)"],
    ["write", 403, "FORBIDDEN/8/index write (api)"],
    ["read_only_allow_delete", 429, "TOO_MANY_REQUESTS/12/index read-only-allow-delete"],
  ],
} as const;

/** Each method throws a RestError or MasterError. */
export class IndexNames {
  readonly #node: Pick<AssembledNode, "view" | "barrier">;
  /** Only for the requests of a limited token. */
  readonly limit: IndexLimit | undefined;

  constructor(node: Pick<AssembledNode, "view" | "barrier">, limit?: IndexLimit) {
    this.#node = node;
    this.limit = limit;
  }

  has(name: string): boolean {
    return exists(name, this.#node.view) && this.limit?.allows(name) !== false;
  }

  /** Checks a name that a request will use later. */
  requireAllowed(given: string): void {
    this.limit?.require(withoutDateMath(given));
  }

  async forRead(given: string): Promise<IndexView> {
    const name = withoutDateMath(given);
    const [index, ...others] = await this.#indicesOf(name);
    if (index === undefined) throw noSuchIndex(name, "index_expression");
    if (index.stream?.name === name) throw notAnIndex(name);
    if (others.length > 0) {
      const names = [index, ...others].map((one) => one.name).join(", ");
      throw illegalArgument(
        `alias [${name}] has more than one index associated with it [${names}], ` +
          "can't execute a single index op",
      );
    }
    requireNoRouting(name, index.aliases.get(name)?.index_routing);
    return usable(index, "read");
  }

  /** Without `create`, a missing index is an error. */
  async forWrite(given: string, create?: CreateIndex): Promise<IndexView> {
    const name = withoutDateMath(given);
    let indices = await this.#indicesOf(name);
    if (indices.length === 0 && create !== undefined) {
      requireAutoCreation(name, this.#node.view.settings[autoCreationKey]);
      await create(name);
      indices = await this.#indicesOf(name);
    }
    if (indices.length === 0) throw noSuchIndex(name, "index_expression");
    const index = writeIndexOf(name, indices);
    if (index === undefined) {
      throw illegalArgument(
        `no write index is defined for alias [${name}]; set is_write_index on one of its indices`,
      );
    }
    requireNoRouting(name, index.aliases.get(name)?.index_routing);
    requireNoPipeline(index, ["index.default_pipeline", "index.final_pipeline"]);
    return usable(index, "write");
  }

  /** Like {@link forWrite}, but the name must be an alias. */
  async forAliasWrite(given: string): Promise<IndexView> {
    const name = withoutDateMath(given);
    const indices = await this.#indicesOf(name);
    const isAlias = indices.some((one) => one.aliases.has(name) && one.stream?.name !== name);
    if (isAlias) return this.forWrite(name);
    const text =
      `no such index [${name}] and [require_alias] request flag is [true] ` +
      `and [${name}] is not an alias`;
    throw new RestError(404, "index_not_found_exception", text, {
      index: name,
      index_uuid: "_na_",
    });
  }

  /**
   * True if the name is an alias or a data stream whose write index is no longer `index`.
   *
   * @param isBlocked True if a primary of the index has reported a block. It can learn of the block
   * before this node learns of the preceding rollover.
   */
  async hasRolledOver(given: string, index: IndexView, isBlocked: boolean): Promise<boolean> {
    const { view, barrier } = this.#node;
    const name = withoutDateMath(given);
    if (!index.aliases.has(name)) return false;
    const isReplaced = (): boolean =>
      (writeIndexOf(name, indicesIn(view, name)) ?? index).uuid !== index.uuid;
    if (isBlocked && !isReplaced()) await barrier.onThisNode();
    return isReplaced();
  }

  /**
   * `query` has `ignore_unavailable`, `allow_no_indices` and `expand_wildcards`. An empty
   * expression is an error, so a route that defaults to all indices must pass `_all`.
   */
  async forSearch(expression: string, query: Query): Promise<SearchedIndex[]> {
    return (await this.#resolve(withoutDateMath(expression), query)).map(searchable);
  }

  /**
   * Like {@link forSearch}, but first waits a limited time until all nodes have the newest state.
   * Otherwise, a change by query could report success although it has missed a new index.
   */
  async forChange(expression: string, query: Query, clock: Clock): Promise<SearchedIndex[]> {
    await within(clock, masterCallMs, this.#node.barrier.onAllNodes());
    return (await this.#resolve(withoutDateMath(expression), query, true)).map(searchable);
  }

  /** Returns open indices, for requests that read no documents. */
  async select(expression: string, query: Query): Promise<IndexView[]> {
    return (await this.#resolve(expression, query)).map(({ index }) => index);
  }

  async #resolve(expression: string, given: Query, hasWaited = false): Promise<ResolvedIndex[]> {
    const { view } = this.#node;
    const isUnknown = (part: string): boolean =>
      !/\*|^_all$/.test(part) && !this.has(part) && this.#mayBeNew(part.replace(/^-/, ""));
    await this.#requireCurrent();
    if (!hasWaited && (!view.isKnown || expression.split(",").some(isUnknown)))
      await this.#catchUp();
    this.#requireKnown();
    const query = { expand_wildcards: "open", ...given };
    const scope = { catalog: view, hasAliases: true, limit: this.limit };
    const all = runToEnd(resolveExpression(expression, query, scope)).map((one) => ({
      ...one,
      index: assertDefined(view.indices.get(one.name), "a selected index exists"),
    }));
    const closed = all.find(({ index }) => index.state === "closed");
    if (closed === undefined) return all;
    if (flagOf(query, "ignore_unavailable"))
      return all.filter(({ index }) => index.state === "open");
    const kinds = expandWildcardsOf(query);
    if (kinds.has("open") || !kinds.has("closed")) throw closedIndex(closed.index);
    throw illegalArgument("closed indices cannot be used; set [expand_wildcards] to [open]");
  }

  async #indicesOf(name: string): Promise<IndexView[]> {
    const { view } = this.#node;
    await this.#requireCurrent();
    if (this.#mayBeNew(name)) await this.#catchUp();
    this.limit?.require(name);
    return indicesIn(view, name);
  }

  #mayBeNew(name: string): boolean {
    return !this.has(name) && this.limit?.mayAllow(name) !== false;
  }

  async #requireCurrent(): Promise<void> {
    if (await this.#node.barrier.untilCurrent()) return;
    throw new MasterError("no_leader", oldStateText("this node"));
  }

  /** The masters may just have created the name. */
  async #catchUp(): Promise<void> {
    await this.#node.barrier.onThisNode();
    await this.#requireCurrent();
    this.#requireKnown();
  }

  #requireKnown(): void {
    if (this.#node.view.isKnown) return;
    throw new MasterError("no_leader", "no master has sent the cluster state to this node yet");
  }
}

/** True if a name that was resolved to this index is the name of its data stream. */
export function isStreamName(given: string, { name, aliases, stream }: IndexView): boolean {
  if (stream === undefined) return false;
  // Date math can have another result by now, so this excludes the other names of the index.
  const resolved = withoutDateMath(given);
  return resolved === stream.name || (resolved !== name && !aliases.has(resolved));
}

function searchable({ index, filter, aliases }: ResolvedIndex): SearchedIndex {
  for (const one of aliases) requireNoRouting(one, index.aliases.get(one)?.search_routing);
  requireNoPipeline(index, ["index.search.default_pipeline"]);
  return { index: usable(index, "read"), filter };
}

function indicesIn(view: ClusterView, name: string): IndexView[] {
  const names = view.indices.has(name) ? [name] : view.indexNamesOf(name);
  return names.flatMap((one) => view.indices.get(one) ?? []);
}

function writeIndexOf(name: string, indices: readonly IndexView[]): IndexView | undefined {
  return indices.find(({ aliases }) => aliases.get(name)?.is_write_index ?? indices.length === 1);
}

function notAnIndex(name: string): RestError {
  const { statusCode, type, message, details } = noSuchIndex(name, "index_expression");
  const text = `${message}: it is a data stream; search it, or name one of its backing indices`;
  return new RestError(statusCode, type, text, details);
}

function exists(name: string, view: ClusterView): boolean {
  return view.indices.has(name) || view.indexNamesOf(name).length > 0;
}

function withoutDateMath(expression: string): string {
  return expression.includes("<") ? resolveNames(expression, Date.now()) : expression;
}

function usable(index: IndexView, access: keyof typeof blocks): IndexView {
  if (index.state === "closed") throw closedIndex(index);
  for (const [name, status, description] of blocks[access]) {
    const key = `index.blocks.${name}`;
    if (index.settings.custom[key] !== "true") continue;
    const text = `index [${index.name}] blocked by: [${description}]; to remove the block, set [${key}] to null`;
    throw new RestError(status, "cluster_block_exception", text, { index: index.name });
  }
  return index;
}

function requireNoRouting(alias: string, routing = ""): void {
  if (routing === "") return;
  throw unsupported(`the routing of alias [${alias}]`, "create the alias without it");
}

function requireNoPipeline({ name, settings }: IndexView, keys: readonly string[]): void {
  for (const key of keys) {
    if ((settings.custom[key] ?? "_none") === "_none") continue;
    throw unsupported(`the pipeline of index [${name}]`, `set [${key}] to null`);
  }
}

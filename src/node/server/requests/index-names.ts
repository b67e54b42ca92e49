/** Finds the indices that a request names, and checks that the request may use them. */
import { resolveNames } from "../../../common/rest/dated-names.js";
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import {
  expandWildcardsOf,
  isHidden,
  isVisibleTo,
  noSuchIndex,
  selectNames,
} from "../../../common/rest/index-expressions.js";
import { flagOf, type Query } from "../../../common/rest/parameters.js";
import { MasterError } from "../../../common/base/errors.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { globOf } from "../../../common/base/glob.js";
import { runToEnd } from "../../../common/base/steps.js";
import type { AssembledNode } from "../../library/assembly.js";
import type { ClusterView, IndexView } from "../../library/routing/cluster-view.js";
import { oldStateText } from "../../library/routing/routing.js";
import { closedIndex, unsupported } from "./errors.js";

export interface SearchedIndex {
  readonly index: IndexView;
  /** A document must match one of these queries. Empty if the index is not filtered. */
  readonly filters: readonly unknown[];
}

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

  constructor(node: Pick<AssembledNode, "view" | "barrier">) {
    this.#node = node;
  }

  has(name: string): boolean {
    return exists(name, this.#node.view);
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
      requireAutoCreation(name, this.#node.view.settings["action.auto_create_index"]);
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

  /** `query` has `ignore_unavailable`, `allow_no_indices` and `expand_wildcards`. */
  async forSearch(given: string, query: Query): Promise<SearchedIndex[]> {
    const expression = withoutDateMath(given) || "_all";
    const indices = await this.select(expression, query);
    const isNamed = matcherOf(expression, query);
    return indices.map((index) => {
      const aliases = isNamed(index.name, isHidden(index))
        ? []
        : [...index.aliases].filter(([one, alias]) => isNamed(one, alias.is_hidden === true));
      for (const [alias, { search_routing: routing }] of aliases) requireNoRouting(alias, routing);
      requireNoPipeline(index, ["index.search.default_pipeline"]);
      const texts = aliases.map(([, { filter }]) => filter);
      const filters = texts.includes("") ? [] : texts.map(parseJson);
      return { index: usable(index, "read"), filters };
    });
  }

  /** Returns open indices. */
  async select(expression: string, query: Query): Promise<IndexView[]> {
    const { view } = this.#node;
    const isUnknown = (part: string): boolean => !/^-|\*|^_all$/.test(part) && !exists(part, view);
    await this.#requireCurrent();
    if (!view.isKnown || expression.split(",").some(isUnknown)) await this.#catchUp();
    const scope = { catalog: view, hasAliases: true };
    const names = runToEnd(selectNames(expression, { expand_wildcards: "open", ...query }, scope));
    const indices = names.flatMap((name) => view.indices.get(name) ?? []);
    const closed = indices.find(({ state }) => state === "closed");
    if (closed === undefined) return indices;
    if (flagOf(query, "ignore_unavailable")) return indices.filter(({ state }) => state === "open");
    const kinds = expandWildcardsOf({ expand_wildcards: "open", ...query });
    if (kinds.has("open") || !kinds.has("closed")) throw closedIndex(closed);
    throw illegalArgument("closed indices cannot be used; set [expand_wildcards] to [open]");
  }

  async #indicesOf(name: string): Promise<IndexView[]> {
    const { view } = this.#node;
    await this.#requireCurrent();
    if (!exists(name, view)) await this.#catchUp();
    return indicesIn(view, name);
  }

  async #requireCurrent(): Promise<void> {
    if (await this.#node.barrier.untilCurrent()) return;
    throw new MasterError("no_leader", oldStateText("this node"));
  }

  /** The masters may just have created the name. */
  async #catchUp(): Promise<void> {
    await this.#node.barrier.onThisNode();
    await this.#requireCurrent();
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

/** The last part of the expression that matches a name decides. */
function matcherOf(expression: string, query: Query): (name: string, hidden: boolean) => boolean {
  if (expression === "_all") return () => true;
  const kinds = expandWildcardsOf(query);
  const parts = expression.split(",").map((part) => {
    const isExcluded = part.startsWith("-");
    const pattern = isExcluded ? part.slice(1) : part;
    const isVisible = pattern.includes("*") ? isVisibleTo(pattern, kinds) : (): boolean => true;
    return { isExcluded, isVisible, matches: globOf(pattern) };
  });
  return (name, hidden) =>
    parts.findLast(({ matches, isVisible }) => matches(name) && isVisible(name, hidden))
      ?.isExcluded === false;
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

/** The setting is `true`, `false`, or a list of patterns in which the first match decides. */
function requireAutoCreation(name: string, setting = "true"): void {
  if (setting === "true") return;
  const patterns = setting === "false" ? [] : setting.split(",").map((one) => one.trim());
  const match = patterns.find((one) => globOf(one.replace(/^[-+]/, ""))(name));
  if (match !== undefined && !match.startsWith("-")) return;
  const text = `no such index [${name}], and [action.auto_create_index] is [${setting}]`;
  throw new RestError(404, "index_not_found_exception", text, { index: name, index_uuid: "_na_" });
}

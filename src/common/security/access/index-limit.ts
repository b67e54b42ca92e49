/**
 * Decides which indices, aliases and data streams a limited token may use.
 *
 * Invariant: a forbidden name has the same result whether it exists or not, and an error contains
 * only names that the client has sent.
 */
import { MasterError } from "../../base/errors.js";
import { backingPrefix } from "../../model/access-token.js";
import type { LimitedCaller } from "./callers.js";

const shownNameLengthMax = 255;

interface CatalogIndex {
  readonly stream?: { readonly name: string } | undefined;
}

interface Catalog {
  readonly indices: { get(name: string): CatalogIndex | undefined };
  indexNamesOf(alias: string): readonly string[];
}

export class IndexLimit {
  readonly caller: LimitedCaller;
  readonly #catalog: Catalog;
  readonly #onDenied: ((error: MasterError) => void) | undefined;
  readonly #names: readonly string[];
  readonly #prefixes: readonly string[];

  /** @param catalog Must have all indices. */
  constructor(caller: LimitedCaller, catalog: Catalog, onDenied?: (error: MasterError) => void) {
    const { indices } = caller.limits;
    this.caller = caller;
    this.#catalog = catalog;
    this.#onDenied = onDenied;
    this.#names = indices.filter((one) => !one.endsWith("*"));
    this.#prefixes = indices.filter((one) => one.endsWith("*")).map((one) => one.slice(0, -1));
  }

  /** True if the token lists this name, or each match of this pattern. It looks nothing up. */
  covers(name: string): boolean {
    if (name.startsWith(backingPrefix)) return this.#prefixes.includes("");
    return this.#names.includes(name) || this.#prefixes.some((prefix) => name.startsWith(prefix));
  }

  /** False if no change of the cluster state can allow the name. */
  mayAllow(name: string): boolean {
    return this.covers(name) || name.startsWith(backingPrefix);
  }

  allowsIndex(name: string, index: CatalogIndex | undefined): boolean {
    return this.covers(index?.stream?.name ?? name);
  }

  /** An alias grants nothing, so its name and all its indices must be allowed. */
  allows(name: string): boolean {
    const catalog = this.#catalog;
    if (!this.mayAllow(name)) return false;
    const isAllowed = (one: string): boolean => this.allowsIndex(one, catalog.indices.get(one));
    return isAllowed(name) && catalog.indexNamesOf(name).every(isAllowed);
  }

  /** True if no pattern matches the name, so that its exclusion has no effect. */
  hides(name: string): boolean {
    return !name.includes("*") && !this.covers(name) && !this.allows(name);
  }

  /** @throws MasterError */
  require(name: string): void {
    if (this.allows(name)) return;
    const why = this.covers(name) ? ", because that alias has an index that the token lacks" : "";
    throw this.denial(`use [${name.slice(0, shownNameLengthMax)}]${why}`);
  }

  /** @param action Completes the sentence "The token may not ...". */
  denial(action: string): MasterError {
    const { name, limits } = this.caller;
    const text =
      `token [${name}] may not ${action}: it has the role ${limits.role} for ` +
      `[${limits.indices.join(", ")}]. Use another token, or let an administrator change this one`;
    const error = new MasterError("permission_denied", text);
    this.#onDenied?.(error);
    return error;
  }
}

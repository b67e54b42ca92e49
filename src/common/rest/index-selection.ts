/** The indices that the parts of an expression have selected so far, and through which names. */

/** An index that one part of an expression matches. */
export interface Match {
  readonly index: string;
  /** Undefined if the part matches the name of the index, or of its data stream. */
  readonly alias?: MatchedAlias | undefined;
}

interface MatchedAlias {
  readonly name: string;
  /** False if a pattern has matched it. */
  readonly isSpelledOut: boolean;
}

interface Reasons {
  isDirect: boolean;
  readonly aliases: Map<string, MatchedAlias>;
}

export class Selection {
  /** Each index has at least one reason. */
  readonly #indices = new Map<string, Reasons>();

  get isEmpty(): boolean {
    return this.#indices.size === 0;
  }

  add(matches: readonly Match[]): void {
    for (const { index, alias } of matches) {
      const reasons: Reasons = this.#indices.get(index) ?? { isDirect: false, aliases: new Map() };
      this.#indices.set(index, reasons);
      if (alias === undefined) reasons.isDirect = true;
      else if (reasons.aliases.get(alias.name)?.isSpelledOut !== true)
        reasons.aliases.set(alias.name, alias);
    }
  }

  /**
   * An excluded index is removed, and an excluded alias no longer selects its indices. As in
   * OpenSearch, a pattern that excludes an alias also removes its indices, unless the expression
   * spells out another alias of them.
   */
  remove(matches: readonly Match[]): void {
    for (const { index, alias } of matches) {
      const reasons = this.#indices.get(index);
      if (reasons === undefined) continue;
      if (alias !== undefined) removeAlias(reasons, alias);
      if (alias === undefined || (!reasons.isDirect && reasons.aliases.size === 0))
        this.#indices.delete(index);
    }
  }

  sortedNames(): string[] {
    return [...this.#indices.keys()].sort();
  }

  /** Returns no alias if the index is also selected directly. */
  aliasesOf(index: string): string[] {
    const reasons = this.#indices.get(index);
    if (reasons === undefined) throw new Error(`index ${index} is not selected`);
    return reasons.isDirect ? [] : [...reasons.aliases.keys()];
  }
}

function removeAlias(reasons: Reasons, excluded: MatchedAlias): void {
  reasons.aliases.delete(excluded.name);
  if (excluded.isSpelledOut) return;
  reasons.isDirect = false;
  for (const { name, isSpelledOut } of reasons.aliases.values()) {
    if (!isSpelledOut) reasons.aliases.delete(name);
  }
}

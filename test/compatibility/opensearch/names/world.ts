/** Random indices, aliases, data streams and expressions, and the documents that these select. */
import type { Dice } from "../../../support/node/dice.js";

export const tenants = ["a", "b", "c"] as const;

export interface Alias {
  readonly name: string;
  readonly index: string;
  /** Undefined if the alias shows all documents. */
  readonly tenant: string | undefined;
}

export interface World {
  readonly indices: readonly string[];
  /** Each has one hidden index. */
  readonly streams: readonly string[];
  readonly aliases: readonly Alias[];
}

export interface Case {
  readonly expression: string;
  readonly skipsMissing: boolean;
}

const patterns = ["*", "n-*", "n-t*", "n-t-a*", "n-i*", "*-1", "*-b", "n-s*", "n-x*"];

export function worldOf({ below, pick }: Dice): World {
  const indices = ["n-i-1", "n-i-2", "n-t-1"];
  const aliases = ["n-t-a", "n-t-b", "n-u-b", "n-v"].flatMap((name) => {
    const first = pick(indices);
    const members = indices.filter((index) => index === first || below(3) === 0);
    return members.map((index) => {
      return { name, index, tenant: below(5) === 0 ? undefined : pick(tenants) };
    });
  });
  return { indices, streams: ["n-s-1", "n-t-s"], aliases };
}

export function caseOf(world: World, { below, pick, some }: Dice): Case {
  const aliases = world.aliases.map(({ name }) => name);
  const nameOf = (): string => {
    if (below(20) === 0) return pick(["", "n-missing"]);
    return pick(pick([patterns, patterns, aliases, aliases, world.indices, world.streams]));
  };
  const rest = some(0, 3, () => (below(2) === 0 ? "-" : "") + nameOf());
  return { expression: [nameOf(), ...rest].join(), skipsMissing: below(3) === 0 };
}

/** Each index and each stream has one document for each tenant, whose ID is `place/tenant`. */
export function documentsOf({ indices, streams }: World): string[] {
  return [...indices, ...streams].flatMap((place) => tenants.map((one) => `${place}/${one}`));
}

interface Part {
  readonly name: string;
  readonly isExcluded: boolean;
}

/** Returns the sorted IDs of the selected documents, or undefined if the request must fail. */
export function selectedBy(world: World, given: Case): string[] | undefined {
  const parts = partsOf(world, given);
  if (parts === undefined) return undefined;
  const isSelected = (id: string): boolean => {
    const [place = "", tenant] = id.split("/");
    const aliases = world.aliases.filter(({ index }) => index === place);
    const showing = aliases.filter((alias) => (alias.tenant ?? tenant) === tenant);
    const isCancelled = (name: string, by: Part, later: Part): boolean => {
      if (!later.isExcluded) return false;
      if (matches(later, place) || matches(later, name)) return true;
      const isSpelledAlias = name !== place && !isPattern(by);
      return !isSpelledAlias && isPattern(later) && aliases.some((one) => matches(later, one.name));
    };
    return parts.some((part, at) =>
      [place, ...showing.map(({ name }) => name)].some(
        (name) =>
          !part.isExcluded &&
          matches(part, name) &&
          !parts.slice(at + 1).some((later) => isCancelled(name, part, later)),
      ),
    );
  };
  return documentsOf(world).filter(isSelected).sort();
}

function partsOf(world: World, { expression, skipsMissing }: Case): Part[] | undefined {
  const known = [...world.indices, ...world.streams, ...world.aliases.map(({ name }) => name)];
  const parts: Part[] = [];
  for (const text of expression.replace(/,+$/, "").split(",")) {
    const canExclude = parts.some(isPattern) || (skipsMissing && parts.length > 0);
    const isExcluded = canExclude && text.startsWith("-");
    const part = { name: isExcluded ? text.slice(1) : text, isExcluded };
    if (part.name === "") return undefined;
    if (!isPattern(part) && !known.includes(part.name) && !skipsMissing) return undefined;
    parts.push(part);
  }
  return parts;
}

function isPattern({ name }: Part): boolean {
  return name.includes("*");
}

function matches(part: Part, name: string): boolean {
  return new RegExp(`^${part.name.replaceAll("*", ".*")}$`).test(name);
}

/**
 * A mutant is a known bug of one or two lines, which is inserted while the simulator loads the
 * source. Mutants prove that the simulator finds such bugs. The product does not contain them.
 */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { fileURLToPath } from "node:url";
import type { ModeName } from "../mode.js";

/** Text of a source file and the text that replaces it. */
interface Substitution {
  /** Occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

export interface Mutant extends Substitution {
  readonly name: string;
  /** The mode that must find it. The default is `raft`. */
  readonly mode?: ModeName;
  /** A second mode that must find it. */
  readonly alsoMode?: ModeName;
  /** Beginning of the violation that must find it, as `checker: text`. Absent = any violation. */
  readonly foundBy?: string;
  /** Below src/. */
  readonly file: string;
  /** The second half of a bug that two checks prevent. */
  readonly also?: Substitution;
  /** The drill or the step that shows a rare bug. Seeds without it are skipped, and do not count. */
  readonly needs?: string;
  /** Seeds within which it must be found. */
  readonly seedsMax: number;
}

/** The part of a mutant that changes the source. */
export type Mutation = Pick<Mutant, "name" | "file" | "find" | "replace" | "also">;

const sourceRoot = new URL("../../../src/", import.meta.url);

/** Returns the source with the bug, or the reason why the mutant does not apply. */
export function mutate(mutant: Mutation, source: string): { source: string } | { problem: string } {
  let mutated = source;
  for (const { find, replace } of [mutant, ...(mutant.also === undefined ? [] : [mutant.also])]) {
    const parts = mutated.split(find);
    if (parts.length !== 2) {
      const count = String(parts.length - 1);
      return { problem: `${mutant.name}: found ${count} times in src/${mutant.file}` };
    }
    mutated = parts.join(replace);
  }
  return { source: mutated };
}

/** The present source of the file that a mutant changes. */
export function sourceOf(mutant: Mutation): string {
  return readFileSync(fileURLToPath(new URL(mutant.file, sourceRoot)), "utf8");
}

/** Applies a mutant to everything that this process loads from now on. */
export function applyMutant(mutant: Mutation): void {
  const url = new URL(mutant.file, sourceRoot).href;
  const mutated = mutate(mutant, sourceOf(mutant));
  if ("problem" in mutated) throw new Error(mutated.problem);
  registerHooks({
    load(loadedUrl, context, next) {
      const loaded = next(loadedUrl, context);
      if (loadedUrl !== url) return loaded;
      return { ...loaded, source: mutated.source };
    },
  });
}

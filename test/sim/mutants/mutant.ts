/**
 * Known bugs, one or two lines each, put into the product's source while the simulator loads it. They
 * prove that the simulator would find them; the product itself contains nothing of it.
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

/** A bug. */
export interface Mutant extends Substitution {
  readonly name: string;
  /** Its number in the list of pitfalls that the simulator has to catch; 0 = not in the list. */
  readonly pitfall: number;
  /** Which runs find it; absent = those of masters over Raft. */
  readonly mode?: ModeName;
  /** A second mode that must find it. */
  readonly alsoMode?: ModeName;
  /** Beginning of the violation that must find it, as `checker: text`. Absent = any violation. */
  readonly foundBy?: string;
  /** Below src/. */
  readonly file: string;
  /** The second half of a bug that two checks prevent. */
  readonly also?: Substitution;
  /** Seeds within which it must be found. */
  readonly seedsMax: number;
}

/** The part of a mutant that changes the source. */
export type Mutation = Pick<Mutant, "name" | "file" | "find" | "replace" | "also">;

const sourceRoot = new URL("../../../src/", import.meta.url);

/** The file's source with the bug, or what is wrong with the mutant. */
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

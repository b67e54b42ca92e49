/** Compares the parser that works in steps with the library's parser for whole documents. */
import { describe, expect, it } from "vitest";
import { Document, isCollection, isNode, isPair, parseDocument, visit } from "yaml";

import { RestError } from "../../../../../src/common/rest/errors.js";
import { yamlToJson } from "../../../../../src/master/api/rest/formats/yaml-body.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { runToEnd } from "../../../../../src/common/base/steps.js";

const seeds = Array.from({ length: 100 }, (_, seed) => seed);
const words = ["a", "b c", "d: e", "- f", "# g", "[h]", "i\nj\n", "k'\"", "word ".repeat(30)];
const stringTypes = ["PLAIN", "QUOTE_DOUBLE", "QUOTE_SINGLE", "BLOCK_LITERAL"] as const;

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item;
}

/** Some collections have about as many items as one or two steps of the parser take. */
function randomValue(random: Random, budget: { items: number }, level: number): unknown {
  if (level > 0 && (budget.items <= 0 || level > 4 || random.below(3) > 0)) {
    return pick(random, words);
  }
  const length = pick(random, [0, 1, 2, 3, 4, 5, 63, 64, 65, 129]);
  budget.items -= length;
  const items = Array.from({ length }, () => randomValue(random, budget, level + 1));
  if (random.below(2) === 0) return items;
  return Object.fromEntries(items.map((item, at) => [`k${String(at)}`, item]));
}

function randomText(random: Random): string {
  const document = new Document(randomValue(random, { items: 200 }, 0));
  visit(document, (_key, node) => {
    if (isCollection(node)) node.flow = random.below(4) === 0;
    if (isPair(node) || !isNode(node)) return;
    if (random.below(30) === 0) node.commentBefore = " before";
    if (random.below(30) === 0) node.spaceBefore = true;
    if (isCollection(node) && random.below(5) === 0) node.comment = " after";
  });
  return document.toString({
    indent: 2 + random.below(3),
    indentSeq: random.below(2) === 0,
    defaultKeyType: "PLAIN",
    defaultStringType: pick(random, stringTypes),
  });
}

function inSteps(text: string): unknown {
  try {
    return JSON.parse(runToEnd(yamlToJson(text)));
  } catch (error) {
    if (error instanceof RestError) return "rejected";
    throw error;
  }
}

function atOnce(text: string): unknown {
  const document = parseDocument(text, { stringKeys: true });
  return document.errors.length > 0 ? "rejected" : document.toJS();
}

describe("the incremental YAML parser", () => {
  it("reads a key that follows a long nested block", () => {
    const block = Array.from({ length: 200 }, (_, at) => `  k${String(at)}: value\n`).join("");
    expect(inSteps(`a:\n${block}b: c\n`)).toMatchObject({ a: { k199: "value" }, b: "c" });
  });

  it.each(seeds)("agrees with the yaml library on a random document (seed %i)", (seed) => {
    const text = randomText(createRandom(seed));
    expect(inSteps(text)).toEqual(atOnce(text));
  });

  it.each(seeds)(
    "agrees with the yaml library on a random document with one changed character (seed %i)",
    (seed) => {
      const random = createRandom(seed);
      const valid = randomText(random);
      const at = random.below(valid.length);
      const character = pick(random, ["", " ", "\n", ",", ":", "-", "[", "]", "{", "}", "#", '"']);
      const text = valid.slice(0, at) + character + valid.slice(at + 1);
      expect(inSteps(text)).toEqual(atOnce(text));
    },
  );
});

/**
 * Martin Porter's stemming algorithm for English (1980), with his later rules for `-bli` and
 * `-logi`. The `english` analyzer needs this variant, and the Snowball library lacks it.
 */

/** Suffixes with their replacements. Only the first suffix that matches is tried. */
type Rules = readonly (readonly string[])[];

function rulesOf(text: string): Rules {
  return text.split(/\s+/).map((rule) => rule.split(">"));
}

const plurals = rulesOf("sses>ss ies>i ss>ss s");
const doubleSuffixes = rulesOf(`ational>ate tional>tion enci>ence anci>ance izer>ize bli>ble alli>al
  entli>ent eli>e ousli>ous ization>ize ation>ate ator>ate alism>al iveness>ive fulness>ful
  ousness>ous aliti>al iviti>ive biliti>ble logi>log`);
const derivations = rulesOf("icate>ic ative alize>al iciti>ic ical>ic ful ness");
const lastSuffixes = rulesOf(
  "al ance ence er ic able ible ant ement ment ent ou ism ate iti ous ive ize",
);
const nounSuffix = rulesOf("ion");

export function porterStem(original: string): string {
  if (original.length < 3) return original;
  let word = withoutTense(replaced(original, plurals, 0));
  if (word.endsWith("y") && shapeOf(word.slice(0, -1)).includes("v"))
    word = `${word.slice(0, -1)}i`;
  word = replaced(replaced(word, doubleSuffixes, 1), derivations, 1);
  word = replaced(word, /[st]ion$/.test(word) ? nounSuffix : lastSuffixes, 2);
  if (word.endsWith("e")) {
    const stem = word.slice(0, -1);
    if (measureOf(stem) > 0 && !isShort(stem)) word = stem;
  }
  return word.endsWith("ll") && measureOf(word) > 1 ? word.slice(0, -1) : word;
}

function replaced(word: string, rules: Rules, measureMin: number): string {
  const [suffix, replacement = ""] = rules.find((rule) => word.endsWith(rule[0] ?? "")) ?? [];
  if (suffix === undefined) return word;
  const stem = word.slice(0, -suffix.length);
  return measureOf(stem) >= measureMin ? stem + replacement : word;
}

function withoutTense(word: string): string {
  if (word.endsWith("eed")) return measureOf(word.slice(0, -3)) > 0 ? word.slice(0, -1) : word;
  const stem = word.replace(/(?:ed|ing)$/, "");
  if (stem === word || !shapeOf(stem).includes("v")) return word;
  if (/(?:at|bl|iz)$/.test(stem)) return `${stem}e`;
  if (/([^lsz])\1$/.test(stem) && shapeOf(stem).endsWith("c")) return stem.slice(0, -1);
  return isShort(stem) ? `${stem}e` : stem;
}

/** Returns `v` for each vowel, and `c` for each other unit. `y` is a vowel after a consonant. */
function shapeOf(word: string): string {
  let shape = "";
  let last = "v";
  for (const letter of word.split("")) {
    last = "aeiou".includes(letter) || (letter === "y" && last === "c") ? "v" : "c";
    shape += last;
  }
  return shape;
}

/** Returns the number of vowels that a consonant follows. */
function measureOf(stem: string): number {
  return shapeOf(stem).split("vc").length - 1;
}

function isShort(stem: string): boolean {
  return measureOf(stem) === 1 && shapeOf(stem).endsWith("cvc") && !/[wxy]$/.test(stem);
}

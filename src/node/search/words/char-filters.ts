/** Builds character filters from their definitions. */
import { lowerCase } from "./code-points.js";
import type { CharFilter, FilteredText } from "./components.js";
import { type Definition, listId, unescaped } from "./definition.js";
import { EditedText } from "./edited-text.js";
import { HtmlStripper } from "./html-stripper.js";
import { addedUnitsMax, mappedLengthMax } from "./limits.js";

/** A tree of the left sides of rules, with one level for each UTF-16 unit. */
interface RuleTree {
  readonly branches: Map<number, RuleTree>;
  replacement?: string;
}

/** @throws UnsupportedError */
export function charFilterOf(type: string, definition: Definition): CharFilter {
  if (type === "mapping") return mappingFilter(rulesOf(definition));
  if (type !== "html_strip") throw definition.unsupportedValue("type", type);
  const keptTags = new Set(definition.list("escaped_tags")?.map(lowerCase));
  return {
    id: `html_strip ${listId(keptTags)}`,
    apply: (text) => new HtmlStripper(text, keptTags).strip(),
    growth: 1,
    normalizes: false,
  };
}

function rulesOf(definition: Definition): ReadonlyMap<string, string> {
  const rules = new Map<string, string>();
  for (const line of definition.requiredList("mappings")) {
    const arrow = line.lastIndexOf("=>");
    const from = unescaped(withoutPadding(line.slice(0, Math.max(0, arrow)))) ?? "";
    const to = unescaped(withoutPadding(line.slice(arrow + 2)));
    if (from === "" || to === undefined) throw definition.unsupported(`the invalid rule [${line}]`);
    if (rules.has(from)) throw definition.unsupported(`the second rule for [${from}]`);
    if (from.length > mappedLengthMax) {
      throw definition.unsupported(`a rule for more than ${mappedLengthMax} characters`);
    }
    rules.set(from, to);
  }
  return rules;
}

/** Unlike `trim`, it keeps spaces outside ASCII, which a rule can replace. */
function withoutPadding(text: string): string {
  let [start, end] = [0, text.length];
  while (start < end && text.charCodeAt(start) <= 0x20) start++;
  while (start < end && text.charCodeAt(end - 1) <= 0x20) end--;
  return text.slice(start, end);
}

function mappingFilter(rules: ReadonlyMap<string, string>): CharFilter {
  const root: RuleTree = { branches: new Map() };
  let growth = 1;
  for (const [from, to] of rules) {
    let tree = root;
    for (let at = 0; at < from.length; at++) {
      const branch = tree.branches.get(from.charCodeAt(at)) ?? { branches: new Map() };
      tree.branches.set(from.charCodeAt(at), branch);
      tree = branch;
    }
    tree.replacement = to;
    growth = Math.max(growth, to.length / from.length);
  }
  const id = `mapping ${JSON.stringify([...rules])}`;
  return { id, apply: (text) => mapped(root, text), growth, normalizes: true };
}

/** At each offset, the longest rule wins. */
function mapped(root: RuleTree, text: string): FilteredText {
  const edited = new EditedText(text);
  for (let start = 0; start < text.length;) {
    let end = start + 1;
    let replacement: string | undefined;
    let tree = root.branches.get(text.charCodeAt(start));
    for (let at = end; tree !== undefined; tree = tree.branches.get(text.charCodeAt(at++))) {
      if (tree.replacement === undefined) continue;
      replacement = tree.replacement;
      end = at;
    }
    if (
      replacement !== undefined &&
      (replacement.length <= end - start || edited.addedLength < addedUnitsMax)
    ) {
      edited.replace(start, end, replacement);
    }
    start = end;
  }
  return edited.result();
}

/**
 * Generates commands for tokens, templates, aliases and mappings, for random-commands.slow.test.ts.
 * The commands use few names, so many are valid and many conflict with the state.
 */
import type { AliasAction } from "../../../src/state/commands/aliases.js";
import type { Command } from "../../../src/state/commands.js";
import { indexAliases, tokenSet } from "./commands.js";

export const catalogueSteps = ["alias", "mapping", "token", "template"] as const;

/** `a`, `b` and `c` are random (0 to 7). `a` picks the action, `b` the name, `c` the details. */
export interface CatalogueStep {
  readonly kind: (typeof catalogueSteps)[number];
  readonly a: number;
  readonly b: number;
  readonly c: number;
}

const fieldTypes = ["text", "keyword", "object"] as const;
const roles = ["reader", "admin"] as const;

export function catalogueCommand(
  { kind, a, b, c }: CatalogueStep,
  indexNames: readonly string[],
  nowMs: number,
): Command {
  const indexName = indexNames[b % indexNames.length] ?? "";
  switch (kind) {
    case "alias": {
      const first = aliasAction({ a, b, c }, indexName);
      return indexAliases(first, aliasAction({ a: a + 3, b, c: c + 1 }, indexNames[c % 2] ?? ""));
    }
    case "mapping": {
      const type = fieldTypes[a % fieldTypes.length] ?? "text";
      const mapping = JSON.stringify({ properties: { [`f${String(c)}`]: { type } } });
      return { kind: "index.mappings", name: indexName, mapping };
    }
    case "token": {
      const name = `t${String(b % 3)}`;
      if (a === 0) return { kind: "token.delete", name };
      const expiresAtMs = c < 4 ? 0 : nowMs + 20 * c;
      const formerUntilMs = nowMs + 30 * (c % 4);
      const role = roles[c % 2] ?? "reader";
      return tokenSet(name, a.toString(16), { role, expiresAtMs, formerUntilMs });
    }
    case "template": {
      const isComponent = c % 2 === 0;
      const template = isComponent ? "component" : "index";
      const name = "t";
      if (a < 3) return { kind: "template.delete", template, names: [name] };
      const indexTemplate = { composed_of: [a === 5 ? "none" : "t"], index_patterns: ["x"] };
      const body = JSON.stringify(isComponent ? { template: {}, version: a } : indexTemplate);
      return { kind: "template.set", template, name, body, mustBeNew: a === 7 };
    }
  }
}

function aliasAction({ a, b, c }: Omit<CatalogueStep, "kind">, indexName: string): AliasAction {
  const alias = `x${String(b % 2)}`;
  const variant = a % 8;
  if (variant === 0) return { action: "removeIndex", indexName };
  if (variant < 3) return { action: "remove", indexName, alias, mustExist: variant === 1 };
  const options = {
    ...(c % 3 === 0 ? {} : { isWriteIndex: c % 3 === 1 }),
    ...(c === 5 ? { isHidden: true } : {}),
  };
  return { action: "add", indexName, alias: variant === 7 ? "books" : alias, filter: "", options };
}

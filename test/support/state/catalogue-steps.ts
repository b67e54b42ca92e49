/**
 * Turns random numbers into commands for the catalogue: tokens, templates, aliases and mappings.
 * The commands share a few names, so that they often refer to existing objects or conflict.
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
  { kind, a: action, b: nameNumber, c: detail }: CatalogueStep,
  indexNames: readonly string[],
  nowMs: number,
): Command {
  const indexName = indexNames[nameNumber % indexNames.length] ?? "";
  switch (kind) {
    case "alias": {
      const alias = `x${String(nameNumber % 2)}`;
      const first = aliasAction(indexName, alias, action, detail);
      // The offsets make the second action differ from the first.
      const second = aliasAction(indexNames[detail % 2] ?? "", alias, action + 3, detail + 1);
      return indexAliases(first, second);
    }
    case "mapping": {
      const type = fieldTypes[action % fieldTypes.length] ?? "text";
      const mapping = JSON.stringify({ properties: { [`f${String(detail)}`]: { type } } });
      return { kind: "index.mappings", name: indexName, mapping };
    }
    case "token": {
      const name = `t${String(nameNumber % 3)}`;
      if (action === 0) return { kind: "token.delete", name };
      const expiresAtMs = detail < 4 ? 0 : nowMs + 20 * detail; // 0 means never.
      const formerUntilMs = nowMs + 30 * (detail % 4); // Expiry of the token's previous secret.
      const role = roles[detail % 2] ?? "reader";
      return tokenSet(name, action.toString(16), { role, expiresAtMs, formerUntilMs });
    }
    case "template": {
      const isComponent = detail % 2 === 0;
      const template = isComponent ? "component" : "index";
      const name = "t"; // The only template name, so "none" below is a missing component.
      if (action < 3) return { kind: "template.delete", template, names: [name] };
      const indexTemplate = { composed_of: [action === 5 ? "none" : "t"], index_patterns: ["x"] };
      const body = JSON.stringify(isComponent ? { template: {}, version: action } : indexTemplate);
      return { kind: "template.set", template, name, body, mustBeNew: action === 7 };
    }
  }
}

function aliasAction(indexName: string, alias: string, roll: number, detail: number): AliasAction {
  const variant = roll % 8;
  if (variant === 0) return { action: "removeIndex", indexName };
  if (variant < 3) return { action: "remove", indexName, alias, mustExist: variant === 1 };
  const options = {
    ...(detail % 3 === 0 ? {} : { isWriteIndex: detail % 3 === 1 }),
    ...(detail === 5 ? { isHidden: true } : {}),
  };
  // "books" is also the name of an index, to provoke a conflict.
  return { action: "add", indexName, alias: variant === 7 ? "books" : alias, filter: "", options };
}

/**
 * Turns random numbers into commands for tokens, templates, aliases and mappings, which together
 * are the "catalogue". The commands share a few names, so they often refer to existing objects.
 */
import type { AliasAction } from "../../../src/master/state/commands/aliases.js";
import type { Command } from "../../../src/master/state/commands.js";
import { indexAliases, tokenSet } from "./commands.js";

export const catalogueStepKinds = ["alias", "mapping", "token", "template"] as const;

/** Random integers from 0 to 7 pick the action (`a`), the name (`b`) and the details (`c`). */
export interface CatalogueStep {
  readonly kind: (typeof catalogueStepKinds)[number];
  readonly a: number;
  readonly b: number;
  readonly c: number;
}

const fieldTypes = ["text", "keyword", "object"] as const;
const roles = ["reader", "admin"] as const;

export function catalogueCommand(
  { kind, a: actionRoll, b: nameRoll, c: detailRoll }: CatalogueStep,
  indexNames: readonly string[],
  nowMs: number,
): Command {
  const indexName = indexNames[nameRoll % indexNames.length] ?? "";
  switch (kind) {
    case "alias": {
      const alias = `x${String(nameRoll % 2)}`;
      const first = aliasAction(indexName, alias, actionRoll, detailRoll);
      // The offsets make the second action differ from the first.
      const secondIndexName = indexNames[detailRoll % 2] ?? "";
      const second = aliasAction(secondIndexName, alias, actionRoll + 3, detailRoll + 1);
      return indexAliases(first, second);
    }
    case "mapping": {
      const type = fieldTypes[actionRoll % fieldTypes.length] ?? "text";
      const mapping = JSON.stringify({ properties: { [`f${String(detailRoll)}`]: { type } } });
      return { kind: "index.mappings", name: indexName, mapping };
    }
    case "token":
      return tokenCommand(`t${String(nameRoll % 3)}`, [actionRoll, detailRoll], indexName, nowMs);
    case "template": {
      const isComponent = detailRoll % 2 === 0;
      const template = isComponent ? "component" : "index";
      const name = "t"; // Shared by the only component template and the only index template.
      if (actionRoll < 3) return { kind: "template.delete", template, names: [name] };
      const component = actionRoll === 5 ? "none" : "t"; // No template is named "none".
      const content = isComponent
        ? { template: {}, version: actionRoll }
        : { composed_of: [component], index_patterns: ["x"] };
      const body = JSON.stringify(content);
      return { kind: "template.set", template, name, body, mustBeNew: actionRoll === 7 };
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
  // The tests also have an index "books", so an alias with this name provokes a conflict.
  return { action: "add", indexName, alias: variant === 7 ? "books" : alias, filter: "", options };
}

function tokenCommand(
  name: string,
  [actionRoll, detailRoll]: readonly [number, number],
  indexName: string,
  nowMs: number,
): Command {
  if (actionRoll === 0) return { kind: "token.delete", name };
  const indices = [`${indexName}*`];
  if (actionRoll === 1) return { kind: "token.limit", name, indices };
  const expiresAtMs = detailRoll < 4 ? 0 : nowMs + 20 * detailRoll; // 0 means never.
  const formerUntilMs = nowMs + 30 * (detailRoll % 4); // Expiry of the previous secret.
  const role = roles[detailRoll % 2] ?? "reader";
  const hashDigit = actionRoll.toString(16);
  const limited = actionRoll === 2 && { role: "writer" as const, indices };
  return tokenSet(name, hashDigit, { role, expiresAtMs, formerUntilMs, ...limited });
}

import { expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import {
  type CatalogIndex,
  type IndexCatalog,
  resolveExpression,
} from "../../../../src/common/rest/index-expressions.js";
import {
  type Case,
  caseOf,
  selectedBy,
  tenants,
  type World,
  worldOf,
} from "../../../compatibility/opensearch/names/world.js";
import { diceOf } from "../../../support/node/dice.js";

/** The filter of an alias is the name of its tenant. */
function catalogOf({ indices, streams, aliases }: World): IndexCatalog {
  const plain: CatalogIndex = { state: "open", settings: { custom: {} } };
  const hidden = { ...plain, settings: { custom: { "index.hidden": "true" } } };
  const all = [...aliases, ...streams.map((name) => ({ name, index: `.${name}.`, tenant: "" }))];
  return {
    indices: new Map([
      ...indices.map((name) => [name, plain] as const),
      ...streams.map((name) => [`.${name}.`, { ...hidden, stream: { name } }] as const),
    ]),
    aliasNames: () => new Set(all.map(({ name }) => name)),
    indexNamesOf: (alias) => all.filter(({ name }) => name === alias).map(({ index }) => index),
    isHiddenAlias: () => false,
    filterOf: (alias, name) =>
      all.find((one) => one.name === alias && one.index === name)?.tenant ?? "",
  };
}

function resolved(world: World, { expression, skipsMissing }: Case): string[] | undefined {
  const query = { ignore_unavailable: String(skipsMissing) };
  const scope = { catalog: catalogOf(world), hasAliases: true };
  try {
    return runToEnd(resolveExpression(expression, query, scope))
      .flatMap(({ name, filter }) =>
        tenants
          .filter((tenant) => filter.is === "none" || filter.queries.includes(tenant))
          .map((tenant) => `${name.replaceAll(".", "")}/${tenant}`),
      )
      .sort();
  } catch (error) {
    if (error instanceof RestError) return undefined;
    throw error;
  }
}

it.each([1, 2, 3, 4])("expressions select the documents of a plain model (seed %i)", (seed) => {
  const dice = diceOf(seed);
  for (let worldsCount = 0; worldsCount < 20; worldsCount++) {
    const world = worldOf(dice);
    for (let count = 0; count < 100; count++) {
      const given = caseOf(world, dice);
      expect(resolved(world, given), JSON.stringify({ given, world })).toEqual(
        selectedBy(world, given),
      );
    }
  }
});

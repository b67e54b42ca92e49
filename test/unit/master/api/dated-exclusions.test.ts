import { expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { type IndexCatalog, selectNames } from "../../../../src/common/rest/index-expressions.js";

const catalog: IndexCatalog = {
  indices: new Map([["logs-1", { state: "open", settings: { custom: {} } }]]),
  aliasNames: () => [],
  indexNamesOf: () => [],
  isHiddenAlias: () => false,
  filterOf: () => "",
};

it.each([
  ["logs-*,-<logs-{now/d}>", "true"],
  ["logs-1,-<logs-{now/d}>", "true"],
  ["logs-*,-<logs-{now/M}*>", "true"],
  ["logs-*,-<logs-{now/M}*>", "false"],
])("%s with ignore_unavailable=%s does not skip its exclusion", (expression, skips) => {
  const steps = selectNames(
    expression,
    { ignore_unavailable: skips },
    { catalog, hasAliases: true },
  );
  expect(() => runToEnd(steps)).toThrow("an exclusion cannot contain date math");
});

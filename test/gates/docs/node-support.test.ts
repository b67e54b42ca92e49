/** The table of what quidditch-node supports is complete, and its page is current. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { rootParameterNames } from "../../../src/master/state/mappings/document-parameters.js";
import {
  fieldParameterNames,
  fieldTypeNames,
  words,
} from "../../../src/master/state/mappings/field-types.js";
import { objectParameters } from "../../../src/master/state/mappings/requested-mapping.js";
import { knownSettingsOf } from "../../../src/master/state/opensearch/known-settings.js";
import {
  nodeSupport,
  supportOf,
  type SupportSubject,
} from "../../../src/master/state/opensearch/node-support.js";
import { settingRows } from "../../../src/master/state/settings/requested-settings.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const known = [...knownSettingsOf("index").byKey.values()].filter(
  ({ changes }) => changes !== "private",
);
const sections: readonly (readonly [SupportSubject, string, readonly string[]])[] = [
  ["type", "Field types", [...fieldTypeNames(), "object", "nested"]],
  [
    "parameter",
    "Mapping parameters",
    [...fieldParameterNames(), ...objectParameters, ...rootParameterNames],
  ],
  ["setting", "Index settings", [...known, ...settingRows("index")].map(({ key }) => key)],
];

it.each(sections)(
  "the table of supported names has each accepted %s once",
  (subject, _, accepted) => {
    const missing = accepted.filter((name) => supportOf(subject, name) === undefined);
    expect(missing, "add them to src/master/state/opensearch/node-support.ts").toEqual([]);
    const listed = Object.values(nodeSupport[subject]).flatMap(words);
    expect(listed).toEqual([...new Set(listed)]);
    expect(supportOf(subject, "unknown.name")).toBeUndefined();
  },
);

it("docs/fields.md matches the table of supported names", () => {
  const path = join(import.meta.dirname, "../../../docs/fields.md");
  const page = readFileSync(path, "utf8");
  const texts = sections.map(([subject, title]) => {
    // docs/upgrade.md describes the converted indices that ignore the names in `obeyedIfNew`.
    const { obeyed = "", obeyedIfNew = "", ...others } = nodeSupport[subject];
    const rows = Object.entries({ obeyed: `${obeyed} ${obeyedIfNew}`.trim(), ...others }).map(
      ([support, names]) => `- **${support}:** \`${words(names).join("`, `")}\`\n`,
    );
    return `### ${title}\n\n${rows.join("")}`;
  });
  const generated = page.slice(0, page.indexOf("### Field types")) + texts.join("\n");
  if (update === "1") writeFileSync(path, generated);
  else expect(page, "run this test with UPDATE_GOLDEN=1").toBe(generated);
});

/** Generates docs/findings.md, which lists the problems that `quidditch-admin status` reports. */
import { findingSections } from "../../src/common/base/finding-kinds.js";
import type { KindFacts, Severity } from "../../src/common/base/finding-kinds/section.js";
import { headingOf } from "../../src/common/base/finding.js";
import { withGeneratedPart } from "./markdown.js";

/** Replaces the heading "Kinds" and all text after it. Throws if `page` lacks that heading. */
export async function findingReference(page: string): Promise<string> {
  const sections = Object.entries(findingSections).map(([title, section]) => ({
    title,
    kinds: Object.entries(section),
  }));
  const overview = sections.map(({ title, kinds }) => {
    const links = kinds.map(([kind]) => `[\`${kind}\`](#${kind})`);
    return `- **${title}:** ${links.join(", ")}`;
  });
  return withGeneratedPart(page, [
    "## Kinds",
    overview.join("\n"),
    ...sections.flatMap(({ title, kinds }) => [`## ${title}`, ...kinds.flatMap(kindBlocks)]),
  ]);
}

/** Returns the Markdown heading and list that describe one kind of problem. */
function kindBlocks([kind, { severities, cause, remedy }]: [string, KindFacts]): string[] {
  const items = [
    `- **Severity:** ${severities.map(severityText).join(" or ")}`,
    `- **Cause:** ${cause}`,
    `- **Remedy:** ${remedy}`,
  ];
  return [`### \`${kind}\``, items.join("\n")];
}

/** Returns the label that users see: "attention" for warning, "act now" for critical, or "info". */
function severityText(severity: Severity): string {
  return `\`${severity === "info" ? severity : headingOf([{ severity }])}\``;
}

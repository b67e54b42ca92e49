/** Generates docs/findings.md from the table of findings, the problems that `status` reports. */
import { findingSections } from "../../src/base/finding-kinds.js";
import type { KindFacts, Severity } from "../../src/base/finding-kinds/section.js";
import { headingOf } from "../../src/base/finding.js";
import { withGeneratedPart } from "./markdown.js";

/** Keeps the introduction of the page, and replaces the rest. @throws if the heading is missing */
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

function kindBlocks([kind, { severities, cause, remedy }]: [string, KindFacts]): string[] {
  const items = [
    `- **Severity:** ${severities.map(severityText).join(" or ")}`,
    `- **Cause:** ${cause}`,
    `- **Remedy:** ${remedy}`,
  ];
  return [`### \`${kind}\``, items.join("\n")];
}

/** Returns the label that `status` prints for a severity, such as `act now`. */
function severityText(severity: Severity): string {
  return `\`${severity === "info" ? severity : headingOf([{ severity }])}\``;
}

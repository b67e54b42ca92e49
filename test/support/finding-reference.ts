/** Generates docs/findings.md from the table in finding-texts.ts. */
import { headingOf, type Severity } from "../../src/base/finding.js";
import { findingTexts, type FindingText } from "./finding-texts.js";
import { withGeneratedPart } from "./markdown.js";

/** Keeps the introduction of the page, and replaces the rest. @throws if the heading is missing */
export async function findingReference(page: string): Promise<string> {
  const entries = Object.entries(findingTexts);
  const sections = [...new Set(entries.map(([, { section }]) => section))].map((title) => ({
    title,
    kinds: entries.filter(([, { section }]) => section === title),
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

function kindBlocks([kind, { severities, cause, remedy }]: [string, FindingText]): string[] {
  const items = [
    `- **Severity:** ${severities.map(severityText).join(" or ")}`,
    `- **Cause:** ${cause}`,
    `- **Remedy:** ${remedy}`,
  ];
  return [`### \`${kind}\``, items.join("\n")];
}

/** Returns the word that `status` prints. */
function severityText(severity: Severity): string {
  return `\`${severity === "info" ? severity : headingOf([{ severity }])}\``;
}

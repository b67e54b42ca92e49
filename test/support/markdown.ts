/** Builds the Markdown of the generated reference pages in docs/. */
import { format } from "prettier";

/**
 * Replaces the generated end of `page` with `blocks`, such as headings, paragraphs and tables. The
 * first block is the heading at which the generated part starts. Throws if it is not found.
 */
export async function withGeneratedPart(page: string, blocks: readonly string[]): Promise<string> {
  const [heading = ""] = blocks;
  const start = page.indexOf(heading);
  if (start < 0) throw new Error(`the page has no heading [${heading}]`);
  return format(page.slice(0, start) + blocks.join("\n\n"), { parser: "markdown" });
}

export function tableOf(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return [header, header.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** Puts 'quoted text', --flags and $VARIABLES in backticks, and escapes other Markdown syntax. */
export function markdownOf(text: string): string {
  const quotedText = /(?<!\w)['`]([^'`]+)['`](?!\w)/;
  const flagOrVariable = /(?<!\w)(--[a-z][a-z0-9-]*|\$[A-Z_]+)/;
  const markupCharacter = /[\\`*<[~]/;
  const pattern = [quotedText, flagOrVariable, markupCharacter]
    .map(({ source }) => source)
    .join("|");
  return text.replace(new RegExp(pattern, "g"), (match, quoted?: string, literal?: string) => {
    const code = quoted ?? literal;
    return code === undefined ? `\\${match}` : `\`${code}\``;
  });
}

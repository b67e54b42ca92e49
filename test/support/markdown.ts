/** Builds the Markdown of the generated pages of the manual. */
import { format } from "prettier";

/**
 * Keeps the page up to the heading `blocks[0]`, and replaces the rest with `blocks`.
 * @throws if the page does not have that heading
 */
export async function withGeneratedPart(page: string, blocks: readonly string[]): Promise<string> {
  const [heading = ""] = blocks;
  const start = page.indexOf(heading);
  if (start < 0) throw new Error(`the page has no heading [${heading}]`);
  return format(page.slice(0, start) + blocks.join("\n\n"), { parser: "markdown" });
}

export function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

/** Formats quoted commands, flags and variables as code, and escapes the markup in other text. */
export function markdownOf(text: string): string {
  const quotedText = /(?<!\w)['`]([^'`]+)['`](?!\w)/;
  const flagOrVariable = /(?<!\w)(--[a-z][a-z-]*|\$[A-Z_]+)/;
  const markupCharacter = /[\\`*<[~]/;
  const pattern = [quotedText, flagOrVariable, markupCharacter]
    .map(({ source }) => source)
    .join("|");
  return text.replace(new RegExp(pattern, "g"), (markup, quoted?: string, name?: string) => {
    const code = quoted ?? name;
    return code === undefined ? `\\${markup}` : `\`${code}\``;
  });
}

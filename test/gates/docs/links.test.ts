import { existsSync, globSync, readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { describe, expect, it } from "vitest";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const pages = globSync(["{.,docs,.github}/*.md", "test/**/README.md"], { cwd: root })
  .map((page) => join(page))
  .sort();

/** Messages of earlier releases name these pages, which only point to others. */
const movedPages = ["docs/data-nodes.md"];

function read(page: string): string {
  return readFileSync(join(root, page), "utf8");
}

function withoutCodeBlocks(text: string): string {
  return text.replace(/^ *```.*?^ *```$/gms, "");
}

/** Returns the anchors that GitHub creates. A repeated heading gets the suffix -1, -2 and so on. */
function anchorsOf(text: string): string[] {
  const headings = withoutCodeBlocks(text).match(/(?<=^#{1,6} ).*/gm) ?? [];
  const names = headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, "")
      .replaceAll(" ", "-"),
  );
  return names.map((name, at) => {
    const earlierCount = names.slice(0, at).filter((other) => other === name).length;
    return earlierCount === 0 ? name : `${name}-${String(earlierCount)}`;
  });
}

/** Returns the relative links in the text of a page whose file or anchor does not exist. */
function brokenLinks(page: string, text: string): string[] {
  const prose = withoutCodeBlocks(text).replace(/`[^`\n]*`/g, "");
  const links = prose.match(/(?<=\]\()(?![a-z]+:)[^)\s]+/g) ?? [];
  return [...new Set(links)].filter((link) => {
    const [file = "", anchor] = link.split("#");
    const target = file === "" ? page : join(dirname(page), file);
    if (!existsSync(join(root, target))) return true;
    return anchor !== undefined && !anchorsOf(file === "" ? text : read(target)).includes(anchor);
  });
}

describe("links in the documentation", () => {
  it.each(pages)("lead from %s to existing files and headings", (page) => {
    expect(brokenLinks(page, read(page))).toEqual([]);
  });

  it("lead from the README to every page of the manual", () => {
    const readme = read("README.md");
    const unlisted = pages.filter(
      (page) => page.startsWith("docs/") && !readme.includes(`](${page})`),
    );
    expect(unlisted).toEqual(movedPages);
  });

  it("lead from the systemd units to existing pages", () => {
    const units = readdirSync(join(root, "systemd")).filter((file) =>
      /\.(service|timer)$/.test(file),
    );
    const named = units.flatMap(
      (unit) => read(join("systemd", unit)).match(/(?<=share\/doc\/quidditch-master\/)\S+/g) ?? [],
    );
    expect(named).toContain("README.md");
    expect(named.filter((page) => !pages.includes(page))).toEqual([]);
  });

  it("are reported if the file or the heading is missing", () => {
    const broken = ["missing.md", "members.md#missing", "#comment", "#the-wal-folder-2"];
    const valid = ["../README.md", "members.md#members", "#the-wal-folder", "#the-wal-folder-1"];
    const text = [
      "## The `wal/` folder",
      "## The `wal/` folder",
      "```sh\n# comment\n[in a block](block.md)\n```",
      "`[in code](code.md)` [external](https://example.org/)",
      ...[...broken, ...valid].map((link) => `[\`text\`](${link})`),
    ].join("\n");
    expect(brokenLinks("docs/undo.md", text)).toEqual(broken);
  });
});

/** Tests the listing of the files that a package contains. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import { filesBelow } from "../../../src/tools/packaging/stage.js";

it("the file list of a package includes symbolic links and the files of subfolders", () => {
  const root = mkdtempSync(join(tmpdir(), "quidditch-stage-"));
  onTestFinished(() => {
    rmSync(root, { recursive: true });
  });
  mkdirSync(join(root, "docs/more"), { recursive: true });
  writeFileSync(join(root, "docs/more/page.md"), "");
  symlinkSync("more/page.md", join(root, "docs/link.md"));
  expect(filesBelow(root, "docs")).toEqual(["docs/link.md", "docs/more/page.md"]);
});

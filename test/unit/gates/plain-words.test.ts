/** The checker of the gate "counts", on sentences with and without an unclear form. */
import { describe, expect, it } from "vitest";

import { sentencesOf } from "../../gates/plain-words.js";

function unclearIn(path: string, content: string): string[] {
  const found = sentencesOf(path, content).filter(({ advice }) => advice !== undefined);
  return found.map(({ line, text }) => `${String(line)}: ${text}`);
}

describe("the wording checker for comments", () => {
  it.each([
    ["What a watcher gets, in order.", "Events for a watcher, in log order."],
    ["Whether the log is open.", "True while the log is open."],
    ["How long to wait, in ms.", "Remaining time, in ms."],
    ["It stops when nobody leads.", "It stops when there is no leader."],
    ["The leader is asked first.", "The leader receives the request first."],
    ["A client that wants a lease.", "A client that requests a lease."],
    ["The file has to be there.", "The file must exist."],
    ["The index is made anew.", "The index is rebuilt."],
    ["The member begins again.", "The member restarts."],
    ["It takes a look at the disk.", "It checks the disk."],
    ["The plan is taken back.", "The plan is cancelled."],
    ["It restarts by itself.", "It restarts automatically."],
    ["A thread of its own.", "A separate thread."],
    ["See the file comment.", "See the limits in the configuration."],
  ])("flags the unclear wording %j", (unclear, clear) => {
    expect(unclearIn("a.ts", `/** ${unclear} */`)).toEqual([`1: ${unclear}`]);
    expect(unclearIn("a.ts", `/** ${clear} */`)).toEqual([]);
  });

  it("does not flag a direct question as unclear", () => {
    expect(unclearIn("a.ts", "// Whose turn is it?")).toEqual([]);
  });
});

describe("the wording checker for source files", () => {
  it("finds unclear sentences in multi-line comments and in messages", () => {
    const code = [
      "/**",
      " * The first sentence is",
      " * clear. The second one is about",
      " * nobody in particular.",
      " */",
      "const url = `http://${host}/what`; // It goes on.",
      'fail("the request is refused by whoever leads");',
      "fail(`node ${id} of ${names.join(', ')} has to be stopped`);",
    ];
    expect(unclearIn("a.ts", code.join("\n")).sort()).toEqual([
      "1: The second one is about nobody in particular.",
      "6: It goes on.",
      "7: the request is refused by whoever leads",
      "8: node X of X has to be stopped",
    ]);
  });

  it("ignores identifiers, regular expressions and very short strings", () => {
    const code = 'const kind = "nobody"; const form = /\\/* nobody *\\//; const at = "a // anew";';
    expect(sentencesOf("a.ts", code)).toEqual([]);
  });

  it("does not flag a string that begins with 'How to'", () => {
    expect(unclearIn("a.ts", 'title("How to add a member");')).toEqual([]);
  });
});

describe("the wording checker for Markdown", () => {
  it("finds unclear sentences in paragraphs, list items and table cells, but not in code", () => {
    const page = [
      "# What is over",
      "",
      "A paragraph over two lines that ends",
      "by itself. It mentions `nobody` in code.",
      "- An item for",
      "  everybody.",
      "| name | whoever |",
      "| --- | --- |",
      "```sh",
      "echo nobody",
      "```",
      "Text after it is asked for.",
    ];
    expect(unclearIn("a.md", page.join("\n"))).toEqual([
      "3: A paragraph over two lines that ends by itself.",
      "5: An item for everybody.",
      "7: whoever",
      "12: Text after it is asked for.",
    ]);
  });
});

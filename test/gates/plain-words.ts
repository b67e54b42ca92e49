/**
 * Finds sentences in comments, messages and pages that are hard to understand at the first reading:
 * comments that begin like a question, processes described as people, and words for which there is
 * a standard term. It only knows forms that can be searched for, so a sentence without a hit can
 * still be unclear.
 */
import ts from "typescript";

export interface Sentence {
  /** First line of its paragraph. */
  readonly line: number;
  readonly text: string;
  /** Better words for an unclear form; undefined without one. */
  readonly advice: string | undefined;
}

interface Form {
  readonly advice: string;
  readonly pattern: RegExp;
  /** True if the form is clear in messages: a heading may begin with "How". */
  readonly isForComments?: boolean;
}

const forms: readonly Form[] = [
  {
    advice: "name the value; do not begin like a question",
    pattern: /^(what|who|whom|whose|whether|how|where|why|those)\b(?!.*\?$)/i,
    isForComments: true,
  },
  {
    advice: "name the member, node, leader, client or request",
    pattern: /\b(whoever|(no|any|some|every)body|(any|some|every)one|no one)\b/i,
  },
  {
    advice: "programs send and receive; they are not told, asked or heard",
    pattern: /\b(is|are|was|were|been|being|be|gets?) (told|asked|heard)\b|\b(tells?|hears?) of\b/i,
  },
  { advice: "programs have a spec or an intent, not wishes", pattern: /\b(wants?|wanted|wish)\b/i },
  { advice: 'state the rule: "must"', pattern: /\b(has|have|had) to be\b/i },
  { advice: '"created" or "rebuilt"', pattern: /\b((is|are|was|were|be|been) made|anew)\b/i },
  { advice: '"restarts" or "continues"', pattern: /\b(begins? again|goes on|went on)\b/i },
  { advice: '"yields to" or "is replaced by"', pattern: /\b(gives? way|former self)\b/i },
  { advice: '"slow" or "expensive"', pattern: /\bdear(er)?\b/i },
  { advice: '"update" or "change"', pattern: /\bnews\b/i },
  { advice: '"reads", "checks" or "a scan"', pattern: /\b(a look|look(s|ed)? (at|for))\b/i },
  { advice: '"cancelled" or "reverted"', pattern: /\b(is|are|was|were|be|been) taken back\b/i },
  { advice: '"has ended" or "is discarded"', pattern: /\b((is|are) over|by the board)\b(?! \d)/i },
  { advice: '"automatically" or "alone"', pattern: /\bby (itself|themselves)\b/i },
  { advice: '"separate" or "its"', pattern: /\bof (its|their) own\b/i },
  { advice: "omit it", pattern: /^see the file comment/i, isForComments: true },
];

/** Shorter literals in code are names, keys and parts of messages. */
const messageWordsMin = 5;

interface Passage {
  readonly line: number;
  readonly text: string;
  readonly isMessage: boolean;
}

/** All sentences for people in a file of source code, or in a page if its name ends in `.md`. */
export function sentencesOf(path: string, content: string): Sentence[] {
  const passages = path.endsWith(".md") ? passagesOfPage(content) : passagesOfCode(path, content);
  return passages.flatMap(({ line, text, isMessage }) =>
    text
      .replaceAll(/\s+/g, " ")
      .split(/(?<=[.!?:;]) (?=["'`(]?[A-Z])/)
      .map((sentence) => sentence.trim())
      .filter((sentence) => /[a-z]{2}/i.test(sentence))
      .map((sentence) => ({ line, text: sentence, advice: adviceOn(sentence, isMessage) })),
  );
}

function adviceOn(sentence: string, isMessage: boolean): string | undefined {
  const applicable = forms.filter(({ isForComments = false }) => !(isForComments && isMessage));
  return applicable.find(({ pattern }) => pattern.test(sentence))?.advice;
}

/** Paragraphs, items of lists and cells of tables, without headings and blocks of code. */
function passagesOfPage(content: string): Passage[] {
  const passages: Passage[] = [];
  const parts = content.replaceAll(/^```[^]*?^```/gm, (block) => block.replaceAll(/[^\n]/g, ""));
  let open: { line: number; text: string } | undefined;
  const close = (): void => {
    if (open !== undefined) passages.push({ ...open, isMessage: false });
    open = undefined;
  };
  for (const [at, whole] of parts.split("\n").entries()) {
    const line = whole.replaceAll(/`[^`]*`/g, "X").trim();
    const [marker = ""] = /^([-*>]|\d+\.) /.exec(line) ?? [];
    if (marker !== "" || /^(#|\||$)/.test(line)) close();
    if (line.startsWith("|")) {
      const cells = line.split("|").map((cell) => cell.trim());
      // A cell may be a heading, as a message may.
      passages.push(...cells.map((text) => ({ line: at + 1, text, isMessage: true })));
    } else if (open !== undefined) open.text += ` ${line}`;
    else if (!/^(#|$)/.test(line)) open = { line: at + 1, text: line.slice(marker.length) };
  }
  close();
  return passages;
}

/** Comments, and literals with enough words for a message. */
function passagesOfCode(path: string, content: string): Passage[] {
  const source = ts.createSourceFile(path, content, ts.ScriptTarget.Latest);
  const lineAt = (at: number): number => source.getLineAndCharacterOfPosition(at).line + 1;
  const messages: Passage[] = [];
  /** The content without literals, in which only comments look like comments. */
  let bare = "";
  const add = (node: ts.Node, text: string): void => {
    const from = node.getStart(source);
    bare += content.slice(bare.length, from) + " ".repeat(node.getEnd() - from);
    const isMessage = text.trim().split(/\s+/).length >= messageWordsMin;
    if (isMessage) messages.push({ line: lineAt(from), text, isMessage });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isTemplateExpression(node)) {
      const quoted = node.getText(source).slice(1, -1);
      add(node, quoted.replaceAll(/\$\{(?:[^{}]|\{[^{}]*\})*\}/g, "X"));
    } else if (ts.isStringLiteralLike(node) || ts.isJsxText(node)) add(node, node.text);
    else if (ts.isRegularExpressionLiteral(node)) add(node, "");
    else ts.forEachChild(node, visit);
  };
  visit(source);
  bare += content.slice(bare.length);
  const comments = bare.matchAll(/\/\*+([^]*?)\*\/|\/\/(.*(?:\n[ \t]*\/\/.*)*)/g);
  return [
    ...messages,
    ...[...comments].map(({ index, 1: block, 2: lines = "" }) => ({
      line: lineAt(index),
      text: (block ?? lines).replaceAll(/\n[ \t]*(\*|\/\/)/g, "\n"),
      isMessage: false,
    })),
  ];
}

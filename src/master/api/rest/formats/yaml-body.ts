/**
 * Converts a YAML request body to JSON text, in steps. The library first builds a syntax tree, and
 * then checks it and "composes" its values. It cannot pause while it composes, so it receives the
 * tree in parts: some items of one collection, whose nested collections are empty placeholders.
 */
import {
  Composer,
  CST,
  isAlias,
  isCollection,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  type YAMLMap,
  type YAMLSeq,
} from "yaml";

import { faultText } from "../../../../common/base/json-fault.js";
import type { Steps } from "../../../../common/base/steps.js";
import { bodyLevelsCountMax, yamlBodyBytesMax } from "../../limits.js";
import { parseError, type RestError } from "../../../../common/rest/errors.js";
import { scalarToJson } from "./yaml-scalars.js";

type CollectionToken = CST.BlockMap | CST.BlockSequence | CST.FlowCollection;

const itemsPerStepCount = 64;
/**
 * yaml-scalars.ts reads the tags. The library measures a key from the end of the previous value, so
 * that length is wrong after a placeholder.
 */
const ignoredErrors: ReadonlySet<string> = new Set(["TAG_RESOLVE_FAILED", "KEY_OVER_1024_CHARS"]);

/** @throws RestError `parse_exception` */
export function* yamlToJson(text: string): Steps<string> {
  if (Buffer.byteLength(text) > yamlBodyBytesMax) {
    throw parseError(`a YAML body can have at most ${String(yamlBodyBytesMax)} bytes; send JSON`);
  }
  return yield* new YamlBody().toJson(text);
}

class YamlBody {
  readonly #lines = new LineCounter();
  /** The collection that each placeholder stands for. */
  readonly #originals = new Map<CST.Token | undefined, CollectionToken>();

  *toJson(text: string): Steps<string> {
    const tokens = yield* this.#parse(text);
    const second = tokens.filter(({ type }) => type === "document")[1];
    if (second !== undefined) {
      throw this.#fault(second.offset, "there is more than one document; send only one");
    }
    const outline = tokens.map((token) =>
      token.type === "document" && token.value !== undefined
        ? { ...token, value: this.#placeholder(token.value) }
        : token,
    );
    return yield* this.#valueText(this.#compose(outline), 0);
  }

  *#parse(text: string): Steps<CST.Token[]> {
    const parser = new Parser(this.#lines.addNewLine);
    const tokens: CST.Token[] = [];
    this.#lines.addNewLine(0);
    for (const lexeme of new Lexer().lex(text)) {
      for (const token of parser.next(lexeme)) if (affectsValues(token)) tokens.push(token);
      // The stack also holds the document and the current scalar.
      if (parser.stack.length > bodyLevelsCountMax + 2) throw tooDeep();
      yield;
    }
    return [...tokens, ...parser.end()];
  }

  /** Returns the value of the document in `tokens`. All its scalars are strings. */
  #compose(tokens: readonly CST.Token[]): unknown {
    const composer = new Composer({
      schema: "failsafe",
      resolveKnownTags: false,
      stringKeys: true,
      uniqueKeys: false,
      keepSourceTokens: true,
    });
    // The default handler collects all errors, and thousands of them take too long.
    let first: RestError | undefined;
    const onError = (at: ErrorPosition, code: string, text: string, isWarning = false): void => {
      if (isWarning || ignoredErrors.has(code)) return;
      // The library catches an error inside a collection, and reports it again.
      first ??= this.#fault(offsetOf(at), text);
      throw first;
    };
    Object.assign(composer, { onError });
    const stray = tokens.find((token) => token.type === "error");
    if (stray !== undefined) throw this.#fault(stray.offset, `${stray.message}: ${stray.source}`);
    const [document] = composer.compose(tokens, true);
    const [error] = document?.errors ?? [];
    if (error !== undefined) throw this.#fault(error.pos[0], error.message);
    return document?.contents;
  }

  #placeholder(token: CST.Token): CST.Token {
    if (!CST.isCollection(token)) return token;
    const placeholder = { ...token, items: [] };
    this.#originals.set(placeholder, token);
    return placeholder;
  }

  *#valueText(node: unknown, level: number): Steps<string> {
    if (isCollection(node)) return yield* this.#collectionText(node, level + 1);
    if (isAlias(node)) {
      throw this.#fault(startOf(node), "aliases are not supported; repeat the value instead");
    }
    if (!isScalar(node)) return "null";
    const text = scalarToJson(node);
    if (typeof text !== "string") throw this.#fault(startOf(node), text.problem);
    return text;
  }

  *#collectionText(node: YAMLMap | YAMLSeq, level: number): Steps<string> {
    if (level > bodyLevelsCountMax) throw tooDeep();
    const original = this.#originals.get(node.srcToken);
    // The map in `[key: value]` has no token, so it is already complete.
    const items = original === undefined ? node.items : this.#itemsOf(original);
    const keys = new Set<string>();
    const texts: string[] = [];
    for (const item of items) {
      const key = isPair(item) ? `${this.#keyText(item.key, keys)}:` : "";
      texts.push(key + (yield* this.#valueText(isPair(item) ? item.value : item, level)));
      yield;
    }
    return isSeq(node) ? `[${texts.join(",")}]` : `{${texts.join(",")}}`;
  }

  #keyText(node: unknown, keys: Set<string>): string {
    const key = isScalar(node) ? (node.source ?? "") : "";
    if (keys.has(key)) {
      const text = `the key [${key.slice(0, 100)}] appears twice in one object; remove one of them`;
      throw this.#fault(isScalar(node) ? startOf(node) : 0, text);
    }
    keys.add(key);
    return JSON.stringify(key);
  }

  *#itemsOf(token: CollectionToken): Generator<unknown, void> {
    const all: readonly CST.CollectionItem[] = token.items;
    const isFlow = token.type === "flow-collection";
    for (let start = 0; start < all.length; start += itemsPerStepCount) {
      const end = start + itemsPerStepCount;
      // Commas are valid only between items, so a filler replaces the items of the other parts.
      const before = isFlow && start > 0 ? [filler(token, [])] : [];
      const after = isFlow && end < all.length ? [filler(token, [comma])] : [];
      const own = all.slice(start, end).map((item) => this.#withPlaceholders(item));
      const value = { ...token, items: [...before, ...own, ...after] } as CollectionToken;
      const part = this.#compose([{ type: "document", offset: token.offset, start: [], value }]);
      const { items } = part as YAMLMap | YAMLSeq;
      yield* items.slice(before.length, items.length - after.length);
    }
  }

  #withPlaceholders(item: CST.CollectionItem): CST.CollectionItem {
    const { key, value } = item;
    return {
      ...item,
      ...(key && { key: this.#placeholder(key) }),
      ...(value && { value: this.#placeholder(value) }),
    };
  }

  #fault(offset: number, text: string): RestError {
    const { line, col: column } = this.#lines.linePos(offset);
    return parseError(`the request body is not YAML: ${faultText({ line, column, text })}`);
  }
}

/** False for the whitespace, comments and unknown directives around a document. */
function affectsValues(token: CST.Token): boolean {
  if (token.type === "directive") return /^%(?:YAML|TAG)\b/.test(token.source);
  return !["space", "newline", "comment"].includes(token.type);
}

const comma: CST.SourceToken = { type: "comma", offset: 0, indent: 0, source: "," };

function filler({ offset, indent }: CollectionToken, start: CST.SourceToken[]): CST.CollectionItem {
  return { start, key: { type: "scalar", offset, indent, source: "filler" }, sep: [] };
}

type ErrorPosition = number | [start: number, ...ends: number[]] | { readonly offset: number };

function offsetOf(position: ErrorPosition): number {
  if (typeof position === "number") return position;
  return Array.isArray(position) ? position[0] : position.offset;
}

function startOf({ range }: Node): number {
  return range?.[0] ?? 0;
}

function tooDeep(): RestError {
  return parseError(`the request body nests deeper than ${String(bodyLevelsCountMax)} levels`);
}

/**
 * Reads a YAML or JSON configuration file into raw values with line numbers, and expands `${VAR}`,
 * `${VAR-default}` and `${VAR:-default}`. settings.ts validates the values.
 */
import {
  LineCounter,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  parseDocument,
  type Document,
  type Pair,
  type YAMLMap,
} from "yaml";
import { syntaxErrorsCountMax } from "./limits.js";
import type { ConfigWarning } from "./model.js";
import { ownedNamespaces } from "../model/settings-table.js";
import { withoutJsonComments } from "./json-comments.js";
import { nearestKey } from "../base/edit-distance.js";
import {
  type Environment,
  type Problem,
  type RawValue,
  replacementCharacter,
  withoutOddQuotes,
} from "./values.js";

/** Sections and keys that contain a name of the user's choice. */
export interface KeyPatterns {
  readonly section: RegExp;
  readonly key: RegExp;
}

export interface KeyTable {
  readonly known: ReadonlySet<string>;
  readonly patterns?: KeyPatterns;
  /** Keys that are accepted for compatibility but have no effect, with the reason. */
  readonly withoutEffect: ReadonlyMap<string, string>;
}

export interface FileContent {
  readonly values: ReadonlyMap<string, RawValue>;
  readonly problems: readonly Problem[];
  readonly warnings: readonly ConfigWarning[];
}

export function parseFile(
  fileName: string,
  text: string,
  keys: KeyTable,
  env: Environment,
): FileContent {
  return new FileReader(fileName, text, keys, env).read();
}

/** A broken file can have thousands of errors, whose stack traces would take half of the time. */
function parseYaml(text: string, lineCounter: LineCounter): Document.Parsed {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parseDocument(text, { lineCounter, prettyErrors: false });
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

interface KeyLocation {
  readonly key: string;
  readonly offset: number;
}

const commentRemedy =
  "start comments with `#`, because `//` and `/*` work only in a file that is otherwise valid JSON";

class FileReader {
  readonly #fileName: string;
  readonly #text: string;
  readonly #lines = new LineCounter();
  readonly #document: Document.Parsed;
  readonly #keys: KeyTable;
  readonly #sectionKeys: ReadonlySet<string>;
  readonly #env: Environment;
  readonly #values = new Map<string, RawValue>();
  readonly #problems: Problem[] = [];
  readonly #warnings: ConfigWarning[] = [];

  constructor(fileName: string, text: string, keys: KeyTable, env: Environment) {
    this.#fileName = fileName;
    this.#text = withoutJsonComments(text);
    this.#document = parseYaml(this.#text, this.#lines);
    this.#keys = keys;
    this.#env = env;
    const all = [...keys.known, ...keys.withoutEffect.keys()];
    this.#sectionKeys = new Set(all.filter((key) => key.includes(".")).map((key) => parentOf(key)));
  }

  read(): FileContent {
    for (const error of this.#document.errors.slice(0, syntaxErrorsCountMax)) {
      const message = error.message.replace(/\s+/g, " ");
      this.#problem(error.pos[0], `not valid YAML: ${message}${this.#syntaxHint(error.pos[0])}`);
    }
    if (this.#problems.length === 0) this.#readMap(this.#document.contents, "");
    return { values: this.#values, problems: this.#problems, warnings: this.#warnings };
  }

  #readMap(given: unknown, prefix: string): void {
    const node = this.#resolved(given);
    if (node === null || (isScalar(node) && node.value === null)) return;
    if (!isMap(node)) {
      const subject = prefix === "" ? "the file" : prefix.slice(0, -1);
      const hint = this.#syntaxHint(offsetOf(node));
      this.#problem(offsetOf(node), `${subject} must contain keys with values${hint}`);
      return;
    }
    for (const pair of this.#pairsOf(node, new Set())) this.#readPair(pair, prefix);
  }

  #syntaxHint(offset: number): string {
    const start = this.#text.lastIndexOf("\n", offset - 1) + 1;
    if (/^(?:.*[\s,{])?\/[/*]/.test(this.#text.slice(start))) return `; ${commentRemedy}`;
    const looksLikePair = /^\s*[\w.-]+\s*(=|:(?=\S))/.test(this.#text.slice(start));
    return looksLikePair ? "; write `key: value`, with a colon and a space" : "";
  }

  /**
   * Returns the pairs of a map, including those that `<<` merges. As in yaml.v3 for Go, a key in
   * the map itself overrides a merged key, and an earlier merged map overrides a later one. Nested
   * maps are not merged key by key.
   */
  #pairsOf(map: YAMLMap, seen: Set<unknown>): Pair[] {
    seen.add(map);
    const pairs = map.items.filter((pair) => !isMerge(pair));
    const keys = new Set(pairs.map((pair) => keyOf(pair).toLowerCase()));
    for (const { key, value } of map.items.filter((pair) => isMerge(pair))) {
      const merged = this.#resolved(value);
      const sources = isSeq(merged) ? merged.items : [merged];
      for (const source of sources.map((one) => this.#resolved(one))) {
        // Merges each map only once, which also prevents an endless loop if a map merges itself.
        if (seen.has(source)) continue;
        if (!isMap(source)) {
          this.#problem(offsetOf(key), "<< merges a map or a list of maps, such as <<: *defaults");
          continue;
        }
        const others = this.#pairsOf(source, seen).filter(
          (pair) => !keys.has(keyOf(pair).toLowerCase()),
        );
        pairs.push(...others);
        for (const pair of others) keys.add(keyOf(pair).toLowerCase());
      }
    }
    return pairs;
  }

  #readPair(pair: Pair, prefix: string): void {
    const offset = offsetOf(pair.key);
    const written = `${prefix}${keyOf(pair)}`;
    const key = written.toLowerCase();
    const reason = this.#keys.withoutEffect.get(key);
    if (this.#startsWithComment(pair)) {
      this.#problem(offset, `this comment hides the next key; ${commentRemedy}`);
    } else if (this.#keys.known.has(key) || this.#keys.patterns?.key.test(key)) {
      const earlier = this.#values.get(key);
      if (earlier !== undefined) {
        const text = `${written} is given twice, also at ${earlier.origin}`;
        this.#problems.push({ origin: this.#origin(offset), text, key });
      }
      const raw = this.#raw(pair.value, { key, offset });
      if (raw !== undefined) this.#values.set(key, raw);
    } else if (reason !== undefined) {
      this.#warn("config-key-without-effect", offset, `${written} has no effect: ${reason}`);
    } else if (this.#sectionKeys.has(key) || this.#keys.patterns?.section.test(key)) {
      this.#readMap(pair.value, `${key}.`);
    } else if (!hasAnchor(pair.value)) {
      // An unknown key with a YAML anchor gets no warning, because it defines a value for reuse.
      const text = `${written} is not a known key and is ignored${this.#suggestion(key)}`;
      this.#warn("config-key-unknown", offset, text);
    }
  }

  /**
   * True if YAML has read a comment and the key after it as one key. A line such as `// key: value`
   * hides no other key, so it is only an unknown key.
   */
  #startsWithComment({ key }: Pair): boolean {
    const [start = 0, end = 0] = (isScalar(key) ? key.range : undefined) ?? [];
    return /^\/(?:[/*].*[\r\n]|\*.*\*\/)/.test(this.#text.slice(start, end));
  }

  #suggestion(key: string): string {
    if (ownedNamespaces.some((namespace) => `${key}.`.startsWith(namespace))) {
      return "; this is a cluster setting: set it with `quidditch-admin`";
    }
    const nearest = nearestKey(key, this.#keys.known);
    return nearest === undefined ? "" : `; did you mean ${nearest}?`;
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? node.resolve(this.#document) : node;
  }

  /** Undefined if the value is missing (`key:`) or unreadable. */
  #raw(given: unknown, parent: KeyLocation): RawValue | undefined {
    const node = this.#resolved(given);
    const origin = this.#origin(offsetOf(node, parent.offset));
    if (isMap(node)) return { kind: "map", origin };
    if (isSeq(node)) {
      // Does not read the items of a nested list, because no setting has nested lists and a YAML
      // list can contain itself.
      const items = node.items.map((item) =>
        isSeq(this.#resolved(item))
          ? ({ kind: "list", items: [], origin } as const)
          : this.#raw(item, parent),
      );
      return { kind: "list", items: items.filter((item) => item !== undefined), origin };
    }
    if (!isScalar(node) || node.value === null) return undefined;
    // Keeps the original text: 007 can be a name, and long numbers would lose digits.
    const text = typeof node.value === "string" ? node.value : (node.source ?? "");
    if (text.includes(replacementCharacter)) {
      const problem = "this value is not UTF-8 text: save the file as UTF-8";
      this.#problems.push({ origin, text: problem, key: parent.key });
      return undefined;
    }
    const errors: string[] = [];
    const value = this.#expand(node.type === "PLAIN" ? withoutOddQuotes(text) : text, errors);
    this.#problems.push(...errors.map((problem) => ({ origin, text: problem, key: parent.key })));
    return errors.length > 0 ? undefined : { kind: "scalar", value, origin };
  }

  #expand(text: string, errors: string[]): string {
    const expanded = text.replace(
      /\$\{([A-Za-z_]\w*)(:?-)?([^}]*)\}/g,
      (whole, variable: string, operator: string | undefined, fallback: string) => {
        const value = this.#env[variable];
        if (operator === undefined) {
          if (value !== undefined && fallback === "") return value;
          const missing = `${whole}: ${variable} is not set, and there is no default (\${${variable}:-default})`;
          errors.push(fallback === "" ? missing : badExpansion(whole));
          return "";
        }
        const useFallback = value === undefined || (operator === ":-" && value === "");
        return useFallback ? fallback : value;
      },
    );
    if (/\$\{(?![A-Za-z_]\w*(:?-)?[^}]*\})/.test(text)) errors.push(badExpansion(text));
    return expanded;
  }

  #origin(offset: number): string {
    return `${this.#fileName}:${this.#lines.linePos(offset).line}`;
  }

  #problem(offset: number, text: string): void {
    this.#problems.push({ origin: this.#origin(offset), text });
  }

  #warn(event: ConfigWarning["event"], offset: number, text: string): void {
    this.#warnings.push({ event, origin: this.#origin(offset), text });
  }
}

/** In quotes, `<<` is a normal key. */
function isMerge({ key }: Pair): boolean {
  return isScalar(key) && key.type === "PLAIN" && key.value === "<<";
}

function keyOf({ key }: Pair): string {
  return isScalar(key) ? withoutOddQuotes(String(key.value)) : "?";
}

function hasAnchor(node: unknown): boolean {
  return (isMap(node) || isSeq(node) || isScalar(node)) && node.anchor !== undefined;
}

function badExpansion(text: string): string {
  return `${text} is not \${NAME} or \${NAME:-default}`;
}

function parentOf(key: string): string {
  return key.slice(0, key.lastIndexOf("."));
}

function offsetOf(node: unknown, fallback = 0): number {
  const range = typeof node === "object" && node !== null && "range" in node ? node.range : null;
  const start: unknown = Array.isArray(range) ? range[0] : undefined;
  return typeof start === "number" ? start : fallback;
}

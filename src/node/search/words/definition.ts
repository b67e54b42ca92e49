/** Reads the options of an analyzer or of one of its parts, and rejects those that are not read. */

/** The message is a noun phrase. It never leaves `Analyzers`. */
export class UnsupportedError extends Error {
  override readonly name = "UnsupportedError";
}

export class Definition {
  readonly #label: string;
  readonly #unread: Map<string, string>;

  /** @param label A noun phrase, such as "the filter [x] of the analyzer [y]". */
  constructor(label: string, options: Iterable<readonly [string, string]>) {
    this.#label = label;
    this.#unread = new Map(options);
  }

  /** Returns a noun phrase for a part of this definition. */
  labelOf(part: string): string {
    return `${part} of ${this.#label}`;
  }

  unsupported(part?: string): UnsupportedError {
    return new UnsupportedError(part === undefined ? this.#label : this.labelOf(part));
  }

  unsupportedValue(name: string, value: string | number): UnsupportedError {
    if (name === "type" && this.#label.startsWith(`[${value}]`, this.#label.indexOf("["))) {
      return this.unsupported();
    }
    return this.unsupported(`the option [${name}: ${value}]`);
  }

  /** Each option can be read once. */
  text(name: string): string | undefined {
    const value = this.#unread.get(name);
    this.#unread.delete(name);
    return value;
  }

  /** The first choice is the default. */
  choice(name: string, ...choices: readonly [string, ...string[]]): string {
    const value = this.text(name) ?? choices[0];
    if (!choices.includes(value)) throw this.unsupportedValue(name, value);
    return value;
  }

  flag(name: string, fallback = false): boolean {
    return this.choice(name, String(fallback), String(!fallback)) === "true";
  }

  integer(name: string, fallback: number, min: number, max: number = 2 ** 31 - 1): number {
    const text = this.text(name) ?? String(fallback);
    const value = /^\d+$/.test(text) ? Number(text) : NaN;
    if (value >= min && value <= max) return value;
    throw this.unsupportedValue(name, text);
  }

  /**
   * The masters store a list with a comma after each item, or as JSON if an item is empty or has a
   * comma. As in OpenSearch, any other text is split at commas.
   */
  list(name: string): readonly string[] | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const items = text.split(",").map((item) => (text.endsWith(",") ? item : item.trim()));
    return jsonListOf(text) ?? items.filter((item) => item !== "");
  }

  /** If the list is missing, the error names its unsupported substitute, such as `NAME_path`. */
  requiredList(name: string): readonly string[] {
    const list = this.list(name);
    if (list !== undefined) return list;
    const other = [...this.#unread.keys()].find((key) => key.startsWith(`${name}_p`));
    throw this.unsupported(
      other === undefined ? `the missing option [${name}]` : `the option [${other}]`,
    );
  }

  requireAllRead(): void {
    const [name] = [...this.#unread.keys()].sort();
    if (name !== undefined) throw this.unsupported(`the option [${name}]`);
  }
}

/** Returns the part of an `id` for a set of words. */
export function listId(words: ReadonlySet<string>): string {
  return JSON.stringify([...words].sort());
}

const escapes: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };

/** Decodes escapes such as `\n` and `\u0020`. Returns undefined if one is incomplete. */
export function unescaped(text: string): string | undefined {
  const escape = /\\(u[\da-fA-F]{4}|[^u])/g;
  if (text.replace(escape, "").includes("\\")) return undefined;
  return text.replace(escape, (_, code: string) =>
    code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (escapes[code] ?? code),
  );
}

function jsonListOf(text: string): readonly string[] | undefined {
  if (!text.startsWith("[")) return undefined;
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) && value.every((item) => typeof item === "string")
      ? value
      : undefined;
  } catch {
    return undefined;
  }
}

/** Formats durations, words and paragraphs for messages. */

/** Formats a rounded duration: `40 s`, `18 min`, `5 h`, `21 days`. */
export function durationText(durationMs: number): string {
  const seconds = Math.max(0, Math.round(durationMs / 1_000));
  if (seconds < 90) return `${String(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 90) return `${String(minutes)} min`;
  const hours = Math.round(minutes / 60);
  return hours < 48 ? `${String(hours)} h` : `${String(Math.round(hours / 24))} days`;
}

/** Formats a duration in the largest unit that gives a whole number, such as `90s` or `2m`. */
export function timeValueText(ms: number): string {
  const units = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 };
  const [unit, size] = Object.entries(units).find(([, one]) => ms % one === 0) ?? ["ms", 1];
  return `${String(ms / size)}${unit}`;
}

const byteUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"] as const;

interface BytesFormat {
  /** Formats the number before the unit. By default, each unit above `B` has one decimal place. */
  readonly amountText?: (amount: number) => string;
  readonly largestUnit?: (typeof byteUnits)[number];
}

/** Formats a size in the largest unit that it reaches, such as `1.5 KiB`. */
export function bytesText(
  bytes: number,
  { amountText, largestUnit = "PiB" }: BytesFormat = {},
): string {
  let amount = bytes;
  let unit = 0;
  while (amount >= 1024 && byteUnits[unit] !== largestUnit) {
    amount /= 1024;
    unit += 1;
  }
  const text = amountText?.(amount) ?? (unit === 0 ? String(amount) : amount.toFixed(1));
  return `${text} ${byteUnits[unit] ?? ""}`;
}

/** Wraps words into lines of at most `lengthMax` characters. A longer word gets a separate line. */
export function wrapped(words: readonly string[], lengthMax: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    const longer = `${last ?? ""} ${word}`;
    if (last === undefined || longer.length > lengthMax) lines.push(word);
    else lines[lines.length - 1] = longer;
  }
  return lines;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Returns the JSON escape of one UTF-16 code unit. */
export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Quotes `text` if a shell would not read it as one literal word. */
export function shellWord(text: string): string {
  return /^[\p{L}\p{N}_.,:=%/@+-]+$/u.test(text)
    ? text
    : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Template tag for a command that an operator may paste into a shell. Empty values stay empty. */
export function commandLine(
  parts: TemplateStringsArray,
  ...values: readonly (string | number)[]
): string {
  const words = values.map((value) => (value === "" ? "" : shellWord(String(value))));
  return parts.map((part, at) => `${part}${words[at] ?? ""}`).join("");
}

/** Appends a name and flags to a command. Node IDs and UUIDs can begin with a hyphen, like a flag. */
export function commandFor(command: string, name: string, flags = ""): string {
  const word = shellWord(name);
  const rest = name.startsWith("-") ? [flags, "--", word] : [word, flags];
  return [command, ...rest.filter((part) => part !== "")].join(" ");
}

/** Encloses a command in single quotes, or in backticks if one of its words is quoted. */
export function citedCommand(command: string): string {
  return command.includes("'") ? `\`${command}\`` : `'${command}'`;
}

/** Cuts `text` to `lengthMax` characters, of which the last one is an ellipsis. */
export function shortened(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  // Half of a surrogate pair would change when the text is encoded.
  const start = text.slice(0, lengthMax - 1).replace(/[\uD800-\uDBFF]$/, "");
  // In V8, a slice and a concatenation refer to the whole text, whereas `join` copies.
  return [start, "…"].join("");
}

/**
 * Formats a whole number as `1,200`. `toLocaleString` is slow for thousands of numbers, and would
 * load 5 MiB of locale data into the leader.
 */
export function withThousands(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ",");
}

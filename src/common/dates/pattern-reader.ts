/** Builds the reader for a Java date pattern. Names are English, and weeks follow ISO 8601. */
import { type DateField, field } from "./date-fields.js";
import type { PatternPart } from "./date-patterns.js";
import { fieldOf, months, weekdays } from "./date-printing.js";
import {
  anyZone,
  digits,
  fixedZone,
  fraction,
  named,
  offset,
  optional,
  type Reader,
  sequenceOf,
} from "./date-readers.js";

type FieldPart = Extract<PatternPart, { kind: "field" }>;

/** Limits the recursion of readers. */
const optionalLevelsMax = 100;
const digitsMax = 19;

const numericFields: Readonly<Record<string, DateField>> = {
  u: field.year,
  y: field.yearOfEra,
  Y: field.weekYear,
  q: field.quarter,
  M: field.month,
  w: field.week,
  d: field.day,
  D: field.dayOfYear,
  e: field.weekday,
  H: field.hour,
  k: field.clockHour,
  K: field.hourOfHalfDay,
  h: field.clockHourOfHalfDay,
  m: field.minute,
  s: field.second,
  n: field.nanos,
  S: field.nanos,
};

/** The text after the hours of an offset, for one to five pattern letters. */
const offsetTails = ["(?:##)?", "##", ":##", "##(?:##)?", ":##(?::##)?"];

/**
 * Returns undefined if the pattern has an unsupported letter.
 *
 * @param offsetReader Replaces the readers for the letters `X`, `x` and `Z`.
 */
export function patternReader(
  parts: readonly PatternPart[],
  offsetReader?: Reader,
): Reader | undefined {
  const reserved = reservedDigits(parts);
  const outer: (Reader | string)[][] = [];
  let section: (Reader | string)[] = [];
  const endSection = (): void => {
    const reader = optional(sequenceOf(section));
    section = outer.pop() ?? [];
    section.push(reader);
  };
  for (const [at, part] of parts.entries()) {
    if (part.kind === "literal") section.push(part.text);
    else if (part.kind === "field") {
      if (part.letter === "p") continue;
      const reader = "XxZ".includes(part.letter)
        ? (offsetReader ?? offsetOf(part))
        : fieldReader(part, reserved[at] ?? 0);
      if (reader === undefined) return undefined;
      section.push(padded(reader, parts[at - 1]));
    } else if (part.kind === "optionalEnd") endSection();
    else {
      if (outer.push(section) > optionalLevelsMax) return undefined;
      section = [];
    }
  }
  // An optional section without a closing bracket lasts until the end of the pattern.
  while (outer.length > 0) endSection();
  return sequenceOf(section);
}

/** Returns the maximum number of digits, or undefined if the part is not a number. */
function widthOf({ letter, count }: FieldPart): number | undefined {
  const name = fieldOf(letter);
  if (!(name in numericFields) || (count > 2 && "Mqe".includes(name))) return undefined;
  if ("Se".includes(name)) return count;
  if (name === "w") return 2;
  if (count === 1 || name === "n") return digitsMax;
  if (name === "D") return 3;
  return count === 2 ? 2 : digitsMax;
}

/** For each part, the width of the fixed-width numbers that follow it directly. */
function reservedDigits(parts: readonly PatternPart[]): readonly number[] {
  let following = 0;
  const counts = parts.toReversed().map((part) => {
    const reserved = following;
    following = part.kind === "field" && widthOf(part) === part.count ? following + part.count : 0;
    return reserved;
  });
  return counts.toReversed();
}

function fieldReader(part: FieldPart, reserved: number): Reader | undefined {
  const { letter, count } = part;
  const [target, width] = [numericFields[fieldOf(letter)], widthOf(part)];
  if (target === undefined || width === undefined) return nameReader(part);
  if (letter === "S") return fraction(count);
  if (!"uyY".includes(letter))
    return digits(target, count, width, width > count ? { reserved } : {});
  if (count === 2) return digits(target, 2, 2, { base: 2_000 });
  return digits(target, count, width, { reserved, sign: count < 4 ? "minus" : "wide" });
}

function nameReader({ letter, count }: FieldPart): Reader | undefined {
  // Five letters mean initials, which are ambiguous.
  if (count > 4) return undefined;
  const form = (name: string): string => (count === 4 ? name : name.slice(0, 3));
  if ("ML".includes(letter)) return named(field.month, months.map(form));
  if ("Eec".includes(letter)) return named(field.weekday, weekdays.map(form));
  if (letter === "a") return named(field.halfDay, ["AM", "PM"]);
  if (letter === "G" && count < 4) return named(field.era, ["BC", "AD"]);
  if (letter === "O" && count === 4) return gmtOffset;
  if (letter === "V") return anyZone;
  return letter === "z" && count < 4 ? fixedZone : undefined;
}

const gmtOffset = offset(/GMT([-+]\d\d:\d\d(?::\d\d)?)?/y);

function offsetOf({ letter, count }: FieldPart): Reader {
  if (letter === "Z" && count === 4) return gmtOffset;
  const form = letter === "Z" && count < 4 ? 2 : count;
  const zero = letter === "X" || (letter === "Z" && count === 5) ? "Z|" : "";
  const source = `${zero}([-+]##${offsetTails[form - 1] ?? ""})`;
  return offset(new RegExp(source.replaceAll("#", "\\d"), "y"));
}

/** After `pp`, a field has two characters, including leading spaces. */
function padded(reader: Reader, before: PatternPart | undefined): Reader {
  if (before?.kind !== "field" || before.letter !== "p") return reader;
  return (text, at, fields) => {
    const end = at + before.count;
    let start = at;
    while (start < end && text[start] === " ") start += 1;
    return reader(text.slice(0, end), start, fields) === end ? end : -1;
  };
}

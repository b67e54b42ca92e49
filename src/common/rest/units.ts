/** The units of sizes and durations in requests and responses. */

type Units = readonly (readonly [name: string, size: number])[];

export const sizeUnits: Units = [
  ["pb", 2 ** 50],
  ["tb", 2 ** 40],
  ["gb", 2 ** 30],
  ["mb", 2 ** 20],
  ["kb", 2 ** 10],
];

/** Each unit with its length in milliseconds, largest first. */
const durationUnits: Units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
  ["ms", 1],
  ["micros", 1e-3],
];

/** Units that a request can name. */
export const timeUnits: Units = [...durationUnits, ["nanos", 1e-6]];

export function sizeText(bytes: number): string {
  return inUnits(bytes, sizeUnits) ?? `${String(bytes)}b`;
}

export function durationText(ms: number): string {
  return inUnits(ms, durationUnits) ?? "0s";
}

function inUnits(value: number, units: Units): string | undefined {
  const [name, size] = units.find((unit) => value >= unit[1]) ?? [];
  if (name === undefined || size === undefined) return undefined;
  return `${String(Math.floor((value / size) * 10) / 10)}${name}`;
}

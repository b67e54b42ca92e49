/** Prints numbers as Java does. */
import { ExactNumber } from "../../../../common/base/exact-number.js";
import { invalidValue } from "../../request-error.js";

/** Gives `5.0` and `1.0E7`. Clients look up buckets and percentiles by these texts. */
export function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  const isPlain = value === 0 || (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7);
  const [digits = "", exponent] = (isPlain ? String(value) : value.toExponential()).split("e");
  const start = digits.includes(".") ? digits : `${digits}.0`;
  return isPlain ? start : `${start}E${Number(exponent)}`;
}

/** A large double gets an exponent, so that no client reads it as an exact integer. */
export function doubleJson(value: number): number | string | ExactNumber {
  if (Math.abs(value) < 2 ** 53) return value;
  return Number.isFinite(value) ? new ExactNumber(doubleText(value)) : String(value);
}

const decimalPattern =
  /^([^#0,.;'‰¤]*)(#,#(?=[#0]{2}(?![#0])))?#*(0*)(?:\.(0*)(#*))?([^#0,.;'‰¤]*)$/;
const digitsCountMax = 20;

/** Supports the usual patterns of `DecimalFormat`. @throws RequestError */
export function decimalPrinterOf(pattern: string): (value: number | bigint) => string {
  const parts = decimalPattern.exec(pattern.replace(/#+,/, "#,"));
  const [, prefix = "", groups, whole = "", required = "", optional = "", suffix = ""] =
    parts ?? [];
  if (parts === null || (whole + required + optional).length > digitsCountMax) {
    throw invalidValue(`the number format [${pattern}] is not supported; use one like [#,##0.00]`);
  }
  return (given) => {
    const value = pattern.includes("%") ? 100 * Number(given) : given;
    if (!Number.isFinite(Number(value))) return String(value);
    const digits = fixedText(value < 0 ? -value : value, required.length + optional.length);
    const [before = "", after = ""] = digits.split(".");
    const fraction = after.replace(/0+$/, "").padEnd(required.length, "0");
    const omitsZero = before === "0" && whole === "" && required !== "";
    const integer = omitsZero ? "" : before.padStart(whole.length, "0");
    const grouped = groups === undefined ? integer : integer.replace(/\B(?=(\d{3})+$)/g, ",");
    return `${value < 0 ? "-" : ""}${prefix}${grouped}${fraction && "."}${fraction}${suffix}`;
  };
}

/** Like `toFixed`, but an exact half goes to the even digit. */
function fixedText(value: number | bigint, placesCount: number): string {
  if (typeof value === "bigint" || Number.isInteger(value)) return String(BigInt(value));
  const isHalf = (value * 2 ** (placesCount + 1)) % 2 === 1;
  const lower = value.toFixed(placesCount + 1).slice(0, -1);
  return isHalf && /[02468]\.?$/.test(lower) ? lower : value.toFixed(placesCount);
}

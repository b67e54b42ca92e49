/** A date, a format or date math that a request cannot use. */

export class DateError extends Error {
  override readonly name = "DateError";
}

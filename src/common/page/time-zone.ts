/** Names the time zone of the browser. */

/** The offset of the browser's time zone, such as `UTC+05:30`. */
export function timeZoneText(atMs: number = Date.now()): string {
  const eastMinutes = -new Date(atMs).getTimezoneOffset();
  const offset = new Date(Math.abs(eastMinutes) * 60_000).toISOString().slice(11, 16);
  return eastMinutes === 0 ? "UTC" : `UTC${eastMinutes > 0 ? "+" : "−"}${offset}`;
}

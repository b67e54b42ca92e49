/** Reads `point_in_time`, and checks it against the log that a repository has. */
import { invalidField } from "../../../../common/base/errors.js";
import { shortened } from "../../../../common/base/text.js";
import type { Coverage } from "../../../leader/controller.js";
import { dateFormatOf, defaultDateFormat } from "../../../../common/dates/date-format.js";
import { clockSkewMs, nameBytesMax } from "./limits.js";

/** A time in ms since 1970, or the end of the uploaded log. */
export type Moment = number | "latest";

const field = "point_in_time";

export function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** Returns undefined for an empty text. @throws MasterError */
export function momentOf(given: string, nowMs: number): Moment | undefined {
  if (given === "") return undefined;
  if (given === "latest") return given;
  const text = shortened(given, nameBytesMax);
  const ms = dateFormatOf(defaultDateFormat)?.parse(text)?.ms;
  if (ms === undefined || ms < 0) {
    const advice = "use [latest], or a time such as [2030-01-31T14:05:00Z]";
    throw invalidField(field, `[${field}] does not take [${text}]; ${advice}`);
  }
  if (ms <= nowMs) return ms;
  const advice = `use [latest], or a time up to ${timeText(nowMs)}`;
  throw invalidField(field, `[${field}] [${text}] is in the future; ${advice}`);
}

/**
 * Returns a warning if the log may end before the moment.
 *
 * @param requestedAtMs Time before the primaries were ordered to upload.
 * @throws MasterError if the log is known to end before a given time.
 */
export function coverageWarnings(
  index: string,
  { untilMs, possibleUntilMs }: Coverage,
  moment: Moment,
  requestedAtMs: number,
): string[] {
  if (untilMs >= (moment === "latest" ? requestedAtMs - clockSkewMs : moment)) return [];
  const until = timeText(untilMs);
  if (possibleUntilMs >= (moment === "latest" ? Infinity : moment)) {
    if (untilMs === 0)
      return [`[${index}] can lack writes if a clock was wrong; check its newest documents`];
    const doubt = "later ones can be missing if they were not uploaded, or if a clock was wrong";
    return [`[${index}] gets all writes until ${until}; ${doubt}`];
  }
  const text = `the log of [${index}] after this snapshot is complete only until ${until}`;
  if (moment === "latest") return [text];
  throw invalidField(field, `${text}; use an earlier time, [latest], or a later snapshot`);
}

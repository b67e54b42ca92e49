/**
 * Finds problems in a member's own log. A member that distrusts its data stops, copies everything
 * again and ends up like the others, so only its log shows the problem. Pure.
 */
import { suspectedDamageEvents } from "../../support/suspected-damage-events.js";

/** Errors that the faults are expected to cause: a full disk, and a replaced member. */
const expectedErrors: ReadonlySet<string> = new Set([
  ...["disk-low", "snapshot-no-room", "writes-refused"],
  "removed",
]);
/** The first fields of a log line. The rest is free text. */
const lineStart = /"level":"(\w+)".*?"event":"([\w-]+)"/;

/** The lines that no fault explains. */
export function logFindings(log: string): readonly string[] {
  return log.split("\n").filter((line) => {
    const [, level, event = ""] = lineStart.exec(line) ?? [];
    return suspectedDamageEvents.has(event) || (level === "error" && !expectedErrors.has(event));
  });
}

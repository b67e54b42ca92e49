/**
 * Parses lists of metrics in paths such as `/_stats/docs,store`. A metric is a response section.
 */
import { MasterError } from "../../../../common/base/errors.js";

export function namesIn(list: string): readonly string[] {
  return list
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}

/** Returns the selected metrics, or undefined for all. @throws MasterError `invalid_argument` */
export function namedMetrics(list: string): readonly string[] | undefined {
  const names = namesIn(list);
  if (names.every((name) => name === "_all")) return undefined;
  if (!names.includes("_all")) return names;
  const text = `request contains _all and individual metrics [${list}]; use one or the other`;
  throw new MasterError("invalid_argument", text);
}

/**
 * Returns the selected metrics in the order of `known`.
 *
 * @throws MasterError `invalid_argument`
 */
export function selectMetrics(
  list: string,
  known: readonly string[],
  kind: "metric" | "index metric" = "metric",
): readonly string[] {
  const names = namedMetrics(list);
  if (names === undefined) return known;
  const unknown = names.filter((name) => !known.includes(name)).sort();
  if (unknown.length === 0) return known.filter((name) => names.includes(name));
  const text =
    `request contains unrecognized ${kind}: [${unknown.join(", ")}]; ` +
    `use some of [${known.join(", ")}]`;
  throw new MasterError("invalid_argument", text);
}

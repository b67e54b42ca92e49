/** The options that scrolls and points in time share. */
import { illegalArgument } from "../../../common/rest/errors.js";
import { durationMsOf } from "../../../common/rest/parameters.js";
import { preview } from "../../search/request-error.js";
import { keepAliveMsMax, keepAliveMsMin } from "../limits.js";
import type { RouteDeps } from "./route.js";

const settingsOfOptions = {
  scroll: "search.max_keep_alive",
  keep_alive: "point_in_time.max_keep_alive",
} as const;

/** @throws RestError or MasterError */
export function keepAliveMsOf(
  name: keyof typeof settingsOfOptions,
  given: unknown,
  { view }: Pick<RouteDeps, "view">,
): number | undefined {
  if (given === undefined) return undefined;
  const [text, setting] = [preview(given), settingsOfOptions[name]];
  const keepAliveMs = durationMsOf({ [name]: text }, name) ?? 0;
  const max = Math.min(durationMsOf(view.settings, setting) ?? Infinity, keepAliveMsMax);
  if (keepAliveMs <= max) return Math.max(keepAliveMs, keepAliveMsMin);
  throw illegalArgument(
    `Keep alive for request (${text}) is too large; set [${name}] to at most ${max / 1000}s`,
  );
}

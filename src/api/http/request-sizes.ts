/**
 * Rejects parts of a request body that certainly exceed a limit of the cluster state. These checks
 * are fast for any body, and run before the others. Stored templates are not checked here, because
 * earlier releases accepted larger ones.
 */
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { counted } from "../../base/counted.js";
import { MasterError } from "../../base/errors.js";
import { isLongerThan, keysOf } from "../../base/large-json.js";
import type { Steps } from "../../base/steps.js";
import { limits } from "../../state/limits.js";
import { requireSettingsSize } from "../../state/requested-settings.js";

/** Checks the settings and aliases of an index or a template. @throws MasterError */
export function* requireSmallIndexParts({ settings, aliases }: JsonObject): Steps<void> {
  yield* requireSmallSettings(settings);
  if (!isJsonObject(aliases)) return;
  const names = keysOf(aliases);
  const limit = limits.aliasesPerIndexCountMax;
  if (names.length > limit) {
    const text = `aliases has ${counted(names.length, "key")}; use at most ${String(limit)}`;
    throw new MasterError("invalid_argument", text, { argument: "aliases", limit });
  }
  for (const name of names) {
    requireSmallFilter(aliases[name]);
    yield;
  }
}

/** `settings` may be nested. @throws MasterError */
export function* requireSmallSettings(settings: unknown): Steps<void> {
  const names: string[] = [];
  const pending = isJsonObject(settings) ? [{ prefix: "", members: settings }] : [];
  for (const { prefix, members } of pending) {
    for (const key of keysOf(members)) {
      const value = members[key];
      if (isJsonObject(value)) pending.push({ prefix: `${prefix}${key}.`, members: value });
      else names.push(prefix + key);
      yield;
    }
  }
  requireSettingsSize(names);
}

/** `options` are those of an alias. @throws MasterError */
export function requireSmallFilter(options: unknown): void {
  const limit = limits.aliasFilterLengthMax;
  if (!isJsonObject(options) || !isJsonObject(options["filter"])) return;
  if (!isLongerThan(options["filter"], limit)) return;
  const text = `an alias filter has more than ${String(limit)} characters; use at most ${String(limit)}`;
  throw new MasterError("invalid_argument", text, { argument: "alias filter", limit });
}

/**
 * Rejects parts of a request body that certainly exceed a limit of the cluster state. These checks
 * are fast for any body, and run before the others. Stored templates are not checked here, because
 * earlier releases accepted larger ones.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { counted } from "../../../../common/base/counted.js";
import { MasterError } from "../../../../common/base/errors.js";
import { isLongerThan, keysOf } from "../../../../common/base/large-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import { limits } from "../../../../common/model/limits.js";
import { requireSettingsSize } from "../../../state/settings/requested-settings.js";
import { settingGroupsCountMax, templateListCountMax } from "../../limits.js";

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

/** @throws MasterError */
export function requireShortTemplateLists(body: unknown): void {
  for (const key of ["index_patterns", "template", "composed_of"]) {
    const list = isJsonObject(body) ? body[key] : undefined;
    if (!Array.isArray(list) || list.length <= templateListCountMax) continue;
    const text = `[${key}] has ${counted(list.length, "item")}; use at most ${String(templateListCountMax)}`;
    throw new MasterError("invalid_argument", text, { argument: key, limit: templateListCountMax });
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
      if (pending.length > settingGroupsCountMax) throw tooManyGroups();
      yield;
    }
  }
  requireSettingsSize(names);
}

function tooManyGroups(): MasterError {
  const max = String(settingGroupsCountMax);
  const text = `the settings contain more than ${max} objects; leave out the empty ones`;
  return new MasterError("invalid_argument", text, { limit: settingGroupsCountMax });
}

/** `options` are those of an alias. @throws MasterError */
export function requireSmallFilter(options: unknown): void {
  const limit = limits.aliasFilterLengthMax;
  if (!isJsonObject(options) || !isJsonObject(options["filter"])) return;
  if (!isLongerThan(options["filter"], limit)) return;
  const text = `an alias filter has more than ${String(limit)} characters; use at most ${String(limit)}`;
  throw new MasterError("invalid_argument", text, { argument: "alias filter", limit });
}

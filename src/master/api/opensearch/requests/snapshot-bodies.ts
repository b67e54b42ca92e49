/** Converts the bodies of `/_snapshot` to gRPC requests, whose handlers validate the values. */
import { isJsonNumber } from "../../../../common/base/exact-number.js";
import { isLongerThan, keysOf } from "../../../../common/base/large-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { SnapshotContent__Output as SnapshotContent } from "../../../../common/generated/quidditch/master/SnapshotContent.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import { illegalArgument, invalidRequest } from "../../../../common/rest/errors.js";
import { indexSettingsOf, withEmptyForNull } from "../../../../common/model/setting-values.js";
import { snapshotMetadataLengthMax } from "../../limits.js";
import { all, described, flag, listOf, object, open, text } from "../../rest/schema.js";
import type { Schema } from "../../rest/schema.js";
import { BodySection, definedFields } from "./body-section.js";
import { requireSmallSettings } from "./request-sizes.js";
import { newSettings } from "./setting-checks.js";

const names: Schema = { anyOf: [text, listOf(text)] };
const commonFields = {
  "indices?": names,
  ...all(flag, "ignore_unavailable? include_global_state? partial?"),
};
/** The high-level client for Java always sends these. */
const patternFields = {
  "expand_wildcards?": names,
  ...all(flag, "allow_no_indices? ignore_throttled?"),
};
const repeatedName = described(text, "The name in the path takes precedence");

export const contentFields: Readonly<Record<string, Schema>> = {
  ...commonFields,
  "metadata?": open,
};

export const repositorySchema: Schema = object({
  type: described(text, "fs or s3"),
  settings: open,
  "verify?": flag,
  "name?": repeatedName,
});

export const creationSchema: Schema = object({
  ...contentFields,
  ...patternFields,
  ...all(repeatedName, "repository? snapshot?"),
  "settings?": described(open, "Must be empty"),
});

export const restoreSchema: Schema = object({
  ...commonFields,
  ...patternFields,
  "include_aliases?": flag,
  ...all(text, "rename_pattern? rename_replacement?"),
  ...all(text, "rename_alias_pattern? rename_alias_replacement?"),
  "index_settings?": open,
  "ignore_index_settings?": names,
  "storage_type?": described(text, "Must be local"),
  "point_in_time?": described(text, "Also restore later writes: up to this time, or `latest`"),
});

/** @throws RestError or MasterError */
export function* repositoryOf(
  given: unknown,
): Steps<Omit<HandlerRequest<"PutRepository">, "name">> {
  const body = new BodySection(given, repositorySchema);
  const type = body.text("type");
  if (type === undefined) throw invalidRequest("type is missing");
  const settings = body.object("settings") ?? {};
  yield* requireSmallSettings(settings);
  const entries = Object.entries(settings).flatMap(([name, value]): [string, string][] => {
    if (value === null) return [];
    const isScalar = typeof value === "string" || typeof value === "boolean" || isJsonNumber(value);
    if (isScalar) return [[name, String(value)]];
    throw illegalArgument(`malformed settings.${name}: it must be a string, number or boolean`);
  });
  const skipsVerification = body.flag("verify") === false;
  return { type, settings: Object.fromEntries(entries), skip_verification: skipsVerification };
}

/** Reads {@link contentFields}. @throws RestError */
export function contentOf(body: BodySection): SnapshotContent {
  if (keysOf(body.object("settings") ?? {}).length > 0) {
    throw illegalArgument("[settings] of a snapshot are not supported; set them on the repository");
  }
  const metadata = body.object("metadata");
  // The conversion of a large object to text would block the event loop.
  if (metadata !== undefined && isLongerThan(metadata, snapshotMetadataLengthMax)) {
    throw invalidRequest(`metadata must be smaller than ${snapshotMetadataLengthMax} bytes`);
  }
  return {
    indices: body.names("indices"),
    ignore_unavailable: body.flag("ignore_unavailable") ?? false,
    include_global_state: body.flag("include_global_state") ?? true,
    partial: body.flag("partial") ?? false,
    metadata_json: metadata === undefined ? "" : JSON.stringify(metadata),
  };
}

/** @throws RestError or MasterError */
export function* restoreOf(given: unknown): Steps<Partial<HandlerRequest<"RestoreSnapshot">>> {
  const body = new BodySection(given, restoreSchema);
  requireSupportedRestore(body);
  const settings = body.object("index_settings") ?? {};
  yield* requireSmallSettings(settings);
  return definedFields({
    indices: body.names("indices"),
    ignore_unavailable: body.flag("ignore_unavailable"),
    include_global_state: body.flag("include_global_state"),
    partial: body.flag("partial"),
    include_aliases: body.flag("include_aliases"),
    rename_pattern: body.text("rename_pattern"),
    rename_replacement: body.text("rename_replacement"),
    rename_alias_pattern: body.text("rename_alias_pattern"),
    rename_alias_replacement: body.text("rename_alias_replacement"),
    index_settings: withEmptyForNull(newSettings(indexSettingsOf(settings, "index_settings"))),
    ignore_index_settings: body.names("ignore_index_settings"),
    point_in_time: body.textOrNumber("point_in_time"),
  });
}

function requireSupportedRestore(body: BodySection): void {
  const storageType = body.text("storage_type") ?? "local";
  if (storageType !== "local") {
    throw illegalArgument(
      `[storage_type] [${storageType}] is not supported: data nodes search only their own disks; use [local]`,
    );
  }
  if (body.textOrNumber("point_in_time") === "") {
    throw illegalArgument("[point_in_time] is empty; use a time or [latest], or remove the field");
  }
  if (body.flag("allow_no_indices") === false) {
    throw illegalArgument("[allow_no_indices] must be true in a restore; name the indices instead");
  }
  const matchesOpen = body.names("expand_wildcards").some((one) => ["open", "all"].includes(one));
  if (body.has("expand_wildcards") && !matchesOpen) {
    throw illegalArgument(
      "[expand_wildcards] must contain [open] or [all]: in a restore, patterns match all indices of the snapshot",
    );
  }
}

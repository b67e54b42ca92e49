/** The settings of an index under their names in OpenSearch, for HTTP responses and watches. */
import { timeValueText } from "../../../common/base/text.js";
import {
  delayedTimeoutDefaultMs,
  delayedTimeoutKey,
} from "../../state/settings/allocation-settings.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { indexFields } from "../../../common/model/settings-table.js";
import { providedNameKey } from "./indices.js";

/** The version of OpenSearch that masters imitate. `cluster.reported_version` can report another. */
export const openSearchVersion = {
  number: "3.1.0",
  date: "2025-06-24T00:00:00.000000Z",
  lucene: "10.2.1",
  wire: "2.19.0",
  index: "2.0.0",
  /** Numeric version ID, shown in the index setting `index.version.created`. */
  id: "137227827",
} as const;

export function flatSettingsOf({
  name,
  uuid,
  createdAtMs,
  settings,
}: IndexRecord): Readonly<Record<string, string>> {
  const { refreshInterval, compression, tiering, delayedTimeoutMs } = settings;
  const omittedIfEmpty: readonly (readonly [string, string])[] = [
    [indexFields.refreshInterval.key, refreshInterval],
    [indexFields.compressionCodec.key, compression.codec],
    [indexFields.compressionLevel.key, compression.level === 0 ? "" : String(compression.level)],
    [indexFields.defaultTier.key, tiering.defaultTier],
    [
      delayedTimeoutKey,
      delayedTimeoutMs === delayedTimeoutDefaultMs ? "" : timeValueText(delayedTimeoutMs),
    ],
  ];
  return {
    ...settings.custom,
    ...Object.fromEntries(omittedIfEmpty.filter(([, value]) => value !== "")),
    [indexFields.numberOfShards.key]: String(settings.numberOfShards),
    [indexFields.numberOfReplicas.key]: String(settings.numberOfReplicas),
    "index.uuid": uuid,
    "index.creation_date": String(createdAtMs),
    [providedNameKey]: settings.custom[providedNameKey] ?? name,
    "index.version.created": openSearchVersion.id,
  };
}

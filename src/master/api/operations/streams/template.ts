/** The index template of a data stream, which CreateDataStream can store with the stream. */
import { assertDefined } from "../../../../common/base/assert.js";
import { canonicalJson } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { DataStreamTemplate__Output as Requested } from "../../../../common/generated/quidditch/master/DataStreamTemplate.js";
import type { TemplateSet } from "../../../state/commands/templates.js";
import { bestTemplate } from "../../../state/indices/apply-templates.js";
import { limits } from "../../../../common/model/limits.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { outlineOf, type Template, templateKey } from "../../../../common/model/template.js";
import { fullName, requireSettingsSize } from "../../../state/settings/requested-settings.js";
import { flatSettingsOf } from "../flat-settings.js";

export interface PlannedTemplate {
  readonly command: TemplateSet;
  readonly warnings: readonly string[];
}

/** Returns the template of the next backing index. A restored stream can lack one. */
export function* streamTemplate(name: string, state: ClusterState): Steps<Template | undefined> {
  const best = yield* bestTemplate(name, state);
  return best && outlineOf(best).timestampField !== undefined ? best : undefined;
}

/** Returns a template that has the name of the stream and matches only it. @throws MasterError */
export function* planTemplate(
  name: string,
  requested: Requested,
  state: ClusterState,
): Steps<PlannedTemplate> {
  if (state.templates.has(templateKey("index", name))) {
    const text =
      `index template [${name}] exists, but does not create the data stream [${name}]; ` +
      "change or delete that template, or choose another name";
    throw new MasterError("invalid_argument", text, { template: name });
  }
  const rival = yield* bestTemplate(name, state);
  const template = {
    index_patterns: [name],
    priority: (rival === undefined ? 0 : outlineOf(rival).priority) + 1,
    composed_of: [],
    data_stream: { timestamp_field: { name: requested.timestamp_field || "@timestamp" } },
    template: { settings: Object.fromEntries(settingsOf(requested)) },
  };
  const body = assertDefined(canonicalJson(template, limits.jsonDepthMax), "a shallow template");
  return {
    command: { kind: "template.set", template: "index", name, body, mustBeNew: true },
    warnings: rival
      ? [`index template [${rival.name}] does not apply, because it has no [data_stream]`]
      : [],
  };
}

/** @throws MasterError if an existing template gives the first index other values. */
export function requireRequestedValues(requested: Requested, index: IndexRecord): void {
  const { template, timestampField } = assertDefined(index.stream, "a backing index");
  const settings = flatSettingsOf(index);
  const differing = settingsOf(requested).filter(([key, value]) => settings[key] !== value);
  const keys = differing.map(([key]) => key);
  if (!["", timestampField].includes(requested.timestamp_field)) keys.push("timestamp_field");
  const [key] = keys;
  if (key === undefined) return;
  const text =
    `the existing index template [${template}] applies to this stream, with another value of ` +
    `[${key}]; omit that value, or change or delete /_index_template/${template}`;
  throw new MasterError("invalid_argument", text, { template });
}

function settingsOf({ settings }: Requested): (readonly [string, string])[] {
  requireSettingsSize(Object.keys(settings));
  return Object.entries(settings).map(([key, value]) => [fullName("index", key), value]);
}

/** `/_settings`: reads and changes the settings of indices. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { changedIndexSettings } from "../../../state/settings/requested-settings.js";
import { MasterError } from "../../../../common/base/errors.js";
import { filterSteps, type Steps } from "../../../../common/base/steps.js";
import {
  withEmptyForNull,
  type FlatSettings,
  indexSettingsOf,
} from "../../../../common/model/setting-values.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import {
  changeEach,
  eachIndexInSteps,
  matcherOf,
  requireUnblocked,
  selectedIndices,
} from "../requests/index-selection.js";
import { featureWarnings } from "../requests/mapping-warnings.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import { requireSmallSettings } from "../requests/request-sizes.js";
import { awaitFirstMoves } from "../requests/upcoming-moves.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import {
  acknowledged,
  described,
  mapOf,
  object,
  open,
  requiredBody,
  responseBody,
} from "../../rest/schema.js";
import {
  changeableSettings,
  checkChangedSettings,
  nonDynamicSettingNames,
  isChangeOfBlock,
  requireEnoughCopies,
  withEmptyTexts,
} from "../requests/setting-checks.js";
import {
  unsetDefaults,
  openSearchSettingsOf,
  settableNames,
  shownSettings,
} from "../responses/settings.js";
import { flatSettingsOf, openSearchVersion } from "../../operations/flat-settings.js";
import { limitOfChange, requireAllowedSettings } from "../requests/limited-changes.js";

export const indexSettingsRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_settings", "/_settings/:name", "/:index/_settings", "/:index/_settings/:name"],
    summary: "Settings of indices",
    parameters: [...selectionParameters, "flat_settings", "include_defaults"],
    response: responseBody("IndexSettings", mapOf(object({ settings: open, "defaults?": open }))),
    respond: async (request) => {
      const indices = await selectedIndices(request, "read", { expand_wildcards: "open" });
      const isSelected = matcherOf(request.part("name"));
      return eachIndexInSteps(indices, function* (index) {
        const body = yield* settingsBody(index, request.query, isSelected);
        const isEmpty = body.defaults === undefined && Object.keys(body.settings).length === 0;
        return isEmpty ? undefined : body;
      });
    },
  }),
  changeRoute({
    methods: ["PUT"],
    paths: ["/_settings", "/:index/_settings"],
    operation: "UpdateIndexSettings",
    summary: "Change settings of indices",
    parameters: [...selectionParameters, "preserve_existing", "flat_settings"],
    body: requiredBody(described(open, "Settings by name. null resets a setting to its default")),
    response: acknowledged,
    respond: updateSettings,
  }),
];

export function* settingsBody(
  index: IndexRecord,
  query: Query,
  isSelected: (key: string) => boolean,
): Steps<{ readonly settings: object; readonly defaults?: object }> {
  function* selected(flat: Readonly<Record<string, string>>): Steps<object> {
    const entries = yield* filterSteps(Object.entries(flat), ([key]) => isSelected(key));
    return shownSettings(Object.fromEntries(entries), query);
  }
  const set = openSearchSettingsOf(index);
  const settings = yield* selected({
    ...set,
    ...(flagOf(query, "human") ? readableTexts(index) : {}),
  });
  return flagOf(query, "include_defaults")
    ? { settings, defaults: yield* selected(unsetDefaults(set, "index")) }
    : { settings };
}

function readableTexts({ createdAtMs }: IndexRecord): Readonly<Record<string, string>> {
  return {
    "index.creation_date_string": new Date(createdAtMs).toISOString(),
    "index.version.created_string": openSearchVersion.number,
  };
}

/** All fields of `settings` in a request except `custom`, with values that change nothing. */
const unchangedSettings = {
  number_of_shards: 0,
  refresh_interval: "",
  compression: null,
  tiering: null,
};

interface SettingsUpdate {
  readonly index: IndexRecord;
  readonly custom: Record<string, string>;
}

/** Calls `UpdateIndexSettings` for each update that is not empty, and passes on the warnings. */
export async function writeSettings(
  updates: readonly SettingsUpdate[],
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<void> {
  await changeEach(updates, deps.clock, async ({ index, custom }) => {
    if (Object.keys(custom).length === 0) return;
    const settings = { ...unchangedSettings, custom };
    const request = { index_name: index.name, expected_index_uuid: index.uuid, settings };
    const response = await deps.api.call("UpdateIndexSettings", request, change.context);
    change.warn(response.warnings);
    const changed = {
      name: index.name,
      mapping: { dynamic: false },
      settings: settings.custom,
    };
    change.warn(
      await change.slicer.runAll(featureWarnings(changed, deps.controlPlane.local().state, index)),
    );
  });
}

async function updateSettings(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { body, query } = change;
  const inner = isJsonObject(body) && isJsonObject(body["settings"]) ? body["settings"] : body;
  await change.slicer.runAll(requireSmallSettings(inner));
  const given: FlatSettings = isJsonObject(inner) ? indexSettingsOf(inner, "settings") : new Map();
  if (given.size === 0) throw invalidRequest("no settings to update");
  requireAllowedSettings(given.keys(), limitOfChange(change, deps));
  const keepsExisting = flagOf(query, "preserve_existing");
  const { state } = deps.controlPlane.local();
  const view = await change.read();
  const indices = await selectedIndices({ ...change, view }, "none", { allow_no_indices: "false" });
  checkChangedSettings(given, (name) =>
    indices.some(({ settings }) => Object.hasOwn(settings.custom, name)),
  );
  if (!isChangeOfBlock(given)) requireUnblocked(indices, "write");
  requireClosed(indices, nonDynamicSettingNames(given));
  const updates: SettingsUpdate[] = [];
  for (const index of indices) {
    if (change.slicer.due()) await change.slicer.pause();
    const custom = withEmptyForNull(settingsFor(given, index, keepsExisting));
    // The changes of all indices are validated before any index is changed.
    const { patch } = changedIndexSettings({ fields: {}, named: custom }, index.settings, state);
    requireEnoughCopies(custom, patch.numberOfReplicas ?? index.settings.numberOfReplicas);
    updates.push({ index, custom });
  }
  await writeSettings(updates, change, deps);
  const canMoveCopies = [...given.keys()].some((name) =>
    name.startsWith("index.routing.allocation."),
  );
  if (canMoveCopies) await awaitFirstMoves(change, deps);
  return { acknowledged: true };
}

function requireClosed(indices: readonly IndexRecord[], staticNames: readonly string[]): void {
  const open = indices.filter(({ state }) => state === "open");
  if (open.length === 0 || staticNames.length === 0) return;
  const openNames = open.slice(0, shownIndicesMax).map(({ name, uuid }) => `[${name}/${uuid}]`);
  const text =
    `Can't update non dynamic settings [[${staticNames.join(", ")}]] for open indices ` +
    `[${openNames.join(", ")}]; close them first`;
  throw new MasterError("invalid_argument", text);
}

const shownIndicesMax = 20;

function settingsFor(
  given: FlatSettings,
  index: IndexRecord,
  keepsExisting: boolean,
): FlatSettings {
  const stored = settableNames(index.settings.custom);
  const isClosed = index.state === "closed";
  const target = { scope: "index", kind: index.name, stored, acceptsStatic: isClosed } as const;
  const changes = withEmptyTexts(changeableSettings(given, target));
  if (!keepsExisting) return changes;
  const existing = flatSettingsOf(index);
  return new Map([...changes].filter(([name]) => !Object.hasOwn(existing, name)));
}

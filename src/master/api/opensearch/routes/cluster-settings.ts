/**
 * `/_cluster/settings`: reads and changes the cluster settings. Transient settings override
 * persistent ones. Unlike in OpenSearch, they also survive restarts.
 */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import {
  clusterDefaults,
  clusterSettingProblem,
} from "../../../state/settings/allocation-settings.js";
import { flatSettings } from "../../../../common/model/setting-values.js";
import {
  layeredChanges,
  settingLayers,
  type SettingLayers,
} from "../../../state/settings/transient-settings.js";
import { permanentSettings } from "../../../../common/model/settings-history.js";
import { forcePrefix } from "../../../../common/model/setting-families.js";
import { isEnabled } from "../../../state/versions.js";
import { isExclusionKey } from "../../../state/settings/voting-exclusions.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { requireSmallSettings } from "../requests/request-sizes.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import { flag, object, open, requiredBody, responseBody } from "../../rest/schema.js";
import { changeableSettings, requireOneKindOfWatermark } from "../requests/setting-checks.js";
import { unsetDefaults, shownSettings } from "../responses/settings.js";
import { heldDeletionsKey } from "../../../state/settings/held-deletions.js";

export const clusterSettingsRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_cluster/settings"],
    summary: "Settings of the cluster",
    parameters: ["flat_settings", "include_defaults", "timeout"],
    response: responseBody(
      "ClusterSettings",
      object({ persistent: open, transient: open, "defaults?": open }),
    ),
    respond: ({ view: { state }, query }) => {
      const { persistent, transient } = settingLayers(state.settings);
      return {
        body: {
          persistent: shownSettings(persistent, query),
          transient: shownSettings(transient, query),
          ...(flagOf(query, "include_defaults")
            ? { defaults: shownSettings(defaultsFor(state.settings), query) }
            : {}),
        },
      };
    },
  }),
  changeRoute({
    methods: ["PUT"],
    paths: ["/_cluster/settings"],
    operation: "UpdateClusterSettings",
    summary: "Change settings of the cluster",
    parameters: ["flat_settings"],
    body: requiredBody(object({ "persistent?": open, "transient?": open })),
    response: responseBody(
      "ClusterSettingsChanged",
      object({ acknowledged: flag, persistent: open, transient: open }),
    ),
    respond: updateSettings,
  }),
];

/** Returns OpenSearch's defaults, overridden by those of the masters. */
function defaultsFor(settings: Readonly<Record<string, string>>): Record<string, string> {
  const masterDefaults = clusterDefaults(settings).filter(
    ({ key }) => !Object.hasOwn(settings, key),
  );
  return {
    ...unsetDefaults(settings, "cluster"),
    ...Object.fromEntries(
      masterDefaults.flatMap(({ key, value }) => (value === "" ? [] : [[key, value]])),
    ),
  };
}

async function updateSettings(request: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  const { body, query, context } = request;
  const { persistent = {}, transient = {} } = isJsonObject(body) ? body : {};
  for (const layer of [transient, persistent])
    await request.slicer.runAll(requireSmallSettings(layer));
  const given = {
    transient: flatSettings(transient, "transient"),
    persistent: flatSettings(persistent, "persistent"),
  };
  if (given.transient.size + given.persistent.size === 0)
    throw invalidRequest("no settings to update");
  const { state } = await request.read();
  await request.slicer.begin();
  const { settings } = state;
  // Until all masters support separate transient settings, both kinds are stored as persistent.
  const isLayered = isEnabled(state, "transientSettings");
  const layers = isLayered
    ? settingLayers(settings)
    : { persistent: settings, transient: settings };
  const changesOf = (kind: "persistent" | "transient"): Changes => {
    const stored = Object.keys(layers[kind]);
    const all = [...changeableSettings(given[kind], { scope: "cluster", kind, stored })];
    const isKept = (key: string): boolean => isExclusionKey(key) || key === heldDeletionsKey;
    const settable = all.filter(([key, value]) => value !== null || !isKept(key));
    return withoutIdleForcing(settable, request);
  };
  const layered = { transient: changesOf("transient"), persistent: changesOf("persistent") };
  // `permanent` has the settings as they will be after all values with an expiry time have expired.
  // If the changes were based on `settings`, a new transient value would turn an expiring value
  // into the persistent one.
  const permanent = permanentSettings(state);
  const changes = Object.entries(
    isLayered
      ? layeredChanges(permanent, layered)
      : { ...layered.persistent, ...layered.transient },
  );
  requireOneKindOfWatermark(withoutResets({ ...settings, ...Object.fromEntries(changes) }));
  if (isLayered) request.warn(ineffectiveResets(layered, settingLayers(permanent)));
  if (request.slicer.due()) await request.slicer.pause();
  if (changes.length > 0) {
    const message = {
      changes: changes.map(([key, value]) => (value === null ? { key } : { key, value })),
    };
    const response = await api.call("UpdateClusterSettings", message, context);
    request.warn(response.warnings);
  }
  return {
    acknowledged: true,
    persistent: shownSettings(withoutResets(layered.persistent), query),
    transient: shownSettings(withoutResets(layered.transient), query),
  };
}

/**
 * OpenSearch accepts any name and an empty list below `awareness.force`, where they have no effect.
 * The state machine rejects both, so they become resets.
 */
function withoutIdleForcing(
  changes: readonly (readonly [string, string | null])[],
  request: ChangeRequest,
): Changes {
  const entries = changes.map(([key, value]) => {
    const isForcing = value !== null && key.startsWith(forcePrefix);
    if (!isForcing || clusterSettingProblem(key, value) === undefined) return [key, value] as const;
    request.warn([
      `[${key}] is now unset; to force values, list them in [${forcePrefix}<attribute>.values]`,
    ]);
    return [key, null] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Returns a warning for each setting that the request resets in `transient`, but that has only a
 * persistent value and so does not change. This can surprise clients, because earlier releases
 * stored transient settings as persistent ones.
 */
function ineffectiveResets(
  { persistent, transient }: Readonly<Record<"persistent" | "transient", Changes>>,
  stored: SettingLayers,
): readonly string[] {
  const names = Object.keys(transient).filter(
    (name) =>
      transient[name] === null &&
      !Object.hasOwn(persistent, name) &&
      !Object.hasOwn(stored.transient, name) &&
      Object.hasOwn(stored.persistent, name),
  );
  return names.map((name) => `[${name}] keeps its persistent value; reset it in [persistent]`);
}

type Changes = Readonly<Record<string, string | null>>;

function withoutResets(changes: Changes): Record<string, string> {
  const set = Object.entries(changes).filter(
    (entry): entry is [string, string] => entry[1] !== null,
  );
  return Object.fromEntries(set);
}

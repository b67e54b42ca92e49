/**
 * Routes for the decommissioning of zones and for weighted routing. Masters support neither, so
 * they respond like a cluster in which both are unused.
 */
import { MasterError } from "../../../../common/base/errors.js";
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { entriesOf, keysOf } from "../../../../common/base/large-json.js";
import { allocationSettings } from "../../../state/settings/allocation-settings.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { shown } from "../../rest/body.js";
import { invalidRequest, parseError, RestError } from "../../../../common/rest/errors.js";
import { changeRoute, readRoute, type ApiRoute, type RouteResponse } from "../../rest/route.js";
import {
  acknowledged,
  mapOf,
  object,
  open,
  optionalBody,
  responseBody,
} from "../../rest/schema.js";

const weightsPath = "/_cluster/routing/awareness/:attribute/weights";
const useExclusion =
  "to keep copies out of a zone, use PUT /_cluster/settings with " +
  "cluster.routing.allocation.exclude.zone";

const weightsBody = optionalBody(object({ "weights?": mapOf(open), "_version?": open }));

export const awarenessRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_cluster/decommission/awareness/:attribute/_status"],
    summary: "Decommissioning status of a zone. Always empty",
    response: responseBody("Decommissioning", open),
    respond: () => ({ body: {} }),
  }),
  changeRoute({
    methods: ["PUT"],
    paths: ["/_cluster/decommission/awareness/:attribute/:value"],
    operation: "UpdateClusterSettings",
    summary: "Not supported. Exclude the zone with a setting instead",
    parameters: ["no_delay"],
    response: acknowledged,
    respond: async ({ part, read }) => {
      const { state } = await read();
      const [attribute, value] = [part("attribute"), part("value")];
      const { awarenessAttributes, awarenessForced } = allocationSettings(state.settings);
      const isForced = awarenessForced.get(attribute)?.includes(value) === true;
      if (awarenessAttributes.includes(attribute) && isForced) throw unsupported(useExclusion);
      const text = `[${attribute}=${value}] is not a forced awareness value; ${useExclusion}`;
      throw new RestError(400, "decommissioning_failed_exception", text);
    },
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/_cluster/decommission/awareness"],
    operation: "UpdateClusterSettings",
    summary: "Recommissioning has no effect, because zones are never decommissioned",
    response: acknowledged,
    respond: () => Promise.resolve({ acknowledged: true }),
  }),
  readRoute({
    paths: [weightsPath],
    summary: "Weights of zones for searches. Always empty",
    response: responseBody("Weights", open),
    respond: ({ part, view: { state } }): RouteResponse => {
      requireAttribute(part("attribute"), state);
      return { body: {} };
    },
  }),
  changeRoute({
    methods: ["PUT"],
    paths: [weightsPath],
    operation: "UpdateClusterSettings",
    summary: "Not supported. Coordination nodes distribute searches",
    body: weightsBody,
    response: acknowledged,
    respond: async ({ part, body, read }) => {
      requireWeights(body);
      const { state } = await read();
      requireAttribute(part("attribute"), state);
      throw unsupported("coordination nodes distribute searches, and they do not use weights");
    },
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: [weightsPath, "/_cluster/routing/awareness/weights"],
    operation: "UpdateClusterSettings",
    summary: "Delete the weights of zones. There are none",
    body: weightsBody,
    response: acknowledged,
    respond: ({ body }) => {
      const version = isJsonObject(body) ? body["_version"] : undefined;
      if (version === -1) return Promise.resolve({ acknowledged: true });
      const text = `there are no weights, so [_version] must be -1, not ${shown(version)}`;
      throw new RestError(409, "unsupported_weighted_routing_state_exception", text);
    },
  }),
];

function requireAttribute(attribute: string, { settings }: ClusterState): void {
  if (allocationSettings(settings).awarenessAttributes.includes(attribute)) return;
  throw invalidRequest(`invalid awareness attribute ${attribute} requested for weighted routing`);
}

function unsupported(alternative: string): MasterError {
  return new MasterError("unimplemented", `masters do not support this: ${alternative}`);
}

/** Reports the same errors as OpenSearch. @throws RestError */
function requireWeights(body: unknown): void {
  if (!isJsonObject(body) || keysOf(body).length === 0) {
    throw parseError("the request body must contain [weights] and [_version]");
  }
  const unknown = keysOf(body).find((key) => !["weights", "_version"].includes(key));
  if (unknown !== undefined) {
    throw parseError(`unknown field [${unknown}] in the request body; use [weights, _version]`);
  }
  const { weights = {}, _version: version } = body;
  if (!isJsonObject(weights))
    throw parseError(`[weights] must be an object, not ${shown(weights)}`);
  for (const [zone, weight] of entriesOf(weights)) {
    const place = `[weights.${zone}]`;
    if (typeof weight !== "string") {
      throw parseError(`${place} must be a string that contains a number, not ${shown(weight)}`);
    }
    if (weight.trim() !== "" && !Number.isNaN(Number(weight))) continue;
    const text = `${place} must be a number, not ${shown(weight)}`;
    throw new RestError(400, "number_format_exception", text);
  }
  if (keysOf(weights).length === 0) throw invalidRequest("Weights are missing");
  if (version === undefined) throw invalidRequest("Version is missing");
}

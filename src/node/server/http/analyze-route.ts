/** `_analyze`, with the built-in analyzers or with those of an index. */
import { illegalArgument, invalidRequest, RestError } from "../../../common/rest/errors.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { jsonTextSteps } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { analysisOf } from "../../search/details/analysis.js";
import { analyzedBytesMax } from "../../search/details/limits.js";
import { emptyRules } from "../../search/fields/index-rules.js";
import { Mapping } from "../../search/fields/mapping.js";
import { listOf } from "../../search/queries/syntax.js";
import { RequestError } from "../../search/request-error.js";
import { textBytesPerCharacter } from "../limits.js";
import { parsedBytesOf, requestOf, requiredBody } from "../requests/options.js";
import { runSliced } from "../requests/sliced.js";
import type { Route, RouteDeps, RouteRequest, RouteResponse } from "./route.js";

export const analyzeRoute: Route = {
  methods: ["GET", "POST"],
  paths: ["/_analyze", "/:index/_analyze"],
  permission: "read_documents",
  parameters: ["index"],
  bodyBytesMax: analyzedBytesMax,
  respond,
};

async function respond(request: RouteRequest, deps: RouteDeps): Promise<RouteResponse> {
  request.hold(parsedBytesOf(request.body));
  const body = requestOf(requiredBody(request));
  const name = request.index || (request.query["index"] ?? "");
  if (listOf(body["text"]).length === 0) throw invalidRequest("text is missing");
  if (name === "" && "field" in body) {
    throw illegalArgument("[field] needs an index; add its name to the path");
  }
  const index = name === "" ? undefined : await deps.names.forRead(name);
  const mapping = index === undefined ? new Mapping(emptyRules) : await deps.mappings.parsed(index);
  const text = await runSliced(textOf(body, mapping), deps.clock, true);
  request.hold(textBytesPerCharacter * text.length);
  return { text };
}

function* textOf(body: JsonObject, mapping: Mapping): Steps<string> {
  try {
    return yield* jsonTextSteps(yield* analysisOf(body, mapping));
  } catch (error) {
    throw error instanceof RequestError ? new RestError(400, error.type, error.message) : error;
  }
}
